"""Faults in a cluster, and what users see of them: processes are killed, paused and sent invalid data, while traffic with known
results flows, one client polls for events, and another queries continuously. Every answer must be complete or state what is
missing."""

import collections
import random
import shutil

import pytest
from weirtest import streams
from weirtest.clusters import *
from weirtest.traffic import *

from cluster.live_load import AGENTS, OPTIONS, check_books, check_no_gap, each_size, ports, put_and_query, under_load
from cluster.support import member

pytestmark = pytest.mark.timeout(170)

COMPLETE = {"Weir-Require": "complete"}


def ingest_load(front, name):
    return next(member["load"] for member in front.status()["members"] if member["name"] == name)


# --- Two copies of each shard ------------------------------------------------------------------------------------------

@pytest.mark.load_sensitive
@each_size(20_000)
def test_two_replicas(shards, rate):
    options = [*OPTIONS, "--shards", shards]
    with clustered(workers=3, replicas=2, options=options) as cluster, under_load(cluster, rate) as load:
        front = cluster.front
        for node in cluster.nodes():
            equal(f"{node.name} is alive and ready", (node.probe("/healthz"), node.probe("/readyz")), (200, 200))

        begin = time.monotonic()
        epoch = front.status()["epoch"]
        cluster.workers[2].signal(signal.SIGSTOP)
        pause_until(begin + 1)
        cluster.workers[2].signal(signal.SIGCONT)
        load.wait_rounds(1)
        check_no_gap("a worker paused for a second", load, begin)
        equal("a worker paused for a second: nothing has moved", front.status()["epoch"], epoch)

        begin = time.monotonic()
        bad_peers(cluster)
        check_no_gap("bad peers", load, begin)

        begin = time.monotonic()
        cluster.workers[0].kill()
        cluster.wait_map(2)
        figure("from kill -9 to a map without the worker, s", f"{time.monotonic() - begin:.1f}")
        load.wait_rounds(2)
        load.traffic.stop()
        check_no_gap("worker killed", load, begin)
        equal("worker killed: no shard has lost anything", front.status()["lostShards"], 0)
        figure("datagrams sent", load.traffic.sent)
        check_books("worker killed", front, load.traffic.sent)
        load.check_events("worker killed")
        # A member reports its counters with its heartbeats.
        wait_until("the ingest node says that it received all", lambda: ingest_load(front, "ingest-1")["datagrams"] == load.traffic.sent)
        load.stop()
        ingest_replaced(cluster, load.traffic)


def pause_until(when):
    """Waits for a fault that lasts a given time, when there is no condition to wait for."""
    time.sleep(max(0.0, when - time.monotonic()))


def ingest_replaced(cluster, before):
    front = cluster.front
    cluster.ingests[0].kill()
    wait_until("the dead ingest node is no member", lambda: member(front, "ingest-1") is None, 20)
    ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
    wait_until("the new ingest node is ready", lambda: ingest.probe("/readyz") == 200)
    after = Traffic(int(ingest.ready["sflow"]), AGENTS, 5_000)
    after.agents, after.rounds = before.agents, before.rounds
    after.start()
    wait_until("a round of traffic", lambda: after.rounds > before.rounds)
    after.stop()
    check_books("ingest node replaced", front, before.sent + after.sent)
    settled = lambda: ingest_load(front, "ingest-1")["datagrams"] >= after.sent and ingest_load(front, "ingest-1")["queued"] == 0
    wait_until("the new ingest node's books are told", settled)
    counts = ingest_load(front, "ingest-1")
    equal("the new ingest node's books balance", (counts["datagrams"], counts["dropped"]), (after.sent, 0))


@pytest.mark.load_sensitive
@each_size(10_000)
def test_paused_owner(shards, rate):
    """The pause is so long that the worker's shards move to their replicas: when it continues, its state is obsolete."""
    with clustered(workers=3, replicas=2, options=[*OPTIONS, "--shards", shards]) as cluster, under_load(cluster, rate) as load:
        front, worker = cluster.front, cluster.workers[1]
        begin = time.monotonic()
        worker.signal(signal.SIGSTOP)
        cluster.wait_map(2)
        pause_until(begin + 6)
        worker.signal(signal.SIGCONT)
        wait_until("the paused worker is back", lambda: member(front, worker.name)["state"] == "up")
        wait_until("it knows the map", lambda: member(front, worker.name)["epoch"] == front.status()["epoch"])
        equal("owner paused: it answers for no shards", member(front, worker.name).get("primaryShards", 0), 0)
        load.wait_rounds(2)
        load.traffic.stop()
        check_no_gap("owner paused", load, begin)
        check_books("owner paused", front, load.traffic.sent)
        load.check_events("owner paused")
        equal("owner paused: no shard has lost anything", front.status()["lostShards"], 0)


# --- One copy of each shard --------------------------------------------------------------------------------------------

def test_one_replica():
    with clustered(workers=3, replicas=1, options=OPTIONS) as cluster, under_load(cluster, 5_000) as load:
        front = cluster.front
        owned = member(front, "worker-1")["primaryShards"]
        cluster.workers[0].kill()
        killed = time.monotonic()
        expected = f"{1024 - owned}/1024"
        answer = wait_until("an answer says what is missing", lambda: partial(front), 4)
        equal("worker killed: the answer says how much is missing", answer.headers["weir-shards"], expected)
        refused = front.ask(Asker.PATH, headers=COMPLETE)
        equal("worker killed: who asks for all gets none", (refused.status, refused.headers["weir-shards"]), (503, expected))
        check("worker killed: and a reason", "shards" in refused.text, refused.text)
        status = cluster.wait_map(2)
        figure("from kill -9 to a map without the worker, s", f"{time.monotonic() - killed:.1f}")
        equal("worker killed: its shards are named as lost", status["lostShards"], owned)
        wait_until("answers are whole again", lambda: whole(front) and ports(front) == AGENTS)
        equal("taken over: who asks for all gets it", front.ask(Asker.PATH, headers=COMPLETE).status, 200)
        cold = front.ask(Asker.PATH, headers={"Weir-Require": "warm"})
        equal("taken over: a warm result is refused", (cold.status, cold.headers["weir-warming"]), (503, str(owned)))
        check("taken over: Prometheus sees the warming shards", f"sflow_cluster_shards_warming {owned}\n" in front.get("/prometheus/cluster/txt").text)
        answers = load.asker.since(killed)
        equal("worker killed: every question was answered", {status for _, _, status, _, _ in answers}, {200})
        unsaid = [a for a in answers if a[3] == "1024/1024" and a[4] < AGENTS and a[0] < killed + 2]
        equal("worker killed: no smaller number without a word", unsaid, [])
        long_pause(cluster, load)


def partial(front):
    answer = front.ask(Asker.PATH)
    return answer if answer.status == 200 and answer.headers["weir-shards"] != "1024/1024" else None


def whole(front):
    answer = front.ask(Asker.PATH)
    return answer.status == 200 and answer.headers["weir-shards"] == "1024/1024"


def long_pause(cluster, load):
    front, worker = cluster.front, cluster.workers[1]
    worker.signal(signal.SIGSTOP)
    begin = time.monotonic()
    cluster.wait_map(1)
    figure("from a pause to a map without the worker, s", f"{time.monotonic() - begin:.1f}")
    pause_until(begin + 6)
    known = len(load.poller.events)
    worker.signal(signal.SIGCONT)
    wait_until("the paused worker is back", lambda: member(front, worker.name)["state"] == "up")
    wait_until("it knows the map", lambda: member(front, worker.name)["epoch"] == front.status()["epoch"])
    equal("a worker paused for six seconds: it has no shards now", member(front, worker.name).get("primaryShards", 0), 0)
    wait_until("answers are whole", lambda: whole(front) and ports(front) == AGENTS)
    load.wait_rounds(2)
    load.traffic.stop()
    load.stop()
    seen = collections.Counter((event["agent"], event["timestamp"]) for event in load.poller.events)
    equal("a worker paused for six seconds: no event came twice", [key for key, count in seen.items() if count > 1], [])
    stale = [event for event in load.poller.events[known:] if event["age"] > 4000]
    equal("a worker paused for six seconds: it tells nothing stale", stale, [])
    equal("a worker paused for six seconds: the client learns of this loss and of the crash", len(load.poller.losses), 2)


# --- Bad peers ---------------------------------------------------------------------------------------------------------

def bad_peers(cluster):
    """Sends invalid data to the cluster port of each role. The caller checks that nothing else is affected."""
    bad_messages(cluster)
    many_messages(cluster)
    for node in cluster.nodes():
        for garbage in garbage_bytes():
            with socket.create_connection(("127.0.0.1", node.cluster), 5) as peer:
                peer.sendall(garbage)
                peer.settimeout(10)
                check(f"garbage to {node.name}: the connection is closed", closes(peer))
    for path in ("/weir/member", "/weir/forward"):
        refused = request(cluster.front.cluster, path, "POST").status
        check(f"HTTP/1.1 POST to {path}: refused", 400 <= refused < 600, refused)
    for node in cluster.nodes():
        check(f"bad peers: {node.name} lives and is ready", node.is_running and node.probe("/readyz") == 200)
        named = [line for line in node.errors if "Protocol violation by a peer" in line]
        check(f"bad peers: {node.name} does not fill its log with it", len(named) <= 1, named)
    tools(cluster)


def garbage_bytes():
    """An empty connection, incomplete HTTP/2, and TLS to a port without TLS."""
    noise = random.Random(7).randbytes(4096)
    return noise, b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + noise, b"\x16\x03\x01" + bytes(512)


def bad_messages(cluster):
    """Messages with correct framing and invalid content."""
    if not shutil.which("curl"):
        return skip("bad messages", "no curl")
    front, worker = cluster.front, cluster.workers[1]
    refusals = member(front, worker.name)["load"]["refusedMessages"]
    # The format is in EnvelopeMessage.swift: kind, epoch, number, time, count, progress; shard, weight, arrival, family, source,
    # length, bytes.
    header = lambda kind, count: struct.pack(">BQQqI32x", kind, 1, 1, 0, count)
    envelope = lambda shard: struct.pack(">HBqB4sI", shard, 1, 1, 4, bytes(4), 4) + bytes(4)
    messages = {
        "a shard that is none": header(1, 1) + envelope(65535),
        "cut off": (header(1, 1) + envelope(0))[:-3],
        "more than was said": header(1, 1) + envelope(0) + b"\0",
        "a count that is none": header(1, 2**32 - 1),
        "a kind that is none": header(99, 0),
    }
    for message in messages.values():
        send_stream(worker.cluster, "/weir/envelopes", message, "weir-incarnation: 4711")
    counted = lambda: member(front, worker.name)["load"]["refusedMessages"] - refusals
    wait_until("the worker tells what it has refused", lambda: counted() >= len(messages))
    equal(f"messages with {', '.join(messages)}: refused, and counted", counted(), len(messages))
    wait_until("the log names the peer", lambda: any("malformed message from an ingest node" in line for line in worker.errors))
    for nonsense in (b"\x01\xff\xff", b"", garbage_bytes()[0][:300]):
        send_stream(front.cluster, "/weir/member", nonsense)
        send_stream(worker.cluster, "/weir/ask", nonsense)
    equal("nonsense joins: nobody new", len(front.status()["members"]), len(cluster.workers) + len(cluster.ingests))


def many_messages(cluster):
    """A worker passes on the messages that arrive together in one step, and has fewer batches than these."""
    if not shutil.which("curl"):
        return skip("many messages", "no curl")
    # Without datagrams, which would reach only one replica. The last has an invalid kind.
    messages = [struct.pack(">BQQqI32x", 1 if number <= 300 else 99, 1, number, 0, 0) for number in range(1, 302)]
    worker = cluster.workers[1]
    refused = lambda: member(cluster.front, worker.name)["load"]["refusedMessages"]
    before = refused()
    send_stream(worker.cluster, "/weir/envelopes", messages, "weir-incarnation: 4712")
    wait_equal("the worker reads 300 messages, and refuses the invalid one behind them", refused, before + 1)


def closes(peer):
    try:
        while peer.recv(65536):
            pass
        return True
    except ConnectionResetError:
        return True
    except TimeoutError:
        return False


def send_stream(port, path, message, *headers):
    """Sends a framed message, or a list of them, over HTTP/2 with curl, like a node of the cluster. The kind of refusal varies; the
    caller checks the refusal itself."""
    framed_message = b"".join(b"\0" + struct.pack(">I", len(one)) + one for one in (message if isinstance(message, list) else [message]))
    streams.post(port, path, [*streams.member_headers(port), *headers], framed_message)


def tools(cluster):
    """Sends requests of other programs to the internal port of each role."""
    for node in [cluster.ingests[0], cluster.workers[1], cluster.front]:
        url = f"http://127.0.0.1:{node.cluster}/healthz"
        for command in (["curl", "--silent", "--fail", url], ["curl", "--silent", "--fail", "--http2-prior-knowledge", url]):
            answer = subprocess.run(command, capture_output=True, timeout=20)
            equal(f"{node.name}: {' '.join(command[:-1])}", (answer.returncode, answer.stdout), (0, b"ok\n"))
        if shutil.which("nghttp"):
            answer = subprocess.run(["nghttp", "--null-out", "--stat", url], capture_output=True, timeout=20)
            check(f"{node.name}: nghttp", answer.returncode == 0 and b" 200 " in answer.stdout, answer.stdout.decode())
        else:
            skip(f"{node.name}: nghttp", "it is not installed")
        if shutil.which("h2load"):
            answer = subprocess.run(["h2load", "-n", "500", "-c", "4", "-m", "10", url], capture_output=True, timeout=30)
            check(f"{node.name}: h2load", b"500 succeeded, 0 failed" in answer.stdout, answer.stdout.decode())
        else:
            skip(f"{node.name}: h2load", "it is not installed")


# --- Coordinators and their store --------------------------------------------------------------------------------------

def leader_killed(kind, store=None, etcd=None, limit_seconds=5.0):
    with clustered(workers=2, coordinators=2, options=OPTIONS, store=store) as cluster:
        leader = wait_until("one leads", lambda: next((node for node in cluster.coordinators if node.leads), None))
        follower = next(node for node in cluster.coordinators if node is not leader)
        wait_until("the other one follows", lambda: follower.ask("/cluster/json").status == 200)
        what = f"leader killed ({kind})"
        put_and_query(f"{what}, before", follower, cluster)
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        traffic = Traffic(int(ingest.ready["sflow"]), AGENTS, 5_000)
        traffic.start()
        asker = Asker(follower)
        try:
            wait_until("all ports are seen", lambda: ports(follower) == AGENTS, 20)
            asker.start()
            leader.kill()
            killed, lateness = time.monotonic(), Lateness()
            wait_until("another leads", lambda: follower.leads, 60)
            took, late = time.monotonic() - killed, lateness.seconds
            figure("from kill -9 to another leader, s", f"{took:.1f}, of which the machine was late {late:.1f}")
            check(f"{what}: another leads within {limit_seconds} s", took - late <= limit_seconds, (took, late))
            put_and_query(f"{what}, after", follower, cluster)
            bad = [answer for answer in asker.since(killed) if answer[2:] != (200, "1024/1024", AGENTS)]
            equal(f"{what}: the other answered all the time, all of it", bad, [])
            names = {node.name for node in cluster.workers + cluster.ingests}
            wait_until("all have joined the new leader", lambda: {m["name"] for m in follower.status()["members"]} == names)
            equal(f"{what}: nothing was taken from anybody", follower.status()["lostShards"], 0)
            if etcd:
                store_killed(cluster, follower, etcd, asker)
        finally:
            traffic.stop()
            if asker.is_alive():
                asker.stop()
        check_books(what, follower, traffic.sent)


def store_killed(cluster, leader, etcd, asker):
    etcd.kill()
    begin = time.monotonic()
    put = leader.ask("/flow/early/json", "PUT", body=b"{keys:'ipsource',value:'bytes'}", timeout=30)
    # Alternatively the coordinator knows by then that it does not lead, and that nothing was changed.
    check("etcd killed: a change that may be kept is not denied",
          put.status >= 500 and "nothing was changed: the cluster's store" not in put.text, (put.status, put.text))
    check("etcd killed: it is not in force", leader.ask("/flow/early/json").status != 200)
    wait_until("the leader no longer believes in itself", lambda: not leader.leads, 10)
    put = leader.ask("/flow/late/json", "PUT", body=b"{keys:'ipsource',value:'bytes'}", timeout=30)
    check("etcd killed: a change is refused with a reason", put.status >= 500 and put.text, (put.status, put.text))
    for node in cluster.ingests + cluster.workers:
        equal(f"etcd killed: {node.name} is ready", node.probe("/readyz"), 200)
    etcd.start()
    wait_until("the coordinator leads again", lambda: leader.leads, 15)
    wait_until("the workers are back", lambda: len(leader.status()["members"]) == 3)
    figure("etcd away and back, s", f"{time.monotonic() - begin:.1f}")
    put_and_query("etcd is back", leader, cluster)
    bad = [answer for answer in asker.since(begin) if answer[2:] != (200, "1024/1024", AGENTS)]
    equal("etcd killed: every question was answered in full", bad, [])


def test_with_etcd():
    if not shutil.which("etcd"):
        return skip("leader killed (etcd), etcd killed", "no etcd on the path")
    with temporary_directory() as directory:
        etcd = Etcd(directory)
        try:
            leader_killed("etcd", etcd.store, etcd)
        finally:
            etcd.kill()


def test_leader_killed():
    leader_killed("file")
