"""A worker's readiness probe paces a rolling restart, as it does on Kubernetes."""

import pytest
from weirtest import equal, wait_until
from weirtest.clusters import clustered


def is_ready(worker):
    return worker.probe("/readyz") == 200


@pytest.mark.load_sensitive
def test_no_shard_is_lost_at_the_pace_of_the_probe():
    """A killed worker stands for one whose handover has timed out. The shards are more than can move at once."""
    with clustered(workers=3, replicas=2, options=["--shards", 256]) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--demo")
        wait_until("the ingest node is ready", lambda: is_ready(ingest))
        for worker in list(cluster.workers):
            worker.kill()
            successor = cluster.add_worker(worker.name)
            wait_until(f"{worker.name} is ready again", lambda node=successor: is_ready(node), 60)
            equal(f"lost shards after {worker.name}", cluster.front.status()["lostShards"], 0)
