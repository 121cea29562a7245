"""The exchange application with IX-F member exports as real exchanges publish them."""

import pytest
from weirtest import *
from weirtest.scripts import LOOPBACK

from applications.exchange import MACS, PEERING, SCRIPT, SWITCHES, ethernet, ipv4

A, B, C = MACS


def export(vlans, **more):
    return {
        "member_list": [{"asnum": number, "connection_list": [{"vlan_list": vlans(number)}]} for number in MACS],
        **more,
    }


def current(number):
    return [{"vlan_id": 1, "ipv4": {"address": PEERING[number], "mac_addresses": [MACS[number]]}}]


class Exchange:
    def __init__(self, server):
        self.server, self.sequence = server, 0

    def upload(self, document, encoding="utf-8"):
        return self.server.ask(SCRIPT + "members/json", "PUT", body=json.dumps(document).encode(encoding))

    def send(self, sender, address_owner):
        self.sequence += 1
        header = framed(
            1,
            struct.pack(">III", 1, 1000, 4)
            + opaque(ethernet(MACS[sender], MACS[C], 0x0800, ipv4(PEERING[address_owner], PEERING[C]))),
        )
        sample = framed(1, struct.pack(">8I", self.sequence, 1, 1000, 1000 * self.sequence, 0, 1, 99, 1) + header)
        send_udp(self.server.sflow, [datagram(SWITCHES["sw1"], self.sequence, sample)])

    def senders(self, *sending):
        for number in sending or MACS:
            self.send(number, number)
        return sorted(member["as"] for member in self.server.json(SCRIPT + "members/json") if member["sent"])

    def summary(self):
        return self.server.json(SCRIPT + "summary/json")


@pytest.fixture
def exchange():
    with serving(*LOOPBACK, "--apps-dir", ROOT / "deploy/apps") as server:
        yield Exchange(server)


def test_forms(exchange):
    forms = {
        "schema 0.5": export(lambda n: [{"mac_address": MACS[n], "ipv4": {"address": PEERING[n]}}]),
        "nested lists": export(
            lambda n: [[{"ipv4": [{"address": PEERING[n] + "/24", "mac_addresses": [[MACS[n]]]}]}], None]
        ),
        "single values": export(
            lambda n: {"ipv4": {"address": PEERING[n], "mac_addresses": f"2:0:0:0:0:{n - 64500}"}, "ipv6": None}
        ),
    }
    for name, document in forms.items():
        exchange.upload({"member_list": []})
        equal(f"{name}: no warning", exchange.upload(document, "utf-8-sig").status, 204)
        equal(
            f"{name}: MAC addresses",
            exchange.server.json("/map/exchange_members/json"),
            {str(n): [mac] for n, mac in MACS.items()},
        )
        equal(
            f"{name}: IP addresses",
            exchange.server.json("/group/exchange_addresses/json"),
            {str(n): [ip] for n, ip in PEERING.items()},
        )
    wait_equal("traffic", exchange.senders, [A, B, C], 30)


def test_invalid_exports(exchange):
    response = exchange.upload(
        export(
            lambda n: [{**current(n)[0], "ipv6": {"address": "2001:db8:::3" if n == C else f"2001:db8::{n - 64500}"}}]
        )
    )
    equal(
        "an invalid address is skipped", response.json, {"warnings": [f"AS{C}: 2001:db8:::3 is not a valid IP address"]}
    )
    for document, cause in [({}, "member_list is missing"), ({"member_list": [{"name": "x"}]}, "AS number")]:
        response = exchange.upload(document)
        check(f"rejected: {cause}", response.status == 400 and cause in response.text, response.text)
    equal("the members remain", exchange.summary()["members"], 3)


def test_learned_addresses(exchange):
    response = exchange.upload(export(lambda n: [{"ipv4": {"address": PEERING[n]}}]))
    check(
        "a warning", response.json["warnings"][0].startswith(f"no MAC address for AS{A}, AS{B}, AS{C}:"), response.text
    )

    def senders():
        # A also forwards a few packets from B's address, and C only receives.
        exchange.send(A, B)
        return exchange.senders(A, B, A, B)

    wait_equal("traffic", senders, [A, B], 40)
    equal(
        "the learned addresses",
        exchange.server.json("/map/exchange_members/json"),
        {str(n): [mac] for n, mac in MACS.items()},
    )
    equal("no warning remains", exchange.summary()["warnings"], [])


def test_quarantine(exchange):
    # In the quarantine VLAN, A is listed with the address that B has on the peering LAN, and with C's MAC address.
    quarantined = [{"vlan_id": 2, "ipv4": {"address": PEERING[B], "mac_addresses": [MACS[C]]}}]
    vlans = [{"id": 1, "name": "Peering LAN"}, {"id": 2, "name": "Quarantine"}]
    equal(
        "no warning",
        exchange.upload(export(lambda n: quarantined * (n == A) + current(n), ixp_list=[{"vlan": vlans}])).status,
        204,
    )
    wait_equal("traffic", exchange.senders, [A, B, C], 30)
    exchange.send(B, A)
    impostors = wait_until("an impostor", lambda: exchange.server.json(SCRIPT + "problems/json")["impostors"])
    equal("only the real one", [(row["from"], row["owner"]) for row in impostors], [(str(B), str(A))])
