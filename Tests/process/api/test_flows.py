"""Flows from a file of --define, which are active before the first datagram. With the simulated fabric, the number of data
sources of each flow, its rates and its totals match the simulator's true values; the elephant flows of the demonstration fabric
are found; and the limits for definitions apply."""

import gzip
import json
import math
import struct
from collections import defaultdict

from weirtest import *
from weirtest.captures import replay, simulated
from weirtest.independent_decode import check_rates, smoothed_rates
from weirtest.inputs import input_file

KEYS = "ipsource,ipdestination,tcpsourceport,tcpdestinationport"
# The filter excludes TCP packets that are only in the tunnel.
FLOW = {"keys": KEYS, "value": "bytes", "filter": "ipprotocol=6"}
LONG, SHORT = 600, 5


def define(folder: pathlib.Path, **more: object) -> pathlib.Path:
    path = folder / "define.json"
    path.write_text(json.dumps({
        "flows": {
            "long": {**FLOW, "n": 1000, "t": LONG}, "short": {**FLOW, "n": 1000, "t": SHORT},
            "ended": {**FLOW, "log": True, "activeTimeout": 1, "t": 0.1},
        },
        **more}))
    return path


def check_places(server, flows):
    found = {flow["key"]: flow for flow in server.json("/activeflows/ALL/long/json?maxFlows=10000")}
    equal("every flow that was sampled is there, and no other", sorted(found), sorted(flows))
    places = {key: sum(sight["samples"] > 0 for sight in flow["seen_by"]) for key, flow in flows.items()}
    equal("each at as many data sources as switches took samples", {key: flow["flowN"] for key, flow in found.items()}, places)
    outside = []
    for key, flow in flows.items():
        # The rates of samples from the last minute have decayed by one tenth at most.
        most = max(sight["estimated_octets"] for sight in flow["seen_by"]) / LONG
        if not most * math.exp(-60 / LONG) * 0.999 <= found[key]["value"] <= most * 1.001:
            outside.append((key, found[key]["value"], most))
    equal("each with the rate of the switch that took most samples", outside, [])


def check_elephants(server, flows):
    """The elephant flows that last until the end: their rates of the last seconds, within the sampling error (4 sigma)."""
    found = {flow["key"]: flow["value"] for flow in server.json("/activeflows/ALL/short/json?maxFlows=10000")}
    count = 0
    for key, flow in flows.items():
        if flow["kind"] != "elephant" or flow["start"] > 30 or flow["end"] < 60:
            continue
        count += 1
        sight = flow["seen_by"][0]
        rate = sight["octets"] / (flow["end"] - flow["start"])
        sigma = 1 / math.sqrt(2 * SHORT * flow["packets"] / (flow["end"] - flow["start"]) / 1000)
        check(f"rate of {key} is {rate:.0f}", abs(found[key] / rate - 1) < 4 * sigma, lambda: f"{found[key]}, sigma {sigma}")
    check("there are such elephants", count >= 2, count)


def check_totals(server, flows):
    totals = defaultdict(float)
    for record in server.json("/flows/json?name=ended&maxFlows=100000"):
        totals[record["agent"], record["flowKeys"]] += record["value"]
    compared, differing = 0, []
    for key, flow in flows.items():
        if flow["end"] > 57:
            continue
        for sight in flow["seen_by"]:
            if sight["samples"] > 0:
                compared += 1
                if abs(totals[sight["agent"], key] - sight["estimated_octets"]) > 0.5:
                    differing.append((key, sight["agent"], totals[sight["agent"], key], sight["estimated_octets"]))
    equal(f"the records of each flow at each of {compared} places add up to the estimate, to the octet", differing, [])
    check("there are many", compared > 100, compared)


def cut(capture, seconds, path):
    """Writes the first seconds of a capture, and returns the arrival times of its frames. (A pcap file has 24 bytes of header,
    and for each frame seconds, microseconds, its length and 4 more bytes.)"""
    content, end, times = capture.read_bytes(), 24, []
    while end < len(content):
        second, microsecond, byte_count = struct.unpack_from("<III", content, end)
        time = second + microsecond * 1e-6
        if times and time - times[0] > seconds:
            break
        times.append(time)
        end += 16 + byte_count
    path.write_bytes(content[:end])
    return path, times


def sampled_pairs(times):
    """The IPv4 samples of the independently decoded capture: when, where, which pair, and the octets that each stands for."""
    with gzip.open(CAPTURES / "ecmp.sflowtool.json.gz", "rt") as lines:
        for time, line in zip(times, lines):
            datagram = json.loads(line)
            for sample in datagram["samples"]:
                for element in sample["elements"]:
                    if "srcIP" in element:
                        octets = int(element["sampledPacketSize"]) * int(sample["meanSkipCount"])
                        yield time, (datagram["agent"], sample["sourceId"]), f"{element['srcIP']},{element['dstIP']}", octets


def check_demonstration(folder):
    """Two flows of some 10 Gbit/s between the racks, in bursts of 20 seconds, each of which takes another path. During a burst, a
    flow appears at the three ports of its path, and within 100 seconds at six or seven."""
    elephants = ["10.4.1.2,10.4.2.2", "10.4.3.2,10.4.4.2"]
    flow = {"keys": "ipsource,ipdestination", "value": "bytes"}
    path = folder / "demonstration.json"
    path.write_text(json.dumps({
        "flows": {"srcdst": flow, "places": {**flow, "t": 10}},
        "topology": json.loads((CAPTURES / "ecmp.topology.json").read_text())}))
    capture, times = cut(CAPTURES / "ecmp.pcap", 537, folder / "cut.pcap")
    with serving("--replay", capture, "--replay-pace", "fast", "--replay-end", "hold", "--define", path) as server:
        server.wait_line("replayed ", 60)

        def largest(name, mode):
            return {one["key"]: one for one in server.json(f"/activeflows/ALL/{name}/json?maxFlows=2&aggMode={mode}")}

        for mode in ["max", "edge", "core", "avg"]:
            flows = largest("srcdst", mode)
            equal(f"the largest by {mode} are the elephants", sorted(flows), elephants)
            # Each data source takes 41 samples per second: with t = 2 seconds, the standard deviation of a rate is 8 %.
            rates = [one["value"] * 8 for one in flows.values()]
            check(f"each of some 10 Gbit/s by {mode}", all(7.5e9 < rate < 12.5e9 for rate in rates), rates)
        for name, t in [("srcdst", 2), ("places", 10)]:
            check_rates(server, name, smoothed_rates(sampled_pairs(times), times[-1], t))
        counts = [one["flowN"] for one in largest("places", "max").values()]
        check("each seen by 6 to 7 data sources", len(counts) == 2 and all(6 <= count <= 7 for count in counts), counts)


def check_limits(server):
    """Thousands of definitions, very large ones and deeply nested ones are refused with a message, and the server continues."""
    def refusal(what, body, status, message):
        answer = server.ask("/flow/bad/json", "PUT", body=body)
        check(f"{what}: {status}", answer.status == status and message in answer.text, lambda: f"{answer.status} {answer.text[:300]}")

    refusal("a body of megabytes", b"{" + b" " * (5 << 20) + b"}", 413, "exceeds")
    refusal("a filter of a megabyte", json.dumps({"value": "bytes", "filter": "a" * 900_000}), 400, "longer than 65536 bytes")
    refusal("ten thousand parentheses", json.dumps({"value": "bytes", "filter": "(" * 10_000}), 400, "filter, character")
    refusal("ten thousand functions", json.dumps({"value": "bytes", "keys": "null:[" * 10_000}), 400, "keys, character")
    refusal("a hundred thousand brackets", "[" * 100_000, 400, "")
    statuses = [server.ask(f"/flow/f{number}/json", "PUT", body='{"value":"frames"}').status for number in range(1000)]
    equal("definitions up to the limit are accepted", statuses, [204] * 997 + [400] * 3)
    refusal("one more", '{"value":"frames"}', 400, "at most 1000 flow definitions")
    equal("and the others answer", server.ask("/flow/long/json").status, 200)


def check_fabric(folder: pathlib.Path) -> None:
    truth = json.loads(input_file("captures/fabric.truth.json").read_text())
    flows = {
        ",".join(map(str, [flow["src"], flow["dst"], flow["src_port"], flow["dst_port"]])): flow for flow in truth["flows"]
        if flow["protocol"] == 6 and flow["ip_version"] == 4 and flow["kind"] != "discard"
        and any(sight["samples"] > 0 for sight in flow["seen_by"])}
    with serving(*replay(input_file("captures/fabric.pcap"), "--define", define(folder, topology=truth["topology"]), "-Dflows.max=100000")) as server:
        server.wait_line("replayed ", 60)
        check_places(server, flows)
        check_elephants(server, flows)
        check_totals(server, flows)
        server.check_books("the fabric")


def test_flows():
    with temporary_directory() as name:
        folder = pathlib.Path(name)
        check_fabric(folder)
        if HAS_CAPTURES:
            check_demonstration(folder)
        else:
            skip("flows of the shared captures", f"no captures in {CAPTURES}")
        with serving(*simulated(folder).replay("--definitions-max", "1000", "--define", define(folder))) as server:
            server.wait_line("replayed ", 60)
            check_limits(server)
            server.check_books("with many definitions")
