"""Servers whose agents send only counters, and no CPU record that would distinguish them from switches."""

import struct

import pytest
from weirtest import counters_sample, equal, port_name
from weirtest.switches import Network, frame, interface

from alerts.support import cause, notifying

NIC = 101
UDP = frame(NIC, 2, ttl=64)
ROCE = UDP[:36] + struct.pack(">3H", 4791, 980, 0) + b"\x07\x00\xff\xff" + bytes(8)
FAULT_SECONDS = 100


def pages(directory, packet, prefix, port_count, is_cut=False, is_removed=False):
    """The first port of the machine is cabled to swp1 of a leaf."""
    network = Network()

    def counters(port, seconds):
        is_down = is_cut and port == 1 and seconds >= FAULT_SECONDS
        packets = 500 * min(seconds, FAULT_SECONDS) if port == 1 else 0
        return {"received": packets, "sent": packets, "status": 1 if is_down else 3}

    for seconds in range(0, 900, 20):
        network.describe(seconds + 10, "leaf")
        network.poll(seconds + 10, "leaf", 1, **counters(1, seconds))
        if is_removed and seconds >= FAULT_SECONDS:
            continue
        network.describe(seconds, "machine", {1: NIC})
        for port in range(1, port_count + 1):
            records = interface(port, **counters(port, seconds)), port_name(f"{prefix}{port}")
            sample = counters_sample(network.number("machine", port), 0, port, *records)
            network.add(seconds, "machine", lambda sample=sample: sample)
    network.receive("leaf", 1, packet, times=range(1, FAULT_SECONDS, 2))
    with notifying(network.write(directory / "server.pcap"), directory, {}) as (_, messages):
        return [cause(message) for message in messages]


SERVERS = [pytest.param(UDP, "eth", 2, id="small"), pytest.param(ROCE, "eth", 24, id="gpu")]


@pytest.mark.parametrize("packet, prefix, port_count", SERVERS)
def test_cut_cable(directory, packet, prefix, port_count):
    equal("one page", pages(directory, packet, prefix, port_count, is_cut=True), ["link_down leaf swp1"])


@pytest.mark.parametrize("packet, prefix, port_count", SERVERS)
def test_removed_server(directory, packet, prefix, port_count):
    equal("no page", pages(directory, packet, prefix, port_count, is_removed=True), [])


@pytest.mark.parametrize("prefix, port_count", [("swp", 2), ("eth", 24)])
def test_switch_that_sends_only_its_own_packets(directory, prefix, port_count):
    equal("one page", pages(directory, UDP, prefix, port_count, is_removed=True), ["switch_silent machine"])
