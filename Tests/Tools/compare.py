#!/usr/bin/env python3
"""Replays each capture into two programs, sends both the same requests, and compares the responses byte for byte.

A difference begins with DIFFERS, and makes the status 1. The status is 2 if a server failed.
The requests are in Tests/process/weirtest/equivalence/requests.txt.
"""

import argparse
import http.client
import json
import os
import pathlib
import re
import sys
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process"))
from weirtest import Exited, Late, Refused
from weirtest.equivalence import compare
from weirtest.equivalence.pair import Pair
from weirtest.equivalence.routes import Coverage
from weirtest.equivalence.servers import replayed_pair
from weirtest.inputs import DECOMPRESSORS, unpacked

CAPTURE_NAME = re.compile(r".*\.pcap(ng)?(\.xz|\.gz)?")


def captures(inputs: list[pathlib.Path]) -> Iterator[pathlib.Path]:
    for path in inputs:
        if path.is_dir():
            yield from sorted(file for file in path.rglob("*") if CAPTURE_NAME.fullmatch(file.name))
        else:
            yield path


def report(name: str, pair: Pair, is_verbose: bool) -> None:
    """Unless `is_verbose`, a route has only its first difference, because one cause usually affects many requests."""
    for route, differences in pair.differences.items():
        shown = differences if is_verbose else differences[:1]
        for difference in shown:
            print(f"DIFFERS {name} {difference.request}")
            for line in difference.lines:
                print(f"    {line}")
        if len(differences) > len(shown):
            print(f"    and {len(differences) - len(shown)} more of {route}")
    if is_verbose:
        for refusal in pair.refusals:
            print(f"refused {name} {refusal}")
    count = sum(map(len, pair.differences.values()))
    print(f"done {name}: requests={pair.request_count} refused={len(pair.refusals)} differences={count}", flush=True)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", help="program before the change")
    parser.add_argument("new", help="program after the change")
    parser.add_argument("inputs", nargs="+", type=pathlib.Path, help="a capture, or a folder to search for captures")
    parser.add_argument("--define", type=pathlib.Path, metavar="FILE", help="more definitions in JSON, as a topology")
    parser.add_argument("--verbose", action="store_true", help="list every difference, and what OLD has refused")
    arguments = parser.parse_args()
    for program in arguments.old, arguments.new:
        if not os.access(program, os.X_OK):
            parser.error(f"{program} is not a program")
    for path in arguments.inputs:
        if not any(capture.exists() for capture in captures([path])):
            parser.error(f"no capture at {path}")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    definitions = json.loads(arguments.define.read_text()) if arguments.define else {}
    coverage = Coverage()
    has_differences = False
    has_failed = False
    for path in captures(arguments.inputs):
        name = "/".join(path.parts[-2:]).partition(".pcap")[0]
        try:
            capture = unpacked(path) if path.suffix in DECOMPRESSORS else path
            with replayed_pair(arguments.old, arguments.new, capture, definitions) as pair:
                try:
                    compare(pair, coverage)
                finally:
                    report(name, pair, arguments.verbose)
            has_differences |= bool(pair.differences)
        except (Exited, Late, Refused, OSError, http.client.HTTPException) as error:
            print(f"FAILED {name}: {error}", *getattr(error, "__notes__", []), flush=True)
            has_failed = True
    for omission in coverage.omissions():
        print(f"not exercised: {omission}")
    print(f"routes={len(coverage.documented)} exercised={len(coverage.exercised)}")
    return 2 if has_failed else int(has_differences)


if __name__ == "__main__":
    sys.exit(main())
