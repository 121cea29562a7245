"""Samples and port counters with known totals, and the query that reads those totals from the history."""

import random
import struct

from weirtest import (
    CAPTURE_START,
    counters_sample,
    datagram,
    framed,
    generic_interface,
    opaque,
    port_name,
    send_udp,
    wait_equal,
)
from weirtest.traffic import packet_sample

START = CAPTURE_START * 1000


def totals(server, query, agents="ALL"):
    return {flow["key"]: flow["total"] for flow in server.json(f"/history/flows/{agents}/json?{query}")["flows"]}


def packet(sequence, source=1, **options):
    return packet_sample(sequence, struct.pack(">I", 0x0A000000 + source), b"\x0a\x63\x00\x01", **options)


def incompressible(size):
    """Returns a function like `packet` that adds a URL record (0:1005) of `size` random bytes, which the compact form
    retains."""
    noise = random.Random(1)

    def sample(sequence):
        body = packet(sequence)[8:]
        url = framed(1005, struct.pack(">I", 1) + opaque(noise.randbytes(size)) + opaque(""))
        return framed(1, body[:28] + struct.pack(">I", 2) + body[32:] + url)

    return sample


def steady(agent, seconds, per_second, sample=packet):
    """Datagrams with eight samples of 1,000,000 bytes each."""
    return [
        (
            n / per_second,
            agent,
            datagram(agent, n + 1, *(sample(8 * n + i + 1) for i in range(8)), uptime=n * 1000 // per_second),
        )
        for n in range(seconds * per_second)
    ]


def polls(seconds, ports, agent="10.0.0.1", noise=None):
    """Port p receives p MB/s and is polled every 20 s, at its own time. Port 1 has 100 MB/s from 600 to 620 s; port 2
    is down from 900 s on. With `noise`, the ports send at random rates, which do not compress."""
    times = sorted(
        (second + (port - 1) % 20, port, second // 20 + 1)
        for second in range(0, seconds + 1, 20)
        for port in range(1, ports + 1)
    )
    for number, (second, port, sequence) in enumerate(times, 1):
        octets = 10**6 * (port * second + (99 * 20 if port == 1 and second > 600 else 0))
        sent = 10**9 * sequence + noise.randrange(10**9) if noise else 0
        record = generic_interface(
            port, in_octets=octets, out_octets=sent, status=1 if port == 2 and second > 901 else 3
        )
        yield (
            second,
            agent,
            datagram(
                agent,
                number,
                counters_sample(sequence, 0, port, record, port_name(f"=swp{port}")),
                uptime=1000 * second + 1,
            ),
        )


def send(server, first, count):
    before = server.analyzer()["stages"]["shards"]["accepted"]
    send_udp(server.sflow, [datagram("10.0.0.1", n, packet(n)) for n in range(first, first + count)])
    wait_equal("the datagrams arrive", lambda: server.analyzer()["stages"]["shards"]["accepted"], before + count)
