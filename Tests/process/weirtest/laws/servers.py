"""Starts the server or the cluster of a trial."""

import contextlib
import pathlib
import subprocess
import sys
from collections.abc import Iterator

from .. import ROOT, serving, wait_until
from ..captures import replay
from ..clusters import clustered
from .trial import Trial

LOOPBACK = "--http-hostname", "127.0.0.1"
START_SECONDS = 600
# The demo keeps running, so its last minute is not final.
DEMO_OPEN_MS = 60_000


def generated(seed: int, directory: pathlib.Path) -> pathlib.Path:
    """The capture of a random network."""
    subprocess.run([sys.executable, ROOT / "Tests/Tools/Networks/generate.py", str(seed), "1", directory], check=True)
    return directory / f"{seed}.pcap"


@contextlib.contextmanager
def demo_trial() -> Iterator[Trial]:
    with serving("--demo", *LOOPBACK, ready_seconds=START_SECONDS) as server:
        yield Trial(server, DEMO_OPEN_MS)


@contextlib.contextmanager
def server_trial(capture: pathlib.Path) -> Iterator[Trial]:
    with serving(*replay(capture, *LOOPBACK)) as server:
        server.wait_line("replayed ", START_SECONDS)
        yield Trial(server)


@contextlib.contextmanager
def cluster_trial(capture: pathlib.Path, single: Trial) -> Iterator[Trial]:
    """`single` has the same capture, and shows when the workers have received all of it."""
    with clustered(workers=3, options=["--shards", 16, *LOOPBACK]) as cluster:
        cluster.add_ingest("ingest-1", *replay(capture)).wait_line("replayed ", START_SECONDS)
        agents = single.get("/agents/json")
        wait_until("the workers have all datagrams", lambda: cluster.front.json("/agents/json") == agents, 60)
        yield Trial(cluster.front)
