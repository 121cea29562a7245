"""Workers that fall silent together: the cluster waits for them for a limited time, says so, and goes on with those
that are left."""

import concurrent.futures

import pytest
from weirtest.clusters import *
from weirtest.traffic import *

from cluster.live_load import ports

pytestmark = pytest.mark.timeout(170)

AGENTS = 100
WORKERS = 5


@contextlib.contextmanager
def fed(**options):
    """A cluster with traffic from `AGENTS` ports, all of which are visible."""
    with clustered(replicas=2, **options) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        traffic = Traffic(int(ingest.ready["sflow"]), AGENTS, 1_000)
        traffic.start()
        try:
            wait_equal("all ports are seen", lambda: ports(cluster.front), AGENTS, 20)
            yield cluster
        finally:
            traffic.stop()


def kill_two(cluster):
    dead = cluster.workers[1], cluster.workers[3]
    for worker in dead:
        worker.process.kill()
    return sorted(worker.name for worker in dead)


def frozen(front, names):
    answer = front.ask("/cluster/json")
    return answer.status == 200 and answer.json["frozen"] and answer.json["awaitedWorkers"] == names and answer.json


def test_the_living_take_over():
    with fed(workers=WORKERS, options=["--freeze-max", "8"]) as cluster:
        front, names = cluster.front, kill_two(cluster)
        status = wait_until("the leader says whom it waits for", lambda: frozen(front, names))
        check("and for how long", 0 <= status["awaitedSeconds"] <= 8, status["awaitedSeconds"])
        check("shards of which both owners are dead are missing", status["missingShards"] > 0, status["missingShards"])
        held = front.ask(Asker.PATH).headers["weir-shards"]
        equal("answers say the same", held, f"{1024 - status['missingShards']}/1024")
        check(
            "the log names them",
            any("frozen" in line and " ".join(names) in line for line in front.errors),
            lambda: front.errors,
        )
        check("Prometheus gets it", "sflow_cluster_frozen 1" in front.get("/prometheus/cluster/txt").text)
        cluster.wait_map(WORKERS - 2, 30)
        equal("then the living have all shards", front.status()["frozen"], False)
        wait_equal("and all ports are seen again", lambda: ports(front), AGENTS, 20)


def test_a_new_leader_knows():
    """The next leader never heard of the dead workers."""
    with fed(workers=WORKERS, options=["--freeze-max", "8"]) as cluster:
        names = kill_two(cluster)
        missing = wait_until("the leader waits", lambda: frozen(cluster.front, names))["missingShards"]
        old = cluster.coordinators.pop()
        port = old.cluster
        old.kill()
        cluster.add_coordinator(old.name, "--cluster-port", port)
        status = wait_until("its successor waits, too", lambda: frozen(cluster.front, names), 20)
        equal("and knows what is missing", status["missingShards"], missing)
        cluster.wait_map(WORKERS - 2, 30)


def test_started_again():
    """A worker that is started again under its name is not waited for."""
    with fed(workers=WORKERS, options=["--freeze-max", "600"]) as cluster:
        names = kill_two(cluster)
        wait_until("the leader waits", lambda: frozen(cluster.front, names))
        cluster.add_worker(names[0])
        cluster.wait_map(WORKERS - 1, 20)


def test_a_leader_that_hangs():
    """It keeps its lock in the store's folder, and loses the lead all the same. When it goes on, nobody gets old events
    from it."""
    with clustered(workers=1, coordinators=2) as cluster, concurrent.futures.ThreadPoolExecutor() as clients:
        leader = wait_until("one leads", lambda: next((node for node in cluster.coordinators if node.leads), None))
        other = next(node for node in cluster.coordinators if node is not leader)
        equal(
            "a threshold is set",
            leader.ask("/threshold/busy/json", "PUT", body=json.dumps(THRESHOLD), timeout=30).status,
            204,
        )
        traffic = Traffic(int(cluster.add_ingest("ingest-1", "--sflow-port", "0").ready["sflow"]), 10, 100)
        traffic.start()
        wait_until("events come", lambda: newest(leader) >= 10, 30)
        traffic.pause()
        heard = newest(leader)
        waiting = clients.submit(poll, leader, heard, 60)
        leader.signal(signal.SIGSTOP)
        begin = time.monotonic()
        wait_until("the other one leads", lambda: other.leads, 30)
        figure("from a pause of the leader to another one, s", f"{time.monotonic() - begin:.1f}")
        wait_until("the worker has joined it", lambda: other.status()["members"], 20)
        equal(
            "definitions can be put", other.ask("/flow/f/json", "PUT", body="{value:'bytes'}", timeout=30).status, 204
        )
        traffic.go_on()
        wait_until("more events come", lambda: newest(other) > heard + 10, 30)
        last = newest(other)
        asking = clients.submit(poll, leader, last, 0)
        leader.signal(signal.SIGCONT)
        old = [event for event in asking.result(60) if event <= last] + [
            event for event in waiting.result(90) if event <= heard
        ]
        equal("clients get no event again from the first one when it goes on", old, [])
        wait_until("it follows", lambda: "f" in (leader.ask("/flow/json").json or {}) and not leader.leads, 20)
        check("the other one still leads", other.leads)
        traffic.stop()


def newest(server):
    answer = server.ask("/events/json?maxEvents=1")
    return answer.json[0]["eventID"] if answer.status == 200 and answer.json else -1


def poll(server, last, seconds):
    """The numbers of the events after the last one that a client has heard of; none while nobody leads."""
    answer = server.ask(f"/events/json?maxEvents=100000&timeout={seconds}&eventID={last}", timeout=100)
    return [event["eventID"] for event in answer.json] if answer.status == 200 else []
