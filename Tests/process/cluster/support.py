"""Finds a cluster's members and leader, and stores definitions through them."""

import json

from weirtest import wait_equal, wait_until

RULE = {"match": {"destination": "192.0.2.1/32"}, "then": {"traffic-rate": "0"}}
TOKEN = "0123456789abcdef0123456789abcdef"


def member(front, name):
    return next((member for member in front.status()["members"] if member["name"] == name), None)


def put(node, path, body):
    headers = {"Authorization": f"Bearer {TOKEN}"} if path.startswith("bgp/") else {}
    return node.ask(f"/{path}/json", "PUT", headers, json.dumps(body))


def define(node, path, body):
    """Repeats the request during an election."""
    wait_equal(f"{path} is stored", lambda: put(node, path, body).status, 204, 30)


def leader(cluster):
    return wait_until(
        "a coordinator leads", lambda: next((n for n in cluster.coordinators if n.is_running and n.leads), None), 30
    )
