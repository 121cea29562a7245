"""Tests/Tools/compare.py finds no difference between two runs of one program, and notices those that are planted."""

import subprocess
import sys
import time

import pytest
from weirtest import ROOT, Answer, check, equal, weir
from weirtest.equivalence.differences import differing_lines
from weirtest.equivalence.headers import WeirHeaders
from weirtest.equivalence.templates import Request

# They need a BGP session, or what the capture lacks: a GPU job or an attack.
# An assigned name takes effect in the background, so two runs would differ.
# A backup has the time at which it was made.
UNEXERCISED_ROUTES = [
    "/backup",
    "/bgp/prefix/{router}/json",
    "/bgp/routepusher/{router}/{address}/{bits}/json",
    "/job/{id}/json",
    "/name/{name}/json",
    "/protection/attacks/{name}/json",
]


def compare(new, capture):
    command = [sys.executable, ROOT / "Tests/Tools/compare.py", weir(), new, ROOT / "Tests/Inputs" / capture]
    return subprocess.run(command, capture_output=True, text=True, check=False)


@pytest.mark.budget(15)
@pytest.mark.timeout(300)
def test_only_the_planted_difference(directory):
    changed = directory / "changed"
    changed.write_text(f'#!/bin/sh\nexec "{weir()}" "$@" --http-html-redirect ./elsewhere\n')
    changed.chmod(0o700)
    result = compare(changed, "sites/renumbered.pcap.xz")
    lines = result.stdout.splitlines()
    check("the status is 1", result.returncode == 1, result.stdout + result.stderr)
    differences = [line for line in lines if line.startswith("DIFFERS")]
    check("only that differs", differences == ["DIFFERS sites/renumbered GET /"], result.stdout)
    omissions = [line.removeprefix("not exercised: ") for line in lines if line.startswith("not exercised: ")]
    equal("routes and parameters that requests.txt lacks", omissions, UNEXERCISED_ROUTES)


def test_what_counts_as_a_difference():
    started = time.time() - 10
    now_ms = int(time.time() * 1000)

    def differs(path, old, new, status=200, headers=None):
        responses = Answer(200, {}, old.encode("latin-1")), Answer(status, headers or {}, new.encode("latin-1"))
        return bool(differing_lines(path, *responses, started))

    check("the last digit", differs("/a", "0.30000000000000004", "0.3"))
    check("the status", differs("/a", "", "", status=404))
    check("a warning", differs("/a", "", "", headers={"warning": "299 weir"}))
    check("binary data", differs("/a", "\xfe", "\xff"))
    check("a time of the capture", differs("/a", "1700000000000", "1700000000001"))
    check("not a time of the machine", not differs("/a", str(now_ms - 1), str(now_ms)))
    check("the uptime of an agent", differs("/agents/json", '\n "uptime": 1', '\n "uptime": 2'))
    check("not that of the process", not differs("/analyzer/json", '\n "uptime": 1', '\n "uptime": 2'))
    check("the limit of the history", differs("/history/json", '"bytesMax": 1', '"bytesMax": 2'))
    check("not its memory in use", not differs("/history/json", '"bytes": 1', '"bytes": 2'))
    check("nor its disk in use", not differs("/history/json", '"diskBytes": 1', '"diskBytes": 2'))
    summary = "ntp flood to 192.0.2.7: 304k packets/s, 1.18Gb/s (sampling error 12 %); mitigation: none"
    check("the target of an attack", differs("/incidents/json", summary, summary.replace("2.7", "2.8")))
    check("not its rate", not differs("/incidents/json", summary, summary.replace("304k", "303k")))
    check("the order of rows", differs("/history/flows/ALL/csv", "a\nb", "b\na"))
    check("not that of samples", not differs("/history/samples/ALL/csv", "a\nb", "b\na"))
    check("a repeated sample", differs("/history/samples/ALL/csv", "a\nb", "a\na\nb"))


def test_headers_of_only_one_program():
    headers = WeirHeaders()

    def differs(old, new):
        responses = headers.with_common(Request("/a"), Answer(200, old, b""), Answer(200, new, b""))
        return bool(differing_lines("/a", *responses, time.time()))

    check("a value that both send", differs({"weir-shards": "16/16"}, {"weir-shards": "7/16"}))
    check("a standard header", differs({}, {"warning": "299 weir"}))
    check("the others are listed separately", not differs({"weir-count": "1"}, {"weir-shards": "1/1", "weir-a": "b"}))
    equal(
        "only an unknown one counts as added",
        [(header.name, header.side, header.is_added) for header in headers.unmatched()],
        [("weir-a", "new", True), ("weir-count", "old", False), ("weir-shards", "new", False)],
    )
