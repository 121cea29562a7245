"""What Weir counts of a simulated capture is what tshark reads there: each agent's datagrams and samples, the rates of
all counters and flows, the keys of the sampled packets, and the totals of flow records. The tests of shared captures do
that with more kinds of agents; this one needs nothing but Debian's packages."""

import collections
import math
import shutil
from typing import NamedTuple

from weirtest import *
from weirtest.captures import simulated
from weirtest.independent_decode import Sample, check_rates, samples, smoothed_rates

SECONDS = 60
# Names of tshark's fields, and of the metrics that are their rates.
COUNTERS = {
    "Input Octets": "ifinoctets",
    "Input Packets": "ifinucastpkts",
    "Input Multicast Packets": "ifinmulticastpkts",
    "Output Octets": "ifoutoctets",
    "Output Packets": "ifoutucastpkts",
    "Output Multicast Packets": "ifoutmulticastpkts",
}
# Flow keys, and tshark's fields with the same values.
FRAME = {"macsource": "Source", "macdestination": "Destination", "vlansource": "Incoming 802.1Q VLAN"}
IPV4 = {"ipsource": "Source Address", "ipdestination": "Destination Address", "ipttl": "Time to Live"}
IPV6 = {"ip6source": "Source Address", "ip6destination": "Destination Address", "ip6ttl": "Hop Limit"}
TCP = {"tcpsourceport": "Source Port", "tcpdestinationport": "Destination Port"}
UDP = {"udpsourceport": "Source Port", "udpdestinationport": "Destination Port"}


class Kind(NamedTuple):
    """Packets of one protocol: Weir's filter for them, tshark's field and value, and their keys."""

    filter: str
    mark: tuple[str, str]
    keys: dict[str, str]


KINDS = {
    "tcp": Kind("ipprotocol=6", ("Protocol", "TCP (6)"), FRAME | IPV4 | TCP),
    "udp": Kind("ipprotocol=17", ("Protocol", "UDP (17)"), FRAME | IPV4 | UDP),
    "tcp6": Kind("ip6nexthdr=6", ("Next Header", "TCP (6)"), FRAME | IPV6 | TCP),
}
PAIRS = {"keys": "ipsource,ipdestination", "value": "bytes", "n": 1000, "t": 10}
FLOWS = {
    "pairs": PAIRS,
    "ended": {**PAIRS, "log": True, "activeTimeout": 1, "t": 0.1},
    **{name: {**PAIRS, "keys": ",".join(kind.keys), "filter": kind.filter} for name, kind in KINDS.items()},
}


def check_flows(server: Server, read: list[Sample]) -> None:
    seen = [
        (sample.time, (sample.agent, sample.source), sample.pair, sample.octets)
        for sample in read
        if "." in sample.pair
    ]
    check("there are many flow samples", len(seen) > 10_000, len(seen))
    check_rates(server, "pairs", smoothed_rates(seen, read[-1].time, 10))


def check_keys(server: Server, read: list[Sample]) -> None:
    for name, kind in KINDS.items():
        seen = [
            (sample.time, (sample.agent, sample.source), sample.key(kind.keys.values()), sample.octets)
            for sample in read
            if kind.mark in sample.fields.items()
        ]
        check(f"there are many samples of {name}", len(seen) > 100, len(seen))
        check_rates(server, name, smoothed_rates(seen, read[-1].time, 10))


def check_totals(server: Server, read: list[Sample]) -> None:
    """The records of the flows that have ended add up to their samples."""
    recorded, sampled = collections.Counter[tuple[str, str]](), collections.Counter[tuple[str, str]]()
    for record in server.json("/flows/json?name=ended&maxFlows=100000"):
        recorded[record["agent"], record["flowKeys"]] += round(record["value"])
    lasting = {(sample.agent, sample.pair) for sample in read if sample.time > read[-1].time - 3}
    for sample in read:
        if "." in sample.pair and (sample.agent, sample.pair) not in lasting:
            sampled[sample.agent, sample.pair] += sample.octets
    check("many flows have ended", len(sampled) > 50, len(sampled))
    equal(
        "their records add up, to the octet",
        {flow: total for flow, total in recorded.items() if flow not in lasting},
        sampled,
    )


def check_agents(server: Server, capture: pathlib.Path) -> None:
    """Counts by the headers of the datagrams, because tshark loses its place behind the counters of a host."""
    command = ["tshark", "-r", str(capture), "-T", "fields", "-e", "sflow_245.agent", "-e", "sflow_245.numsamples"]
    sent = collections.defaultdict(list)
    for line in subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines():
        agent, count = line.split()
        sent[agent].append(int(count))
    counted = {
        agent: (
            books["sFlowDatagramsReceived"],
            sum(books[f"sFlow{kind}Samples"] for kind in ["Flow", "Counter", "Notification"]),
        )
        for agent, books in server.json("/agents/json").items()
    }
    equal(
        f"datagrams and samples of {len(sent)} agents",
        counted,
        {agent: (len(counts), sum(counts)) for agent, counts in sent.items()},
    )


def check_counters(server: Server, read: list[Sample]) -> None:
    polls = collections.defaultdict(list)
    for sample in read:
        if "Input Octets" in sample.fields:
            polls[sample.agent, sample.source].append(sample)
    check("there are many ports", len(polls) > 20, len(polls))
    for field, metric in COUNTERS.items():
        expected = {
            port: (int(last.fields[field]) - int(before.fields[field])) * 1000 / (last.uptime - before.uptime)
            for port, (*_, before, last) in polls.items()
        }
        # Where uptimes are whole seconds, which may be rounded, the times of arrival count.
        rates = {
            (row["agent"], row["dataSource"]): row["metricValue"] for row in server.json(f"/dump/ALL/{metric}/json")
        }
        off = {
            port: (rates.get(port), rate)
            for port, rate in expected.items()
            if not math.isclose(rates.get(port, -1), rate, rel_tol=1e-3)
        }
        equal(f"{metric} of {len(rates)} ports", off, {})


def test_independent_decode() -> None:
    if not shutil.which("tshark"):
        return skip("an independent decode", "tshark is not installed")
    with temporary_directory() as folder:
        capture = simulated(folder, SECONDS)
        definitions = pathlib.Path(folder, "definitions.json")
        definitions.write_text(json.dumps({"flows": FLOWS}))
        read = list(samples(capture.path))
        with serving(*capture.replay("--define", definitions, "-Dflows.max=100000")) as server:
            server.wait_line("replayed ", 60)
            check_agents(server, capture.path)
            check_flows(server, read)
            check_keys(server, read)
            check_totals(server, read)
            check_counters(server, read)
