"""Servers and certificates on loopback for the requests that Weir sends."""

import contextlib
import dataclasses
import http.server
import os
import pathlib
import select
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator
from typing import Any


def environment(**variables: Any) -> dict[str, str]:
    """This process's environment with the given proxies and trust store instead of its own."""
    own = {
        name: value
        for name, value in os.environ.items()
        if not name.lower().endswith("_proxy") and not name.startswith("SSL_CERT_")
    }
    return own | {name: str(value) for name, value in variables.items()}


def issue(directory: pathlib.Path, name: str, issuer: str | None = None) -> tuple[pathlib.Path, pathlib.Path]:
    """A certificate for NAME and two loopback addresses, which may also sign others, and its key."""
    certificate, key = directory / f"{name}.pem", directory / f"{name}.key"
    signer = ["-CA", f"{directory}/{issuer}.pem", "-CAkey", f"{directory}/{issuer}.key"] if issuer else []
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:prime256v1",
            "-nodes",
            "-days",
            "2",
            "-subj",
            f"/CN={name}",
            *signer,
            "-addext",
            f"subjectAltName=DNS:{name},IP:127.0.0.1,IP:127.0.0.2",
            "-out",
            str(certificate),
            "-keyout",
            str(key),
        ],
        check=True,
        capture_output=True,
    )
    return certificate, key


@dataclasses.dataclass
class Request:
    method: str
    path: str
    headers: dict[str, str]
    body: str


class Handler(http.server.BaseHTTPRequestHandler):
    """`/STATUS?LOCATION` redirects, `/large` returns a megabyte, and CONNECT opens a tunnel."""

    server: "WebServer"

    def record(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0))).decode()
        self.server.requests.append(
            Request(self.command, self.path, {name.lower(): value for name, value in self.headers.items()}, body)
        )

    def do_GET(self) -> None:
        self.record()
        status, _, location = self.path[1:].partition("?")
        self.send_response(int(status) if status.isdigit() else 200)
        self.send_header("Location" if location else "X-Final", location or "yes")
        body = b"x" * 2**20 if self.path == "/large" else b"done"
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        with contextlib.suppress(OSError):
            self.wfile.write(body)

    do_POST = do_PUT = do_GET

    def do_CONNECT(self) -> None:
        self.record()
        host, _, port = self.path.partition(":")
        with socket.create_connection((host, int(port))) as target, contextlib.suppress(OSError):
            self.send_response(200)
            self.end_headers()
            other = {target: self.connection, self.connection: target}
            while data := (source := select.select(list(other), [], [])[0][0]).recv(65536):
                other[source].sendall(data)

    def log_message(self, *_: Any) -> None:
        pass


class WebServer(http.server.ThreadingHTTPServer):
    requests: list[Request]
    url: str
    request_queue_size = 128


@contextlib.contextmanager
def web_server(
    host: str = "127.0.0.1", certificate: tuple[pathlib.Path, pathlib.Path] | None = None
) -> Iterator[WebServer]:
    with WebServer((host, 0), Handler) as server:
        server.requests, server.url = [], f"{'https' if certificate else 'http'}://{host}:{server.server_port}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
