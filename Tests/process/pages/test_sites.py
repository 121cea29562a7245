"""The jobs of a fabric with sites and pods, each in at most three clicks, and the agreement of all pages with the
simulator's truth."""

import json
import re
import struct
import subprocess
import urllib.parse

import pytest
from weirtest import check, equal, framed, wait_until, weir
from weirtest.console import Console
from weirtest.faults import simulate_faults
from weirtest.switches import Network, frame, replayed

from pages.support import done, near, number

pytestmark = pytest.mark.timeout(400)

SECONDS = 640
HOST_SPEED = 25e9
CUSTOMER = 'Müller "&" Söhne'
RULES = {
    "amsterdam": {"switches": ["pod1-*", "pod2-*", "core*"], "labels": {"site": "ams1"}},
    "frankfurt": {"switches": ["pod3-*"], "labels": {"site": "fra1"}},
    # For the hosts that send too little to be located.
    "amsterdam-hosts": {"prefixes": ["10.128.0.0/16"], "labels": {"site": "ams1"}},
    "frankfurt-hosts": {"prefixes": ["10.128.6.0/23"], "labels": {"site": "fra1"}},
    "pods": {"name": "^(pod[0-9]+)-", "labels": {"pod": "$1"}},
    # The two busiest ports. The value must survive HTML, URLs and filters.
    "transit": {"ports": ["pod1-leaf1:swp2", "pod1-leaf2:swp2"], "labels": {"provider": "<b>AT&T, Inc."}},
    "customer": {"ports": ["pod1-leaf1:swp2", "pod2-leaf1:swp1"], "labels": {"customer": CUSTOMER}},
}


class Truth:
    """Of three pods with constant traffic, in bit/s."""

    def __init__(self, path):
        options = f"--pods 3 --leaves 4 --spines 2 --hosts 4 --rate 500000 --duration {SECONDS}"
        command = [weir(), "simulate", "--write", path, "--fault", "link-down:start=560", *options.split()]
        text = subprocess.run(command, check=True, capture_output=True, text=True).stdout
        self.total = 8 * int(re.search(r"bytesPerSecond=(\d+)", text)[1])
        self.first, self.second = [8 * int(rate) for rate in re.findall(r"ifinoctets=(\d+)", text)[:2]]


def column(console, selector, title, row=""):
    """The cells of a column, in the rows that have a text."""
    index = [text.strip() for text in console.text(f"{selector} th").split("\n")].index(title)
    return [cells[index] for cells in console.rows(selector) if row in " ".join(cells)]


def where_is_the_trouble(console):
    console.open()
    console.click("nav a", "Fabric", leads_to="topology.html")
    equal("the sites", console.text("#map h3 a").split(), ["ams1", "fra1"])
    equal("only one pod is marked", console.text("#map .card:is(.bad, .warn) h4 a"), "pod1")
    check("its link counts once", "Failed links\n1\n" in console.text("#map-figures"), console.text("#map-figures"))
    console.click("#map h4 a", "pod1", leads_to="topology.html")
    equal("the pod's switches", len(console.text("#map .cells .name").split()), 6)
    equal("both ends", console.text(".cells :is(.critical, .warning) .name").split(), ["pod1-spine1", "pod1-leaf1"])
    console.click("#map .cells a", "pod1-leaf1", leads_to="switch.html")
    equal("the switch", console.parameter("agent"), "10.0.0.1")
    done(console, "Where is the trouble")
    console.open("agents.html")
    equal("Devices marks the same", column(console, "#agents", "Device", "problem"), ["pod1-leaf1", "pod1-spine1"])


def scope_applies_everywhere(console):
    console.open()
    console.click("#scope")
    console.click("#scope-dialog dd button", "fra1", leads_to="index.html")
    check("no incident or port of another site", "pod1" not in console.text("main"), console.text("main"))
    for title, page in [("Fabric", "topology"), ("Devices", "agents"), ("ECMP", "ecmp"), ("Capacity", "capacity")]:
        console.click("nav a", title, leads_to=f"{page}.html")
        equal(f"{title} has only that site", set(re.findall(r"(pod\d)-", console.text("main"))), {"pod3"})
    console.search("pod1-leaf1", leads_to="switch.html")
    console.wait_text("main", "swp5", "down")
    console.click(".scope .chip", leads_to="switch.html")
    equal("the scope is removed", console.parameter("label.site"), None)
    for text, site in ("fra1", "fra1"), ("site=ams", "ams1"):
        console.search(text, leads_to="index.html")
        equal("a search selects a label", console.parameter("label.site"), site)
    equal("no errors in the browser", console.page.console, [])


def who_talks_to_whom(console, truth):
    console.open()
    console.click("nav a", "Traffic", leads_to="flows.html")
    console.click("nav a", "Matrix", leads_to="matrix.html")
    near("the matrix has all traffic", number(console.text("#summary")), truth.total, 0.04)
    rows = console.rows("#matrix")
    equal("between the sites", [row[0] for row in rows][:2], ["ams1", "fra1"])
    near("half of a pod's traffic leaves it", number(rows[1][1]), number(rows[1][-1]) / 2, 0.1)
    console.click("#matrix tbody a", row="fra1", leads_to="flows.html")
    near("a cell's conversations", sum(map(number, column(console, "#flows", "Mean"))), number(rows[1][1]), 0.05)
    done(console, "Who talks to whom")

    console.open("matrix.html?rows=provider&columns=site")
    near("a label of ports", number(console.rows("#matrix")[0][-1]), truth.first + truth.second, 0.06)
    console.click("#matrix tbody a", leads_to="flows.html")
    equal("its hosts", {row[0].rstrip("↗") for row in console.rows("#flows")}, {"10.128.0.2", "10.128.0.130"})


def what_do_we_owe(console, truth, directory):
    console.open()
    console.click("nav a", "Fabric", leads_to="topology.html")
    console.click("nav a", "Capacity", leads_to="capacity.html")
    equal("the month of the capture", console.text("#period option:checked"), "November 2023")
    equal("the link to upgrade", console.rows("#link-usage")[0][0], "pod1-leaf1 swp2")
    bill, _ = console.download("#label-usage", directory)
    equal("the provider", (bill["Name"], bill["Ports"]), (RULES["transit"]["labels"]["provider"], "2"))
    rate = truth.first + truth.second
    near("its 95th percentile", float(bill["95th in (bit/s)"]), rate)
    near("in percent of their speed", float(bill["95th of speed (%)"]), 100 * rate / (2 * HOST_SPEED))
    near("also above the chart", number(console.text("#figures")), rate)
    near("its volume, except before the first poll", float(bill["Volume in (bytes)"]), rate / 8 * SECONDS, 0.05)
    check("the bill is marked as partial", float(bill["Coverage (%)"]) < 1, bill)
    done(console, "What do we owe")

    console.wait_text("#billed-ports", "pod1-leaf1 swp2")
    volumes = [float(port["Volume in (bytes)"]) for port in console.download("#billed-ports", directory)]
    near("its ports add up", sum(volumes), float(bill["Volume in (bytes)"]), 1e-6)


def names_are_no_patterns(console, server):
    rules = {
        "star": {"ports": ["pod1-leaf1:swp1"], "labels": {"tenant": "E*TRADE"}},
        "other": {"ports": ["pod1-leaf2:swp1"], "labels": {"tenant": "ENTRADE"}},
    }
    equal("the rules", server.ask("/label/json", "PUT", body=json.dumps(rules)).status, 204)
    wait_until(
        "they apply", lambda: len(server.json("/history/usage/ALL/json?groupBy=label.tenant&from=-1h")["rows"]) == 2
    )
    console.open("statement.html?by=tenant&value=E*TRADE")
    console.wait_text("#billed-ports", "pod1-leaf1 swp1")
    equal("a statement has only its own ports", len(console.rows("#billed-ports")), 1)

    console.open()
    console.page.type("#search", "tenant=E*TRADE")
    console.wait_text("#search-results", "Flows")
    links = console.page.value("[...document.querySelectorAll('#search-results a')].map(a => a.search)")
    selectors = [urllib.parse.parse_qs(link[1:]).get("label.tenant") for link in links]
    equal("a search offers the selector, and no invalid filter", selectors, [[r"E\*TRADE"]] * 2)


def print_a_statement(console, server):
    [bill] = server.json("/history/usage/ALL/json?groupBy=label.customer&from=-1h")["rows"]
    console.open()
    console.click("nav a", "Fabric", leads_to="topology.html")
    console.click("nav a", "Capacity", leads_to="capacity.html")
    console.click("#label-usage a", "Statement", row=CUSTOMER, leads_to="statement.html")
    console.page.value("addEventListener('beforeprint', () => window.printed = document.title)")
    console.click("#print:enabled")
    equal(
        "the name of the PDF file", console.page.wait("it prints", "window.printed"), f"{CUSTOMER} usage 2023-11 – Weir"
    )
    equal("four clicks, and no errors", (console.clicks, console.page.console), (4, []))

    [[_, p95, _, _, volume], _] = console.rows("#totals")
    near("the percentile is that of the API", number(p95.replace(",", "")), bill["in"]["p95"], 1e-3)
    near("and so is the volume", number(volume.replace(",", ""), "B"), bill["in"]["bytes"], 1e-3)
    equal("its ports", sorted(row[0] for row in console.rows("#billed-ports")), ["pod1-leaf1 swp2", "pod2-leaf1 swp1"])
    equal("its days", [(row[0], row[3]) for row in console.rows("#days")], [("2023-11-14", volume)])
    console.wait_text("#summary", "November 2023", "provisional")
    for url in console.page.value("[...document.querySelectorAll('#downloads a')].map(a => a.pathname + a.search)"):
        response = server.get(url)
        header = response.headers["content-disposition"]
        check("Excel recognizes the file", response.body.startswith(b"PK" if "/xlsx" in url else b"\xef\xbb\xbf"), url)
        check("a file names the customer", "-M%C3%BCller-S%C3%B6hne-2023-11-01-to-2023-11-14." in header, header)
        check("also in ASCII", re.match(r'attachment; filename="usage-\w+-M_ller-S_hne-[\w.-]+";', header), header)

    console.page.command("Emulation.setEmulatedMedia", {"media": "print"})
    printed = console.page.text()
    check("no controls on paper", not re.search("Overview|Print|CSV|curl", printed) and CUSTOMER in printed, printed)
    console.page.look(1280)
    console.open("statement.html?by=customer&value=nobody")
    console.wait_text("#statement", "No usage in this period")

    console.open(f"capacity.html?{urllib.parse.urlencode({'label.customer': CUSTOMER})}")
    check("a customer's scope headlines the bill", CUSTOMER in console.text("#subject"), console.text("#subject"))
    near("with both ports", number(console.text("#figures")), max(bill["in"]["p95"], bill["out"]["p95"]))


def pages_agree(console, truth):
    """The busiest host's rate, as counters and as samples, and the total."""
    port, address, utilization = "pod1-leaf1 swp2", "10.128.0.2", 100 * truth.first / HOST_SPEED

    def cell(selector, title, row="", unit="bit/s"):
        return number(column(console, selector, title, row)[0], unit)

    def total(selector):
        if console.text(f"{selector} .table-footer button:not(.csv, [hidden])"):
            console.click(f"{selector} button", "more row")
        return sum(map(number, column(console, selector, "Mean")))

    console.open()
    near("Overview: port", cell("#ports", "In", port, "%"), utilization)
    near("Overview: host", cell("#talkers", "Mean", address), truth.first, 0.06)
    near("Overview: total", total("#talkers"), truth.total, 0.04)
    console.open("flows.html?keys=source")
    near("Flows: host", cell("#flows", "Mean", address), truth.first, 0.06)
    near("Flows: total", total("#flows"), truth.total, 0.04)
    console.open(f"host.html?address={address}")
    near("Host", total("#sent-flows"), truth.first, 0.06)
    console.open("port.html?agent=10.0.0.1&ifindex=2")
    near("Port: counters", number(console.text("#in-note"), "%"), utilization)
    near("Port: samples", total("#in-flows"), truth.first, 0.06)
    console.open("switch.html?agent=10.0.0.1")
    near("Switch", cell("#ports", "In", "swp2", "%"), utilization)
    console.open("metrics.html?metric=ifinutilization&statistic=max")
    near("Metrics", number(console.text("main tbody tr"), "%"), utilization)
    console.open("topology.html")
    near("Topology", number(console.text("#map-figures"), "%"), utilization)
    console.open("capacity.html?period=365d")
    near("Capacity: rate", cell("#link-usage", "95th in", port), truth.first)
    near("Capacity: utilization", cell("#link-usage", "95th of speed", port, "%"), utilization)

    console.open("metrics.html?metric=ifinutilization&statistic=max&from=-5m")
    console.choose("select.previous", "previous period")
    console.wait_text(".chart-tools", "dashed")
    console.click("#chart canvas")
    console.wait_text(".reading", "previous period")
    near("the previous period", number(console.text(".reading"), "%"), utilization)
    console.open("flows.html?keys=source&from=-365d")
    near("a year", total("#flows"), truth.total, 0.04)


def lists_are_bounded(server):
    found = server.json("/fabric/map/json?groupBy=label.pod&maxSwitches=2&limit=2")
    equal("the map counts everything", (found["count"], found["total"]["switchCount"]), (4, 20))
    equal("but lists only the most urgent", [len(group["switches"]) for group in found["groups"]], [1, 1])
    equal("with the incident first", found["groups"][0]["labels"], {"pod": "pod1"})
    equal("before the fault", server.json("/fabric/map/json?to=-5m")["total"]["states"], {"unknown": 20})
    equal("an invalid grouping", server.ask("/fabric/map/json?groupBy=site").status, 400)

    server.ask("/topology/discovered/json", "POST")
    names = [name for name in server.json("/topology/json")["links"] if "pod2" in name]
    page = server.ask("/topology/json?search=pod2&offset=1&limit=1")
    equal("a page of the topology", (list(page.json["links"]), len(page.json["nodes"])), (names[1:2], 2))
    equal("and its count", page.headers["weir-count"], str(len(names)))


@pytest.mark.budget(15)
def test_sites(browser, directory):
    truth = Truth(directory / "pods.pcap")
    with replayed(directory / "pods.pcap") as server:
        equal("the rules", server.ask("/label/json", "PUT", body=json.dumps(RULES)).status, 204)
        wait_until("they apply", lambda: server.json("/fabric/map/json?groupBy=label.site")["count"] == 2)
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        where_is_the_trouble(console)
        scope_applies_everywhere(console)
        who_talks_to_whom(console, truth)
        what_do_we_owe(console, truth, directory)
        print_a_statement(console, server)
        pages_agree(console, truth)
        lists_are_bounded(server)
        names_are_no_patterns(console, server)


def test_drops_at_a_lag(browser, directory):
    """The ports 1 and 2 are the members of the LAG 3."""
    net, member = Network(), framed(7, bytes(16) + struct.pack(">I", 3) + bytes(36))
    for seconds in range(0, 201, 10):
        for port, rate in enumerate([100, 200, 300, 400], 1):
            net.poll(seconds, "edge", port, *[member] * (port < 3), sent=1000 * seconds, discards=rate * seconds)
    with replayed(net.write(directory / "lag.pcap")) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open("drops.html?from=-2m")
        near("the table", sum(float(text) for text in column(console, "#ports", "Drops/s") if text[0].isdigit()), 700)
        console.click("#chart canvas")
        console.wait_text(".reading", "700 pps")
        console.click("#chart a", "Alert on this", leads_to="settings.html")
        console.wait_text("#preset-note", "sum", "label.kind *")


def test_incidents_do_not_wait_for_the_check(browser, directory):
    simulate_faults(directory / "a.pcap", "--rate", 60_000, "--duration", 150, "--fault", "link-down:start=60")
    with replayed(directory / "a.pcap") as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        # The browser holds these requests.
        console.page.command("Fetch.enable", {"patterns": [{"urlPattern": "*/fabric/problems/*"}]})
        for page, panel in [("index", "findings"), ("incidents", "list")]:
            console.page.go(f"{console.base}html/{page}.html")
            console.wait_text("#incidents", "is down")
            mark = console.page.value(f"getComputedStyle(document.getElementById('{panel}'), '::after').content")
            equal("the rest is marked", mark, '"Loading…"')
        console.click("#incidents tbody a")
        console.wait_text("#title", "is down")
        console.wait_text("#figures", "Severity")


def test_partial_data(browser, directory):
    path = directory / "faults.pcap"
    faults = "switch-silent:start=60,link-down:start=60"
    silent, _ = simulate_faults(path, "--lag", 2, "--rate", 4000, "--duration", 180, "--fault", faults)
    with replayed(path) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open("topology.html")
        check("a LAG without a member is not just up", "1 degraded" in console.text("#summary"), console.text("main"))

        console.open(f"host.html?address=10.1.{silent['node'].removeprefix('leaf')}.2")
        latest = column(console, "#services-flows", "Latest")
        check("other switches see a host behind a silent leaf", any("bit/s" in text for text in latest), latest)
        check("and no rate is known to be 0", "0 bit/s" not in latest, latest)

        start = int(silent["begin"]) - 60_000
        console.open(f"flows.html?keys=transport&mode=edge&from={start - 8_000}&to={start + 892_000}")
        console.wait_text("#results .accuracy", "needs a topology")
        points = console.page.value("""import('./data/flows.js')
            .then(flows => flows.topFlows({keys: []})).then(result => result.flows[0].points)""")
        check("a step of which a fifth was recorded has no point", points[0] is None and points[1] > 0, points)
        console.page.value("history.pushState(null, '', '?mode=max'); dispatchEvent(new PopStateEvent('popstate'))")
        console.settle()
        check("a warning ends with its cause", "topology" not in console.text(".accuracy"))
        equal("no errors in the browser", console.page.console, [])


@pytest.mark.exhaustive
def test_drops_by_hosts(browser, directory):
    net, acl, tcp_old_data = Network(), 258, 342
    net.receive("edge", 1, frame(1, 2), output=2, times=range(60))
    for seconds in range(60):
        net.notify(seconds, "edge", 1, acl)
        net.notify(seconds, "web", 2, tcp_old_data)
    with replayed(net.write(directory / "hosts.pcap")) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        for page, of_network in ("drops.html?", "#details"), ("host.html?address=10.2.0.1&", "#drops"):
            console.open(f"{page}from=-1m")
            console.wait_text("#by-hosts", "tcp_old_data")
            console.wait_text(of_network, "acl")
            check(f"{page} separates them", "tcp_old_data" not in console.text(of_network), console.text(of_network))
