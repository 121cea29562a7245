"""What scripts written for sFlow-RT do with routers, by the paths that they know: routes and rules for one neighbour,
which are gone with its session, and what they ask of it."""

import json

import pytest
from weirtest import *
from weirtest.routers import WEIR_AS, GoBGP

pytestmark = pytest.mark.timeout(200)

SERVER = [
    "--http-hostname",
    "127.0.0.1",
    "--bgp-start",
    "--bgp-address",
    "127.0.0.1",
    "--bgp-port",
    "0",
    "--sflow-port",
    "0",
]
ROUTER = "127.0.0.2"
ROUTE = {"nexthop": "198.51.100.66", "communities": "65000:666", "localpref": "200"}
RULE = {
    "match": {"destination": "203.0.113.7", "version": "4", "protocol": "=17", "source-port": "=123"},
    "then": {"traffic-rate": "0"},
}


def expect(server, method, path, status, body=None):
    answer = server.ask(path, method, body="" if body is None else json.dumps(body))
    equal(f"{method} {path}: {answer.text[:200]}", answer.status, status)
    return answer


def neighbours(server):
    """As `bgpAddNeighbor` does; a neighbour that the operator has defined stays."""
    script = {"address": ROUTER, "localAs": str(WEIR_AS), "id": "10.0.0.1", "families": ["ipv4", "ipv6", "flowspec"]}
    expect(server, "PUT", "/bgp/neighbor/edge9/json", 204, {"address": "127.0.0.9", "as": WEIR_AS})
    expect(server, "PUT", "/bgp/neighbor/127.0.0.9/json", 400, {**script, "address": "127.0.0.9"})
    expect(server, "PUT", "/bgp/neighbor/127.0.0.9/json?keep=true", 204, {**script, "address": "127.0.0.9"})
    expect(server, "PUT", f"/bgp/neighbor/{ROUTER}/json?keep=true", 204, script)
    equal("neighbours", list(server.json("/bgp/neighbor/json")), [ROUTER, "edge9"])
    equal("a neighbour by its address", server.json("/bgp/neighbor/127.0.0.9/json")["as"], WEIR_AS)


def routes(server, router):
    place = f"/bgp/routepusher/{ROUTER}"
    expect(server, "PUT", f"{place}/203.0.113.7/32/json", 204, ROUTE)
    expect(server, "PUT", f"{place}/2001:db8::/32/json", 204, {"nexthop": "100::1"})
    wait_until("GoBGP knows both", lambda: router.knows() == {"203.0.113.7/32", "2001:db8::/32"})
    attributes = router.routes()["203.0.113.7/32"]
    equal(
        "as the script says",
        (attributes[3]["nexthop"], attributes[5]["value"], attributes[8]["communities"]),
        ("198.51.100.66", 200, [65000 << 16 | 666]),
    )
    equal("what was pushed", sorted(server.json(f"{place}/json")), ["2001:DB8::/32", "203.0.113.7"])
    equal("one of them", server.json(f"{place}/203.0.113.7/32/json")["state"], {ROUTER: "sent"})
    expect(server, "DELETE", f"{place}/203.0.113.7/32/json", 204)
    expect(server, "DELETE", f"{place}/203.0.113.7/32/json", 404)
    wait_until("GoBGP has forgotten it", lambda: router.knows() == {"2001:db8::/32"})
    expect(server, "PUT", f"{place}/203.0.113.7/33/json", 400, ROUTE)
    expect(server, "PUT", f"{place}/203.0.113.7/32/json", 400, {"communities": "65000:666"})


def rules(server, router):
    place = f"/bgp/flowspec/{ROUTER}/json"
    expect(server, "PUT", place, 204, RULE)
    expect(server, "PUT", place, 204, {**RULE, "then": {"traffic-rate": "9600"}})
    expect(server, "PUT", place, 204, {"match": {"destination": "203.0.113.8"}, "then": {"communities": "128:6:0"}})
    shown = wait_until("GoBGP knows two rules", lambda: found if len(found := router.routes("flowspec")) == 2 else None)
    rates = {rule: entry[16]["value"][0]["rate"] for rule, entry in shown.items()}
    equal("the later rule replaces the earlier", sorted(rates.values()), [0, 9600])
    equal("what was pushed", len(server.json(place)), 2)
    expect(server, "DELETE", place, 204, {"match": RULE["match"]})
    equal("what is left", [rule["match"]["destination"] for rule in server.json(place)], ["203.0.113.8"])
    refused = expect(
        server, "PUT", place, 403, {"match": {"destination": "2001:db8::7"}, "then": {"traffic-rate": "0"}}
    )
    check("a rule that the router does not take", "has not negotiated flowspec6" in refused.text, refused.text)
    equal("is not kept", len(server.json("/bgp/flow/json")), 1)


def many_at_once(server, router):
    rules = {
        f"many{number}": {"match": {"destination": f"198.51.100.{number}"}, "then": {"traffic-rate": "0"}}
        for number in range(100)
    }
    wrong = {**rules, "wrong": {"match": {}, "then": {"traffic-rate": "0"}}}
    check("one that is wrong is named", "wrong" in expect(server, "PUT", "/bgp/flow/json", 400, wrong).text)
    equal("and nothing is changed", len(server.json("/bgp/flow/json")), 1)
    expect(server, "PUT", "/bgp/flow/json", 204, rules)
    wait_until("GoBGP knows a hundred more", lambda: len(router.routes("flowspec")) == 101)


def test_scripts():
    if not GoBGP.is_there():
        return skip("scripts", "gobgpd is not there")
    with serving(*SERVER) as server, temporary_directory() as directory:
        expect(server, "PUT", f"/bgp/routepusher/{ROUTER}/203.0.113.7/32/json", 404, ROUTE)
        neighbours(server)
        equal(
            "without a session nothing is pushed",
            "no established session"
            in expect(server, "PUT", "/bgp/routepusher/edge9/203.0.113.7/32/json", 403, ROUTE).text,
            True,
        )
        equal("nor kept", server.json("/bgp/route/json"), {})
        router = GoBGP(directory, int(server.ready["bgp"]))
        try:
            state = lambda: server.json(f"/bgp/topprefixes/{ROUTER}/json?maxPrefixes=0")["state"]
            wait_equal("there is a session", state, "established", 60)
            routes(server, router)
            rules(server, router)
            many_at_once(server, router)
        finally:
            router.stop()
        wait_until(
            "what scripts have pushed goes with the session",
            lambda: not server.json("/bgp/route/json") and len(server.json("/bgp/flow/json")) == 100,
            60,
        )
        equal(
            "nothing is listed",
            (server.json(f"/bgp/routepusher/{ROUTER}/json"), server.json(f"/bgp/flowspec/{ROUTER}/json")),
            ([], []),
        )
        expect(server, "PUT", "/bgp/nexthops/json", 204, {"198.51.100.1": "02:00:00:00:00:AA"})
        equal("next hops", server.json("/bgp/nexthops/json"), {"198.51.100.1": "0200000000AA"})
