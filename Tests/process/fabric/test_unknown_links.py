"""A path through three bridges is `ok` only when the links between them are known."""

import json

from weirtest import check, equal
from weirtest.scenarios.unknown_links import PATH, bridges
from weirtest.switches import replayed


def hops(path):
    return [(hop["hop"], hop["node"]) for hop in path["hops"]]


def test_bridges_in_series(directory):
    order = [(1, "first"), (2, "core"), (3, "last")]
    with replayed(bridges(directory)) as server:
        verdict = server.json(f"/fabric/verdict/json?{PATH}")
        equal("without links", (verdict["status"], hops(verdict["forward"])), ("unknown", order))
        check("it says how to supply them", "/topology/json" in verdict["summary"], verdict["summary"])
        equal("the path alone", hops(server.json(f"/fabric/path/json?{PATH}")), order)
        links = {
            node: {"node1": node, "port1": port, "node2": "core", "port2": port}
            for node, port in [("first", "swp5"), ("last", "swp6")]
        }
        server.ask("/topology/json", "PUT", body=json.dumps({"links": links}))
        verdict = server.json(f"/fabric/verdict/json?{PATH}")
        equal("with links", (verdict["status"], hops(verdict["forward"])), ("ok", order))
