"""One page per cause, and none for maintenance: captures of a real network, and of the simulator."""

import pytest
from weirtest import *
from weirtest.faults import simulate_faults
from weirtest.inputs import input_file

from alerts.support import cause, notifying

from .support import SECRET, incidents

LAB = {
    "healthy": [],
    "agent-restart": [],
    "shutdown": [],
    "switch-returns": ["switch_silent spine1"],
    "switch-off-names": ["switch_silent spine1"],
    "cut": ["link_down spine1 swp1"],
    "flap": ["link_down spine2 swp3"],
    # The overload fills two links in a row, which join at spine2. The receiving end of the first is polled later.
    "overload-ended": ["saturation spine2 swp2"],
}


@pytest.mark.parametrize("name", LAB)
def test_real_network(directory, name):
    with notifying(input_file(f"lab/{name}.pcap"), directory, json.loads(input_file("lab/clos.json").read_text())) as (
        server,
        messages,
    ):
        first = {message["id"]: message for message in reversed(messages)}
        equal("the pages", [cause(message) for message in first.values()], LAB[name])
        equal("the cabling is correct", incidents(server, kind="miscabling"), [])
        # A capture ends soon after its fault, perhaps before a page is due.
        critical = {one["kind"] for one in server.json("/fabric/problems/json?severity=critical")["problems"]}
        check("no other page is pending", "link_down" not in critical or name in ["cut", "flap"], critical)


def test_cut_lag_member(directory):
    [fault] = simulate_faults(
        directory / "fabric.pcap",
        "--duration",
        180,
        "--polling",
        5,
        "--rate",
        20_000,
        "--lag",
        2,
        "--leaves",
        2,
        "--fault",
        "link-down:start=60:duration=40",
    )
    with notifying(directory / "fabric.pcap", directory, {}) as (_, messages):
        equal(
            "one page",
            [(message["status"], message["name"]) for message in messages],
            [("firing", "link_down"), ("resolved", "link_down")],
        )
        check(
            "for the member",
            cause(messages[0])
            in [f"link_down {fault['node']} {fault['port']}", f"link_down {fault['peer']} {fault['peerPort']}"],
            (fault, messages),
        )


def test_a_mute_of_a_lag_covers_its_members(directory):
    simulate_faults(
        directory / "fabric.pcap",
        "--duration",
        120,
        "--polling",
        5,
        "--rate",
        20_000,
        "--lag",
        2,
        "--leaves",
        2,
        "--fault",
        "link-down:start=60:duration=40",
    )
    with notifying(directory / "fabric.pcap", directory, {}) as (server, _):
        lags = [
            f"{end['agent']}:{end['ifindex']}"
            for link in server.json("/inventory/json")["links"]
            for end in link["ends"]
            if int(end["ifindex"]) > 1000
        ]
    with notifying(directory / "fabric.pcap", directory, {"mutes": {"lags": {"ports": lags}}}) as (server, messages):
        equal("no page", messages, [])
        equal("the cut is recorded", [one["muted"] for one in incidents(server, kind="link_down")], [True])


def test_errors_get_worse(directory):
    with notifying(input_file("devices/worse.pcap"), directory, {}, format="pagerduty", key=SECRET) as (server, events):
        [incident] = incidents(server)
        equal("the severities", [one["severity"] for one in incident["severities"]], ["warning", "critical"])
        equal(
            "one alert",
            {(event["event_action"], event["dedup_key"]) for event in events},
            {("trigger", incident["id"])},
        )
        payload = events[-1]["payload"]
        check(
            "which is critical, with the current rate",
            payload["severity"] == "critical" and "has 0.5 " not in payload["summary"],
            payload,
        )
