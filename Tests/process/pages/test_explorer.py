"""The flow explorer without its language. Each job starts at the Overview and takes at most four clicks. Two leaves
have the same traffic for an hour last week, yesterday and today, apart from one growing flow and two scans."""

import json
import os
import pathlib
import struct
from urllib.parse import quote

import pytest
from weirtest import check, equal, wait_until
from weirtest.browser import Browser
from weirtest.console import Console
from weirtest.scenarios.sampled_paths import packet
from weirtest.switches import Network, mac, replayed

from pages.support import UNIT, column, has_rates, near, number

HOUR, DAY = 3600, 86_400
TODAY, YESTERDAY, LAST_WEEK = 7 * DAY, 6 * DAY, 0
RECORDED = HOUR + 300

# By address: the leaf and the port.
BLUE_WEB, BLUE_DB, RED_WEB, RED_DB = "10.1.1.1", "10.1.2.1", "10.2.1.1", "10.2.2.1"
SWEEPER, PORT_SCANNER = "10.3.1.1", "10.3.1.2"
PORTS = {BLUE_WEB: (1, 1), BLUE_DB: (2, 1), RED_WEB: (1, 2), RED_DB: (2, 2), SWEEPER: (1, 3), PORT_SCANNER: (1, 4)}
UPLINK = 6
SWEPT_HOSTS, SCANNED_PORTS = 120, 40
LABELS = {
    "blue": {"prefixes": ["10.1.0.0/16"], "labels": {"tenant": "blue"}},
    "red": {"prefixes": ["10.2.0.0/16"], "labels": {"tenant": "red"}},
}

# Typed filters, and those for the sent and the received traffic.
DIRECTIONS = {
    "src src-1 and tcp dst port 443": ["src src-1 and tcp dst port 443", "dst src-1 and tcp src port 443"],
    "outputifindex=3&datasource=3": ["inputifindex=3&datasource=3", "outputifindex=3&datasource=3"],
    'sourceworkload="a src b"': ['sourceworkload="a src b"', 'destinationworkload="a src b"'],
    "udpdestinationport=4791": ["udpdestinationport=4791"] * 2,
}

# Filters, the aggregation mode of sources with each, and whether the addresses of a host are then one row.
FILTERS = {
    "sourceworkload != -": True,
    'sourceworkload~"(shop|acme)/.*"&"or:vxlanvni:genevevni"=1': True,
    "!(ipsource=10.1.1.1|inputifindex=1)": True,
    r"sourceworkload='a\'b'&inputifindex=1&sourceworkload!='c'": True,
    r"sourceworkload=a\)&ipsource=10.1.1.1": False,
    "!((ip6source=fd00::1))": True,
    "ipsource!=10.1.1.1": True,
    "ip6source!=null&!(ipsource=10.1.1.1)": False,
    "!(tcpsourceport=22)&ipsource=10.1.1.1": False,
    "!(ipsource!=10.1.1.1)": False,
}

pytestmark = pytest.mark.timeout(240)


def send(
    network: Network, source: str, destination: str, ports: tuple[int, int], times: list[float], vni: int = 0
) -> None:
    """Each packet is sampled at its source's port. With a VNI, the other leaf samples it again in the tunnel."""
    leaf, port = PORTS[source]
    frame = mac(900) + mac(10 * leaf + port) + packet(source, destination, ports[0], 64, to_port=ports[1])
    network.receive(f"leaf{leaf}", port, frame, UPLINK, times=times)
    if vni:
        other = 3 - leaf
        tunnel = packet(f"10.0.0.{leaf}", f"10.0.0.{other}", 50_000, 64, struct.pack(">II", 1 << 27, vni << 8), 4789)
        outer = mac(100 + other) + mac(100 + leaf) + tunnel + frame
        network.receive(f"leaf{other}", UPLINK, outer, PORTS[destination][1], times=times)


def spread(start: int, units: int) -> list[float]:
    return [start + 10 * index / units for index in range(RECORDED * units // 10)]


def three_days() -> Network:
    network = Network()
    for start, growing in (LAST_WEEK, 1), (YESTERDAY, 2), (TODAY, 6):
        send(network, BLUE_WEB, BLUE_DB, (40_000, 5432), spread(start, growing), vni=5001)
        send(network, BLUE_DB, BLUE_WEB, (5432, 40_000), spread(start, 2), vni=5001)
        send(network, RED_WEB, RED_DB, (40_000, 3306), spread(start, 3), vni=5002)
        # From the red tenant to the blue one, so that what each sends differs from what it receives.
        send(network, RED_WEB, BLUE_WEB, (40_000, 443), spread(start, 1))
    end = TODAY + RECORDED
    for index in range(SWEPT_HOSTS):
        send(network, SWEEPER, f"10.4.0.{index + 1}", (40_000, 22), [end - 800 + index])
        # A server's replies to many client ports are no scan.
        send(network, RED_DB, RED_WEB, (3306, 41_000 + index), [end - 800 + index])
    for index in range(SCANNED_PORTS):
        send(network, PORT_SCANNER, "10.4.0.1", (40_000, 1 + index), [end - 600 + index])
    send(network, PORT_SCANNER, "10.4.0.1", (40_000, 22), [end - 20, end - 19, end - 18])
    for seconds in range(0, 121, 20):
        time = end - 120 + seconds
        network.describe(time, "leaf1")
        network.poll(time, "leaf1", 1, received=600 * seconds, sent=300 * seconds)
        network.poll(time, "leaf1", 2, received=400 * seconds, errors=50 * seconds)
    return network


def done(console: Console, job: str) -> None:
    check(f"{job}: at most four clicks", console.clicks <= 4, console.clicks)
    equal(f"{job}: no errors in the browser", console.page.console, [])
    if folder := os.environ.get("SCREENSHOTS"):
        console.page.screenshot(pathlib.Path(folder, f"explorer-{job.replace(' ', '-')}.png"), whole=True)


def explore(console: Console) -> None:
    console.open()
    console.click("nav a", "Traffic", leads_to="flows.html")


def a_tenant(console: Console) -> None:
    explore(console)
    console.click("[data-preset=Tenants]", leads_to="")
    console.click("#flows button", "blue", leads_to="")
    console.click("[data-view=directions]", leads_to="")
    near("it sends", number(console.text("#sent-note")), 8 * UNIT, 0.02)
    near("it receives", number(console.text("#received-note")), 9 * UNIT, 0.02)
    has_rates(console, "#received-flows", "destination", {BLUE_DB: 6, BLUE_WEB: 3})
    done(console, "a tenant")
    console.open(f"flows.html{console.page.value('location.search')}")
    near("it receives the same after a reload", number(console.text("#received-note")), 9 * UNIT, 0.02)


def a_typed_filter(console: Console) -> None:
    for text in "src 10.1.0.0/16", "ipdestination=10.1.0.0/16", "10.1.0.0/16":
        console.open(f"flows.html?view=directions&filter={quote(text)}")
        near(f"{text}: sent", number(console.text("#sent-note")), 8 * UNIT, 0.02)
        near(f"{text}: received", number(console.text("#received-note")), 9 * UNIT, 0.02)
    console.open("flows.html")
    console.page.value("document.querySelector('[name=filter]').value = 'src 10.1.0.0/16'")
    console.click("[data-view=directions]", leads_to="")
    near("a filter applies without Enter", number(console.text("#sent-note")), 8 * UNIT, 0.02)
    for text, expected in DIRECTIONS.items():
        filters = f"import('./data/directions.js').then(module => module.bothDirections({json.dumps(text)}, []))"
        equal(f"the directions of {text}", console.page.value(filters), expected)
    for text, expected in FILTERS.items():
        outcome = f"""import('./data/flows.js').then(module => module.isGroupable('source', {json.dumps(text)}))"""
        equal(f"hosts are grouped for {text}", console.page.value(outcome), expected)


def a_vni(console: Console) -> None:
    explore(console)
    console.click("[data-preset=VNIs]", leads_to="")
    has_rates(console, "#flows", "VNI", {"5001": 8, "5002": 3})
    console.click("#flows button", "5001", leads_to="")
    console.click("[data-view=directions]", leads_to="")
    has_rates(console, "#sent-flows", "source", {BLUE_WEB: 6, BLUE_DB: 2})
    has_rates(console, "#received-flows", "destination", {BLUE_DB: 6, BLUE_WEB: 2})
    done(console, "a VNI")


def an_earlier_hour(console: Console, period: str, units: int) -> None:
    console.open()
    console.click(".time button", "1 h", leads_to="")
    console.choose("select.previous", period)
    console.wait_text(".chart-tools", "dashed")
    console.click(".chart-tools button", "What changed?")
    console.wait_text("#explanation strong", "rose", f"from {BLUE_WEB}", "5432")
    [_, change, before] = console.rows("#changed-sources")[0]
    near(f"{period}: the source's rate then", number(before), units * UNIT, 0.02)
    near(f"{period}: its change", number(change), (6 - units) * UNIT, 0.02)
    done(console, period)
    console.settle()
    console.wait_text(".chart-tools", "dashed")
    console.click("#chart canvas")
    console.wait_text(".reading div", period)
    near(f"{period}: the dashed total", number(console.text(".reading div")), (6 + units) * UNIT, 0.02)


def the_most_contacts(console: Console) -> None:
    explore(console)
    console.click("[data-preset=Fan-out]", leads_to="")
    equal("the most hosts", console.rows("#flows")[0][:2], [f"{SWEEPER}↗", f"≥ {SWEPT_HOSTS}"])
    equal("a host that two switches sample counts once", sorted(column(console, "#flows", "Count"))[:4], ["≥ 1"] * 4)
    console.choose("[name=unit]", "ports contacted")
    equal("the most ports", console.rows("#flows")[0][:2], [f"{PORT_SCANNER}↗", f"≥ {SCANNED_PORTS}"])
    done(console, "fan-out")


def dimensions_and_rows(console: Console) -> None:
    explore(console)
    console.click("#dimensions button", "Destination", leads_to="")
    console.choose("[name=dimension]", "Destination tenant")
    equal("the columns", console.text("#flows th").split("\n")[:3], ["Source", "Service", "Destination tenant"])
    has_rates(console, "#flows", "Destination tenant", {"blue": 6, "red": 3})
    done(console, "dimensions")
    console.open("flows.html?keys=source,agent,inputifindex")
    console.click("#dimensions button", "Switch", leads_to="")
    equal("an interface goes with its switch", console.parameter("keys"), "source")

    explore(console)
    console.click("#flows button", "Exclude", row="3306", leads_to="")
    has_rates(console, "#flows", "Source", {BLUE_WEB: 6, BLUE_DB: 2})
    check("the source's other row remains", RED_WEB in column(console, "#flows", "Source"))
    done(console, "exclude")
    console.click("#flows button", "Keep", row="443", leads_to="")
    console.open(f"flows.html{console.page.value('location.search')}")
    has_rates(console, "#flows", "Source", {RED_WEB: 1})
    equal("only that row, also after a reload", len(console.rows("#flows")), 1)
    for _ in range(2):
        console.click("#selections button", leads_to="")
    has_rates(console, "#flows", "Source", {BLUE_WEB: 6, RED_WEB: 3})

    console.click("[data-preset=VNIs]", leads_to="")
    console.click("#flows button", "Exclude", row="5001", leads_to="")
    console.click("[data-preset=Talkers]", leads_to="")
    equal("an excluded VNI does not count before its tunnel", column(console, "#flows", "Source"), [RED_WEB])
    has_rates(console, "#flows", "Source", {RED_WEB: 3})


# For each dimension with traffic: whether keeping its first row leaves only that, and whether excluding it removes it.
# Neither may change the aggregation mode.
SELECT_EACH_DIMENSION = """(async () => {
    const modules = ['dimensions', 'flows', 'selections'].map(name => import(`./data/${name}.js`));
    const [{dimensions}, {topFlows}, {selectionFilter}] = await Promise.all(modules);
    const outcomes = {};
    for (const {key, title} of dimensions) {
        const modes = new Set();
        const values = async filter => {
            const {flows, mode} = await topFlows({keys: [key], filter, hasOneStep: true}, AbortSignal.any([]));
            modes.add(mode);
            return flows.map(flow => flow.key);
        };
        const [first] = await values('');
        if (first === undefined) continue;
        const [kept, excluded] = [false, true].map(isExcluded => selectionFilter([{values: {[key]: first}, isExcluded}]));
        outcomes[title] = String(await values(kept)) === first && !(await values(excluded)).includes(first)
            && modes.size === 1;
    }
    return outcomes;
})()"""


def every_dimension(console: Console) -> None:
    outcomes = console.page.value(SELECT_EACH_DIMENSION, 120)
    check("most dimensions have traffic", len(outcomes) >= 18, outcomes)
    equal("their rows can be kept and excluded", [title for title, works in outcomes.items() if not works], [])
    console.open("flows.html?rows=[1,null")
    console.choose("[name=dimension]", "Source country")
    console.wait_text("#flows .empty", "The country database is missing", "--geo-country")
    done(console, "countries")


def other_flows(console: Console) -> None:
    def legend() -> str:
        console.click("#chart canvas")
        console.wait_text(".reading", "bit/s")
        # A chart shows new data in its next frame.
        console.page.value("new Promise(resolve => requestAnimationFrame(() => requestAnimationFrame(resolve)))")
        return str(console.text(".reading"))

    console.open(f"flows.html?filter={SWEEPER}")
    console.wait_text("#top .other-flows", "Other flows: ", "93.3 % of the traffic")
    near("the rest", number(console.text("#top .other-flows")), (SWEPT_HOSTS - 8) * 10 * UNIT / 900, 0.02)
    check("the chart has the total", "other" in legend())
    done(console, "other flows")
    console.click("#top .other-flows button", "Hide them")
    check("and only the rows on request", "other" not in legend())
    console.open(f"flows.html?filter={SWEEPER}&previous=day")
    console.click("#top .other-flows button", "Hide them")
    console.wait_text("#top .other-flows", "not charted", "dashed line omits them")
    console.wait_text(".chart-tools", "dashed")
    check("a comparison has only the rows too", "other" not in legend())


def ranking(console: Console) -> None:
    console.open("flows.html?keys=source,destination")
    for title in "Mean", "Latest":
        equal("the sorted column", console.text("#flows th[aria-sort=descending]"), title)
        rates = [number(text) for text in column(console, "#flows", title)]
        equal(f"rows follow {title}", rates, sorted(rates, reverse=True))
        grey = console.page.value("[...document.querySelectorAll('#flows .swatch')].map(e => e.matches('.other'))")
        equal(f"the first rows by {title} have the colours", grey, [False] * 8 + [True] * 12)
        console.click("#flows th button", "Latest")
    console.open(f"flows.html?filter={PORT_SCANNER}")
    equal("a flow that has just begun ranks by its latest rate", console.text("#flows th[aria-sort]"), "Latest")
    console.open(f"flows.html?filter={PORT_SCANNER}&from=-6h")
    equal("but not in a long range", console.text("#flows th[aria-sort]"), "Mean")


# Responses such as those for a day of a large fabric, whose counters have become hourly means.
COARSE_COUNTERS = """{
    const fetchResponse = fetch;
    window.fetch = async (url, options) => {
        const response = await fetchResponse(url, options);
        if (!String(url).includes('/history/metric/')) return response;
        const warnings = {step_too_fine: 'reworded', omitted_flows: 'reworded too', of_a_later_version: 'else'};
        const headers = {
            warning: Object.values(warnings).map(text => `299 weir "${text}"`).join(', '),
            'weir-warning': Object.keys(warnings).map(code => JSON.stringify({code})).join(', '),
        };
        return Response.json({...await response.json(), resolution: 3600000}, {headers});
    };
}"""


def coarse_counters(console: Console) -> None:
    console.page.command("Page.addScriptToEvaluateOnNewDocument", {"source": COARSE_COUNTERS})
    console.open("switch.html?agent=10.9.0.1&from=-10m&to=-5m")
    console.wait_text(".accuracy", "the counters are means of up to 60 min, which exceeds this range")
    console.open("metrics.html?metric=ifinoctets&from=-6h")
    console.wait_text(".chart-tools", "means of up to 60 min")
    equal("only other warnings are shown", console.text(".accuracy"), "Warning: else")


def hosts_and_incidents(console: Console) -> None:
    marked = "document.querySelector('#chart canvas').ariaLabel.includes('errors')"
    console.open()
    console.wait_text("#ports tbody tr", "leaf1 swp1", BLUE_WEB)
    console.wait_text("#incidents", "errors")
    console.open("flows.html?agents=10.9.0.1")
    console.page.wait("the chart of a switch shades its incident", marked, 30)
    console.click("[data-preset=Talkers]", leads_to="")
    console.page.type("[name=agents]", "ALL")
    console.page.press("Enter", 13)
    console.page.wait("that of all traffic does not", f"!{marked}", 30)


@pytest.mark.budget(25)
def test_explorer(browser: Browser, directory: pathlib.Path) -> None:
    definitions = directory / "labels.json"
    definitions.write_text(json.dumps({"labels": LABELS}))
    with replayed(three_days().write(directory / "week.pcap"), "--define", definitions) as server:
        wait_until("hosts are located", lambda: server.json("/fabric/names/json?port=10.9.0.1>1")["ports"], 60)
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        a_tenant(console)
        a_typed_filter(console)
        a_vni(console)
        an_earlier_hour(console, "yesterday", 2)
        an_earlier_hour(console, "last week", 1)
        the_most_contacts(console)
        dimensions_and_rows(console)
        every_dimension(console)
        other_flows(console)
        ranking(console)
        hosts_and_incidents(console)
        coarse_counters(console)


def test_a_past_month_has_none_of_todays_hosts(browser: Browser, directory: pathlib.Path) -> None:
    network, december = Network(), 20 * DAY
    for start in 0, december:
        for time in range(start, start + 901, 20):
            network.describe(time, "leaf1")
            network.poll(time, "leaf1", 1, received=600 * time, sent=300 * time)
    send(network, BLUE_WEB, BLUE_DB, (40_000, 5432), list(range(december, december + 900)))
    with replayed(network.write(directory / "months.pcap")) as server:
        wait_until("the host is located", lambda: server.json("/fabric/names/json?port=10.9.0.1>1")["ports"], 60)
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        for month, host in ("2023-12", BLUE_WEB), ("2023-11", ""):
            console.open(f"capacity.html?period={month}")
            equal(f"the other end in {month}", console.rows("#link-usage")[0][:2], ["leaf1 swp1", host])


def test_charts_offer_their_rows_among_many_sources(browser: Browser, directory: pathlib.Path) -> None:
    network = Network()
    for host in range(1, 101):
        frame = mac(900) + mac(host) + packet(f"10.5.0.{host}", BLUE_DB, 40_000, 64, to_port=443)
        network.receive("leaf1", 1, frame, UPLINK, times=range(0, 900, 10))
    with replayed(network.write(directory / "sources.pcap")) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        for page in "index.html", "switch.html?agent=10.9.0.1":
            console.open(page)
            console.wait_text("#traffic .other-flows", "Other flows: ", "92.0 % of the traffic")
            console.click("#traffic .other-flows button", "Hide them")
            console.wait_text("#traffic .other-flows", "not charted")
