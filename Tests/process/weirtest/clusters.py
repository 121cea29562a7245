"""Complete clusters of real processes on loopback, for the cluster tests."""

import contextlib
import ssl
from collections.abc import Sequence
from typing import Self

from weirtest import *
from weirtest.ports import free_port


class Node(Program):
    """A node with a cluster port; it is ready when the constructor returns."""

    def __init__(self, role: str, *arguments: object, ready_seconds: float = 20.0, **popen: Any) -> None:
        super().__init__(role, *arguments, **popen)
        try:
            self.ready = self.wait_line("ready ", ready_seconds)
        except Late:
            self.kill()
            raise
        self.name = self.ready["name"]
        self.cluster = int(self.ready["cluster"])

    def probe(self, path):
        return request(self.cluster, path).status

    def signal(self, number: int) -> None:
        self.process.send_signal(number)
        if number == signal.SIGSTOP:
            # Until one thread gets a processor to handle the signal, the others continue.
            stat = pathlib.Path(f"/proc/{self.process.pid}/stat")
            wait_until(f"{self.name} stops", lambda: not self.is_running or ") T " in stat.read_text())

    def kill(self) -> None:
        # A paused process would never end.
        if self.is_running:
            self.process.send_signal(signal.SIGCONT)
        super().kill()


class Coordinator(Rest, Node):
    def __init__(self, store: str, *arguments: object, **popen: Any) -> None:
        # Tests restart it on its port, and meanwhile any connection could take an ephemeral one.
        super().__init__(
            "coordinator", "--store", store, "--http-port", "0", "--cluster-port", free_port(), "--cluster-address", "127.0.0.1",
            *arguments, **popen)
        self.http = int(self.ready["http"])

    def status(self) -> Any:
        return self.json("/cluster/json")

    @property
    def leads(self) -> bool:
        """Whether the coordinator reports itself as the leader; it answers with status 503 if it does not know any."""
        answer = self.ask("/cluster/json")
        return answer.status == 200 and answer.json.get("leader") == self.name


class Lateness(threading.Thread):
    """Measures the delays of a thread on this machine since its creation: they excuse missed deadlines."""

    STEP = 0.1

    def __init__(self):
        super().__init__(daemon=True)
        # The total delay so far, and the time at which this thread wants to continue; both are read together.
        self._state = 0.0, time.monotonic() + self.STEP
        self.start()

    def run(self):
        while True:
            total, due = self._state
            time.sleep(max(0.0, due - time.monotonic()))
            now = time.monotonic()
            self._state = total + now - due, now + self.STEP

    @property
    def seconds(self):
        total, due = self._state
        return total + max(0.0, time.monotonic() - due)


class Etcd:
    """A single etcd on free ports, which can be killed and restarted with its data."""

    def __init__(self, directory: str, *options: str, tls: ssl.SSLContext | None = None) -> None:
        """`tls` is for the test's own requests, if the `options` give etcd a certificate."""
        self.directory, self.options, self.tls = directory, options, tls
        self.process: subprocess.Popen[bytes] | None = None
        self.ports = free_port(), free_port()
        self.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    @property
    def url(self) -> str:
        return f"{'https' if self.tls else 'http'}://127.0.0.1:{self.ports[0]}"

    @property
    def store(self) -> str:
        return f"etcd:{self.url}"

    def call(self, path: str, body: object = None, token: str | None = None) -> Any:
        """Sends a request to the JSON gateway, or a GET request without a body."""
        port = self.ports[0]
        connection = (http.client.HTTPSConnection("127.0.0.1", port, timeout=10, context=self.tls) if self.tls
                      else http.client.HTTPConnection("127.0.0.1", port, timeout=10))
        with contextlib.closing(connection):
            connection.request(*(("GET", path, None) if body is None else ("POST", path, json.dumps(body))),
                               {"Authorization": token} if token else {})
            return json.load(connection.getresponse())

    def start(self) -> None:
        client, peer = self.url, f"http://127.0.0.1:{self.ports[1]}"
        self.process = subprocess.Popen(
            ["etcd", "--data-dir", f"{self.directory}/etcd", "--listen-client-urls", client, "--advertise-client-urls", client,
             "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", f"default={peer}", *self.options],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_until("etcd is healthy", self.is_healthy, 20)

    def is_healthy(self) -> bool:
        try:
            return self.call("/health").get("health") == "true"
        except ValueError:
            return False

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait(10)


class Cluster:
    """Coordinators, workers and ingest nodes, all of which are ended at the end."""

    def __init__(
            self, workers: int = 2, coordinators: int = 1, replicas: int = 1, options: Sequence[object] = (), store: str | None = None,
            node_options: Sequence[object] = ()) -> None:
        """`options` are for the coordinators only, `node_options` for all nodes."""
        self.directory = temporary_directory()
        self.store = store or f"file:{self.directory.name}/store"
        self.options: list[object] = ["--replicas", replicas, "--min-workers", max(1, workers), *options]
        self.node_options = node_options
        self.coordinators: list[Coordinator] = []
        self.workers: list[Node] = []
        self.ingests: list[Node] = []
        try:
            for number in range(coordinators):
                self.add_coordinator(f"coordinator-{number + 1}")
            for number in range(workers):
                self.add_worker(f"worker-{number + 1}")
            if workers:
                self.wait_map(workers)
        except BaseException:
            self.close()
            raise

    def add_coordinator(self, name: str, *arguments: object) -> Coordinator:
        self.coordinators.append(Coordinator(self.store, "--name", name, *self.options, *self.node_options, *arguments))
        return self.coordinators[-1]

    @property
    def addresses(self):
        return [word for node in self.coordinators for word in ("--coordinator", f"127.0.0.1:{node.cluster}")]

    def add_worker(self, name: str, *arguments: object, addresses: Sequence[object] | None = None) -> Node:
        """`addresses` is how it reaches the coordinators, if not directly."""
        self.workers.append(Node("worker", *(addresses or self.addresses), "--name", name, *self.node_options, *arguments))
        return self.workers[-1]

    def add_ingest(self, name: str, *arguments: object) -> Node:
        self.ingests.append(Node("ingest", *self.addresses, "--name", name, *self.node_options, *arguments))
        return self.ingests[-1]

    @property
    def front(self):
        """The coordinator that the tests query."""
        return next(node for node in self.coordinators if node.is_running)

    def wait_map(self, workers: int, seconds: float = 20.0) -> Any:
        """Waits until `workers` workers have shards and know it, and every shard has an owner, so that queries reach them."""
        def whole():
            answer = self.front.ask("/cluster/json")
            if answer.status != 200 or "members" not in answer.json:
                return None
            status = answer.json
            owners = [m for m in status["members"] if m["role"] == "worker" and m.get("primaryShards", 0) > 0]
            know = all(m["epoch"] >= status["epoch"] for m in owners)
            return status if len(owners) == workers and know and status["missingShards"] == 0 else None

        return wait_until(f"{workers} workers have all shards", whole, seconds)

    def nodes(self) -> list[Node]:
        return [*self.ingests, *self.workers, *self.coordinators]

    def log(self) -> str:
        """The logs of all nodes, for failures."""
        return "\n".join(f"{node.name}: {line}" for node in self.nodes() for line in node.errors)

    def close(self) -> None:
        for node in self.nodes():
            node.kill()
        self.directory.cleanup()


def request(port, path, method="GET", timeout=10.0):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)
    try:
        connection.request(method, path)
        answer = connection.getresponse()
        return Answer(answer.status, answer.headers, answer.read())
    finally:
        connection.close()


@contextlib.contextmanager
def clustered(**options):
    cluster = Cluster(**options)
    try:
        yield cluster
    finally:
        cluster.close()


def add_foreign_worker(cluster, volume):
    """Returns the cluster ID of its volume."""
    foreign_id = wait_until("the cluster has an ID", lambda: cluster.front.status().get("clusterId"))[::-1]
    volume.mkdir()
    (volume / "cluster-id").write_text(foreign_id + "\n")
    cluster.add_worker("foreign", "--history-dir", volume)
    return foreign_id
