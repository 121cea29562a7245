"""Workers that are too slow: the ingest node first thins their datagrams, which keeps the rates correct, and only then drops
them; each copy is counted. If one of a shard's two owners has missed datagrams, it receives the other one's state."""

import random

import pytest
from weirtest.clusters import *
from weirtest.traffic import *

pytestmark = pytest.mark.timeout(240)

AGENTS = 100
DEFINITION = {"keys": "inputifindex", "value": "bytes", "t": 30}


def load(front):
    return next(member["load"] for member in front.status()["members"] if member["name"] == "ingest-1")


def heard(front, worker):
    """Continues a paused worker until the leader has heard from it: a worker that is silent for 3 s is considered dead."""
    silence = lambda: next(member["lastSeenMs"] for member in front.status()["members"] if member["name"] == worker.name)
    worker.signal(signal.SIGCONT)
    wait_until("the leader hears from the worker", lambda: silence() < 300)


def test_largest_datagrams():
    """A full batch of the largest datagrams for one worker: it also receives datagrams that are no sFlow and refuses them itself,
    and this does not delay others."""
    with clustered(workers=1) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        port = int(ingest.ready["sflow"])
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            ingest.signal(signal.SIGSTOP)
            for _ in range(100):
                sender.sendto(bytes(60_000), ("127.0.0.1", port))
            ingest.signal(signal.SIGCONT)

            def is_heard():
                # Repeats sending, because the socket's buffer drops what does not fit after the large datagrams.
                sample = counters_sample(1, 0, 1, generic_interface(1, SPEED, 0))
                sender.sendto(datagram("10.78.0.1", 1, sample), ("127.0.0.1", port))
                return list(cluster.front.json("/agents/json")) == ["10.78.0.1"]
            wait_until("datagrams behind large ones are taken in", is_heard)


@pytest.mark.load_sensitive
def test_one_copy():
    with clustered(workers=2) as cluster:
        front = cluster.front
        equal("a flow is defined", front.ask("/flow/all/json", "PUT", body=json.dumps(DEFINITION)).status, 204)
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0", "--worker-queue", "512K")
        traffic = Traffic(int(ingest.ready["sflow"]), AGENTS, 20_000)
        traffic.start()
        try:
            wait_until("traffic flows", lambda: traffic.rounds > 3, 30)
            wait_until("all agents are known", lambda: len(front.json("/agents/json")) == AGENTS)
            equal("nothing is thinned while all keep up", load(front)["thinned"], 0)
            slowed(cluster)
            rates_are_kept(front)
        finally:
            traffic.stop()
        books(front, traffic)


def slowed(cluster):
    """Gives a worker a small part of the processor for longer than its queue can compensate."""
    front, worker = cluster.front, cluster.workers[0]
    ingest = lambda: next(member for member in front.status()["members"] if member["name"] == "ingest-1")
    epoch, begin, thinned, longest = front.status()["epoch"], time.monotonic(), 0, 0
    # Waits until the ingest node downsamples, and its lag shows the backlog.
    while thinned < 20_000 or longest < 300:
        worker.signal(signal.SIGSTOP)
        # With pauses in phase with the heartbeats, these would always show the same moment.
        time.sleep(random.uniform(0.6, 1.3))
        now = ingest()
        thinned, longest = now["load"]["thinned"], max(longest, now["lagMs"])
        heard(front, worker)
        if time.monotonic() > begin + 60:
            raise Late(f"the worker keeps up all the same: {thinned} thinned, a lag of {longest} ms")
    equal("the slow worker is still a member with its shards", front.status()["epoch"], epoch)
    wait_until("nothing waits any more", lambda: load(front)["queued"] < 1_000, 20)
    equal("and drops none", load(front)["dropped"], 0)
    wait_until("the lag is gone", lambda: ingest()["lagMs"] < 300)


def rates_are_kept(front):
    """All agents send the same. Thinned agents are recognised by their missing sequence numbers."""
    agents = front.json("/agents/json")
    thinned = {name for name, agent in agents.items() if agent["sFlowDatagramsLost"] > 0}
    check("the agents of the other worker are spared", 0 < len(thinned) < AGENTS, len(thinned))
    rates = {row["agent"]: row["metricValue"] for row in front.json("/dump/ALL/all/json")}
    mean = lambda agents: sum(rates[agent] for agent in agents) / len(agents)
    ratio = mean(thinned) / mean(agents.keys() - thinned)
    figure("rate of a thinned agent over that of another", f"{ratio:.3f}")
    check("rates are kept", 0.93 < ratio < 1.07, ratio)
    # A rate over a long interval between counters is a mean of 5 and 80; a rate that was scaled by mistake would be far higher.
    busiest = front.json("/metric/ALL/max:ifinutilization/json")[0]["metricValue"]
    check("counters are not multiplied", busiest < 81, busiest)


def books(front, traffic):
    """Each copy was processed by a worker, thinned or dropped."""
    def settled():
        counts = load(front)
        return counts if counts["datagrams"] == traffic.sent and counts["queued"] == 0 else None

    counts = wait_until("the ingest node's books are told", settled, 20)
    taken = lambda: sum(member["load"]["datagrams"] for member in front.status()["members"] if member["role"] == "worker")
    wait_until("received = processed by workers + downsampled + dropped",
               lambda: taken() == counts["datagrams"] - counts["thinned"] - counts["dropped"], 20)
    figure("received, thinned, dropped", f"{counts['datagrams']}, {counts['thinned']}, {counts['dropped']}")


# --- Two copies of each shard ------------------------------------------------------------------------------------------

def test_two_copies():
    with clustered(workers=2, replicas=2) as cluster:
        front, slow = cluster.front, cluster.workers[0]
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0", "--worker-queue", "4M")
        traffic = Traffic(int(ingest.ready["sflow"]), AGENTS, 10_000)
        traffic.start()
        try:
            wait_until("all agents are known", lambda: len(front.json("/agents/json")) == AGENTS, 30)
            equal("while both owners get everything no copy is short", short(front), (0, 0))
            paused_until_thinned(front, slow)
            begin = time.monotonic()
            mended = wait_until("copies are made again", lambda: mended_copies(front), 60)
            figure("copies made again, and seconds until they were", f"{mended}, {time.monotonic() - begin:.1f}")
            wait_rounds(traffic, 2)
            equal("each of them once", short(front), (0, mended))
        finally:
            traffic.stop()
        wait_until("nothing waits any more", lambda: load(front)["datagrams"] == traffic.sent and load(front)["queued"] == 0, 20)
        before = answers(front)
        equal("all agents and ports are compared", [len(part) for part in before], [AGENTS, AGENTS])
        lacking = {name: agent["sFlowDatagramsLost"] for name, agent in before[0].items() if agent["sFlowDatagramsLost"] > 0}
        equal("who has everything answers: no agent lacks a datagram", lacking, {})
        equal("all datagrams are in the books", sum(agent["sFlowDatagramsReceived"] for agent in before[0].values()), traffic.sent)
        cluster.workers[1].kill()
        cluster.wait_map(1)
        after = answers(front)
        check("the copy that was made again gives the same answers", after == before,
              lambda: [(one, other) for one, other in zip(before, after) if one != other])
        equal("nothing was lost with the other one", front.status()["lostShards"], 0)


def short(front):
    status = front.status()
    return status["shortShards"], status["copiesMended"]


def paused_until_thinned(front, worker):
    """Pauses the worker repeatedly, each time too briefly to be considered dead."""
    begin, thinned = time.monotonic(), 0
    while thinned < 2_000:
        worker.signal(signal.SIGSTOP)
        time.sleep(1.8)
        heard(front, worker)
        thinned = load(front)["thinned"]
        if time.monotonic() > begin + 60:
            raise Late(f"the worker keeps up all the same: {thinned} thinned")
    check("copies are known to be short", short(front)[0] > 0, short(front))


def mended_copies(front):
    """The number of copies that were made again, once all shards have two complete copies."""
    status = front.status()
    is_whole = status["shortShards"] == 0 and not status["handovers"] and all(len(owners) == 2 for owners in status["shardMap"])
    return status["copiesMended"] if is_whole else 0


def wait_rounds(traffic, count):
    goal = traffic.rounds + count
    wait_until(f"{count} more rounds of traffic", lambda: traffic.rounds >= goal, 30)


def answers(front):
    """The answers that do not depend on the time of the query."""
    agents = {name: {key: agent[key] for key in ("sFlowDatagramsReceived", "sFlowDatagramsLost")}
              for name, agent in front.json("/agents/json").items()}
    return agents, sorted((row["agent"], row["metricValue"]) for row in front.json("/dump/ALL/ifinutilization/json"))
