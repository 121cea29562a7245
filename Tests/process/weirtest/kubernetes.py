"""A mock of the Kubernetes API for `--store kubernetes`. Coordinators find its service account in a mount namespace."""

import base64
import contextlib
import ctypes
import gzip
import json
import os
import pathlib
import ssl
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from typing import Any
from unittest import SkipTest, mock

from . import ROOT
from .outbound import issue

CLONE_NEWNS = 0x20000
SERVICE_ACCOUNT = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")
COLLECTIONS = {
    "ConfigMap": "/api/v1/namespaces/weir/configmaps",
    "Lease": "/apis/coordination.k8s.io/v1/namespaces/weir/leases",
    "Secret": "/api/v1/namespaces/weir/secrets",
}
# As the chart creates it. The first leader adds the key.
ENCRYPTION_KEY_SECRET = {
    "apiVersion": "v1",
    "kind": "Secret",
    "metadata": {"name": "weir-weir-encryption-key", "labels": {"owner": "helm"}},
}


def decompressed(value: bytes) -> bytes:
    return decompressed(gzip.decompress(value)) if value.startswith(b"\x1f\x8b") else value


class KubernetesAPI:
    def __init__(self, port: int, authority: pathlib.Path) -> None:
        self.url = f"https://127.0.0.1:{port}"
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=authority))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)

    def call(self, path: str, body: object = None, method: str | None = None) -> Any:
        """The default method is POST with a body, and GET without."""
        data = None if body is None else json.dumps(body).encode()
        with self.opener.open(urllib.request.Request(self.url + path, data, method=method)) as response:
            return json.load(response)

    def create(self, item: dict[str, Any]) -> None:
        self.call(COLLECTIONS[item["kind"]], item)

    def objects(self, *kinds: str) -> list[dict[str, Any]]:
        return [item for item in self.call("/objects") if item["kind"] in kinds]

    def reveals(self, secret: str) -> bool:
        """Whether a ConfigMap contains this text."""
        values = (base64.b64decode(item["binaryData"]["value.gz"]) for item in self.objects("ConfigMap"))
        return any(secret.encode() in decompressed(value) for value in values)


def mount_service_account(authority: pathlib.Path) -> None:
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        raise SkipTest("no permission to create a mount namespace")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "none", "/var/run"], check=True)
    SERVICE_ACCOUNT.mkdir(parents=True)
    for name, text in {"token": "token", "namespace": "weir", "ca.crt": authority.read_text()}.items():
        (SERVICE_ACCOUNT / name).write_text(text)


@contextlib.contextmanager
def fake_kubernetes(directory: pathlib.Path) -> Iterator[KubernetesAPI]:
    """The programs that are started in this context use the mock."""
    authority, key = issue(directory, "api")
    mount_service_account(authority)
    command = [
        sys.executable,
        str(ROOT / "Tests/Cluster/ClusterStoreTests/fake_kubernetes.py"),
        str(authority),
        str(key),
    ]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout
        port = int(process.stdout.readline())
        with mock.patch.dict(os.environ, KUBERNETES_SERVICE_HOST="127.0.0.1", KUBERNETES_SERVICE_PORT=str(port)):
            yield KubernetesAPI(port, authority)
