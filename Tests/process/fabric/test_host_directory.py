"""The directory of hosts: locations that outlast the samples, and flows by host."""

import json

from weirtest import check, equal, wait_equal
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.switches import Network, frame, replayed

BY_HOST = "/history/flows/ALL/json?keys=hostaddress:ipsource&value=frames&aggMode=sum&n=1"


def four_nics(directory):
    """Each NIC of the server sends half as much as another host, and with another initial TTL."""
    net = Network()
    net.switches("leaf")
    net.describe(0, "gpu1", {nic: nic for nic in range(1, 5)})
    for nic, ttl in enumerate((32, 64, 128, 255), 1):
        net.receive("leaf", nic, frame(nic, 99, ttl, (f"10.{nic}.0.1", "10.8.0.1")))
    net.receive("leaf", 5, frame(5, 99, 64, ("10.5.0.1", "10.8.0.1")), times=range(1, 21))
    return net.write(directory / "nics.pcap")


def largest(server):
    return [(flow["key"], flow["samples"]) for flow in server.json(BY_HOST)["flows"]]


def test_flows_by_host(directory):
    path = four_nics(directory)
    with replayed(path) as server:
        equal("the NICs are added up before the top N", largest(server), [("10.1.0.1", 40)])
        host = server.json("/fabric/names/json?address=10.1.0.1")["hosts"]["10.1.0.1"]
        equal("all initial TTLs count", (host["name"], len(host["sampledAddresses"])), ("gpu1", 4))
        verdict = server.json("/fabric/verdict/json?source=10.1.0.1,10.2.0.1")
        equal("a verdict takes several addresses", len(verdict["forward"]["hops"][0]["branches"]), 2)
        server.ask("/workload/pod/json", "PUT", body=json.dumps({"addresses": ["10.4.0.1"], "start": 0}))
        equal("another workload stays apart", largest(server), [("10.1.0.1", 30)])
    with clustered(workers=2) as cluster:
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        wait_equal("a cluster responds the same", lambda: largest(cluster.front), [("10.1.0.1", 40)])


def test_location_outlasts_the_samples(directory):
    net = Network()
    for seconds in range(0, 281, 20):
        net.switches("leaf", seconds=seconds)
    net.receive("leaf", 3, frame(1, 99, 64), times=[25])
    with replayed(net.write(directory / "quiet.pcap"), "--history-retention", 120) as server:
        wait_equal("the history has no sample", lambda: largest(server), [])
        [location] = server.json("/fabric/host/json?address=10.1.0.1")["locations"]
        check("one sample locates the host", location["attached"] and location["location"]["port"] == "swp3", location)


def test_a_host_that_only_receives_has_the_labels_of_its_port(directory):
    """Port 2 delivers to one silent address, and port 3 to a network."""
    net = Network()
    for seconds in (0, 20, 40):
        net.switches("leaf", seconds=seconds)
    for port in (2, 3):
        net.receive("leaf", port, frame(port, 99, 64, (f"10.{port}.0.1", "10.1.0.1")), 1)
    for port, host in [(2, 10), *((3, host) for host in range(10, 19))]:
        net.receive("leaf", 1, frame(1, 99, 64, ("10.1.0.1", f"10.{port}.0.{host}")), port, times=range(1, 40, 2))
    with replayed(net.write(directory / "silent.pcap")) as server:
        query = "/history/flows/ALL/json?keys=ipdestination&filter=label:ipdestination:kind=host&aggMode=sum"
        wait_equal("labeled", lambda: {flow["key"] for flow in server.json(query)["flows"]}, {"10.1.0.1", "10.2.0.10"})
