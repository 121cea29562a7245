"""Correct numbers from unusual agents: one restarts, one sends wrong values in one poll, one has a clock with whole
seconds, one reports every quarter of an hour. Each has a port with 100,000,000 bytes and 100,000 frames per second, and
one sample per second. They are replayed from one capture; a single process and a cluster must report exactly these
rates."""

from __future__ import annotations

import json
import pathlib
import socket
import struct
from collections.abc import Callable, Iterator

import pytest
from weirtest.clusters import *
from weirtest.traffic import packet_sample

pytestmark = pytest.mark.timeout(280)

RATE = 100_000_000
SECONDS = 2_750
DEFINITIONS = {
    "flows": {"senders": {"keys": "ipsource", "value": "bytes", "t": 20}},
    "thresholds": {
        "octets": {"metric": "ifinoctets", "value": 1.021 * RATE, "timeout": 1},
        "frames": {"metric": "ifinpkts", "value": 1.021 * RATE / 1000, "timeout": 1},
    },
}


def interface(seconds: float, speed: int = 10**10, is_zero: bool = False) -> bytes:
    """if_counters (0:1) of port 5, without multicasts and broadcasts, which this agent never reports."""
    octets, frames = int(5e14 + seconds * RATE), int(1.5e9 + seconds * RATE / 1000) % 2**32
    if is_zero:
        speed = octets = frames = 0
    rest = [0xFFFFFFFF] * 2 + [0] * 3
    return framed(
        1, struct.pack(">IIQIIQ6IQ5II", 5, 6, speed, 1, 3, octets, frames, *rest, octets, frames, *rest[:4], 0)
    )


class Device:
    """The datagrams of one agent, second by second."""

    def __init__(
        self,
        number: int,
        poll: float = 20,
        speed: int = 10**10,
        uptime: Callable[[float], float] = lambda seconds: 5e8 + 1000 * seconds + 17,
        restart: int | None = None,
        zero: int | None = None,
        source: str | None = None,
    ) -> None:
        self.address, self.source = f"192.0.2.{number}", source or f"192.0.2.{number}"
        self.poll, self.speed, self.uptime, self.restart, self.zero = poll, speed, uptime, restart, zero

    def datagrams(self) -> Iterator[tuple[float, str, bytes]]:
        sender, polls, sequence, samples, next_poll = socket.inet_aton(self.address), 0, 0, 0, 0.0
        for second in range(SECONDS):
            if second == self.restart:
                sequence = samples = 0
            sequence += 1
            contents = [packet_sample(sequence, sender, b"\x0a\x63\x00\x01")]
            # The datagrams are some milliseconds early or late.
            time = second + (0.010, 0.024, 0.003)[second % 3]
            if second >= next_poll:
                polls, samples, next_poll = polls + 1, samples + 1, next_poll + self.poll
                contents.append(counters_sample(samples, 0, 5, interface(time, self.speed, polls == self.zero)))
            yield time, self.source, datagram(self.address, sequence, *contents, uptime=int(self.uptime(time)))


def late_of_before(device: Device) -> Iterator[tuple[float, str, bytes]]:
    """The last datagrams before the restart arrive after the first ones that follow it."""
    assert device.restart
    for time, source, data in device.datagrams():
        delay = 2.5 if device.restart - 2 <= int(time) < device.restart else 0
        yield time + delay, source, data


def twice(device: Device) -> Iterator[tuple[float, str, bytes]]:
    for time, source, data in device.datagrams():
        yield time, source, data
        yield time + 0.05, source, data


# The datagrams of each case, and whether some of them are refused as duplicates.
CASES: dict[str, tuple[Device, Callable[[Device], Iterator[tuple[float, str, bytes]]]]] = {
    "nothing": (Device(40), Device.datagrams),
    "its process restarts, the device does not": (Device(41, restart=1501), Device.datagrams),
    "it restarts and says uptime 0 always": (Device(42, restart=1501, uptime=lambda _: 0), Device.datagrams),
    "it restarts, and datagrams of before come late": (Device(43, restart=1501), late_of_before),
    "datagrams come by two paths": (Device(44), twice),
    "datagrams come by two paths, without uptime": (Device(45, uptime=lambda _: 0), twice),
    "a poll says 0": (Device(46, zero=9), Device.datagrams),
    "a poll says 0, and the port is fast": (Device(47, zero=9, speed=2 * 10**11), Device.datagrams),
    "a poll says 0, and the speed is not known": (Device(48, zero=9, speed=0), Device.datagrams),
    "the first poll after a restart says 0": (Device(49, zero=77, restart=1501, speed=0), Device.datagrams),
    "the speed is a tunnel's": (Device(50, speed=9_600), Device.datagrams),
    "the speed is in Mbit/s": (Device(51, speed=10_000), Device.datagrams),
    "uptime is in whole seconds, polls are short": (
        Device(52, poll=2, uptime=lambda seconds: 1000 * int(seconds)),
        Device.datagrams,
    ),
    "it reports every quarter of an hour": (Device(53, poll=900), Device.datagrams),
}
# Two devices with the same address and port.
TWINS = [
    Device(60, source="198.51.100.1"),
    Device(60, source="198.51.100.2", uptime=lambda seconds: 7e6 + 1000 * seconds),
]

REPLAY = ("--replay-pace", "fast", "--replay-end", "hold")
QUERIES = [
    "/agents/json",
    "/dump/ALL/ALL/json",
    "/activeflows/ALL/senders/json?maxFlows=100",
    "/metric/ALL/sum:ifinoctets,sum:ifinpkts/json",
]


def write(path: pathlib.Path) -> None:
    frames = [frame for device, play in CASES.values() for frame in play(device)]
    frames += [frame for device in TWINS for frame in device.datagrams()]
    capture(path, sorted(frames, key=lambda frame: frame[0]))


def verify(what: str, server: Server) -> None:
    agents = server.json("/agents/json")
    values = {
        (row["agent"], row["metricName"]): row["metricValue"]
        for row in server.json("/dump/ALL/ifinoctets;ifinpkts/json")
    }
    flows = {row["key"]: row["value"] for row in server.json("/activeflows/ALL/senders/json?maxFlows=100")}
    for case, (device, play) in CASES.items():
        books = agents[device.address]
        seen = [
            values.get((device.address, name), 0) / rate
            for name, rate in [("ifinoctets", RATE), ("ifinpkts", RATE / 1000)]
        ]
        check(
            f"{what}: {case}: octets and frames are right", all(abs(value - 1) < 0.02 for value in seen), (seen, books)
        )
        # One sample per second, of 1 in 1000 frames with 1000 bytes each.
        check(
            f"{what}: {case}: its flows count", 0.8e6 < flows.get(device.address, 0) < 1.2e6, flows.get(device.address)
        )
        equal(f"{what}: {case}: copies", books["sFlowDatagramsDuplicates"], SECONDS if play is twice else 0)
        equal(f"{what}: {case}: restarts", books["sFlowRestarts"], 1 if device.restart else 0)
        equal(f"{what}: {case}: lost", books["sFlowDatagramsLost"], 0)
    equal(f"{what}: nothing is ever above", server.json("/events/json"), [])
    equal(
        f"{what}: two devices are told apart",
        agents["192.0.2.60"].get("sFlowAgentSharedBy"),
        ["198.51.100.1", "198.51.100.2"],
    )
    check(
        f"{what}: and a port of both is one device's", abs(values["192.0.2.60", "ifinoctets"] / RATE - 1) < 0.02, values
    )


def test_agent_numbers() -> None:
    with temporary_directory() as directory:
        path, define = pathlib.Path(directory) / "agents.pcap", pathlib.Path(directory) / "definitions.json"
        write(path)
        define.write_text(json.dumps(DEFINITIONS))
        with serving("--replay", path, *REPLAY, "--define", define) as server:
            server.wait_line("replayed ", 100)
            verify("one process", server)
            one = [server.get(query).body for query in QUERIES]
            with running("doctor", "192.0.2.60", "--server", f"http://127.0.0.1:{server.http}") as doctor:
                doctor.wait_exit(30)
                text = " ".join(" ".join(doctor.output).split())
                check(
                    "the doctor says so first", "1. Multiple devices share an agent address: 192.0.2.60" in text, text
                )
        with clustered(workers=3, replicas=2, options=["--define", define]) as cluster:
            cluster.add_ingest("ingest-1", "--replay", path, *REPLAY).wait_line("replayed ", 100)
            verify("a cluster", cluster.front)
            many = [cluster.front.get(query).body for query in QUERIES]
        equal("both say the same to the byte", [query for query, a, b in zip(QUERIES, one, many) if a != b], [])
