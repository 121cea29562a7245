#!/usr/bin/env python3
"""Gives two programs the same traffic, sends both the same requests, and compares the responses byte for byte.

The traffic is that of each capture, or of each scenario. Without either, all scenarios are run.
A difference begins with DIFFERS, and makes the status 1. The status is 2 if a server failed.
The requests are in Tests/process/weirtest/equivalence, in requests.txt and scenarios.txt.
"""

import argparse
import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process"))
from weirtest import Exited, Late, Refused, temporary_directory
from weirtest.equivalence import compare
from weirtest.equivalence.pair import Pair
from weirtest.equivalence.report import report
from weirtest.equivalence.routes import Coverage
from weirtest.equivalence.scenarios import SCENARIOS
from weirtest.equivalence.servers import replayed_pair
from weirtest.inputs import DECOMPRESSORS, unpacked

CAPTURE_NAME = re.compile(r".*\.pcap(ng)?(\.xz|\.gz)?")


def captures(inputs: list[pathlib.Path]) -> Iterator[pathlib.Path]:
    for path in inputs:
        if path.is_dir():
            yield from sorted(file for file in path.rglob("*") if CAPTURE_NAME.fullmatch(file.name))
        else:
            yield path


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", help="program before the change")
    parser.add_argument("new", help="program after the change")
    parser.add_argument("inputs", nargs="*", type=pathlib.Path, help="a capture, or a folder to search for captures")
    parser.add_argument("--scenario", nargs="+", default=[], choices=SCENARIOS, help="the scenarios to run")
    parser.add_argument("--define", type=pathlib.Path, metavar="FILE", help="more definitions in JSON, as a topology")
    parser.add_argument("--verbose", action="store_true", help="list every difference, and what OLD has refused")
    arguments = parser.parse_args()
    for program in arguments.old, arguments.new:
        if not os.access(program, os.X_OK):
            parser.error(f"{program} is not a program")
    for path in arguments.inputs:
        if not any(capture.exists() for capture in captures([path])):
            parser.error(f"no capture at {path}")
    if arguments.define and not arguments.inputs:
        parser.error("--define applies only to captures")
    if not arguments.inputs and not arguments.scenario:
        arguments.scenario = list(SCENARIOS)
    return arguments


class Outcome:
    """Reports each comparison, and has the exit status for all of them."""

    def __init__(self, is_verbose: bool) -> None:
        self.is_verbose = is_verbose
        self.status = 0

    @contextlib.contextmanager
    def comparing(self, name: str, pair: Pair) -> Iterator[None]:
        """The differences are reported even if a server fails later."""
        try:
            yield
        finally:
            if report(name, pair, self.is_verbose):
                self.status = max(self.status, 1)

    @contextlib.contextmanager
    def surviving_failure(self, name: str) -> Iterator[None]:
        try:
            yield
        except (Exited, Late, Refused, OSError, http.client.HTTPException, subprocess.CalledProcessError) as error:
            print(f"FAILED {name}: {error}", *getattr(error, "__notes__", []), flush=True)
            self.status = 2


def compare_captures(arguments: argparse.Namespace, outcome: Outcome) -> None:
    definitions = json.loads(arguments.define.read_text()) if arguments.define else {}
    coverage = Coverage()
    for path in captures(arguments.inputs):
        name = "/".join(path.parts[-2:]).partition(".pcap")[0]
        with outcome.surviving_failure(name):
            capture = unpacked(path) if path.suffix in DECOMPRESSORS else path
            with (
                replayed_pair(arguments.old, arguments.new, capture, definitions) as pair,
                outcome.comparing(name, pair),
            ):
                compare(pair, coverage)
    for omission in coverage.omissions():
        print(f"not exercised: {omission}")
    print(f"routes={len(coverage.documented)} exercised={len(coverage.exercised)}")


def main() -> int:
    arguments = parse_arguments()
    outcome = Outcome(arguments.verbose)
    for name in arguments.scenario:
        with outcome.surviving_failure(name), temporary_directory() as directory:
            SCENARIOS[name](arguments.old, arguments.new, pathlib.Path(directory), outcome.comparing)
    if arguments.inputs:
        compare_captures(arguments, outcome)
    return outcome.status


if __name__ == "__main__":
    sys.exit(main())
