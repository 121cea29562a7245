"""Bridges with traffic between their hosts, over trunks that are not known as links."""

from weirtest.switches import Network, frame

DURATION = 120
PATH = "source=10.1.0.1&destination=10.1.0.11&from=-100s"


def bridges(directory):
    """Hosts 1 to 4 are at those ports of `first`, and 11 to 14 at those of `last`. Ports 5 and 6 are trunks."""
    network = Network()
    for seconds in range(0, DURATION + 1, 20):
        network.switches("last", "first", "core", seconds=seconds)
    for port in range(1, 5):
        route = [("first", port, 5), ("core", 5, 6), ("last", 6, port)]
        back = [(switch, output, entry) for switch, entry, output in route]
        for hops, hosts in (route, (port, 10 + port)), (back, (10 + port, port)):
            packet = frame(*hosts, 64, [f"10.1.0.{host}" for host in hosts])
            for switch, entry, output in hops:
                network.receive(switch, entry, packet, output=output, times=range(DURATION))
    return network.write(directory / "bridges.pcap")
