"""A routed fabric of Open vSwitch in a network namespace, and a Weir without any configuration: discovery, totals and a
cut cable.

    h1, h2 -- leaf1 -- spine -- panel -- leaf2 -- h3

Each switch is an sFlow agent, and routes with OpenFlow rules. The patch panel is a bridge without sFlow: when its ports
go down, both switches lose the carrier, whereas taking down one end of a veth pair is a shutdown.
"""

import contextlib
import socket

import pytest
from weirtest import check, equal, figure, serving, wait_equal, wait_until
from weirtest.ovs import open_vswitch, run
from weirtest.switches import cables, frame, mac, problems

AGENTS = {"leaf1": "127.0.0.11", "spine": "127.0.0.10", "leaf2": "127.0.0.12"}
HOSTS = {"h1-1": "10.1.0.1", "h2-1": "10.1.0.2", "h3-1": "10.2.0.1"}
CABLES = [
    ("h1-1", "leaf1-1"),
    ("h2-1", "leaf1-2"),
    ("h3-1", "leaf2-1"),
    ("leaf1-9", "spine-1"),
    ("spine-2", "panel-1"),
    ("panel-2", "leaf2-9"),
]
PORTS = [port for ends in CABLES for port in ends]
MACS = {port: number for number, port in enumerate(PORTS, 1)}
# The prefix, the output port and the next hop.
ROUTES = [
    ("10.1.0.1", "leaf1-1", "h1-1"),
    ("10.1.0.2", "leaf1-2", "h2-1"),
    ("10.2.0.0/16", "leaf1-9", "spine-1"),
    ("10.1.0.0/16", "spine-1", "leaf1-9"),
    ("10.2.0.0/16", "spine-2", "leaf2-9"),
    ("10.2.0.1", "leaf2-1", "h3-1"),
    ("10.1.0.0/16", "leaf2-9", "spine-2"),
]
FLOWS = [("h1-1", "h3-1"), ("h2-1", "h3-1"), ("h3-1", "h1-1")]
SAMPLING, BURST = 4, 10
# With 600 samples, the tolerance is seven standard deviations.
FRAMES_MIN, TOLERANCE = 600 * SAMPLING, 0.25


def node(port):
    return port.partition("-")[0]


class Hosts:
    """Raw sockets at the hosts' ports, and the number of frames that have crossed the fabric."""

    def __init__(self, stack):
        self.frames = 0
        self.sockets = {port: stack.enter_context(socket.socket(socket.AF_PACKET, socket.SOCK_RAW)) for port in HOSTS}
        for port, raw in self.sockets.items():
            raw.bind((port, 0x0800))
            raw.settimeout(60)

    def send(self):
        """Sends a burst of each flow and waits for it, so that no queue overflows on a busy machine."""
        for source, destination in FLOWS:
            data = frame(MACS[source], MACS[dict(CABLES)[source]], 64, (HOSTS[source], HOSTS[destination])).ljust(
                14 + 1000, b"\0"
            )
            for _ in range(BURST):
                self.sockets[source].send(data)
            for _ in range(BURST):
                assert self.sockets[destination].recv(2000)[:6] == mac(MACS[destination])
            self.frames += BURST


@pytest.fixture
def hosts(directory):
    with open_vswitch(directory, CABLES, [*AGENTS, "panel"]), contextlib.ExitStack() as stack:
        run(
            "ovs-vsctl"
            + "".join(f" -- set-fail-mode {name} secure" for name in [*AGENTS, "panel"])
            + "".join(f" -- add-port {node(port)} {port}" for port in PORTS if port not in HOSTS)
        )
        for prefix, port, hop in ROUTES:
            source, destination = mac(MACS[port]).hex(":"), mac(MACS[hop]).hex(":")
            run(
                f"ovs-ofctl add-flow {node(port)} ip,nw_dst={prefix},actions=dec_ttl,mod_dl_src:{source},mod_dl_dst:{destination},output:{port}"
            )
        run("ovs-ofctl add-flow panel actions=all")
        yield Hosts(stack)


def frames(server, mode, agents="ALL", selection=""):
    """The estimated number of frames, and the share of unknown role."""
    response = server.json(f"/history/flows/{agents}/json?value=frames&exact=true&aggMode={mode}&filter={selection}")
    return sum(flow["total"] for flow in response["flows"]), response.get("unknownShare")


def place(location):
    return location.get("agent"), location.get("port")


@pytest.mark.timeout(240)
def test_fabric(hosts):
    with serving("--sflow-port", "0") as server:
        for name, agent in AGENTS.items():
            run(
                f'ovs-vsctl -- --id=@s create sflow agent={agent} target="127.0.0.1:{server.sflow}" sampling={SAMPLING} polling=1'
                f" -- set bridge {name} sflow=@s"
            )
        wait_equal("all switches report", lambda: set(server.json("/agents/json")), set(AGENTS.values()), 30)
        links = {
            " ".join(sorted(f"{AGENTS[node(port)]}:{port}" for port in ends))
            for ends in [("leaf1-9", "spine-1"), ("spine-2", "leaf2-9")]
        }
        wait_equal(
            "the links are discovered",
            lambda: hosts.send() or cables(server.json("/topology/discovered/json")),
            links,
            60,
        )

        while hosts.frames < FRAMES_MIN:
            hosts.send()
        least = (1 - TOLERANCE) * hosts.frames
        wait_until(
            "each switch has sampled the traffic",
            lambda: all(frames(server, "sum", agent)[0] > least for agent in AGENTS.values()),
            30,
        )
        entering = "inputifindex=" + ",".join(str(socket.if_nametoindex(dict(CABLES)[port])) for port in HOSTS)
        # The last samples may arrive between the two queries.
        wait_equal(
            "dedup counts at the host ports",
            lambda: frames(server, "dedup")[0] - frames(server, "sum", selection=entering)[0],
            0,
            30,
        )
        total, unknown = frames(server, "dedup")
        figure("dedup / frames sent", f"{total:.0f} / {hosts.frames}")
        check("which is each frame once", abs(total - hosts.frames) < TOLERANCE * hosts.frames, (total, hosts.frames))
        equal("no role is unknown", unknown, 0)
        located = server.json("/fabric/host/json?address=10.1.0.2")["locations"]
        equal(
            "a host is at its port",
            [place(one["location"]) for one in located if one["attached"]],
            [(AGENTS["leaf1"], "leaf1-2")],
        )
        hops = server.json("/fabric/path/json?source=10.1.0.1&destination=10.2.0.1")["hops"]
        equal("its path", [hop["agent"] for hop in hops], list(AGENTS.values()))
        wait_equal("the fabric is healthy", lambda: problems(server), [], 30)

        for port in ("panel-1", "panel-2"):
            run(f"ip link set {port} down")

        def reported():
            return [
                (
                    one["kind"],
                    one["severity"],
                    {place(one["location"]), place(one.get("peer", {}))},
                    one["evidence"].get("endsDown"),
                )
                for one in problems(server)
            ]

        ends = {(AGENTS["spine"], "spine-2"), (AGENTS["leaf2"], "leaf2-9")}
        wait_equal("a cut cable is one problem", reported, [("link_down", "critical", ends, 2)], 60)
