"""The panels of jobs.json, while Prometheus scrapes a GPU fabric in which PFC pauses slow one job."""

import time

import pytest
from weirtest import check, equal, wait_until
from weirtest.gpu_jobs import fabric, jobs_of
from weirtest.monitoring import PROMETHEUS, configuration, prometheus, value

from .panels import PANELS, Near


@pytest.mark.skipif(not PROMETHEUS, reason="Prometheus is not installed")
def test_panels(directory):
    with fabric(directory, "--fault", "pfc:start=100") as (server, truths, [fault]):
        jobs = server.json("/jobs/json")["jobs"]
        [slowed] = jobs_of(server, next(truth for truth in truths if truth["name"] == fault["job"]))
        configuration(directory, server.http, seconds=1)
        with prometheus(directory) as port:
            wait_until("the jobs are scraped", lambda: value(port, "sflow_job_gpu_power_watts offset 1s"), 60)

            def shown(title, **variables):
                return PANELS[f"jobs: {title}"].read(port, time.time(), "4s", **variables)

            def known(member, factor=1, suffix=""):
                values = {job["id"] + suffix: factor * job[member] for job in jobs if job[member] is not None}
                check(f"some job has {member}", values)
                return values

            for title, values in {
                "Slowed": {"": 1},
                "Running": {"": 2},
                "Jobs": {f"{job['id']} {job['status']} inferred": len(job["addresses"]) for job in jobs},
                "Step time": known("stepSeconds") | known("baselineSeconds", suffix=" baseline"),
                "Traffic": known("bitsPerSecond"),
                "Storage traffic": known("storageBitsPerSecond"),
                "ECN marks": known("ecnPercent", 0.01),
                "CNPs/s": known("cnpPerSecond"),
                "GPU load": known("gpuUtilization", 0.01),
                "GPU power": known("gpuWatts"),
            }.items():
                equal(title, shown(title), Near(values, 0.01))
            equal(
                "the selected job's slowdown",
                shown("Step time relative to the baseline", gpu_job=slowed["id"]),
                Near({slowed["id"]: 1.4}, 0.05),
            )
            pauses = shown("PFC frames/s")
            check("it has the most pauses", pauses[slowed["id"]] == max(pauses.values()) > 0, pauses)
