"""The results of cluster/scale_trial.py at 1,088 switches. Its times and its memory depend on the machine."""

import runpy

import pytest
from weirtest import *


def test_results_are_correct():
    scale = runpy.run_path(str(ROOT / "cluster/scale_trial.py"))
    with scale["trial"](scale["Options"](pods=16, rate=100_000, polling=10, seconds=30)) as trial:
        equal("switches", trial.fabric["switches"], 1088)

        def missed():
            rows = [*trial.discovery(), *trial.accuracy()]
            return [str(row) for row in rows if not row.is_met or not row.value]

        wait_equal("rows that miss their target", missed, [], 120)
        [delay] = trial.link_failure()
        check("the failed link is reported and shown", delay.value is not None)
        trial.link_delays({1: 0, 2: 0})
        timing = trial.leader.ask("/fabric/links/json", headers={"Weir-Timing": "cpu"}).headers["Server-Timing"]
        check("a request reports its CPU time", int(timing.removeprefix("cpu;dur=")) > 0, timing)


@pytest.mark.parametrize("option", ["--gpu", "--fault=pfc", "--spines=1", "--rate=1"])
def test_unsupported_options(directory, option):
    command = [weir(), "simulate", "--pods=2", option, f"--write={directory}/a.pcap"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    check("an error instead of a capture", result.returncode > 0 and result.stderr and not result.stdout, result)
