"""Shared by the process tests: starting the real program, waiting for conditions, HTTP requests, building datagrams.

`check` and `equal` record a failure and let the test continue; the test fails at its end (isolation.py). A test only uses ports
that the system chose, only stops processes that it started, and has a deadline for everything it waits for.
"""

import contextlib
import dataclasses
import gzip
import http.client
import json
import os
import pathlib
import random
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from weirtest import fairtime

ROOT = pathlib.Path(__file__).resolve().parents[3]
SHARED = pathlib.Path(os.environ.get("WEIR_SHARED", ROOT / ".." / "shared")).resolve()
CAPTURES = SHARED / "data" / "captures"
HAS_CAPTURES = (CAPTURES / "ecmp.pcap").exists()
# Where Tests/run.sh unpacks programs.
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "weir"
# The seed of all random choices. A retry gets the same one.
SEED = int(os.environ.get("SEED", random.randrange(2**32)))
# Exit status of a helper script whose only failure is an expired deadline, as with timeout(1).
TIMEOUT_STATUS = 124
# The demo without its Internet edge and its five weeks of history, which only test_demo_complete.py should pay for.
FABRIC_DEMO = ["--demo", "fabric"]
# For tests that only need live traffic. Without a history, the demo simulates 45 seconds of the past instead of 15 minutes, which
# saves about five CPU seconds.
BRIEF_DEMO = ["--demo", "--history-memory", "0"]
CRASH_SIGNALS = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV, signal.SIGTRAP}
# Programs without --data-dir store nothing, so they share no directory with each other or with the developer.
NO_STATE = {"STATE_DIRECTORY": os.devnull}
os.environ.update(NO_STATE)


def default_state(base: pathlib.Path) -> dict[str, str]:
    """An environment in which programs use their default directories, in `base`/weir."""
    return {**os.environ, "STATE_DIRECTORY": "", "XDG_STATE_HOME": str(base)}


def weir() -> str:
    """Path of the program to test."""
    for path in [os.environ.get("WEIR"), ROOT / ".build/release/weir", ROOT / ".build/debug/weir"]:
        if path and os.access(path, os.X_OK):
            return str(path)
    sys.exit("no binary: build it, or name it in WEIR")


# --- Checks ---------------------------------------------------------------------------------------------------------

@dataclasses.dataclass
class Record:
    """What the test of this process has done so far."""

    checks: int = 0
    failures: list[str] = dataclasses.field(default_factory=list)
    skipped: list[str] = dataclasses.field(default_factory=list)
    figures: list[str] = dataclasses.field(default_factory=list)
    programs: list["Program"] = dataclasses.field(default_factory=list)


record = Record()


def check(what, holds, detail=""):
    """Prints one line; `detail` (a text, or a function that returns one) is only printed for a failure."""
    record.checks += 1
    if holds:
        print(f"ok    {what}", flush=True)
        return True
    text = str(detail() if callable(detail) else detail)
    record.failures.append(what + (f": {text[:2000]}" if text else ""))
    print(f"FAIL  {record.failures[-1]}", flush=True)
    return False


def equal(what, seen, expected):
    return check(what, seen == expected, lambda: f"{seen!r} instead of {expected!r}")


def skip(what, why):
    """Reports a check that cannot run here. A test without any other check counts as skipped."""
    record.skipped.append(f"{what}: {why}")
    print(f"skip  {what}: {why}", flush=True)


def figure(name, value):
    record.figures.append(f"{name}={value}")
    print(f"      {name}={value}", flush=True)


class Late(Exception):
    """A condition did not become true in time."""


class Unmet(Late):
    """At the deadline there was a result, and it was wrong. Unlike a missing response, this is never retried."""


class Exited(Exception):
    """A program exited while the test was waiting for its output."""


class Refused(AssertionError):
    """A request was answered, but not with what was asked for."""


def wait_until(what: str, probe: Callable[[], Any], seconds: float = 10.0) -> Any:
    """The first true result of `probe`, which is called repeatedly. A request that is refused or cut means: not yet."""
    return _wait(what, probe, bool, "a true value", seconds)


def wait_equal(what, probe, expected, seconds=10.0):
    """Waits until `probe` returns `expected`; if it never does, the last result is printed."""
    _wait(what, probe, lambda result: result == expected, repr(expected), seconds)


def _wait(what: str, probe: Callable[[], Any], accepts: Callable[[Any], bool], expected: str, seconds: float) -> Any:
    """Raises `Late` if the probe never got a response, and otherwise `Unmet`."""
    wrong = ""
    unreachable = ""
    try:
        for _ in _attempts(seconds):
            unreachable = ""
            try:
                result = probe()
                if accepts(result):
                    return result
                wrong = f"{result!r} instead of {expected}"
            except Refused as error:
                wrong = str(error)
            except (OSError, http.client.HTTPException) as error:
                unreachable = f" ({type(error).__name__}: {error})"
        raise Late(f"not within {seconds} s: {what}{unreachable}")
    except Late as late:
        # The deadline of the whole test also ends up here.
        if wrong:
            raise Unmet(f"{late}: {wrong}") from None
        raise


def _attempts(seconds: float) -> Iterator[None]:
    """The last attempt begins after the deadline, so that a stalled test does not judge an outdated result."""
    began, deadline = time.monotonic(), fairtime.now() + seconds
    while fairtime.now() < deadline:
        yield
        time.sleep(polling_interval(began))
    yield


def polling_interval(began: float) -> float:
    """The seconds until the next attempt of a wait. A long wait polls less often, because polling costs both sides CPU time."""
    return min(0.1, 0.02 + (time.monotonic() - began) / 50)


# --- The program ----------------------------------------------------------------------------------------------------

class Program:
    """A running `weir`, whose output is read line by line."""

    def __init__(self, *arguments: object, **popen: Any) -> None:
        self.started = time.monotonic()
        if popen.get("env") is not None:
            popen["env"] = {**NO_STATE, **popen["env"]}
        self.process = subprocess.Popen(
            [weir(), *map(str, arguments)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            **popen)
        self.output, self.errors = [], []
        self._is_exit_noticed = False
        record.programs.append(self)
        self._changed = threading.Condition()
        self._readers = [
            threading.Thread(target=self._read, args=(stream, lines), daemon=True)
            for stream, lines in [(self.process.stdout, self.output), (self.process.stderr, self.errors)]
        ]
        for reader in self._readers:
            reader.start()

    def _read(self, stream, lines):
        for line in stream:
            with self._changed:
                lines.append(line.decode("utf-8", "replace").rstrip("\n"))
                self._changed.notify_all()
        stream.close()

    def wait_line(self, start: str, seconds: float = 10.0) -> dict[str, str]:
        """The first line of standard output that begins with `start`, as a dictionary of its name=value pairs."""
        deadline = fairtime.now() + seconds
        with self._changed:
            while True:
                for line in self.output:
                    if line.startswith(start):
                        return dict(word.split("=", 1) for word in line.split() if "=" in word)
                if self.process.poll() is not None and not any(reader.is_alive() for reader in self._readers):
                    raise Exited(f"status {self.process.returncode} before a line '{start}…'; output {self.output}, errors {self.errors}")
                if fairtime.now() > deadline:
                    raise Late(f"no line '{start}…'; output {self.output}, errors {self.errors}")
                self._changed.wait(0.1)

    def wait_exit(self, seconds: float = 10.0) -> int:
        """The exit status, after all output has been read; negative for a signal."""
        deadline = fairtime.now() + seconds
        while self.process.poll() is None:
            if fairtime.now() > deadline:
                self.kill()
                raise Late(f"still running after {seconds} s; errors {self.errors}")
            time.sleep(0.01)
        for reader in self._readers:
            reader.join(5)
        self._is_exit_noticed = True
        return self.process.returncode

    def terminate(self, seconds: float = 10.0) -> int:
        self.process.send_signal(signal.SIGTERM)
        return self.wait_exit(seconds)

    def kill(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait(10)

    @property
    def is_running(self):
        return self.process.poll() is None

    @property
    def has_crashed(self) -> bool:
        return -(self.process.poll() or 0) in CRASH_SIGNALS

    @property
    def has_failed_unnoticed(self) -> bool:
        """Whether it exited with an error that the test did not wait for, or was killed while printing a backtrace."""
        is_crashing = any("Fatal error" in line or "*** Signal" in line or "Program crashed" in line for line in self.errors)
        return is_crashing or ((self.process.poll() or 0) > 0 and not self._is_exit_noticed)

    def resident_megabytes(self) -> float:
        for line in pathlib.Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            if line.startswith("VmRSS:"):
                return int(line.split()[1]) / 1024
        return 0.0

    def processor_seconds(self):
        """Processor time that the process has used."""
        # Fields 14 and 15 of the line, which are 12 and 13 behind the name in brackets (proc(5)).
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Answer:
    def __init__(self, status: int, headers: Any, body: bytes) -> None:
        self.status, self.headers, self.body = status, headers, body

    @property
    def text(self) -> str:
        return self.body.decode("utf-8", "replace")

    @property
    def json(self) -> Any:
        return json.loads(self.body)


class Rest:
    """A program that answers REST requests at its port `http`."""

    http: int

    def ask(
            self, path: str, method: str = "GET", headers: dict[str, str] | None = None, body: str | bytes | None = None,
            timeout: float = 60.0) -> Answer:
        connection = http.client.HTTPConnection("127.0.0.1", self.http, timeout=timeout)
        try:
            connection.request(method, path, body=body, headers=headers or {})
            answer = connection.getresponse()
            return Answer(answer.status, answer.headers, answer.read())
        finally:
            connection.close()

    def get(self, path: str) -> Answer:
        answer = self.ask(path)
        if answer.status != 200:
            raise Refused(f"GET {path}: {answer.status} {answer.text[:300]}")
        return answer

    def json(self, path: str) -> Any:
        return self.get(path).json


class Server(Rest, Program):
    """`weir serve` on a free HTTP port; it is ready when the constructor returns."""

    def __init__(self, *arguments, ready_seconds=20.0, **popen):
        super().__init__("serve", "--http-port", "0", *arguments, **popen)
        try:
            ready = self.wait_line("ready ", ready_seconds)
        except Late:
            self.kill()
            raise
        self.ready_seconds = time.monotonic() - self.started
        self.http = int(ready["http"])
        self.sflow = int(ready["sflow"]) if ready["sflow"] != "none" else None
        self.ready = ready

    def analyzer(self):
        return self.json("/analyzer/json")

    def check_books(self, what):
        """Waits until no datagram is in transit, then checks that each stage accounts for everything that it received."""
        def settled():
            books = self.analyzer()
            return books if books["stages"]["shards"]["waiting"] == 0 else None

        books = wait_until("no datagram waits", settled)
        ingest, shards = books["stages"]["ingest"], books["stages"]["shards"]
        refused = sum(count for name, count in shards.items() if name.startswith("refused."))
        equal(f"{what}: ingest received = passed on", ingest["received"], ingest["passed_on"])
        equal(f"{what}: shards received = ingest passed on", shards["received"], ingest["passed_on"])
        equal(
            f"{what}: shards received = accepted + duplicates + refused",
            shards["accepted"] + shards["duplicates"] + refused, shards["received"])
        return books


@contextlib.contextmanager
def serving(*arguments, **options):
    """A server that is always ended at the end."""
    server = Server(*arguments, **options)
    try:
        yield server
    finally:
        server.kill()


@contextlib.contextmanager
def running(*arguments, **options):
    program = Program(*arguments, **options)
    try:
        yield program
    finally:
        program.kill()


def temporary_directory() -> tempfile.TemporaryDirectory[str]:
    return tempfile.TemporaryDirectory(prefix="weir-test-")


# --- Datagrams (sFlow version 5, sflow.org/sflow_version_5.txt) ------------------------------------------------------

def opaque(data):
    data = data.encode() if isinstance(data, str) else data
    return struct.pack(">I", len(data)) + data + b"\0" * (-len(data) % 4)


def address(text):
    if ":" in text:
        return struct.pack(">I", 2) + socket.inet_pton(socket.AF_INET6, text)
    return struct.pack(">I", 1) + socket.inet_pton(socket.AF_INET, text)


def framed(tag, body):
    return struct.pack(">II", tag, len(body)) + body


def counters_sample(sequence, source_class, index, *records):
    return framed(2, struct.pack(">III", sequence, source_class << 24 | index, len(records)) + b"".join(records))


def datagram(agent: str, sequence: int, *samples: bytes, uptime: int | None = None) -> bytes:
    uptime = 1000 * sequence if uptime is None else uptime
    return (struct.pack(">I", 5) + address(agent)
            + struct.pack(">IIII", 0, sequence, uptime & 0xFFFFFFFF, len(samples)) + b"".join(samples))


def generic_interface(index, speed=10**9, in_octets=0, out_octets=0, status=3):
    """if_counters (0:1) with unknown numbers of packets. `status` is 3 for up, and 1 for down although it should be up."""
    packets = [0xFFFFFFFF] * 6
    return framed(1, struct.pack(
        ">IIQIIQ6IQ6II", index, 6, speed, 1, status, in_octets, *packets, out_octets, *packets, 0))


def port_name(name):
    return framed(1005, opaque(name))


def host_description(name, os_release="6.1"):
    return framed(2000, opaque(name) + bytes(16) + struct.pack(">II", 3, 2) + opaque(os_release))


def send_udp(port, datagrams, host="127.0.0.1"):
    """Sends in small groups with pauses, so that a small receive buffer is sufficient."""
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    with socket.socket(family, socket.SOCK_DGRAM) as sender:
        for number, data in enumerate(datagrams, 1):
            sender.sendto(data, (host, port))
            if number % 32 == 0:
                time.sleep(0.002)


def udp_packet(sender, data, port=6343, udp_bytes=None, protocol=17):
    """An IPv4 packet to this port. `udp_bytes` replaces the correct length in the UDP header; with another `protocol`, the packet
    is not UDP."""
    udp = struct.pack(">HHHH", 40000, port, udp_bytes or 8 + len(data), 0) + data
    return struct.pack(
        ">BBHHHBBH4s4s", 0x45, 0, 20 + len(udp), 0, 0, 64, protocol, 0, socket.inet_aton(sender),
        socket.inet_aton("192.0.2.250")) + udp


def pcap(path, packets, link_type=101):
    """Writes a capture of (seconds since `CAPTURE_START`, packet); the default link type is raw IP."""
    with open(path, "wb") as file:
        file.write(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, link_type))
        for seconds, packet in packets:
            whole = int(seconds)
            microseconds = int(1e6 * (seconds - whole))
            file.write(struct.pack("<IIII", CAPTURE_START + whole, microseconds, len(packet), len(packet)) + packet)
    return path


CAPTURE_START = 1_700_000_000


def capture(path: pathlib.Path, datagrams: list[tuple[Any, str, bytes]], protocol: int = 17) -> pathlib.Path:
    """Writes a capture of (seconds, sender, datagram); with another protocol than UDP, the packets are not UDP."""
    return pcap(path, [(seconds, udp_packet(sender, data, protocol=protocol)) for seconds, sender, data in datagrams])


def has_ipv6():
    try:
        with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as probe:
            probe.bind(("::1", 0))
        return True
    except OSError:
        return False


def gunzip(data):
    return gzip.decompress(data)
