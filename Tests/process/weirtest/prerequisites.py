"""Finds the programs and permissions that some tests need."""

import shutil
import subprocess

import pytest


def require_namespaces():
    if not (
        shutil.which("ip")
        and subprocess.run(["unshare", "-nm", "true"], capture_output=True, check=False).returncode == 0
    ):
        pytest.skip("needs iproute2 and the permission to create namespaces")
