"""The pages of a path and of an incident count the traffic that they are about, and count it once."""

import pytest
from weirtest import equal
from weirtest.console import Console
from weirtest.scenarios.unknown_links import PATH, bridges
from weirtest.switches import Network, frame, replayed

# One sample per second, of 1 in 1,000 frames with 1,018 bytes. Unit: bits per second.
FLOW_RATE = 8 * 1018 * 1000


def rates(console, directory, key):
    return {row[key]: float(row["Mean (bit/s)"]) for row in console.download("#flows", directory)}


def test_connections_do_not_add_up_the_hops(browser, directory):
    with replayed(bridges(directory)) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open(f"path.html?{PATH}")
        console.wait_text("#forward", "are unknown", "LLDP")
        equal("the rate", rates(console, directory, "sourceport"), {"4000": pytest.approx(FLOW_RATE, rel=0.05)})


@pytest.mark.parametrize(
    "fault, note, source",
    [("errors", "during", "10.1.0.2"), ("outage", "before", "10.1.0.1")],
)
def test_an_incident_has_the_traffic_of_its_time(browser, directory, fault, note, source):
    network = Network()
    for seconds in range(0, 700, 10):
        errors = 100 * min(max(seconds - 200, 0), 200) if fault == "errors" else 0
        status = 1 if fault == "outage" and 200 <= seconds < 400 else 3
        network.poll(seconds, "a", 1, received=1000 * seconds, errors=errors, status=status)
    periods = {1: range(200), 2: range(200, 400) if fault == "errors" else [], 3: range(450, 690)}
    for host, times in periods.items():
        network.receive("a", 1, frame(host, 9, 64, (f"10.1.0.{host}", "10.2.0.1")), output=2, times=times)
    with replayed(network.write(directory / "fault.pcap")) as server:
        [incident] = [one for one in server.json("/incidents/json")["incidents"] if one["object"]["kind"] == "port"]
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open(f"incident.html?id={incident['id']}")
        console.wait_text("#traffic-note", f"{note} the incident")
        equal("the flows", rates(console, directory, "source"), {source: pytest.approx(FLOW_RATE, rel=0.15)})
