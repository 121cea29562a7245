"""An internet exchange with two switches and three members, and its live traffic."""

import contextlib
import socket
import struct
import threading

from weirtest import datagram, framed, opaque, send_udp

SCRIPT = "/app/exchange/scripts/exchange.js/"
MACS = {64501: "020000000001", 64502: "020000000002", 64503: "020000000003"}
PEERING = {64501: "203.0.113.1", 64502: "203.0.113.2", 64503: "203.0.113.3"}
SWITCHES = {"sw1": "192.0.2.91", "sw2": "192.0.2.92"}
TRUNK = 10
STRANGER, BROADCAST = "02000000DEAD", "FFFFFFFFFFFF"
FRAME_BYTES, SAMPLING, EACH_SECOND = 1000, 1000, 10
TOPOLOGY = {
    "nodes": {name: {"agent": agent, "ports": {"trunk": {"ifindex": str(TRUNK)}}} for name, agent in SWITCHES.items()},
    "links": {"core": {"node1": "sw1", "port1": "trunk", "node2": "sw2", "port2": "trunk"}},
}
MEMBERS = {
    "version": "1.0",
    "ixp_list": [{"ixp_id": 1, "shortname": "Test-IX"}],
    "member_list": [
        {
            "asnum": number,
            "name": f"Network {number}",
            "connection_list": [
                {
                    "if_list": [{"if_speed": 10000}],
                    "vlan_list": [
                        {
                            "vlan_id": 1,
                            "ipv4": {
                                "address": PEERING[number],
                                "mac_addresses": [":".join(mac[i : i + 2] for i in range(0, 12, 2)).lower()],
                            },
                        }
                    ],
                }
            ],
        }
        for number, mac in MACS.items()
    ],
}


def ethernet(source, destination, kind, payload):
    return bytes.fromhex(destination + source) + struct.pack(">H", kind) + payload


def ipv4(source, destination, ports=(1024, 443)):
    tcp = struct.pack(">HHIIBBHHH", *ports, 0, 0, 0x50, 0x10, 1024, 0, 0)
    return (
        struct.pack(
            ">BBHHHBBH4s4s",
            0x45,
            0,
            FRAME_BYTES - 18,
            0,
            0,
            64,
            6,
            0,
            socket.inet_aton(source),
            socket.inet_aton(destination),
        )
        + tcp
    )


def ipv6(source, destination):
    tcp = struct.pack(">HHIIBBHHH", 1024, 443, 0, 0, 0x50, 0x10, 1024, 0, 0)
    return (
        struct.pack(">IHBB", 6 << 28, FRAME_BYTES - 58, 6, 64)
        + b"".join(socket.inet_pton(socket.AF_INET6, text) for text in (source, destination))
        + tcp
    )


def frames():
    """(frame, ports where it is seen coming in) of each tenth of a second."""
    a, b, c = MACS.values()
    arp = struct.pack(
        ">HHBBH6s4s6s4s",
        1,
        0x0800,
        6,
        4,
        1,
        bytes.fromhex(b),
        socket.inet_aton(PEERING[64502]),
        bytes(6),
        socket.inet_aton(PEERING[64501]),
    )
    return [
        (ethernet(a, c, 0x0800, ipv4("9.9.9.9", "8.8.8.8")), [("sw1", 1), ("sw2", TRUNK)]),
        (ethernet(c, a, 0x86DD, ipv6("2620:fe::fe", "2001:4860::1")), [("sw2", 1), ("sw1", TRUNK)]),
        (ethernet(b, a, 0x0800, ipv4(PEERING[64502], PEERING[64501], (40000, 179))), [("sw1", 2)]),
        (ethernet(STRANGER, b, 0x0800, ipv4("9.9.9.9", "8.8.8.8")), [("sw1", 3)]),
        (ethernet(a, STRANGER, 0x0800, ipv4("9.9.9.9", "8.8.8.8")), [("sw1", 1)]),
        (ethernet(b, c, 0x0800, ipv4(PEERING[64501], PEERING[64503])), [("sw1", 2)]),
        (ethernet(b, BROADCAST, 0x0806, arp), [("sw1", 2)]),
        (ethernet(c, b, 0x0800, ipv4("10.1.1.1", "8.8.8.8")), [("sw2", 1)]),
    ]


@contextlib.contextmanager
def trading(server):
    """Sends all that, ten times a second, until the end."""
    ends = threading.Event()

    def send():
        number, pools = 0, {}
        while not ends.wait(1 / EACH_SECOND):
            number += 1
            samples = {name: [] for name in SWITCHES}
            for frame, places in frames():
                for name, port in places:
                    pools[name, port] = pools.get((name, port), 0) + SAMPLING
                    header = framed(1, struct.pack(">III", 1, FRAME_BYTES, 4) + opaque(frame))
                    samples[name].append(
                        framed(
                            1,
                            struct.pack(
                                ">IIIIIIII",
                                pools[name, port] // SAMPLING,
                                port,
                                SAMPLING,
                                pools[name, port],
                                0,
                                port,
                                99,
                                1,
                            )
                            + header,
                        )
                    )
            send_udp(server.sflow, [datagram(SWITCHES[name], number, *some) for name, some in samples.items()])

    thread = threading.Thread(target=send)
    thread.start()
    try:
        yield
    finally:
        ends.set()
        thread.join()
