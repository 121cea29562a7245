"""The NetBox import against a mock that follows NetBox's serializers, for the cases that are not recorded."""

import json
import urllib.parse

import pytest
from weirtest import equal, wait_equal, wait_until
from weirtest.netbox import NetBox
from weirtest.switches import Network, cables, frame, replayed

PAGE_SIZE = 4


class MockNetBox(NetBox):
    def __init__(self):
        self.lists = {"devices": [], "prefixes": [], "interfaces": []}
        super().__init__()

    def respond(self, path, _authorization):
        query = dict(urllib.parse.parse_qsl(path.partition("?")[2]))
        fields = query["fields"].split(",")
        rest = self.lists[path.split("/")[3]][int(query["id__gt"]) :]
        results = [{name: one[name] for name in fields if name in one} for one in rest[:PAGE_SIZE]]
        return 200, json.dumps({"count": len(rest), "next": self.url if rest[PAGE_SIZE:] else None, "results": results})

    def add(self, kind, **members):
        self.lists[kind].append({"id": len(self.lists[kind]) + 1, **members})
        return self.lists[kind][-1]

    def device(self, name, rack="A", address=None, **members):
        members["primary_ip4"] = address and {"address": f"{address}/24"}
        return self.add("devices", name=name, site={"slug": "ams1"}, rack={"name": rack}, **members)

    def chassis(self, name, *members, master=None):
        for member in members:
            member["virtual_chassis"] = {
                "id": members[0]["id"],
                "name": name,
                "master": master and {"id": master["id"]},
            }

    def cable(self, *ends):
        ports = [self.add("interfaces", device={"id": device["id"]}, name=f"swp{port}") for device, port in ends]
        for port, peer in zip(ports, reversed(ports), strict=True):
            port.update(connected_endpoints=[{"id": peer["id"]}], connected_endpoints_type="dcim.interface")

    def prefix(self, prefix, tenant=None, site=None):
        """In the format of NetBox 4.1."""
        self.add("prefixes", prefix=prefix, tenant=tenant and {"slug": tenant}, site=site and {"slug": site})


@pytest.fixture
def netbox():
    with MockNetBox() as server:
        yield server


def switches(*names):
    network = Network()
    for seconds in range(0, 50, 10):
        network.switches(*names, seconds=seconds)
    return network


def importing(netbox, network, directory):
    return replayed(network.write(directory / "network.pcap"), "--netbox", netbox.url)


def racks(server):
    response = server.ask("/labels/ALL/json")
    return {one["name"]: one["labels"].get("rack") for one in response.json.values()} if response.status == 200 else {}


def test_pages_are_retried_and_labels_do_not_wait_for_interfaces(netbox, directory):
    for number in range(3 * PAGE_SIZE):
        netbox.device(f"leaf{number}")
    failures = {f"id__gt={PAGE_SIZE}": 502, f"id__gt={2 * PAGE_SIZE}": None}

    def alter(path, status, text):
        return 403 if "/interfaces/" in path else failures.pop(path.split("&")[-1], status), text

    netbox.alter = alter
    with importing(netbox, switches("leaf9"), directory) as server:
        error = wait_until("the read ends", lambda: server.json("/netbox/json").get("error"), 30)
        assert "interfaces/: status 403" in error
        pages = [int(path.split("=")[-1]) // PAGE_SIZE for path in netbox.requests if "/devices/" in path]
        equal("only the failed pages are repeated", pages[:5], [0, 1, 1, 2, 2])
        wait_equal("the labels are applied", lambda: racks(server), {"leaf9": "A"}, 30)
        equal("a partial read is no success", server.json("/netbox/json").get("lastSuccess"), None)


def test_virtual_chassis(netbox, directory):
    network = switches("spine", "stack", "addressed", "mlag1")
    spine = netbox.device("spine")
    member, master = netbox.device(None, "B"), netbox.device("stack-1", "C")
    netbox.chassis("stack", member, master, master=master)
    netbox.cable((master, 1), (spine, 1))
    netbox.cable((member, 2), (spine, 2))
    netbox.cable((master, 5), (member, 6))
    second = netbox.device("unit2")
    netbox.chassis("no master", second, netbox.device("unit1", address=network.agent("addressed")))
    netbox.cable((second, 1), (spine, 3))
    silent = netbox.device("mlag2", address="192.0.2.2")
    netbox.chassis("pair", netbox.device("mlag1", address="192.0.2.1"), silent)
    netbox.cable((silent, 1), (spine, 4))
    with importing(netbox, network, directory) as server:
        expected = {"spine:swp1 stack:swp1", "spine:swp2 stack:swp2", "addressed:swp1 spine:swp3"}
        wait_equal("the cables of all members", lambda: cables(server.json("/topology/json")), expected, 30)
        wait_equal("the switch has the labels of its master", lambda: racks(server).get("stack"), "C", 30)

        def ports_in_other_rack():
            lines = server.ask("/prometheus/labels/stack/txt").text.splitlines()
            return ['datasource="2"' in line or 'datasource="6"' in line for line in lines if 'rack="B"' in line]

        wait_equal("ports have the labels of their member", ports_in_other_rack, [True, True], 30)


def test_prefixes(netbox, directory):
    netbox.device("leaf")
    netbox.prefix("10.1.0.0/16", "provider", "ams1")
    netbox.prefix("10.1.1.0/24", "red", "ams1")
    netbox.prefix("10.1.1.0/24", "blue")
    netbox.prefix("10.1.1.128/25", "red", "fra1")
    netbox.prefix("10.1.2.0/24", "red", "fra1")
    netbox.prefix("10.1.2.0/24")
    netbox.prefix("10.1.3.0/24")
    expected = {
        "10.1.1.1,ambiguous,ams1",
        "10.1.1.129,red,fra1",
        "10.1.2.1,ambiguous,ambiguous",
        "10.1.3.1,provider,ams1",
    }
    network = switches("leaf")
    for key in expected:
        network.receive("leaf", 1, frame(1, 2, addresses=(key.split(",")[0], "10.2.0.1")))
    with importing(netbox, network, directory) as server:
        path = "/history/flows/ALL/json?keys=ipsource,label:ipsource:tenant,label:ipsource:site"
        wait_equal("tenants and sites", lambda: {flow["key"] for flow in server.json(path)["flows"]}, expected, 30)
