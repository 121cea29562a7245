"""Compares the status, headers and body of two responses, except for what describes the process."""

import difflib
import itertools
import os
import re
import time

from .. import Answer
from ..compatibility.comparison import PROCESS_MEMBERS, PROCESS_METRICS

SHOWN_LINES_MAX = 8
SHOWN_COLUMNS_MAX = 200
# The time of difflib is quadratic, so it gets only this many lines from the first difference on.
DIFFED_LINES_MAX = 200
# The length follows from the body.
IGNORED_HEADERS = {"date", "content-length"}
_METRICS = "|".join([*PROCESS_METRICS, "uptime_ms", "cpu_time_ms", "build_info"])
_ANALYZER_SERIES = rf"(?m)^sflow_(analyzer|rt)_({_METRICS})\b.*"
# By path, the text that describes the process or depends on its timing.
PROCESS_TEXT = {
    "/analyzer/json": rf'(?s)\n "({"|".join(PROCESS_MEMBERS)})": (\{{.*?\n \}}|[^\n]*)',
    "/prometheus/analyzer/txt": _ANALYZER_SERIES,
    "/app/prometheus/scripts/export.js/analyzer/txt": _ANALYZER_SERIES,
    "/scripts/json": r'"(cpuMs|memoryBytes)": \d+',
    # The end of a pin varies by some milliseconds between runs, and the memory and disk in use with background work.
    "/history/json": r'(?s)"pins": \[.*?\]|"(bytes|diskBytes)": \d+',
}
# The rows of these exports are only roughly in order of time.
UNORDERED_PATHS = "/history/samples/"
# An incident quotes these from one of the last evaluations of DDoS detection. /protection/attacks has the figures.
ATTACK_RATES = re.compile(r"[\d.]+\w? packets/s, [^;\n]*(?=; mitigation: )")
EPOCH_MILLISECONDS = re.compile(r"\b\d{13}\b")


def differing_lines(path: str, old: Answer, new: Answer, started: float) -> list[str]:
    """The start of a diff; empty if the responses are equal. `started` is the time before the servers' start."""
    if old.body == new.body and _head(old) == _head(new):
        return []
    lifetime_ms = range(int(started * 1000), int(time.time() * 1000) + 1)
    old_lines, new_lines = _lines(path, old, lifetime_ms), _lines(path, new, lifetime_ms)
    if old_lines == new_lines:
        return []
    pairs = enumerate(itertools.zip_longest(old_lines, new_lines))
    first = next(index for index, (old_line, new_line) in pairs if old_line != new_line)
    shown = slice(max(first - 1, 0), first + DIFFED_LINES_MAX)
    column = len(os.path.commonprefix(old_lines[first : first + 1] + new_lines[first : first + 1]))
    diff = difflib.unified_diff(old_lines[shown], new_lines[shown], n=1)
    # The first three lines of a diff are its header.
    return [_excerpt(line, column) for line in itertools.islice(diff, 3, 3 + SHOWN_LINES_MAX)]


def _head(response: Answer) -> list[str]:
    headers = [f"{name}: {value}" for name, value in response.headers.items() if name.lower() not in IGNORED_HEADERS]
    return [f"status {response.status}", *headers]


def _lines(path: str, response: Answer, lifetime_ms: range) -> list[str]:
    # Unlike replacement characters, these escapes preserve the differences in binary data.
    body = response.body.decode("utf-8", "surrogateescape")
    if path in PROCESS_TEXT:
        body = re.sub(PROCESS_TEXT[path], "…", body)
    body = ATTACK_RATES.sub("…", body)
    if path.startswith(UNORDERED_PATHS):
        body = "\n".join(sorted(body.split("\n")))
    text = "\n".join([*_head(response), body])
    # Changes are dated by the machine's clock, and everything else by that of the capture.
    text = EPOCH_MILLISECONDS.sub(lambda number: "…" if int(number[0]) in lifetime_ms else number[0], text)
    return text.split("\n")


def _excerpt(line: str, column: int) -> str:
    """The printable part of a diff's line around this column."""
    sign, text = line[0], line[1:].rstrip("\r\n")
    start = max(0, min(column - SHOWN_COLUMNS_MAX // 2, len(text) - SHOWN_COLUMNS_MAX))
    part = text[start : start + SHOWN_COLUMNS_MAX]
    return sign + (part if part.isprintable() else ascii(part))
