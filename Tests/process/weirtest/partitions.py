"""A cluster in which every node has its own network namespace, so that a test can cut any link between two of them.

    with partitionable(workers=2, replicas=2, ingests=2) as cluster:
        cluster.cut("ingest-1", "worker-2")
        cluster.cut("coordinator-1", "etcd", one_way=True)
        cluster.restart("worker-2")
        cluster.heal()

The test itself continues on the router between the hosts, and reaches all of them whatever is cut. Threads and programs
that it has started earlier do not. Nothing is connected to the machine's network.
"""

import contextlib
import os
import pathlib
import shutil
import socket
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import pytest

from weirtest import Answer, temporary_directory
from weirtest.clusters import Cluster, Coordinator, Etcd, Node
from weirtest.hosts import Host, ip

ETCD = "etcd"
COORDINATOR_PORT = 7343
SFLOW_PORT = 6343


class Network:
    """Named hosts around a router, which silently drops the packets of a link that is cut, like a firewall. A short cut
    is a stall, because TCP retransmits."""

    def __init__(self) -> None:
        self.router = Host(1)
        self.hosts: dict[str, Host] = {}
        # Pairs of source and destination address.
        self.cuts: set[tuple[str, str]] = set()
        # With reverse path filtering, a cut in one direction would also affect the other one.
        for name, value in {"ip_forward": 1, "conf/all/rp_filter": 0, "conf/default/rp_filter": 0}.items():
            pathlib.Path("/proc/sys/net/ipv4", name).write_text(str(value))

    def host(self, name: str) -> Host:
        """Creates the host on first use."""
        if name not in self.hosts:
            with self.router.entered():
                self.hosts[name] = host = Host(len(self.hosts) + 2)
                ip(
                    f"link add eth0 type veth peer name {host.port} netns /proc/{os.getpid()}/fd/{self.router.namespace}"
                )
                ip(f"address add {host.address} peer {self.router.address} dev eth0")
                ip("link set eth0 up")
                ip(f"route add default via {self.router.address}")
            ip(f"address add {self.router.address} peer {host.address} dev {host.port}")
            ip(f"link set {host.port} up")
        return self.hosts[name]

    def cut(self, source: str, destination: str, one_way: bool = False) -> None:
        for pair in self._directions(source, destination, one_way) - self.cuts:
            ip("rule add from {} to {} blackhole".format(*pair))
            self.cuts.add(pair)

    def heal(self, *link: str) -> None:
        """Heals the link between two hosts, or all links without arguments."""
        for pair in self.cuts & self._directions(link[0], link[1], one_way=False) if link else set(self.cuts):
            ip("rule delete from {} to {} blackhole".format(*pair))
            self.cuts.remove(pair)

    def _directions(self, source: str, destination: str, one_way: bool) -> set[tuple[str, str]]:
        near, far = self.hosts[source].address, self.hosts[destination].address
        return {(near, far)} if one_way else {(near, far), (far, near)}


class HostedEtcd(Etcd):
    def __init__(self, host: Host, directory: str) -> None:
        self.host = host
        super().__init__(directory)

    @property
    def store(self) -> str:
        return f"etcd:http://{self.host.address}:{self.ports[0]}"

    def call(self, path: str, body: object = None, token: str | None = None) -> Any:
        with self.host.entered():
            return super().call(path, body, token)

    def start(self) -> None:
        self.options = "--listen-client-urls", f"http://0.0.0.0:{self.ports[0]}"
        with self.host.entered():
            super().start()


class HostedNode(Node):
    def __init__(self, host: Host, role: str, *arguments: object, **popen: Any) -> None:
        self.host = host
        with host.entered():
            super().__init__(role, *arguments, **popen)

    def probe(self, path: str) -> Any:
        with self.host.entered():
            return super().probe(path)


class HostedCoordinator(Coordinator):
    def __init__(self, host: Host, store: str, *options: object, **popen: Any) -> None:
        self.host = host
        with host.entered():
            super().__init__(
                store, "--cluster-address", host.address, "--cluster-port", COORDINATOR_PORT, *options, **popen
            )

    def ask(self, *arguments: Any, **options: Any) -> Answer:
        with self.host.entered():
            return super().ask(*arguments, **options)

    def probe(self, path: str) -> Any:
        with self.host.entered():
            return super().probe(path)


class PartitionableCluster(Cluster):
    """Its hosts have the names of their nodes: `coordinator-1`, `worker-1`, `ingest-1` and so on, and `etcd`. Two nodes
    share a host after `network.hosts["ingest-3"] = network.host("worker-1")`."""

    def __init__(self, network: Network, etcd: HostedEtcd, coordinators: int, data_dirs: bool, **options: Any) -> None:
        self.network, self.etcd, self.data_dirs = network, etcd, data_dirs
        self.cut, self.heal = network.cut, network.heal
        self._starters: dict[str, Callable[[], Node]] = {}
        super().__init__(coordinators=coordinators, store=etcd.store, **options)

    @property
    def addresses(self) -> list[str]:
        hosts = [self.network.hosts[node.name] for node in self.coordinators]
        return [word for host in hosts for word in ("--coordinator", f"{host.address}:{COORDINATOR_PORT}")]

    def add_coordinator(self, name: str, *arguments: object, **popen: Any) -> Coordinator:
        host, options = self.network.host(name), ["--name", name, *self.options, *self.node_options, *arguments]
        self._add(name, self.coordinators, lambda: HostedCoordinator(host, self.store, *options, **popen))
        return self.coordinators[-1]

    def add_worker(
        self, name: str, *arguments: object, addresses: Sequence[object] | None = None, **popen: Any
    ) -> Node:
        storage = ["--data-dir", self.data_dir(name)] if self.data_dirs else []
        host = self.network.host(name)
        options = [*(addresses or self.addresses), "--name", name, *storage, *self.node_options, *arguments]
        return self._add(name, self.workers, lambda: HostedNode(host, "worker", *options, **popen))

    def add_ingest(self, name: str, *arguments: object, **popen: Any) -> Node:
        host, options = self.network.host(name), [*self.addresses, "--name", name, *self.node_options, *arguments]
        return self._add(name, self.ingests, lambda: HostedNode(host, "ingest", *options, **popen))

    def _add(self, name: str, nodes: list[Any], start: Callable[[], Node]) -> Node:
        """The new process replaces an earlier one of that name."""

        def replace() -> Node:
            node = start()
            index = next((index for index, old in enumerate(nodes) if old.name == name), len(nodes))
            nodes[index : index + 1] = [node]
            return node

        self._starters[name] = replace
        return replace()

    def node(self, name: str) -> Node:
        return next(node for node in self.nodes() if node.name == name)

    def data_dir(self, name: str) -> pathlib.Path:
        return pathlib.Path(self.directory.name, name)

    def restart(self, name: str) -> Node:
        """Kills the node unless it has exited, and starts it with the same options and address. Its links stay cut."""
        self.node(name).kill()
        return self._starters[name]()

    def isolate(self, name: str) -> None:
        """Cuts all links of the node's host."""
        for other, host in self.network.hosts.items():
            if host is not self.network.hosts[name]:
                self.cut(name, other)

    def sflow_address(self, name: str) -> tuple[str, int]:
        """Where the test sends datagrams for this ingest node."""
        return self.network.hosts[name].address, SFLOW_PORT

    def send(self, name: str, *datagrams: bytes) -> None:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as source:
            for datagram in datagrams:
                source.sendto(datagram, self.sflow_address(name))


def isolated_network() -> Network:
    """Skips the test on a machine that cannot run a `PartitionableCluster`."""
    if not shutil.which("etcd"):
        pytest.skip("no etcd on the path")
    return Network()


@contextlib.contextmanager
def partitionable(
    coordinators: int = 1, ingests: int = 0, data_dirs: bool = False, **options: Any
) -> Iterator[PartitionableCluster]:
    """The other options are those of `Cluster`. With `data_dirs`, the history of a worker survives its restarts."""
    network = isolated_network()
    with temporary_directory() as directory, HostedEtcd(network.host(ETCD), directory) as etcd:
        # Nodes that listen beyond loopback need it.
        secret = pathlib.Path(directory, "secret")
        secret.touch(0o600)
        secret.write_text("0123456789abcdef-secret")
        options["node_options"] = ["--cluster-secret-file", secret, *options.get("node_options", [])]
        cluster = PartitionableCluster(network, etcd, coordinators, data_dirs, **options)
        with contextlib.closing(cluster):
            for number in range(1, ingests + 1):
                cluster.add_ingest(f"ingest-{number}")
            yield cluster
