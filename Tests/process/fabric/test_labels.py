"""Label rules, the selector on each family of routes, and labels in keys, alerts and clusters."""

import csv
import re
import struct
import subprocess

import pytest
from alerts.support import notifying
from weirtest import CAPTURE_START, check, equal, framed, serving, wait_equal, weir
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.defining import define, put
from weirtest.switches import Network, frame, replayed

RULES = {
    "sites": {"name": r"^(\w+)-", "labels": {"site": "$1"}},
    "servers": {"switches": ["*-leaf"], "ports": ["swp1"], "labels": {"tenant": "red"}},
    "networks": {"prefixes": ["10.0.0.0/8"], "labels": {"site": "other", "zone": "private"}},
}
FLOWS = {"sites": {"keys": "label:agent:site,label:inputifindex:tenant", "value": "frames", "t": 60}}
# The port 2 of each switch leads to the port 3 of the next.
CHAIN = ["ams-leaf", "ams-spine", "core", "fra-spine", "fra-leaf"]
AGENTS = {switch: f"10.9.0.{number}" for number, switch in enumerate(CHAIN, 1)}


def two_sites(directory):
    """The host in ams sends 200,000 packets to the one in fra, which returns half as many."""
    net = Network()
    for seconds in range(0, 121, 20):
        for switch in CHAIN:
            net.describe(seconds, switch)
            for port in {"ams-leaf": (1, 2), "fra-leaf": (1, 3)}.get(switch, (2, 3)):
                net.poll(seconds, switch, port, received=1000 * seconds, sent=1000 * seconds)
    hosts = ("10.1.0.1", "10.2.0.1")
    for path, addresses, inlet, count in [(range(5), hosts, 3, 200), (range(4, -1, -1), hosts[::-1], 2, 100)]:
        times = [15 + 100 * number / count for number in range(count)]
        sender = 100 + inlet
        for hop, number in enumerate(path):
            port, output = inlet if hop else 1, 5 - inlet if hop < 4 else 1
            header = frame(sender, 10 * number + port, 64 - hop, addresses)
            net.receive(CHAIN[number], port, header, output, times=times)
            sender = 10 * number + output
    return net.write(directory / "sites.pcap")


def packets(server, query, mode="dedup"):
    """In thousands."""
    flows = server.json(f"/history/flows/ALL/json?value=frames&aggMode={mode}&{query}")["flows"]
    return {flow["key"]: flow["total"] / 1000 for flow in flows}


def ports(rows):
    return sorted(f"{row['agent'][-1]}/{row['dataSource']}" for row in rows)


def live_ports(server, selector):
    return ports(server.json(f"/dump/ALL/ifindex/json?{selector}"))


def check_queries(server):
    matrix = "keys=label:ipsource:site,label:ipdestination:site"
    wait_equal("the access ports", lambda: packets(server, matrix), {"ams,fra": 200, "fra,ams": 100}, 40)
    equal("a prefix", packets(server, "keys=label:ipsource:zone"), {"private": 300})
    equal("an output port", packets(server, "keys=label:outputifindex:tenant", "sum"), {"red": 300})
    equal("a site counts each packet once", packets(server, "keys=label:agent:site&label.site=ams"), {"ams": 300})
    equal("so do some ports", packets(server, "keys=ipprotocol&label.kind=fabric"), {"17": 300})
    for selector in ["label.tenant=red&label.site=fra", "ifname=swp1&label.site=fra", "ports=fra-leaf/1&ifspeed=1e11"]:
        for mode in ["sum", "max", "dedup"]:
            equal(f"{selector}, {mode}", packets(server, f"keys=ipsource&{selector}", mode), {"10.2.0.1": 100})
    for selector in ["iftype=ieee8023adLag", "dataSource=9", "label.site=nowhere"]:
        equal(selector, packets(server, f"keys=ipsource&{selector}"), {})
    for selector, expected in {
        "label.site=ams": ["1/1", "1/2", "2/2", "2/3"],
        "label.site=ams&label.site=f*&label.tenant=red": ["1/1", "5/1"],
        "label.site=": ["3/2", "3/3"],
        "label.tier=leaf&label.tenant=": ["1/2", "5/3"],
        "label.site=nowhere": [],
    }.items():
        equal(f"live: {selector}", live_ports(server, selector), expected)
        series = server.json(f"/history/metric/ALL/ifinoctets/json?{selector}")["series"]
        equal(f"history: {selector}", ports(series), expected)
        equal(f"usage: {selector}", ports(server.json(f"/history/usage/ALL/json?{selector}")["rows"]), expected)
        equal(f"fabric: {selector}", server.json(f"/fabric/ports/json?{selector}")["count"], len(expected))
    rows = server.json("/history/usage/ALL/json?groupBy=label.site&label.kind=fabric")["rows"]
    equal("groups", [(row["labels"]["site"], row["ports"]) for row in rows], [("ams", 3), ("fra", 3)])


def test_selectors_and_keys(directory):
    busy = {"busy": {"metric": "ifinoctets", "value": 1, "filter": {"label.tenant": ["red"]}}}
    logged = {"log": {"keys": "ipsource", "value": "frames", "log": True, "activeTimeout": 10}}
    options = define(directory, labels=RULES, flows=FLOWS | logged, thresholds=busy)
    with replayed(two_sites(directory), *options, "--http-hostname", "127.0.0.1") as server:
        check_queries(server)
        devices = [device["labels"] for device in server.json("/labels/ALL/json").values()]
        equal("tiers", [one["tier"] for one in devices], ["leaf", "spine", "superspine", "spine", "leaf"])
        equal("pods", [one.get("pod") for one in devices], ["ams", "ams", None, "fra", "fra"])
        [site] = server.json("/labels/json?name=site&limit=1")["labels"]
        equal("values", site["values"], [{"value": "ams", "switches": 2, "ports": 4, "prefixes": 0}])
        live = server.json("/activeflows/ALL/sites/json?label.site=fra")
        equal("live keys", [flow["key"] for flow in live], ["fra,red"])
        equal("a threshold", ports(server.json("/events/json")), ["1/1", "5/1"])
        equal("its events", ports(server.json("/events/json?label.site=fra")), ["5/1"])
        equal("flow records", set(ports(server.json("/flows/json?label.tenant=red"))), {"1/1", "5/1"})
        equal("links", len(server.json("/fabric/links/json?label.site=ams")), 2)
        equal("agents", list(server.json("/agents/json?label.tier=superspine")), [AGENTS["core"]])
        info = server.get("/prometheus/labels/ams-leaf/txt?label.tenant=red").text
        check(
            "the info metric", re.search(r'sflow_port_info.*datasource="1".*site="ams",label_tenant="red"', info), info
        )
        equal("a capture of ports", server.ask("/history/capture/ALL/pcapng?label.tenant=red").status, 400)
        equal("an invalid name", server.ask("/agents/json?label.a-b=1").status, 400)
        check_no_route_ignores_the_selector(server)


def test_unsampled_links_do_not_merge_pods(directory):
    """In the first minute, many links of the spines have traffic but no sample."""
    options = ["--pods", "2", "--duration", "30", "--polling", "5"]
    subprocess.run([weir(), "simulate", "--write", directory / "a.pcap", *options], check=True, capture_output=True)
    with replayed(directory / "a.pcap") as server:
        put(server, "/label/json", RULES)
        leaves = server.json("/labels/ALL/json?label.tier=leaf").values()
        equal("no other switch is a leaf", [one["name"] for one in leaves if "leaf" not in one["name"]], [])
        equal("the pods", {one["labels"]["pod"] for one in leaves}, {"pod1", "pod2"})


def check_no_route_ignores_the_selector(server):
    values = {"agents": "ALL", "metrics": "ifinoctets", "name": "sites"}
    for path, methods in server.json("/api-docs")["paths"].items():
        if "get" in methods and path.endswith(("json", "txt", "csv")):
            target = re.sub(r"{(\w+)}", lambda match: values.get(match[1], "1"), path)
            response = server.ask(f"{target}?label.site=nowhere")
            if any(one.get("name") == "label.site" for one in methods["get"].get("parameters", [])):
                check(f"{path} selects", response.status < 500 and "10.9.0." not in response.text, response.text)
            else:
                equal(f"{path} refuses", response.status, 400)


def test_rules_and_a_restart(directory):
    options = ["--data-dir", directory / "data"]
    with replayed(two_sites(directory), *options) as server:
        equal("no warning", put(server, "/label/json", RULES), "")
        equal("rules apply at once", live_ports(server, "label.tenant=red"), ["1/1", "5/1"])
        rule = server.json("/label/servers/json")
        equal("the matches", rule["state"], {"switches": 0, "ports": 2, "prefixes": 0})
        check("no match", "matches nothing" in put(server, "/label/other/json", rule | {"switches": ["lon-*"]}))
        check("a port as a switch", "no known switch" in put(server, "/mute/m/json", {"switches": ["veth*"]}))
        check("a misspelt switch", "no known switch" in put(server, "/mute/m/json", {"ports": ["laef:swp*"]}))
        check("an unknown value", "no switch" in put(server, "/mute/m/json", {"filter": {"label.site": "lon"}}))
        equal("a clean stop", server.terminate(), 0)
    with serving("--sflow-port", "0", *options) as server:
        query = f"keys=label:inputifindex:tenant&from={1000 * CAPTURE_START}&to={1000 * (CAPTURE_START + 120)}"
        server.ask("/label/other/json", "DELETE")
        equal("silent switches have their labels", packets(server, query + "&label.pod=ams", "sum"), {"red": 200})
        equal("also by name", list(server.json("/labels/ams-leaf/json")), [AGENTS["ams-leaf"]])
        equal("their ports are unknown", server.json("/label/servers/json")["state"].get("unknownSwitches"), 2)
        check("also to a new rule", "no known port" in put(server, "/label/new/json", rule | {"labels": {"a": "b"}}))
        server.ask("/label/servers/json", "DELETE")
        equal("the past outlasts the rule", packets(server, query, "sum"), {"red": 300})
        query += "&labels=current"
        equal("the present does not", packets(server, query, "sum"), {})


def test_paths_have_the_labels_of_their_time(directory):
    rule = {"switches": ["*"], "labels": {"tenant": "red"}}
    with replayed(two_sites(directory)) as server:
        put(server, "/label/all/json", rule)
        put(server, "/label/all/json", rule | {"labels": {"tenant": "blue"}})

        def hops(tenant, more=""):
            query = f"source=10.1.0.1&destination=10.2.0.1&filter=label:agent:tenant={tenant}&from=-2m&to=-3s{more}"
            path, verdict = (server.json(f"/fabric/{route}/json?{query}") for route in ("path", "verdict"))
            return len(path["hops"]), len(verdict["forward"]["hops"])

        wait_equal("today's labels on request", lambda: hops("blue", "&labels=current"), (5, 5), 30)
        equal("the earlier tenant retains its path", hops("red"), (5, 5))
        equal("the later one does not gain it", hops("blue"), (0, 0))


def test_the_fabric_has_the_labels_of_its_time(directory):
    """Two switches with a faulty link move to another site at the end of the capture."""
    net = Network()
    net.switches("a", "b")
    net.cable(("a", 1), ("b", 1), (1, 2))
    for seconds in range(0, 201, 20):
        for switch in "ab":
            net.poll(seconds, switch, 1, received=1000 * seconds, sent=1000 * seconds, errors=100 * seconds)
    rule = {"switches": ["*"], "labels": {"site": "ams"}}
    with replayed(net.write(directory / "moved.pcap")) as server:
        put(server, "/label/all/json", rule)
        put(server, "/label/all/json", rule | {"labels": {"site": "fra"}})

        def found(site, more=""):
            query = f"label.site={site}&to=-3s{more}"
            return (
                server.json(f"/fabric/map/json?{query}")["total"]["switchCount"],
                len(server.json(f"/fabric/links/json?{query}")),
                server.json(f"/incidents/json?{query}")["count"] > 0,
            )

        wait_equal("today's labels on request", lambda: found("fra", "&labels=current"), (2, 1, True), 30)
        equal("the earlier site", found("ams"), (2, 1, True))
        equal("the later site", found("fra"), (0, 0, False))
        for interval, site in ("&from=-2m&to=-3s", "ams"), ("", "fra"):
            groups = server.json(f"/fabric/map/json?groupBy=label.site{interval}")["groups"]
            equal(f"the groups of the map{interval}", [group["labels"] for group in groups], [{"site": site}])


def test_usage_by_label(directory):
    """The members of the LAG 3 take turns at 8 Mbit/s, and the port 4 has 16."""
    net, start = Network(), -CAPTURE_START % 3600
    member = framed(7, bytes(16) + struct.pack(">I", 3) + bytes(36))
    for slot in range(7):
        for port, busy_slots in enumerate([slot // 2, (slot + 1) // 2, slot, 2 * slot], 1):
            net.poll(start + 300 * slot, "edge", port, *[member] * (port < 3), received=300_000 * busy_slots)
    rules = {name: {"ports": [port], "labels": {"provider": name}} for name, port in [("a", "swp3"), ("b", "4")]}
    total = {"metric": "ifinoctets", "aggMode": "sum", "filter": {"label.provider": ["a"]}}
    thresholds = {"below": total | {"value": 0.9e6}, "above": total | {"value": 1.1e6}}
    options = define(directory, labels=rules, thresholds=thresholds)
    with replayed(net.write(directory / "usage.pcap"), *options) as server:
        text = server.get("/history/usage/ALL/csv?from=-30m&groupBy=label.provider").text
        rows = [(row["provider"], row["ports"], float(row["in.p95"])) for row in csv.DictReader(text.splitlines())]
        equal(
            "a LAG counts once, by its members", rows, [("b", "1", pytest.approx(16e6)), ("a", "2", pytest.approx(8e6))]
        )
        [row] = server.json("/history/usage/ALL/json?from=-30m&label.provider=a&sum=true")["rows"]
        equal("one provider", row["in"]["p95"], pytest.approx(8e6))
        [row] = server.json("/history/usage/ALL/json?from=-30m&groupBy=label.provider&ifindex=1&ifindex=2&n=1")["rows"]
        equal("the sum precedes the percentile", (row["ports"], row["in"]["p95"]), pytest.approx((2, 8e6)))
        [row] = server.json("/history/usage/ALL/json?from=-30m&groupBy=label.provider&sort=utilization&n=1")["rows"]
        equal("the fullest provider", row["in"]["utilization"], pytest.approx(0.016))
        path = "/metric/ALL/sum:ifinoctets/json?label.provider=a"
        equal("a live sum", server.json(path)[0]["metricValue"], pytest.approx(1e6))
        equal("a filter decides", server.json(f"{path}&ifindex=3")[0]["metricValue"], pytest.approx(1e6))
        mixed = server.json("/metric/ALL/sum:ifinoctets,3.ifinoctets/json?label.provider=a")
        equal("a sum does not change other terms", mixed[1].get("metricValue"), pytest.approx(1e6))
        equal("a past sum", server.json(f"/history{path}")["series"][0]["mean"], pytest.approx(1e6))
        equal("thresholds on it", {event["thresholdID"] for event in server.json("/events/json")}, {"below"})
        for query in ["groupBy=provider", "groupBy=label.provider&n=-1"]:
            equal(query, server.ask(f"/history/usage/ALL/json?{query}").status, 400)


@pytest.mark.parametrize(
    "mute, destination, expected",
    [
        ({"filter": {"label.site": "ams"}, "start": "2020-01-01T00:00:00Z"}, {}, ["fra"]),
        ({"ports": ["s*1"], "start": "2200-01-01T00:00:00Z"}, {"filter": {"label.site": "ams"}}, ["ams"]),
        ({"ports": ["s*1"]}, {}, []),
    ],
)
def test_notifications(directory, mute, destination, expected):
    net = Network()
    for seconds in range(0, 200, 20):
        for switch in ["ams-leaf", "fra-leaf"]:
            net.describe(seconds, switch)
            net.poll(seconds, switch, 1, received=10_000 * seconds, errors=1000 * max(0, seconds - 60))
    rules = RULES | {"conflict": {"switches": ["*"], "labels": {"agent": "x"}}}
    definitions = {"labels": rules, "mutes": {"work": mute}}
    with notifying(net.write(directory / "errors.pcap"), directory, definitions, **destination) as (server, messages):
        seen = {tuple(message["labels"][name] for name in ["site", "tenant", "label_agent"]) for message in messages}
        equal("notifications", seen, {(site, "red", "x") for site in expected})
        for path, member in [("/incidents/json", "incidents"), ("/fabric/problems/json", "problems")]:
            found = server.json(f"{path}?label.site=fra&severity=warning")[member]
            equal(path, [one["location"]["node"] for one in found], ["fra-leaf"])


def test_cluster(directory):
    with clustered(workers=2, coordinators=2) as cluster:
        follower, leader = sorted(cluster.coordinators, key=lambda node: node.leads)
        cluster.add_ingest("ingest-1", *replay(two_sites(directory))).wait_line("replayed ", 100)
        put(follower, "/label/json", RULES)
        check_queries(follower)
        leader.terminate()
        wait_equal("a failover", lambda: live_ports(follower, "label.tenant=red"), ["1/1", "5/1"], 30)
        put(follower, "/label/servers/json", RULES["servers"] | {"labels": {"tenant": "blue"}})
        key = "keys=label:inputifindex:tenant"
        wait_equal("workers follow", lambda: packets(follower, f"{key}&labels=current", "sum"), {"blue": 300})
        equal("the new leader knows the past", packets(follower, key, "sum"), {"red": 300})


def test_ports_of_unknown_kind(directory):
    net = Network()
    for seconds in range(0, 61, 20):
        net.poll(seconds, "leaf", 1, received=1000 * seconds, sent=1000 * seconds)
    with replayed(net.write(directory / "unsampled.pcap")) as server:
        wait_equal("its kind is unknown", lambda: live_ports(server, "label.kind=unknown"), ["1/1"])
        for kinds, expected in [("host", True), ("*", False), ("lag", False), ("host&label.site=ams", False)]:
            warnings = server.get(f"/metric/ALL/sum:ifspeed/json?label.kind={kinds}").headers.get_all("warning")
            equal(f"a warning for {kinds}", "unknown kind" in " ".join(warnings or []), expected)


def test_idle_leaf_with_an_unknown_uplink(directory):
    spines = ["spine1", "spine2", "spine3"]
    uplinks = {"busy": spines, "idle": spines[:2], "core": spines[:1]}
    links = {
        f"{switch}-{spine}": {"node1": switch, "port1": f"swp{port}", "node2": spine, "port2": f"swp{downlink}"}
        for downlink, switch in enumerate(uplinks, 1)
        for port, spine in enumerate(uplinks[switch], 2)
    }
    net = Network()
    for seconds in range(0, 121, 20):
        for switch in [*uplinks, *spines]:
            net.describe(seconds, switch)
            packet_count = 1000 * seconds if switch == "busy" else 0
            for port in range(1, 5):
                net.poll(seconds, switch, port, received=packet_count, sent=packet_count)
    net.receive("busy", 1, frame(100, 1, 64, ("10.1.0.1", "10.2.0.1")), 2, times=range(15, 115))
    with replayed(net.write(directory / "pod.pcap"), *define(directory, topology={"links": links})) as server:

        def tiers():
            return [device["labels"].get("tier") for device in server.json("/labels/ALL/json").values()]

        wait_equal("tiers", tiers, ["leaf", "leaf", "superspine", "spine", "spine", "spine"])
