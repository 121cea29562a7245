"""The problems that Weir finds in captures of a real network, and in those that imitate untidy devices."""

import pytest
from weirtest import check, equal
from weirtest.inputs import input_file
from weirtest.switches import cables, problems, replayed


def lab(name, definitions=None):
    return replayed(
        input_file(f"lab/{name}.pcap"), *(["--define", input_file(f"lab/{definitions}.json")] if definitions else [])
    )


def place(location):
    return " ".join(location[name] for name in ("node", "port") if name in location)


def verdicts(found):
    return sorted(f"{problem['severity']} {problem['kind']} {place(problem['location'])}" for problem in found)


def groups(server):
    return {(group["node"], group["group"]): group for group in server.json("/fabric/ecmp/json")["groups"]}


# By capture: its definitions, all its problems, and some evidence of the first one.
LAB = {
    "agent-restart": (None, [], {}),
    "shutdown": ("clos", [], {}),
    "switch-returns": ("clos", [], {}),
    "switch-off": (None, ["critical switch_silent spine2"], {}),
    "switch-off-names": ("clos", ["critical switch_silent spine1"], {"linksDown": 3}),
    "flap": ("clos", ["critical link_flapping spine2 swp3"], {"transitions": 4}),
    "silent-loss": ("clos", ["critical silent_loss spine1 swp2"], {"lossPercent": 20}),
    "elephant": (None, ["info ecmp_imbalance leaf1 swp50"], {}),
    "ttl63": (None, ["info ecmp_imbalance leaf1 swp49"], {"utilization": 65, "lowestUtilization": 2}),
    "standby-rstp": ("clos", [], {}),
    "standby-bond": ("bonded", [], {}),
    "overload": (
        None,
        ["critical discards leaf1 swp50", "warning saturation leaf1 swp50", "warning saturation spine2 swp2"],
        {"percent": 42},
    ),
    # Its discards are still fading. The other end of the link, spine2 swp1, has no saturation of its own.
    "overload-ended": ("clos", ["critical discards leaf1 swp50"], {}),
}


@pytest.mark.parametrize("name", LAB)
def test_problems(name):
    definitions, expected, evidence = LAB[name]
    with lab(name, definitions) as server:
        found, incidents = problems(server), server.json("/incidents/json")["incidents"]
    equal(
        "the samples have always agreed with the counters",
        [one for one in incidents if one["kind"] == "sampling_mismatch"],
        [],
    )
    equal("the problems", verdicts(found), expected)
    equal("the evidence", {key: round(found[0]["evidence"][key]) for key in evidence}, evidence)


def test_healthy():
    with lab("healthy") as server:
        equal("no problem", problems(server), [])
        topology = server.json("/topology/discovered/json")
    equal(
        "six links",
        cables(topology),
        {f"leaf{leaf}:swp{48 + spine} spine{spine}:swp{leaf}" for leaf in (1, 2, 3) for spine in (1, 2)},
    )
    check(
        "by MAC address",
        all("mac" in [one["type"] for one in link["evidence"]] for link in topology["links"].values()),
        topology,
    )


def test_cut_uplink():
    with lab("cut", "clos") as server:
        found, uplinks = problems(server), groups(server)
    equal("the link", (verdicts(found), place(found[0]["peer"])), (["critical link_down spine1 swp1"], "leaf1 swp49"))
    # Spanning tree blocks an uplink of leaf2, so that has no group.
    equal(
        "one of two uplinks is up",
        {
            node: (group["membersUp"], group["membersTotal"], list(map(place, group["down"])))
            for (node, _), group in uplinks.items()
        },
        {"leaf1": (1, 2, ["leaf1 swp49"]), "leaf3": (2, 2, [])},
    )


def test_moved_host():
    with lab("moved") as server:
        locations = server.json("/fabric/host/json?address=10.2.2.2")["locations"]
    equal("the new port is first", [place(one["location"]) for one in locations], ["leaf3 swp3", "leaf2 swp2"])


def test_flood():
    with lab("flood", "protect") as server:
        attacks = server.json("/protection/attacks/json")
    equal("one past attack", (attacks["attacks"], [one["name"] for one in attacks["past"]]), ([], ["udp_10.3.1.2"]))
    seconds = (attacks["past"][0]["ended"] - attacks["past"][0]["began"]) / 1000
    check("45 s of flood, and 15 s of hold", 57 < seconds < 63, seconds)


def test_standby_members():
    with replayed(input_file("devices/standby.pcap")) as server:
        equal("only the uneven LAG", verdicts(problems(server)), ["info lag_imbalance leaf1 swp3"])
        equal("the others have one member", list(groups(server)), [("leaf1", "102")])


def test_optics():
    with replayed(input_file("devices/dark.pcap")) as server:
        equal(
            "neither the spare module nor the breakout",
            verdicts(problems(server)),
            ["warning optical_power leaf1 swp4", "warning optical_power leaf1 swp5"],
        )


def test_reversed_directions():
    with replayed(input_file("captures/hsflowd.pcap")) as server:
        equal(
            "one problem",
            [(one["id"], one["severity"]) for one in problems(server)],
            [("sampling_mismatch:10.77.1.1:2:reversed", "info")],
        )
