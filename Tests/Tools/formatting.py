#!/usr/bin/env python3
"""Formats the Swift, Python and console files, or checks that they are formatted.

    python3 Tests/Tools/formatting.py [FILE...]            rewrites these files, or all
    python3 Tests/Tools/formatting.py --check [FILE...]    only reports

The files in legacy-files.txt predate these rules and are never rewritten.
"""

import argparse
import json
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

TOP = pathlib.Path(__file__).resolve().parents[2]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "weir"
LEGACY_LIST = "Tests/legacy-files.txt"
COLUMNS_MAX = 120
LEGACY_COLUMNS_MAX = 140
LEGACY_DISABLED_RULES = [
    "DoNotUseSemicolons",
    "NoAssignmentInExpressions",
    "OneCasePerLine",
    "OneVariableDeclarationPerLine",
]
COMMENT_LINE = re.compile(r"\s*(//|# |/?\*+ )")


def repository_files() -> list[str]:
    """The files that are in git or could be added, without symbolic links."""
    command = ["git", "ls-files", "--cached", "--others", "--exclude-standard"]
    listing = subprocess.run(command, cwd=TOP, capture_output=True, text=True, check=True).stdout
    return [path for path in listing.splitlines() if (TOP / path).is_file() and not (TOP / path).is_symlink()]


def legacy_files() -> set[str]:
    lines = (TOP / LEGACY_LIST).read_text().splitlines()
    return {line for line in lines if not line.startswith("#")}


def is_web_source(path: str) -> bool:
    """The applications among the tests imitate other people's code."""
    return path.endswith((".js", ".css")) and not path.startswith("Tests/")


def legacy_swift_configuration() -> str:
    configuration = json.loads((TOP / ".swift-format").read_text())
    configuration["lineLength"] = LEGACY_COLUMNS_MAX
    configuration["rules"] = dict.fromkeys(LEGACY_DISABLED_RULES, False)
    return json.dumps(configuration)


def long_comments(paths: list[str]) -> Iterator[str]:
    """No formatter wraps comments."""
    for path in paths:
        for number, line in enumerate((TOP / path).read_text().split("\n"), 1):
            if len(line) > COLUMNS_MAX and COMMENT_LINE.match(line):
                yield f"{path}:{number}: wrap this comment at {COLUMNS_MAX} columns"


def succeeds(command: list[str], paths: list[str]) -> bool:
    if not paths:
        return True
    search_path = os.pathsep.join([str(CACHE / command[0] / "bin"), *os.get_exec_path()])
    environment = {**os.environ, "PATH": search_path, "DENO_NO_UPDATE_CHECK": "1"}
    try:
        return subprocess.run([*command, *paths], cwd=TOP, env=environment, check=False).returncode == 0
    except FileNotFoundError:
        print(f"{command[0]} is not installed: `bash Tests/run.sh --only lint` installs it")
        return False


def main() -> int:
    parser = argparse.ArgumentParser(description="Formats the Swift, Python and console files.")
    parser.add_argument("--check", action="store_true", help="report unformatted files instead of rewriting them")
    parser.add_argument("files", nargs="*", metavar="FILE", help="default: all")
    arguments = parser.parse_args()

    paths = [os.path.relpath(os.path.realpath(path), TOP) for path in arguments.files] or repository_files()
    legacy = legacy_files()
    current = [path for path in paths if path not in legacy]
    swift = [path for path in current if path.endswith(".swift")]
    python = [path for path in current if path.endswith(".py")]
    web = [path for path in current if is_web_source(path)]
    legacy_swift = [path for path in paths if path in legacy and path.endswith(".swift")]

    swift_lint = ["swift", "format", "lint", "--strict", "--parallel"]
    swift_format = swift_lint if arguments.check else ["swift", "format", "--in-place", "--parallel"]
    mode = ["--check"] if arguments.check else []
    results = [
        succeeds(swift_format, swift),
        succeeds(["ruff", "format", *mode], python),
        succeeds(["deno", "fmt", "--config", ".deno.json", *mode], web),
    ]
    if arguments.check:
        results.append(succeeds([*swift_lint, "--configuration", legacy_swift_configuration()], legacy_swift))

    findings = list(long_comments(swift + python + web))
    missing = sorted(path for path in legacy if not (TOP / path).exists())
    findings += [f"{LEGACY_LIST}: {path} does not exist: rename or remove the entry" for path in missing]
    for finding in findings:
        print(finding)
    return 0 if all(results) and not findings else 1


if __name__ == "__main__":
    sys.exit(main())
