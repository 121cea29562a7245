"""BGP with real routers: what GoBGP, FRR, BIRD and ExaBGP show of routes and rules is what one request has put, inside
the AS and outside, whoever connects. Passwords, hops, wrong AS numbers, times to live, and who may change anything."""

import json
import pathlib

import pytest
from security.accounts import STRANGER
from weirtest import *
from weirtest.routers import BIRD, FRR, WEIR_AS, ExaBGP, GoBGP, GoBGP6

pytestmark = pytest.mark.timeout(280)

ROUTE = {
    "prefix": "203.0.113.7",
    "nexthop": "198.51.100.66",
    "communities": "blackhole-65000:1",
    "localpref": 200,
    "med": 5,
    "aspath": "64999",
}
ROUTE6 = {"prefix": "2001:db8:7::/48", "nexthop": "100::1", "communities": "65000:666", "largecommunities": "65000:1:2"}
RULE = {
    "match": {"destination": "203.0.113.7", "protocol": "=17", "source-port": "=123"},
    "then": {"traffic-rate": "0"},
}
RULE6 = {
    "match": {"destination": "2001:db8:7::/48", "protocol": "=6", "tcp-flags": "=S"},
    "then": {"traffic-rate": "9600"},
}
ALL = {
    "/bgp/route/victim/json": ROUTE,
    "/bgp/route/victim6/json": ROUTE6,
    "/bgp/flow/ntp/json": RULE,
    "/bgp/flow/syn6/json": RULE6,
}

# Every component with every way to compare, and how GoBGP, FRR, BIRD and ExaBGP write it.
COMPONENTS = [
    (
        "source",
        "198.51.100.0/24",
        "source: 198.51.100.0/24]",
        "Source Address 198.51.100.0/24",
        "src 198.51.100.0/24",
        "source-ipv4 198.51.100.0/24",
    ),
    ("protocol", "=1|=6", "protocol: ==icmp ==tcp]", "IP Protocol = 1 , = 6", "proto 1,6", "protocol [ =icmp =tcp ]"),
    (
        "port",
        ">=1024&<2048",
        "port: >=1024&<2048]",
        "Port >= 1024 , < 2048",
        "port >= 1024 && < 2048",
        "port [ >=1024&<2048 ]",
    ),
    (
        "destination-port",
        "!=53",
        "destination-port: <=52 >=54]",
        "Destination Port <= 52 , >= 54",
        "dport <= 52,>= 54",
        "destination-port [ <=52 >=54 ]",
    ),
    (
        "source-port",
        "<=1023,=8080",
        "source-port: <=1023 ==8080]",
        "Source Port <= 1023 , = 8080",
        "sport <= 1023,8080",
        "source-port [ <=1023 =8080 ]",
    ),
    ("icmp-type", "=8", "icmp-type: ==8]", "ICMP Type = 8", "icmp type 8", "icmp-type =echo-request"),
    ("icmp-code", "=0", "icmp-code: ==0]", "ICMP Code = 0", "icmp code 0", "icmp-code =0"),
    ("tcp-flags", "=SA", "tcp-flags: =SA]", "TCP Flags = 18", "tcp flags 0x12/0x12", "tcp-flags =syn+ack"),
    ("length", ">1400", "packet-length: >1400]", "Packet Length > 1400", "length > 1400", "packet-length >1400"),
    ("dscp", "=46", "dscp: ==46]", "DSCP field = 46", "dscp 46", "dscp =46"),
    (
        "fragment",
        "=I",
        "fragment: =is-fragment]",
        "Packet Fragment = 2",
        "fragment is_fragment",
        "fragment =is-fragment",
    ),
]
# What is different in IPv6, of which FRR takes no rules.
COMPONENTS6 = [
    (
        "source",
        "2001:db8:1::/48",
        "source: 2001:db8:1::/48/0]",
        None,
        "src 2001:db8:1::/48",
        "source-ipv6 2001:db8:1::/48/0",
    ),
    ("protocol", "=58|=6", "protocol: ==58 ==tcp]", None, "next header 58,6", "next-header ["),
    ("dscp", "=46", "dscp: ==46]", None, "dscp 46", "traffic-class =46"),
]
# Every action. ExaBGP 4.2 ends at a redirection with a four-octet AS number.
ACTIONS = [
    ("traffic-rate", "9600", '"rate": 9600', "FS:rate 9600", "(generic, 0x80060000, 0x46160000)", "rate-limit:9600"),
    ("traffic-marking", "af11", '"subtype": 9, "value": 10', "FS:marking 10", "(generic, 0x80090000, 0xa)", "mark 10"),
    (
        "traffic-action",
        "sample",
        '"terminal": false, "sample": true',
        "FS:action eval stops",
        "(generic, 0x80070000, 0x2)",
        "action sample",
    ),
    (
        "redirect-as",
        "65000:100",
        '"subtype": 8, "value": "65000:100"',
        "VRF RT:65000:100",
        "(generic, 0x8008fde8, 0x64)",
        "redirect:65000:100",
    ),
    (
        "redirect-as4",
        "4200000000:100",
        '"value": "64086.59904:100"',
        "VRF RT:4200000000:",
        "(generic, 0x8208fa56, 0xea000064)",
        None,
    ),
    (
        "redirect-ip",
        "198.51.100.1:100",
        '"value": "198.51.100.1:100"',
        "VRF RT:198.51.100.1",
        "(generic, 0x8108c633, 0x64010064)",
        str(0x8108C63364010064),
    ),
    (
        "redirect-nexthop",
        "198.51.100.1",
        '"type": 8, "subtype": 0',
        "NLRI NH 198.51.100.1",
        "(generic, 0x8000000, 0x0)",
        "next-hop 198.51.100.1",
    ),
    (
        "redirect-action-ip",
        "198.51.100.1",
        '"subtype": 12, "value": "198.51.100.1:0"',
        "NH:198.51.100.1:0",
        "0x10c, 198.51.100.1, 0)",
        "redirect-to-nexthop-ietf 198.51.100.1",
    ),
    ("communities", "65000:1", '"communities": [4259840001]', "Destination", "BGP.community: (65000,1)", "[65000, 1]"),
]
ACTIONS6 = [
    (
        "redirect-nexthop",
        "2001:db8::1",
        '"type": 8, "subtype": 0',
        None,
        "(generic, 0x8000000, 0x0)",
        "next-hop 2001:db8::1",
    ),
    (
        "redirect-action-ip",
        "2001:db8::1",
        '"subtype": 12, "value": "2001:db8::1:0"',
        None,
        "00 0c 20 01 0d b8",
        "redirect-to-nexthop-ietf 2001:db8::1",
    ),
]


def put(server, path, body, expected=204, **headers):
    answer = server.ask(path, "PUT", headers, json.dumps(body))
    if answer.status != expected:
        raise AssertionError(f"PUT {path}: {answer.status} {answer.text[:500]}")
    return answer


def delete(server, path):
    if (status := server.ask(path, "DELETE").status) != 204:
        raise AssertionError(f"DELETE {path}: {status}")


def speaking(*arguments, **options):
    return serving(
        "--http-hostname",
        "127.0.0.1",
        "--bgp-start",
        "--bgp-address",
        "127.0.0.1",
        "--bgp-port",
        "0",
        "--sflow-port",
        "0",
        *arguments,
        **options,
    )


def session(server, name):
    return server.json(f"/bgp/neighbor/{name}/json")["state"]


def wait_up(server, router):
    try:
        wait_until(f"{router.name} has a session", lambda: session(server, router.name)["session"] == "established", 60)
    except Late as late:
        raise Late(f"{late}: {session(server, router.name)} {router.log()} {server.errors}") from None


@contextlib.contextmanager
def network(server, *kinds, connect=True, define=None, systems=None, **options):
    """Those of the routers that are there, each with a session; by kind. `systems` has their AS numbers where they are
    not the usual ones."""
    with temporary_directory() as directory, contextlib.ExitStack() as stack:
        routers = {}
        for kind in kinds:
            if not kind.is_there():
                skip(kind.name, f"{kind.program} is not there")
                continue
            routers[kind] = kind(
                directory, int(server.ready["bgp"]) if connect else None, system=(systems or {}).get(kind), **options
            )
            stack.callback(routers[kind].stop)
            put(server, f"/bgp/neighbor/{kind.name}/json", routers[kind].definition(**(define or {})))
        for router in routers.values():
            wait_up(server, router)
        yield routers


def test_all_routers():
    """Routes and rules of both versions, at all routers at once: those in the same AS and those outside, whoever
    connects."""
    for connect, systems in [(True, {}), (False, {GoBGP: 65002, FRR: WEIR_AS, BIRD: WEIR_AS, ExaBGP: WEIR_AS})]:
        with (
            speaking() as server,
            network(server, GoBGP, FRR, BIRD, ExaBGP, connect=connect, systems=systems) as routers,
        ):
            if routers:
                routes_and_rules(server, routers)


def routes_and_rules(server, routers):
    for path, body in ALL.items():
        put(server, path, body)
    names = sorted(kind.name for kind in routers)
    equal("a route is sent to all", server.json("/bgp/route/victim/json")["state"], dict.fromkeys(names, "sent"))
    expected = {
        name: "refused: the neighbor has not negotiated flowspec6" if name == "frr" else "sent" for name in names
    }
    equal("a rule is sent to those who take it", server.json("/bgp/flow/json")["syn6"]["state"], expected)
    for kind, look in [(GoBGP, look_at_gobgp), (FRR, look_at_frr), (BIRD, look_at_bird), (ExaBGP, look_at_exabgp)]:
        if kind in routers:
            look(routers[kind])
    for path in ALL:
        delete(server, path)
    for kind in routers.keys() - {ExaBGP}:
        wait_equal(f"{kind.name} has forgotten all", routers[kind].knows, set())
    if ExaBGP in routers:
        wait_until(
            "ExaBGP is told of four withdrawals",
            lambda: sum("withdraw" in update for update in routers[ExaBGP].updates()) == 4,
        )


def path_of(router):
    """Of the route: outside of Weir's AS, that one is in front."""
    return ["64999"] if router.system == WEIR_AS else [str(WEIR_AS), "64999"]


def look_at_gobgp(router):
    wait_until("GoBGP knows four", lambda: len(router.knows()) == 4)
    attributes = router.routes()["203.0.113.7/32"]
    equal("GoBGP: next hop", attributes[3]["nexthop"], "198.51.100.66")
    equal("GoBGP: MED", attributes[4]["metric"], 5)
    if router.system == WEIR_AS:
        equal("GoBGP: local preference", attributes[5]["value"], 200)
    equal("GoBGP: path", [str(number) for number in attributes[2]["as_paths"][0]["asns"]], path_of(router))
    equal("GoBGP: communities", sorted(attributes[8]["communities"]), [WEIR_AS << 16 | 1, 0xFFFF029A])
    attributes = router.routes("ipv6")["2001:db8:7::/48"]
    equal("GoBGP: IPv6 next hop", attributes[14]["nexthop"], "100::1")
    equal("GoBGP: large communities", attributes[32]["value"], [{"ASN": 65000, "LocalData1": 1, "LocalData2": 2}])


def look_at_frr(router):
    wait_until("FRR knows three", lambda: len(router.knows()) == 3)
    path = json.loads(router.ask("show bgp ipv4 unicast 203.0.113.7/32 json"))["paths"][0]
    equal("FRR: path", path["aspath"]["string"].split(), path_of(router))
    equal("FRR: next hop", path["nexthops"][0]["ip"], "198.51.100.66")
    check("FRR: communities", {"65000:1", "blackhole"} <= set(path["community"]["list"]), path["community"])
    rules = router.ask("show bgp ipv4 flowspec detail")
    for line in ["Destination Address 203.0.113.7/32", "IP Protocol = 17", "Source Port = 123", "FS:rate 0.000000"]:
        check(f"FRR: {line}", line in rules, rules)


def look_at_bird(router):
    wait_until("BIRD knows four", lambda: len(router.knows()) == 4)
    shown = router.shown()
    for line in [
        "flow4 { dst 203.0.113.7/32; proto 17; sport 123; }",
        "flow6 { dst 2001:db8:7::/48; next header 6; tcp flags 0x2/0x2; }",
        f"BGP.as_path: {' '.join(path_of(router))}",
        "BGP.next_hop: 198.51.100.66",
        "BGP.next_hop: 100::1",
        "BGP.large_community: (65000, 1, 2)",
        "BGP.community: (65000,1) (65535,666)",
        "BGP.ext_community: (generic, 0x80060000, 0x46160000)",
    ]:
        check(f"BIRD: {line}", line in shown, shown)


def look_at_exabgp(router):
    updates = wait_until("ExaBGP has four updates", lambda: found if len(found := router.updates()) == 4 else None)
    announced = {family: destinations for update in updates for family, destinations in update["announce"].items()}
    equal("ExaBGP: route", announced["ipv4 unicast"], {"198.51.100.66": [{"nlri": "203.0.113.7/32"}]})
    equal("ExaBGP: IPv6 route", announced["ipv6 unicast"], {"100::1": [{"nlri": "2001:db8:7::/48"}]})
    equal(
        "ExaBGP: rule",
        announced["ipv4 flow"]["no-nexthop"][0]["string"],
        "flow destination-ipv4 203.0.113.7/32 protocol =udp source-port =123",
    )
    paths = {tuple(map(str, update["attribute"].get("as-path", []))) for update in updates}
    equal("ExaBGP: paths", paths, {tuple(path_of(router)), tuple(path_of(router)[:-1])})


def test_components_and_actions():
    """What each router shows of them, for both versions of IP."""
    with speaking() as server, network(server, GoBGP, FRR, BIRD, ExaBGP) as routers:
        rules, expected = {}, {}
        for version, prefix, changed, changed_actions in [
            (4, "203.0.113.", [], []),
            (6, "2001:db8:7::", COMPONENTS6, ACTIONS6),
        ]:

            def rows(all_rows, others):
                return {row[0]: row for row in [*all_rows, *others]}.values()

            for number, (name, text, *shown) in enumerate(
                [*rows(COMPONENTS, changed), *rows(ACTIONS, changed_actions)], 1
            ):
                match, is_action = {"destination": f"{prefix}{number}"}, any(name == row[0] for row in ACTIONS)
                rule = (
                    {"match": match, "then": {name: text}}
                    if is_action
                    else {"match": match | {name: text}, "then": {"traffic-rate": "0"}}
                )
                rules[f"{name}{version}"] = rule if shown[-1] else rule | {"neighbors": ["gobgp", "frr", "bird"]}
                for kind, words in zip([GoBGP, FRR, BIRD, ExaBGP], shown):
                    if words and (version == 4 or kind != FRR):
                        expected.setdefault(kind, {})[match["destination"]] = (name, words)
        put(server, "/bgp/flow/json", rules)
        for kind, router in routers.items():
            wait_until(
                f"{kind.name} knows all rules",
                lambda router=router, kind=kind: router.rules().keys() >= expected[kind].keys(),
                30,
            )
            seen = router.rules()
            for destination, (name, words) in expected[kind].items():
                check(f"{kind.name}: {name} for {destination}", words in seen[destination], (words, seen[destination]))
            equal(f"{kind.name} has had one session", session(server, kind.name)["sessions"], 1)


def test_over_ipv6():
    """Both have the same address, so Weir needs an identifier of its own."""
    for connect, define in [(True, {"id": "10.0.0.1"}), (False, {"id": "10.0.0.1"})]:
        with (
            speaking("--bgp-address", "::1") as server,
            network(server, GoBGP6, connect=connect, define=define) as routers,
        ):
            if not routers:
                return
            for path, body in ALL.items():
                put(server, path, body)
            wait_until(
                f"GoBGP has four routes and rules over IPv6, where {'the router' if connect else 'Weir'} connects",
                lambda: len(routers[GoBGP6].knows()) == 4,
            )


def test_weir_connects():
    """To routers that wait, over signed segments; to GoBGP with TTL security. `network` waits for the sessions."""
    with speaking() as server:
        with network(server, FRR, BIRD, connect=False, password="a-password") as routers:
            for router in routers.values():
                shown = server.get(f"/bgp/neighbor/{router.name}/json").text
                check(f"the password of {router.name} is not shown", "a-password" not in shown, shown)
        with network(server, GoBGP, connect=False, near=True, password="secret", define={"hops": 1}) as routers:
            if GoBGP not in routers:
                return
            put(server, "/bgp/neighbor/gobgp/json", routers[GoBGP].definition(hops=1, password="another"))
            wait_until(
                "a wrong password is told",
                lambda: "connection failed" in session(server, "gobgp").get("reason", ""),
                30,
            )
            put(server, "/bgp/neighbor/gobgp/json", routers[GoBGP].definition(hops=1, localAs=64512))
            wait_until("a wrong AS is told", lambda: "bad peer AS" in session(server, "gobgp").get("reason", ""), 30)
            check("the log names the neighbour", any("neighbor=gobgp" in line for line in server.errors), server.errors)


def test_times_to_live():
    with temporary_directory() as directory:
        with speaking("--data-dir", directory) as server:
            put(server, "/bgp/route/short/json", {**ROUTE, "ttl": 1})
            put(server, "/bgp/route/long/json", {**ROUTE, "prefix": "203.0.113.8", "ttl": 3600})
            put(server, "/bgp/neighbor/edge/json", {"address": "127.0.0.9", "as": 65000, "password": "secret"})
            wait_equal("a route goes after its time", lambda: list(server.json("/bgp/route/json")), ["long"])
            expires = server.json("/bgp/route/long/json")["expires"]
            check("the other one says when", 3500 < expires - time.time() < 3700, expires)
            for body in [
                {"match": {}, "then": {"traffic-rate": "0"}},
                {"match": {"destination": "0.0.0.0/0"}, "then": {"traffic-rate": "0"}},
            ]:
                check("a rule for everything needs force", "force" in put(server, "/bgp/flow/all/json", body, 400).text)
                put(server, "/bgp/flow/all/json", {**body, "force": True})
        mode = (pathlib.Path(directory) / "neighbors.json").stat().st_mode & 0o777
        equal("only the owner may read passwords", oct(mode), "0o600")
        with speaking("--data-dir", directory) as server:
            equal("definitions survive a restart", server.json("/bgp/route/long/json")["expires"], expires)
            equal("and forced rules", list(server.json("/bgp/flow/json")), ["all"])


def test_who_may_change():
    """A server that others can reach takes changes with the token alone."""
    path, token = "/bgp/route/victim/json", "0123456789abcdef0123"
    with serving("--sflow-port", "0") as server:
        check(
            "without a token there are no changes", "weir token add" in put(server, path, ROUTE, 401, **STRANGER).text
        )
        put(server, "/%62gp/route/victim/json", ROUTE, 401, **STRANGER)
        for malformed in ["/%%36%32gp/route/victim/json", "/%6%32gp/route/victim/json", "/%62gp/route/victim%/json"]:
            put(server, malformed, ROUTE, 400)
    with temporary_directory() as directory:
        file = pathlib.Path(directory, "token")
        file.write_text("short\n")
        with running("serve", "--admin-token-file", file, "--http-port", "0", "--sflow-port", "0") as program:
            equal("a short token is refused", program.wait_exit(), 1)
            check("in words", any("at least 16" in line for line in program.errors), program.errors)
        file.write_text(token + "\n")
        with serving("--sflow-port", "0", "--admin-token-file", file) as server:
            for wrong in [
                STRANGER,
                {"Authorization": "Bearer x"},
                {"Authorization": f"Basic {token}"},
                {"Authorization": f"Bearer {token}x"},
            ]:
                answer = put(server, path, ROUTE, 401, **wrong)
                equal("refused with a challenge", answer.headers.get_all("www-authenticate")[-1], "Bearer")
            equal("nothing was changed", server.json("/bgp/route/json"), {})
            answer = put(server, path, ROUTE, 204, Authorization=f"Bearer {token}")
            check("a remark says that BGP is off", "--bgp-start" in answer.headers["warning"], dict(answer.headers))
            equal("a DELETE needs it, too", server.ask(path, "DELETE", STRANGER).status, 401)
