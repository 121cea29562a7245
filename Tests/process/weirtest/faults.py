"""Captures of the simulated fabric with faults, and the truth about them."""

import subprocess

from . import weir


def simulate_faults(path, *arguments):
    """Writes a capture of an otherwise healthy fabric. Returns the fields of each `fault` line that the simulator
    prints."""
    command = [weir(), "simulate", "--write", str(path), "--drops=no", *map(str, arguments)]
    lines = subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()
    return [dict(field.split("=", 1) for field in line.split()[1:]) for line in lines if line.startswith("fault ")]
