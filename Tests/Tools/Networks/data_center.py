"""A routed fabric with up to thousands of hosts and containers, most of which have only a few samples."""

from composition import Network
from devices import Endpoint, Tier

FIRST_CONTAINER_SUBNET = 200


class DataCenter(Network):
    fabrics = ("routed", "routed", "evpn", "host-overlay")
    rack_counts = (6, 16)
    paths_of_short_flows = 1

    def add_hosts(self, racks: list[list[Tier]]) -> None:
        self.includes("dual-stack", 0.5)
        container_share = self.random.choice([0, 0.5, 1])
        for number, rack in enumerate(racks):
            subnets = [1, 2, 3] if self.stretches_subnets else [1 + number]
            for _ in range(self.random.randint(20, 48)):
                if self.fabric == "host-overlay":
                    self.add_hypervisor(rack, subnets)
                elif self.includes("containers", container_share):
                    self.add_container_host(rack)
                else:
                    self.add_endpoints("server", 1, rack, subnets)

    def add_container_host(self, rack: list[Tier]) -> None:
        """It routes for its containers, which have a subnet of their own."""
        host = self.add_tier("hypervisor", routes=True)
        for container in self.add_tier("vm", self.random.randint(2, 8)):
            subnet = FIRST_CONTAINER_SUBNET + host[0].number
            self.hosts.append(Endpoint([(container,), host, *rack], subnet, 0x64400000 + container.number, 64))

    def choose_server(self, client: Endpoint) -> Endpoint:
        return next(host for host in self.random.sample(self.hosts, 2) if host is not client)

    def configure_agents(self) -> None:
        super().configure_agents()
        uplink_factor = 4 if self.includes("rates-by-speed", 0.5) else 1
        for device in self.devices:
            if device.role in ("leaf", "spine", "core"):
                device.uplink_factor = uplink_factor
