"""Measures the CPU time per datagram of the sFlow tools in Debian, on the benchmark's load. Run it as root.

Each tool extracts or aggregates address pairs. Those that are not on the PATH are reported and skipped.
"""

import argparse
import contextlib
import ctypes
import os
import pathlib
import resource
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "process"))
from benchmark import CLONE_NEWNET, PORT, ROUNDS, TOOLS, Benchmark, Cost, proc, run, udp_counter
from weirtest import CACHE, wait_until

PR_SET_CHILD_SUBREAPER = 36
# Low enough for every collector to keep up.
LIVE_RATE = 20_000
LIVE_SECONDS = 10
RECEIVE_BUFFER = 4 << 20
# The buffers are large, so that nothing is dropped between its processes.
SFACCTD_SETTINGS = {
    "daemonize": "false",
    "aggregate": "src_host,dst_host",
    "sfacctd_renormalize": "true",
    "plugin_pipe_size": 256 << 20,
    "plugin_buffer_size": 256 << 10,
    "print_refresh_time": 3600,
    "print_output": "csv",
    "print_output_file": "pairs.csv",
    "print_cache_entries": 131071,
    "imt_path": "sfacctd.socket",
    "imt_buckets": 200003,
    "imt_mem_pools_number": 0,
}
# The programs that each peer needs.
PROGRAMS = {
    "fastnetmon": ["fastnetmon"],
    "sfacctd": ["sfacctd"],
    "sfcapd": ["sfcapd", "nfdump"],
    "tshark": ["tshark"],
    "tcpdump": ["tcpdump"],
    "gopacket": ["go"],
}


def children_cpu_seconds() -> float:
    """Waits for all descendants, including those that have outlived their parents."""
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def live_figures(cost: Cost) -> str:
    return f"input=udp us={cost.microseconds:.1f} loss_percent={100 * cost.loss:.1f} peak_mb={cost.megabytes:.0f}"


class Peers:
    """The current directory is a temporary one."""

    def __init__(self, benchmark: Benchmark) -> None:
        self.benchmark = benchmark
        self.load = benchmark.replay(LIVE_RATE, LIVE_SECONDS)
        self.datagrams = int(LIVE_RATE * LIVE_SECONDS * benchmark.scale)
        self.capture = benchmark.capture(self.datagrams, 10_000)

    def batch(self, *command: object, processed_share: float = 1) -> str:
        seconds = []
        for _ in range(ROUNDS if self.benchmark.scale == 1 else 1):
            before = children_cpu_seconds()
            subprocess.run(list(map(str, command)), stdout=subprocess.DEVNULL, check=True)
            seconds.append(children_cpu_seconds() - before)
        return f"input=file us={1e6 * statistics.median(seconds) / (self.datagrams * processed_share):.1f}"

    def live(self, *command: object, processes: int = 1) -> Cost:
        with subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL, process_group=0) as peer:

            def pids() -> list[int]:
                return list(map(int, subprocess.check_output(["pgrep", "--pgroup", str(peer.pid)]).split()))

            try:
                wait_until("the peer listens", lambda: f":{PORT:04X} " in proc("net/udp"), 30)
                wait_until("its processes have started", lambda: len(pids()) >= processes, 30)
                cost = self.benchmark.send(self.load, pids(), lambda: udp_counter("InDatagrams"))
                peer.send_signal(signal.SIGINT)
                peer.wait(60)
                return cost
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(peer.pid, signal.SIGKILL)

    def fastnetmon(self) -> Iterator[str]:
        if cost := self.benchmark.fastnetmon(self.load):
            yield live_figures(cost)

    def sfacctd(self) -> Iterator[str]:
        def command(**settings: object) -> list[str]:
            lines = [f"{name}: {value}\n" for name, value in (SFACCTD_SETTINGS | settings).items()]
            pathlib.Path("sfacctd.conf").write_text("".join(lines))
            return ["sfacctd", "-f", "sfacctd.conf"]

        yield self.batch(*command(plugins="print", pcap_savefile=self.capture))
        socket = {"sfacctd_ip": "127.0.0.1", "sfacctd_port": PORT, "sfacctd_pipe_size": RECEIVE_BUFFER}
        yield live_figures(self.live(*command(plugins="memory", **socket), processes=2))

    def sfcapd(self) -> Iterator[str]:
        """It only stores the samples, so the second line, for nfdump, must be added."""
        os.mkdir("flows")
        cost = self.live("sfcapd", "-4", "-b", "127.0.0.1", "-p", PORT, "-w", "flows", "-t", 3600, "-B", RECEIVE_BUFFER)
        yield live_figures(cost)
        query = ["-A", "srcip,dstip", "-O", "bytes", "-n", "20", "-o", "csv"]
        yield self.batch("nfdump", "-R", "flows", *query, processed_share=1 - cost.loss)

    def tshark(self) -> Iterator[str]:
        fields = [f"-e{field}" for field in ("ip.src", "ip.dst", "ipv6.src", "ipv6.dst")]
        yield self.batch("tshark", "-n", "-r", self.capture, "-T", "fields", "-E", "occurrence=a", *fields)

    def tcpdump(self) -> Iterator[str]:
        """It prints the samples without dissecting their packets."""
        yield self.batch("tcpdump", "-nn", "-v", "-r", self.capture)

    def gopacket(self) -> Iterator[str]:
        libraries = os.environ.get("GOPATH", "") + ":/usr/share/gocode"
        run("env", "GO111MODULE=off", f"GOPATH={libraries}", "go", "build", "-o", "gopacket", TOOLS / "gopacket.go")
        yield self.batch("env", "GOMAXPROCS=1", "./gopacket", self.capture)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=PROGRAMS, help="measure one peer")
    parser.add_argument("--smoke", action="store_true", help="use a fiftieth of the load")
    options = parser.parse_args()
    libc = ctypes.CDLL(None)
    if libc.unshare(CLONE_NEWNET) != 0:
        sys.exit("No permission to create a network namespace: run this as root.")
    run("ip", "link", "set", "lo", "up")
    libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    with tempfile.TemporaryDirectory() as work, contextlib.chdir(work):
        peers = Peers(Benchmark(pathlib.Path(work), CACHE / "benchmark", 0.02 if options.smoke else 1))
        for name in [options.only] if options.only else PROGRAMS:
            if missing := [program for program in PROGRAMS[name] if not shutil.which(program)]:
                print(f"Skipped {name}: {missing[0]} is not on the PATH.", file=sys.stderr)
                continue
            for figures in getattr(peers, name)():
                print(f"peer={name} {figures}", flush=True)


if __name__ == "__main__":
    main()
