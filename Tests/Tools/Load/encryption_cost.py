"""Measures what the encryption between nodes costs per datagram. Two clusters, one with a cluster secret and one
without, receive the same capture at the same time, because the speed of shared cores changes within minutes."""

import argparse
import contextlib
import json
import os
import pathlib
import secrets
import statistics
import subprocess
import sys
import tempfile

TOOLS = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(TOOLS.parents[1] / "process"))
from weirtest import wait_until
from weirtest.clusters import Cluster, clustered

DEFINITIONS = {"flows": {"pair": {"keys": "ipsource,ipdestination", "value": "bytes"}}}


def start(stack: contextlib.ExitStack, work: pathlib.Path, *node_options: object) -> Cluster:
    options = ["--define", work / "definitions.json"]
    cluster: Cluster = stack.enter_context(clustered(workers=0, options=options, node_options=node_options))
    cluster.add_worker("worker", "--executors", 1, "--history-memory", 0)
    cluster.wait_map(1)
    ingest = cluster.add_ingest("ingest", "--sflow-address", "127.0.0.1", "--sflow-port", 0)
    wait_until("the ingest node has joined", lambda: any("Joined the cluster" in line for line in ingest.errors))
    port = f":{int(ingest.ready['sflow']):04X} "
    wait_until("it listens", lambda: port in pathlib.Path("/proc/net/udp").read_text())
    return cluster


def processed(cluster: Cluster) -> int:
    return int(cluster.front.json("/analyzer/json")["stages"]["shards"]["accepted"])


def cpu_seconds(cluster: Cluster) -> float:
    """Of the ingest node and the worker, from the scheduler's nanoseconds."""
    threads = [pathlib.Path(f"/proc/{node.process.pid}/task") for node in cluster.ingests + cluster.workers]
    return sum(int(file.read_text().split()[0]) for task in threads for file in task.glob("*/schedstat")) / 1e9


def measure(clusters: list[Cluster], work: pathlib.Path, rate: int, count: int) -> list[float]:
    """Microseconds per datagram of each cluster."""
    before = list(map(cpu_seconds, clusters))
    commands = [[work / "udpblast", work / "load.pcap", one.ingests[0].ready["sflow"], rate, count] for one in clusters]
    senders = [subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL) for command in commands]
    if {sender.wait() for sender in senders} != {0}:
        sys.exit("udpblast failed")
    wait_until("no datagram is lost (else lower --rate)", lambda: set(map(processed, clusters)) == {count})
    return [1e6 * (cpu_seconds(cluster) - earlier) / count for cluster, earlier in zip(clusters, before, strict=True)]


def run_round(work: pathlib.Path, rate: int, count: int) -> list[float]:
    """The clusters are new, because repeated datagrams would be discarded as duplicates."""
    with contextlib.ExitStack() as stack:
        clusters = [start(stack, work), start(stack, work, "--cluster-secret-file", work / "secret")]
        return measure(clusters, work, rate, count)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("executable")
    parser.add_argument("--rate", type=int, default=10_000, help="datagrams per second for each cluster")
    parser.add_argument("--seconds", type=int, default=5, help="length of a round")
    parser.add_argument("--rounds", type=int, default=5, help="number of rounds")
    arguments = parser.parse_args()
    count = arguments.rate * arguments.seconds
    os.environ["WEIR"] = arguments.executable
    with tempfile.TemporaryDirectory() as name:
        work = pathlib.Path(name)
        (work / "definitions.json").write_text(json.dumps(DEFINITIONS))
        (work / "secret").write_text(secrets.token_hex(32))
        subprocess.run(["cc", "-O2", "-o", work / "udpblast", TOOLS / "udpblast.c", "-lm"], check=True)
        load = [TOOLS / "make_load.py", "--out", work / "load.pcap", "--datagrams", count, "--rate", arguments.rate]
        subprocess.run([sys.executable, *map(str, load)], check=True, stdout=subprocess.DEVNULL)
        rounds = [run_round(work, arguments.rate, count) for _ in range(arguments.rounds)]
    for title, values in {
        "Without a secret": [plain for plain, _ in rounds],
        "With a secret": [encrypted for _, encrypted in rounds],
        "Difference": [encrypted - plain for plain, encrypted in rounds],
    }.items():
        print(f"{title}: {statistics.median(values):.2f} ({min(values):.2f}–{max(values):.2f}) µs per datagram")


if __name__ == "__main__":
    main()
