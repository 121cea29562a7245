"""Compiles and runs the load generators in Tests/Tools/Load."""

import subprocess

from weirtest import ROOT

LOAD = ROOT / "Tests/Tools/Load"


def run(*command):
    return subprocess.check_output(list(map(str, command)), text=True)


def compiled(name, directory):
    run("clang", "-O1", "-Wall", "-Werror", "-o", directory / name, LOAD / f"{name}.c", "-lm")
    return directory / name
