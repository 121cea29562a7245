"""Traffic by the routes of a neighbour: each packet counts once, though agents sample it when it comes in and when it
goes out; covered prefixes; networks and paths; and which of several routes to a prefix a packet takes."""

import ipaddress
import itertools

import pytest
from weirtest import *
from weirtest.bgp_options import SERVER
from weirtest.tables import Peer, Route, packed, update
from weirtest.traffic import packet_sample

pytestmark = pytest.mark.timeout(200)

SYSTEM = 65010
# Two agents on the way of all packets, which come in at port 1 and go out at port 2.
AGENTS = ["10.0.0.1", "10.0.0.2"]
TOPOLOGY = {
    "nodes": {
        "a": {"agent": AGENTS[0], "ports": {"out": {"ifindex": "2"}}},
        "b": {"agent": AGENTS[1], "ports": {"in": {"ifindex": "1"}}},
    },
    "links": {"ab": {"node1": "a", "port1": "out", "node2": "b", "port2": "in"}},
}
ROUTES = {
    "198.51.0.0/16": Route((1, 2), next_hop="192.0.2.1"),
    "198.51.100.0/24": Route((1, 3), next_hop="192.0.2.1"),
    "198.51.100.128/25": Route((4, 5), next_hop="192.0.2.2"),
    "203.0.113.0/24": Route((4,), next_hop="192.0.2.2"),
}
# Packets of 1000 bytes.
PACKETS = {"198.51.100.7": 60, "198.51.7.7": 30, "203.0.113.7": 10}
# So slow that little fades while the test runs.
SLOWLY = {"t": 600}


def define(server, path, body):
    equal(f"PUT {path}", server.ask(path, "PUT", body=json.dumps(body)).status, 204)


def top(server, parameters="", kind="topprefixes"):
    return server.json(f"/bgp/{kind}/peer/json?{parameters}")


def samples(agent):
    number = 0
    for destination, count in PACKETS.items():
        for _ in range(count):
            number += 1
            pair = socket.inet_aton("192.0.2.99"), socket.inet_aton(destination)
            # At both ports.
            yield datagram(
                agent, number, *(packet_sample(2 * number + port, *pair, rate=1, at=port) for port in (1, 2))
            )


def table(server):
    """Announces the routes; returns when samples belong to them."""
    define(server, "/bgp/source/all/json", {"neighbor": "peer", **SLOWLY})
    peer = Peer(int(server.ready["bgp"]), SYSTEM, "127.0.0.8")
    peer.announce(update(route, packed(ipaddress.ip_network(prefix))) for prefix, route in ROUTES.items())
    peer.end()
    sequence = 0

    def known():
        nonlocal sequence
        found = {row["prefix"] for row in top(server)["topPrefixes"]}
        for destination in PACKETS:
            sequence += 1
            sample = packet_sample(sequence, socket.inet_aton("192.0.2.99"), socket.inet_aton(destination), rate=1)
            send_udp(server.sflow, [datagram("10.0.0.3", sequence, sample)])
        return found == {"198.51.100.0/24", "198.51.0.0/16", "203.0.113.0/24"}

    wait_until("samples belong to the routes", known, 60)
    return peer


def total(server, agents):
    define(server, "/bgp/source/all/json", {"neighbor": "peer", "agents": agents, **SLOWLY})
    return top(server)["valueTotal"]


def each_packet_once(server):
    define(server, "/flow/in/json", {"value": "bytes", "filter": "direction=ingress", **SLOWLY})
    for agent in AGENTS:
        send_udp(server.sflow, samples(agent))
    received = lambda: {server.json("/agents/json").get(agent, {}).get("sFlowDatagramsReceived") for agent in AGENTS}
    wait_equal("all is taken in", received, {sum(PACKETS.values())}, 30)

    def compare(what, agents, expected):
        """With what came in at the first agent; both fade, so they are asked for one after the other."""
        seen, one = total(server, agents), server.json(f"/activeflows/{AGENTS[0]}/in/json?aggMode=sum")[0]["value"]
        check(f"{what}: {seen / one:.2f}", abs(seen / one - expected) < 0.2, (seen, one))

    compare("a packet that is sampled twice counts once", [AGENTS[0]], 1)
    compare("at each agent", AGENTS, 2)
    define(server, "/topology/json", TOPOLOGY)
    compare("at the edge it counts once for both", "EDGE", 1)
    # What has a source of its own does not belong to that of all others.
    define(server, "/bgp/source/own/json", {"neighbor": "elsewhere", "agents": [AGENTS[1], "10.0.0.3"]})
    compare("without agents that belong elsewhere", "ALL", 1)


def prefixes(server):
    total(server, [AGENTS[0]])

    def shown(parameters):
        answer = top(server, parameters)
        return {row["prefix"]: round(100 * row["value"] / answer["valueTotal"]) for row in answer["topPrefixes"]}

    equal("the most traffic", shown(""), {"198.51.100.0/24": 60, "198.51.0.0/16": 30, "203.0.113.0/24": 10})
    equal(
        "with what is covered",
        shown("includeCovered=true"),
        {"198.51.100.0/24": 60, "198.51.100.128/25": 0, "198.51.0.0/16": 30, "203.0.113.0/24": 10},
    )
    equal("as much as has room", shown("includeCovered=true&maxPrefixes=1"), {"203.0.113.0/24": 10})
    equal("without what makes no difference", shown("pruneCovered=true"), {"198.51.0.0/16": 30, "203.0.113.0/24": 10})
    answer = top(server, "maxNetworks=2", "topnetworks")
    equal("networks", [row["as"] for row in answer["networks"]], ["3", "2"])
    equal("paths", [row["aspath"] for row in answer["paths"]], ["1-3", "1-2"])
    check("their shares", abs(answer["networks"][0]["value"] / answer["valueTotal"] - 0.6) < 0.01, answer)


def several_routes(server):
    """To one prefix: the MAC address that a packet goes to says which of them it takes."""
    define(server, "/bgp/neighbor/peer/json", {"address": "127.0.0.8", "as": SYSTEM, "multipath": True})
    define(server, "/bgp/nexthops/json", {"192.0.2.1": "02000000AA01", "192.0.2.2": "02000000AA02"})
    define(server, "/bgp/source/all/json", {"neighbor": "peer"})
    peer = Peer(int(server.ready["bgp"]), SYSTEM, "127.0.0.8", paths=True)
    prefix = packed(ipaddress.ip_network("198.51.100.0/24"))
    for path, route in enumerate(
        [Route((1, 2), next_hop="192.0.2.1"), Route((3, 4), next_hop="192.0.2.2"), Route((5,), next_hop="192.0.2.3")]
    ):
        peer.announce([update(route, struct.pack(">I", path) + prefix)])
    peer.end()
    wait_until("one prefix is there", lambda: top(server)["nPrefixes"] == 1)
    define(server, "/flow/way/json", {"keys": "macdestination,bgpdestinationas,bgpnexthop", "value": "bytes", **SLOWLY})
    sequence = 1000

    def ways():
        nonlocal sequence
        for mac in ("02000000AA01", "02000000AA02"):
            sequence += 1
            sample = packet_sample(sequence, b"\x0a\0\0\x01", socket.inet_aton("198.51.100.7"), to=mac)
            send_udp(server.sflow, [datagram(AGENTS[0], sequence, sample)])
        return {flow["key"] for flow in server.json("/activeflows/ALL/way/json")}

    wait_until(
        "packets take the route over their next hop",
        lambda: ways() >= {"02000000AA01,2,192.0.2.1", "02000000AA02,4,192.0.2.2"},
        30,
    )
    check("and no other", not any(key.endswith("192.0.2.3") for key in ways()))
    peer.close()


def test_traffic():
    with serving(*SERVER) as server:
        define(server, "/bgp/neighbor/peer/json", {"address": "127.0.0.8", "as": SYSTEM})
        peer = table(server)
        each_packet_once(server)
        prefixes(server)
        peer.close()
        server.ask("/bgp/source/own/json", "DELETE")
        several_routes(server)


@pytest.mark.parametrize(
    ("options", "count", "expected"), [(["--history-memory", "0"], 1500, (1000, 67)), ([], 12_000, (12_000, 100))]
)
def test_coverage_and_own_prefixes(options, count, expected):
    """Prefixes of the router's own AS have equal traffic at one port. Its flow table has the largest 1,000, and the
    history has all."""
    networks = [ipaddress.ip_network(f"10.{100 + number // 256}.{number % 256}.0/24") for number in range(count)]
    with serving(*SERVER, *options) as server:
        define(server, "/bgp/neighbor/peer/json", {"address": "127.0.0.8", "as": SYSTEM})
        define(server, "/bgp/source/all/json", {"neighbor": "peer", **SLOWLY})
        define(
            server,
            "/flow/own/json",
            {"keys": "bgpdestinationas", "value": "bytes", "filter": f"bgpdestinationas={SYSTEM}", **SLOWLY},
        )
        peer = Peer(int(server.ready["bgp"]), SYSTEM, "127.0.0.8")
        peer.announce(update(Route(()), packed(network)) for network in networks)
        sequence = itertools.count(1)

        def send(some):
            samples = [packet_sample(next(sequence), b"\xc0\0\2\x63", network[9].packed, rate=1) for network in some]
            send_udp(server.sflow, [datagram(AGENTS[0], next(sequence), *samples)])

        wait_until(
            "an empty AS path is the router's own AS",
            lambda: send(networks[-1:]) or server.json("/activeflows/ALL/own/json"),
            60,
        )
        top(server)

        def received():
            return server.json("/agents/json")[AGENTS[0]]["sFlowFlowSamples"]

        before = received()
        for first in range(0, len(networks), 50):
            send(networks[first : first + 50])
            # So that the socket's buffer does not overflow.
            if first % 1000 == 0:
                wait_until("the samples have arrived", lambda: received() >= before + first + 50, 30)

        def coverage():
            answer = top(server, "maxPrefixes=20000")
            return len(answer["topPrefixes"]), round(answer["valuePercentCoverage"])

        wait_equal("the coverage counts the prefixes that are left out", coverage, expected, 30)
        peer.close()


def test_best_path_and_origin():
    """Without a next hop to go by, a packet takes the best path. A path that ends in an AS_SET has no origin AS."""
    with serving(*SERVER) as server:
        define(server, "/bgp/neighbor/peer/json", {"address": "127.0.0.8", "as": SYSTEM, "multipath": True})
        define(server, "/bgp/source/all/json", {"neighbor": "peer"})
        define(
            server,
            "/flow/origin/json",
            {"keys": "ipdestination,null:bgpdestinationas:none", "value": "bytes", **SLOWLY},
        )
        peer = Peer(int(server.ready["bgp"]), SYSTEM, "127.0.0.8", paths=True)
        best, worse = Route((1, 2, 3), local_preference=200), Route((4,), local_preference=50)
        table = {
            "198.51.100": [best, worse],
            "198.51.101": [worse, best],
            "198.51.102": [Route((5, 6)), Route((7,))],
            "198.51.103": [Route((8,), as_set=(9, 10))],
        }
        for network, routes in table.items():
            prefix = packed(ipaddress.ip_network(f"{network}.0/24"))
            peer.announce(update(route, struct.pack(">I", path) + prefix) for path, route in enumerate(routes))
        peer.end()
        wait_until("the routes are there", lambda: top(server)["nPrefixes"] == len(table))
        sequence = 0

        def origins():
            nonlocal sequence
            for network in table:
                sequence += 1
                send_udp(
                    server.sflow,
                    [
                        datagram(
                            AGENTS[0],
                            sequence,
                            packet_sample(sequence, b"\x0a\0\0\x01", socket.inet_aton(f"{network}.7")),
                        )
                    ],
                )
            return {
                flow["key"] for flow in server.json("/activeflows/ALL/origin/json") if not flow["key"].endswith("none")
            }

        wait_equal("origins", origins, {"198.51.100.7,3", "198.51.101.7,3", "198.51.102.7,7"}, 30)
        equal("and still none for the set", origins(), {"198.51.100.7,3", "198.51.101.7,3", "198.51.102.7,7"})

        def are_stale():
            paths = ["/activeflows/ALL/origin/json", "/bgp/prefix/peer/json?address=198.51.100.7"]
            paths += ["/metric/ALL/origin/json", "/dump/ALL/origin/json"]
            return ["may be stale" in server.get(path).headers.get("warning", "") for path in paths]

        equal("no warnings during the session", are_stale(), [False] * 4)
        peer.socket.shutdown(socket.SHUT_RDWR)
        peer.close()
        wait_equal("warnings after its end", are_stale, [True] * 4)
