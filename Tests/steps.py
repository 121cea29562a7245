"""The parts of a test run: steps that pass, fail or are skipped, each in its own session, and the totals."""

import contextlib
import dataclasses
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Mapping, Sequence

sys.path.insert(0, str(pathlib.Path(__file__).parent / "process"))
from weirtest import fairtime

# Exit status of a process test that could not test anything here; its last line of output has the reason.
SKIPPED = 77
SLOWEST_SHOWN = 10
# A step that gives way gets a tenth of the share of a processor that others get.
NICENESS = 10


@dataclasses.dataclass
class Outcome:
    status: int
    log: str
    seconds: float
    cpu_seconds: float = 0


class Books:
    """Counts passed, failed and skipped tests, and prints a line at the end of each step."""

    def __init__(self) -> None:
        self.passed = self.failed = self.skipped = 0
        self._began = time.monotonic()
        self._times: list[tuple[float, str]] = []
        self._lock = threading.Lock()

    def report(
            self, name: str, outcome: Outcome, passed: int = 0, failed: int = 0, skipped: int = 0, note: str = "", details: str = "",
            mark: str = "") -> None:
        """Prints a line for a step, with `details` below it, indented."""
        mark = mark or ("FAIL" if failed else "skip" if skipped and not passed else "ok")
        with self._lock:
            self.passed, self.failed, self.skipped = self.passed + passed, self.failed + failed, self.skipped + skipped
            print(f"{mark:<4} {outcome.seconds:4.0f} s, CPU {outcome.cpu_seconds:3.0f} s  {name}{f' ({note})' if note else ''}")
            if details:
                print("\n".join("    " + line for line in details.splitlines()))
            sys.stdout.flush()

    def time(self, name: str, seconds: float) -> None:
        with self._lock:
            self._times.append((seconds, name))

    def close(self) -> int:
        """Prints the slowest tests and the totals, and returns the exit status."""
        slowest = sorted(self._times, reverse=True)[:SLOWEST_SHOWN]
        if slowest:
            print("The slowest tests:")
            print("\n".join(f"     {seconds:6.1f} s  {name}" for seconds, name in slowest))
        minutes, seconds = divmod(round(time.monotonic() - self._began), 60)
        used = os.times()
        print(f"All together: {minutes} min {seconds} s by the clock, {used.children_user + used.children_system:.0f} s of CPU.")
        skipped = f", {self.skipped} skipped" if self.skipped else ""
        print(f"{self.passed} passed, {self.failed} failed{skipped}", flush=True)
        return 1 if self.failed else 0


class Sessions:
    """The sessions of running processes, so that none outlives the test run."""

    def __init__(self) -> None:
        self._running: set[int] = set()
        self._lock = threading.Lock()
        self.is_ending = False

    def run(self, command: Sequence[str], limit: float, environment: Mapping[str, str] | None = None, gives_way: bool = False) -> Outcome:
        """Runs a command for at most `limit` seconds of fair time. Processes that it leaves behind are ended, and count as a
        failure."""
        if self.is_ending:
            return Outcome(1, "Not begun: the run is being ended.", 0)
        began, deadline = time.monotonic(), fairtime.now() + limit
        with tempfile.TemporaryFile() as output, subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT, start_new_session=True,
                env={**os.environ, **(environment or {})}) as process:
            with self._lock:
                self._running.add(process.pid)
            if gives_way:
                give_way(process.pid)
            is_late = False
            while (cpu_seconds := collect(process)) is None:
                is_late = is_late or fairtime.now() > deadline
                if is_late or self.is_ending:
                    end(process.pid)
                time.sleep(0.1)
            left = self._settle(process.pid)
            output.seek(0)
            log = output.read().decode("utf-8", "replace")
        status = process.returncode
        if is_late:
            status, log = status or 1, f"{log}\nStopped after {limit:.0f} s."
        if left:
            status, log = status or 1, "Processes were left running:\n" + "\n".join(left) + "\n" + log
        return Outcome(status, log, time.monotonic() - began, cpu_seconds)

    def _settle(self, session: int) -> list[str]:
        """Waits briefly for the rest of a session, then ends it; returns the processes that had to be ended."""
        patience = fairtime.now() + 2
        while (left := living(session)) and fairtime.now() < patience:
            time.sleep(0.05)
        end(session)
        with self._lock:
            self._running.discard(session)
        return list(left.values())

    def end_all(self) -> None:
        self.is_ending = True
        with self._lock:
            for session in self._running:
                end(session)


def collect(process: subprocess.Popen[bytes]) -> float | None:
    """Like `poll`, but returns the CPU seconds of a process that has ended, with those of the children that it has waited for."""
    has_ended, status, used = os.wait4(process.pid, os.WNOHANG)
    if not has_ended:
        return None
    process.returncode = os.waitstatus_to_exitcode(status)
    return used.ru_utime + used.ru_stime


def give_way(session: int) -> None:
    """Lowers the priority of a new session. Linux shares processors among processes or, with autogroups, among sessions (sched(7))."""
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PGRP, session, NICENESS)
        # Of users other than root, Linux takes ten such changes a second.
        for _ in range(10):
            try:
                pathlib.Path(f"/proc/{session}/autogroup").write_text(str(NICENESS))
                return
            except BlockingIOError:
                time.sleep(0.1)


def end(session: int) -> None:
    for process in living(session):
        try:
            os.kill(process, signal.SIGKILL)
        except ProcessLookupError:
            pass


def living(session: int) -> dict[int, str]:
    """The command lines of a session's processes, by process number. Zombies are excluded, because in a container they may never
    be collected."""
    found = {}
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        try:
            # PID (NAME) STATE PARENT GROUP SESSION …; the name may contain spaces and brackets.
            state, _, _, of = path.read_text().rpartition(")")[2].split()[:4]
            if int(of) == session and state not in "ZX":
                words = path.with_name("cmdline").read_text().replace("\0", " ").strip()
                found[int(path.parent.name)] = f"{path.parent.name} {words}"
        except (OSError, ValueError):
            continue
    return found


@dataclasses.dataclass
class SwiftTests:
    """The results in the log of `swift test`."""

    total: int
    failed: int
    skipped: int
    reasons: dict[str, int]
    seconds: dict[str, float]

    @staticmethod
    def read(log: str) -> "SwiftTests":
        # "✔ Test run with 12 tests in 3 suites passed after …" counts all tests, including skipped ones.
        totals = re.findall(r"^. Test run with (\d+) tests?\b", log, re.MULTILINE)
        bad = re.findall(r"^✘ Test (?!run with ).* failed after .* with \d+ issues?\.$", log, re.MULTILINE)
        reasons: dict[str, int] = {}
        for test, reason in re.findall(r'^➜ Test (.*?) skipped(?:: "(.*)")?', log, re.MULTILINE):
            reasons[reason or test] = reasons.get(reason or test, 0) + 1
        ended = re.findall(r"^[✔✘] Test (?!run with )(.*?)(?: with \d+ test cases?)? (?:passed|failed) after ([\d.]+) seconds", log, re.MULTILINE)
        return SwiftTests(
            int(totals[-1]) if totals else 0, len(bad), sum(reasons.values()), reasons, {name: float(seconds) for name, seconds in ended})
