"""Tests that end in every possible way. test_retries.py runs them through the test runner; pytest does not collect this
file."""

import os
import pathlib
import random
import signal
import subprocess
from unittest.mock import Mock

import pytest
from weirtest import Late, Program, Refused, check, equal, figure, skip, wait_equal, wait_until


@pytest.fixture(autouse=True)
def attempt(request):
    """Logs a random number for each attempt of a test, and returns the number of the attempt."""
    log = pathlib.Path(__file__).with_name(request.node.name + ".attempts")
    with log.open("a") as file:
        print(random.random(), file=file)
    return len(log.read_text().splitlines())


def time_out():
    wait_equal("the expected value", Mock(side_effect=ConnectionRefusedError), 1, 0)


def shell(command):
    """test_retries.py names a shell as the program under test."""
    program = Program("-c", command)
    program.process.wait()
    return program


def test_passes():
    figure("speed", 7)
    skip("an optional check", "no such tool")
    # Without a check that has run, the skip above would make the entire test count as skipped.
    check("a check", True)


def test_skipped():
    skip("everything", "no such tool")


def test_timeout_once(attempt):
    if attempt == 1:
        print("output of the first attempt")
        time_out()


def test_timeout_always():
    time_out()


@pytest.mark.timeout(0.01)
def test_timeout_of_whole_test():
    while True:
        signal.pause()


def test_error_wrong_result(attempt):
    equal("the attempt", attempt, 2)


def test_error_wrong_value_at_deadline():
    wait_equal("copies", lambda: 207, 205, 0)


def test_error_false_condition_at_deadline(attempt):
    wait_until("the second attempt", lambda: attempt == 2, 0)


def test_error_status_at_deadline():
    wait_until("a response", Mock(side_effect=Refused("GET /: 500")), 0)


@pytest.mark.timeout(0.01)
def test_error_wrong_value_at_deadline_of_whole_test():
    wait_equal("a value", lambda: 1, 2, 600)


def test_error_wrong_value_with_added_details():
    try:
        wait_equal("a value", lambda: 1, 2, 0)
    except Late as late:
        raise Late(f"{late}: the log") from None


def test_error_exception(attempt):
    assert attempt == 2


def test_error_wrong_result_then_timeout():
    equal("a value", 1, 2)
    time_out()


def test_error_exception_then_timeout():
    try:
        raise KeyError("member")
    finally:
        time_out()


def test_error_crash():
    shell("ulimit -c 0; kill -SEGV $$")


def test_error_crash_then_timeout():
    shell("ulimit -c 0; kill -ILL $$")
    time_out()


def test_error_exit_then_timeout():
    shell("exit 1")
    time_out()


def test_error_exit_before_ready():
    shell("exit 0").wait_line("ready ")


def test_error_leftover_process():
    print(f"leftover={subprocess.Popen(['sleep', '600']).pid}")


def test_error_killed():
    print("output before the kill", flush=True)
    os.kill(os.getpid(), signal.SIGKILL)


@pytest.mark.timeout(0.01)
def test_error_deadline_ignored():
    signal.signal(signal.SIGALRM, signal.SIG_IGN)
    signal.pause()
