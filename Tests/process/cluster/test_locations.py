"""Replicas are on other machines than their primaries, and a cluster that cannot separate them says so."""

from weirtest.clusters import *
from weirtest.diagnostics import doctor

SHARDS = 32


def redundancy(front):
    status = front.status()
    return status["colocatedShards"], status["unreplicatedShards"]


def test_a_cluster_on_one_machine_replicates_without_a_fault():
    with clustered(workers=2, replicas=2, options=["--shards", SHARDS]) as cluster:
        front = cluster.front
        equal("the shards are replicated on this machine", redundancy(front), (SHARDS, 0))
        boot_id = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text().strip()
        equal("its boot ID identifies it", {one["machine"] for one in front.status()["members"]}, {boot_id})
        check("Prometheus", f"sflow_cluster_shards_colocated {SHARDS}\n" in front.get("/prometheus/cluster/txt").text)
        check("weir doctor mentions it", "runs on a single machine" in doctor(front.http)[1])


def test_replicas_move_to_another_machine_and_zone():
    with clustered(workers=0, replicas=2, options=["--shards", SHARDS, "--min-workers", 2]) as cluster:
        front = cluster.front

        def add(name, machine, zone):
            cluster.add_worker(name, "--node-machine", machine, "--node-zone", zone)

        def always_has(name):
            return all(len(owners) == 2 and name in owners for owners in front.status()["shardMap"])

        add("a1", "a", "east")
        add("a2", "a", "east")
        cluster.wait_map(2)
        equal("a shared machine is lost redundancy", redundancy(front), (SHARDS, SHARDS))
        check("weir doctor reports it", "both replicas on one machine" in doctor(front.http)[1])
        add("b", "b", "east")
        wait_until("the other machine has a replica of each shard", lambda: always_has("b"), 30)
        wait_equal("the redundancy is restored", lambda: redundancy(front), (0, 0))
        add("c", "c", "west")
        wait_until("the other zone has a replica of each shard", lambda: always_has("c"), 30)
        equal("no shard has restarted", front.status()["lostShards"], 0)
