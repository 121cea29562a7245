"""What a query and an idle second cost as a cluster grows, for the table `workers` of benchmark.py. All nodes run on
this machine and receive the same live fabric, so the figures are CPU times and not latencies."""

import contextlib
import pathlib
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence

from weirtest.clusters import Cluster, Node, clustered

WORKER_COUNTS = (3, 8, 16, 48)
FLOWS = "/activeflows/ALL/pair/json?maxFlows=100&aggMode="
SCRAPE = (
    "/app/prometheus/scripts/export.js/flows/ALL/txt?metric=pairs&key=ipsource,ipdestination"
    "&label=source,destination&value=bytes&aggMode=sum&maxFlows=100"
)
QUERIES = {
    "Top 100 flows by `sum`": f"{FLOWS}sum",
    "By `dedup`": f"{FLOWS}dedup",
    "By `max`": f"{FLOWS}max",
    "Prometheus scrape of 100 flows by `sum`": SCRAPE,
    "Quartiles of all ports": "/metric/ALL/q1:ifinoctets,med:ifinoctets,q3:ifinoctets/json",
    "History of one switch": "/history/flows/10.0.0.1/json?keys=ipsource&aggMode=sum",
}
# These need a topology.
EDGE_QUERIES = {
    "Top 100 flows by `edge`": f"{FLOWS}edge",
    # The query with which a coordinator evaluates it.
    "A fabric-wide threshold per flow": "/activeflows/ALL/pair/json?maxFlows=10000&aggMode=edge&minValue=125e6",
}
IDLE = "Cores without queries: all workers; the leader"
PODS, SAMPLING_RATE = 16, 65_536
# Two polls give rates, and the links are known soon afterwards.
WARM_UP_SECONDS = 80
# One polling interval.
IDLE_SECONDS = 20
ADOPTION_SECONDS = 10
REPETITIONS = 10
CPUCLOCK_SCHED = 2


def cpu_seconds(nodes: Sequence[Node]) -> float:
    """From the processes' CPU clocks. Those of /proc count only hundredths of a second per process."""
    return sum(time.clock_gettime(~node.process.pid << 3 | CPUCLOCK_SCHED) for node in nodes)


@contextlib.contextmanager
def loaded_cluster(workers: int, generator: pathlib.Path, definitions: pathlib.Path, scale: float) -> Iterator[Cluster]:
    with clustered(workers=0, options=["--define", definitions, "--min-workers", workers]) as cluster:
        for number in range(workers):
            cluster.add_worker(f"worker-{number + 1}", "--executors", 1)
        cluster.wait_map(workers, 120)
        port = cluster.add_ingest("ingest-1", "--sflow-port", 0).ready["sflow"]
        command = [str(generator), str(PODS), str(int(SAMPLING_RATE / scale)), port]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL):
            # A scrape defines its flow.
            cluster.front.ask(SCRAPE, timeout=120)
            time.sleep(WARM_UP_SECONDS * scale)
            yield cluster


def adopt_topology(cluster: Cluster) -> None:
    response = cluster.front.ask("/topology/discovered/json", method="POST", timeout=120)
    if response.status >= 300:
        sys.exit(f"Failed to adopt the topology: {response.text}")
    # All ports are read again after an adoption.
    time.sleep(ADOPTION_SECONDS)


def query_cost(cluster: Cluster, path: str, cores: float) -> str:
    """The CPU time of all nodes for one query, without the cores that they use anyway."""
    cpu, start = cpu_seconds(cluster.nodes()), time.monotonic()
    for _ in range(REPETITIONS):
        response = cluster.front.ask(path, timeout=120)
        responding, _, total = response.headers.get("weir-shards", "0/?").partition("/")
        lacks_flows = "maxFlows=100&" in f"{path}&" and response.text.count("10.128.") < 100
        if response.status != 200 or responding != total or lacks_flows:
            sys.exit(f"{path}: status {response.status} from {responding} of {total} shards: {response.text[:200]}")
    seconds = cpu_seconds(cluster.nodes()) - cpu - cores * (time.monotonic() - start)
    return f"{1000 * max(0, seconds) / REPETITIONS:,.0f} ms"


def idle_cores(cluster: Cluster, scale: float) -> list[float]:
    """Of the workers, the leader and the ingest node."""
    roles: list[Sequence[Node]] = [cluster.workers, cluster.coordinators, cluster.ingests]
    before, start = list(map(cpu_seconds, roles)), time.monotonic()
    time.sleep(IDLE_SECONDS * scale)
    return [(cpu_seconds(nodes) - cpu) / (time.monotonic() - start) for nodes, cpu in zip(roles, before, strict=True)]


def costs(cluster: Cluster, scale: float) -> dict[str, str]:
    cores = idle_cores(cluster, scale)
    rows = {name: query_cost(cluster, path, sum(cores)) for name, path in QUERIES.items()}
    # A smoke test is too short to discover links.
    if scale == 1:
        adopt_topology(cluster)
        cores_with_topology = sum(idle_cores(cluster, scale))
        rows |= {name: query_cost(cluster, path, cores_with_topology) for name, path in EDGE_QUERIES.items()}
    return rows | {IDLE: f"{cores[0]:.2f}; {cores[1]:.2f}"}


def table(generator: pathlib.Path, definitions: pathlib.Path, scale: float) -> Iterator[list[str]]:
    counts = WORKER_COUNTS if scale == 1 else WORKER_COUNTS[:1]
    columns = []
    for count in counts:
        with loaded_cluster(count, generator, definitions, scale) as cluster:
            columns.append(costs(cluster, scale))
    yield ["Workers", *map(str, counts)]
    for name in columns[0]:
        yield [name, *(column[name] for column in columns)]
