"""A worker that has missed datagrams does not hide the replica that has them, and what no worker has is a gap."""

import contextlib
import itertools
import time
from collections.abc import Iterator, Sequence

from weirtest import check, equal, wait_equal, wait_until
from weirtest.clusters import Coordinator
from weirtest.history_cluster import COUNTS, wait_settled
from weirtest.history_samples import totals
from weirtest.partitions import PartitionableCluster, partitionable
from weirtest.traffic import Agent, Client


class Source(Client):
    """Divides its agents among these ingest nodes."""

    def __init__(self, cluster: PartitionableCluster, ingests: Sequence[str]) -> None:
        super().__init__()
        self.ingests = ingests
        self.cluster, self.agents, self.rounds = cluster, [Agent(number) for number in range(16)], 0

    def turn(self) -> None:
        for agent, ingest in zip(self.agents, itertools.cycle(self.ingests)):
            self.cluster.send(ingest, bytes(agent.flow_datagram()))
        self.rounds += 1
        time.sleep(0.1)

    def send_rounds(self, count: int) -> None:
        end = self.rounds + count
        wait_until("more datagrams are sent", lambda: self.rounds >= end, 60)


@contextlib.contextmanager
def sending(*ingests: str) -> Iterator[tuple[PartitionableCluster, Source]]:
    """The shards of `worker-2` began last, which makes it the first choice among complete replicas."""
    with partitionable(workers=1, replicas=2, ingests=2, data_dirs=True, options=["--shards", 8]) as cluster:
        for node in cluster.ingests:
            wait_equal("the ingest node has the map", lambda node=node: node.probe("/readyz"), 200, 30)
        source = Source(cluster, ingests)
        source.start()
        try:
            source.send_rounds(3)
            cluster.add_worker("worker-2")
            wait_replicated(cluster)
            source.send_rounds(3)
            yield cluster, source
        finally:
            source.stop()


def wait_replicated(cluster: PartitionableCluster) -> None:
    wait_settled(cluster, 2)
    wait_equal("every shard has its replica", lambda: cluster.front.status()["unreplicatedShards"], 0, 30)


def check_complete(what: str, cluster: PartitionableCluster, source: Source) -> None:
    expected = {agent.address: 1000 * source.rounds for agent in source.agents}
    wait_equal(f"{what}: every sample counts once", lambda: totals(cluster.front, COUNTS), expected, 30)
    result = cluster.front.json(f"/history/flows/ALL/json?{COUNTS}")
    equal(f"{what}: no switch is blamed", result["agentGaps"], [])
    wait_equal(f"{what}: no gap", lambda: cluster.front.json("/history/json")["gaps"], [], 30)


def test_worker_that_was_cut_off_beside_an_idle_ingest_node() -> None:
    with sending("ingest-1") as (cluster, source):
        for name in ("coordinator-1", "ingest-1", "worker-1"):
            cluster.cut(name, "worker-2")
        cluster.cut("coordinator-1", "ingest-2")
        wait_equal("the leader gives it up", lambda: cluster.front.status()["unreplicatedShards"], 8, 60)
        source.send_rounds(30)
        cluster.heal()
        source.stop()
        wait_replicated(cluster)
        equal("its exit", cluster.node("worker-1").terminate(60), 0)
        cluster.restart("worker-1")
        wait_replicated(cluster)
        check_complete("after healing and a restart", cluster, source)


def test_worker_dies_after_its_link_has_stalled() -> None:
    with sending("ingest-1", "ingest-2") as (cluster, source):
        cluster.cut("ingest-1", "worker-2")
        source.send_rounds(40)
        source.stop()
        cluster.node("worker-2").kill()
        cluster.heal()
        cluster.restart("worker-2")
        wait_until("the leader has replaced it", lambda: cluster.node("worker-2").probe("/readyz") == 200, 60)
        wait_replicated(cluster)
        equal("its exit", cluster.node("worker-1").terminate(60), 0)
        cluster.restart("worker-1")
        wait_replicated(cluster)
        check_complete("after both have restarted", cluster, source)


def has_gap(coordinator: Coordinator, wall_time: float) -> bool:
    gaps = coordinator.json(f"/history/flows/ALL/json?{COUNTS}")["gaps"]
    return any(gap["from"] <= 1000 * wall_time < gap["to"] for gap in gaps)


def isolate_with_queue(cluster: PartitionableCluster, source: Source, name: str) -> float:
    """Returns a time whose datagrams only the ingest node has, once that is a gap."""
    cluster.isolate(name)
    source.send_rounds(10)
    queued = time.time()
    source.send_rounds(5)
    wait_until("the queued datagrams are a gap", lambda: has_gap(cluster.front, queued), 30)
    return queued


def test_gap_of_an_isolated_ingest_node_ends_when_it_has_delivered() -> None:
    with sending("ingest-1", "ingest-2") as (cluster, source):
        isolate_with_queue(cluster, source, "ingest-1")
        source.stop()
        cluster.heal()
        check_complete("after healing", cluster, source)


def test_ingest_node_dies_with_its_queue() -> None:
    with sending("ingest-1", "ingest-2") as (cluster, source):
        queued = isolate_with_queue(cluster, source, "ingest-1")
        cluster.node("ingest-1").kill()
        cluster.heal()
        cluster.restart("ingest-1")
        wait_until("it is replaced", lambda: not cluster.front.get("/agents/json").headers["weir-missing-ingest"], 60)
        equal("the other node's exit", cluster.node("ingest-2").terminate(60), 0)
        check("the gap remains", has_gap(cluster.front, queued))
        replaced = time.time()
        source.send_rounds(10)
        for name in "worker-1", "worker-2":
            equal("the worker's exit", cluster.node(name).terminate(60), 0)
            cluster.restart(name)
            wait_replicated(cluster)
        check("the gap is stored", has_gap(cluster.front, queued))
        check("it has ended, and the node that stopped has left none", not has_gap(cluster.front, replaced))
        usage = cluster.front.json("/history/usage/ALL/json?from=-1h")
        check("bills have it too", any(gap["from"] <= 1000 * queued < gap["to"] for gap in usage["gaps"]), usage)
