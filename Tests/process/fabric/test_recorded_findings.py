"""Findings that come from the history, whether or not Weir has seen them live."""

import json

import pytest
from weirtest import CAPTURE_START, capture, check, equal
from weirtest.leaves import between
from weirtest.switches import Network, frame, replayed

LOSS_START, LOSS_END = 200, 360
# Packets per second of a full port.
LINE_RATE = 12_250_000
# The ifStatus of an enabled port without a link.
DOWN = 1


def topology(directory, *links):
    """The arguments that define links such as `a swp1 b swp2`."""
    defined = {link.replace(" ", ""): dict(zip(["node1", "port1", "node2", "port2"], link.split())) for link in links}
    (directory / "topology.json").write_text(json.dumps({"topology": {"links": defined}}))
    return "--define", directory / "topology.json"


def link(server, network, switch, start, end):
    return server.json(f"/fabric/link/json?agent={network.agent(switch)}&ifindex=1&{between(start, end)}")


def times(one, *names):
    return [one[name] / 1000 - CAPTURE_START for name in names]


@pytest.mark.parametrize(
    "polling, outage, undercounts, incident_count",
    [
        (5, range(290, 300), False, 1),
        (20, range(290, 300), False, 1),
        (5, range(290, 300), True, 0),
        (5, range(290, 700), False, 0),
    ],
    ids=["restart", "slow polls", "wrong counters", "long outage"],
)
def test_silent_loss_across_a_restart(directory, polling, outage, undercounts, incident_count):
    network = Network()
    for seconds in range(0, 900, polling):
        sent = 1000 * seconds
        received = sent - 400 * (min(max(seconds, LOSS_START), LOSS_END) - LOSS_START)
        for switch in "ab":
            network.describe(seconds, switch)
        network.poll(seconds, "a", 1, sent=sent, received=sent)
        network.poll(seconds, "b", 1, sent=received if undercounts else sent, received=received)
    datagrams = network.datagrams()
    arguments = "--data-dir", directory / "data", *topology(directory, "a swp1 b swp1")
    earlier = capture(directory / "a.pcap", [one for one in datagrams if one[0] < outage.start])
    with replayed(earlier, *arguments) as server:
        server.process.terminate()
        server.process.wait(30)
    later = capture(directory / "b.pcap", [one for one in datagrams if one[0] >= outage.stop])
    with replayed(later, *arguments) as server:
        incidents = [one for one in server.json("/incidents/json")["incidents"] if one["kind"] == "silent_loss"]
        before, during = link(server, network, "b", 20, 180), link(server, network, "b", 300, LOSS_END)
    equal("the incidents", len(incidents), incident_count)
    for incident in incidents:
        equal("its times", times(incident, "start", "end"), pytest.approx([LOSS_START, LOSS_END], abs=25))
    equal("the findings", [one["kind"] for one in during["findings"]], ["silent_loss"] * incident_count)
    check("no loss is ruled out", "detectableLossPercent" not in during, during)
    limit = 100 * (polling + 5) / 160
    equal("the earlier time", (before["findings"], before["detectableLossPercent"]), ([], pytest.approx(limit)))


def test_silent_loss_without_an_incident(directory):
    network = Network()
    for seconds in range(0, 4000, 20):
        lost = 400 * sum(min(max(seconds - start, 0), 160) for start in (200, 1000))
        for switch in "ab":
            network.describe(seconds, switch)
        network.poll(seconds, "a", 1, sent=1000 * seconds, received=seconds)
        network.poll(seconds, "b", 1, sent=seconds, received=1000 * seconds - lost)
    with replayed(network.write(directory / "a.pcap")) as server:
        _, path = topology(directory, "a swp1 b swp1")
        server.ask("/topology/json", "PUT", body=json.dumps(json.loads(path.read_text())["topology"]))
        [finding] = link(server, network, "b", 0, 2000)["findings"]
    equal("each loss", [times(one, "from", "to") for one in finding["occurrences"]], [[200, 360], [1000, 1160]])
    equal("the times of both", times(finding, "from", "to"), [200, 1160])
    equal("their harm", finding["harm"], {"lostPackets": pytest.approx(400 * 320, rel=0.1), "seconds": 320})


def test_a_short_loss_is_not_ruled_out(directory):
    """All packets are lost for 20 seconds, which the times of the polls could also explain."""
    network = Network()
    for seconds in range(0, 600, 30):
        lost = 1000 * min(max(seconds - 300, 0), 20)
        for switch in "ab":
            network.describe(seconds, switch)
        network.poll(seconds, "a", 1, sent=1000 * seconds, received=seconds)
        network.poll(seconds, "b", 1, sent=seconds, received=1000 * seconds - lost)
    with replayed(network.write(directory / "a.pcap"), *topology(directory, "a swp1 b swp1")) as server:
        before, during = link(server, network, "b", 100, 260), link(server, network, "b", 300, 320)
    equal("the limits", ["detectableLossPercent" in one for one in (before, during)], [True, False])


def test_a_gap_of_one_switch_hides_no_loss_on_other_links(directory):
    """The path is a, b, c. The switch a is silent while the link from b to c loses 16 % of its packets."""
    network = Network()
    for seconds in range(0, 2400, 20):
        sent = 1000 * seconds
        lost = 160 * min(max(seconds - 200, 0), 200)
        for switch in "bc" if 240 < seconds < 360 else "abc":
            network.describe(seconds, switch)
            network.poll(seconds, switch, 1, sent=seconds, received=sent - lost if switch == "c" else sent)
            network.poll(seconds, switch, 2, sent=sent, received=seconds)
    for hop, switch in enumerate("abc"):
        network.receive(switch, 1, frame(hop + 1, hop + 11, 64 - hop), output=2)
    with replayed(network.write(directory / "a.pcap")) as server:
        _, path = topology(directory, "a swp2 b swp1", "b swp2 c swp1")
        server.ask("/topology/json", "PUT", body=json.dumps(json.loads(path.read_text())["topology"]))
        verdict = server.json(f"/fabric/verdict/json?source=10.1.0.1&destination=10.2.0.1&{between(0, 600)}")
    found = [
        (one["kind"], one["location"]["node"], *times(one, "from", "to")) for one in verdict["forward"]["findings"]
    ]
    equal("the loss", found, [("silent_loss", "c", 200, 400)])


@pytest.mark.parametrize("ttl, kinds", [(63, {"saturation", "hash_collision"}), (64, {"saturation"})])
def test_only_routers_have_ecmp_collisions(directory, ttl, kinds):
    """Both uplinks of the leaf a carry traffic, as those of a bridge do while its spanning tree changes."""
    network = Network()
    network.sampling_rate = LINE_RATE // 40
    for seconds in range(0, 61, 10):
        full = LINE_RATE * seconds
        for switch in "abc":
            network.describe(seconds, switch)
        for port, spine, packets in (1, "b", full), (2, "c", full // 8):
            network.poll(seconds, "a", port, sent=packets, received=full // 10)
            network.poll(seconds, spine, 1, sent=full // 10, received=packets)
            network.poll(seconds, "a", 2 + port, received=full // 2)
    for port in 3, 4:
        network.receive("a", port, frame(port, 9, 64), output=1, times=[number / 20 for number in range(1200)])
    network.receive("b", 1, frame(10, 11, ttl))
    uplinks = topology(directory, "a swp1 b swp1", "a swp2 c swp1")
    with replayed(network.write(directory / "a.pcap"), *uplinks) as server:
        findings = link(server, network, "a", 0, 60)["findings"]
    equal("the findings", {one["kind"] for one in findings}, kinds)
    check("all have times and flows", all("from" in one and one["flows"] for one in findings), findings)


def two_switches(directory, counters):
    """Replays ten minutes of a flow over a swp1 and b swp1. `counters` returns those of b swp1, or None for no poll."""
    network = Network()
    for seconds in range(0, 601, 20):
        packets = {"sent": 1000 * seconds, "received": 1000 * seconds}
        for switch in "ab":
            network.describe(seconds, switch)
            network.poll(seconds, switch, 2, **packets)
        network.poll(seconds, "a", 1, **packets)
        if counters(seconds) is not None:
            network.poll(seconds, "b", 1, **packets, **counters(seconds))
    network.receive("a", 2, frame(1, 11, 64), output=1, times=range(619))
    network.receive("b", 2, frame(3, 13, 64, ("10.3.0.1", "10.4.0.1")), times=range(619))
    up = [seconds for seconds in range(619) if (counters(seconds) or {}).get("status") != DOWN]
    network.receive("b", 1, frame(2, 12, 63), output=2, times=up)
    return replayed(network.write(directory / "a.pcap"), *topology(directory, "a swp1 b swp1"))


def check_path_and_link(server, start, end, status, findings=(), unchecked=None):
    path = server.json(f"/fabric/verdict/json?source=10.1.0.1&{between(start, end)}")["forward"]
    cable = server.json(f"/fabric/link/json?agent=10.9.0.2&ifindex=1&{between(start, end)}")
    for verdict in path, cable:
        found = [(one["kind"], *times(one, "from", "to")) for one in verdict["findings"]]
        equal(f"from {start} to {end} s", (verdict["status"], found), (status, list(findings)))
        notes = [text for text in verdict["unchecked"] if "counters" in text]
        check("the time without counters", unchecked in str(notes) if unchecked else not notes, notes)


def test_time_without_counters_is_not_healthy(directory):
    with two_switches(directory, lambda seconds: None if 120 < seconds < 340 else {}) as server:
        check_path_and_link(server, 20, 580, "unknown", unchecked="b swp1 are missing for 220 s")
        check_path_and_link(server, 140, 320, "unknown", unchecked="b swp1 are missing for 180 s")
        check_path_and_link(server, 330, 600, "ok", unchecked="b swp1 are missing for 10 s")
        check_path_and_link(server, -600, 100, "ok", unchecked="before the first recorded counters")
        check_path_and_link(server, 558, 618, "ok")


@pytest.mark.parametrize("resumption", [460, 1000], ids=["polls resume", "polls stop"])
def test_a_fault_is_not_extended_into_a_gap(directory, resumption):
    def counters(seconds):
        return None if 200 < seconds < resumption else {"errors": 10 * min(max(seconds - 100, 0), 100)}

    with two_switches(directory, counters) as server:
        check_path_and_link(server, 90, 115, "problem", [("errors", 100, 115)])
        check_path_and_link(server, 150, 400, "problem", [("errors", 150, 200)], "missing for 200 s")
        check_path_and_link(server, 300, 400, "unknown", unchecked="missing for 100 s")
        if resumption > 600:
            check_path_and_link(server, 600, 610, "unknown", unchecked="missing for 10 s")
            other_end = server.json(f"/fabric/link/json?agent=10.9.0.1&ifindex=1&{between(300, 400)}")
            check("the other end states that", other_end["unchecked"], other_end)


def test_an_outage_may_precede_its_first_poll(directory):
    with two_switches(directory, lambda seconds: {"status": DOWN} if 205 < seconds < 400 else {}) as server:
        check_path_and_link(server, 150, 195, "ok")
        check_path_and_link(server, 206, 215, "problem", [("link_down", 206, 215)])


def test_an_interface_that_is_never_polled_has_no_gap(directory):
    with two_switches(directory, lambda _: None) as server:
        path = server.json(f"/fabric/verdict/json?source=10.1.0.1&{between(20, 580)}")["forward"]
    equal("the status", path["status"], "ok")
    check("the port is listed as unchecked", "not known for b 1" in str(path["unchecked"]), path)
