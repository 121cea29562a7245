"""Two tenants that use the same IP addresses in different VLANs."""

from weirtest.switches import Network, frame

SOURCE, DESTINATION, PRIVATE = "10.1.1.11", "10.1.1.21", "10.1.1.99"
TIMES = range(1, 60)


def two_tenants():
    """Blue has VLAN 10 at the ports 1, 2 and 5. Red has VLAN 30 at 3 and 4, and input errors."""
    network = Network()
    for seconds in 0, 20, 40, 60:
        network.describe(seconds, "leaf")
        for port in range(1, 7):
            packets = 1000 * seconds
            network.poll(seconds, "leaf", port, received=packets, sent=packets, errors=50 * seconds * (port == 3))
    for vlan, near, far in (10, 1, 2), (30, 3, 4):
        network.receive("leaf", near, frame(near, far, 64, (SOURCE, DESTINATION)), far, vlan, TIMES)
        network.receive("leaf", far, frame(far, near, 64, (DESTINATION, SOURCE)), near, vlan, TIMES)
    network.receive("leaf", 5, frame(5, 1, 64, (PRIVATE, SOURCE)), 1, 10, TIMES)
    network.receive("leaf", 6, frame(6, 9, 50, ("198.51.100.1", PRIVATE)), 5, times=TIMES)
    return network
