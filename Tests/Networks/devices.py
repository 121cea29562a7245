"""Devices, their ports and the endpoints of traffic."""

from __future__ import annotations

from dataclasses import dataclass, field

INGRESS = "ingress"
EGRESS = "egress"
BOTH = (INGRESS, EGRESS)
# Stands for a different internet address in every sample.
ANY_ADDRESS = 0


@dataclass(eq=False)
class Device:
    number: int
    role: str
    routes: bool = False
    per_port_macs: bool = False
    vtep_address: int | None = None
    nat_address: int | None = None
    mlag_peer: Device | None = None
    # Empty for a device without an agent.
    directions: tuple[str, ...] = ()
    sampling_rate: int = 0
    # Ports to other switches are faster, and sample so many times less often.
    uplink_factor: int = 1
    samples_only_edge_ports: bool = False
    samples_after_rewrite: bool = False
    describes_itself: bool = False
    ports: dict[tuple[Device, int], Port] = field(default_factory=dict, repr=False)

    @property
    def name(self) -> str:
        return f"{self.role}{self.number}"

    @property
    def agent(self) -> int:
        return 0x0AFF0000 + self.number

    def mac(self, index: int = 0) -> bytes:
        return (0x001C00000000 + (self.number << 12) + index).to_bytes(6)

    def port_to(self, neighbor: Device, cable: int = 0) -> Port:
        """Cables are connected when first used."""
        if (neighbor, cable) not in self.ports:
            index = len(self.ports) + 1
            mac = self.mac(index if self.per_port_macs else 0)
            self.ports[neighbor, cable] = Port(self, index, neighbor, mac)
        return self.ports[neighbor, cable]


@dataclass(eq=False)
class Port:
    device: Device
    index: int
    neighbor: Device
    mac: bytes

    @property
    def is_edge(self) -> bool:
        return self.neighbor.role in ("server", "vm", "hypervisor", "access", "provider")

    @property
    def sampling_rate(self) -> int:
        return self.device.sampling_rate * (1 if self.is_edge else self.device.uplink_factor)

    def samples(self, direction: str) -> bool:
        is_enabled = self.is_edge or not self.device.samples_only_edge_ports
        return is_enabled and direction in self.device.directions


# Redundant devices, of which a packet passes one.
Tier = tuple[Device, ...]


@dataclass(eq=False)
class Endpoint:
    # From the endpoint's own device up to the top of the fabric.
    tiers: list[Tier]
    subnet: int
    address: int
    ttl: int
    weight: float = 1
