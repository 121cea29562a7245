"""The console on captures whose agents sample and name their ports differently from the simulator's."""

import os
import pathlib

import pytest
from weirtest import CAPTURES, HAS_CAPTURES, check, equal
from weirtest.console import Console
from weirtest.inputs import input_file
from weirtest.switches import replayed

pytestmark = pytest.mark.timeout(240)
PUBLIC = pytest.param("ecmp.pcap", marks=pytest.mark.skipif(not HAS_CAPTURES, reason="no shared captures"))


@pytest.mark.parametrize("capture", [PUBLIC, "fabric.pcap"])
def test_busiest_port(capture, browser, directory):
    path = CAPTURES / capture if capture == "ecmp.pcap" else input_file(f"captures/{capture}")
    with replayed(path) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        history = server.json("/history/json")

        def inspect(name):
            equal(f"{name}: no failure", (console.text(".failure").strip(), console.page.console), ("", []))
            if folder := os.environ.get("SCREENSHOTS"):
                console.page.screenshot(pathlib.Path(folder, f"{pathlib.Path(capture).stem}-{name}.png"), whole=True)

        overview = f"index.html?from={history['from']}&to={history['to']}"
        console.open(overview)
        inspect("overview")
        busiest = console.download("#ports", directory)[0]
        direction = "in" if float(busiest["In (%)"] or 0) >= float(busiest["Out (%)"] or 0) else "out"
        console.click("#ports tbody a[href*=port]", leads_to="port.html")
        inspect("port")
        sampled = sum(float(flow["Mean (bit/s)"]) for flow in console.download(f"#{direction}-flows", directory))
        metric = f"{console.parameter('agent')}/{console.parameter('ifindex')}.if{direction}octets"
        counted = (
            8
            * server.json(f"/history/metric/{metric}/json?from={history['from']}&to={history['to']}")["series"][0][
                "mean"
            ]
        )
        check("its flows add up to its counters", 0.7 < sampled / counted < 1.3, (sampled, counted))
        console.click("#title a", leads_to="switch.html")
        inspect("switch")
        console.click("#flows a.path", leads_to="path.html")
        check("its largest conversation has a path", console.rows("#hops"))
        inspect("path")
        console.click("#title a", leads_to="host.html")
        inspect("host")


@pytest.mark.parametrize(("capture", "port"), [("bond.pcap", "bond0"), ("ovs.pcap", "s1-eth1")])
def test_samples_that_name_another_port(capture, port, browser, directory):
    """The samples of a bond name its members, and those of Open vSwitch its bridge. One flow of 8.4 Mbit/s crosses
    each."""
    with replayed(input_file(f"field/{capture}")) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open()
        console.search(port, leads_to="port.html")
        [flow] = console.download("#in-flows" if console.rows("#in-flows") else "#out-flows", directory)
        check(
            "the port has the flow once",
            flow["source"] == "198.51.100.1" and 7.5e6 < float(flow["Mean (bit/s)"]) < 9.3e6,
            flow,
        )
