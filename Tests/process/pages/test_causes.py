"""From "something is wrong" to the cause. Each job starts at the first page, takes at most three clicks, and must name
the fault that the simulator has planted."""

import json
import re

import pytest
from alerts.support import QUIET, Switch, hooks, put
from security.accounts import add_token
from weirtest import check, counters_sample, datagram, equal, generic_interface, running, send_udp, serving, wait_until
from weirtest.captures import replay
from weirtest.faults import simulate_faults
from weirtest.scripts import LOOPBACK

from pages.jobs import Fault, console_of, done, pairs

pytestmark = pytest.mark.timeout(400)

SECONDS = 480
# The switch returns so early that the hold of its incident ends within the capture.
FAULTS = "dark-lane:start=380,saturation:start=400,link-down:start=200:duration=120,switch-silent:start=220:duration=80,saturation:start=80:duration=80"


def copied(console, label):
    console.page.value("addEventListener('copy', () => { window.copied = getSelection().toString(); })")
    console.click("button", label)
    return console.page.wait("the text is copied", "window.copied")


def what_happened(console, down, silent):
    console.open()
    console.click("nav a", "Incidents", leads_to="incidents.html")
    equal("the last day", console.text(".time [aria-pressed=true]"), "24 h")
    console.wait_text("#incidents tbody tr", "critical", down.port, "was down", "ended after 2 min")
    console.wait_text("#incidents tbody tr", silent["node"], "stopped sending", "ended after")
    console.click("#changes")
    console.wait_text("#incidents tbody tr", "Changed notification noc")
    done(console, "What happened last night")
    console.click(".chart-tools a", "Alert on this", leads_to="settings.html")
    console.wait_text("#preset-note", "all traffic", "counting each packet once")
    console.open(f"port.html?agent={silent['agent']}&ifindex=1&from={int(silent['begin']) - 60_000}&to={silent['end']}")
    equal(
        "a port of a silent switch was not simply up",
        (console.rows("#status-table")[0][1], console.text("#verdict .good")),
        ("partly unknown", ""),
    )
    console.open("incidents.html")
    console.search(down.port, leads_to="port.html")
    check(
        "the repaired port mentions its outage",
        "was down" in console.text("#figures") and down.port in console.text("#incidents"),
        console.text("main"),
    )
    console.page.wait(
        "which each chart marks",
        "[...document.querySelectorAll('canvas')].every(chart => /marked: .* was down/.test(chart.ariaLabel))",
    )
    console.click("#incidents a", "was down", leads_to="incident.html")
    console.wait_text("#recorded-summary", "Reported as", "is down")
    console.click("#symptoms a", "was down", leads_to="port.html")
    console.wait_text("#verdict", "was down", "no problem now")
    equal(
        "only one member was down",
        {row[0] for row in console.rows("#status-table") if row[1] != "up"},
        {down.port, down.peer},
    )


def what_caused_the_spike(console, spike):
    console.open("index.html?from=-15m")
    # The chart has 15 minutes, and its axis takes the first 5 % of the width.
    console.drag("#chart canvas", 0.58, 0.655)
    console.wait_text("#explanation strong", "rose", spike.host, "5201 iperf")
    check(
        "the conversations",
        all(
            any(
                f"{source} " in row[0] and destination in row[0] and row[1].startswith("+")
                for row in console.rows("#changed-conversations")
            )
            for source, destination in spike.pairs
        ),
        console.rows("#changed-conversations"),
    )
    equal("the port", console.rows("#changed-outputPorts")[0][0], spike.port)
    done(console, "What caused this spike")
    console.click("#pause", leads_to="")
    equal("a live range has no comparison", (console.text("#explanation"), console.parameter("explain")), ("", None))


def who_is_affected(console, full):
    console.open()
    console.click("nav a", "Incidents", leads_to="incidents.html")
    console.click("#incidents a", full.port, leads_to="incident.html")
    console.wait_text("#symptoms tbody tr", "cause", full.port)
    equal("the affected traffic", set(pairs(console, "#flows")[:3]), set(full.pairs))
    ticket = copied(console, "Copy for ticket")
    check(
        "the ticket has the cause, the traffic and a link",
        all(
            text in ticket
            for text in (full.port, f"{full.host_address} ({full.host})", f"incident.html?id={console.parameter('id')}")
        ),
        ticket,
    )
    done(console, "What is wrong, and who is affected")
    console.page.look(390)
    equal("the page fits a phone", console.page.value("document.documentElement.scrollWidth"), 390)
    console.page.look(1280)


def is_it_the_network(console, spike):
    source, destination = spike.pairs[0]
    console.open()
    console.search(f"{source} to {spike.host}", leads_to="path.html")
    console.wait_text("#forward", spike.port, "Filled by", *(sender for sender, _ in spike.pairs))
    widths = console.page.value(
        "[...document.querySelectorAll('path.link.lit')].map(line => parseFloat(getComputedStyle(line).strokeWidth))"
    )
    check("the width of a link shows its rate", max(widths) > 4 * min(widths), widths)
    done(console, "Is it the network")
    console.open(f"path.html?source={destination}&destination={source}")
    console.wait_text("#return", spike.port)
    console.open(
        f"path.html?source=host1&destination=10.1.0.0/16&from={spike.begin - 50_000}&to={spike.begin - 20_000}"
    )
    console.wait_text("#forward .good", "No loss or congestion found")
    equal(
        "its limits are one line", console.page.value("document.querySelectorAll('#verdict details[open]').length"), 0
    )


def is_this_cable_bad(console, dark, lane):
    console.open()
    console.click("#incidents td[data-title=Location] a", dark.port, leads_to="port.html")
    console.wait_text("#verdict .warn", dark.port, f"lane {lane}")
    equal("the dark lane is first", console.rows("#lanes")[0][:3], [dark.port, lane, "no light"])
    members = {row[0] for row in console.rows("#ports")}
    check("both ends with their members", len(members) == 4 and {dark.port, dark.peer} <= members, members)
    check(
        "the LAG is named by them",
        dark.port.split()[1] in console.text("#link-name") and "10000" not in console.text("#link-name"),
        console.text("#link-name"),
    )
    done(console, "Is this cable bad")


def can_i_trust_it(console):
    console.open()
    console.click("nav a", "System", leads_to="health.html")
    console.wait_text("#coverage", "32 of 32 transit ports")
    console.wait_text("#sampling", "Samples and counters agree")
    done(console, "Can I trust these numbers")


def names_and_filters(console, directory):
    console.open("flows.html?keys=source&filter=src+host1")
    [row] = console.download("#flows", directory)
    equal("a host is one row, with its name", (row["source"], row["source name"]), ("10.1.1.1 fd00:1:1::1", "host1"))
    check("without a mark for its IPv6 address", "+" not in console.text("#flows"), console.text("#flows"))
    console.page.look(390)
    console.open("flows.html?filter=ip6")
    check("IPv6 is in lower case", "fd00:" in console.text("#flows") and "FD00" not in console.text("main"))
    check(
        "a phone shows the rates",
        console.page.value("document.querySelector('#flows td.bar:not([data-only])').getBoundingClientRect().right")
        <= 390,
    )
    console.page.look(1280)
    for text, message in [
        ("tcp port 443 and hots1", "'hots1' in the filter is not a known name"),
        ("host1 and ipsorce=1", "'ipsorce=1' in the filter: unknown flow key"),
    ]:
        console.page.type("[name=filter]", text)
        console.page.press("Enter", 13)
        console.wait_text("#results .failure", message)
        check(
            "the error is below the form",
            console.page.value("document.querySelector('#results .failure').offsetTop") < 400,
        )


def workloads(console, server, spike):
    address = spike.pairs[0][0]
    put(server, "/workload/backup/json", addresses=[address], start=spike.begin - 80_000, end=spike.end)
    put(server, "/workload/web/json", addresses=[address], start=spike.end)
    for start, end, expected in [
        (spike.begin, spike.end, "backup"),
        (spike.end, spike.end + 200_000, "web"),
        (spike.begin, spike.end + 9_000, "backup, then web"),
    ]:
        console.open(f"flows.html?keys=source&filter=src+{address}&from={start}&to={end}")
        equal("the owner at that time", console.text("#flows .host-name").split(" · ")[-1], expected)
    console.search("backu", leads_to="flows.html")
    equal("a workload's flows", pairs(console, "#flows")[0], spike.pairs[0])


def shared_view(console, browser, server):
    console.open("flows.html?keys=service&filter=host1&from=-1h")
    console.click("#saved-views")
    console.wait_text("dialog", "Nothing is saved")
    console.page.type("[name=view]", "<b>host1</b> / services")
    console.click("dialog button", "Save")
    console.wait_text("dialog tbody", "<b>host1</b> / services")
    done(console, "Share this view")
    colleague = console_of(browser, server)
    colleague.open()
    colleague.click("#saved-views")
    colleague.click("dialog a", "services", leads_to="flows.html")
    equal(
        "a colleague gets the same",
        [colleague.parameter(name) for name in ("keys", "filter", "from")],
        ["service", "host1", "-1h"],
    )


@pytest.mark.budget(15)
def test_causes(browser, directory):
    path = directory / "fabric.pcap"
    dark, full, down, silent, spike = simulate_faults(
        path, "--fault", FAULTS, "--duration", SECONDS, "--rate", 4000, "--optics", "--lag", 2
    )
    with serving(*replay(path), **QUIET) as server, hooks() as receiver:
        server.wait_line("replayed ", 200)
        put(server, "/notification/noc/json", url=receiver.url("noc"), problems=False)
        console = console_of(browser, server)
        what_happened(console, Fault(down), silent)
        what_caused_the_spike(console, Fault(spike))
        who_is_affected(console, Fault(full))
        is_it_the_network(console, Fault(spike))
        is_this_cable_bad(console, Fault(dark), dark["lane"])
        can_i_trust_it(console)
        names_and_filters(console, directory)
        workloads(console, server, Fault(spike))
        shared_view(console, browser, server)


def test_silent_switch_and_readers(browser, directory):
    [silent] = simulate_faults(
        directory / "fabric.pcap", "--fault", "switch-silent:start=60", "--duration", 116, "--rate", 8000
    )
    add_token(directory / "users", "tool", "admin")
    with serving(*replay(directory / "fabric.pcap"), "--users-file", directory / "users", "--anonymous-read") as server:
        server.wait_line("replayed ", 100)
        console = console_of(browser, server)
        console.open(f"switch.html?agent={silent['node']}")
        equal("its ports are unknown", {tuple(row[1:4]) for row in console.rows("#ports")}, {("unknown", "–", "–")})
        console.page.wait(
            "its chart ends in a gap", "document.querySelector('#chart canvas').ariaLabel.includes('latest: –')"
        )
        check(
            "a reader is offered no changes",
            not re.search("Acknowledge|Alert on this", console.text("main")),
            console.text("main"),
        )
        console.open("settings.html")
        console.wait_text("#access", "require the role write")
        check(
            "and no form",
            not re.search("New |Maintenance|Edit|Delete|Test", console.text("main")),
            console.text("main"),
        )


def test_why_is_nothing_arriving(browser):
    with serving(*LOOPBACK, "--sflow-allow", "192.0.2.0/24") as server:
        send_udp(server.sflow, [datagram("10.9.0.7", 1, counters_sample(1, 0, 1, generic_interface(1)))])
        console = console_of(browser, server)
        console.open()
        console.wait_text("#stage", "allow list", "127.0.0.1")
        console.click("#stage a", "Health", leads_to="health.html")
        console.wait_text("#diagnosis", "--sflow-allow")
        equal("the rejected source", console.rows("#rejected"), [["127.0.0.1", "10.9.0.7", "source not allowed", "1"]])
        console.click("#platforms button", "Junos")
        check(
            "the commands have the real address and port",
            f"collector 127.0.0.1 udp-port {server.sflow}\n" in copied(console, "Copy"),
        )
        done(console, "Why is nothing arriving")


def create_alert(console, value):
    console.click(".chart-tools a", "Alert on this", leads_to="settings.html")
    # The threshold has the focus.
    console.page.command("Input.insertText", {"text": value})
    console.click("button", "Create alert")
    console.wait_text("#created", "Created")


def test_alert_on_a_flow_view(browser):
    with (
        serving(*LOOPBACK, **QUIET) as server,
        hooks() as receiver,
        running("simulate", "--target", f"127.0.0.1:{server.sflow}"),
    ):
        put(server, "/notification/noc/json", url=receiver.url("noc"), problems=False)
        console = console_of(browser, server)
        console.open()
        console.search("src 10.1.1.1", leads_to="flows.html")
        console.wait_text("#flows", "10.1.1.1")
        create_alert(console, "0.5")
        done(console, "Alert me on this view")
        message = receiver.wait("noc", 1)[0]
        check(
            "only flows of the view fire",
            all(one["labels"]["flowKey"].startswith("10.1.1.1,") for one in message["conditions"]),
            message,
        )
        console.open(message["url"].split("/html/")[1])
        console.wait_text("#notifications tbody tr", "noc", "firing")
        equal(
            "the incident has the flows of the view", {source for source, _ in pairs(console, "#flows")}, {"10.1.1.1"}
        )
        console.click("#actions button", "Acknowledge")
        console.wait_text("#figures", "acknowledged")
        console.click("#actions button", "Mute")
        console.confirm("Mute")
        console.wait_text("#figures", "muted")


def test_alert_on_a_counter_view(browser):
    with serving(*LOOPBACK, **QUIET) as server, hooks() as receiver, Switch(server.sflow) as switch:
        put(server, "/notification/noc/json", url=receiver.url("noc"), problems=False)
        wait_until("the switch reports", lambda: server.json("/agents/json"))
        console = console_of(browser, server)
        console.open("metrics.html?metric=2.ifspeed&agents=leaf7")
        create_alert(console, "5000000000")
        send_udp(server.sflow, [datagram("10.9.0.8", 1, counters_sample(1, 0, 2, generic_interface(2, 9 * 10**9)))])
        switch.fast = {1, 2}
        check("the port of the view fires", "leaf7 swp2" in json.dumps(receiver.wait("noc", 1)))
        equal(
            "and no other",
            {(event["agent"], event["dataSource"]) for event in server.json("/events/json")},
            {("10.9.0.7", "2")},
        )
