"""What the scripts that record a release share."""

import argparse
import json
import os
import pathlib
import subprocess

from weirtest import Rest
from weirtest.release_catalog import Release


def release_from_arguments(description: str | None, releases: list[Release]) -> Release:
    """Also makes the program in the arguments the one that `weir()` returns."""
    by_name = {release.name: release for release in releases}
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("release", choices=by_name)
    parser.add_argument("program", type=pathlib.Path, help="the path of the released program")
    arguments = parser.parse_args()
    release = by_name[arguments.release]
    if not os.access(arguments.program, os.X_OK):
        parser.error(f"{arguments.program} is not executable")
    os.environ["WEIR"] = str(arguments.program.resolve())
    version = subprocess.check_output([os.environ["WEIR"], "--version"], text=True).strip()
    if not version.startswith("weir {}.{}-".format(*release.version)):
        parser.error(f"{arguments.program} is {version}, not release {release.name}")
    return release


def pack(archive: pathlib.Path, directory: pathlib.Path, *patterns: str) -> None:
    names = sorted(path.name for pattern in patterns for path in directory.glob(pattern))
    subprocess.run(["tar", "-C", directory, "--owner=0", "--group=0", "-cJf", archive, *names], check=True)


def write_json(path: pathlib.Path, value: object) -> None:
    path.write_text(json.dumps(value, indent=1, ensure_ascii=False) + "\n")


def put(server: Rest, path: str, body: object) -> None:
    response = server.ask(path, "PUT", body=json.dumps(body))
    assert response.status == 204, response.text
