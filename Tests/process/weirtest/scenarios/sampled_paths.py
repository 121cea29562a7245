"""Flows that are sampled at several points of their paths, for the tests of deduplication."""

import math
import random
import socket
import struct

from weirtest import framed, opaque
from weirtest.switches import Network, mac

INTERNAL = 0x3FFFFFFF


def packet(source, destination, port, ttl, payload=b"", to_port=5000):
    addresses = socket.inet_aton(source) + socket.inet_aton(destination)
    header = (
        struct.pack(">BBHHHBBH", 0x45, 0, 1000, 0, 0, ttl, 17, 0)
        + addresses
        + struct.pack(">4H", port, to_port, 980, 0)
    )
    return b"\x08\x00" + header + payload


class Traffic(Network):
    """Each point on a path samples on its own: a switch, its input port, its output port if it samples on egress, and
    the frame."""

    def __init__(self):
        super().__init__()
        self.random, self.names, self.truth = random.Random(1), {}, {}

    def send(self, case, samples, *path, during=(1, 60), entry=0):
        """A flow that has this many samples at each point on average, or exactly one. The truth is their number at the
        point `entry`."""
        for index, (switch, input_port, output_port, frame) in enumerate(path):
            self.names.setdefault(case, set()).add(name := f"{case}-{switch}")
            count = 1 if samples == 1 else sum(self.random.random() < 0.1 for _ in range(math.ceil(10 * samples)))
            self.truth[case] = self.truth.get(case, 0) + (1000 * count if index == entry else 0)
            for _ in range(count):
                self.add(
                    self.random.uniform(*during),
                    name,
                    lambda n=name, i=input_port, o=output_port, f=frame: framed(
                        1,
                        struct.pack(">8I", self.number(n, o or i, "flow"), o or i, 1000, 0, 0, i, o, 1)
                        + framed(1, struct.pack(">III", 1, 1018, 4) + opaque(f)),
                    ),
                )

    def agents_of(self, case):
        return ";".join(self.agent(name) for name in self.names[case])


def untidy_networks():
    net = Traffic()

    def routed(source, destination, port, ttl=64, sender=0):
        """The frames at three routers."""
        return [
            mac(101 + hop) + mac(100 + hop if hop else sender) + packet(source, destination, port, ttl - hop)
            for hop in range(3)
        ]

    def across(host, frames, leaf="leaf1"):
        return [
            (leaf, host, 0, frames[0]),
            ("spine", 1 if leaf == "leaf1" else 3, 0, frames[1]),
            ("leaf2", 49, 0, frames[2]),
        ]

    for host in range(1, 4):
        source, destination = f"10.1.0.{host}", f"10.2.0.{host}"
        for port, samples in [(1, 40), (2, 40), *((mouse, 0.5) for mouse in range(10, 20))]:
            frames = routed(source, destination, port, sender=host)
            path = across(host, frames)
            net.send("bridges", samples, *across(host, [frames[0]] * 3))
            net.send(
                "servers",
                samples,
                (f"server{host}", INTERNAL, 2, frames[0]),
                *path,
                (f"receiver{host}", 2, 0, routed(source, destination, port, 61)[0]),
                entry=1,
            )
            net.send(
                "both-directions",
                samples,
                *path,
                ("leaf1", host, 49, frames[1]),
                ("spine", 1, 2, frames[1]),
                ("leaf2", 49, host, frames[2]),
            )
            net.send(
                "egress",
                samples,
                ("leaf1", host, 49, frames[0]),
                ("spine", 1, 2, frames[1]),
                ("leaf2", 49, host, frames[2]),
            )
            net.send("egress-and-local", samples, ("leaf1", host, 49, frames[0]), ("leaf2", 49, host, frames[1]))
            net.send("egress-and-local", samples, ("leaf2", 9, host, routed("10.2.0.9", destination, port)[0]))
            tunnel = [
                mac(201 + hop)
                + mac(200 + hop)
                + packet(
                    "10.0.0.1", "10.0.0.2", 50000 + port, 64 - hop, struct.pack(">II", 1 << 27, 256) + frames[0], 4789
                )
                for hop in range(2)
            ]
            net.send("vxlan", samples, *across(host, [frames[0], *tunnel]))
            net.send("mlag", samples, *across(host, frames, "leaf1" if port % 2 else "leaf3"))
            net.send("anycast", samples, *across(host, routed("192.0.2.1", destination, port, 50 + host, sender=host)))
        for leaf, during in [("leaf1", (1, 20)), ("leaf3", (42, 60))]:
            net.send("moved", 30, *across(host, routed(source, destination, 1, sender=host), leaf), during=during)
        for leaf in (1, 3):
            net.send(
                "sprayed", 30, *across(host, routed(source, destination, 1, sender=10 * leaf + host), f"leaf{leaf}")
            )
    # Without other hosts, nothing shows that the second leaf is not behind the first.
    for leaf in (1, 3):
        net.send("unclear", 90, *across(1, routed("10.1.0.1", "10.2.0.1", 1, sender=10 * leaf + 1), f"leaf{leaf}"))
    for number in range(300):
        # A spoofed source is sampled at one point only.
        for hop in range(3):
            frames = routed(f"100.{hop}.{number // 250}.{number % 250}", "10.2.0.1", 53, 57)
            net.send("flood", 1, across(1, frames)[hop], entry=0 if hop == 0 else None)
            net.send("bridged-flood", 1, across(1, [frames[0]] * 3)[hop], entry=0 if hop == 0 else None)
    return net
