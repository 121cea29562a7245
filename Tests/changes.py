"""Finds the tests that a change may break: those of the changed modules, and of all modules that depend on them."""

import json
import pathlib
import subprocess


def changed_modules(top: pathlib.Path) -> set[str]:
    """The modules and test targets with uncommitted changes; if there are none, those changed by the last commit."""
    uncommitted = _git(top, "status", "--porcelain", "--untracked-files=all", "-z")
    paths = [entry[3:] for entry in uncommitted if entry]
    if not any(path.endswith(".swift") for path in paths):
        paths = _git(top, "diff", "--name-only", "-z", "HEAD~1", "HEAD")
    parts = [path.split("/") for path in paths]
    # Sources/TIER/MODULE/… and Tests/TARGET/…
    modules = {part[2] for part in parts if len(part) > 3 and part[0] == "Sources"}
    return modules | {part[1] for part in parts if len(part) > 2 and part[0] == "Tests"}


def affected_tests(changed: set[str], top: pathlib.Path) -> list[str]:
    """The names of the test targets to run."""
    text = subprocess.run(
        ["swift", "package", "dump-package"], cwd=top, capture_output=True, text=True, check=True
    ).stdout
    targets = json.loads(text)["targets"]
    affected = set(changed)
    while True:
        more = {target["name"] for target in targets if affected & _needs(target)} - affected
        if not more:
            return sorted(
                target["name"] for target in targets if target["type"] == "test" and target["name"] in affected
            )
        affected |= more


def _needs(target: dict[str, list[dict[str, list[str]]]]) -> set[str]:
    return {next(iter(entry.values()))[0] for entry in target["dependencies"]}


def _git(top: pathlib.Path, *arguments: str) -> list[str]:
    return subprocess.run(["git", *arguments], cwd=top, capture_output=True, text=True, check=True).stdout.split("\0")
