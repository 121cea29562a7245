"""Four published applications, rebuilt in the folder `published` from what is known of them, are installed from
archives and do over live sFlow what they are said to do. Their pages show moving charts in a browser, behind a path
prefix, without an error."""

import re
import tarfile
import urllib.parse

import pytest
from weirtest import *
from weirtest.browser import CHROMIUM, MISSING, browsing
from weirtest.proxy import PrefixProxy

pytestmark = pytest.mark.timeout(240)

APPS = pathlib.Path(__file__).with_name("published")
COUNTRIES = ROOT / "Tests/Protocols/AddressDatabasesTests/Databases/country.mmdb"
EXPORT, TOP, DASHBOARD = (
    "/app/prometheus/scripts/export.js",
    "/app/browse-flows/scripts/top.js",
    "/app/dashboard-example/scripts/metrics.js",
)


def prometheus(server):
    def ask(path, **query):
        answer = server.ask(f"{EXPORT}/{path}/txt?{urllib.parse.urlencode(query, doseq=True)}")
        return answer.status, answer.text

    def statistics(*metrics, **query):
        status, text = ask("statistics/cluster/ALL/" + ",".join(metrics), **query)
        return re.sub(r" [\d.]+$", " N", text, flags=re.MULTILINE) if status == 200 else status

    wait_equal(
        "statistics: a name once, numbers only",
        lambda: statistics("max:load_one", "max:load_one", "host_name"),
        '# TYPE sflow_max_load_one gauge\nsflow_max_load_one{group="cluster"} N\n',
        60,
    )
    equal(
        "statistics: the query filters",
        [statistics("max:load_one", os_name=names) != "" for names in (["windows"], ["linux", "windows"])],
        [False, True],
    )
    pair = {
        "metric": "a pair",
        "key": "ipsource,ipdestination",
        "value": "bytes",
        "label": "src",
        "n": 5,
        "t": 2,
        "maxFlows": 3,
        "scale": 8,
    }
    equal("flows: the first request defines them", ask("flows/ALL", **pair)[0], 200)
    lines = wait_until(
        "flows come",
        lambda: (
            (found := ask("flows/ALL", **pair))[0] == 200 and len(found[1].splitlines()) == 3 and found[1].splitlines()
        ),
        60,
    )
    shape = re.compile(r'a_pair\{src="[\d.]+",ipdestination="[\d.]+"\} ([\d.]+)')
    values = [float(match[1]) for line in lines if (match := shape.fullmatch(line))]
    equal("flows: a line each, the largest first", (len(values), values), (3, sorted(values, reverse=True)))
    nested = {"metric": "countries", "key": "null:[country:ipsource]:unknown", "value": "bytes"}
    wait_until(
        "nested keys arrive",
        lambda: re.fullmatch(
            r'countries\{null__country_ipsource__unknown="unknown"\} [\d.]+\n', ask("flows/ALL", **nested)[1]
        ),
        60,
    )
    equal(
        "each combination has a definition of its own",
        sorted(name for name in server.json("/flow/json") if name.startswith("prometheus_")),
        ["prometheus_0", "prometheus_1"],
    )
    for missing in ("metric", "key", "value"):
        equal(
            f"without {missing}",
            ask("flows/ALL", **{name: value for name, value in pair.items() if name != missing})[0],
            400,
        )
    equal("a definition that is none", ask("flows/ALL", **{**pair, "filter": "a=("})[0], 400)
    equal("other paths", [ask(path)[0] for path in ("flows/ALL/more", "statistics/a/b", "other")], [404] * 3)
    equal("there are no pages", server.ask("/app/prometheus/html/").status, 404)


def browse_flows(server):
    def flows(status=200, **query):
        answer = server.ask(f"{TOP}/flows/json?{urllib.parse.urlencode(query)}")
        equal(f"flows by {query}", answer.status, status) if status != 200 else None
        return answer.json["trend"] if answer.status == 200 else None

    keys = server.json(f"{TOP}/flowkeys/json?search=IPSO")
    equal(
        "names of keys begin with what is searched for",
        ("ipsource" in keys, [key for key in keys if not key.startswith("ipso")], keys),
        (True, [], sorted(keys)),
    )
    question = {"keys": "ipsource,ipdestination", "value": "bytes", "filter": "ipprotocol=6"}
    first = flows(**question)
    equal(
        "300 points, before the first zeros",
        (first["maxPoints"], len(first["times"]), first["trends"]["topn"][:299]),
        (300, 300, [0] * 299),
    )

    def latest():
        trend = flows(**question, after=first["times"][-1])
        return trend["times"] and trend["trends"]["topn"][-1] and trend

    trend = wait_until("points with flows", latest, 60)
    equal(
        "with `after`, only later ones",
        (min(trend["times"]) > first["times"][-1], len(trend["times"])),
        (True, len(trend["trends"]["topn"])),
    )
    check(
        "a point is the rates by key",
        all("_SEP_" in key and value > 0 for key, value in trend["trends"]["topn"][-1].items()),
        trend,
    )
    name = next(
        name
        for name, one in server.json("/flow/json").items()
        if name.startswith("browse_flows") and one["filter"] == "ipprotocol=6"
    )
    equal(
        "its definition",
        [server.json(f"/flow/{name}/json")[member] for member in ("keys", "n", "aggMode")],
        ["ipsource,ipdestination", 7, "AGENT"],
    )
    for wrong in [{"value": "bytes"}, {"keys": "ipsource"}, {"keys": "ipsource", "value": "bytes", "filter": "a=("}]:
        flows(400, **wrong)
    wait_until("a flow that nobody asks for is cleared", lambda: server.ask(f"/flow/{name}/json").status == 404, 60)


def dashboard(server):
    latest = wait_until(
        "the dashboard counts", lambda: (found := server.json(f"{DASHBOARD}/metric/json")).get("bps") and found, 60
    )
    equal("its metrics", sorted(latest), ["bps", "bps_in", "bps_out", "top-5-protocols"])
    check("one of them is a number", float(server.get(f"{DASHBOARD}/metric/bps/json").text) > 0)
    equal(
        "others are not there",
        [server.ask(f"{DASHBOARD}/{path}json").status for path in ("metric/none/", "none/", "")],
        [404] * 3,
    )
    trend = server.json(f"{DASHBOARD}/trend/json")["trend"]
    equal(
        "its trend",
        (trend["maxPoints"], sorted(trend["trends"]), {len(points) for points in trend["trends"].values()}),
        (300, ["bps", "bps_in", "bps_out", "top-5-protocols"], {300}),
    )
    protocols = wait_until("protocols", lambda: server.json(f"{DASHBOARD}/metric/top-5-protocols/json"), 30)
    check("the largest protocols, and the rest", 0 < len(protocols) <= 6, protocols)


class Pages:
    def __init__(self, browser, base):
        self.page, self.base = browser.page(1280, 900, records_requests=True), base

    def open(self, application, query=""):
        self.page.go(f"{self.base}app/{application}/html/index.html{query}")
        return self.page

    def moves(self, what, selector):
        """The chart is drawn, and looks different a little later."""
        picture = f"document.querySelector('{selector} canvas').toDataURL()"
        self.page.wait(
            f"{what}: a chart",
            f"document.querySelector('{selector} canvas').width > 300 && (window.before = {picture})",
            60,
        )
        self.page.wait(f"{what}: it moves", f"{picture} !== window.before", 60)

    def close(self, name):
        if pictures := os.environ.get("SCREENSHOTS"):
            self.page.screenshot(pathlib.Path(pictures, f"published-{name}.png"))
        equal(f"{name}: the console is silent", self.page.console, [])
        equal(
            f"{name}: everything asked for is there",
            [(url, status) for url, status in self.page.statuses.items() if status >= 400],
            [],
        )


def page_of_flows(pages):
    page = pages.open(
        "browse-flows",
        "?" + urllib.parse.urlencode({"keys": "ipsource,ipdestination", "value": "bps", "filter": "ipprotocol=6"}),
    )
    pages.moves("browse-flows", "#chart")
    page.wait("a legend", "document.querySelectorAll('#chart tbody tr').length > 2 && $('#chart th').length === 3", 30)
    row = page.value("$('#chart tbody tr').first().children().map((_, e) => e.textContent).get()")
    page.value("$('#chart tbody tr:first td').eq(1).click()[0].cellIndex")
    equal(
        "a click on a key adds it to the filter",
        page.value("$('#filter').val()"),
        f"ipprotocol=6&'ipsource'='{row[1]}'",
    )
    page.value("$('#filter').val(''); $('#chart tbody tr:first td').eq(0).click()[0].cellIndex")
    wanted = page.value("$('#filter').val()")
    check("one on the colour all keys", re.fullmatch(r"'ipsource'='[\d.]+'&'ipdestination'='[\d.]+'", wanted), wanted)
    page.click("#submit")
    page.wait(
        "the filter that was made is understood",
        "new URLSearchParams(location.search).get('filter').startsWith(\"'ipsource'\") && document.querySelectorAll('#chart tbody tr').length === 1",
        60,
    )
    page.type("#keys", "ipd")
    page.wait("keys are suggested", "$('#known option').map((_, e) => e.value).get().includes('ipdestination')", 30)
    pages.open("browse-flows")
    page.wait(
        "the window remembers its question",
        "$('#keys').val() === 'ipsource,ipdestination' && document.querySelector('#chart canvas') !== null",
        30,
    )
    page.click("#reset")
    page.wait(
        "until it is reset",
        "document.readyState === 'complete' && $('#keys').val() === '' && !document.querySelector('#chart canvas')",
        30,
    )
    pages.close("browse-flows")


def page_of_metrics(pages, agent):
    page = pages.open("browse-metrics", "?agent=ALL&metric=ifinoctets&aggregation=sum")
    pages.moves("browse-metrics", "#chart")
    page.wait(
        "a value, and of how many",
        "/^[\\d.]+[KMGT]?$/.test($('#metricValue').text()) && Number($('#metricN').text()) > 10",
        30,
    )
    equal("statistics", page.value("$('#aggregation option').length"), 12)
    page.value(f"$('#agent').val('{agent}').change().length")
    page.wait(
        "data sources of one agent have names",
        "$('#datasource option').map((_, e) => e.textContent).get().some(name => /^(swp|eth)/.test(name))",
        30,
    )
    page.value("$('#metric').val('ifname').change().length; $('#aggregation').val('any').change().length")
    page.wait("a metric that is a text", "/^(swp|eth)/.test($('#metricValue').text())", 30)
    pages.close("browse-metrics")


def page_of_dashboard(pages):
    page = pages.open("dashboard-example")
    pages.moves("dashboard-example", "#protocols")
    page.wait("protocols in the legend", "$('#protocols tbody tr').length > 1", 30)
    for number, name in [(1, "total"), (2, "interfaces")]:
        page.value(f"$('#accordion h3').eq({number}).click().length")
        page.wait(
            "a panel that opens is in the address",
            f"new URLSearchParams(location.search).get('chart') === '{number}'",
            30,
        )
        pages.moves(f"dashboard-example, {name}", f"#{name}")
    pages.close("dashboard-example")


def explorer(pages):
    """An application's own description of its requests, with a form for each."""
    page = pages.page
    page.go(f"{pages.base}app/prometheus/api/")
    page.wait("the requests of api.yml are listed", "document.querySelectorAll('details.operation').length === 2", 30)
    page.value("document.querySelector('details.operation').open = true")
    page.wait("there is a form", "document.querySelector('details form button') !== null", 30)
    page.click("details form button")
    page.wait(
        "which asks the script",
        "document.querySelector('details [aria-live]').innerText.includes('sflow_max_ifinutilization{group=\"cluster\"}')",
        30,
    )
    equal("explorer: the console is silent", page.console, [])


def install(folder):
    """The folder with the applications, each from an archive as GitHub makes them."""
    for path in sorted(APPS.iterdir()):
        archive = folder / f"{path.name}-master.tar.gz"
        with tarfile.open(archive, "w:gz") as tar:
            tar.add(path, f"{path.name}-master")
        done = subprocess.run(
            [weir(), "app", "install", archive, "--apps-dir", folder / "apps"],
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
        check(
            f"weir app install {archive.name}",
            done.returncode == 0 and done.stdout.startswith(f"Installed {path.name} "),
            done.stdout + done.stderr,
        )
    return folder / "apps"


def test_published():
    with temporary_directory() as folder:
        applications(install(pathlib.Path(folder)))


def applications(apps):
    options = ["--http-hostname", "127.0.0.1", "--sflow-port", "0", "--apps-dir", apps, "--geo-country", COUNTRIES]
    with (
        serving(*options, "-Dprometheus.type=yes", "-Dbrowse-flows.maxFlows=7") as server,
        running("simulate", "--target", f"127.0.0.1:{server.sflow}"),
    ):
        wait_until(
            "all scripts run",
            lambda: (
                all(one["alive"] for one in server.json("/scripts/json").values())
                and all(server.ask(f"{script}/none/json").status == 404 for script in (EXPORT, TOP, DASHBOARD))
            ),
            60,
        )
        for part in (prometheus, browse_flows, dashboard):
            part(server)
        equal(
            "no script has failed",
            {name: state.get("fault") for name, state in server.json("/scripts/json").items()},
            dict.fromkeys(["browse-flows~top.js", "dashboard-example~metrics.js", "prometheus~export.js"]),
        )
        if not CHROMIUM:
            return skip("the pages in a browser", MISSING)
        if server.ask("/inc/jquery.min.js").status != 200:
            return skip("the pages in a browser", "libjs-jquery is not installed")
        # The page of metrics offers what is there when it is opened.
        wait_until(
            "ports have rates", lambda: server.json("/metric/ALL/sum:ifinoctets/json")[0].get("metricN", 0) > 10, 60
        )
        agent = server.json("/table/ALL/ifname/json")[0][0]["agent"]
        with browsing() as browser:
            proxy = PrefixProxy(server.http)
            try:
                pages = Pages(browser, proxy.base)
                page_of_flows(pages)
                page_of_metrics(pages, agent)
                page_of_dashboard(pages)
                explorer(pages)
            finally:
                proxy.shutdown()
