"""Starts any version on the store, the workers' directories and the bucket of a stopped cluster."""

import contextlib
import os
import pathlib
import signal
import struct
import time
from collections.abc import Callable, Iterator
from unittest import mock

from weirtest import Rest, weir
from weirtest.captures import replay
from weirtest.clusters import Cluster, Node
from weirtest.wrong_clock import WrongClock

from .directory_bucket import serving_bucket
from .harness import server_of

REMAINING_WORKERS = ["worker-1", "worker-2"]
PCAP_HEADER_BYTES = 24
PCAP_BIG_ENDIAN_MAGIC = b"\xa1\xb2"


@contextlib.contextmanager
def cluster_in(work: pathlib.Path, store: str, workers: list[str]) -> Iterator[Cluster]:
    """A cluster with one replica, so that no worker's history can replace another's. It is shut down gracefully."""
    options = ["--shards", 16, "--min-workers", len(workers), "--http-hostname", "127.0.0.1"]
    with (
        serving_bucket(work) as bucket,
        contextlib.closing(Cluster(workers=0, store=f"file:{work / store}", options=options)) as cluster,
    ):
        for name in workers:
            cluster.add_worker(name, "--data-dir", work / name, "--history-disk-max", "1G", *bucket)
        cluster.wait_map(len(workers), 60)
        yield cluster
        shut_down(cluster)


def shut_down(cluster: Cluster) -> None:
    for nodes in (cluster.ingests, cluster.workers, cluster.coordinators):
        for node in nodes:
            node.signal(signal.SIGTERM)
        for node in nodes:
            assert node.wait_exit(60) == 0, cluster.log()


def replay_into(cluster: Cluster, capture: pathlib.Path) -> Node:
    """The cluster then has the capture's clock."""
    ingest = cluster.add_ingest("ingest-1", *replay(capture))
    ingest.wait_line("replayed ", 100)
    return ingest


@contextlib.contextmanager
def clock_at(capture: pathlib.Path, work: pathlib.Path) -> Iterator[None]:
    """Until a replay begins, the leader would have the machine's date, at which it would expire the stored records."""
    content = capture.read_bytes()
    byte_order = ">" if content.startswith(PCAP_BIG_ENDIAN_MAGIC) else "<"
    [first_timestamp] = struct.unpack_from(f"{byte_order}I", content, PCAP_HEADER_BYTES)
    with mock.patch.dict(os.environ, WrongClock(work, first_timestamp - int(time.time())).environment):
        yield


@contextlib.contextmanager
def same_cluster(work: pathlib.Path, capture: pathlib.Path) -> Iterator[Rest]:
    with clock_at(capture, work), cluster_in(work, "store", REMAINING_WORKERS) as cluster:
        replay_into(cluster, capture)
        yield cluster.coordinators[0]


@contextlib.contextmanager
def new_cluster(work: pathlib.Path, capture: pathlib.Path) -> Iterator[Rest]:
    with cluster_in(work, "new-store", ["new-1", "new-2"]) as cluster:
        replay_into(cluster, capture)
        yield cluster.coordinators[0]


@contextlib.contextmanager
def new_server(work: pathlib.Path, capture: pathlib.Path) -> Iterator[Rest]:
    options = replay(capture, "--history-dir", work / "new-server")
    with serving_bucket(work) as bucket, server_of(weir(), *options, *bucket) as server:
        server.wait_line("replayed ", 60)
        yield server


# What can continue the stopped cluster. The new installations have nothing but its bucket.
SUCCESSORS: dict[str, Callable[[pathlib.Path, pathlib.Path], contextlib.AbstractContextManager[Rest]]] = {
    "same-cluster": same_cluster,
    "new-cluster": new_cluster,
    "new-server": new_server,
}
