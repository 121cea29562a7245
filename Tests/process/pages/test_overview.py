"""Opens every page in a real browser, with the simulated fabric: there must be no console messages and no requests to other
hosts, and the pages must be light. Then does what users do: explore flows and find the elephant, filter, set a threshold and see
its event, edit the topology.

With SCREENSHOTS=directory it saves pictures of all pages, in light and dark, wide and narrow.
"""

import pytest
from weirtest import *
from weirtest.console import Console

pytestmark = pytest.mark.timeout(280 + 2 * int(os.environ.get("PAGE_SECONDS", "0")))

PAGES = [f"html/{page}" for page in [
    "matrix.html", "capacity.html", "statement.html?by=tenant&value=web",
    "index.html", "flows.html", "metrics.html", "host.html?address=10.1.1.1", "path.html?source=10.1.1.1&destination=10.1.2.1", "topology.html",
    "agents.html", "switch.html?agent=leaf1", "port.html?agent=10.0.1.1&ifindex=1", "ecmp.html", "drops.html", "settings.html", "incidents.html?changes=true&events=true",
    "routing.html", "protection.html", "health.html", "applications.html", "cluster.html", "audit.html",
    "port.html?agent=10.0.1.1&ifindex=49"]] + ["api/"]
PAGE_BYTES_MAX = 300_000
LOOKS = [(1280, False), (1280, True), (390, False), (390, True)]


def every_page(server, browser, base):
    page = browser.page(records_requests=True)
    pictures = os.environ.get("SCREENSHOTS")
    # Gives each page something to show.
    server.ask("/flow/pairs/json", "PUT", body='{"keys":"ipsource,ipdestination","value":"bytes"}')
    server.ask("/threshold/any/json", "PUT", body='{"metric":"ifinutilization","value":5,"timeout":10}')
    for path in PAGES:
        page.look(1280)
        page.go(base + path)
        page.wait("the server is asked", "document.querySelector('.health.good') !== null && document.querySelector('main').innerText.length > 100")
        page.wait("something is in a table, a form or a figure", "document.querySelectorAll('main td, main dd, main input, main details').length > 5")
        page.wait("every part has loaded", "!document.querySelector('[aria-busy=true]')", 60)
        page.pump(3 if pictures else 0.2)
        equal(f"{path}: the console is silent", page.console, [])
        elsewhere = [url for url in page.urls if not url.startswith((base, "data:"))]
        equal(f"{path}: nothing is asked of another host or outside the prefix", elsewhere, [])
        equal(f"{path}: everything asked for is there", [(u, s) for u, s in page.statuses.items() if s >= 400], [])
        weight = sum(size for url, size in page.sizes.items() if "/html/" in url or url.endswith("/api/"))
        figure(f"bytes_of_{path}", weight)
        check(f"{path}: weighs less than {PAGE_BYTES_MAX} bytes", 5_000 < weight < PAGE_BYTES_MAX, weight)
        check(f"{path}: says how to get the same with curl", "curl 'http" in page.value("document.querySelector('details.curl').textContent"))
        for width, dark in LOOKS if pictures else [(390, False)]:
            page.look(width, dark=dark)
            page.value("new Promise(resolve => requestAnimationFrame(() => requestAnimationFrame(resolve)))")
            wide = page.value("document.documentElement.scrollWidth")
            check(f"{path}: no wider than {width} pixels", wide <= width, wide)
            if pictures:
                name = re_name(path) + f"-{width}-{'dark' if dark else 'light'}.png"
                page.screenshot(pathlib.Path(pictures, name), whole=width < 600)
    page.close()


def re_name(path):
    name = path.removeprefix("html/").split(".")[0].strip("/")
    return "overview" if name == "index" else name


def first_charts(browser, base):
    page = browser.page()
    for path in ["html/index.html", "html/flows.html?name=pairs", "html/metrics.html", "html/port.html?agent=10.0.1.1&ifindex=1"]:
        page.go(base + path)
        mark = page.wait(f"{path}: the first chart has data",
                         "performance.getEntriesByName('first-chart')[0]?.startTime", 60)
        figure(f"first_chart_ms_of_{path}", round(mark))
    page.close()


def explore_flows(server, browser, base):
    page = browser.page()
    console = Console(page, base)
    console.open("flows.html")
    console.click("#show-advanced")
    page.type("[name=keys]", "ipsou")
    console.wait_text("[role=option]", "ipsource", "IPv4 source")
    page.press("ArrowDown", 40)
    page.press("Enter", 13)
    equal("a choice takes the place of the word", page.value("document.querySelector('[name=keys]').value"), "ipsource")
    page.type("[name=keys]", "ipsource,ipdestination,tcpdestinationport")
    page.type("[name=filter]", "tcp and (10.1.0.0/16 or fd00::/8)")
    page.press("Enter", 13)
    console.wait_text("#flows thead", "tcpdestinationport")
    equal("the URL has the query", console.parameter("filter"), "tcp and (10.1.0.0/16 or fd00::/8)")
    equal("it needs no definition", list(server.json("/flow/json")), ["pairs"])

    console.click("#pause", leads_to="")
    query = f"keys=ipsource,ipdestination,tcpdestinationport&from={console.parameter('from')}&to={console.parameter('to')}"
    source, destination, _ = server.json(f"/history/flows/ALL/json?{query}&aggMode=dedup")["flows"][0]["key"].split(",")
    equal("the largest flow is the one that the API reports", [cell.split()[0] for cell in console.rows("#flows")[0][:2]], [source, destination])
    colours = page.value("""(() => { const c = document.querySelector('#chart canvas');
        const d = c.getContext('2d').getImageData(0, 0, c.width, c.height).data; const seen = new Set();
        for (let i = 0; i < d.length; i += 4) if (d[i + 3] === 255) seen.add(d[i] << 16 | d[i + 1] << 8 | d[i + 2]);
        return seen.size; })()""")
    check("the chart has areas of several colours", colours > 4, colours)
    console.click("[data-view=sankey]", leads_to="")
    check("the Sankey diagram has the flow", all(address in console.text("svg.sankey text") for address in (source, destination)))

    console.click("#flows tbody tr button", leads_to="")
    equal("a click on a value filters by it", {row[0].split()[0] for row in console.rows("#flows")}, {source})
    check("in the same time range", console.parameter("to") in query)
    page.value("history.back()")
    page.wait("the back button widens again", "!document.querySelector('#selections .chip')")
    console.click("#pause", "Go live", leads_to="")
    page.type("[name=filter]", "")
    page.value("document.querySelector('[name=filter]').value = ''; document.getElementById('query').requestSubmit()")
    for preset, expected in [("Talkers", "10.1."), ("Services", "443 https"), ("Drops", "acl"), ("Conversations", "5201 iperf")]:
        console.click(f"[data-preset={preset}]", leads_to="")
        check(f"the preset {preset}", expected.lower() in console.text("#flows").lower(), console.text("#flows")[:500])

    console.click("#saved-views")
    console.wait_text("dialog tbody tr", "pairs", "flow definition")
    console.fill(definition=True, view="saved")
    page.press("Enter", 13)
    wait_until("a saved query is a definition with flows", lambda: server.ask("/activeflows/ALL/saved/json").json)
    console.click("#view-dialog button", "Delete", row="saved")
    check("deleting asks first", "saved" in server.json("/flow/json"))
    console.confirm("Delete")
    wait_until("it is deleted", lambda: "saved" not in server.json("/flow/json"))
    console.click("#view-dialog button", "Close")
    page.type("[name=filter]", "ipsource=")
    page.press("Enter", 13)
    console.wait_text("#results .failure", "expected a value")
    check("the earlier results are marked", page.value("document.getElementById('results').classList.contains('outdated')"))
    equal("the console reports only the refusal", [line for line in page.console if "400" not in line], [])
    page.close()


def set_a_threshold(server, browser, base):
    page = browser.page()
    console = Console(page, base)
    console.open("settings.html")
    console.click("#new-alert")
    console.save(preset="custom", name="flow-seen", metric="pairs", value=1000, addsDestination=False)
    check("the server has it", server.json("/threshold/flow-seen/json")["value"] == 1000)
    console.click("#rules a", "Events", row="flow-seen", leads_to="incidents.html")
    console.wait_text("#incidents tbody tr", "flow-seen", "pairs")
    check("and only of that", page.value("[...document.querySelectorAll('#incidents tbody tr')].every(r => r.textContent.includes('flow-seen'))"))
    console.click("#incidents tbody a", leads_to="flows.html")
    moments = [event["timestamp"] for event in server.json("/events/json?thresholdID=flow-seen&maxEvents=10000")]
    check("an event opens at its moment", (int(console.parameter("from")) + int(console.parameter("to"))) // 2 in moments)
    equal("the console is silent", page.console, [])
    page.close()


def edit_the_topology(server, browser, base):
    page = browser.page()
    page.go(base + "html/topology.html")
    page.wait("eight links are drawn and measured", "document.querySelectorAll('svg.fabric path.link:not(.unknown)').length === 8", 30)
    check("the spines stand above the leaves", page.value("""(() => { const y = name => [...document.querySelectorAll('svg.fabric a.node')]
        .find(a => a.textContent.includes(name)).querySelector('rect').getBoundingClientRect().y; return y('spine1') < y('leaf1'); })()"""))
    page.value("document.getElementById('edit').open = true")
    document = {"links": {"L1": {"node1": "leaf1", "port1": "swp49", "node2": "spine1", "port2": "swp1"},
                          "X": {"node1": "leaf1", "port1": "nowhere", "node2": "nobody", "port2": "p"}}}
    page.type("#document", json.dumps(document))
    page.click("#put")
    page.wait("the new topology is drawn", "document.querySelectorAll('svg.fabric path.link').length === 2")
    equal("the server has it", server.json("/topology/json")["links"], document["links"])
    page.wait("a link without data looks so", "document.querySelectorAll('svg.fabric path.link.unknown').length === 1")
    page.type("#document", "{")
    page.click("#put")
    page.wait("a broken document is refused", "document.getElementById('refusal').textContent.length > 10")
    page.value("document.querySelector('svg.fabric a[href*=ifindex]').focus()")
    page.press("Enter", 13)
    page.wait("a link leads to its page", "['leaf1 swp49', 'spine1 swp1'].every(end => document.querySelector('main').innerText.includes(end))"
              " && location.pathname.endsWith('port.html')")
    equal("the console is silent", page.console, [])
    page.close()


def try_the_api(server, browser, base):
    page = browser.page()
    page.go(base + "api/")
    documented = server.json("/api-docs")["paths"]
    count = sum(len(operations) for operations in documented.values())
    page.wait("every route is listed", f"document.querySelectorAll('details.operation').length === {count}")
    page.value("[...document.querySelectorAll('details.operation')].find(e => e.textContent.includes('/metric/{agents}/{metrics}/json')).open = true")
    page.wait("its form is there", "document.querySelector('details.operation[open] form input') !== null")
    page.value("document.querySelector('details.operation[open] form').requestSubmit()")
    page.wait("it answers", "document.querySelector('details.operation[open]').textContent.includes('200 OK')")
    check("the answer is shown", '"metricName": "ifinoctets"' in page.value("document.querySelector('details.operation[open]').textContent"))
    equal("the console is silent", page.console, [])
    page.close()


def steady(browser, base):
    """Measures the heap while pages are open, which shows a leak of one kilobyte per second. PAGE_SECONDS=600 extends it to ten
    minutes, for manual runs."""
    seconds = int(os.environ.get("PAGE_SECONDS", "20"))
    for path in ["html/flows.html?name=pairs&from=-1m", "html/index.html"]:
        page = browser.page()
        page.go(base + path)
        page.pump(5)
        before = page.heap_bytes()
        page.pump(seconds)
        after = page.heap_bytes()
        figure(f"heap_kB_of_{path}_over_{seconds}_s", f"{before // 1000}..{after // 1000}")
        check(f"{path}: the heap stays small", after < 20_000_000 and after - before < 150_000 * seconds ** 0.5 + 1_000_000, (before, after))
        equal(f"{path}: the console is silent", page.console, [])
        page.close()


def served(server):
    page = server.ask("/html/flows.html", headers={"Accept-Encoding": "gzip"})
    policy = page.headers["content-security-policy"]
    check("no script or style inside a page, and nothing from elsewhere", policy.startswith("default-src 'self'") and "unsafe" not in policy, policy)
    check("pages are compressed and known again", page.headers["content-encoding"] == "gzip" and page.headers["etag"], page.headers.items())
    for path in ["/html/nothing.js", "/html/../version", "/html/%2e%2e/x", "/api/x"]:
        equal(f"{path} is no page", server.ask(path).status, 404)


def look(server, browser):
    base = f"http://127.0.0.1:{server.http}/"
    wait_until("the fabric is there", lambda: server.json("/metric/ALL/max:ifinutilization/json")[0]["metricN"] > 20)
    served(server)
    every_page(server, browser, base)
    first_charts(browser, base)
    explore_flows(server, browser, base)
    set_a_threshold(server, browser, base)
    try_the_api(server, browser, base)
    steady(browser, base)
    edit_the_topology(server, browser, base)
    equal("SIGTERM ends the server with 0", server.terminate(), 0)


@pytest.mark.budget(30)
def test_every_page(browser, directory):
    (directory / "shared").symlink_to(ROOT / "Tests/process/applications/apps/shared")
    with serving(*FABRIC_DEMO, "--http-hostname", "127.0.0.1", "--apps-dir", directory) as server:
        look(server, browser)
