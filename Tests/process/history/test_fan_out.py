"""`aggMode=dedup` for hosts with short flows to many peers, so that few peers are sampled at two hops."""

import itertools
import random

import pytest
from weirtest import check
from weirtest.scenarios.sampled_paths import packet
from weirtest.switches import Network, mac, replayed


@pytest.mark.parametrize(("leaves", "hosts", "samples"), [(4, 200, 24), (8, 48, 24)])
def test_only_the_first_hop_counts(directory, leaves, hosts, samples):
    network, draw = Network(), random.Random(1)
    for first, source, _, hop in itertools.product(range(leaves), range(1, hosts + 1), range(samples), range(3)):
        last = (first + draw.randrange(1, leaves)) % leaves
        destination, spine = draw.randint(1, hosts), 300 + draw.randrange(2)
        sender, switch = [1000 * source + first, first, spine, last][hop : hop + 2]
        port, output = [(source, spine), (1 + first, 1 + last), (spine, destination)][hop]
        addresses = f"10.1.{first}.{source}", f"10.1.{last}.{destination}"
        header = mac(switch) + mac(sender) + packet(*addresses, draw.randrange(32_768, 65_536), 64 - hop)
        network.receive(switch, port, header, output, times=[draw.uniform(0, 20)])
    with replayed(network.write(directory / "fabric.pcap")) as server:
        [flow] = server.json("/history/flows/ALL/json?value=frames&aggMode=dedup")["flows"]
    truth = network.sampling_rate * leaves * hosts * samples
    check("the total", flow["total"] == pytest.approx(truth, rel=0.01), flow["total"] / truth)
    check("its range", flow["range"] == pytest.approx([truth, truth], rel=0.03), flow["range"])
