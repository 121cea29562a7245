"""pytest plugin: runs each test in its own process and session, with a deadline in fair time, and classifies its
failure.

Tests start threads, change the environment and start servers. In a separate process none of that can affect the next
test, and the session shows which processes a test has left running.

The reports get these properties, which Tests/Tools/run.py reads from the JUnit report: `id`, `cpu seconds`,
`cpu budget`, `figure`, `skipped check`, and `failure`, which is `timeout` only if a deadline expired and nothing else
went wrong.
"""

import contextlib
import ctypes
import gc
import os
import pickle
import random
import select
import signal
import subprocess
import sys
import tempfile
import threading
import time
import traceback

import pytest
from _pytest.runner import runtestprotocol

import weirtest
from weirtest import fairtime, sessions

DEADLINE = pytest.StashKey[float]()
# Time for a test to clean up after its deadline, before its session is killed.
GRACE_SECONDS = float(os.environ.get("TEST_GRACE_SECONDS", "30"))
DEADLINE_CHECK_SECONDS = 1
# An orphan that has exited still has its PID until it is reaped, and some tests wait for a PID to disappear.
REAPING_SECONDS = 0.2
PR_SET_CHILD_SUBREAPER = 36
# The CPU time that a test should not exceed, unless it has the marker `budget`. Starting Chromium takes about a second.
BUDGET_SECONDS = 5
BROWSER_BUDGET_SECONDS = 10


@pytest.hookimpl(tryfirst=True)
def pytest_timeout_set_timer(item, settings):
    """Replaces the wall-clock timer of pytest-timeout, and keeps its marker, option and setting."""
    item.stash[DEADLINE] = settings.timeout
    return True


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item):
    item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    # In a full run, the first worker takes turns with the Swift tests that have deadlines.
    slot = os.environ.get("TEST_SLOT") if os.environ.get("PYTEST_XDIST_WORKER") == "gw0" else None
    with sessions.locked(slot) if slot else contextlib.nullcontext():
        reports = run_isolated(item)
    for report in reports:
        item.ihook.pytest_runtest_logreport(report=report)
    item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
    return True


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(call):
    report = (yield).get_result()
    report.is_timeout = call.excinfo is not None and is_timeout(call.excinfo.value)


def is_timeout(error):
    """Whether the exception is a timeout that was not raised while another kind of exception was being handled."""
    if isinstance(error, weirtest.Unmet):
        return False
    if not isinstance(error, (weirtest.Late, TimeoutError, subprocess.TimeoutExpired)):
        return False
    return error.__context__ is None or is_timeout(error.__context__)


def run_isolated(item):
    """Returns the reports of the test's setup, call and teardown."""
    seconds, started = item.stash.get(DEADLINE, float("inf")), time.monotonic()
    adopt_orphans()
    cpu_before = children_cpu_seconds()
    lifeline, parent_end = os.pipe()
    sys.stdout.flush()
    sys.stderr.flush()
    with tempfile.TemporaryFile() as result:
        child = os.fork()
        if child == 0:
            os.close(parent_end)
            child_main(item, seconds, lifeline, result)
        os.close(lifeline)
        try:
            problem = wait_for(child, seconds + GRACE_SECONDS)
            leftovers = sessions.kill_leftovers(child)
            reap_children()
        finally:
            os.close(parent_end)
        if problem:
            reports = reports_of_lost_test(item, problem, time.monotonic() - started)
        else:
            result.seek(0)
            reports = [
                item.config.hook.pytest_report_from_serializable(config=item.config, data=data)
                for data in pickle.load(result)
            ]
    main, teardown = reports[-2:]
    if leftovers:
        add_failure(main, "Processes were left running:\n" + "\n".join(leftovers))
    teardown.user_properties = [*teardown.user_properties, ("id", item.nodeid)]
    teardown.user_properties.append(("cpu seconds", f"{children_cpu_seconds() - cpu_before:.2f}"))
    teardown.user_properties.append(("cpu budget", str(budget_seconds(item))))
    if main.failed:
        teardown.user_properties.append(("failure", "timeout" if main.is_timeout else "error"))
    return reports


def budget_seconds(item):
    if marker := item.get_closest_marker("budget"):
        return marker.args[0]
    return BROWSER_BUDGET_SECONDS if "browser" in item.fixturenames else BUDGET_SECONDS


def adopt_orphans():
    """Makes this process the parent of descendants whose own parent exits, such as Chromium's renderers. Otherwise
    their CPU time would go to init."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1)):
        raise OSError(ctypes.get_errno(), "prctl(PR_SET_CHILD_SUBREAPER) failed")


def reap_children():
    """Collects all children that have exited, and returns their exit codes by PID."""
    codes = {}
    with contextlib.suppress(ChildProcessError):
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            codes[ended[0]] = os.waitstatus_to_exitcode(ended[1])
    return codes


def children_cpu_seconds():
    """The CPU time of all descendants that have exited and were reaped."""
    used = os.times()
    return used.children_user + used.children_system


def wait_for(child, seconds):
    """Returns None if the child has written its reports, or else the reason why it has not."""
    deadline = fairtime.now() + seconds
    with open(os.pidfd_open(child), "rb", buffering=0) as exit_event:
        while (code := reap_children().get(child)) is None:
            if fairtime.now() > deadline:
                sessions.kill(child)
                os.waitpid(child, 0)
                return f"The test ignored its deadline and was killed after {seconds:.0f} s."
            select.select([exit_event], [], [], REAPING_SECONDS)
    return f"The test's own process exited with status {code}." if code else None


def reports_of_lost_test(item, problem, seconds):
    # The child has inherited the files that capture its output.
    output = item.config.pluginmanager.getplugin("capturemanager").read_global_capture()
    sections = [("Captured stdout call", output.out), ("Captured stderr call", output.err)]
    return [
        pytest.TestReport(
            item.nodeid, item.location, {}, "failed", problem, "call", sections, seconds, is_timeout=False
        ),
        pytest.TestReport(item.nodeid, item.location, {}, "passed", None, "teardown", sections),
    ]


def child_main(item, seconds, lifeline, result):
    """Runs the test, writes its reports to `result` and exits."""
    status = 1
    try:
        os.setsid()
        # Otherwise a garbage collection would visit all objects of pytest, and copy their pages from the parent.
        gc.freeze()
        threading.Thread(target=exit_with_parent, args=(lifeline,), daemon=True).start()
        random.seed(weirtest.SEED)
        set_deadline(seconds)
        reports = runtestprotocol(item, log=False)
        signal.setitimer(signal.ITIMER_REAL, 0)
        add_checks(item, *reports[-2:])
        pickle.dump(
            [item.config.hook.pytest_report_to_serializable(config=item.config, report=report) for report in reports],
            result,
        )
        result.flush()
        sys.stdout.flush()
        status = 0
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(status)


def exit_with_parent(lifeline):
    """Neither Ctrl-C nor the test runner reaches this session, so it watches for the end of pytest."""
    os.read(lifeline, 1)
    sessions.kill(os.getpid())


def set_deadline(seconds):
    deadline = fairtime.now() + seconds

    def check_deadline(*_):
        if fairtime.now() > deadline:
            signal.setitimer(signal.ITIMER_REAL, 0)
            raise weirtest.Late(f"the test took longer than {seconds:g} s")

    signal.signal(signal.SIGALRM, check_deadline)
    signal.setitimer(signal.ITIMER_REAL, DEADLINE_CHECK_SECONDS, DEADLINE_CHECK_SECONDS)


def add_checks(item, main, teardown):
    """Merges what the test has recorded with `check`, `skip` and `figure`, and the state of its programs, into its
    reports."""
    record = weirtest.record
    if teardown.failed:
        # One result per test; pytest would count a failed teardown as a second one.
        only_timeouts = teardown.is_timeout and (main.is_timeout or not main.failed)
        add_failure(main, teardown.longreprtext)
        main.is_timeout, teardown.outcome, teardown.longrepr = only_timeouts, "passed", None
    if record.failures:
        add_failure(main, f"{len(record.failures)} of {record.checks} checks failed:\n" + "\n".join(record.failures))
    for program in record.programs:
        # A program that has died also makes the test wait in vain, which must not pass for a timeout.
        if program.has_crashed or (main.failed and program.has_failed_unnoticed):
            command = " ".join(program.process.args[1:])
            add_failure(
                main, f"weir {command} died (status {program.process.returncode}):\n" + "\n".join(program.errors[-100:])
            )
    if main.passed and record.skipped and not record.checks:
        main.outcome, main.longrepr = (
            "skipped",
            (str(item.path), item.location[1] + 1, "Skipped: " + "; ".join(record.skipped)),
        )
    teardown.user_properties += [("skipped check", text) for text in record.skipped]
    teardown.user_properties += [("figure", text) for text in record.figures]


def add_failure(report, text):
    report.longrepr = f"{report.longreprtext}\n\n{text}" if report.failed else text
    report.outcome, report.is_timeout = "failed", False
