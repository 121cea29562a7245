"""What an engineer on call needs. Each job starts at the first page, takes at most three clicks and no query syntax,
and must name the cause that the simulator has planted: on the demo's fabric, with an overlay, and with 264 switches."""

import json

import pytest
from alerts.support import QUIET, SECRET, hooks
from weirtest import check, equal, figure, serving, wait_until
from weirtest.captures import replay
from weirtest.console import Console
from weirtest.faults import simulate_faults
from weirtest.switches import cables

from pages.jobs import Fault, done, pairs

SECONDS = 720
# Each is placed at the next leaf; in this order they do not affect each other's flows. The last one was ten minutes
# before the end.
FAULTS = "ecmp-imbalance:start=600,discards:start=600,saturation:start=600,link-down:start=600,saturation:start=60:duration=120"
FABRICS = {
    "demo": {"leaves": 4, "spines": 2, "hosts": 4, "rate": 4000},
    "overlay": {"leaves": 4, "spines": 2, "hosts": 4, "rate": 4000, "overlay": "yes"},
    # 10,240 ports of switches and servers
    "264 switches": {"leaves": 256, "spines": 8, "hosts": 12, "rate": 4000},
}


def topology(leaves, spines, **_):
    return {
        "links": {
            f"{leaf}-{spine}": {
                "node1": f"leaf{leaf}",
                "port1": f"swp{48 + spine}",
                "node2": f"spine{spine}",
                "port2": f"swp{leaf}",
            }
            for leaf in range(1, leaves + 1)
            for spine in range(1, spines + 1)
        }
    }


def show_my_topology(console, server, wiring):
    console.open()
    console.click("nav a", "Fabric", leads_to="topology.html")
    console.wait_text("#summary", "discovered links")
    check(
        "it is drawn without any configuration",
        console.page.value("document.querySelectorAll('svg.fabric path.link').length") >= 6,
    )
    console.click("#adopt")
    console.wait_text("#summary", "configured links")
    adopted = cables(server.json("/topology/json"))
    check("real links are adopted", len(adopted) >= 6 and adopted <= cables(wiring), adopted - cables(wiring))
    done(console, "Show my topology")


def is_anything_wrong(console, down, blackhole):
    console.open()
    top = console.page.value("document.querySelector('#incidents tbody tr').getBoundingClientRect().bottom")
    check("problems are on the first screen", top < 300, top)
    problems = console.rows("#incidents")
    check(
        "the link that is down",
        any(row[0] == "critical" and down.port in row[1] and "down" in row[1] for row in problems),
        problems,
    )
    check(
        "the port that discards", any(blackhole.port in row[1] and "discards" in row[1] for row in problems), problems
    )
    console.click("nav a", "Fabric", leads_to="topology.html")
    [(title, colour)] = console.page.value(
        "[...document.querySelectorAll('path.link.down')].map(e => [e.parentNode.ariaLabel, getComputedStyle(e).stroke])"
    )
    check("the link is drawn as down", down.port in title and down.peer in title, title)
    equal("in red", colour, "rgb(211, 47, 47)")
    equal("and listed first", console.rows("#links")[0][2:], ["down", "–"])
    done(console, "Is anything wrong")


def who_fills_the_link(console, full):
    console.open()
    links = console.rows("#ports")
    equal(
        "the full link is the busiest",
        (links[0][:2], float(links[0][3].split()[0]) > 95),
        ([full.port, full.peer], True),
    )
    ends = [end for row in links for end in row[:2] if end]
    check("each cable is listed once", len(links) == 10 and len(set(ends)) == len(ends), links)
    console.click("#ports a", full.port.split()[1], row=full.port, leads_to="port.html")
    flows = console.rows("#out-flows")[:3]
    equal("its largest flows", set(pairs(console, "#out-flows")[:3]), set(full.pairs))
    rate = sum(float(row[3].split()[0]) for row in flows)
    check("add up to its load at once", 850 < rate < 1100 and all(row[3].endswith("Mbit/s") for row in flows), flows)
    done(console, "Which link is full, and who fills it")
    console.search(full.peer, leads_to="port.html")
    console.wait_text("#in-note", f"sampled at {full.port}")
    equal(
        "the server's port borrows the samples of its switch port",
        set(pairs(console, "#in-flows")[:3]),
        set(full.pairs),
    )


def ten_minutes_ago(console, past):
    console.open("index.html?from=-15m")
    check("it is not a current problem", f"{past.port} has " not in console.text("#findings"))
    # The chart has 15 minutes, and its axis takes the first 5 % of the width.
    console.drag("#chart canvas", 0.30, 0.45)
    start, end = int(console.parameter("from")), int(console.parameter("to"))
    check(
        "the URL has the range",
        abs(start - past.begin) < 60_000 and abs(end - past.end) < 60_000,
        (start, end, past.begin),
    )
    equal("the busiest link of that time", console.rows("#ports")[0][0], past.port)
    console.click("#incidents a", past.port, leads_to="incident.html")
    equal("the flows that filled it then", set(pairs(console, "#flows")[:3]), set(past.pairs))
    done(console, "What happened ten minutes ago")


def where_is_this_host(console, full):
    console.open()
    console.search(full.host_address, leads_to="host.html")
    equal("its port", console.rows("#locations")[0][0], full.port)
    console.wait_text("#subtitle", full.host)
    equal(
        "its peers",
        {row[0].split()[0] for row in console.rows("#received-flows")[:3]},
        {source for source, _ in full.pairs},
    )
    equal("its service", console.rows("#services-flows")[0][:2], ["tcp", "5201 iperf"])
    done(console, "Where is this host, and whom does it talk to")


def which_path(console, collision):
    source, destination = collision.pairs[0]
    console.open()
    console.search(source, leads_to="host.html")
    console.click("#sent-flows a.path", row=destination, leads_to="path.html")
    busiest = {}
    for hop, entry, leaving, _, samples, *_ in sorted(
        console.rows("#hops"), key=lambda row: int(row[4].replace(",", ""))
    ):
        busiest[int(hop)] = (entry, leaving, samples)
    equal("three hops", sorted(busiest), [1, 2, 3])
    equal("over the planted uplink", (busiest[1][1], busiest[2][0]), (collision.port, collision.peer))
    lit = console.page.value("[...document.querySelectorAll('path.link.lit')].map(e => e.parentNode.ariaLabel)")
    check("which is lit in the drawing", any(collision.port in title and collision.peer in title for title in lit), lit)
    check("unlike other links", console.page.value("document.querySelectorAll('path.link.unlit').length") > 0)
    done(console, "Which path does this flow take")


def are_uplinks_balanced(console, collision):
    console.open()
    console.click("nav a", "Fabric", leads_to="topology.html")
    console.click("nav a", "ECMP", leads_to="ecmp.html")
    first = console.rows("#groups-table")[0]
    equal("the imbalanced switch is first", (first[0], first[2]), (collision.node, "imbalanced"))
    check(
        "with the colliding flows",
        all(f"{source} → {destination}" in first[5] for source, destination in collision.pairs),
        first,
    )
    console.click("#groups-table tbody tr:first-child .heat a.u3", leads_to="port.html")
    equal("the hot cell is the planted uplink", console.text("#title"), collision.port)
    done(console, "Are the uplinks balanced")


def where_are_drops(console, blackhole):
    console.open()
    console.click("nav a", "Fabric", leads_to="topology.html")
    console.click("nav a", "Drops", leads_to="drops.html")
    check(
        "where and why",
        [blackhole.port, "blackhole_route"] in [row[:2] for row in console.rows("#ports")],
        console.rows("#ports"),
    )
    console.wait_text("#reasons tr", "blackhole_route", "discard route")
    check("which flow", blackhole.pairs[0] in pairs(console, "#flows"), console.rows("#flows"))
    console.click("#ports a", blackhole.port.split()[1], row=blackhole.port, leads_to="port.html")
    equal("the port's page has the reason", console.rows("#reasons")[0][0], "blackhole_route")
    done(console, "Where are packets dropped, and why")


def notify_slack(console, server):
    with hooks() as receiver:
        console.open()
        console.click("nav a", "Settings", leads_to="settings.html")
        console.click("#new-alert")
        console.page.wait("the URL has the focus", "document.activeElement.name === 'url'")
        console.page.command("Input.insertText", {"text": receiver.url("slack")})
        console.click("button", "Create alert")
        wait_until("both directions have a rule", lambda: len(server.json("/threshold/json")) == 2)
        equal(
            "above 80 %",
            sorted((rule["metric"], rule["value"], rule["notify"]) for rule in server.json("/threshold/json").values()),
            [("ifinutilization", 80, ["slack"]), ("ifoututilization", 80, ["slack"])],
        )
        console.wait_text("#rules", "ifoututilization > 80", "slack")
        done(console, "Notify Slack when a link is above 80 %")
        console.click("button.test")
        console.wait_text("#test-result", "slack accepted")
        check("the test arrives", receiver.received["slack"])
        check(
            "the secret is not on the page",
            not console.page.value(f"(document.body.innerHTML + document.forms.create.url.value).includes('{SECRET}')"),
        )


def table_as_csv(console, full, directory):
    console.open()
    first = console.download("#ports", directory)[0]
    check("with numbers in full", first["Port"] == full.port and 95 < float(first["Out (%)"]) < 101, first)
    talkers = console.download("#talkers", directory)
    check(
        "also the rows that are not shown",
        len(talkers) > len(console.rows("#talkers")) and float(talkers[0]["Mean (bit/s)"]) > 1e7,
        talkers[:2],
    )
    done(console, "Give me this table as CSV")


def responsiveness(console, spine):
    """Prints how long pages take to load, and the longest time for which they block the browser."""
    for path in [
        "index.html",
        "topology.html",
        "ecmp.html",
        "agents.html",
        "incidents.html",
        f"switch.html?agent={spine}",
    ]:
        console.open(path)
        loaded = console.page.value("performance.now()")
        longest = console.page.value("""new Promise(resolve => {
            new PerformanceObserver(list => resolve(Math.max(...list.getEntries().map(task => task.duration)))).observe({type: 'longtask', buffered: true});
            requestIdleCallback(() => resolve(0)); })""")
        figure(f"{path}: loaded, longest task (ms)", f"{loaded:.0f}, {longest:.0f}")
        equal(f"{path}: no errors in the browser", console.page.console, [])


@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    "fabric", [pytest.param(name, marks=[] if name == "demo" else pytest.mark.exhaustive) for name in FABRICS]
)
@pytest.mark.budget(20)
def test_jobs(fabric, browser, directory):
    path, size = directory / "fabric.pcap", FABRICS[fabric]
    options = [f"--{name}={value}" for name, value in size.items()]
    collision, blackhole, full, down, past = map(
        Fault, simulate_faults(path, "--fault", FAULTS, "--duration", SECONDS, *options)
    )
    with serving(*replay(path), **QUIET) as server:
        server.wait_line("replayed ", 200)
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.fabric = fabric
        wiring = topology(**size)
        show_my_topology(console, server, wiring)
        # Discovery misses idle links.
        equal("the complete topology", server.ask("/topology/json", "PUT", body=json.dumps(wiring)).status, 204)
        is_anything_wrong(console, down, blackhole)
        who_fills_the_link(console, full)
        ten_minutes_ago(console, past)
        where_is_this_host(console, full)
        which_path(console, collision)
        are_uplinks_balanced(console, collision)
        where_are_drops(console, blackhole)
        notify_slack(console, server)
        table_as_csv(console, full, directory)
        responsiveness(console, "spine1")
