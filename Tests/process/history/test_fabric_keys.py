"""Keys of GPU fabrics against tshark and public captures, and percentiles against sorted values: live, in the history
and in a cluster."""

import collections
import ipaddress
import math
import shutil

import pytest
from weirtest import *
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.history_samples import totals
from weirtest.switches import replayed

RDMA = SHARED / "data" / "rdma"
ACK_TYPES = ["ACK", "RNR_NAK", "RESERVED", "NAK"]
NAKS = [
    "PSN_SEQUENCE_ERROR",
    "INVALID_REQUEST",
    "REMOTE_ACCESS_ERROR",
    "REMOTE_OPERATIONAL_ERROR",
    "INVALID_RD_REQUEST",
]
needs_tshark = pytest.mark.skipif(not shutil.which("tshark"), reason="tshark is not installed")
needs_captures = pytest.mark.skipif(not RDMA.exists(), reason="no shared captures")


def ipv6(protocol, payload):
    addresses = b"".join(ipaddress.ip_address(text).packed for text in ("fc00::1", "fc00:0:100:200:e001::"))
    return bytes(12) + struct.pack(">HIHBB", 0x86DD, 6 << 28, len(payload), protocol, 64) + addresses + payload


def acknowledgement(syndrome=0, length=28):
    return struct.pack(">HHHHBBHIIB7x", 50000, 4791, length, 1, 0x11, 0, 0xFFFF, 17, 1, syndrome)


def sample(sequence, frame, *records, rate=1):
    header = framed(1, struct.pack(">III", 1, len(frame) + 4, 4) + opaque(frame))
    return framed(
        1,
        struct.pack(">8I", sequence, 1, rate, sequence * rate, 0, 1, 2, 1 + len(records)) + header + b"".join(records),
    )


def counts(server, keys):
    return totals(server, f"keys={keys}&value=frames&aggMode=sum&n=1000")


def tshark(path, *fields):
    output = subprocess.run(
        ["tshark", "-r", path, "-Tfields", *(f"-e{field}" for field in fields)],
        capture_output=True,
        text=True,
        check=True,
    )
    return [line.split("\t") for line in output.stdout.splitlines()]


@needs_tshark
def test_segments_naks_and_trimming_equal_tshark(directory):
    frames = []
    for number, syndrome in enumerate([0, 0x1F, 0x20, 0x3F, *range(0x60, 0x65)]):
        count = 1 + number % 4
        segments = b"".join(ipaddress.ip_address(f"fc00:0:a{number}:{index + 1}::").packed for index in range(count))
        routing = struct.pack(">BBBBBBH", 17, 2 * count, 4, number % count, count - 1, 0, 300 + number) + segments
        frames.append(ipv6(43, routing + acknowledgement(syndrome, 4000 if number % 3 == 0 else 28)))
    fields = [
        "ipv6.routing.srh.addr",
        "ipv6.routing.segleft",
        "ipv6.routing.srh.tag",
        "infiniband.aeth.syndrome.opcode",
        "infiniband.aeth.syndrome.error_code",
        "udp.length.bad",
    ]
    expected = {}
    for segments, left, tag, kind, code, bad in tshark(
        pcap(directory / "frames.pcap", enumerate(frames), link_type=1), *fields
    ):
        nak = NAKS[int(code)] if code else "RECEIVER_NOT_READY" if kind == "1" else "null"
        expected[
            f"{'-'.join(reversed(segments.upper().split(',')))},{left},{int(tag, 16)},{ACK_TYPES[int(kind)]},{nak},{json.dumps(bool(bad))}"
        ] = 1
    samples = [sample(number, frame) for number, frame in enumerate(frames, 1)]
    with replayed(capture(directory / "sflow.pcap", [(0, "10.0.0.1", datagram("10.0.0.1", 1, *samples))])) as server:
        equal(
            "all fields",
            counts(server, "srv6segments,srv6segmentsleft,srv6tag,ibbtaethtype,null:ibbtnakname,istrimmed"),
            expected,
        )
        equal(
            "micro-segments",
            counts(server, "usid:ip6destination&filter=prefix:[usid:ip6destination]:-:1=100"),
            {"100-200-E001": 9},
        )
        equal(
            "names in either case", counts(server, "ibbtaethtype&filter=ibbtnakname=receiver_not_ready"), {"RNR_NAK": 2}
        )


@needs_tshark
@needs_captures
def test_real_acknowledgements_equal_tshark():
    kinds = [
        kind
        for row in tshark(RDMA / "verbs.pcap", "infiniband.aeth.syndrome.opcode")
        for kind in row[0].split(",")
        if kind
    ]
    with replayed(RDMA / "verbs.pcap") as server:
        check("the capture has acknowledgements", kinds)
        equal(
            "their types", counts(server, "ibbtaethtype"), collections.Counter(ACK_TYPES[int(kind)] for kind in kinds)
        )
        equal("sampling is not trimming", counts(server, "istrimmed"), {"false": 251})


@needs_captures
def test_ultra_ethernet_capture():
    with replayed(RDMA / "uet.pcap") as server:
        equal("all are recognized", counts(server, "stack"), {"eth.ip.udp.uet": 36})
        equal("packet types", sorted(map(int, counts(server, "uettype"))), list(range(2, 15)))
        equal("the job of requests", counts(server, "uetjobid&filter=uettypename~.*_REQ"), {str(0xABCDEF): 24})
        equal(
            "the job of ACKs",
            counts(server, "uettypename&filter=uetjobid=0x654321%26uettype=7,8,9"),
            {"ACK": 1, "ACK_CC": 2},
        )
        equal("NACKs", counts(server, "uetnackname"), {"PDC_MODE_MISMATCH": 1, "INVALID_SYN": 1})
        equal("message lengths", list(counts(server, "uetrequestlen")), [str(0x99887766)])


def test_percentiles(directory):
    noise, packets, datagrams = random.Random(1), collections.defaultdict(list), []
    for number in range(800):
        rate, sequence = 1 + number % 8, 1 + number // 8
        agent, delays = f"10.0.0.{rate}", [int(noise.lognormvariate(6 + rate / 2, 1)) for _ in range(5)]
        packets[agent] += delays * rate
        samples = [
            sample(5 * sequence + index, ipv6(17, acknowledgement()), framed(1039, struct.pack(">I", delay)), rate=rate)
            for index, delay in enumerate(delays)
        ]
        datagrams.append((number / 100, agent, datagram(agent, sequence, *samples, uptime=10 * number)))
    path = capture(directory / "delays.pcap", [*datagrams, (40, "10.0.0.99", datagram("10.0.0.99", 1))])
    (directory / "define.json").write_text(
        json.dumps(
            {
                "flows": {
                    "delay": {
                        "keys": "agent",
                        "value": "p99:transitdelay",
                        "values": "p50:transitdelay",
                        "t": 60,
                        "log": True,
                        "activeTimeout": 20,
                    }
                }
            }
        )
    )
    options = ["--define", directory / "define.json"]

    def compare(what, seen, values, percent):
        exact = sorted(values)[max(0, math.ceil(len(values) * percent / 100) - 1)]
        check(f"{what}: p{percent} is {seen} for {exact}", abs(seen - exact) <= exact / 128)

    def results(node):
        history = "/history/flows/ALL/json?value=p99.5:transitdelay&aggMode="
        return node.json("/activeflows/ALL/delay/json"), [
            node.json(history + mode)["flows"] for mode in ("sum", "max", "ports")
        ]

    with replayed(path, *options) as server, clustered(workers=2, options=[*options, "--shards", 16]) as cluster:
        for route in ("/activeflows/ALL/delay/json", "/flows/json"):
            equal(f"{route}: agents", sorted(flow["agent"] for flow in server.json(route)), sorted(packets))
            for flow in server.json(route):
                compare(route, flow["value"], packets[flow["agent"]], 99)
                compare(route, flow["values"][0], packets[flow["agent"]], 50)
        everything = [delay for delays in packets.values() for delay in delays]
        for percent in (0, 50, 99.5, 100):
            compare("history", totals(server, f"value=p{percent}:transitdelay&aggMode=sum")[""], everything, percent)
        for value in (
            "p101:bytes",
            "p999:bytes",
            "p9.:bytes",
            "p9.12345:bytes",
            "p99:stack",
            "p99:bytes&n=100&step=1s",
        ):
            equal(f"{value} is rejected", server.ask(f"/history/flows/ALL/json?value={value}").status, 400)
        equal("live percentiles have no sum", server.ask("/activeflows/ALL/delay/json?aggMode=dedup").status, 400)

        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 60)
        wait_until(
            "the workers have everything", lambda: cluster.front.json("/agents/json") == server.json("/agents/json"), 30
        )
        equal("a cluster equals one server", results(cluster.front), results(server))


def test_keys_move_with_their_shards():
    with clustered(workers=1, options=["--shards", 16]) as cluster:
        frame = sample(1, ipv6(17, acknowledgement()))
        port = int(cluster.add_ingest("ingest-1", "--sflow-port", "0").ready["sflow"])
        wait_until("the ingest node has the map", lambda: cluster.ingests[0].probe("/readyz") == 200)
        send_udp(port, [datagram(f"10.0.0.{number}", 1, frame) for number in range(1, 33)])
        wait_until("the new keys are seen", lambda: "istrimmed" in cluster.front.json("/flowkeys/json"))
        cluster.add_worker("worker-2")
        cluster.wait_map(2)
        equal(
            "it accepts the shards",
            (cluster.front.status()["lostShards"], [line for line in cluster.workers[1].errors if "shard=" in line]),
            (0, []),
        )
        for value in ("p99:bytes", "max:uetpsn", "count:workload:ipsource"):
            response = cluster.front.ask("/flow/new/json", "PUT", body=json.dumps({"value": value}))
            query = f"/history/flows/ALL/json?value={value}"
            equal(f"{value} is accepted", response.status, 204)
            wait_equal("the history accepts it too", lambda: cluster.front.ask(query).status, 200)
