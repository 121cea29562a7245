"""Networks that the generator in Tests/Tools/Networks does not build. All flows are short, and there are no counters."""

import pathlib
import random
import struct

import pytest
from weirtest import check, equal, framed, opaque
from weirtest.defining import define
from weirtest.scenarios.sampled_paths import packet
from weirtest.switches import Network, mac, replayed

from history.support import near


class Site(Network):
    def __init__(self):
        super().__init__()
        self.random = random.Random(1)
        self.pick = self.random.randint
        self.packets = 0

    def public(self):
        return f"{self.pick(11, 99)}.{self.pick(0, 255)}.{self.pick(0, 255)}.1"

    def frame(self, source, destination, ttl, sender, receiver):
        return mac(receiver) + mac(sender) + packet(source, destination, self.pick(1024, 65000), ttl)

    def send(self, count, path, during=(101, 220)):
        """Each hop samples a packet of its own. A hop is a switch, its data source, input and output, and the frame."""
        self.packets += 1000 * count
        for hop in list(range(len(path()))) * count:
            self.sample_at(self.random.uniform(*during), *path()[hop])

    def sample_at(self, seconds, switch, source, input_port, output, frame):
        def sample():
            fields = struct.pack(">8I", self.number(switch, source), source, 1000, 0, 0, input_port, output, 1)
            return framed(1, fields + framed(1, struct.pack(">III", 1, 1018, 4) + opaque(frame)))

        self.add(seconds, switch, sample)

    def hosts(self, count, switch="a", ttl=64, first_mac=0):
        def path():
            host = self.pick(1, 8)
            frame = self.frame(f"10.1.0.{host}", "10.1.200.1", ttl, first_mac + host, first_mac + 100)
            return [(switch, host, host, 48, frame)]

        self.send(count, path)


def uplink_to_the_same_network(site):
    site.hosts(500)
    site.send(500, lambda: [("a", 48, 48, 1, site.frame(f"10.1.9.{site.pick(1, 250)}", "10.1.0.1", 62, 200, 100))])


def routed_pods(site):
    def path():
        node = site.pick(1, 8)
        return [("a", node, node, 48, site.frame(f"10.1.{node}.{site.pick(1, 110)}", "10.1.200.1", 63, node, 100))]

    site.hosts(100)
    site.send(700, path)


def sparse_bridges(site):
    def path():
        near_leaf, far_leaf = site.random.sample(range(1, 41), 2)
        host, peer = site.pick(1, 48), site.pick(1, 48)
        addresses = f"10.1.{near_leaf}.{host}", f"10.1.{far_leaf}.{peer}"
        frame = site.frame(*addresses, 64, 100 * near_leaf + host, 100 * far_leaf + peer)
        return [
            (f"leaf{near_leaf}", host, host, 49, frame),
            ("spine", near_leaf, near_leaf, far_leaf, frame),
            (f"leaf{far_leaf}", 49, 49, peer, frame),
        ]

    site.send(600, path)


def internet_exchange(site):
    def path():
        first, second = site.random.sample((1, 2), 2)
        member, peer = site.pick(1, 5), site.pick(1, 5)
        frame = site.frame(site.public(), site.public(), site.pick(50, 59), 10 * first + member, 10 * second + peer)
        return [(f"x{first}", member, member, 49, frame), (f"x{second}", 49, 49, peer, frame)]

    site.send(600, path)


def lag_in_both_directions(site):
    def path():
        member, frame = site.pick(1, 2), site.frame("10.1.0.1", "10.2.0.1", 64, 1, 100)
        return [("a", member, member, 48, frame), ("a", 48, 1000, 48, frame)]

    site.send(400, path)


def transparent_firewall(site):
    def path():
        frame = site.frame(site.public(), "10.1.0.1", 55, 200, 1)
        return [("a", 48, 48, 20, frame), ("a", 21, 21, 1, frame)]

    site.hosts(200)
    site.send(500, path)


def tenants_with_the_same_addresses(site):
    site.hosts(400)
    site.hosts(400, "b", ttl=63, first_mac=20)


def multicast_on_egress(site):
    frame = site.frame("10.1.0.1", "239.1.1.1", 64, 1, 77)
    site.send(150, lambda: [("a", output, 1, output, frame) for output in range(2, 7)])


def sampling_stops_within_an_epoch(site):
    def path():
        host = site.pick(1, 3)
        return [
            ("leaf", host, host, 49, site.frame(f"10.1.0.{host}", "10.2.0.1", 64, host, 101)),
            ("spine", 1, 1, 2, site.frame(f"10.1.0.{host}", "10.2.0.1", 63, 101, 102)),
        ]

    site.send(900, path, during=(101, 360))
    site.send(130, lambda: path()[1:], during=(361, 399))


def parallel_routers_with_random_ttls(site):
    def path():
        router = site.pick(1, 4)
        frame = site.frame(f"100.64.0.{site.pick(1, 20)}", "10.1.0.1", site.pick(20, 250), router, 100 + router)
        return [(f"edge{router}", 1, 1, 2, frame)]

    site.send(2000, path)


DECIDABLE = [
    parallel_routers_with_random_ttls,
    uplink_to_the_same_network,
    routed_pods,
    sparse_bridges,
    internet_exchange,
    lag_in_both_directions,
    transparent_firewall,
]
AMBIGUOUS = [tenants_with_the_same_addresses, multicast_on_egress, sampling_stops_within_an_epoch]


@pytest.mark.parametrize("build", DECIDABLE + AMBIGUOUS)
def test_total(directory, build):
    site = Site()
    build(site)
    with replayed(site.write(pathlib.Path(directory, "site.pcap"))) as server:
        (flow,) = server.json("/history/flows/ALL/json?value=frames&aggMode=dedup")["flows"]
    low, high = flow["range"]
    check("the range has the truth", low <= site.packets <= high, (flow["range"], site.packets))
    if build in DECIDABLE:
        near("the total", flow["total"], site.packets)


PUBLIC = "203.0.113.1"
# sFlow's interface number for the device itself.
INTERNAL = 0x3FFFFFFF


def translate(site, has_agent, downloads, during=(101, 220)):
    """The firewall has the ports 1 outside and 2 inside. Without an agent, the routers beside it sample on ingress."""

    def download(host):
        remote = site.public()
        outside, inside = site.frame(remote, PUBLIC, 52, 90, 91), site.frame(remote, f"10.1.0.{host}", 51, 92, host)
        if has_agent:
            return [("firewall", 1, 1, INTERNAL, outside), ("firewall", 2, INTERNAL, 2, inside)]
        return [("border", 1, 1, 2, site.frame(remote, PUBLIC, 53, 80, 81)), ("switch", 48, 48, host, inside)]

    def upload():
        remote, host = site.public(), site.pick(1, 2)
        inside, outside = site.frame(f"10.1.0.{host}", remote, 64, host, 92), site.frame(PUBLIC, remote, 63, 91, 90)
        if has_agent:
            return [("firewall", 2, 2, INTERNAL, inside), ("firewall", 1, INTERNAL, 1, outside)]
        return [("switch", host, host, 48, inside), ("border", 2, 2, 1, outside)]

    site.send(300, upload, during)
    for host, count in downloads.items():
        site.send(count, lambda host=host: download(host), during)


def receivers(site, directory):
    with replayed(site.write(directory / "site.pcap")) as server:
        flows = server.json("/history/flows/ALL/json?keys=hostdestination&value=frames&aggMode=dedup")["flows"]
    return {flow["key"]: flow["total"] for flow in flows}


@pytest.mark.parametrize("has_agent", [True, False])
def test_the_hosts_behind_a_nat_receive(directory, has_agent):
    site = Site()
    translate(site, has_agent, {1: 600, 2: 200})
    rows = receivers(site, directory)
    check("the public address is no receiver", PUBLIC not in rows, rows)
    near("the first host", rows.get("10.1.0.1", 0), 600_000)
    near("the second host", rows.get("10.1.0.2", 0), 200_000)


@pytest.mark.parametrize("has_agent", [True, False])
def test_live_flows_and_comparisons_have_the_hosts_behind_a_nat(directory, has_agent):
    site = Site()
    translate(site, has_agent, {1: 100, 2: 100}, during=(101, 160))
    translate(site, has_agent, {1: 600, 2: 400}, during=(160, 220))
    flows = {"receivers": {"keys": "hostdestination,hosttransport", "value": "frames", "t": 30}}
    with replayed(site.write(directory / "site.pcap"), *define(directory, flows=flows)) as server:
        live = server.json("/activeflows/ALL/receivers/json?aggMode=dedup&maxFlows=2")
        equal("live", [flow["key"].split(",")[0] for flow in live], ["10.1.0.1", "10.1.0.2"])
        for by_host in "false", "true":
            lists = server.json(f"/history/compare/ALL/json?value=frames&from=-59s&byHost={by_host}")["dimensions"]
            equal("what grew", [row["values"] for row in lists["destinations"]["grew"]], [["10.1.0.1"], ["10.1.0.2"]])
            equal("the ports on both sides", len(lists["inputPorts"]["grew"]), 2)


def test_a_flood_that_ends_at_a_nat_is_not_hidden(directory):
    site = Site()
    translate(site, True, {1: 300})
    site.send(900, lambda: [("firewall", 1, 1, INTERNAL, site.frame(site.public(), PUBLIC, 52, 90, 91))])
    check("the public address has the flood", receivers(site, directory).get(PUBLIC, 0) >= 900_000)


def test_an_interruption_leaves_other_times_certain(directory):
    site = Site()

    def path():
        host = site.pick(1, 3)
        return [
            ("leaf", host, host, 49, site.frame(f"10.1.0.{host}", "10.2.0.1", 64, host, 101)),
            ("spine", 1, 1, 2, site.frame(f"10.1.0.{host}", "10.2.0.1", 63, 101, 102)),
        ]

    for start in range(100, 400, 50):
        site.send(200, (lambda: path()[1:]) if 200 <= start < 350 else path, during=(start, start + 50))
    with replayed(site.write(pathlib.Path(directory, "site.pcap"))) as server:
        query = "/history/flows/ALL/json?value=frames&aggMode=dedup&from=1700000{}000&to=1700000{}000"
        before, during = server.json(query.format(100, 150)), server.json(query.format(250, 300))
    near("the upper bound before it", before["range"][1], 200_000)
    near("the spine counts meanwhile", during["flows"][0]["total"], 200_000)
    check("within a useful range", during["range"][1] < 500_000, during["range"])
