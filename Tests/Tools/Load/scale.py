"""Measures how query time and memory grow with the fabric, and prints one line per size.

Each switch has 100 named ports, which are polled twice and have four flow samples each. Times are medians of three, in
milliseconds. `scrape_cpu` is the least CPU time of nine scrapes. The capture of 10,000 switches takes 1 GB.
"""

import argparse
import json
import os
import pathlib
import random
import re
import shutil
import statistics
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator

import packets
from packets import words

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "process"))
from weirtest import Server, serving
from weirtest.captures import replay

PORTS = 100
HOSTS_PER_SWITCH = 20
SAMPLES_PER_DATAGRAM = 10
SAMPLING_RATE = 1000
POLL_SECONDS = [0, 20]
SAMPLE_SECONDS = [21, 22, 23, 24]
COLLECTOR = bytes([192, 0, 2, 1])
ETHERNET = packets.ethernet(bytes(6), bytes(6))
DEFINITIONS = {"flows": {"pairs": {"keys": "ipsource,ipdestination", "value": "bytes", "t": 10}}}
QUERIES = {
    "max": "/metric/ALL/max:ifinutilization/json",
    "quartiles": "/metric/ALL/q1:ifinoctets,med:ifinoctets,q3:ifinoctets/json",
    "top_ports": "/table/ALL/ifname,sort:ifinutilization:-10/json",
    "top_flows": "/activeflows/ALL/pairs/json?maxFlows=100",
    "top_flows_sum": "/activeflows/ALL/pairs/json?maxFlows=100&aggMode=sum",
    "agents": "/agents/json",
    "scrape": "/prometheus/metrics/ALL/ifinutilization,ifoututilization,ifindiscards,ifoutdiscards,"
    "ifinerrors,ifouterrors,ifinoctets,ifoutoctets,ifinpkts/txt",
}


def counter_sample(sequence: int, port: int, octets: int) -> bytes:
    traffic = packets.Traffic(octets, octets // 1000)
    records = [packets.interface_record(port, 10**10, traffic, traffic), packets.name_record(f"swp{port:05}")]
    return packets.sample(packets.COUNTER_SAMPLE, [sequence, port], records)


def flow_sample(sequence: int, port: int, addresses: bytes) -> bytes:
    network = packets.ipv4(addresses, packets.TCP, payload_bytes=966, ttl=64, flags=0)
    frame = ETHERNET + network + packets.tcp((40000, 443), 0, 0, window=0) + bytes(10)
    fields = [sequence, port, SAMPLING_RATE, sequence * SAMPLING_RATE, 0, port, 1]
    return packets.sample(packets.FLOW_SAMPLE, fields, [packets.header_record(frame, frame_bytes=1004)])


def frames(switches: int) -> Iterator[tuple[int, bytes]]:
    generator = random.Random(1)
    sequences = [0] * switches

    def host() -> bytes:
        """Low addresses are much busier than high ones."""
        return words(0x0A800000 + int(switches * HOSTS_PER_SWITCH * generator.random() ** 4))

    def sample(second: int, port: int) -> bytes:
        if second in SAMPLE_SECONDS:
            return flow_sample(SAMPLE_SECONDS.index(second) + 1, port, host() + host())
        poll = POLL_SECONDS.index(second)
        return counter_sample(poll + 1, port, poll * generator.randrange(10**10))

    for second in POLL_SECONDS + SAMPLE_SECONDS:
        for switch in range(switches):
            agent = words(0x0A000001 + switch)
            for first in range(1, PORTS + 1, SAMPLES_PER_DATAGRAM):
                sequences[switch] += 1
                samples = [sample(second, port) for port in range(first, first + SAMPLES_PER_DATAGRAM)]
                payload = packets.datagram(agent, sequences[switch], 1001 + second * 1000, samples)
                network = packets.ipv4(agent + COLLECTOR, packets.UDP, 8 + len(payload), ttl=64, flags=0)
                transport = packets.udp((packets.SFLOW_PORT, packets.SFLOW_PORT), len(payload))
                yield second * 10**6 + switch * 10**6 // switches, ETHERNET + network + transport + payload


def milliseconds(server: Server, path: str, clock: Callable[[], float] = time.perf_counter) -> float:
    start = clock()
    with urllib.request.urlopen(f"http://127.0.0.1:{server.http}{path}", timeout=120) as response:
        while response.read(1 << 20):
            pass
    return 1000 * (clock() - start)


def measure(switches: int, capture: pathlib.Path, definitions: pathlib.Path) -> dict[str, float]:
    packets.write_pcap(capture, frames(switches))
    with serving("--http-hostname", "127.0.0.1", *replay(capture, "--define", definitions)) as server:
        if server.wait_line("replayed ", 600)["refused"] != "0":
            sys.exit("The server rejected some datagrams.")
        figures = {"ports": switches * PORTS, "rss_mb": server.resident_megabytes()}
        for name, path in QUERIES.items():
            figures[name] = statistics.median(milliseconds(server, path) for _ in range(3))
        figures["scrape_cpu"] = min(milliseconds(server, QUERIES["scrape"], server.processor_seconds) for _ in range(9))
        status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
        figures["peak_mb"] = int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) / 1024
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("executable")
    parser.add_argument("switches", type=int, nargs="+")
    parser.add_argument("--capture", type=pathlib.Path, help="retain the capture of the last size in this file")
    options = parser.parse_args()
    os.environ["WEIR"] = shutil.which(options.executable) or parser.error(f"{options.executable} is not executable")
    with tempfile.TemporaryDirectory() as work:
        definitions = pathlib.Path(work, "definitions.json")
        definitions.write_text(json.dumps(DEFINITIONS))
        for switches in options.switches:
            figures = measure(switches, options.capture or pathlib.Path(work, "fabric.pcap"), definitions)
            print(" ".join(f"{name}={value:.0f}" for name, value in figures.items()), flush=True)


if __name__ == "__main__":
    main()
