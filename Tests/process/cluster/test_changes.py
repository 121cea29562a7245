"""Changes to a running cluster: the number of shards, the source of datagrams, the order in which nodes end and start, and the
content of the store."""

import collections
import contextlib
import shutil

import pytest
from weirtest.clusters import *
from weirtest.traffic import *

pytestmark = pytest.mark.timeout(200)

QUEUE_BYTES = 100_000


def counters(agent, sequence):
    return datagram(agent, sequence, counters_sample(sequence, 0, 1, generic_interface(1, in_octets=1000 * sequence)))


def test_another_number_of_shards():
    """The number changes only when no coordinator or worker runs. An ingest node then ends, and its supervisor restarts it."""
    with clustered(workers=0, options=["--shards", "64"]) as cluster:
        worker, ingest = cluster.add_worker("worker-1"), cluster.add_ingest("ingest-1", "--sflow-port", "0")
        equal("the first coordinator's shards are given out", cluster.wait_map(1)["shards"], 64)
        first = cluster.front
        first.kill()
        cluster.options[-1] = "32"
        refused = cluster.add_coordinator("coordinator-2", "--cluster-port", first.cluster)
        equal("the coordinator is refused while a worker runs", refused.wait_exit(30), 1)
        check("and names it", "running with 64 (worker-1" in refused.errors[-1], lambda: refused.errors)
        check("the members continue", worker.is_running and ingest.is_running)
        worker.kill()
        cluster.add_coordinator("coordinator-2", "--cluster-port", first.cluster)
        equal("the ingest node ends", ingest.wait_exit(30), 1)
        check("and says why", "shard count changed" in ingest.errors[-1], lambda: ingest.errors)
        cluster.add_worker("worker-2")
        wait_equal("the second one's shards are given out", lambda: cluster.front.status()["shards"], 32, 20)
        equal("a new worker gets them", cluster.wait_map(1)["members"][-1]["primaryShards"], 32)


def test_a_capture_that_nobody_takes():
    """The reader of a capture waits for workers, but still ends when it is told to."""
    with clustered(workers=1) as cluster:
        path = pathlib.Path(cluster.directory.name) / "fabric.pcap"
        subprocess.run([weir(), "simulate", "--write", path, "--duration", "60"], check=True, stdout=subprocess.DEVNULL)
        cluster.workers[0].signal(signal.SIGSTOP)
        ingest = cluster.add_ingest("ingest-1", "--replay", path, "--replay-pace", "fast", "--worker-queue", QUEUE_BYTES)

        def load():
            return next((m["load"] for m in cluster.front.status()["members"] if m["name"] == "ingest-1"), {"queued": 0})

        # The queue is full if nothing more is read within a second.
        wait_until("its queue is full", lambda: load()["queued"] > 0 and (load()["datagrams"], time.sleep(1.5))[0] == load()["datagrams"], 30)
        equal("an ingest node ends while its reader waits for a worker", ingest.terminate(30), 0)


def test_a_capture_before_live_agents():
    """Answers follow the time of a capture that is replayed fast, until live datagrams arrive."""
    with clustered(workers=1) as cluster:
        path = pathlib.Path(cluster.directory.name) / "old.pcap"
        capture(path, [(n, "10.0.0.1", counters("10.0.0.1", n)) for n in range(1, 4)])
        cluster.add_ingest("ingest-1", "--replay", path, "--replay-pace", "fast", "--replay-end", "hold")
        wait_until("the agent of the capture is seen", lambda: "10.0.0.1" in cluster.front.json("/agents/json"))
        live = cluster.add_ingest("ingest-2", "--sflow-port", "0", "--sflow-address", "127.0.0.1")
        send_udp(int(live.ready["sflow"]), [counters("10.0.0.2", n) for n in range(1, 4)])
        wait_equal("only the live agent is seen", lambda: list(cluster.front.json("/agents/json")), ["10.0.0.2"])

        def age():
            return cluster.front.json("/metric/10.0.0.2/ifspeed/json")[0]["lastUpdate"]

        first = age()
        wait_until("time goes on", lambda: age() > first)
        check("answers go by the machine's clock again", 0 <= first < 60_000, first)


def test_nobody_to_ask():
    """Without workers, the cluster reports an error, not an empty fabric."""
    with clustered(workers=0) as cluster:
        wait_until("it leads", lambda: cluster.front.leads)
        equal("a query without any worker", cluster.front.ask("/metric/ALL/sum:ifinoctets/json").status, 503)
        equal("definitions can be put all the same", cluster.front.ask("/flow/f/json", "PUT", body="{value:'bytes'}").status, 204)


def test_a_leader_that_comes_back_at_once():
    """The restarted leader has lost the events, but the other coordinator has them, and must become the leader."""
    with clustered(workers=1, coordinators=2) as cluster:
        wait_until("somebody leads", lambda: any(node.leads for node in cluster.coordinators))
        leader, other = sorted(cluster.coordinators, key=lambda node: not node.leads)
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0", "--sflow-address", "127.0.0.1")
        equal("a threshold is set", other.ask("/threshold/busy/json", "PUT", body=json.dumps(THRESHOLD)).status, 204)
        traffic = Traffic(int(ingest.ready["sflow"]), 10, 50)
        traffic.start()
        events = lambda node: [event["eventID"] for event in node.json("/events/json?maxEvents=1000")]
        wait_until("there are events", lambda: len(events(other)) >= 10, 30)
        traffic.stop()
        wait_until("no more events come", lambda: events(other) == (time.sleep(1), events(leader))[1], 30)
        expected = events(other)
        equal("a scrape defines its flow", other.ask("/app/prometheus/scripts/export.js/flows/ALL/txt?metric=m&key=ipsource&value=bytes").status, 200)
        equal("the leader has it", list(leader.json("/flow/json")), ["prometheus_0"])
        leader.kill()
        cluster.coordinators.remove(leader)
        again = cluster.add_coordinator(leader.name)
        wait_until("somebody leads again", lambda: other.leads or again.leads, 30)
        equal("it does not outlive the leader", list(other.json("/flow/json")), [])
        equal("all events are there still", events(other), expected)
        wait_until("the one that came back follows", lambda: again.ask("/events/json").status == 200, 20)
        equal("and seen by way of the one that came back", events(again), expected)


def test_what_was_put_is_there():
    """A definition is visible at the coordinator that accepted it as soon as it has answered, whether it leads or not."""
    with clustered(workers=1, coordinators=2) as cluster:
        seen = []
        for node in cluster.coordinators * 5:
            seen.append((
                node.ask("/flow/f/json", "PUT", body="{value:'bytes'}").status, node.ask("/flow/f/json").status,
                node.ask("/flow/f/json", "DELETE").status, node.ask("/flow/f/json").status))
        equal("put, there, deleted, gone", set(seen), {(204, 200, 204, 404)})


def test_a_store_that_lost_everything():
    """The coordinators still have the definitions, and store them again."""
    if not shutil.which("etcd"):
        return skip("a store that lost everything", "etcd is not installed")
    with tempfile.TemporaryDirectory(prefix="weir-test-") as directory:
        etcd = Etcd(directory)
        try:
            with clustered(workers=1, coordinators=2, store=etcd.store) as cluster:
                put = lambda name: cluster.front.ask(f"/flow/{name}/json", "PUT", body="{value:'bytes'}").status
                have = lambda: [list(node.json("/flow/json")) for node in cluster.coordinators]
                equal("a flow is defined", put("f"), 204)
                wait_equal("both coordinators know it", have, [["f"], ["f"]])
                etcd.kill()
                shutil.rmtree(f"{directory}/etcd")
                etcd.start()
                wait_until("somebody leads again", lambda: any(node.leads for node in cluster.coordinators), 60)
                wait_equal("both have the flow", have, [["f"], ["f"]])
                wait_equal("definitions can be put again", lambda: put("g"), 204, 20)
                late = cluster.add_coordinator("coordinator-3")
                wait_equal("a new coordinator finds both in the store",
                           lambda: late.ask("/flow/json").status == 200 and sorted(late.json("/flow/json")), ["f", "g"], 20)
        finally:
            etcd.kill()


def test_events_while_the_store_is_lost():
    """The store comes back empty. Ownership goes on as it was, and no event is missing or twice."""
    if not shutil.which("etcd"):
        return skip("events while the store is lost", "etcd is not installed")
    with tempfile.TemporaryDirectory(prefix="weir-test-") as directory, contextlib.ExitStack() as ends:
        etcd = Etcd(directory)
        ends.callback(etcd.kill)
        cluster = ends.enter_context(
            clustered(workers=3, coordinators=2, store=etcd.store, options=["--events-max", "100000"]))
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        equal("a threshold is set", cluster.front.ask("/threshold/busy/json", "PUT", body=json.dumps(THRESHOLD)).status, 204)
        traffic = Traffic(int(ingest.ready["sflow"]), 60, 500)
        traffic.start()
        ends.callback(traffic.stop)
        wait_until("traffic flows", lambda: traffic.rounds >= 3, 30)
        leader = lambda: next((node for node in cluster.coordinators if node.leads), None)
        etcd.kill()
        shutil.rmtree(f"{directory}/etcd")
        wait_until("nobody leads", lambda: not leader(), 20)
        etcd.start()
        front = wait_until("somebody leads again", leader, 60)
        goal = traffic.rounds + 8
        wait_until("traffic goes on", lambda: traffic.rounds >= goal, 60)
        traffic.stop()
        equal("no shard has lost anything", front.status()["lostShards"], 0)
        expected = {agent.address: traffic.events_per_agent for agent in traffic.agents}
        wait_equal("each event came once",
                   lambda: collections.Counter(event["agent"] for event in front.json("/events/json?maxEvents=100000")), expected, 20)


def test_a_store_put_back():
    """A backup of the store is restored while the cluster runs: the coordinator continues with it."""
    with clustered(workers=1) as cluster:
        put = lambda name: cluster.front.ask(f"/flow/{name}/json", "PUT", body="{value:'bytes'}").status
        kept = pathlib.Path(cluster.directory.name) / "store/definitions.value"
        equal("a flow is defined", put("f"), 204)
        backup = kept.read_bytes()
        equal("and another one", put("g"), 204)
        kept.write_bytes(backup)
        check("the next one is refused", put("h") >= 500)
        wait_equal("until the coordinator has read what there is", lambda: put("h"), 204, 30)
        equal("flows", sorted(cluster.front.json("/flow/json")), ["f", "h"])
