"""Writes the benchmark's capture. The same arguments always give the same bytes.

A datagram has five or six flow samples with a header and a switch record, or seven with only a header, so that it is
shorter than 1,400 bytes. Address pairs follow Zipf's law, and each has up to four TCP or UDP flows.
"""

import argparse
import collections
import dataclasses
import ipaddress
import itertools
import json
import pathlib
import random
from collections.abc import Iterator
from typing import NamedTuple

import packets
from packets import TCP, UDP, Traffic, words

COLLECTOR = bytes([10, 0, 0, 1])
# Repeated values are more likely.
FLOWS_PER_PAIR = [1, 1, 2, 4]
SERVICE_PORTS = [80, 443, 443, 443, 53, 8080, 4420, 4791]
FRAME_BYTES = [64, 128, 576, 1200, 1518, 1518, 1518]
SAMPLING_RATES = [1000, 1000, 2000, 4000]
TCP_SHARE = 0.8
SAMPLES_MAX = 7
HOSTS_PER_VTEP = 48
MICROSECONDS_PER_DAY = 86_400_000_000


class Pair(NamedTuple):
    source: int
    destination: int
    is_ipv6: bool

    def address(self, host: int) -> bytes:
        return b"\xfd" + host.to_bytes(15) if self.is_ipv6 else words(0x0A800000 + host)


class Flow(NamedTuple):
    frame_bytes: int
    header_record: bytes
    switch_record: bytes


@dataclasses.dataclass
class Port:
    samples: int = 0
    polls: int = 0
    received: Traffic = dataclasses.field(default_factory=lambda: Traffic(0, 0))
    sent: Traffic = dataclasses.field(default_factory=lambda: Traffic(0, 0))


class Agent:
    def __init__(self, number: int, sampling_rate: int) -> None:
        self.address = bytes([10, 1 + number // 62500, number // 250 % 250, 1 + number % 250])
        self.sampling_rate = sampling_rate
        self.sequence = 0
        self.ports: dict[int, Port] = collections.defaultdict(Port)


def mac(kind: int, number: int) -> bytes:
    return bytes([2, kind]) + words(number)


def tunnel_headers(pair: Pair, ports: tuple[int, int], vlan: int, inner_bytes: int, kind: str) -> bytes:
    source = pair.source // HOSTS_PER_VTEP
    destination = pair.destination // HOSTS_PER_VTEP
    port, header = (packets.VXLAN_PORT, packets.vxlan) if kind == "vxlan" else (packets.GENEVE_PORT, packets.geneve)
    return (
        packets.ethernet(mac(3, source), mac(3, destination))
        + packets.ipv4(words(0x0AFF0000 + source, 0x0AFF0000 + destination), UDP, 16 + inner_bytes, ttl=62)
        + packets.udp((49152 + sum(ports) % 16384, port), 8 + inner_bytes)
        + header(10_000 + vlan)
    )


class Load:
    """The published figures depend on these bytes, and so on the order in which random numbers are drawn."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.random = random.Random(options.seed)
        self.flows: dict[Pair, list[Flow]] = {}
        while len(self.flows) < options.pairs:
            self.add_pair()
        self.pairs = list(self.flows)
        self.agents = [Agent(number, self.random.choice(SAMPLING_RATES)) for number in range(options.agents)]
        self.samples_by_rank = collections.Counter[int]()
        self.bytes_by_rank = collections.Counter[int]()
        self.counter_samples = 0
        self.payload_bytes = 0

    def add_pair(self) -> None:
        source = self.random.randrange(self.options.hosts)
        destination = self.random.randrange(self.options.hosts)
        pair = Pair(source, destination, self.random.random() < self.options.ipv6)
        if source != destination and pair not in self.flows:
            vlan = self.random.randrange(1, 4000)
            self.flows[pair] = [self.flow(pair, vlan) for _ in range(self.random.choice(FLOWS_PER_PAIR))]

    def flow(self, pair: Pair, vlan: int) -> Flow:
        protocol = TCP if self.random.random() < TCP_SHARE else UDP
        ports = (self.random.randrange(1024, 65536), self.random.choice(SERVICE_PORTS))
        if self.random.random() < 0.5:
            ports = (ports[1], ports[0])
        tag = vlan if self.random.random() < self.options.vlan_tagged else None
        link = packets.ethernet(mac(1, pair.source), mac(1, pair.destination), pair.is_ipv6, tag)
        overhead = len(link) + (40 if pair.is_ipv6 else 20) + packets.FCS_BYTES
        payload_bytes = max(self.random.choice(FRAME_BYTES) - overhead, 20 if protocol == TCP else 8)
        if protocol == TCP:
            transport = packets.tcp(ports, self.random.getrandbits(32), self.random.getrandbits(32))
        else:
            transport = packets.udp(ports, payload_bytes - 8)
        addresses = pair.address(pair.source) + pair.address(pair.destination)
        if pair.is_ipv6:
            network = packets.ipv6(addresses, protocol, payload_bytes, ttl=63)
        else:
            ip_id = self.random.getrandbits(16)
            network = packets.with_checksum(packets.ipv4(addresses, protocol, payload_bytes, ttl=63, ip_id=ip_id))
        frame_bytes = overhead + payload_bytes
        headers = link
        if self.options.tunnel == "mpls":
            headers = link[:-2] + packets.mpls(16_000 + pair.destination // HOSTS_PER_VTEP, 10_000 + vlan)
        elif self.options.tunnel:
            headers = tunnel_headers(pair, ports, vlan, frame_bytes - packets.FCS_BYTES, self.options.tunnel) + link
        frame = headers + network + transport + self.random.randbytes(packets.SAMPLED_BYTES)
        frame_bytes += len(headers) - len(link)
        return Flow(frame_bytes, packets.header_record(frame, frame_bytes), packets.switch_record(vlan, 0, vlan, 0))

    def flow_sample(self, agent: Agent, rank: int, has_switch_record: bool) -> bytes:
        flow = self.random.choice(self.flows[self.pairs[rank]])
        ingress = self.random.randint(1, self.options.ports)
        egress = self.random.randint(1, self.options.ports)
        port = agent.ports[ingress]
        port.samples += 1
        self.samples_by_rank[rank] += 1
        self.bytes_by_rank[rank] += flow.frame_bytes * agent.sampling_rate
        fields = [port.samples, ingress, agent.sampling_rate, port.samples * agent.sampling_rate, 0, ingress, egress]
        records = [flow.header_record, flow.switch_record] if has_switch_record else [flow.header_record]
        return packets.sample(packets.FLOW_SAMPLE, fields, records)

    def increased(self, traffic: Traffic, limit: Traffic) -> Traffic:
        octets = traffic.octets + self.random.randrange(limit.octets)
        return Traffic(octets, traffic.packets + self.random.randrange(limit.packets))

    def counter_sample(self, agent: Agent) -> bytes:
        index = self.random.randint(1, self.options.ports)
        port = agent.ports[index]
        port.polls += 1
        port.received = self.increased(port.received, Traffic(5_000_000, 6_000))
        port.sent = self.increased(port.sent, Traffic(4_000_000, 5_500))
        self.counter_samples += 1
        records = [packets.interface_record(index, 10**10, port.received, port.sent), packets.ethernet_record()]
        return packets.sample(packets.COUNTER_SAMPLE, [port.polls, index], records)

    def frames(self) -> Iterator[tuple[int, bytes]]:
        options = self.options
        weights = list(itertools.accumulate(1 / (rank + 1) ** options.zipf for rank in range(options.pairs)))
        link = packets.ethernet(mac(2, 2), mac(2, 1))
        ranks: list[int] = []
        for number in range(options.datagrams):
            if len(ranks) <= SAMPLES_MAX:
                ranks = self.random.choices(range(options.pairs), cum_weights=weights, k=4096)
            agent = self.random.choice(self.agents)
            agent.sequence += 1
            has_counters = options.counter_every and (number + 1) % options.counter_every == 0
            count = 5 if has_counters else self.random.randint(5, SAMPLES_MAX)
            samples = [self.flow_sample(agent, ranks.pop(), count < SAMPLES_MAX) for _ in range(count)]
            if has_counters:
                samples.append(self.counter_sample(agent))
            day = number * options.days // options.datagrams
            microseconds = day * MICROSECONDS_PER_DAY + number * 1_000_000 // options.rate
            payload = packets.datagram(agent.address, agent.sequence, 1_000_000 + microseconds // 1000, samples)
            self.payload_bytes += len(payload)
            network = packets.ipv4(agent.address + COLLECTOR, UDP, 8 + len(payload), ttl=64, ip_id=number, flags=0)
            yield microseconds, link + network + packets.udp((50000, packets.SFLOW_PORT), len(payload)) + payload

    def top_pairs(self, values: dict[int, int]) -> Iterator[dict[str, object]]:
        for rank in sorted(values, key=lambda rank: (-values[rank], rank))[:50]:
            pair = self.pairs[rank]
            yield {
                "src": str(ipaddress.ip_address(pair.address(pair.source))),
                "dst": str(ipaddress.ip_address(pair.address(pair.destination))),
                "value": values[rank],
            }

    def truth(self) -> dict[str, object]:
        return {
            "datagrams": self.options.datagrams,
            "flow_samples": self.samples_by_rank.total(),
            "counter_samples": self.counter_samples,
            "payload_bytes": self.payload_bytes,
            "distinct_pairs": len(self.samples_by_rank),
            "top_by_samples": list(self.top_pairs(self.samples_by_rank)),
            "top_by_bytes": list(self.top_pairs(self.bytes_by_rank)),
            "total_estimated_bytes": self.bytes_by_rank.total(),
        }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--out", type=pathlib.Path, required=True, help="the pcap file")
    parser.add_argument("--truth", type=pathlib.Path, help="a JSON file for the true counts and top address pairs")
    parser.add_argument("--datagrams", type=int, default=200_000, help="number of datagrams")
    parser.add_argument("--rate", type=int, default=10_000, help="datagrams per second")
    parser.add_argument("--days", type=int, default=1, help="send the datagrams in one burst on each of these days")
    parser.add_argument("--agents", type=int, default=1000, help="number of agents")
    parser.add_argument("--ports", type=int, default=48, help="ports per agent")
    parser.add_argument("--hosts", type=int, default=20_000, help="number of hosts")
    parser.add_argument("--pairs", type=int, default=100_000, help="number of address pairs")
    parser.add_argument("--zipf", type=float, default=1.0, help="exponent of the pairs' distribution")
    parser.add_argument("--ipv6", type=float, default=0.15, help="share of pairs with IPv6")
    parser.add_argument("--vlan-tagged", type=float, default=0.1, help="share of flows with a VLAN tag")
    for tunnel in "vxlan", "geneve", "mpls":
        description = "tunnel every packet; the truth has the inner addresses"
        parser.add_argument(f"--{tunnel}", dest="tunnel", action="store_const", const=tunnel, help=description)
    parser.add_argument("--counter-every", type=int, default=5, help="datagrams per counter sample; 0 for none")
    parser.add_argument("--seed", type=int, default=20240607, help="seed of the random numbers")
    options = parser.parse_args()
    if min(options.rate, options.agents, options.ports, options.hosts, options.pairs) < 1:
        parser.error("--rate, --agents, --ports, --hosts and --pairs must be positive")
    if options.pairs > options.hosts * (options.hosts - 1):
        parser.error("there are too few --hosts for this many --pairs")
    load = Load(options)
    packets.write_pcap(options.out, load.frames())
    if options.truth:
        options.truth.write_text(json.dumps(load.truth(), indent=1) + "\n")


if __name__ == "__main__":
    main()
