"""The parts of a test run: steps that pass, fail or are skipped, each in its own session, and the totals."""

import contextlib
import dataclasses
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Mapping, Sequence

from skips import Skip
from weirtest import fairtime, sessions

# Exit status of a step that cannot run here; its last line of output has the reason.
SKIPPED = 77
FAILURE_LINES_REPEATED = 3
SLOWEST_SHOWN = 10
# A low-priority step gets a tenth of the CPU share of the others.
NICENESS = 10
# How the trait `timeLimit` reports a test that hangs. A condition that `comesTrue` found false is a wrong result.
SWIFT_TIMEOUT = re.compile(r"Time limit was exceeded")


@dataclasses.dataclass
class Outcome:
    status: int
    log: str
    seconds: float
    cpu_seconds: float | None = None


class Results:
    """Counts passed, failed and skipped tests, and prints a line at the end of each step."""

    def __init__(self) -> None:
        self.passed = self.failed = self.skipped = self.retries = 0
        self._began = time.monotonic()
        self._times: list[tuple[float, str]] = []
        self._failures: list[tuple[str, str]] = []
        self._over_budget: list[tuple[float, float, str]] = []
        self._lock = threading.Lock()

    def report(
        self,
        name: str,
        outcome: Outcome,
        passed: int = 0,
        failed: int = 0,
        skipped: int = 0,
        note: str = "",
        details: str = "",
        mark: str = "",
    ) -> None:
        """Prints a line for a step, with `details` below it, indented."""
        mark = mark or ("FAIL" if failed else "skip" if skipped and not passed else "ok")
        with self._lock:
            self.passed, self.failed, self.skipped = self.passed + passed, self.failed + failed, self.skipped + skipped
            cpu = "" if outcome.cpu_seconds is None else f"CPU {outcome.cpu_seconds:3.0f} s"
            print(f"{mark:<5} {outcome.seconds:4.0f} s  {cpu:<9}  {name}{f' ({note})' if note else ''}")
            if failed:
                self._failures.append((name, details))
            if details:
                print("\n".join("    " + line for line in details.splitlines()))
            sys.stdout.flush()

    def time(self, name: str, seconds: float) -> None:
        with self._lock:
            self._times.append((seconds, name))

    def check_budget(self, name: str, cpu_seconds: float, budget_seconds: float) -> None:
        """Exceeding a budget is no failure, because CPU time depends on the machine and its load."""
        if cpu_seconds > budget_seconds:
            with self._lock:
                self._over_budget.append((cpu_seconds, budget_seconds, name))

    def close(self) -> int:
        """Prints the slowest tests, those over their budget and the totals, and returns the exit status."""
        slowest = sorted(self._times, reverse=True)[:SLOWEST_SHOWN]
        if slowest:
            print("Slowest tests:")
            print("\n".join(f"     {seconds:6.1f} s  {name}" for seconds, name in slowest))
        if self._over_budget:
            print("Tests over their CPU budget:")
            for used_seconds, budget_seconds, name in sorted(self._over_budget, reverse=True):
                print(f"     {used_seconds:6.1f} s  {name} (budget {budget_seconds:g} s)")
        # A long log is often cut in the middle.
        for name, details in self._failures:
            print(f"Failed: {name}")
            for line in details.splitlines()[-FAILURE_LINES_REPEATED:]:
                print(f"    {line:.200}")
        minutes, seconds = divmod(round(time.monotonic() - self._began), 60)
        used = os.times()
        print(
            f"Total: {minutes} min {seconds} s elapsed, {used.children_user + used.children_system:.0f} s of CPU time."
        )
        print(f"Retries after a timeout: {self.retries}")
        print(f"{self.passed} passed, {self.failed} failed, {self.skipped} skipped", flush=True)
        return 1 if self.failed else 0


class Sessions:
    """The sessions of running processes, so that none outlives the test run."""

    def __init__(self) -> None:
        self._running: set[int] = set()
        self._lock = threading.Lock()
        self.is_ending = False

    def run(
        self,
        command: Sequence[str],
        limit: float,
        environment: Mapping[str, str] | None = None,
        low_priority: bool = False,
    ) -> Outcome:
        """Runs a command for at most `limit` seconds of fair time. Processes that it leaves behind are ended, and count
        as a failure."""
        if self.is_ending:
            return Outcome(1, "Not started: the run was interrupted.", 0)
        began, deadline = time.monotonic(), fairtime.now() + limit
        with (
            tempfile.TemporaryFile() as output,
            subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                start_new_session=True,
                env={**os.environ, **(environment or {})},
            ) as process,
        ):
            with self._lock:
                self._running.add(process.pid)
            if low_priority:
                lower_priority(process.pid)
            is_late = False
            while (cpu_seconds := collect(process)) is None:
                is_late = is_late or fairtime.now() > deadline
                if is_late or self.is_ending:
                    sessions.kill(process.pid)
                time.sleep(0.1)
            left = sessions.kill_leftovers(process.pid)
            with self._lock:
                self._running.discard(process.pid)
            output.seek(0)
            log = output.read().decode("utf-8", "replace")
        status = process.returncode
        if is_late:
            status, log = status or 1, f"{log}\nKilled after {limit:.0f} s."
        if left:
            status, log = status or 1, "Processes were left running:\n" + "\n".join(left) + "\n" + log
        return Outcome(status, log, time.monotonic() - began, cpu_seconds)

    def end_all(self) -> None:
        self.is_ending = True
        with self._lock:
            for session in self._running:
                sessions.kill(session)


def collect(process: subprocess.Popen[bytes]) -> float | None:
    """Like `poll`, but returns the CPU seconds of a process that has ended, with those of the children that it has
    waited for."""
    has_ended, status, used = os.wait4(process.pid, os.WNOHANG)
    if not has_ended:
        return None
    process.returncode = os.waitstatus_to_exitcode(status)
    return used.ru_utime + used.ru_stime


def lower_priority(session: int) -> None:
    """Lowers the priority of a new session. Linux shares processors among processes or, with autogroups, among sessions
    (sched(7))."""
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PGRP, session, NICENESS)
        # Linux limits users other than root to ten such changes per second.
        for _ in range(10):
            try:
                pathlib.Path(f"/proc/{session}/autogroup").write_text(str(NICENESS))
                return
            except BlockingIOError:
                time.sleep(0.1)


@dataclasses.dataclass
class SwiftTests:
    """The results in the log of `swift test`."""

    total: int
    failed: int
    skips: list[Skip]
    seconds: dict[str, float]
    # The run completed, and every recorded issue is an expired deadline.
    has_only_timeouts: bool

    @staticmethod
    def read(log: str) -> "SwiftTests":
        # "✔ Test run with 12 tests in 3 suites passed after …" counts all tests, including skipped ones.
        totals = re.findall(r"^. Test run with (\d+) tests?\b", log, re.MULTILINE)
        bad = re.findall(r"^✘ Test (?!run with ).* failed after .* with \d+ issues?\.$", log, re.MULTILINE)
        skips = [
            Skip(test, message)
            for test, message in re.findall(
                r'^➜ Test (.*?) (?:skipped|was cancelled[^:\n]*)(?:: "(.*)")?', log, re.MULTILINE
            )
        ]
        ended = re.findall(
            r"^[✔✘] Test (?!run with )(.*?)(?: with \d+ test cases?)? (?:passed|failed) after ([\d.]+) seconds",
            log,
            re.MULTILINE,
        )
        timeouts = [
            issue
            for issue in re.findall(r"^✘ .* recorded an issue.*(?:\n↳.*)*", log, re.MULTILINE)
            if SWIFT_TIMEOUT.search(issue)
        ]
        # Compared with the library's own count, so that an issue in an unknown format prevents a retry.
        issues = re.findall(r"^✘ Test run with .* failed after .* with (\d+) issues?\.$", log, re.MULTILINE)
        return SwiftTests(
            int(totals[-1]) if totals else 0,
            len(bad),
            skips,
            {name: float(seconds) for name, seconds in ended},
            has_only_timeouts=issues == [str(len(timeouts))],
        )
