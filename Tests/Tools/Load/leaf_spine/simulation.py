"""Forwards the flows tick by tick, and exports sFlow from every switch and host."""

import collections
import dataclasses
import struct
import zlib
from collections.abc import Iterator

import packets
from packets import longs, opaque, tagged, words

from .network import POLLING_TICKS, SAMPLING_RATE, SECONDS, TICKS_PER_SECOND, Host, Network, Node, Poll, Port, generator
from .traffic import DISCARD_ACL, Flow, Hop, Planner, packed

# What an MTU of 1,500 bytes leaves after the IP, UDP and sFlow headers.
SAMPLE_BYTES_MAX = 1432
TICK_MICROSECONDS = 1_000_000 // TICKS_PER_SECOND
HOST_SUB_AGENT = 100000
COLLECTOR = packed("10.0.0.250")
COLLECTOR_MAC = bytes.fromhex("02ff00000001")


@dataclasses.dataclass
class DiscardLimiter:
    """Allows one notification per second."""

    next_tick: int = 0
    suppressed: int = 0


def host_records(host: Host, uptime: int) -> list[bytes]:
    user, system, idle = map(int, host.cpu_milliseconds.values())
    description = opaque(host.name.encode()) + host.uuid + words(3, 2) + opaque(b"6.1.0-synthetic")
    adapters = words(1, host.port.index, 1) + host.mac + bytes(2)
    cpu = struct.pack(">f", host.load) * 3
    cpu += words(2, 200, host.cores, 2400, uptime // 1000, user, 0, system, idle, *[0] * 8)
    memory = longs(host.memory_total, host.memory_free, 0, 64 << 20, host.memory_total // 8, 4 << 30, 4 << 30)
    memory += words(0, 0, 0, 0)
    disk = longs(host.disk_total, host.disk_free) + words(10000 * (host.disk_total - host.disk_free) // host.disk_total)
    for operations in host.reads, host.writes:
        disk += words(operations.packets) + longs(operations.octets) + words(operations.packets)
    network = b"".join(longs(one.octets) + words(one.packets, 0, 0) for one in (host.port.received, host.port.sent))
    records = {2000: description, 2001: adapters, 2003: cpu, 2004: memory, 2005: disk, 2006: network}
    return [tagged(tag, body) for tag, body in records.items()]


class Agent:
    def __init__(self, node: Node, simulation: "Simulation") -> None:
        self.node = node
        self.simulation = simulation
        self.pending: list[bytes] = []
        self.datagrams = 0
        self.octets = 0
        self.samples = {"flow": 0, "counter": 0, "discard": 0}
        self.system_polls = 0
        self.cpu_loads = generator(f"cpu/{node.name}")
        self.limiters: dict[Port, DiscardLimiter] = collections.defaultdict(DiscardLimiter)

    @property
    def uptime(self) -> int:
        return self.node.uptime + (self.simulation.tick + 1) * 1000 // TICKS_PER_SECOND

    def add(self, kind: str, sample: bytes) -> None:
        if sum(map(len, self.pending)) + len(sample) > SAMPLE_BYTES_MAX:
            self.flush()
        self.pending.append(sample)
        self.samples[kind] += 1

    def flush(self) -> None:
        if not self.pending:
            return
        self.datagrams += 1
        self.node.sequence += 1
        sub_agent = HOST_SUB_AGENT if isinstance(self.node, Host) else 0
        payload = packets.datagram(packed(self.node.agent), self.node.sequence, self.uptime, self.pending, sub_agent)
        self.octets += len(payload)
        self.simulation.outbox.append((self.node, payload))
        self.pending = []

    def sample(self, flow: Flow, hop: Hop, numbers: range) -> None:
        port = hop.ingress
        while port.skip <= len(numbers):
            port.sample_pool += port.skip
            self.add_flow_sample(flow, hop, numbers[port.skip - 1])
            numbers = numbers[port.skip :]
            port.skip = port.next_skip()
        port.sample_pool += len(numbers)
        port.skip -= len(numbers)

    def add_flow_sample(self, flow: Flow, hop: Hop, number: int) -> None:
        port = hop.ingress
        port.flow_sequence += 1
        hop.samples += 1
        vlans = []
        for vlan in flow.vlan_at(port), flow.vlan_at(hop.egress):
            vlans += [vlan, flow.priority if vlan else 0]
        records = [flow.header_record(hop, number), packets.switch_record(*vlans)]
        if hop.next_hop and not hop.discard_reason:
            mask = 24 if flow.version == 4 else 64
            records.append(tagged(1002, packets.sflow_address(packed(hop.next_hop)) + words(mask, mask)))
        output_format, output = (1, hop.discard_reason) if hop.discard_reason else (0, hop.egress.index)
        sampling = [SAMPLING_RATE, port.sample_pool, 0]
        if self.node.has_expanded_formats:
            fields = [port.flow_sequence, 0, port.index, *sampling, 0, port.index, output_format, output]
            self.add("flow", packets.sample(packets.EXPANDED_FLOW_SAMPLE, fields, records))
        else:
            fields = [port.flow_sequence, port.index, *sampling, port.index, output_format << 30 | output]
            self.add("flow", packets.sample(packets.FLOW_SAMPLE, fields, records))

    def discard(self, flow: Flow, hop: Hop, reason: int, numbers: range) -> None:
        if reason == DISCARD_ACL:
            hop.ingress.received.discards += len(numbers)
            output = 0
            cause = tagged(1037, words(10) + opaque(b"deny-udp-9999") + words(1))
        else:
            hop.egress.sent.discards += len(numbers)
            output = hop.egress.index
            cause = tagged(1036, words(2))  # the egress queue
        port = hop.ingress
        limiter = self.limiters[port]
        if self.simulation.tick < limiter.next_tick:
            limiter.suppressed += len(numbers)
            return
        fields = [self.samples["discard"] + 1, 0, port.index, limiter.suppressed, port.index, output, reason]
        records = [flow.header_record(hop, numbers[0]), cause]
        self.add("discard", packets.sample(packets.DISCARD_SAMPLE, fields, records))
        self.limiters[port] = DiscardLimiter(self.simulation.tick + TICKS_PER_SECOND, len(numbers) - 1)

    def add_counters(self, sequence: int, source_class: int, index: int, records: list[bytes]) -> None:
        if self.node.has_expanded_formats:
            sample = packets.sample(packets.EXPANDED_COUNTER_SAMPLE, [sequence, source_class, index], records)
        else:
            sample = packets.sample(packets.COUNTER_SAMPLE, [sequence, source_class << 24 | index], records)
        self.add("counter", sample)

    def poll_port(self, port: Port) -> None:
        poll = Poll(self.simulation.tick, port.received.read(), port.sent.read())
        port.polls.append(poll)
        port.counter_sequence += 1
        records = [packets.interface_record(port.index, port.speed, poll.received, poll.sent)]
        if not isinstance(self.node, Host):
            records.append(packets.ethernet_record())
        records.append(packets.name_record(port.name))
        self.add_counters(port.counter_sequence, 0, port.index, records)

    def poll_system(self) -> None:
        self.system_polls += 1
        if isinstance(self.node, Host):
            records = host_records(self.node, self.uptime)
        else:
            records = [tagged(1001, words(self.cpu_loads.randrange(500, 4000)) * 3 + longs(8 << 30, 5 << 30))]
        self.add_counters(self.system_polls, 2, 1, records)


class Simulation:
    def __init__(self) -> None:
        self.network = Network()
        self.flows = Planner(self.network).flows()
        self.agents = {node: Agent(node, self) for node in self.network.nodes}
        self.tick = 0
        self.outbox: list[tuple[Node, bytes]] = []

    def forward(self, flow: Flow) -> None:
        flow.packets_due += flow.packet_rate / TICKS_PER_SECOND
        count = int(flow.packets_due)
        flow.packets_due -= count
        first = flow.packets_sent
        numbers = range(first, first + count)
        flow.packets_sent += count
        for hop in flow.hops:
            agent = self.agents[hop.ingress.node]
            hop.ingress.peer.sent.add(count, flow.frame_bytes(hop.ingress))
            hop.ingress.received.add(count, flow.frame_bytes(hop.ingress))
            agent.sample(flow, hop, numbers)
            if hop.discard_reason:
                agent.discard(flow, hop, hop.discard_reason, numbers)
                return
        last = flow.hops[-1].egress
        last.sent.add(count, flow.frame_bytes(last))
        last.peer.received.add(count, flow.frame_bytes(last))

    def poll(self) -> None:
        """Each data source has its own phase."""
        for number, (node, agent) in enumerate(self.agents.items()):
            for position, port in enumerate(node.ports.values()):
                phase = 7 * number + position * (POLLING_TICKS // len(node.ports))
                if (self.tick - phase) % POLLING_TICKS == 0:
                    agent.poll_port(port)
            phase = 13 * number + 5
            if (self.tick - phase) % POLLING_TICKS == 0:
                agent.poll_system()

    def run_one_tick(self) -> None:
        active = [flow for flow in self.flows if flow.start <= self.tick / TICKS_PER_SECOND < flow.end]
        for flow in sorted(active, key=lambda flow: flow.start):
            self.forward(flow)
        for host in self.network.hosts:
            host.run_one_tick()
        self.poll()
        if (self.tick + 1) % TICKS_PER_SECOND == 0:
            for agent in self.agents.values():
                agent.flush()

    def frames(self) -> Iterator[tuple[int, bytes]]:
        """The datagrams of a tick are spread over its second half."""
        ip_id = 0
        half = TICK_MICROSECONDS // 2
        while self.tick < SECONDS * TICKS_PER_SECOND:
            self.run_one_tick()
            for position, (node, payload) in enumerate(self.outbox):
                source_port = 40000 + zlib.crc32(node.name.encode()) % 20000
                udp = packets.udp((source_port, packets.SFLOW_PORT), len(payload)) + payload
                network = packets.ipv4(packed(node.agent) + COLLECTOR, packets.UDP, len(udp), ttl=63, ip_id=ip_id)
                time = self.tick * TICK_MICROSECONDS + half + position * half // len(self.outbox)
                yield time, packets.ethernet(node.mac, COLLECTOR_MAC) + packets.with_checksum(network) + udp
                ip_id += 1
            self.outbox = []
            self.tick += 1
