"""The history shares its disk with other programs and its memory with live data. Neither may cost data silently."""

import concurrent.futures
import shutil

from weirtest import *
from weirtest.captures import simulated
from weirtest.history_samples import incompressible, packet, send, totals
from weirtest.small_disk import DISK_BYTES
from weirtest.switches import replayed

from history.support import storage_is_up


def test_another_program_fills_the_disk(disk):
    options = ["--sflow-port", "0", "--history-dir", disk / "history"]
    with serving(*options) as server:
        send(server, 1, 100)
        server.terminate()
    segments = set((disk / "history").glob("*.segment"))
    with serving(*options) as server:
        (disk / "other").write_bytes(bytes(shutil.disk_usage(disk).free))
        send(server, 101, 100)
        wait_until("the error is reported", lambda: server.json("/history/json").get("diskError"))
        wait_equal("also as a metric", lambda: storage_is_up(server), {"disk": False}, 20)
        equal("no segment is deleted", set((disk / "history").glob("*.segment")), segments)
        equal("the history is complete", totals(server, "value=frames"), {"": 200_000})
        (disk / "other").unlink()
        wait_until("writing resumes", lambda: "diskError" not in server.json("/history/json"))
        server.terminate()
    with serving(*options) as server:
        equal("and catches up", totals(server, "value=frames"), {"": 200_000})


def test_restart_on_a_full_disk(disk):
    options = ["--sflow-port", "0", "--history-dir", disk / "history"]
    with serving(*options) as server:
        send(server, 1, 100)
        server.terminate()
    with serving(*options) as server:
        size = server.json("/history/json")["diskBytes"]
        send(server, 101, 100)
        wait_until("more is written", lambda: server.json("/history/json")["diskBytes"] > size)
        subprocess.run(["dd", "if=/dev/zero", f"of={disk}/other", "bs=4k"], capture_output=True, check=False)
        segments = set((disk / "history").glob("*.segment"))
        server.terminate()
    equal("no segment is deleted", segments - set((disk / "history").glob("*.segment")), set())
    with serving(*options) as server:
        (disk / "other").unlink()
        send(server, 201, 1)
        wait_equal("nothing is damaged", lambda: server.json("/history/json").get("diskError"), None)


def test_tiny_disk_retains_the_newest_samples(directory, disk):
    subprocess.run(["mount", "-o", "remount,size=640k", disk], check=True)
    sample = incompressible(100)
    options = ["--history-dir", disk / "history"]
    for run in range(6):
        numbers = range(1 + 1200 * run, 1 + 1200 * (run + 1))
        datagrams = [(n / 20, f"10.0.0.{1 + n % 4}", datagram(f"10.0.0.{1 + n % 4}", n, sample(n))) for n in numbers]
        with replayed(capture(directory / f"{run}.pcap", datagrams), *options) as server:
            end = server.json("/history/json")["to"]
            server.terminate()
    with serving("--sflow-port", "0", *options) as server:
        result = server.json(f"/history/flows/ALL/json?value=frames&from={end - 50_000}&to={end - 1_000}")
        check("the last minute is there", result["flows"] and not result.get("gaps"), result)


def test_disk_smaller_than_the_limit(directory, disk):
    sample = incompressible(1000)
    datagrams = [(n / 300, "10.0.0.1", datagram("10.0.0.1", n, sample(n))) for n in range(1, 12_001)]
    with replayed(
        capture(directory / "a.pcap", datagrams), "--history-memory", "1M", "--history-dir", disk / "history"
    ) as server:
        result = server.json("/history/flows/ALL/json?value=frames")
        flow = result["flows"][0]
        check(
            "old segments are downsampled",
            result["oneIn"] > 1 and abs(flow["total"] / 12e6 - 1) < 2 * flow["error"] < 0.3,
            result,
        )
        server.terminate()
        check(
            "which is logged", any("less room than history.disk.max" in line for line in server.errors), server.errors
        )
    free = shutil.disk_usage(disk).free
    check("the disk is used, except for a reserve", DISK_BYTES / 50 < free < DISK_BYTES / 5, free)

    # As 0.2 leaves a disk of its own: without any free space.
    subprocess.run(["mount", "-o", f"remount,size={DISK_BYTES - free}", disk], check=True)
    options = ["--sflow-port", "0", "--history-dir", disk / "history"]
    with serving(*options) as server:
        send(server, 1, 100)
        wait_until("the history frees a reserve", lambda: shutil.disk_usage(disk).free > DISK_BYTES / 50)
        server.terminate()
    with serving(*options) as server:
        equal("and records again", totals(server, "value=frames"), {"": 100_000})


def test_new_history_within_the_reserve(disk):
    (disk / "other").write_bytes(bytes(DISK_BYTES - DISK_BYTES // 22))
    options = ["--sflow-port", "0", "--history-dir", disk / "history"]
    with serving(*options) as server:
        send(server, 1, 100)
        server.terminate()
    with serving(*options) as server:
        equal("it does not delete what it has just written", totals(server, "value=frames"), {"": 100_000})


def test_queries_do_not_evict_agents(directory):
    query = "/history/flows/ALL/json?keys=ipsource,ipdestination,tcpsourceport,tcpseqno&aggMode=ports&n=2000&exact=true"
    with replayed(simulated(directory, 60).path, "--memory-max", "120M") as server:
        agents = set(server.json("/agents/json"))
        with concurrent.futures.ThreadPoolExecutor(8) as clients:
            statuses = set(clients.map(lambda _: server.ask(query).status, range(16)))
        check("queries succeed, or are told to try again", statuses <= {200, 429}, statuses)
        equal("no agent is evicted", set(server.json("/agents/json")), agents)
        check("nor anything else", not any("Memory limit reached" in line for line in server.errors), server.errors)
        wait_until("later queries succeed", lambda: server.ask("/history/flows/ALL/json").status == 200)


def test_hosts_follow_the_retention_period(directory):
    """One host falls silent after a minute, and the other continues for an hour."""

    def sample(sequence, host):
        return packet(sequence, source=host).replace(bytes.fromhex("020000000002"), bytes([2, 0, 0, 0, 0, host]))

    datagrams = [
        (10 * n, "10.0.0.1", datagram("10.0.0.1", n, sample(n, 11 if n < 6 else 12), uptime=10_000 * n))
        for n in range(1, 360)
    ]
    path = capture(directory / "a.pcap", datagrams)
    for options, expected in [([], {"10.0.0.11", "10.0.0.12"}), (["--history-retention", "10m"], {"10.0.0.12"})]:
        with replayed(path, *options) as server:
            known = server.json("/fabric/names/json?address=10.0.0.11,10.0.0.12")["hosts"]
            equal(f"the known hosts with {options}", set(known), expected)
