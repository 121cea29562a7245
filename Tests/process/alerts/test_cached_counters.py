"""An agent that refreshes its counters every 30 s, and sends them every 20 s."""

import pytest
from weirtest import equal
from weirtest.inputs import input_file
from weirtest.switches import Network, replayed

from .test_forwarding import LINE_RATE


def kinds(path):
    with replayed(path) as server:
        found = [incident["kind"] for incident in server.json("/incidents/json")["incidents"]]
        ports = server.json("/dump/ALL/ifspeed/json")
        for start in ("-30s", "-5m", "-6h"):
            urls = [f"/fabric/link/json?agent={one['agent']}&ifindex={one['dataSource']}&from={start}" for one in ports]
            findings = [finding["kind"] for url in urls for finding in server.json(url)["findings"]]
            equal(f"the ports agree since {start}", findings, found)
        return found


def test_a_steady_load_with_samples():
    equal("no incident", kinds(input_file("operations/cached.pcap")), [])


@pytest.mark.parametrize("load, expected", [(0.65, []), (0.98, ["saturation"])])
def test_load(directory, load, expected):
    network = Network()
    for seconds in range(0, 400, 20):
        network.poll(seconds, "a", 1, sent=int(load * LINE_RATE) * (seconds // 30 * 30))
    equal("the incidents", kinds(network.write(directory / "a.pcap")), expected)
