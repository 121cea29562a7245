"""The key function dns: it queries the servers in the property dns.servers, and keys have the name as soon as it is known. The
test's server knows one address, has no name for another, and does not answer about any others."""

import socket
import struct
import threading

from weirtest import *
from weirtest.dns import NAMES, UNNAMED, serve_names


def packet_sample(sequence, source):
    """A flow sample (0:1) of a UDP packet that arrived on port 3 (sFlow version 5, section 5)."""
    header = bytes.fromhex("020000000001 020000000002 0800")
    header += struct.pack(">BBHHHBBH4s4s", 0x45, 0, 100, 0, 0, 64, 17, 0, source, b"\x0a\x00\x00\x63")
    header += struct.pack(">HHHH", 5000, 6000, 80, 0)
    record = framed(1, struct.pack(">IIII", 1, 118, 4, len(header)) + header + bytes(-len(header) % 4))
    return framed(1, struct.pack(">IIIIIIII", sequence, 3, 100, sequence * 100, 0, 3, 4, 1) + record)


def test_names():
    server, asked = socket.socket(socket.AF_INET, socket.SOCK_DGRAM), []
    server.bind(("127.0.0.1", 0))
    thread = threading.Thread(target=serve_names, args=(server, asked))
    thread.start()
    port = server.getsockname()[1]
    silent = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    silent.bind(("127.0.0.1", 0))
    with silent, serving("--sflow-port", "0", f"-Ddns.servers=127.0.0.1:{silent.getsockname()[1]},127.0.0.1:{port}") as weir:
        definition = b'{"keys":"dns:ipsource","value":"frames","t":60}'
        equal("a definition with dns: is accepted", weir.ask("/flow/names/json", "PUT", body=definition).status, 204)
        sequence = 0

        def found():
            nonlocal sequence
            sequence += 4
            samples = [packet_sample(sequence + last, bytes([10, 0, 0, last])) for last in (1, 2, 3, 4)]
            send_udp(weir.sflow, [datagram("192.0.2.9", sequence // 4, *samples)])
            return [flow["key"] for flow in weir.json("/activeflows/ALL/names/json")]

        wait_until("the second server supplies the name, with its last dot", lambda: found() == ["web-1.example."])
        wait_until("each lookup has failed over to it", lambda: {*NAMES, UNNAMED} <= set(asked))
        for _ in range(5):
            found()
        equal("addresses without a name do not count", found(), ["web-1.example."])
        equal("who is known is not asked for again", [asked.count(name) for name in [*NAMES, UNNAMED]], [1, 1, 1])
        weir.check_books("after the names")
    server.sendto(b"", server.getsockname())
    thread.join()
