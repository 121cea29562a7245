"""Runs a cluster on loopback against a simulated three-tier fabric, and prints its accuracy and its costs.

    PYTHONPATH=Tests/process WEIR=$(bash deploy/build.sh) python3 cluster/scale_trial.py --pods 16

Each pod adds 68 switches with 64 ports: 16 pods are 1,088 switches, 148 are 10,064, and 232 have a million ports.
"""

import argparse
import collections
import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import time
import urllib.parse
from collections.abc import Iterator, Sequence
from typing import Any

from weirtest import ROOT, Answer, Late, Program, Rest, probes, temporary_directory, wait_until
from weirtest.browser import CHROMIUM, browsing
from weirtest.clusters import Cluster, Etcd, Node

PAGE_HAS_LOADED = "document.querySelector('.health') && !document.querySelector('[aria-busy=true]')"
# The API responses of a page, uncompressed.
API_BYTES = """performance.getEntriesByType('resource').filter(one => one.initiatorType === 'fetch')
    .reduce((sum, one) => sum + one.decodedBodySize, 0)"""
# A function of the timing's name; -1 without any. A cheap page takes 0 ms.
API_MILLISECONDS = """(name => performance.getEntriesByType('resource').flatMap(one => one.serverTiming)
    .filter(one => one.name === name).reduce((sum, one) => Math.max(0, sum) + one.duration, -1))"""
PAGES = ROOT / "Sources/API/WebUI/Pages"
TIMEOUT_SECONDS = 120
# Scans have a low priority, and all nodes share the machine.
SCAN_TIMEOUT_SECONDS = 600
IDLE_SECONDS = 30
SIMULATOR_NICENESS = -10
FIRST_PROBE_SECONDS = 15
EXACT_QUERIES = {
    "sum of counters": "metric/ALL/sum:ifinoctets/json?step=10s",
    "top sources by `sum`": "flows/ALL/json?keys=ipsource&aggMode=sum",
    "top sources by `max`": "flows/ALL/json?keys=ipsource&aggMode=max",
}


@dataclasses.dataclass(frozen=True)
class Options:
    pods: int = 16
    workers: int = 3
    rate: int = 400_000
    polling: int = 20
    # The results are measured after this time, and then a link fails.
    seconds: int = 120
    # Long ranges and the memory are measured after this time at the earliest.
    minutes: int = 0


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    # None if it could not be measured.
    value: float | None
    target: str = ""
    is_met: bool = True

    def __str__(self) -> str:
        value = "not measured" if self.value is None else f"{round(self.value, 2):,.10g}"
        return f"| {self.name} | {value} | {self.target} | {'' if self.is_met else 'MISSED'} |"


def at_most(name: str, value: float | None, limit: float) -> Row:
    return Row(name, value, f"At most {limit:,}", value is not None and value <= limit)


def all_of(name: str, value: int, count: int) -> Row:
    return Row(name, value, f"{count:,}", value == count > 0)


def near_truth(name: str, share: float, percent: int) -> Row:
    return Row(name, 100 * share, f"Within {percent} %", abs(100 * share - 100) <= percent)


def cpu_seconds(node: Node) -> float:
    fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def idle_cores(node: Node) -> float:
    """What its background jobs take."""
    before = cpu_seconds(node)
    time.sleep(IDLE_SECONDS)
    return (cpu_seconds(node) - before) / IDLE_SECONDS


def prioritize(program: Program) -> None:
    """A simulator that waits for the CPU sends less traffic than the truth, and more when it catches up. Needs root."""
    for thread in pathlib.Path(f"/proc/{program.process.pid}/task").iterdir():
        with contextlib.suppress(PermissionError, ProcessLookupError):
            os.setpriority(os.PRIO_PROCESS, int(thread.name), SIMULATOR_NICENESS)


def peak_megabytes(node: Node) -> int:
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) // 1024


class Trial:
    def __init__(self, cluster: Cluster, simulator: Program, probe: probes.Probes, options: Options) -> None:
        self.probe = probe
        self.cluster = cluster
        # The follower merges history queries as the leader does, but has few background jobs that add to its traffic.
        self.leader, self.follower = cluster.coordinators
        self.simulator = simulator
        self.options = options
        self.fabric = {name: int(value) for name, value in simulator.wait_line("fabric ", TIMEOUT_SECONDS).items()}
        self.start = time.time()
        prioritize(simulator)

    def truth(self, kind: str) -> list[dict[str, str]]:
        lines = [line.split() for line in self.simulator.output]
        return [dict(word.split("=") for word in words[1:]) for words in lines if words[0] == kind]

    def get(self, path: str, **parameters: object) -> Any:
        return self.run_slow(self.leader, f"{path}?{urllib.parse.urlencode(parameters)}").json

    def interval(self, start: int = 0) -> dict[str, int]:
        """From a second of the simulation until the link fails."""
        return {"from": int(1000 * (self.start + start)), "to": int(1000 * (self.start + self.options.seconds))}

    def sampling_agents(self, condition: str) -> set[str]:
        found = self.get("/history/flows/ALL/json", keys="agent", filter=condition, exact="true", **self.interval())
        return {flow["key"] for flow in found["flows"]}

    def counter_sum(self) -> list[float | None]:
        interval = self.interval(self.options.polling)
        path = f"/history/metric/ALL/sum:ifinoctets/json?step=10s&{urllib.parse.urlencode(interval)}"
        return list(self.run_slow(self.follower, path).json["series"][0]["points"])

    def probe_links(self) -> set[int]:
        # More requests would slow the leader down.
        time.sleep(0.25)
        agent = self.probe.network.agents[probes.SWITCHES[0]]
        return {int(port["ifindex"]) for port in self.get("/fabric/ports/json", agent=agent, kind="fabric")["ports"]}

    def link_delays(self, schedule: dict[int, float]) -> list[float]:
        """Sends the evidence for the link at each port at its time, and waits until all of them are known."""
        sent: dict[int, float] = {}
        delays: dict[int, float] = {}

        def are_known() -> bool:
            for port, due in schedule.items():
                if port not in sent and due <= time.time():
                    sent[port] = time.monotonic()
                    self.probe.show_link(port)
            for port in self.probe_links() - delays.keys():
                delays[port] = time.monotonic() - sent[port]
            return len(delays) == len(schedule)

        wait_until("the links are known", are_known, self.options.seconds + TIMEOUT_SECONDS)
        return [delays[port] for port in schedule]

    def link_delay(self) -> Iterator[Row]:
        """While the other links are being discovered. Like the other switches, the probes change all the time."""
        first, end = self.start + FIRST_PROBE_SECONDS, self.start + self.options.seconds - 10
        spacing = (end - first) / len(probes.PORTS)
        delays = self.link_delays({port: first + index * spacing for index, port in enumerate(probes.PORTS)})
        yield at_most(f"From its evidence to a link, worst of {len(delays)}, s", max(delays), 10)
        yield Row("The same, median", statistics.median(delays))

    def discovery(self) -> Iterator[Row]:
        time.sleep(max(0, self.start + self.options.seconds - time.time()))
        known = self.get("/fabric/problems/json")["coverage"]
        yield all_of("Switches known", known["agents"] - len(probes.SWITCHES), self.fabric["switches"])
        links = known["links"] - len(self.probe_links())
        yield Row(f"Links known after {self.options.seconds} s, %", 100 * links / self.fabric["links"])

    def link_failure(self) -> Iterator[Row]:
        [port] = self.truth("link")

        def has_paged() -> bool:
            incidents = self.get("/incidents/json")["incidents"]
            ends = [incident.get(end, {}) for incident in incidents for end in ("location", "peer")]
            return any(port.items() <= end.items() for end in ends)

        def is_shown() -> bool:
            return any(end.get("status") == "down" for end in self.get("/fabric/link/json", **port)["ends"])

        delay = None
        with contextlib.suppress(Late):
            wait_until("the link opens an incident", has_paged, TIMEOUT_SECONDS)
            paged = time.monotonic()
            wait_until("the link is shown as down", is_shown, TIMEOUT_SECONDS)
            delay = time.monotonic() - paged
        yield at_most('From a page to "down" on the link\'s page, s', delay, 2)

    def accuracy(self) -> Iterator[Row]:
        [total] = self.get("/history/flows/ALL/json", aggMode="dedup", **self.interval(self.options.polling))["flows"]
        yield near_truth("Overview's total, % of the truth", total["rate"] / self.fabric["bytesPerSecond"], 5)

        hosts = self.truth("host")
        hosts = [one for one in hosts if one["agent"] in self.sampling_agents(f"ipsource={one['address']}")]
        yield all_of("Ordinary hosts located, of those sampled", sum(map(self.is_located, hosts)), len(hosts))

        shown = sampled = 0
        for flow in self.truth("flow"):
            agents = self.sampling_agents(f"ipsource={flow['source']}&ipdestination={flow['destination']}")
            ends = {name: flow[name] for name in ("source", "destination")}
            path = self.get("/fabric/path/json", **ends, **self.interval())
            sampled += len(agents)
            shown += len(agents & set(flow["agents"].split(",")) & {hop["agent"] for hop in path["hops"]})
        yield all_of("Hops of four flows, of those sampled", shown, sampled)

        shares = [(point or 0) / self.fabric["ifinoctets"] for point in self.counter_sum()]
        yield near_truth("History's sum of counters, worst point, %", max(shares, key=lambda share: abs(share - 1)), 1)

        series = self.get("/history/metric/ALL/ifinoctets/json", n=10, **self.interval())["series"]
        busiest = {(port["agent"], port["ifindex"]) for port in self.truth("port")}
        found = {(one["agent"], one["dataSource"]) for one in series}
        yield all_of("Ten busiest ports of the past", len(busiest & found), 10)

    def is_located(self, host: dict[str, str]) -> bool:
        locations = self.get("/fabric/host/json", address=host["address"])["locations"]
        attached = [(one["location"]["agent"], one["location"]["ifindex"]) for one in locations if one["attached"]]
        return attached == [(host["agent"], host["ifindex"])]

    def received_bytes(self) -> dict[str, int]:
        """By the follower, on its open TCP connections to each peer."""
        lines = subprocess.run(["ss", "-tinpO"], capture_output=True, text=True, check=True).stdout
        pattern = rf"(\S+) +users:.*pid={self.follower.process.pid},.*bytes_received:(\d+)"
        totals: dict[str, int] = collections.Counter()
        for peer, count in re.findall(pattern, lines):
            totals[peer] += int(count)
        return totals

    def transfer(self) -> Iterator[Row]:
        kilobytes = None
        if shutil.which("ss"):
            before = self.received_bytes()
            self.counter_sum()
            after = self.received_bytes()
            peers = [f"127.0.0.1:{worker.cluster}" for worker in self.cluster.workers]
            kilobytes = sum(after[peer] - before[peer] for peer in peers) / 1e3
        yield at_most("Sent to the coordinator for one sum, kB", kilobytes or None, 1000)

    def run_slow(self, node: Rest, path: str, headers: dict[str, str] | None = None) -> Answer:
        response = node.ask(path, headers=headers or {}, timeout=SCAN_TIMEOUT_SECONDS)
        assert response.status == 200, response.text
        return response

    def timing(self, node: Rest, path: str) -> dict[str, float]:
        """The CPU seconds that a request reports."""
        header = self.run_slow(node, path, {"Weir-Timing": "cpu"}).headers["Server-Timing"]
        return {name: int(duration) / 1e3 for name, duration in re.findall(r"([\w-]+);dur=(\d+)", header)}

    def query_costs(self) -> Iterator[Row]:
        for name, query in EXACT_QUERIES.items():
            timing = self.timing(self.leader, f"/history/{query}&exact=true&{urllib.parse.urlencode(self.interval())}")
            share = 100 * timing["cpu"] / (timing["cpu"] + timing["scans"])
            yield Row(f"Exact {name}: CPU of the busiest worker, s", timing["busiest-worker"])
            yield at_most(f"Exact {name}: the leader's share, %", share, 20)

    def query_costs_without_traffic(self) -> Iterator[Row]:
        """Scans have a low priority, so they finish much sooner."""
        self.simulator.process.kill()
        yield from self.query_costs()

    def pages(self) -> Iterator[Row]:
        if not CHROMIUM:
            yield at_most("Download for a page (needs chromium), MB", None, 1)
            return
        flow = self.truth("flow")[0]
        [port] = self.truth("link")
        subjects = {
            "path": {name: flow[name] for name in ("source", "destination")},
            "host": {"address": flow["source"]},
            "switch": {"agent": port["agent"]},
            "port": port,
            "incident": {"id": self.get("/incidents/json")["incidents"][0]["id"]},
        }
        yield Row("Leader's background jobs, cores", idle_cores(self.leader))
        with browsing() as browser:
            for name in sorted({file.stem for file in PAGES.glob("*.html")} - {"login"}):
                url = f"{name}.html?{urllib.parse.urlencode(subjects.get(name, {}))}"
                page = browser.page(records_requests=True)
                page.command("Network.setExtraHTTPHeaders", {"headers": {"Weir-Timing": "cpu"}})
                start = time.monotonic()
                page.go(f"http://127.0.0.1:{self.leader.http}/html/{url}")
                page.wait(f"{url} has loaded", PAGE_HAS_LOADED, TIMEOUT_SECONDS)
                elapsed = time.monotonic() - start
                used, scans = (page.value(f"{API_MILLISECONDS}('{timing}')") for timing in ("cpu", "scans"))
                yield at_most(f"Download for {name}.html, MB", page.value(API_BYTES) / 1e6, 1)
                yield at_most("Leader's CPU for it, s", None if used < 0 else used / 1e3, 0.5)
                yield Row("CPU of all nodes for it, s", None if used < 0 else (used + max(0, scans)) / 1e3)
                yield at_most("Wait for it, s", elapsed, 5)
                page.close()

    def new_scope(self) -> Iterator[Row]:
        """The counting rules of a part of the fabric are inferred when it is first selected."""
        for tier in ("leaf", "*"):
            query = urllib.parse.urlencode({"aggMode": "dedup", "from": "-1m", "label.tier": tier})
            seconds = self.timing(self.leader, f"/history/flows/ALL/json?{query}")["cpu"]
            yield at_most(f"Leader's CPU for the first total of `label.tier={tier}`, s", seconds, 0.5)

    def ranges(self) -> Iterator[Row]:
        time.sleep(max(0, self.start + 60 * self.options.minutes - time.time()))
        for length in ("1m", "5m", "15m", "1d"):
            result = self.get("/history/flows/ALL/json", aggMode="dedup", **{"from": f"-{length}"})
            share = result["flows"][0]["rate"] / self.fabric["bytesPerSecond"]
            yield near_truth(f"Total of the last {length} ({result['recordedSeconds']:.0f} s recorded), %", share, 5)

    def memory(self) -> Iterator[Row]:
        yield at_most("Leader's peak, MB", peak_megabytes(self.leader), 512 if self.fabric["ports"] < 700_000 else 1024)
        yield Row("Largest worker's peak, MB", max(map(peak_megabytes, self.cluster.workers)))

    def failover(self) -> Iterator[Row]:
        successor = self.follower

        def is_checking() -> bool:
            response = successor.ask("/fabric/problems/json")
            if response.status != 200 or not response.json["complete"]:
                return False
            ports = self.fabric["ports"] + len(probes.SWITCHES) * len(probes.PORTS)
            return bool(response.json["coverage"]["ports"] == ports)

        elections = sum("Elected leader" in line for node in self.cluster.coordinators for line in node.errors)
        yield all_of("Leader terms so far", elections, 1)
        before = cpu_seconds(successor)
        self.leader.kill()
        delay = seconds = None
        with contextlib.suppress(Late):
            wait_until("the standby leads", lambda: successor.leads, TIMEOUT_SECONDS)
            elected = time.monotonic()
            wait_until("the new leader checks the fabric", is_checking, TIMEOUT_SECONDS)
            delay = time.monotonic() - elected
            seconds = cpu_seconds(successor) - before
        yield at_most("Until a new leader checks the fabric, CPU s", seconds, 15)
        yield Row("The same, elapsed s", delay)


@contextlib.contextmanager
def trial(options: Options, coordinator_arguments: Sequence[str] = ()) -> Iterator[Trial]:
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(temporary_directory())
        store = stack.enter_context(Etcd(directory)).store if shutil.which("etcd") else None
        cluster = Cluster(workers=options.workers, coordinators=2, options=coordinator_arguments, store=store)
        stack.callback(cluster.close)
        cluster.coordinators.sort(key=lambda node: not node.leads)
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", 0, "--sflow-address", "127.0.0.1")
        simulator = Program(
            "simulate",
            f"--pods={options.pods}",
            f"--rate={options.rate}",
            f"--polling={options.polling}",
            f"--fault=link-down:start={options.seconds}",
            f"--target=127.0.0.1:{ingest.ready['sflow']}",
        )
        stack.callback(simulator.kill)
        probe = stack.enter_context(contextlib.closing(probes.Probes(int(ingest.ready["sflow"]), options.polling)))
        yield Trial(cluster, simulator, probe, options)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for field in dataclasses.fields(Options):
        parser.add_argument(f"--{field.name}", type=int, default=field.default, help="default: %(default)s")
    parser.add_argument("--only-queries", action="store_true", help="stop the traffic and measure the exact queries")
    arguments = vars(parser.parse_args())
    only_queries = arguments.pop("only_queries")
    options = Options(**arguments)
    if options.pods < 2 or options.seconds < 3 * options.polling:
        parser.error("a trial needs at least 2 pods and 3 polling intervals")
    status = 0
    with trial(options) as run:
        print(f"| Switches | {run.fabric['switches']:,} | Target | |\n| --- | --- | --- | --- |", flush=True)
        results = [run.link_delay, run.discovery, run.link_failure, run.accuracy]
        costs = [run.transfer, run.query_costs, run.pages, run.new_scope]
        everything = [*results, *costs, run.ranges, run.memory, run.failover]
        for measure in [run.discovery, run.query_costs_without_traffic] if only_queries else everything:
            try:
                for row in measure():
                    print(row, flush=True)
                    status |= not row.is_met
            except (AssertionError, LookupError, OSError, ValueError) as error:
                print(Row(f"{measure.__name__} failed: {error!r}", None, is_met=False), flush=True)
                status = 1
    return status


if __name__ == "__main__":
    raise SystemExit(main())
