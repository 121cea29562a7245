"""A request without aggMode counts each packet once in each row, and its response names the mode."""

import collections
import csv
import json
import struct

import pytest
from weirtest import check, equal, framed, opaque
from weirtest.switches import Network, frame, replayed

TIMES = [number / 2 for number in range(1, 181)]
# The packets of one host. Each of two leaves has two hosts, which send through a spine to leaf3.
UNIT = 1000 * len(TIMES)
SPINE, LEAF1, LEAF2, LEAF3 = (f"10.9.0.{number}" for number in range(1, 5))


def marked(header):
    """With the ECN code point Congestion Experienced."""
    return header[:15] + b"\x03" + header[16:]


def send(network, switch, input_port, output_port, header):
    """Egress samples."""
    record = framed(1, struct.pack(">III", 1, 1018, 4) + opaque(header))

    def sample():
        number = network.number(switch, output_port, "flow")
        return framed(1, struct.pack(">8I", number, output_port, 1000, 0, 0, input_port, output_port, 1) + record)

    for seconds in TIMES:
        network.add(seconds, switch, sample)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """All switches sample on ingress, and leaf3 on egress too. The spine marks the packets of one host."""
    network = Network()
    for seconds in range(0, 100, 10):
        network.switches("spine", "leaf1", "leaf2", "leaf3", seconds=seconds)
    for leaf in 1, 2:
        for host in 1, 2:
            ends = f"10.1.{leaf}.{host}", f"10.2.0.{host}"
            mark = marked if (leaf, host) == (1, 1) else bytes
            network.receive(f"leaf{leaf}", host, frame(10 * leaf + host, leaf, 64, ends), output=6, times=TIMES)
            network.receive("spine", leaf, frame(leaf, 4, 63, ends), output=6, times=TIMES)
            network.receive("leaf3", 6, mark(frame(4, 3, 62, ends)), output=host, times=TIMES)
            send(network, "leaf3", 6, host, mark(frame(3, 30 + host, 61, ends)))
    with replayed(network.write(tmp_path_factory.mktemp("modes") / "a.pcap")) as server:
        yield server


@pytest.mark.parametrize(
    ("agents", "query", "mode", "rows"),
    [
        ("ALL", "", "dedup", {"": 4}),
        ("ALL", "keys=destination", "dedup", {"10.2.0.1": 2, "10.2.0.2": 2}),
        ("ALL", "keys=ipttl", "dedup", {"64": 4}),
        ("ALL", "keys=mask:ipsource:24", "dedup", {"10.1.1.0/24": 2, "10.1.2.0/24": 2}),
        ("ALL", "keys=agent", "direction", {SPINE: 4, LEAF3: 4, LEAF1: 2, LEAF2: 2}),
        ("ALL", f"keys=outputifindex&filter=agent={LEAF3}", "direction", {"1": 2, "2": 2}),
        ("ALL", f"filter=agent={SPINE}", "dedup", {"": 4}),
        ("ALL", f"filter=agent={LEAF3}", "dedup", {"": 4}),
        ("ALL", f"filter=agent={SPINE}%26inputifindex=1", "dedup", {"": 2}),
        ("ALL", "filter=ipttl=63", "dedup", {"": 4}),
        ("spine", "", "dedup", {"": 4}),
        ("leaf3", "keys=outputifindex", "dedup", {"1": 2, "2": 2}),
        ("leaf3", "keys=direction", "direction", {"ingress": 4, "egress": 4}),
        ("leaf3", "filter=direction=egress", "direction", {"": 4}),
        ("ALL", "aggMode=max", "max", {"": 4}),
        ("ALL", "aggMode=sum", "sum", {"": 16}),
    ],
)
def test_rows(server, agents, query, mode, rows):
    result = server.json(f"/history/flows/{agents}/json?value=frames&{query}")
    equal("the mode", result["aggMode"], mode)
    equal("the rows", {flow["key"]: flow["total"] / UNIT for flow in result["flows"]}, rows)


def test_rows_of_switches_have_a_total(server):
    result = server.json("/history/flows/ALL/json?value=frames&keys=agent")
    equal("each packet once", (result["rowsOverlap"], result["whole"]["total"]), (True, 4 * UNIT))
    first = server.json("/history/flows/ALL/json?value=frames&keys=agent&overlap=false")["flows"]
    equal("at its first switch", {flow["key"]: flow["total"] / UNIT for flow in first}, {LEAF1: 2, LEAF2: 2})


def test_marks_that_are_set_on_the_way(server):
    response = server.get("/history/flows/ALL/json?value=frames&keys=ipecn")
    equal("they are not hidden", {flow["key"]: flow["total"] for flow in response.json["flows"]}["11"], UNIT)
    check("the other rows may be too low", "only_repeats" in str(response.headers), response.headers)
    unmarked = server.json("/history/flows/ALL/json?value=frames&keys=ipecn&filter=ipsource=10.1.2.0/24")
    equal("without marks", (unmarked["aggMode"], unmarked["flows"][0]["total"]), ("dedup", 2 * UNIT))


def test_functions(server):
    for value, expected in {"count:ipsource": 4, "min:ipttl": 61, "avg:ipttl": 64}.items():
        equal(value, server.json(f"/history/flows/ALL/json?value={value}")["flows"][0]["total"], expected)


def test_all_formats(server):
    for path, column in [
        ("flows/ALL/csv?value=frames", "total"),
        ("flows/ALL/csv?value=frames&layout=rows", "total"),
        ("flows/ALL/json?value=frames&layout=rows", "total"),
        ("samples/ALL/csv?", "frames"),
        ("samples/ALL/ndjson?", "frames"),
    ]:
        response = server.get(f"/history/{path}&keys=source")
        lines = response.text.splitlines()
        rows = (
            csv.DictReader(lines) if "/csv" in path else map(json.loads, lines) if "ndjson" in path else response.json
        )
        total = sum(float(row[column] or 0) for row in rows)
        equal(path, (response.headers["weir-agg-mode"], total), ("dedup", 4 * UNIT))


def test_samples_of_each_hop(server):
    def by_agent(query):
        found = collections.Counter()
        for row in csv.DictReader(server.get(f"/history/samples/ALL/csv?{query}").text.splitlines()):
            found[row["agent"]] += float(row["frames"])
        return {agent: packets / UNIT for agent, packets in found.items()}

    equal("on request", by_agent("aggMode=sum"), {LEAF1: 2, LEAF2: 2, SPINE: 4, LEAF3: 8})
    equal("a filter for a later switch", by_agent(f"filter=agent={SPINE}"), {SPINE: 4})


def test_comparison(server):
    result = server.json("/history/compare/ALL/json?value=frames&keys=agent&from=-40s")
    equal("the mode", result["aggMode"], "dedup")
    equal("the total", result["total"]["during"], pytest.approx(8000, rel=0.05))


@pytest.mark.parametrize(
    ("ingress", "egress", "names_inputs"),
    [({6}, {6}, True), ({6}, {6}, False), ({1, 6}, {6}, True), ({1, 2}, {1, 2}, True), ({1, 2, 6}, {1, 2, 6}, False)],
)
def test_each_packet_counts_once_per_switch(directory, ingress, egress, names_inputs):
    """The ports that sample in each direction. Two hosts send to the uplink 6, and receive from it."""
    network = Network()
    for host in 1, 2:
        ends = f"10.1.0.{host}", f"10.2.0.{host}"
        for ports, header in ((host, 6), frame(host, 9, 64, ends)), ((6, host), frame(8, 7, 62, ends[::-1])):
            if ports[0] in ingress:
                network.receive("leaf", ports[0], header, output=ports[1], times=TIMES)
            if ports[1] in egress:
                send(network, "leaf", ports[0] if names_inputs else 0, ports[1], header)
    with replayed(network.write(directory / "leaf.pcap")) as server:
        for query in "keys=agent", "keys=agent&step=10s":
            result = server.json(f"/history/flows/ALL/json?value=frames&{query}")
            equal(query, (result["aggMode"], result["flows"][0]["total"] / UNIT), ("direction", 4))


def test_hairpins_count_once_per_switch(directory):
    """The only ports sample in both directions, so the packets that return through one have two samples."""
    network = Network()
    network.receive("router", 1, frame(1, 9, 64), output=2, times=TIMES)
    send(network, "router", 1, 2, frame(1, 9, 64))
    network.receive("router", 2, frame(2, 9, 64, ("10.2.0.1", "10.3.0.1")), output=2, times=2 * TIMES)
    with replayed(network.write(directory / "router.pcap")) as server:
        equal("the row", server.json("/history/flows/ALL/json?value=frames&keys=agent")["flows"][0]["total"], 2 * UNIT)


def test_a_row_that_only_egress_samples_have(directory):
    """Port 1 samples on ingress without naming the output, port 3 does not sample, and the uplink does on egress."""
    network = Network()
    for host in 1, 3:
        header = frame(host, 9, 64, (f"10.1.0.{host}", "10.2.0.1"))
        if host == 1:
            network.receive("leaf", host, header, output=0, times=TIMES)
        send(network, "leaf", host, 49, header)
    with replayed(network.write(directory / "leaf.pcap")) as server:
        for keys in "agent", "agent,outputifindex":
            result = server.json(f"/history/flows/ALL/json?value=frames&keys={keys}")
            equal(keys, result["flows"][0]["total"], 2 * UNIT)
