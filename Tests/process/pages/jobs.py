"""Shared by the tests that follow an operator's tasks in the console and report their clicks."""

import os
import pathlib

from weirtest import check, equal, figure
from weirtest.console import Console


def console_of(browser, server):
    console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
    console.fabric = "causes"
    return console


class Fault:
    def __init__(self, fields):
        self.port, self.peer = f"{fields['node']} {fields['port']}", f"{fields['peer']} {fields['peerPort']}"
        self.node, self.host, self.host_address = fields["node"], fields["peer"], fields["peerAgent"]
        self.pairs = [tuple(flow.split(",")[:2]) for flow in fields.get("flows", "").split(";") if flow]
        self.begin, self.end = int(fields["begin"]), int(fields["end"])


def pairs(console, selector):
    return [(row[0].split()[0], row[1].split()[0]) for row in console.rows(selector)]


def done(console, job):
    check(f"{job}: at most three clicks", console.clicks <= 3, console.clicks)
    equal(f"{job}: no errors in the browser", console.page.console, [])
    figure(f"clicks: {job}", console.clicks)
    if folder := os.environ.get("SCREENSHOTS"):
        console.page.screenshot(pathlib.Path(folder, f"{console.fabric} - {job}.png"), whole=True)


def create(console, button, **values):
    console.open()
    console.click("nav a", "Settings", leads_to="settings.html")
    console.click("main button", button)
    console.save(**values)
    done(console, button)
