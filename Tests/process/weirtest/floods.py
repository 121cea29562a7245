"""Floods of each kind as a border router samples them, beside ordinary traffic: what comes out is known, since what
goes in is."""

import ipaddress
import random

from weirtest import *

UDP, TCP, ICMP, ICMP6, GRE = 17, 6, 1, 58, 47
SYN, RST, PSH, ACK = 0x02, 0x04, 0x08, 0x10
# By the names that Weir gives them: protocol, source port, TCP flags, bytes on the wire.
KINDS = {
    "dns": (UDP, 53, 0, 1400),
    "ntp": (UDP, 123, 0, 486),
    "cldap": (UDP, 389, 0, 1400),
    "memcached": (UDP, 11211, 0, 1400),
    "ssdp": (UDP, 1900, 0, 340),
    "udp": (UDP, None, 0, 800),
    "quic": (UDP, 443, 0, 1400),
    "syn": (TCP, None, SYN, 64),
    "synack": (TCP, 443, SYN | ACK, 64),
    "ack": (TCP, None, ACK, 64),
    "icmp": (ICMP, None, 0, 64),
    "fragment": (UDP, None, 0, 1400),
    "protocol-47": (GRE, None, 0, 1400),
    "tcp": (TCP, 443, PSH | ACK, 1500),
    "rst": (TCP, None, RST, 64),
    "pshack": (TCP, None, PSH | ACK, 300),
}


def frame(kind, source, target, draw, source_port=None):
    """The first bytes of a packet, from the Ethernet header on, and its length on the wire."""
    protocol, port, flags, size = KINDS[kind]
    is_ipv6 = ":" in target
    protocol = ICMP6 if is_ipv6 and protocol == ICMP else protocol
    source_port = source_port or port or draw.randrange(1024, 65536)
    data = {
        UDP: lambda: struct.pack(">HHHH", source_port, draw.randrange(1024, 65536), size - 38, 0),
        TCP: lambda: struct.pack(">HHIIBBHHH", source_port, 80, draw.getrandbits(32), 1, 0x50, flags, 65535, 0, 0),
        ICMP: lambda: bytes([8, 0, 0, 0, 0, 1, 0, 1]),
        ICMP6: lambda: bytes([128, 0, 0, 0, 0, 1, 0, 1]),
        GRE: lambda: bytes([0, 0, 8, 0]),
    }[protocol]()
    # A packet without data has the length of its headers, whatever Ethernet fills up.
    payload = len(data) if size == 64 else size - (58 if is_ipv6 else 38)
    link = bytes.fromhex("020000000001 020000000002") + (b"\x86\xdd" if is_ipv6 else b"\x08\x00")
    packed = [ipaddress.ip_address(one).packed for one in (source, target)]
    if is_ipv6:
        following = b""
        if kind == "fragment":
            following, protocol = struct.pack(">BBHI", protocol, 0, 185 << 3 | 1, 7), 44
        network = struct.pack(">IHBB", 6 << 28, payload + len(following), protocol, 60) + b"".join(packed) + following
    else:
        offset = 0x2000 | 185 if kind == "fragment" else 0
        network = struct.pack(
            ">BBHHHBBH", 0x45, 0, 20 + payload, draw.getrandbits(16), offset, 60, protocol, 0
        ) + b"".join(packed)
    return (link + network + (bytes(40) if kind == "fragment" else data + bytes(20)))[:128], size


class Flood:
    """Packets of one kind to one target, or to all addresses of a prefix."""

    def __init__(self, kind, target, packets, sources=None, source_port=None):
        self.kind, self.packets = kind, packets
        self.network = ipaddress.ip_network(target)
        self.sources, self.source_port = sources, source_port

    def sample(self, draw):
        target = self.network[draw.randrange(self.network.num_addresses)]
        if self.sources:
            source = draw.choice(self.sources)
        elif self.network.version == 6:
            source = str(ipaddress.ip_address(0x20010DB8_00FF0000 << 64 | draw.getrandbits(40)))
        else:
            source = f"198.{draw.randrange(18, 20)}.{draw.randrange(256)}.{draw.randrange(1, 255)}"
        return frame(self.kind, source, str(target), draw, self.source_port)


class Border(threading.Thread):
    """A router at the border that samples what comes in, and sends its samples as soon as there are some."""

    TICK = 0.01
    # What a busy machine has missed by then is not made up for: agents leave samples out, too.
    LATENESS_MAX = 0.1

    def __init__(self, port, flows=(), rate=1000, agent="10.88.0.1", seed=1):
        super().__init__(daemon=True)
        self.port, self.flows, self.rate, self.agent = port, list(flows), rate, agent
        self.draw = random.Random(seed)
        self.sequence = self.samples = 0
        self._end = threading.Event()

    def run(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            last = time.monotonic()
            while not self._end.wait(self.TICK):
                now = time.monotonic()
                waiting = [
                    sample
                    for flow in list(self.flows)
                    for sample in self.taken(flow, min(now - last, self.LATENESS_MAX))
                ]
                last = now
                # One without samples says that the router is there.
                for first in range(0, max(1, len(waiting)), 6):
                    self.sequence += 1
                    data = datagram(self.agent, self.sequence, *waiting[first : first + 6], uptime=int(1000 * now))
                    sender.sendto(data, ("127.0.0.1", self.port))

    def taken(self, flow, seconds):
        """Each packet has the same chance, so the time to the next sample is exponential."""
        elapsed = self.draw.expovariate(flow.packets / self.rate)
        while elapsed < seconds:
            yield self.encoded(*flow.sample(self.draw))
            elapsed += self.draw.expovariate(flow.packets / self.rate)

    def encoded(self, header, size):
        self.samples += 1
        record = framed(1, struct.pack(">IIII", 1, size, 4, len(header)) + header + bytes(-len(header) % 4))
        return framed(
            1,
            struct.pack(">IIIIIIII", self.samples, 1, self.rate, self.samples * self.rate % 2**32, 0, 1, 2, 1) + record,
        )

    def stop(self):
        self._end.set()
        self.join(30)


@contextlib.contextmanager
def border(port, *flows, **options):
    router = Border(port, flows, **options)
    router.start()
    try:
        yield router
    finally:
        router.stop()
