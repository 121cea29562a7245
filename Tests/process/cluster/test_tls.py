"""A cluster whose nodes communicate over TLS: everything works; connections of untrusted clients are refused, counted and logged,
without affecting others; and when all certificates are replaced on disk, the running nodes use the new ones."""

import shutil
import ssl

import pytest
from weirtest import streams
from weirtest.cluster_tls import Authority, install, options
from weirtest.clusters import *
from weirtest.traffic import *

from cluster.support import member

pytestmark = pytest.mark.timeout(120)

AGENTS = 50


def secure_request(port, path, files):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(files[2])
    context.load_cert_chain(files[0], files[1])
    connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=10, context=context)
    try:
        connection.request("GET", path)
        return connection.getresponse().read().decode()
    finally:
        connection.close()


def refused(node, files):
    """The number of connections that a node has refused because they were not trusted."""
    for line in secure_request(node.cluster, "/prometheus/cluster/txt", files).splitlines():
        if line.startswith('sflow_cluster_refused_total{reason="tls"}'):
            return int(line.split()[1])
    raise AssertionError("the node does not count what it refuses")


def ports(front):
    answer = front.ask(Asker.PATH)
    return answer.json[0].get("metricN", 0) if answer.status == 200 else None


def test_tls():
    if not shutil.which("openssl"):
        return skip("TLS between nodes", "no openssl")
    with temporary_directory() as directory:
        ours, theirs = Authority(directory, "ours"), Authority(directory, "theirs")
        files = ours.sign("node")
        with clustered(workers=2, coordinators=2, replicas=2, node_options=options(files)) as cluster:
            ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
            traffic = Traffic(int(ingest.ready["sflow"]), AGENTS, 2_000)
            traffic.start()
            asker = Asker(cluster.front)
            try:
                works(cluster)
                asker.start()
                strangers(cluster, files, ours, theirs)
                renewed(cluster, files, Authority(directory, "new"), ours)
                bad = [answer for answer in asker.answers if answer[2:] != (200, "1024/1024", AGENTS)]
                equal(f"none of {len(asker.answers)} answers suffered from any of it", bad, [])
            finally:
                traffic.stop()
                asker.stop()
            count = lambda: member(cluster.front, "ingest-1")["load"]
            wait_until("the ingest node's books are told", lambda: (count()["datagrams"], count()["queued"]) == (traffic.sent, 0))
            # Copies that a leaving worker has not confirmed are counted as dropped; the other owner has them.
            agents = lambda name: sum(agent[name] for agent in cluster.front.json("/agents/json").values())
            wait_until("all datagrams sent are in the agents' books", lambda: agents("sFlowDatagramsReceived") == traffic.sent, 15)
            equal("no datagram was lost", agents("sFlowDatagramsLost"), 0)


def works(cluster):
    wait_until("datagrams, queries and membership work over TLS", lambda: ports(cluster.front) == AGENTS, 20)
    for node in cluster.coordinators:
        answer = node.ask("/flow/f/json", "PUT", body=b"{keys:'ipsource',value:'bytes'}", timeout=30)
        equal(f"{node.name} takes a definition, or passes it on to the leader", answer.status, 204)


def strangers(cluster, files, ours, theirs):
    stranger = theirs.sign("stranger")
    front, worker = cluster.front, cluster.workers[0]
    before = refused(front, files), refused(worker, files)
    known = {member["name"] for member in front.status()["members"]}
    with running("worker", *cluster.addresses, "--name", "none", "--cluster-port", "0") as plain, \
         running("worker", *cluster.addresses, "--name", "wrong", "--cluster-port", "0",
                 *options((stranger[0], stranger[1], ours.path("ca.pem")))) as wrong:
        wait_until("workers without a certificate and with a stranger's are refused repeatedly, and counted",
                   lambda: refused(front, files) >= before[0] + 4, 20)
        for program in (plain, wrong):
            wait_until("it says that it is not let in", lambda: any("Failed to join the cluster" in line for line in program.errors))
    equal("and are no members", {member["name"] for member in front.status()["members"]}, known)
    equal("probes need no TLS", worker.probe("/healthz"), 200)
    equal("streams do", streams.post(worker.cluster, "/weir/ask", [streams.PROTOCOL, streams.NEWCOMER]).status, 401)
    wait_until("the worker counts it", lambda: refused(worker, files) > before[1])
    equal("the coordinator names the stranger once", sum("Protocol violation by a peer" in line for line in front.errors), 1)
    for node in (front, worker):
        equal(f"{node.name} names the cause once", sum("certificate is missing" in line for line in node.errors), 1)
    failing = subprocess.run([weir(), "worker", *cluster.addresses, *options(("absent.pem", files[1], files[2]))],
                             capture_output=True, timeout=20)
    check("a node whose certificate cannot be read does not start, and says why",
          failing.returncode == 1 and b"absent.pem" in failing.stderr, failing.stderr)


def renewed(cluster, files, new, ours):
    """All certificates and their authority are replaced; nodes with an old certificate are refused."""
    old = [shutil.copyfile(path, path + ".old") for path in files]
    install(new.sign("node"), files)
    front = cluster.front
    worker = cluster.add_worker("worker-3")
    wait_until("a worker with a new certificate joins running coordinators", lambda: member(front, "worker-3"), 20)
    # Another worker leaves, so that the new one takes over shards, and communicates with nodes that have been running.
    cluster.workers[0].terminate(30)
    wait_until("it has shards", lambda: member(front, "worker-3").get("replicaShards", 0) > 0, 20)
    wait_until("and datagrams", lambda: member(front, "worker-3")["load"]["datagrams"] > 0, 20)
    check("and is fed by an ingest node that has been running", worker.is_running)
    before = refused(front, files)
    with running("worker", *cluster.addresses, "--name", "late", "--cluster-port", "0", *options(old)):
        wait_until("a node with an old certificate is refused", lambda: refused(front, files) > before, 20)
    check("one with an old certificate stays out", member(front, "late") is None)
