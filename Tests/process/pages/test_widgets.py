"""What pages of applications load from /inc/, in a real browser, behind a path prefix: the libraries and each widget,
with the options, classes and events that published pages use. With SCREENSHOTS=directory it saves a picture of each
page.
"""

import re

import pytest
from weirtest import *
from weirtest.browser import CHROMIUM, MISSING, browsing
from weirtest.proxy import PrefixProxy

pytestmark = pytest.mark.timeout(180)

PAGES = ROOT / "Tests/process/pages/widgets"
LIBRARIES = [
    line.split()[0] for line in (ROOT / "Sources/API/WebUI/libraries.txt").read_text().splitlines() if line[0] != "#"
]


class Pages:
    """The test pages, one after the other in one browser tab."""

    def __init__(self, browser, proxy):
        self.page, self.base = browser.page(1280, 1000, records_requests=True), proxy.base
        for file in PAGES.iterdir():
            proxy.prepared[f"/app/widgets/html/{file.name}"] = (
                [("content-type", "text/html; charset=utf-8")],
                file.read_bytes(),
            )

    def open(self, name, ready):
        self.page.go(f"{self.base}app/widgets/html/{name}.html")
        self.page.wait(f"{name} has drawn", ready, 30)
        if pictures := os.environ.get("SCREENSHOTS"):
            self.page.pump(2)
            self.page.screenshot(pathlib.Path(pictures, f"widget-{name}.png"))
        return self.page

    def close(self, name):
        equal(f"{name}: the console is silent", self.page.console, [])
        equal(f"{name}: everything asked for is there", [(u, s) for u, s in self.page.statuses.items() if s >= 400], [])


def libraries(server):
    for name in LIBRARIES:
        answer = server.ask(f"/inc/{name}")
        kind = {"js": "text/javascript", "css": "text/css", "png": "image/png"}[name.rsplit(".", 1)[-1]]
        check(
            f"/inc/{name} comes",
            answer.status == 200 and answer.headers["content-type"].startswith(kind),
            (answer.status, answer.body[:300]),
        )
    tag = server.ask("/inc/jquery.min.js").headers["etag"]
    equal(
        "a browser that has a library need not load it again",
        server.ask("/inc/jquery.min.js", headers={"If-None-Match": tag}).status,
        304,
    )


def old_pages(pages):
    """jQuery UI and DataTables as older pages use them."""
    page = pages.open("libraries", "window.isReady")
    equal(
        "jQuery is version 3, Bootstrap 4, Popper 1, DataTables 1",
        page.value(
            "[$.fn.jquery, $.fn.modal.Constructor.VERSION, typeof Popper, $.fn.dataTable.version].map(v => v.replace(/\\..*/, ''))"
        ),
        ["3", "4", "function", "1"],
    )
    check(
        "buttons know their old options",
        page.value("$('#button .ui-icon-search').length === 1 && $('#button').hasClass('ui-button-icon-only')"),
    )
    equal(
        "tabs and accordion are there",
        page.value("[$('#tabs').hasClass('ui-tabs'), $('#accordion').hasClass('ui-accordion')]"),
        [True, True],
    )
    equal("the table has its rows", page.value("$('#table tbody tr').length"), 3)
    pages.close("libraries")


def chart(pages):
    drawn = "document.querySelectorAll('#topn canvas, #trend canvas, #direct canvas').length === 3 && document.querySelector('#topn tbody tr') !== null"
    page = pages.open("stripchart", drawn)
    rows = "[...document.querySelectorAll('#topn tbody tr')].map(r => [...r.cells].map(c => c.textContent))"
    equal(
        "the legend splits keys into columns, which a function rewrites",
        page.value(rows),
        [
            ["", "10.0.0.1", "10.0.1.7", "port 443"],
            ["", "10.0.0.2", "10.0.1.9", "port 80"],
            ["", "fe80::1", "2001:db8::77:1", "port 53"],
            ["", "-other-"],
        ],
    )
    equal(
        "it has headings",
        page.value("$('#topn th').map((_, e) => e.textContent).get()"),
        ["", "Source", "Destination", "Port"],
    )
    equal(
        "a column is a link",
        page.value("$('#topn a').map((_, e) => e.getAttribute('href')).get()[2]"),
        "host.html?address=2001%3Adb8%3A%3A77%3A1",
    )
    equal(
        "a row begins with its colour",
        page.value("$('#topn td:first-child div').map((_, e) => e.style.backgroundColor).get()[0]"),
        "rgb(64, 118, 176)",
    )
    equal(
        "names for a trend",
        page.value("$('#trend tbody td:nth-child(2)').map((_, e) => e.textContent).get()"),
        ["In", "Out"],
    )
    equal(
        "units, also in a list",
        page.value("$('#trend .units, #topn .units').map((_, e) => e.textContent).get()"),
        ["Bits per second"] * 2,
    )
    equal("markup in a label is text", page.value("$('#direct td').last().text() + $('#direct b').length"), "<b>x</b>0")
    equal(
        "what pages read from the prototype",
        page.value(
            "[$.inmon.stripchart.prototype.options.colors.length >= 5, $.inmon.stripchart.prototype.valueStr(1234567), (0, $.inmon.stripchart.prototype.valueStr)(5e10)]"
        ),
        [True, "1.23M", "50G"],
    )
    equal(
        "a rule may be a string",
        page.value("$('#card').stripchart('instance')._data.rules.map(rule => rule.value)"),
        [2e9],
    )
    equal(
        "in a card, the plot and all rows of the legend fit",
        page.value(
            "[$('#card canvas').height() >= 125, $('#card tr').last()[0].getBoundingClientRect().bottom <= $('#card')[0].getBoundingClientRect().bottom]"
        ),
        [True, True],
    )
    equal("a link cannot run a script", page.value("$('#card a').length"), 0)
    page.value("document.querySelector('#direct').scrollIntoView()")
    page.click("#direct canvas")
    clicked = page.wait("a click tells where on the time axis it was", "clicked.length && clicked")
    equal("a click tells where on the time axis it was", clicked, [0.5])
    page.click("#topn canvas")
    page.wait("a click chooses a moment, whose flows the legend has", f"{rows}.some(r => r[1] === '10.0.0.3')")
    page.value("poll(299)")
    check("and stays there while the chart moves", page.value(f"{rows}.some(r => r[1] === '10.0.0.3')"))
    equal("a hidden chart is not drawn", page.value("$('#hidden table, #hidden .units:not(:empty)').length"), 0)
    page.value(
        "$(document).off('updateChart'); $('#trend').stripchart('destroy'); $('#trend').attr('class', null); poll(300); 0"
    )
    equal(
        "a removed chart leaves a clean element",
        page.value("document.getElementById('trend').outerHTML"),
        '<div id="trend" style="height: 220px"></div>',
    )
    pages.close("stripchart")


def gauge(pages):
    page = pages.open("gauge", "document.querySelector('#high text')?.textContent === '9.3 G'")
    equal(
        "a label stands in .title",
        page.value("$('.gauge .title').map((_, e) => e.textContent).get()"),
        ["Load", "Traffic", "Packets", "Not yet"],
    )
    equal(
        "from its threshold on, a gauge warns",
        page.value("$('.gauge').map((_, e) => $(e).hasClass('warn')).get()"),
        [False, True, False, True],
    )
    check("updates can be chained", page.value("$('#high').hasClass('chained')"))
    equal(
        "the logarithm of a thousand is half that of a million",
        page.value("Math.round(parseFloat(document.querySelector('#wide path.value').style.strokeDashoffset))"),
        50,
    )
    page.value("$('#high').gauge('update', {value: 1}).length")
    check("below the threshold the warning ends", page.value("!$('#high').hasClass('warn')"))
    check(
        "a threshold may be a string",
        page.value("$('#high').gauge('update', {value: 20, threshold: '10'}).hasClass('warn')"),
    )
    pages.close("gauge")


def sunburst(pages):
    page = pages.open("sunburst", "document.querySelectorAll('#tree path').length > 10")
    page.value("document.querySelectorAll('#tree path')[1].dispatchEvent(new MouseEvent('click', {bubbles: true}))")
    equal("a click tells which part it was", page.value("clicked"), [{"id": "eth.ip", "filter": "stack~eth.ip"}])
    equal("an empty tree draws nothing", page.value("document.querySelector('#empty').children.length"), 0)
    pages.close("sunburst")


def heatmap(pages):
    page = pages.open("heatmap", "document.querySelector('#map canvas').width > 300")
    red, nothing = (
        page.value("""(() => { const canvas = document.querySelector('#map canvas'), c = canvas.getContext('2d');
        const at = (x, y) => [...c.getImageData(24 + x * (canvas.width - 24), (1 - y) * (canvas.height - 24), 1, 1).data];
        return [at(0.85, 0.85), at(0.9, 0.2)]; })()""")
    )
    check("many points are red, none are nothing", red[0] > 150 > red[2] and nothing[3] == 0, (red, nothing))
    pages.close("heatmap")


def flow(pages):
    page = pages.open("flow", "$('#flow').flow('instance')._particles.length > 20")
    equal(
        "it has the height that was asked for, and its axes",
        page.value("[$('#flow').height(), $('#flow .axis.S span').length]"),
        [460, 3],
    )
    # The middle of the curve from West to East.
    page.value(
        "$('#flow canvas').trigger($.Event('click', {offsetX: $('#flow canvas').width() / 2, offsetY: 0.45 * $('#flow canvas').height()}))"
    )
    equal("a click tells which element it was", page.value("clicked"), ["icmp"])
    pages.close("flow")


def bookmarks(server, page, base):
    page.go(base + "app/browse-flows/html/index.html?keys=ipsource,ipdestination&value=Bps&filter=ipprotocol%3D6")
    page.wait("a bookmark of flows shows them", "document.querySelectorAll('#flows tbody tr').length > 3", 60)
    equal(
        "with the same query",
        page.value("['keys', 'unit', 'filter'].map(name => document.forms.query.elements[name].value)"),
        ["ipsource,ipdestination", "bytes", "ipprotocol=6"],
    )
    page.go(base + "app/browse-metrics/html/index.html?metric=ifinoctets&agent=ALL&datasource=ALL&aggregation=max")
    page.wait(
        "a bookmark of a metric shows it",
        "document.getElementById('what').textContent === 'max:ifinoctets' && document.querySelectorAll('#rows tbody tr').length > 3",
        30,
    )
    check(
        "bookmarks lead to our own pages",
        re.search(r"/observe/weir/html/metrics\.html\?", page.value("location.href")),
        page.value("location.href"),
    )


def test_widgets():
    if not CHROMIUM:
        return skip("the widgets in a browser", MISSING)
    with serving(*BRIEF_DEMO) as server, browsing() as browser:
        missing = {answer.body for name in LIBRARIES if (answer := server.ask(f"/inc/{name}")).status == 404}
        if missing:
            return skip("the widgets in a browser", missing.pop().decode())
        proxy = PrefixProxy(server.http)
        try:
            libraries(server)
            pages = Pages(browser, proxy)
            for part in (old_pages, chart, gauge, sunburst, heatmap, flow):
                part(pages)
            bookmarks(server, pages.page, proxy.base)
        finally:
            proxy.shutdown()
