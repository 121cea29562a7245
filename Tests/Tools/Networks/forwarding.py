"""Forwards a packet through a network, and gives its headers on every link."""

from itertools import pairwise
from random import Random
from typing import NamedTuple

from composition import EXTERNAL_SUBNET, Network
from devices import Device, Endpoint, Port

TUNNEL_TTL = 64


class Header(NamedTuple):
    """Ethernet and IPv4."""

    macs: bytes
    source: int
    destination: int
    ttl: int


class Hop(NamedTuple):
    """A packet on one link."""

    output: Port
    input: Port
    inner: Header
    outer: Header | None = None


def find_path(source: Endpoint, destination: Endpoint, needs_router: bool, random: Random) -> list[Device]:
    """Goes up to the lowest common tier that can forward the packet, then down."""
    common = [tier for tier in source.tiers if tier in destination.tiers]
    turn = next(tier for tier in common if tier[0].routes or not needs_router)
    upward = source.tiers[: source.tiers.index(turn)]
    downward = destination.tiers[destination.tiers.index(turn) :: -1]
    path: list[Device] = []
    for tier in upward + downward:
        # An MLAG switch uses the peer link only to reach an orphan port.
        if not path or path[-1] not in tier:
            path.append(random.choice(tier))
    return path


def connect(path: list[Device]) -> list[tuple[Port, Port]]:
    links = []
    for position, (near, far) in enumerate(pairwise(path)):
        # A firewall returns traffic between VLANs on a second cable.
        is_return = near.role == "firewall" and path[position - 1].role == far.role
        cable = int(is_return)
        links.append((near.port_to(far, cable), far.port_to(near, cable)))
    return links


def find_tunnel(path: list[Device]) -> range:
    """The positions of the links on which the packet is encapsulated."""
    vteps = [position for position, device in enumerate(path) if device.vtep_address]
    for start, end in pairwise(vteps):
        if path[start].vtep_address != path[end].vtep_address:
            return range(start, end)
    return range(0)


def forward(network: Network, source: Endpoint, destination: Endpoint) -> list[Hop]:
    random = network.random
    is_routed = source.subnet != destination.subnet
    is_internal = EXTERNAL_SUBNET not in (source.subnet, destination.subnet)
    if network.gateway and is_routed and is_internal:
        path = find_path(source, network.gateway, False, random)
        path += find_path(network.gateway, destination, False, random)[1:]
    else:
        path = find_path(source, destination, is_routed and not network.gateway, random)
    links = connect(path)
    tunnel = find_tunnel(path)
    routers = [
        position for position, device in enumerate(path) if device.routes and device.mlag_peer is not path[position - 1]
    ]
    underlay = [position for position in routers if position in tunnel[1:]]
    overlay = [position for position in routers if is_routed and position not in underlay]
    nat = next((position for position in overlay if path[position].nat_address and not is_internal), None)

    hops = []
    for decrements, (start, end) in enumerate(pairwise([0, *overlay, len(links)])):
        macs = links[end - 1][1].mac + links[start][0].mac
        if range(start, end) == tunnel:
            # Symmetric IRB uses the router MACs of the VTEPs.
            macs = path[end].mac() + path[start].mac()
        header = Header(macs, source.address, destination.address, source.ttl - decrements)
        if nat is not None and (public := path[nat].nat_address):
            if destination.subnet == EXTERNAL_SUBNET and start >= nat:
                header = header._replace(source=public)
            elif source.subnet == EXTERNAL_SUBNET and start < nat:
                header = header._replace(destination=public)
        hops += [Hop(*link, header) for link in links[start:end]]
    if tunnel:
        encapsulate(hops, tunnel, underlay, hops[tunnel[0]].inner.ttl if network.inherits_ttl else TUNNEL_TTL)
    return hops


def encapsulate(hops: list[Hop], tunnel: range, routers: list[int], ttl: int) -> None:
    source = hops[tunnel[0]].output.device.vtep_address
    destination = hops[tunnel[-1]].input.device.vtep_address
    assert source and destination
    # The hypervisors of one rack share a subnet.
    if all(hops[position].output.device.role == "leaf" for position in routers):
        routers = []
    for decrements, (start, end) in enumerate(pairwise([tunnel.start, *routers, tunnel.stop])):
        outer = Header(hops[end - 1].input.mac + hops[start].output.mac, source, destination, ttl - decrements)
        hops[start:end] = [hop._replace(outer=outer) for hop in hops[start:end]]
