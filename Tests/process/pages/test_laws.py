"""The charts and peaks of the console show what happened: the laws of weirtest/laws/pages.py."""

import random

from weirtest import check, equal
from weirtest.console import Console
from weirtest.laws import pages
from weirtest.laws.servers import server_trial
from weirtest.scenarios.sampled_paths import packet
from weirtest.switches import Network, mac

SECONDS = 900
# One sample per second, in bit/s.
UNIT = 8 * 1018 * 1000


def send(network, host, times):
    """Half of the hosts are at each of two ports, and all are in one VLAN."""
    frame = mac(900) + mac(host) + packet(f"10.5.0.{host}", "10.6.0.1", 40_000, 64, to_port=443)
    network.receive("leaf1", 1 + host % 2, frame, 6, vlan=10, times=times)


def steady_hosts():
    """A hundred hosts with constant rates, and one sample per second in all."""
    network, chance = Network(), random.Random(1)
    for host in range(1, 101):
        send(network, host, [chance.uniform(0, SECONDS) for _ in range(SECONDS // 100)])
    return network


def overview_peak(browser, trial):
    console = Console(browser.page(), f"http://127.0.0.1:{trial.server.http}/")
    console.open()
    (peak,) = pages.rates_in(console.text("#traffic-note"))
    return peak / UNIT


def test_many_rarely_sampled_hosts(browser, directory):
    with server_trial(steady_hosts().write(directory / "steady.pcap")) as trial:
        pages.check_pages(trial, browser)
        equal("violations", trial.violations, [])
        equal("the laws", trial.checked.keys(), {"chart", "page=api", "peak", "noise"})
        peak = overview_peak(browser, trial)
        check("the peak is the constant rate, not the luckiest step", 0.99 < peak < 1.2, peak)


def test_a_flood_from_many_hosts_is_the_peak(browser, directory):
    network = steady_hosts()
    for host in range(101, 201):
        send(network, host, [400 + host / 100 + second for second in range(0, 30, 5)])
    with server_trial(network.write(directory / "flood.pcap")) as trial:
        peak = overview_peak(browser, trial)
        check("20 samples per second more, for 30 seconds", 19 < peak < 23, peak)
