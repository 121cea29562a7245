"""Measures 150,000 workloads with 100 changes per second, and hosts with 16,000 NICs. It runs only by name:
`pytest-3 -s workloads/scale.py`."""

import concurrent.futures

import pytest
from weirtest import *
from weirtest.assignments import LOCAL, MINUTE, many, owner, post, put
from weirtest.clusters import clustered
from weirtest.history_samples import START, packet, totals
from weirtest.switches import Network, frame, replayed

COUNT, CHANGES = 150_000, 2000


@pytest.mark.timeout(900)
def test_scale():
    with clustered(workers=1) as cluster:
        leader, nodes = cluster.front, cluster.nodes()
        empty = [node.resident_megabytes() for node in nodes]
        labels = {
            "namespace": "research",
            "workload": "language-model-training",
            "kind": "Job",
            "pod": "language-model-training-x7k2p",
            "node": "gpu001",
        }
        for first in range(0, COUNT, 5000):
            assert post(leader, many(range(first, first + 5000), labels=labels)).status == 204
        loaded, start = [node.processor_seconds() for node in nodes], time.monotonic()

        def change(number):
            time.sleep(max(0, start + number / 100 - time.monotonic()))
            put(leader, f"w{number * 71}", addresses=[f"12.0.{number // 256}.{number % 256}"])

        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(change, range(CHANGES)))
        figure("changes_per_second", round(CHANGES / (time.monotonic() - start)))
        for node, megabytes, seconds in zip(nodes, empty, loaded):
            figure(f"{node.name}_megabytes", round(node.resident_megabytes() - megabytes))
            figure(f"{node.name}_load_cpu_seconds", round(seconds, 1))
            figure(f"{node.name}_cpu_ms_per_change", round(1000 * (node.processor_seconds() - seconds) / CHANGES, 2))
        figure("estimated_megabytes", leader.json("/workloads/json?limit=0")["status"]["bytes"] >> 20)
        leader.kill()
        successor = cluster.add_coordinator("coordinator-2")
        wait_equal(
            "the next leader has them all",
            lambda: successor.json("/workloads/json?limit=0")["total"],
            COUNT + CHANGES,
            300,
        )
        figure("restore_cpu_seconds", round(successor.processor_seconds(), 1))
        equal("with their changes", [owner(successor, ip) for ip in ("11.0.0.71", "12.0.0.1")], [None, "w71"])


@pytest.mark.timeout(900)
def test_ingest():
    count, sequence = 20_000, iter(range(1, 10**9))
    with serving(*LOCAL, "--history-memory", "0") as server:

        def measure(name, keys):
            server.ask("/flow/f/json", "PUT", body=json.dumps({"keys": keys, "value": "bytes"}))
            numbers = [next(sequence) for _ in range(count)]
            datagrams = [
                datagram(
                    "10.0.0.1", n, *(packet(10 * n + i, 2**24 + random.randrange(COUNT)) for i in range(10)), uptime=n
                )
                for n in numbers
            ]
            before = server.processor_seconds()
            send_udp(server.sflow, datagrams)
            wait_equal("the datagrams arrive", lambda: server.analyzer()["stages"]["shards"]["accepted"], numbers[-1])
            figure(f"ns_per_sample_{name}", round(1e8 * (server.processor_seconds() - before) / count))

        measure("without_workloads", "ipsource")
        assert post(server, many(range(COUNT))).status == 204
        measure("with_workloads", "ipsource")
        measure("with_the_key", "workload:ipsource")


@pytest.mark.timeout(900)
def test_hosts(directory):
    network = Network()
    for host in range(2000):
        network.describe(0, f"gpu{host}", {rail + 1: 8 * host + rail for rail in range(8)})
        for rail in range(8):
            addresses = (f"10.{20 + rail}.{host // 250}.{host % 250}", "10.2.0.1")
            network.receive(
                f"leaf{rail}-{host // 32}", host % 32 + 1, frame(8 * host + rail, 99_999, 64, addresses), times=[1]
            )
    with replayed(network.write(directory / "hosts.pcap")) as server:
        before = server.processor_seconds()
        put(server, "job", hosts=[f"gpu{host}" for host in range(2000)], start=START)
        wait_until("the hosts are resolved", lambda: owner(server, "10.20.0.1"), 300)
        figure("resolution_cpu_seconds", round(server.processor_seconds() - before, 1))
        equal("all NICs", totals(server, f"keys=workload:ipsource&aggMode=sum&{MINUTE}"), {"job": 16_000_000})
