"""Released versions remain compatible: their programs, data and clusters are tested with this version. corrected-answers.txt
lists the answers that were wrong and have been corrected, with the reason; nothing else may change."""

import os
import pathlib
import re
import subprocess
import sys

import pytest
from weirtest import SHARED, equal, weir
from weirtest.releases import RELEASES, needs_releases

CHECK = SHARED / "released/check.py"
CORRECTED = pathlib.Path(__file__).with_name("corrected-answers.txt")

# The parts of the check, and the file that a release must have for each.
PARTS = {
    "api": "", "settings": "", "data": "", "answers": "", "rolling": "", "alerts": "data/alerts.json", "history": "history", "users": "users"}
CASES = [(release.name, part) for release in RELEASES for part, file in PARTS.items() if (release.archive.parent / file).exists()]

pytestmark = [pytest.mark.timeout(300), needs_releases]


@pytest.mark.parametrize(("release", "part"), CASES)
def test_released(release, part):
    command = [sys.executable, str(CHECK), weir(), "--corrected", str(CORRECTED), "--release", release, "--only", part]
    # Events of different agents have no defined order; with one shard, both programs report them in the same one.
    shards = {"WEIR_SHARDS": "1"} if part == "answers" else {}
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False, env={**os.environ, "PYTHONDONTWRITEBYTECODE": "1", **shards})
    equal("the result of the compatibility check", (done.returncode, done.stdout), (0, f"ok {release} {part}\n"))


def test_every_part_is_run():
    usage = subprocess.run([sys.executable, CHECK, "--help"], capture_output=True, text=True, check=True).stdout
    equal("parts", {part for _, part in CASES}, set(re.search(r"--only \{(.*?)\}", usage)[1].split(",")))
