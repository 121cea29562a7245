"""Renders and parses the Kubernetes manifests in k8s."""

import json
import os
import pathlib
import subprocess
import sys

from weirtest import ROOT

FOLDER = ROOT / "k8s"


def run(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, timeout=120, check=False, **options)


def read(validator, text):
    """The objects in a YAML text, parsed with the Python environment of the validator, which has a YAML parser."""
    python = pathlib.Path(validator).resolve().parent / "python3"
    interpreter = str(python) if python.exists() else sys.executable
    done = run(
        interpreter,
        "-c",
        "import json, sys, yaml; print(json.dumps([o for o in yaml.safe_load_all(sys.stdin) if o]))",
        input=text,
    )
    if done.returncode != 0:
        raise RuntimeError(done.stderr)
    return json.loads(done.stdout)


def pods(objects):
    """The pod templates, each with the object that contains it."""
    return [(o, o["spec"]["template"]) for o in objects if o["kind"] in ("Deployment", "StatefulSet", "DaemonSet")]


def with_components(directory: pathlib.Path, overlay: str) -> pathlib.Path:
    """Writes an overlay that adds the components for one's own users, certificate and agents."""
    folder = directory / overlay
    folder.mkdir()
    k8s = os.path.relpath(FOLDER, folder)
    components = [f"{k8s}/components/{name}" for name in ("users-file", "certificate", "agent-list")]
    (folder / "kustomization.yaml").write_text(
        json.dumps({"resources": [f"{k8s}/overlays/{overlay}"], "components": components})
    )
    return folder
