"""Composes a random network from parts."""

from random import Random

from devices import ANY_ADDRESS, BOTH, EGRESS, INGRESS, Device, Endpoint, Tier

INITIAL_TTLS = (64, 64, 64, 64, 128, 128, 255)
EXTERNAL_SUBNET = -1
NAT_ADDRESS = 0xC6336401
MONITORED_SHARE = {"leaf": 0.85, "spine": 0.75, "core": 0.75, "border": 0.85, "access": 0.5, "firewall": 0.2}


def internet_address(random: Random) -> int:
    return 0x20000000 + random.getrandbits(30)


class Network:
    fabrics: tuple[str, ...] = ("collapsed", "bridged", "routed", "routed", "evpn", "host-overlay")
    rack_counts = (2, 4)
    paths_of_short_flows = 4
    mlag_share = 0.4
    # The tunnel in which servers exchange their guests' packets: "vxlan" or "ipip".
    guest_tunnel: str | None = None
    # Whether a tunnel's outer header starts with the TTL of the inner one.
    inherits_ttl = False

    def __init__(self, random: Random) -> None:
        self.random = random
        self.tidy = random.random() < 0.5
        self.fabric = random.choice(self.fabrics)
        self.parts = {self.fabric}
        self.devices: list[Device] = []
        self.hosts: list[Endpoint] = []
        # Each internet host, as it appears through each of its providers.
        self.remotes: list[list[Endpoint]] = []
        # A firewall that routes between the VLANs in place of the switches.
        self.gateway: Endpoint | None = None
        self.stretches_subnets = self.fabric in ("collapsed", "bridged", "evpn")
        racks = self.add_fabric()
        self.add_hosts(racks)
        if self.includes("border", 0.75):
            self.add_border(racks[0])
        self.configure_agents()

    def includes(self, part: str, probability: float) -> bool:
        is_included = self.random.random() < probability
        if is_included:
            self.parts.add(part)
        return is_included

    def choose_server(self, client: Endpoint) -> Endpoint:
        others = [host for host in self.hosts if host is not client]
        return self.random.choices(others, [host.weight for host in others])[0]

    def add_tier(self, role: str, count: int = 1, routes: bool = False) -> Tier:
        per_port_macs = role in ("firewall", "border", "provider")
        tier = tuple(Device(len(self.devices) + 1 + offset, role, routes, per_port_macs) for offset in range(count))
        self.devices += tier
        return tier

    def add_switches(self, role: str, routes: bool, mlag: bool) -> Tier:
        tier = self.add_tier(role, 2 if mlag else 1, routes)
        if mlag:
            tier[0].mlag_peer, tier[1].mlag_peer = tier[1], tier[0]
        return tier

    def add_fabric(self) -> list[list[Tier]]:
        """Returns the tiers from each rack upward."""
        mlag = self.includes("mlag", self.mlag_share)
        if self.fabric == "collapsed":
            return [[self.add_switches("leaf", True, mlag)]]
        is_routed = self.fabric != "bridged"
        if not is_routed:
            pods = [[self.add_switches("spine", True, mlag)]]
        elif self.includes("three-tiers", 0.2):
            core = self.add_tier("core", 2, routes=True)
            pods = [[self.add_tier("spine", 2, routes=True), core] for _ in range(2)]
        else:
            pods = [[self.add_tier("spine", self.random.randint(1, 3), routes=True)]]
        racks = []
        for number in range(self.random.randint(*self.rack_counts)):
            leaves = self.add_switches("leaf", is_routed, mlag)
            if self.fabric == "evpn":
                for leaf in leaves:
                    leaf.vtep_address = 0x0AFE0001 + number
            racks.append([leaves, *pods[number % len(pods)]])
        if is_routed and self.includes("per-port-macs", 0.5):
            for device in self.devices:
                device.per_port_macs = True
        return racks

    def add_hosts(self, racks: list[list[Tier]]) -> None:
        virtual_share = 0.8 if self.fabric == "host-overlay" else self.random.choice([0, 0, 0.4])
        access_share = self.random.choice([0, 0, 0.3])
        for number, rack in enumerate(racks):
            subnets = [1, 2, 3] if self.stretches_subnets else [1 + number]
            for _ in range(self.random.randint(3, 3 + 12 // len(racks))):
                tiers = rack
                if len(rack[0]) == 2 and self.includes("orphan-ports", 0.1):
                    tiers = [(self.random.choice(rack[0]),), *rack]
                if self.includes("hypervisors", virtual_share):
                    self.add_hypervisor(tiers, subnets)
                elif self.includes("access-switches", access_share):
                    self.add_endpoints("server", 3, [self.add_tier("access"), *tiers], subnets)
                else:
                    self.add_endpoints("server", 1, tiers, subnets)

    def add_hypervisor(self, tiers: list[Tier], subnets: list[int]) -> None:
        (hypervisor,) = self.add_tier("hypervisor")
        if self.fabric == "host-overlay":
            hypervisor.routes = True
            hypervisor.vtep_address = 0x0A000000 + (subnets[0] << 16) + hypervisor.number
            subnets = [101, 102]
        self.add_endpoints("vm", self.random.randint(1, 4), [(hypervisor,), *tiers], subnets)

    def add_endpoints(self, role: str, count: int, tiers: list[Tier], subnets: list[int]) -> None:
        for device in self.add_tier(role, count):
            subnet = self.random.choice(subnets)
            address = 0x0A000000 + (subnet << 16) + device.number
            ttl = self.random.choice(INITIAL_TTLS)
            self.hosts.append(Endpoint([(device,), *tiers], subnet, address, ttl, self.random.lognormvariate(0, 1.5)))

    def add_firewall(self, rack: list[Tier]) -> list[Tier]:
        """Returns the tiers from the firewall's outside interface upward."""
        if self.includes("transparent-firewall", 0.25):
            return [self.add_tier("firewall"), *rack]
        self.parts.add("routing-firewall")
        firewall = self.add_tier("firewall", routes=True)
        if not self.tidy and self.includes("nat", 0.6):
            firewall[0].nat_address = NAT_ADDRESS
        tiers = [firewall, *rack]
        if self.fabric in ("collapsed", "bridged") and self.includes("inter-vlan-firewall", 0.5):
            self.gateway = Endpoint(tiers, EXTERNAL_SUBNET, address=0, ttl=0)
            for switch in rack[-1]:
                switch.routes = False
        return tiers

    def add_border(self, rack: list[Tier]) -> None:
        random = self.random
        inside = self.add_firewall(rack) if self.includes("firewall", 0.6) else rack
        internet = self.add_tier("internet")
        upstreams = [
            [internet, (provider,), (border,), *inside]
            for border in self.add_tier("border", random.randint(1, 2), routes=True)
            for provider in self.add_tier("provider", random.randint(1, 2), routes=True)
        ]
        once_seen_share = random.choice([0.1, 0.5, 0.9])
        for _ in range(30):
            address = ANY_ADDRESS if random.random() < once_seen_share else internet_address(random)
            ttl = random.choice(INITIAL_TTLS) - random.randint(3, 18)
            # Some sources arrive through two providers, over paths of different lengths.
            used = random.sample(upstreams, min(len(upstreams), random.choice([1, 1, 1, 2])))
            self.remotes.append(
                [Endpoint(tiers, EXTERNAL_SUBNET, address, ttl - random.randrange(3)) for tiers in used]
            )

    def configure_agents(self) -> None:
        random = self.random
        shares = MONITORED_SHARE | {"server": random.choice([0, 0, 0, 0.5]), "hypervisor": random.choice([0, 0.5, 1])}
        if self.tidy:
            shares |= {"leaf": 1, "border": 1}
        base_rate = random.choice([256, 1000, 2048])
        factors = [1, 2, 4] if self.includes("mixed-rates", 0.6) else [1]
        names_switches = self.includes("switch-names", 0.5)
        choices: list[tuple[str, ...]] = [(INGRESS,), (INGRESS,), (INGRESS,), BOTH]
        if not self.tidy:
            choices += [(EGRESS,), (EGRESS,), BOTH]
        if not self.includes("mixed-directions", 0.6):
            choices = [random.choice(choices)]
        # One agent always exists, so that no capture is empty.
        first_leaf = next(device for device in self.devices if device.role == "leaf")
        for device in self.devices:
            if device is not first_leaf and random.random() >= shares.get(device.role, 0):
                if device.role in MONITORED_SHARE:
                    self.parts.add(f"unmonitored-{device.role}")
                continue
            device.directions = BOTH if device.role == "server" else random.choice(choices)
            device.sampling_rate = base_rate * random.choice(factors)
            device.samples_after_rewrite = random.random() < 0.5
            device.describes_itself = names_switches
            if device.role in ("server", "hypervisor"):
                device.describes_itself = True
                self.parts.add(f"{device.role}-agents")
            if not self.tidy and device.role in ("leaf", "border"):
                device.samples_only_edge_ports = self.includes("unsampled-uplinks", 0.15)
            self.parts.update(device.directions)
