"""Setting Weir up without curl: each kind of definition is created and edited on the Settings page."""

import json

import pytest
from alerts.support import QUIET, SECRET, Switch, hooks, threshold
from weirtest import equal, serving
from weirtest.scripts import LOOPBACK

from .test_causes import console_of
from .test_jobs import done


@pytest.fixture
def server():
    with serving(*LOOPBACK, **QUIET) as server:
        yield server


@pytest.fixture
def console(browser, server):
    console = console_of(browser, server)
    yield console
    console.page.close()


def create(console, button, **values):
    console.open()
    console.click("nav a", "Settings", leads_to="settings.html")
    console.click("main button", button)
    console.save(**values)
    done(console, button)


def edit(console, section, **values):
    console.click(f"{section} button", "Edit")
    console.save(**values)


def test_destination_retains_its_secrets(console, server):
    with hooks() as receiver:
        url = receiver.url("pagerduty")
        create(console, "New destination", format="pagerduty", url=url, routingKey=SECRET, name="noc")
        edit(console, "#destinations", problems="critical")
        console.wait_text("#destinations", "problems from critical")
        console.click("button.test")
        console.wait_text("#test-result", "noc accepted")
        body = json.dumps({"format": "pagerduty", "url": receiver.url("other")})
        response = server.ask("/notification/noc/json?keepSecrets=true", "PUT", body=body)
        equal("another URL does not inherit the key", response.status, 400)


def test_editing_changes_only_what_was_edited(console, server):
    threshold(server, "a", "b", filter={"ifalias": ["<b>Acme</b>, Inc", "x, y=z"]}, severity="info", duration=0.5)
    before = server.json("/threshold/fast/json")
    console.open("settings.html")
    console.wait_text("#rules", "<b>Acme</b>")
    edit(console, "#rules", value=7)
    equal("the threshold", server.json("/threshold/fast/json"), before | {"value": 7})
    edit(console, "#rules", filter="")
    with Switch(server.sflow):
        console.open("incidents.html")
        console.wait_text("#incidents button", "informational")
        equal("informational incidents are hidden", console.rows("#incidents"), [])
        console.click("#incidents button", "informational")
        console.wait_text("#incidents tbody tr", "info", "leaf7")


def test_network_names(console, server):
    create(console, "New address group", networks="storage = 10.1.1.0/24, 10.1.2.0/24\nweb = 10.2.0.0/16")
    edit(console, "#networks", networks="web = 10.3.0.0/16")
    for values, message in [({"name": "networks"}, "is in use"), ({"networks": "x = 10.0.0.300"}, "10.0.0.300")]:
        console.click("#new-group")
        console.fill(**{"networks": "x = 10.0.0.0/8"} | values)
        console.click("dialog[open] button.main")
        console.wait_text("dialog[open] .refusal", message)
        console.click("dialog[open] button", "Cancel")
    equal("the group", server.json("/group/json"), {"networks": {"web": ["10.3.0.0/16"]}})
    console.click("#networks a", "Traffic", leads_to="flows.html")
    equal("its keys are valid", console.text("#results .failure"), "")
