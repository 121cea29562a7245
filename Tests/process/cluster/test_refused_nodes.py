"""Nodes that a cluster refuses: they are reported, and they take no datagrams from the nodes that it admits."""

import pytest
from weirtest import streams
from weirtest.clusters import *
from weirtest.diagnostics import doctor, told

SECRET, OTHER_SECRET = "0123456789abcdef-first", "0123456789abcdef-second"
AGENTS = 100


def secret_file(path, secret):
    path.write_text(secret)
    return ["--cluster-secret-file", path]


def exclusive_port(port):
    return ["--sflow-address", "127.0.0.1", "--sflow-port", port]


def shared_port(port):
    return [*exclusive_port(port), "--sflow-port-shared"]


def logs(node, text):
    wait_until(f"the node logs '{text}'", lambda: any(text in line for line in node.errors), 30)


def socket_count(port):
    sockets = pathlib.Path("/proc/net/udp").read_text().splitlines()[1:]
    return sum(line.split()[1] == f"0100007F:{port:04X}" for line in sockets)


def all_agents_arrive(coordinator, port, network):
    """Each agent has a socket of its own, because the kernel distributes by source port."""
    for number in range(1, AGENTS + 1):
        sample = counters_sample(1, 0, 1, generic_interface(1))
        send_udp(port, [datagram(f"{network}.{number}", 1, sample)])

    def arrived():
        return coordinator.ask("/agents/json").text.count(f'"{network}.')

    wait_equal("no datagram is lost", arrived, AGENTS, 20)


def test_a_node_that_never_joins_leaves_a_shared_port_alone(directory):
    port = free_port()
    with clustered(workers=1, options=["--shards", 8], node_options=secret_file(directory / "own", SECRET)) as cluster:
        cluster.add_ingest("admitted", *shared_port(port))
        wrong = secret_file(directory / "wrong", OTHER_SECRET)
        with running("ingest", *cluster.addresses, *wrong, *shared_port(port)) as refused:
            logs(refused, "the cluster secret is wrong")
            equal("only the admitted node listens", socket_count(port), 1)
            all_agents_arrive(cluster.front, port, "10.0.0")


@pytest.mark.parametrize("is_shared", [False, True])
def test_a_refused_node_closes_its_port_until_it_joins_again(directory, is_shared):
    port, secret = free_port(), secret_file(directory / "cluster", SECRET)
    with clustered(workers=1, options=["--shards", 8], node_options=secret) as cluster:
        own = directory / "own"
        with contextlib.ExitStack() as ends:
            options = shared_port(port) if is_shared else exclusive_port(port)
            node = Node("ingest", *cluster.addresses, *secret_file(own, SECRET), *options)
            ends.callback(node.kill)
            wait_equal("it is ready", lambda: node.probe("/readyz"), 200)
            stream = 'sflow_cluster_streams{stream="/weir/envelopes"} 1'
            wait_until("it reaches the worker", lambda: stream in request(node.cluster, "/prometheus/cluster/txt").text)

            secret_file(directory / "cluster", OTHER_SECRET)
            former = cluster.front
            former.kill()
            cluster.add_coordinator(former.name, "--cluster-port", former.cluster)
            logs(node, "the cluster secret is wrong")
            cluster.wait_map(1)
            if not is_shared:
                all_agents_arrive(cluster.front, port, "10.0.0")
                cluster.workers[0].kill()
            logs(node, "Closed the sFlow port")
            wait_equal("the port is free", lambda: socket_count(port), 0)
            equal("it is not ready", node.probe("/readyz"), 503)

            if not is_shared:
                cluster.add_worker("worker-1")
            secret_file(own, OTHER_SECRET)
            wait_equal("it is ready again", lambda: node.probe("/readyz"), 200, 30)
            wait_until("it has the new map", lambda: has_current_map(cluster, node), 30)
            all_agents_arrive(cluster.front, port, "10.0.1")
            equal("the kernel has dropped nothing", member(cluster, node)["load"]["dropped"], 0)


def member(cluster, node):
    return next((one for one in cluster.front.status()["members"] if one["name"] == node.name), {})


def has_current_map(cluster, node):
    return cluster.wait_map(1)["epoch"] == member(cluster, node).get("epoch")


def test_a_port_in_use_is_reported_without_a_coordinator():
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as other:
        other.bind(("127.0.0.1", 0))
        options = ["--sflow-address", "127.0.0.1", "--sflow-port", other.getsockname()[1]]
        with running("ingest", "--coordinator", f"127.0.0.1:{free_port()}", *options) as node:
            logs(node, "is already in use")
            equal("it ends", node.wait_exit(20), 1)


@pytest.mark.budget(10)
def test_another_protocol_is_reported(directory):
    with clustered(workers=1, options=["--shards", 8], node_options=secret_file(directory / "own", SECRET)) as cluster:
        front = cluster.front

        def persistent_refusals():
            # Without TLS, like a 0.7 node.
            assert streams.post(front.cluster, "/weir/member", ["weir-protocol: 8, 9"]).status == 400
            return [(node["name"], node["reason"]) for node in front.status()["refusedNodes"] if node["persistent"]]

        wait_equal("it is listed", persistent_refusals, [("127.0.0.1", "other_protocol")], 40)
        told("weir doctor", doctor(front.http), 1, "127.0.0.1 has been refused", "protocol 10, and the other 9")


def test_strangers_displace_no_authenticated_refusal(directory):
    with clustered(workers=0, node_options=secret_file(directory / "own", SECRET)) as cluster:
        front = cluster.front
        for_another_node = [streams.PROTOCOL, streams.NEWCOMER, "weir-target: 1"]
        equal(
            "a node is refused",
            streams.post(front.cluster, "/weir/member", for_another_node, secret=SECRET).status,
            409,
        )
        for number in range(2, 42):
            stray = streams.post(front.cluster, "/weir/member", ["weir-protocol: 9"], source=f"127.0.0.{number}")
            equal("so is a stranger", stray.status, 400)
        listed = front.status()["refusedNodes"]
        equal("the node comes first", [node["reason"] for node in listed], ["other_node"] + ["other_protocol"] * 32)
        equal("none raises an alert", [node for node in listed if node["persistent"]], [])
