"""Starts a cluster of either program, and brings it into states that last while it is compared."""

import contextlib
import pathlib
from collections.abc import Callable, Iterator

from .. import Answer, wait_until
from ..captures import replay
from ..clusters import Cluster
from ..laws.servers import LOOPBACK, START_SECONDS
from .servers import DEFINITIONS, using

WORKERS = 4
SHARDS = 16
OPTIONS = "--shards", SHARDS, "--freeze-max", "1h", "--http-external-url", "http://localhost:8008", *LOOPBACK
# Shards are warming for one minute.
TRANSITION_SECONDS = 120
# The lost worker and the last survivor each have switches of the simulated fabric.
LOST_WORKER = "worker-2"
STRANDING_WORKERS = "worker-1", "worker-4"


@contextlib.contextmanager
def replayed_cluster(program: str, capture: pathlib.Path) -> Iterator[Cluster]:
    """Each shard has one replica."""
    with contextlib.ExitStack() as stack:
        with using(program):
            cluster = Cluster(WORKERS, replicas=1, options=[*OPTIONS, "--define", DEFINITIONS])
            stack.callback(cluster.close)
            cluster.add_ingest("ingest-1", *replay(capture)).wait_line("replayed ", START_SECONDS)
        yield cluster


def lose_worker(clusters: list[Cluster]) -> None:
    """The other workers take over its shards, which are then warming, and lack their history."""
    _kill(clusters, LOST_WORKER)
    for cluster in clusters:
        cluster.wait_map(WORKERS - 1, TRANSITION_SECONDS)
        _wait_reported(cluster, "shards are warming", lambda response: "weir-warming" in response.headers)


def wait_warm(clusters: list[Cluster]) -> None:
    for cluster in clusters:
        _wait_reported(cluster, "all shards are warm", lambda response: "weir-warming" not in response.headers)


def strand_shards(clusters: list[Cluster]) -> None:
    """Two more workers fail at once, which freezes the shard map: their shards stay without a worker."""
    _kill(clusters, *STRANDING_WORKERS)
    for cluster in clusters:
        _wait_frozen(cluster)


def _kill(clusters: list[Cluster], *names: str) -> None:
    for cluster in clusters:
        for worker in cluster.workers:
            if worker.name in names:
                worker.process.kill()


def _wait_frozen(cluster: Cluster) -> None:
    def has_all_awaited() -> bool:
        return set(cluster.front.status()["awaitedWorkers"]) == set(STRANDING_WORKERS)

    wait_until("the shard map is frozen", has_all_awaited, TRANSITION_SECONDS)
    available = f"{SHARDS - cluster.front.status()['missingShards']}/{SHARDS}"
    _wait_reported(cluster, "shards are missing", lambda response: response.headers["weir-shards"] == available)


def _wait_reported(cluster: Cluster, what: str, holds: Callable[[Answer], bool]) -> None:
    """The routes of fabric health have the completeness of its last evaluation, and so are the last to change."""
    wait_until(what, lambda: holds(cluster.front.get("/fabric/problems/json")), TRANSITION_SECONDS)
