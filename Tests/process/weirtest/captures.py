"""The fabric that tests replay: a real capture if the shared captures exist, otherwise one written by the program's own
simulator."""

import pathlib
import subprocess
from typing import NamedTuple

from . import CAPTURES, HAS_CAPTURES, weir

# Addresses of the switches leaf1, leaf2, spine1 and spine2 in the shared capture, as they appear in queries.
AGENTS = ["192.168.0.11", "192.168.0.12", "192.168.0.13", "192.168.0.14"]


def replay(path: pathlib.Path, *arguments: object) -> list[object]:
    """Options for replaying a capture by its own clock, which then stops."""
    return ["--replay", path, "--replay-pace", "fast", "--replay-end", "hold", *arguments]


class Fabric(NamedTuple):
    path: pathlib.Path
    datagrams: int
    # The addresses in the order of AGENTS.
    agents: list[str]

    def query(self, path: str) -> str:
        """Converts a query about the shared capture's agents to one about this fabric's."""
        for there, here in zip(AGENTS, self.agents, strict=True):
            path = path.replace(there, here)
        return path

    def replay(self, *arguments: object) -> list[object]:
        return replay(self.path, *arguments)


def simulated(folder: str | pathlib.Path, seconds: int = 60) -> Fabric:
    path = pathlib.Path(folder, f"fabric-{seconds}.pcap")
    written = subprocess.run(
        [weir(), "simulate", "--write", str(path), "--duration", str(seconds)],
        check=True,
        capture_output=True,
        text=True,
    ).stdout
    return Fabric(path, int(written.split("datagrams=")[1]), ["10.0.1.1", "10.0.1.2", "10.0.0.1", "10.0.0.2"])


def fabric(folder: str | pathlib.Path) -> Fabric:
    return Fabric(CAPTURES / "ecmp.pcap", 9279, AGENTS) if HAS_CAPTURES else simulated(folder)
