"""The released versions, and where their stored data is. See Tests/Releases/README.md."""

import dataclasses
import pathlib

from . import ROOT


@dataclasses.dataclass(frozen=True)
class Release:
    name: str
    version: tuple[int, int]

    @property
    def folder(self) -> pathlib.Path:
        """The data that the release has stored, and its recorded responses."""
        return ROOT / "Tests/Releases" / self.name


# From the oldest to the newest. A name ends with the release's commit.
RELEASES = [
    Release("8b69a3b", (0, 1)),
    Release("r2-71cfaae", (0, 1)),
    Release("r3-fbdcd78", (0, 2)),
    Release("r4-65261cb", (0, 3)),
    Release("r5-1c280fe", (0, 4)),
    Release("r6-6714770", (0, 5)),
    Release("r7-752ddc4", (0, 6)),
    Release("r8-75091c7", (0, 7)),
]


def release_of(version: tuple[int, int]) -> Release:
    [release] = [release for release in RELEASES if release.version == version]
    return release


def releases_since(version: tuple[int, int]) -> list[Release]:
    return [release for release in RELEASES if release.version >= version]
