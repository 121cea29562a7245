"""A fabric that is too large to survey at once or to show on one page: 272 switches and 4,096 links."""

import concurrent.futures
import json
import subprocess
import urllib.parse

import pytest
from weirtest import ROOT, check, equal, skip, wait_equal, weir
from weirtest import capture as write_capture
from weirtest.browser import CHROMIUM, MISSING, browsing
from weirtest.captures import replay, simulated
from weirtest.clusters import clustered
from weirtest.leaves import Leaves
from weirtest.switches import replayed

DOWNLOADED = """[...new Map(performance.getEntriesByType('resource').map(r => [r.name, r.decodedBodySize])).values()]
    .reduce((a, b) => a + b)"""


@pytest.fixture
def capture(directory):
    subprocess.check_call(["clang", "-O1", "-o", directory / "clos", ROOT / "Tests/Tools/Load/clos.c", "-lm"])
    subprocess.check_output(
        [directory / "clos", "4", "200000", directory / "clos.pcap", "200", "1:loss 9", "150:cut 5"]
    )
    return directory / "clos.pcap"


@pytest.mark.timeout(240)
@pytest.mark.budget(10)
def test_discovered_fabric(capture):
    """The replay takes far longer than these checks, which only read, so they share a server."""
    with replayed(capture) as fabric:
        check_equal_requests_each_get_the_complete_response(fabric)
        check_silent_loss_between_switches_with_different_turns(fabric)
        check_lists(fabric)
        check_pages(fabric)
        check_the_path_of_all_traffic(fabric)


def listed(server, path):
    response = server.ask(path)
    return list(json.loads(response.text)), int(response.headers["weir-count"])


def check_lists(fabric):
    for path in ("/fabric/links/json?brief=true", "/agents/json?sort=-name"):
        names, count = listed(fabric, path)
        equal("the count", count, len(names))
        equal("a page", listed(fabric, f"{path}&offset=7&limit=3"), (names[7:10], count))
        equal("beyond the end", listed(fabric, f"{path}&offset=9999"), ([], count))
        equal("a search", listed(fabric, f"{path}&search={names[-1].upper()}")[0][-1], names[-1])
        equal("an invalid offset", fabric.ask(f"{path}&offset=-1").status, 400)
    [problem] = fabric.json("/fabric/problems/json?kind=link_down")["problems"]
    end = problem["location"]
    for query in ("status=down", "ranked=true&limit=1", f"port={end['agent']}%3E{end['ifindex']}"):
        equal(query, listed(fabric, f"/fabric/links/json?{query}")[0], [problem["link"]])
    ranked, count = listed(fabric, "/fabric/links/json?ranked=true")
    equal("a ranked page", listed(fabric, "/fabric/links/json?ranked=true&offset=7&limit=3"), (ranked[7:10], count))
    link = fabric.json(f"/fabric/link/json?agent={end['agent']}&ifindex={end['ifindex']}")
    equal("the link's page", [end["status"] for end in link["ends"]], ["down", "down"])


def check_list_that_workers_page(fabric, path):
    rows, count = listed(fabric, f"{path}/json")
    check(f"{path}: the count", count == len(rows) > 1000, (count, len(rows)))
    for offset, limit in [(0, 1), (7, 150), (count - 2, 10), (count, 10)]:
        page = listed(fabric, f"{path}/json?offset={offset}&limit={limit}")
        equal(f"{path}: {limit} from {offset}", page, (rows[offset : offset + limit], count))
    matching = [row for row in rows if "swp17" in row["ifname"] + row.get("link", "")]
    found = listed(fabric, f"{path}/json?search=SWP17&offset=3&limit=5")
    equal(f"{path}: a search", found, (matching[3:8], len(matching)))


def test_lists_in_a_cluster(directory):
    path = write_capture(directory / "leaves.pcap", Leaves().datagrams(5))
    with clustered(coordinators=2, workers=2) as cluster:
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        for node in cluster.coordinators:
            wait_equal("agents", lambda node=node: node.json("/agents/totals/json")["agents"], 3)
            rows, count = listed(node, "/datasources/ALL/json?offset=1&limit=2")
            equal("data sources", (len(rows), count), (2, 8))
            equal("a search for hosts", node.ask("/topology/hosts/ALL/json?search=a").status, 200)


def check_silent_loss_between_switches_with_different_turns(fabric):
    problems = fabric.json("/fabric/problems/json?kind=silent_loss")["problems"]
    equal("links with loss", {problem["link"].split("-")[0] for problem in problems}, {"leaf9:swp49"})


def check_equal_requests_each_get_the_complete_response(fabric):
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        counts = list(pool.map(lambda _: len(fabric.json("/fabric/links/json?limit=1000")), range(6)))
    equal("links", counts, [1000] * 6)


def check_pages(fabric):
    if not CHROMIUM:
        return skip("paged lists", MISSING)
    with browsing() as browser:
        page = browser.page()
        for name, second in [("agents", 201), ("ecmp", 101), ("topology", 51)]:
            page.go(f"http://127.0.0.1:{fabric.http}/html/{name}.html")
            page.wait("the first page", "document.querySelector('.pager')?.hidden === false", 30)
            size = page.value(DOWNLOADED)
            check(f"{name} downloads at most 1 MB", size < 1e6, size)
            page.click(".pager button + button")
            page.wait("the next page", f"document.querySelector('.pager span').textContent.startsWith('{second}')", 30)
        page.type("#find", listed(fabric, "/fabric/links/json?status=down")[0][0].split(":")[0])
        page.wait("a part is drawn", "document.querySelector('svg.fabric path.down') !== null", 30)
        equal("the console is silent", page.console, [])
        page.close()


def test_lists_of_the_topology(capture):
    def check_paging(path, search):
        items, count = listed(server, path)
        equal(f"{path}: a page", listed(server, f"{path}?offset=7&limit=3"), (items[7:10], len(items)))
        check(f"{path}: a search", 0 < listed(server, f"{path}?search={search}")[1] < count)

    with replayed(capture) as server:
        for path in ("/topology/unknown/json", "/labels/ALL/json"):
            check_paging(path, "LEAF9")
        check("the links are adopted", server.ask("/topology/discovered/json", "POST").status < 300)
        for name in ("nodes", "links", "tree", "ports/ALL"):
            check_paging(f"/topology/{name}/json", "LEAF9")
        links = list(server.json("/topology/links/json").items())
        equal("a page has the same ends", list(server.json("/topology/links/json?limit=9").items()), links[:9])
        for path in ("/datasources/ALL", "/topology/ports/ALL", "/topology/ports/EDGE"):
            check_list_that_workers_page(server, path)


def test_lists_of_flows_and_thresholds(directory):
    flow, threshold = {"keys": "ethernetprotocol", "value": "frames"}, {"metric": "all", "value": 1}
    (directory / "define.json").write_text(json.dumps({"flows": {"all": flow}, "thresholds": {"any": threshold}}))
    with replayed(simulated(directory, 20).path, "--define", directory / "define.json") as server:
        for path in ("/flowlocations/ALL/all/json?key=2048", "/triggered/ALL/json?thresholdID=any"):
            rows, count = listed(server, path)
            matching = [row for row in rows if row["agent"] == "10.0.1.2"]
            check("the count", count == len(rows) > len(matching) > 3, (count, len(matching)))
            equal("a page", listed(server, f"{path}&search=10.0.1.2&offset=1&limit=2"), (matching[1:3], len(matching)))


def test_a_path_is_followed_hop_by_hop(directory):
    command = [weir(), "simulate", "--pods=2", "--rate=2000", "--duration=30", f"--write={directory}/a.pcap"]
    line = next(one for one in subprocess.check_output(command, text=True).splitlines() if one.startswith("flow "))
    flow = dict(word.split("=") for word in line.split()[1:])
    # No index of addresses helps with patterns.
    condition = urllib.parse.quote(f"ipsource~{flow['source']}&ipdestination~{flow['destination']}")
    with replayed(directory / "a.pcap", "--history-memory", "2G") as server:
        path = server.json(f"/fabric/path/json?filter={condition}&from=-1m")
        exact = server.json(f"/history/flows/ALL/json?filter={condition}&from=-1m&keys=agent&aggMode=sum&exact=true")
    check("the scan of all switches is downsampled", path["history"]["oneIn"] > 1)
    equal("all hops", [hop["agent"] for hop in path["hops"]], flow["agents"].split(","))
    samples = {hop["agent"]: sum(branch["samples"] for branch in hop["branches"]) for hop in path["hops"]}
    equal("with all their samples", samples, {one["key"]: one["samples"] for one in exact["flows"]})


def check_the_path_of_all_traffic(fabric):
    route = "/fabric/path/json?source=0.0.0.0/0"
    check("hop numbers", max(hop["hop"] for hop in fabric.json(route)["hops"]) < 10)
    path = fabric.json(f"{route}&maxBranches=50")
    check("the largest branches", 40 < sum(len(hop["branches"]) for hop in path["hops"]) <= 50)
    equal("which are a part", (path["history"]["truncated"], path["history"]["complete"]), (True, False))
    verdict = fabric.json("/fabric/verdict/json?source=0.0.0.0/0&maxBranches=1")
    equal("a part proves nothing", (verdict["status"], "largest" in verdict["summary"]), ("unknown", True))
    if not CHROMIUM:
        return skip("the page of a prefix", MISSING)
    with browsing() as browser:
        page = browser.page()
        page.go(f"http://127.0.0.1:{fabric.http}/html/path.html?source=0.0.0.0/0")
        page.wait("the path is drawn", "document.querySelector('#reverse').textContent.includes('largest')", 30)
        size = page.value(DOWNLOADED)
        check("it downloads at most 1 MB", size < 1e6, size)
        equal("the console is silent", page.console, [])
        page.close()
