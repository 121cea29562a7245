"""Spikes, bursts and time zones, as the console shows them."""

import pathlib
import re

from weirtest import check, equal, wait_until
from weirtest.browser import Browser
from weirtest.console import Console
from weirtest.scenarios.sampled_paths import packet
from weirtest.switches import Network, mac, replayed

SECONDS, SPIKE, ZONE = 900, "10.5.0.99", "Asia/Tokyo"
# Discards per second, by the poll that ends them. The last burst ends in the latest poll.
DISCARDS = {840: 3_000, 860: 4_000, 880: 10_257, 900: 7_000}


def network() -> Network:
    """Ten steady sources, one that sends less in all but much more for a moment, and discards at a port."""
    built, discards = Network(), 0
    for host in range(1, 11):
        frame = mac(900) + mac(host) + packet(f"10.5.0.{host}", "10.6.0.1", 40_000, 64, to_port=443)
        built.receive("leaf1", 1, frame, 6, times=range(0, SECONDS, 4))
    frame = mac(900) + mac(99) + packet(SPIKE, "10.6.0.1", 40_000, 64, to_port=443)
    built.receive("leaf1", 1, frame, 6, times=[400 + number / 50 for number in range(150)])
    for time in range(0, SECONDS + 1, 20):
        discards += 20 * DISCARDS.get(time, 0)
        built.describe(time, "leaf1")
        built.poll(time, "leaf1", 6, sent=100_000 * time, discards=discards)
    return built


def test_figures(browser: Browser, directory: pathlib.Path) -> None:
    with replayed(network().write(directory / "a.pcap")) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.page.command("Emulation.setTimezoneOverride", {"timezoneId": ZONE})

        console.open("flows.html?keys=source")
        console.wait_text("#flows", SPIKE)
        equal("rows follow their means", console.text("#flows th[aria-sort]"), "Mean")
        grey = console.page.value("[...document.querySelectorAll('#flows .swatch')].map(e => e.matches('.other'))")
        equal("the spike in the last row has a colour", grey, [False] * 7 + [True] * 3 + [False])

        console.open("flows.html?keys=source&unit=p95:bps")
        console.wait_text("#flows", "too few samples; below")

        wait_until("an incident", lambda: "discards per second" in server.get("/incidents/json").text)
        console.open("port.html?agent=10.9.0.1&ifindex=6")
        console.wait_text("#incidents", "discards per second")
        rates = re.findall(r"(\d+) output discards per second", console.text("main"))
        equal("a burst has one rate", set(rates), {"10257"})

        console.open()
        equal("the page names the time zone", console.text(".toolbar .time-zone"), ZONE)
        console.click("#range")
        check("and so does the dialog", ZONE in console.text("dialog[open]"))
        equal("no errors", console.page.console, [])
