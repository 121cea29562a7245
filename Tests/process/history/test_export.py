"""Samples and results as rows: they add up to the totals of the JSON routes, in other tools too."""

import collections
import csv
import http.client
import json
import pathlib
import re
import socket
import subprocess
import urllib.parse
import urllib.request

import pytest
from security.accounts import leader_and_follower
from weirtest import CACHE, ROOT, capture, check, equal, wait_equal, weir
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.history_samples import steady, totals
from weirtest.leaves import between
from weirtest.switches import replayed

PYTHON = pathlib.Path(CACHE, "analysis/bin/python")
# With so long a text, few samples fill a page.
WIDE = f"keys=null:vlan:{'x' * 900}&aggMode=sum&{between(0, 200)}"


@pytest.fixture
def fabric(directory):
    path = directory / "fabric.pcap"
    subprocess.run([weir(), "simulate", "--write", path, "--duration", "40"], check=True, capture_output=True)
    with replayed(path) as server:
        yield server


def rows(server, path):
    response = server.get(path)
    return (
        [json.loads(line) for line in response.text.splitlines()]
        if "/ndjson" in path
        else list(csv.DictReader(response.text.splitlines()))
    )


def sums(table, keys, column):
    found = collections.Counter()
    for row in table:
        found[",".join("-" if row[key] in ("", None) else str(row[key]) for key in keys)] += float(row[column] or 0)
    return found


def test_samples_add_up(fabric):
    for keys, others in [
        ("source,destination,transport,service", "aggMode=sum"),
        ("source", ""),
        ("agent,ipsource,tcpdestinationport", "aggMode=sum&match=tcp&ifname=swp1"),
        ("reason", "dropped=true"),
    ]:
        for value, extension in ("bytes", "csv"), ("frames", "ndjson"):
            expected = totals(fabric, f"keys={keys}&{others}&value={value}&n=10000&exact=true")
            table = rows(fabric, f"/history/samples/ALL/{extension}?keys={keys}&{others}")
            check("there are flows", expected)
            equal(f"{value} by {keys}", sums(table, keys.split(","), value), pytest.approx(expected))
    header = fabric.get("/history/samples/ALL/csv?keys=bytes&filter=vlan=4000").text
    equal("columns are distinct", header, '"time","agent","bytes_key","bytes","frames"\r\n')
    equal("other modes", fabric.ask("/history/samples/ALL/csv?aggMode=max").status, 400)


def test_downsampled_samples_are_scaled(directory):
    with replayed(capture(directory / "a.pcap", steady("10.0.0.1", 100, 100)), "--history-memory", "4M") as server:
        query = f"filter=dnsqname=null&{between(0, 100)}"
        table = rows(server, f"/history/samples/ALL/csv?{query}")
        check("some are downsampled", 0 < len(table) < 80_000, len(table))
        equal("the total", sums(table, [], "bytes"), totals(server, f"{query}&aggMode=sum&exact=true"))


def test_results_as_rows(fabric):
    query = "/history/flows/ALL/json?keys=source&aggMode=sum&n=3&step=10s&from=-1m"
    series, table = fabric.json(query), fabric.json(f"{query}&layout=rows")
    expected = {flow["key"]: flow["total"] for flow in series["flows"]} | {"-": series["other"]["total"]}
    equal("totals", sums(table, ["source"], "total"), pytest.approx(expected))
    equal("rates, and unknown ones", [row["rate"] for row in table if row["other"]], series["other"]["points"])
    check("names", table[0]["source_name"].startswith("host"), table[0])
    query = "/history/metric/leaf1/ifinoctets/json?n=2&step=10s&from=-1m"
    points = zip(*(one["points"] for one in fabric.json(query)["series"]))
    table = [(row["switch"], row["value"]) for row in fabric.json(f"{query}&layout=rows")]
    equal("counters in order of time", table, [("leaf1", value) for step in points for value in step])
    query = "/history/usage/leaf1/json?step=5m"
    expected = {row["ifname"]: row["in"]["bytes"] for row in fabric.json(query)["rows"]}
    equal("usage", sums(fabric.json(f"{query}&layout=rows"), ["ifname"], "in.bytes"), pytest.approx(expected))


@pytest.mark.skipif(not (PYTHON.parent.parent / "complete").exists(), reason="DuckDB is not installed")
def test_other_tools(fabric, directory):
    query = "keys=source,destination,service&aggMode=dedup"
    for extension in "csv", "ndjson":
        (directory / f"samples.{extension}").write_text(fabric.get(f"/history/samples/ALL/{extension}?{query}").text)
    for extension in "csv", "json":
        (directory / f"rows.{extension}").write_text(
            fabric.get(f"/history/flows/ALL/{extension}?{query}&layout=rows").text
        )
    statements = re.findall(r"^(.*); +-- ", (ROOT / "deploy/docs/export.md").read_text(), re.MULTILINE)
    script = pathlib.Path(__file__).with_name("load_exports.py")
    found = json.loads(subprocess.check_output([PYTHON, "-I", script, *statements], cwd=directory))
    equal("their sums", found, pytest.approx(dict.fromkeys(found, totals(fabric, "aggMode=dedup")[""])))


def test_grafana_requests(fabric):
    board = json.loads((ROOT / "deploy/grafana/infinity/history.json").read_text())
    _, site, label = board["templating"]["list"]
    reach = fabric.json("/history/json")

    def run(query, **variables):
        variables |= {"__from": reach["from"], "__to": reach["to"], "label": "rack"}
        variables["site:percentencode"] = urllib.parse.quote(variables.get("site", ""))
        found = fabric.json(re.sub(r"\$\{([\w:]+)\}", lambda name: str(variables[name[1]]), query["url"]))
        if query["root_selector"] == "labels.#.values|@flatten":
            found = [value for one in found["labels"] for value in one["values"]]
        elif query["root_selector"]:
            found = found[query["root_selector"]]
        return [{one["text"]: row[one["selector"]] for one in query["columns"]} or row for row in found]

    equal("no sites", run(site["query"]["infinityQuery"]), [])
    check("ports without sites", run(board["panels"][2]["targets"][0], site=site["allValue"]))
    fabric.ask("/label/a/json", "PUT", body='{"name": "leaf([12])", "labels": {"site": "R&D", "rack": "$1"}}')
    equal("sites", run(site["query"]["infinityQuery"]), [{"value": "R&D"}])
    check("labels", {"name": "rack"} in run(label["query"]["infinityQuery"]))
    samples = rows(fabric, "/history/samples/ALL/ndjson?keys=label:agent:rack,service&aggMode=sum")
    equal("labels are text", {row["label:agent:rack"] for row in samples}, {"1", "2"})
    check("ports are numbers", not any(isinstance(row["service"], str) for row in samples))
    for value in "R&D", site["allValue"]:
        talkers, matrix, ports = (run(panel["targets"][0], site=value) for panel in board["panels"])
        equal("ten talkers and the rest", len({row["series"] for row in talkers if row["rate"]}), 11)
        pattern = board["panels"][1]["transformations"][0]["options"]["regex"]
        cells = [{re.sub(pattern, r"\1", name): cell for name, cell in row.items()} for row in matrix]
        equal("a cell", sum((row["source"], row["destination"]) == ("1", "2") for row in cells), 1)
        check("columns", set(board["panels"][2]["transformations"][0]["options"]["include"]["names"]) <= set(ports[0]))
        equal("the site selects", {row["switch"] for row in ports} == {"leaf1", "leaf2"}, value == "R&D")


def test_a_stop_resets_an_export_over_http_10(directory):
    """As nginx requests it by default. An orderly end of the connection would be the end of the body."""
    with replayed(capture(directory / "a.pcap", steady("10.0.0.1", 100, 100)), "--anonymous-read") as server:
        client = socket.create_connection(("127.0.0.1", server.http))
        client.sendall(f"GET /history/samples/ALL/csv?{WIDE} HTTP/1.0\r\n\r\n".encode())
        check("it begins", client.recv(100).startswith(b"HTTP/1.0 200"))
    with client, pytest.raises(ConnectionResetError):
        while client.recv(1 << 20):
            pass


@pytest.mark.timeout(200)
def test_cluster_with_a_slow_client_and_a_failure(directory):
    """The first pages are nearly empty, so later ones overflow."""
    dense = [one for agent in range(2, 10) for one in steady(f"10.0.0.{agent}", 20, 100)]
    sent = steady("10.0.0.1", 100, 1) + sorted((time + 100, agent, data) for time, agent, data in dense)
    with clustered(workers=2, coordinators=2) as cluster:
        _, follower = leader_and_follower(cluster, {})
        cluster.add_ingest("ingest-1", *replay(capture(directory / "a.pcap", sent))).wait_line("replayed ", 60)
        wait_equal("all samples", lambda: totals(follower, f"aggMode=sum&{between(0, 200)}"), {"": 8e6 * len(sent)})
        # With `labels`, the follower relays the leader's response.
        url = f"http://127.0.0.1:{follower.http}/history/samples/ALL/csv?{WIDE}&labels=dated"
        with urllib.request.urlopen(url) as stalled, urllib.request.urlopen(url) as complete:
            equal("another export has all rows", sum(1 for _ in complete), 1 + 8 * len(sent))
            for worker in cluster.workers:
                worker.kill()
            with pytest.raises(http.client.IncompleteRead) as broken:
                stalled.read()
        check("its last line", broken.value.partial[-500:].splitlines()[-1].startswith(b'"incomplete export'))
