"""Turns the lines of requests.txt and scenarios.txt into requests. The former describes their format."""

import itertools
import json
import pathlib
import re
import shlex
import urllib.parse
from collections.abc import Callable, Iterator
from typing import NamedTuple

METHODS = {"PUT", "POST", "DELETE"}
PLACEHOLDER = re.compile(r"<(\w+)\.(\w+)>")
HEADER = re.compile(r"(Weir-[\w-]+):(.*)")
ALTERNATIVES = re.compile(r"<([^<>]*\|[^<>]*)>")

# By kind, such as `port`, the subjects that a capture has. Each has members, such as `agent` and `ifindex`.
Subjects = dict[str, list[dict[str, str]]]


class Request(NamedTuple):
    path: str
    query: tuple[tuple[str, str], ...] = ()
    method: str = "GET"
    body: str | None = None
    headers: tuple[tuple[str, str], ...] = ()

    @property
    def target(self) -> str:
        query = urllib.parse.urlencode(self.query, safe=",:/*", quote_via=urllib.parse.quote)
        return f"{self.path}?{query}" if query else self.path

    def with_parameter(self, name: str, value: str) -> "Request":
        return self._replace(query=tuple((dict(self.query) | {name: value}).items()))

    def __str__(self) -> str:
        headers = [f"{name}:{value}" for name, value in self.headers]
        return " ".join(filter(None, [self.method, self.target, *headers, self.body]))


def sections(file_name: str) -> dict[str, list[str]]:
    templates: dict[str, list[str]] = {}
    for line in pathlib.Path(__file__).with_name(file_name).read_text().replace("\\\n", "").splitlines():
        if line.startswith("["):
            section = templates.setdefault(line.strip("[]"), [])
        elif line and not line.startswith("#"):
            section.append(line)
    return templates


def expanded(template: str, subjects: Subjects) -> Iterator[Request]:
    """A request for each combination of alternatives and subjects; none if the capture lacks a kind of subject."""
    for line in _alternatives(template):
        kinds = list(dict.fromkeys(kind for kind, _ in PLACEHOLDER.findall(line)))
        for combination in itertools.product(*(subjects[kind] for kind in kinds)):
            yield _request(shlex.split(line), dict(zip(kinds, combination, strict=True)))


def _alternatives(template: str) -> Iterator[str]:
    choice = ALTERNATIVES.search(template)
    if not choice:
        yield template
        return
    for text in choice[1].split("|"):
        yield from _alternatives(template[: choice.start()] + text + template[choice.end() :])


def _request(words: list[str], chosen: dict[str, dict[str, str]]) -> Request:
    def filled(text: str, escaped: Callable[[str], str] = str) -> str:
        return PLACEHOLDER.sub(lambda placeholder: escaped(chosen[placeholder[1]][placeholder[2]]), text)

    method = words.pop(0) if words[0] in METHODS else "GET"
    body = filled(words.pop(), lambda value: json.dumps(value)[1:-1]) if words[-1].startswith("{") else None
    path = filled(words[0], lambda value: urllib.parse.quote(value, safe=":"))
    headers = tuple((header[1], header[2]) for header in map(HEADER.fullmatch, words[1:]) if header)
    parameters = (word.split("=", 1) for word in words[1:] if not HEADER.fullmatch(word))
    return Request(path, tuple((name, filled(value)) for name, value in parameters), method, body, headers)
