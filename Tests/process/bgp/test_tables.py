"""Routes that a neighbour announces: the keys of samples that do not say how their packets are routed come out of its
table, as an obvious lookup finds them, and follow each change; and the prefixes with the most traffic."""

import ipaddress
import itertools
import random

import pytest
from weirtest.captures import simulated
from weirtest.clusters import *
from weirtest.tables import Peer, Route, packed, update

pytestmark = pytest.mark.timeout(200)

KEYS = [
    "ipsource",
    "ipdestination",
    "bgpas",
    "bgpsourceas",
    "bgpdestinationas",
    "bgpdestinationpeeras",
    "bgpdestinationaspath",
    "bgpnexthop",
    "bgpcommunities",
    "bgplocalpref",
]
SYSTEM = 65010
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
Network = ipaddress.IPv4Network


def payloads(path):
    """The datagrams of a capture that the simulator has written: each after 42 bytes of headers."""
    content, place = path.read_bytes(), 24
    while place < len(content):
        (byte_count,) = struct.unpack_from(">I", content, place + 8)
        yield content[place + 58 : place + 16 + byte_count]
        place += 16 + byte_count


def table(addresses):
    """Prefixes of all lengths around the addresses, with a route of its own for each."""
    chance = random.Random(7)
    found = {}
    for address in sorted(addresses):
        for length in chance.sample(range(9, 33), 3):
            number = len(found) + 1
            found.setdefault(
                ipaddress.ip_network(f"{address}/{length}", strict=False),
                Route(
                    tuple(chance.randrange(1, 1 << 32) for _ in range(number % 4)),
                    tuple(chance.randrange(1 << 32) for _ in range(number % 3)),
                    f"198.51.100.{number % 250 + 1}",
                    100 + number,
                ),
            )
    return found


def expected(routes, source, destination):
    """The flow's key, or None where a part of it is not known."""

    def longest(address):
        return max(
            (prefix for prefix in routes if ipaddress.ip_address(address) in prefix),
            key=lambda prefix: prefix.prefixlen,
            default=None,
        )

    origin, target = longest(source), longest(destination)
    if origin is None or target is None:
        return None
    path, communities, hop, preference, _ = routes[target]
    if not path or not communities:
        return None
    return ",".join(
        map(
            str,
            [
                source,
                destination,
                SYSTEM,
                (routes[origin].path or (SYSTEM,))[-1],
                path[-1],
                path[0],
                "-".join(map(str, path)),
                hop,
                "-".join(f"{community >> 16}:{community & 0xFFFF}" for community in communities),
                preference,
            ],
        )
    )


def define(server, path, body):
    equal(f"PUT {path}", server.ask(path, "PUT", body=json.dumps(body)).status, 204)


def prefixes(server, name="peer"):
    return server.json(f"/bgp/neighbor/{name}/json")["state"].get("prefixes")


def flows(server, name):
    return {flow["key"] for flow in server.json(f"/activeflows/ALL/{name}/json?maxFlows=10000")}


def keys_of_a_capture(server, port, folder):
    """Of what is sent to `port`, by the definitions of `server`."""
    capture = simulated(folder, 20)
    datagrams = list(payloads(capture.path))
    define(server, "/flow/pairs/json", {"keys": "ipsource,ipdestination", "value": "bytes", "n": 1000, "t": 600})
    send_udp(port, datagrams)
    pairs = wait_until("there are pairs", lambda: found if len(found := flows(server, "pairs")) > 20 else None, 20)
    routes = table({address for pair in pairs for address in pair.split(",")})
    # Inside the AS, which is where local preferences come from.
    define(server, "/bgp/neighbor/peer/json", {"address": "127.0.0.8", "as": SYSTEM, "localAs": SYSTEM})
    define(server, "/bgp/source/all/json", {"neighbor": "peer"})
    define(server, "/flow/routed/json", {"keys": ",".join(KEYS), "value": "bytes", "n": 1000, "t": 600})
    peer = Peer(int(server.ready["bgp"]), SYSTEM, "127.0.0.8")
    peer.announce(update(route, packed(prefix)) for prefix, route in routes.items())
    peer.end()
    for what in ["as announced", "after changes"]:
        wait_equal(f"all prefixes are there, {what}", lambda: prefixes(server), len(routes))
        look_up(server, port, datagrams, routes, what)
        if what == "as announced":
            gone = list(routes)[::3]
            moved = list(routes)[1::3]
            peer.announce(update(routes[moved[0]], b"", withdrawn=packed(prefix)) for prefix in gone)
            peer.announce(update(Route((1, 2, 3), (5,), "192.0.2.77", 7), packed(prefix)) for prefix in moved)
            routes = {
                prefix: Route((1, 2, 3), (5,), "192.0.2.77", 7) if prefix in moved else route
                for prefix, route in routes.items()
                if prefix not in gone
            }
    top_prefixes(server, port, datagrams, routes)
    peer.close()


def look_up(server, port, datagrams, routes, what):
    """Sends the capture again until its keys are those of the reference."""

    def wanted():
        # Asked each time: the first pairs are there before the last datagrams have been taken in.
        return {key for pair in flows(server, "pairs") if (key := expected(routes, *pair.split(",")))}

    for _ in range(20):
        # Nothing may be left of the table before. Missing keys only need the datagrams again.
        if not flows(server, "routed") <= wanted():
            server.ask("/flow/routed/json", "DELETE")
            define(server, "/flow/routed/json", {"keys": ",".join(KEYS), "value": "bytes", "n": 1000, "t": 600})
        send_udp(port, renumbered(datagrams))
        try:
            wait_until("the keys are those of the table", lambda: flows(server, "routed") == wanted(), 2)
            break
        except Late:
            continue
    keys = wanted()
    check(f"there are pairs with a route, {what}", len(keys) > 5, len(keys))
    equal(f"the keys of {len(keys)} flows come out of the table, {what}", flows(server, "routed"), keys)


ROUND = itertools.count(1)


def renumbered(datagrams):
    """The same packets in later datagrams and samples: with their old sequence numbers, they would be copies."""
    offset = next(ROUND) * 100_000
    for data in datagrams:
        changed = bytearray(data)
        # The datagram's number and uptime follow the version, the IPv4 address and the sub-agent.
        fields, sample = [16, 20], 28
        while sample < len(data):
            fields.append(sample + 8)
            sample += 8 + struct.unpack_from(">I", data, sample + 4)[0]
        for field in fields:
            (number,) = struct.unpack_from(">I", data, field)
            struct.pack_into(">I", changed, field, (number + offset) % (1 << 32))
        yield bytes(changed)


def top_prefixes(server, port, datagrams, routes):
    path = "/bgp/topprefixes/127.0.0.8/json?minPrefix=1&maxPrefixes=1000"

    def counted():
        answer = server.json(path)
        send_udp(port, renumbered(datagrams[:200]))
        return answer if len(answer["topPrefixes"]) > 2 else None

    answer = wait_until("there are prefixes", counted, 20)
    equal("the session's state", (answer["state"], answer["nPrefixes"]), ("established", len(routes)))
    values = [row["value"] for row in answer["topPrefixes"]]
    equal("the largest first", values, sorted(values, reverse=True))
    check(
        "their share of the traffic",
        abs(sum(values) / answer["valueTotal"] * 100 - answer["valuePercentCoverage"]) < 0.01,
        answer,
    )
    for row in answer["topPrefixes"]:
        network = Network(row["prefix"])
        around = [str(other) for other in routes if other != network and network.subnet_of(other)]
        equal(
            f"{network}: next larger",
            row.get("parentprefix"),
            max(around, key=lambda other: int(other.split("/")[1]), default=None),
        )
        equal(f"{network}: next hop", row["nexthop"], routes[network].next_hop)
    first = answer["topPrefixes"][0]
    equal(
        "the route to an address",
        server.json(f"/bgp/prefix/peer/json?address={first['prefix'].split('/')[0]}")["prefix"].split("/")[0],
        first["prefix"].split("/")[0],
    )
    define(server, "/bgp/route/again/json", first)


def test_tables():
    with temporary_directory() as folder, serving(*SERVER) as server:
        keys_of_a_capture(server, server.sflow, folder)
    # The workers have the tables from the coordinator.
    with temporary_directory() as folder, clustered(workers=2, options=SERVER[:-2]) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        keys_of_a_capture(cluster.front, int(ingest.ready["sflow"]), folder)
