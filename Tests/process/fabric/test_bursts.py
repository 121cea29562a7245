"""Bursts are found however many ports and senders they have."""

import itertools

import pytest
from weirtest import capture, equal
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
