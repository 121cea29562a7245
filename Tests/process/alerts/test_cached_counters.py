"""An agent that refreshes its counters every 30 s, and sends them every 20 s."""

import pytest
from weirtest import equal
from weirtest.inputs import input_file
from weirtest.switches import Network, replayed

from alerts.support import LINE_RATE


def kinds(path):
    with replayed(path) as server:
        found = [incident["kind"] for incident in server.json("/incidents/json")["incidents"]]
        ports = server.json("/dump/ALL/ifspeed/json")
        for start in ("-30s", "-5m", "-6h", "-7d"):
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


@pytest.mark.parametrize(
    "refresh, base, busy, expected",
    [(30, 0.1, 0.65, []), (30, 0.1, 0.98, ["saturation"]), (20, 0.1, 0.98, ["saturation"])],
)
def test_a_past_load_in_a_long_range(directory, refresh, base, busy, expected):
    """Without caching, a single full poll counts."""
    network, duration = Network(), 1800 if refresh == 30 else 20
    for seconds in range(0, 4000, 20):
        read = seconds // refresh * refresh
        full_seconds = base * read + (busy - base) * min(max(read - 900, 0), duration)
        network.poll(seconds, "a", 1, sent=int(LINE_RATE * full_seconds))
    with replayed(network.write(directory / "a.pcap")) as server:
        link = server.json(f"/fabric/link/json?agent={network.agent('a')}&ifindex=1&from=-7d")
        equal("the findings", [finding["kind"] for finding in link["findings"]], expected)
        equal("the averaging is stated", "cached counters" in str(link["unchecked"]), refresh == 30)


@pytest.mark.parametrize("end, utilization", [(180, 65), (200, None), (220, 65)])
def test_utilization_of_a_link(directory, end, utilization):
    network = Network()
    for seconds in range(0, end + 1, 20):
        network.poll(seconds, "a", 1, sent=int(0.65 * LINE_RATE) * (seconds // 30 * 30))
    with replayed(network.write(directory / "a.pcap")) as server:
        [port] = server.json(f"/fabric/link/json?agent={network.agent('a')}&ifindex=1")["ends"]
        [listed] = server.json("/fabric/ports/json?cachedCounters=true")["ports"]
    equal("the utilization", [one.get("outUtilization") for one in (port, *port["ports"], listed)], [utilization] * 3)


@pytest.mark.parametrize("refresh, end", [(30, 400), (30, 420), (30, 440), (20, 400)])
def test_history_of_a_port(directory, refresh, end):
    network = Network()
    for seconds in range(0, end + 1, 20):
        network.poll(seconds, "a", 1, sent=int(0.65 * LINE_RATE) * (seconds // refresh * refresh))
    with replayed(network.write(directory / "a.pcap")) as server:
        url = f"/history/metric/{network.agent('a')}/1.ifoututilization/json"
        for parameters in ("from=-30s", "from=-5m", "from=-5m&step=300s", "from=-1h"):
            [series] = server.json(f"{url}?{parameters}")["series"]
            values = [series["mean"], series["max"], *series["points"], *series["maxPoints"]]
            equal(f"the load with {parameters}", {round(value) for value in values if value is not None}, {65})
        [polls] = server.json(f"{url}?from=-5m&exact=true")["series"]
        equal("the highest poll", polls["max"], pytest.approx(65 * refresh / 20))
