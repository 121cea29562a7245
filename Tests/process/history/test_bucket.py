"""--history-bucket: the history outlives workers and their disks, and a failing bucket costs nothing else."""

import contextlib
import hashlib
import http.server
import os
import signal
import threading
import time
from typing import ClassVar

import pytest
from weirtest import capture, check, datagram, equal, running, serving, wait_equal, wait_until
from weirtest.buckets import ACCESS_KEY, SECRET_KEY
from weirtest.clusters import clustered
from weirtest.diagnostics import doctor
from weirtest.history_cluster import COUNTS, sending, wait_settled
from weirtest.history_samples import START, incompressible, packet, polls, send, totals
from weirtest.links import Link
from weirtest.switches import replayed

from history.bucket_settings import (
    PREFIX,
    credentials,  # noqa: F401
    options,
)
from history.support import storage_is_up


def bucket_error(server):
    return server.json("/history/json").get("bucketError", "")


@pytest.mark.parametrize("replicas", [1, 2])
def test_scaling_and_loss_of_all_disks(bucket, directory, replicas):
    with clustered(
        workers=0, replicas=replicas, options=["--shards", 16, "--min-workers", 2, "--freeze-max", 1]
    ) as cluster:

        def add_workers(*numbers, interval=1, port=bucket.port):
            for number in numbers:
                cluster.add_worker(f"worker-{number}", *options(port, directory / str(number), interval))

        front = cluster.front
        link = Link(bucket.port)
        add_workers(1, 2)
        wait_settled(cluster, 2)
        with sending(cluster) as sender:
            # Only the upload at their end can have their data.
            add_workers(3, interval=240, port=link.port)
            add_workers(4, interval=240)
            wait_settled(cluster, 4)
            sender.send_more()
        wait_equal("four workers have everything", lambda: totals(front, COUNTS), sender.expected)
        status = front.json("/history/json")
        query = f"/history/flows/ALL/json?{COUNTS}&from={status['from'] + 1}&to={status['to']}"
        expected = front.json(query)
        link.cut()
        cluster.workers[2].signal(signal.SIGTERM)
        wait_settled(cluster, 3)
        wait_equal("a leaving worker responds during its last upload", lambda: front.json(query), expected)
        link.heal()
        equal("and stops", cluster.workers[2].wait_exit(60), 0)
        equal("which changes no result", front.json(query), expected)
        equal("another one leaves", cluster.workers[3].terminate(60), 0)
        equal("which changes none either", front.json(query), expected)
        wait_settled(cluster, 2)
        sender.turn()
        wait_equal("every datagram is counted once", lambda: totals(front, COUNTS), sender.expected)
        equal("without gaps", front.json("/history/json")["gaps"], [])

        with serving("--sflow-port", "0", *options(bucket.port, directory / "observer")) as observer:
            wait_equal("the bucket has everything", lambda: totals(observer, COUNTS), sender.expected, 60)
        for worker in cluster.workers[:2]:
            worker.kill()
        lost = int(1000 * time.time())
        add_workers(5, 6)
        wait_settled(cluster, 2)
        wait_equal("workers with empty disks serve it", lambda: totals(front, COUNTS), sender.expected, 30)
        equal("with the same result", front.json(query), expected)
        gaps = front.json(f"/history/flows/ALL/json?from={lost}&to={lost + 1}")["gaps"]
        errors = [line for line in cluster.log().splitlines() if "[HistoryStorage] Failed to read" in line]
        equal("no object was missing", errors, [])
        equal("the time since the last upload is a gap", [gap["missingShards"] for gap in gaps], [16])


def test_another_server_reads_the_archive(bucket, directory):
    # They precede the manifests, which are therefore on the second page of the listing.
    foreign = f"/{PREFIX}/manifests/0-[1-1001]"
    equal("another program writes to the bucket", bucket.request("PUT", foreign), {200})
    hours, agent = 3, "2001:db8::1"
    datagrams = [(20 * n, "10.0.0.1", datagram(agent, n + 1, packet(n + 1, 10 + n % 5))) for n in range(180 * hours)]
    datagrams += polls(3600 * hours, 2, "10.0.0.2")
    # Segments of several parts.
    sample = incompressible(1000)
    datagrams += [(3 * n, "10.0.0.3", datagram("10.0.0.3", n + 1, sample(n + 1))) for n in range(1200 * hours)]
    path = capture(directory / "a.pcap", sorted(datagrams, key=lambda one: one[0]))
    queries = [
        f"/history/{route}&from={START}&to={START + 3_500_000 * hours}"
        for route in [
            f"flows/{agent}/json?keys=ipsource",
            # The range of ALL allows for the switch without samples, which needs the inventory.
            f"flows/{agent};10.0.0.3/json?keys=ipsource&step=1h&aggMode=dedup",
            "flows/ALL/json?keys=ipsource&step=1h&basedOn=summaries&aggMode=max",
            "metric/ALL/ifinoctets/json?step=1h",
            "metric/ALL/sum:ifinoctets/json?step=5m",
            "usage/ALL/json?n=10",
        ]
    ]
    with replayed(path, *options(bucket.port, directory / "first"), "--history-payload") as server:
        expected = [server.json(query) for query in queries]
        check("there is data", all(one.get("flows") or one.get("rows") or one["series"] for one in expected), expected)
        check("also from summaries", "summaries" in expected[2]["basedOn"], expected[2])
        server.terminate(30)
    file = directory / "credentials"
    file.write_text(f"[default]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = wrong\n")
    arguments = [*options(bucket.port, directory / "second"), "--history-bucket-credentials-file", file]
    with serving("--sflow-port", "0", *arguments) as server:
        wait_until("a wrong key is reported", lambda: "403 SignatureDoesNotMatch" in bucket_error(server))
        check("also by weir doctor", "The history bucket fails" in doctor(server.http)[1])
        check("and leaves a gap", server.json(queries[0])["gaps"])
        file.write_text(file.read_text().replace("wrong", SECRET_KEY))
        wait_equal("the file is reloaded", lambda: bucket_error(server), "", 30)
        wait_equal("the facts are imported", lambda: server.json(queries[-1])["rows"][0]["warnings"], [], 30)
        for query, result in zip(queries, expected, strict=True):
            equal(query, server.json(query), result)
        equal("payload was not uploaded", totals(server, f"keys=ipid&from={START}"), {})
    equal("the other objects remain", bucket.request("GET", foreign), {200})


def test_replacement_overlaps(bucket, directory):
    with (
        serving("--sflow-port", "0", *options(bucket.port, directory / "old")) as old,
        serving("--sflow-port", "0", *options(bucket.port, directory / "new")) as new,
    ):
        wait_until("the replacement records", lambda: not new.json("/history/flows/ALL/json?from=-1s")["gaps"])
        query = f"value=frames&from={int(1000 * time.time()) - 500}"
        send(old, 1, 100)
        send(new, 101, 50)
        wait_equal("it counts the traffic of both", lambda: totals(new, query), {"": 150_000}, 30)
        send(old, 151, 1)
        wait_until("traffic at both is a gap", lambda: new.json(f"/history/flows/ALL/json?{query}")["gaps"], 30)


def test_agents_that_share_a_source(directory):
    """Without stored counting rules, a server infers them from other intervals than the one that recorded."""
    datagrams = [(20 * n, "10.0.0.1", datagram("10.0.0.1", n + 1, packet(n + 1, n % 5))) for n in range(45)]
    datagrams += [(3 * n, "10.0.0.3", datagram("10.0.0.3", n + 1, packet(n + 1))) for n in range(300)]
    query = f"/history/flows/ALL/json?aggMode=dedup&from={START}&to={START + 890_000}"
    arguments = ["--history-dir", directory / "history"]
    with replayed(capture(directory / "a.pcap", sorted(datagrams)), *arguments) as server:
        low, high = server.json(query)["flows"][0]["range"]
        server.terminate(30)
    with serving("--sflow-port", "0", *arguments) as server:
        total = server.json(query)["flows"][0]["total"]
    check("its total is within the first range", low <= total <= high, (low, total, high))


class FullBucket(http.server.BaseHTTPRequestHandler):
    """SeaweedFS would accept requests without the hash of their body."""

    responds = threading.Event()
    hashes_match: ClassVar[set[bool]] = set()

    def do_GET(self):
        self.respond(200, b"<ListBucketResult></ListBucketResult>")

    def do_PUT(self):
        self.respond(403, b"<Error><Code>QuotaExceeded</Code></Error>")

    def respond(self, status, body):
        digest = hashlib.sha256(self.rfile.read(int(self.headers.get("content-length", 0)))).hexdigest()
        is_signed = "x-amz-content-sha256" in self.headers["authorization"]
        self.hashes_match.add(is_signed and self.headers.get_all("x-amz-content-sha256") == [digest])
        self.responds.wait()
        with contextlib.suppress(ConnectionError):
            self.send_response(status)
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_):
        pass


def test_slow_full_and_unreachable_bucket(directory):
    mock = http.server.ThreadingHTTPServer(("127.0.0.1", 0), FullBucket)
    threading.Thread(target=mock.serve_forever, daemon=True).start()
    with serving("--sflow-port", "0", *options(mock.server_port, directory)) as server:

        def incidents():
            found = server.json("/incidents/json")["incidents"]
            return [one for one in found if one["kind"] == "history_storage_failing"]

        send(server, 1, 100)
        equal("a slow bucket stops neither ingest nor queries", totals(server, "value=frames"), {"": 100_000})
        wait_equal("it has a metric", lambda: storage_is_up(server), {"disk": True, "bucket": False}, 20)
        FullBucket.responds.set()
        wait_until("a full one is reported", lambda: "QuotaExceeded" in bucket_error(server), 20)
        mock.shutdown()
        mock.server_close()
        send(server, 101, 100)
        wait_until("an incident opens", incidents, 60)
        check("the key is not shown", SECRET_KEY not in str([server.errors, incidents()]))
    equal("each request signs the hash of its body", FullBucket.hashes_match, {True})
    with serving("--sflow-port", "0", "--history-dir", directory) as server:
        equal("the directory has everything", totals(server, "value=frames"), {"": 200_000})


def test_invalid_settings(directory):
    del os.environ["AWS_SECRET_ACCESS_KEY"]
    for arguments, error in [
        (options(1, directory)[:2], "requires a history directory"),
        (options(1, directory), "AWS_SECRET_ACCESS_KEY"),
        (["--history-bucket", "s3://history", "--history-dir", directory], "https://HOST/BUCKET"),
    ]:
        with running("serve", "--http-port", "0", "--sflow-port", "0", *arguments) as server:
            check(error, server.wait_exit() != 0 and error in "".join(server.errors), server.errors)
