"""The Rename control of a switch and of a port."""

import os
import pathlib

from weirtest import check, equal, serving
from weirtest.console import Console
from weirtest.defining import define, put
from weirtest.scenarios.unnamed_switch import BARE, LEAF, NAMES, two_switches
from weirtest.switches import replayed

MARKUP = "<b>edge</b>"


def open_dialog(console):
    console.click("#rename", leads_to="settings.html")
    console.page.wait("the name is editable", "document.querySelector('dialog[open] input:enabled') !== null", 30)


def rename(console, name, page):
    open_dialog(console)
    console.fill(name=name)
    console.click("dialog[open] button", "Save", leads_to=page)


def test_rename(browser, directory):
    with replayed(two_switches(directory)) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open(f"switch.html?agent={BARE}")
        open_dialog(console)
        console.fill(name="leaf")
        console.click("dialog[open] button", "Save")
        console.wait_text("dialog[open] .refusal", f"{LEAF} already has this name")
        console.click("dialog[open] button", "Cancel", leads_to="switch.html")
        rename(console, MARKUP, "switch.html")
        console.wait_text("#title", MARKUP)
        console.open("agents.html")
        console.wait_text("#agents", MARKUP)
        console.search("edge", leads_to="switch.html")
        equal("a switch with few ports is found as a switch", console.parameter("agent"), BARE)

        console.open(f"port.html?agent={LEAF}&ifindex=2")
        for name in "transit", "uplink":
            rename(console, name, "port.html")
            console.wait_text("#title", f"leaf {name}")
        console.wait_text("#figures", MARKUP)
        equal("the port's own name is the key", server.json(f"/name/{LEAF}/json"), {"ports": {"swp2": "uplink"}})

        console.open("index.html")
        console.search("uplink", leads_to="port.html")
        open_dialog(console)
        if pictures := os.environ.get("SCREENSHOTS"):
            console.page.screenshot(pathlib.Path(pictures, "rename.png"))
        put(server, "/mute/work/json", {"ports": ["leaf:uplink"]})
        console.click("dialog[open] button", "Remove name")
        console.wait_text("dialog[open] .warn-text", 'uses the former name "uplink"')
        console.click("dialog[open] button", "Close", leads_to="port.html")
        console.wait_text("#title", "leaf swp2")
        equal("the definitions", server.json("/name/json"), {BARE: {"name": MARKUP}})


def test_a_switch_that_is_silent_since_a_restart(browser, directory):
    options = "--data-dir", directory / "data"
    with replayed(two_switches(directory), *options) as server:
        put(server, "/name/json", NAMES)
        equal("a clean stop", server.terminate(), 0)
    with serving("--sflow-port", "0", *options) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        for text in "rack7", "leaf", LEAF:
            console.open()
            console.search(text, leads_to="switch.html")
            console.wait_text("#title", "rack7")
        # Only the ports 2 are linked.
        for agent, ifindex, switch, port in [
            (BARE, 1, "edge", "transit"),
            (LEAF, 1, "rack7", "storage"),
            (LEAF, 2, "rack7", "uplink"),
        ]:
            console.open()
            console.search(port, leads_to="port.html")
            equal(port, (console.parameter("agent"), console.parameter("ifindex")), (agent, str(ifindex)))
            console.wait_text("#title", f"{switch} {port}")
            rename(console, f"former-{port}", "port.html")
            console.wait_text("#title", f"{switch} former-{port}")
        expected = {"swp1": "former-storage", "swp2": "former-uplink"}
        equal("each port still has one entry", server.json(f"/name/{LEAF}/json")["ports"], expected)


def test_search_for_names_with_spaces_and_capitals(browser, directory):
    with replayed(two_switches(directory)) as server:
        ports = {"swp1": "NetApp-1", "swp2": "to core"}
        put(server, "/name/json", {BARE: {"name": "tor1"}, LEAF: {"name": "Core A", "ports": ports}})
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        for text, ifindex in ("netapp", "1"), ("to core", "2"), ("Core A swp2", "2"):
            console.open()
            console.search(text, leads_to="port.html")
            equal(text, (console.parameter("agent"), console.parameter("ifindex")), (LEAF, ifindex))


def test_a_statement_has_no_warnings_about_the_previous_period(browser, directory):
    rules = {"acme": {"ports": ["edge:transit"], "labels": {"customer": "acme"}}}
    with replayed(two_switches(directory), *define(directory, names=NAMES, labels=rules)) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open("statement.html?by=customer&value=acme")
        console.wait_text("#billed-ports", "edge transit")
        text = console.text("body")
        check("the name did not exist then", "selector matches no" not in text, text)
