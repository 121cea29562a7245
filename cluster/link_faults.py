"""The faults of `day.py --links`: links that are cut or stall, and disks that hang, while their nodes continue to run.
Every node has its own network namespace. Each fault leaves a complete replica of every shard, so the oracle accepts no
loss.
"""

import contextlib
import itertools
import json
import random
import time
from collections.abc import Callable, Iterable, Iterator

from oracle import Oracle, SampleFeed, clock
from weirtest import serving, wait_until
from weirtest.clusters import Coordinator, Node
from weirtest.disks import FaultyDisk
from weirtest.partitions import ETCD, PartitionableCluster, partitionable
from weirtest.traffic import THRESHOLD

Fault = Callable[[], str]

FREEZE_SECONDS = 10
# Longer than the time after which a silent node is given up. A shorter cut is a stall.
CUT_SECONDS = 10
RECOVERY_SECONDS = 60
BUSY_INGESTS = "ingest-1", "ingest-2"
# It receives no datagrams, and shares the host of the last worker.
IDLE_INGEST = "ingest-3"


def names(nodes: Iterable[Node]) -> list[str]:
    return [node.name for node in nodes]


class LinkFaults:
    """Each fault returns when its cause is gone."""

    def __init__(self, cluster: PartitionableCluster, disks: dict[str, FaultyDisk], oracle: Oracle, seed: int) -> None:
        self.cluster, self.disks, self.oracle, self.random = cluster, disks, oracle, random.Random(seed)
        self.coordinators, self.workers = names(cluster.coordinators), names(cluster.workers)
        self.faults: list[Fault] = [
            self.link_cut,
            self.link_stalled,
            self.stalled_and_killed,
            self.data_path_cut,
            self.ingest_isolated,
            self.restarted_worker_isolated,
            self.workers_unreachable,
            self.members_unreachable,
            self.disk_hung,
        ]

    @property
    def links(self) -> list[tuple[str, str]]:
        return [
            *itertools.product(BUSY_INGESTS, self.workers),
            *itertools.product(self.coordinators, [*self.workers, *BUSY_INGESTS, ETCD]),
            *itertools.combinations(self.coordinators, 2),
            *itertools.combinations(self.workers, 2),
        ]

    def leader(self) -> Coordinator:
        def found() -> Coordinator | None:
            return next((node for node in self.cluster.coordinators if node.leads), None)

        leader: Coordinator = wait_until("a coordinator leads", found, RECOVERY_SECONDS)
        return leader

    def hold(self, seconds: float) -> None:
        """Lets a fault last, at least until each coordinator has responded during it."""
        began = time.time()
        time.sleep(seconds)
        if seconds >= CUT_SECONDS:
            self.oracle.feed.wait_delivered(began + 1)
        self.oracle.wait_turns(len(self.coordinators))

    def cut(self, links: Iterable[tuple[str, str]], seconds: float = CUT_SECONDS, one_way: bool = False) -> None:
        for link in links:
            self.cluster.cut(*link, one_way=one_way)
        self.hold(seconds)
        self.cluster.heal()

    def cut_random_link(self, seconds: float) -> str:
        source, destination = self.random.sample(self.random.choice(self.links), 2)
        one_way = self.random.choice([False, True])
        self.cut([(source, destination)], seconds, one_way)
        return f"{source} {'->' if one_way else '<->'} {destination} cut for {seconds:.0f} s"

    def link_cut(self) -> str:
        return self.cut_random_link(self.random.uniform(CUT_SECONDS, 2 * CUT_SECONDS))

    def link_stalled(self) -> str:
        return self.cut_random_link(self.random.uniform(0, 4))

    def stalled_and_killed(self) -> str:
        """The worker dies with a history that lacks the datagrams of one ingest node."""
        ingest, worker = self.random.choice(BUSY_INGESTS), self.random.choice(self.workers)
        self.cluster.cut(ingest, worker)
        time.sleep(4)
        self.cluster.node(worker).kill()
        self.cluster.heal()
        self.hold(0)
        self.cluster.restart(worker)
        return f"{ingest} <-> {worker} stalled, and the worker killed"

    def data_path_cut(self) -> str:
        worker = self.random.choice(self.workers)
        self.cut(itertools.product(BUSY_INGESTS, [worker]))
        return f"{worker} cut off from the ingest nodes that have traffic"

    def ingest_isolated(self) -> str:
        ingest = self.random.choice(BUSY_INGESTS)
        self.cut(itertools.product([ingest], self.coordinators + self.workers))
        return f"{ingest} isolated"

    def restarted_worker_isolated(self) -> str:
        """The idle ingest node on its host still advances its clock."""
        worker = self.workers[-1]
        self.replace(worker)
        self.cluster.isolate(worker)
        self.hold(CUT_SECONDS)
        self.cluster.heal()
        return f"{worker} restarted, and then isolated with {IDLE_INGEST}"

    def workers_unreachable(self) -> str:
        self.cut(itertools.product(self.coordinators, self.workers), FREEZE_SECONDS + CUT_SECONDS)
        return "the coordinators cut off from all workers"

    def members_unreachable(self) -> str:
        leader = self.leader().name
        self.cut(itertools.product([leader], [*self.workers, *BUSY_INGESTS]), 2 * CUT_SECONDS)
        return f"{leader} cut off from all members while it led"

    def disk_hung(self) -> str:
        """After its restart, the worker has its history only on the disk."""
        worker = self.random.choice(self.workers)
        self.replace(worker)
        self.disks[worker].hang()
        self.hold(CUT_SECONDS)
        self.disks[worker].repair()
        return f"{worker} restarted, and then its disk hung"

    def rolled(self) -> str:
        for worker in self.workers:
            self.replace(worker)
        return "all workers restarted, one after the other"

    def replace(self, worker: str) -> None:
        self.cluster.node(worker).terminate(RECOVERY_SECONDS)
        self.cluster.restart(worker)
        self.wait_replicated()

    def wait_replicated(self) -> None:
        """Waits until all members have the latest map, in which every worker has shards and every shard two owners."""

        def is_replicated() -> bool:
            status = self.leader().status()
            current = [one for one in status["members"] if one["state"] == "up" and one["epoch"] == status["epoch"]]
            return (
                {member["name"] for member in current} == {*self.workers, *names(self.cluster.ingests)}
                and {name for owners in status["shardMap"] for name in owners} == set(self.workers)
                and all(len(owners) == 2 for owners in status["shardMap"])
                and not status["handovers"]
                and status["missingShards"] == status["unreplicatedShards"] == 0
            )

        wait_until("every shard has two replicas again", is_replicated, RECOVERY_SECONDS)

    def run(self, faults: Iterable[Fault]) -> None:
        """Ends with a rolling restart, after which other workers serve the history, or at the first violation."""
        for fault in itertools.chain(faults, [self.rolled]):
            began, marked = time.time(), self.oracle.marked
            self.oracle.feed.wait_rounds(2)
            what = fault()
            self.wait_replicated()
            self.oracle.check_convergence(self.leader())
            marked = self.oracle.marked - marked
            print(f"{clock(began)} to {clock(time.time())} {what}: {marked} responses were marked", flush=True)
            if self.oracle.violations:
                return


@contextlib.contextmanager
def link_faults(seed: int, shards: int) -> Iterator[LinkFaults]:
    """Starts the cluster, the server and their traffic. An even seed has two workers, and an odd one three."""
    workers = [f"worker-{number}" for number in range(1, 3 + seed % 2)]
    options = ["--shards", shards, "--freeze-max", FREEZE_SECONDS, "--min-workers", len(workers)]
    with contextlib.ExitStack() as ends:
        cluster = ends.enter_context(
            partitionable(coordinators=2, workers=0, replicas=2, data_dirs=True, options=options)
        )
        disks = {name: FaultyDisk(cluster.data_dir(name)) for name in workers}
        for name, disk in disks.items():
            cluster.add_worker(name, env=disk.environment)
        cluster.network.hosts[IDLE_INGEST] = cluster.network.host(workers[-1])
        for name in *BUSY_INGESTS, IDLE_INGEST:
            cluster.add_ingest(name)
        server = ends.enter_context(serving("--sflow-port", "0"))
        feed = SampleFeed(server, [cluster.sflow_address(name) for name in BUSY_INGESTS])
        oracle = Oracle(lambda: cluster.coordinators, server, feed)
        faults = LinkFaults(cluster, disks, oracle, seed)
        for node in server, faults.leader():
            node.ask("/threshold/busy/json", "PUT", body=json.dumps(THRESHOLD))
        faults.wait_replicated()
        for client in oracle.events, oracle.expected_events, feed, oracle:
            client.start()
            ends.callback(client.stop)
        yield faults
