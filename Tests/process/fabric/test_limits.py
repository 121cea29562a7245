"""Results that have more rows than one query, one batch or one page."""

import itertools
import json

import pytest
from weirtest import check, equal, serving, wait_equal
from weirtest.switches import Network, frame, problems, replayed

DISCARDED = 1 << 30 | 256
UP, DOWN = 3, 1


def run(network, directory, definitions, *arguments):
    file = directory / "definitions.json"
    file.write_text(json.dumps(definitions))
    return replayed(network.write(directory / "network.pcap"), "--define", file, *arguments)


def topology(network, cables):
    links = {
        f"{a}-{b}": {"node1": a, "port1": f"swp{near}", "node2": b, "port2": f"swp{far}"} for a, near, b, far in cables
    }
    return {"topology": {"nodes": {name: {"agent": agent} for name, agent in network.agents.items()}, "links": links}}


def test_status_of_more_nodes_than_a_batch(directory):
    network, count = Network(), 600
    for number in range(count):
        network.poll(0, f"a{number}", 1, status=DOWN if number % 6 == 1 else UP)
        network.poll(0, f"b{number}", 2 if number % 3 == 0 else 1)
    cables = [(f"a{number}", 1, f"b{number}", 1) for number in range(count)]
    with run(network, directory, topology(network, cables)) as server:
        links = server.json("/topology/status/json")["links"]
    equal("links", [links[status] for status in ("up", "down", "unmonitored")], [300, 100, 200])


def test_many_switches_are_cut_off_at_once(directory):
    network, count, fault, rate = Network(), 300, 50, 1_000_000
    for number, seconds in itertools.product(range(1, count + 1), range(0, 150, 10)):
        stopped, retrying = rate * min(seconds, fault), rate * min(seconds, fault + 30)
        network.poll(seconds, f"leaf{number}", 1, received=stopped + 3 * seconds, sent=retrying)
        network.poll(seconds, f"leaf{number}", 2, received=retrying, sent=stopped)
        network.poll(seconds, "spine", number, received=stopped, sent=retrying)
    for number in range(1, count + 1):
        network.receive(f"leaf{number}", 1, frame(1000 + number, 9, ttl=64), output=2)
        network.receive(f"leaf{number}", 2, frame(1, 2), output=DISCARDED, times=[*range(fault, fault + 30)] * 2)
    cables = [(f"leaf{number}", 2, "spine", number) for number in range(1, count + 1)]
    with run(network, directory, topology(network, cables)) as server:
        equal("switches", sum("is cut off" in problem["summary"] for problem in problems(server)), count)


@pytest.mark.parametrize("has_recovered", [True, False])
def test_incident_retains_all_locations(directory, has_recovered):
    network, leaves = Network(), {number: f"leaf{number}" for number in range(1, 41)}
    for (number, leaf), seconds in itertools.product(leaves.items(), range(0, 900 if has_recovered else 200, 20)):
        status = DOWN if 100 <= seconds < 200 else UP
        for end in [(leaf, 1), ("spine", number)]:
            network.poll(seconds, *end, status=status, received=1000 * seconds, sent=1000 * seconds)

    def verify(server):
        def found(leaf):
            incidents = server.json(f"/incidents/json?from=1000000000000&agent={leaf}&ifindex=1")["incidents"]
            return [(one["id"], "end" in one) for one in incidents if one["kind"] == "link_down"]

        wait_equal("the incident is loaded", lambda: len(found("leaf1")), 1)
        [(name, _)] = found("leaf1")
        equal("by switch", list(map(found, leaves.values())), [[(name, has_recovered)]] * len(leaves))
        path = f"/incidents/{name}/json?"
        pages = [server.json(f"{path}offset={offset}")["symptoms"] for offset in (0, 20, 40)]
        equal("pages", list(map(len, pages)), [20, 20, 0])
        [symptom] = server.json(f"{path}search=leaf39")["symptoms"]
        equal("a condensed one", ("end" in symptom, symptom["start"]), (has_recovered, pages[0][0]["start"]))

    cables = [(leaf, 1, "spine", number) for number, leaf in leaves.items()]
    with run(network, directory, topology(network, cables), "--data-dir", directory / "data") as server:
        verify(server)
    with serving("--data-dir", directory / "data", "--sflow-port", 0) as server:
        verify(server)


@pytest.mark.parametrize("mode", ["sum", "max", "dedup"])
def test_threshold_on_the_sum_of_many_flows(directory, mode):
    """Each of 20,000 flows has one sample within the smoothing time."""
    network, count = Network(), 20_000
    for number in range(count):
        packet = frame(1, 2, ttl=64, addresses=(f"10.1.{number // 250}.{number % 250}", "10.2.0.1"))
        network.receive(number % 40, 1 + number // 400, packet, times=[40 + number / count])
    for switch, seconds in itertools.product(range(40), range(0, 51, 5)):
        network.poll(seconds, switch, 1)
    # The smoothed rate of a flow reaches nearly 10 frames/s.
    thresholds = {
        name: {"metric": "sources", "aggMode": mode, "value": rate * count} for name, rate in [("low", 9), ("high", 11)]
    }
    flows = {"sources": {"keys": "ipsource", "value": "frames", "n": 20, "t": 100}}
    with run(network, directory, {"flows": flows, "thresholds": thresholds}) as server:
        equal("events", [event["thresholdID"] for event in server.json("/events/json")], ["low"])
        response = server.ask("/activeflows/ALL/sources/json?maxFlows=50000")
    check("the limit is reported", "10000 largest" in response.headers["Warning"], response.headers)


@pytest.mark.parametrize(("start", "is_rearmed"), [(0, True), (150, False)])
def test_only_a_complete_sum_rearms(directory, start, is_rearmed):
    """The sum falls below the threshold. The history needs five times the smoothing time to confirm that."""
    network, count = Network(), 12_000
    for number in range(count):
        packet = frame(1, 2, ttl=64, addresses=(f"10.1.{number // 250}.{number % 250}", "10.2.0.1"))
        network.receive(number % 40, 1 + number // 400, packet, times=[500])
    for switch, seconds in itertools.product(range(40), range(start, 551, 5)):
        network.poll(seconds, switch, 1)
    thresholds = {"total": {"metric": "sources", "aggMode": "sum", "value": 7.5 * count}}
    flows = {"sources": {"keys": "ipsource", "value": "frames", "n": 20, "t": 100}}
    with run(network, directory, {"flows": flows, "thresholds": thresholds}) as server:
        [event] = server.json("/events/json")
        check("the event has all flows", event["value"] > 9 * count, event)
        equal("re-armed", not server.json("/triggered/ALL/json?thresholdID=total"), is_rearmed)


def test_a_reroute_does_not_rearm(directory):
    """24,000 flows of 200 frames/s move to other ports. Their largest rates fall to about half for a while."""
    network, count = Network(), 24_000
    for number in range(count):
        packet = frame(1, 2, ttl=64, addresses=(f"10.1.{number // 250}.{number % 250}", "10.2.0.1"))
        for port, start, end in [(1, 0, 50), (101, 50, 80)]:
            times = range(start + number % 5, end, 5)
            network.receive(number % 40, port + number // 400, packet, times=times)
    for switch, seconds in itertools.product(range(40), range(0, 80, 5)):
        network.poll(seconds, switch, 1)
    thresholds = {"total": {"metric": "sources", "aggMode": "max", "value": 80 * count}}
    flows = {"sources": {"keys": "ipsource", "value": "frames", "n": 20, "t": 10}}
    with run(network, directory, {"flows": flows, "thresholds": thresholds}) as server:
        equal("events", len(server.json("/events/json")), 1)


def test_pages_of_drops(directory):
    network = Network()
    for port, seconds in itertools.product(range(1, 1201), (0, 20, 40)):
        network.poll(seconds, "leaf", port, discards=port * seconds)
    for host in (1, 2, 3):
        packet = frame(1, 2, addresses=(f"10.1.0.{host}", "10.2.0.1"))
        network.receive("leaf", 1200, packet, output=DISCARDED, times=range(10, 10 + host))
    with run(network, directory, {}) as server:

        def page(query):
            body = server.json(f"/fabric/drops/json?maxRows=2&{query}")
            ports = [int(row["location"]["ifindex"]) for row in body["ports"]]
            return ports, body["portCount"], [row["source"] for row in body["flows"]], body["flowCount"]

        equal("only the largest were read", page(""), ([1200, 1199], None, ["10.1.0.3", "10.1.0.2"], 3))
        equal("the second page", page("offset=2"), ([1198, 1197], 1200, ["10.1.0.1"], 3))
        equal("the last page", page("offset=1199"), ([1], 1200, [], 3))
        equal("a small port", page("search=SWP150"), ([150], 1, [], 0))
        equal("a flow", page("search=10.1.0.2"), ([], 0, ["10.1.0.2"], 1))
        equal("a part of the usage has all ports", len(server.json("/history/usage/ALL/json?part=1/1")["rows"]), 1200)


def test_skipped_burst_checks_are_reported(directory):
    network = Network()
    for port, seconds in itertools.product(range(1, 21), range(0, 121, 10)):
        network.poll(seconds, "leaf", port, sent=50_000_000 * (seconds // 20))
    with run(network, directory, {}) as server:
        equal("ports beyond the 16 that are read", server.json("/fabric/problems/json")["skippedBurstChecks"], 4)
    with replayed(directory / "network.pcap", "--history-memory", "0") as server:
        equal("all without the history", server.json("/fabric/problems/json")["skippedBurstChecks"], 20)
        equal("dropped flows are unknown too", server.json("/fabric/drops/json")["flowCount"], None)


def test_pages_of_names(directory):
    network = Network()
    for number in range(30):
        network.describe(0, f"web{number}", {1: 100 + number})
    with run(network, directory, {}) as server:
        pages = [server.json(f"/fabric/names/json?search=web&offset={offset}") for offset in (0, 20)]
    equal("sizes", [(len(page["hosts"]), page["count"]) for page in pages], [(20, 30), (10, 30)])
    equal("hosts", {address for page in pages for address in page["hosts"]}, set(network.agents.values()))


@pytest.mark.parametrize(("memory", "has_all"), [("256M", False), ("512M", True)])
def test_servers_do_not_displace_the_names_of_switches(directory, memory, has_all):
    network, count = Network(), 50_000
    network.agents.update({f"web{number}": f"10.50.{number // 250}.{number % 250}" for number in range(count)})
    network.agents.update({f"leaf{number}": f"10.51.0.{number}" for number in range(20)})
    for leaf, port in itertools.product(range(20), range(1, 17)):
        network.poll(0, f"leaf{leaf}", port)
        network.receive(f"leaf{leaf}", port, frame(1, 2), times=[1])
    for number in range(count):
        network.describe(2, f"web{number}")
        network.receive(f"web{number}", 1, frame(1, 2), times=[3])
    with run(network, directory, {}, "--history-memory", memory) as server:

        def samples(key):
            body = server.json(f"/history/flows/ALL/json?keys={key}&aggMode=sum&exact=true")
            return sum(flow["samples"] for flow in [*body["flows"], body["other"]])

        equal("named ports", samples("ifname:inputifindex"), 20 * 16)
        equal("all servers are named", samples("host:agent:host_name") == count, has_all)
