"""aggMode=dedup: each packet once, or else a share of unknown role. Against the simulator, hand-built networks and real
captures."""

import json
import pathlib
import subprocess

from weirtest import CAPTURES, HAS_CAPTURES, check, equal, figure, skip, wait_equal, weir
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.defining import define
from weirtest.inputs import input_file
from weirtest.scenarios.sampled_paths import Traffic, packet, untidy_networks
from weirtest.switches import mac, replayed

from history.support import near

PAIRS = {"keys": "ipsource,ipdestination", "value": "frames", "t": 20, "n": 20}


def total(server, agents="ALL", query="", mode="dedup"):
    """The total of all flows, and the share of unknown role."""
    response = server.json(f"/history/flows/{agents}/json?aggMode={mode}&{query}")
    return sum(flow["total"] for flow in [*response["flows"], response["other"]]), response.get("unknownShare")


def test_simulated_fabric(directory):
    leaves, hosts, path = 24, 4, pathlib.Path(directory, "fabric.pcap")
    subprocess.run(
        [
            weir(),
            "simulate",
            "--write",
            path,
            "--duration",
            "120",
            "--rate",
            "10000",
            "--leaves",
            str(leaves),
            "--spines",
            "4",
            "--elephants",
            "12",
        ],
        check=True,
        capture_output=True,
    )
    with replayed(
        path, *define(directory, flows={"protocols": {"keys": "ipprotocol", "value": "bytes", "t": 10}})
    ) as server:
        headers = server.get("/activeflows/ALL/protocols/json?aggMode=edge").headers
        check("edge needs a topology", "without a topology" in str(headers), headers)
        # Every packet enters at one of the leaves' first ports.
        entries = f"filter=agent~10[.]0[.]1[.].*%26inputifindex={','.join(map(str, range(1, hosts + 1)))}"
        truth, _ = total(server, query=entries, mode="sum")
        found, unknown = total(server)
        figure("dedup / truth", round(found / truth, 4))
        near("the total", found, truth, 0.01)
        check("hardly anything is unknown", unknown < 0.02, unknown)
        check("the sum counts packets twice", total(server, mode="sum")[0] > 2 * truth)
        for query in ("keys=stack&n=1", "keys=stack&n=1&step=10s"):
            near(f"the rows and `other` add up with {query}", total(server, query=query)[0], found, 0.001)
        csv = server.get("/history/flows/ALL/csv?aggMode=dedup")
        equal("CSV has the share in a header", float(csv.headers["weir-unknown-share"]), unknown)
        equal("a spine alone", total(server, "spine1"), (total(server, "spine1", mode="sum")[0], 0))
        equal(
            "a packet is dropped once",
            total(server, query="dropped=true"),
            (total(server, query="dropped=true", mode="sum")[0], 0),
        )

        live = server.get("/activeflows/ALL/protocols/json?aggMode=dedup&filter=6")
        rates = server.json("/flowlocations/ALL/protocols/json?key=6")
        near(
            "the live rate",
            live.json[0]["value"],
            sum(
                rate["value"]
                for rate in rates
                if rate["agent"].startswith("10.0.1.") and int(rate["dataSource"]) <= hosts
            ),
            0.01,
        )
        equal("with its share", live.json[0]["unknownShare"], float(live.headers["weir-unknown-share"]))

        discovered = server.json("/topology/discovered/json")
        coverage, links = discovered["coverage"], list(discovered["links"].items())
        for count in (1, len(links) // 4, len(links) // 2):
            server.ask(
                "/topology/json", "PUT", body=json.dumps({"nodes": discovered["nodes"], "links": dict(links[:count])})
            )
            partial, unknown_after = total(server)
            check(
                f"dedup is no worse with {count} links",
                abs(partial - truth) <= abs(found - truth) and unknown_after <= unknown,
                (partial, found, truth),
            )
            check("aggMode=edge counts packets twice", total(server, mode="edge")[0] > 1.1 * truth)
            configured = server.json("/fabric/roles/json")["coverage"]["configured"]
            check(
                "the topology is partial, and says so",
                0 < configured["linkedPorts"] < configured["transitPorts"],
                configured,
            )
        server.ask("/topology/discovered/json", "POST")
        equal(
            "adoption covers the same ports",
            server.json("/fabric/roles/json")["coverage"],
            {"configured": coverage, "discovered": coverage},
        )
        adopted, unknown_after = total(server)
        check(
            "dedup is no worse",
            abs(adopted - truth) <= abs(found - truth) and unknown_after <= unknown,
            (adopted, found, truth),
        )


def test_untidy_networks(directory):
    net = untidy_networks()
    path = net.write(pathlib.Path(directory, "untidy.pcap"))

    def state(server):
        flows = server.json("/history/flows/ALL/json?aggMode=dedup&keys=ipsource&from=-1m&step=10s&n=5")
        # Gaps have the number of shards.
        return [
            flows | {"gaps": None},
            server.json("/activeflows/ALL/pairs/json?aggMode=dedup"),
            server.json("/fabric/roles/json"),
        ]

    with replayed(path, *define(directory, flows={"pairs": PAIRS})) as server:
        for case, truth in net.truth.items():
            found, unknown = total(server, net.agents_of(case), "value=frames")
            figure(case, f"{found / truth:.2f} of the truth, {unknown} unknown")
            if case == "unclear":
                check(f"{case}: the share is reported", unknown > 0.3, unknown)
                check(
                    f"{case}: the truth is within the bounds",
                    found <= truth <= 1.1 * found / (1 - unknown),
                    (found, unknown, truth),
                )
            else:
                # Where two points have the same packets and TTL, either may count them, with its own sampling error.
                near(case, found, truth, 0.15 if case in ("bridges", "bridged-flood") else 0.01)
        unclear = server.get(f"/activeflows/{net.agents_of('unclear')}/pairs/json?aggMode=dedup")
        check("a large share is a warning", "unknown role" in unclear.headers.get("warning", ""), unclear.headers)
        expected = state(server)
    with clustered(workers=3, options=define(directory, flows={"pairs": PAIRS})) as cluster:
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        wait_equal("a cluster has the same results", lambda: state(cluster.front), expected)


def test_configured_topology(directory):
    """Sources that are sampled once each, with different destinations, are no evidence."""
    net = Traffic()
    for number in range(40):
        for hop, switch in enumerate(["border", "core"]):
            net.send(
                "net",
                1,
                (switch, 1, 0, mac(1) + mac(2) + packet(f"100.{hop}.0.{number}", f"10.2.0.{number}", 53, 57 - hop)),
                entry=0 if hop == 0 else None,
            )
    nodes = {
        name: {"agent": net.agent(f"net-{name}"), "ports": {"1": {"ifindex": "1"}, "2": {"ifindex": "2"}}}
        for name in ("border", "core")
    }
    links = {
        "inner": {"node1": "border", "port1": "2", "node2": "core", "port2": "1"},
        "transit": {"node1": "border", "port1": "1", "node2": "unmonitored", "port2": "1"},
    }
    with replayed(net.write(pathlib.Path(directory, "net.pcap"))) as server:
        equal(
            "without a topology the second port is unknown",
            total(server, query="value=frames"),
            (net.truth["net"], 0.5),
        )
        server.ask("/topology/json", "PUT", body=json.dumps({"nodes": nodes, "links": links}))
        equal(
            "the topology decides, also at a link to a router without sFlow",
            total(server, query="value=frames"),
            (net.truth["net"], 0),
        )
    with replayed(
        pathlib.Path(directory, "net.pcap"), "--history-memory", 0, *define(directory, flows={"pairs": PAIRS})
    ) as server:
        response = server.ask("/activeflows/ALL/pairs/json?aggMode=dedup")
        check("it needs the history", response.status == 404 and "history is disabled" in response.text, response.text)
        equal("discovery does not", server.json("/topology/discovered/json")["coverage"], None)


def test_a_flood_does_not_make_a_transit_port_an_edge_port(directory):
    """Only the leaf's own packets are first sampled at the spine. The flood's sources, sampled once each, are no
    evidence there."""
    net = Traffic()
    for number in range(300):
        for hop, switch in enumerate(["leaf", "spine"]):
            net.send(
                "net",
                1,
                (
                    switch,
                    1,
                    0,
                    mac(1) + mac(2) + packet(f"100.{hop}.{number // 250}.{number % 250}", "10.2.0.1", 53, 57 - hop),
                ),
                entry=0 if hop == 0 else None,
            )
    for _ in range(8):
        net.send("net", 1, ("spine", 1, 0, mac(1) + mac(2) + packet("10.0.0.1", "10.0.0.2", 179, 64)))
    with replayed(net.write(pathlib.Path(directory, "net.pcap"))) as server:
        edge = server.json("/fabric/roles/json?role=edge")["ports"]
        equal("the edge port", [port["agent"] for port in edge], [net.agent("net-leaf")])
        near("the flood is counted once", total(server, query="value=frames")[0], net.truth["net"])


def configure(server, net, case, *links):
    """A topology with all of the case's switches. A link is a switch, its port, and those of the other end."""
    ports = {str(port): {"ifindex": str(port)} for port in range(1, 10)}
    nodes = {name: {"agent": net.agent(name), "ports": ports} for name in net.names[case]}
    server.ask(
        "/topology/json",
        "PUT",
        body=json.dumps(
            {
                "nodes": nodes,
                "links": {
                    f"{a}-{b}": {"node1": f"{case}-{a}", "port1": str(i), "node2": f"{case}-{b}", "port2": str(j)}
                    for a, i, b, j in links
                },
            }
        ),
    )


def test_short_flows_that_enter_at_two_ports(directory):
    """No flow is sampled twice, and the second border has a lower TTL."""
    net, ports = Traffic(), iter(range(1, 65536))
    # The difference in TTL, and the switch after the second border.
    cases = {"two-isps": (4, "other"), "anycast": (1, "other"), "next-ttl": (2, "core"), "one-entry": None}
    for case, second in cases.items():
        paths = [[("a", 1, 57), ("core", 1, 56)]] + (
            [[("b", 1, 57 - second[0]), (second[1], 2, 56 - second[0])]] if second else []
        )
        for number, path in enumerate(paths):
            for hop, (switch, port, ttl) in enumerate(path):
                for _ in range(150):
                    frame = mac(1) + mac(10 * number + hop) + packet("192.0.2.1", "10.2.0.1", next(ports), ttl)
                    net.send(case, 1, (switch, port, 0, frame), entry=0 if hop == 0 else None)
    with replayed(net.write(pathlib.Path(directory, "net.pcap"))) as server:
        equal(
            "one entry is certain",
            total(server, net.agents_of("one-entry"), "value=frames"),
            (net.truth["one-entry"], 0),
        )
        del cases["one-entry"]
        for case in cases:
            found, unknown = total(server, net.agents_of(case), "value=frames")
            check(
                f"{case}: the truth is within the bounds",
                found <= net.truth[case] <= found / (1 - unknown),
                (found, unknown),
            )
        for case, (_, after) in cases.items():
            configure(server, net, case, ("a", 3, "core", 1), ("b", 3, after, 2))
            equal(
                f"{case}: a complete topology decides",
                total(server, net.agents_of(case), "value=frames"),
                (net.truth[case], 0),
            )


def test_ports_with_both_kinds_of_traffic(directory):
    net = Traffic()

    def bridged(host):
        return mac(99) + mac(host) + packet(f"10.1.0.{host}", "10.2.0.1", 1, 64)

    # Only one of a hypervisor's VMs uses the trunk.
    for case, local, remote, host in [("light", 60, 40, 50), ("heavy", 25, 2000, 51)]:
        for vm in range(6):
            net.send(case, local, ("a", 1, 0, bridged(100 + 10 * (host - 50) + vm)))
        net.send(case, remote, ("a", 1, 0, bridged(host)), ("b", 6, 0, bridged(host)))
    # The leaf does not sample the port of 10.1.0.9.
    net.send(
        "unsampled",
        600,
        ("leaf", 1, 0, bridged(1)),
        ("spine", 1, 0, mac(2) + mac(99) + packet("10.1.0.1", "10.2.0.1", 1, 63)),
    )
    net.send("unsampled", 40, ("spine", 1, 0, mac(2) + mac(99) + packet("10.1.0.9", "10.2.0.1", 1, 63)))
    # The leaf reports the TTL after routing, and the spine before it.
    for host in (2, 3, 4):
        header = packet(f"10.3.0.{host}", "10.2.0.1", 1, 63)
        net.send(
            "same-ttl", 60, ("leaf", host, 0, mac(99) + mac(host) + header), ("spine", 1, 0, mac(2) + mac(99) + header)
        )
        net.send("same-ttl", 40, ("leaf", host, 0, mac(99) + mac(host) + packet(f"10.3.0.{host}", "10.1.1.1", 1, 63)))
    for seconds in (0, 30, 60):
        net.switches("light-a", "light-b", seconds=seconds)
    with replayed(net.write(pathlib.Path(directory, "net.pcap"))) as server:
        for case in ("light", "heavy"):
            equal(f"a {case} VM", total(server, net.agents_of(case), "value=frames"), (net.truth[case], 0))
        found, unknown = total(server, net.agents_of("same-ttl"), "value=frames")
        check(
            "equal TTLs give a lower bound",
            found <= net.truth["same-ttl"] and unknown > 0.05,
            (found, unknown, net.truth),
        )
        response = server.json(
            f"/history/flows/{net.agents_of('unsampled')}/json?aggMode=dedup&keys=ipsource&value=frames"
        )
        equal("a small source is listed", [flow["key"] for flow in response["flows"]], ["10.1.0.1", "10.1.0.9"])
        equal(
            "and counts where it is first sampled",
            sum(flow["total"] for flow in response["flows"]),
            net.truth["unsampled"],
        )
        located = [one["location"] for one in server.json("/fabric/host/json?address=10.1.0.50")["locations"]]
        check(
            "the VM is at its hypervisor",
            (net.agent("light-a"), "swp1") in [(one["agent"], one["port"]) for one in located],
            located,
        )


def test_live_values_with_a_function(server):
    for function in ("avg", "count", "last", "max", "min"):
        server.ask(f"/flow/{function}/json", "PUT", body=json.dumps({"keys": "ipsource", "value": f"{function}:bytes"}))
        response = server.ask(f"/activeflows/ALL/{function}/json?aggMode=dedup")
        check(
            f"{function} is rejected",
            response.status == 400 and "must not have a function" in response.text,
            response.text,
        )
        equal(
            "but not in other modes, or by the history",
            [
                server.ask(path).status
                for path in (
                    f"/activeflows/ALL/{function}/json",
                    f"/history/flows/ALL/json?value={function}:bytes&aggMode=dedup",
                )
            ],
            [200, 200],
        )


def test_public_capture():
    if not HAS_CAPTURES:
        return skip("the shared captures", "they are not here")
    with replayed(CAPTURES / "ecmp.pcap") as server:
        edge = server.json("/fabric/roles/json?role=edge")["ports"]
        equal(
            "ecmp.pcap has four host ports", sorted(port["node"] for port in edge), ["leaf1", "leaf1", "leaf2", "leaf2"]
        )


def test_lab():
    # The lab's hosts are at the leaves' ports swp1 and swp2, and one of them has an agent.
    for name in ("healthy", "trunk", "linux-routers-hsflowd"):
        with replayed(input_file(f"lab/{name}.pcap")) as server:
            ports = server.json("/fabric/roles/json")["ports"]
            equal(
                name,
                [
                    (port["agent"], port["port"], port["direction"], port["role"])
                    for port in ports
                    if port["role"] != "transit"
                ],
                [
                    (f"10.99.0.{leaf}", f"swp{port}", "ingress", "edge")
                    for leaf, port in [(11, 1), (11, 2), (12, 1), (12, 2), (13, 1)]
                ],
            )
