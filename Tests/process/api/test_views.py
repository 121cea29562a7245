"""Saved views are validated and bounded, and survive restarts and failovers."""

import json

from security.accounts import leader_and_follower
from weirtest import equal, serving, wait_equal
from weirtest.clusters import clustered
from weirtest.scripts import LOOPBACK


def save(server, name, **members):
    return server.ask(
        f"/view/{name}/json", "PUT", body=json.dumps({"page": "flows", "query": "keys=source"} | members)
    ).status


def names(server):
    return [view["name"] for view in server.json("/views/json")["views"]]


def test_restart(directory):
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        equal("saved", [save(server, name) for name in ("Rack%207%2F%C3%A4", "old")], [204, 204])
        equal("deleted once", [server.ask("/view/old/json", "DELETE").status for _ in range(2)], [204, 404])
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        equal(
            "after a restart",
            (names(server), server.json("/view/Rack%207%2F%C3%A4/json")["query"]),
            (["Rack 7/ä"], "keys=source"),
        )


def test_limits():
    with serving(*LOOPBACK) as server:
        invalid = [{"page": "../x"}, {"page": ""}, {"page": 1}, {"query": "x" * 4097}, {"qery": ""}]
        equal(
            "invalid views",
            {save(server, "a", **members) for members in invalid}
            | {save(server, name) for name in ("a%0A", "%20", "a" * 101)},
            {400},
        )
        equal("their number", [save(server, number) for number in [*range(201), 0]], [204] * 200 + [409, 204])


def test_failover():
    with clustered(workers=1, coordinators=2) as cluster:
        leader, follower = leader_and_follower(cluster, {})
        equal("through a follower", (save(follower, "shared"), names(follower)), (204, ["shared"]))
        leader.kill()
        wait_equal("the new leader has it", lambda: names(follower), ["shared"], 30)
