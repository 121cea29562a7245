"""Two linked switches, of which only one reports names, and the names that an operator assigns to them."""

from weirtest import counters_sample, host_description, port_name
from weirtest.switches import Network, interface

# `bare` sends no names at all.
BARE, LEAF = "10.9.0.1", "10.9.0.2"
NAMES = {
    BARE: {"name": "edge", "ports": {"1": "transit", "2": "downlink"}},
    LEAF: {"name": "rack7", "ports": {"swp1": "storage", "swp2": "uplink"}},
}
SECONDS = 200


def two_switches(directory, errors=False, renumbered=False):
    """The ports 2 are linked. If `renumbered`, the leaf restarts halfway with ifIndexes that are higher by 10."""
    net = Network()
    net.agents = {"bare": BARE, "leaf": LEAF}

    def poll(seconds, switch, ifindex, packets, *records):
        error_count = 1000 * max(0, seconds - 60) if errors and ifindex == 1 else 0
        counters = interface(ifindex, received=packets, sent=packets, errors=error_count)
        net.add(seconds, switch, lambda: counters_sample(net.number(switch, ifindex), 0, ifindex, counters, *records))

    def last_sample_before_restart():
        net.sequences["leaf", "datagram"] = 0
        return counters_sample(net.number("leaf"), 2, 1, host_description("leaf"))

    restart = SECONDS // 2 - 5
    if renumbered:
        net.boots["leaf"] = [restart]
        net.add(restart - 1, "leaf", last_sample_before_restart)
    for seconds in range(0, SECONDS + 1, 10):
        for port in 1, 2:
            poll(seconds, "bare", port, 10_000 * seconds)
        net.describe(seconds, "leaf")
        offset, start = (10, restart) if renumbered and seconds > restart else (0, 0)
        for port in 1, 2:
            poll(seconds, "leaf", port + offset, 10_000 * (seconds - start), port_name(f"swp{port}"))
    net.cable(("bare", 2), ("leaf", 2), (1, 2), times=range(1, restart if renumbered else SECONDS, 5))
    return net.write(directory / "switches.pcap")
