"""Runs the tutorial's commands unchanged in one shell, in network and mount namespaces of the test's own."""

import ctypes
import os
import pathlib
import re
import shutil
import subprocess

import pytest
from weirtest import ROOT, equal, wait_equal, weir
from weirtest.ovs import open_vswitch

CLONE_NEWNS = 0x20000
STEP = re.compile(r"^```sh\n(.*?)^```\n(?:```text\n(.*?)^```\n)?", re.M | re.S)


def run(shell: subprocess.Popen, commands: str) -> str:
    """The output of the commands, with a line for each that fails."""
    print(commands, "echo; echo END", file=shell.stdin, flush=True)
    output = ""
    for line in shell.stdout:
        if line == "END\n":
            return output
        output += line
    raise AssertionError(f"the shell exited: {output}")


def without_numbers(text: str) -> str:
    return re.sub(r"\d+", "0", text).strip()


def follow(shell: subprocess.Popen) -> None:
    installation, *steps = STEP.findall((ROOT / "deploy/docs/tutorial.md").read_text())
    assert installation[0].startswith("sudo apt-get install") and steps
    run(shell, "trap 'echo \"FAILED $BASH_COMMAND\"' ERR\n")
    for commands, shown in steps:
        if shown:
            # The pause limits the CPU time of the retries.
            wait_equal(
                commands, lambda: without_numbers(run(shell, "sleep 0.5\n" + commands)), without_numbers(shown), 40
            )
        else:
            output = run(shell, commands)
            equal(f"{commands.splitlines()[0]} {output.strip()}", re.findall('FAILED|"error"', output), [])


@pytest.mark.timeout(240)
def test_tutorial(directory: pathlib.Path) -> None:
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        pytest.skip("no permission to create a mount namespace")
    # `ip netns` stores its names below /run.
    subprocess.run("mount --make-rprivate / && mount -t tmpfs tmpfs /run", shell=True, check=True)
    (directory / "weir").symlink_to(os.path.abspath(weir()))
    (directory / "sudo").symlink_to(shutil.which("env"))
    os.environ["PATH"] = f"{directory}:{os.environ['PATH']}"
    # In a PID namespace, the background jobs end with the shell.
    with (
        open_vswitch(directory, [], ["unused"]),
        subprocess.Popen(
            ["unshare", "--pid", "--kill-child", "--mount-proc", "bash"],
            cwd=directory,
            text=True,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        ) as shell,
    ):
        follow(shell)
