"""The shell scripts of cluster/, tested by scripts.sh."""

import os
import pathlib
import subprocess

import pytest
from weirtest import equal, weir

pytestmark = pytest.mark.timeout(300)


def test_scripts():
    done = subprocess.run(
        ["bash", pathlib.Path(__file__).with_name("scripts.sh")], env=os.environ | {"WEIR": weir()}, check=False
    )
    equal("exit status of scripts.sh", done.returncode, 0)
