"""The flows, their paths and their packets."""

import dataclasses
import ipaddress
import struct
import zlib
from collections.abc import Iterator

import packets
from packets import ACK, ICMP, ICMPV6, PSH, TCP, UDP

from .network import FIRST_UPLINK, SECONDS, SEED, SPINES, TICKS_PER_SECOND, Host, Network, Port, generator

ELEPHANTS = 6
ELEPHANT_MEGABITS = 200
MICE_PER_SECOND = 8
CLIENT_PORTS = (32768, 61000)
SERVICES = {TCP: [80, 443, 22, 3306, 6379], UDP: [53, 123, 514, 8125]}
ECHO_REQUEST = {ICMP: 8, ICMPV6: 128}
DISCARD_ACL = 258
DISCARD_NO_BUFFER = 259
# The ACL is at the first leaf, and the full buffer at the spine.
DISCARDING_HOP = {DISCARD_ACL: 0, DISCARD_NO_BUFFER: 1}


def packed(address: str) -> bytes:
    return ipaddress.ip_address(address).packed


@dataclasses.dataclass
class Hop:
    ingress: Port
    egress: Port
    ttl: int
    # None if the packet is bridged.
    next_hop: str | None
    discard_reason: int | None = None
    samples: int = 0


@dataclasses.dataclass
class Flow:
    name: str
    kind: str
    source: Host
    destination: Host
    protocol: int
    ports: tuple[int, int]
    ip_bytes: int
    packet_rate: float
    start: float = 0
    end: float = SECONDS
    version: int = 4
    tos: int = 0
    vlan: int | None = None
    priority: int = 0
    discard_reason: int | None = None
    hops: list[Hop] = dataclasses.field(default_factory=list)
    packets_sent: int = 0
    packets_due: float = 0

    @property
    def addresses(self) -> bytes:
        return packed(self.source.addresses[self.version]) + packed(self.destination.addresses[self.version])

    def vlan_at(self, port: Port) -> int:
        """Links between switches have no VLAN."""
        host = port.peer.node
        return (self.vlan or 100 + host.rack) if isinstance(host, Host) else 0

    def tag_at(self, port: Port) -> int | None:
        return self.priority << 13 | self.vlan if self.vlan and self.vlan_at(port) else None

    def frame_bytes(self, port: Port) -> int:
        return max(64, 14 + self.ip_bytes + packets.FCS_BYTES) + (4 if self.tag_at(port) else 0)

    def transport_headers(self, size: int, number: int) -> bytes:
        if self.protocol == TCP:
            return packets.tcp(self.ports, number * (size - 20), 1, ACK | PSH if size > 20 else ACK)
        if self.protocol != UDP:
            return struct.pack(">BBHHH", ECHO_REQUEST[self.protocol], 0, 0, 1, number & 0xFFFF)
        headers = packets.udp(self.ports, size - 8)
        if self.kind == "vxlan":
            headers += packets.vxlan(5001)
            headers += packets.ethernet(bytes.fromhex("02aa00000001"), bytes.fromhex("02aa00000002"))
            segment_bytes = size - len(headers) - 20
            inner = packed("172.16.0.1") + packed("172.16.0.2")
            headers += packets.with_checksum(packets.ipv4(inner, TCP, segment_bytes, ttl=64, ip_id=number))
            headers += packets.tcp((40001, 443), number * (segment_bytes - 20), 1, ACK | PSH)
        return headers

    def header_record(self, hop: Hop, number: int) -> bytes:
        """The packet with this number as it arrives at a hop."""
        receiver = hop.ingress.node if hop.next_hop else self.destination
        frame = packets.ethernet(hop.ingress.peer.node.mac, receiver.mac, self.version == 6, self.tag_at(hop.ingress))
        if self.version == 6:
            size = self.ip_bytes - 40
            label = zlib.crc32(self.name.encode())
            frame += packets.ipv6(self.addresses, self.protocol, size, hop.ttl, self.tos, label)
        else:
            size = self.ip_bytes - 20
            frame += packets.with_checksum(packets.ipv4(self.addresses, self.protocol, size, hop.ttl, number, self.tos))
        frame += self.transport_headers(size, number)
        frame += bytes((number + offset) % 256 for offset in range(packets.SAMPLED_BYTES - len(frame)))
        return packets.header_record(frame, self.frame_bytes(hop.ingress))

    def route(self) -> list[Hop]:
        first = self.source.port.peer
        last = self.destination.port.peer
        if first.node is last.node:
            return [Hop(first, last, 64, next_hop=None)]
        spine = (zlib.crc32(self.addresses + struct.pack(">BHH", self.protocol, *self.ports)) >> 8) % SPINES
        up = first.node.ports[FIRST_UPLINK + spine]
        down = last.node.ports[FIRST_UPLINK + spine]
        is_ipv4 = self.version == 4
        hops = [
            Hop(first, up, 64, up.peer.node.agent if is_ipv4 else f"fd00:0:2::{spine + 1:x}"),
            Hop(up.peer, down.peer, 63, last.node.agent if is_ipv4 else f"fd00:0:1::{self.destination.rack + 1:x}"),
            Hop(down, last, 62, self.destination.addresses[self.version]),
        ]
        if self.discard_reason:
            hops = hops[: DISCARDING_HOP[self.discard_reason] + 1]
            hops[-1].discard_reason = self.discard_reason
        return hops


def at_tick(seconds: float) -> float:
    return round(min(seconds, SECONDS) * TICKS_PER_SECOND) / TICKS_PER_SECOND


def packet_rate(megabits: float, frame_bytes: int) -> float:
    return megabits * 1e6 / 8 / frame_bytes


class Planner:
    def __init__(self, network: Network) -> None:
        self.hosts = network.hosts
        self.random = generator("flows")

    def pair(self, source: Host, is_local: bool = False) -> tuple[Host, Host]:
        candidates = [host for host in self.hosts if host is not source and (host.rack == source.rack) == is_local]
        return source, self.random.choice(candidates)

    def elephants(self) -> Iterator[Flow]:
        for number in range(ELEPHANTS):
            name = f"elephant{number + 1}"
            hosts = self.pair(self.random.choice(self.hosts))
            version = 6 if number % 3 == 2 else 4
            rate = packet_rate(ELEPHANT_MEGABITS * self.random.uniform(0.5, 1.5), 1518)
            start = 0 if number < 2 else at_tick(SECONDS * self.random.uniform(0.05, 0.4))
            end = at_tick(start + (SECONDS - start) * self.random.uniform(0.4, 0.9)) if number % 2 else SECONDS
            ports = (self.random.randrange(*CLIENT_PORTS), [5001, 443, 2049][number % 3])
            tos = 0x28 if number % 2 else 0
            yield Flow(name, "elephant", *hosts, TCP, ports, 1500, rate, start, end, version, tos)
            ack_bytes = 52 if version == 4 else 72
            yield Flow(f"{name}-ack", "ack", *hosts[::-1], TCP, ports[::-1], ack_bytes, rate / 16, start, end, version)

    def special_flows(self) -> Iterator[Flow]:
        first, second, third, fourth, *_, last = self.hosts
        yield Flow("vxlan", "vxlan", first, last, UDP, (50000 + SEED, packets.VXLAN_PORT), 1550, packet_rate(100, 1568))
        tagged = Flow("vlan", "vlan", *self.pair(second), TCP, (40002, 8080), 1500, packet_rate(80, 1522))
        yield dataclasses.replace(tagged, vlan=200, priority=3)
        yield Flow("rack", "rack", *self.pair(third, is_local=True), TCP, (40003, 3260), 1500, packet_rate(80, 1518))
        yield Flow("ping", "icmp", *self.pair(fourth), ICMP, (0, 0), ip_bytes=84, packet_rate=200)
        yield Flow("ping6", "icmp", *self.pair(fourth), ICMPV6, (0, 0), ip_bytes=104, packet_rate=200, version=6)
        yield Flow("dns", "dns", *self.pair(fourth), UDP, (40004, 53), ip_bytes=72, packet_rate=500)
        denied = Flow("acl", "discard", *self.pair(fourth), UDP, (40005, 9999), ip_bytes=128, packet_rate=300)
        yield dataclasses.replace(denied, start=12, end=48, discard_reason=DISCARD_ACL)
        burst = Flow("burst", "discard", last, first, UDP, (40006, 4000), ip_bytes=1028, packet_rate=5000)
        yield dataclasses.replace(burst, start=20, end=22, discard_reason=DISCARD_NO_BUFFER)

    def mice(self) -> Iterator[Flow]:
        number = 1
        start = self.random.expovariate(MICE_PER_SECOND)
        while start < SECONDS:
            source = self.random.choice(self.hosts)
            version = 6 if self.random.random() < 0.3 else 4
            protocol = TCP if self.random.random() < 0.7 else UDP
            yield Flow(
                f"mouse{number}",
                "mouse",
                *self.pair(source, is_local=self.random.random() < 0.2),
                protocol,
                ports=(self.random.randrange(*CLIENT_PORTS), self.random.choice(SERVICES[protocol])),
                ip_bytes=self.random.randrange(80, 1000),
                packet_rate=self.random.uniform(20, 400),
                start=at_tick(start),
                end=at_tick(start + self.random.uniform(0.2, 3)),
                version=version,
            )
            number += 1
            start += self.random.expovariate(MICE_PER_SECOND)

    def flows(self) -> list[Flow]:
        flows = [*self.elephants(), *self.special_flows(), *self.mice()]
        return [dataclasses.replace(flow, hops=flow.route()) for flow in flows]
