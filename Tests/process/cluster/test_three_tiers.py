"""The results of cluster/scale_trial.py at 272 and 1,088 switches. Its times and its memory depend on the machine."""

import contextlib
import os
import runpy
import signal
import threading

import pytest
from weirtest import *
from weirtest.bgp_options import BGP
from weirtest.browser import CHROMIUM, MISSING, browsing

from cluster.bgp_session import add_neighbor, exchange_keepalives

LOAD_SECONDS = 120


@contextlib.contextmanager
def throttled(node, cores):
    """Lets a process run on one core for a part of every 100 ms, as a CPU quota does."""
    done = threading.Event()

    def throttle():
        while not done.wait(0.1 * cores):
            node.process.send_signal(signal.SIGSTOP)
            done.wait(0.1 * (1 - cores))
            node.process.send_signal(signal.SIGCONT)

    for task in os.listdir(f"/proc/{node.process.pid}/task"):
        with contextlib.suppress(ProcessLookupError):
            os.sched_setaffinity(int(task), [min(os.sched_getaffinity(0))])
    thread = threading.Thread(target=throttle)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def check_lease_at_the_cpu_request(trial, has_loaded):
    if not CHROMIUM:
        return skip("the lease with four Overviews", MISSING)
    add_neighbor(trial.leader)
    epoch = trial.leader.status()["epoch"]
    with browsing() as browser, throttled(trial.leader, cores=0.25):
        pages = [browser.page() for _ in range(4)]
        for page in pages:
            # Hidden tabs make no requests.
            page.command("Emulation.setFocusEmulationEnabled", {"enabled": True})
            # The tabs share six connections, so this one's files wait for the queries of the others.
            page.go(f"http://127.0.0.1:{trial.leader.http}/html/index.html", LOAD_SECONDS)
        exchange_keepalives(trial.leader, 5, hold_time=10)
        for page in pages:
            page.wait("it has been open for several leases", "performance.now() > 20000", 60)
            page.wait("it has loaded", has_loaded, LOAD_SECONDS)
    equal("no worker was considered failed", trial.leader.status()["epoch"], epoch)
    return equal("leader terms", trial.cluster.log().count("Elected leader"), 1)


@pytest.mark.timeout(300)
@pytest.mark.load_sensitive
@pytest.mark.parametrize(("pods", "switches"), [(4, 272), pytest.param(16, 1088, marks=pytest.mark.exhaustive)])
@pytest.mark.budget(25)
def test_results_are_correct(pods, switches):
    scale = runpy.run_path(str(ROOT / "cluster/scale_trial.py"))
    with scale["trial"](scale["Options"](pods=pods, rate=100_000, polling=10, seconds=30), BGP) as trial:
        equal("switches", trial.fabric["switches"], switches)

        def missed():
            rows = [*trial.discovery(), *trial.accuracy()]
            return [str(row) for row in rows if not row.is_met or not row.value]

        wait_equal("rows that miss their target", missed, [], 120)
        [delay] = trial.link_failure()
        check("the failed link is reported and shown", delay.value is not None)
        trial.link_delays({1: 0, 2: 0})
        timing = trial.timing(trial.leader, "/history/flows/ALL/json?keys=ipsource&from=-10s")
        check("a request reports its CPU time", timing["cpu"] > 0, timing)
        check("and that of several workers", timing["scans"] > timing["busiest-worker"] > 0, timing)
        check_lease_at_the_cpu_request(trial, scale["PAGE_HAS_LOADED"])


@pytest.mark.parametrize("option", ["--gpu", "--fault=pfc", "--spines=1", "--rate=1"])
def test_unsupported_options(directory, option):
    command = [weir(), "simulate", "--pods=2", option, f"--write={directory}/a.pcap"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    check("an error instead of a capture", result.returncode > 0 and result.stderr and not result.stdout, result)
