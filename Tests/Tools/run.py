#!/usr/bin/env python3
"""Schedules and runs the tests. Tests/run.sh calls it after installing their dependencies.

The core run tests the release program, and links the Swift tests with its object files. The extended run adds the
incident bench. The exhaustive run has a debug build, as do --quick and --filter, and the fuzzer.

All are CPU-bound, so their parts start at once. The process tests and their build have priority, because they mostly
wait; the other builds and the compute-bound tests use the remaining CPU time. Deadlines are in fair time
(weirtest/fairtime.py), so that load from other tests does not make them expire.
"""

import argparse
import base64
import collections
import concurrent.futures
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterable
from functools import partial

from changes import affected_tests, changed_files
from process_tests import ProcessTest, pytest_command, read_report
from skips import ALLOWED_SKIPS, AllowedSkip, Skip, read_allowed_skips
from steps import SKIPPED, Outcome, Results, Sessions, SwiftTests
from weirtest import SEED, sessions
from weirtest.admission import TESTS_AT_ONCE_MAX
from weirtest.core import core_tests

TOP = pathlib.Path(__file__).resolve().parents[2]
SCRATCH = pathlib.Path(os.environ.get("SWIFT_SCRATCH", pathlib.Path.home() / ".cache/weir/build"))
ALLOWED_SKIPS_PATH = f"Tests/Tools/{ALLOWED_SKIPS.name}"
# Python files other than tests, for which mypy's rules are strict.
TYPED = [
    "Tests/Tools/run.py",
    "Tests/Tools/steps.py",
    "Tests/Tools/formatting.py",
    "Tests/Tools/changes.py",
    "Tests/Tools/process_tests.py",
    "Tests/Tools/laws.py",
    "Tests/Tools/compare.py",
    "Tests/Tools/references.py",
    "Tests/Tools/screenshots.py",
    "Tests/Tools/skips.py",
    "cluster/measure.py",
    "cluster/day.py",
    "cluster/link_faults.py",
    "cluster/neighbors.py",
    "cluster/oracle.py",
    "cluster/scale_trial.py",
    "k8s/testbed-tee.py",
    "Tests/Tools/benchmark.py",
    "Tests/Tools/worker_costs.py",
    "deploy/sbom.py",
    "deploy/tarball/lower_glibc.py",
    "Tests/Tools/Load",
    "Tests/Tools/NetBox",
    "Tests/Tools/Networks",
    "Tests/Releases",
    "Tests/process/weirtest/compatibility",
    "Tests/process/weirtest/equivalence",
    "Tests/process/weirtest/inputs.py",
    "Tests/process/weirtest/kubernetes.py",
    "Tests/process/weirtest/laws",
    "Tests/process/weirtest/release_catalog.py",
]
PROGRAM = SCRATCH / "release/release/weir"
DEBUG_PROGRAM = SCRATCH / "test/debug/weir"
TEST_PRODUCT = "weirPackageTests"
# Not `swift test`, which locks the build's folder.
SWIFT_TESTS = [str(PROGRAM.with_name(f"{TEST_PRODUCT}.xctest")), "--testing-library", "swift-testing"]
DEBUG_SWIFT_TESTS = [str(DEBUG_PROGRAM.with_name(f"{TEST_PRODUCT}.xctest")), *SWIFT_TESTS[1:]]
# Enables `assertInvariant` in a release build.
WITH_INVARIANTS = {"CHECK_INVARIANTS": "1"}
INCIDENT_BENCH = SCRATCH / "release/release/incident-bench"
FUZZER = SCRATCH / "fuzz/release/weir-fuzz"
CORES = len(os.sched_getaffinity(0))
# For runs that do not admit tests by load. With more, a cluster would not get enough CPU time for its traffic.
PROCESS_TESTS_AT_ONCE = 3
# Within a group of Swift tests that wait. If hundreds start together, a task waits longer for a thread than the
# timeouts under test.
WAITING_TESTS_AT_ONCE = 8
# More timeouts than this are not explained by a slow machine.
RETRIES_MAX = 5
PYTEST_SECONDS = 3600.0
PARTS = ["lint", "swift", "process", "fuzz"]
EXTENDED_PARTS = ["process", "sweeps"]
EXHAUSTIVE_PARTS = ["process", "debug", "fuzz"]
# Two builds that share two slow cores take half an hour.
BUILD_SECONDS = 3600.0
FUZZ_SECONDS = int(os.environ.get("FUZZ_SECONDS", "30"))

# Whole modules for the dependencies too (see Package.swift). The package manager needs an index, but only of our code.
DEBUG_BUILD_FLAGS = [
    "-whole-module-optimization",
    "-disable-batch-mode",
    "-no-emit-module-separately-wmo",
    "-num-threads",
    "2",
    "-index-ignore-system-modules",
    "-use-ld=lld",
    # This check of the compiler itself takes 3 % of a build.
    "-Xfrontend",
    "-disable-llvm-verify",
]

# Tests with sockets wait and have deadlines: they run in parallel, but those with deadlines of seconds in another
# process than those that query a whole server. The pattern is matched with MODULE.SUITE/TEST; RestAPITests has a suite
# FlowExportTests, too. The suites that are left out only compute, and would keep the threads from the others.
SERVERS = "RestAPITests|IngestTests"
SOCKETS = (
    r"TransportTests\.(?!TLSTests|GzipTests|MessageFramingTests|PeerSessionTests)"
    r"|ClusterStoreTests\.(?!TenureTests|DocumentTests|OwnValueTests|.*timesAreWritten)|ClusterRPCTests"
    r"|^FlowExportTests\.(?!IPFIX)|^WorkerTests\.(FetchTests|OlderMapTests)"
)
# Sweeps and simulations that take half of the Swift tests' CPU time. They belong to the extended run.
SWEEPS = (
    r"^HistoryTests\..*/(everyKey|downsampledTotalsAreUnbiased|aNewPinEverySecond|aFloodShortensTheReach)"
    r"|/aSimulatedYear\("
    r"|/(batchingChangesNothing|cutAtEveryByte|bytesChangedAtRandom)\(|\.ClosedLoopTests/scenarios\("
)
# Started first, or they would be left to run alone at the end.
LONGEST = ["HistoryTests", "ShardEngineTests", "WorkerTests"]

# The options of each run of the incident bench.
BENCH_RUNS = [
    "--seeds 0..<100",
    "--seeds 0..<30 --overlay",
    "--properties 0..<10",
    "--known",
    # Rare cases: Linux routers that a new shard takes for servers, and a single damaged frame.
    "--seed 9100367",
    "--seed 9100565",
    "--seed 9100599",
    # An update while the receiver is down, and two faults that begin during an outage.
    "--seed 9200593",
    "--seed 9201088",
    # GPU scenarios are expensive, so these are few: a failed NIC link, errors that a checkpoint interrupts, and a
    # successor job.
    "--gpu-seeds 3..<4",
    "--gpu-seeds 11..<12",
    "--gpu-seeds 58..<59",
    # Each loop, storm, black hole and look-alike with each kind of agent.
    "--campus-seeds 0..<36",
]
EXHAUSTIVE_BENCH_RUNS = ["--seeds 100..<300", "--seeds 30..<300 --overlay", "--properties 10..<30"]


def in_parallel(jobs: Iterable[Callable[[], object]], at_once: int) -> None:
    """Starts the jobs in order, and waits for all. An exception in one of them is raised here."""
    with concurrent.futures.ThreadPoolExecutor(at_once) as threads:
        list(threads.map(lambda job: job(), jobs))


class Run:
    """The parts of a test run. Each step reports its end to `results`."""

    def __init__(self, reports: pathlib.Path, process_folder: pathlib.Path = TOP / "Tests/process") -> None:
        self.results = Results()
        self.sessions = Sessions()
        self.reports, self.process_folder = reports, process_folder
        reports.mkdir(parents=True, exist_ok=True)
        # Swift tests that wait take the place of one process test by locking this file.
        self.slot = reports / "slot.lock"
        self.timed_out: list[tuple[str, Callable[[], None]]] = []
        self.has_fuzzer = False
        self.has_debug_program = False
        self.is_exhaustive = False
        # Whether the Swift tests use a debug build, which also checks exclusive access and unsafe buffers.
        self.is_debug = False
        self._program_lock = threading.Lock()
        self._has_program: bool | None = None
        # Process tests that an earlier run has covered.
        self.omitted_tests: list[str] = []
        # None unless the run is strict.
        self.allowed_skips: list[AllowedSkip] | None = None

    def check_skips(self, skips: Iterable[Skip]) -> None:
        """In a strict run, each skip that no list allows is a failure."""
        for skip in skips:
            if self.allowed_skips is not None and not any(allowed.allows(skip) for allowed in self.allowed_skips):
                advice = f"Provide what the test needs, or list the skip with its reason in {ALLOWED_SKIPS_PATH}."
                self.results.report(
                    f"unlisted skip: {skip.test}", Outcome(1, "", 0), failed=1, note=skip.message, details=advice
                )

    def step(self, name: str, *command: str | pathlib.Path, limit: float, **environment: str) -> bool:
        """Runs a step, which passes, fails, or cannot be tested here."""
        return self.report(name, self.outcome(*command, limit=limit, **environment))

    def outcome(self, *command: str | pathlib.Path, limit: float, **environment: str) -> Outcome:
        if not shutil.which(str(command[0])):
            return Outcome(SKIPPED, f"{command[0]} is not installed", 0)
        return self.sessions.run([str(word) for word in command], limit, environment)

    def report(self, name: str, outcome: Outcome) -> bool:
        if outcome.status == SKIPPED:
            message = (outcome.log.strip().splitlines() or [""])[-1]
            self.results.report(name, outcome, skipped=1, note=message)
            self.check_skips([Skip(name, message)])
        elif outcome.status:
            self.results.report(name, outcome, failed=1, note=f"status {outcome.status}", details=outcome.log)
        else:
            self.results.report(name, outcome, passed=1)
        return outcome.status in (0, SKIPPED)

    def lint(self) -> None:
        self.step("repository rules: self-test", "python3", "Tests/Tools/lint.py", "--self-test", limit=60)
        self.step("repository rules", "python3", "Tests/Tools/lint.py", limit=60)
        self.step("formatting", "python3", "Tests/Tools/formatting.py", "--check", limit=240, NO_COLOR="1")
        self.step("ruff", "ruff", "check", "--quiet", ".", limit=60)
        self.step("mypy", "mypy", *TYPED, limit=120, MYPYPATH="Tests/process")
        modules = [
            str(path)
            for path in sorted(TOP.glob("Sources/API/WebUI/Pages/**/*.js"))
            if path.read_text().startswith("// @ts-check")
        ]
        for tool in ["lint", "check"]:
            self.step(
                f"deno {tool}",
                "deno",
                tool,
                "--config",
                ".deno.json",
                *modules,
                limit=120,
                NO_COLOR="1",
                DENO_NO_UPDATE_CHECK="1",
            )
        scripts = subprocess.run(
            ["git", "ls-files", "*.sh", "deploy/debian/p*", ".ci/run"], capture_output=True, text=True, check=True
        )
        self.step("shellcheck", "shellcheck", "-S", "warning", *scripts.stdout.split(), limit=60)

    def build(self, name: str, folder: str, options: list[str], compiler_flags: list[str], **environment: str) -> bool:
        """Builds with the processor time that the other steps leave."""
        command = [
            "bash",
            "deploy/compile.sh",
            folder,
            *options,
            *(word for flag in compiler_flags for word in ("-Xswiftc", flag)),
        ]
        return self.report(
            f"swift build ({name})", self.sessions.run(command, BUILD_SECONDS, environment, low_priority=True)
        )

    def build_tests(self) -> bool:
        if self.is_debug:
            return self.build("debug", "test", ["--build-tests"], DEBUG_BUILD_FLAGS)
        return self.build_beside_program("tests", TEST_PRODUCT)

    def build_beside_program(self, name: str, product: str) -> bool:
        """Builds a product from the modules of the program. Any option that deploy/build.sh lacks would recompile them.
        The program comes first, because the process tests wait for it."""
        return self.build_program() and self.build(name, "release", ["-c", "release", "--product", product], [])

    @property
    def swift_command(self) -> list[str]:
        return DEBUG_SWIFT_TESTS if self.is_debug else SWIFT_TESTS

    def retry_later(self, name: str, outcome: Outcome, log: str, test: Callable[[], None]) -> None:
        """Queues a test that timed out. Its log is always printed: a value that never becomes right also ends as a
        timeout."""
        self.timed_out.append((name, test))
        self.results.report(name, outcome, note="timed out, will be retried once", details=log, mark="RETRY")

    def swift_tests(
        self, name: str, *options: str, computes: bool = False, may_retry: bool = False, few_seeds: bool = False
    ) -> None:
        """Runs the Swift tests that the options of `swift test` select. Counts single tests, not the run."""
        environment = {"NO_COLOR": "1", **WITH_INVARIANTS}
        if few_seeds:
            environment["FEW_SEEDS"] = "1"
        if computes:
            command = [*self.swift_command, "--no-parallel", *options]
            # At their priority, they may have to wait for all process tests.
            outcome = self.sessions.run(command, PYTEST_SECONDS, environment, low_priority=True)
        else:
            environment["SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH"] = str(WAITING_TESTS_AT_ONCE)
            with sessions.locked(self.slot):
                outcome = self.sessions.run([*self.swift_command, *options], 1200, environment)
        tests = SwiftTests.read(outcome.log)
        passed, failed = max(0, tests.total - tests.failed - len(tests.skips)), tests.failed
        if outcome.status == 0 and tests.total == 0:
            outcome = Outcome(1, outcome.log + "\nNo test was run.", outcome.seconds)
        if outcome.status and not failed:
            failed = 1  # a run that died, or failed outside of any test
        reasons = collections.Counter(skip.message or skip.test for skip in tests.skips)
        details = "\n".join(f"{count} skipped: {reason}" for reason, count in sorted(reasons.items()))
        if failed:
            # The line that begins a test case shows its arguments, which may have many lines.
            details = re.sub(r"^(◇ (?s:.*?) started\.|✔.*)\n", "", outcome.log, flags=re.MULTILINE)
            if not tests.total:
                details += "".join(
                    re.findall(r"^◇ Test .*", outcome.log, re.MULTILINE)[-1:]
                )  # the test in which it died
            if may_retry and outcome.status == 1 and tests.has_only_timeouts:
                return self.retry_later(name, outcome, details, partial(self.swift_tests, f"{name} (retry)", *options))
        self.results.report(name, outcome, passed, failed, len(tests.skips), f"{tests.total} tests", details)
        self.check_skips(tests.skips)
        if computes:
            # Excludes the time spent waiting for a CPU.
            for test, seconds in tests.seconds.items():
                self.results.time(test, seconds * min(1, (outcome.cpu_seconds or 0) / max(outcome.seconds, 0.1)))
        else:
            # Tests that run in parallel have no times of their own.
            self.results.time(name, outcome.seconds)

    def swift_modules(self, modules: list[str] | None = None, skip_sweeps: bool = False) -> None:
        """Runs the tests of these modules, or of all. Those that compute have a process for each module and take turns
        in it, so that the time of each is its own."""
        listed = self.outcome(*self.swift_command, "--list-tests", limit=60)
        tests = re.findall(r"^\w+\..*", listed.log, re.MULTILINE)
        if listed.status or not tests:
            self.report("list of Swift tests", Outcome(1, listed.log, listed.seconds))
            return
        chosen = "^" if modules is None else rf"^(?=({'|'.join(modules)})\.)"
        waiting = {"sockets": f"{chosen}.*({SOCKETS})", "servers": f"{chosen}.*({SERVERS})"}
        jobs = [
            partial(self.swift_tests, f"swift test ({name})", "--filter", pattern, may_retry=True)
            for name, pattern in waiting.items()
            if any(re.search(pattern, test) for test in tests)
        ]
        excluded = f"{SERVERS}|{SOCKETS}"
        if skip_sweeps:
            excluded += f"|{SWEEPS}"
        computing = collections.Counter(
            test.partition(".")[0] for test in tests if re.search(chosen, test) and not re.search(excluded, test)
        )
        jobs += [
            partial(
                self.swift_tests,
                f"swift test ({module})",
                "--filter",
                rf"^{module}\.",
                "--skip",
                excluded,
                computes=True,
            )
            for module in sorted(computing, key=lambda module: (module not in LONGEST, -computing[module]))
        ]
        in_parallel(jobs, CORES + len(waiting))

    def swift(self) -> None:
        if self.build_tests():
            self.swift_modules()

    def sweeps(self) -> None:
        if self.build_tests():
            self.swift_tests("swift test (sweeps)", "--filter", SWEEPS, computes=True, few_seeds=True)

    def debug(self) -> None:
        """Runs the Swift tests with all seeds, and the checks of a debug build."""
        self.has_debug_program = self.build_tests()
        if self.has_debug_program:
            self.swift_modules()

    def build_program(self) -> bool:
        """Builds the program in the same way as deploy/run.sh, once per run."""
        with self._program_lock:
            if self._has_program is None:
                outcome = self.sessions.run(["bash", "deploy/build.sh"], BUILD_SECONDS)
                self._has_program = self.report("swift build (release)", outcome)
            return self._has_program

    def process_tests(
        self, program: pathlib.Path, selection: list[str], is_retry: bool = False, workers: int = PROCESS_TESTS_AT_ONCE
    ) -> None:
        """Runs pytest with the arguments in `selection`, and reports each test."""
        # The scheduler `loadgroup` hands out tests one by one; `load` would give a batch of the longest ones to one
        # worker.
        parallel = [] if is_retry else ["-n", str(workers), "--dist", "loadgroup"]
        name = "process-debug" if program == DEBUG_PROGRAM else "process"
        report = self.reports / (f"{name}-retry-{self.results.retries}.xml" if is_retry else f"{name}.xml")
        report.unlink(missing_ok=True)
        outcome = self.outcome(
            *pytest_command(report),
            *parallel,
            *selection,
            limit=PYTEST_SECONDS,
            WEIR=str(program),
            SEED=str(SEED),
            TEST_SLOT=str(self.slot),
        )
        tests = read_report(report)
        for test in sorted(tests, key=lambda test: test.id):
            self.report_process_test(test, program, is_retry)
        # Any other status means that pytest itself failed, selected nothing, was killed or left processes behind.
        is_complete = bool(tests) and outcome.status == int(any(test.has_failed for test in tests))
        self.results.report(
            "pytest",
            outcome,
            failed=int(not is_complete),
            note=f"{len(tests)} tests, SEED={SEED}, report: {report}",
            details="" if is_complete else outcome.log,
            mark="done" if is_complete else "",
        )

    def report_process_test(self, test: ProcessTest, program: pathlib.Path, is_retry: bool) -> None:
        name, outcome = (
            test.id + (" (retry)" if is_retry else ""),
            Outcome(int(test.has_failed), test.log, test.seconds, test.cpu_seconds),
        )
        self.results.time(name, test.seconds)
        has_budget = program != DEBUG_PROGRAM and not self.is_exhaustive
        if has_budget and test.cpu_seconds is not None and test.budget_seconds is not None:
            self.results.check_budget(name, test.cpu_seconds, test.budget_seconds)
        if test.is_timeout and not is_retry:
            self.retry_later(
                name,
                outcome,
                test.log,
                partial(self.process_tests, program, [f"{self.process_folder}/{test.id}", "--exhaustive"], True),
            )
            return
        if test.has_failed or (is_retry and test.skip_reason is not None):
            self.results.report(name, outcome, failed=1, details=test.log)
        elif test.skip_reason is not None:
            self.results.report(name, outcome, skipped=1, note=test.skip_reason)
        else:
            self.results.report(name, outcome, passed=1, details="\n".join(test.notes))
        self.check_skips(Skip(test.id, message) for message in test.skip_messages)

    def process(self, keyword: str, program: pathlib.Path | None = None) -> None:
        """Runs the process tests that match, including exhaustive ones."""
        if program or self.build_program():
            self.process_tests(program or PROGRAM, [str(self.process_folder), "--exhaustive", "-k", keyword])

    def process_and_bench(self) -> None:
        if self.build_program():
            in_parallel([partial(self.process_by_load, PROGRAM), self.incident_bench], 2)

    def process_by_load(self, program: pathlib.Path) -> None:
        """Runs the process tests of an extended or exhaustive run, as many at a time as the CPUs allow."""
        with tempfile.TemporaryDirectory() as folder:
            selection = [str(self.process_folder), f"--admission-folder={folder}"]
            selection += [f"--without={test}" for test in self.omitted_tests]
            if self.is_exhaustive:
                selection += ["--exhaustive", "-m", "exhaustive"]
            self.process_tests(program, selection, workers=TESTS_AT_ONCE_MAX)

    def incident_bench(self) -> None:
        """Builds the bench from the optimized modules of the program, and runs it."""
        if not self.build_beside_program("incident bench", INCIDENT_BENCH.name):
            return
        for options in EXHAUSTIVE_BENCH_RUNS if self.is_exhaustive else BENCH_RUNS:
            # At its priority, the bench may have to wait for all process tests.
            outcome = self.sessions.run([str(INCIDENT_BENCH), *options.split()], PYTEST_SECONDS, low_priority=True)
            self.report(f"incident bench {options}", outcome)

    def retry_timeouts(self) -> None:
        """Reruns each test that timed out: once, alone, and with the same seed."""
        for name, test in self.timed_out:
            if len(self.timed_out) > RETRIES_MAX:
                self.results.report(
                    name, Outcome(1, "", 0), failed=1, note=f"not retried: more than {RETRIES_MAX} tests timed out"
                )
            else:
                self.results.retries += 1
                test()

    def build_fuzzer(self) -> None:
        self.has_fuzzer = self.build("fuzzer", "fuzz", ["-c", "release", "--product", "weir-fuzz"], [], FUZZ="1")

    def fuzz(self) -> None:
        parsers = subprocess.run([FUZZER], capture_output=True, text=True, check=True).stdout.split()
        seconds = max(1, FUZZ_SECONDS * CORES // len(parsers))
        in_parallel((partial(self.fuzz_parser, parser, seconds) for parser in parsers), CORES)

    def fuzz_parser(self, parser: str, seconds: int) -> None:
        # New inputs are kept beside the build, where the next run starts from them.
        grown = SCRATCH / "fuzz/corpus" / parser
        grown.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory() as found:
            # The leak detector does not recognise pointers with Swift's tag bits, and therefore reports permanent
            # tables as leaks.
            outcome = self.sessions.run(
                [
                    str(FUZZER),
                    parser,
                    f"-max_total_time={seconds}",
                    "-rss_limit_mb=1024",
                    "-timeout=10",
                    "-max_len=16384",
                    "-print_final_stats=1",
                    f"-artifact_prefix={found}/",
                    str(grown),
                    f"Tests/Fuzz/corpus/{parser}",
                ],
                seconds + 90,
                {"SWIFT_BACKTRACE": "enable=no", "ASAN_OPTIONS": "detect_leaks=0"},
            )
            for path in pathlib.Path(found).iterdir():
                outcome.log += f"\n{path.name}, in Base64; add it to Tests/Fuzz/corpus/{parser} with the fix:\n"
                outcome.log += base64.b64encode(path.read_bytes()).decode()
        rate = re.search(r"average_exec_per_sec: *(\d+)", outcome.log)
        self.results.report(
            f"fuzzing: {parser}",
            outcome,
            passed=int(not outcome.status),
            failed=int(bool(outcome.status)),
            note=f"{rate[1]} inputs/s" if rate else "",
            details=outcome.log if outcome.status else "",
        )


def core(run: Run) -> None:
    def swift() -> None:
        if run.build_tests():
            run.swift_modules(skip_sweeps=True)

    def process() -> None:
        if run.build_program():
            run.process_tests(PROGRAM, core_tests())

    in_parallel([run.lint, swift, process], 3)
    run.retry_timeouts()


def run_parts(run: Run, parts: list[str]) -> None:
    jobs = {
        "lint": run.lint,
        "swift": run.swift,
        "sweeps": run.sweeps,
        "debug": run.debug,
        "process": run.process_and_bench,
        "fuzz": run.build_fuzzer,
    }
    in_parallel((jobs[part] for part in parts), len(parts))
    # These do not take part in the admission by load, so they would disturb the load-sensitive tests.
    if run.has_debug_program:
        run.process_tests(DEBUG_PROGRAM, core_tests())
    # Fuzzing is limited by wall-clock time, so it runs alone.
    if run.has_fuzzer:
        run.fuzz()
    run.retry_timeouts()


def quick(run: Run) -> None:
    """Runs the tests that a change in one module may break: its own, those of dependent modules, and one test of the
    whole program. Properties get fewer seeds."""
    os.environ["FEW_SEEDS"] = "1"

    def tests() -> None:
        modules = affected_tests(changed_files(TOP), TOP)
        if run.build_tests():
            whole = partial(run.process, "test_serve_replay", DEBUG_PROGRAM)
            in_parallel([partial(run.swift_modules, modules), whole], 2)

    in_parallel([run.lint, tests], 2)
    run.retry_timeouts()


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="bash Tests/run.sh", description="Runs the core tests, or others.", allow_abbrev=False
    )
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--extended", action="store_true", help="run the process tests, the sweeps and the benches")
    choice.add_argument("--exhaustive", action="store_true", help="run a debug build, more variants and the fuzzer")
    choice.add_argument(
        "--only", type=lambda part: "lint" if part == "house" else part, choices=PARTS, help="run one part"
    )
    choice.add_argument(
        "-k", metavar="EXPRESSION", dest="keyword", help="run the process tests that match, as `pytest -k` does"
    )
    choice.add_argument(
        "--filter", metavar="NAME", help="run the Swift tests whose name matches, as `swift test --filter` does"
    )
    choice.add_argument(
        "--quick", action="store_true", help="run the tests affected by uncommitted changes, or else by the last commit"
    )
    parser.add_argument(
        "--program", type=pathlib.Path, metavar="PATH", help="with -k: test this executable instead of building one"
    )
    parser.add_argument("--after-core", action="store_true", help="with --extended: do not repeat the core tests")
    parser.add_argument(
        "--strict", action="store_true", help=f"fail for each skip that {ALLOWED_SKIPS_PATH} does not list"
    )
    parser.add_argument(
        "--allow-skips",
        type=pathlib.Path,
        action="append",
        default=[],
        metavar="FILE",
        help="--strict, with one more list",
    )
    arguments = parser.parse_args()
    if arguments.program and not arguments.keyword:
        parser.error("--program requires -k")
    if arguments.after_core and not arguments.extended:
        parser.error("--after-core requires --extended")

    kind = next((name for name in ("extended", "exhaustive") if getattr(arguments, name)), "core")
    run = Run(SCRATCH / "reports" / kind)
    run.is_exhaustive = arguments.exhaustive
    run.is_debug = bool(arguments.exhaustive or arguments.quick or arguments.filter)
    if arguments.after_core:
        run.omitted_tests = core_tests()
    if arguments.strict or arguments.allow_skips:
        run.allowed_skips = read_allowed_skips([ALLOWED_SKIPS, *arguments.allow_skips])
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: run.sessions.end_all())
    if arguments.quick:
        quick(run)
    elif arguments.keyword:
        run.process(arguments.keyword, arguments.program and arguments.program.resolve())
        run.retry_timeouts()
    elif arguments.filter:
        if run.build_tests():
            run.swift_tests("swift test", "--filter", arguments.filter)
    elif arguments.only:
        run_parts(run, [arguments.only])
    elif arguments.extended:
        run_parts(run, EXTENDED_PARTS)
    elif arguments.exhaustive:
        run_parts(run, EXHAUSTIVE_PARTS)
    else:
        core(run)
    return run.results.close()


if __name__ == "__main__":
    sys.exit(main())
