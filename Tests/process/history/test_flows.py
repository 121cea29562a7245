"""Flows of the past: totals equal independent decodes and the live tables, downsampling and pins, captures, CSV,
invalid requests."""

import collections
import csv
import math
import shutil

import pytest
from weirtest import *
from weirtest.captures import simulated
from weirtest.history_samples import START, incompressible, packet, steady, totals
from weirtest.independent_decode import samples
from weirtest.switches import replayed
from weirtest.traffic import packet_sample

PAIRS = "keys=ipsource,ipdestination&n=1000"


def test_totals_equal_tshark(directory):
    if not shutil.which("tshark"):
        return skip("an independent decode", "tshark is not installed")
    path = simulated(directory, 20).path
    read = [sample for sample in samples(path) if "." in sample.pair]
    ports = collections.defaultdict(collections.Counter)
    for sample in read:
        ports[sample.pair][sample.agent, sample.source] += sample.octets
    with replayed(path) as server:
        for mode, combine in [
            ("sum", sum),
            ("max", max),
            ("min", min),
            ("avg", lambda values: sum(values) / len(values)),
        ]:
            equal(
                f"aggMode={mode}",
                totals(server, f"{PAIRS}&aggMode={mode}"),
                {pair: combine(at.values()) for pair, at in ports.items()},
            )
        equal(
            "one agent",
            totals(server, f"{PAIRS}&aggMode=sum", "leaf1"),
            totals(server, f"{PAIRS}&aggMode=sum", "10.0.1.1"),
        )
        equal(
            "one port",
            totals(server, f"{PAIRS}&dataSource=1", "10.0.1.1"),
            {pair: at["10.0.1.1", "1"] for pair, at in ports.items() if at["10.0.1.1", "1"]},
        )
        equal(
            "distinct values",
            totals(server, "value=count:ipsource&aggMode=sum"),
            {"": len({pair.split(",")[0] for pair in ports})},
        )
        equal(
            "largest frame",
            totals(server, "value=max:bytes&filter=ipsource!=0.0.0.0"),
            {"": max(int(sample.fields["Frame Length"]) for sample in read)},
        )

        start = int(read[0].time + 5) * 1000
        result = server.json(
            f"/history/flows/ALL/json?keys=ipsource,ipdestination&aggMode=sum&n=2&from={start}&to={start + 10_000}&step=2s"
        )
        steps = collections.Counter()
        for sample in read:
            key = sample.pair if sample.pair in [flow["key"] for flow in result["flows"]] else None
            steps[key, (round(sample.time * 1e6) - start * 1000) // 2_000_000] += sample.octets
        for flow in [*result["flows"], result["other"]]:
            equal(
                f"points of {flow.get('key')}", flow["points"], [steps[flow.get("key"), step] / 2 for step in range(5)]
            )
            equal("its rate", flow["rate"], flow["total"] / 10)
        equal("complete", (result["oneIn"], result["gaps"], result["truncated"]), (1, [], False))

        limited = {"Weir-Role-Limit": "protect"}
        equal("a capture needs admin", server.ask("/history/capture/ALL/pcapng", headers=limited).status, 403)
    download = directory / "download.pcapng"
    with replayed(path, "--http-hostname", "127.0.0.1") as server:
        download.write_bytes(server.get("/history/capture/ALL/pcapng").body)
        again = [sample for sample in samples(download) if "." in sample.pair]
        equal(
            "tshark reads the same samples",
            *(sorted((one.time, one.agent, one.pair, one.octets) for one in both) for both in (again, read)),
        )
        with replayed(download) as copy:
            for query in [f"/history/flows/ALL/json?{PAIRS}", "/history/metric/ALL/ifoperstatus/json", "/agents/json"]:
                equal(f"the download replays to the same {query}", copy.json(query), server.json(query))


@pytest.mark.skipif(not HAS_CAPTURES, reason="no shared captures")
def test_totals_equal_sflowtool():
    for decode in sorted(CAPTURES.glob("*.sflowtool.json.gz")):
        expected, seen = collections.Counter(), set()
        for line in gunzip(decode.read_bytes()).splitlines():
            one = json.loads(line)
            identity = tuple(one.get(name) for name in ("agent", "agentSubId", "packetSequenceNo", "sysUpTime"))
            for sample in one.get("samples", []) if identity not in seen else []:
                sizes = [
                    int(element["sampledPacketSize"])
                    for element in sample.get("elements", [])
                    if element.get("headerProtocol") == "1"
                ]
                if sample.get("sampleType") == "FLOWSAMPLE" and sizes:
                    expected[one["agent"]] += max(1, int(sample["meanSkipCount"]))
            seen.add(identity)
        with replayed(CAPTURES / decode.name.replace(".sflowtool.json.gz", ".pcap")) as server:
            found = totals(server, "keys=agent&value=frames&filter=stack~'eth.*'&aggMode=sum&n=1000&from=0")
            equal(
                decode.name,
                {socket.inet_pton(socket.AF_INET6, key) if ":" in key else key: total for key, total in found.items()},
                {
                    socket.inet_pton(socket.AF_INET6, key) if ":" in key else key: total
                    for key, total in expected.items()
                },
            )


def test_agrees_with_live(directory):
    """Duplicates, missing sampling rates, bridges, inferred egress and names."""
    agent, datagrams = "10.0.0.1", []
    for n in range(1, 41):
        no_rate = bytearray(packet(n, 2, at=5, ports=(5, 1)))
        struct.pack_into(">I", no_rate, 16, 0)
        counters = counters_sample(n, 0, 1, generic_interface(1), port_name("swp1"), host_description("leaf"))
        one = datagram(
            agent,
            n,
            counters,
            packet(n),
            bytes(no_rate),
            packet(n, 3, at=2 << 24 | 1000, ports=(3, 4)),
            packet(n, 4, at=7, ports=(1, 2)),
        )
        datagrams += [(n, agent, one)] * (2 if n % 10 == 0 else 1)
    flows = {
        "all": {
            "keys": "ipsource,direction,null:[ifname:inputifindex]:none",
            "value": "bytes",
            "log": True,
            "activeTimeout": 1,
            "t": 0.1,
        }
    }
    (directory / "define.json").write_text(json.dumps({"flows": flows}))
    with replayed(
        capture(directory / "a.pcap", [*datagrams, (50, agent, datagram(agent, 41, uptime=50_000))]),
        "--define",
        directory / "define.json",
    ) as server:
        live = collections.Counter()
        for record in server.json("/flows/json?maxFlows=1000"):
            live[record["flowKeys"], record["dataSource"]] += record["value"]
        past = server.json(f"/history/flows/leaf/json?keys={flows['all']['keys']}&aggMode=ports")["flows"]
        equal("totals by port", {(flow["key"], flow["dataSource"]): flow["total"] for flow in past}, dict(live))
        check(
            "with an inferred direction, a name and a bridge's port",
            {("10.0.0.4,egress,swp1", "7"), ("10.0.0.3,ingress,none", "3")} <= live.keys(),
            live,
        )


def test_downsampling_and_pins(directory):
    busy, quiet, pinned = "10.0.0.1", "10.0.0.2", "10.0.0.3"
    spike = [
        (
            second,
            pinned,
            datagram(
                pinned,
                10_000 + second,
                counters_sample(second, 0, 1, generic_interface(1, in_octets=10**8 * second)),
                uptime=1000 * second,
            ),
        )
        for second in (1, 2)
    ]
    datagrams = steady(busy, 40, 400, incompressible(100)) + steady(quiet, 40, 1)[::2] + steady(pinned, 4, 40)
    # The counters come from a second sub-agent.
    datagrams += [(time, sender, data[:12] + struct.pack(">I", 1) + data[16:]) for time, sender, data in spike]
    path = capture(directory / "a.pcap", sorted(datagrams, key=lambda one: one[0]))
    (directory / "define.json").write_text(
        json.dumps({"thresholds": {"busy": {"metric": "ifinutilization", "value": 50}}})
    )
    with replayed(path, "--history-memory", "4M", "--define", directory / "define.json") as server:
        status = server.json("/history/json")
        check("the budget holds", 3 << 20 < status["bytes"] <= status["bytesMax"] == 4 << 20, status)
        equal("nothing is dropped", status["from"], START)
        check("older tiers are coarser", [tier["oneIn"] for tier in status["tiers"]][:3] == [1, 4, 16], status)
        equal("the event pins its agent", [pin["agent"] for pin in status["pins"]], [pinned])
        result = server.json(f"/history/flows/{busy}/json")
        flow = result["flows"][0]
        check("the busy agent is downsampled", result["oneIn"] >= 16 and flow["samples"] < 128_000 / 4, result)
        check("its total is within twice its error", abs(flow["total"] / 128e9 - 1) < 2 * flow["error"] < 0.2, flow)
        equal(
            "the quiet agent is downsampled far less, and only at the start",
            server.json(f"/history/flows/{quiet}/json")["oneIn"],
            4,
        )
        for agent, start, count in [(quiet, 10_000, 15), (pinned, 0, 160)]:
            result = server.json(f"/history/flows/{agent}/json?from={START + start}&to={START + 40_000}")
            equal(f"{agent} is complete", (result["oneIn"], result["flows"][0]["total"]), (1, count * 8e6))
        equal("the last second is complete", server.json("/history/flows/ALL/json?from=-1s")["oneIn"], 1)


def test_flood_of_random_addresses(directory):
    flooded, quiet, noise = "10.0.0.1", "10.0.0.2", random.Random(1)
    flood = steady(flooded, 40, 400, lambda sequence: packet_sample(sequence, noise.randbytes(4), noise.randbytes(4)))
    datagrams = steady(quiet, 120, 1)[::2] + [(120 + second, agent, data) for second, agent, data in flood]
    with replayed(capture(directory / "a.pcap", datagrams), "--history-memory", "1M") as server:
        status = server.json("/history/json")
        check("the budget holds", status["bytes"] <= status["bytesMax"], status)
        result = server.json(f"/history/flows/{flooded}/json")
        (flow,) = result["flows"]
        check(
            "the flood is downsampled",
            result["oneIn"] > 1 and abs(flow["total"] / 128e9 - 1) < 2 * flow["error"] < 0.2,
            result,
        )
        result = server.json(f"/history/flows/{quiet}/json?from={START}&to={START + 120_000}")
        equal(
            "the quiet agent's past is complete",
            (result["oneIn"], result["gaps"], result["flows"][0]["total"]),
            (1, [], 60 * 8e6),
        )


def test_many_keys(directory):
    agent = "10.0.0.1"
    datagrams = [
        (n / 100, agent, datagram(agent, n, packet(8 * n, 1), *(packet(8 * n + i, 8 * n + i) for i in range(1, 8))))
        for n in range(1, 24_001)
    ]
    with replayed(capture(directory / "a.pcap", datagrams), "--history-memory", "16M") as server:
        result = server.json("/history/flows/ALL/json?keys=ipsource&aggMode=sum&n=1")
        equal("the bound is reported", result["truncated"], True)
        equal(
            "the largest flow and the rest are exact",
            (result["flows"][0]["key"], result["flows"][0]["total"], result["other"]["total"]),
            ("10.0.0.1", 24e9, 168e9),
        )
        # These 21,001 keys are more than a worker sends at once.
        result = server.json(f"/history/flows/ALL/json?keys=ipsource&aggMode=max&n=1&from={START}&to={START + 30_005}")
        equal("a rest that depends on all keys", (result["truncated"], result["other"]["total"]), (False, 21e9))
        check(
            "distinct values are estimated",
            math.isclose(totals(server, "value=count:ipsource")[""], 168_001, rel_tol=0.1),
        )


def test_requests(directory):
    agent = "10.0.0.1"
    custom = framed(
        4300 << 12 | 1003,
        opaque("app")
        + struct.pack(">III", 1, 1, 2)
        + opaque("user")
        + bytes(4)
        + opaque('=cmd|"x",1')
        + opaque("hits")
        + struct.pack(">II", 4, 7),
    )
    datagrams = [*steady(agent, 10, 50), (10, agent, datagram(agent, 501, custom, uptime=10_000))]
    (directory / "define.json").write_text(
        json.dumps({"flows": {"all": {"keys": "ipsource", "value": "bytes", "t": 2}}})
    )
    with replayed(capture(directory / "a.pcap", datagrams), "--define", directory / "define.json") as server:
        for times in [
            f"from={START + 2000}&to={START + 4000}",
            "from=2023-11-14T22:13:22Z&to=2023-11-14T23:13:24.000+01:00",
            "from=-8001ms&to=now-6.001s",
        ]:
            result = server.json(f"/history/flows/ALL/json?{times}&step=1000")
            equal(
                times,
                (result["from"], result["to"], result["flows"][0]["points"]),
                (START + 2000, START + 4000, [4e8, 4e8]),
            )
        result = server.json(f"/history/flows/ALL/json?from={START - 2000}&to={START + 2000}&step=1s")
        equal(
            "before the start is a gap, not zero",
            (result["flows"][0]["points"], result["flows"][0]["rate"]),
            ([None, None, 4e8, 4e8], 4e8),
        )
        equal("which is listed", result["gaps"], [{"from": START - 2000, "to": START, "missingShards": 1, "shards": 1}])
        equal("the error of 800 samples", result["flows"][0]["error"], math.ceil(1960 * math.sqrt(0.999 / 800)) / 1000)
        rows = list(csv.reader(server.get("/history/flows/ALL/csv?keys=user&value=hits&aggMode=max").text.splitlines()))
        equal(
            "CSV escapes formulas",
            [row[:2] + row[5:] for row in rows],
            [["key", "total", "agent", "dataSource"], ['\'=cmd|"x",1', "7", agent, "app"]],
        )
        live = server.json("/activeflows/ALL/all/json?error=true")[0]
        check(
            "the error of a live rate, from 2·t·400 samples",
            math.isclose(live["error"], 1.96 / math.sqrt(1600), abs_tol=0.002),
            live,
        )
        check("only on request", "error" not in server.json("/activeflows/ALL/all/json")[0])
        for query, words in [
            ("keys=ipsorce", "ipsource"),
            ("filter=(", "filter"),
            ("from=yesterday", "RFC 3339"),
            ("from=2023-02-30T00:00:00Z", "RFC 3339"),
            ("from=-1m&to=-2m", "before"),
            ("step=0", "positive"),
            ("step=1", "too many points"),
            ("n=-1", "n must"),
            ("n=1e99", "integer"),
            (f"n={2**63 - 1}", "n must"),
            ("aggMode=most", "expected one of"),
            ("exact=perhaps", "true or false"),
            ("to=" + "9" * 30, "RFC 3339"),
        ]:
            response = server.ask(f"/history/flows/ALL/json?{query}")
            check(f"{query} is refused", response.status == 400 and words in response.text, response.text)
        equal(
            "the widest interval",
            server.ask("/history/flows/ALL/json?from=0&to=2115-01-01T00:00:00Z&step=7000w").status,
            200,
        )
    with serving("--sflow-port", "0", "--history-memory", "0") as server:
        equal(
            "disabled", [server.ask(path).status for path in ["/history/json", "/history/flows/ALL/json"]], [404, 404]
        )


def test_concurrent_queries_are_limited(directory):
    with replayed(capture(directory / "a.pcap", steady("10.0.0.1", 30, 500)), "--http-hostname", "127.0.0.1") as server:
        with contextlib.ExitStack() as stack:
            for _ in range(8):
                client = stack.enter_context(socket.socket())
                client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
                client.connect(("127.0.0.1", server.http))
                client.sendall(b"GET /history/capture/ALL/pcapng HTTP/1.1\r\nHost: localhost\r\n\r\n")
                check("a download begins", client.recv(12).endswith(b"200"))
            equal("queries have slots of their own", server.ask("/history/flows/ALL/json").status, 200)
            response = server.ask("/history/capture/ALL/pcapng")
            equal("the ninth download", (response.status, response.headers["retry-after"]), (429, "1"))
            equal("live queries go on", server.ask("/agents/json").status, 200)
        wait_until(
            "the clients' leaving frees their slots",
            lambda: server.ask("/history/capture/ALL/pcapng?from=-1s").status == 200,
        )


def test_protection_trial(directory):
    path = directory / "attack.pcap"
    subprocess.run(
        [weir(), "simulate", "--write", path, "--attack", "ntp", "--duration", "40"], check=True, capture_output=True
    )
    with replayed(path, "--protect", "10.1.0.0/16") as server:

        def trial(body=None):
            return server.ask("/history/protection/json", "POST", body=body and json.dumps(body))

        report = server.json("/protection/attacks/json")
        live, tried = report["attacks"] + report["past"], trial().json["attacks"]
        equal("the active settings find the live attack", [one["name"] for one in tried], [one["name"] for one in live])
        check(
            "at the same time, with a mitigation",
            len(live) == 1 and abs(tried[0]["began"] - live[0]["began"]) <= 400 and tried[0]["mitigations"],
            tried,
        )
        equal("another prefix has none", trial({"groups": {"web": {"prefixes": ["192.0.2.0/24"]}}}).json["attacks"], [])
        equal("invalid settings", [trial(body).status for body in [{"mode": "watch"}, {"nonsense": 1}]], [400, 400])
        equal("nothing has changed", list(server.json("/protection/json")["groups"]), ["protect"])
