"""Bursts are found however many ports and senders they have."""

import itertools
import struct

import pytest
from weirtest import CAPTURE_START, capture, equal, framed, opaque
from weirtest.leaves import between
from weirtest.switches import Network, frame, replayed

SENDERS, OUTPUTS = range(1, 33), range(33, 63)
# Of a frame of 1,018 bytes at 100 Gb/s.
PACKETS_PER_SECOND = 12_278_000
SAMPLES_PER_SECOND = 2


@pytest.mark.parametrize("agent", ["10.9.0.1", "2001:db8::1"])
def test_incasts_with_more_series_than_one_query_has(directory, agent):
    net = Network()
    net.agents["leaf"] = agent
    net.sampling_rate = PACKETS_PER_SECOND // (SAMPLES_PER_SECOND * len(SENDERS))
    for seconds, port in itertools.product(range(0, 61, 20), [*SENDERS, *OUTPUTS]):
        net.poll(seconds, "leaf", port)
    times = [40.1 + index / SAMPLES_PER_SECOND for index in range(6 * SAMPLES_PER_SECOND)]
    for sender, output in itertools.product(SENDERS, OUTPUTS):
        net.receive("leaf", sender, frame(1, 2), output=output, times=times)
    sent = [(seconds, "10.9.0.1", data) for seconds, _, data in net.datagrams()]
    with replayed(capture(directory / "incast.pcap", sent)) as server:
        verdict = server.json("/fabric/verdict/json?source=10.1.0.1&destination=10.2.0.1&from=-60s")
    full = [one for one in verdict["forward"]["findings"] if "from 32 ports" in one["summary"]]
    equal("ports with a burst", sorted(int(one["location"]["ifindex"]) for one in full), list(OUTPUTS))


def test_paths_and_links_list_each_burst_with_its_time_and_flows(directory):
    network = Network()
    for seconds in range(0, 1000, 20):
        network.switches("a", seconds=seconds)

    def send(port, start, seconds, gigabits):
        packet = frame(port, 9, ttl=64, addresses=(f"10.1.0.{port}", "10.2.0.1"))
        header = framed(1, struct.pack(">III", 1, 1000, 4) + opaque(packet))
        for number in range(seconds * gigabits):
            sample = framed(1, struct.pack(">8I", number + 1, port, 125_000, 0, 0, port, 6, 1) + header)
            network.add(start + number / gigabits, "a", lambda sample=sample: sample)

    expected = [(start, start + 5, ports) for start, ports in [(100, [1, 2]), (298, [3, 4]), (700, [1, 4])]]
    for start, _, ports in expected:
        for port in ports:
            send(port, start, 5, 49)
    # One after the other is no contention.
    send(1, 500, 6, 98)
    send(2, 506, 6, 98)

    def described(response):
        return [
            (
                one["from"] / 1000 - CAPTURE_START,
                one["to"] / 1000 - CAPTURE_START,
                sorted(int(flow["source"][-1]) for flow in one["flows"]),
            )
            for finding in response["findings"]
            for one in finding.get("occurrences", [finding])
        ]

    with replayed(network.write(directory / "bursts.pcap")) as server:
        for interval, bursts in (between(0, 900), expected), (between(290, 310), expected[1:2]):
            path = server.json(f"/fabric/verdict/json?destination=10.2.0.1&{interval}")["forward"]
            link = server.json(f"/fabric/link/json?agent={network.agents['a']}&ifindex=6&{interval}")
            equal("repeats are one finding", [one["occurrenceCount"] for one in link["findings"]], [len(bursts)])
            equal(interval, (described(path), described(link)), (bursts, bursts))
