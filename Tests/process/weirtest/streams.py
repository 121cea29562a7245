"""Opens streams to a cluster port with curl, as another node would."""

import contextlib
import hmac
import re
import socket
import subprocess
import threading
from collections.abc import Iterable, Iterator
from typing import NamedTuple

PROTOCOL = "weir-protocol: 10"
# A worker that has not joined any cluster, in the format of NodeIdentity.swift.
NEWCOMER = "weir-node: 00010100000000"


class StreamResponse(NamedTuple):
    """The status is 0 if the stream has ended without a response, as after a failed TLS handshake."""

    status: int
    text: str


def tls_client(port: int, secret: str) -> list[str]:
    """The command that connects with the key that PreSharedKey.swift derives from a cluster secret."""
    identity, key = (
        hmac.digest(secret.encode(), text, "sha256").hex() for text in (b"weir cluster identity", b"weir cluster key")
    )
    return ["openssl", "s_client", "-connect", f"127.0.0.1:{port}", "-psk_identity", identity, "-psk", key]


@contextlib.contextmanager
def tunnel(port: int, secret: str) -> Iterator[int]:
    """A port that forwards one connection through TLS, because curl has no option for a pre-shared key."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(30)

        def forward() -> None:
            command = [*tls_client(port, secret), "-quiet", "-no_ign_eof", "-nocommands"]
            with listener.accept()[0] as near:
                end = near.fileno()
                subprocess.run(command, stdin=end, stdout=end, stderr=subprocess.DEVNULL, timeout=30, check=False)

        thread = threading.Thread(target=forward, daemon=True)
        thread.start()
        yield listener.getsockname()[1]
        thread.join()


def post(
    port: int,
    path: str,
    headers: Iterable[str],
    body: bytes = b"",
    secret: str | None = None,
    host: str = "127.0.0.1",
    source: str | None = None,
) -> StreamResponse:
    if secret:
        with tunnel(port, secret) as entrance:
            return post(entrance, path, headers, body)
    options = [word for header in headers for word in ("--header", header)]
    options += ["--interface", source] if source else []
    command = ["curl", "--silent", "--include", "--max-time", "3", "--http2-prior-knowledge", "--data-binary", "@-"]
    url = f"http://{host}:{port}{path}"
    output = subprocess.run([*command, *options, url], input=body, capture_output=True, timeout=30, check=False).stdout
    text = output.decode(errors="replace")
    status = re.match(r"HTTP/2 (\d+)", text)
    return StreamResponse(int(status[1]) if status else 0, text)


def member_headers(port: int, secret: str | None = None) -> list[str]:
    """Header fields that the node accepts: its own identity, which it presents even in a refusal."""
    identity = re.search(r"weir-node: \w+", post(port, "/weir/time", [PROTOCOL, NEWCOMER], secret=secret).text)
    return [PROTOCOL, identity[0] if identity else NEWCOMER]
