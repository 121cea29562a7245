"""The numbers of shards and replicas: their defaults, and what a restarted coordinator takes from the store."""

from weirtest import *
from weirtest.clusters import clustered


def layout(cluster):
    status = cluster.front.status()
    return status["shards"], status["replicas"]


def restart(cluster, *options):
    port = cluster.front.cluster
    cluster.front.terminate(30)
    cluster.options = list(options)
    return cluster.add_coordinator("coordinator-1", "--cluster-port", port)


def test_replicas_are_expected_once_there_is_a_second_worker():
    with clustered(workers=0, coordinators=0) as cluster:
        cluster.options = ["--shards", 16]
        cluster.add_coordinator("coordinator-1")
        cluster.add_worker("worker-1")
        status = cluster.wait_map(1)
        equal("a single worker lacks nothing", (status["replicas"], status["unreplicatedShards"]), (2, 0))
        second = cluster.add_worker("worker-2")
        wait_equal(
            "all shards get a replica",
            lambda: sum(member.get("replicaShards", 0) for member in cluster.front.status()["members"]),
            16,
            30,
        )
        second.kill()
        wait_equal("their loss is reported", lambda: cluster.front.status()["unreplicatedShards"], 16, 30)
        restart(cluster)
        wait_equal("also by the next leader", lambda: cluster.front.status()["unreplicatedShards"], 16, 30)


def test_the_stored_numbers_apply_unless_others_are_given():
    with clustered(workers=1, replicas=1, options=["--shards", 100]) as cluster:
        restart(cluster)
        cluster.wait_map(1)
        equal("the stored numbers", layout(cluster), (100, 1))
        restart(cluster, "--replicas", 2)
        wait_equal("a given number", lambda: layout(cluster), (100, 2), 30)
        cluster.workers[0].kill()
        refused = restart(cluster, "--shards", 1024)
        equal("a number that would hide the history is refused", refused.wait_exit(30), 1)
        check("with the stored one", "recorded with 100 would be unreadable" in refused.errors[-1], refused.errors)
