"""Writes the capture (SEED.pcap) and the true packet counts (SEED.json) of random networks."""

import argparse
import json
from collections import Counter, defaultdict
from ipaddress import IPv4Address
from itertools import accumulate
from operator import itemgetter
from pathlib import Path
from random import Random
from struct import pack
from typing import TypedDict

import sflow_encoding as sflow
from bonded_fabric import BondedFabric
from composition import Network, internet_address
from data_center import DataCenter
from devices import BOTH, EGRESS, INGRESS, Device, Port
from traffic import SECONDS, Flow, SamplingPoint, make_flows

# Lower seeds give small sites.
FIRST_DATA_CENTER_SEED = 1_000_000
FIRST_BONDED_SEED = 2_000_000
POLLING_SECONDS = 20
SAMPLES_PER_DATAGRAM = 8
Sample = tuple[float, Flow, SamplingPoint]


class Truth(TypedDict):
    # Packets that pass at least one sampling point.
    packets: int
    # The estimates from the samples of each packet's first sampling point, and from all samples.
    firstSampled: int
    allSampled: int
    tidy: bool
    parts: list[str]
    devices: dict[str, str]
    ports: list[dict[str, object]]


class Meter:
    """A counter that flows increase at constant rates."""

    def __init__(self) -> None:
        self.rate_changes = [0] * (SECONDS + 1)

    def add(self, seconds: range, rate: int) -> None:
        self.rate_changes[seconds.start] += rate
        self.rate_changes[seconds.stop] -= rate

    def readings(self) -> list[int]:
        """The value at the start of each second."""
        return list(accumulate(accumulate(self.rate_changes), initial=0))


class Capture:
    def __init__(self, network: Network, flows: list[Flow]) -> None:
        self.random = network.random
        self.queues: list[dict[Device, list[bytes]]] = [defaultdict(list) for _ in range(SECONDS)]
        self.packets: dict[tuple[Port, str], Meter] = defaultdict(Meter)
        self.octets: dict[tuple[Port, str], Meter] = defaultdict(Meter)
        self.pools: dict[Port, Meter] = defaultdict(Meter)
        self.samples: dict[Port, list[Sample]] = defaultdict(list)
        for flow in flows:
            self.count(flow)
            self.sample(flow)
        for port in self.samples:
            self.queue_samples(port)
        for device in network.devices:
            if device.directions:
                self.queue_counters(device)

    def count(self, flow: Flow) -> None:
        for hop in flow.hops:
            for port, direction in (hop.output, EGRESS), (hop.input, INGRESS):
                if port.device.directions:
                    octets_per_second = flow.packets_per_second * sflow.frame_length(flow, hop)
                    self.packets[port, direction].add(flow.seconds, flow.packets_per_second)
                    self.octets[port, direction].add(flow.seconds, octets_per_second)

    def sample(self, flow: Flow) -> None:
        """Every sampling point is an independent Poisson process."""
        for point in flow.points:
            self.pools[point.port].add(flow.seconds, flow.packets_per_second)
            rate = flow.packets_per_second / point.port.sampling_rate
            time = float(flow.seconds.start)
            while (time := time + self.random.expovariate(rate)) < flow.seconds.stop:
                self.samples[point.port].append((time, flow, point))

    def queue_samples(self, port: Port) -> None:
        pools = self.pools[port].readings()
        for sequence, (time, flow, point) in enumerate(sorted(self.samples[port], key=itemgetter(0)), 1):
            second = int(time)
            pool = pools[second] + int((pools[second + 1] - pools[second]) * (time - second))
            sample = pack(">8I", sequence, port.input_index, port.sampling_rate, pool, 0, point.input, point.output, 1)
            remote, tcp_sequence = internet_address(self.random), self.random.getrandbits(32)
            sample += sflow.header_record(flow, point.seen, remote, tcp_sequence, port.device.header_bytes)
            self.queues[second][port.device].append(sflow.record(1, sample))

    def polls(self) -> list[tuple[int, int]]:
        """Sequence numbers and seconds, with a random phase."""
        return list(enumerate(range(self.random.randrange(POLLING_SECONDS), SECONDS, POLLING_SECONDS), 1))

    def queue_counters(self, device: Device) -> None:
        for port in device.ports.values():
            received, sent = (
                list(zip(self.octets[port, direction].readings(), self.packets[port, direction].readings()))
                for direction in BOTH
            )
            for sequence, second in self.polls():
                for index in [port.index, port.lag] if port.lag and device.polls_lags else [port.index]:
                    counters = sflow.port_counters(port, index, sequence, received[second + 1], sent[second + 1])
                    self.queues[second][device].append(counters)
        if device.describes_itself:
            for sequence, second in self.polls():
                self.queues[second][device].append(sflow.host_counters(device, sequence))

    def pcap(self) -> bytes:
        chunks = [sflow.PCAP_HEADER]
        sequences: Counter[Device] = Counter()
        for second, queues in enumerate(self.queues):
            for device, samples in queues.items():
                for start in range(0, len(samples), SAMPLES_PER_DATAGRAM):
                    sequences[device] += 1
                    batch = samples[start : start + SAMPLES_PER_DATAGRAM]
                    chunks.append(sflow.captured_datagram(device, sequences[device], second, batch))
        return b"".join(chunks)


def describe_ports(flows: list[Flow]) -> list[dict[str, object]]:
    counts: dict[tuple[Port, str], dict[str, int]] = defaultdict(lambda: {"first": 0, "repeated": 0})
    for flow in flows:
        for position, point in enumerate(flow.points):
            counts[point.port, point.direction]["repeated" if position else "first"] += flow.packets
    return [
        {
            "agent": str(IPv4Address(port.device.agent)),
            "port": port.index,
            "direction": direction,
            "leadsTo": port.neighbor.name,
            "samplingRate": port.sampling_rate,
            "afterRewrite": direction == EGRESS and port.device.samples_after_rewrite,
            **counts[port, direction],
        }
        for port, direction in sorted(counts, key=lambda key: (key[0].device.number, key[0].index, key[1]))
    ]


def generate(seed: int) -> tuple[bytes, Truth]:
    kind = BondedFabric if seed >= FIRST_BONDED_SEED else DataCenter if seed >= FIRST_DATA_CENTER_SEED else Network
    network = kind(Random(seed))
    flows = make_flows(network)
    capture = Capture(network, flows)
    samples = [sample for samples in capture.samples.values() for sample in samples]
    return capture.pcap(), Truth(
        packets=sum(flow.packets for flow in flows if flow.points),
        firstSampled=sum(point.port.sampling_rate for _, flow, point in samples if point is flow.points[0]),
        allSampled=sum(point.port.sampling_rate for _, _, point in samples),
        tidy=network.tidy,
        parts=sorted(network.parts),
        devices={str(IPv4Address(device.agent)): device.name for device in network.devices if device.directions},
        ports=describe_ports(flows),
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("first", type=int, help="first seed")
    parser.add_argument("count", type=int, help="number of seeds")
    parser.add_argument("directory", type=Path)
    arguments = parser.parse_args()
    arguments.directory.mkdir(parents=True, exist_ok=True)
    for seed in range(arguments.first, arguments.first + arguments.count):
        pcap, truth = generate(seed)
        (arguments.directory / f"{seed}.pcap").write_bytes(pcap)
        (arguments.directory / f"{seed}.json").write_text(json.dumps(truth, indent=1) + "\n")


if __name__ == "__main__":
    main()
