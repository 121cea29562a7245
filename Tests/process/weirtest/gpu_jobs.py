"""Replays a simulated GPU fabric, and compares the detected jobs with the truth."""

import contextlib
import pathlib
import subprocess

import pytest

from weirtest import check, weir
from weirtest.switches import replayed

SMALL = ["--gpu-rails", 2, "--rate", 800_000, "--polling", 10]


def simulate(directory, *options):
    path = pathlib.Path(directory, "gpu.pcap")
    command = [weir(), "simulate", "--gpu", "--write", path, "--duration", 200, *SMALL, *options]
    lines = [line.split() for line in subprocess.check_output(list(map(str, command)), text=True).splitlines()]
    return path, *(
        [dict(word.split("=") for word in line[1:]) for line in lines if line[0] == kind] for kind in ("job", "fault")
    )


@contextlib.contextmanager
def fabric(directory, *options, settings=()):
    path, jobs, faults = simulate(directory, *options)
    with replayed(path, *settings) as server:
        yield server, jobs, faults


def jobs_of(server, truth, query=""):
    return [
        job for job in server.json("/jobs/json" + query)["jobs"] if set(job["hosts"]) == set(truth["hosts"].split(","))
    ]


def near(what, seen, expected, share):
    check(what, seen == (None if expected == "none" else pytest.approx(float(expected), rel=share)), (seen, expected))
