"""Services and the switches' tunnel endpoints, which Weir learns from the samples and stores as dated facts."""

import itertools
import struct

import pytest
from weirtest import check, equal, serving, wait_equal, wait_until
from weirtest.captures import replay
from weirtest.overlay_packets import ip, udp, vxlan
from weirtest.switches import Network, cables, mac, replayed

HOUR = 3600
# The windows of a replay grow with their age, so the evidence must be far from the start.
END = 20 * HOUR


def exchange(net, client, server, seconds):
    for ports in (client, server), (server, client):
        packet = ip("10.1.0.1", "10.2.0.1", 17, 64) + struct.pack(">4H", *ports, 700, 0)
        net.receive("leaf1", 1, mac(2) + mac(1) + packet, times=[seconds])


def samples(server, query):
    flows = server.json(f"/history/flows/ALL/json?value=frames&exact=true&n=100&{query}")["flows"]
    return {flow["key"]: flow["samples"] for flow in flows}


@pytest.mark.parametrize("port", [443, 8443, 50051, 27500], ids=["system", "registered", "high", "learned"])
def test_a_service_behind_any_client_ports(directory, port):
    net = Network()
    net.switches("leaf1")
    clients = range(1025, 65000, 3000)
    for client in clients:
        exchange(net, client, port, 1)
    with replayed(net.write(directory / "a.pcap")) as server:
        equal("both directions", samples(server, "keys=service"), {str(port): 2 * len(clients)})


def test_a_service_is_a_dated_fact(directory):
    """Port 45000 has one client all the time, and many for a moment two hours before the end."""
    net = Network()
    net.switches("leaf1")
    for seconds in range(30, END, 60):
        exchange(net, 33000, 45000, seconds)
    for client in range(34000, 34010):
        exchange(net, client, 45000, END - 2 * HOUR)
    storage = "--data-dir", directory / "data"

    def check_results(server, start):
        def services(begin, end):
            return samples(server, f"keys=service&from={start + 1000 * begin}&to={start + 1000 * end}")

        equal("the last minutes", services(END - 600, END), {"45000": 20})
        equal("the first minutes", services(0, 600), {"33000": 10, "45000": 10})
        parts = [services(begin, begin + 4 * HOUR) for begin in range(0, END, 4 * HOUR)]
        sums = {port: sum(part.get(port, 0) for part in parts) for port in ("33000", "45000")}
        equal("the parts add up", services(0, END), sums)
        equal("a repeated query", services(END - 600, END), {"45000": 20})
        return sums

    with serving(*replay(net.write(directory / "a.pcap"), *storage)) as server:
        server.wait_line("replayed ", 100)
        start = server.json("/history/json")["from"]
        learned = check_results(server, start)

        def runs():
            return server.json("/analyzer/json")["jobs"]["traffic-traits"]["runs"]

        # The first run after a replay notices that its time stands still.
        enough = runs() + 2
        wait_until("the facts are recorded", lambda: runs() >= enough, 60)
        equal("the same from the facts", check_results(server, start), learned)
        server.terminate()
    with serving(*storage, "--sflow-port", 0) as server:
        equal("and after a restart", check_results(server, start), learned)


@pytest.mark.parametrize("sender", ["leaf", "routed host"])
def test_tunnels_that_are_first_sampled_at_a_spine(directory, sender):
    """The leaves sample only their uplinks."""
    net, times = Network(), range(1, 60)
    net.switches("leaf1", "spine", "leaf2")
    ttl = 64 if sender == "leaf" else 63
    for near, far in (1, 2), (2, 1):
        packet, ends = udp(f"10.{near}.0.1", f"10.{far}.0.1"), (f"10.255.0.{near}", f"10.255.0.{far}")
        net.receive("spine", near, mac(30 + near) + mac(20 + near) + vxlan(packet, ttl, ends), times=times)
        net.receive(f"leaf{far}", 6, mac(20 + far) + mac(30 + far) + vxlan(packet, ttl - 1, ends), times=times)
    for seconds, leaf in itertools.product((20, 40, 60), ("leaf1", "leaf2")):
        for port in 1, 6:
            net.poll(seconds, leaf, port, received=1000 * seconds, sent=1000 * seconds)
    with replayed(net.write(directory / "a.pcap")) as server:
        wait_equal("both links", lambda: len(cables(server.json("/topology/discovered/json"))), 2)
        hosts = {"10.1.0.1", "10.2.0.1"} if sender == "leaf" else {"10.255.0.1", "10.255.0.2"}
        equal("the hosts", set(samples(server, "keys=hostsource&aggMode=dedup")), hosts)
        check("guests only in hosts' tunnels", bool(samples(server, "keys=guestsource")) == (sender != "leaf"))
