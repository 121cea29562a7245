"""The skips that a strict run allows. Any other one fails the run, so that it cannot pass by testing less."""

import dataclasses
import fnmatch
import os
import pathlib
import tomllib
from collections.abc import Iterable

from weirtest import CAPTURES

ALLOWED_SKIPS = pathlib.Path(__file__).with_name("allowed-skips.toml")
# The values of `when`, and whether they hold for this run.
CONDITIONS = {
    "always": True,
    "root": os.geteuid() == 0,
    "no shared data": not CAPTURES.is_dir(),
}


@dataclasses.dataclass(frozen=True)
class Skip:
    """A step, a test or a single check of a test that was not run."""

    test: str
    message: str


@dataclasses.dataclass(frozen=True)
class AllowedSkip:
    """One entry of a list. `tests` and `messages` are shell patterns."""

    reason: str
    messages: list[str]
    tests: list[str] = dataclasses.field(default_factory=lambda: ["*"])
    when: str = "always"

    def __post_init__(self) -> None:
        if not self.reason.strip():
            raise ValueError("an entry has an empty reason")
        if not (isinstance(self.messages, list) and isinstance(self.tests, list)):
            raise TypeError("messages and tests must be lists")
        if self.when not in CONDITIONS:
            raise ValueError(f"unknown condition '{self.when}'; valid conditions: {', '.join(CONDITIONS)}")

    def allows(self, skip: Skip) -> bool:
        return CONDITIONS[self.when] and _matches(skip.test, self.tests) and _matches(skip.message, self.messages)


def read_allowed_skips(paths: Iterable[pathlib.Path]) -> list[AllowedSkip]:
    """Exits with a message if a list is missing or malformed."""
    allowed = []
    for path in paths:
        try:
            allowed += [AllowedSkip(**entry) for entry in tomllib.loads(path.read_text()).get("skip", [])]
        except (OSError, TypeError, ValueError) as error:
            raise SystemExit(f"Cannot read the allowed skips in {path}: {error}") from None
    return allowed


def _matches(text: str, patterns: list[str]) -> bool:
    return any(fnmatch.fnmatchcase(text, pattern) for pattern in patterns)
