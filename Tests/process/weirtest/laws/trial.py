"""The requests to one server or cluster that has read a capture, and the record of the laws that were checked."""

import collections
import json
import urllib.parse
from typing import Any, NamedTuple

from .. import Answer, Refused, Rest
from .figures import Result

LENGTH_MAX_MS = 1_200_000
REQUEST_SECONDS = 300

# The agent and the ifIndex.
Port = tuple[str, str]


class Span(NamedTuple):
    """Epoch milliseconds; the end is excluded."""

    begin: int
    end: int

    @property
    def length(self) -> int:
        return self.end - self.begin

    @property
    def query(self) -> dict[str, Any]:
        return {"from": self.begin, "to": self.end}

    @property
    def last_quarter(self) -> "Span":
        return Span(self.end - self.length // 4, self.end)

    def __str__(self) -> str:
        return urllib.parse.urlencode(self.query)


class Violation(NamedTuple):
    law: str
    text: str


class Trial:
    def __init__(self, server: Rest, open_ms: int = 0) -> None:
        """`open_ms` is the time at the end of a live history whose data can still change."""
        self.server = server
        # The aggMode of flow queries; None leaves the choice to the server.
        self.mode: str | None = None
        self.checked = collections.Counter[str]()
        self.violations: list[Violation] = []
        history = self.get("/history/json")
        end = (history.get("to") or 0) - open_ms
        self.span = Span(max(history.get("from") or 0, end - LENGTH_MAX_MS), end)

    def judge(self, law: str, holds: bool, text: str, span: Span | None = None) -> None:
        """`text` describes the violation, if there is one."""
        self.checked[law] += 1
        if not holds:
            self.violations.append(Violation(law, f"{text} [{span or self.span}]"))

    def request(self, target: str, body: object = None) -> Answer:
        method, text = ("PUT", json.dumps(body)) if body else ("GET", None)
        response = self.server.ask(target, method, body=text, timeout=REQUEST_SECONDS)
        if response.status >= 300:
            raise Refused(f"{target}: {response.status} {response.text[:200]}")
        return response

    def get(self, path: str, query: dict[str, Any] | None = None) -> Any:
        return self.request(f"{path}?{urllib.parse.urlencode(query or {})}").json

    def flow_response(self, span: Span | None = None, **query: Any) -> Answer:
        """By default the bytes of each packet once, from all samples."""
        span = span or self.span
        defaults = {"value": "bytes", "exact": "true", "n": 20, "step": max(span.length, 1000)}
        defaults |= {"aggMode": self.mode} if self.mode else {}
        return self.request(f"/history/flows/ALL/json?{urllib.parse.urlencode(defaults | span.query | query)}")

    def flows(self, span: Span | None = None, **query: Any) -> Result:
        response = self.flow_response(span, **query)
        return Result.of(response.json, response.headers.get("Warning", "").replace("299 weir ", ""))

    def servers(self) -> set[str]:
        """The agents that are hosts, not switches."""
        return {port["agent"] for port in self.get("/fabric/ports/json", {"label.tier": "host"})["ports"]}

    def attachments(self, address: str) -> set[Port]:
        observations = self.get("/fabric/host/json", {"address": address} | self.span.query)["locations"]
        locations = [one["location"] for one in observations if one["attached"]]
        return {(location["agent"], location.get("ifindex", "")) for location in locations}
