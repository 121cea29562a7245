"""Starts both programs with the same capture, definitions and application."""

import contextlib
import json
import os
import pathlib
import socket
import time
from collections.abc import Iterator
from typing import Any
from unittest import mock

from .. import Rest, Server, serving, temporary_directory
from ..captures import replay
from ..laws.servers import LOOPBACK, START_SECONDS
from .pair import Pair

# What must exist during the replay: flows, thresholds and DDoS detection see only the datagrams that follow them.
DEFINITIONS = pathlib.Path(__file__).with_name("definitions.json")
APPLICATIONS = pathlib.Path(__file__).with_name("apps")
# The defaults depend on the machine, or on the server's port.
FIXED_SETTINGS = "--executors", 2, "--memory-max", "2G", "--http-external-url", "http://localhost:8008"


def using(program: str) -> contextlib.AbstractContextManager[object]:
    """Meanwhile, servers and cluster nodes are started from this program."""
    return mock.patch.dict(os.environ, WEIR=program)


@contextlib.contextmanager
def replayed(program: str, capture: pathlib.Path, *options: object) -> Iterator[Server]:
    with contextlib.ExitStack() as stack:
        with using(program):
            server = stack.enter_context(serving(*replay(capture, *LOOPBACK, *FIXED_SETTINGS, *options)))
        server.wait_line("replayed ", START_SECONDS)
        yield server


@contextlib.contextmanager
def paired(old: Rest, new: Rest, started: float) -> Iterator[Pair]:
    """`started` is the time before their start."""
    with socket.socket(type=socket.SOCK_DGRAM) as sink:
        sink.bind(("127.0.0.1", 0))
        yield Pair(old, new, started, sink.getsockname()[1])


@contextlib.contextmanager
def replayed_pair(old: str, new: str, capture: pathlib.Path, definitions: dict[str, Any]) -> Iterator[Pair]:
    """`definitions` are added to the built-in ones."""
    with temporary_directory() as directory:
        file = pathlib.Path(directory, "definitions.json")
        file.write_text(json.dumps(_merged(json.loads(DEFINITIONS.read_text()), definitions)))
        options = "--define", file, "--apps-dir", APPLICATIONS
        started = time.time()
        with (
            replayed(old, capture, *options) as old_server,
            replayed(new, capture, *options) as new_server,
            paired(old_server, new_server, started) as pair,
        ):
            yield pair


def _merged(built_in: dict[str, Any], added: dict[str, Any]) -> dict[str, Any]:
    return {section: built_in.get(section, {}) | added.get(section, {}) for section in built_in | added}
