"""Faults that take both samples and counters to judge. Traffic runs from swp1 to swp2 of the switches a, b and c."""

import struct
from itertools import pairwise

import pytest
from weirtest import CAPTURE_START, check, equal, framed, opaque
from weirtest.switches import Network, frame

from alerts.support import LINE_RATE, cause, last_updates, notifying

DURATION, FAULT, POLLING_SECONDS = 180, 70, 10
LIGHT = LINE_RATE // 10
DISCARDED, FLOODED = 1 << 30 | 256, 2 << 30


def changing(before, after):
    return lambda seconds: before if seconds < FAULT else after


def count(network, switch, port, phase=0, **rates):
    for seconds in range(phase, DURATION, POLLING_SECONDS):
        network.poll(seconds, switch, port, **{name: sum(map(rate, range(seconds))) for name, rate in rates.items()})


def sample(network, switch, rate, output=2, port=1, host=1, per_second=3, size=1000):
    packet = frame(host, 9, ttl=64, addresses=(f"10.1.0.{host}", f"10.2.0.{host}"))
    packet = packet[:16] + struct.pack(">H", size) + packet[18:]  # The IP length.
    header = framed(1, struct.pack(">III", 1, size, 4) + opaque(packet))
    times = [number / per_second for number in range(DURATION * per_second) if rate(number // per_second)]
    for number, seconds in enumerate(times, 1):
        fields = struct.pack(">8I", number, port, rate(int(seconds)) // per_second, 0, 0, port, output, 1)
        network.add(seconds, switch, lambda fields=fields: framed(1, fields + header))


def chain(network):
    names = list(network.agents)
    links = {a + b: {"node1": a, "port1": "swp2", "node2": b, "port2": "swp1"} for a, b in pairwise(names)}
    return {"topology": {"nodes": {name: {"agent": agent} for name, agent in network.agents.items()}, "links": links}}


def pages(network, directory):
    with notifying(network.write(directory / "chain.pcap"), directory, chain(network)) as (_, messages):
        return last_updates(messages)


@pytest.mark.parametrize(
    "hosts, output, expected",
    [((1, 1), 2, 1), ((1, 2), 2, 2), ((1, 2), FLOODED, 1)],
    ids=["one transfer", "two transfers", "storm"],
)
def test_overloads_join_by_their_traffic(directory, hosts, output, expected):
    network, load = Network(), changing(LIGHT, LINE_RATE)
    count(network, "a", 2, phase=7, sent=load, discards=changing(0, LIGHT))
    count(network, "b", 3)
    count(network, "c", 2, sent=load)
    for switch, host in zip("ac", hosts):
        sample(network, switch, load, output=output, host=host)
    sent = pages(network, directory)
    equal("pages", len(sent), expected)
    check("the loss is critical", any(page["severity"] == "critical" for page in sent), sent)


@pytest.mark.parametrize("load, first, has_packets", [(LIGHT, "10.1.0.2", True), (LINE_RATE, "10.1.0.1", False)])
def test_discards_are_blamed_on_packets_unless_the_port_is_full(directory, load, first, has_packets):
    network = Network()
    count(network, "a", 2, sent=changing(LIGHT, load), discards=changing(0, LIGHT))
    sample(network, "a", lambda _: load, host=1)
    sample(network, "a", lambda _: 2 * load, host=2, port=3, size=80)
    [page] = pages(network, directory)
    flow = page["topFlows"][0]
    equal("the first flow", (flow["key"].split(":")[0], "packetsPerSecond" in flow), (first, has_packets))


def test_a_smaller_transfer_does_not_join_two_overloads(directory):
    network, load = Network(), changing(LIGHT, LINE_RATE)
    count(network, "a", 2, sent=load)
    count(network, "b", 3)
    count(network, "c", 2, sent=load)
    sample(network, "a", changing(0, 65 * LINE_RATE // 100), host=1)
    sample(network, "a", lambda _: 35 * LINE_RATE // 100, host=2, port=3)
    sample(network, "c", load, host=2)
    equal("pages", sorted(map(cause, pages(network, directory))), ["saturation a swp2", "saturation c swp2"])


@pytest.mark.parametrize(
    "output, arriving, expected",
    [(2, LIGHT // 10, ["silent_loss a swp2"]), (DISCARDED, LIGHT // 10, []), (2, LIGHT, [])],
    ids=["MTU", "access list", "wrong counter"],
)
def test_switch_that_sends_less_than_it_receives(directory, output, arriving, expected):
    network, steady = Network(), changing(LIGHT, LIGHT)
    count(network, "a", 1, received=steady)
    count(network, "a", 2, phase=4, sent=changing(LIGHT, LIGHT // 10))
    count(network, "b", 1, phase=7, received=changing(LIGHT, arriving))
    sample(network, "a", steady, output=output)
    equal("pages", [cause(page) for page in pages(network, directory)], expected)


@pytest.mark.parametrize("output, expected", [(DISCARDED, ["silent_loss a swp2"]), (1, [])], ids=["VLAN", "idle"])
def test_switch_that_sends_nothing(directory, output, expected):
    def retrying(seconds):
        return LIGHT if seconds < FAULT + 30 else 0

    network, steady, stopped = Network(), changing(LIGHT, LIGHT), changing(LIGHT, 0)
    count(network, "a", 1, received=changing(LIGHT, 3), sent=retrying)
    count(network, "a", 2, phase=3, received=retrying, sent=stopped)
    count(network, "b", 1, phase=6, received=stopped, sent=retrying)
    for end in [("b", 2), ("c", 1)]:
        count(network, *end, received=steady, sent=steady)
    sample(network, "a", stopped)
    sample(network, "a", lambda seconds: retrying(seconds) - stopped(seconds), port=2, output=output)
    equal("pages", [cause(page) for page in pages(network, directory)], expected)


@pytest.mark.parametrize("starts, severity", [([105], "info"), ([25, 65, 105, 145], "warning")])
def test_burst_is_the_same_in_verdict_and_incident(directory, starts, severity):
    def half(seconds):
        return LINE_RATE // 2 if any(0 <= seconds - start < 7 for start in starts) else 0

    network = Network()
    count(network, "a", 2, sent=lambda seconds: 2 * half(seconds))
    network.poll(DURATION + 5, "a", 4)
    for port in (1, 3):
        sample(network, "a", half, port=port, host=port, per_second=30)
    with notifying(network.write(directory / "bursts.pcap"), directory, {}) as (server, _):
        findings = server.json("/fabric/verdict/json?source=10.1.0.1&from=-90s")["forward"]["findings"]
        incident = server.json("/incidents/json")["incidents"][0]
    recent = [start for start in starts if start > DURATION - 90]
    bursts = [one for finding in findings for one in finding.get("occurrences", [finding])]
    times = [burst["from"] / 1000 - CAPTURE_START for burst in bursts]
    equal("each burst is listed", times, pytest.approx(recent, abs=2))
    for finding in findings:
        equal("the incident", (incident["kind"], incident["severity"]), (finding["kind"], severity))
        equal("its port", incident["summary"].split(" for ")[0], finding["summary"].split(" for ")[0])


@pytest.mark.parametrize("datapath, expected", [(7, []), (8, ["switch_silent"])], ids=["same", "other"])
def test_open_vswitch_with_a_new_address(directory, datapath, expected):
    network = Network()
    for seconds in range(0, DURATION, POLLING_SECONDS):
        agent, bridge = ("old", 7) if seconds < FAULT else ("new", datapath)
        network.poll(seconds, agent, 1, framed(1004, struct.pack(">QI", bridge, 1)))
    with notifying(network.write(directory / "address.pcap"), directory, {}) as (_, messages):
        equal("pages", [page["name"] for page in messages], expected)


@pytest.mark.parametrize("arriving, expected", [(0, ["silent_loss"]), (1, [])], ids=["dead", "blocked"])
def test_link_with_only_control_frames(directory, arriving, expected):
    network = Network()
    for switch, port in [("a", 2), ("b", 1)]:
        count(network, switch, port, phase=port, sent=changing(1, 1), received=changing(1, arriving))
        count(network, switch, 3, sent=changing(1, 1), received=changing(1, 1))
    equal("pages", [page["name"] for page in pages(network, directory)], expected)
