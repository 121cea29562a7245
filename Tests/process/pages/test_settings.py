"""Setting Weir up without curl: each kind of definition is created and edited on the Settings page."""

import json
import time

import pytest
from alerts.support import QUIET, SECRET, Switch, hooks, put, threshold
from weirtest import check, equal, serving, wait_until
from weirtest.netbox import TOKEN, NetBox
from weirtest.scripts import LOOPBACK

from pages.jobs import console_of, create


@pytest.fixture
def server():
    with serving(*LOOPBACK, **QUIET) as server:
        yield server


@pytest.fixture
def console(browser, server):
    console = console_of(browser, server)
    yield console
    console.page.close()


def edit(console, section, **values):
    console.click(f"{section} button", "Edit")
    console.save(**values)


def test_destination_retains_its_secrets(console, server):
    with hooks() as receiver:
        url = receiver.url("pagerduty")
        create(console, "New destination", format="pagerduty", url=url, routingKey=SECRET, name="noc")
        console.wait_text("#destinations", "problems from warning, attacks")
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


def test_earlier_label_rules(console, server):
    wait_until("the facts are loaded", lambda: server.json("/history/labels/json")["complete"])
    create(console, "New label rule", labels="customer=test", switches="leaf*")
    is_shown = "document.querySelector('#earlier-labels-section').checkVisibility()"
    equal("a current rule is not among them", console.page.value(is_shown), False)
    edit(console, "#labels", labels="customer=acme")
    console.wait_text("#earlier-labels tbody tr", "customer=test", "oldest data to")
    console.click("#earlier-labels button", "Remove")
    console.confirm("Remove")
    console.page.wait("the section disappears", f"!{is_shown}")
    [version] = server.json("/history/labels/json")["versions"]
    equal("the current rule has its time", (version["rule"]["labels"], version["from"]), ({"customer": "acme"}, 0))


def test_maintenance_of_a_site(console, server):
    with Switch(server.sflow) as switch, hooks() as receiver:
        wait_until("the switch reports", lambda: server.json("/agents/json"))
        create(console, "New label rule", labels="site=ams1", switches="spine*")
        console.wait_text("#created .warn", "Warning")
        edit(console, "#labels", switches="leaf*")
        console.wait_text("#labels tbody tr", "site=ams1", "1 switch")

        # It is noon in the browser, whenever the test runs.
        zone = f"Etc/GMT{time.gmtime().tm_hour - 12:+d}"
        console.page.command("Emulation.setTimezoneOverride", {"timezoneId": zone})
        create(console, "Maintenance tonight", scope="site=ams1")
        console.wait_text("#mutes tbody tr", "scheduled", "site=ams1", "22:00", "06:00")
        mute = server.json("/mute/maintenance/json")
        check("it begins tonight", 8 < (mute["start"] / 1000 - time.time()) / 3600 <= 10, mute)
        edit(console, "#mutes", start="", scope="site=ams1, rack=")
        console.wait_text("#mutes tbody tr", "active", "rack=, site=ams1")
        equal("what lacks a label", server.json("/mute/maintenance/json")["filter"]["label.rack"], [{"empty": True}])

        put(server, "/notification/noc/json", url=receiver.url("noc"), problems=False)
        threshold(server, "noc")
        switch.fast = {2}
        console.open("incidents.html")
        console.wait_text("#incidents tbody tr", "leaf7 swp2", "muted")
        equal("nobody is notified", receiver.received, {})


def test_state_of_netbox(browser, directory):
    token = directory / "token"
    token.write_text(TOKEN)
    options = [*LOOPBACK, "--netbox-token-file", token, "--netbox-interval", 1]
    with NetBox() as netbox, serving(*options, "--netbox", netbox.url) as server:
        console = console_of(browser, server)
        console.open("settings.html")
        console.wait_text("#netbox .good", netbox.url, "devices")
        netbox.alter = lambda *_: (500, "{}")
        console.wait_text("#netbox .bad", "500", "Last complete read")
