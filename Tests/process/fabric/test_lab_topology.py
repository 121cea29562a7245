"""Routers, links, hosts and paths in the captures of a real network, and in hand-built networks of the same classes."""

import json
import pathlib
import struct
import subprocess

import pytest
from weirtest import check, counters_sample, equal, figure, framed, host_description, opaque, weir
from weirtest.inputs import input_file
from weirtest.switches import Network, cables, frame, mac, problems, replayed

CLOS = {f"leaf{leaf}:swp{48 + spine} spine{spine}:swp{leaf}" for leaf in (1, 2, 3) for spine in (1, 2)}
INTERNAL = 0x3FFFFFFF


def discovered(server):
    return cables(server.json("/topology/discovered/json"))


def locations(server, address):
    found = server.json(f"/fabric/host/json?address={address}")["locations"]
    return [
        f"{one['location']['node']} {one['location']['port']}" + ("" if one["attached"] else " (not attached)")
        for one in found
    ]


def kinds(server):
    return [(problem["kind"], problem["location"]["node"]) for problem in problems(server)]


def hops(server, query):
    return [
        (
            hop["hop"],
            hop["node"],
            [tuple(branch.get(end, {}).get("port") for end in ("input", "output")) for branch in hop["branches"]],
        )
        for hop in server.json(f"/fabric/path/json?{query}")["hops"]
    ]


def hsflowd(server):
    equal("problems", kinds(server), [("switch_silent", "spine2")])
    equal("links", discovered(server), CLOS)
    equal("a host", locations(server, "10.2.1.2"), ["leaf2 swp1"])
    equal("a server with an agent is a host", locations(server, "10.1.1.2"), ["leaf1 swp1"])
    equal(
        "each router once",
        hops(server, "source=10.1.2.2&destination=10.3.1.2"),
        [(1, "leaf1", [("swp2", "swp49")]), (2, "spine1", [("swp1", "swp3")]), (3, "leaf3", [("swp49", "swp1")])],
    )


def pmacct(server):
    """It reports no names: swp1 has the ifIndex 3, and swp49 has 6."""
    equal("problems", kinds(server), [("switch_silent", "10.99.0.2")])
    equal("a host", locations(server, "10.2.1.2"), ["10.99.0.12 3"])
    ports = server.json("/fabric/ports/json?agent=10.99.0.12")["ports"]
    statuses = {port["ifindex"]: port["status"] for port in ports}
    equal("only traffic shows that a port is up", [statuses["6"], statuses["7"]], ["up", "unknown"])
    equal(
        "links",
        discovered(server),
        {
            " ".join(sorted([f"10.99.0.{spine}:{2 + leaf}", f"10.99.0.1{leaf}:{5 + spine}"]))
            for leaf in (1, 2, 3)
            for spine in (1, 2)
        },
    )


def loss(server):
    report = server.json("/fabric/problems/json")
    equal("all links are checked", report["coverage"]["linksCheckedForLoss"], 6)
    equal(
        "problems",
        [(one["kind"], one["peer"]["node"], one["peer"]["port"]) for one in report["problems"]],
        [("silent_loss", "leaf2", "swp50")],
    )
    check("of 20 %", all(17 < one["evidence"]["lossPercent"] < 23 for one in report["problems"]), report)
    equal(
        "groups",
        sorted(group["node"] for group in server.json("/fabric/ecmp/json")["groups"]),
        ["leaf1", "leaf2", "leaf3"],
    )


ROWS = {
    "linux-routers-hsflowd": hsflowd,
    "linux-routers-pmacct": pmacct,
    "linux-routers-loss": loss,
    "healthy": lambda server: equal("links, without the server's", discovered(server), CLOS),
    "overload": lambda server: equal("the congested link", discovered(server), {"leaf1:swp50 spine2:swp1"}),
    "moved": lambda server: equal("the new port first", locations(server, "10.2.2.2"), ["leaf3 swp3", "leaf2 swp2"]),
    "moved-to-used-port": lambda server: equal(
        "the new port first", locations(server, "10.1.2.2"), ["leaf2 swp2", "leaf1 swp2"]
    ),
    # The spine's port receives only this host, so nothing rules it out.
    "trunk": lambda server: equal(
        "no port with other hosts", locations(server, "10.1.0.31"), ["10.99.0.13 swp1", "10.99.0.1 swp3"]
    ),
}


@pytest.mark.parametrize("name", ROWS)
def test_lab(name):
    with replayed(
        input_file(f"lab/{name}.pcap"),
        *(["--define", input_file("lab/clos.json")] if name == "linux-routers-loss" else []),
    ) as server:
        ROWS[name](server)


class Captures(Network):
    """Agents that capture packets at each interface."""

    def capture(self, device, port, header, sent=False, source=None, times=range(1, 20, 2)):
        ports = (INTERNAL, port) if sent else (port, INTERNAL)
        for seconds in times:
            self.add(
                seconds,
                device,
                lambda: framed(
                    1,
                    struct.pack(
                        ">8I", self.number(device, source or port, "flow"), source or port, 1000, 0, 0, *ports, 1
                    )
                    + framed(1, struct.pack(">III", 1, 1018, 4) + opaque(header)),
                ),
            )


def test_routers_and_servers(directory):
    net = Captures()
    routers, servers = (
        ["one-way", "ingress-only", "mesh"],
        ["multihomed", "pods", "containers", "undirected", "link-local", "reversed-bond", "self-test"],
    )
    for seconds in (0, 20):
        net.switches(*routers, *servers, seconds=seconds)
    there, back = ("10.1.0.1", "10.2.0.1"), ("10.2.0.1", "10.1.0.1")
    for device in ("one-way", "containers"):
        net.capture(device, 1, frame(1, 2, 64, there))
        net.capture(device, 2, frame(3, 4, 63, there), sent=True)
    net.add(19, "containers", lambda: counters_sample(1, 3, 100001, host_description("web")))
    net.capture("ingress-only", 1, frame(1, 2, 63, there), source=99)
    net.capture("ingress-only", 2, frame(4, 3, 63, back), source=99)
    for port in (1, 2):
        net.capture("mesh", port, frame(10 + port, 20 + port, 60, ("10.7.0.1", "10.8.0.1")))
        net.capture("mesh", 2 + port, frame(22 + port, 12 + port, 59, ("10.7.0.1", "10.8.0.1")), sent=True)
        for device, ttl in [("multihomed", 64), ("pods", 63)]:
            net.capture(device, port, frame(1, 2, 61, there))
            net.capture(device, port, frame(2, 1, ttl, back), sent=True)
        for addresses in (there, back):
            net.capture("undirected", port, frame(1, 2, 64, addresses), source=99)
    for neighbor in (1, 3):
        header = frame(neighbor, 2, 64, (f"10.2.0.{10 + neighbor}", "10.2.0.1"))
        net.capture("reversed-bond", 1, header)
        net.capture("reversed-bond", 2, header, sent=True)
    for port, addresses in [(1, there), (2, back)]:
        net.capture("self-test", port, frame(port, 9, 64, addresses), sent=True)
        net.capture("self-test", 3 - port, frame(9, 3 - port, 62, addresses))
    net.capture("link-local", 1, frame(1, 2, 64, ("169.254.0.1", "169.254.0.2")))
    net.capture("link-local", 2, frame(3, 4, 64, ("169.254.0.2", "169.254.0.1")))
    with replayed(net.write(pathlib.Path(directory, "network.pcap"))) as server:
        inventory = server.get("/inventory/json").text
        equal("switches", [name for name in routers + servers if f'"{name}"' in inventory], routers)
        [hop] = server.json("/fabric/path/json?source=10.7.0.1")["hops"]
        ingress = sum(branch["bitsPerSecond"] for branch in hop["branches"] if "input" in branch)
        equal(
            "several inputs and outputs are one hop, and count once",
            (len(hop["branches"]), hop["bitsPerSecond"]),
            (4, ingress),
        )


def test_hosts_at_shared_ports(directory):
    net = Network()
    for seconds in range(0, 201, 20):
        net.switches("a", "b", "core", seconds=seconds)

    def send(host, times, *ports):
        for switch, port in ports:
            net.receive(switch, port, frame(host, 999, 64, (f"10.1.0.{host}", "10.2.0.1")), times=times)

    always = range(1, 200, 10)
    for host in (1, 2, 3):
        send(host, always, ("b", 1), ("core", 2))
        send(10 + host, always, ("b", 1 + host), ("core", 2))
    send(20, range(1, 100, 10), ("a", 1))
    send(20, range(110, 200, 10), ("b", 1), ("core", 2))
    send(21, range(1, 50, 10), ("a", 3))
    send(22, range(1, 170, 10), ("a", 2))
    send(22, [180, 190], ("a", 3))
    send(23, [50], ("b", 5))
    send(23, [150, 160], ("core", 2))
    with replayed(net.write(pathlib.Path(directory, "network.pcap"))) as server:
        equal("a virtual machine", locations(server, "10.1.0.1"), ["b swp1"])
        equal("moved to a hypervisor", locations(server, "10.1.0.20"), ["b swp1", "a swp1"])
        equal("moved to a port that another host has left", locations(server, "10.1.0.22"), ["a swp3", "a swp2"])
        equal("rarely sampled, last at a trunk", locations(server, "10.1.0.23"), ["b swp5"])


def test_one_way_traffic(directory):
    """Each leaf sends through its ports 2 and 3 to port 1 of two spines, which send nothing back."""
    net = Network()
    # Packets per second: sent at the two ports, and received by the two spines.
    cases = {
        "a": (1000, 300, 1000, 300),
        "b": (1000, 1000, 1000, 1000),
        "c": (1000, 600, 550, 600),
        "d": (1000, 0, 970, 300),
    }
    for number, (leaf, rates) in enumerate(cases.items(), 1):
        net.receive(leaf, 1, frame(100 + number, number, 64), output=2)
        for seconds in range(0, 241, 20):
            for side in (0, 1):
                net.describe(seconds, f"{leaf}{side}")
                net.poll(seconds, leaf, 2 + side, sent=rates[side] * seconds)
                net.poll(seconds + 7, f"{leaf}{side}", 1, received=rates[2 + side] * (seconds + 7))
            net.describe(seconds, leaf)
        for side in (0, 1):
            net.receive(
                f"{leaf}{side}",
                1,
                frame(number, 10 * number + side, 63),
                times=[100] if leaf == "a" else range(1, 20, 2),
            )
    with replayed(net.write(pathlib.Path(directory, "network.pcap"))) as server:
        equal(
            "only distinct counters give links, also beside a loss",
            discovered(server),
            {"a0:swp1 a:swp2", "a1:swp1 a:swp3", "c1:swp1 c:swp3"},
        )
        coverage = server.json("/topology/discovered/json")["coverage"]
        check("discovery is partial, and says so", 0 < coverage["linkedPorts"] < coverage["transitPorts"], coverage)
        adoption = server.ask("/topology/discovered/json", "POST")
        check("so does adoption", "the topology is partial" in adoption.headers.get("warning", ""), adoption.headers)


def test_ports_that_do_not_count(directory):
    """One port counts nothing. Two others count only what they receive, as with pmacct."""
    net = Network()
    net.cable(("a", 1), ("b", 1), (1, 2))
    net.cable(("a", 2), ("b", 2), (3, 4))
    for seconds in range(0, 241, 20):
        net.poll(seconds, "a", 1, sent=1000 * seconds)
        net.poll(seconds, "b", 1)
        for switch in "ab":
            net.poll(seconds, switch, 2, received=1000 * seconds)
    with replayed(net.write(pathlib.Path(directory, "network.pcap"))) as server:
        report = server.json("/fabric/problems/json")
        equal("the links remain", len(discovered(server)), 2)
        equal("they are not checked", report["coverage"]["linksCheckedForLoss"], 0)
        equal("no loss", [problem for problem in report["problems"] if problem["kind"] == "silent_loss"], [])


def lldp(system, port):
    fields = [(1, b"\x04" + mac(999)), (2, b"\x05" + port.encode()), (3, b"\0\x78"), (5, system.encode()), (0, b"")]
    return (
        bytes.fromhex("0180c200000e")
        + mac(998)
        + b"\x88\xcc"
        + b"".join(struct.pack(">H", kind << 9 | len(value)) + value for kind, value in fields)
    )


@pytest.mark.parametrize("lldp_times", [[], [130], [130, 330]], ids=["stale", "half", "renewed"])
def test_swapped_cables_are_no_silent_loss(directory, lldp_times):
    """Two leaves with different loads swap their ports of a spine, which are down from second 90 to 110."""
    net = Network()
    rates = {"leaf1": 3000, "leaf2": 1000}
    for port, (leaf, other) in enumerate([("leaf1", "leaf2"), ("leaf2", "leaf1")], 1):
        net.receive("spine", port, lldp(leaf, "swp1"), times=[5])
        net.receive("spine", port, lldp(other, "swp1"), times=lldp_times[port - 1 : port])
        for seconds in range(0, 401, 20):
            before, after, status = min(seconds, 90), max(seconds - 110, 0), 1 if 90 < seconds < 110 else 3
            net.describe(seconds, leaf)
            net.poll(seconds, leaf, 1, sent=rates[leaf] * (before + after), status=status)
            net.poll(seconds, "spine", port, received=rates[leaf] * before + rates[other] * after, status=status)
    net.describe(400, "spine")
    with replayed(net.write(pathlib.Path(directory, "network.pcap"))) as server:
        report = server.json("/fabric/problems/json")
        equal("no loss", [problem["summary"] for problem in report["problems"] if problem["kind"] == "silent_loss"], [])
        equal("only confirmed links are checked", report["coverage"]["linksCheckedForLoss"], len(lldp_times))
        if len(lldp_times) == 2:
            equal("the new links", discovered(server), {"leaf2:swp1 spine:swp1", "leaf1:swp1 spine:swp2"})


def test_discovery_of_248_switches(directory):
    path = pathlib.Path(directory, "fabric.pcap")
    options = {"leaves": 240, "spines": 8, "hosts": 1, "duration": 300, "elephants": 20, "mice": 40, "rate": 10000}
    subprocess.run(
        [weir(), "simulate", "--write", path, *(f"--{name}={value}" for name, value in options.items())],
        check=True,
        capture_output=True,
    )
    truth = {f"leaf{leaf}:swp{48 + spine} spine{spine}:swp{leaf}" for leaf in range(1, 241) for spine in range(1, 9)}
    with replayed(path) as server:
        topology = server.json("/topology/discovered/json")
        ends = {f"{port['node']}:{port['port']}" for port in server.json("/fabric/roles/json")["ports"]}
    found, sampled = cables(topology), {link for link in truth if ends.intersection(link.split())}
    figure("links", f"{len(found)} of {len(sampled)} with samples; {json.dumps(topology['coverage'])}")
    equal("no false link", found - truth, set())
    check(
        "95 % of the links with samples", len(found & sampled) >= 0.95 * len(sampled) > 400, (len(found), len(sampled))
    )
