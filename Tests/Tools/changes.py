"""Finds the tests that a change may break: those of the changed modules, and of all modules that depend on them."""

import json
import pathlib
import subprocess


def changed_files(top: pathlib.Path) -> list[str]:
    """The files with uncommitted changes; if there are none, those changed by the last commit."""
    uncommitted = _git(top, "status", "--porcelain", "--untracked-files=all", "-z")
    paths = [entry[3:] for entry in uncommitted if entry]
    if not any(path.endswith(".swift") for path in paths):
        paths = _git(top, "diff", "--name-only", "-z", "HEAD~1", "HEAD")
    return paths


def affected_tests(changed: list[str], top: pathlib.Path) -> list[str]:
    """The names of the test targets to run."""
    text = subprocess.run(
        ["swift", "package", "dump-package"], cwd=top, capture_output=True, text=True, check=True
    ).stdout
    targets = json.loads(text)["targets"]
    folders = {target["name"]: target["path"] for target in targets}
    affected = {name for name, folder in folders.items() if any(path.startswith(f"{folder}/") for path in changed)}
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
