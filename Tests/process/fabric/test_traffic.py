"""Paths, drops, hosts and colliding flows, which come from the history."""

import json
import pathlib

from weirtest import check, equal, wait_equal
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.faults import simulate_faults
from weirtest.switches import Network, frame, replayed


def flows_of(truth):
    return {tuple(flow.split(",")) for flow in truth["flows"].split(";")}


def tuples(flows):
    return {
        tuple(str(flow[name]) for name in ("source", "destination", "protocol", "sourcePort", "destinationPort"))
        for flow in flows
    }


def test_simulated_fabric(directory):
    path = pathlib.Path(directory, "faults.pcap")
    truths = simulate_faults(path, "--duration", 120, "--fault", "discards:start=50,ecmp-imbalance:start=50")
    blackhole, collision = (
        next(truth for truth in truths if truth["kind"] == kind) for kind in ("discards", "ecmp-imbalance")
    )
    [dropped], large = flows_of(blackhole), min(flows_of(collision))
    paths = [
        "/fabric/ecmp/json",
        "/fabric/drops/json",
        "/fabric/host/json?address=10.1.2.3",
        *(
            f"/fabric/path/json?source={flow[0]}&destination={flow[1]}&filter=or:tcpsourceport:udpsourceport={flow[3]}"
            for flow in (large, dropped)
        ),
    ]
    with replayed(path) as server:
        responses = ecmp, drops, host, through, into = [server.json(path) for path in paths]
        equal(
            "before it began, the flow has no path",
            server.json(f"{paths[3]}&to={int(collision['begin']) - 2000}")["hops"],
            [],
        )
        equal(
            "and nothing was dropped",
            server.json(f"/fabric/drops/json?to={int(blackhole['begin']) - 2000}")["reasons"],
            [],
        )
        equal(
            "by MAC address",
            server.json("/fabric/host/json?address=02:00:00:00:07:01")["locations"][0]["location"],
            host["locations"][0]["location"],
        )
        equal("an unknown host", server.json("/fabric/host/json?address=192.0.2.1")["locations"], [])
        for query in (
            "path/json",
            "path/json?source=leaf1",
            "path/json?filter=ipsorce=1",
            "path/json?source=10.0.0.0/8|vlan=1",
            "host/json",
            "host/json?address=x",
            "drops/json?maxRows=x",
            "drops/json?from=-1m&to=-2m",
        ):
            equal(query, server.ask(f"/fabric/{query}").status, 400)

    group = ecmp["groups"][0]
    equal(
        "the imbalanced group",
        (group["node"], group["busiest"], group["imbalanced"]),
        (collision["node"], collision["port"], True),
    )
    check("names the colliding flows", flows_of(collision) <= tuples(group["flows"]), (collision, group))

    port = next(
        port for port in drops["ports"] if port["reasons"][:1] and port["reasons"][0]["reason"] == "blackhole_route"
    )
    equal(
        "the dropping port",
        (port["location"]["node"], port["location"]["port"]),
        (blackhole["node"], blackhole["port"]),
    )
    check("with its counter", port["inputDiscardsPerSecond"] > 100, port)
    equal("the dropped flow", tuples(flow for flow in drops["flows"] if flow["reason"] == "blackhole_route"), {dropped})

    [location] = host["locations"]
    equal(
        "the host",
        [
            location["location"]["node"],
            location["location"]["port"],
            *map(location.get, ("attached", "mac", "vlan", "name")),
        ],
        ["leaf2", "swp3", True, "020000000701", 101, "host7"],
    )

    equal(
        "three hops",
        [(hop["hop"], hop["node"]) for hop in through["hops"]][:2] + [len(through["hops"])],
        [(1, collision["node"]), (2, collision["peer"]), 3],
    )
    equal("through the hot uplink", through["hops"][0]["branches"][0]["output"]["port"], collision["port"])
    check("at its rate", all(6e8 < hop["bitsPerSecond"] < 8e8 for hop in through["hops"]), through)
    last = into["hops"][-1]
    equal(
        "the path ends at the drops",
        (last["hop"], last["node"], last["drops"][0]["reason"]),
        (2, blackhole["node"], "blackhole_route"),
    )
    check("and names the problem", f"discards:{blackhole['agent']}:{blackhole['ifindex']}:in" in last["problems"], last)

    with clustered(workers=2) as cluster:
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        wait_equal("a cluster responds the same", lambda: [cluster.front.json(path) for path in paths], responses)


def test_branches_and_bridges(directory):
    """Host, bridge a, router b, routers c and d in parallel, router e."""
    net = Network()
    net.switches(*"edcba")
    for switch, port, output, ttl in [
        ("a", 1, 2, 64),
        ("b", 1, 2, 64),
        ("b", 1, 3, 64),
        ("c", 1, 2, 63),
        ("d", 1, 2, 63),
        ("e", 1, 3, 62),
        ("e", 2, 3, 62),
    ]:
        net.receive(
            switch, port, frame(1 if ttl == 64 else ttl, 2, ttl=ttl), output=output, vlan=5 if switch == "a" else None
        )
    path = net.write(pathlib.Path(directory, "network.pcap"))
    trunk = json.dumps(
        {"topology": {"links": {"trunk": {"node1": "a", "port1": "swp2", "node2": "b", "port2": "swp1"}}}}
    )
    define = pathlib.Path(directory, "trunk.json")
    define.write_text(trunk)

    def located(server):
        return [
            (found["location"]["node"], found["location"]["port"], found["vlan"])
            for found in server.json("/fabric/host/json?address=10.1.0.1")["locations"]
        ]

    with replayed(path, "--define", define) as server:
        hops = server.json("/fabric/path/json?source=10.1.0.1&destination=10.2.0.0/16")["hops"]
        equal(
            "hops",
            [(hop["hop"], hop["node"], len(hop["branches"])) for hop in hops],
            [(1, "a", 1), (2, "b", 2), (3, "d", 1), (3, "c", 1), (4, "e", 2)],
        )
        equal("the host is at the bridge", located(server), [("a", "swp1", 5)])
    with replayed(path, "--define", define, "--history-memory", 0) as server:
        for query in ("path/json?source=10.1.0.1", "drops/json", "host/json?address=10.1.0.1"):
            history = server.json(f"/fabric/{query}")["history"]
            check(
                f"{query} says that the history is disabled",
                not history["enabled"] and "disabled" in history["warning"],
                history,
            )
        check("the log names the checks that are off", any("loops, storms" in line for line in server.errors))
        equal("the topology still locates the host", located(server), [("a", "swp1", 5)])
