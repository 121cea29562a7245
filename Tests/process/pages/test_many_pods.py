"""The five jobs of a fabric with sites, in pods of 68 switches. With PODS=148 it has 10,064 switches."""

import json
import os
import subprocess
import time

import pytest
from alerts.support import hooks
from weirtest import check, equal, serving, wait_until, weir
from weirtest.captures import replay
from weirtest.console import Console

from pages.jobs import create
from pages.support import done, near, number

PODS = int(os.environ.get("PODS", "2"))
RULES = {
    "all": {"switches": ["*"], "labels": {"site": "fra1"}},
    "amsterdam": {"switches": ["pod1*"], "labels": {"site": "ams1"}},
    "transit": {"ports": ["pod1-leaf1:swp2"], "labels": {"provider": "acme"}},
}

# test_sites.py has most of these jobs on a small fabric.
pytestmark = [pytest.mark.exhaustive, pytest.mark.timeout(300 + 10 * PODS)]


def simulate(path):
    """Returns the first line of each kind of true values."""
    options = f"--pods {PODS} --rate 800000 --polling 60 --duration 320 --fault link-down:start=200"
    lines = subprocess.check_output([weir(), "simulate", "--write", path, *options.split()], text=True).splitlines()
    return {kind: dict(word.split("=") for word in words) for kind, *words in map(str.split, reversed(lines))}


def where_is_the_trouble(console, truth):
    console.open()
    console.click("nav a", "Fabric", leads_to="topology.html")
    console.wait_text("#summary", "too many to draw")
    equal("only the failed link is drawn", len(console.text("#fabric .node text").split()), 2)
    console.click("#map .card:is(.bad, .warn) h4 a", leads_to="topology.html")
    console.click("#map .cells :is(a.critical, a.warning)", "leaf", leads_to="switch.html")
    equal("the switch", console.parameter("agent"), truth["link"]["agent"])


def who_talks_to_whom(console, truth):
    console.open()
    console.click("nav a", "Traffic", leads_to="flows.html")
    console.click("nav a", "Matrix", leads_to="matrix.html")
    near("all traffic", number(console.text("#summary")), 8 * int(truth["fabric"]["bytesPerSecond"]), 0.05)
    check("by site", {"ams1", "fra1"} <= {row[0] for row in console.rows("#matrix")}, console.rows("#matrix"))


def what_do_we_owe(console, truth):
    console.open()
    console.click("nav a", "Fabric", leads_to="topology.html")
    console.click("nav a", "Capacity", leads_to="capacity.html")
    equal("the provider", console.rows("#label-usage")[0][:3], ["acme", "provider", "1"])
    near("its 95th percentile", number(console.text("#figures")), 8 * int(truth["port"]["ifinoctets"]))
    equal("the link to upgrade", console.rows("#link-usage")[0][0], "pod1-leaf1 swp2")


def maintenance_tonight(console, _):
    create(console, "Maintenance tonight", scope="site=ams1")
    console.wait_text("#mutes tbody tr", "site=ams1")


def set_up_without_curl(console, _):
    with hooks() as receiver:
        create(console, "New destination", url=receiver.url("noc"), name="noc")
        console.wait_text("#destinations", "noc")


def test_jobs(browser, directory):
    truth = simulate(directory / "pods.pcap")
    definitions = directory / "labels.json"
    definitions.write_text(json.dumps({"labels": RULES}))
    with serving(*replay(directory / "pods.pcap", "--define", definitions, "--history-memory", "2G")) as server:
        server.wait_line("replayed ", 100 + 5 * PODS)
        wait_until("the labels apply", lambda: server.json("/fabric/map/json?groupBy=label.site")["count"] == 2, 60)
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        for job in [where_is_the_trouble, who_talks_to_whom, what_do_we_owe, maintenance_tonight, set_up_without_curl]:
            start = time.monotonic()
            job(console, truth)
            done(console, job.__name__)
            print(f"{job.__name__}: {console.clicks} clicks, {time.monotonic() - start:.0f} s")


def test_six_pods_are_legible(browser, directory):
    options = ["--pods", "6", "--rate", "800000", "--polling", "60", "--duration", "200"]
    subprocess.check_output([weir(), "simulate", "--write", directory / "pods.pcap", *options])
    with serving(*replay(directory / "pods.pcap")) as server:
        server.wait_line("replayed ", 200)
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open()
        console.wait_text("#traffic-note", "by source pod")
        requests = console.page.value("performance.getEntriesByType('resource').map(request => request.name)")
        [by_pod, *_] = [url for url in requests if "/history/flows/" in url and "pod" in url]
        result = server.json(by_pod[by_pod.index("/history/") :])
        check("each packet is in one pod", result["flows"] and "rowsOverlap" not in result, by_pod)
        console.open("topology.html")
        console.wait_text("#map-groups", "pod6")
        check("the cores have a name", "no pod" not in console.text("#map-groups"), console.text("#map-groups"))
        stops = console.page.value("[...document.querySelectorAll('#map a')].filter(link => link.tabIndex >= 0).length")
        check("the map has few tab stops", stops < 40, stops)
