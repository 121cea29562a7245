"""The range of a total includes the traffic that counters and sequence numbers show, but samples lack."""

import pytest
from weirtest import capture, check, equal
from weirtest.leaves import LOCAL, REMOTE, SPINE, UPLINK, Leaves, between
from weirtest.switches import frame, replayed


def served(directory, seconds=600, **options):
    return replayed(capture(directory / "leaves.pcap", Leaves(**options).datagrams(seconds)))


def total(server, start, query="value=frames", agents="ALL"):
    """Of 100 seconds."""
    return server.get(f"/history/flows/{agents}/json?aggMode=dedup&{between(start, start + 100)}&{query}")


def check_range(result, rate, excess=0.1):
    low, high = result["range"]
    check("the range has the truth", low <= 100 * rate <= high <= 100 * rate * (1 + excess), (low, rate, high))


def test_a_leaf_that_begins_to_sample_late(directory):
    with served(
        directory, 1500, flows=(*REMOTE, LOCAL), is_sampled=lambda switch, second, _: switch != 1 or second > 800
    ) as server:
        response = total(server, 150)
        check_range(response.json, 18_000, excess=0.6)
        check_range(total(server, 150, "value=bytes").json, 18_000_000, excess=0.6)
        check("a warning names it", "10.0.0.1 forwarded traffic before" in str(response.headers), response.headers)
        equal("its own total is unknown", total(server, 150, agents="switch1").json["other"]["total"], None)
        check_range(total(server, 1350).json, 18_000)


@pytest.mark.parametrize("trickle", [0, 1], ids=["idle", "control traffic"])
def test_switches_without_traffic_lack_no_samples(directory, trickle):
    """Each switch has local traffic, which begins between two polls."""
    other = (9000, [(2, 5, 6, frame(205, 206, 64, ("10.2.0.5", "10.2.0.6")))])
    starts = {1: 65, 2: 125}
    with served(
        directory,
        200,
        flows=(LOCAL, other),
        trickle=lambda switch, second: trickle if second < starts[switch] else None,
    ) as server:
        for agents, seconds in {"switch1": 85, "switch2": 25, "ALL": 110}.items():
            response = total(server, 50, agents=agents)
            equal(f"{agents} has no warning", response.headers["Warning"], None)
            check_range(response.json, 9000 * seconds / 100, excess=0.2)


@pytest.mark.parametrize("samples_uplinks", [False, True])
def test_a_spine_without_samples_hides_nothing(directory, samples_uplinks):
    def is_sampled(switch, _, port):
        return switch != SPINE and (samples_uplinks or port != UPLINK)

    with served(directory, is_sampled=is_sampled) as server:
        response = total(server, 300)
        check_range(response.json, 9000)
        equal("no warning", response.headers["Warning"], None)


@pytest.mark.parametrize(
    "options",
    [
        {"is_sampled": lambda switch, *_: switch == SPINE},
        {
            "is_sampled": lambda switch, second, _: switch != 1 or second < 200,
            "address": lambda switch, second: 11 if switch == 1 and second >= 200 else switch,
        },
    ],
    ids=["only the spine", "at a new address"],
)
def test_unsampled_leaves(directory, options):
    with served(directory, flows=(*REMOTE, LOCAL), **options) as server:
        response = total(server, 450)
        check_range(response.json, 18_000, excess=1)
        check("a warning", "sent no packet samples" in str(response.headers), response.headers)


def test_a_silent_leaf_without_samples(directory):
    with served(
        directory,
        flows=(*REMOTE, LOCAL),
        is_sampled=lambda switch, *_: switch != 1,
        is_lost=lambda switch, second: switch == 1 and second > 200,
    ) as server:
        equal("no upper bound", total(server, 450).json["range"][1], None)


def test_an_access_port_that_stops_sampling(directory):
    with served(
        directory, 1600, flows=(*REMOTE, LOCAL), is_sampled=lambda _, second, port: port != 5 or second < 200
    ) as server:
        check_range(total(server, 1400).json, 18_000)


def test_flows_behind_a_lossy_leaf(directory):
    with served(
        directory, flows=(*REMOTE, LOCAL), is_lost=lambda switch, second: switch == 1 and second % 5 > 0
    ) as server:
        [flow] = [
            one for one in total(server, 300, "value=frames&keys=ipsource").json["flows"] if one["key"] == "10.1.0.5"
        ]
        check_range(flow, 9000, excess=1)
        check_range(total(server, 300, "value=frames&filter=ipsource%3D10.1.0.5").json, 9000, excess=1)


def test_complete_loss_has_no_upper_bound(directory):
    with served(directory, is_sampled=lambda _, second, port: second < 200) as server:
        equal("the range", total(server, 400).json["range"], [0, None])
        equal("the range of an unrecorded interval", total(server, -400).json["range"], [0, None])
