"""No environment variable that the scripts, the manifests or the manual name is rejected as unknown."""

import re
import subprocess

import pytest
from weirtest import ROOT, weir


def named_variables():
    paths = [ROOT / "README.md", *ROOT.glob("Tests/*.*"), *ROOT.glob("Tests/Tools/*.*")]
    for folder in ".ci", ".github", "cluster", "deploy", "k8s":
        paths += filter(lambda path: path.is_file() and path.suffix != ".pyc", (ROOT / folder).rglob("*"))
    texts = (path.read_text(errors="replace") for path in paths if path.is_file())
    return {name for text in texts for name in re.findall(r"\bWEIR_[A-Z0-9_]*[A-Z0-9]\b", text)}


@pytest.mark.parametrize("command", ["serve", "coordinator", "worker", "ingest", "app", "doctor"])
def test_named_variables(command):
    # An empty value selects a setting's default, or is an error that shows that the setting exists.
    variables = dict.fromkeys(named_variables(), "") | {"WEIR_VERSION": "0.3"}
    assert {"WEIR_BINARY", "WEIR_URL"} <= variables.keys()
    done = subprocess.run(
        [weir(), command, "--dump"], env=variables, capture_output=True, text=True, timeout=30, check=False
    )
    assert done.returncode == 0 or " is empty: " in done.stderr, done.stderr
    assert all(" is empty: " in line or "has no effect" in line for line in done.stderr.splitlines()), done.stderr
