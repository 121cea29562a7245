"""Samples that stand for too much count with their true weight: in totals, and in DDoS detection."""

import json
import struct

import pytest
from security.accounts import command
from weirtest import capture, check, counters_sample, datagram, equal, framed, opaque, wait_equal, wait_until
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.switches import frame, interface, problems, replayed

AGENT, COLLECTOR = "10.9.0.1", "10.9.9.1"
# Frames of 1,000 bytes at port 1.
TRUE_RATE, SAMPLES_PER_SECOND = 10_000, 5
BITS = 8000 * TRUE_RATE * SAMPLES_PER_SECOND


def samples(second, reported, destination="10.2.0.1"):
    packet = frame(1, 2, addresses=("10.1.0.1", destination))
    header = framed(1, struct.pack(">III", 1, 1000, 4) + opaque(packet))
    numbers = range(SAMPLES_PER_SECOND * second + 1, SAMPLES_PER_SECOND * (second + 1) + 1)
    found = [framed(1, struct.pack(">8I", n, 1, reported, n * reported, 0, 1, 2, 1) + header) for n in numbers]
    if second % 20 == 5:
        found.append(counters_sample(second // 20 + 1, 0, 1, interface(1, received=second * BITS // 8000)))
    return found


def feed(seconds, content, source=AGENT, first_number=1):
    return [(s, source, datagram(AGENT, first_number + s, *content(s), uptime=10**6 + 1000 * s)) for s in seconds]


def total(server, seconds):
    response = server.get(f"/history/flows/ALL/json?value=bps&aggMode=dedup&keys=ipsource&from=-{seconds}s")
    return response.json["flows"][0], response.headers.get("weir-warning", "")


def doctor(server):
    return command("doctor", "--server", f"http://127.0.0.1:{server.http}")


def test_a_wrong_rate_is_corrected(directory):
    def content(second):
        return samples(second, 6 * TRUE_RATE, "10.2.0.1" if second < 40 else "203.0.113.9")

    limits = {"udp": {"packets": 2 * TRUE_RATE * SAMPLES_PER_SECOND}}
    protection = {"mode": "automatic", "groups": {"all": {"prefixes": ["203.0.113.0/24"], "thresholds": limits}}}
    (directory / "protection.json").write_text(json.dumps({"protection": protection}))
    define = ("--define", directory / "protection.json")

    with replayed(capture(directory / "undecided.pcap", feed(range(81), content)), *define) as server:
        flow, warnings = total(server, 80)
        low, high = (bound / (80 * BITS) for bound in flow["range"])
        check("until it is decided, the range has both", 0.7 < low < 1 and high > 5.9, flow)
        check("with a warning", "sampling_mismatch" in warnings, warnings)
        attacks = server.json("/protection/attacks/json")
        check("the attack says so", "the rate is uncertain" in str(attacks), attacks)
        equal("and is not mitigated", server.json("/bgp/flow/json"), {})

    with replayed(capture(directory / "decided.pcap", feed(range(201), content)), *define) as server:
        flow, warnings = total(server, 200)
        check("the history is corrected from its start", abs(flow["rate"] / BITS - 1) < 0.02, flow)
        low, high = (bound / flow["total"] for bound in flow["range"])
        check("its range has the error of the estimate", 0.85 < low < 0.95 and 1.05 < high < 1.15, flow)
        check("without a warning", "sampling_mismatch" not in warnings, warnings)
        equal("nothing is mitigated", server.json("/bgp/flow/json"), {})
        evidence = [one["evidence"] for one in problems(server) if one["kind"] == "sampling_mismatch"]
        equal("the problem has the rate", [one["correctedSamplingRate"] for one in evidence], [TRUE_RATE])
        report = doctor(server)
        check("weir doctor has a fault", report.returncode == 1 and "1 in 60000" in report.stdout, report.stdout)


@pytest.mark.parametrize(("stated", "is_attack"), [(1, True), (6 * TRUE_RATE, False)])
def test_a_label_does_not_affect_protection(directory, stated, is_attack):
    def content(second):
        return samples(second, 6 * TRUE_RATE, "10.2.0.1" if second < 170 else "203.0.113.9")

    limits = {"udp": {"packets": TRUE_RATE // 2 if is_attack else 2 * TRUE_RATE * SAMPLES_PER_SECOND}}
    protection = {"mode": "automatic", "groups": {"all": {"prefixes": ["203.0.113.0/24"], "thresholds": limits}}}
    rule = {"switches": [AGENT], "labels": {"sampling_rate": str(stated)}}
    (directory / "define.json").write_text(json.dumps({"protection": protection, "labels": {"rate": rule}}))
    path = capture(directory / "stated.pcap", feed(range(201), content))
    with replayed(path, "--define", directory / "define.json") as server:
        flow, _ = total(server, 200)
        check("flows have the stated rate", abs(flow["rate"] * TRUE_RATE / BITS / stated - 1) < 0.02, flow)
        equal("mitigation follows the counters", bool(server.json("/bgp/flow/json")), is_attack)
        check("weir doctor still has the fault", "1 in 60000" in doctor(server).stdout)


def wrong_feed(directory, seconds):
    return capture(directory / f"{seconds.start}.pcap", feed(seconds, lambda second: samples(second, 6 * TRUE_RATE)))


def check_correction_is_resumed(server):
    """The capture has ended before the port's second poll."""
    flow, _ = total(server, 15)
    check("the history", abs(flow["rate"] / BITS - 1) < 0.1, flow)
    wait_until("weir doctor has the fault", lambda: "1 in 60000" in doctor(server).stdout, 30)


def test_a_correction_outlasts_a_crash(directory):
    (directory / "define.json").write_text(json.dumps({"flows": {"all": {"keys": "ipsource", "value": "bytes"}}}))
    options = ("--data-dir", directory / "data", "--define", directory / "define.json")
    with replayed(wrong_feed(directory, range(201)), *options):
        records = (directory / "data").rglob
        wait_until("it is stored", lambda: any(one.is_file() for one in records("*sampling-rates*")), 30)
    with replayed(wrong_feed(directory, range(210, 236)), *options) as server:
        check_correction_is_resumed(server)
        [live] = server.json("/activeflows/ALL/all/json")
        check("live flows", 0.7 < 8 * live["value"] / BITS < 1.4, live)


@pytest.mark.exhaustive
def test_a_correction_outlasts_its_worker(directory):
    with clustered(workers=1) as cluster:
        cluster.add_ingest("ingest-1", *replay(wrong_feed(directory, range(201)))).wait_line("replayed ", 100)
        wait_until("the correction", lambda: "1 in 60000" in doctor(cluster.front).stdout, 30)
        for node in cluster.ingests + cluster.workers:
            node.kill()
        cluster.add_worker("worker-1")
        cluster.wait_map(1)
        cluster.add_ingest("ingest-1", *replay(wrong_feed(directory, range(210, 236)))).wait_line("replayed ", 100)
        check_correction_is_resumed(cluster.front)


def test_copies_count_once(directory):
    def content(second):
        return samples(second, TRUE_RATE)

    sent = feed(range(201), content) + feed(range(50, 201), content, COLLECTOR, first_number=5_000_000)
    with replayed(capture(directory / "twice.pcap", sorted(sent))) as server:
        flow, _ = total(server, 200)
        check("the total", abs(flow["rate"] / BITS - 1) < 0.02, flow)
        report = doctor(server).stdout
        check("weir doctor", f"(also from {COLLECTOR}) arrive twice" in report and "share" not in report, report)


@pytest.mark.exhaustive
def test_a_cluster_corrects_like_one_process(directory):
    def content(second):
        return samples(second, 6 * TRUE_RATE)

    sent = feed(range(201), content) + feed(range(50, 201), content, COLLECTOR, first_number=5_000_000)
    path = capture(directory / "wrong.pcap", sorted(sent))
    with replayed(path) as server:
        expected = total(server, 200)[0]["total"]
    with clustered(workers=2, coordinators=2) as cluster:
        follower, leader = sorted(cluster.coordinators, key=lambda node: node.leads)
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        wait_equal("the total", lambda: total(follower, 200)[0]["total"], expected, 30)
        leader.terminate()
        wait_equal("a failover", lambda: follower.leads, True, 30)
        wait_equal("the total after it", lambda: total(follower, 200)[0]["total"], expected, 30)
