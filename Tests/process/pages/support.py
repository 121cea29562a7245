"""Reads rates from the console, compares them with the truth, and checks the end of a task."""

import json
import re

from weirtest import check, equal
from weirtest.console import Console

PREFIXES = {"": 1, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12}
# The rate of a flow with a sample every ten seconds, in bit/s: frames have 1,018 bytes, and 1 in 1,000 is sampled.
UNIT = 1018 * 8 * 1000 / 10


def number(text, unit="bit/s"):
    """The first quantity with this unit."""
    digits, prefix = re.search(rf"([\d.]+) ([kMGT]?){unit}", text).groups()
    return float(digits) * PREFIXES[prefix]


def near(what, value, truth, tolerance=0.01):
    check(what, abs(value - truth) <= tolerance * truth, (value, truth))


def done(console, job):
    check(f"{job}: at most three clicks", console.clicks <= 3, console.clicks)
    equal(f"{job}: no errors in the browser", console.page.console, [])


def column(console: Console, table: str, title: str) -> list[str]:
    selector = json.dumps(f"{table} td[data-title='{title}']")
    texts: list[str] = console.page.value(f"[...document.querySelectorAll({selector})].map(cell => cell.innerText)")
    return [text.rstrip("↗") for text in texts]


def has_rates(console: Console, table: str, key: str, expected: dict[str, float]) -> None:
    """The first rows have these mean rates, in units."""
    rows = list(zip(column(console, table, key), column(console, table, "Mean"), strict=True))[: len(expected)]
    equal(f"{table}: the rows", [value for value, _ in rows], list(expected))
    for (value, rate), units in zip(rows, expected.values(), strict=True):
        near(f"{table}: {value}", number(rate), units * UNIT, 0.02)
