"""Attacks, as a border router samples them, become events and FlowSpec rules at real routers, and both end with
them."""

import pytest
from weirtest import *
from weirtest.floods import Flood, border
from weirtest.routers import GoBGP

from .support import BGP, PREFIXES, SERVER, policy, put, report

pytestmark = pytest.mark.timeout(280)

# What GoBGP shows of the rule against each kind.
RULES = {
    "ntp": "[protocol: ==udp][source-port: ==123]",
    "dns": "[protocol: ==udp][source-port: ==53]",
    "udp": "[protocol: ==udp][source-port: <=52 >=124&<=442 >=444]",
    "syn": "[protocol: ==tcp][tcp-flags: =S&!A]",
    "synack": "[protocol: ==tcp][tcp-flags: =SA]",
    "icmp": "[protocol: ==icmp]",
    "fragment": "[fragment: =is-fragment]",
    "protocol-47": "[protocol: ==gre]",
}


def events(server):
    """The latest first."""
    return [(event["thresholdID"], event["flowKey"]) for event in server.json("/events/json")]


def test_whole_way():
    """Samples, event, rule at the router, and back."""
    if not GoBGP.is_there():
        return skip("rules at a router", "gobgpd is not there")
    with (
        temporary_directory() as directory,
        serving(*SERVER, *BGP) as server,
        border(server.sflow, Flood("tcp", "192.0.2.0/24", 50_000)) as edge,
    ):
        router = GoBGP(directory, int(server.ready["bgp"]))
        try:
            put(server, "/bgp/neighbor/gobgp/json", router.definition())
            wait_until(
                "a session", lambda: server.json("/bgp/neighbor/gobgp/json")["state"]["session"] == "established", 60
            )
            put(server, "/protection/json", policy())
            for kind, rule in RULES.items():
                edge.flows.append(Flood(kind, "192.0.2.7", 1_000_000))
                expected = f"[destination: 192.0.2.7/32]{rule}"
                wait_equal(
                    f"the router has a rule against {kind}", lambda: list(router.routes("flowspec")), [expected], 30
                )
                check(
                    f"{kind}: an event",
                    ("protection_begin", f"192.0.2.7,{kind},site") in events(server),
                    lambda: events(server),
                )
                edge.flows.pop()
                wait_equal(f"the rule against {kind} is gone", lambda: list(router.routes("flowspec")), [], 60)
        finally:
            router.stop()


def measures(server):
    return {name: one["match"] for name, one in server.json("/protection/measures/json").items()}


def test_ipv6_and_carpets():
    """IPv6, an attack on a whole network, few senders, and what is never touched."""
    with serving(*SERVER, *BGP) as server, border(server.sflow, Flood("tcp", "192.0.2.0/24", 50_000)) as edge:
        put(
            server,
            "/protection/json",
            policy(
                exceptions=["192.0.2.53"],
                groups={"site": {"prefixes": ["192.0.2.0/24", "198.51.100.0/24", "2001:db8::/48"]}},
            ),
        )
        edge.flows.append(Flood("syn", "2001:db8::7", 1_000_000))
        wait_until("IPv6: a rule", lambda: "ddos_discard_syn_2001-db8--7" in measures(server), 30)
        equal(
            "IPv6: what it is for",
            measures(server)["ddos_discard_syn_2001-db8--7"],
            {"destination": "2001:DB8::7", "protocol": "=6", "tcp-flags": "=S&!A"},
        )
        edge.flows[1:] = [Flood("dns", "198.51.100.0/24", 1_000_000)]
        wait_equal(
            "a carpet: one rule for the network",
            lambda: measures(server).get("ddos_discard_dns_198.51.100.0_24"),
            {"destination": "198.51.100.0/24", "protocol": "=17", "source-port": "=53"},
            30,
        )
        check("and none for an address", not any("198.51.100.7" in name for name in measures(server)))
        edge.flows[1:] = [Flood("udp", "192.0.2.9", 1_000_000, sources=["203.0.113.1", "203.0.113.2"])]
        wait_equal(
            "two senders: a rule for each",
            lambda: sorted(match.get("source", "all") for name, match in measures(server).items() if "_udp_" in name),
            ["203.0.113.1", "203.0.113.2"],
            30,
        )
        partners = policy(partners=["203.0.113.0/24", "2001:db8:1::/48"], groups={"site": {"prefixes": PREFIXES}})
        put(server, "/protection/json", partners)
        wait_equal(
            "packets of a partner pass first",
            lambda: {
                name: (rule["match"], rule["then"])
                for name, rule in server.json("/bgp/flow/json").items()
                if "pass" in name
            },
            {
                "ddos_pass_203.0.113.0_24_192.0.2.9": (
                    {"destination": "192.0.2.9", "source": "203.0.113.0/24"},
                    {"traffic-action": "none"},
                )
            },
            30,
        )
        put(server, "/protection/json", policy(exceptions=["192.0.2.53"]))
        edge.flows[1:] = [Flood("ntp", "192.0.2.53", 1_000_000)]
        attack = wait_until(
            "an attack on an exception is told",
            lambda: next((one for one in report(server)["attacks"] if one["target"] == "192.0.2.53"), None),
            30,
        )
        equal(
            "but nothing is done",
            (attack["state"], attack["reason"], attack["measures"]),
            ("impossible", "192.0.2.53 is an exception", []),
        )
        put(server, "/protection/json", policy(mode="watch"))
        wait_equal("in the mode watch all is taken back", lambda: server.json("/bgp/flow/json"), {}, 30)


def test_one_after_the_other():
    """A stronger action when the attack goes on, and back; packets of one kind are only limited."""
    with serving(*SERVER, *BGP) as server, border(server.sflow, Flood("tcp", "192.0.2.0/24", 50_000)) as edge:
        put(
            server,
            "/protection/json",
            policy(
                actions=["discard", "blackhole"],
                blackhole="198.51.100.66",
                patience=2,
                limits={"syn": {"actions": ["limit"]}},
            ),
        )
        edge.flows += [Flood("ntp", "192.0.2.7", 1_000_000), Flood("syn", "192.0.2.8", 1_000_000)]
        wait_until(
            "a blackhole follows", lambda: server.json("/bgp/route/json").get("ddos_blackhole_ntp_192.0.2.7"), 60
        )
        wait_until("a limit stays", lambda: list(server.json("/bgp/flow/json")) == ["ddos_limit_syn_192.0.2.8"], 30)
        del edge.flows[1:]
        past = wait_until("both end", lambda: len(ended := report(server)["past"]) == 2 and ended, 90)
        equal(
            "with what was done",
            {one["kind"]: [deed["action"] for deed in one["actions"]] for one in past},
            {"ntp": ["discard", "blackhole", "discard", "none"], "syn": ["limit", "none"]},
        )
        equal("nothing is left", (server.json("/bgp/route/json"), server.json("/bgp/flow/json")), ({}, {}))


def test_ordinary():
    """What much traffic looks like that is none: a crowd, a backup, a speed test over TCP and over QUIC, and names
    asked for."""
    with (
        serving("--http-hostname", "127.0.0.1", "--sflow-port", "0", "--protect", ",".join(PREFIXES)) as server,
        contextlib.ExitStack() as stack,
    ):
        for number, rate in enumerate([1_000, 10_000]):
            stack.enter_context(
                border(
                    server.sflow,
                    Flood("syn", f"192.0.2.{number + 1}1", 8_000),
                    Flood("tcp", f"192.0.2.{number + 1}1", 200_000),
                    Flood("tcp", f"192.0.2.{number + 1}2", 400_000),
                    Flood("ack", f"192.0.2.{number + 1}3", 400_000),
                    Flood("quic", f"192.0.2.{number + 1}4", 90_000),
                    Flood("dns", f"192.0.2.{number + 1}5", 4_000),
                    Flood("icmp", "192.0.2.0/24", 500),
                    rate=rate,
                    agent=f"10.88.0.{number + 1}",
                    seed=number,
                )
            )
        wait_until("detection runs", lambda: report(server)["detecting"], 30)
        time.sleep(20)
        found = report(server)
        equal(
            "no attack in ordinary traffic",
            [(one["name"], one["peak"]) for one in found["attacks"] + found["past"]],
            [],
        )
