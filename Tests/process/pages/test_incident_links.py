"""The pages to which the incidents of the demos link must name the same cause, flows and time."""

import re
from urllib.parse import parse_qs, urlparse

import pytest
from weirtest import check, equal, serving, wait_equal
from weirtest.console import Console

PLANTED = {"fabric": {"errors", "saturation", "discards", "link_down", "silent_loss"}, "gpu": {"errors", "job_slowed"}}
# The words by which any page names a kind of fault.
WORDS = {
    "link_down": "down",
    "errors": "input errors",
    "saturation": "utilization",
    "silent_loss": "not arrive",
    "discards": "discards",
}
# An incident starts at the end of its first poll, and a path's finding with the step in which that poll began.
# Unit: milliseconds.
POLLING_INTERVAL, DATAGRAM_DELAY, STEP = 20_000, 1000, 1000


def links(console, selector):
    urls = console.page.value(f"[...document.querySelectorAll('{selector}')].map(link => link.href)")
    return list(dict.fromkeys(url.partition("/html/")[2] for url in urls))


def flows(console, selector):
    """The source, destination and service of each row."""
    return [[cell.split()[0] for cell in row[:3]] for row in console.rows(selector) if len(row) > 3]


def names_cause(text, incident):
    port = "{node} {port}".format(**incident["location"])
    return any(port in line and WORDS[incident["kind"]] in line for line in text.splitlines())


def check_port(console, incident, start, largest):
    listed = console.text("#incidents")
    # An incident retains the kind of its first symptom, but is listed by its most severe one.
    headline = next(one for one in incident["symptoms"] if one["summary"] == incident["summary"])
    check("the port lists the cause and its start", names_cause(listed, headline) and start in listed, listed)
    if console.parameter("agent") == incident["location"]["agent"]:
        shown = flows(console, "#in-flows") + flows(console, "#out-flows")
        check("the port has the largest flow", largest in shown, shown)
    if incident["kind"] == "saturation":
        check_blamed_flow(console, largest)


def check_blamed_flow(console, flow):
    text = console.text("#verdict")
    check("the largest flow is blamed", re.search(r"{} .*→ {} .* {}".format(*flow), text), text)


def check_path(console, server, incident, largest):
    check("the path names the cause", names_cause(console.text("#forward"), incident), console.text("#forward"))
    check("the path links to the incident", f"incident.html?id={incident['id']}" in links(console, "#forward a"))
    requests = console.page.value("performance.getEntriesByType('resource').map(entry => entry.name)")
    query = next(urlparse(url).query for url in requests if "/fabric/verdict/" in url)
    verdict = server.json(f"/fabric/verdict/json?{query}")
    findings = [one for one in verdict["forward"]["findings"] if one["kind"] == incident["kind"]]
    starts = [one["from"] for finding in findings for one in finding.get("occurrences", [finding])]
    if incident["kind"] == "silent_loss":
        equal("the loss is the headline", verdict["forward"]["findings"][0]["kind"], "silent_loss")
        console.page.wait("its link is drawn as faulty", "!!document.querySelector('path.link.critical')")
    poll = POLLING_INTERVAL + DATAGRAM_DELAY
    check("the path has its start", any(-poll - STEP <= start - incident["start"] <= poll for start in starts), starts)
    if incident["kind"] == "saturation":
        check_blamed_flow(console, largest)


def follow_links(console, server, incident):
    """Returns the pages that it has visited."""
    console.open(f"incident.html?id={incident['id']}")
    console.wait_text("#flows", "bit/s")
    start = re.search(r"\d+:\d\d:\d\d", console.text("#figures"))[0]
    times = [console.parameter("from"), console.parameter("to")]
    largest = flows(console, "#flows")[0]
    targets = links(console, "#symptoms a, #figures a, #related a, #traffic-note a")
    targets += links(console, "#flows a[href*=path]")[:1]
    for target in targets:
        print(incident["summary"], target)
        url = urlparse(target)
        equal("the time range", [parse_qs(url.query).get(name, [None])[0] for name in ("from", "to")], times)
        console.open(target)
        # The return path need not pass the fault.
        equal("it is not green", console.text("#verdict .good:not(#return *)"), "")
        if url.path == "port.html":
            check_port(console, incident, start, largest)
        elif url.path == "path.html":
            check_path(console, server, incident, largest)
        elif url.path == "flows.html":
            check("the explorer has the largest flow", largest in flows(console, "#flows")[:3])
        else:
            check("the page names the cause", names_cause(console.text("main"), incident), console.text("main"))
    return {urlparse(target).path for target in targets}


@pytest.mark.exhaustive
@pytest.mark.timeout(400)
@pytest.mark.parametrize("demo", PLANTED)
def test_links(browser, demo):
    with serving("--demo", demo, "--http-hostname", "127.0.0.1") as server:

        def incidents():
            return server.json("/incidents/json?severity=warning")["incidents"]

        def kinds():
            return {symptom["kind"] for incident in incidents() for symptom in incident["symptoms"]}

        wait_equal("the planted faults", kinds, PLANTED[demo], 60)
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        expected = {"port.html", "flows.html", "path.html"} | ({"job.html"} if demo == "gpu" else set())
        for incident in incidents():
            equal("the linked pages", follow_links(console, server, incident), expected)
        equal("no errors in the browser", console.page.console, [])
