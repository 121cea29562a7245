"""The test runner itself: it counts every result, fails when a test fails, and retries timeouts but nothing else."""

import re
import subprocess

import pytest

from runner.support import EXAMPLES, run_examples, runner

pytestmark = pytest.mark.timeout(300)


def attempts(directory):
    return {path.stem: path.read_text().splitlines() for path in directory.glob("*.attempts")}


def test_timeout_is_retried_with_the_same_seed(directory):
    status, output = run_examples(directory, "test_passes or test_skipped or test_timeout_once")
    assert (status, output.splitlines()[-2:]) == (0, ["Retries after a timeout: 1", "2 passed, 0 failed, 1 skipped"])
    first, second = attempts(directory)["test_timeout_once"]
    assert first == second
    for text in (
        "output of the first attempt",
        "the expected value",
        "speed=7",
        "an optional check: no such tool",
        "everything: no such tool",
    ):
        assert text in output


def test_second_timeout_fails(directory):
    status, output = run_examples(directory, "test_timeout_always or test_timeout_of_whole_test")
    assert (status, output.splitlines()[-2:]) == (1, ["Retries after a timeout: 2", "0 passed, 2 failed, 0 skipped"])
    assert [len(lines) for lines in attempts(directory).values()] == [2, 2]


def test_errors_are_never_retried(directory):
    names = re.findall(r"def (test_error_\w+)", EXAMPLES.read_text())
    status, output = run_examples(directory, "test_error_")
    assert (status, output.splitlines()[-2:]) == (
        1,
        ["Retries after a timeout: 0", f"0 passed, {len(names)} failed, 0 skipped"],
    )
    assert {name: len(lines) for name, lines in attempts(directory).items()} == dict.fromkeys(names, 1)
    assert "output before the kill" in output
    assert "207 instead of 205" in output
    leftover = re.search(r"leftover=(\d+)", output)[1]
    state = subprocess.run(["ps", "-o", "stat=", "-p", leftover], capture_output=True, text=True, check=False).stdout
    assert state[:1] in ("", "Z")


def test_many_timeouts_are_not_retried(directory):
    text = "import pytest\n@pytest.mark.parametrize('n', range(6))\ndef test_timeout(n): raise TimeoutError"
    status, output = run_examples(directory, "", text)
    assert (status, output.splitlines()[-2:]) == (1, ["Retries after a timeout: 0", "0 passed, 6 failed, 0 skipped"])


@pytest.mark.parametrize("text", ["import no_such_module", "def helper(): pass"], ids=["import error", "no tests"])
def test_run_without_tests_fails(directory, text):
    status, output = run_examples(directory, "", text)
    assert status == 1 and output.splitlines()[-1].startswith("0 passed")


# Issues as Swift Testing 6.3 prints them.
SWIFT_TIMEOUTS = ["Time limit was exceeded: 60.000 seconds"]
SWIFT_ERRORS = [
    "Expectation failed: try await comesTrue(within: 2) { false }\n↳ nobody waits",
    'Caught error: Late(what: "not within 60.0 s: a leader")',
    "Issue recorded\n↳ did not come about in time",
    "Expectation failed: (n → 1) == 2",
    'Caught error: Late(what: "etcd ended with 1")',
]


@pytest.mark.parametrize(
    ("issues", "ending", "retries"),
    [
        (SWIFT_TIMEOUTS, "exit 1", 1),
        (SWIFT_TIMEOUTS, "kill -KILL $$", 0),
        *(([*SWIFT_TIMEOUTS, error], "exit 1", 0) for error in SWIFT_ERRORS),
    ],
    ids=["timeouts", "killed", "false condition", "no value", "no effect", "wrong result", "other error"],
)
def test_swift_tests(directory, issues, ending, retries):
    """The stand-in for the Swift tests fails only the first time, so a retry turns the run green."""
    lines = [f"✘ Test a() recorded an issue at A.swift:4:31: {issue}" for issue in issues]
    lines += [
        f"✘ Test {name} failed after 0.001 seconds with {len(issues)} issues."
        for name in ("a()", "run with 2 tests in 0 suites")
    ]
    log = directory / "log"
    log.write_text("\n".join(lines) + "\n")
    script = f"if cat {log}; then rm {log}; {ending}; fi; echo '✔ Test run with 2 tests in 0 suites passed after 0.001 seconds.'"
    status, output = runner(
        directory, f"run.SWIFT_TESTS = ['sh', '-c', {script!r}]; tests.swift_tests('swift test', may_retry=True)"
    )
    totals = "2 passed, 0 failed, 0 skipped" if retries else "1 passed, 1 failed, 0 skipped"
    assert (status, output.splitlines()[-2:]) == (1 - retries, [f"Retries after a timeout: {retries}", totals])
    assert "Time limit was exceeded" in output
