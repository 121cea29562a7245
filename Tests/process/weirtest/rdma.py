"""Captures of hand-built RoCEv2 traffic, for the fabrics and jobs that the simulator does not have."""

import collections
import ipaddress
import struct
from typing import NamedTuple

from . import CAPTURE_START, capture, datagram, framed, opaque

SAMPLING_RATE = 100_000
FRAME_BYTES = 4000


class Hop(NamedTuple):
    switch: int
    input: int
    output: int
    ttl: int = 64
    is_egress: bool = False


def nic(number):
    return ipaddress.IPv4Address("10.64.0.0") + number


def routed(source, destination, ttl_step=1):
    """Over one spine, which is switch 0, between leaves with 32 NICs."""
    first, last = 1 + source // 32, 1 + destination // 32
    inlet, outlet = 1 + source % 32, 1 + destination % 32
    if first == last:
        return [Hop(first, inlet, outlet)]
    return [Hop(first, inlet, 99), Hop(0, first, last, 64 - ttl_step), Hop(last, 99, outlet, 64 - 2 * ttl_step)]


def frame(source, destination, queue_pair, ttl):
    addresses = nic(source).packed + nic(destination).packed
    ethernet = b"\2\1" + addresses[4:] + b"\2\0" + addresses[:4] + b"\x08\x00"
    ip = struct.pack(">BBHHHBBH", 0x45, 2, FRAME_BYTES - 18, 0, 0, ttl, 17, 0) + addresses
    udp = struct.pack(">4H", 50000, 4791, FRAME_BYTES - 38, 0)
    return ethernet + ip + udp + struct.pack(">BBHII", 7, 0, 0xFFFF, queue_pair, 1) + bytes(10)


class Traffic:
    """Each hop samples each packet, so all totals are exact."""

    def __init__(self, route=routed):
        self.route = route
        self.samples = collections.defaultdict(list)

    def send(self, seconds, source, destination, queue_pair=7):
        stamp = framed(1043, struct.pack(">Q", CAPTURE_START * 10**9 + int(seconds * 1e9)))
        for hop in self.route(source, destination):
            packet = frame(source, destination, queue_pair, hop.ttl)
            header = framed(1, struct.pack(">3I", 1, FRAME_BYTES, 4) + opaque(packet))
            port = hop.output if hop.is_egress else hop.input
            body = struct.pack(">7I", port, SAMPLING_RATE, 0, 0, hop.input, hop.output, 2) + header + stamp
            self.samples[int(seconds) + 1, hop.switch].append(body)

    def ring(self, nics, times, queue_pair=7):
        for seconds in times:
            for source, destination in zip(nics, [*nics[1:], nics[0]], strict=True):
                self.send(seconds, source, destination, queue_pair)

    def datagrams(self):
        numbers = collections.Counter()

        def number(*key):
            numbers[key] += 1
            return numbers[key]

        # Samples with a timestamp from before the first datagram would lie in a gap.
        yield 0, "10.0.0.1", datagram("10.0.0.1", number(0), uptime=0)
        for (second, switch), bodies in sorted(self.samples.items()):
            agent = str(ipaddress.IPv4Address("10.0.0.1") + switch)
            samples = [framed(1, struct.pack(">I", number(switch, body[:4])) + body) for body in bodies]
            for start in range(0, len(samples), 8):
                yield second, agent, datagram(agent, number(switch), *samples[start : start + 8], uptime=1000 * second)

    def write(self, directory):
        return capture(directory / "rdma.pcap", self.datagrams())
