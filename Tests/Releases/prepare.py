"""Provides the released programs for the mixed-version tests. Those that are neither in WEIR_SHARED nor in the cache
are built from their commits, which takes about as long as a first build of Weir for each."""

import argparse
import fcntl
import lzma
import os
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process"))
from weirtest import ROOT
from weirtest.release_catalog import RELEASES, SHALLOW_CLONE, Release, has_full_history


def build(release: Release, work: pathlib.Path) -> pathlib.Path:
    """Every release has a deploy/build.sh that builds in SWIFT_SCRATCH and prints the program's path."""
    sources = work / "weir"
    sources.mkdir()
    tree = subprocess.check_output(["git", "-C", ROOT, "archive", release.commit])
    subprocess.run(["tar", "-x", "-C", sources], input=tree, check=True)
    log = release.archive.with_suffix(".log")
    print(f"Release {release.name}: building; the log is {log}", flush=True)
    environment = os.environ | {"SWIFT_SCRATCH": str(work / "build")}
    with log.open("w") as errors:
        command = ["bash", str(sources / "deploy/build.sh")]
        done = subprocess.run(command, env=environment, stdout=subprocess.PIPE, stderr=errors, text=True, check=False)
    if done.returncode:
        sys.exit(f"{log.read_text()}\nRelease {release.name}: the build failed with status {done.returncode}.")
    return pathlib.Path(done.stdout.strip())


def build_into_cache(release: Release) -> None:
    archive = release.archive
    archive.parent.mkdir(parents=True, exist_ok=True)
    with archive.with_suffix(".lock").open("w") as lock:
        # Clones share the cache, so another one may be building this release.
        fcntl.flock(lock, fcntl.LOCK_EX)
        if archive.exists():
            return
        with tempfile.TemporaryDirectory(dir=archive.parent) as work:
            program = build(release, pathlib.Path(work))
            compressed = pathlib.Path(work, "weir.xz")
            compressed.write_bytes(lzma.compress(program.read_bytes(), preset=0))
            compressed.rename(archive)


def prepare(release: Release) -> str:
    if release.archive.exists():
        return f"found {release.archive}"
    if release.is_in_clone:
        build_into_cache(release)
        return f"built {release.archive}"
    if has_full_history():
        sys.exit(f"Release {release.name}: the repository has no commit {release.commit}.")
    return f"skipped, because {SHALLOW_CLONE}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=[release.name for release in RELEASES], help="prepare one release")
    only = parser.parse_args().only
    for release in RELEASES:
        if only in (None, release.name):
            print(f"Release {release.name}: {prepare(release)}", flush=True)


if __name__ == "__main__":
    main()
