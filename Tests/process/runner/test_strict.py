"""Strict mode of the test runner: every kind of skip fails unless a list allows it."""

import os
import subprocess
import sys

import pytest
from weirtest import ROOT

from runner.support import run_examples, runner

pytestmark = pytest.mark.timeout(300)

TESTS = """
import pytest
from weirtest import check, skip

def test_check():
    check("a check", True)
    skip("first", "no tool")
    skip("second", "no data")

def test_all_checks():
    skip("first", "no tool")
    skip("second", "no data")

def test_call():
    skip("first", "no tool")
    pytest.skip("no permission")

@pytest.mark.skipif(True, reason="no permission")
def test_mark(): pass

@pytest.mark.xfail(reason="known fault")
def test_expected_failure(): assert False
"""
# As Swift Testing 6.3 prints them.
SWIFT_LOG = """➜ Suite Figures skipped: "debug build"
➜ Test speed() skipped: "debug build"
➜ Test disabled() skipped.
➜ Test cancelled() was cancelled after 0.001 seconds: "no tool"
✔ Test other() passed after 0.001 seconds.
✔ Test run with 4 tests in 1 suite passed after 0.001 seconds.
"""


def strict(directory, *entries):
    """The statement that makes a run strict, with a list of these entries."""
    path = directory / "allowed.toml"
    path.write_text("".join(f"[[skip]]\nreason = 'a reason'\n{entry}\n" for entry in entries))
    return f"tests.allowed_skips = run.read_allowed_skips([pathlib.Path({str(path)!r})])"


def unlisted(output):
    return sorted(line.partition("unlisted skip: ")[2] for line in output.splitlines() if line.startswith("FAIL"))


def test_process_tests(directory):
    allowed = strict(directory, "messages = ['first: *']", "messages = ['no permission']\ntests = ['*::test_mark']")
    status, output = run_examples(directory, "", TESTS, setup=allowed)
    assert (status, output.splitlines()[-1]) == (1, "1 passed, 4 failed, 4 skipped")
    assert unlisted(output) == [
        "test_examples.py::test_all_checks (second: no data)",
        "test_examples.py::test_call (no permission)",
        "test_examples.py::test_check (second: no data)",
        "test_examples.py::test_expected_failure (known fault)",
    ]


def test_swift_tests_and_steps(directory):
    (directory / "log").write_text(SWIFT_LOG)
    work = (
        f"run.SWIFT_TESTS = ['cat', '{directory}/log']; tests.swift_tests('swift test'); "
        "tests.step('linter', 'no-such-linter', limit=10); tests.step('script', 'sh', '-c', 'echo no data; exit 77', limit=10)"
    )
    status, output = runner(directory, f"{strict(directory)}; {work}")
    assert (status, unlisted(output)) == (
        1,
        [
            "cancelled() (no tool)",
            "disabled()",
            "linter (no-such-linter is not installed)",
            "script (no data)",
            "speed() (debug build)",
        ],
    )
    for setup in ("pass", strict(directory, "messages = ['', 'debug build', 'no *', '* is not installed']")):
        status, output = runner(directory, f"{setup}; {work}")
        assert (status, output.splitlines()[-1]) == (0, "1 passed, 0 failed, 5 skipped")


def test_shared_data_may_be_skipped_only_when_it_is_absent(directory, monkeypatch):
    monkeypatch.setenv("WEIR_SHARED", str(directory))
    statement = "tests.allowed_skips = run.read_allowed_skips([run.ALLOWED_SKIPS]); tests.check_skips([run.Skip('a', 'shared captures not found: skipped')])"
    assert runner(directory, statement)[0] == 0
    (directory / "data/captures").mkdir(parents=True)
    assert runner(directory, statement)[0] == 1


def test_list_of_the_workflow(directory):
    """It is valid, and only the workflow may skip what needs privileges."""
    for lists, status in [("", 1), (f"pathlib.Path('{ROOT}/.github/allowed-skips.toml')", 0)]:
        skip = "run.Skip('a', 'no permission to create a network namespace')"
        assert (
            runner(
                directory,
                f"tests.allowed_skips = run.read_allowed_skips([run.ALLOWED_SKIPS, {lists}]); tests.check_skips([{skip}])",
            )[0]
            == status
        )


@pytest.mark.parametrize(
    ("entry", "message"),
    [
        ("messages = ['a']", "reason"),
        ("reason = ''\nmessages = ['a']", "empty reason"),
        ("reason = 'a'\nmessages = '*'", "must be lists"),
        ("reason = 'a'\nmessages = ['a']\nwhen = 'never'", "unknown condition"),
        ("reason = 'a'\nmessages = ['a']\ntest = ['b']", "'test'"),
    ],
    ids=["no reason", "empty reason", "text for a list", "unknown condition", "unknown key"],
)
def test_malformed_list_prevents_the_run(directory, entry, message):
    (directory / "allowed.toml").write_text(f"[[skip]]\n{entry}\n")
    done = subprocess.run(
        [
            sys.executable,
            ROOT / "Tests/Tools/run.py",
            "--allow-skips",
            directory / "allowed.toml",
            "-k",
            "no_such_test",
            "--program",
            "/bin/sh",
        ],
        env=os.environ | {"PYTHONPATH": f"{ROOT}/Tests/process", "SWIFT_SCRATCH": str(directory)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.returncode, done.stdout) == (1, "") and message in done.stderr
