"""Drops are ranked by their rate, located at the port that drops, and have the counters of the requested time."""

import functools
import itertools
import random
import struct

import pytest
from weirtest import CAPTURE_START, capture, check, counters_sample, datagram, equal, framed, opaque
from weirtest.switches import Network, frame, replayed

TTL_EXCEEDED, ACL, NO_BUFFER_SPACE = 257, 258, 259


def header(host):
    return framed(1, struct.pack(">III", 1, 1018, 4) + opaque(frame(1, 2, addresses=(f"10.1.0.{host}", "10.2.0.1"))))


def notification(port, reason, host):
    return lambda sequence: framed(5, struct.pack(">8I", sequence, 0, port, 0, port, 0, reason, 1) + header(host))


def sample(port, output, host):
    return lambda sequence: framed(1, struct.pack(">8I", sequence, port, 1000, 0, 0, port, output, 1) + header(host))


def counters(port, discards_in=0, discards_out=0):
    record = struct.pack(">IIQII20xI28xI8x", port, 6, 10**10, 1, 3, discards_in, discards_out)
    return lambda sequence: counters_sample(sequence, 0, port, framed(1, record))


def traffic(agent, second):
    """Everything ends after 60 seconds."""
    total, is_dropping = min(second, 60), 0 < second <= 60
    if agent == "10.9.0.1":
        # All 53/s of port 1 are notified. Two queues are full, and samples of forwarded packets show whose.
        polls = [counters(1, 53 * total), counters(2), counters(3, 0, 4000 * total), counters(4, 0, 1000 * total)]
        events = (
            [notification(1, TTL_EXCEEDED, 1)] * 53 + [sample(2, 1 << 30 | NO_BUFFER_SPACE, 2)] * 4 + [sample(2, 3, 2)]
        )
        events += [notification(2, NO_BUFFER_SPACE, 3), sample(2, 4, 3)]
    else:
        # Only rate-limited notifications and counters.
        polls = [counters(1, 2000 * total), counters(2), counters(3, 0, 500 * total)]
        events = [notification(1, ACL, 4)] * 2 + [notification(2, NO_BUFFER_SPACE, 5)]
    return events * is_dropping + polls * (second % 10 == 0)


def test_drops(directory):
    sent, sequence = [], 0
    for second in range(121):
        for agent in ("10.9.0.1", "10.9.0.2"):
            samples = [build(sequence := sequence + 1) for build in traffic(agent, second)]
            sent.append((second, agent, datagram(agent, second + 1, *samples, uptime=10**6 + 1000 * second)))
    start = 1000 * CAPTURE_START
    with replayed(capture(directory / "drops.pcap", sent)) as server:
        during, after, both, one = (
            server.json(f"/fabric/drops/json?{query}")
            for query in (
                f"from={start + 500}&to={start + 60_500}",
                "from=-50s",
                f"from={start}",
                f"from={start}&agent=10.9.0.2",
            )
        )
        filtered = server.json(f"/fabric/drops/json?from={start}&source=10.1.0.5")
        equal("an invalid agent", server.ask("/fabric/drops/json?agent=leaf1").status, 400)

    def place(row):
        return row["location"]["agent"][-1], row["location"].get("ifindex")

    reasons = [(row["reason"], row["packetsPerSecond"]) for row in during["reasons"]]
    expected = [("no_buffer_space", 5500), ("acl", 2000), ("ttl_exceeded", 53)]
    check(
        "reasons by rate",
        len(reasons) == 3
        and all(a[0] == b[0] and abs(a[1] / b[1] - 1) < 0.03 for a, b in zip(reasons, expected, strict=True)),
        reasons,
    )
    equal(
        "flows by rate, at the port that drops",
        [(row["source"][-1], *place(row)) for row in during["flows"]],
        [("2", "1", "3"), ("4", "2", "1"), ("3", "1", "4"), ("5", "2", "3"), ("1", "1", "1")],
    )
    equal(
        "no port is blamed for another's queue",
        [(*place(row), *(reason["reason"] for reason in row["reasons"])) for row in during["ports"]],
        [
            ("1", "3", "no_buffer_space"),
            ("2", "1", "acl"),
            ("1", "4", "no_buffer_space"),
            ("2", "3", "no_buffer_space"),
            ("1", "1", "ttl_exceeded"),
        ],
    )
    equal("nothing afterwards", (after["reasons"], after["ports"]), ([], []))
    equal("counters are the mean of the range", round(both["ports"][0]["outputDiscardsPerSecond"]), 2000)
    equal("counters locate filtered drops too", [place(row) for row in filtered["flows"]], [("2", "3")])
    equal("one agent", [place(row) for row in one["ports"]], [("2", "1"), ("2", "3")])


def lag_member(port, lag):
    record = framed(7, bytes(16) + struct.pack(">I4B", lag, *[0x3D] * 4) + bytes(32))
    return lambda sequence: counters_sample(sequence, 0, port, record)


def test_ports_add_up(directory):
    def events(agent, second):
        """Each agent drops 240,000 packets."""
        dropped = [sample(2, 1 << 30 | NO_BUFFER_SPACE, 2)] * 4 * (second > 0)
        polls = [counters(3, 0, 3000 * second), counters(4, 0, 1000 * second)]
        if agent == "10.9.0.2":
            polls += [lag_member(3, 9), lag_member(4, 9), counters(9, 0, 4000 * second)]
        if agent == "10.9.0.3":
            dropped = [sample(1, 1 << 30 | ACL, 2)] * 12 * (0 < second <= 20)
            polls = [counters(1, 12_000 * second)] * (second <= 20)
        return dropped + polls * (second % 10 == 0)

    cases = {"10.9.0.1": "the samples name no port", "10.9.0.2": "a LAG", "10.9.0.3": "polls cover a third of the time"}
    sent, sequence = [], 0
    for second in range(61):
        for agent in cases:
            samples = [build(sequence := sequence + 1) for build in events(agent, second)]
            sent.append((second, agent, datagram(agent, second + 1, *samples, uptime=10**6 + 1000 * second)))
    with replayed(capture(directory / "drops.pcap", sent)) as server:
        ports = server.json("/fabric/drops/json")["ports"]
    for agent, case in cases.items():
        rates = [port["packetsPerSecond"] for port in ports if port["location"]["agent"] == agent]
        check(case, abs(sum(rates) / 4000 - 1) < 0.03, rates)


def replayed_port(directory, seconds, events, *arguments):
    """One port with 4,000 input discards per second."""
    sent, sequence = [], 0
    for second in range(seconds + 1):
        for builds in [*events(second), *[[counters(1, 4000 * second)]] * (second % 10 == 0)]:
            samples = [build(sequence := sequence + 1) for build in builds]
            sent.append(
                (second, "10.9.0.1", datagram("10.9.0.1", len(sent) + 1, *samples, uptime=10**6 + 1000 * second))
            )
    return replayed(capture(directory / "port.pcap", sent), *arguments)


def test_rare_notifications_do_not_explain_a_counter(directory):
    with replayed_port(
        directory, 300, lambda second: [[notification(1, TTL_EXCEEDED, 1)]] * (second % 20 == 5)
    ) as server:
        [reason] = server.json(f"/fabric/drops/json?from={1000 * CAPTURE_START}")["reasons"]
    equal("their own rate", (reason["notifications"], round(reason["packetsPerSecond"], 2)), (15, 0.05))


def test_downsampled_notifications(directory):
    noise = random.Random(1)

    def incompressible(sequence):
        return framed(
            5, struct.pack(">8I", sequence, 0, 1, 0, 1, 0, ACL, 2) + header(1) + framed(1001, noise.randbytes(16))
        )

    with replayed_port(directory, 60, lambda _: [[incompressible] * 10] * 100, "--history-memory", "1M") as server:
        drops = server.json("/fabric/drops/json?source=10.1.0.1")
    check(
        "the rate makes up for downsampling",
        drops["history"]["oneIn"] > 1 and 700 < drops["reasons"][0]["packetsPerSecond"] < 1300,
        drops,
    )


@pytest.mark.parametrize(("ports", "hosts", "is_truncated"), [(4, 240, None), (1000, 1, True)])
def test_more_flows_than_a_query_lists(directory, ports, hosts, is_truncated):
    """Each of over 10,000 flows has two notifications. The flow with the rare reason has only one."""
    net = Network()
    common = itertools.product(range(11), range(1, ports + 1), [ACL] * 2, range(hosts))
    for index, (switch, *drop) in enumerate([(0, 1, TTL_EXCEEDED, 1), *common]):
        net.add(index / 1000, switch, functools.partial(notification(*drop), index + 1))
    with replayed(net.write(directory / "drops.pcap")) as server:
        drops = server.json("/fabric/drops/json?maxRows=10000")
    reasons = {row["reason"]: row["notifications"] for row in drops["reasons"]}
    equal("reasons", reasons, {"acl": 22 * ports * hosts, "ttl_exceeded": 1})
    equal("ports", {row["reasons"][0]["notifications"] for row in drops["ports"]}, {2 * hosts})
    equal("flows", {("source" in row, row["notifications"] % 2) for row in drops["flows"]}, {(True, 0)})
    equal("only too many ports truncate the result", drops["history"].get("truncated"), is_truncated)
