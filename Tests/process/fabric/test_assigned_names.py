"""Names that operators assign to switches and ports: where they appear, and what they must not change."""

import csv
import json
import re
from urllib.parse import urlencode

import pytest
from alerts.support import notifying
from api.definitions_command import apply, run
from security.accounts import command
from weirtest import (
    CAPTURE_START,
    check,
    counters_sample,
    equal,
    host_description,
    serving,
    wait_equal,
    wait_until,
)
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.defining import define, put
from weirtest.floods import Flood, border
from weirtest.scenarios.unnamed_switch import BARE, LEAF, NAMES, two_switches
from weirtest.switches import Network, replayed

USAGE = f"/history/usage/ALL/csv?from={1000 * CAPTURE_START}&to={1000 * (CAPTURE_START + 3600)}"


def agent_names(server):
    return {address: agent.get("name") for address, agent in server.json("/agents/json").items()}


def port_names(server, agents="ALL", query=""):
    return sorted(cell["metricValue"] for [cell] in server.json(f"/table/{agents}/ifname/json?{query}"))


def model_names(server):
    return sorted(f"{port['node']} {port['port']}" for port in server.json("/fabric/ports/json")["ports"])


def usage(server, query=""):
    return list(csv.DictReader(server.get(f"{USAGE}&{query}").text.splitlines()))


def billed_names(server):
    return sorted(f"{row['switch']} {row['ifname']}".strip() for row in usage(server))


def figures(server):
    return sorted((row["agent"], row["dataSource"], row["in.bytes"], row["coverage"]) for row in usage(server))


def check_named(server):
    equal("the agents", agent_names(server), {BARE: "edge", LEAF: "rack7"})
    equal("the metric", port_names(server), ["downlink", "storage", "transit", "uplink"])
    ports = ["edge downlink", "edge transit", "rack7 storage", "rack7 uplink"]
    wait_equal("the network model", lambda: model_names(server), ports, 30)
    wait_equal("usage", lambda: billed_names(server), ports, 30)
    flows = server.json("/history/flows/edge/json?keys=ifname:inputifindex&value=frames&aggMode=sum")["flows"]
    equal("a flow key of the history", [flow["key"] for flow in flows], ["downlink"])


def check_unnamed(server):
    equal("the agents", agent_names(server), {BARE: None, LEAF: None})
    equal("the metric", port_names(server), ["swp1", "swp2"])
    wait_equal("the network model", lambda: model_names(server), [f"{BARE} 1", f"{BARE} 2", "leaf swp1", "leaf swp2"])
    wait_equal("usage", lambda: billed_names(server), [BARE, BARE, "leaf swp1", "leaf swp2"])
    wait_equal("labels", lambda: [one["name"] for one in server.json("/labels/ALL/json").values()], [BARE, "leaf"])


def test_assign_and_remove(directory):
    with replayed(two_switches(directory), "--http-hostname", "127.0.0.1") as server:
        total = "/history/flows/ALL/json?value=frames&aggMode=dedup"

        def counted():
            discovered = server.json("/topology/discovered/json")
            found = discovered["nodes"], list(discovered["links"])
            return figures(server), server.json(total)["flows"], server.json("/topology/json"), found

        before = counted()
        put(server, "/name/json", NAMES)
        check_named(server)
        equal("nothing else has changed", counted(), before)
        equal("the host name remains", server.json("/agents/json")[LEAF]["hostName"], "leaf")
        equal("a search", list(server.json("/agents/json?search=rack")), [LEAF])
        for switch in "rack7", "RACK7", "leaf":
            equal(f"the selector {switch}", port_names(server, switch), ["storage", "uplink"])
        for name in "storage", "swp1":
            equal(f"the filter {name}", port_names(server, query=f"ifname={name}"), ["storage"])
            equal(f"usage of {name}", [row["ifname"] for row in usage(server, f"ifname={name}")], ["storage"])
        [series] = server.json("/history/metric/edge/1.ifinoctets/json")["series"]
        equal("recorded counters", series["ifname"], "transit")
        scrape = server.get("/prometheus/metrics/ALL/ifinoctets/txt").text
        check("a scrape", 'host="edge",ifname="transit"' in scrape, scrape)
        entries = [entry for entry in server.json("/audit/json") if entry["path"] == "/name/json"]
        equal("the audit log", [entry["value"] for entry in entries], [NAMES])

        doctor = command("doctor", "--server", f"http://127.0.0.1:{server.http}", "--agent", "edge").stdout
        check("weir doctor", f"{BARE} (edge): last datagram" in doctor, doctor)

        for agent in NAMES:
            equal("a deletion", server.ask(f"/name/{agent}/json", "DELETE").status, 204)
        check_unnamed(server)


def test_invalid_names():
    with serving("--sflow-port", "0") as server:
        for agent, body, reason in [
            ("leaf1", {"name": "a"}, "expected an agent address"),
            (BARE, {}, "delete the definition"),
            (BARE, {"nmae": "a"}, "unknown member"),
            (BARE, {"name": " "}, "must not be empty"),
            (BARE, {"name": "a\nb"}, "control characters"),
            (BARE, {"name": "a;b"}, "semicolons"),
            (BARE, {"name": "a" * 129}, "longer than 128"),
            (BARE, {"name": "ALL"}, "would select other agents"),
            (BARE, {"name": LEAF}, "would select other agents"),
            (BARE, {"ports": ["a"]}, "expected an object"),
            (BARE, {"ports": {"01": "a"}}, "or an ifIndex"),
            (BARE, {"ports": {"1": "2"}}, "read as an ifIndex"),
            (BARE, {"ports": {"1": "a", "2": "a"}}, "another port"),
            (BARE, {"ports": {"swp1": "swp2", "swp2": "a"}}, "another port"),
        ]:
            response = server.ask(f"/name/{agent}/json", "PUT", body=json.dumps(body))
            check(f"{agent} {body}", response.status == 400 and reason in response.text, response.text)


def test_two_switches_cannot_share_a_name():
    with serving("--sflow-port", "0") as server:
        put(server, "/name/json", {BARE: {"name": "a"}, LEAF: {"name": "b"}})
        for path, body in (f"/name/{LEAF}/json", {"name": "A"}), ("/name/json", {LEAF: {"name": "a"}}):
            response = server.ask(path, "PUT", body=json.dumps(body))
            check(path, response.status == 400 and f"{BARE} already has the name" in response.text, response.text)
        done = run(server, "apply", f"names:\n  {LEAF}:\n    name: a\n")
        check("a file", done.returncode == 1 and "line 3" in done.stderr, done.stderr)
        exchanged = {BARE: {"name": "b"}, LEAF: {"name": "a"}}
        apply(server, json.dumps({"names": exchanged}))
        equal("a file can exchange names", server.json("/name/json"), exchanged)


def test_spellings_of_an_address():
    short, other = "2001:db8::1", "2001:DB8:0::1"
    with serving("--sflow-port", "0") as server:
        text = json.dumps({"names": {short: {"name": "a"}, f"::ffff:{BARE}": {"name": "b"}}})
        apply(server, text)
        equal("no drift", apply(server, text, "--prune"), "No changes\n")
        put(server, f"/name/{other}/json", {"name": "c"})
        equal("one definition", server.json(f"/name/{short}/json"), {"name": "c"})
        twice = run(server, "apply", json.dumps({"names": {short: {"name": "a"}, other: {"name": "d"}}}))
        check("two in a file", "listed twice" in twice.stderr, twice.stderr)
        server.ask(f"/name/{short}/json", "DELETE")
        equal("a deletion", list(server.json("/name/json")), [BARE])


def test_filters_match_both_names(directory):
    names = ["swp2", "uplink", "other"]
    flows = {name: {"value": "frames", "t": 600, "filter": f"ifname:inputifindex={name}"} for name in names}
    with replayed(two_switches(directory), *define(directory, names=NAMES, flows=flows)) as server:

        def recorded(condition):
            query = f"keys=ifname:inputifindex&value=frames&aggMode=sum&filter=ifname:inputifindex{condition}"
            return [flow["key"] for flow in server.json(f"/history/flows/{LEAF}/json?{query}")["flows"]]

        equal("live", [bool(server.json(f"/dump/{LEAF}/{name}/json")) for name in names], [True, True, False])
        equal("recorded", [recorded(f"%3D{name}") for name in names], [["uplink"], ["uplink"], []])
        equal("negated", [recorded(f"!%3D{name}") for name in names], [[], [], ["uplink"]])


def test_functions_of_a_port_name_count_as_before(directory):
    name = "[ifname:inputifindex]"
    flows = {
        "map": {"keys": f"map:{name}:roles"},
        "filter": {"keys": "inputifindex", "filter": f"map:{name}:roles!=null"},
        "prefix": {"keys": f"prefix:{name}:p:1"},
        "first": {"keys": f"first:{name}:.:swp2"},
        "if": {"keys": f"if:{name}:swp2:inputifindex:ipttl"},
        "name": {"keys": f"null:{name}:none"},
    }
    expected = {"map": "fabric", "filter": "2", "prefix": "sw", "first": "swp2", "if": "2", "name": "uplink"}
    definitions = {name: flow | {"value": "frames", "t": 600} for name, flow in flows.items()}
    options = define(directory, names=NAMES, flows=definitions, maps={"roles": {"fabric": ["swp2"]}})
    with replayed(two_switches(directory), *options) as server:
        for name, flow in flows.items():
            live = server.json(f"/activeflows/{LEAF}/{name}/json")
            equal(f"live {name}", [row["key"] for row in live], [expected[name]])
            recorded = server.json(f"/history/flows/{LEAF}/json?value=frames&aggMode=sum&{urlencode(flow)}")
            equal(f"recorded {name}", [row["key"] for row in recorded["flows"]], [expected[name]])


def test_warnings_about_other_definitions(directory):
    def using(name):
        return {
            "thresholds": {"metric": "ifinoctets", "value": 1e12, "filter": {"ifname": [name]}},
            "flows": {"value": "frames", "filter": f"ipprotocol=6&ifname:inputifindex=other,{name}"},
            "tenants": {"collectorAddress": "127.0.0.1", "collectorPort": 9, "filters": {"ifname": [f"{LEAF}_{name}"]}},
        }

    definitions = {kind: {"assigned": body, "own": using("swp2")[kind]} for kind, body in using("uplink").items()}
    with replayed(two_switches(directory), *define(directory, names=NAMES)) as server:
        apply(server, json.dumps(definitions))
        response = server.ask(f"/name/{LEAF}/json", "PUT", body=json.dumps({"ports": {"swp2": "peer"}}))
        warned = re.findall(r'(\w+) \\"(\w+)\\" uses the former name', " ".join(response.headers.get_all("warning")))
        equal("the definitions", warned, [("threshold", "assigned"), ("flow", "assigned"), ("tenant", "assigned")])


def test_a_rule_by_an_assigned_name_warns_about_the_past(directory):
    with replayed(two_switches(directory), *define(directory, names=NAMES)) as server:
        check_named(server)
        for selection, expected in [
            ({"ports": ["leaf:storage"]}, ["storage"]),
            ({"ports": ["edge:1"]}, ["edge"]),
            ({"switches": ["rack*"]}, ["rack7"]),
            ({"ports": ["leaf:swp1", "leaf:storage", f"{BARE}:1"]}, []),
            ({"switches": ["*"]}, []),
        ]:
            warnings = put(server, "/label/a/json", selection | {"labels": {"customer": "acme"}})
            equal(f"{selection}", re.findall(r'labels nothing before the name \\"(\w+)', warnings), expected)


def test_an_attack_names_its_port():
    def entries(server):
        attacks = [one["labels"] for one in server.json("/incidents/json")["incidents"] if "target" in one["labels"]]
        return [(labels.get("node"), labels.get("port")) for labels in attacks]

    with serving("--sflow-port", "0", "--protect", "192.0.2.0/24") as server:
        put(server, f"/name/{BARE}/json", NAMES[BARE])
        with border(server.sflow, Flood("ntp", "192.0.2.7", 1_000_000), agent=BARE):
            equal("its labels", wait_until("it is detected", lambda: entries(server), 60), [("edge", "transit")])


def test_a_bill_warns_of_names_that_have_moved(directory):
    times = f"from={1000 * CAPTURE_START}&to={1000 * (CAPTURE_START + 100)}"

    def moved(agents, query=""):
        warnings = server.get(f"/history/usage/{agents}/json?{times}&{query}").headers.get_all("warning") or []
        return re.findall(r"named (.*?) in this interval", " ".join(warnings))

    with replayed(two_switches(directory), *define(directory, names=NAMES)) as server:
        check_named(server)
        equal("unchanged names", moved("edge", "ifname=transit"), [])
        put(server, f"/name/{BARE}/json", {"name": "edge", "ports": {"2": "transit"}})
        equal("a port", moved("edge", "ifname=transit"), [f"port 1 of {BARE}"])
        equal("a port of another switch", moved(LEAF, "ifname=transit"), [])
        put(server, "/name/json", {BARE: {"name": "retired"}, LEAF: {"name": "edge"}})
        equal("a switch", moved("edge"), [BARE])
        equal("an address and an ifIndex", moved(BARE, "ifindex=1"), [])


def test_warnings(directory):
    mutes = {"assigned": {"ports": ["edge:transit"]}, "own": {"ports": ["leaf:swp1"]}}
    rules = {"site": {"switches": ["rack7"], "labels": {"site": "ams"}}}
    with replayed(two_switches(directory), *define(directory, names=NAMES, mutes=mutes, labels=rules)) as server:
        check_named(server)
        # The other switch reports this name, which still selects it.
        taken = {"name": "Leaf"}
        for path, body in [(f"name/{BARE}", taken), ("name", {BARE: taken}), ("definitions", {"names": {BARE: taken}})]:
            response = server.ask(f"/{path}/json", "PUT", body=json.dumps(body))
            check(path, response.status == 400 and f"{LEAF} already has the name" in response.text, response.text)
        for agent, body, expected in [
            (BARE, {"name": "edge", "ports": {"1": "peer"}}, r"mute \"assigned\" uses the former name \"transit\""),
            (LEAF, {"name": "rack7", "ports": {"swp1": "swp2"}}, f"ifIndex 2 of {LEAF} also has the name"),
            (LEAF, {"name": "rack7", "ports": {"swp1": "a", "1": "b"}}, f"is ifIndex 1 of {LEAF}, whose entry"),
        ]:
            warnings = put(server, f"/name/{agent}/json", body)
            check(expected, expected in warnings and "own" not in warnings, warnings)
        warnings = server.ask(f"/name/{LEAF}/json", "DELETE").headers.get_all("warning")
        check("a deletion", len(warnings) == 1 and "label rule" in warnings[0], warnings)


def test_switches_with_one_host_name(directory):
    net = Network()
    net.agents = {"a": BARE, "b": LEAF}
    for switch, seconds in ("a", 0), ("a", 10), ("b", 20), ("b", 30):
        net.add(seconds, switch, lambda s=switch: counters_sample(net.number(s), 2, 1, host_description("sonic")))
        net.poll(seconds, switch, 1)
    names = {BARE: {"name": "a"}, LEAF: {"name": "b"}}
    with replayed(net.write(directory / "sonic.pcap"), *define(directory, names=names)) as server:
        equal(
            "neither replaces the other", [row["agent"] for row in server.json("/dump/a;b/ifindex/json")], [BARE, LEAF]
        )


def test_file_and_restart(directory):
    options = replay(two_switches(directory), "--data-dir", directory / "data")
    with serving("--sflow-port", "0", "--data-dir", directory / "data") as server:
        apply(server, f"names:\n  {BARE}:\n    name: edge\n    ports: {{1: transit, 2: downlink}}\n")
        put(server, f"/name/{LEAF}/json", NAMES[LEAF])
        equal("an export changes nothing", run(server, "diff", run(server, "export").stdout, "--prune").returncode, 0)
    with serving(*options) as server:
        server.wait_line("replayed ", 100)
        equal("the definitions", server.json("/name/json"), NAMES)
        check_named(server)


def test_a_name_follows_a_renumbered_port(directory):
    path = two_switches(directory, renumbered=True)

    def identities(server):
        links = server.json("/inventory/json")["links"]
        return figures(server), [[end["ifindex"] for end in link["ends"]] for link in links]

    with replayed(path) as server:
        expected = identities(server)
        equal("the link has followed the port", expected[1], [["2", "12"]])
    with replayed(path, *define(directory, names=NAMES)) as server:
        equal("bills and links", identities(server), expected)
        rows = usage(server, f"agent={LEAF}")
        equal("the names", {row["dataSource"]: row["ifname"] for row in rows}, {"11": "storage", "12": "uplink"})


def test_names_are_dated(directory):
    rules = {
        "own": {"switches": ["leaf"], "ports": ["swp1"], "labels": {"customer": "acme"}},
        "assigned": {"switches": ["edge"], "ports": ["transit"], "labels": {"customer": "hooli"}},
    }
    path = two_switches(directory)

    def bills(server):
        return {row["customer"]: round(float(row["in.bytes"]) / 1e9) for row in usage(server, "groupBy=label.customer")}

    with replayed(path, *define(directory, labels=rules, names=NAMES)) as server:
        equal("rules match both kinds of names", bills(server), {"acme": 2, "hooli": 2})
        put(server, f"/name/{LEAF}/json", {"name": "rack8", "ports": {"swp1": "backup"}})
        put(server, f"/name/{BARE}/json", {"name": "border"})
        wait_equal("the present", lambda: billed_names(server), ["border", "border", "rack8 backup", "rack8 swp2"])
        equal("the bills remain", bills(server), {"acme": 2, "hooli": 2})
        earlier = f"/history/usage/{LEAF}/json?from={1000 * CAPTURE_START}&to={1000 * (CAPTURE_START + 100)}"
        names = sorted((row["switch"], row["ifname"]) for row in server.json(earlier)["rows"])
        equal("the past has the names of its time", names, [("rack7", "storage"), ("rack7", "uplink")])
    with replayed(path, *define(directory, labels=rules)) as server:
        put(server, "/name/json", NAMES)
        wait_equal("the rule matches now", lambda: port_names(server, query="label.customer=hooli"), ["transit"])
        equal("but not in the past", bills(server).get("hooli", 0), 0)


@pytest.mark.parametrize(
    "muted, expected",
    [
        ("leaf:swp2", ["edge transit", "rack7 storage"]),
        ("leaf:swp1", ["edge transit"]),
        ("edge:transit", ["rack7 storage"]),
    ],
)
def test_incidents_and_mutes(directory, muted, expected):
    definitions = {"names": NAMES, "mutes": {"work": {"ports": [muted]}}}
    with notifying(two_switches(directory, errors=True), directory, definitions) as (_, messages):
        labels = [message["labels"] for message in messages if message["name"] == "errors"]
        equal("notifications", sorted({f"{one['node']} {one['port']}" for one in labels}), expected)


def test_beside_a_topology(directory):
    nodes = {"core": {"agent": BARE}, "leaf": {"ports": {"eth1": {"ifindex": "1"}}}}
    with replayed(two_switches(directory), *define(directory, topology={"nodes": nodes})) as server:
        equal("a node names an agent without a host name", agent_names(server), {BARE: "core", LEAF: None})
        put(server, "/name/json", NAMES)
        check_named(server)


def test_cluster(directory):
    with clustered(workers=2, coordinators=2) as cluster:
        follower, leader = sorted(cluster.coordinators, key=lambda node: node.leads)
        cluster.add_ingest("ingest-1", *replay(two_switches(directory))).wait_line("replayed ", 100)
        put(follower, "/name/json", NAMES)
        wait_equal("the follower has them", lambda: agent_names(follower), {BARE: "edge", LEAF: "rack7"})
        check_named(follower)
        leader.terminate()
        wait_equal("a failover", lambda: follower.leads, True, 30)
        cluster.wait_map(2)
        check_named(follower)
