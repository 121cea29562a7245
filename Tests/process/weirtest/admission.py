"""Starts further process tests in parallel only while there is spare CPU time.

Some tests compute and others mostly wait, so any fixed number at a time either leaves CPUs idle or starves the clusters
under test. A starved test also costs more, because its traffic and its pages continue for longer.
"""

import contextlib
import os
import pathlib
import tempfile
import time
from collections.abc import Iterator

from weirtest import sessions

# The number of tests that run regardless of the load, so that a run also proceeds on a busy machine.
TESTS_AT_ONCE_MIN = 2
# If all tests stop waiting at the same moment, each still gets a quarter of a CPU on a machine with two.
TESTS_AT_ONCE_MAX = 8
# About what a cluster with live traffic needs.
SPARE_CPUS_MIN = 0.5
# Long enough for a test that has just started to show its load.
MEASUREMENT_SECONDS = 0.2


@contextlib.contextmanager
def admitted(folder: pathlib.Path, is_load_sensitive: bool = False) -> Iterator[None]:
    """Waits until a test may start. The workers of a run share `folder`, which has a file for each running test."""
    suffix = ".sensitive.running" if is_load_sensitive else ".running"
    with contextlib.ExitStack() as stack:
        # One worker measures at a time, or all of them would claim the same spare time.
        with sessions.locked(folder / "queue.lock"):
            _wait_for_capacity(folder, is_load_sensitive)
            stack.enter_context(tempfile.NamedTemporaryFile(dir=folder, suffix=suffix))
        yield


def _wait_for_capacity(folder: pathlib.Path, is_load_sensitive: bool) -> None:
    while len(list(folder.glob("*.running"))) >= TESTS_AT_ONCE_MIN:
        has_spare_cpu = measure_spare_cpus() >= SPARE_CPUS_MIN
        # A load-sensitive test needs the spare time for its bursts, such as when shards move.
        is_reserved = is_load_sensitive or any(folder.glob("*.sensitive.running"))
        if has_spare_cpu and not is_reserved:
            return


def measure_spare_cpus() -> float:
    """The average number of CPUs that a new test could have had during the next `MEASUREMENT_SECONDS`."""
    began = time.monotonic()
    before = _spare_seconds()
    time.sleep(MEASUREMENT_SECONDS)
    return (_spare_seconds() - before) / (time.monotonic() - began)


def _spare_seconds() -> float:
    """The time since boot in which the usable CPUs were idle or ran low-priority work, such as the benches."""
    usable = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    tests_have_priority = os.getpriority(os.PRIO_PROCESS, 0) <= 0
    ticks = 0
    for line in pathlib.Path("/proc/stat").read_text().splitlines():
        name, *columns = line.split()
        if name not in usable:
            continue
        _user, nice, _system, idle, iowait = map(int, columns[:5])
        ticks += idle + iowait
        if tests_have_priority:
            ticks += nice
    return ticks / os.sysconf("SC_CLK_TCK")
