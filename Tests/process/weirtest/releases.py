"""The programs of released versions in the shared folder, for tests of compatibility."""

import dataclasses
import lzma
import pathlib
import subprocess

import pytest

from . import SHARED


@dataclasses.dataclass(frozen=True)
class Release:
    archive: pathlib.Path

    @property
    def name(self) -> str:
        return self.archive.parent.name

    def unpack(self, directory: pathlib.Path | str) -> pathlib.Path:
        program = pathlib.Path(directory, "weir-released")
        program.write_bytes(lzma.decompress(self.archive.read_bytes()))
        program.chmod(0o755)
        return program


# From the oldest to the newest.
RELEASES = [Release(path) for path in sorted(SHARED.glob("released/*/weir*.xz"))]
needs_releases = pytest.mark.skipif(not RELEASES, reason=f"no released versions in {SHARED}")


def each_release(test):
    """Runs a test once for each release, which is its argument `release`."""
    return needs_releases(pytest.mark.parametrize("release", RELEASES, ids=[release.name for release in RELEASES])(test))


def version_of(program: pathlib.Path) -> tuple[int, ...]:
    """(0, 2) for a program that prints `weir 0.2-1`."""
    text = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
    return tuple(map(int, text.split()[1].partition("-")[0].split(".")))
