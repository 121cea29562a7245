"""Debian's Open vSwitch with its userspace datapath, a topology and known traffic, in a network namespace of the test's
own.

h1 -- s1 -- s2 == s3 -- h2        s2 and s3 are connected by an LACP bond, of which the topology names one member
"""

import json
import math
import socket
import struct
import time

import pytest
from weirtest import check, equal, serving, wait_equal, wait_until
from weirtest.ovs import open_vswitch, run

SOURCE, DESTINATION = "198.51.100.1", "203.0.113.9"
FRAMES, FRAME_BYTES, T = 200, 1000, 600
CABLES = [
    ("h1-eth0", "s1-eth1"),
    ("s1-eth2", "s2-eth1"),
    ("s2-eth2", "s3-eth1"),
    ("s2-eth3", "s3-eth3"),
    ("s3-eth2", "h2-eth0"),
]
LINKS = {
    "s1-s2": {"node1": "s1", "port1": "s1-eth2", "node2": "s2", "port2": "s2-eth1"},
    "s2-s3": {"node1": "s2", "port1": "s2-eth2", "node2": "s3", "port2": "s3-eth1"},
}


@pytest.fixture
def switches(directory):
    with open_vswitch(directory, CABLES, ["s1", "s2", "s3"]):
        run(
            "ovs-vsctl"
            + "".join(f" -- add-port {port[:2]} {port}" for port in ("s1-eth1", "s1-eth2", "s2-eth1", "s3-eth2"))
            + " -- add-bond s2 s2-bond s2-eth2 s2-eth3 lacp=active -- add-bond s3 s3-bond s3-eth1 s3-eth3 lacp=active"
        )
        wait_equal("the bond is up", lambda: run("ovs-appctl bond/show").count(": enabled"), 4, 30)
        yield


def send_traffic():
    """Sends frames from h1, each after the previous one has reached h2."""
    payload = FRAME_BYTES - 4 - 14
    frame = bytes.fromhex("020000000002 020000000001 0800") + struct.pack(
        ">BBHHHBBH4s4sHHHH",
        0x45,
        0,
        payload,
        0,
        0,
        64,
        17,
        0,
        socket.inet_aton(SOURCE),
        socket.inet_aton(DESTINATION),
        40000,
        9,
        payload - 20,
        0,
    ).ljust(payload, b"\0")
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as h1, socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as h2:
        h1.bind(("h1-eth0", 0))
        h2.bind(("h2-eth0", 0x0800))
        h2.settimeout(30)
        for _ in range(FRAMES):
            h1.send(frame)
            assert h2.recv(2000) == frame


def test_open_vswitch(switches, directory):
    ifindex = {end: str(socket.if_nametoindex(end)) for ends in CABLES for end in ends}
    nodes = {
        name: {
            "agent": "127.0.0.1",
            "ports": {port: {"ifindex": index} for port, index in ifindex.items() if port.startswith(name)},
        }
        for name in ("s1", "s2", "s3")
    }
    flow = {"keys": "ipsource,ipdestination", "value": "bytes", "t": T}
    flows = {"pair": flow, "entering": flow | {"filter": "direction=ingress&link:inputifindex=null"}}
    (directory / "define.json").write_text(json.dumps({"topology": {"nodes": nodes, "links": LINKS}, "flows": flows}))
    with serving("--sflow-port", "0", "--define", directory / "define.json") as server:
        run(
            f'ovs-vsctl -- --id=@s create sflow agent=127.0.0.1 target="127.0.0.1:{server.sflow}" sampling=1 polling=1'
            + "".join(f" -- set bridge {name} sflow=@s" for name in nodes)
        )
        wait_equal(
            "all ports have counters",
            lambda: server.json("/metric/ALL/sum:agg_attachedaggid/json")[0]["metricN"],
            4,
            30,
        )
        wait_equal("the links are up", lambda: server.json("/topology/status/json")["links"], {"up": 2}, 30)
        started = time.monotonic()
        send_traffic()
        # Every frame is sampled, so only the decay since the start makes a rate differ from this.
        rate = FRAMES * FRAME_BYTES / T

        def expect(what, probe, times=1):
            def complete():
                value = probe()
                return value if value >= times * rate * math.exp((started - time.monotonic()) / T) else None

            value = wait_until(what, complete, 30)
            check(what, value <= times * rate * 1.0001, f"{value} instead of {times * rate}")

        def total(path):
            return lambda: sum(flow["value"] for flow in server.json(f"/activeflows/{path}"))

        expect("three switches see the flow", total("ALL/pair/json?aggMode=sum"), times=3)
        expect("the edge has it once", total("ALL/pair/json?aggMode=edge"))
        expect("so has a filter by direction and link", total("ALL/entering/json?aggMode=sum"))
        for link in LINKS:
            expect(
                f"link {link}",
                lambda link=link: sum(
                    end.get("metricValue", 0) for end in server.json(f"/topology/link/{link}/pair/json")
                ),
            )
        located = server.json(f"/topology/locate/json?address={SOURCE}")
        equal("the host is at its port only", [(one["node"], one["port"]) for one in located], [("s1", "s1-eth1")])
        edge = {port["port"] for port in server.json("/topology/ports/EDGE/json")} & ifindex.keys()
        equal("the edge ports", edge, {"s1-eth1", "s3-eth2"})
        equal(
            "every bridge's name selects the agent",
            [len(server.json(f"/agents/json?agent={name}")) for name in nodes],
            [1, 1, 1],
        )
