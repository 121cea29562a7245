"""Which process tests a run selects, and when they start."""

import contextlib
from unittest.mock import Mock

import pytest
from weirtest import admission

from runner.support import runner, write_examples

TESTS = """
import pathlib, pytest

def test_regular(pytestconfig):
    assert list(pathlib.Path(pytestconfig.getoption("admission_folder")).glob("*.running"))

@pytest.mark.exhaustive
def test_marked():
    attempted = pathlib.Path(__file__).with_name("attempted")
    if not attempted.exists():
        attempted.touch()
        raise TimeoutError
"""


@pytest.mark.parametrize(("is_exhaustive", "expected"), [(False, "test_regular"), (True, "test_marked (retry)")])
def test_each_test_belongs_to_one_run(directory, is_exhaustive, expected):
    write_examples(directory, TESTS)
    setup = f"run.TESTS_AT_ONCE_MAX = 1; tests.is_exhaustive = {is_exhaustive}"
    status, output = runner(directory, f"{setup}; tests.process_by_load(pathlib.Path('/bin/sh'))")
    assert (status, output.splitlines()[-1]) == (0, "1 passed, 0 failed, 0 skipped")
    [passed] = [line for line in output.splitlines() if line.startswith("ok")]
    assert passed.endswith(expected)
    assert " CPU " in passed


def test_only_the_listed_tests_are_omitted(directory):
    write_examples(directory, "def test_restart(): assert False\ndef test_restart_twice(): pass\n")
    setup = f"run.TESTS_AT_ONCE_MAX = 1; tests.omitted_tests = ['{directory}/test_examples.py::test_restart']"
    status, output = runner(directory, f"{setup}; tests.process_by_load(pathlib.Path('/bin/sh'))")
    assert (status, output.splitlines()[-1]) == (0, "1 passed, 0 failed, 0 skipped")


@pytest.mark.parametrize(
    ("spare_cpus", "sensitive", "waits"),
    [(1.0, None, False), (0.1, None, True), (1.0, "running", True), (1.0, "new", True)],
)
def test_admission(directory, monkeypatch, spare_cpus, sensitive, waits):
    """The running tests end during the second measurement, after which any test may start."""

    def measure_and_end_tests():
        if measure.call_count == 2:
            running.close()
        return spare_cpus

    measure = Mock(side_effect=measure_and_end_tests)
    monkeypatch.setattr(admission, "measure_spare_cpus", measure)
    with contextlib.ExitStack() as running:
        for _ in range(admission.TESTS_AT_ONCE_MIN):
            running.enter_context(admission.admitted(directory, sensitive == "running"))
        assert not measure.called
        with admission.admitted(directory, sensitive == "new"):
            assert measure.call_count == (2 if waits else 1)


ORPHAN = """
import subprocess, sys, pytest

# The shell exits at once, and nothing waits for its child. The pipe ends when that has used its CPU time.
COMMAND = ["sh", "-c", '"$0" -c "$1" &', sys.executable, "import time\\nwhile time.process_time() < 0.6: pass"]

@pytest.mark.budget(0.5)
def test_orphan():
    subprocess.run(COMMAND, stdout=subprocess.PIPE, check=True)

@pytest.mark.budget(0.5)
def test_successor():
    pass
"""


def test_orphans_count_against_the_budget(directory):
    write_examples(directory, ORPHAN)
    status, output = runner(directory, "tests.process_tests(pathlib.Path('/bin/sh'), [str(folder)], workers=1)")
    assert (status, output.splitlines()[-1]) == (0, "2 passed, 0 failed, 0 skipped")
    over_budget = [line.split(" s  ")[1] for line in output.splitlines() if "(budget" in line]
    assert over_budget == ["test_examples.py::test_orphan (budget 0.5 s)"]
