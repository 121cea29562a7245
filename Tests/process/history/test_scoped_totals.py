"""`aggMode=dedup` for a part of a fabric whose hosts have few samples each."""

import collections
import itertools
import random
import struct

import pytest
from weirtest import check
from weirtest.scenarios.sampled_paths import packet
from weirtest.switches import Network, frame, mac, replayed

LEAVES, SPINES, HOSTS = 8, 2, 200


def routed(first, spine, last, addresses):
    return frame(spine, last, 62, addresses)


def vxlan(first, spine, last, addresses):
    """With symmetric IRB, only the first leaf has routed the inner packet."""
    payload = struct.pack(">II", 1 << 27, 256) + frame(first, last, 63, addresses)
    return mac(last) + mac(spine) + packet(f"10.0.0.{first + 1}", f"10.0.0.{last + 1}", 50_000, 63, payload, 4789)


@pytest.mark.parametrize("at_uplink", [routed, vxlan])
@pytest.mark.parametrize("count", [600, 3000, 12_000])
@pytest.mark.parametrize("selected", [2, 4, 7])
def test_leaves_without_their_spines(directory, selected, count, at_uplink):
    """Their uplinks have both internal and incoming packets, from the same /16. Each sample is of another packet."""
    network, draw, first_hops = Network(), random.Random(1), collections.Counter()
    for number in range(count):
        first, last = draw.sample(range(LEAVES), 2)
        source, destination, spine = draw.randint(1, HOSTS), draw.randint(1, HOSTS), 300 + draw.randrange(SPINES)
        addresses, times = (f"10.1.{first}.{source}", f"10.1.{last}.{destination}"), [20 * number / count]
        if number % 2:
            network.receive(first, source, frame(1000 * source + first, first, 64, addresses), spine, times=times)
        else:
            network.receive(last, spine, at_uplink(first, spine, last, addresses), destination, times=times)
        first_hops["outgoing or internal"] += number % 2 and first < selected
        first_hops["incoming"] += not number % 2 and last < selected <= first
    agents = ";".join(map(network.agent, range(selected)))
    with replayed(network.write(directory / "leaves.pcap")) as server:
        [flow] = server.json(f"/history/flows/{agents}/json?value=frames&aggMode=dedup")["flows"]
    share = flow["total"] / network.sampling_rate / first_hops.total()
    check("the total", share == pytest.approx(1, abs=0.03), (share, first_hops))


def test_a_subnet_for_each_of_many_hosts(directory):
    """With a /64 per host, 10,000 subnets of the same /48 are at other leaves."""
    network, draw, attached, foreign, samples = Network(), random.Random(1), 400, 10_000, 16

    def receive(host, leaf, port, sender, hop_limit):
        addresses = b"".join(struct.pack(">IHHQ", 0x2001_0DB8, 0, one, 1) for one in (host, draw.randrange(attached)))
        header = struct.pack(">HIHBB", 0x86DD, 6 << 28, 960, 17, hop_limit) + addresses
        header += struct.pack(">4H", draw.randrange(32_768, 65_536), 5000, 960, 0)
        network.receive(leaf, port, mac(leaf) + mac(sender) + header, times=[draw.uniform(0, 20)])

    for host, _ in itertools.product(range(attached + foreign), range(samples)):
        if host < attached:
            receive(host, host % 2, 1 + host // 2, 1000 + host, 64)
        spine = 300 + draw.randrange(SPINES)
        receive(host, 1 - host % 2, spine, spine, 62)
    with replayed(network.write(directory / "leaves.pcap")) as server:
        agents = f"{network.agent(0)};{network.agent(1)}"
        [flow] = server.json(f"/history/flows/{agents}/json?value=frames&aggMode=dedup&exact=true")["flows"]
    share = flow["total"] / network.sampling_rate / samples / (attached + foreign)
    check("the total", share == pytest.approx(1, abs=0.01), share)
