"""Devices, their ports and the endpoints of traffic."""

from __future__ import annotations

from dataclasses import dataclass, field

INGRESS = "ingress"
EGRESS = "egress"
BOTH = (INGRESS, EGRESS)
# Stands for a different internet address in every sample.
ANY_ADDRESS = 0
FIRST_LAG_INDEX = 1_000_000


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
    header_bytes: int = 128
    # Whether its ports to servers and firewalls are LAG members, and whether the LAGs send counters too.
    has_lags: bool = False
    polls_lags: bool = False
    names_lag_as_input: bool = False
    names_lag_as_output: bool = False
    ports: dict[tuple[Device, int], Port] = field(default_factory=dict, repr=False)

    @property
    def name(self) -> str:
        return f"{self.role}{self.number}"

    @property
    def agent(self) -> int:
        return 0x0AFF0000 + self.number

    def mac(self, index: int = 0) -> bytes:
        return (0x001C00000000 + (self.number << 12) + index).to_bytes(6)

    @property
    def lacp_system(self) -> bytes:
        """The switches of an MLAG share one."""
        return min(self.mac(), (self.mlag_peer or self).mac())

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
    def lag(self) -> int | None:
        """The ifIndex of its LAG."""
        is_member = self.device.has_lags and self.neighbor.role in ("server", "firewall")
        return FIRST_LAG_INDEX + self.index if is_member else None

    @property
    def input_index(self) -> int:
        """The ifIndex by which samples name it as their input and their data source."""
        return self.lag if self.lag and self.device.names_lag_as_input else self.index

    @property
    def output_index(self) -> int:
        return self.lag if self.lag and self.device.names_lag_as_output else self.index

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
