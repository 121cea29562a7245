"""Finds the programs and permissions that some tests need."""

import shutil
import subprocess

import pytest

from weirtest import CACHE


def require_namespaces():
    if not (
        shutil.which("ip")
        and subprocess.run(["unshare", "-nm", "true"], capture_output=True, check=False).returncode == 0
    ):
        pytest.skip("needs iproute2 and the permission to create namespaces")


def tool(name):
    """A program on the path, or the one that Tests/run.sh has unpacked into the cache."""
    unpacked = CACHE / name / "bin" / name
    return shutil.which(name) or (str(unpacked) if unpacked.exists() else None)


def required_tool(name: str) -> str:
    return tool(name) or pytest.skip(f"{name} is not installed")
