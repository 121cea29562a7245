"""A flow definition with `aggMode: "edge"` has one value for the whole fabric, in queries and in thresholds, on one
server and in a cluster."""

import pytest
from weirtest.clusters import *
from weirtest.traffic import packet_sample

pytestmark = pytest.mark.timeout(200)

AGENTS = ["10.0.0.1", "10.0.0.2"]
TOPOLOGY = {
    "nodes": {name: {"agent": agent, "ports": {"up": {"ifindex": "9"}}} for name, agent in zip("ab", AGENTS)},
    "links": {"ab": {"node1": "a", "port1": "up", "node2": "b", "port2": "up"}},
}
TARGET = "192.0.2.7"
# With t = 600, one sample at this rate adds 1000 frames/s, and little decays while the test runs.
RATE = 600_000
DEFINITIONS = {
    "topology": TOPOLOGY,
    "flows": {"targets": {"keys": "ipdestination", "value": "frames", "t": 600, "aggMode": "edge"}},
    "thresholds": {
        # Each port exceeds the first, only the sum over the edge ports the second, and only a sum that includes the
        # link the third.
        "low": {"metric": "targets", "value": 500},
        "sum": {"metric": "targets", "value": 2500, "byFlow": True},
        "high": {"metric": "targets", "value": 3500},
    },
}


def sample(agent, sequence, port, rate=RATE):
    return datagram(
        agent,
        sequence,
        packet_sample(sequence, b"\x0a\0\0\x63", socket.inet_aton(TARGET), rate=rate, at=port, ports=(port, 0)),
    )


# Three edge ports, and a link that carries more than any of them.
TRAFFIC = [
    sample(AGENTS[0], 1, 1),
    sample(AGENTS[0], 2, 2),
    sample(AGENTS[1], 1, 1),
    sample(AGENTS[1], 2, 9, rate=5 * RATE),
]


def events(server):
    return sorted(
        (one["thresholdID"], one["agent"], one["dataSource"], one["flowKey"]) for one in server.json("/events/json")
    )


def triggered(server):
    return [(one["thresholdID"], one.get("flowKey")) for one in server.json("/triggered/0.0.0.0/json?metric=0.targets")]


EVENTS = [("low", "0.0.0.0", "0", TARGET), ("sum", "0.0.0.0", "0", TARGET)]


def check_results(server):
    wait_until(
        "all samples are counted",
        lambda: len(server.json(f"/flowlocations/ALL/targets/json?key={TARGET}")) == len(TRAFFIC),
        30,
    )
    wait_equal("one event per threshold", lambda: events(server), EVENTS, 30)
    wait_equal("triggered", lambda: triggered(server), [("low", None), ("sum", TARGET)])
    metrics = server.json("/metric/ALL/targets,sum:targets,med:targets/json")
    values = {
        **{
            path: server.json(f"/activeflows/{path}")[0]["value"]
            for path in ["ALL/targets/json", "EDGE/targets/json?aggMode=max"]
        },
        **{metric["metricName"]: metric["metricValue"] for metric in metrics},
        "topKeys": metrics[0]["topKeys"][0]["value"],
        "flowvalue": server.json(f"/flowvalue/0.0.0.0/0.targets/json?key={TARGET}"),
    }
    for name, value in values.items():
        check(f"{name} is the sum over the edge ports", 2500 < value <= 3000.1, value)
    equal("the metric has one value", (metrics[0]["metricN"], metrics[0]["agent"]), (1, "0.0.0.0"))


def write_definitions(directory, definitions=DEFINITIONS):
    path = pathlib.Path(directory, "define.json")
    path.write_text(json.dumps(definitions))
    return path


def test_server(directory):
    with serving("--sflow-port", "0", "--define", write_definitions(directory)) as server:
        send_udp(server.sflow, TRAFFIC)
        check_results(server)
        server.ask("/topology/json", "DELETE")
        wait_equal("without a value the thresholds re-arm", lambda: triggered(server), [])
        check(
            "the missing topology is reported",
            "needs a topology" in server.get("/activeflows/ALL/targets/json").headers["warning"],
        )
        server.ask("/topology/json", "PUT", body=json.dumps(TOPOLOGY))
        wait_equal("and fire again", lambda: events(server), sorted(2 * EVENTS))


def test_threshold_with_labels(directory):
    """The label selects two of the three edge ports."""
    levels = {"low": 500, "sum": 1500, "high": 2500}
    in_site = {"metric": "targets", "filter": {"label.site": ["a"]}}
    definitions = DEFINITIONS | {
        "labels": {"a": {"switches": [AGENTS[0]], "labels": {"site": "a"}}},
        "thresholds": {name: in_site | {"value": value} for name, value in levels.items()},
    }
    with serving("--sflow-port", "0", "--define", write_definitions(directory, definitions)) as server:
        send_udp(server.sflow, TRAFFIC)
        wait_equal("one event for the total of the labels", lambda: events(server), EVENTS, 30)


def test_cluster(directory):
    with clustered(workers=2, coordinators=2, options=["--define", write_definitions(directory)]) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        send_udp(int(ingest.ready["sflow"]), TRAFFIC)
        for coordinator in cluster.coordinators:
            check_results(coordinator)
        leader, follower = sorted(cluster.coordinators, key=lambda coordinator: not coordinator.leads)
        leader.kill()
        later = json.dumps({"metric": "targets", "value": 600})
        wait_until(
            "the follower leads", lambda: follower.ask("/threshold/then/json", "PUT", body=later).status == 204, 60
        )
        wait_equal(
            "a failover repeats no event", lambda: events(follower), EVENTS + [("then", "0.0.0.0", "0", TARGET)], 30
        )
