"""The program, the manifests and the documentation all have the version in the program's source. test_package.py checks
that the Debian package and the image take theirs from the program."""

import re
import shutil
import subprocess

import pytest
from weirtest import ROOT, weir

SOURCE = "Sources/weir/Program/Weir.swift"


def run(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=60, check=True).stdout.strip()


def version(*arguments, root=ROOT):
    return run("bash", root / "deploy/version.sh", *arguments)


def image_tags(root):
    """The tags of Weir's images in the output of every overlay; the tag of an untagged image is empty."""
    if not shutil.which("kubectl"):
        pytest.skip("kubectl is not installed")
    folders = [root / "k8s/base", *(root / "k8s/overlays").iterdir()]
    manifests = "\n".join(run("kubectl", "kustomize", folder) for folder in folders)
    return set(re.findall(r"image: weir(?:-apps)?(?::(\S+))?$", manifests, re.M))


@pytest.fixture
def clone(directory):
    for name in ("cluster", "deploy", "k8s"):
        shutil.copytree(ROOT / name, directory / name)
    (directory / SOURCE).parent.mkdir(parents=True)
    for name in ("README.md", SOURCE):
        shutil.copy(ROOT / name, directory / name)
    return directory


def test_program(server):
    expected = version()
    assert re.fullmatch(r"\d+\.\d+-\d+", expected)
    assert run(weir(), "--version") == f"weir {expected}"
    assert server.get("/version").text == f"{expected}\n"


def test_files_are_up_to_date():
    done = subprocess.run(["bash", ROOT / "deploy/version.sh", "--check"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_rendered_manifests():
    assert image_tags(ROOT) == {version().partition("-")[0]}


def test_stale_manifests_are_detected(clone):
    (clone / SOURCE).write_text((ROOT / SOURCE).read_text().replace(f'"{version()}"', '"98.7-1"'))
    with pytest.raises(subprocess.CalledProcessError) as failure:
        version("--check", root=clone)
    assert "k8s/base/kustomization.yaml" in failure.value.stdout


def test_new_version_reaches_every_manifest(clone):
    version("98.7-6", root=clone)
    assert (version(root=clone), version("--check", root=clone)) == ("98.7-6", "")
    assert 'version: 98.7.6\nappVersion: "98.7"\n' in (clone / "k8s/chart/Chart.yaml").read_text()
    assert image_tags(clone) == {"98.7"}
