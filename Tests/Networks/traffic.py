"""Random flows, the ports that they pass, and the true packet counts."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from composition import EXTERNAL_SUBNET, Network
from devices import ANY_ADDRESS, EGRESS, INGRESS, Endpoint, Port
from forwarding import Hop, forward

SECONDS = 120
SAMPLES = 13_000
CONVERSATIONS = 90
# sFlow's interface number for the device itself.
INTERNAL = 0x3FFFFFFF


class SamplingPoint(NamedTuple):
    port: Port
    direction: str
    input: int
    output: int
    # The link whose headers the sample has.
    seen: Hop


@dataclass
class Flow:
    """One direction of a long connection, or of all short connections between two endpoints that share a path."""

    hops: list[Hop]
    points: list[SamplingPoint]
    seconds: range
    # None for short connections.
    client_port: int | None
    is_reply: bool
    size: int
    weight: float
    is_ipv6: bool
    packets_per_second: int = 0

    @property
    def packets(self) -> int:
        return self.packets_per_second * len(self.seconds)


def sampling_points(hops: list[Hop]) -> Iterator[SamplingPoint]:
    for previous, hop, following in zip([None, *hops], hops, [*hops[1:], None]):
        if hop.output.samples(EGRESS):
            seen = hop if hop.output.device.samples_after_rewrite else previous or hop
            arrival = previous.input.index if previous else INTERNAL
            yield SamplingPoint(hop.output, EGRESS, arrival, hop.output.index, seen)
        if hop.input.samples(INGRESS):
            departure = following.output.index if following else INTERNAL
            yield SamplingPoint(hop.input, INGRESS, hop.input.index, departure, hop)


def conversation(network: Network, client: Endpoint, server: Endpoint, is_short: bool) -> Iterator[Flow]:
    random = network.random
    seconds = range(SECONDS)
    if random.random() < 0.25:
        seconds = range(*sorted(random.sample(seconds, 2)))
    client_port = None if is_short else random.randrange(32768, 65536)
    paths = network.paths_of_short_flows if is_short else 1
    is_ipv6 = "dual-stack" in network.parts and server.subnet != EXTERNAL_SUBNET and random.random() < 0.5
    volume = random.lognormvariate(0, 1) / paths
    for source, destination in (client, server), (server, client):
        size = random.choice([66, 300, 1000, 1450]) + (20 if is_ipv6 else 0)
        weight = volume * random.uniform(0.2, 1)
        for _ in range(paths):
            hops = forward(network, source, destination)
            yield Flow(hops, list(sampling_points(hops)), seconds, client_port, source is server, size, weight, is_ipv6)


def make_flows(network: Network) -> list[Flow]:
    random = network.random
    internet_share = random.uniform(0.1, 0.8) if network.remotes else 0
    short_share = random.choice([0.1, 0.5, 0.9])
    # Every host has some traffic, and a few have most of it.
    weights = [host.weight for host in network.hosts]
    clients = network.hosts + random.choices(network.hosts, weights, k=max(0, CONVERSATIONS - len(weights)))
    flows: list[Flow] = []
    for client in clients:
        if random.random() < internet_share:
            server = random.choice(random.choice(network.remotes))
        else:
            server = network.choose_server(client)
        is_short = server.address == ANY_ADDRESS or random.random() < short_share
        flows += conversation(network, client, server, is_short)
    samples = sum(flow.weight * len(flow.seconds) / point.port.sampling_rate for flow in flows for point in flow.points)
    for flow in flows:
        flow.packets_per_second = max(1, round(flow.weight * SAMPLES / samples))
    return flows
