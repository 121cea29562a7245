"""Checks that two programs give the same responses for a capture. `Tests/Tools/compare.py` is the command."""

from .pair import Pair
from .routes import Coverage
from .subjects import discovered_subjects, topology_subjects
from .templates import Request, Subjects, expanded, sections

# Each route that documents one of these parameters gets one more request with it.
COMMON_PARAMETERS = {
    "search": "1",
    "offset": "1",
    "limit": "2",
    "label.site": "R&D",
    "brief": "true",
    "ranked": "true",
    "labels": "current",
    "exact": "true",
    "layout": "rows",
    "bom": "true",
    "part": "1/2",
    "iftype": "ethernetCsmacd",
    "ifname": "*1",
    "dropped": "true",
    "basedOn": "summaries",
    "match": "tcp or udp port 53",
    "from": "-40s",
    "to": "-5s",
    "n": "2",
    "fs": ";",
}
# A parameter such as maxFlows.
LIMIT_PREFIX = "max"


def compare(pair: Pair, coverage: Coverage) -> None:
    """Records the differences in `pair`."""
    coverage.expect(pair.routes)
    templates = sections("requests.txt")
    subjects = discovered_subjects(pair)
    pair.send_all(templates["before"] + templates["changes"], subjects)
    subjects |= topology_subjects(pair)
    pair.send_all(templates["before"] + templates["after"], subjects)
    for route in pair.routes.without_path_parameters():
        pair.send(Request(route))
    for route, base in _bases(pair, templates["bases"], subjects).items():
        for variant in _variants(base, pair.routes.parameters.get(route, [])):
            pair.send(variant)
    coverage.record(pair.accepted)


def _bases(pair: Pair, templates: list[str], subjects: Subjects) -> dict[str, Request]:
    """By route, the request to vary: that of a template, or else the shortest, which selects the most."""
    bases = {route: min(requests, key=lambda request: len(request.target)) for route, requests in pair.accepted.items()}
    for template in templates:
        for request in expanded(template, subjects):
            bases[pair.routes.route_of(request.path) or request.path] = request
    return bases


def _variants(request: Request, parameters: list[str]) -> list[Request]:
    variants = []
    for name in parameters:
        value = "1" if name.startswith(LIMIT_PREFIX) else COMMON_PARAMETERS.get(name)
        if value:
            variants.append(request.with_parameter(name, value))
    return variants
