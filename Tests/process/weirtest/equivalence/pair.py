"""Two servers that get the same requests in the same order, and the record of their differences."""

import http.client
from typing import Any, NamedTuple

from .. import Answer, Rest
from .differences import differing_lines
from .headers import WeirHeaders
from .routes import Routes
from .templates import Request, Subjects, expanded

REQUEST_SECONDS = 300
# Responses with links repeat this header, which would otherwise have each server's own port.
HEADERS = {"Host": "localhost:8008"}


class Difference(NamedTuple):
    request: Request
    lines: list[str]


class Pair:
    def __init__(self, old: Rest, new: Rest, started: float, sink_port: int) -> None:
        """`started` is the time before their start, and `sink_port` a UDP port that definitions may send to."""
        self.servers = {"old": old, "new": new}
        self.started = started
        self.sink_port = sink_port
        self.routes = Routes(old.json("/api-docs"), new.json("/api-docs"))
        self.request_count = 0
        # Both by route. `accepted` has the GET requests for which the old program had no error.
        self.differences: dict[str, list[Difference]] = {}
        self.accepted: dict[str, list[Request]] = {}
        self.refusals: list[str] = []
        self.weir_headers = WeirHeaders()

    def send(self, request: Request) -> Answer:
        """Compares the responses, and returns that of the old program."""
        old, new = self._response("old", request), self._response("new", request)
        self.request_count += 1
        route = self.routes.route_of(request.path)
        if lines := differing_lines(request.path, *self.weir_headers.with_common(request, old, new), self.started):
            self.differences.setdefault(route or request.path, []).append(Difference(request, lines))
        if old.status >= 400:
            self.refusals.append(f"{request}: {old.status} {' '.join(old.text.split())[:200]}")
        elif route and request.method == "GET":
            self.accepted.setdefault(route, []).append(request)
        return old

    def send_all(self, templates: list[str], subjects: Subjects) -> None:
        for template in templates:
            for request in expanded(template, subjects):
                self.send(request)

    def json(self, path: str, **query: str) -> Any:
        """The old program's response; empty if it is an error."""
        response = self.send(Request(path, tuple(query.items())))
        return response.json if response.status == 200 else {}

    def _response(self, side: str, request: Request) -> Answer:
        headers = HEADERS | dict(request.headers)
        try:
            return self.servers[side].ask(request.target, request.method, headers, request.body, REQUEST_SECONDS)
        except (OSError, http.client.HTTPException) as error:
            error.add_note(f"({side} program, {request})")
            raise
