"""SeaweedFS on loopback, as an S3-compatible bucket with authentication."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator

from weirtest import Late, wait_until
from weirtest.ports import free_port

ACCESS_KEY, SECRET_KEY = "weir-test", "not/a+real:secret"


class Bucket:
    def __init__(self, port: int) -> None:
        self.port = port

    def request(self, method: str, path: str = "", body: str = "", header: str = "") -> set[int]:
        """Returns the statuses. The path may have a range of curl, such as [1-10]."""
        command = ["curl", "--silent", "--noproxy", "*", "--max-time", "20", "--request", method]
        command += ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{ACCESS_KEY}:{SECRET_KEY}"]
        command += ["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "--write-out", "%{stderr}%{http_code} "]
        if header:
            command += ["--header", header]
        if method == "PUT":
            command += ["--header", "content-type: text/plain", "--data-raw", body]
        done = subprocess.run(
            [*command, f"http://127.0.0.1:{self.port}/history{path}"], capture_output=True, check=False
        )
        if done.returncode != 0:
            raise ConnectionError(f"curl has exited with {done.returncode}")
        return {int(status) for status in done.stderr.split()}


def created_bucket(port: int, log: pathlib.Path, object_lock: bool) -> Bucket:
    bucket = Bucket(port)
    header = "x-amz-bucket-object-lock-enabled: true" if object_lock else ""
    try:
        # A request that has failed during the start may still have created it.
        wait_until("SeaweedFS creates the bucket", lambda: bucket.request("PUT", header=header) in ({200}, {409}), 60)
        wait_until("it has volumes", lambda: bucket.request("PUT", "/ready", "ready") == {200}, 60)
    except Late as error:
        error.add_note(log.read_text(errors="replace")[-3000:])
        raise
    return bucket


@contextlib.contextmanager
def seaweedfs(program: str, directory: pathlib.Path, object_lock: bool = False) -> Iterator[Bucket]:
    directory.mkdir()
    identity = {
        "name": "weir",
        "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}],
        "actions": ["Admin", "Read", "Write", "List"],
    }
    (directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
    names = [f"{role}.{port}" for role in ("master", "volume", "filer", "s3") for port in ("port", "port.grpc")]
    ports = {name: free_port() for name in names}
    command = [program, "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1"]
    command += ["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-master.telemetry=false"]
    command += ["-master.volumeSizeLimitMB=64", "-volume.max=32", *(f"-{name}={port}" for name, port in ports.items())]
    with (
        open(directory / "log", "wb") as log,
        subprocess.Popen(command, cwd=directory, stdout=log, stderr=log) as process,
    ):
        try:
            yield created_bucket(ports["s3.port"], directory / "log", object_lock)
        finally:
            process.kill()
