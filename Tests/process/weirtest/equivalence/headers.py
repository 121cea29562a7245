"""Separates the `Weir-*` headers that only one of two responses has, so that an added header hides no other change."""

import http.client
from typing import NamedTuple

from .. import Answer
from .templates import Request

PREFIX = "weir-"


class UnmatchedHeader(NamedTuple):
    name: str
    # "old" or "new"
    side: str
    # Those to which only that program has responded with the header.
    requests: list[Request]
    # Whether the old program has never sent it. Otherwise a response has lost or gained a header that existed before.
    is_added: bool


class WeirHeaders:
    def __init__(self) -> None:
        self._old_names: set[str] = set()
        # By name and side.
        self._unmatched: dict[tuple[str, str], list[Request]] = {}

    def with_common(self, request: Request, old: Answer, new: Answer) -> tuple[Answer, Answer]:
        """The responses without their unmatched headers, which are recorded."""
        old_names, new_names = _names(old), _names(new)
        self._old_names |= old_names
        unmatched = old_names ^ new_names
        for name in unmatched - _racing_names(request):
            side = "old" if name in old_names else "new"
            self._unmatched.setdefault((name, side), []).append(request)
        return _without(unmatched, old), _without(unmatched, new)

    def unmatched(self) -> list[UnmatchedHeader]:
        return [
            UnmatchedHeader(name, side, requests, is_added=name not in self._old_names)
            for (name, side), requests in sorted(self._unmatched.items())
        ]


def _racing_names(request: Request) -> set[str]:
    """A change reports its shards only if it has refreshed the labels itself, and not joined a background job."""
    return set() if request.method == "GET" else {"weir-shards"}


def _names(response: Answer) -> set[str]:
    return {name.lower() for name in response.headers if name.lower().startswith(PREFIX)}


def _without(names: set[str], response: Answer) -> Answer:
    headers = http.client.HTTPMessage()
    for name, value in response.headers.items():
        if name.lower() not in names:
            headers[name] = value
    return Answer(response.status, headers, response.body)
