"""Alert on this: a threshold just below what the chart shows fires, and one just above it does not."""

import json
import re

import pytest
from alerts.support import QUIET, Switch, hooks, notifying, put
from weirtest import CAPTURE_START, check, equal, serving, wait_equal
from weirtest.console import Console
from weirtest.scripts import LOOPBACK
from weirtest.switches import Network, frame, replayed

pytestmark = pytest.mark.timeout(240)

SECONDS = 90
# For each view: the top of its stack, and its largest flow, in units of the flow of one host.
VIEWS = {
    "keys=source": (4, 1),
    "keys=ipdestination&mode=sum": (8, 8),
    "keys=source&mode=max": (4, 1),
    "keys=destination&mode=agent": (4, 4),
    "keys=destination&agents=leaf1;spine": (4, 4),
    "keys=destination&agents=leaf1&mode=sum": (2, 2),
    "keys=destination&filter=not+10.1.1.1": (3, 3),
    "keys=destination&label.site=ams1": (2, 2),
}
LABELS = {"ams": {"switches": ["leaf1"], "labels": {"site": "ams1"}}}
SITE_ALERT = "traffic_total-ams1-above-1.5Mbps"


def steady_traffic(path):
    """Two hosts at each of two leaves send through a spine to one destination."""
    network = Network()
    times = [number / 2 for number in range(1, 2 * SECONDS)]
    for seconds in range(0, SECONDS, 10):
        network.switches("leaf1", "leaf2", "spine", seconds=seconds)
        network.describe(seconds, "web1", {1: 11})
    for leaf in (1, 2):
        for host in (1, 2):
            addresses = (f"10.1.{leaf}.{host}", "10.2.0.1")
            network.receive(f"leaf{leaf}", host, frame(10 * leaf + host, leaf, 64, addresses), output=6, times=times)
            network.receive("spine", leaf, frame(leaf, 3, 63, addresses), output=6, times=times)
    return network.write(path)


def presets(console, page):
    console.open(page)
    url = console.page.wait("the link", "document.querySelector('.chart-tools a')?.href")
    console.page.value(f"history.replaceState(null, '', {json.dumps(url)})")
    return console.page.value("import('./data/view-alerts.js').then(m => m.viewPresets()).then(JSON.stringify)")


def watched_ports(server):
    filters = [rule["filter"] for rule in server.json("/threshold/json").values()]
    return {" ".join(one["agent"] + one["ifindex"]) for one in filters}


def create_site_alert(console, server, interval):
    """Returns the definitions that the form creates for the traffic of a site."""
    console.open(f"flows.html?keys=source&{interval}")
    console.click(".chart-tools a", "Alert on this", leads_to="settings.html")
    console.save(preset="total", value=1.5, filter="site=ams1", addsDestination=False)
    rule = server.json(f"/threshold/{SITE_ALERT}/json")
    equal("a label needs no prefix", rule["filter"], {"label.site": ["ams1"]})
    return server.json("/flow/traffic_total/json"), rule


def check_site_alert(console, messages):
    texts = {one["text"].split("*")[1].removeprefix("[FIRING] "): one["text"] for one in messages}
    text = texts[SITE_ALERT]
    check("units", re.search(r"is [\d.]+Mb/s, above 1.5Mb/s for label.site=ams1", text), text)
    check("the site's flows, with host names", "web1 (10.1.1.1" in text and "10.1.2." not in text, text)
    check("a flow key has host names", "for flow web1 (10.1.1.1)" in texts["host"], texts)
    for name in (SITE_ALERT, "switch"):
        console.open(re.search(r"incident.html[^|]+", texts[name])[0])
        console.wait_text("#flows", "10.1.1.2")
        check(f"{name}: no flows from elsewhere", "10.1.2." not in console.text("#flows"), console.text("#flows"))
    console.page.look(320)
    clipped = """[...document.querySelectorAll('header.site nav a')]
        .filter(link => link.getBoundingClientRect().right > 320).map(link => link.text)"""
    equal("the menu fits on a phone", console.page.value(clipped), [])


def test_thresholds_agree_with_charts(browser, directory):
    capture, file = steady_traffic(directory / "steady.pcap"), directory / "define.json"
    interval = f"from={1000 * (CAPTURE_START + 20)}&to={1000 * (CAPTURE_START + 80)}"
    flows, thresholds = {}, {}

    def add(name, preset, metric, truth):
        suggested = preset["value"] * preset.get("factor", 1)
        check(f"{name}: the suggestion is a little above the chart", 1.1 < suggested / truth < 1.4, (suggested, truth))
        for side, factor in [("below", 0.9), ("above", 1.1)]:
            thresholds[f"{name}-{side}"] = preset["threshold"] | {"metric": metric, "value": factor * truth}

    file.write_text(json.dumps({"labels": LABELS}))
    with replayed(capture, "--define", file) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        unit = 8 * server.json(f"/history/flows/leaf1/json?keys=ipsource&{interval}")["flows"][0]["rate"]
        for number, (view, truths) in enumerate(VIEWS.items()):
            found = json.loads(presets(console, f"flows.html?{view}&{interval}"))
            for kind, truth in zip(("total", "view"), truths, strict=True):
                flows[f"{kind}{number}"] = found[kind]["flow"]
                add(f"{kind}{number}", found[kind], f"{kind}{number}", truth * unit)
        found = json.loads(presets(console, "metrics.html?metric=ifspeed&statistic=sum&agents=leaf1;leaf2"))
        add("speed", found["view"], "ifspeed", 12 * 100e9)
        link = {"node1": "leaf1", "port1": "swp6", "node2": "spine", "port2": "swp1"}
        put(server, "/topology/json", links={"uplink": link})
        console.open("port.html?agent=10.9.0.1&ifindex=6")
        console.click("#errors-chart a", "Alert on this", leads_to="settings.html")
        console.wait_text("#preset-note", "the other end")
        console.page.value("document.querySelector('[name=addsDestination]').click()")
        console.page.value("document.querySelector('#create').requestSubmit()")
        wait_equal("a link is watched at both ends", lambda: watched_ports(server), {"10.9.0.1 6", "10.9.0.3 1"})
        flows["traffic_total"], rule = create_site_alert(console, server, interval)
    flows["host"] = {"keys": "ipsource", "value": "bytes", "filter": "ipsource=10.1.1.1"}
    rule |= {"notify": ["slack"], "duration": 30}
    alerts = {
        SITE_ALERT: rule,
        "switch": rule | {"filter": {"agent": ["10.9.0.1"]}},
        "host": rule | {"metric": "host", "byFlow": True, "value": 1},
    }
    definitions = {"labels": LABELS, "flows": flows, "thresholds": thresholds | alerts}
    with notifying(capture, directory, definitions, format="slack") as (server, messages):
        check_site_alert(Console(console.page, f"http://127.0.0.1:{server.http}/"), messages)
        fired = {event["thresholdID"] for event in server.json("/events/json?maxEvents=1000")} - set(alerts)
        equal("only those below fire", sorted(fired), sorted(name for name in thresholds if name.endswith("below")))
        for members in (
            {"metric": "ifspeed", "aggMode": "dedup"},
            {"metric": "total0", "aggMode": "med"},
            {"metric": "total0", "aggMode": "sum", "filter": {"ifname": "swp1"}},
        ):
            response = server.ask("/threshold/bad/json", "PUT", body=json.dumps(members | {"value": 1}))
            equal("an aggregate that cannot be computed is refused", response.status, 400)


def test_an_aggregate_notifies_and_resolves():
    with serving(*LOOPBACK, **QUIET) as server, hooks() as receiver, Switch(server.sflow) as switch:
        put(server, "/notification/noc/json", url=receiver.url("noc"), problems=False)
        switch.fast = {1, 2}
        wait_equal(
            "both ports report",
            lambda: server.json("/metric/ALL/min:ifspeed/json")[0].get("metricValue", 0) > 5e9,
            True,
        )
        speed = server.json("/metric/ALL/max:ifspeed/json")[0]["metricValue"]
        put(server, "/label/site/json", switches=["*"], labels={"site": "ams1"})
        rule = {"metric": "ifspeed", "aggMode": "sum", "filter": {"label.site": ["ams1"]}}
        put(server, "/threshold/total/json", **rule, value=1.5 * speed, notify=["noc"])
        equal("the alert has the label of its scope", receiver.wait("noc", 1)[0]["labels"].get("site"), "ams1")
        equal("it fires with the sum", receiver.wait("noc", 1)[0]["conditions"][0]["value"], 2 * speed)
        switch.fast = set()
        equal("and resolves", receiver.wait("noc", 2)[1]["status"], "resolved")
