"""Mitigations at real routers: every generated rule is accepted, a rule that resets a session is held back, and routes
have the attributes of their upstream."""

import contextlib

import pytest
from weirtest import check, equal, serving, skip, wait_equal, wait_until
from weirtest.floods import KINDS, Flood, border
from weirtest.routers import BIRD, FRR, ExaBGP, GoBGP

from .support import BGP, SERVER, all_established, ongoing, policy, put, report, sessions

pytestmark = pytest.mark.timeout(200)


@contextlib.contextmanager
def connected(server, directory, *kinds):
    with contextlib.ExitStack() as stack:
        routers = [kind(directory, int(server.ready["bgp"])) for kind in kinds]
        for router in routers:
            stack.callback(router.stop)
            put(server, f"/bgp/neighbor/{router.name}/json", router.definition())
        wait_until("all sessions are established", lambda: all_established(server), 60)
        yield routers


def test_all_routers_accept_all_rules(directory):
    kinds = [GoBGP, FRR, BIRD, ExaBGP]
    if not all(kind.is_there() for kind in kinds):
        return skip("rules at four routers", "a BGP daemon is missing")
    ipv4 = {f"192.0.2.{number + 1}": kind for number, kind in enumerate(KINDS)}
    ipv6 = {f"2001:db8::{number + 1}": kind for number, kind in enumerate(KINDS)}
    floods = [Flood(kind, target, 400_000) for target, kind in {**ipv4, **ipv6}.items()]
    # The second rule against UDP floods, for the source ports that the first omits.
    floods.append(Flood("udp", "192.0.2.100", 400_000, source_port=80))
    with serving(*SERVER, *BGP) as server, connected(server, directory, *kinds) as routers:
        thresholds = {kind: {"packets": 20_000} for kind in KINDS}
        put(
            server,
            "/protection/json",
            policy(limits=thresholds, prefixFactor=1000, maxRules=200, partners=["203.0.113.0/24", "3fff::/32"]),
        )
        with border(server.sflow, *floods, rate=20_000):
            wait_until(
                "all attacks are mitigated",
                lambda: sum(one["state"] == "active" for one in ongoing(server).values()) == len(floods),
                60,
            )
            wait_until(
                "there is a rule for low ports",
                lambda: "ddos_discard_udp_192.0.2.100_ports" in server.json("/bgp/flow/json"),
                30,
            )
            for router in routers:
                expected = {*ipv4, "192.0.2.100", *(ipv6 if "flowspec6" in router.families else [])}
                wait_equal(
                    f"{router.name} has rules for all targets", lambda router=router: set(router.rules()), expected, 30
                )
            wait_equal(
                "FRR has pass and discard rules",
                lambda: routers[1].ask("show bgp ipv4 flowspec detail").count("BGP flowspec entry"),
                sum("192.0.2." in name for name in server.json("/bgp/flow/json")),
                30,
            )
            equal("no session was reset", {state["sessions"] for state in sessions(server).values()}, {1})
            equal(
                "the state names the routers",
                ongoing(server)["udp_192.0.2.100"]["routers"],
                ["bird", "exabgp", "frr", "gobgp"],
            )
        with border(server.sflow, Flood("tcp", "192.0.2.0/24", 20_000), agent="10.88.0.2"):
            past = wait_until(
                "an attack ends",
                lambda: next((one for one in report(server)["past"] if one["target"] == "192.0.2.1"), None),
                60,
            )
        equal("so does the history", past["actions"][0]["routers"], ["bird", "exabgp", "frr", "gobgp"])


def test_rule_that_resets_the_session(directory):
    if not FRR.is_there():
        return skip("a rule that FRR rejects", "bgpd is missing")
    with serving(*SERVER, *BGP) as server, connected(server, directory, FRR) as (router,):
        discard = {"then": {"traffic-rate": "0"}}
        put(server, "/bgp/flow/good/json", {"match": {"destination": "192.0.2.1", "port": ">=1024 & <2048"}, **discard})
        rule = wait_until("the first rule arrives", lambda: router.rules().get("192.0.2.1"), 30)
        check("spaces around & do not turn it into 'or'", ">= 1024 , < 2048" in rule, rule)
        warning = put(
            server,
            "/bgp/flow/long/json",
            {"match": {"destination": "192.0.2.2", "port": "=1|=3|=5|=7|=9|=11"}, **discard},
        )
        check("a rule with six comparisons gets a warning", "FRR" in warning, warning)
        wait_until("it is held back", lambda: "held back" in server.json("/bgp/flow/long/json")["state"]["frr"], 90)
        wait_equal("the other rule is sent", lambda: server.json("/bgp/flow/good/json")["state"]["frr"], "sent", 60)
        wait_equal("and the router has it", lambda: list(router.rules()), ["192.0.2.1"], 30)
        check("the log reports it", any("held back" in line for line in server.errors), server.errors)


def test_upstreams_and_diversion(directory):
    if not (GoBGP.is_there() and BIRD.is_there()):
        return skip("routes by upstream", "gobgpd or bird is missing")
    with serving(*SERVER, *BGP) as server, connected(server, directory, GoBGP, BIRD) as (gobgp, bird):
        put(
            server,
            "/protection/json",
            policy(
                actions=["blackhole"],
                blackhole="198.51.100.66",
                divert="198.51.100.77",
                divertCommunities="65000:77",
                limits={"syn": {"packets": 20_000, "actions": ["divert"]}},
                upstreams={
                    "bird": {
                        "blackhole": "198.51.100.99",
                        "communities": "65004:666",
                        "largecommunities": "65004:666:0",
                    }
                },
            ),
        )
        with border(
            server.sflow,
            Flood("ntp", "192.0.2.7", 300_000),
            Flood("syn", "192.0.2.8", 300_000),
            Flood("syn", "192.0.2.9", 300_000),
        ):
            wait_equal(
                "a blackhole and the covering /24",
                lambda: {prefix: route[3]["nexthop"] for prefix, route in gobgp.routes().items()},
                {"192.0.2.7/32": "198.51.100.66", "192.0.2.0/24": "198.51.100.77"},
                30,
            )
            equal(
                "with their communities",
                {prefix: route[8]["communities"] for prefix, route in gobgp.routes().items()},
                {"192.0.2.7/32": [0xFFFF029A], "192.0.2.0/24": [65000 << 16 | 77]},
            )
            wait_until(
                "the upstream has its own attributes",
                lambda: all(
                    text in bird.ask("show", "route", "192.0.2.7/32", "all")
                    for text in ["198.51.100.99", "(65004,666)", "(65004, 666, 0)"]
                ),
                30,
            )
            wait_equal(
                "all attacks are mitigated at both",
                lambda: [one["routers"] for one in ongoing(server).values()],
                [["bird", "gobgp"]] * 3,
                30,
            )
