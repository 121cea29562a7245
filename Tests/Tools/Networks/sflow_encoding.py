"""Encodes packet headers, sFlow version 5 and pcap."""

from struct import pack

from devices import Device, Port
from forwarding import Header, Hop
from traffic import GUEST_TUNNEL_BYTES, Flow

START = 1_700_006_400
PCAP_HEADER = pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1)
COLLECTOR = 0x0AFFFFFE
IP_IN_IP, TCP, UDP = 4, 6, 17
HTTPS_PORT, VXLAN_PORT, SFLOW_PORT = 443, 4789, 6343
ETHERNET_BYTES, FCS_BYTES, VXLAN_BYTES = 14, 4, 50
UPTIME_SECONDS = 86_400
ETHERNET_TYPE, LAG_TYPE = 6, 161
# Active, aggregated, in sync, collecting and distributing.
LACP_STATE = 0x3D


def opaque(data: bytes) -> bytes:
    return pack(">I", len(data)) + data + bytes(-len(data) % 4)


def record(tag: int, data: bytes) -> bytes:
    return pack(">II", tag, len(data)) + data


def ipv4(header: Header, protocol: int, size: int, remote: int = 0, identifier: int = 0) -> bytes:
    macs, source, destination, ttl = header
    words = (0x4500, size - ETHERNET_BYTES, identifier, 0x4000, ttl << 8 | protocol)
    source = source or remote
    destination = destination or remote
    checksum = -(sum(words) + source + destination) % 0xFFFF
    return pack(">12s7HII", macs, 0x0800, *words, checksum, source, destination)


def ipv6(header: Header, size: int) -> bytes:
    """Each IPv4 /16 becomes a /48."""
    macs, source, destination, ttl = header
    addresses = b"".join(pack(">IH6xI", 0x20010DB8, address >> 16, address) for address in (source, destination))
    return pack(">12sHIHBB", macs, 0x86DD, 6 << 28, size - ETHERNET_BYTES - 40, TCP, ttl) + addresses


def udp(header: Header, source_port: int, destination_port: int, payload_bytes: int) -> bytes:
    return ipv4(header, UDP, 42 + payload_bytes) + pack(">4H", source_port, destination_port, 8 + payload_bytes, 0)


def frame_length(flow: Flow, hop: Hop) -> int:
    return flow.size + FCS_BYTES + (VXLAN_BYTES if hop.outer else 0)


def vxlan(header: Header, client_port: int, frame_bytes: int) -> bytes:
    return udp(header, 0xC000 | client_port, VXLAN_PORT, 8 + frame_bytes) + pack(">II", 0x08000000, 5000 << 8)


def header_record(flow: Flow, hop: Hop, remote: int, sequence: int, bytes_max: int) -> bytes:
    """`remote` replaces ANY_ADDRESS. The random TCP `sequence` also gives the IP ID and a short connection's port."""
    client_port = flow.client_port or 0x8000 | sequence >> 17
    ports = (HTTPS_PORT, client_port) if flow.is_reply else (client_port, HTTPS_PORT)
    frame = ipv6(hop.inner, flow.size) if flow.is_ipv6 else ipv4(hop.inner, TCP, flow.size, remote, sequence & 0xFFFF)
    if flow.guest and flow.guest_tunnel:
        size = flow.size - GUEST_TUNNEL_BYTES[flow.guest_tunnel]
        guest = ipv4(flow.guest, TCP, size, identifier=sequence & 0xFFFF)
        if flow.guest_tunnel == "vxlan":
            frame = vxlan(hop.inner, client_port, size) + guest
        else:
            frame = ipv4(hop.inner, IP_IN_IP, flow.size) + guest[ETHERNET_BYTES:]
    frame += pack(">HHIIHH4x", *ports, sequence, 1, 0x5010, 0xFFFF)
    if hop.outer:
        frame = vxlan(hop.outer, client_port, flow.size) + frame
    return record(1, pack(">3I", 1, frame_length(flow, hop), FCS_BYTES) + opaque(frame[:bytes_max]))


def port_counters(port: Port, index: int, sequence: int, received: tuple[int, int], sent: tuple[int, int]) -> bytes:
    """`received` and `sent` are octets and packets. `index` is the ifIndex of the port or of its LAG."""
    kind = LAG_TYPE if index == port.lag else ETHERNET_TYPE
    records = [record(1, pack(">IIQII QI20x QI20x", index, kind, 25 * 10**9, 1, 3, *received, *sent))]
    if port.lag:
        systems = port.device.lacp_system, port.neighbor.lacp_system
        records.append(record(7, pack(">8s8sI4s32x", *systems, port.lag, bytes([LACP_STATE] * 4))))
    if port.device.describes_itself:
        prefix = "eth" if port.device.role in ("server", "hypervisor") else "swp"
        if port.neighbor.role == "vm":
            prefix = "vnet"
        if index == port.lag:
            prefix = "bond"
        records.append(record(1005, opaque(f"{prefix}{port.index}".encode())))
    return record(2, pack(">3I", sequence, index, len(records)) + b"".join(records))


def host_counters(device: Device, sequence: int) -> bytes:
    description = opaque(device.name.encode()) + device.number.to_bytes(16) + pack(">II", 3, 2) + opaque(b"6.1")
    adapters = [pack(">II8s", port.index, 1, port.mac) for port in device.ports.values()]
    records = record(2000, description) + record(2001, pack(">I", len(adapters)) + b"".join(adapters))
    return record(2, pack(">3I", sequence, 2 << 24 | 1, 2) + records)


def captured_datagram(device: Device, sequence: int, second: int, samples: list[bytes]) -> bytes:
    """A datagram that is sent in the last millisecond of `second`."""
    uptime = (UPTIME_SECONDS + second) * 1000
    payload = pack(">7I", 5, 1, device.agent, 0, sequence, uptime, len(samples)) + b"".join(samples)
    header = Header(COLLECTOR.to_bytes(6) + device.mac(), device.agent, COLLECTOR, 64)
    frame = udp(header, 50000, SFLOW_PORT, len(payload)) + payload
    return pack("<4I", START + second, 999_000, len(frame), len(frame)) + frame
