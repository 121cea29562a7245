"""Starts any version on the stores and the exported definitions in a release's stores.tar.xz."""

import contextlib
import json
import pathlib
from collections.abc import Iterator

from weirtest import wait_until
from weirtest.clusters import Cluster
from weirtest.kubernetes import KubernetesAPI, fake_kubernetes
from weirtest.release_catalog import Release

from .stored_cluster import REMAINING_WORKERS, clock_at, replay_into, shut_down

# Makes the definitions too large for a single value, in the releases that have chunks.
LARGE_MAP = {f"label{number}": [f"{number}-{'x' * 1000}"] for number in range(200)}
COORDINATOR_OPTIONS = ["--shards", 16, "--http-hostname", "127.0.0.1"]


@contextlib.contextmanager
def cluster_on_files(
    release: Release, work: pathlib.Path, capture: pathlib.Path, *options: object
) -> Iterator[Cluster]:
    """A cluster with a `file:` store and the workers' volumes, after it has replayed the capture."""
    options = (*COORDINATOR_OPTIONS, "--min-workers", len(REMAINING_WORKERS), *options)
    with (
        clock_at(capture, work),
        contextlib.closing(Cluster(workers=0, store=f"file:{work / 'store'}", options=options)) as cluster,
    ):
        for name in REMAINING_WORKERS:
            cluster.add_worker(name, *(["--history-dir", work / name] if release.version >= (0, 2) else []))
        cluster.wait_map(len(REMAINING_WORKERS), 60)
        replay_into(cluster, capture)
        yield cluster
        shut_down(cluster)


@contextlib.contextmanager
def restored_kubernetes(work: pathlib.Path) -> Iterator[KubernetesAPI]:
    with fake_kubernetes(work) as api:
        for item in json.loads((work / "kubernetes.json").read_text()):
            api.create(item)
        yield api


@contextlib.contextmanager
def cluster_on_kubernetes(*options: object) -> Iterator[Cluster]:
    """Only a coordinator, which leads."""
    with contextlib.closing(
        Cluster(workers=0, store="kubernetes", options=[*COORDINATOR_OPTIONS, *options])
    ) as cluster:
        wait_until("the coordinator leads", lambda: cluster.coordinators[0].leads, 60)
        yield cluster
        shut_down(cluster)
