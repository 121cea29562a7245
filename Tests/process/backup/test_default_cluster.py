"""A cluster without any setting is restored without any option."""

import contextlib
import os

import pytest
from alerts.support import put
from weirtest import Rest, check, default_state, equal, wait_equal
from weirtest.clusters import Cluster, Node
from weirtest.history_cluster import wait_settled

from backup.support import at, fail, files, succeed

pytestmark = pytest.mark.timeout(200)
CREDENTIALS = ["admin-password", "read-token"]


class DefaultCoordinator(Rest, Node):
    def __init__(self):
        super().__init__("coordinator", "--http-port", 0, "--cluster-port", 0, "--cluster-address", "127.0.0.1")
        self.http = int(self.ready["http"])

    def status(self):
        return self.json("/cluster/json")


@contextlib.contextmanager
def default_cluster():
    with contextlib.closing(Cluster(workers=0, coordinators=0)) as cluster:
        cluster.coordinators.append(DefaultCoordinator())
        for _ in range(2):
            cluster.workers.append(Node("worker", *cluster.addresses))
        wait_settled(cluster, 2)
        yield cluster


def credentials(base):
    return [(base / "weir/coordinator" / name).read_text() for name in CREDENTIALS]


def test_restore(directory, monkeypatch):
    original, copy, backup = directory / "original", directory / "copy", directory / "backup"
    monkeypatch.chdir(directory)
    os.environ.update(default_state(original))
    with default_cluster() as cluster:
        front = cluster.front
        put(front, "/flow/pairs/json", keys="ipsource", value="bytes")
        wait_equal("it has credentials", lambda: len(credentials(original)), 2)
        succeed("backup", backup, *at(front))

    os.environ.update(default_state(copy))
    succeed("restore", backup)
    equal("the credentials", credentials(copy), credentials(original))
    check("are private", all((copy / "weir/coordinator" / name).stat().st_mode & 0o077 == 0 for name in CREDENTIALS))
    equal("the histories", sorted(path.parts[-3] for path in copy.glob("weir/workers/*/history/index")), ["1", "2"])
    fail("--replace", "restore", backup)
    with default_cluster() as cluster:
        front = cluster.front
        wait_equal("the definitions", lambda: list(front.json("/flow/json")), ["pairs"])
        wait_equal("the password applies", lambda: any("with the password in" in line for line in front.errors), True)
        for worker in cluster.workers:
            worker.kill()
        before = files(copy / "weir/workers")
        fail("stop all coordinators first", "restore", backup, "--replace", "--discard-history")
        check("a refused restore discards no history", files(copy / "weir/workers") == before)
