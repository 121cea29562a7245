#!/usr/bin/env python3
"""Checks that Weir agrees with itself and with the port counters, on any capture.

A violation is a line that begins with DIFFERS, and makes the status 1. The status is 2 if a server or a request failed.
"""

import argparse
import collections
import contextlib
import http.client
import os
import pathlib
import re
import sys
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process"))
from weirtest import Exited, Late, Refused, temporary_directory
from weirtest.browser import CHROMIUM, MISSING, Browser, browsing
from weirtest.inputs import DECOMPRESSORS
from weirtest.laws import check_laws
from weirtest.laws.servers import cluster_trial, demo_trial, generated, server_trial
from weirtest.laws.trial import Trial


def expanded(inputs: list[str]) -> Iterator[str]:
    for text in inputs:
        if seeds := re.fullmatch(r"(\d+)-(\d+)", text):
            yield from map(str, range(int(seeds[1]), int(seeds[2]) + 1))
        else:
            yield text


def capture_of(source: str, directory: pathlib.Path) -> pathlib.Path:
    if source.isdigit():
        return generated(int(source), directory)
    path = pathlib.Path(source)
    if path.suffix not in DECOMPRESSORS:
        return path
    capture = directory / path.stem
    capture.write_bytes(DECOMPRESSORS[path.suffix](path.read_bytes()))
    return capture


def trials(source: str, mode: str | None, has_cluster: bool, browser: Browser | None) -> Iterator[tuple[str, Trial]]:
    """The finished trials of one input, with their names."""
    if source == "demo":
        with demo_trial() as trial:
            trial.mode = mode
            check_laws(trial, browser)
        yield source, trial
        return
    name = re.sub(r"\.pcap.*", "", "/".join(pathlib.Path(source).parts[-2:]))
    with temporary_directory() as directory:
        capture = capture_of(source, pathlib.Path(directory))
        with server_trial(capture) as single:
            single.mode = mode
            check_laws(single, browser)
            yield name, single
            if has_cluster:
                with cluster_trial(capture, single) as trial:
                    trial.mode = mode
                    check_laws(trial, single=single)
                yield f"{name} (cluster)", trial


def report(name: str, trial: Trial) -> None:
    for law, text in trial.violations:
        print(f"DIFFERS {name} {law}: {text}")
    violated = collections.Counter(law for law, _ in trial.violations)
    counts = " ".join(f"{law} {violated[law]}/{count}" for law, count in trial.checked.items())
    print(f"done {name}: {counts or 'too little data'}", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("weir", help="program under test")
    parser.add_argument("inputs", nargs="+", help="a capture, `demo`, a seed of Tools/Networks, or seeds such as 0-99")
    parser.add_argument("--agg-mode", choices=["dedup"], help="name this mode in flow queries (default: none)")
    parser.add_argument("--cluster", action="store_true", help="also replay each capture into a cluster")
    parser.add_argument("--pages", action="store_true", help="also read the console in Chromium")
    arguments = parser.parse_args()
    if arguments.pages and not CHROMIUM:
        parser.error(MISSING)
    if not os.access(arguments.weir, os.X_OK):
        parser.error(f"{arguments.weir} is not a program")
    os.environ["WEIR"] = arguments.weir
    checked, violated = collections.Counter[str](), collections.Counter[str]()
    has_failed = False
    with browsing() if arguments.pages else contextlib.nullcontext() as browser:
        for source in expanded(arguments.inputs):
            try:
                for name, trial in trials(source, arguments.agg_mode, arguments.cluster, browser):
                    report(name, trial)
                    checked.update(trial.checked)
                    violated.update(law for law, _ in trial.violations)
            except (Exited, Late, Refused, OSError, http.client.HTTPException) as error:
                print(f"FAILED {source}: {error}", flush=True)
                has_failed = True
    for law, count in checked.items():
        print(f"{law} checked={count} violated={violated[law]}")
    return 2 if has_failed else int(bool(violated))


if __name__ == "__main__":
    sys.exit(main())
