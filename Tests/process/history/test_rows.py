"""With `dedup`, a packet counts once in each row whose value it has at some port."""

import itertools
import json

import pytest
from weirtest import check, equal, wait_equal
from weirtest.laws.servers import cluster_trial, server_trial
from weirtest.overlay_packets import udp, vxlan
from weirtest.switches import Network, frame, mac, replayed

TIMES = range(1, 101)
# The samples of one flow at one port.
FLOW = len(TIMES)
PROVIDER = "null:[label:outputifindex:provider]:-"


def network(*switches):
    net = Network()
    for seconds in range(0, 101, 20):
        net.switches(*switches, seconds=seconds)
    return net


def flows(server, query):
    return server.json(f"/history/flows/ALL/json?value=frames&aggMode=dedup&exact=true&{query}")


def counts(response):
    """In flows."""
    return {flow["key"]: round(flow["total"] / 1000 / FLOW, 1) for flow in response["flows"]}


def label(server, ports, **labels):
    server.ask("/label/ports/json", "PUT", body=json.dumps({"ports": ports, "labels": labels}))


def routed_vlans(directory):
    """Two hosts of VLAN 10 send through a routing core to VLAN 20, from which one sends back."""
    net = network("left", "core", "right")
    there = [("left", 1, 5, 10, 64), ("core", 1, 2, 10, 64), ("right", 5, 1, 20, 63)]
    back = [("right", 1, 5, 20, 64), ("core", 2, 1, 20, 64), ("left", 5, 1, 10, 63)]
    for hops, hosts in (there, (1, 9)), (there, (2, 9)), (back, (9, 1)):
        for switch, entry, output, vlan, ttl in hops:
            macs = (hosts[0], 99) if ttl == 64 else (99, hosts[1])
            packet = frame(*macs, ttl, [f"10.{1 + host // 9}.0.{host}" for host in hosts])
            net.receive(switch, entry, packet, output, vlan, TIMES)
    return net.write(directory / "vlans.pcap")


def test_routed_vlans(directory):
    capture = routed_vlans(directory)
    with server_trial(capture) as single, cluster_trial(capture, single) as cluster:
        for server in single.server, cluster.server:
            response = flows(server, "keys=vlansource")
            equal("each VLAN has all three flows", counts(response), {"10": 3, "20": 3})
            equal("as its filter has", counts(flows(server, "filter=vlansource%3D20")), {"": 3})
            equal("the total has each once", (response["rowsOverlap"], response["whole"]["total"]), (True, 3000 * FLOW))
            entering = flows(server, "keys=vlansource&overlap=false")
            equal("only the first VLAN", (counts(entering), "rowsOverlap" in entering), ({"10": 2, "20": 1}, False))
            check("hosts do not overlap", "rowsOverlap" not in flows(server, "keys=hostsource"))
            table = server.get("/history/flows/ALL/csv?value=frames&aggMode=dedup&keys=vlansource")
            check("a table says so too", "more than the total" in table.headers["Warning"], table.headers)


def test_a_default_is_for_packets_without_a_value(directory):
    """Two hosts send to the provider of another switch, and one to a neighbor."""
    net = network("leaf", "border")
    for port in 1, 2:
        addresses = f"10.1.0.{port}", "198.51.100.1"
        net.receive("leaf", port, frame(port, 50, 64, addresses), 5, times=TIMES)
        net.receive("border", 5, frame(51, 60, 63, addresses), 6, times=TIMES)
    net.receive("leaf", 3, frame(3, 1, 64, ("10.1.0.3", "10.1.0.1")), 1, times=TIMES)
    with replayed(net.write(directory / "provider.pcap")) as server:
        label(server, ["border:swp6"], provider="north")
        wait_equal("the rows", lambda: counts(flows(server, f"keys={PROVIDER}")), {"north": 2, "-": 1})
        equal("the filter of the value", counts(flows(server, f"filter={PROVIDER}%3Dnorth")), {"": 2})
        equal("that of the default", counts(flows(server, f"filter={PROVIDER}%3D-")), {"": 1})
        by_host = counts(flows(server, f"filter={PROVIDER}%3D-&keys=hostsource"))
        equal("and its hosts", by_host, {"10.1.0.3": 1})
        distinct = server.get(f"/history/flows/ALL/json?aggMode=dedup&keys={PROVIDER}&value=count:ipsource")
        check("a function has a warning", "may be too high" in distinct.headers["Warning"], distinct.headers)
        excluding = server.get(f"/history/flows/ALL/json?aggMode=dedup&filter={PROVIDER}!%3Dnorth")
        check("and so has an exclusion", "may be too high" in excluding.headers["Warning"], excluding.headers)
        equal("the selector of the default", counts(flows(server, "label.provider=-&endpoint=destination")), {"": 1})
        equal("the selector", counts(flows(server, "label.provider=north&endpoint=destination")), {"": 2})


@pytest.mark.parametrize("header_bytes", [64, 128])
@pytest.mark.parametrize("destinations", [["10.2.0.1"], ["10.2.0.1", "10.2.0.2"]], ids=["located", "one only receives"])
def test_hosts_behind_a_tunnel(directory, destinations, header_bytes):
    net = network("leaf1", "leaf2")
    ends = "10.255.0.1", "10.255.0.2"
    for destination in destinations:
        packet = udp("10.1.0.1", destination)
        net.receive("leaf1", 1, mac(50) + mac(1) + packet, 5, times=TIMES)
        net.receive("leaf2", 5, (mac(52) + mac(51) + vxlan(packet, 63, ends))[:header_bytes], 1, times=TIMES)
    reply = udp("10.2.0.1", "10.1.0.1")
    net.receive("leaf2", 1, mac(50) + mac(2) + reply, 5, times=TIMES)
    net.receive("leaf1", 5, (mac(54) + mac(53) + vxlan(reply, 63, ends[::-1]))[:header_bytes], 1, times=TIMES)
    with replayed(net.write(directory / "tunnel.pcap")) as server:
        label(server, ["leaf2:swp1"], rack="r2")
        located = "keys=label:ipsource:rack"
        wait_equal("the host that sends has the label", lambda: counts(flows(server, located)), {"r2": 1})
        delivered = counts(flows(server, "label.rack=r2&endpoint=destination"))
        equal("all that the port delivers counts once", delivered, {"": len(destinations)})


def test_rarely_sampled_sources(directory):
    """Each hop samples other sources, so only the links show which samples are repeats."""
    switches = "leaf1", "spine", "leaf2"
    net = network(*switches)
    for hop, switch in enumerate(switches):
        for number in TIMES:
            packet = frame(10 + hop, 20 + hop, 64 - hop, (f"10.{1 + number % 5}.{number}.{1 + hop}", "10.9.0.1"))
            net.receive(switch, 1, packet, 2, times=[number])
    links = {
        near: {"node1": near, "port1": "swp2", "node2": far, "port2": "swp1"}
        for near, far in itertools.pairwise(switches)
    }
    with replayed(net.write(directory / "sparse.pcap")) as server:
        server.ask("/topology/json", "PUT", body=json.dumps({"links": links}))
        rule = {"switches": ["spine", "leaf2"], "labels": {"site": "far"}}
        server.ask("/label/far/json", "PUT", body=json.dumps(rule))
        wait_equal("they count once", lambda: counts(flows(server, "keys=label:agent:site")), {"far": 1})
