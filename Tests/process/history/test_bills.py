"""Bills, labels, hosts and links of the past, after everyday changes."""

import csv
import json
import random
import re

import pytest
from api.definitions_command import apply, run
from weirtest import capture, check, equal, wait_equal
from weirtest.customers import LETTERS, MIDNIGHT, Customers, Port
from weirtest.history_samples import totals
from weirtest.inputs import input_file
from weirtest.leaves import REMOTE, Leaves, between
from weirtest.switches import replayed

MONTH = "from=1700010000000&to=1700024400000"
MIDDLE = 1700017200000


def operation(name):
    return replayed(input_file(f"operations/{name}.pcap"), "--define", input_file("operations/define.json"))


def table(server, query="groupBy=label.customer"):
    return list(csv.DictReader(server.get(f"/history/usage/ALL/csv?{MONTH}&{query}").text.splitlines()))


def gigabytes(server, query="groupBy=label.customer"):
    return {row.get("customer") or row["ifname"]: round(float(row["in.bytes"]) / 1e9) for row in table(server, query)}


@pytest.mark.parametrize("name", ["deleted", "retired", "upgraded", "plainlag", "joined"])
def test_bill(name):
    with operation(name) as server:
        [bill] = table(server)
        expected = 2411e9 if name == "deleted" else 2851e9, 3122e6
        equal(
            "the volume and the percentile",
            (float(bill["in.bytes"]), float(bill["in.p95"])),
            pytest.approx(expected, rel=1e-3),
        )
        ports = table(server, "label.customer=acme&breakdown=true")
        equal("its ports add up", sum(float(row["in.bytes"]) for row in ports), pytest.approx(float(bill["in.bytes"])))
        rates = sorted(float(row["in.p95"]) for row in table(server, "label.customer=acme&sum=true&step=5m"))
        equal("the percentile can be recomputed", rates[-1 - len(rates) // 20], float(bill["in.p95"]))
        if name == "deleted":
            equal("a deleted port is not missed", bill["warnings"], "")
        if name == "retired":
            equal("the retirement", server.ask("/inventory/switch/10.0.0.1/json", "DELETE").status, 204)
            wait_equal("takes effect", lambda: server.json("/labels/10.0.0.1/json"), {})
            equal("and changes no bill", table(server), [bill])


def test_a_counter_jump_is_not_billed():
    with operation("joined") as server:
        [lag] = table(server, "ifname=bond1")
        check("the peak is possible", float(lag["in.peak"]) < 3.3e9, lag)
        check("the row says what is missing", "a counter jumped" in lag["warnings"], lag)


def test_volume_of_a_gap():
    with operation("unreachable") as server:
        for query in "ports=edge1/1", "ports=edge1/1&sum=true":
            [row] = table(server, query)
            check("a warning", "the percentile covers only" in row["warnings"], row)
            figures = [float(row[name]) for name in ("in.bytes", "volumeCoverage", "coverage")]
            equal(
                query,
                figures,
                [pytest.approx(2851e9, rel=1e-3), pytest.approx(1, abs=1e-3), pytest.approx(0.92, abs=0.01)],
            )


def rename_other_ports(network, switch):
    for _ in range(20):
        switch.ports[20].name = network.name("spare")
        network.run(120)


def recreate_another_port(network, switch):
    for index in range(24, 34):
        switch.ports[index + 1] = switch.ports.pop(index)
        network.run(240)


def change_address_and_return(network, switch):
    """The traffic between the polls at two addresses is unknown, so there is none."""
    for address in "10.0.9.9", switch.address:
        switch.address = address
        network.send(switch, [], delay=2)
        network.run(1800)


def reuse_an_ifindex(network, switch):
    octets = switch.ports.pop(3).octets
    network.run(1800)
    switch.ports[3] = Port("spare", octets=2 * octets)


@pytest.mark.parametrize(
    "change", [rename_other_ports, recreate_another_port, change_address_and_return, reuse_an_ifindex]
)
def test_volumes_after_a_change_between_polls(directory, change):
    network = Customers(random.Random(1), polling=30)
    network.run(1800)
    change(network, network.switches[0])
    network.run(7200)
    with replayed(capture(directory / "a.pcap", network.sent)) as server:
        for letter in LETTERS:
            server.ask(f"/label/{letter}/json", "PUT", body=json.dumps(network.rule(letter)))
        rows = server.json(f"/history/usage/ALL/json?groupBy=label.customer&{between(MIDNIGHT, network.now)}")["rows"]
        billed = {row["labels"]["customer"]: row["in"]["bytes"] for row in rows}
        equal("the volumes", billed, pytest.approx(dict(network.bytes), rel=1e-3))


def test_speeds():
    with operation("speeds") as server:
        rows = table(server, "sort=utilization&ports=edge1/1,edge1/2,edge1/3")
        equal(
            "utilization",
            [(row["ifname"], round(float(row["in.utilization"]))) for row in rows],
            [("swp1", 78), ("swp3", 31), ("swp2", 8)],
        )


def test_times_of_rules():
    with operation("unreachable") as server:

        def put(customer, query=""):
            rule = {"ports": ["edge1:swp1"], "labels": {"customer": customer}}
            return server.ask(f"/label/acme/json{query}", "PUT", body=json.dumps(rule)).status

        put("globex ")
        equal("a change leaves the past", gigabytes(server), {"acme": 2851})
        equal("today's labels", gigabytes(server, "groupBy=label.customer&labels=current"), {"globex": 2851})
        put("globex ", f"?from={MIDDLE}")
        corrected = gigabytes(server)
        equal(
            "a correction divides it",
            (sorted(corrected), sum(corrected.values())),
            (["acme", "globex"], pytest.approx(2851, abs=1)),
        )
        [port] = server.json(f"/history/usage/ALL/json?{MONTH}&label.customer=globex&breakdown=true")["rows"]
        equal(
            "the time of the port",
            (port["switch"], port["periods"]),
            ("edge1", [{"from": MIDDLE, "to": 1700024400000}]),
        )
        equal(
            "invalid times",
            {put("x", f"?from={time}") for time in ("soon", "2100-01-01T00:00:00Z", 20231115, "")},
            {400},
        )
        server.ask("/label/acme/json", "DELETE")
        equal("a deletion leaves it too", gigabytes(server), corrected)
        server.ask("/label/acme/json?from=0", "DELETE")
        equal("unless it is a correction", gigabytes(server), {})


def port_rule(port, customer):
    return {"ports": [f"edge1:{port}"], "labels": {"customer": customer}}


def test_an_apply_leaves_closed_bills():
    with operation("unreachable") as server:
        original = run(server, "export").stdout
        takeover = json.dumps({"labels": {"hooli": port_rule("swp1", "hooli")}})
        check("no effect is announced", "past" not in run(server, "diff", takeover, "--prune").stdout)
        apply(server, takeover, "--prune")
        equal("a new rule takes no past", gigabytes(server), {"acme": 2851})
        equal("only the present", gigabytes(server, "groupBy=label.customer&labels=current"), {"hooli": 2851})
        apply(server, original, "--prune")
        equal("nor does the old file", gigabytes(server), {"acme": 2851})

        addition = json.dumps({"labels": {"new": port_rule("swp20", "globex")}})
        effect = "customer of edge1:swp20: (none) -> globex, from the oldest data to 2023-11-15T"
        check("the comparison shows what is filled", effect in run(server, "diff", addition).stdout)
        check("and so does the apply", effect in apply(server, addition))
        equal("an unlabeled past is filled", sorted(gigabytes(server)), ["acme", "globex"])

        handover = json.dumps({"labels": {"zeta": port_rule("swp1", "zeta")}})
        start = "--from", "2023-11-15T04:00:00+01:00"
        effect = "customer of edge1:swp1: acme -> zeta, from 2023-11-15T03:00:00.000Z"
        check("--from is compared", effect in run(server, "diff", handover, *start).stdout)
        apply(server, handover, *start)
        bills = gigabytes(server)
        equal("and divides the bill", bills["acme"] + bills["zeta"], pytest.approx(2851, abs=1))


def test_warnings_name_the_repair():
    with operation("unreachable") as server:

        def request(method, path, rule=None):
            response = server.ask(path, method, body=rule and json.dumps(rule))
            equal(path, response.status, 204)
            return re.findall(r"send (PUT|DELETE) (\S+?)\.? ", " ".join(response.headers.get_all("warning") or []))

        wrong, right = port_rule("swp1", "hooli"), port_rule("swp20", "hooli")
        equal("a new rule needs no repair", request("PUT", "/label/other/json", wrong), [])
        equal("because it changes no bill", gigabytes(server), {"acme": 2851})
        request("DELETE", "/label/other/json?from=0")
        equal(
            "nor does past alone", server.ask("/label/a/json?past=replace", "PUT", body=json.dumps(wrong)).status, 400
        )
        request("PUT", "/label/hooli/json?from=0", wrong)
        equal("only from replaces the past", gigabytes(server), {"hooli": 2851})
        [repair] = request("PUT", "/label/hooli/json", right)
        equal("the repair does not warn", request(*repair, right), [])
        repaired = gigabytes(server)
        equal("and restores the bill", (sorted(repaired), repaired["acme"]), (["acme", "hooli"], 2851))
        [repair] = request("DELETE", "/label/hooli/json")
        request(*repair)
        equal("a deleted mistake", gigabytes(server), {"acme": 2851})
        equal("an invalid mode", server.ask("/label/other/json?past=x", "PUT", body=json.dumps(wrong)).status, 400)


def test_a_new_rule_labels_a_deleted_port():
    with operation("deleted") as server:
        server.ask("/label/new/json", "PUT", body='{"ports": ["tap*"], "labels": {"customer": "globex", "a": "b"}}')
        equal(
            "both VMs, where they had no value", gigabytes(server, "groupBy=label.customer&label.a=b"), {"acme": 2411}
        )


def test_former_addresses_of_a_host():
    with replayed(input_file("operations/privacy.pcap")) as server:
        query = "value=frames&keys=hostaddress:[or:ipsource:ip6source]&aggMode=dedup&from=-50m&n=1"
        [host] = server.json(f"/history/flows/ALL/json?{query}")["flows"]
        equal("are one host", host["rate"], pytest.approx(4000, rel=0.1))


def test_a_moved_host(directory):
    rate, [(_, port, uplink, header), *_] = REMOTE[0]
    network = Leaves(
        flows=[(rate, [(leaf, port, uplink, header)]) for leaf in (1, 2)],
        is_sampled=lambda switch, second, _: (switch == 1) == (second < 900),
    )
    with replayed(capture(directory / "a.pcap", network.datagrams(1800))) as server:
        server.ask("/label/rack/json", "PUT", body='{"name": "switch(.)", "labels": {"rack": "$1"}}')
        query = f"value=frames&aggMode=sum&keys=label:ipsource:rack&{between(0, 1800)}"
        racks = totals(server, query)
        equal("its racks", racks, pytest.approx({"1": 900_000, "2": 900_000}, rel=0.1))
        equal("from the original datagrams", totals(server, f"{query}&filter=dnsqname=null"), racks)
        equal("today's", totals(server, f"{query}&labels=current"), {"2": 1_800_000})


def test_a_changed_topology(directory):
    def topology(name):
        return {"links": {name: {"node1": "switch1", "port1": "swp9", "node2": "switch3", "port2": "swp1"}}}

    (directory / "define.json").write_text(json.dumps({"topology": topology("old")}))
    with replayed(capture(directory / "a.pcap", Leaves().datagrams()), "--define", directory / "define.json") as server:
        server.ask("/topology/json", "PUT", body=json.dumps(topology("new")))
        query = f"keys=link:inputifindex&{between(0, 500)}"
        equal("today's link", list(totals(server, f"{query}&labels=current")), ["new"])
        wait_equal("the link of that time", lambda: list(totals(server, query)), ["old"])


def test_a_switch_without_counters(directory):
    network = Leaves(is_down=lambda switch, second: switch == 1 and second > 400)
    polls = network.polls
    network.polls = lambda switch, *others: [] if switch == 1 else polls(switch, *others)
    with replayed(capture(directory / "a.pcap", network.datagrams(900))) as server:
        states = {one["agent"]: one["state"] == "silent" for one in server.json("/inventory/json")["switches"]}
        equal("it is missed", states, {"10.0.0.1": True, "10.0.0.2": False, "10.0.0.3": False})
        server.ask("/label/a/json", "PUT", body='{"ports": ["10.0.0.1:2"], "labels": {"customer": "a"}}')
        equal("and has labels", list(totals(server, f"keys=ipsource&label.customer=a&{between(0, 400)}")), ["10.1.0.2"])
