"""Prints the result of a comparison."""

from .pair import Pair


def report(name: str, pair: Pair, is_verbose: bool) -> int:
    """Returns the number of differences."""
    count = _report_responses(name, pair, is_verbose) + _report_headers(name, pair, is_verbose)
    if is_verbose:
        for refusal in pair.refusals:
            print(f"refused {name} {refusal}")
    print(f"done {name}: requests={pair.request_count} refused={len(pair.refusals)} differences={count}", flush=True)
    return count


def _report_responses(name: str, pair: Pair, is_verbose: bool) -> int:
    """Unless `is_verbose`, a route has only its first difference, because one cause usually affects many requests."""
    for route, differences in pair.differences.items():
        shown = differences if is_verbose else differences[:1]
        for difference in shown:
            print(f"DIFFERS {name} {difference.request}")
            for line in difference.lines:
                print(f"    {line}")
        if len(differences) > len(shown):
            print(f"    and {len(differences) - len(shown)} more of {route}")
    return sum(map(len, pair.differences.values()))


def _report_headers(name: str, pair: Pair, is_verbose: bool) -> int:
    count = 0
    for header in pair.weir_headers.unmatched():
        verdict = "added" if header.is_added else "DIFFERS"
        print(
            f"{verdict} {name} header {header.name}: only from {header.side.upper()}, responses={len(header.requests)}"
        )
        for request in header.requests if is_verbose else header.requests[:1]:
            print(f"    {request}")
        if not header.is_added:
            count += len(header.requests)
    return count
