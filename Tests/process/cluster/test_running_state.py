"""Shards stay with the workers that hold them, whatever the store says, and however long the leader has not heard them."""

import shutil

from weirtest.clusters import *
from weirtest.links import Link
from weirtest.traffic import *

from cluster.live_load import check_books
from cluster.support import member

AGENTS = 100
SHARDS = 32


@contextlib.contextmanager
def sending(cluster):
    ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
    traffic = Traffic(int(ingest.ready["sflow"]), AGENTS, AGENTS)
    traffic.start()
    try:
        wait_equal("all agents report", lambda: len(cluster.front.json("/agents/json")), AGENTS, 20)
        yield traffic
    finally:
        traffic.stop()


def settled_status(cluster, after_epoch=0):
    """The status once every node follows a map without handovers."""

    def settled():
        response = cluster.front.ask("/cluster/json")
        if response.status != 200 or response.json["epoch"] <= after_epoch:
            return None
        status = response.json
        following = [one for one in status["members"] if one["state"] == "up" and one["epoch"] == status["epoch"]]
        is_complete = len(following) == len(cluster.workers + cluster.ingests)
        return is_complete and not status["handovers"] and not status["frozen"] and status

    return wait_until("all nodes follow the same map", settled, 40)


def test_a_store_from_before_the_cluster_has_grown():
    with clustered(workers=1, options=["--shards", SHARDS]) as cluster, sending(cluster) as traffic:
        store = pathlib.Path(cluster.store.removeprefix("file:"))
        backup = store.with_name("backup")
        shutil.copytree(store, backup, ignore=shutil.ignore_patterns("*.new"))
        for name in "worker-2", "worker-3":
            cluster.add_worker(name)
        cluster.wait_map(3, 40)
        before = settled_status(cluster)

        former = cluster.front
        former.kill()
        shutil.rmtree(store)
        backup.rename(store)
        cluster.add_coordinator(former.name, "--cluster-port", former.cluster)
        after = settled_status(cluster, before["epoch"])
        traffic.stop()
        check_books("after the restore", cluster.front, traffic.sent)
        equal("no shard has moved or restarted", (after["shardMap"], after["lostShards"]), (before["shardMap"], 0))


@contextlib.contextmanager
def cut_off_workers(freeze_seconds):
    """Three workers that reach the coordinator through links of their own."""
    options = ["--shards", SHARDS, "--min-workers", 3, "--freeze-max", freeze_seconds]
    with clustered(workers=0, replicas=2, options=options) as cluster, contextlib.ExitStack() as ends:
        links = [ends.enter_context(contextlib.closing(Link(cluster.front.cluster))) for _ in range(3)]
        for number, link in enumerate(links, 1):
            cluster.add_worker(f"worker-{number}", addresses=["--coordinator", f"127.0.0.1:{link.port}"])
        cluster.wait_map(3)
        yield cluster, links, ends.enter_context(sending(cluster))


def test_workers_return_one_by_one_after_the_freeze_has_expired():
    freeze_seconds = 3
    with cut_off_workers(freeze_seconds) as (cluster, links, traffic):
        front = cluster.front
        for link in links:
            link.cut()
        wait_until("the map is frozen", lambda: front.status()["frozen"], 20)
        expired = member(front, "worker-1")["lastSeenMs"] + (freeze_seconds + 1) * 1000
        wait_until("freeze.max has passed", lambda: member(front, "worker-1")["lastSeenMs"] > expired, 20)
        links[0].heal()
        wait_until("the first worker is back", lambda: member(front, "worker-1")["state"] == "up", 20)
        rounds = traffic.rounds
        wait_until("the others take longer", lambda: traffic.rounds > rounds + 1)
        for link in links:
            link.heal()
        equal("no shard has restarted", settled_status(cluster)["lostShards"], 0)
        traffic.stop()
        check_books("after healing", front, traffic.sent)
