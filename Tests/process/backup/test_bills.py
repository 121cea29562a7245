"""A restored server or cluster has the bills and the state of its original."""

import json
import shutil

import pytest
from alerts.support import put
from weirtest import capture, check, equal, serving, wait_equal, wait_until
from weirtest.billing import feed, wait_for_run
from weirtest.clusters import Etcd, clustered
from weirtest.history_cluster import wait_settled
from weirtest.kubernetes import ENCRYPTION_KEY_SECRET, fake_kubernetes
from weirtest.switches import replayed

from backup.billing_state import INTERVAL, configure, expect, observe_original, traffic
from backup.support import LOOPBACK, at, attempt, fail, files, succeed

pytestmark = pytest.mark.timeout(200)


def flows(node):
    return node.json(f"/history/flows/ALL/json?keys=ipsource&aggMode=sum&exact=true&{INTERVAL}")["flows"]


def test_server(directory):
    network, data = traffic(), directory / "data"
    for path in "apps/tool/html/index.html", "store/tool~main.js/counter":
        (data / path).parent.mkdir(parents=True)
        (data / path).write_text(path * 100_000)
    with replayed(capture(directory / "all.pcap", network.sent), "--data-dir", data) as server:
        configure(server, network)
        original, original_flows = observe_original(server), flows(server)
        check("there are samples", original_flows)
        succeed("backup", directory / "usage", *at(server))
        with_samples = succeed("backup", "-", "--samples", *at(server))
        audit = server.json("/audit/json")
    equal("the file is private", (directory / "usage").stat().st_mode & 0o777, 0o600)

    succeed("restore", directory / "usage", "--data-dir", directory / "small")
    succeed("restore", "-", "--data-dir", directory / "full", stdin=with_samples)
    for name, expected_flows in ("small", []), ("full", original_flows):
        with serving(*LOOPBACK, "--data-dir", directory / name) as copy:
            expect(copy, original)
            equal("flows", flows(copy), expected_flows)
            wait_equal("the audit log", lambda copy=copy: copy.json("/audit/json"), audit)
            equal("no file is damaged", copy.json("/history/json").get("diskError"), None)
        for folder in "apps", "store":
            check(f"the folder {folder}", files(directory / name / folder) == files(data / folder))


@pytest.fixture
def store(request, directory, monkeypatch):
    if request.param == "file":
        yield f"file:{directory}/store"
    elif request.param == "etcd":
        if not shutil.which("etcd"):
            pytest.skip("etcd is not installed")
        with Etcd(str(directory)) as etcd:
            yield etcd.store
    else:
        with fake_kubernetes(directory) as api:
            api.create(ENCRYPTION_KEY_SECRET)
            yield "kubernetes"
            check("no ConfigMap has a secret", not api.reveals("s3cret"))


@pytest.mark.parametrize("store", ["file", "etcd", "kubernetes"], indirect=True)
def test_cluster(directory, store):
    network, backup, workers = traffic(), directory / "backup", ["worker-1", "worker-2"]
    with clustered(workers=0, coordinators=2, options=["--shards", 48], store=store) as cluster:
        for name in workers:
            cluster.add_worker(name, "--history-dir", directory / name)
        wait_settled(cluster, 2)
        feed(cluster, directory, network.sent)
        configure(cluster.front, network)
        wait_for_run(cluster.front, "counter-gaps")
        original, original_id = observe_original(cluster.front), cluster.front.status()["clusterId"]
        follower = next(node for node in cluster.coordinators if not node.leads)
        succeed("backup", backup, *at(follower))

        before = backup.read_bytes()
        cluster.workers[1].kill()
        fail("worker-2", "backup", backup, *at(follower))
        check("the last backup remains", backup.read_bytes() == before and not list(directory.glob("backup.*")))
        for node in cluster.coordinators:
            node.terminate()

    fail("worker-1, worker-2", "restore", backup)
    fail("--replace", "restore", backup, "--store", store)
    succeed("restore", backup, "--store", store, "--replace")
    with clustered(workers=0, store=store) as copy:
        for name in workers:
            succeed("restore", backup, "--worker", name, "--data-dir", directory / "new" / name)
            copy.add_worker(f"new-{name}", "--history-dir", directory / "new" / name / "history")
        status = copy.wait_map(2)
        equal("the number of shards", status["shards"], 48)
        copy_id = wait_until("it has an ID", lambda: copy.front.status().get("clusterId"))
        check("of its own", copy_id != original_id)
        expect(copy.front, original)
        check("that is not promoted", "weir promote" in json.dumps(copy.front.json("/warnings/json")))


def test_a_worker_has_left_with_its_history(directory):
    with clustered(workers=0, options=["--shards", 48]) as cluster:
        for name in "worker-1", "worker-2":
            cluster.add_worker(name, "--history-dir", directory / name)
        wait_settled(cluster, 2)
        feed(cluster, directory, traffic().sent)
        equal("a worker stops", cluster.workers[1].terminate(60), 0)
        wait_settled(cluster, 1)
        # It serves its history for a moment longer.
        wait_until("it is gone", lambda: cluster.front.json("/history/json")["gaps"])
        fail("--allow-gaps", "backup", directory / "backup", *at(cluster.front))
        succeed("backup", directory / "backup", "--allow-gaps", *at(cluster.front))


def test_a_worker_has_no_directory(directory):
    with clustered(workers=1, options=["--shards", 48]) as cluster:
        cluster.add_worker("worker-2", "--history-dir", directory / "history")
        wait_settled(cluster, 2)
        feed(cluster, directory, traffic().sent)
        fail("worker-1 has no history directory", "backup", directory / "backup", *at(cluster.front))
        done = attempt("backup", directory / "backup", "--allow-gaps", *at(cluster.front))
        check("the period is stated", done.returncode == 0 and b"usage from 2023-" in done.stderr, done)


def test_a_running_cluster_is_not_replaced(directory):
    with clustered(workers=1, options=["--shards", 4]) as cluster:
        succeed("backup", directory / "backup", *at(cluster.front))
        put(cluster.front, "/flow/later/json", value="bytes")
        fail("stop all coordinators", "restore", directory / "backup", "--store", cluster.store, "--replace")
        check(
            "it has its definitions",
            b"later" in succeed("coordinator", "--store", cluster.store, "--export-definitions"),
        )
