"""What the nodes of a cluster do between SIGTERM and their exit."""

import re
import signal

import pytest
from weirtest import equal, wait_until
from weirtest.clusters import Coordinator, clustered


def test_shutdown_delay(directory):
    coordinator = Coordinator(f"file:{directory}/store", "--shutdown-delay", "4")
    try:
        coordinator.process.terminate()
        wait_until("it has received the signal", lambda: any("Stopping" in line for line in coordinator.errors))
        equal("it accepts new connections", [coordinator.ask("/version").status for _ in range(20)], [200] * 20)
        equal("and then stops", coordinator.wait_exit(30), 0)
    finally:
        coordinator.kill()


@pytest.mark.parametrize(("replicas", "last_copies"), [(1, "16"), (2, "0")])
def test_worker_reports_an_unfinished_handover(replicas, last_copies):
    with clustered(workers=replicas, replicas=replicas, options=["--shards", 16]) as cluster:
        worker = cluster.workers[0]
        wait_until("the worker has its shards", lambda: worker.probe("/readyz") == 200)
        cluster.front.signal(signal.SIGSTOP)
        equal("exit status", worker.terminate(60), 0)
        warnings = [line for line in worker.errors if "Shard handover timed out" in line]
        counts = [dict(re.findall(r"(\w+)=(\d+)", line)) for line in warnings]
        equal("warnings", counts, [{"shards": "16", "withoutAnotherCopy": last_copies}])
