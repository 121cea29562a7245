"""Fixtures and pytest settings of the process tests. weirtest/isolation.py runs each test in its own process."""

import contextlib
import os
import pathlib
import tempfile

import pytest
import weirtest
from weirtest.admission import admitted
from weirtest.browser import CHROMIUM, MISSING, browsing
from weirtest.core import core_tests
from weirtest.small_disk import disk  # noqa: F401

pytest_plugins = ["weirtest.isolation"]


@pytest.fixture
def server():
    """A server without data that receives sFlow on a free port."""
    with weirtest.serving("--sflow-port", "0") as running:
        yield running


@pytest.fixture
def demo_server():
    """A server with the simulated fabric."""
    with weirtest.serving(*weirtest.FABRIC_DEMO) as running:
        yield running


@pytest.fixture
def browser():
    if not CHROMIUM:
        pytest.skip(MISSING)
    with browsing() as running:
        yield running


@pytest.fixture
def directory():
    """A temporary directory. Unlike `tmp_path`, it is removed after the test: captures are large."""
    with weirtest.temporary_directory() as name:
        yield pathlib.Path(name)


@pytest.fixture
def memory_directory():
    """The same in memory, for a history with thousands of small segments, each of which is synchronized."""
    with tempfile.TemporaryDirectory(dir="/dev/shm") as name:
        yield pathlib.Path(name)


def pytest_addoption(parser):
    parser.addoption("--exhaustive", action="store_true", help="also run the tests with the marker `exhaustive`")
    parser.addoption("--without", action="append", default=[], help="omit PATH or PATH::FUNCTION; the path is absolute")
    parser.addoption("--admission-folder", help="start tests by CPU load; the workers coordinate in this empty folder")


def pytest_configure():
    # The workers of xdist inherit the seed.
    os.environ["SEED"] = str(weirtest.SEED)
    # Otherwise Weir would find the country and ASN databases of this machine.
    os.environ["GEOIPUPDATE_DB_DIR"] = "/nonexistent"
    # Programs that Tests/run.sh has unpacked are also found when pytest is called directly.
    unpacked = [
        path
        for pattern in ("*/usr/bin", "*/usr/sbin", "*/usr/lib/frr")
        for path in sorted(weirtest.CACHE.glob(pattern))
    ]
    os.environ["PATH"] = os.pathsep.join(dict.fromkeys([*os.get_exec_path(), *map(str, unpacked)]))


@pytest.fixture(autouse=True)
def invariants(request):
    """The core tests enable the program's `assertInvariant`. Others may measure its speed, so they run it as users do."""
    if is_listed(request.node, core_tests()):
        os.environ["CHECK_INVARIANTS"] = "1"


def pytest_report_header():
    return f"WEIR={os.environ.get('WEIR', '')} SEED={weirtest.SEED}"


def pytest_collection_modifyitems(config, items):
    config.hook.pytest_deselected(items=[item for item in items if is_omitted(config, item)])
    items[:] = [item for item in items if not is_omitted(config, item)]
    # In a parallel run, tests with long deadlines start first, so that none of them runs alone at the end.
    if hasattr(config, "workerinput"):
        items.sort(key=lambda item: -marker.args[0] if (marker := item.get_closest_marker("timeout")) else 0)
        # Later in the run, each of these would leave CPUs idle while it waits for other tests to end.
        items.sort(key=is_load_sensitive, reverse=True)


def is_omitted(config, item):
    if item.get_closest_marker("exhaustive"):
        return not config.getoption("exhaustive")
    return is_listed(item, config.getoption("without"))


def is_listed(item, tests):
    """Unlike --deselect, this does not match other tests whose names begin alike."""
    return str(item.path) in tests or f"{item.path}::{item.originalname}" in tests


def is_load_sensitive(item):
    return item.get_closest_marker("load_sensitive") is not None


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item):
    folder = item.config.getoption("admission_folder")
    with admitted(pathlib.Path(folder), is_load_sensitive(item)) if folder else contextlib.nullcontext():
        yield


def pytest_terminal_summary(terminalreporter):
    reports = [report for report in terminalreporter.stats.get("", []) if report.when == "teardown"]
    for kind in ("figure", "skipped check"):
        lines = [
            f"{report.nodeid}: {value}" for report in reports for name, value in report.user_properties if name == kind
        ]
        if lines:
            terminalreporter.section(f"{kind}s")
            terminalreporter.line("\n".join(lines))
