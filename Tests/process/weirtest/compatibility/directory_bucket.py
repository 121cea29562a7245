"""An S3 bucket on loopback whose objects are files, so that a fixture can be packed and unpacked with tar."""

import contextlib
import hashlib
import html
import http.server
import pathlib
import threading
import time
import urllib.parse
from collections.abc import Iterator

BUCKET_PATH = "/history/"


def etag(contents: bytes) -> str:
    """Manifests store the ETags, so an object must have the same one in every run."""
    return f'"{hashlib.md5(contents, usedforsecurity=False).hexdigest()}"'


class DirectoryBucket(http.server.ThreadingHTTPServer):
    """The server checks no signatures, and lists all keys in one page."""

    request_queue_size = 128

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), ObjectRequest)
        self.directory = directory
        self.lock = threading.Lock()
        self.url = f"http://127.0.0.1:{self.server_port}{BUCKET_PATH}weir"
        directory.mkdir(exist_ok=True)
        # Otherwise the age of unpacked objects would depend on today's date.
        for file in directory.iterdir():
            file.touch()

    def file(self, key: str) -> pathlib.Path:
        return self.directory / urllib.parse.quote(key, safe="")

    def listing(self, prefix: str, after: str) -> bytes:
        entries = []
        for key in sorted(urllib.parse.unquote(file.name) for file in self.directory.iterdir()):
            if key.startswith(prefix) and key > after:
                contents = self.file(key).read_bytes()
                modified = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.file(key).stat().st_mtime))
                entries.append(
                    f"<Contents><Key>{html.escape(key)}</Key><LastModified>{modified}</LastModified>"
                    f"<ETag>{etag(contents)}</ETag><Size>{len(contents)}</Size></Contents>"
                )
        return f"<ListBucketResult><IsTruncated>false</IsTruncated>{''.join(entries)}</ListBucketResult>".encode()


class ObjectRequest(http.server.BaseHTTPRequestHandler):
    server: DirectoryBucket

    @property
    def file(self) -> pathlib.Path:
        return self.server.file(urllib.parse.unquote(self.path.removeprefix(BUCKET_PATH)))

    def do_GET(self) -> None:
        query = dict(urllib.parse.parse_qsl(self.path.partition("?")[2]))
        with self.server.lock:
            if "list-type" in query:
                self.respond(200, self.server.listing(query.get("prefix", ""), query.get("start-after", "")))
            elif self.file.exists():
                self.respond(200, self.file.read_bytes())
            else:
                self.respond(404, b"<Error><Code>NoSuchKey</Code></Error>")

    def do_PUT(self) -> None:
        length = int(self.headers["Content-Length"])
        contents = self.rfile.read(length)
        if len(contents) < length:
            return
        with self.server.lock:
            self.file.write_bytes(contents)
        self.respond(200, ETag=etag(contents))

    def do_DELETE(self) -> None:
        with self.server.lock:
            self.file.unlink(missing_ok=True)
        self.respond(204)

    def respond(self, status: int, body: bytes = b"", **headers: str) -> None:
        with contextlib.suppress(ConnectionError):
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            for name, value in headers.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, format: str, *arguments: object) -> None:
        pass


@contextlib.contextmanager
def serving_bucket(work: pathlib.Path) -> Iterator[list[object]]:
    """Serves the folder `bucket` in `work`, and yields the options with which Weir uses it."""
    credentials = work / "credentials"
    credentials.write_text("[default]\naws_access_key_id = fake\naws_secret_access_key = fake\n")
    with DirectoryBucket(work / "bucket") as bucket:
        threading.Thread(target=bucket.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield ["--history-bucket", bucket.url, "--history-bucket-credentials-file", credentials]
        finally:
            bucket.shutdown()
