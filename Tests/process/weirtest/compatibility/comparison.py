"""Compares the responses of a release with those of this version. Members may be added, but not removed or changed."""

import json
import math
import re
from collections.abc import Iterable, Iterator
from typing import Any, TypedDict

from weirtest import ROOT, Answer

CORRECTIONS = ROOT / "Tests/process/deployment/corrected-answers.txt"
# The members of /analyzer/json that describe the process instead of the data.
PROCESS_MEMBERS = [
    "availableProcessors",
    "cpuLoadProcess",
    "cpuLoadSystem",
    "cpuTime",
    "heapMax",
    "heapUsed",
    "httpBytesReceived",
    "httpBytesSent",
    "httpConnectionsCurrent",
    "httpConnectionsTotal",
    "httpMessagesReceived",
    "httpMessagesSent",
    "jobs",
    "memFree",
    "memTotal",
    "threadCount",
    "threadTotalStartedCount",
    "uptime",
    "version",
]
PROCESS_METRICS = ["heap_used_bytes", *(re.sub("([A-Z])", r"_\1", name).lower() for name in PROCESS_MEMBERS)]
# The paths that must be present, but may have any value. The same name in another response is compared.
PROCESS_FIGURES = {
    *(f"/analyzer/json /{name}" for name in PROCESS_MEMBERS),
    *(f"/prometheus/analyzer/txt sflow_analyzer_{name}" for name in PROCESS_METRICS),
}
# Allows for another order of summation.
RELATIVE_TOLERANCE = 1e-9


class Response(TypedDict):
    status: int
    # Parsed if it is a JSON object or array, and otherwise text.
    body: Any


def parsed(status: int, text: str) -> Response:
    is_json = text.lstrip().startswith(("[", "{"))
    return Response(status=status, body=json.loads(text) if is_json else text)


def uncorrected(found: Iterable[str]) -> list[str]:
    """The differences that are not listed as intended."""
    lines = [line for line in CORRECTIONS.read_text().splitlines() if line.strip() and not line.startswith("#")]
    intended = tuple(line.partition("  ")[0] for line in lines)
    return [difference for difference in found if not difference.startswith(intended)]


def differences(old: object, new: object, path: str) -> Iterator[str]:
    if path in PROCESS_FIGURES:
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            if key not in new:
                yield f"{path}/{key} is gone"
            else:
                yield from differences(value, new[key], f"{path}/{key}")
    elif isinstance(old, list) and isinstance(new, list):
        if len(old) != len(new):
            yield f"{path}: {len(old)} elements, now {len(new)}"
        for index, (old_element, new_element) in enumerate(zip(old, new, strict=False)):
            yield from differences(old_element, new_element, f"{path}[{index}]")
    elif isinstance(old, int | float) and isinstance(new, int | float) and not isinstance(old, bool):
        are_both_nan = math.isnan(old) and math.isnan(new)
        if not are_both_nan and not math.isclose(old, new, rel_tol=RELATIVE_TOLERANCE):
            yield f"{path}: {old}, now {new}"
    elif old != new:
        yield f"{path}: {str(old)[:80]!r}, now {str(new)[:80]!r}"


def json_differences(path: str, expected: object, response: Answer) -> Iterator[str]:
    if response.status == 200:
        yield from differences(expected, response.json, f"{path} ")
    else:
        yield f"{path}: status 200, now {response.status}"


def prometheus_series(text: str) -> dict[str, float | None]:
    """A comment counts as a series without a value, so that types are compared too."""
    series: dict[str, float | None] = {}
    for line in filter(None, text.splitlines()):
        if line.startswith("#"):
            series[line] = None
        else:
            name, value = line.rsplit(" ", 1)
            series[name] = float(value)
    return series


def response_differences(path: str, old: Response, new: Response) -> Iterator[str]:
    if old["status"] != new["status"]:
        yield f"{path}: status {old['status']}, now {new['status']}"
    elif path.startswith("/prometheus/"):
        series = prometheus_series(new["body"])
        for name, value in prometheus_series(old["body"]).items():
            if name not in series:
                yield f"{path} {name} is gone"
            else:
                yield from differences(value, series[name], f"{path} {name}")
    elif not isinstance(old["body"], str):
        yield from differences(old["body"], new["body"], f"{path} ")
