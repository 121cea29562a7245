"""The cluster secret: required beyond loopback, and rotated."""

import ctypes
import os
import socket

import pytest
from weirtest import check, equal, running, streams, wait_until
from weirtest.clusters import Node, clustered, free_port
from weirtest.links import Link

from security.accounts import command
from security.cluster_secrets import NO_HANDSHAKE, OTHER, SECRET, has_complete_results, logs, open_stream, written

NOBODY = 65534


def test_secret_is_required_and_can_be_rotated(directory):
    file = written(directory / "secret", SECRET)
    with clustered(workers=1, coordinators=2, node_options=["--cluster-secret-file", file]) as cluster:
        cluster.add_ingest("ingest-1", "--demo")
        wait_until("the cluster works", lambda: has_complete_results(cluster), 30)
        leader = next(node for node in cluster.coordinators if node.leads)
        paths = [
            (node, f"/weir/{name}")
            for node in cluster.coordinators
            for name in ["forward", "member", "events", "routes", "time"]
        ]
        paths += [(cluster.workers[0], f"/weir/{name}") for name in ["envelopes", "ask", "shards"]]
        equal("no stream opens without it", {open_stream(*stream) for stream in paths}, {"401"})
        equal("or with another", {open_stream(node, "/weir/time", OTHER) for node in cluster.nodes()}, {NO_HANDSHAKE})
        for path in ["/healthz", "/prometheus/cluster/txt"]:
            equal(f"{path} needs no TLS", {node.probe(path) for node in cluster.nodes()}, {200})
        wrong = ["--cluster-secret-file", written(directory / "wrong", OTHER)]
        for options, cause in [([], "the cluster secret is missing"), (wrong, "the cluster secret is wrong")]:
            with running("worker", *cluster.addresses, *options) as stranger:
                logs(stranger, cause, "--cluster-secret-file")
                logs(cluster.coordinators[0], "Rejected a connection", cause)
        for lines, statuses in [
            ([SECRET, OTHER], ["200", "200"]),
            ([OTHER, SECRET], ["200", "200"]),
            ([OTHER], [NO_HANDSHAKE, "200"]),
        ]:
            written(file, *lines)
            equal(
                f"secrets {lines}", [open_stream(leader, "/weir/time", secret) for secret in [SECRET, OTHER]], statuses
            )
            wait_until("results stay complete", lambda: has_complete_results(cluster))
        cluster.add_worker("worker-2")
        cluster.wait_map(2)
        check("no log shows it", SECRET not in cluster.log() and OTHER not in cluster.log())


def test_without_a_secret_nodes_listen_on_loopback(directory):
    def is_reachable(node):
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.2", node.cluster)) == 0

    secret = ["--cluster-secret-file", written(directory / "secret", SECRET)]
    for options, protection in [([], "loopback"), (secret, "secret")]:
        with clustered(workers=1, options=["--shards", "16"], node_options=options) as cluster:
            cluster.add_ingest("ingest-1", "--sflow-port", "0")
            equal("at another address", [is_reachable(node) for node in cluster.nodes()], [bool(options)] * 3)
            equal("the protection", cluster.front.json("/cluster/security/json"), {"clusterPort": protection})


def test_coordinators_without_options_find_each_other(directory):
    options = ["--store", f"file:{directory}/store", "--http-port", 0, "--cluster-port", 0, "--shards", 16]
    with clustered(workers=0, coordinators=0) as cluster:
        cluster.workers += [Node("coordinator", *options)]
        logs(cluster.workers[0], "Elected leader")
        cluster.workers += [follower := Node("coordinator", *options)]
        logs(cluster.add_worker("worker", addresses=["--coordinator", f"localhost:{follower.cluster}"]), "Joined")


@pytest.mark.parametrize(
    "arguments",
    [
        ["coordinator", "--cluster-hostname", "all"],
        ["coordinator", "--cluster-hostname", "0.0.0.0"],
        ["coordinator", "--cluster-address", "192.0.2.1"],
        ["worker", "--coordinator", "192.0.2.1:7343"],
    ],
    ids=" ".join,
)
def test_other_addresses_need_a_secret(directory, arguments):
    if arguments[0] == "coordinator":
        arguments = [*arguments, "--store", f"file:{directory}/store"]
    done = command(*arguments, "--check")
    check("it says what to do", done.returncode == 1 and "--cluster-secret-file" in done.stderr, done)
    secret = ["--cluster-secret-file", written(directory / "secret", SECRET)]
    equal("with a secret", command(*arguments, *secret, "--check").returncode, 0)


def test_a_node_does_not_start_beyond_loopback_without_a_secret():
    done = command("worker", "--coordinator", f"127.0.0.1:{free_port()}", "--cluster-hostname", "all")
    check("it says what to do", done.returncode == 1 and "--cluster-secret-file" in done.stderr, done)


class OtherUsersLink(Link):
    def _accept(self):
        # The owner of a socket is the file system user of the thread that creates it.
        ctypes.CDLL(None).setfsuid(NOBODY)
        super()._accept()


def test_without_a_secret_other_users_are_refused():
    if os.geteuid() != 0:
        pytest.skip("only root can act as another user")
    with clustered(workers=0) as cluster:
        wait_until("it leads", lambda: cluster.front.leads)
        client = OtherUsersLink(cluster.front.cluster)
        equal("as a client", streams.post(client.port, "/weir/time", [streams.PROTOCOL, streams.NEWCOMER]).status, 401)
        logs(cluster.front, "Rejected a connection", "one Unix user")

        server = OtherUsersLink(Link(cluster.front.cluster).port)
        worker = cluster.add_worker("careful", addresses=["--coordinator", f"127.0.0.1:{server.port}"])
        logs(worker, "Failed to join", "identity:", "one Unix user")
        equal("as a server", cluster.front.status()["members"], [])
