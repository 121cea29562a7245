"""Floods inside a scrubber's tunnels, from the sampled headers to the API, the log and the stored state."""

import ipaddress
import random

from weirtest import *
from weirtest.floods import GRE, Border, frame

from .support import OPEN_SERVER, ongoing, report

RATE = 16384
SAMPLES_PER_SECOND = 12
ETHERNET_BYTES = 14
PROTECT = ["--protect", "10.1.0.0/16,2001:db8::/48"]
# The outer source and destination, and the GRE header before the key; None for IP-in-IP.
LEARNED = ("198.51.100.1", "192.0.2.2", b"\0\0")
WITH_KEY = ("3fff::1", "3fff::2", b"\x20\0")
IP_IN_IP = ("198.51.100.2", "192.0.2.2", None)
DECLARED = [
    {"source": "3fff::1", "destination": "3fff::2", "key": 7},
    {"source": "198.51.100.2", "destination": "192.0.2.0/24"},
]


def encapsulated(tunnel, kind, target, draw):
    source, destination, gre_flags = tunnel
    is_inner_ipv6 = ":" in target
    inner, size = frame(kind, "3fff:9::1" if is_inner_ipv6 else "198.18.0.1", target, draw)
    if gre_flags is None:
        protocol, shim = 41 if is_inner_ipv6 else 4, b""
    else:
        protocol, shim = GRE, gre_flags + inner[12:14] + (struct.pack(">I", 7) if any(gre_flags) else b"")
    length = len(shim) + size - 18
    addresses = ipaddress.ip_address(source).packed + ipaddress.ip_address(destination).packed
    if ":" in source:
        outer = b"\x86\xdd" + struct.pack(">IHBB", 6 << 28, length, protocol, 60) + addresses
    else:
        outer = b"\x08\x00" + struct.pack(">BBHHHBBH", 0x45, 0, 20 + length, 0, 0, 60, protocol, 0) + addresses
    return (inner[:12] + outer + shim + inner[ETHERNET_BYTES:])[:128], size + len(outer) - 2 + len(shim)


def write(path, seconds, flows):
    """A flow is a tunnel, the inner kind and target, and the second in which it starts."""
    draw, router, datagrams = random.Random(1), Border(0, rate=RATE), []
    for tick in range(seconds * SAMPLES_PER_SECOND):
        now = tick / SAMPLES_PER_SECOND
        samples = [router.encoded(*encapsulated(*flow, draw)) for *flow, start in flows if now >= start]
        datagrams.append((now, router.agent, datagram(router.agent, tick + 1, *samples, uptime=int(1000 * now) + 1)))
    return ["--replay", capture(path, datagrams), "--replay-pace", "fast", "--replay-end", "hold"]


def test_floods_inside_tunnels(directory):
    define = directory / "define.json"
    define.write_text(json.dumps({"protection": {"mode": "automatic", "tunnels": DECLARED}}))
    options = [*OPEN_SERVER, *PROTECT, "--define", define, "--data-dir", directory / "data"]
    flows = [
        (LEARNED, "tcp", "10.1.1.1", 0),
        (LEARNED, "ntp", "10.1.1.11", 65),
        (WITH_KEY, "syn", "10.1.2.2", 65),
        (WITH_KEY, "dns", "2001:db8::3", 65),
        (IP_IN_IP, "ssdp", "2001:db8::4", 65),
        (IP_IN_IP, "fragment", "10.1.5.5", 65),
        (("203.0.113.66", "10.1.9.9", b"\0\0"), "ntp", "10.1.6.6", 0),
    ]
    with serving(*options, *write(directory / "first.pcap", 72, flows)) as server:
        server.wait_line("replayed", 90)
        attacks = ongoing(server)
        equal(
            "the victims, and how each tunnel is known",
            {name: (attack["tunnel"]["state"], attack["needsApproval"]) for name, attack in attacks.items()},
            {
                "ntp_10.1.1.11": ("established", True),
                "syn_10.1.2.2": ("declared", False),
                "dns_2001-db8--3": ("declared", False),
                "ssdp_2001-db8--4": ("declared", False),
                "fragment_10.1.5.5": ("declared", False),
            },
        )
        flood = attacks["ntp_10.1.1.11"]
        check("the rate", abs(flood["now"]["packets"] / (RATE * SAMPLES_PER_SECOND) - 1) < 0.1, flood["now"])
        equal("bytes without the outer header", round(flood["now"]["bits"] / flood["now"]["packets"] / 8), 486)
        check("the API warns", all("routers match the outer header" in one["warning"] for one in attacks.values()))
        check("the log warns", any("routers match the outer header" in line for line in server.errors))
        equal("the settings are as written", server.json("/protection/json")["tunnels"], DECLARED)

    flows = [(LEARNED, "ntp", "10.1.1.12", 0)]
    with serving(*options, *write(directory / "second.pcap", 4, flows)) as server:
        server.wait_line("replayed", 90)
        check("after a restart, the victim is found at once", "ntp_10.1.1.12" in ongoing(server), ongoing(server))
        equal("all tunnels", [one["state"] for one in report(server)["tunnels"]], ["declared"] * 2 + ["established"])
