"""Random flows, the ports that they pass, and the true packet counts."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import NamedTuple

from composition import EXTERNAL_SUBNET, Network
from devices import ANY_ADDRESS, EGRESS, INGRESS, Endpoint, Port
from forwarding import Header, Hop, forward

SECONDS = 120
SAMPLES = 13_000
CONVERSATIONS = 90
# sFlow's interface number for the device itself.
INTERNAL = 0x3FFFFFFF
GUESTS_PER_SERVER = 4
# A server routes its guests' packets into the tunnel.
GUEST_TTL = 63
GUEST_TUNNEL_BYTES = {"vxlan": 50, "ipip": 20}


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
    # The packet in the servers' own tunnel, and the kind of that tunnel.
    guest: Header | None = None
    guest_tunnel: str | None = None

    @property
    def packets(self) -> int:
        return self.packets_per_second * len(self.seconds)


def sampling_points(hops: list[Hop]) -> Iterator[SamplingPoint]:
    for previous, hop, following in zip([None, *hops], hops, [*hops[1:], None]):
        if hop.output.samples(EGRESS):
            seen = hop if hop.output.device.samples_after_rewrite else previous or hop
            arrival = previous.input.input_index if previous else INTERNAL
            yield SamplingPoint(hop.output, EGRESS, arrival, hop.output.input_index, seen)
        if hop.input.samples(INGRESS):
            departure = following.output.output_index if following else INTERNAL
            yield SamplingPoint(hop.input, INGRESS, hop.input.input_index, departure, hop)


def guest_address(network: Network, server: Endpoint) -> int:
    return 0x0AF40000 + (server.tiers[0][0].number << 8) + network.random.randrange(GUESTS_PER_SERVER)


def conversation(network: Network, client: Endpoint, server: Endpoint, is_short: bool) -> Iterator[Flow]:
    random = network.random
    seconds = range(SECONDS)
    if random.random() < 0.25:
        seconds = range(*sorted(random.sample(seconds, 2)))
    client_port = None if is_short else random.randrange(32768, 65536)
    paths = network.paths_of_short_flows if is_short else 1
    is_ipv6 = "dual-stack" in network.parts and server.subnet != EXTERNAL_SUBNET and random.random() < 0.5
    volume = random.lognormvariate(0, 1) / paths
    tunnel = network.guest_tunnel if server.subnet != EXTERNAL_SUBNET else None
    guests = {end: guest_address(network, end) for end in (client, server) if tunnel}
    for source, destination in (client, server), (server, client):
        size = random.choice([66, 300, 1000, 1450]) + (20 if is_ipv6 else 0)
        weight = volume * random.uniform(0.2, 1)
        for _ in range(paths):
            sender = replace(source, ttl=GUEST_TTL) if tunnel and network.inherits_ttl else source
            hops = forward(network, sender, destination)
            points = list(sampling_points(hops))
            flow = Flow(hops, points, seconds, client_port, source is server, size, weight, is_ipv6)
            if tunnel:
                macs = destination.tiers[0][0].mac(1) + source.tiers[0][0].mac(1)
                flow.guest = Header(macs, guests[source], guests[destination], GUEST_TTL)
                flow.guest_tunnel = tunnel
                flow.size += GUEST_TUNNEL_BYTES[tunnel]
            yield flow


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
