"""The election, heartbeats and BGP keepalives continue while queries occupy every thread of the cooperative pool."""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess

import pytest
from weirtest import equal, wait_until, weir
from weirtest.bgp_options import BGP
from weirtest.clusters import Etcd, clustered, request
from weirtest.etcd_access import enable_users
from weirtest.kubernetes import fake_kubernetes

from cluster.bgp_session import add_neighbor, exchange_keepalives

# Longer than a leader trusts its lease, and than the silence after which a member has failed.
BLOCKED_SECONDS = 5
CHANGES = re.compile("Elected leader|Following the|store unavailable|Shard map|disconnected|stopped replicating")


def build_library(directory):
    symbols = subprocess.check_output(["nm", "--no-sort", "--defined-only", weir()], text=True)
    offsets = []
    for name in "dispatch_get_global_queue", "dispatch_async_f":
        found = re.search(rf"\n(\w+) . {name}\n", symbols)
        offsets.append(f"-D{name.upper()}=0x{found[1] if found else 0}")
    source, library = pathlib.Path(__file__).with_name("block_pool.c"), directory / "block_pool.so"
    subprocess.run(["clang", "-shared", "-fPIC", *offsets, "-o", library, source], check=True)
    return library


@contextlib.contextmanager
def opened_store(kind, directory):
    if kind == "etcd":
        if not shutil.which("etcd"):
            pytest.skip("etcd is not installed")
        with Etcd(directory) as etcd:
            enable_users(etcd, "secret")
            yield etcd.store.replace("://", "://weir:secret@")
    elif kind == "kubernetes":
        with fake_kubernetes(directory):
            yield kind
    else:
        yield f"file:{directory}/store"


def is_blocked(node):
    try:
        request(node.cluster, "/healthz", timeout=0.3)
    except TimeoutError:
        return True
    return False


def changes(cluster):
    return [line for line in cluster.log().splitlines() if CHANGES.search(line)]


@pytest.mark.parametrize(
    ("store", "busy"), [("file", "leader"), ("etcd", "leader"), ("kubernetes", "leader"), ("file", "others")]
)
def test_no_failover(directory, monkeypatch, store, busy):
    library = build_library(directory)

    def start(group, add, *arguments):
        with monkeypatch.context() as patch:
            if group == busy:
                patch.setenv("LD_PRELOAD", str(library))
                patch.setenv("BLOCK_POOL", str(directory / "fifo"))
            return add(*arguments)

    os.mkfifo(directory / "fifo")
    with (
        opened_store(store, directory) as address,
        clustered(workers=0, coordinators=0, store=address, options=["--shards", 16, "--min-workers", 2]) as cluster,
    ):
        leader = start("leader", cluster.add_coordinator, "leader", *BGP)
        wait_until("it leads", lambda: leader.leads, 30)
        others = [
            start("others", cluster.add_coordinator, "standby"),
            start("others", cluster.add_worker, "worker-1"),
            start("others", cluster.add_ingest, "ingest-1", "--sflow-address", "127.0.0.1", "--sflow-port", "0"),
        ]
        cluster.add_worker("worker-2")
        cluster.wait_map(2)
        wait_until("all are ready", lambda: all(node.probe("/readyz") == 200 for node in others))
        add_neighbor(leader)
        before = changes(cluster)

        blocked = [leader] if busy == "leader" else others
        with open(directory / "fifo", "wb"):
            wait_until("the pools are blocked", lambda: all(map(is_blocked, blocked)))
            exchange_keepalives(leader, BLOCKED_SECONDS)
            assert all(map(is_blocked, blocked))
            if busy == "others":
                equal("members", {member["state"] for member in leader.status()["members"]}, {"up"})

        equal("the leader", leader.leads, True)
        equal("changes of the cluster", [line for line in changes(cluster) if line not in before], [])


def test_nodes_that_stay_blocked_exit(directory, monkeypatch):
    library = build_library(directory)
    os.mkfifo(directory / "fifo")
    with clustered(workers=0, coordinators=0, options=["--shards", 16]) as cluster:
        with monkeypatch.context() as patch:
            patch.setenv("LD_PRELOAD", str(library))
            patch.setenv("BLOCK_POOL", str(directory / "fifo"))
            patch.setenv("FAST_WATCHDOG", "1")
            leader = cluster.add_coordinator("leader")
            worker = cluster.add_worker("worker")
        wait_until("it leads", lambda: leader.leads, 30)
        standby = cluster.add_coordinator("standby")
        with open(directory / "fifo", "wb"):
            for node in leader, worker:
                equal(f"the exit status of {node.name}", node.wait_exit(30), 1)
                assert any("thread pool is unresponsive" in line for line in node.errors)
        wait_until("the standby leads", lambda: standby.leads, 30)
