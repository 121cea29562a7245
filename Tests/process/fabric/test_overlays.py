"""Fabrics whose leaves or hypervisors put the tenants' packets into tunnels."""

import json
import shutil
import struct

import pytest
from alerts.support import hooks, put
from weirtest import CAPTURE_START, check, equal, serving, wait_equal, wait_until
from weirtest.faults import simulate_faults
from weirtest.overlay_packets import FIRST_VTEP, SECOND_VTEP, VNI, ip, udp, vxlan
from weirtest.release_catalog import release_of
from weirtest.switches import Network, cables, mac, replayed


def hops(path):
    return [(hop["hop"], hop["node"]) for hop in path["hops"]]


@pytest.mark.parametrize("outer", [(FIRST_VTEP, SECOND_VTEP), ("FD00::1", "FD00::2")])
@pytest.mark.parametrize("inner", [("10.1.0.1", "10.2.0.1"), ("2001:DB8::1", "2001:DB8::2")])
def test_guests_of_hypervisors(directory, outer, inner):
    net = Network()
    net.switches("leaf1", "spine", "leaf2")
    for routers, switch in enumerate(["leaf1", "spine", "leaf2"]):
        net.receive(switch, 1, mac(11 + routers) + mac(10 + routers) + vxlan(udp(*inner), 64 - routers, outer), 2)
    with replayed(net.write(directory / "a.pcap")) as server:
        keys = "or:ipsource.inner:ip6source.inner,udpdestinationport.inner,or:ipsource.tunnel:ip6source.tunnel"
        flows = server.json(f"/history/flows/ALL/json?keys={keys},udpdestinationport.tunnel")["flows"]
        equal("the keys", [flow["key"] for flow in flows], [f"{inner[0]},53000,{outer[0]},4789"])
        for source, destination in inner, outer:
            path = server.json(f"/fabric/path/json?source={source}&destination={destination}")
            equal(f"the path of {source}", hops(path), [(1, "leaf1"), (2, "spine"), (3, "leaf2")])
        for (source, _), count in (inner, 0), (outer, 3):
            path = server.json(f"/fabric/path/json?source={source}&filter=udpdestinationport=4789")
            equal("the tunnel's port belongs only to its endpoints", len(hops(path)), count)
        host = server.json(f"/fabric/host/json?address={inner[0]}&tunnels=true")
        equal("the guest is behind its hypervisor", {one["attached"] for one in host["locations"]}, {False})
        equal("its tunnel endpoint", host["tunnels"], [{"endpoint": outer[0], "vni": VNI}])


@pytest.mark.parametrize("inner_ttl", [63, 64], ids=["routed", "bridged"])
def test_leaves_with_a_mac_address_for_each_port(directory, inner_ttl):
    net = Network()
    net.switches("leaf1", "spine", "leaf2")
    for near, far in (1, 2), (2, 1):
        hosts, ends = (f"10.{near}.0.1", f"10.{far}.0.1"), (f"10.255.0.{near}", f"10.255.0.{far}")
        net.receive(f"leaf{near}", 1, mac(10 + near) + mac(near) + udp(*hosts), 6)
        net.receive("spine", near, mac(30 + near) + mac(20 + near) + vxlan(udp(*hosts, inner_ttl), 64, ends), far)
        net.receive(f"leaf{far}", 6, mac(20 + far) + mac(30 + far) + vxlan(udp(*hosts, inner_ttl), 63, ends), 1)
    net.switches("leaf1", "spine", "leaf2", seconds=20)
    with replayed(net.write(directory / "a.pcap")) as server:
        wait_equal("both links", lambda: len(cables(server.json("/topology/discovered/json"))), 2)
        forward = server.json("/fabric/verdict/json?source=10.1.0.1&destination=10.2.0.1&match=udp+port+53000")[
            "forward"
        ]
        equal("the path", (forward["status"], hops(forward)), ("ok", [(1, "leaf1"), (2, "spine"), (3, "leaf2")]))
        tunnel = {"source": FIRST_VTEP, "destination": SECOND_VTEP, "vni": VNI}
        equal("its tunnel", [hop["branches"][0].get("tunnels") for hop in forward["hops"]], [None, [tunnel], [tunnel]])
        reasons = [port["reason"] for port in server.json("/fabric/roles/json?search=spine")["ports"]]
        check("why the spine does not count", "over a link from leaf1" in reasons[0], reasons)


def test_short_headers_and_lags_in_a_released_history(directory):
    """Two leaves each have a server at swp1, the member of the LAG swp5, and sample only 64 bytes of their tunnel.
    Release 0.5, which stored this history and its counting rules, also counted the tunnel at the spine."""
    shutil.unpack_archive(release_of((0, 5)).folder / "overlay.tar.xz", directory)
    interval = f"from={1000 * (CAPTURE_START + 20)}&to={1000 * (CAPTURE_START + 620)}"
    with serving("--data-dir", directory / "data", "--sflow-port", 0) as server:
        path = f"/history/flows/ALL/json?keys=agent&value=frames&{interval}"
        equal("the spine has samples too", len(server.json(f"{path}&aggMode=sum")["flows"]), 3)
        flows = server.json(f"{path}&aggMode=dedup")["flows"]
        equal("only the leaves count", {flow["key"] for flow in flows if flow["total"] > 0}, {"10.9.0.1", "10.9.0.3"})
        equal("and the graph decides the spine's ports", len(flows), 2)


def test_bridged_hypervisors_have_no_link(directory):
    net = Network()
    net.switches("leaf1", "leaf2")
    net.receive("leaf1", 1, mac(2) + mac(1) + vxlan(udp("10.1.0.1", "10.2.0.1")))
    net.receive("leaf2", 1, mac(1) + mac(2) + vxlan(udp("10.2.0.1", "10.1.0.1")))
    with replayed(net.write(directory / "a.pcap")) as server:
        equal("no link", len(cables(server.json("/topology/discovered/json"))), 0)


def test_faults_at_a_spine_name_the_tenants(directory):
    [fault] = simulate_faults(directory / "a.pcap", "--overlay", "--fault", "discards:start=60", "--duration", 150)
    pair = fault["flows"].split(",")[:2]
    with replayed(directory / "a.pcap") as server:
        [flow] = server.json(f"/fabric/drops/json?source={pair[0]}")["flows"]
        equal("the dropped flow", ([flow["source"], flow["destination"]], flow["tunnel"]["vni"]), (pair, 10_000))
        interval = f"from={fault['begin']}&to={int(fault['begin']) + 50_000}"
        found = server.json(f"/history/compare/{fault['agent']}/json?{interval}")["dimensions"]
        check("Explain has the hosts", pair in [row["values"] for row in found["conversations"]["grew"]], found)
        equal("and tunnels", {row["values"][2] for row in found["tunnels"]["grew"]}, {"10000"})
    # Only incidents with a recipient get their flows.
    with hooks() as hook:
        definitions = directory / "definitions.json"
        definitions.write_text(json.dumps({"notifications": {"noc": {"url": hook.url("noc"), "problems": "warning"}}}))
        with replayed(directory / "a.pcap", "--define", definitions) as server:
            wait_until("the incident's flows have their VNI", lambda: "VNI 10000" in server.get("/alerts/json").text)


def test_a_tunnel_inside_the_overlay_is_not_lost(directory):
    simulate_faults(directory / "a.pcap", "--overlay", "--duration", 45)
    with replayed(directory / "a.pcap") as server:
        verdict = server.json("/fabric/verdict/json?source=172.16.0.1&destination=172.16.0.2")
    equal("the status", verdict["status"], "unknown")
    check("the tunnel is named", "check the path from 10.1.1.1 to 10.1.4.4" in verdict["summary"], verdict["summary"])


def test_keys_and_filters_read_the_same_header(directory):
    simulate_faults(directory / "a.pcap", "--overlay", "--duration", 45)
    with replayed(directory / "a.pcap") as server:

        def keys(query):
            return [flow["key"] for flow in server.json(f"/history/flows/spine1/json?aggMode=sum&{query}")["flows"]]

        equal("the tunnel's ports", keys("keys=transport,service,destinationport"), ["17,4789,4789"])
        equal("its source ports are hashes", [port for port in keys("keys=sourceport") if int(port) < 49152], [])
        check("the tenants' services", "6,443" in keys("keys=transport.inner,service.inner"))
        for key in "service", "destinationport":
            query = f"basedOn=summaries&keys=transport,service&match={key}"
            equal(f"{key} selects its row", keys(f"{query}=4789"), ["17,4789"])
            equal(f"{key} ignores the tenants", keys(f"{query}=443"), [])
        for key, has_tunnels in ("ipsource", False), ("ipsource.inner", True), ("ipsource=10.1.1.1|ipsource.1", True):
            found = server.json(f"/history/compare/ALL/json?from=-20s&aggMode=dedup&filter={key}=10.1.1.1")
            equal(f"whether Explain looks into tunnels with {key}", "tunnels" in found["dimensions"], has_tunnels)


def test_hosts_guests_and_tunnels(directory):
    """host1 has a tunnel of its own, which carries 172.16.0.1."""
    simulate_faults(directory / "a.pcap", "--overlay", "--duration", 45)
    with replayed(directory / "a.pcap") as server:

        def totals(query, agents="ALL"):
            flows = server.json(f"/history/flows/{agents}/json?n=1000&{query}")["flows"]
            return {flow["key"]: flow["total"] for flow in flows}

        vteps = set(totals("keys=source&aggMode=sum", "spine1"))
        equal("the switches' tunnels", set(totals("keys=tunnelsource&aggMode=sum", "spine1")), vteps)
        hosts = set(totals("keys=hostsource&aggMode=sum"))
        check("hosts at any port", "10.1.1.1" in hosts and not hosts & (vteps | {"172.16.0.1"}), hosts)
        check("guests", "172.16.0.1" in totals("keys=guestsource&aggMode=dedup"))
        equal(
            "a filter finds a guest", list(totals("keys=hostsource&aggMode=dedup&match=src+172.16.0.1")), ["10.1.1.1"]
        )
        put(server, "/workload/pod/json", addresses=["172.16.0.1"], start=0)
        check("and so do workloads", "pod" in totals("keys=sourceworkload&aggMode=dedup"))
        equal("by name", list(totals("keys=guestsource&aggMode=dedup&match=src+pod")), ["172.16.0.1"])
        at_spines = totals("keys=vxlanvni&aggMode=sum", "spine1;spine2")["10000"]
        once = totals("keys=vxlanvni&aggMode=dedup&filter=vxlanvni=10000")["10000"]
        check("a VNI counts where it is added", abs(once / at_spines - 1) < 0.05, (once, at_spines))
        # The guest's packets have their host's VNI first, and then the switches'.
        by_vni = totals("keys=vxlanvni&aggMode=dedup")
        check("a packet counts for each VNI", by_vni["10000"] == once and by_vni["5001"] > 0, (by_vni, once))
        whole = server.json("/history/flows/ALL/json?keys=vxlanvni&aggMode=dedup")["whole"]["total"]
        check("and once in the total", abs(whole / at_spines - 1) < 0.05, (whole, at_spines))


def test_a_service_on_a_high_port(directory):
    net = Network()
    net.switches("leaf1")
    for client in range(33000, 33010):
        for ports in (client, 47001), (47001, client):
            net.receive(
                "leaf1", 1, mac(2) + mac(1) + ip("10.1.0.1", "10.2.0.1", 17, 64) + struct.pack(">4H", *ports, 700, 0)
            )
    with replayed(net.write(directory / "a.pcap")) as server:
        flows = server.json("/history/flows/ALL/json?keys=service")["flows"]
        equal("one service", [flow["key"] for flow in flows], ["47001"])
