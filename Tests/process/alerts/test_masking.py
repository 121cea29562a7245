"""One condition must not hide another. The captures have four spines and two leaves, which are polled every 20 s."""

import itertools

import pytest
from weirtest import equal
from weirtest.switches import Network

from alerts.recorded_fabric import POLLING_SECONDS, UPLINK, cut, fabric, pages
from alerts.support import notifying


def flapping(end, seconds):
    return end == UPLINK and seconds >= 200 and (seconds - 200) % 120 < 50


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
