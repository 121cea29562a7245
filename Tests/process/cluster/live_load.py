"""Live traffic and clients for a cluster, and the checks that a fault has lost no datagram, event or response."""

import collections
import contextlib
import json

import pytest
from weirtest import Late, check, equal, figure, wait_until
from weirtest.traffic import THRESHOLD, Asker, Poller, Traffic

AGENTS = 200
OPTIONS = ["--events-max", "100000"]


def each_size(datagrams_per_second):
    """Runs a test with few shards, which move sooner and make queries cheaper, and with --exhaustive with the default
    number and this rate. Datagrams are in transit at every fault in both cases."""
    full = pytest.param(1024, datagrams_per_second, marks=pytest.mark.exhaustive)
    return pytest.mark.parametrize(("shards", "rate"), [(128, 4_000), full])


@contextlib.contextmanager
def under_load(cluster, datagrams_per_second):
    """Sends traffic to the cluster's first ingest node, and starts the clients, after all ports are visible."""
    ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
    front = cluster.front
    equal("a threshold is set", front.ask("/threshold/busy/json", "PUT", body=json.dumps(THRESHOLD)).status, 204)
    load = Load(
        Traffic(int(ingest.ready["sflow"]), AGENTS, datagrams_per_second),
        Poller(front),
        Asker(front),
        front.status()["shards"],
    )
    load.traffic.start()
    load.poller.start()
    try:
        wait_until("all ports are seen", lambda: ports(front) == AGENTS, 20)
        load.asker.start()
        yield load
    finally:
        load.stop()


class Load:
    def __init__(self, traffic, poller, asker, shards=1024):
        self.traffic, self.poller, self.asker, self.shards = traffic, poller, asker, shards

    def stop(self):
        self.traffic.stop()
        for client in (self.asker, self.poller):
            if client.is_alive():
                client.stop()

    def wait_rounds(self, count):
        goal = self.traffic.rounds + count
        wait_until(f"{count} more rounds of traffic", lambda: self.traffic.rounds >= goal, 10 + 5 * count)

    def check_events(self, what):
        """Checks that every crossing was reported exactly once."""
        expected = AGENTS * self.traffic.events_per_agent
        try:
            wait_until("all events have come", lambda: len(self.poller.events) >= expected, 15)
        except Late:
            pass
        by_agent = collections.Counter(event["agent"] for event in self.poller.events)
        odd = {agent: count for agent, count in by_agent.items() if count != self.traffic.events_per_agent}
        check(
            f"{what}: each of {expected} events came once",
            len(self.poller.events) == expected and not odd,
            lambda: f"{len(self.poller.events)} came in {self.traffic.rounds} rounds; {self.describe_events(odd)}",
        )
        numbers = [event["eventID"] for event in self.poller.events]
        equal(f"{what}: they are numbered without a gap", numbers, list(range(len(numbers))))
        equal(f"{what}: no loss is reported", self.poller.losses, [])

    def describe_events(self, agents):
        """The seconds after the first event at which these agents had theirs."""
        first = min((event["timestamp"] for event in self.poller.events), default=0)
        seconds = {agent: [] for agent in agents}
        for event in self.poller.events:
            if event["agent"] in seconds:
                seconds[event["agent"]].append((event["timestamp"] - first) / 1000)
        # Tells events that no shard has created from those that were lost on their way to the client.
        statistics = self.poller.server.json("/analyzer/json")
        counts = {name: statistics[name] for name in ("eventsGenerated", "eventsLost")}
        return f"{counts}; seconds of the events of agents with another number: {seconds}"


def ports(server):
    answer = server.ask(Asker.PATH)
    return answer.json[0].get("metricN", 0) if answer.status == 200 else None


def check_no_gap(what, load, begin):
    answers = wait_until(f"{what}: a query has completed", lambda: load.asker.since(begin))
    bad = [answer for answer in answers if answer[2:] != (200, f"{load.shards}/{load.shards}", AGENTS)]
    check(
        f"{what}: all of {len(answers)} answers are whole",
        answers and not bad,
        lambda: f"{len(bad)} are not: {bad[:3]}",
    )
    figure("slowest answer, s", f"{load.asker.slowest:.2f}")


def check_books(what, front, sent):
    """Checks that an ingest node and the owners of the agents have received everything that was sent."""

    def received():
        return sum(agent["sFlowDatagramsReceived"] for agent in front.json("/agents/json").values())

    try:
        wait_until("all datagrams are counted", lambda: received() >= sent, 15)
    except Late:
        pass
    equal(f"{what}: all datagrams sent are in the agents' books", received(), sent)
    agents = front.json("/agents/json").values()
    equal(f"{what}: none was lost", sum(agent["sFlowDatagramsLost"] for agent in agents), 0)
    equal(f"{what}: none came twice", sum(agent["sFlowDatagramsDuplicates"] for agent in agents), 0)


def put_and_query(what, server, cluster):
    """Status 204 means that all workers have the definition: a query right afterwards finds it at each of them."""
    name = "f" + "".join(c for c in what if c.isalnum())
    definition = json.dumps({"keys": "ipsource", "value": "bytes"})
    answer = server.ask(f"/flow/{name}/json", "PUT", body=definition, timeout=30)
    equal(f"{what}: a definition is taken", (answer.status, answer.text), (204, ""))

    def workers(status):
        return [member for member in status["members"] if member["role"] == "worker"]

    def status_with_heartbeats():
        # If a new leader term has just begun, a worker's version is unknown until its first heartbeat.
        status = server.status()
        reporting = [worker for worker in workers(status) if worker["epoch"] > 0]
        return status if len(reporting) == len(cluster.workers) else None

    status = wait_until(f"{what}: all workers have sent a heartbeat", status_with_heartbeats, 20)
    versions = [worker["definitionsVersion"] for worker in workers(status)]
    equal(f"{what}: and then in force at all workers", versions, [status["definitionsVersion"]] * len(cluster.workers))
