"""The cluster secret that coordinators generate in a Kubernetes Secret, with a mock of the API server."""

import base64
import concurrent.futures
import socket

import pytest
from weirtest import check, equal, running, wait_equal, wait_until
from weirtest.clusters import clustered, free_port
from weirtest.kubernetes import fake_kubernetes

from security.accounts import command
from security.cluster_secrets import NO_HANDSHAKE, OTHER, SECRET, has_complete_results, open_stream, written

SECRETS = "/api/v1/namespaces/weir/secrets"
EMPTY = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "weir-cluster", "labels": {"owner": "helm"}}}


@pytest.fixture
def api(directory):
    with fake_kubernetes(directory) as api:
        yield api


def options(file):
    return ["--cluster-secret-kubernetes", "weir-cluster", "--cluster-secret-file", file]


def with_value(text):
    return EMPTY | {"data": {"secret": base64.b64encode(text.encode()).decode()}}


def stored(api):
    return base64.b64decode(api.call(f"{SECRETS}/weir-cluster").get("data", {}).get("secret", "")).decode()


def replace(api, secret):
    api.call(f"{SECRETS}/weir-cluster", secret, "PUT")


def is_listening(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def test_coordinators_agree_on_a_secret(api, directory):
    api.call(SECRETS, EMPTY)
    with clustered(workers=0, coordinators=0, options=["--shards", "16"]) as cluster:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: cluster.add_coordinator(name, *options(directory / name / "secret")), "ab"))
        secret = stored(api)
        equal("256 bits", len(base64.b64decode(secret)), 32)
        equal("the labels remain", api.call(f"{SECRETS}/weir-cluster")["metadata"]["labels"], {"owner": "helm"})
        equal("the copy is private", (directory / "a/secret").stat().st_mode & 0o077, 0)
        equal("both require it", [open_stream(node, "/weir/member") for node in cluster.coordinators], ["401", "401"])
        cluster.node_options = ["--cluster-secret-file", written(directory / "mounted", secret)]
        cluster.add_worker("worker")
        cluster.add_ingest("ingest", "--demo")
        wait_until("the cluster works", lambda: has_complete_results(cluster), 60)
        check("no log shows it", secret not in cluster.log())


def test_changes_of_the_secret(api, directory):
    file = directory / "secret"
    api.call(SECRETS, with_value(SECRET))
    with clustered(workers=0, options=options(file)) as cluster:
        node = cluster.front
        equal("an existing value is used", (stored(api), file.read_text()), (SECRET, SECRET))
        replace(api, EMPTY)
        wait_equal("an emptied Secret is restored", lambda: stored(api), SECRET, 30)
        replace(api, with_value("short"))
        wait_until("an invalid value is reported", lambda: "invalid cluster secret" in cluster.log(), 30)
        equal("and not used", file.read_text(), SECRET)
        replace(api, with_value(OTHER))
        wait_until(
            "a new value is accepted", lambda: open_stream(node, "/weir/member", OTHER) not in ("401", NO_HANDSHAKE), 30
        )
        equal("and revokes the old one", open_stream(node, "/weir/member", SECRET), NO_HANDSHAKE)

    api.call("/control", {"failing": ["secrets"]})
    with clustered(workers=0, options=options(file)) as cluster:
        equal("a restart without the API server uses the copy", open_stream(cluster.front, "/weir/member"), "401")


def test_no_port_is_opened_without_the_secret(api, directory):
    port = free_port()
    arguments = ["coordinator", "--store", f"file:{directory}/store", "--http-port", 0, "--cluster-port", port]
    arguments += options(directory / "secret")
    equal("--check does not need the Secret", command(*arguments, "--check").returncode, 0)
    with running(*arguments) as program:
        wait_until("the coordinator gives up", lambda: is_listening(port) or not program.is_running, 60)
        assert not is_listening(port)
        equal("its exit status", program.wait_exit(30), 1)
        check("it names the cause", "Kubernetes Secret weir-cluster" in " ".join(program.errors), program.errors)

    # The first request fails, as when the role is applied after the pod.
    api.call(SECRETS, EMPTY)
    api.call("/control", {"forbidden": ["secrets"]})
    with running(*arguments[:-1], directory / "late/secret") as program:
        wait_until("the coordinator has started", (directory / "late").exists, 30)
        api.call("/control", {"forbidden": []})
        program.wait_line("ready ", 30)
        equal("a late permission needs no restart", (directory / "late/secret").read_text(), stored(api))
