"""The measurements of measure.sh, with clusters of real processes on loopback, which are started like those of the tests. Costs
before the first datagram are not counted."""

import contextlib
import http.client
import json
import math
import os
import pathlib
import socket
import statistics
import sys
import time
from collections.abc import Callable, Iterator, Sequence

from weirtest.clusters import *
from weirtest.traffic import *

DEFINITIONS = {"flows": {"pair": {"keys": "ipsource,ipdestination", "value": "bytes"}}}
REPLAY_SECONDS = 300
QUERIES = {
    "metric": "/metric/ALL/max:ifinutilization,sum:ifinoctets,med:ifinutilization/json",
    "activeflows, top 100": "/activeflows/ALL/pair/json?maxFlows=100",
}
SCRAPES = {
    "scrape of all metrics": "/prometheus/metrics/ALL/ALL/txt",
    "scrape of nine metrics": "/prometheus/metrics/ALL/ifinoctets,ifoutoctets,ifinutilization,ifoututilization,ifindiscards,"
                              "ifoutdiscards,ifinerrors,ifouterrors,ifoperstatus/txt",
    "dump": "/dump/ALL/ALL/json",
}
LARGE = {
    "quartiles": "/metric/ALL/q1:ifinoctets,med:ifinoctets,q3:ifinoctets/json",
    "top 100 flows by max": "/activeflows/ALL/pair/json?maxFlows=100",
    "top 100 flows by sum": "/activeflows/ALL/pair/json?maxFlows=100&aggMode=sum",
    "agents": "/agents/json",
}
ASKED = 500
EVENTS = 200
LIVE_PER_SECOND = 20_000
LIVE_FABRIC = ["--leaves", 750, "--spines", 16, "--hosts", 16, "--mice", 20_000, "--rate", 100]
LIVE_DATAGRAMS = 400_000


def cpu_seconds(program: Program) -> float:
    """User and system time of all threads so far (proc(5))."""
    fields = pathlib.Path(f"/proc/{program.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def percentile(values: Sequence[float], share: float) -> float:
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, math.ceil(share * len(ordered)) - 1)]


def spread(seconds: Sequence[float]) -> str:
    return f"p50 {1000 * statistics.median(seconds):.1f} ms, p99 {1000 * percentile(seconds, 0.99):.1f} ms"


def replay(capture: str) -> list[str]:
    return ["--replay", capture, "--replay-pace", "fast", "--replay-end", "hold"]


def one_process(capture: str, define: pathlib.Path) -> float:
    with serving("--sflow-port", "0", "--define", define) as server:
        idle = cpu_seconds(server)
    with serving(*replay(capture), "--define", define) as server:
        datagrams = int(server.wait_line("replayed ", REPLAY_SECONDS)["datagrams"])
        cost = 1e6 * (cpu_seconds(server) - idle) / datagrams
        print(f"one process: {datagrams} datagrams, {cost:.2f} µs of CPU each")
        return cost


@contextlib.contextmanager
def cluster_of(workers: int, define: pathlib.Path, *arguments: object) -> Iterator[Cluster]:
    with clustered(workers=0, options=["--define", define, "--min-workers", workers]) as cluster:
        for number in range(workers):
            cluster.add_worker(f"worker-{number + 1}", *arguments)
        cluster.wait_map(workers)
        yield cluster


def cost_of(workers: int, threads: int, capture: str, define: pathlib.Path, one: float) -> float:
    with cluster_of(workers, define, "--executors", threads) as cluster:
        idle = sum(map(cpu_seconds, cluster.workers))
        first = cluster.add_ingest("ingest-0", "--sflow-port", "0")
        idle_ingest = cpu_seconds(first)
        first.terminate()
        ingest = cluster.add_ingest("ingest-1", *replay(capture))
        datagrams = int(ingest.wait_line("replayed ", REPLAY_SECONDS)["datagrams"])
        receiving = 1e6 * (cpu_seconds(ingest) - idle_ingest) / datagrams
        working = 1e6 * (sum(map(cpu_seconds, cluster.workers)) - idle) / datagrams
        print(f"{workers} workers, {threads} threads each: ingest {receiving:.2f} + workers {working:.2f} µs of CPU a datagram, "
              f"{(receiving + working) / one:.2f} times one process")
        return working


def costs(capture: str, define: pathlib.Path) -> None:
    """Measures workers with one thread per processor, as on separate machines, and workers that together have as many threads as
    there are processors, like a single process."""
    one = one_process(capture, define)
    processors = os.cpu_count() or 1
    shares: list[Callable[[int], int]] = [lambda _: processors, lambda workers: max(1, processors // workers)]
    for share in shares if processors > 1 else shares[:1]:
        working = {workers: cost_of(workers, share(workers), capture, define, one) for workers in (1, 2, 4)}
        print(f"cost of a datagram at the workers, 4 against 2: {working[4] / working[2]:.2f} times")


def live_costs(define: pathlib.Path) -> None:
    """Under live traffic batches are smaller than in a replay, and the time of the start is left out."""
    def cost(title: str, front: Server | Coordinator, port: object, nodes: Sequence[Program]) -> float:
        def reading(after: int) -> tuple[int, float]:
            # Only once per second, because these requests cost CPU time too.
            for _ in range(REPLAY_SECONDS):
                if (accepted := front.json("/analyzer/json")["stages"]["shards"]["accepted"]) >= after:
                    return accepted, sum(map(cpu_seconds, nodes))
                time.sleep(1)
            raise Late(f"{title}: fewer than {after} datagrams")

        with running("simulate", "--target", f"127.0.0.1:{port}", *LIVE_FABRIC):
            first, first_cpu = reading(LIVE_DATAGRAMS)
            began = time.monotonic()
            last, last_cpu = reading(first + LIVE_DATAGRAMS)
        result = 1e6 * (last_cpu - first_cpu) / (last - first)
        print(f"live, {title}: {(last - first) / (time.monotonic() - began):.0f} datagrams/s, {result:.2f} µs of CPU each")
        return result

    with serving("--sflow-port", "0", "--define", define) as server:
        one = cost("one process", server, server.sflow, [server])
    with cluster_of(2, define, "--executors", max(1, (os.cpu_count() or 1) // 2)) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        total = cost("all nodes of a cluster with 2 workers", cluster.front, ingest.ready["sflow"],
                     [cluster.front, ingest, *cluster.workers])
    print(f"live: {total / one:.2f} times one process")


def answers(capture: str, define: pathlib.Path) -> None:
    with cluster_of(4, define) as cluster:
        cluster.add_ingest("ingest-1", *replay(capture)).wait_line("replayed ", REPLAY_SECONDS)
        sources = cluster.front.json("/metric/ALL/max:ifinutilization/json")[0]["metricN"]
        for name, path in QUERIES.items():
            print(f"{name}, {sources} data sources, 4 workers, {ASKED} times: {spread(ask(cluster.front, path))}")


def ask(server: Server | Coordinator, path: str, times: int = ASKED) -> list[float]:
    """The times of all answers over one connection, in seconds."""
    connection = http.client.HTTPConnection("127.0.0.1", server.http, timeout=30)
    seconds = []
    for _ in range(times):
        began = time.monotonic()
        connection.request("GET", path)
        answer = connection.getresponse()
        answer.read()
        responding, _, total = answer.headers["weir-shards"].partition("/")
        if answer.status != 200 or responding != total:
            raise AssertionError(f"{path}: {answer.status} {answer.headers['weir-shards']}")
        seconds.append(time.monotonic() - began)
    connection.close()
    return seconds


def large_queries(capture: str, define: pathlib.Path) -> None:
    """The queries whose time grows most with the number of ports, in one process and through a coordinator."""
    def report(title: str, front: Server | Coordinator, nodes: Sequence[Program]) -> None:
        resident = sum(node.resident_megabytes() for node in nodes)
        times = [f"{name} {1000 * statistics.median(ask(front, path, 5)):.0f} ms" for name, path in LARGE.items()]
        print(f"{title}, {resident:.0f} MB: {', '.join(times)}")

    with serving(*replay(capture), "--define", define) as server:
        server.wait_line("replayed ", REPLAY_SECONDS)
        report("one process", server, [server])
    with cluster_of(4, define) as cluster:
        cluster.add_ingest("ingest-1", *replay(capture)).wait_line("replayed ", REPLAY_SECONDS)
        report("4 workers", cluster.front, [*cluster.workers, cluster.front])


def scrapes(capture: str, define: pathlib.Path) -> None:
    """What long answers cost: in one process, and in a cluster at its workers and at its coordinator."""
    with serving(*replay(capture), "--define", define) as server:
        server.wait_line("replayed ", REPLAY_SECONDS)
        for name, path in SCRAPES.items():
            print(f"{name}, one process: {scrape(server, path, [server])}")
    with cluster_of(2, define) as cluster:
        cluster.add_ingest("ingest-1", *replay(capture)).wait_line("replayed ", REPLAY_SECONDS)
        for name, path in SCRAPES.items():
            print(f"{name}, 2 workers and coordinator: {scrape(cluster.front, path, [*cluster.workers, cluster.front])}")


def scrape(server: Server | Coordinator, path: str, nodes: Sequence[Program]) -> str:
    """Of five answers the one that took the median time."""
    results = []
    for _ in range(5):
        before, began = [cpu_seconds(node) for node in nodes], time.monotonic()
        connection = http.client.HTTPConnection("127.0.0.1", server.http, timeout=60)
        connection.request("GET", path)
        answer = connection.getresponse()
        size = len(answer.read())
        seconds = time.monotonic() - began
        connection.close()
        if answer.status != 200:
            raise AssertionError(f"{path}: {answer.status}")
        costs = [cpu_seconds(node) - past for node, past in zip(nodes, before, strict=True)]
        results.append((seconds, size, costs))
    seconds, size, costs = sorted(results)[2]
    return (f"{size / 1e6:.1f} MB in {seconds:.2f} s, CPU {' + '.join(f'{cost:.2f}' for cost in costs)} s, "
            f"{nodes[-1].resident_megabytes():.0f} MB of memory")


def event_latency() -> None:
    """The time from sending a datagram whose flow crosses a threshold until the answer of a long poll, under load."""
    with clustered(workers=2) as cluster:
        front = cluster.front
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        for path, body in [("/flow/marked/json", b"{keys:'ipsource,ipdestination',value:'bytes',t:1}"),
                           ("/threshold/marked/json", b'{"metric":"marked","value":"1000000000","byFlow":true,"timeout":"1"}')]:
            if front.ask(path, "PUT", body=body).status != 204:
                raise AssertionError(f"PUT {path}")
        port = int(ingest.ready["sflow"])
        traffic = Traffic(port, 200, LIVE_PER_SECOND)
        traffic.start()
        try:
            wait_until("traffic flows", lambda: traffic.rounds > 0)
            print(f"datagram to event, {LIVE_PER_SECOND} datagrams/s, {EVENTS} times: {spread(crossings(front, port))}")
        finally:
            traffic.stop()


def crossings(front: Coordinator, port: int) -> list[float]:
    seconds, last = [], -1
    poll = http.client.HTTPConnection("127.0.0.1", front.http, timeout=30)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        for number in range(1, EVENTS + 1):
            poll.request("GET", f"/events/json?maxEvents=10&timeout=20&eventID={last}")
            # The pause lets the poll reach the coordinator, and varies its phase relative to the traffic.
            time.sleep(0.02 + number % 17 / 1000)
            sample = packet_sample(number, socket.inet_aton(f"10.9.{number >> 8}.{number & 255}"), b"\x0a\x63\x00\x02", 10**7, 1000)
            began = time.monotonic()
            sender.sendto(datagram("10.78.0.1", number, sample), ("127.0.0.1", port))
            events = json.loads(poll.getresponse().read())
            seconds.append(time.monotonic() - began)
            last = events[0]["eventID"]
    poll.close()
    return seconds


def measure(capture: str, ports: str) -> None:
    with temporary_directory() as directory:
        define = pathlib.Path(directory) / "definitions.json"
        define.write_text(json.dumps(DEFINITIONS))
        costs(capture, pathlib.Path(os.environ.get("DEFINE", define)))
        live_costs(pathlib.Path(os.environ.get("DEFINE", define)))
        large_queries(capture, define)
        answers(ports, define)
        scrapes(ports, define)
    event_latency()


if __name__ == "__main__":
    measure(*sys.argv[1:])
