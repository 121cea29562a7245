"""Captures of hand-built networks, for the cases that the simulator does not have."""

import contextlib
import socket
import struct

from . import capture, counters_sample, datagram, framed, host_description, opaque, port_name, serving
from .captures import replay


def mac(number):
    return (0x02_0000_0000_00 + number).to_bytes(6, "big")


def frame(source, destination, ttl=62, addresses=("10.1.0.1", "10.2.0.1")):
    ip = struct.pack(">BBHHHBBH4s4s", 0x45, 0, 1000, 0, 0, ttl, 17, 0, *map(socket.inet_aton, addresses))
    return mac(destination) + mac(source) + b"\x08\x00" + ip + struct.pack(">4H", 4000, 5000, 980, 0)


def interface(index, received=0, sent=0, status=3, errors=0, discards=0, input_discards=0):
    """if_counters of a 100 Gb/s port with frames of 1,000 bytes."""
    return framed(
        1,
        struct.pack(
            ">IIQIIQ6IQ6I",
            index,
            6,
            10**11,
            1,
            status,
            1000 * received,
            received % 2**32,
            0,
            0,
            input_discards,
            errors,
            0,
            1000 * sent,
            sent % 2**32,
            0,
            0,
            discards,
            0,
            0,
        ),
    )


class Network:
    """Switches are named by strings, and have the ports swp1 to swp6."""

    def __init__(self):
        self.agents, self.samples, self.sequences = {}, [], {}
        self.boots = {}
        self.sampling_rate = 1000

    def uptime(self, switch, seconds):
        """In milliseconds. `boots` has the times at which a switch starts again."""
        booted = max((boot for boot in self.boots.get(switch, []) if boot <= seconds), default=-1000)
        return int(1000 * (seconds - booted))

    def agent(self, switch):
        return self.agents.setdefault(switch, f"10.9.{len(self.agents) // 250}.{len(self.agents) % 250 + 1}")

    def number(self, *series):
        self.sequences[series] = self.sequences.get(series, 0) + 1
        return self.sequences[series]

    def add(self, seconds, switch, build):
        self.agent(switch)
        self.samples.append((seconds, switch, build))

    def poll(self, seconds, switch, port, *records, **counters):
        self.add(
            seconds,
            switch,
            lambda: counters_sample(
                self.number(switch, port), 0, port, interface(port, **counters), port_name(f"swp{port}"), *records
            ),
        )

    def describe(self, seconds, switch, adapters=None):
        listed = b"".join(
            struct.pack(">II", port, 1) + mac(address) + bytes(2) for port, address in (adapters or {}).items()
        )
        self.add(
            seconds,
            switch,
            lambda: counters_sample(
                self.number(switch),
                2,
                1,
                host_description(switch),
                framed(2001, struct.pack(">I", len(adapters or {})) + listed),
            ),
        )

    def switches(self, *names, seconds=0):
        for name in names:
            self.describe(seconds, name)
            for port in range(1, 7):
                self.poll(seconds, name, port)

    def receive(self, switch, port, header, output=0, vlan=None, times=range(1, 20, 2), records=()):
        records = [framed(1, struct.pack(">III", 1, 1018, 4) + opaque(header)), *records]
        records += [framed(1001, struct.pack(">4I", vlan, 0, vlan, 0))] if vlan else []
        rate = self.sampling_rate
        for seconds in times:
            self.add(
                seconds,
                switch,
                lambda: framed(
                    1,
                    struct.pack(">8I", self.number(switch, port, "flow"), port, rate, 0, 0, port, output, len(records))
                    + b"".join(records),
                ),
            )

    def notify(self, seconds, switch, port, reason, header=None, linux_reason=None, function=None):
        """A drop notification, optionally with the records of hsflowd's dropmon."""
        records = [framed(1, struct.pack(">III", 1, 1018, 4) + opaque(header or frame(1, 2)))]
        texts = {1042: linux_reason, 1038: function}
        records += [framed(tag, opaque(text.encode())) for tag, text in texts.items() if text]

        def build():
            head = struct.pack(">8I", self.number(switch, "drops"), 0, 0, 0, port, 0, reason, len(records))
            return framed(5, head + b"".join(records))

        self.add(seconds, switch, build)

    def cable(self, a, b, macs, **options):
        """A routed link between two (switch, port), with traffic in both directions."""
        self.receive(*a, frame(macs[1], macs[0]), **options)
        self.receive(*b, frame(macs[0], macs[1]), **options)

    def datagrams(self):
        return [
            (
                seconds,
                self.agent(switch),
                datagram(
                    self.agent(switch), self.number(switch, "datagram"), build(), uptime=self.uptime(switch, seconds)
                ),
            )
            for seconds, switch, build in sorted(self.samples, key=lambda sample: sample[0])
        ]

    def write(self, path):
        return capture(path, self.datagrams())


@contextlib.contextmanager
def replayed(path, *arguments):
    with serving(*replay(path, *arguments)) as server:
        server.wait_line("replayed ", 100)
        yield server


def cables(topology):
    """The links of a topology, whatever their names and the order of their ends."""
    return {
        " ".join(sorted(f"{link['node' + n]}:{link['port' + n]}" for n in "12"))
        for link in topology.get("links", {}).values()
    }


def problems(server):
    return server.json("/fabric/problems/json")["problems"]
