"""A worker that has missed datagrams does not hide the replica that has them."""

import contextlib
import itertools
import time
from collections.abc import Iterator, Sequence

from weirtest import equal, wait_equal, wait_until
from weirtest.partitions import PartitionableCluster, partitionable
from weirtest.traffic import Agent, Client

from history.test_cluster import COUNTS, wait_settled
from history.test_flows import totals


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
