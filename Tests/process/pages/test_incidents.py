"""Incidents in the console: Acknowledge, Mute and Close, heartbeats, and the page of a switch that has expired from the
agents."""

import os
import pathlib

from alerts.support import QUIET, Switch, hooks, put, threshold
from weirtest import equal, serving, wait_equal, wait_until
from weirtest.console import Console
from weirtest.scripts import LOOPBACK


def screenshot(console, name):
    if pictures := os.environ.get("SCREENSHOTS"):
        console.page.screenshot(pathlib.Path(pictures, f"incidents-{name}.png"), whole=True)


def test_incidents(browser):
    # The agent must expire at the end, and not before, when a busy machine delays its polls.
    with (
        serving(*LOOPBACK, "--metrics-timeout-min", "15", "--metrics-timeout-max", "15", **QUIET) as server,
        hooks() as receiver,
    ):
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        put(server, "/notification/noc/json", url=receiver.url("noc"), problems=False)
        threshold(server, "noc")
        with Switch(server.sflow) as switch:
            switch.fast = {2}
            console.open("incidents.html")
            console.wait_text("#caveats", "--data-dir")
            console.wait_text("#incidents tbody tr", "leaf7 swp2", "failing")
            console.click("#incidents button", "Acknowledge")
            console.wait_text("#incidents tbody tr", "acknowledged")
            console.click("#incidents button", "Mute")
            screenshot(console, "mute")
            console.confirm("Mute")
            console.wait_text("#incidents tbody tr", "muted")
            [mute] = server.json("/mute/json").values()
            equal(
                "the mute is for this port and kind",
                (mute["ports"], mute["kinds"], "end" in mute),
                (["10.9.0.7 2"], ["threshold"], True),
            )
            console.open("settings.html")
            console.wait_text("#durability", "--data-dir")
            console.wait_text("#mutes tbody tr", "threshold")
            screenshot(console, "list")
            console.click("#mutes button", "Delete")
            console.confirm("Delete")
            wait_equal("the mute is deleted", lambda: server.json("/mute/json"), {})
            console.open("switch.html?agent=leaf7")
            console.wait_text("#incidents tbody tr", "leaf7 swp2")

        wait_equal("the agent expires", lambda: server.json("/agents/json"), {}, 60)
        console.open("switch.html?agent=10.9.0.7")
        console.wait_text("#stage", "This switch is silent", "last seen")
        equal("the switch has its name", console.text("#title"), "leaf7")
        screenshot(console, "silent-switch")
        console.click("#incidents button", "Close", row="swp2")
        console.confirm("Close")
        console.wait_text("#incidents tbody tr", "swp2", "ended after")
        console.click("#stage button", "Retire")
        console.confirm("Retire")
        console.wait_text("#stage", "Unknown agent")

        console.open("settings.html")
        console.click("#new-destination")
        console.save(format="json", url=receiver.url("watchdog"), heartbeat=60)
        equal(
            "the heartbeat",
            wait_until("the destination", lambda: server.json("/notification/json").get("json"))["heartbeat"],
            60,
        )
        equal("no errors in the browser", console.page.console, [])
