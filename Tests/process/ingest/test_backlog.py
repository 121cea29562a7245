"""Datagrams that wait in a socket, because the server is stalled or an ingest node has no shard map yet: rates,
threshold events and the history are the same as without the wait."""

import collections

from weirtest.clusters import *
from weirtest.traffic import *

AGENTS = 10
STALLED_ROUNDS = 4


@contextlib.contextmanager
def traffic_to(port):
    traffic = Traffic(port, AGENTS, 0)
    traffic.start()
    try:
        yield traffic
    finally:
        traffic.stop()


def wait_rounds(traffic, count):
    goal = traffic.rounds + count
    wait_until("the agents send", lambda: traffic.rounds >= goal, 60)


def define_threshold(server):
    equal("the threshold is defined", server.ask("/threshold/busy/json", "PUT", body=json.dumps(THRESHOLD)).status, 204)


def check_results(server, traffic, began):
    """`began` is a time before the first poll, in milliseconds."""

    def events():
        return server.json("/events/json?maxEvents=1000")

    wait_until(
        "all datagrams are counted",
        lambda: sum(agent["sFlowDatagramsReceived"] for agent in server.json("/agents/json").values()) == traffic.sent,
        30,
    )
    series = server.json(f"/history/metric/ALL/ifinutilization/json?from={began}&step=250&n={AGENTS}")["series"]
    equal("the history has the true peak of each port", [round(one["max"]) for one in series], [80] * AGENTS)
    for one in series:
        levels = [round(point) for point in one["maxPoints"] if point is not None]
        equal(
            "and each of its polls",
            sum(level == 80 for level, _ in itertools.groupby(levels)),
            traffic.events_per_agent,
        )
    wait_equal(
        "each crossing is an event",
        lambda: collections.Counter(event["agent"] for event in events()),
        {agent.address: traffic.events_per_agent for agent in traffic.agents},
    )
    equal("with the true utilization", {round(event["value"]) for event in events()}, {80})


def test_stalled_server():
    began = int(1000 * time.time())
    with serving("--sflow-port", "0") as server:
        define_threshold(server)
        with traffic_to(server.sflow) as traffic:
            wait_rounds(traffic, 2)
            server.process.send_signal(signal.SIGSTOP)
            try:
                wait_rounds(traffic, STALLED_ROUNDS)
            finally:
                server.process.send_signal(signal.SIGCONT)
        check_results(server, traffic, began)


def test_ingest_node_before_the_first_worker(directory):
    began = int(1000 * time.time())
    definitions = directory / "definitions.json"
    definitions.write_text(json.dumps({"thresholds": {"busy": THRESHOLD}}))
    with clustered(workers=0, options=["--define", definitions]) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", 0)
        with traffic_to(int(ingest.ready["sflow"])) as traffic:
            wait_rounds(traffic, STALLED_ROUNDS)
        cluster.add_worker("worker-1")
        cluster.wait_map(1)
        check_results(cluster.front, traffic, began)
