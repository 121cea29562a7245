"""Encodes sFlow (sflow.org/sflow_version_5.txt), packet headers and pcap files, independently of Weir's own code."""

import pathlib
import struct
from collections.abc import Iterable, Sequence
from typing import NamedTuple

CAPTURE_START = 1_700_000_000
SFLOW_PORT = 6343
FCS_BYTES = 4
SAMPLED_BYTES = 128

ICMP = 1
TCP = 6
UDP = 17
ICMPV6 = 58
DONT_FRAGMENT = 0x4000
ACK = 0x10
PSH = 0x08
VXLAN_PORT = 4789
GENEVE_PORT = 6081

FLOW_SAMPLE = 1
COUNTER_SAMPLE = 2
EXPANDED_FLOW_SAMPLE = 3
EXPANDED_COUNTER_SAMPLE = 4
DISCARD_SAMPLE = 5


class Traffic(NamedTuple):
    """The counters of one direction of a port."""

    octets: int
    packets: int
    discards: int = 0


def words(*values: int) -> bytes:
    """32-bit integers, which wrap."""
    return struct.pack(f">{len(values)}I", *[value & 0xFFFFFFFF for value in values])


def longs(*values: int) -> bytes:
    return struct.pack(f">{len(values)}Q", *values)


def opaque(data: bytes) -> bytes:
    return words(len(data)) + data + bytes(-len(data) % 4)


def tagged(tag: int, body: bytes) -> bytes:
    return struct.pack(">II", tag, len(body)) + body


def sample(tag: int, fields: Sequence[int], records: Sequence[bytes]) -> bytes:
    return tagged(tag, words(*fields, len(records)) + b"".join(records))


def sflow_address(address: bytes) -> bytes:
    return words(1 if len(address) == 4 else 2) + address


def datagram(agent: bytes, sequence: int, uptime: int, samples: Sequence[bytes], sub_agent: int = 0) -> bytes:
    return words(5) + sflow_address(agent) + words(sub_agent, sequence, uptime, len(samples)) + b"".join(samples)


def header_record(frame: bytes, frame_bytes: int) -> bytes:
    return tagged(1, words(1, frame_bytes, FCS_BYTES) + opaque(frame[: min(SAMPLED_BYTES, frame_bytes - FCS_BYTES)]))


def switch_record(vlan_in: int, priority_in: int, vlan_out: int, priority_out: int) -> bytes:
    return tagged(1001, words(vlan_in, priority_in, vlan_out, priority_out))


def interface_record(index: int, speed: int, received: Traffic, sent: Traffic) -> bytes:
    """A full-duplex Ethernet port that is up."""
    body = words(index, 6) + longs(speed) + words(1, 3)
    for traffic in received, sent:
        body += longs(traffic.octets) + words(traffic.packets, 0, 0, traffic.discards, 0, 0)
    return tagged(1, body)


def ethernet_record() -> bytes:
    """Ethernet counters without errors."""
    return tagged(2, words(*[0] * 13))


def name_record(name: str) -> bytes:
    return tagged(1005, opaque(name.encode()))


def ethernet(source: bytes, destination: bytes, is_ipv6: bool = False, vlan_tag: int | None = None) -> bytes:
    tag = b"" if vlan_tag is None else struct.pack(">HH", 0x8100, vlan_tag)
    return destination + source + tag + (b"\x86\xdd" if is_ipv6 else b"\x08\x00")


def ipv4(
    addresses: bytes,
    protocol: int,
    payload_bytes: int,
    ttl: int,
    ip_id: int = 0,
    tos: int = 0,
    flags: int = DONT_FRAGMENT,
) -> bytes:
    """`addresses` is the source followed by the destination. The header has no checksum."""
    return struct.pack(">BBHHHBBH", 0x45, tos, 20 + payload_bytes, ip_id & 0xFFFF, flags, ttl, protocol, 0) + addresses


def with_checksum(header: bytes) -> bytes:
    total = sum(struct.unpack(">10H", header))
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return header[:10] + struct.pack(">H", total ^ 0xFFFF) + header[12:]


def ipv6(addresses: bytes, protocol: int, payload_bytes: int, ttl: int, tos: int = 0, label: int = 0) -> bytes:
    return struct.pack(">IHBB", 6 << 28 | tos << 20 | label & 0xFFFFF, payload_bytes, protocol, ttl) + addresses


def tcp(ports: tuple[int, int], sequence: int, acknowledged: int, flags: int = ACK, window: int = 65535) -> bytes:
    return struct.pack(">HHIIBBHI", *ports, sequence & 0xFFFFFFFF, acknowledged, 0x50, flags, window, 0)


def udp(ports: tuple[int, int], payload_bytes: int) -> bytes:
    return struct.pack(">HHHH", *ports, 8 + payload_bytes, 0)


def vxlan(vni: int) -> bytes:
    return words(1 << 27, vni << 8)


def geneve(vni: int) -> bytes:
    """Without options, for an Ethernet frame."""
    return words(0x6558, vni << 8)


def mpls(transport_label: int, service_label: int) -> bytes:
    """The EtherType and two labels."""
    return b"\x88\x47" + words(transport_label << 12 | 64, service_label << 12 | 0x100 | 64)


def write_pcap(path: pathlib.Path, frames: Iterable[tuple[int, bytes]]) -> None:
    """Each Ethernet frame has its time in microseconds since CAPTURE_START."""
    with path.open("wb") as file:
        file.write(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1))
        for time, frame in frames:
            seconds, microseconds = divmod(time, 1_000_000)
            file.write(struct.pack("<4I", CAPTURE_START + seconds, microseconds, len(frame), len(frame)) + frame)
