"""Renders and parses the Helm chart."""

import json
import subprocess
from typing import Any

import yaml
from weirtest import ROOT
from weirtest.prerequisites import required_tool

from deployment import manifests


def helm(*assignments: str, values: dict | str | None = None) -> subprocess.CompletedProcess:
    return manifests.run(
        required_tool("helm"),
        "template",
        "weir",
        ROOT / "k8s/chart",
        "--namespace=weir",
        "--values=-",
        *(f"--set={one}" for one in assignments),
        input=values if isinstance(values, str) else json.dumps(values or {}),
    )


def objects(done: subprocess.CompletedProcess) -> dict[str, Any]:
    assert done.returncode == 0, done.stderr
    return {
        f"{one['kind']}/{one['metadata']['name']}": one
        for one in yaml.load_all(done.stdout, yaml.CSafeLoader)
        if one and one["kind"] != "Namespace"
    }
