"""Builds the pytest command for the process tests and reads the results from its JUnit report."""

import dataclasses
import pathlib
import shutil
import subprocess
from xml.etree import ElementTree


@dataclasses.dataclass
class ProcessTest:
    """The result of one test."""

    id: str
    seconds: float
    cpu_seconds: float | None
    budget_seconds: float | None
    has_failed: bool
    # A deadline expired, and there was no failed check, crash or leftover process (weirtest/isolation.py).
    is_timeout: bool
    skip_reason: str | None
    # Of each skipped check, and of the test itself.
    skip_messages: list[str]
    # Figures and skipped checks.
    notes: list[str]
    log: str


def pytest_command(report: pathlib.Path) -> list[str]:
    """Prefers Debian's interpreter: the first python3 on the path may be another build, which does not see Debian's
    packages."""
    candidates = [path for path in ("/usr/bin/python3", "python3") if shutil.which(path)]
    probe = ["-c", "import pytest, pytest_timeout, xdist"]
    python = next(
        (
            path
            for path in candidates
            if not subprocess.run([path, *probe], capture_output=True, check=False).returncode
        ),
        "python3",
    )
    return [python, "-m", "pytest", "-q", f"--junitxml={report}"]


def read_report(report: pathlib.Path) -> list[ProcessTest]:
    """Returns no tests if pytest has not written a complete report."""
    try:
        return [_read_case(case) for case in ElementTree.parse(report).iter("testcase")]
    except (OSError, ElementTree.ParseError):
        return []


def _read_case(case: ElementTree.Element) -> ProcessTest:
    properties = [(entry.attrib["name"], entry.attrib["value"]) for entry in case.iter("property")]
    failures, skipped = [*case.iter("failure"), *case.iter("error")], case.find("skipped")
    output = [*case.iter("system-out"), *case.iter("system-err"), *failures]
    skip_reason = None if skipped is None else skipped.get("message", "")
    skip_messages = [value for name, value in properties if name == "skipped check"]
    # A test whose checks were all skipped has their messages as its reason.
    if skip_reason is not None and not (skip_messages and skip_reason == "; ".join(skip_messages)):
        skip_messages.append(skip_reason)
    cpu_seconds = dict(properties).get("cpu seconds")
    budget_seconds = dict(properties).get("cpu budget")
    return ProcessTest(
        # A file that cannot be imported is reported as a test without properties.
        id=dict(properties).get("id", case.attrib["name"]),
        seconds=float(case.get("time", "0")),
        cpu_seconds=None if cpu_seconds is None else float(cpu_seconds),
        budget_seconds=None if budget_seconds is None else float(budget_seconds),
        has_failed=bool(failures),
        is_timeout=("failure", "timeout") in properties,
        skip_reason=skip_reason,
        skip_messages=skip_messages,
        notes=[f"{name}: {value}" for name, value in properties if name in ("figure", "skipped check")],
        log="\n".join(
            line for part in output for line in (part.text or "").splitlines() if line and " Captured " not in line
        ),
    )
