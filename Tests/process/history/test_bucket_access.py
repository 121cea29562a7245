"""The S3 client: retries, paging, checksums, regions and credentials. Every endpoint is on loopback."""

import base64
import contextlib
import hashlib
import http.server
import json
import os
import socket
import struct
import threading
import time
import urllib.parse

import pytest
from deployment.chart import helm, objects
from weirtest import check, equal, running, serving, wait_equal, wait_until
from weirtest.buckets import ACCESS_KEY, SECRET_KEY, seaweedfs
from weirtest.history_samples import send, totals
from weirtest.prerequisites import required_tool

from history.support import storage_is_up

ROLE = "arn:aws:iam::123456789012:role/a+b"


def xml(**elements):
    return "".join(f"<{name}>{text}</{name}>" for name, text in elements.items())


def timestamp(offset=0):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + offset))


class Handler(http.server.BaseHTTPRequestHandler):
    """A bucket that requires checksums, STS and a container endpoint."""

    def dispatch(self):
        self.server.requests.append(self.path)
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        with contextlib.suppress(ConnectionError):
            if self.path == "/sts":
                self.assume_role(dict(urllib.parse.parse_qsl(body.decode())))
            elif self.path == "/container":
                self.issue(self.headers["authorization"], "Token", json.dumps)
            elif self.server.faults:
                self.server.faults.pop(0)(self)
            else:
                self.serve_bucket(body)

    do_GET = do_PUT = do_POST = do_DELETE = dispatch

    def assume_role(self, form):
        assert (form["Action"], form["RoleArn"]) == ("AssumeRoleWithWebIdentity", ROLE)
        self.issue(form["WebIdentityToken"], "SessionToken", lambda fields: xml(Credentials=xml(**fields)))

    def issue(self, token, token_field, encode):
        if token == "token-revoked":
            self.refuse(400, "InvalidIdentityToken", Message=token)
            return
        fields = {"AccessKeyId": ACCESS_KEY, "SecretAccessKey": SECRET_KEY, "Expiration": timestamp(3)}
        self.respond(200, encode(fields | {token_field: f"session-{token}"}).encode())

    def serve_bucket(self, body):
        if "x-amz-security-token" in self.headers["authorization"]:
            self.server.session = self.headers["x-amz-security-token"]
        url = urllib.parse.urlsplit(self.path)
        key = url.path.removeprefix("/history/")
        stored = self.server.objects
        if url.query:
            self.list_objects(dict(urllib.parse.parse_qsl(url.query)))
        elif self.command == "PUT":
            self.store(key, body)
        elif key not in stored:
            self.refuse(404, "NoSuchKey")
        elif self.command == "DELETE":
            del stored[key]
            self.respond(204)
        else:
            self.respond(200, stored[key])

    def store(self, key, body):
        if self.headers["content-md5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
            self.refuse(400, "InvalidRequest")
            return
        self.server.objects[key] = body
        self.respond(200)

    def list_objects(self, query):
        """The first page is empty. The others have one object each, and no token."""
        if "start-after" in query or query.get("continuation-token") == "a+b":
            keys = [key for key in sorted(self.server.objects) if key.startswith(query["prefix"])]
            keys = [key for key in keys if key > query.get("start-after", "")]
            page = xml(IsTruncated=json.dumps(len(keys) > 1))
            if keys:
                page += xml(Contents=xml(Key=keys[0], LastModified=timestamp()))
        else:
            page = xml(IsTruncated="true", NextContinuationToken="a+b")
        self.respond(200, xml(ListBucketResult=page).encode())

    def refuse(self, status, code, **details):
        self.respond(status, xml(Error=xml(Code=code, **details)).encode())

    def respond(self, status, body=b"", missing_bytes=0):
        self.send_response(status)
        self.send_header("content-length", len(body) + missing_bytes)
        self.end_headers()
        self.wfile.write(body)

    def reset(self):
        self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.connection.close()

    def log_message(self, *_):
        pass


@pytest.fixture(autouse=True)
def no_inherited_credentials(monkeypatch):
    for name in list(os.environ):
        if name.startswith("AWS_"):
            monkeypatch.delenv(name)


@pytest.fixture
def mock():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.requests, server.faults, server.objects, server.session = [], [], {}, None
        server.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def key_file(directory):
    path = directory / "credentials"
    path.write_text(f'\ufeffexport AWS_ACCESS_KEY_ID={ACCESS_KEY} # new\r\naws_secret_access_key = "{SECRET_KEY}"\r\n')
    return ["--history-bucket-credentials-file", path]


def options(origin, directory, prefix="site"):
    url = f"{origin}/history/{prefix}"
    return ["--sflow-port", 0, "--history-bucket", url, "--history-bucket-interval", 1, "--history-dir", directory]


def bucket_error(server):
    return server.json("/history/json").get("bucketError", "")


def test_transient_failures_are_invisible(mock, key_file, directory):
    with serving(*options(mock.url, directory / "first"), *key_file) as server:
        send(server, 1, 100)
        for fault in [
            lambda handler: handler.refuse(503, "SlowDown"),
            lambda handler: handler.respond(429),
            lambda handler: handler.refuse(400, "RequestTimeout"),
            lambda handler: handler.respond(200, b"<", missing_bytes=1),
            lambda handler: None,
            Handler.reset,
        ]:
            mock.faults.append(fault)
            wait_until("the request fails", lambda: not mock.faults)
            count = len(mock.requests)
            wait_until("another one follows", lambda count=count: len(mock.requests) > count)
        equal("the server stops", server.terminate(30), 0)
        equal("nothing is logged", [line for line in server.errors if "the bucket:" in line], [])
    with serving(*options(mock.url, directory / "second"), *key_file) as server:
        wait_equal("the archive is complete", lambda: totals(server, "value=frames"), {"": 100_000})


def test_wrong_region(mock, key_file, directory):
    mock.faults = [lambda handler: handler.refuse(400, "AuthorizationHeaderMalformed", Region="eu-west-1")] * 1000
    with serving(*options(mock.url, directory / "history"), *key_file) as server:
        error = wait_until("it is reported", lambda: bucket_error(server))
        check("with the correction", "set --history-bucket-region eu-west-1" in error, error)


@pytest.mark.parametrize("source", ["sts", "container"])
def test_temporary_credentials(mock, directory, monkeypatch, source):
    token = directory / "token"
    if source == "sts":
        monkeypatch.setenv("AWS_ENDPOINT_URL_STS", f"{mock.url}/sts")
        monkeypatch.setenv("AWS_WEB_IDENTITY_TOKEN_FILE", str(token))
        monkeypatch.setenv("AWS_ROLE_ARN", ROLE)
    else:
        monkeypatch.setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", f"{mock.url}/container")
        monkeypatch.setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", str(token))
        monkeypatch.setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN", "overridden")
    arguments = options(mock.url, directory / "history")
    with running("serve", "--check", *arguments) as program:
        check("--check needs the token", program.wait_exit() != 0 and str(token) in "".join(program.errors))
    token.write_text("token-revoked\n")
    with running("serve", "--check", *arguments) as program:
        equal("and sends no request", (program.wait_exit(), mock.requests), (0, []))
    with serving(*arguments) as server:
        wait_until("a refusal is reported", lambda: "400 InvalidIdentityToken" in bucket_error(server))
        for text in ["token-first", "token-second"]:
            token.write_text(text)
            wait_equal("the rotated token is used", lambda: mock.session, f"session-{text}", 30)
        wait_until("the bucket works", lambda: storage_is_up(server).get("bucket"))
        equal("no secret is logged", [line for line in server.errors if "token-" in line or SECRET_KEY in line], [])


def test_locked_bucket_with_plus_signs(key_file, directory):
    """SeaweedFS verifies the signatures and checksums."""
    with seaweedfs(required_tool("weed"), directory / "seaweedfs", object_lock=True) as bucket:
        # SeaweedFS may stall uploads until it adds further volumes, 15 seconds after its start.
        log = directory / "seaweedfs/log"
        wait_until("SeaweedFS has more volumes", lambda: b"Registered Volume 2 " in log.read_bytes(), 60)
        origin = f"http://127.0.0.1:{bucket.port}"
        with serving(*options(origin, directory / "first", "a+b"), *key_file) as server:
            send(server, 1, 100)
            equal("the server stops", server.terminate(30), 0)
            equal("without errors", [line for line in server.errors if "the bucket:" in line], [])
        with serving(*options(origin, directory / "second", "a+b"), *key_file) as server:
            wait_equal("another one reads its archive", lambda: totals(server, "value=frames"), {"": 100_000}, 30)


def test_service_account_in_the_chart():
    annotations = {"eks.amazonaws.com/role-arn": ROLE}
    for mode, workload, name, account in [
        ("cluster", "StatefulSet/weir-worker", "weir-worker", {"annotations": annotations}),
        ("cluster", "StatefulSet/weir-worker", "weir-worker", {"enabled": True}),
        ("single", "Deployment/weir", "weir-server", {"annotations": annotations}),
    ]:
        values = {"mode": mode, "bucket": {"url": "https://s3.example/history", "serviceAccount": account}}
        done = helm("workloads.enabled=true", values=values)
        rendered = objects(done)
        assert rendered[f"ServiceAccount/{name}"]["metadata"].get("annotations") == account.get("annotations")
        assert rendered[workload]["spec"]["template"]["spec"]["serviceAccountName"] == name
        assert done.stdout.count(f"serviceAccountName: {name}") == 1, "no other pod gets the role"
        assert "CREDENTIALS_FILE" not in done.stdout
    assert "only one of them" in helm("bucket.secret=key", values=values).stderr
