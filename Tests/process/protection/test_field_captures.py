"""Traffic that was rebuilt from operators' reports, replayed from Tests/Inputs."""

import json
import re

import pytest
from weirtest import check, equal, serving
from weirtest.inputs import input_file

from .support import OPEN_SERVER, report

pytestmark = pytest.mark.timeout(200)

SITE = {"site": {"prefixes": ["192.0.2.0/24", "2001:db8::/48", "198.18.0.0/16"]}}
ESCALATING = {"actions": ["limit", "discard", "blackhole"], "blackhole": "198.51.100.66"}
ELSEWHERE = {
    "nodes": {"a": {"agent": "10.0.0.1"}, "b": {"agent": "10.0.0.2"}},
    "links": {"ab": {"node1": "a", "port1": "1", "node2": "b", "port2": "1"}},
}
GAMES = {"prefixes": ["192.0.2.128/25"], "limits": {"udp": {"packets": 500_000, "bits": 4e9}}}
# The capture, how the policy differs, and the actions against each attack.
CASES = {
    "background": ("after", {}, {"syn_192.0.2.7": ["discard", "none"]}),
    "no blackhole after the end": ("after", ESCALATING, {"syn_192.0.2.7": ["limit", "none"]}),
    "a filter that works": ("stopped", ESCALATING, {"ntp_192.0.2.7": ["limit"]}),
    "partner": ("partner", {"partners": ["203.0.113.192/26"]}, {}),
    "twenty partners": (
        "ntp",
        {"partners": [f"203.0.113.{200 + number}" for number in range(20)]},
        {"ntp_192.0.2.7": ["discard"]},
    ),
    "agent outside the topology": ("ntp", {"topology": ELSEWHERE}, {"ntp_192.0.2.7": ["discard"]}),
    "nested group": ("games", {"groups": {**SITE, "games": GAMES}, "limits": {"udp": {"packets": 50_000}}}, {}),
    "carpet on a /25": (
        "carpet25",
        {"groups": {"site": {"prefixes": ["192.0.2.0/25"]}}},
        {"ntp_192.0.2.0_25": ["discard"]},
    ),
    "64 hosts": ("heavy", {"hold": 5}, {"ntp_192.0.2.0_24": ["discard"]}),
    "eight ports": ("lag", {}, {"ntp_192.0.2.7": ["discard"]}),
    "rate-limited agent": ("limited", {}, {"udp_192.0.2.7": ["discard"]}),
    "resets": ("rst", {}, {"rst_192.0.2.7": ["discard"]}),
    "outgoing": ("outgoing", {}, {"udp_192.0.2.7_outgoing": []}),
}


@pytest.mark.parametrize("case", CASES, ids=lambda case: re.sub(r"\W+", "_", case))
def test_field_capture(case, directory):
    name, settings, expected = CASES[case]
    capture = input_file(f"attacks/{name}.pcap")
    define = directory / "define.json"
    protection = {"groups": SITE, "mode": "automatic", **settings}
    define.write_text(json.dumps({"topology": protection.pop("topology", {}), "protection": protection}))
    with serving(
        *OPEN_SERVER, "--replay", capture, "--replay-pace", "fast", "--replay-end", "hold", "--define", define
    ) as server:
        server.wait_line("replayed", 120)
        found = report(server)
        attacks = found["attacks"] + found["past"]
        equal(
            "attacks and actions",
            {one["name"]: [step["action"] for step in one["actions"]] for one in attacks},
            expected,
        )
        rules = [name for name in server.json("/bgp/flow/json") if not name.startswith("ddos_pass_")]
        equal(
            "one rule for each ongoing mitigation",
            len(rules),
            sum(actions[-1:] not in ([], ["none"]) for actions in expected.values()),
        )
        for attack in found["past"]:
            check(
                "it ends within hold + 15 s",
                attack["ended"] - attack["began"] <= (3 + 60 + 15) * 1000,
                attack["ended"] - attack["began"],
            )


@pytest.mark.parametrize("has_topology", [False, True])
def test_flood_through_open_vswitch(has_topology, directory):
    """500,000 packets/s cross three bridges."""
    field = input_file("field")
    define = directory / "define.json"
    define.write_text(
        json.dumps({"topology": json.loads((field / "ovs.topology.json").read_text()) if has_topology else {}})
    )
    replay = ["--replay", field / "ovs-flood.pcap", "--replay-pace", "fast", "--replay-end", "hold"]
    with serving(*OPEN_SERVER, *replay, "--define", define, "--protect", "203.0.113.0/24") as server:
        server.wait_line("replayed", 120)
        attacks = report(server)["attacks"]
        equal("it is detected", [one["target"] for one in attacks], ["203.0.113.9"])
        check("each packet counts once", 400_000 < attacks[0]["peak"]["packets"] < 750_000, attacks[0]["peak"])
