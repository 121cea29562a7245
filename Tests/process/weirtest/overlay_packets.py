"""Builds IP, UDP and VXLAN packets."""

import socket
import struct

from weirtest.switches import mac

VNI = 5000
FIRST_VTEP, SECOND_VTEP = "10.255.0.1", "10.255.0.2"


def ip(source, destination, protocol, ttl):
    """With its EtherType."""
    if ":" in source:
        addresses = b"".join(socket.inet_pton(socket.AF_INET6, text) for text in (source, destination))
        return struct.pack(">HIHBB", 0x86DD, 6 << 28, 800, protocol, ttl) + addresses
    addresses = socket.inet_aton(source) + socket.inet_aton(destination)
    return struct.pack(">HHHIBBH", 0x0800, 0x4500, 800, 0, ttl, protocol, 0) + addresses


def udp(source, destination, ttl=64, port=53000):
    return ip(source, destination, 17, ttl) + struct.pack(">4H", 40000, port, 700, 0)


def vxlan(packet, ttl=64, ends=(FIRST_VTEP, SECOND_VTEP)):
    return udp(*ends, ttl, 4789) + struct.pack(">II", 0x08000000, VNI << 8) + mac(901) + mac(902) + packet
