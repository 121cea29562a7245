"""Each fault of the simulator is found and located, healthy fabrics raise nothing, and a cluster reports the same."""

import os
import pathlib

import pytest
from weirtest import CAPTURE_START, CAPTURES, HAS_CAPTURES, check, equal, skip, wait_equal
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.faults import simulate_faults
from weirtest.switches import Network, problems, replayed

# FABRIC_SEEDS=20 runs each fault with that many seeds.
SEEDS = range(1, 1 + int(os.environ.get("FABRIC_SEEDS", "1")))
KINDS = {
    "link-down": "link_down",
    "link-flap": "link_flapping",
    "switch-silent": "switch_silent",
    "switch-down": "switch_silent",
    "saturation": "saturation",
    "errors": "errors",
    "discards": "discards",
    "pfc": "pfc_pause",
    "dark-lane": "optical_power",
    "silent-loss": "silent_loss",
    "ecmp-imbalance": "ecmp_imbalance",
    "lag-imbalance": "lag_imbalance",
}
# The traffic of a fault may also overload ports.
CONGESTION = {"saturation", "discards", "ecmp_imbalance", "lag_imbalance"}


def ends(problem):
    """A link's status may be reported at either end."""
    names = ["location", "peer"] if problem["kind"] in ("link_down", "link_flapping") else ["location"]
    return [(problem[name]["node"], problem[name].get("port")) for name in names if name in problem]


@pytest.mark.timeout(600)
@pytest.mark.parametrize("fault", KINDS)
def test_fault_is_found_and_located(fault, directory):
    path = pathlib.Path(directory, "fault.pcap")
    for seed in SEEDS:
        [truth] = simulate_faults(
            path, "--fault", fault, "--duration", 220, "--seed", seed + 100 * list(KINDS).index(fault)
        )
        with replayed(path) as server:
            found = problems(server)
        right = [p for p in found if p["kind"] == KINDS[fault] and (truth["node"], truth.get("port")) in ends(p)]
        check(f"seed {seed}: found once", len(right) == 1, (truth, found))
        check(
            f"seed {seed}: with its start",
            all(-21_000 <= p["start"] - int(truth["begin"]) <= 75_000 for p in right),
            (truth, right),
        )
        equal(f"seed {seed}: nothing else", [p for p in found if p not in right and p["kind"] not in CONGESTION], [])


@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    "options", ["", "--lag 2 --optics --roce --polling 5", "--fault errors:duration=40,link-down:duration=30"]
)
def test_healthy_or_repaired_fabric(options, directory):
    path = pathlib.Path(directory, "healthy.pcap")
    for seed in SEEDS:
        simulate_faults(path, "--duration", 260, "--seed", seed, *options.split())
        with replayed(path) as server:
            report = server.json("/fabric/problems/json")
        check(f"seed {seed}: links are checked", report["coverage"]["linksCheckedForLoss"] >= 6, report)
        equal(f"seed {seed}: no problems", [p for p in report["problems"] if p["kind"] not in CONGESTION], [])


def test_simulated_loop_is_found_beside_a_harmless_event(directory):
    """The incident bench judges all events of the campus network."""
    path = pathlib.Path(directory, "loop.pcap")
    [truth] = simulate_faults(path, "--fault", "bridging-loop:percent=2,mlag", "--polling", 5, "--duration", 100)
    with replayed(path) as server:
        loops = [p for p in problems(server) if p["kind"] == "bridging_loop"]
    cable = [(truth["node"], truth["port"]), (truth["peer"], truth["peerPort"])]
    equal("one loop, at its cable", [ends(loop)[0] in cable for loop in loops], [True])


def test_real_counters(directory):
    """Bursts at line rate, read from a cache, at several ends of the capture."""
    if not HAS_CAPTURES:
        return skip("ecmp.pcap", "the shared captures are not here")
    data, path = (CAPTURES / "ecmp.pcap").read_bytes(), pathlib.Path(directory, "part.pcap")
    offsets = [24]
    while offsets[-1] < len(data):
        offsets.append(offsets[-1] + 16 + int.from_bytes(data[offsets[-1] + 8 : offsets[-1] + 12], "little"))
    for count in range(len(offsets) - 1, 4000, -1500):
        path.write_bytes(data[: offsets[count]])
        with replayed(path) as server:
            server.ask("/topology/json", "PUT", body=(CAPTURES / "ecmp.topology.json").read_text())
            report = server.json("/fabric/problems/json")
        equal(f"{count} datagrams: all links are checked", report["coverage"]["linksCheckedForLoss"], 8)
        # Its elephants really collide, and one host port really discards up to 0.06 % of its input.
        real = [
            p
            for p in report["problems"]
            if p["kind"] == "ecmp_imbalance"
            or p["id"].startswith(("hash_collision:192.168.0.14:52:", "discards:192.168.0.11:3"))
        ]
        equal("no loss and no link problem", [p for p in report["problems"] if p not in real], [])


def test_port_status_and_silence(directory):
    net = Network()
    for seconds in range(0, 400, 20):
        for switch in ["a", "b"] + ["c"] * (seconds < 100):
            net.describe(seconds, switch)
        # Port 1 is a link, 2 an edge port that fails, 3 is unused, and 4 is shut down.
        for port, status in enumerate(
            [1 if seconds >= 200 else 3, 1 if seconds >= 300 else 3, 1, 0 if seconds >= 300 else 3], 1
        ):
            net.poll(seconds, "a", port, status=status)
        net.poll(seconds, "b", 1, status=1 if seconds >= 180 else 3)
        if seconds < 100:
            net.poll(seconds, "c", 1)
    net.cable(("a", 1), ("b", 1), (1, 2))
    net.receive("c", 1, bytes(14))
    with replayed(net.write(pathlib.Path(directory, "status.pcap"))) as server:
        equal(
            "ranked",
            [(p["id"], p["severity"], p["start"] // 1000 - CAPTURE_START, p["summary"]) for p in problems(server)],
            [
                ("switch_silent:10.9.0.3", "critical", 80, "c has stopped sending sFlow"),
                ("link_down:10.9.0.1:1", "critical", 180, "The link between a swp1 and b swp1 is down"),
                ("link_down:10.9.0.1:2", "warning", 300, "a swp2 is down"),
            ],
        )
        check("the silent switch has expired", "10.9.0.3" not in server.json("/agents/json"))
        report = server.json("/fabric/problems/json?kind=link_down,errors&maxProblems=1")
        equal("filtered", (report["count"], len(report["problems"])), (2, 1))
        equal("by severity", server.json("/fabric/problems/json?severity=critical")["count"], 2)
        for query in ("kind=fire", "severity=high", "maxProblems=-1"):
            equal(query, server.ask(f"/fabric/problems/json?{query}").status, 400)
        metrics = server.get("/prometheus/fabric/txt").text.splitlines()
        for line in [
            'sflow_fabric_problems{kind="link_down",severity="critical"} 1',
            'sflow_fabric_problems{kind="errors",severity="warning"} 0',
            'sflow_fabric_problem_start_time_seconds{id="link_down:10.9.0.1:2",kind="link_down",severity="warning",agent="10.9.0.1",'
            f'node="a",ifindex="2",port="swp2"}} {CAPTURE_START + 300}',
            "sflow_fabric_partial 0",
        ]:
            check(line, line in metrics, metrics)


def test_discards_of_an_unplugged_edge_port(directory):
    net = Network()
    for seconds in range(0, 300, 10):
        net.poll(
            seconds,
            "a",
            1,
            sent=1000 * seconds,
            status=1 if 100 <= seconds < 130 else 3,
            discards=500 * min(max(seconds - 95, 0), 30),
        )
    net.receive("a", 1, bytes(14))
    with replayed(net.write(pathlib.Path(directory, "unplugged.pcap"))) as server:
        equal(
            "one incident",
            [incident["kind"] for incident in server.json("/incidents/json?from=0")["incidents"]],
            ["link_down"],
        )


def test_cluster(directory):
    path = pathlib.Path(directory, "faults.pcap")
    simulate_faults(path, "--duration", 220, "--lag", 2, "--fault", "silent-loss,dark-lane,pfc,errors,link-flap")

    def state(server):
        report = server.json("/fabric/problems/json")
        # Problems that compare ports start when a coordinator first sees them, and a fast replay passes it by.
        for problem in report["problems"]:
            if problem["kind"] in ("silent_loss", "ecmp_imbalance", "lag_imbalance"):
                del problem["start"]
        report["problems"].sort(key=lambda problem: problem["id"])
        return [report, *(server.json(path) for path in ("/topology/discovered/json", "/fabric/links/json"))]

    with replayed(path) as server:
        expected = state(server)
    check("there are problems to compare", len(expected[0]["problems"]) >= 4, expected[0])
    with clustered(workers=2, coordinators=2) as cluster:
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        for coordinator in cluster.coordinators:
            wait_equal("the same as one process", lambda node=coordinator: state(node), expected)
        cluster.add_worker("worker-3")
        cluster.wait_map(3)
        wait_equal("also after shards have moved", lambda: state(cluster.front), expected)


def test_links_of_an_agent(directory):
    path = pathlib.Path(directory, "fault.pcap")
    [truth] = simulate_faults(path, "--fault", "link-down", "--duration", 200)
    with replayed(path) as server:

        def links(query):
            return [link["ends"] for link in server.json(f"/fabric/links/json?agent={truth['agent']}&{query}").values()]

        uplinks = [end for ends in links("brief=true") for end in ends if end["agent"] == truth["agent"]]
        equal(
            "only its uplinks",
            {end["port"]: end["status"] for end in uplinks},
            {"swp49": "up", "swp50": "up", truth["port"]: "down"},
        )
        windows = [window for ends in links("") for end in ends for window in end["received"]]
        check(
            "the smallest detectable loss is stated",
            any(0 < window.get("detectablePercent", 0) < 100 for window in windows),
            windows,
        )
        check("without loss windows", not any("received" in end for end in uplinks), uplinks)
        for end in uplinks:
            [metric] = server.json(f"/metric/{end['agent']}/{end['ifindex']}.ifoututilization/json")
            if end["status"] == "up":
                check(
                    "the load of the counters", abs(end["outUtilization"] - metric["metricValue"]) < 0.01, (end, metric)
                )
            else:
                check("no load while it is down", "outUtilization" not in end, end)
        leaf = int(truth["node"].removeprefix("leaf"))
        cables = {(switch["port"], host["node"]) for switch, host in links("servers=true") if host.get("server")}
        check(
            "its servers",
            cables and cables <= {(f"swp{port}", f"host{4 * (leaf - 1) + port}") for port in range(1, 5)},
            cables,
        )
        equal("a name is not an address", server.ask("/fabric/links/json?agent=leaf1").status, 400)
