"""Runs any version on a copy of a release's data, and receives what it sends."""

import contextlib
import http.server
import json
import os
import pathlib
import re
import shutil
import socket
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from unittest import mock

from weirtest import Late, Server, serving, wait_until
from weirtest.release_catalog import Release

LOOPBACK = ["--http-hostname", "127.0.0.1", "--sflow-address", "127.0.0.1", "--sflow-port", "0"]
# The port of all destinations in the stored definitions.
STORED_PORT = 9
# No condition shows that a notification will not be repeated, so the receiver continues to listen for this long.
QUIET_SECONDS = 2
# The members of a notification that do not depend on its wording.
IDENTIFYING_MEMBERS = ["status", "id", "event_action", "dedup_key", "routing_key"]


def eventually(condition: Callable[[], object], seconds: float) -> bool:
    """Unlike `wait_until`, this leaves the failure to the caller: a difference must not be retried as a timeout."""
    try:
        wait_until("the condition", condition, seconds)
    except Late:
        return False
    return True


@contextlib.contextmanager
def server_of(program: str, *options: object) -> Iterator[Server]:
    """The server is shut down gracefully, so that it stores its state."""
    with contextlib.ExitStack() as stack:
        with mock.patch.dict(os.environ, WEIR=program):
            server = stack.enter_context(serving(*LOOPBACK, *options))
        yield server
        server.terminate(20)


def with_port(text: str, prefix: str, old: int, new: int) -> str:
    return re.sub(rf"({prefix}){old}\b", rf"\g<1>{new}", text)


class Receiver(http.server.ThreadingHTTPServer):
    """Takes the place of all stored destinations. It records web hooks, and discards datagrams."""

    def __init__(self, udp_port: int) -> None:
        super().__init__(("127.0.0.1", 0), WebHook)
        self.messages: list[str] = []
        # Web hooks to this path fail, so that they remain pending.
        self.failing_path: str | None = None
        # By the pattern that precedes the port in a definition.
        self.ports = {r"(?:http|smtp)://127\.0\.0\.1:": self.server_port, r'udp://127\.0\.0\.1:|[pP]ort": ?': udp_port}

    def redirected(self, text: str) -> str:
        for prefix, port in self.ports.items():
            text = with_port(text, prefix, STORED_PORT, port)
        return text

    def as_stored(self, text: str) -> str:
        for prefix, port in self.ports.items():
            text = with_port(text, prefix, port, STORED_PORT)
        return text

    def take(self, expected_count: int) -> list[str]:
        """The notifications since the last call."""
        eventually(lambda: len(self.messages) >= expected_count, 20)
        time.sleep(QUIET_SECONDS)
        messages, self.messages = self.messages, []
        return sorted(messages)


class WebHook(http.server.BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        # Alertmanager gets arrays, which are repeated by design.
        if isinstance(body, dict):
            identity = " ".join(str(body[name]) for name in IDENTIFYING_MEMBERS if name in body)
            self.server.messages.append(f"{self.path} {self.headers['Authorization']} {identity}")
        self.send_response(503 if self.path == self.server.failing_path else 204)
        self.end_headers()

    def log_message(self, format: str, *arguments: object) -> None:
        pass


@contextlib.contextmanager
def receiving() -> Iterator[Receiver]:
    with socket.socket(type=socket.SOCK_DGRAM) as sink:
        sink.bind(("127.0.0.1", 0))
        with Receiver(sink.getsockname()[1]) as receiver:
            threading.Thread(target=receiver.serve_forever, args=(0.05,), daemon=True).start()
            try:
                yield receiver
            finally:
                receiver.shutdown()


@contextlib.contextmanager
def data_directory(release: Release, *excluded: str) -> Iterator[tuple[pathlib.Path, Receiver]]:
    """A copy of the release's data directory, and the receiver to which its destinations lead."""
    with tempfile.TemporaryDirectory() as work, receiving() as receiver:
        copy = pathlib.Path(work, "data")
        shutil.copytree(release.folder / "data", copy, ignore=shutil.ignore_patterns(*excluded))
        for path in [copy, *copy.rglob("*")]:
            path.chmod(0o700 if path.is_dir() else 0o600)
            if path.name in ("notifications.json", "forwarding.json", "tenants.json"):
                path.write_text(receiver.redirected(path.read_text()))
        yield copy, receiver
