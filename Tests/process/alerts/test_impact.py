"""One incident for each object, with a severity that follows the impact."""

import itertools
import json
import struct
import subprocess

import pytest
from weirtest import CAPTURES, HAS_CAPTURES, check, equal, framed, opaque, serving, skip, wait_equal, weir
from weirtest.captures import replay
from weirtest.faults import simulate_faults
from weirtest.inputs import input_file
from weirtest.switches import Network, frame, problems, replayed

from alerts.recorded_fabric import cut, fabric, pages
from alerts.support import last_updates, notifying

from .support import QUIET, hooks, put

# The topology, and for each page its final severity, its kind and a part of its last summary.
CASES = {
    "verdicts/lacp-off": ("bonded", [("critical", "link_down", "LACP partner")]),
    "verdicts/lag-cut": ("bonded", [("critical", "link_down", "leaf3 has 0 of 2")]),
    "verdicts/root-moved": ("clos", []),
    "verdicts/loop": ("bonded", [("critical", "bridging_loop", "VLAN 10 through leaf1 swp3 and leaf2 swp3")]),
    "verdicts/trunk": ("clos", [("critical", "black_hole", "spine1 swp3 discards all")]),
    "verdicts/error-bursts": (None, [("critical", "errors", "leaf1 swp51")]),
    "verdicts/servers-off": (None, [("warning", "link_down", "4 occurrences on leaf1")]),
    "verdicts/failing-optic": (None, [("critical", "optical_power", "is down; leaf1 has 1 of 2 uplinks left")]),
    "verdicts/spine-drained": (None, []),
    "verdicts/port-removed": (None, []),
    "verdicts/frozen-counters": (None, []),
    "verdicts/single-lane": (None, []),
    "sites/desks": (None, [("critical", "link_down", "10.0.0.2 49 is down")]),
    "sites/reboot": (None, [("warning", "link_down", "leaf1 swp2")]),
    "sites/pods": (None, []),
}
# The paths whose verdict must begin with the incident's cause.
PATHS = {
    "verdicts/loop": "source=10.1.0.31&destination=10.1.0.11",
    "verdicts/trunk": "source=10.1.0.11&destination=10.1.0.31",
}


@pytest.mark.parametrize("name", CASES)
def test_pages(directory, name):
    topology, expected = CASES[name]
    definitions = json.loads(input_file(f"lab/{topology}.json").read_text()) if topology else {}
    with notifying(input_file(f"{name}.pcap"), directory, definitions) as (server, messages):
        sent = last_updates(messages)
        found = server.json("/incidents/json?severity=warning")["incidents"]
        if name in PATHS:
            findings = server.json(f"/fabric/verdict/json?{PATHS[name]}&from=-90s")["forward"]["findings"]
            first = [(one["kind"], one.get("incident")) for one in findings[:1]]
            equal("the verdict", first, [(one["kind"], one["id"]) for one in found])
    equal("the incidents", [(one["severity"], one["kind"]) for one in found], [one[:2] for one in expected])
    equal("the pages", len(sent), len(expected))
    for message, (_, _, text) in zip(sent, expected):
        check("the summary", text in message["summary"], message["summary"])
    if name == "verdicts/loop":
        flow = sent[0]["topFlows"][0]
        check("the frames that circulate", flow["key"].endswith(" arp") and flow["packetsPerSecond"] > 100, flow)


@pytest.mark.parametrize("labels, place", [({"site": "a"}, ""), ({"pod": "p1", "rack": "r7"}, "In rack r7, ")])
def test_switches_without_power(directory, labels, place):
    network = Network()
    for number in range(43):
        for seconds in range(number % 20, 100 if number < 40 else 300, 20):
            network.describe(seconds, f"leaf{number}")
            network.poll(seconds, f"leaf{number}", 1)
    rules = {"labels": {"all": {"switches": ["leaf*"], "labels": labels}}}
    with notifying(network.write(directory / "power.pcap"), directory, rules) as (_, messages):
        [page] = last_updates(messages)
    check("names the event", page["summary"].startswith(f"{place}40 switches have stopped"), page["summary"])
    check("with few updates", len(messages) <= 5, len(messages))


def test_a_fast_replay_has_the_incidents_of_live_traffic(directory):
    options = ["--polling=2", "--duration=50", "--rate=4000", "--fault=link-down:start=20,errors:start=30"]

    def incidents(server):
        found = server.json("/incidents/json?severity=warning")["incidents"]
        return {one["object"]["id"]: (one["kind"], one["severity"]) for one in found if one["kind"] != "collector_down"}

    simulate_faults(directory / "a.pcap", *options)
    with replayed(directory / "a.pcap") as server:
        expected = incidents(server)
    equal("the faults", sorted(kind for kind, _ in expected.values()), ["errors", "link_down"])
    with serving("--sflow-port", 0) as server:
        subprocess.run([weir(), "simulate", f"--target=127.0.0.1:{server.sflow}", "--drops=no", *options], check=True)
        wait_equal("live", lambda: incidents(server), expected)


def test_outage_across_a_mute(directory):
    network = Network()
    for name in ["ams1", "ams2", "fra1", "fra2", "fra3", "lon1", "lon2", "lon3"]:
        for seconds in range(0, 300 if name.startswith("lon") else 100, 20):
            network.describe(seconds, name)
            network.poll(seconds, name, 1)
    mutes = {"mutes": {"work": {"switches": ["ams*"]}}}
    with notifying(network.write(directory / "sites.pcap"), directory, mutes) as (server, _):
        found = {one["muted"]: one["summary"] for one in server.json("/incidents/json")["incidents"]}
    event = "switches have stopped sending sFlow together:"
    equal("each names its own", found, {True: f"2 {event} ams1, ams2", False: f"3 {event} fra1, fra2, fra3"})


def test_bursts_that_return_after_the_resolution(directory):
    network, errors = Network(), 0
    for seconds in range(0, 1500, 20):
        errors += 10_000 if seconds % 400 == 100 else 0
        network.poll(seconds, "a", 1, received=1000 * seconds, errors=errors)
    with notifying(network.write(directory / "bursts.pcap"), directory, {}) as (server, messages):
        [incident] = server.json("/incidents/json")["incidents"]
    equal("all are recorded", incident["count"], 4)
    equal("one page", [one["status"] for one in messages], ["firing", "resolved"])


@pytest.mark.parametrize("is_reset", [False, True], ids=["partial poll", "counter reset"])
def test_a_resolution_states_the_peak(directory, is_reset):
    network = Network()
    for seconds in range(0, 600, 20):
        if is_reset and seconds > 200:
            network.poll(seconds, "a", 1, received=50 * (seconds - 200))
        else:
            network.poll(seconds, "a", 1, received=49_500 * seconds, errors=500 * min(max(seconds - 90, 0), 111))
    with notifying(network.write(directory / "errors.pcap"), directory, {}) as (server, messages):
        [incident] = server.json("/incidents/json")["incidents"]
    equal("the last message", messages[-1]["status"], "resolved")
    for one in [messages[-1], incident, *incident["symptoms"]]:
        equal("the rate", one["summary"].split(" has ")[1], "500 input errors per second, 1% of its packets")
        equal("the severity", one["severity"], "critical")


def test_a_resolution_names_the_most_severe_cause(directory):
    network = Network()
    for seconds in range(0, 700, 20):
        discards = 1_000_000 * min(max(seconds - 140, 0), 60)
        network.poll(seconds, "a", 1, sent=12_000_000 * min(seconds, 200), discards=discards)
    with notifying(network.write(directory / "overload.pcap"), directory, {}) as (server, _):
        [incident] = server.json("/incidents/json")["incidents"]
    equal("the incident", (incident["kind"], incident["state"]), ("saturation", "resolved"))
    check("the summary explains the severity", "output discards" in incident["summary"], incident)


def test_a_problem_retains_its_start_after_a_restart(directory):
    link = {"node1": "a", "port1": "swp1", "node2": "b", "port2": "swp1"}
    definitions = directory / "definitions.json"
    definitions.write_text(json.dumps({"topology": {"links": {"ab": link}}}))
    for first in (0, 300):
        network = Network()
        for seconds, switch in itertools.product(range(first, first + 300, 20), "ab"):
            network.describe(seconds, switch)
            network.poll(seconds, switch, 1, status=3 if seconds < 100 else 1)
        options = replay(network.write(directory / "cut.pcap"), "--define", definitions)
        with serving(*options, "--data-dir", directory / "data", **QUIET) as server:
            server.wait_line("replayed ", 60)
            [incident] = server.json("/incidents/json?severity=critical")["incidents"]
            for path in ("/fabric/problems/json", "/fabric/link/json?name=ab"):
                equal(path, [one["start"] for one in server.json(path)["problems"]], [incident["start"]])
            series = server.ask("/prometheus/fabric/txt").text.splitlines()
            starts = [int(line.split()[-1]) for line in series if 'id="link_down' in line]
            equal("Prometheus", starts, [incident["start"] // 1000])
            equal("the server stops", server.terminate(), 0)


def test_line_rate_of_rdma_is_no_page(directory):
    network = Network()
    roce = frame(1, 2)[:36] + struct.pack(">3H", 4791, 980, 0) + b"\x07\x00\xff\xff" + bytes(8)
    for switch, packet in [("gpu", roce), ("other", frame(3, 4))]:
        network.receive(switch, 1, packet)
        for seconds in range(0, 140, 20):
            network.poll(seconds, switch, 1, sent=12_400_000 * seconds)
    with notifying(network.write(directory / "rdma.pcap"), directory, {}) as (_, messages):
        equal("pages", [one["labels"]["agent"] for one in messages], [network.agent("other")])


@pytest.mark.parametrize("packets_per_second, severity", [(1, "warning"), (10_000, "critical")])
def test_only_a_switch_with_traffic_is_cut_off(directory, packets_per_second, severity):
    network = Network()
    for host in range(1, 9):
        network.receive("a", 1, frame(host, 20, ttl=60), times=range(0, 80, 10))
    for seconds in range(0, 200, 20):
        network.poll(seconds, "a", 1, sent=packets_per_second * min(seconds, 90), status=3 if seconds < 100 else 1)
        for port in (2, 3):
            network.poll(seconds, "a", port)
    with replayed(network.write(directory / "standby.pcap")) as server:
        equal("the severity", [one["severity"] for one in problems(server) if one["kind"] == "link_down"], [severity])


def test_recurring_overload_after_a_cut(directory):
    def overload(end, seconds):
        return end == ("leaf1", 3) and seconds >= 600 and seconds % 160 < 60

    network = fabric(1800, down=cut, discarding=overload)
    equal("two pages", pages(network, directory), ["critical discards leaf1 swp3", "critical link_down leaf1 swp1"])


@pytest.mark.parametrize("pattern, count", [("leaf1:swp*", 0), ("leaf*:swp1", 0), ("leaf1:veth*", 1)])
def test_mute_by_prefix(directory, pattern, count):
    network = Network()
    for seconds in range(0, 200, 20):
        network.describe(seconds, "leaf1")
        network.poll(seconds, "leaf1", 1, status=3 if seconds < 100 else 1)
    mutes = {"mutes": {"work": {"ports": [pattern]}}}
    with notifying(network.write(directory / "mute.pcap"), directory, mutes) as (_, messages):
        equal("pages", len(messages), count)


@pytest.mark.parametrize("reason, expected", [(258, []), (269, ["discards"])], ids=["acl", "blackhole"])
def test_access_list(directory, reason, expected):
    network = Network()
    for seconds in range(0, 200, 20):
        network.poll(seconds, "a", 1, received=10_000 * seconds, input_discards=1000 * seconds)
    network.receive("a", 1, frame(1, 2), output=1 << 30 | reason, times=range(180))
    with notifying(network.write(directory / "acl.pcap"), directory, {}) as (_, messages):
        equal("pages", [page["name"] for page in last_updates(messages)], expected)


@pytest.mark.parametrize(
    "rate, expected",
    [(lambda _: 1.5, []), (lambda load: load / 1000, ["discards"]), (lambda _: 30, ["discards"])],
    ids=["control frames", "a share of the load", "many"],
)
def test_steady_input_discards(directory, rate, expected):
    network, received, discarded = Network(), 0, 0
    for seconds in range(0, 400, 20):
        network.poll(seconds, "a", 1, received=received, input_discards=int(discarded))
        load = 2000 if seconds // 100 % 2 else 6000
        received, discarded = received + 20 * load, discarded + 20 * rate(load)
    with notifying(network.write(directory / "bpdu.pcap"), directory, {}) as (server, messages):
        equal("pages", [page["name"] for page in last_updates(messages)], expected)
        equal("they are listed", [one["kind"] for one in problems(server)], ["discards"])


@pytest.mark.parametrize("reason", [6, pytest.param(9, marks=pytest.mark.exhaustive)], ids=["no route", "reject route"])
def test_routing_drops_are_no_control_frames(directory, reason):
    network = Network()
    for seconds in range(0, 400, 20):
        network.poll(seconds, "a", 1, received=5000 * seconds, input_discards=8 * seconds)
    for seconds in range(380):
        network.notify(seconds, "a", 1, reason)
    with notifying(network.write(directory / "routing.pcap"), directory, {}) as (_, messages):
        equal("pages", [page["name"] for page in last_updates(messages)], ["discards"])


@pytest.mark.parametrize("load, expected", [(0, []), (20, ["discards"]), (5000, [])], ids=["idle", "quiet", "busy"])
def test_input_discards_under_a_steady_load(directory, load, expected):
    network = Network()
    for seconds in range(0, 400, 20):
        network.poll(seconds, "a", 1, received=load * seconds, input_discards=8 * seconds)
    with notifying(network.write(directory / "steady.pcap"), directory, {}) as (_, messages):
        equal("pages", [page["name"] for page in last_updates(messages)], expected)


def test_wrong_speed(directory):
    network, sent = Network(), 0
    for seconds in range(0, 300, 20):
        sent += 750_000_000 if seconds < 100 else 250_000_000
        network.poll(seconds, "a", 1, sent=sent)
    with replayed(network.write(directory / "speed.pcap")) as server:
        equal("no warning", [(one["kind"], one["severity"]) for one in problems(server)], [("saturation", "info")])


@pytest.mark.parametrize("evidence, expected", [("counters", []), ("lldp", ["silent_loss"])])
def test_adopted_link_whose_counters_diverge(directory, evidence, expected):
    network = Network()
    for seconds in range(0, 300, 20):
        network.poll(seconds, "a", 1, sent=10_000 * seconds)
        network.poll(seconds, "b", 1, received=3_000 * seconds)
    link = {"node1": "a", "port1": "swp1", "node2": "b", "port2": "swp1", "evidence": [{"type": evidence}]}
    topology = {"nodes": {name: {"agent": agent} for name, agent in network.agents.items()}, "links": {"ab": link}}
    with notifying(network.write(directory / "link.pcap"), directory, {"topology": topology}) as (_, messages):
        equal("pages", [page["name"] for page in messages], expected)


@pytest.mark.parametrize(
    "spines, setting, severity", [(4, "no", "critical"), (4, "yes", "warning"), (2, "yes", "critical")]
)
def test_links_graded_by_impact(directory, spines, setting, severity):
    simulate_faults(
        directory / "a.pcap", f"--spines={spines}", "--polling=2", "--duration=50", "--fault=link-down:start=30"
    )
    with replayed(directory / "a.pcap", f"--topology-grade-by-impact={setting}") as server:
        found = server.json("/incidents/json")["incidents"]
    equal("the severity", [one["severity"] for one in found if one["kind"] == "link_down"], [severity])


def test_verdict_agrees_with_an_incident():
    with replayed(input_file("verdicts/burst-then-discards.pcap")) as server:
        verdict = server.json("/fabric/verdict/json?source=10.1.0.1&destination=10.2.0.1&from=-14m")
        [incident] = server.json("/incidents/json?severity=warning")["incidents"]
    equal("the finding", [one.get("incident") for one in verdict["forward"]["findings"]], [incident["id"]])


def test_verdict_blames_the_flows_of_a_burst(directory):
    network = Network()
    for seconds in range(0, 140, 20):
        network.switches("a", seconds=seconds)

    def send(port, start, seconds, gigabits):
        packet = frame(port, 9, ttl=64, addresses=(f"10.1.0.{port}", "10.2.0.1"))
        header = framed(1, struct.pack(">III", 1, 1000, 4) + opaque(packet))
        for number in range(seconds * gigabits):
            sample = framed(1, struct.pack(">8I", number + 1, port, 125_000, 0, 0, port, 6, 1) + header)
            network.add(start + number / gigabits, "a", lambda sample=sample: sample)

    send(1, 0, 120, 6)
    send(2, 60, 8, 48)
    send(3, 60, 8, 44)
    with replayed(network.write(directory / "burst.pcap")) as server:
        [finding] = server.json("/fabric/verdict/json?source=10.1.0.1&from=-2m")["forward"]["findings"]
    equal("the largest first", [flow["source"] for flow in finding["flows"]], ["10.1.0.2", "10.1.0.3", "10.1.0.1"])


def test_recorded_ecmp_collision():
    if not HAS_CAPTURES:
        return skip("ecmp.pcap", "the shared captures are not here")
    with replayed(CAPTURES / "ecmp.pcap") as server:
        query = "source=10.4.1.2&destination=10.4.2.2&from=1426272725000&to=1426272743000"
        verdict = server.json(f"/fabric/verdict/json?{query}")
        port = "agent={agent}&ifindex={ifindex}".format(**verdict["forward"]["findings"][0]["location"])
        link = server.json(f"/fabric/link/json?{port}&from=1426272725000&to=1426272743000")
        longer = server.json("/fabric/verdict/json?source=10.4.1.2&destination=10.4.2.2&from=-1h")
    equal("the port agrees", link["findings"], verdict["forward"]["findings"])
    collisions = [one for one in longer["forward"]["findings"] if one["kind"] == "hash_collision"]
    starts = [one["from"] for finding in collisions for one in finding.get("occurrences", [finding])]
    check("a longer range has it among others", len(starts) > 1 and 1426272724000 in starts, starts)
    check("the collision", verdict["summary"].startswith("ECMP collision at spine2 swp50"), verdict["summary"])
    flows = verdict["forward"]["findings"][0]["flows"]
    equal("two flows are halved", sum(4e9 < flow["bitsPerSecond"] < 6e9 for flow in flows), 2)


@pytest.mark.timeout(300)
def test_gpu_demo_opens_with_its_fault():
    with serving("--demo", "gpu") as server:

        def symptoms():
            found = server.json("/incidents/json?severity=warning")["incidents"]
            return [[symptom["kind"] for symptom in one["symptoms"]] for one in found]

        wait_equal("the slow job is a symptom", symptoms, [["errors", "job_slowed"]])
        with hooks() as hook:
            put(server, "/notification/slack/json", url=hook.url("slack"), format="slack", problems="warning")
            text = hook.wait("slack", 1)[0]["text"]
            check("the alert names the job", "errors*" in text and "per step instead of" in text, text)
            equal("it is the only one", [one["name"] for one in server.json("/alerts/json")["alerts"]], ["errors"])
            put(server, "/notification/merged/json", url=hook.url("merged"), problems="warning", mergeEffects=True)
            check("a webhook can merge them", "per step" in hook.wait("merged", 1)[0]["effects"][0])
            put(server, "/notification/both/json", url=hook.url("both"), problems="warning")
            equal("by default it gets both", {one["name"] for one in hook.wait("both", 2)}, {"errors", "job_slowed"})
            equal("the merged alerts", {one["name"] for one in hook.received["merged"]}, {"errors"})
