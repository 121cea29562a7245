"""The other clusters of `day.py`: a staging cluster that takes over production's addresses, and copies of a store or a
volume. A port on loopback stands for a pod's address. No sample, rule, definition, event or node of one cluster may
appear in another.
"""

import contextlib
import hashlib
import json
import pathlib
import random
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable, Iterator, Sequence

from weirtest import Refused, wait_until
from weirtest.clusters import Cluster, Coordinator, Etcd, Node
from weirtest.links import Link
from weirtest.ports import free_port
from weirtest.traffic import THRESHOLD, Agent, Traffic

RECOVERY_SECONDS = 90.0
# The rounds of traffic, of a second each, for which a node has a foreign address. Its peers reconnect several times.
EXPOSURE_ROUNDS = 3
# The definitions of each cluster contain its name. A rule with a later name wins, so production's is the weakest.
PRODUCTION, RESTORED, STAGING = "production", "restored", "staging"
NETWORKS = {PRODUCTION: "10.77.0.", STAGING: "10.77.200."}
STAGING_AGENTS = range(50_000, 50_004)

PAST_FLOWS = "/history/flows/ALL/json?aggMode=sum&n=1000&from=-5m&keys="
SAMPLE_PATHS = [
    "/agents/json",
    "/dump/ALL/ifinutilization/json",
    "/events/json?maxEvents=10000",
    PAST_FLOWS + "ipsource",
]
DEFINITION_PATHS = ["/definitions/json", "/labels/json", PAST_FLOWS + "label:agent:customer"]
RULE_VERSIONS = "/history/labels/json"


class Leak(Exception):
    """Something of one cluster has appeared in another."""


class Site:
    """A cluster whose workers have volumes, and whose nodes have addresses that no other program takes."""

    def __init__(self, name: str, cluster: Cluster, shards: int) -> None:
        self.name, self.cluster, self.shards = name, cluster, shards
        cluster.options = [*cluster.options, "--shards", shards]
        self.prefix = "" if name == PRODUCTION else f"{name}-"
        self.ports: dict[str, int] = {}
        self.links: list[Link] = []
        # The options of the workers that do not reach the coordinators directly.
        self.detours: dict[str, Sequence[object]] = {}

    def add_links(self, worker: str) -> None:
        """From its next start on, that worker reaches the coordinators through `links`."""
        self.links = [Link(node.cluster) for node in self.cluster.coordinators]
        self.detours[worker] = [word for link in self.links for word in ("--coordinator", f"127.0.0.1:{link.port}")]

    def port(self, name: str) -> int:
        if name not in self.ports:
            self.ports[name] = free_port()
        return self.ports[name]

    def volume(self, name: str) -> pathlib.Path:
        return pathlib.Path(self.cluster.directory.name, name)

    def start_coordinator(self, name: str) -> Coordinator:
        """Replaces an earlier one with that name, as do the next two methods."""
        self.cluster.coordinators = [node for node in self.cluster.coordinators if node.name != name]
        return self.cluster.add_coordinator(name, "--cluster-port", self.port(name))

    def start_worker(self, name: str) -> Node:
        self.cluster.workers = [node for node in self.cluster.workers if node.name != name]
        options = "--cluster-port", self.port(name), "--history-dir", self.volume(name)
        return self.cluster.add_worker(name, *options, addresses=self.detours.get(name))

    def start_ingest(self, name: str, sflow_port: int) -> Node:
        self.cluster.ingests = [node for node in self.cluster.ingests if node.name != name]
        return self.cluster.add_ingest(name, "--sflow-port", sflow_port)

    def coordinators(self) -> list[Coordinator]:
        return [node for node in self.cluster.coordinators if node.is_running]

    def leader(self) -> Coordinator:
        def found() -> Coordinator | None:
            return next((node for node in self.coordinators() if node.leads), None)

        leader: Coordinator = wait_until(f"{self.name} has a leader", found, RECOVERY_SECONDS)
        return leader

    def define(self) -> None:
        """Repeating it changes nothing, but makes the leader exchange its facts with the workers at once."""
        definitions = {
            "flow": {"keys": "ipsource", "value": "bytes"},
            "label": {"switches": ["*"], "labels": {"customer": self.name}},
        }
        for kind, definition in definitions.items():
            self.put(f"/{kind}/{self.name}/json", definition)

    def put(self, path: str, definition: object) -> None:
        def is_accepted() -> bool:
            return self.leader().ask(path, "PUT", body=json.dumps(definition)).status == 204

        wait_until(f"{self.name} accepts {path}", is_accepted, RECOVERY_SECONDS)

    # The judge

    def check_isolation(self) -> None:
        """Also valid during a fault, when some requests fail."""
        networks = [network for name, network in NETWORKS.items() if name != self.name]
        # A copy of the store has production's definitions by right.
        inherited = {self.name, PRODUCTION} if self.name == RESTORED else {self.name}
        names = [name for name in (PRODUCTION, RESTORED, STAGING) if name not in inherited]
        for node in self.coordinators():
            for path in [*SAMPLE_PATHS, *DEFINITION_PATHS, RULE_VERSIONS]:
                self.check_response(node, path, networks + names)
            if self.name != RESTORED:
                self.check_members(node)

    def check_response(self, node: Coordinator, path: str, foreign: list[str]) -> None:
        response = node.ask(path)
        for word in foreign if response.status == 200 else []:
            position = response.text.find(f'"{word}')
            if position >= 0:
                context = " ".join(response.text[max(0, position - 100) : position + 100].split())
                raise Leak(f"{self.name} has '{word}' in {path} of {node.name}: {context}")

    def check_members(self, node: Coordinator) -> None:
        response = node.ask("/cluster/json")
        for member in response.json.get("members", []) if response.status == 200 else []:
            prefix = member["name"].partition("-")[0]
            owner = prefix if prefix in (RESTORED, STAGING) else PRODUCTION
            if owner != self.name:
                raise Leak(f"{member['name']} of {owner} is a member of {self.name}")

    def wait_own_data(self) -> None:
        """An empty or failed response has nothing foreign either, so each must also have the cluster's own data."""
        expected = dict.fromkeys(SAMPLE_PATHS, NETWORKS[self.name]) | dict.fromkeys(DEFINITION_PATHS, self.name)

        def has_all() -> bool:
            leader = self.leader()
            for path, word in list(expected.items()):
                if f'"{word}' not in leader.get(path).text:
                    self.check_isolation()
                    raise Refused(f"{path} lacks '{word}'")
                del expected[path]
            return True

        wait_until(f"{self.name} has its own data", has_all, RECOVERY_SECONDS)


def wait_stopped(process: subprocess.Popen[bytes]) -> None:
    stat = pathlib.Path(f"/proc/{process.pid}/stat")
    wait_until("a process stops", lambda: ") T " in stat.read_text())


def copy_directory(source: pathlib.Path, target: pathlib.Path, writers: Sequence[subprocess.Popen[bytes]]) -> None:
    """Like a snapshot of a volume: the writers are paused meanwhile."""
    for process in writers:
        process.send_signal(signal.SIGSTOP)
    try:
        for process in writers:
            wait_stopped(process)
        subprocess.run(["cp", "--archive", "--sparse=always", source, target], check=True)
    finally:
        for process in writers:
            process.send_signal(signal.SIGCONT)


def digests(directory: pathlib.Path) -> dict[pathlib.Path, bytes]:
    return {path: hashlib.sha256(path.read_bytes()).digest() for path in directory.rglob("*") if path.is_file()}


class Neighbors:
    """Staging, and the faults that involve two clusters. Each returns when all nodes are running again."""

    def __init__(self, production: Site, etcd: Etcd | None, chance: random.Random, ends: contextlib.ExitStack) -> None:
        self.production, self.etcd, self.random = production, etcd, chance
        cluster = ends.enter_context(contextlib.closing(Cluster(workers=0, coordinators=0)))
        self.staging = Site(STAGING, cluster, production.shards)
        self.traffic = Traffic(free_port(), len(STAGING_AGENTS), Traffic.SLOTS + len(STAGING_AGENTS))
        self.traffic.agents = [Agent(number) for number in STAGING_AGENTS]
        self.faults: list[Callable[[], str]] = [
            self.staging_restarted,
            self.worker_address_taken,
            self.leader_address_taken,
            self.staging_leader_address_taken,
            self.store_copied,
            self.store_copied_to_leader_address,
            self.volume_copied,
        ]
        self.staging.start_coordinator("staging-coordinator")
        self.staging.start_worker("staging-worker")
        self.staging.start_ingest("staging-ingest", self.traffic.port)
        self.traffic.start()
        ends.callback(self.traffic.stop)
        production.define()
        self.staging.define()
        self.staging.put(f"/threshold/{STAGING}/json", THRESHOLD)
        self.staging.wait_own_data()

    def check(self) -> None:
        """After production has recovered."""
        for site in self.production, self.staging:
            site.wait_own_data()
            site.check_isolation()

    def log(self) -> str:
        return "\n".join(site.cluster.log()[-4000:] for site in (self.production, self.staging))

    def expose(self, *sites: Site) -> None:
        """Gives the clusters time to confuse their nodes, and checks those that have a leader meanwhile."""
        goal = self.traffic.rounds + EXPOSURE_ROUNDS
        wait_until("traffic continues", lambda: self.traffic.rounds >= goal, 60)
        # What one leader writes to a foreign worker, the other reads in its next exchange.
        for site in sites:
            site.define()
        for site in sites:
            site.check_isolation()

    # Addresses

    def kill_and_swap_addresses(self) -> str:
        """Kills a worker of each cluster, and returns the name of production's."""
        node = self.random.choice(self.production.cluster.workers)
        node.kill()
        self.staging.cluster.workers[0].kill()
        ours, theirs = self.production.ports, self.staging.ports
        ours[node.name], theirs["staging-worker"] = theirs["staging-worker"], ours[node.name]
        return node.name

    def staging_restarted(self) -> str:
        """Its stored shard map has the old address, and its worker is the last to return."""
        for node in self.staging.cluster.nodes():
            node.kill()
        name = self.kill_and_swap_addresses()
        self.production.start_worker(name)
        self.staging.start_coordinator("staging-coordinator")
        self.staging.start_ingest("staging-ingest", self.traffic.port)
        self.expose(self.staging, self.production)
        self.staging.start_worker("staging-worker")
        return f"staging restarted, and {name} has the address of its worker"

    def worker_address_taken(self) -> str:
        name = self.kill_and_swap_addresses()
        self.staging.start_worker("staging-worker")
        self.expose(self.production, self.staging)
        self.production.start_worker(name)
        return f"{name} killed, and staging's worker has its address"

    @contextlib.contextmanager
    def leader_killed(self, site: Site) -> Iterator[Node]:
        """The address is only lent, because the members are configured with it."""
        leader = site.leader()
        leader.kill()
        yield leader
        site.start_coordinator(leader.name)

    @contextlib.contextmanager
    def further_coordinator(self, site: Site, port: int) -> Iterator[None]:
        name = f"{site.prefix}coordinator-9"
        node = Coordinator(site.cluster.store, "--name", name, *site.cluster.options, "--cluster-port", port)
        try:
            yield
            node.terminate(60)
        finally:
            node.kill()

    def leader_address_taken(self) -> str:
        with self.leader_killed(self.production) as leader, self.further_coordinator(self.staging, leader.cluster):
            self.expose(self.staging, self.production)
        return f"{leader.name} killed while it led, and a coordinator of staging had its address"

    def staging_leader_address_taken(self) -> str:
        with self.leader_killed(self.staging) as leader, self.further_coordinator(self.production, leader.cluster):
            self.expose(self.production)
        return "staging's leader killed, and a coordinator of production had its address"

    # Copies

    @contextlib.contextmanager
    def copy_of_store(self) -> Iterator[Site]:
        with contextlib.ExitStack() as ends:
            folder = pathlib.Path(ends.enter_context(tempfile.TemporaryDirectory(prefix="weir-copy-")))
            if self.etcd and self.etcd.process:
                copy_directory(pathlib.Path(self.etcd.directory, "etcd"), folder / "etcd", [self.etcd.process])
                store = ends.enter_context(Etcd(str(folder))).store
            else:
                original = pathlib.Path(self.production.cluster.store.removeprefix("file:"))
                copy_directory(original, folder / "store", [node.process for node in self.production.coordinators()])
                store = f"file:{folder}/store"
            cluster = Cluster(workers=0, coordinators=0, store=store)
            ends.callback(cluster.close)
            cluster.options = self.production.cluster.options
            try:
                yield Site(RESTORED, cluster, self.production.shards)
            except Exception:
                print(cluster.log()[-4000:])
                raise

    def run_restore_drill(self, copy: Site) -> None:
        copy.start_coordinator("restored-coordinator")
        copy.start_worker("restored-worker")
        copy.define()
        self.expose(copy, self.production)

    def store_copied(self) -> str:
        with self.copy_of_store() as copy:
            self.run_restore_drill(copy)
        return "a cluster ran on a copy of the store"

    def store_copied_to_leader_address(self) -> str:
        with contextlib.ExitStack() as ends:
            copy = ends.enter_context(self.copy_of_store())
            with self.leader_killed(self.production) as leader:
                copy.ports["restored-coordinator"] = leader.cluster
                self.run_restore_drill(copy)
                ends.close()
        return f"{leader.name} killed while it led, and a cluster on a copy of the store had its address"

    def volume_copied(self) -> str:
        owner, other = self.random.sample([self.production, self.staging], 2)
        source = self.random.choice(owner.cluster.workers)
        name = f"{other.prefix}worker-9"
        volume = other.volume(name)
        copy_directory(owner.volume(source.name), volume, [source.process])
        before = digests(volume)
        node = other.start_worker(name)
        self.expose(other, owner)
        node.kill()
        other.cluster.workers.remove(node)
        if digests(volume) != before:
            raise Leak(f"{other.name} has written to a volume of {owner.name}")
        shutil.rmtree(volume)
        return f"a worker of {other.name} started with a copy of the volume of {source.name}"
