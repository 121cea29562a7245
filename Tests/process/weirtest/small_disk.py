"""The `disk` fixture: a file system that is small enough to fill."""

import ctypes
import subprocess

import pytest

CLONE_NEWNS = 0x20000
DISK_BYTES = 8 << 20


@pytest.fixture
def disk(directory):
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        pytest.skip("no permission to create a mount namespace")
    path = directory / "disk"
    path.mkdir()
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "none", path], check=True)
    yield path
    subprocess.run(["umount", "--lazy", path], check=True)
