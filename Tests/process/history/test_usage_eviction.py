"""A full directory retains the usage that bills need, and an incident opens before any of it is lost."""

import random

import pytest
from weirtest import *
from weirtest.history_samples import START, incompressible, send, totals
from weirtest.switches import replayed

from history.support import HOUR

AGENTS, PORTS, HOURS, SLOTS_PER_HOUR = 10, 100, 12, 12


def traffic(hours=HOURS):
    """Random rates, whose usage takes half of 1M, and samples that take more. Also returns the counters of one port."""
    noise, sample = random.Random(1), incompressible(1000)
    received, sent = [0] * AGENTS * PORTS, [0] * AGENTS * PORTS
    datagrams, counted = [], []
    for slot in range(hours * SLOTS_PER_HOUR + 1):
        for agent in range(AGENTS):
            samples = [sample(slot + 1)]
            for port in range(agent * PORTS, (agent + 1) * PORTS):
                received[port] += noise.randrange(10**10)
                sent[port] += noise.randrange(10**10)
                record = generic_interface(port + 1, in_octets=received[port], out_octets=sent[port])
                samples.append(counters_sample(slot + 1, 0, port + 1, record))
            address = f"10.0.0.{agent + 1}"
            data = datagram(address, slot + 1, *samples, uptime=300_000 * slot + 1)
            datagrams.append((HOUR + 300 * slot, address, data))
        counted.append(received[0])
    return datagrams, counted


def shortages(server):
    incidents = server.json("/incidents/json")["incidents"]
    return [one["summary"] for one in incidents if one["kind"] == "history_storage_failing"]


def test_a_full_directory_retains_the_bills(directory, memory_directory):
    datagrams, counted = traffic()
    options = ["--history-dir", memory_directory, "--history-disk-max", "1M"]
    with replayed(capture(directory / "a.pcap", datagrams), *options) as server:
        [summary] = wait_until("an incident opens", lambda: shortages(server), 60)
        check("which says what to do", "raise history.disk.max to at least" in summary, summary)
        server.terminate()
    start, end = START + 1000 * HOUR, START + 1000 * (HOUR + 3600 * (HOURS - 1))
    with serving("--sflow-port", "0", *options) as server:
        check("the directory is full", server.json("/history/json")["diskBytes"] > 0.9 * 2**20)
        [row] = server.json(f"/history/usage/ALL/json?ifindex=1&from={start}&to={end}")["rows"]
        volume = counted[(HOURS - 1) * SLOTS_PER_HOUR] - counted[0]
        equal("the bill is complete", (row["in"]["bytes"], row["coverage"]), pytest.approx((volume, 1), rel=1e-3))
        check("recent samples are stored too", totals(server, f"value=frames&from={end - 7_200_000}&to={end}"))
    with serving("--sflow-port", "0", *options[:2]) as server:
        metric = 'sflow_history_storage_up{storage="usage"} 1'
        wait_until("a larger limit ends it", lambda: metric in server.get("/prometheus/analyzer/txt").text, 20)


def test_a_lower_limit_deletes_no_bills(directory, memory_directory):
    hours, options = 28, ["--history-dir", memory_directory]
    datagrams, counted = traffic(hours)
    with replayed(capture(directory / "a.pcap", datagrams), *options) as server:
        equal("it stops", server.terminate(60), 0)
    before = sum(path.stat().st_size for path in memory_directory.glob("*.segment"))
    start, end = START + 1000 * HOUR, START + 1000 * (HOUR + 3600 * (hours - 1))
    with serving("--sflow-port", "0", *options, "--history-disk-max", "1M") as server:
        send(server, 1, 1)
        wait_until("the directory shrinks", lambda: server.json("/history/json")["diskBytes"] < before / 2, 40)
        [row] = server.json(f"/history/usage/ALL/json?ifindex=1&from={start}&to={end}")["rows"]
        volume = counted[(hours - 1) * SLOTS_PER_HOUR] - counted[0]
        equal("the bill is complete", (row["in"]["bytes"], row["coverage"]), pytest.approx((volume, 1), rel=1e-3))
        for state in '{storage="usage"} 0', '{storage="facts"} 1':
            metric = f"sflow_history_storage_up{state}"
            wait_until(metric, lambda metric=metric: metric in server.get("/prometheus/analyzer/txt").text, 20)
