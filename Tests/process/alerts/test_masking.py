"""One condition must not hide another. The captures have four spines and two leaves, which are polled every 20 s."""

import itertools

import pytest
from weirtest import equal
from weirtest.switches import Network

from .test_causes import cause, notifying

CABLES = [((f"leaf{leaf}", spine), (f"spine{spine}", leaf)) for leaf in (1, 2) for spine in (1, 2, 3, 4)]
UPLINK = ("leaf1", 1)
POLLING_SECONDS = 20
PACKETS_PER_POLL = 2_000_000


def never(end, seconds):
    return False


def cut(end, seconds):
    return end == UPLINK and seconds >= 300


def flapping(end, seconds):
    return end == UPLINK and seconds >= 200 and (seconds - 200) % 120 < 50


def fabric(duration, down=never, cleared=never, discarding=never, silent=never):
    """Each condition is a function of a (switch, port) and the time."""
    network = Network()
    for phase, (cable, side) in enumerate(itertools.product(CABLES, (0, 1))):
        end = cable[side]
        packets = discards = 0
        for seconds in range(phase, duration, POLLING_SECONDS):
            is_down = any(down(one, seconds) for one in cable)
            if not is_down:
                packets += PACKETS_PER_POLL
            if discarding(end, seconds):
                discards += PACKETS_PER_POLL // 5
            if cleared(end, seconds):
                packets = discards = 0
            if not silent(end, seconds):
                status = 1 if is_down else 3
                network.poll(seconds, *end, received=packets, sent=packets, discards=discards, status=status)
    return network


def pages(network, directory):
    nodes = {name: {"agent": agent} for name, agent in network.agents.items()}
    links = {
        f"{leaf}-{spine}": {"node1": leaf, "port1": f"swp{uplink}", "node2": spine, "port2": f"swp{downlink}"}
        for (leaf, uplink), (spine, downlink) in CABLES
    }
    capture = network.write(directory / "fabric.pcap")
    with notifying(capture, directory, {"topology": {"nodes": nodes, "links": links}}) as (_, messages):
        first = {message["id"]: message for message in reversed(messages)}
        return sorted(f"{message['severity']} {cause(message)}" for message in first.values())


def test_flapping_port_that_clears_its_counters(directory):
    network = fabric(1800, down=flapping, cleared=flapping)
    equal("one page", pages(network, directory), ["critical link_down leaf1 swp1"])


def test_cut_beside_counters_that_are_cleared_every_minute(directory):
    network = fabric(600, down=cut, cleared=lambda end, seconds: end[0] == "leaf1" and seconds % 60 < POLLING_SECONDS)
    equal("one page", pages(network, directory), ["critical link_down leaf1 swp1"])


def test_discards_long_after_a_cut(directory):
    network = fabric(1000, down=cut, discarding=lambda end, seconds: end == ("leaf1", 3) and seconds >= 900)
    equal("two pages", pages(network, directory), ["critical discards leaf1 swp3", "critical link_down leaf1 swp1"])


@pytest.mark.parametrize("outage, expected", [(20, []), (120, ["critical switch_silent leaf1"])])
def test_reboot(directory, outage, expected):
    def is_off(end, seconds):
        return end[0] == "leaf1" and 300 <= seconds < 300 + outage

    def is_off_or_booting(end, seconds):
        return end[0] == "leaf1" and 300 <= seconds < 340 + outage

    network = fabric(800, down=is_off_or_booting, cleared=is_off, silent=is_off)
    network.boots["leaf1"] = [299 + outage]
    equal("no page for its links", pages(network, directory), expected)


@pytest.mark.parametrize("cable_count, delay, page_count", [(2, 0, 1), (2, 100, 2), (3, 100, 1)])
def test_a_later_cut_pages_if_it_is_the_last_cable_to_a_neighbor(directory, cable_count, delay, page_count):
    network, links = Network(), {}
    for port, cut_seconds in enumerate([100, 100 + delay, 1000][:cable_count], 1):
        links[f"cable{port}"] = {"node1": "a", "port1": f"swp{port}", "node2": "b", "port2": f"swp{port}"}
        for switch, seconds in itertools.product("ab", range(5 * port, 300, POLLING_SECONDS)):
            network.describe(seconds, switch)
            network.poll(seconds, switch, port, status=1 if seconds >= cut_seconds else 3)
    with notifying(network.write(directory / "lag.pcap"), directory, {"topology": {"links": links}}) as (_, messages):
        equal("the pages", len({message["id"] for message in messages}), page_count)
