"""SeaweedFS on loopback, as an S3-compatible bucket with authentication."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator

from weirtest import wait_until
from weirtest.clusters import free_port

ACCESS_KEY, SECRET_KEY = "weir-test", "not/a+real:secret"


class Bucket:
    def __init__(self, port: int) -> None:
        self.port = port

    def request(self, method: str, path: str = "", body: str = "") -> set[int]:
        """Returns the statuses. The path may have a range of curl, such as [1-10]."""
        command = ["curl", "--silent", "--noproxy", "*", "--max-time", "20", "--request", method]
        command += ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{ACCESS_KEY}:{SECRET_KEY}"]
        command += ["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "--write-out", "%{stderr}%{http_code} "]
        if method == "PUT":
            command += ["--header", "content-type: text/plain", "--data-raw", body]
        done = subprocess.run(
            [*command, f"http://127.0.0.1:{self.port}/history{path}"], capture_output=True, check=False
        )
        return {int(status) for status in done.stderr.split()}


@contextlib.contextmanager
def seaweedfs(program: str, directory: pathlib.Path) -> Iterator[Bucket]:
    directory.mkdir()
    identity = {
        "name": "weir",
        "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}],
        "actions": ["Admin", "Read", "Write", "List"],
    }
    (directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
    names = [f"{role}.{port}" for role in ("master", "volume", "filer", "s3") for port in ("port", "port.grpc")]
    numbers: set[int] = set()
    while len(numbers) < len(names):
        numbers.add(free_port())
    ports = dict(zip(names, numbers, strict=True))
    command = [program, "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1"]
    command += ["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-master.telemetry=false"]
    command += ["-master.volumeSizeLimitMB=64", "-volume.max=32", *(f"-{name}={port}" for name, port in ports.items())]
    with (
        open(directory / "log", "wb") as log,
        subprocess.Popen(command, cwd=directory, stdout=log, stderr=log) as process,
    ):
        try:
            bucket = Bucket(ports["s3.port"])
            wait_until("SeaweedFS creates the bucket", lambda: bucket.request("PUT") == {200}, 60)
            wait_until("it has volumes", lambda: bucket.request("PUT", "/ready", "ready") == {200}, 60)
            yield bucket
        finally:
            process.kill()
