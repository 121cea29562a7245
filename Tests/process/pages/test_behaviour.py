"""What all pages share: filters, search, the time range, focus, CSV, shared URLs, and working without the history."""

import itertools
import json
import socket
from urllib.parse import quote

import pytest
from alerts.mail_server import RECIPIENTS, mail_server
from alerts.support import QUIET, hooks
from weirtest import (
    CAPTURE_START,
    check,
    counters_sample,
    datagram,
    equal,
    generic_interface,
    host_description,
    port_name,
    send_udp,
    serving,
    wait_equal,
    wait_until,
)
from weirtest.captures import replay
from weirtest.console import Console
from weirtest.faults import simulate_faults
from weirtest.traffic import packet_sample

pytestmark = pytest.mark.timeout(240)


def anywhere(key, value):
    return f"({key}={value}|{key}.1={value}|{key}.2={value})"


FROM = anywhere("ipsource", "10.0.0.1")
FROM_NET = anywhere("ipsource", "10.0.0.0/8")
EITHER = f"({FROM}|{anywhere('ipdestination', '10.0.0.1')})"
FILTERS = {
    "10.0.0.1": EITHER,
    "host 10.0.0.1 AND not udp": f"{EITHER}&!(or:ipprotocol:ip6nexthdr=17)",
    "src 10.0.0.0/8 or dst fd00::/8": f"{FROM_NET}|{anywhere('ip6destination', 'fd00::/8')}",
    "not (10.0.0.1 or vlan=7)": f"!({EITHER}|vlan=7)",
    "02:00:00:00:0a:01": "(macsource=020000000A01|macdestination=020000000A01)",
    "source=10.0.0.1": FROM,
    "source!=10.0.0.1": f"!{FROM}",
    "service=443": None,
    "dst port 443": "or:tcpdestinationport:udpdestinationport=443",
    "tcp port 443": "(tcpsourceport=443|tcpdestinationport=443)",
    "udp src port dns and vlan 101": "udpsourceport=53&(vlan=101|(vlansource=101|vlandestination=101))",
    "tcp dst portrange 1-1023 and src net 10.0.0.0/8": f"range:[tcpdestinationport]:1:1023=true&{FROM_NET}",
    "tcp dst port 80 or https or arp": "tcpdestinationport=80|tcpdestinationport=443|ethernetprotocol=2054",
    "src vlan 10 or 20": "vlansource=10|vlansource=20",
    "src host 10.0.0.1 or 10.0.0.2": f"{FROM}|{anywhere('ipsource', '10.0.0.2')}",
    "ip6 or arp": "ip6source!=null|ethernetprotocol=2054",
    # The server's own language is unchanged.
    "or:ipsource:ip6source=10.0.0.1,10.0.0.2&!(vlan=null)": None,
    'url="this and that|10.0.0.1"': None,
    "dnsqname~.*\\.example": None,
}


@pytest.fixture
def outage(browser, directory):
    """A console on a fabric in which a link was down from 60 to 180 s, and has been repaired. The capture outlasts
    the next poll and the 150 s for which its incident waits for a recurrence."""
    [truth] = simulate_faults(
        directory / "fabric.pcap", "--fault", "link-down:duration=120", "--duration", 360, "--rate", 4000, "--roce"
    )
    with serving(*replay(directory / "fabric.pcap")) as server:
        server.wait_line("replayed ", 100)
        yield Console(browser.page(), f"http://127.0.0.1:{server.http}/"), server, truth


def test_filters_and_search(outage):
    console, server, _ = outage
    console.open()
    for text, expected in FILTERS.items():
        expanded = server.json(f"/match/json?match={quote(text)}")["filter"]
        equal(f"filter {text}", expanded, expected or text)
        equal(
            "the server accepts it",
            server.ask("/flow/f/json", "PUT", body=json.dumps({"value": "bytes", "filter": expanded})).status,
            204,
        )
    for name in console.page.value("import('./data/flow-language.js').then(module => [...module.shortKeys.keys()])"):
        if name in ("sourceport", "destinationport", "service"):
            query = f"/history/flows/ALL/json?aggMode=sum&exact=true&n=5&keys={name}"
            largest = server.json(query)["flows"]
            equal("there are ports to compare", len(largest), 5)
            for flow in largest:
                equal(
                    "the server selects that port", server.json(f"{query}&match={name}={flow['key']}")["flows"], [flow]
                )
        rows = server.get(f"/history/flows/ALL/csv?layout=rows&n=1&keys={name}").text
        check("and names their columns", f'"{name}"' in rows.splitlines()[0].split(","), rows)
    for port, name in console.page.value("import('./data/services.js').then(module => module.services)").items():
        equal("and its services", server.json(f"/match/json?match=tcp+src+{name}")["filter"], f"tcpsourceport={port}")
    for text, page, selector, expected in [
        ("LEAF2", "switch.html", "#title", "leaf2"),
        ("10.0.1.3", "switch.html", "#title", "leaf3"),
        ("leaf1 swp49", "port.html", "#title", "leaf1 swp49"),
        ("spine2:SWP3", "port.html", "#title", "spine2 swp3"),
        ("host1", "host.html", "#locations", "leaf1 swp1"),
        ("0200.0000.0101", "host.html", "#locations", "leaf1 swp1"),
        ("fd00:1:1::1", "host.html", "#locations", "leaf1 swp1"),
        ("10.1.1.0/24", "flows.html", "#flows", "10.1.1.1"),
        ("10.1.1.1 -> 10.1.0.0/16", "path.html", "#hops", "leaf1 swp1"),
        ("vlan 101", "flows.html", "#flows tbody tr:first-child", "host"),
    ]:
        console.search(text, leads_to=page)
        check(f"search for {text}", expected in console.text(selector), console.text(selector))
    console.search("https", leads_to="flows.html")
    # The largest flow is a host's tunnel that carries HTTPS.
    equal("search for https", {row[2] for row in console.rows("#flows")}, {"443 https", "4789 vxlan"})
    console.open("flows.html")
    console.click("[data-preset=RoCE]", leads_to="")
    check("the preset RoCE has operations", "write" in console.text("#flows").lower(), console.text("#flows"))
    console.page.type("#search", "nothing")
    console.wait_text("#search-results", "No host, switch, port or job")
    equal("no errors in the browser", console.page.console, [])
    for text, key in ("tenant=storage", "tenant"), ("tcp and foo=bar", "foo"):
        console.open()
        console.page.type("#search", text)
        console.wait_text("#search-results", f"unknown flow key '{key}'")
        equal(
            "an invalid filter is not offered", console.page.value("document.querySelector('#search-results a')"), None
        )
    console.open()
    console.search("dnsqname=example.com", leads_to="flows.html")
    equal("a valid one is, even without such traffic", console.parameter("filter"), "dnsqname=example.com")


def test_time_range(outage):
    console, _, truth = outage
    port, begin = f"{truth['node']} {truth['port']}", int(truth["begin"])
    ends = (port, f"{truth['peer']} {truth['peerPort']}")
    console.open()
    console.wait_text("#verdict", "No problems found", "48 ports")
    outages = [row for row in console.rows("#incidents") if "down" in row[1]]
    check("the outage is listed once", len(outages) == 1 and any(end in outages[0][1] for end in ends), outages)
    note = console.text("#talkers")
    check("the default range is fitted to the capture", "Recorded since" in note and "Nothing" not in note, note)
    console.drag("#chart canvas", 0.1, 0.2)
    check(
        "and so is its chart", 0 < int(console.parameter("from")) / 1000 - CAPTURE_START < 60, console.parameter("from")
    )
    console.open("incidents.html")
    step = console.page.value("import('./data/flows.js').then(flows => flows.topFlows({keys: []})).then(r => r.step)")
    check("the default of a day gets shorter steps", step < 60_000, step)
    console.open("index.html?from=-15m")
    check(
        "in a chosen range, the time before the capture is a gap",
        "Nothing was recorded for 9 min" in console.text("#talkers"),
        console.text("#talkers"),
    )

    console.open(f"index.html?from={begin + 30_000}&to={begin + 90_000}")
    equal(
        "with the same severity, start and duration in a range within it",
        [row for row in console.rows("#incidents") if "down" in row[1]],
        outages,
    )
    console.click("nav a", "Fabric", leads_to="topology.html")
    first = console.rows("#links")[0]
    check(
        "another page retains the range, and shows the state of that time", port in first and first[2] == "down", first
    )
    console.click("button", "−", leads_to="")
    equal("zooming out", [int(console.parameter(name)) - begin for name in ("from", "to")], [0, 120_000])
    console.click("button", "1 h", leads_to="")
    equal(
        "a live range",
        (console.parameter("from"), console.parameter("to"), {row[2] for row in console.rows("#links")}),
        ("-1h", None, {"up"}),
    )
    console.page.value("history.back()")
    console.wait_text("#links tbody tr", port, "down")
    console.click("#range")
    console.page.value("(field => { field.value = '2023-11-14T22:13:20'; })(document.querySelector('dialog input'))")
    console.click("dialog button", "Apply", leads_to="")
    equal(
        "a typed range, in local time",
        int(console.parameter("from")),
        console.page.value("new Date('2023-11-14T22:13:20').getTime()"),
    )
    for query in ["from=x&to=y", "from=9&to=1", "from=-0s", "from=-99999999999w", f"from=1&to={10**30}"]:
        console.open(f"index.html?{query}")
        equal(f"{query}: no errors in the browser", console.page.console, [])


def test_shared_urls(outage):
    console, server, _ = outage
    server.ask(
        "/flow/pairs/json", "PUT", body='{"keys":"ipsource,ipdestination","value":"bytes","filter":"ipsource=10.1.1.1"}'
    )
    port_flows = "keys=or:ipsource:ip6source,or:ipdestination:ip6destination&agents=10.0.1.1&filter=inputifindex%3D1|outputifindex%3D1"
    for path, selector, texts in [
        ("agents.html?agent=leaf1", "#ports", ["swp49"]),
        ("agents.html?find=spine&sort=1&down=y", "#agents tbody tr:first-child", ["spine2"]),
        ("flows.html?name=pairs&from=-1m", "main", ["pairs", "10.1.1.1"]),
        (f"flows.html?{port_flows}", "#results", ["leaf1 swp1", "10.1.1.1"]),
        ("metrics.html?metric=1.ifinoctets&statistic=max&agents=10.0.1.1", "#rows", ["leaf1 swp1"]),
    ]:
        console.page.go(f"{console.base}html/{path}")
        console.wait_text(selector, *texts)
        equal(f"{path}: no errors in the browser", console.page.console, [])
    console.open("flows.html?name=pairs&keys=vlan")
    equal("opening a link changes no definition", server.json("/flow/pairs/json")["keys"], "ipsource,ipdestination")


def test_table(browser, server, directory):
    console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
    console.open("audit.html")
    page = console.page
    page.value("""import('./components/columns.js').then(({table, nameColumn, numberColumn}) => {
        const place = document.querySelector('main').appendChild(Object.assign(document.createElement('div'), {id: 'test'}));
        const shown = table(place, {label: 'Test', key: row => row[0], columns: [nameColumn('Name', row => row[0], () => '#'), numberColumn('Value', row => row[1])]});
        window.show = rows => shown.show(rows);
    })""")
    page.value("show([...'abcde'].map(name => [name, 1])); document.querySelector('#test .scroll').focus()")
    for _ in range(5):
        page.press("Tab", 9)
    for order in ["edcba", "cabde", "abdec", "xycz", "ab"]:
        page.value(f"show([...'{order}'].map(name => [name, Math.random()]))")
        equal(f"{order}: the focus stays", page.value("document.activeElement.textContent"), "c")
        equal(
            f"{order}: the order",
            "".join(row[0] for row in console.rows("#test")),
            order if "c" in order else order + "c",
        )
    texts = ["=1+1", " @x", "-2", 'a,"b"\nc', "Zürich"]
    page.value(f"show({json.dumps([[text, value] for text, value in zip(texts, [1234567.5, -1, 0, None, 2])])})")
    equal(
        "CSV has no formulas, and numbers in full",
        [list(row.values()) for row in console.download("#test", directory)],
        [["'=1+1", "1234567.5"], ["' @x", "-1"], ["'-2", "0"], ['a,"b"\nc', ""], ["Zürich", "2"]],
    )


def test_without_the_history(browser):
    with serving("--demo", "--history-memory", "0") as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        for path, selector in [
            ("index.html", "#talkers"),
            ("port.html?agent=10.0.1.1&ifindex=1", "#in-flows"),
            ("flows.html", "#flows"),
        ]:
            console.open(path)
            console.wait_text(selector, "10.1.1.1", "The history is disabled")
            is_total = "port.html" not in path
            equal(
                f"{path}: totals are lower bounds",
                [text in console.text(selector) for text in ("≥", "busiest port")],
                [is_total] * 2,
            )
            equal(
                f"{path}: the browser reports only that",
                [line for line in console.page.console if "404" not in line],
                [],
            )
        for path in [
            "host.html?address=10.1.1.1",
            "path.html?source=10.1.1.1",
            "drops.html",
            "metrics.html",
            "switch.html?agent=leaf1",
            "health.html",
        ]:
            console.open(path)
            equal(f"{path}: no failure", console.text(".failure").strip(), "")
            equal(f"{path}: no exception", [line for line in console.page.console if "404" not in line], [])
        # A request that is under way when its page is left creates a definition that only expires. A paused page sends
        # none.
        console.open("flows.html?keys=vlan")
        console.click("#pause", leads_to="")

        def is_defined():
            return any(definition["keys"] == "vlan" for definition in server.json("/flow/json").values())

        check("the page has a temporary definition", is_defined())
        console.open("cluster.html")
        wait_equal("which is deleted on leaving", is_defined, False)


def test_a_mail_destination(browser):
    with serving("--sflow-port", "0", "--http-hostname", "127.0.0.1", **QUIET) as server, mail_server() as mailbox:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open("settings.html")
        console.click("#new-alert")
        mail = mailbox.definition
        console.save(format="email", url=mail["url"], sender=mail["from"], recipients="old@example.com", tls=False)
        console.click("#destinations button", "Edit")
        console.save(recipients=",".join(RECIPIENTS))
        console.wait_text("#rules", "ifoututilization", "email")
        console.click("button.test")
        console.wait_text("#test-result", "email accepted")
        equal("the recipients", mailbox.envelopes[0].rcpt_tos, RECIPIENTS)


def test_an_alert_fires_and_is_audited(browser):
    with serving("--sflow-port", "0", "--http-hostname", "127.0.0.1", **QUIET) as server, hooks() as receiver:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open("settings.html")
        console.click("#new-alert")
        console.save(url=receiver.url("slack"))
        console.wait_text("#rules", "ifinutilization", "ifoututilization")
        console.wait_text("#destinations", "nothing sent yet")
        sequences = itertools.count(1)

        def overload():
            sequence = next(sequences)
            port = counters_sample(sequence, 0, 2, generic_interface(2, out_octets=sequence * 10**9), port_name("swp2"))
            packet = packet_sample(sequence, socket.inet_aton("10.0.0.1"), socket.inet_aton("10.0.0.2"))
            send_udp(
                server.sflow,
                [
                    datagram(
                        "192.0.2.1", sequence, counters_sample(sequence, 2, 1, host_description("leaf7")), port, packet
                    )
                ],
            )
            console.page.pump(1)
            return receiver.received.get("slack")

        check("Slack is notified", "leaf7 swp2" in json.dumps(wait_until("a notification", overload, 60)))
        console.open("incidents.html")
        console.click("#incidents a", "leaf7 swp2", leads_to="incident.html")
        equal("the alert opens its incident, with the port's traffic", console.rows("#flows")[0][0], "10.0.0.1")
        console.wait_text("#notifications tbody tr", "slack", "firing")

        console.open("settings.html")
        console.click("#rules button", "Edit", row="ifoututilization-80")
        console.save(value=85)
        wait_equal(
            "editing a threshold retains its destination",
            lambda: [server.json("/threshold/ifoututilization-80/json").get(name) for name in ("value", "notify")],
            [85, ["slack"]],
        )
        console.click("nav a", "System", leads_to="health.html")
        console.click("nav a", "Audit log", leads_to="audit.html")
        console.wait_text("#entries tbody tr", "PUT /threshold/ifoututilization-80/json", '"value":80', '"value":85')

        receiver.statuses["slack"] = 403
        console.open("settings.html")
        console.click("button.test")
        console.wait_text("#test-result", "failed", "403")
