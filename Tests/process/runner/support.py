"""Runs the test runner on example tests."""

import os
import pathlib
import shutil
import subprocess
import sys

from weirtest import ROOT

EXAMPLES = pathlib.Path(__file__).with_name("examples.py")
PROLOGUE = "import pathlib, sys, run; folder = pathlib.Path(sys.argv[1]); tests = run.Run(folder / 'reports', folder)"


def runner(directory, statement):
    """Runs a statement on a test run, and returns the run's exit status and output."""
    environment = {name: value for name, value in os.environ.items() if name != "SEED"}
    environment |= {"PYTHONPATH": f"{ROOT}/Tests/Tools:{ROOT}/Tests/process", "TEST_GRACE_SECONDS": "5"}
    program = f"{PROLOGUE}; {statement}; tests.retry_timeouts(); sys.exit(tests.results.close())"
    done = subprocess.run(
        [sys.executable, "-c", program, directory], env=environment, stdout=subprocess.PIPE, text=True, check=False
    )
    print(done.stdout)
    return done.returncode, done.stdout


def write_examples(directory, text):
    for name in ("conftest.py", "pytest.ini"):
        shutil.copy(ROOT / "Tests/process" / name, directory)
    (directory / "test_examples.py").write_text(text)


def run_examples(directory, keyword, text=None, setup="pass"):
    write_examples(directory, text or EXAMPLES.read_text())
    return runner(directory, f"{setup}; tests.process({keyword!r}, pathlib.Path('/bin/sh'))")
