"""A day in the life of a cluster, within minutes: nine nodes, steady traffic, and every ten seconds a fault. One
process gets the same traffic. When a fault is over, both must give the same answers and have reported the same events.
Prints a line for each fault, and ends with 1 if a cluster did not recover, if an answer lacked ports without a word, or
if anything differed although no shard was lost. A second cluster runs beside it (`neighbors.py`), and the first thing of
one that appears in the other also ends the run with 1.

    PYTHONPATH=Tests/process WEIR=$(bash deploy/build.sh) python3 cluster/day.py --minutes 60 --seed 7

`--fault rolled --fault scaled` tries only these; they are the methods of `Day` and `Neighbors`. Faults that this
machine does not allow are left out: a full disk needs the right to mount one.

`--links` injects the faults of `link_faults.py` instead, and checks every response (`oracle.py`). That needs root.
"""

import argparse
import concurrent.futures
import contextlib
import json
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from link_faults import Fault, LinkFaults, link_faults
from neighbors import PRODUCTION, RECOVERY_SECONDS, Leak, Neighbors, Site
from oracle import Events, comes_true
from weirtest import TIMEOUT_STATUS, Late, Server, Unmet, record, serving, wait_until
from weirtest.clusters import Cluster, Coordinator, Etcd, Node
from weirtest.ports import free_port
from weirtest.traffic import THRESHOLD, Client, Traffic
from weirtest.wrong_clock import WrongClock

AGENTS, WORKERS, INGESTS = 120, 5, 2
# It reaches the coordinators over links that can be cut.
FAR_WORKER = f"worker-{WORKERS}"
# From the begin of one fault to the begin of the next, unless the cluster needs longer.
INTERVAL_SECONDS = 10.0
DEFINITIONS = 100
PORTS = "/metric/ALL/sum:ifinutilization/json"
RATES = "/dump/ALL/ifinutilization/json"


class Feed(Traffic):
    """Sends each datagram to the single process and to one of the ingest nodes, for each agent the same."""

    def __init__(self, alone: int, ingests: list[int], datagrams_per_second: int) -> None:
        super().__init__(alone, AGENTS, datagrams_per_second)
        self.ingests = ingests

    def send(self, sender: socket.socket, datagram: bytes | bytearray) -> None:
        super().send(sender, datagram)
        # The last byte of the agent's address (sFlow version 5, section 5).
        sender.sendto(datagram, ("127.0.0.1", self.ingests[datagram[11] % len(self.ingests)]))

    def wait_rounds(self, count: int) -> None:
        goal = self.rounds + count
        wait_until("traffic goes on", lambda: self.rounds >= goal, 60)


class Watch(Client):
    """Asks for the number of ports all the time, each time another coordinator."""

    def __init__(self, servers: Callable[[], list[Coordinator]], shards: int) -> None:
        super().__init__()
        self.servers, self.shards, self.turns = servers, shards, 0
        # Seconds in which answers were partial, refusals, and answers that lacked ports without a word.
        self.partial, self.refused, self.silent = 0.0, 0, 0
        # Without traffic, ports disappear after a minute.
        self.has_traffic = True

    def turn(self) -> None:
        begin, servers = time.monotonic(), self.servers()
        self.turns += 1
        time.sleep(0.05)
        if not servers:
            return
        try:
            answer = servers[self.turns % len(servers)].ask(PORTS, timeout=5)
        except (OSError, TimeoutError):
            return
        if answer.status != 200:
            self.refused += 1
        elif answer.headers["weir-shards"] != f"{self.shards}/{self.shards}" or answer.headers["weir-warming"]:
            self.partial += time.monotonic() - begin
        elif answer.json[0].get("metricN", 0) < AGENTS and self.has_traffic:
            self.silent += 1


class SmallDisk:
    """A file system of its own for the store, which can be filled."""

    def __init__(self, folder: str) -> None:
        self.folder = folder
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=400m", "weir-day", folder], check=True, capture_output=True)

    @contextlib.contextmanager
    def full(self) -> Iterator[None]:
        filler = pathlib.Path(self.folder) / "filler"
        with contextlib.suppress(OSError), filler.open("wb", buffering=0) as file:
            while True:
                file.write(bytes(1 << 16))
        yield
        filler.unlink()

    def close(self) -> None:
        subprocess.run(["umount", "--lazy", self.folder], check=True)


class Day:
    """The cluster with its faults. Each returns when the cause is gone, and the cluster may recover."""

    def __init__(
        self, neighbors: Neighbors, clock: WrongClock | None, etcd: Etcd | None, disk: SmallDisk | None
    ) -> None:
        self.neighbors, self.site, self.random = neighbors, neighbors.production, neighbors.random
        self.cluster, self.clock, self.etcd, self.disk = self.site.cluster, clock, etcd, disk
        self.is_well = True
        self.stopped: set[Coordinator] = set()
        self.faults: list[Fault] = [
            self.worker_killed,
            self.two_workers_killed,
            self.worker_paused,
            self.worker_paused_for_long,
            self.leader_killed,
            self.leader_hangs,
            self.link_cut,
            self.definitions_in_bulk,
            self.rolled,
            self.scaled,
            *neighbors.faults,
        ]
        if clock:
            self.faults.append(self.clock_set)
        if etcd:
            self.faults.append(self.store_gone)
        if etcd and disk:
            self.faults.append(self.disk_full)

    def coordinators(self) -> list[Coordinator]:
        return [node for node in self.cluster.coordinators if node.is_running and node not in self.stopped]

    def leader(self) -> Coordinator:
        def found() -> Coordinator | None:
            return next((node for node in self.coordinators() if node.leads), None)

        leader: Coordinator = wait_until("somebody leads", found, RECOVERY_SECONDS)
        return leader

    def status(self) -> dict[str, Any]:
        """What the cluster says of itself, as soon as somebody leads for long enough to answer."""
        status: dict[str, Any] = wait_until("a leader answers", lambda: self.leader().status(), RECOVERY_SECONDS)
        return status

    def start_again(self, node: Node) -> None:
        """What a supervisor does when a worker has ended."""
        self.site.start_worker(node.name)

    def pause(self, node: Node, seconds: float) -> None:
        node.signal(signal.SIGSTOP)
        time.sleep(seconds)
        node.signal(signal.SIGCONT)

    def killed(self, count: int) -> str:
        nodes = self.random.sample(self.cluster.workers, count)
        for node in nodes:
            node.kill()
        time.sleep(self.random.uniform(0, 6))
        for node in nodes:
            self.start_again(node)
        return f"{' and '.join(node.name for node in nodes)} killed"

    def worker_killed(self) -> str:
        return self.killed(1)

    def two_workers_killed(self) -> str:
        return self.killed(2)

    def worker_paused(self) -> str:
        node = self.random.choice(self.cluster.workers)
        self.pause(node, 1)
        return f"{node.name} paused for 1 s"

    def worker_paused_for_long(self) -> str:
        node = self.random.choice(self.cluster.workers)
        self.pause(node, 6)
        return f"{node.name} paused for 6 s"

    def leader_killed(self) -> str:
        node = self.leader()
        node.kill()
        self.site.start_coordinator(node.name)
        return f"{node.name} killed while it led"

    def leader_hangs(self) -> str:
        node = self.leader()
        self.stopped.add(node)
        self.pause(node, 8)
        self.stopped.remove(node)
        return f"{node.name} paused for 8 s while it led"

    def link_cut(self) -> str:
        """Datagrams and queries still reach the worker, as when a firewall forgets some connections."""
        seconds = self.random.choice([1, 6])
        for link in self.site.links:
            link.cut()
        time.sleep(seconds)
        for link in self.site.links:
            link.heal()
        return f"{FAR_WORKER} cut off from the coordinators for {seconds} s"

    def definitions_in_bulk(self) -> str:
        def put(number: int) -> int:
            body = json.dumps({"keys": "ipsource", "value": self.random.choice(["bytes", "frames"])})
            return self.leader().ask(f"/flow/f{number}/json", "PUT", body=body).status

        with concurrent.futures.ThreadPoolExecutor(20) as clients:
            refused = sum(status != 204 for status in clients.map(put, range(DEFINITIONS)))
        return f"{DEFINITIONS} definitions at once" + (f", {refused} refused" if refused else "")

    def rolled(self) -> str:
        for node in list(self.cluster.workers):
            node.terminate(60)
            self.start_again(node)
            self.wait_whole()
        return "all workers replaced, one after the other"

    def scaled(self) -> str:
        node = self.site.start_worker(f"worker-{WORKERS + 1}")
        self.wait_whole()
        node.terminate(60)
        self.cluster.workers.remove(node)
        return "a worker came and went"

    def clock_set(self) -> str:
        seconds = self.random.choice([-120, -5, 0, 5, 70])
        if self.clock:
            self.clock.set(seconds)
        return f"the clock of ingest-{INGESTS} set to {seconds:+} s"

    def store_gone(self) -> str:
        if self.etcd:
            self.etcd.kill()
            time.sleep(5)
            self.etcd.start()
        return "the store away for 5 s"

    def disk_full(self) -> str:
        """The store may end itself, and then needs to be started again."""
        if self.etcd and self.disk:
            with self.disk.full():
                time.sleep(5)
            self.etcd.kill()
            self.etcd.start()
        return "the store's disk full for 5 s"

    def wait_whole(self) -> None:
        """Waits until all workers have shards, every shard has its copies, and answers have all ports."""

        def is_whole() -> bool:
            status = self.status()
            owners = {name for shard in status["shardMap"] for name in shard}
            answer = self.leader().ask(PORTS)
            return (
                status["missingShards"] == 0
                and not status["handovers"]
                and all(len(shard) == 2 for shard in status["shardMap"])
                and owners == {node.name for node in self.cluster.workers}
                and answer.status == 200
                and answer.headers["weir-shards"] == f"{self.site.shards}/{self.site.shards}"
                and answer.json[0].get("metricN", 0) == AGENTS
            )

        wait_until("the cluster is whole again", is_whole, RECOVERY_SECONDS)


def rates(server: Server | Coordinator) -> list[tuple[str, float]]:
    answer = server.ask(RATES)
    return sorted((row["agent"], row["metricValue"]) for row in answer.json) if answer.status == 200 else []


def random_faults(day: Day | LinkFaults, seconds: float) -> Iterator[Fault]:
    end = time.monotonic() + seconds
    while (begin := time.monotonic()) < end:
        yield day.random.choice(day.faults)
        time.sleep(max(0.0, begin + INTERVAL_SECONDS - time.monotonic()))


def chosen_faults(day: Day | LinkFaults, chosen: argparse.Namespace) -> Iterable[Fault]:
    if chosen.fault:
        day.faults = [fault for fault in day.faults if fault.__name__ in chosen.fault]
        if not day.faults:
            sys.exit("the selected faults are not available on this host")
    if chosen.count:
        return day.random.sample(day.faults, min(chosen.count, len(day.faults)))
    return day.random.sample(day.faults, len(day.faults)) if chosen.once else random_faults(day, 60 * chosen.minutes)


def late_status(late: Late, is_well: bool) -> int:
    has_died = any(program.has_crashed or program.has_failed_unnoticed for program in record.programs)
    return 1 if isinstance(late, Unmet) or not is_well or has_died else TIMEOUT_STATUS


def final_status(is_well: bool) -> int:
    has_passed = is_well and not any(program.has_crashed for program in record.programs)
    print("passed" if has_passed else "FAILED")
    return 0 if has_passed else 1


def live(day: Day, alone: Server, feed: Feed, faults: Iterable[Fault]) -> None:
    """Injects the faults; a wrong result clears `day.is_well`."""
    watch, ours, theirs = Watch(day.coordinators, day.site.shards), Events(day.coordinators), Events(lambda: [alone])
    clients = watch, ours, theirs
    for client in clients:
        client.start()
    for fault in faults:
        begin, partial, refused, silent = time.monotonic(), watch.partial, watch.refused, watch.silent
        epoch = day.status()["lossEpoch"]
        what = fault()
        day.wait_whole()
        took = time.monotonic() - begin
        has_lost = day.status()["lossEpoch"] > epoch
        # Two more rounds give all agents of shards that began anew a rate.
        feed.wait_rounds(2)
        watch.has_traffic = False
        feed.pause()
        is_same = comes_true(lambda: rates(day.leader()) == rates(alone), 15)
        # With lost shards they may never agree; but what is still on its way must not be counted for the next fault.
        comes_true(lambda: ours.counts == theirs.counts, 5 if has_lost else 15)
        missing, twice = (theirs.counts - ours.counts).total(), (ours.counts - theirs.counts).total()
        ours.counts = theirs.counts.copy()
        feed.go_on()
        feed.wait_rounds(1)
        watch.has_traffic = True
        silent = watch.silent - silent
        day.is_well = day.is_well and is_same and not silent and (has_lost or missing + twice == 0)
        print(
            f"{what}: whole after {took:.1f} s, partial for {watch.partial - partial:.1f} s, {watch.refused - refused} refused,"
            f" {'shards began anew' if has_lost else 'no shard lost'}, {missing} events missing, {twice} twice, answers {'agree' if is_same else 'DIFFER'}"
            + (f", {silent} ANSWERS LACKED PORTS WITHOUT A WORD" if silent else ""),
            flush=True,
        )
        day.neighbors.check()
    for client in clients:
        client.stop()


def run_link_faults(chosen: argparse.Namespace) -> int:
    with link_faults(chosen.seed, chosen.shards) as day:
        try:
            day.run(chosen_faults(day, chosen))
        except Late as late:
            print(f"{day.cluster.log()}\n{late}\n{day.oracle.summary}")
            return late_status(late, not day.oracle.violations)
    if day.oracle.violations:
        print(f"{day.cluster.log()}\n{day.oracle.summary}")
    return final_status(not day.oracle.violations)


def run_node_faults(chosen: argparse.Namespace) -> int:
    with contextlib.ExitStack() as ends:
        folder = ends.enter_context(tempfile.TemporaryDirectory(prefix="weir-day-"))
        disk = None
        with contextlib.suppress(OSError, subprocess.CalledProcessError):
            disk = SmallDisk(ends.enter_context(tempfile.TemporaryDirectory(prefix="weir-disk-")))
            ends.callback(disk.close)
        etcd = Etcd(disk.folder if disk else folder) if shutil.which("etcd") else None
        if etcd:
            ends.callback(etcd.kill)
        cluster = Cluster(
            workers=0,
            coordinators=0,
            replicas=2,
            store=etcd.store if etcd else None,
            options=["--min-workers", WORKERS, "--freeze-max", "10"],
        )
        ends.callback(cluster.close)
        production = Site(PRODUCTION, cluster, chosen.shards)
        for number in 1, 2:
            production.start_coordinator(f"coordinator-{number}")
        production.add_links(FAR_WORKER)
        for number in range(1, WORKERS + 1):
            production.start_worker(f"worker-{number}")
        cluster.wait_map(WORKERS)
        clock = WrongClock(folder, 0) if WrongClock.is_possible() else None
        ports = [free_port() for _ in range(INGESTS)]
        for number, port in enumerate(ports, 1):
            environment = clock.environment if clock and number == INGESTS else None
            cluster.ingests.append(
                Node("ingest", *cluster.addresses, "--name", f"ingest-{number}", "--sflow-port", port, env=environment)
            )
        alone = ends.enter_context(serving("--sflow-port", "0"))
        neighbors = Neighbors(production, etcd, random.Random(chosen.seed), ends)
        day = Day(neighbors, clock, etcd, disk)
        for server in (alone, day.leader()):
            server.ask("/threshold/busy/json", "PUT", body=json.dumps(THRESHOLD))
        feed = Feed(alone.sflow, ports, chosen.rate)
        feed.start()
        ends.callback(feed.stop)
        try:
            wait_until("all ports are seen", lambda: len(rates(alone)) == AGENTS, 30)
            day.wait_whole()
            live(day, alone, feed, chosen_faults(day, chosen))
        except Leak as leak:
            print(f"{neighbors.log()}\nLEAK: {leak}\nFAILED")
            return 1
        except Late as late:
            print(f"{late}\n{neighbors.log()}")
            return late_status(late, day.is_well)
    return final_status(day.is_well)


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("--minutes", type=float, default=10)
    arguments.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    arguments.add_argument("--fault", action="append", help="inject only this fault; may be repeated")
    arguments.add_argument("--links", action="store_true", help="cut and stall links between nodes, and hang disks")
    arguments.add_argument("--once", action="store_true", help="inject each fault once, without pauses")
    arguments.add_argument("--count", type=int, help="like --once, but only this many faults, which the seed selects")
    arguments.add_argument("--shards", type=int, default=1024, help="fewer shards take less CPU time")
    arguments.add_argument("--rate", type=int, default=1000, help="datagrams per second, at least 320")
    chosen = arguments.parse_args()
    print(f"seed {chosen.seed}", flush=True)
    # Whoever ends this program ends the nodes, too.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    return run_link_faults(chosen) if chosen.links else run_node_faults(chosen)


if __name__ == "__main__":
    sys.exit(main())
