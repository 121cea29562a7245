"""Links that name LAGs, and names after a change of address or ifIndex, on one server and in a cluster; and captures of
agents that deviate from the usual."""

import contextlib
import json
import socket
import struct

import pytest
from weirtest import (
    capture,
    check,
    counters_sample,
    datagram,
    equal,
    framed,
    generic_interface,
    host_description,
    port_name,
    serving,
)
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.inputs import input_file
from weirtest.traffic import packet_sample

A, C = "198.51.100.1", "203.0.113.9"
PAIR = {"keys": "ipsource,ipdestination", "value": "bytes", "t": 10}
everywhere = pytest.mark.parametrize("workers", [0, 2], ids=["server", "cluster"])


@contextlib.contextmanager
def replayed(directory, path, topology=None, workers=0, **flows):
    define = directory / "define.json"
    define.write_text(json.dumps({"topology": topology or {}, "flows": {"pair": PAIR, **flows}}))
    if workers:
        with clustered(workers=workers, options=["--define", define]) as cluster:
            cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 60)
            yield cluster.front
    else:
        with serving("--sflow-port", "0", "--define", define, *replay(path)) as server:
            server.wait_line("replayed ", 60)
            yield server


def near(what, seen, expected):
    check(what, seen == pytest.approx(expected, rel=0.01), f"{seen} instead of {expected}")


def flow_rates(server, query):
    return [flow["value"] for flow in server.json(f"/activeflows/ALL/{query}")]


def link_values(server, link, metric):
    return [end.get("metricValue", 0) for end in server.json(f"/topology/link/{link}/{metric}/json")]


def located(server):
    return [(one["node"], one["port"]) for one in server.json(f"/topology/locate/json?address={A}")]


def link(node1, port1, node2, port2):
    return {"node1": node1, "port1": port1, "node2": node2, "port2": port2}


def host(second, name):
    return counters_sample(second + 1, 2, 1, host_description(name))


def port(second, index, name, rate=10**8, aggregate=None):
    lag = [] if aggregate is None else [framed(7, bytes(16) + struct.pack(">I", aggregate) + bytes(36))]
    return counters_sample(second + 1, 0, index, generic_interface(index, 10**10, rate * second), port_name(name), *lag)


def packet(sequence, at, ports):
    return packet_sample(sequence, socket.inet_aton(A), socket.inet_aton(C), at=at, ports=ports)


def write(directory, datagrams):
    """`datagrams` are (second, agent, samples)."""
    return capture(
        directory / "agents.pcap",
        [(second, agent, datagram(agent, second + 1, *samples)) for second, agent, samples in sorted(datagrams)],
    )


@everywhere
@pytest.mark.parametrize(("named", "sampled"), [("bond0", (1, 2)), ("swp1", (10, 10))])
def test_lag(directory, workers, named, sampled):
    """The topology names the aggregate and the agent samples the members, or the other way round."""
    datagrams = []
    for second in range(60):
        for agent, name, at in [("192.0.2.1", "leaf", 5), ("192.0.2.2", "spine", sampled[second % 2])]:
            counters = [
                host(second, name),
                port(second, 5, "swp5"),
                port(second, 10, "bond0", 2 * 10**8, aggregate=0),
                port(second, 1, "swp1", aggregate=10),
                port(second, 2, "swp2", aggregate=10),
            ]
            datagrams.append((second, agent, [*counters, packet(second + 1, at, (at, 9))]))
    with replayed(
        directory, write(directory, datagrams), {"links": {"l": link("leaf", named, "spine", named)}}, workers
    ) as server:
        near("the edge has the flow once", flow_rates(server, "pair/json?aggMode=edge"), [1.05e6])
        near("the link has all of it", link_values(server, "l", "pair"), [0, 1.05e6])
        near("counters of edge ports", server.json("/metric/EDGE/sum:ifinoctets/json")[0]["metricValue"], 2e8)
        equal("the host is not at the uplink", located(server), [("leaf", "swp5")])
        equal(
            "all interfaces of the LAG lead to the other node",
            [(one["link"], one["remotenode"]) for one in server.json("/topology/ports/CORE/json")],
            [("l", "spine")] * 3 + [("l", "leaf")] * 3,
        )


def test_a_port_does_not_inherit_the_link_of_a_former_member(directory):
    """At a reboot, a member of the uplink and a host port exchange their ifIndexes."""
    datagrams = []
    for second in range(0, 141, 20):
        uptime, member, other = (second, 1, 2) if second < 120 else (second - 120, 2, 1)
        samples = [
            host(uptime, "leaf"),
            port(uptime, 10, "bond0", aggregate=0),
            port(uptime, member, "swp1", aggregate=10),
            port(uptime, other, "swp2"),
        ]
        sent = datagram("192.0.2.1", uptime // 20 + 1, *samples, uptime=1000 * (uptime + 10))
        datagrams.append((second, "192.0.2.1", sent))
    topology = {"links": {"l": link("leaf", "bond0", "spine", "bond0")}}
    with replayed(directory, capture(directory / "reboot.pcap", datagrams), topology) as server:
        rows = server.json("/table/CORE/ifname/json")
        equal("the ports of the link", sorted(row[0]["metricValue"] for row in rows), ["bond0", "swp1"])


@everywhere
def test_names(directory, workers):
    """At second 100 leaf1 changes its address and the spelling of its name, and leaf2 renumbers its ports. leaf3 moves
    and returns."""
    datagrams = []
    for second in range(0, 141, 20):
        is_new = second >= 100
        rate = 10**8 if is_new else 3 * 10**8
        datagrams += [
            (
                second,
                "192.0.2.2" if is_new else "192.0.2.1",
                [
                    host(second, "Leaf1.example" if is_new else "leaf1"),
                    port(second, 41, "up", rate),
                    port(second, 5, "swp5"),
                    packet(second + 1, 5, (5, 41)),
                ],
            ),
            (second, "192.0.2.3", [host(second, "LEAF2"), port(second, 259 if is_new else 41, "up", rate)]),
            (
                second,
                "192.0.2.4" if 40 <= second < 100 else "192.0.2.5",
                [host(second, "leaf3"), port(second, 1, "up")],
            ),
            *(
                (second + number, f"192.0.2.1{number}", [host(second, name), port(second, 1, "up")])
                for number, name in enumerate(["sonic", "sonic", "tor.dc1", "tor.dc2"])
            ),
        ]
    topology = {"nodes": {"leaf3": {}}, "links": {"l": link("leaf1", "up", "leaf2.example", "up")}}
    with replayed(directory, write(directory, datagrams), topology, workers) as server:
        equal(
            "the link's ends are the live ones",
            [
                (end["agent"], end["dataSource"], end["metricValue"])
                for end in server.json("/topology/link/l/ifinoctets/json")
            ],
            [("192.0.2.2", "41", 1e8), ("192.0.2.3", "259", 1e8)],
        )
        equal(
            "so are the nodes' agents",
            {name: node["agent"] for name, node in server.json("/topology/nodes/json").items()},
            {"leaf1": "192.0.2.2", "leaf2.example": "192.0.2.3", "leaf3": "192.0.2.5"},
        )
        equal("all metrics by name", server.json("/metric/leaf1/json")["41.ifinoctets"], 1e8)
        equal("a statistic by name", server.json("/metric/leaf1/max:ifinoctets/json")[0]["metricValue"], 1e8)
        equal(
            "the host is located once",
            [one["agent"] for one in server.json(f"/topology/locate/json?address={A}")],
            ["192.0.2.2"],
        )
        selections = {
            "leaf1": [2],
            "LEAF1.example": [2],
            "leaf1.other": [],
            "leaf2": [3],
            "leaf2.example": [3],
            "leaf3": [5],
            "192.0.2.1;leaf3": [1, 5],
            "sonic": [10, 11],
            "tor": [12, 13],
            "TOR": [],
            "TOR.dc2": [13],
        }
        for names, agents in selections.items():
            equal(
                f"{names} selects",
                [one["agent"] for one in server.json(f"/dump/{names}/host_name/json")],
                [f"192.0.2.{n}" for n in agents],
            )


def field(directory, name, topology=None, **flows):
    return replayed(
        directory,
        input_file(f"field/{name}.pcap"),
        topology and json.loads(input_file(f"field/{name}.{topology}.json").read_text()),
        **flows,
    )


def test_field_topologies(directory):
    with field(directory, "ovs", "topology", entering=PAIR | {"filter": "direction=ingress"}) as server:
        equal("input ports", [one["dataSource"] for one in server.json("/dump/ALL/pair/json")], ["3", "5", "7"])
        near(
            "edge and ingress",
            flow_rates(server, "pair/json?aggMode=edge") + flow_rates(server, "entering/json"),
            [1.05e6] * 2,
        )
        near("link", link_values(server, "s1-s2", "pair"), [0, 1.05e6])
        equal("host", located(server), [("s1", "s1-eth1")])
    for topology in ("bonds", "members"):
        with field(directory, "bond", topology) as server:
            near(f"{topology}: edge", flow_rates(server, "pair/json?aggMode=edge"), [1.05e6])
            near(f"{topology}: counters", server.json("/metric/EDGE/sum:ifinoctets/json")[0]["metricValue"], 2e8)
            equal(f"{topology}: host", located(server), [("leaf", "swp5")])
    with field(directory, "moved", "topology") as server:
        near("both ends of the link", link_values(server, "l", "ifinoctets"), [2e8, 2e8])
        near("the agent by name", server.json("/metric/leaf1/json")["41.ifinoctets"], 2e8)


def test_field_records(directory):
    with field(directory, "rates", frames={"value": "frames", "t": 10}) as server:
        near("a sampling rate of 0", server.json("/metric/ALL/3.frames/json")[0]["metricValue"], 4203)
    with field(
        directory, "pseudowire", inner={"keys": "ipsource,macdestination.1,null:vlan", "value": "frames"}
    ) as server:
        keys = {one["dataSource"]: one["topKeys"][0]["key"] for one in server.json("/dump/ALL/inner/json")}
        equal("every pseudowire has its IP source", [key.split(",")[0] for key in keys.values()], [A] * 9)
        equal("tagged, without control word", keys["4"], f"{A},00005E005301,100")
    with field(directory, "optics") as server:
        metrics = server.json("/metric/192.0.2.61/json")
        equal(
            "lanes",
            sorted(value for name, value in metrics.items() if name.startswith("2.") and name.endswith("rxpower")),
            [1, 801, 802, 804],
        )
