"""One datagram never starts a mitigation, whatever its samples claim and however often it is repeated."""

import json
import random
import socket

from weirtest import datagram, equal, serving, wait_equal, wait_until
from weirtest.floods import Border, Flood, border

from .support import SERVER

POLICY = {
    "groups": {"site": {"prefixes": ["192.0.2.0/24"]}},
    "mode": "automatic",
    "actions": ["blackhole"],
    "blackhole": "198.51.100.66",
}


def forged(agent: str, kind: str, target: str, rate: int) -> bytes:
    """Twelve samples."""
    draw, encoder = random.Random(1), Border(0, rate=rate)
    return datagram(agent, 1, *[encoder.encoded(*Flood(kind, target, 1).sample(draw)) for _ in range(12)])


def attacks(server):
    report = server.json("/protection/attacks/json")
    return [one["name"] for one in report["attacks"] + report["past"]]


def test_one_datagram_is_no_attack():
    with (
        serving(*SERVER) as server,
        border(server.sflow, Flood("ntp", "192.0.2.7", 5_000)) as edge,
    ):
        equal("the policy is accepted", server.ask("/protection/json", "PUT", body=json.dumps(POLICY)).status, 204)
        edge.flows.append(Flood("syn", "192.0.2.200", 500_000))
        wait_equal("detection is running", lambda: attacks(server), ["syn_192.0.2.200"], 30)
        edge.flows.pop()
        datagrams = [
            forged("10.99.0.1", "cldap", "192.0.2.0/24", 2**31),
            forged("10.99.0.2", "ntp", "192.0.2.7", 2**31),
            forged("10.99.0.3", "ssdp", "192.0.2.8", 65_536),
        ]
        # Copies arrive at once and later, beyond the five seconds in which sequence numbers identify duplicates.
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            for ticks in (1, 30, 700, 200):
                for data in datagrams * 3:
                    sender.sendto(data, ("127.0.0.1", server.sflow))
                goal = edge.sequence + ticks
                wait_until("the router's datagrams go on", lambda goal=goal: edge.sequence >= goal, 60)
        edge.flows.append(Flood("dns", "192.0.2.201", 500_000))
        wait_until(
            "a real attack is mitigated", lambda: "ddos_blackhole_dns_192.0.2.201" in server.json("/bgp/route/json"), 30
        )
        equal("the forged datagrams were no attack", sorted(attacks(server)), ["dns_192.0.2.201", "syn_192.0.2.200"])
