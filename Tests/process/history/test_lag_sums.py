"""A sum of counters has each packet of a LAG once, by the LAGs of its time."""

import json
import pathlib
import struct

import pytest
from weirtest import CAPTURE_START, check, equal, framed, wait_equal
from weirtest.switches import Network, replayed

START = -CAPTURE_START % 3600
# The last polls of the LAGs lie in a new five-minute period, in which no member has been polled.
DISSOLVED, END = 300, 610


def member_of(lag: int) -> bytes:
    return framed(7, bytes(16) + struct.pack(">I", lag) + bytes(36))


def switches() -> Network:
    """The port 9 of each switch is a LAG with 300 packets/s. The port 4 is in no LAG, and has 50."""
    network = Network()
    for second in range(0, END + 1, 10):
        is_lag_due = second % 20 == 10

        def poll(switch: str, port: int, packets: int, *records: bytes, second: int = second) -> None:
            network.poll(START + second, switch, port, *records, received=packets * second)

        for switch in "complete", "partial", "idle", "former":
            is_bundled = switch != "former" or second <= DISSOLVED
            records = [member_of(9)] if is_bundled else []
            if is_lag_due and is_bundled:
                # Some switches count only at the members.
                poll(switch, 9, 0 if switch == "idle" else 300)
            if not is_lag_due:
                poll(switch, 1, 100, *records)
                poll(switch, 4, 50)
            if not is_lag_due and switch != "partial":
                poll(switch, 2, 200, *records)
    return network


def test_lags_count_once(directory: pathlib.Path) -> None:
    network = switches()
    with replayed(network.write(directory / "lags.pcap")) as server:

        def request(switch: str, query: str = "", terms: str = "sum:ifinoctets", seconds: tuple = (60, 240)):
            begin, end = (1000 * (CAPTURE_START + START + second) for second in seconds)
            agent = network.agents.get(switch, switch)
            return server.get(f"/history/metric/{agent}/{terms}/json?from={begin}&to={end}&step=10s&{query}")

        def rates(*arguments, **options) -> set[int]:
            """Those of the last series, in packets/s."""
            return {round(point / 1000) for point in request(*arguments, **options).json["series"][-1]["points"]}

        wait_equal("all switches", lambda: rates("ALL"), {4 * 350})
        for switch in network.agents:
            equal(switch, rates(switch), {350})
            check("has no warning", "lag_" not in str(request(switch).headers))
        equal("after a LAG has ended", rates("former", seconds=(420, 580)), {350})
        for switch in "complete", "partial":
            points = request(switch, seconds=(540, END)).json["series"][0]["points"]
            equal(f"the newest polls of {switch}", set(points) - {None}, {350_000})

        mixed = "ifinoctets,sum:ifinoctets"
        equal("beside another term", rates("complete", terms=mixed), {350})
        equal("which has all ports", len(request("complete", terms=mixed).json["series"]), 5)
        for query, expected in {"ifindex=9": 300, "ifindex=1&ifindex=2": 300, "ifindex=1&ifindex=9": 300}.items():
            equal(query, rates("complete", query), {expected})

        rule = {"ports": ["9"], "labels": {"customer": "a"}}
        equal("a label", server.ask("/label/a/json", "PUT", body=json.dumps(rule)).status, 204)
        wait_equal("the label of a LAG", lambda: rates("partial", "label.customer=a"), {300})
        path = f"/metric/{network.agents['complete']}/sum:ifinoctets,max:ifinoctets/json?label.customer=a"
        live = server.get(path)
        equal("live terms", [term["metricValue"] for term in live.json], pytest.approx([300_000, 300_000]))
        check("have no warning", "lag_" not in str(live.headers))

        def live_rates(switch: str, query: str, terms: str = "sum:ifinoctets") -> list[int]:
            found = server.json(f"/metric/{network.agents.get(switch, switch)}/{terms}/json?{query}")
            return [round(term["metricValue"] / 1000) for term in found]

        def billed_rate(switch: str, query: str = "") -> int:
            begin = 1000 * (CAPTURE_START + START)
            path = f"/history/usage/{network.agents[switch]}/json?from={begin}&to={begin + 300_000}&sum=true"
            response = server.get(f"{path}&labels=current&{query}")
            check("the bill has no warning", "lag_" not in str(response.headers))
            return round(response.json["rows"][0]["in"]["mean"] / 8000)

        for switch in network.agents:
            equal(f"the bill of {switch} by the current labels", billed_rate(switch), 350)
        for switch in "complete", "partial", "idle":
            equal(f"the live sum of {switch}", live_rates(switch, "label.customer=a"), [300])
            equal("its past", rates(switch, "label.customer=a&labels=current"), {300})
            equal("its bill", billed_rate(switch, "label.customer=a"), 300)
        terms = "sum:ifoutoctets,min:ifinoctets,sum:ifinoctets"
        equal("each term has its own ports", live_rates("partial", "label.customer=a", terms), [0, 100, 300])

        rule = {"ports": ["2"], "labels": {"customer": "b"}}
        equal("a member's own label", server.ask("/label/b/json", "PUT", body=json.dumps(rule)).status, 204)
        wait_equal("a shared LAG does not count", lambda: live_rates("complete", "label.customer=a"), [100])
        equal("nor in the past", rates("complete", "label.customer=a&labels=current"), {100})
        equal("nor in a bill", billed_rate("complete", "label.customer=a"), 100)
