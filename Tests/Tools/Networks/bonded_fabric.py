"""A routed or EVPN fabric with bonded servers, tunnels of their own, and sampled headers of limited size."""

from composition import Network
from devices import INGRESS, Tier


class BondedFabric(Network):
    fabrics = ("routed", "evpn", "evpn")
    mlag_share = 0.8

    def add_hosts(self, racks: list[list[Tier]]) -> None:
        self.guest_tunnel = self.random.choice([None, "vxlan", "ipip"])
        if self.guest_tunnel:
            self.parts.add(f"guests-in-{self.guest_tunnel}")
        self.inherits_ttl = self.includes("inherited-ttl", 0.5)
        for number, rack in enumerate(racks):
            subnets = [1, 2, 3] if self.stretches_subnets else [1 + number]
            for _ in range(self.random.randint(2, 6)):
                self.add_endpoints("server", 1, rack, subnets)

    def configure_agents(self) -> None:
        super().configure_agents()
        header_bytes = 64 if self.includes("short-headers", 0.4) else 128
        polls_lags = self.includes("lag-counters", 0.8)
        names_lag_as_input = self.includes("lag-inputs", 0.3)
        names_lag_as_output = names_lag_as_input or self.includes("lag-outputs", 0.3)
        for device in self.devices:
            device.header_bytes = header_bytes
            device.has_lags = device.role == "leaf"
            device.polls_lags = polls_lags
            device.names_lag_as_input = names_lag_as_input
            device.names_lag_as_output = names_lag_as_output
            # Only links show that a tunnel whose inner header is cut off repeats earlier samples.
            if self.tidy and device.role in ("spine", "core") and not device.directions:
                device.directions = (INGRESS,)
                device.sampling_rate = max(other.sampling_rate for other in self.devices)
        if self.tidy:
            self.parts -= {"unmonitored-spine", "unmonitored-core"}
