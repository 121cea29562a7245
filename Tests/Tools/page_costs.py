"""Measures the CPU time of the console's pages on all nodes, for a server that holds a fabric of Load/clos.c."""

import json
import statistics
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any, NamedTuple

from weirtest import Server
from weirtest.browser import Page, browsing

HAS_LOADED = "document.querySelector('.health') && !document.querySelector('[aria-busy=true]')"
REQUESTS = """performance.getEntriesByType('resource').map(request => [request.name, request.serverTiming
    .filter(part => ['cpu', 'scans'].includes(part.name)).reduce((sum, part) => sum + part.duration / 1000, 0)])"""
SWITCH = "10.0.0.6"
# As the console chooses them.
STEPS = {"15m": "10s", "1h": "30s", "6h": "5m", "24h": "15m"}
POD_KEY = "null:[label:[or:ipsource:ip6source]:pod]:-"
POINT_TOLERANCE = 0.05


class Visit(NamedTuple):
    wait_seconds: float
    # The URL and the CPU seconds of each request.
    requests: list[tuple[str, float]]

    @property
    def cpu_seconds(self) -> float:
        return sum(seconds for _, seconds in self.requests)


def visit(page: Page, url: str) -> Visit:
    start = time.monotonic()
    page.go(url, 60)
    page.wait("all parts have their data", HAS_LOADED, 400)
    return Visit(time.monotonic() - start, page.value(REQUESTS))


def page_visits(base: str, truth: dict[str, Any], length: str) -> Iterator[tuple[str, Visit, Visit]]:
    """The name of each page, and two visits to it."""
    source, destination = truth["probes"][0]
    paths = {
        "Overview": "index.html?",
        "Flows": "flows.html?",
        "Host": f"host.html?address={source}",
        "Switch": f"switch.html?agent={SWITCH}",
        "Port": f"port.html?agent={SWITCH}&ifindex=49",
        "Path": f"path.html?source={source}&destination={destination}",
    }
    with browsing() as browser:
        page = browser.page(records_requests=True)
        page.command("Network.setExtraHTTPHeaders", {"headers": {"Weir-Timing": "cpu"}})
        for name, path in paths.items():
            url = f"{base}html/{path}&from=-{length}"
            yield name, visit(page, url), visit(page, url)


def accurate_share(server: Server, truth: dict[str, Any], length: str) -> float:
    """The share of the points in the Overview's chart that are close to the truth, which is constant."""
    query = urllib.parse.urlencode({"keys": POD_KEY, "aggMode": "dedup", "from": f"-{length}", "step": STEPS[length]})
    result = json.loads(server.ask(f"/history/flows/ALL/json?{query}", timeout=600).text)
    steps = list(zip(*(flow["points"] for flow in [*result["flows"], result["other"]]), strict=True))
    return statistics.fmean(abs(sum(points) / truth["total"] - 1) <= POINT_TOLERANCE for points in steps[1:-1])
