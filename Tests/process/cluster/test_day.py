"""Runs of `cluster/day.py`: faults one after the other, a single process that says what a cluster must say, and a
second cluster that must stay separate."""

import pytest
from weirtest import *
from weirtest.partitions import isolated_network

pytestmark = pytest.mark.timeout(290)

MINUTES = 2
DAY = ROOT / "cluster/day.py"


def run_day(seed: int, *arguments: str) -> None:
    command = [sys.executable, DAY, "--seed", str(seed), *arguments]
    environment = os.environ | {"PYTHONPATH": str(ROOT / "Tests/process"), "WEIR": str(weir())}
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as day:
        try:
            output, errors = day.communicate()
        except BaseException:
            # It ends its nodes.
            day.terminate()
            raise
    print(output)
    if (day.returncode, errors) == (TIMEOUT_STATUS, ""):
        raise Late("a deadline of cluster/day.py expired")
    equal(f"a cluster outlives its day (seed {seed})", (day.returncode, errors), (0, ""))


@pytest.mark.exhaustive
@pytest.mark.load_sensitive
def test_day():
    run_day(SEED, "--minutes", str(MINUTES))


def run_link_faults(seed: int, *faults: str) -> None:
    isolated_network()
    run_day(seed, "--links", "--once", "--shards=16", *(f"--fault={fault}" for fault in faults))


@pytest.mark.budget(30)
def test_cut_links():
    run_link_faults(2, "restarted_worker_isolated", "data_path_cut")


@pytest.mark.exhaustive
@pytest.mark.timeout(900)
@pytest.mark.budget(60)
def test_all_link_faults():
    run_link_faults(SEED)


@pytest.mark.load_sensitive
def test_two_clusters_stay_separate():
    faults = "staging_restarted", "staging_leader_address_taken", "store_copied", "volume_copied"
    run_day(1, "--once", "--shards=32", "--rate=320", *(f"--fault={fault}" for fault in faults))
