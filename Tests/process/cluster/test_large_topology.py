"""A topology of 250,000 links with long names, in the form that adoption gives it."""

import json

import pytest
from weirtest import equal, wait_equal, wait_until
from weirtest.clusters import clustered

TIMEOUT = 180


def put(node, path, body):
    response = node.ask(path, "PUT", body=json.dumps(body, separators=(",", ":")), timeout=TIMEOUT)
    return response.status, response.text


def topology(link_count):
    nodes, links = {}, {}
    for number in range(link_count):
        pod, leaf, spine = number // 1600, number // 32 % 50, number % 32
        ends = [(f"dc1-pod{pod}-leaf{leaf}.example.com", spine), (f"dc1-pod{pod}-spine{spine}.example.com", leaf)]
        link = {}
        for side, (node, index) in enumerate(ends, 1):
            port = f"Ethernet{index}/1"
            link |= {f"node{side}": node, f"port{side}": port}
            entry = nodes.setdefault(node, {"agent": f"10.0.{len(nodes) // 256}.{len(nodes) % 256}", "ports": {}})
            entry["ports"][port] = {"ifindex": str(index + 1), "followsName": True}
        links["{node1}:{port1}-{node2}:{port2}".format(**link)] = link
    return {"nodes": nodes, "links": links}


@pytest.mark.timeout(900)
@pytest.mark.budget(40)
def test_topology_survives_other_changes_and_failover():
    document = topology(250_000)
    # Together with the topology, it has more values than one request may have.
    values = {"label": [str(number) for number in range(900_000)]}
    document["inventory"] = [0] * 1_500_000

    with clustered(workers=1, coordinators=2) as cluster:
        leader, follower = sorted(cluster.coordinators, key=lambda node: not node.leads)
        equal("the follower forwards it", put(follower, "/topology/json", document), (204, ""))
        equal("a map is added", put(leader, "/map/m/json", values), (204, ""))
        leader.kill()
        wait_until("the follower leads", lambda: follower.leads, TIMEOUT)
        wait_equal("a flow is added", lambda: put(follower, "/flow/f/json", {"value": "bytes"}), (204, ""), TIMEOUT)
        is_complete = follower.ask("/topology/json", timeout=TIMEOUT).json == document | {"version": 1}
        assert is_complete
        assert "Failed to apply definitions" not in cluster.log()
