"""Describes the simulated fabric in an empty NetBox, through its REST API."""

import json
import urllib.error
import urllib.request
from typing import Any

Termination = dict[str, Any]


class Inventory:
    def __init__(self, url: str, token: str) -> None:
        self.url, self.token = url, token
        self.devices: dict[str, int] = {}

    def create(self, path: str, method: str = "POST", /, **members: object) -> int:
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        request = urllib.request.Request(
            f"{self.url}/api/{path}/", json.dumps(members).encode(), headers, method=method
        )
        try:
            with urllib.request.urlopen(request, timeout=600) as response:
                return int(json.load(response)["id"])
        except urllib.error.HTTPError as error:
            raise RuntimeError(f"{path}: {error.read().decode()}") from error

    def named(self, path: str, name: str) -> int:
        return self.create(path, name=name, slug=name.lower())

    def port(self, device: str, name: str, **members: object) -> Termination:
        number = self.create("dcim/interfaces", device=self.devices[device], name=name, type="other", **members)
        return {"object_type": "dcim.interface", "object_id": number}

    def cable(self, first: Termination, second: Termination, **members: object) -> None:
        self.create("dcim/cables", a_terminations=[first], b_terminations=[second], **members)

    def populate(self) -> None:
        ams, fra = self.named("dcim/sites", "AMS1"), self.named("dcim/sites", "FRA1")
        tenant = self.named("tenancy/tenants", "Research")
        self.add_devices(ams, fra, tenant)
        self.add_cables()
        self.create("ipam/prefixes", prefix="10.1.0.0/16", description="Servers", scope_type="dcim.site", scope_id=ams)
        self.create("ipam/prefixes", prefix="10.1.1.0/24", description="Storage Zürich", tenant=tenant)
        self.create("ipam/prefixes", prefix="fd00::/16", vlan=self.create("ipam/vlans", vid=6, name="IPv6"))
        self.create("ipam/prefixes", prefix="10.1.3.0/24")
        for name in ("red", "blue"):
            self.create(
                "ipam/prefixes", prefix="10.1.2.0/24", description=name, vrf=self.create("ipam/vrfs", name=name)
            )

    def add_devices(self, ams: int, fra: int, tenant: int) -> None:
        maker = self.named("dcim/manufacturers", "Example")
        model = self.create("dcim/device-types", manufacturer=maker, model="Box", slug="box")
        leaf, spine, other = (self.named("dcim/device-roles", name) for name in ("Leaf", "Spine", "Other"))
        rack = self.create("dcim/racks", name="A 01", site=ams)
        devices: dict[str, dict[str, Any]] = {
            "leaf1": {"role": leaf, "site": ams, "rack": rack, "tenant": tenant},
            "LEAF2.example.com": {"role": leaf, "site": fra},
            # Only its address shows that this is leaf3.
            "fra1-tor": {"role": leaf, "site": fra},
            "spine1": {"role": spine, "site": ams},
            "spine2": {"role": spine, "site": fra},
            **{name: {"role": other, "site": ams} for name in ("host1", "panel", "firewall", "")},
        }
        for name, members in devices.items():
            self.devices[name] = self.create("dcim/devices", name=name or None, device_type=model, **members)
        loopback = {f"assigned_{name}": value for name, value in self.port("fra1-tor", "lo").items()}
        address = self.create("ipam/ip-addresses", address="10.0.1.3/24", **loopback)
        self.create(f"dcim/devices/{self.devices['fra1-tor']}", "PATCH", primary_ip4=address)

    def add_cables(self) -> None:
        for number, leaf in enumerate(["leaf1", "LEAF2.example.com", "fra1-tor"], 1):
            self.cable(self.port(leaf, "swp49"), self.port("spine1", f"swp{number}"))
        panel: dict[str, Any] = {"device": self.devices["panel"], "name": "1", "type": "lc"}
        rear = self.create("dcim/rear-ports", **panel)
        front = self.create("dcim/front-ports", rear_ports=[{"position": 1, "rear_port": rear}], **panel)
        self.cable(self.port("leaf1", "swp50"), {"object_type": "dcim.frontport", "object_id": front})
        self.cable({"object_type": "dcim.rearport", "object_id": rear}, self.port("spine2", "swp1"))
        # None of these is a link.
        self.cable(self.port("fra1-tor", "swp50"), self.port("spine2", "swp3"), status="planned")
        self.cable(self.port("leaf1", "swp1"), self.port("host1", "eth0"))
        self.cable(self.port("leaf1", "swp2"), self.port("firewall", "eth0"))
        self.cable(self.port("leaf1", "swp3"), self.port("spine1", "eth0", mgmt_only=True))
