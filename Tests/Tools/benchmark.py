"""Measures an optimized executable, prints the tables of deploy/docs/performance.md, and replaces them there. Run it as
root on an idle machine. The load generator and the definitions are in Tests/Tools/Load; FastNetMon is measured if it is on
the PATH."""

import argparse
import collections
import contextlib
import ctypes
import functools
import importlib.util
import json
import os
import pathlib
import re
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import unittest.mock
from collections.abc import Callable, Iterator
from typing import NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process"))
import worker_costs
from page_costs import SWITCH, accurate_share, page_visits
from weirtest import CACHE, ROOT, Rest, Server, serving, wait_until, weir
from weirtest.clusters import clustered

PAGE = ROOT / "deploy/docs/performance.md"
TOOLS = ROOT / "Tests/Tools/Load"
CLONE_NEWNET = 0x40000000
# Live runs are in a network namespace of their own, where this port is free and the UDP statistics count nothing else.
PORT = 6343
# A single comparison says little on shared cores.
ROUNDS = 3
# Unit: milliseconds.
DAY = 86_400_000
SITE = "--leaves 200 --spines 16 --hosts 24 --elephants 600 --mice 1500 --rate 4000"
FABRIC = "--spines 16 --hosts 16 --rate 5000 --polling 10 --duration 25"
SMALL_FABRIC = "--leaves 2 --spines 4 --hosts 1 --polling 20 --rate 10000000"
TUNNELS = {"VXLAN": "--vxlan", "Geneve": "--geneve", "MPLS": "--mpls"}
QUERIES = {
    "A maximum and a median": "/metric/ALL/max:ifinutilization,med:ifinutilization/json",
    "The first ten rows of a sorted table": "/table/ALL/ifname,sort:ifinutilization:-10/json",
    "Top 100 flows by `max`": "/activeflows/ALL/pair/json?maxFlows=100",
    "Top 100 flows by `sum`": "/activeflows/ALL/pair/json?maxFlows=100&aggMode=sum",
    "Prometheus scrape of nine metrics": "/prometheus/metrics/ALL/ifinoctets,ifoutoctets,ifinutilization,ifoututilization,ifindiscards,"
    "ifoutdiscards,ifinerrors,ifouterrors,ifoperstatus/txt",
}
Table = Iterator[list[str]]


class Load(NamedTuple):
    sender: list[object]
    seconds: float
    # FastNetMon counts by host only the traffic that enters or leaves its networks, so these have about half of the
    # hosts.
    networks: str
    # The first part of the seconds, which is not measured.
    warm_up: float = 0


HOST_QUERY = "Destinations of one host"
# The parameters of each query, and the figure of clickhouse.py for it.
HISTORY_QUERIES = {
    "Address pairs": ("keys=or:ipsource:ip6source,or:ipdestination:ip6destination&aggMode=sum", "pairs_ms"),
    "Sources": ("keys=or:ipsource:ip6source&aggMode=sum", "sources_ms"),
    "TCP destination ports": ("keys=tcpdestinationport&aggMode=sum", "ports_ms"),
    HOST_QUERY: ("keys=ipdestination&filter=ipsource%3D10.128.1.9&aggMode=sum", "host_ms"),
    "Sources with `aggMode=max`": ("keys=or:ipsource:ip6source&aggMode=max", None),
    "Sources with `aggMode=dedup`": ("keys=or:ipsource:ip6source&aggMode=dedup", None),
}
# The agents and keys of each query of a history directory, and the figure of clickhouse.py for it.
STORED_QUERIES = {
    "Sources at one switch": (SWITCH, "ipsource", "switch_ms"),
    "Sources at all switches": ("ALL", "ipsource", "sources_ms"),
    "Address pairs at all switches": ("ALL", "ipsource,ipdestination", "pairs_ms"),
}
# The time at which the captures of clos.c begin. Unit: milliseconds.
CLOS_START = 1_700_000_000_000


class Clos(NamedTuple):
    traits: str
    pods: int
    sampling_rate: int


LARGE_CLOS = Clos("churn,pods,vxlan,dual", 16, 65_536)
SMALL_CLOS = Clos("churn,pods", 4, 262_144)
DISK_FABRICS = {
    "Lasting IPv4 flows": LARGE_CLOS._replace(traits=""),
    "Short flows with VXLAN, containers and IPv6": LARGE_CLOS,
}


class Cost(NamedTuple):
    microseconds: float
    rate: float
    loss: float
    megabytes: float
    # CPU seconds since the start, by the name of the thread.
    threads: dict[str, float]

    @property
    def cores(self) -> float:
        """What the whole load would need, lost datagrams included."""
        return self.microseconds * self.rate / 1e6


class Features(NamedTuple):
    definitions: int
    thresholds: int = 0
    history: bool = False
    # Pairs of a protected address and an agent that samples its traffic.
    ddos_pairs: int = 0


def predicted_cores(rate: float, agents: int, ports: int, features: Features) -> float:
    """The formula of deploy/docs/sizing.md."""
    per_datagram = (
        2.9
        + 0.36 * features.definitions
        + 0.23 * features.thresholds
        + 4.1 * features.history
        + 1.2 * (features.ddos_pairs > 0)
    )
    per_second = 11 * agents + ports * (0.8 + 0.12 * features.definitions) + 1.1 * features.ddos_pairs
    return (rate * per_datagram + per_second) / 1e6


def spread(values: list[float], decimals: int) -> str:
    """The median, and the range if the values differ."""
    if not values:
        return ""
    least, median, most = (f"{value:,.{decimals}f}" for value in (min(values), statistics.median(values), max(values)))
    return median if least == most else f"{median} ({least}–{most})"


def run(*command: object) -> list[dict[str, str]]:
    """The name=value pairs of each line of output."""
    return [
        dict(re.findall(r"(\w+)=(\S+)", line))
        for line in subprocess.check_output(list(map(str, command)), text=True).splitlines()
    ]


def has_clickhouse() -> bool:
    if not (is_installed := importlib.util.find_spec("chdb") is not None):
        print("Skipped ClickHouse: run pip install chdb.", file=sys.stderr)
    return is_installed


def version(executable: str) -> str:
    return subprocess.check_output([executable, "--version"], text=True).split()[1]


def proc(path: str) -> str:
    return pathlib.Path("/proc", path).read_text()


def cpu_seconds(pids: list[int]) -> float:
    return sum(
        int(ticks) for pid in pids for ticks in proc(f"{pid}/stat").rpartition(")")[2].split()[11:13]
    ) / os.sysconf("SC_CLK_TCK")


def peak_megabytes(pids: list[int]) -> float:
    return sum(int(re.findall(r"VmHWM:\s*(\d+)", proc(f"{pid}/status"))[0]) for pid in pids) / 1024


def thread_seconds(pids: list[int]) -> dict[str, float]:
    seconds: dict[str, float] = collections.defaultdict(float)
    for path in (path for pid in pids for path in pathlib.Path(f"/proc/{pid}/task").iterdir()):
        # A thread may end meanwhile.
        with contextlib.suppress(OSError):
            name = (path / "comm").read_text().strip()
            nanoseconds = int((path / "schedstat").read_text().split()[0])
            is_own = name.startswith("weir-") and int(path.name) not in pids
            seconds[f"`{name}`" if is_own else "Background jobs and HTTP"] += nanoseconds / 1e9
    return seconds


def command_seconds(*command: object) -> float:
    """The CPU time of a command."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    run(*command)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def innermost_flows(is_nested: bool) -> dict[str, object]:
    """IPv4 pairs and five-tuples. VXLAN and Geneve have an outer IPv4 and UDP header."""
    inner = ".1" if is_nested else ""
    pair = f"ipsource{inner},ipdestination{inner}"
    ports = f"or:tcpsourceport:udpsourceport{inner},or:tcpdestinationport:udpdestinationport{inner}"
    keys = {"pair": pair, "tuple": f"{pair},ipprotocol{inner},{ports}"}
    return {"flows": {name: {"keys": text, "value": "bytes"} for name, text in keys.items()}}


def udp_counter(name: str) -> int:
    names, values = (line.split() for line in re.findall(r"Udp: (.*)", proc("net/snmp")))
    return int(values[names.index(name)])


def median_latency(server: Rest, path: str) -> str:
    times: list[float] = []
    while len(times) < 3 or sum(times) < 0.5:
        start = time.monotonic()
        responding, _, total = server.get(path).headers["weir-shards"].partition("/")
        times.append(time.monotonic() - start)
        if responding != total:
            sys.exit(f"{path}: only {responding} of {total} shards responded")
    return f"{1000 * statistics.median(times):,.0f} ms"


def request_seconds(server: Server, path: str) -> float:
    """The median CPU time that five requests report. That of the process would include its background jobs."""
    times = []
    for _ in range(5):
        response = server.ask(path, headers={"Weir-Timing": "cpu"}, timeout=600)
        if response.status != 200:
            sys.exit(f"{path}: {response.text}")
        times.append(sum(map(int, re.findall(r"(?:cpu|scans);dur=(\d+)", response.headers["Server-Timing"]))) / 1000)
    return statistics.median(times)


class Benchmark:
    def __init__(self, work: pathlib.Path, captures: pathlib.Path, scale: float) -> None:
        self.work, self.captures, self.scale = work, captures, scale
        self.one = work / "one.json"
        self.one.write_text(json.dumps({"flows": {"pair": {"keys": "ipsource,ipdestination", "value": "bytes"}}}))

    def capture(self, datagrams: int, rate: int, *options: str) -> pathlib.Path:
        path = self.captures / f"load-{datagrams}-{rate}{''.join(options)}.pcap"
        if not path.exists():
            print(f"Generating {path}", file=sys.stderr)
            self.captures.mkdir(parents=True, exist_ok=True)
            run(
                sys.executable,
                TOOLS / "make_load.py",
                "--out",
                path.with_suffix(".partial"),
                "--datagrams",
                datagrams,
                "--rate",
                rate,
                *options,
            )
            path.with_suffix(".partial").rename(path)
        return path

    def send(self, load: Load, pids: list[int], processed: Callable[[], int]) -> Cost:
        count, cpu, sent, start = processed(), cpu_seconds(pids), udp_counter("OutDatagrams"), time.monotonic()
        warm_up = 0.0
        with subprocess.Popen(list(map(str, load.sender)), stdout=subprocess.DEVNULL) as sender:
            # A smoke test is too short for a warm-up: its sender may finish before the counters are read.
            if load.warm_up and self.scale == 1:
                time.sleep(load.warm_up)
                count, cpu, sent, warm_up = (
                    processed(),
                    cpu_seconds(pids),
                    udp_counter("OutDatagrams"),
                    time.monotonic() - start,
                )
        if sender.returncode:
            sys.exit(f"{load.sender[0]} failed")
        sent, seconds = udp_counter("OutDatagrams") - sent, time.monotonic() - start
        if seconds > 1.1 * load.seconds:
            print(f"Warning: the sender took {seconds:.1f} s instead of {load.seconds:.1f} s.", file=sys.stderr)
        last = -1
        while last != (last := processed()):
            time.sleep(0.3)
        rate = sent / (seconds - warm_up if warm_up else load.seconds)
        microseconds = 1e6 * (cpu_seconds(pids) - cpu) / (last - count)
        return Cost(microseconds, rate, 1 - (last - count) / sent, peak_megabytes(pids), thread_seconds(pids))

    def server(self, load: Load, *options: object) -> Cost:
        with serving("--sflow-port", PORT, *options) as server:
            return self.send(
                load, [server.process.pid], lambda: server.json("/analyzer/json")["stages"]["shards"]["accepted"]
            )

    @contextlib.contextmanager
    def cluster(self, *ingest_options: object) -> Iterator[tuple[Rest, list[int]]]:
        with clustered(workers=0, options=["--define", self.one, "--min-workers", 2]) as cluster:
            for name in "worker-1", "worker-2":
                cluster.add_worker(name, "--executors", max(1, (os.cpu_count() or 1) // 2), "--history-memory", 0)
            cluster.wait_map(2)
            ingest = cluster.add_ingest("ingest-1", *ingest_options)
            if "--replay" in ingest_options:
                ingest.wait_line("replayed ", 120)
            yield cluster.front, [node.process.pid for node in (cluster.front, ingest, *cluster.workers)]

    def fastnetmon(self, load: Load) -> Cost | None:
        if not shutil.which("fastnetmon"):
            print("Skipped FastNetMon: it is not on the PATH.", file=sys.stderr)
            return None
        files = ["networks_list_path", "white_list_path", "pid_path", "cli_stats_file_path", "cli_stats_ipv6_file_path"]
        settings = {name: self.work / name for name in files} | {
            "sflow": "on",
            "sflow_host": "127.0.0.1",
            "sflow_port": PORT,
            "disable_usage_report": "on",
            "enable_ban": "off",
            "monitor_local_ip_addresses": "off",
            "enable_connection_tracking": "on",
            "average_calculation_time": 5,
            "process_incoming_traffic": "on",
            "process_outgoing_traffic": "on",
            "process_ipv6_traffic": "on",
        }
        (self.work / "networks_list_path").write_text(load.networks.replace(" ", "\n") + "\n")
        (self.work / "peer.conf").write_text("".join(f"{name} = {value}\n" for name, value in settings.items()))
        command = ["fastnetmon", "--disable_pid_logic", "--configuration_file", "peer.conf", "--log_file", "peer.log"]
        with subprocess.Popen(command, cwd=self.work, stdout=subprocess.DEVNULL) as peer:
            try:
                wait_until("FastNetMon listens", lambda: f":{PORT:04X} " in proc("net/udp"), 30)
                # It opens the port before it has finished starting.
                time.sleep(2)
                return self.send(load, [peer.pid], lambda: udp_counter("InDatagrams"))
            finally:
                peer.kill()

    def floor(self, load: Load, definitions: int, history_megabytes: int) -> Cost:
        run("cc", "-O3", "-march=native", "-o", self.work / "floor", ROOT / "Tests/Tools/floor.c", "-lm", "-lzstd")
        with subprocess.Popen(list(map(str, [self.work / "floor", PORT, definitions, history_megabytes]))) as floor:
            try:
                wait_until("the C program listens", lambda: f":{PORT:04X} " in proc("net/udp"), 30)
                cost = self.send(load, [floor.pid], lambda: udp_counter("InDatagrams"))
                floor.wait(30)
                return cost
            finally:
                floor.kill()

    def production(self, load: Load, protected: str, *options: object) -> Cost:
        return self.server(load, "--define", TOOLS / "production.json", "--protect", protected, *options)

    def replay(self, rate: int, seconds: float, warm_up: float = 0) -> Load:
        run("cc", "-O2", "-o", self.work / "udpblast", TOOLS / "udpblast.c", "-lm")
        capture, count = self.capture(int(1_000_000 * self.scale), 100_000), int(rate * seconds * self.scale)
        sender = [self.work / "udpblast", capture, PORT, rate, count]
        return Load(sender, count / rate, "10.128.0.0/19 10.128.32.0/21 fd00::/115 fd00::2000/117", warm_up)

    @functools.cached_property
    def clos(self) -> pathlib.Path:
        run("cc", "-O2", "-o", self.work / "clos", TOOLS / "clos.c", "-lm")
        return self.work / "clos"

    def site(self, seconds: int, warm_up: float = 0) -> Load:
        seconds = max(2, int(seconds * self.scale))
        sender = [weir(), "simulate", "--target", f"127.0.0.1:{PORT}", "--duration", seconds, *SITE.split()]
        return Load(sender, seconds, "10.1.0.0/17", warm_up)

    def fabric(self, others: list[str]) -> Table:
        """All programs run at the same time, because the speed of shared cores changes within minutes."""
        with contextlib.ExitStack() as stack:
            pids = []
            for number, executable in enumerate([weir(), *others]):
                with unittest.mock.patch.dict(os.environ, WEIR=executable):
                    server = stack.enter_context(
                        serving("--sflow-port", 0, "--data-dir", self.work / f"fabric-{number}")
                    )
                command = [str(self.clos), "16", "65536", str(server.sflow)]
                sender = stack.enter_context(
                    subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
                )
                stack.callback(sender.kill)
                pids.append(server.process.pid)
            time.sleep(180 * self.scale)
            before = {pid: cpu_seconds([pid]) for pid in pids}
            time.sleep(seconds := 300 * self.scale)
            yield ["1,088 switches", "Weir", *map(version, others)]
            yield ["Cores", *(f"{(cpu_seconds([pid]) - before[pid]) / seconds:.3f}" for pid in pids)]
            yield ["Memory, MB", *(f"{peak_megabytes([pid]):,.0f}" for pid in pids)]

    def live_round(self) -> Iterator[tuple[str, Cost, Cost | None]]:
        """Each set-up's name, its cost, and that of FastNetMon under the same load."""
        load = self.replay(100_000, 10)
        yield "Production", self.production(load, "10.128.0.0/16"), (peer := self.fastnetmon(load))
        if peer:
            yield "FastNetMon", peer, peer
        yield "One definition, no history", self.server(load, "--define", self.one, "--history-memory", 0), peer
        with self.cluster("--sflow-port", PORT) as (front, pids):
            yield (
                "One definition, cluster",
                self.send(load, pids, lambda: front.json("/analyzer/json")["stages"]["shards"]["accepted"]),
                peer,
            )
        with tempfile.TemporaryDirectory(dir=self.work) as data:
            yield "One definition, history on disk", self.server(load, "--define", self.one, "--data-dir", data), peer
        yield (
            "Ten definitions, no history",
            self.server(load, "--define", TOOLS / "definitions.json", "--history-memory", 0),
            peer,
        )
        yield "Floor in C: production", self.floor(load, 10, 256), peer
        yield "Floor in C: one definition", self.floor(load, 1, 0), peer

    def live(self) -> Table:
        yield ["Set-up", "µs per datagram", "Cores", "× FastNetMon", "Loss, %", "Memory, MB"]
        for rounds in zip(*(list(self.live_round()) for _ in range(ROUNDS if self.scale == 1 else 1)), strict=True):
            names, costs, peers = zip(*rounds, strict=True)
            yield [
                names[0],
                spread([cost.microseconds for cost in costs], 1),
                spread([cost.cores for cost in costs], 3),
                spread(
                    [cost.microseconds / peer.microseconds for cost, peer in zip(costs, peers, strict=True) if peer], 2
                ),
                spread([100 * cost.loss for cost in costs], 1),
                spread([cost.megabytes for cost in costs], 0),
            ]

    def sizing(self) -> Table:
        def row(name: str, cost: Cost, agents: int, ports: int, features: Features) -> list[str]:
            measured, predicted = cost.cores, predicted_cores(cost.rate, agents, ports, features)
            return [
                name,
                f"{round(cost.rate, -2):,.0f}",
                f"{measured:.3f}",
                f"{predicted:.3f}",
                f"{100 * (predicted / measured - 1):+.0f} %",
            ]

        def directory() -> tuple[str, str]:
            return "--data-dir", tempfile.mkdtemp(dir=self.work)

        yield ["Set-up", "Datagrams/s", "Cores", "Formula", "Error"]
        production, ten = Features(10, 4, history=True, ddos_pairs=50_000), TOOLS / "definitions.json"
        for load in self.replay(2_000, 40, 20), self.replay(20_000, 24, 12), self.replay(100_000, 10, 3):
            yield row(
                "One definition, no history",
                self.server(load, "--define", self.one, "--history-memory", 0),
                1_000,
                48_000,
                Features(1),
            )
            yield row(
                "Ten definitions, history",
                self.server(load, "--define", ten, *directory()),
                1_000,
                48_000,
                Features(10, history=True),
            )
            yield row("Production", self.production(load, "10.128.0.0/16", *directory()), 1_000, 48_000, production)
        yield row(
            "Ordinary site",
            self.production(self.site(160, 40), "10.0.0.0/8", *directory()),
            5_016,
            16_000,
            production._replace(ddos_pairs=8_000),
        )

    def threads(self) -> Table:
        seconds = self.production(self.replay(100_000, 10), "10.128.0.0/16").threads
        yield ["Thread", "Share of CPU time, %"]
        for name in sorted(seconds, key=lambda name: -seconds[name]):
            yield [name, f"{100 * seconds[name] / sum(seconds.values()):.1f}"]

    def tunnels(self) -> Table:
        def rate(*options: str) -> float:
            definitions = self.work / "inner.json"
            definitions.write_text(json.dumps(innermost_flows(is_nested=options in [("--vxlan",), ("--geneve",)])))
            capture = self.capture(int(100_000 * self.scale), 10_000, *options)
            arguments = ["--replay", capture, "--define", definitions, "--seconds", max(0.1, 3 * self.scale)]
            (result,) = run(weir(), "bench", "aggregate", *arguments)
            return int(result["datagrams"]) / float(result["cpu_s"])

        yield ["Encapsulation", "× the same packets without it"]
        for name, option in TUNNELS.items():
            yield [name, spread([rate() / rate(option) for _ in range(ROUNDS)], 2)]

    def release_round(self, long_capture: pathlib.Path) -> Iterator[tuple[str, float]]:
        replay = ["--replay", long_capture, "--replay-pace", "fast", "--replay-end", "exit", "--http-port", 0]
        replay += ["--http-hostname", "127.0.0.1", "--log-level", "error"]
        yield "Fast replay of 2¼ hours of six congested switches, CPU s", command_seconds(weir(), "serve", *replay)
        with serving() as server:
            before = sum(thread_seconds([server.process.pid]).values())
            time.sleep(seconds := 20 * self.scale)
            used = sum(thread_seconds([server.process.pid]).values()) - before
        yield "Idle server, CPU ms per second", 1000 * used / seconds
        ports = run(sys.executable, TOOLS / "scale.py", weir(), int(10_000 * self.scale))[0]
        yield "A million ports, MB", float(ports["rss_mb"])
        yield "Scrape of nine metrics of these ports, CPU s", float(ports["scrape_cpu"]) / 1000
        cost = self.production(self.replay(100_000, 10), "10.128.0.0/16")
        yield "Production, µs per datagram", cost.microseconds
        yield "Production, MB", cost.megabytes
        yield "Production, loss in %", 100 * cost.loss

    def releases(self, others: list[str]) -> Table:
        capture = self.work / "long.pcap"
        run(weir(), "simulate", "--write", capture, "--duration", int(8100 * self.scale), *SMALL_FABRIC.split())
        yield ["Measurement", "Weir", *map(version, others)]
        columns = []
        for executable in weir(), *others:
            with unittest.mock.patch.dict(os.environ, WEIR=executable):
                columns.append(dict(self.release_round(capture)))
        for name in columns[0]:
            yield [name, *(f"{column[name]:,.2f}" for column in columns)]

    def history(self) -> Table:
        capture = self.capture(int(200_000 * self.scale), 10_000)
        size, *_ = run(weir(), "bench", "history", "--replay", capture, "--seconds", max(1, int(20 * self.scale)))
        yield ["Measurement", "Result"]
        yield ["Bytes per sample, as received", f"{float(size['original_bytes_per_sample']):.0f}"]
        yield ["Bytes per sample, stored", size["bytes_per_sample"]]

    def load_queries(self, datagrams: int, names: list[str], *options: object) -> Table:
        capture = self.capture(int(datagrams * self.scale), 10_000)
        return self.history_queries(capture, datagrams // 600_000 + 1, names, *options)

    def sparse_queries(self) -> Table:
        capture = self.work / "sparse.pcap"
        run("env", "TRAITS=churn,pods", self.clos, 4, int(32_768 / self.scale), capture, 130)
        return self.history_queries(capture, 3, [name for name in HISTORY_QUERIES if name != HOST_QUERY])

    @contextlib.contextmanager
    def generating(self, fabric: Clos, seconds: int) -> Iterator[tuple[pathlib.Path, "subprocess.Popen[bytes]"]]:
        """A named pipe with a capture that would be too large for a file, and its generator, which prints the truth."""
        pipe = pathlib.Path(tempfile.mkdtemp(dir=self.work), "capture")
        os.mkfifo(pipe)
        command = map(str, [self.clos, fabric.pods, int(fabric.sampling_rate / self.scale), pipe, seconds])
        with subprocess.Popen(list(command), stdout=subprocess.PIPE, env={"TRAITS": fabric.traits}) as generator:
            try:
                yield pipe, generator
            finally:
                generator.kill()

    def stored_seconds(self, data: pathlib.Path) -> list[float]:
        """The replay goes on for ten more minutes, so that the first five are in their final form."""
        with self.generating(LARGE_CLOS, 900) as (capture, _):
            replay = ["--replay", capture, "--replay-pace", "fast", "--replay-end", "exit", "--http-port", 0]
            run(weir(), "serve", "--data-dir", data, *replay, "--http-hostname", "127.0.0.1", "--log-level", "error")
        times = f"from={CLOS_START}&to={CLOS_START + 300_000}&step=1h"
        with serving("--data-dir", data, "--sflow-port", 0, ready_seconds=120) as server:
            return [
                request_seconds(server, f"/history/flows/{agents}/json?keys={keys}&aggMode=sum&exact=true&{times}")
                for agents, keys, _ in STORED_QUERIES.values()
            ]

    def stored(self, others: list[str]) -> Table:
        columns, sizes = [], []
        for executable in weir(), *others:
            with unittest.mock.patch.dict(os.environ, WEIR=executable), tempfile.TemporaryDirectory() as data:
                columns.append(self.stored_seconds(pathlib.Path(data)))
                sizes.append(sum(path.stat().st_size for path in pathlib.Path(data).rglob("*")))
        peer: dict[str, str] = collections.defaultdict(str)
        if has_clickhouse():
            with self.generating(LARGE_CLOS, 300) as (capture, _):
                [figures] = run(sys.executable, TOOLS / "clickhouse.py", capture)
            peer.update({name: f"{value} ms" for name, value in figures.items()})
        yield ["Top ten, CPU time", "Weir", *map(version, others), "ClickHouse"]
        for row, (name, (*_, figure)) in enumerate(STORED_QUERIES.items()):
            yield [name, *(f"{1000 * column[row]:,.0f} ms" for column in columns), peer[figure]]
        yield ["Directory after 15 minutes", *(f"{size / 2**20:,.0f} MB" for size in sizes), ""]

    def disk(self) -> Table:
        yield ["Traffic", "Bytes per flow sample"]
        for name, fabric in DISK_FABRICS.items():
            with self.generating(fabric, 900) as (capture, _), tempfile.TemporaryDirectory() as data:
                replay = ["--replay", capture, "--replay-pace", "fast", "--replay-end", "hold"]
                with serving(*replay, "--data-dir", data) as server:
                    server.wait_line("replayed ", 600)
                    samples = sum(agent["sFlowFlowSamples"] for agent in server.json("/agents/json").values())
                size = sum(path.stat().st_size for path in pathlib.Path(data, "history").rglob("*"))
                yield [name, f"{size / samples:.0f}"]

    def pages(self, fabric: Clos, seconds: int, lengths: list[str]) -> Table:
        yield ["Page", "Range", "CPU time, s", "Second visit, s"]
        with self.generating(fabric, seconds) as (capture, generator), tempfile.TemporaryDirectory() as data:
            replay = ["--replay", capture, "--replay-pace", "fast", "--replay-end", "hold"]
            with serving(*replay, "--data-dir", data) as server:
                server.wait_line("replayed ", 7_200)
                truth = json.loads(generator.communicate()[0].splitlines()[0])
                # For the background work.
                time.sleep(30)
                for length in lengths:
                    for name, *visits in page_visits(f"http://127.0.0.1:{server.http}/", truth, length):
                        yield [name, length, *(f"{visit.cpu_seconds:.1f}" for visit in visits)]
                    yield ["Points within 5 %", length, f"{100 * accurate_share(server, truth, length):.0f} %", ""]

    def history_queries(self, capture: pathlib.Path, minutes: int, names: list[str], *options: object) -> Table:
        peer: dict[str, str] = {}
        if has_clickhouse():
            [peer] = run(sys.executable, TOOLS / "clickhouse.py", capture)
        yield ["Top ten, CPU time", "Totals", "With points", "ClickHouse, totals"]
        with serving("--replay", capture, "--replay-pace", "fast", "--replay-end", "hold", *options) as server:
            server.wait_line("replayed ", 600)
            steps = f"{2 * minutes}m", f"{minutes}s"
            for name in names:
                parameters, figure = HISTORY_QUERIES[name]
                path = f"/history/flows/ALL/json?{parameters}&exact=true&from=-{minutes}m&step="
                times = [f"{1000 * request_seconds(server, path + step):,.0f} ms" for step in steps]
                yield [name, *times, f"{peer[figure]} ms" if figure in peer else ""]

    def month(self) -> Table:
        """Each day has more rows than its summary can hold, so more traffic would cost the query no more. A summary
        is made after some further recorded time, for which the capture has 15 more days."""
        capture = self.capture(int(360_000 * self.scale), 2_000, "--days=45", "--agents=100", "--hosts=5000")
        yield ["Top sources of 30 days", "CPU time"]
        options = ["--replay-pace", "fast", "--replay-end", "hold", "--history-dir", self.work / "month"]
        with serving("--replay", capture, *options) as server:
            server.wait_line("replayed ", 600)
            end = server.json("/history/json")["from"] // DAY * DAY + 30 * DAY

            def is_summarized() -> bool:
                return any(tier["to"] > end for tier in server.json("/history/json")["summaryTiers"])

            wait_until("the last day is summarized", is_summarized, 600)
            path = f"/history/flows/ALL/json?keys=ipsource&from={end - 30 * DAY}&to={end}&step=1d&basedOn=summaries"
            for mode in "sum", "max", "dedup":
                yield [f"`aggMode={mode}`", f"{1000 * request_seconds(server, f'{path}&aggMode={mode}'):,.0f} ms"]

    def queries(self) -> Table:
        capture = self.work / "fabric.pcap"
        run(
            weir(),
            "simulate",
            "--write",
            capture,
            "--leaves",
            int(750 * self.scale),
            "--mice",
            int(20_000 * self.scale),
            *FABRIC.split(),
        )
        replay = ["--replay", capture, "--replay-pace", "fast", "--replay-end", "hold"]
        yield ["Query", "Single server", "Cluster"]
        with (
            serving(*replay, "--define", self.one, "--history-memory", 0) as server,
            self.cluster(*replay) as (front, _),
        ):
            server.wait_line("replayed ", 120)
            for name, path in QUERIES.items():
                yield [name, median_latency(server, path), median_latency(front, path)]

    def workers(self) -> Table:
        return worker_costs.table(self.clos, self.one, self.scale)


def replace_table(page: str, name: str, table: Table) -> str:
    lines = []
    for cells in table:
        lines.append(f"| {' | '.join(cells)} |")
        print(lines[-1], flush=True)
        if len(lines) == 1:
            lines.append("| --- " * len(cells) + "|")
    processor = next(iter(re.findall(r"model name\s*: (.*)", proc("cpuinfo"))), os.uname().machine)
    origin = f"Weir {version(weir())} on {os.cpu_count()} cores of {processor}"
    # The page's introduction names the version and machine of all tables that do not name their own.
    if origin not in page.partition("\n## ")[0]:
        lines += ["", f"Measured with {origin}."]
    start = page.find(f"<!-- {name} -->")
    if start < 0:
        return page
    return page[:start] + "\n".join([f"<!-- {name} -->", *lines, ""]) + page[page.index("<!-- end -->", start) :]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("executable")
    live_tables = ["live", "threads", "sizing", "releases", "workers"]
    clos_tables = ["stored", "disk", "hour", "day", "sparse"]
    parser.add_argument(
        "--only",
        choices=[*clos_tables, "fabric", *live_tables, "tunnels", "history", "scans", "search", "month", "queries"],
        help="measure one table",
    )
    parser.add_argument(
        "--beside", action="append", default=[], metavar="EXECUTABLE", help="another release to compare"
    )
    parser.add_argument("--smoke", action="store_true", help="use a fiftieth of the load, and leave the page unchanged")
    parser.add_argument(
        "--captures",
        type=pathlib.Path,
        default=CACHE / "benchmark",
        help="where 6 GB of generated captures are cached",
    )
    arguments = parser.parse_args()
    os.environ["WEIR"] = shutil.which(arguments.executable) or parser.error(f"{arguments.executable} is not executable")
    if is_isolated := ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0:
        run("ip", "link", "set", "lo", "up")
    with tempfile.TemporaryDirectory() as work:
        benchmark = Benchmark(pathlib.Path(work), arguments.captures, 0.02 if arguments.smoke else 1)
        for name, measure in {
            "stored": lambda: benchmark.stored(arguments.beside),
            "disk": benchmark.disk,
            "hour": lambda: benchmark.pages(LARGE_CLOS, 3_900, ["15m"]),
            "day": lambda: benchmark.pages(SMALL_CLOS, 90_000, ["24h"]),
            "fabric": lambda: benchmark.fabric(arguments.beside),
            "live": benchmark.live,
            "sizing": benchmark.sizing,
            "threads": benchmark.threads,
            "tunnels": benchmark.tunnels,
            "releases": lambda: benchmark.releases(arguments.beside),
            "history": benchmark.history,
            "scans": lambda: benchmark.load_queries(200_000, list(HISTORY_QUERIES)),
            "sparse": benchmark.sparse_queries,
            # 17.7 million samples, none of which may be downsampled.
            "search": lambda: benchmark.load_queries(3_050_000, [HOST_QUERY], "--history-memory", 4 << 30),
            "month": benchmark.month,
            "queries": benchmark.queries,
            "workers": benchmark.workers,
        }.items():
            if arguments.only not in (None, name):
                continue
            if name in live_tables and not is_isolated:
                print(f"Skipped the table {name}: no permission to create a network namespace.", file=sys.stderr)
            else:
                page = replace_table(PAGE.read_text(), name, measure())
                if not arguments.smoke:
                    PAGE.write_text(page)


if __name__ == "__main__":
    main()
