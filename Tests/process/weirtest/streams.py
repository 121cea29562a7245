"""Opens streams to a cluster port with curl, as another node would."""

import re
import subprocess
from collections.abc import Iterable
from typing import NamedTuple

PROTOCOL = "weir-protocol: 10"
# A worker that has not joined any cluster, in the format of NodeIdentity.swift.
NEWCOMER = "weir-node: 00010100000000"


class StreamResponse(NamedTuple):
    """The status is 0 if the stream has ended without a response."""

    status: int
    text: str


def post(port: int, path: str, headers: Iterable[str], body: bytes = b"") -> StreamResponse:
    options = [word for header in headers for word in ("--header", header)]
    command = ["curl", "--silent", "--include", "--max-time", "3", "--http2-prior-knowledge", "--data-binary", "@-"]
    url = f"http://127.0.0.1:{port}{path}"
    output = subprocess.run([*command, *options, url], input=body, capture_output=True, timeout=30, check=False).stdout
    text = output.decode(errors="replace")
    status = re.match(r"HTTP/2 (\d+)", text)
    return StreamResponse(int(status[1]) if status else 0, text)


def member_headers(port: int, *credentials: str) -> list[str]:
    """Header fields that the node accepts: its own identity, which it presents even in a refusal."""
    identity = re.search(r"weir-node: \w+", post(port, "/weir/time", [PROTOCOL, NEWCOMER, *credentials]).text)
    return [PROTOCOL, identity[0] if identity else NEWCOMER, *credentials]
