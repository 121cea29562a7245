"""A backup that lacks usage needs --allow-gaps, and says what it lacks. No other does."""

import pytest
from weirtest import check, equal, wait_until
from weirtest.billing import feed
from weirtest.clusters import clustered
from weirtest.history_cluster import wait_settled

from backup.billing_state import traffic
from backup.support import at, attempt, fail, succeed

pytestmark = pytest.mark.timeout(200)


def test_a_killed_worker(directory):
    with clustered(workers=0, options=["--shards", 8]) as cluster:
        for name in "worker-1", "worker-2":
            cluster.add_worker(name, "--history-dir", directory / name)
        wait_settled(cluster, 2)
        cluster.workers[1].kill()
        fail("worker-2", "backup", directory / "backup", *at(cluster.front))
        done = attempt("backup", directory / "backup", "--allow-gaps", *at(cluster.front))
        check("it has the other one", done.returncode == 0 and b"of worker-1" in done.stderr, done)
    succeed("restore", directory / "backup", "--worker", "worker-1", "--data-dir", directory / "copy")


def test_all_workers_were_replaced(directory):
    backup, store = directory / "backup", f"file:{directory}/store"
    with clustered(workers=0, options=["--shards", 4], store=store) as cluster:
        worker = cluster.add_worker("worker", "--history-dir", directory / "original")
        wait_settled(cluster, 1)
        feed(cluster, directory, traffic().sent)
        wait_until("the start of the usage is stored", (directory / "store/usage-start.value").exists, 40)
        succeed("backup", backup, *at(cluster.front))
        equal("the worker stops", worker.terminate(60), 0)
    with clustered(workers=0, store=store) as cluster:
        worker = cluster.add_worker("worker", "--history-dir", directory / "empty")
        wait_settled(cluster, 1)
        fail("usage of all shards", "backup", backup, *at(cluster.front))
        done = attempt("backup", directory / "partial", "--allow-gaps", *at(cluster.front))
        check("the gap is stated", done.returncode == 0 and b"although no running worker" in done.stderr, done)
        worker.kill()
        cluster.add_worker("worker", "--history-dir", directory / "original")
        wait_until("the history is back", lambda: attempt("backup", backup, *at(cluster.front)).returncode == 0, 60)


def test_a_worker_has_received_no_datagram(directory):
    sent, names, options = traffic().sent, ["worker-1", "worker-2"], ["--shards", 8, "--min-workers", 2]
    with clustered(workers=0, options=options) as cluster:
        for name in names:
            cluster.add_worker(name, "--history-dir", directory / name)
        wait_settled(cluster, 2)
        feed(cluster, directory, [one for one in sent if one[1] == sent[0][1]])
        succeed("backup", directory / "backup", *at(cluster.front))
    with clustered(workers=0, options=options) as copy:
        for name in names:
            succeed("restore", directory / "backup", "--worker", name, "--history-dir", directory / "new" / name)
            copy.add_worker(name, "--history-dir", directory / "new" / name)
        wait_settled(copy, 2)
        done = attempt("backup", directory / "backup", *at(copy.front))
        check("the copy has all shards", done.returncode == 0 and b"usage from 2023-" in done.stderr, done)
