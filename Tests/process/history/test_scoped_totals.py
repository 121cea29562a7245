"""`aggMode=dedup` for a part of a fabric whose hosts have few samples each."""

import collections
import random

import pytest
from weirtest import check
from weirtest.switches import Network, frame, replayed

LEAVES, SPINES, HOSTS = 8, 2, 200


@pytest.mark.parametrize("count", [600, 3000, 12_000])
@pytest.mark.parametrize("selected", [2, 4, 7])
def test_leaves_without_their_spines(directory, selected, count):
    """Their uplinks have both internal and incoming packets, from the same /16. Each sample is of another packet."""
    network, draw, first_hops = Network(), random.Random(1), collections.Counter()
    for number in range(count):
        first, last = draw.sample(range(LEAVES), 2)
        source, destination, spine = draw.randint(1, HOSTS), draw.randint(1, HOSTS), 300 + draw.randrange(SPINES)
        addresses, times = (f"10.1.{first}.{source}", f"10.1.{last}.{destination}"), [20 * number / count]
        if number % 2:
            network.receive(first, source, frame(1000 * source + first, first, 64, addresses), spine, times=times)
        else:
            network.receive(last, spine, frame(spine, last, 62, addresses), destination, times=times)
        first_hops["outgoing or internal"] += number % 2 and first < selected
        first_hops["incoming"] += not number % 2 and last < selected <= first
    agents = ";".join(map(network.agent, range(selected)))
    with replayed(network.write(directory / "leaves.pcap")) as server:
        [flow] = server.json(f"/history/flows/{agents}/json?value=frames&aggMode=dedup")["flows"]
    share = flow["total"] / network.sampling_rate / first_hops.total()
    check("the total", share == pytest.approx(1, abs=0.03), (share, first_hops))
