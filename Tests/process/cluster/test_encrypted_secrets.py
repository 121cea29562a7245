"""Secrets on Kubernetes: the upgrade from a release that stores them in clear text, sessions, and a downgrade. The
coordinators find the service account of `fake_kubernetes.py` in a mount namespace."""

import base64
import ctypes
import gzip
import urllib.request

import pytest
from alerts.support import hooks
from security.accounts import BGP, PASSWORD, add_token, add_user, bearer, certificate
from weirtest.clusters import *
from weirtest.releases import each_of, mixed_with, release_of, releases_since

CLONE_NEWNS = 0x20000
SECRET = {
    "apiVersion": "v1",
    "kind": "Secret",
    "metadata": {"name": "weir-weir-encryption-key", "labels": {"owner": "helm"}},
}


class FakeKubernetes:
    def __init__(self, directory):
        if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
            pytest.skip("no permission to create a mount namespace")
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        subprocess.run(["mount", "-t", "tmpfs", "none", "/var/run"], check=True)
        authority, key = certificate(directory, "api")
        account = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")
        account.mkdir(parents=True)
        for name, text in {"token": "token", "namespace": "weir", "ca.crt": authority.read_text()}.items():
            (account / name).write_text(text)
        self.process = subprocess.Popen(
            [sys.executable, ROOT / "Tests/ClusterStoreTests/fake_kubernetes.py", authority, key],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        self.port = int(self.process.stdout.readline())
        self.tls = ssl.create_default_context(cafile=authority)

    def close(self):
        self.process.communicate()

    def call(self, path, body=None):
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.tls)
        )
        with opener.open(f"https://127.0.0.1:{self.port}{path}", body and json.dumps(body).encode()) as response:
            return json.load(response)

    def reveals_secrets(self):
        values = [
            base64.b64decode(item["binaryData"]["value.gz"])
            for item in self.call("/objects")
            if item["kind"] == "ConfigMap"
        ]
        return any(b"s3cret" in decompressed(value) for value in values)


def decompressed(value):
    return decompressed(gzip.decompress(value)) if value.startswith(b"\x1f\x8b") else value


# The newest release that stores secrets in clear text.
@mixed_with([release_of((0, 2))])
def test_upgrade_and_downgrade(directory, monkeypatch, release):
    program = release.unpack(directory)
    users = directory / "users"
    admin = bearer(add_token(users, "admin", "admin"))
    add_user(users, "alice", "admin")
    # Large enough for chunks, which outlive the manifest that refers to them.
    destinations = {
        f"d{number}": {"url": f"http://127.0.0.1:1/s3cret{'x' * 4000}", "key": "s3cret"} for number in range(20)
    }

    def add_old(name):
        with monkeypatch.context() as patch:
            patch.setenv("WEIR", str(program))
            return cluster.add_coordinator(name)

    def put(node, path, body):
        wait_equal(
            f"{path} is stored", lambda: node.ask(f"/{path}/json", "PUT", admin, json.dumps(body)).status, 204, 30
        )

    def has(node, name):
        wait_until(f"{node.name} has {name}", lambda: name in node.ask("/notification/json", headers=admin).json, 30)

    def log_in(node):
        response = node.ask("/login", "POST", body=json.dumps({"user": "alice", "password": PASSWORD}))
        return {"Cookie": response.headers["set-cookie"].split(";")[0]}

    with (
        contextlib.closing(FakeKubernetes(directory)) as api,
        clustered(workers=0, coordinators=0, store="kubernetes", options=[*BGP, "--users-file", users]) as cluster,
    ):
        monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
        monkeypatch.setenv("KUBERNETES_SERVICE_PORT", str(api.port))
        old = add_old("old-1")
        put(old, "bgp/neighbor/edge", {"address": "127.0.0.2", "as": 65000, "password": "s3cret"})
        for name, body in destinations.items():
            put(old, f"notification/{name}", body)
        check("the release reveals secrets", api.reveals_secrets())
        session = log_in(old)

        api.call("/api/v1/namespaces/weir/secrets", SECRET)
        new = cluster.add_coordinator("new-1")
        has(new, "d19")
        old.terminate()
        wait_until(
            "no ConfigMap has a secret, although no definition has changed", lambda: not api.reveals_secrets(), 40
        )
        equal(
            "the Secret retains its labels",
            [item["metadata"]["labels"] for item in api.call("/objects") if item["kind"] == "Secret"],
            [SECRET["metadata"]["labels"]],
        )
        wait_equal("there is no warning", lambda: new.ask("/warnings/json", headers=admin).json, [])
        follower = cluster.add_coordinator("new-2")
        has(follower, "d19")
        wait_equal("a session survives the upgrade", lambda: follower.ask("/session/json", headers=session).status, 200)
        follower.terminate()

        old = add_old("old-2")
        has(old, "d19")
        put(new, "notification/later", {"url": "http://127.0.0.1:1/s3cret"})
        has(old, "later")
        new.terminate()
        put(old, "flow/f", {"value": "bytes"})
        backup = json.loads(
            subprocess.run(
                [program, "coordinator", "--store", "kubernetes", "--export-definitions"],
                capture_output=True,
                check=True,
            ).stdout
        )
        equal("the release has the password after a downgrade", backup["neighbors"]["edge"]["password"], "s3cret")
        equal(
            "and the destinations",
            {
                name: {member: backup["notifications"][name][member] for member in ("url", "key")}
                for name in destinations
            },
            destinations,
        )


@each_of(releases_since((0, 3)))
def test_versions_decrypt_the_secrets_of_each_other(directory, monkeypatch, release):
    programs = [str(release.unpack(directory)), weir()]
    with contextlib.closing(FakeKubernetes(directory)) as api, hooks() as hook:
        monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
        monkeypatch.setenv("KUBERNETES_SERVICE_PORT", str(api.port))
        api.call("/api/v1/namespaces/weir/secrets", SECRET)
        expected = {}
        for name, (writer, reader) in {"upgrade": programs, "downgrade": programs[::-1]}.items():
            monkeypatch.setenv("WEIR", writer)
            expected[name] = f"s3cret-{name}"
            body = json.dumps({"url": hook.url(name), "key": expected[name]})
            with clustered(workers=0, store="kubernetes") as cluster:
                path = f"/notification/{name}/json"
                wait_equal("it is stored", lambda: cluster.front.ask(path, "PUT", body=body).status, 204, 30)
                wait_equal("it is encrypted", api.reveals_secrets, False, 40)
                cluster.front.terminate()
            backup = subprocess.check_output([reader, "coordinator", "--store", "kubernetes", "--export-definitions"])
            keys = {stored: one["key"] for stored, one in json.loads(backup)["notifications"].items()}
            equal(f"the keys after the {name}", keys, expected)
