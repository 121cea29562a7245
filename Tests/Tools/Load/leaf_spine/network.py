"""The switches, hosts and cables."""

import dataclasses
import math
import random
from typing import NamedTuple

from packets import Traffic

SEED = 1
SECONDS = 60
TICKS_PER_SECOND = 10
POLLING_TICKS = 20 * TICKS_PER_SECOND
SAMPLING_RATE = 1000
SPINES = 2
LEAVES = 4
HOSTS_PER_LEAF = 4
FIRST_UPLINK = 49
HOST_SPEED = 10**9
LINK_SPEED = 10**10


def generator(purpose: str) -> random.Random:
    """Each purpose has its own sequence, so that a change to one leaves the others as they are."""
    return random.Random(f"{SEED}/{purpose}")


@dataclasses.dataclass
class Counters:
    octets: int = 0
    packets: int = 0
    discards: int = 0

    def add(self, packets: int, frame_bytes: int) -> None:
        self.packets += packets
        self.octets += packets * frame_bytes

    def read(self) -> Traffic:
        return Traffic(self.octets, self.packets, self.discards)


class Poll(NamedTuple):
    tick: int
    received: Traffic
    sent: Traffic


class Port:
    peer: "Port"

    def __init__(self, node: "Node", index: int, name: str, speed: int) -> None:
        self.node = node
        self.index = index
        self.name = name
        self.speed = speed
        self.received = Counters(node.random.randrange(1 << 33, 1 << 40))
        self.sent = Counters(node.random.randrange(1 << 33, 1 << 40))
        self.received.packets = node.random.randrange(1 << 30)
        self.sent.packets = node.random.randrange(1 << 30)
        self.flow_sequence = node.random.randrange(100_000)
        self.counter_sequence = node.random.randrange(10_000)
        self.sample_pool = node.random.randrange(1 << 24)
        self.skips = generator(f"skip/{node.name}/{index}")
        self.skip = self.next_skip()
        self.polls: list[Poll] = []

    def next_skip(self) -> int:
        """The number of packets up to the next sample, which has a geometric distribution."""
        return 1 + int(math.log(1 - self.skips.random()) / math.log(1 - 1 / SAMPLING_RATE))


class Node:
    def __init__(self, role: str, number: int, agent: str, mac: bytes) -> None:
        self.role = role
        self.name = f"{role}{number + 1}"
        self.agent = agent
        self.mac = mac
        self.has_expanded_formats = role == "leaf" and number % 2 == 1
        self.random = generator(f"base/{self.name}")
        self.uptime = self.random.randrange(10_000_000, 400_000_000)
        self.sequence = self.random.randrange(1, 100_000)
        self.ports: dict[int, Port] = {}

    def add_port(self, index: int, speed: int, name: str = "") -> Port:
        self.ports[index] = Port(self, index, name or f"swp{index}", speed)
        return self.ports[index]


class Host(Node):
    def __init__(self, rack: int, slot: int) -> None:
        number = rack * HOSTS_PER_LEAF + slot
        super().__init__("host", number, f"10.0.0.{101 + number}", bytes([2, 0, 0, rack, slot, 1]))
        self.rack = rack
        self.port = self.add_port(2, HOST_SPEED, "eth0")
        # By IP version.
        self.addresses = {4: f"10.1.{rack}.{slot + 1}", 6: f"fd00:1:{rack:x}::{slot + 1:x}"}
        values = generator(f"host/{self.name}")
        self.busy_share = round(values.uniform(0.02, 0.85), 3)
        self.cores = values.choice([4, 8, 16, 32])
        self.load = round(self.busy_share * self.cores, 2)
        self.memory_total = values.choice([16, 32, 64]) << 30
        self.memory_free = int(self.memory_total * values.uniform(0.1, 0.7))
        self.disk_total = 480 << 30
        self.disk_free = int(self.disk_total * values.uniform(0.2, 0.9))
        self.uuid = bytes(values.randrange(256) for _ in range(16))
        self.cpu_milliseconds = {state: float(values.randrange(1 << 28)) for state in ("user", "system", "idle")}
        self.reads = Counters(packets=values.randrange(1 << 20), octets=values.randrange(1 << 36))
        self.writes = Counters(packets=values.randrange(1 << 20), octets=values.randrange(1 << 36))

    def run_one_tick(self) -> None:
        busy = self.busy_share * self.cores * 1000 / TICKS_PER_SECOND
        self.cpu_milliseconds["user"] += busy * 0.75
        self.cpu_milliseconds["system"] += busy * 0.25
        self.cpu_milliseconds["idle"] += (1 - self.busy_share) * self.cores * 1000 / TICKS_PER_SECOND
        self.reads.add(1, 4096)
        self.writes.add(2, 8192)


def connect(first: Port, second: Port) -> None:
    first.peer = second
    second.peer = first


class Network:
    def __init__(self) -> None:
        self.spines = [Node("spine", n, f"10.0.0.{1 + n}", bytes([2, 2, 0, 0, 0, n])) for n in range(SPINES)]
        self.leaves = [Node("leaf", n, f"10.0.0.{11 + n}", bytes([2, 1, 0, 0, 0, n])) for n in range(LEAVES)]
        self.hosts: list[Host] = []
        for rack, leaf in enumerate(self.leaves):
            for slot in range(HOSTS_PER_LEAF):
                self.hosts.append(Host(rack, slot))
                connect(self.hosts[-1].port, leaf.add_port(slot + 1, HOST_SPEED))
            for index, spine in enumerate(self.spines, FIRST_UPLINK):
                connect(leaf.add_port(index, LINK_SPEED), spine.add_port(rack + 1, LINK_SPEED))
        self.nodes = [*self.spines, *self.leaves, *self.hosts]
        # Its 32-bit packet counters wrap during the capture.
        wrapping_port = self.leaves[0].ports[FIRST_UPLINK]
        wrapping_port.received.packets = (1 << 32) - 5000
        wrapping_port.sent.packets = (1 << 32) - 5000
