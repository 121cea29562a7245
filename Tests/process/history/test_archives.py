"""Archives say whose they are: clusters that share a bucket URL, lost objects, and mistaken retention periods."""

import contextlib
import os
import time

import pytest
from weirtest import capture, check, datagram, equal, running, serving, wait_equal, wait_until
from weirtest.clusters import clustered
from weirtest.compatibility.directory_bucket import serving_bucket
from weirtest.diagnostics import doctor
from weirtest.history_cluster import COUNTS, sending, wait_settled
from weirtest.history_samples import packet, totals
from weirtest.switches import replayed


@pytest.fixture
def options(directory):
    with serving_bucket(directory) as bucket:
        yield lambda name: [*bucket, "--history-bucket-interval", 1, "--history-dir", directory / name]


@contextlib.contextmanager
def two_workers(options, name, replicas=1):
    with clustered(workers=0, replicas=replicas, options=["--shards", 16, "--min-workers", 2]) as cluster:
        for number in (1, 2):
            cluster.add_worker(f"worker-{number}", *options(f"{name}-{number}"))
        wait_settled(cluster, 2)
        yield cluster


def test_replacement_cluster(options):
    with two_workers(options, "old") as old:
        with sending(old) as sender:
            pass
        with two_workers(options, "new") as new:
            ingest = new.add_ingest("ingest-1", "--sflow-port=0")

            def is_sharing_reported():
                return all("bucketWarning" in cluster.front.json("/history/json") for cluster in (old, new))

            wait_until("both report the sharing", is_sharing_reported, 60)
            check("so does weir doctor", "The history bucket is shared" in doctor(old.front.http)[1])
            wait_equal("the idle cluster displaces nothing", lambda: totals(old.front, COUNTS), sender.expected)
            wait_equal("it reads the other's traffic", lambda: totals(new.front, COUNTS), sender.expected, 30)
            wait_equal("all has been uploaded", lambda: new.front.json("/history/json")["gaps"], [], 60)
            for worker in old.workers:
                worker.kill()
            sender.port = int(ingest.ready["sflow"])
            sender.turn()
            wait_equal("the replacement has both histories", lambda: totals(new.front, COUNTS), sender.expected)
            equal("without gaps", new.front.json("/history/json")["gaps"], [])


def test_lost_objects_of_one_replica(options, directory):
    with two_workers(options, "cluster", replicas=2) as cluster:
        with sending(cluster) as sender:
            pass
        cluster.add_worker("worker-3")
        wait_settled(cluster, 3)
        for worker in cluster.workers[:2]:
            equal("a worker leaves", worker.terminate(60), 0)
    parts = {path: path.read_bytes() for path in directory.glob("bucket/*archives*segment*")}
    archives = sorted({path.name.split("%2F")[-2] for path in parts})
    assert len(archives) == 2, archives
    with serving("--sflow-port", "0", "--history-bucket-cache", 0, *options("reader")) as server:
        for archive in archives:
            for path, contents in parts.items():
                path.write_bytes(contents)
                if archive in path.name:
                    path.unlink()
            equal("the other replica is read", totals(server, COUNTS), sender.expected)
        wait_until("an incident opens", lambda: "history_storage_failing" in server.get("/incidents/json").text, 60)
        for path in parts:
            path.unlink(missing_ok=True)
        response = server.get(f"/history/flows/ALL/json?{COUNTS}")
        check("without any replica, a gap has the reason", "missing from the bucket" in response.text, response.text)
        check("and so has a warning", "was not read" in str(response.headers), response.headers)


def test_retention_of_another_process(options, directory):
    path = capture(directory / "a.pcap", [(n, "10.0.0.1", datagram("10.0.0.1", n, packet(n))) for n in range(1, 11)])
    with replayed(path, *options("lost"), "--history-retention", "3650d") as server:
        server.terminate(30)
    objects = list(directory.glob("bucket/*"))
    for path in objects:
        os.utime(path, (time.time() - 3600,) * 2)

    def is_logged(server, text):
        return any(text in line for line in server.errors)

    with serving("--sflow-port", "0", *options("mistaken"), "--history-retention", 365) as server:
        wait_until("the missing unit is reported", lambda: is_logged(server, "means 365 seconds"))
        wait_until("the archive is inspected", lambda: is_logged(server, "records a longer period"))
    check("nothing is deleted", all(path.exists() for path in objects))
    with running("serve", "--check", *options("explicit"), "--history-bucket-retention", 365) as server:
        check("the override requires a unit", server.wait_exit() != 0 and is_logged(server, "with a unit"))
    with serving("--sflow-port", "0", *options("explicit"), "--history-bucket-retention", "365s") as server:
        wait_until("its deletion is logged", lambda: is_logged(server, "Deleted expired objects"))
        check("the archive is gone", not any(path.exists() for path in objects))
