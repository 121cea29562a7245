"""The counting rules of the network model: ordinary sites, random networks, and networks that change."""

import json
import pathlib
import subprocess
import sys

import pytest
from weirtest import check, equal, serving, wait_equal, weir
from weirtest.defining import define
from weirtest.inputs import input_file
from weirtest.scenarios.sampled_paths import Traffic, packet
from weirtest.switches import mac, replayed

from history.support import near

TOTAL = "/history/flows/ALL/json?value=frames&aggMode=dedup"
START = 1_700_000_000
NETWORKS = pathlib.Path(__file__).parents[2] / "Tools/Networks"


@pytest.mark.parametrize(("site", "rate"), [("evpn", 32_000), ("firewall", 48_000), ("upstreams", 64_000)])
def test_sites(directory, site, rate):
    flows = {"protocols": {"keys": "ipprotocol", "value": "frames", "t": 60}}
    with replayed(input_file(f"sites/{site}.pcap"), *define(directory, flows=flows)) as server:
        response = server.get(f"{TOTAL}&keys=ipprotocol")
        (flow,) = response.json["flows"]
        near("the rate", flow["rate"], rate)
        low, high = flow["range"]
        check("the range is narrow", low <= flow["total"] <= high <= 1.1 * low, flow["range"])
        equal("no warning", response.headers.get("warning"), None)
        (live,) = server.json("/activeflows/ALL/protocols/json?aggMode=dedup")
        near("the live rate", live["value"], rate, 0.1)


def test_nat():
    with replayed(input_file("sites/nat.pcap")) as server:
        response = server.get(TOTAL)
        low, high = (bound / response.json["recordedSeconds"] for bound in response.json["range"])
        check("the range has the truth", low <= 32_000 <= high, (low, high))
        check("with a warning", "may be too high" in str(response.headers), response.headers)
        ports = {"1": {"ifindex": "1", "kind": "external"}, "2": {"ifindex": "2", "kind": "fabric"}}
        nodes = {
            "router": {"agent": "10.0.0.2", "ports": ports},
            "switch": {"agent": "10.0.0.1", "ports": {"48": {"ifindex": "48", "kind": "fabric"}}},
        }
        server.ask("/topology/json", "PUT", body=json.dumps({"nodes": nodes, "links": {}}))
        response = server.get(TOTAL)
        near("the kinds of the ports settle it", response.json["flows"][0]["rate"], 32_000)
        equal("no warning", response.headers.get("warning"), None)


def test_keys_that_only_later_hops_have():
    with replayed(input_file("sites/border.pcap")) as server:
        rates = {flow["key"]: flow["rate"] for flow in server.json(f"{TOTAL}&keys=bgpdestinationas")["flows"]}
        near("an AS counts at the first router", rates["64510"], 20_000, 0.1)
    with replayed(input_file("sites/evpn.pcap")) as server:
        response = server.get(f"{TOTAL}&filter=udpdestinationport=4789")
        at_links = server.json(f"{TOTAL.replace('dedup', 'sum')}&filter=udpdestinationport=4789")["flows"][0]["rate"]
        near("a tunnel counts at one of its two hops", response.json["flows"][0]["rate"], at_links / 2, 0.1)


def test_rules_follow_the_network(directory):
    """The leaf stops sampling after ten minutes, and the spine becomes the first hop. Epochs begin at second 100."""
    net = Traffic()
    for host in range(1, 4):
        leaf = ("leaf", host, 0, mac(101) + mac(host) + packet(f"10.1.0.{host}", "10.2.0.1", 1, 64))
        spine = ("spine", 1, 0, mac(102) + mac(101) + packet(f"10.1.0.{host}", "10.2.0.1", 1, 63))
        net.send("net", 200, leaf, spine, during=(101, 699))
        net.send("net", 200, spine, during=(701, 1350))
    data = pathlib.Path(directory, "data")
    with replayed(net.write(pathlib.Path(directory, "net.pcap")), "--data-dir", data) as server:

        def total(start, end):
            flows = server.json(f"{TOTAL}&from={START + start}000&to={START + end}000")["flows"]
            return sum(flow["total"] for flow in flows)

        equal("each time has its own rules", total(0, 1400), net.truth["net"])
        equal("the parts add up", sum(total(start, start + 175) for start in range(0, 1400, 175)), net.truth["net"])
        wait_equal("the rules are stored", (data / "counting-0.json").exists, True)


def test_stored_links_count_after_a_restart(directory):
    """The samples of this data center are too sparse to count it without its links."""
    subprocess.run([sys.executable, NETWORKS / "generate.py", "1000029", "1", directory], check=True)
    options = ["--data-dir", pathlib.Path(directory, "data")]
    with replayed(pathlib.Path(directory, "1000029.pcap"), *options) as server:
        before = server.json(TOTAL)
        server.terminate()
    with serving("--sflow-port", "0", *options) as server:
        after = server.json(f"{TOTAL}&from={before['from']}&to={before['to']}")
        near("the total", after["flows"][0]["total"], before["flows"][0]["total"], 0.01)


def test_short_headers_are_reported(directory):
    subprocess.run([sys.executable, NETWORKS / "generate.py", "2000014", "1", directory], check=True)
    with replayed(pathlib.Path(directory, "2000014.pcap")) as server:

        def advice():
            findings = server.json("/setup/json")["findings"]
            return [one["advice"].split(":")[0] for one in findings if "too short: 64 bytes" in one["summary"]]

        wait_equal("the setting to change", advice, ["Raise the sFlow header size to at least 128 bytes"])


HARD_SEEDS = {
    "an MLAG with one unsampled switch, hairpins, or hypervisors with agents": [20053, 20128, 20133, 20446, 20596],
    "an unsampled switch or border router that only conversations show": [30309, 30326, 30357, 30445],
    "the two ports of an MLAG resemble a link": [30402, 30835, 30894, 70399, 80749],
    "a link with few samples in one direction": [50510, 90101],
    "short flows that match by chance at the two ports of an MLAG": [90072],
    "two hosts that talk only to each other": [30432],
    "a server that receives from one source": [30511],
    "guests that enter with several TTLs": [20028, 30618],
    "a guest that resembles a NAT": [30043],
    "egress samples after decapsulation": [20811],
    "a border router that samples only its provider's port": [10207],
    "a data center with rarely sampled hosts": [1000001, 1000036],
    "an unsampled MLAG switch that only the first routers show": [188],
    "rarely sampled servers with agents": [1000042],
    "containers that resemble a NAT": [1000057],
    "an unsampled leaf with rarely sampled hosts": [1000034],
}


@pytest.mark.parametrize(
    ("first", "count"),
    [
        (0, 40),
        (2000000, 16),
        *((seed, 1) for seeds in HARD_SEEDS.values() for seed in seeds),
        *(pytest.param(first, 20, marks=pytest.mark.exhaustive) for first in (1000000, 1000020, 1000040)),
    ],
)
def test_random_networks(first, count):
    judge = NETWORKS / "judge.py"
    result = subprocess.run(
        [sys.executable, judge, weir(), str(first), str(count)], capture_output=True, text=True, check=False
    )
    check("the seeds meet all criteria", result.returncode == 0, result.stdout + result.stderr)


def test_lost_datagrams():
    with replayed(input_file("sites/lost-datagrams.pcap")) as server:
        # The counters of the other switches also show traffic at ports without sampling.
        response = server.json(f"{TOTAL.replace('ALL', '10.9.0.1')}&keys=ipsource&from=-299s")
        near(
            "the upper bound of a source", response["flows"][0]["range"][1] / response["recordedSeconds"], 100_000, 0.1
        )
