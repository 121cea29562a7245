"""A disk that hangs or is read-only: queries read a replica or state the gap, and the fault is reported."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

import pytest
from weirtest import *
from weirtest.clusters import Node, clustered
from weirtest.disks import FaultyDisk
from weirtest.history_cluster import COUNTS, sending, wait_settled
from weirtest.history_samples import send, totals

from history.support import storage_is_up


def test_queries_read_the_replica(directory):
    disk = FaultyDisk(directory / "worker-1")

    def start_workers():
        for name, environment in ("worker-1", disk.environment), ("worker-2", None):
            options = ["--name", name, "--history-dir", directory / name]
            cluster.workers.append(Node("worker", *cluster.addresses, *options, env=environment))
        wait_settled(cluster, 2)

    def read(_=None):
        response = cluster.front.ask(f"/history/flows/ALL/json?{query}", timeout=30)
        equal("the status", response.status, 200)
        return {flow["key"]: flow["total"] for flow in response.json["flows"]}

    with clustered(workers=0, replicas=2, options=["--shards", 16, "--min-workers", 2]) as cluster:
        start_workers()
        with sending(cluster) as sender:
            pass
        wait_equal("all is recorded", lambda: totals(cluster.front, COUNTS), sender.expected)
        query = f"{COUNTS}&from=0&to={int(time.time() * 1000) + 1}"
        # After a restart, the samples are only on the disks.
        for worker in cluster.workers:
            equal("a clean stop", worker.terminate(30), 0)
        start_workers()
        wait_equal("all is stored", read, sender.expected)

        disk.hang()
        with ThreadPoolExecutor(12) as clients:
            equal(
                "more queries at once than there are slots", list(clients.map(read, range(12))), [sender.expected] * 12
            )
        equal("later queries", [read() for _ in range(12)], [sender.expected] * 12)
        wait_equal("the fault is reported", lambda: storage_is_up(cluster.front), {"disk": False}, 30)
        error = cluster.front.json("/history/json")["diskError"]
        equal("with its cause", error, f"worker-1: the disk of {directory / 'worker-1'} does not respond")

        disk.repair()
        wait_equal("the disk works again", lambda: cluster.front.json("/history/json").get("diskError"), None)


def test_a_single_server_states_the_gap(directory):
    disk = FaultyDisk(directory / "history")
    options = ["--sflow-port", "0", "--history-dir", disk.directory]
    with serving(*options) as server:
        send(server, 1, 100)
        equal("a clean stop", server.terminate(), 0)
    with serving(*options, env=disk.environment) as server:
        stored = server.json("/history/json")
        query = f"/history/flows/ALL/json?value=frames&from={stored['from']}&to={stored['to']}"
        disk.hang()
        result = server.json(query)
        equal("nothing is readable", result["flows"], [])
        check("which is a gap", result["gaps"], result)
        send(server, 101, 1)

        disk.repair()
        wait_equal("nothing is lost", lambda: totals(server, "value=frames&from=0"), {"": 101_000})
        wait_equal("nothing counts as damaged", lambda: server.json("/history/json").get("diskError"), None)


@pytest.mark.parametrize("role", ["serve", "worker"])
def test_a_process_stops(directory, role):
    disk = FaultyDisk(directory / "history")
    options = ["--history-dir", disk.directory]
    with serving("--sflow-port", "0", *options) as server:
        send(server, 1, 100)
        equal("a clean stop", server.terminate(), 0)
    with contextlib.ExitStack() as stack:
        if role == "serve":
            process = front = stack.enter_context(serving("--sflow-port", "0", *options, env=disk.environment))
        else:
            cluster = stack.enter_context(clustered(workers=0, options=["--shards", 16]))
            cluster.workers.append(Node("worker", *cluster.addresses, *options, env=disk.environment))
            cluster.wait_map(1)
            process, front = cluster.workers[0], cluster.front
        disk.hang()
        front.ask("/history/flows/ALL/json?value=frames&from=0")
        equal("the exit status", process.terminate(60), 1)
        wait_until(
            "it says why", lambda: any("disk does not respond" in line and "Exiting" in line for line in process.errors)
        )


def test_a_read_only_volume_is_reported(directory):
    disk = FaultyDisk(directory / "history")
    with serving("--sflow-port", "0", "--history-dir", disk.directory, env=disk.environment) as server:
        disk.make_read_only()
        send(server, 1, 100)
        wait_equal("the fault is reported", lambda: storage_is_up(server), {"disk": False}, 30)
        equal("the history continues in memory", totals(server, "value=frames"), {"": 100_000})
