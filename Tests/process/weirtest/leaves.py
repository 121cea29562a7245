"""Two leaves and a spine with steady flows, whose counters agree with their ingress samples."""

import collections
import dataclasses
import struct
from collections.abc import Callable

from weirtest import CAPTURE_START, counters_sample, datagram, framed, host_description, opaque, port_name
from weirtest.switches import frame, interface

RATE, UPLINK, SPINE = 1000, 9, 3


def between(first, last):
    return f"from={1000 * (CAPTURE_START + first)}&to={1000 * (CAPTURE_START + last)}"


def remote_flow(leaf, port):
    """Host N of leaf L sends 1,000 × L × N packets/s. A hop is a switch, its input and output, and the frame."""
    other = 3 - leaf
    hosts = (f"10.{leaf}.0.{port}", f"10.{other}.0.{port}")
    return RATE * leaf * port, [
        (leaf, port, UPLINK, frame(100 * leaf + port, leaf, 64, hosts)),
        (SPINE, leaf, other, frame(10 + leaf, 30 + leaf, 63, hosts)),
        (other, UPLINK, port, frame(30 + other, 10 + other, 62, hosts)),
    ]


# 9,000 packets/s together.
REMOTE = tuple(remote_flow(leaf, port) for leaf in (1, 2) for port in (1, 2))
LOCAL = (9000, [(1, 5, 6, frame(105, 106, 64, ("10.1.0.5", "10.1.0.6")))])


@dataclasses.dataclass
class Leaves:
    """The functions take a switch and a second, and some a port."""

    flows: tuple = REMOTE
    polling: int = 10
    address: Callable = lambda switch, second: switch
    name: Callable = lambda switch, second: f"switch{switch}"
    shift: Callable = lambda switch, second: 0
    is_down: Callable = lambda switch, second: False
    is_lost: Callable = lambda switch, second: False
    is_sampled: Callable = lambda switch, second, port: True
    # The packets per second of each flow while it is too light to be sampled, or None.
    trickle: Callable = lambda switch, second: None

    def datagrams(self, seconds=600):
        return sorted(
            (one for switch in (1, 2, SPINE) for one in self.sent_by(switch, seconds)), key=lambda one: one[0]
        )

    def sent_by(self, switch, seconds):
        hops = [(rate, *hop[1:]) for rate, path in self.flows for hop in path if hop[0] == switch]
        counts, boot = collections.Counter(), -10_000
        for second in range(seconds):
            if self.is_down(switch, second):
                counts, boot = collections.Counter(), second
                continue
            samples = [one for hop in hops for one in self.forward(switch, second, hop, counts)]
            if second % self.polling == 0:
                samples += self.polls(switch, second, {port for hop in hops for port in hop[1:3]}, counts)
            counts["datagrams"] += bool(samples)
            if samples and not self.is_lost(switch, second):
                address = f"10.0.0.{self.address(switch, second)}"
                yield second, address, datagram(address, counts["datagrams"], *samples, uptime=1000 * (second - boot))

    def forward(self, switch, second, hop, counts):
        rate, port, output, header = hop
        if (trickle := self.trickle(switch, second)) is not None:
            rate = trickle
        shift = self.shift(switch, second)
        counts["in", port] += rate
        counts["out", output] += rate
        for _ in range(rate // RATE * self.is_sampled(switch, second, port)):
            counts["samples", port] += 1
            number = counts["samples", port]
            fields = struct.pack(">8I", number, port + shift, RATE, number * RATE, 0, port + shift, output + shift, 1)
            yield framed(1, fields + framed(1, struct.pack(">3I", 1, 1000, 4) + opaque(header)))

    def polls(self, switch, second, ports, counts):
        counts["polls"] += 1
        yield counters_sample(counts["polls"], 2, 1, host_description(self.name(switch, second)))
        for port in ports:
            index = port + self.shift(switch, second)
            records = interface(index, counts["in", port], counts["out", port]), port_name(f"swp{port}")
            yield counters_sample(counts["polls"], 0, index, *records)
