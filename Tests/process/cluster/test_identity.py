"""Two clusters on one machine, in which a port stands for a pod's address: reused addresses, copied stores, foreign
volumes and restores."""

import fcntl
import itertools
import re
import shutil

import pytest
from weirtest.clusters import *

pytestmark = pytest.mark.timeout(170)
needs_etcd = pytest.mark.skipif(not shutil.which("etcd"), reason="etcd is not installed")

SHARDS = ["--shards", 8]
PRODUCTION, STAGING = "10.0.0.1", "10.0.0.2"
COMPLETE = {"Weir-Require": "complete"}
HISTORY = "/history/metric/ALL/ifinoctets/json"
polls = itertools.count(1)


@pytest.fixture
def new_cluster():
    """Creates clusters that have coordinators, but no members yet."""
    with contextlib.ExitStack() as ends:

        def create(*options, **arguments):
            return ends.enter_context(clustered(workers=0, options=[*SHARDS, *options], **arguments))

        yield create


def add_worker(cluster, volume, *options):
    name = f"worker-{len(cluster.workers) + 1}"
    return cluster.add_worker(name, "--history-dir", volume, "--cluster-port", free_port(), *options)


def add_ingest(cluster):
    return cluster.add_ingest(f"ingest-{len(cluster.ingests) + 1}", "--sflow-port", 0, "--sflow-address", "127.0.0.1")


def send_poll(ingest, agent):
    number = next(polls)
    sample = counters_sample(number, 0, 1, generic_interface(1, in_octets=1000 * number), port_name("eth0"))
    send_udp(int(ingest.ready["sflow"]), [datagram(agent, number, sample)])


def agents(coordinator):
    """None unless the result is complete."""
    answer = coordinator.ask("/agents/json", headers=COMPLETE)
    return sorted(answer.json) if answer.status == 200 else None


def wait_for_agent(coordinator, ingest, agent):
    wait_equal(f"{coordinator.name} has {agent}", lambda: send_poll(ingest, agent) or agents(coordinator), [agent], 40)


def populate(cluster, volume, agent):
    add_worker(cluster, volume)
    wait_for_agent(cluster.front, add_ingest(cluster), agent)
    return volume_id(volume)


def volume_id(volume):
    return wait_until("the volume has an ID", lambda: (volume / "cluster-id").read_text().strip())


def has_id(coordinator, cluster_id):
    wait_equal("the cluster's ID", lambda: coordinator.status().get("clusterId"), cluster_id, 20)


def refusal(node, reason):
    def find():
        return next((line for line in node.errors if "Refused a stream" in line and reason in line), None)

    return wait_until(f"{node.name} logs a refusal ({reason})", find, 30)


def members(coordinator):
    return sorted(member["name"] for member in coordinator.status()["members"])


def restart_coordinator(cluster, *options):
    old = cluster.front
    old.kill()
    return cluster.add_coordinator(old.name, "--cluster-port", old.cluster, *options)


def store_path(cluster):
    return pathlib.Path(cluster.store.removeprefix("file:"))


def copy_store(cluster, target):
    shutil.copytree(store_path(cluster), target, ignore=shutil.ignore_patterns("*.new"))
    return f"file:{target}"


def snapshot(volume):
    return {path.name: (path.stat().st_mtime_ns, path.read_bytes()) for path in volume.iterdir()}


def test_a_worker_address_is_reused(directory, new_cluster):
    production, staging = new_cluster("--cluster-name", "production"), new_cluster()
    staging_id = populate(staging, directory / "staging", STAGING)
    production_id = populate(production, directory / "production", PRODUCTION)
    production.workers[0].terminate()
    staging.workers[0].kill()
    worker = add_worker(production, directory / "production", "--cluster-port", staging.workers[0].cluster)
    wait_for_agent(production.front, production.ingests[0], PRODUCTION)

    send_poll(staging.ingests[0], STAGING)
    restart_coordinator(staging)
    wait_equal("the worker counts as absent", lambda: agents(staging.front), None)
    for node in staging.ingests[0], staging.front:
        line = refusal(node, "other_cluster")
        names = node.name, worker.name, staging_id, production_id
        check(f"{node.name} names both sides", all(name in line for name in names), line)
    refusal(worker, "other_cluster")
    metrics = request(worker.cluster, "/prometheus/cluster/txt").text
    check("refusals are counted", re.search(r'reason="identity"\} [1-9]', metrics), metrics)
    equal("staging has no agent of production", staging.front.ask("/agents/json").text.count(PRODUCTION), 0)
    equal("production has none of staging", agents(production.front), [PRODUCTION])


def test_a_copy_of_the_store_beside_the_original(directory, new_cluster):
    production = new_cluster()
    populate(production, directory / "volume", PRODUCTION)
    copy = new_cluster(store=copy_store(production, directory / "copy"))
    send_poll(add_ingest(copy), STAGING)
    for node in copy.front, copy.ingests[0], production.workers[0]:
        refusal(node, "other_leader")
    for path in "/agents/json", HISTORY:
        equal(f"the copy has no agent in {path}", copy.front.ask(path).text.count(PRODUCTION), 0)
    equal("and no complete result", agents(copy.front), None)
    equal("the original is unaffected", agents(production.front), [PRODUCTION])


@needs_etcd
def test_a_copy_of_etcd_still_names_the_leader(directory, new_cluster):
    with Etcd(directory / "original") as original, Etcd(directory / "copy") as copied:
        production = new_cluster(store=original.store)
        populate(production, directory / "volume", PRODUCTION)
        for pair in original.call("/v3/kv/range", {"key": "AA==", "range_end": "AA=="})["kvs"]:
            copied.call("/v3/kv/put", {"key": pair["key"], "value": pair.get("value", "")})
        copy = new_cluster(store=copied.store)
        worker = copy.add_worker("drill-worker")
        refusal(production.front, "other_leader")
        wait_until("its worker is not referred", lambda: any("no coordinator is" in line for line in worker.errors))
        equal("nor is a change", copy.front.ask("/flow/f/json", "PUT", body='{"value":"bytes"}').status, 503)
        equal("the original has no further member", members(production.front), ["ingest-1", "worker-1"])
        equal("the copy is not ready", copy.front.probe("/readyz"), 503)


@pytest.mark.parametrize("successor", ["another cluster", "a copy", "an empty store"])
def test_the_address_of_a_dead_leader_is_reused(directory, new_cluster, successor):
    staging = new_cluster()
    dead = staging.front
    wait_until("it leads", lambda: dead.leads)
    follower = staging.add_coordinator("coordinator-2")
    staging_id = populate(staging, directory / "volume", STAGING)
    (directory / "spare").mkdir()
    shutil.copy(directory / "volume/cluster-id", directory / "spare")
    wait_equal("the follower serves queries", lambda: agents(follower), [STAGING])
    store = copy_store(staging, directory / "copy") if successor == "a copy" else None
    other = new_cluster(store=store, coordinators=0 if successor != "another cluster" else 1)
    if successor == "another cluster":
        populate(other, directory / "other", PRODUCTION)
        other.front.terminate()

    # While this lock is held, the follower cannot take over, as during a lease.
    with open(store_path(staging) / "change.lock") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        dead.kill()
        stranger = other.add_coordinator(dead.name, "--cluster-port", dead.cluster)
        wait_until("it leads at that address", lambda: stranger.leads)
        reason = "other_cluster" if successor == "another cluster" else "other_node"
        refusal(follower, reason)
        late = staging.add_worker("late", addresses=["--coordinator", f"127.0.0.1:{follower.cluster}"])
        refusal(late, "other_node")
        objection = "which belongs to another cluster" if successor == "another cluster" else "is unknown to"
        restarted = add_worker(staging, directory / "spare")
        for node in staging.workers[0], staging.ingests[0], restarted:
            wait_until(f"{node.name} objects", lambda node=node: any(objection in line for line in node.errors))
        equal("no member has joined it", members(stranger), [])
        equal("queries continue", agents(follower), [STAGING])
    joined = {"ingest-1", "late", "worker-1"}
    if successor != "a copy":
        joined.add(restarted.name)
    wait_equal("those that can tell join the follower", lambda: set(members(follower)), joined, 30)
    equal("and none has joined the other leader", members(stranger), [])
    if successor == "an empty store":
        check("the new cluster has not taken the ID", stranger.status().get("clusterId") != staging_id)


def test_a_foreign_volume(directory, new_cluster):
    production, staging = new_cluster(), new_cluster()
    production_id = populate(production, directory / "production", PRODUCTION)
    volume = directory / "staging"
    staging_id = populate(staging, volume, STAGING)
    staging.workers[0].terminate()
    before = snapshot(volume)

    worker = add_worker(production, volume, "--history-retention", "1m")
    line = refusal(worker, "other_cluster")
    check("the log has the command", f"weir worker --cluster-adopt {staging_id}" in line, line)
    equal("the worker is not ready", worker.probe("/readyz"), 503)
    equal("and no member", members(production.front), ["ingest-1", "worker-1"])
    equal("it stops in order", worker.terminate(), 0)
    check("the volume is untouched", snapshot(volume) == before)

    add_worker(production, volume, "--cluster-adopt", staging_id)
    production.wait_map(2)
    wait_equal("an adopted volume changes its ID", lambda: volume_id(volume), production_id)


def test_a_deleted_volume_gets_its_id_again(directory, new_cluster):
    cluster, volume = new_cluster(), directory / "volume"
    cluster_id = populate(cluster, volume, PRODUCTION)
    shutil.rmtree(volume, ignore_errors=True)
    wait_until("recording continues", lambda: send_poll(cluster.ingests[0], PRODUCTION) or any(volume.glob("*")), 20)
    cluster.workers[0].terminate()
    equal("the new directory has the ID", (volume / "cluster-id").read_text().strip(), cluster_id)


def test_a_store_is_restored_under_a_running_coordinator(new_cluster):
    cluster = new_cluster()
    wait_until("it leads", lambda: cluster.front.leads)
    record = store_path(cluster) / "cluster-identity.value"
    backup = record.read_bytes()
    cluster.front.terminate()
    coordinator = cluster.add_coordinator("coordinator-1")
    wait_until("it leads again", lambda: coordinator.leads)
    record.with_suffix(".restored").write_bytes(backup)
    record.with_suffix(".restored").rename(record)
    wait_until("it registers again", lambda: record.read_bytes() != backup)
    wait_equal("and is listed once", lambda: [one["state"] for one in coordinator.status()["coordinators"]], ["up"])


def test_a_corrupt_id_file(directory):
    (directory / "cluster-id").write_text("no ID")
    with running("worker", "--coordinator", f"127.0.0.1:{free_port()}", "--history-dir", directory) as worker:
        equal("the worker does not start", worker.wait_exit(), 1)
        check("and names the file", "cluster-id is corrupt" in worker.errors[-1], worker.errors)


def test_the_id_outlasts_the_store(directory, new_cluster):
    cluster = new_cluster()
    cluster_id = populate(cluster, directory / "first", PRODUCTION)
    add_worker(cluster, directory / "second")
    equal("each volume has the ID", volume_id(directory / "second"), cluster_id)

    record = store_path(cluster) / "cluster-identity.value"
    record.unlink()
    wait_until("a running coordinator writes its record again", record.exists)
    follower = cluster.add_coordinator("coordinator-2")
    wait_for_agent(follower, cluster.ingests[0], PRODUCTION)

    follower.kill()
    cluster.front.kill()
    shutil.rmtree(store_path(cluster))
    coordinator = cluster.add_coordinator("coordinator-1", "--cluster-port", cluster.coordinators[0].cluster)
    cluster.add_worker("without-id")
    has_id(coordinator, cluster_id)
    wait_for_agent(coordinator, cluster.ingests[0], PRODUCTION)

    cluster.close()
    reinstalled = new_cluster("--min-workers", 3)
    reinstalled.add_worker("new", "--history-dir", directory / "third")
    wait_equal("a worker with a new volume is first", lambda: members(reinstalled.front), ["new"])
    for name, volume in ("worker-1", "second"), ("renamed", "first"):
        reinstalled.add_worker(name, "--history-dir", directory / volume)
    reinstalled.wait_map(3)
    has_id(reinstalled.front, cluster_id)
    equal("the new volume gets the old ID", volume_id(directory / "third"), cluster_id)


@needs_etcd
def test_two_clusters_in_one_etcd(directory, new_cluster):
    with Etcd(directory) as etcd:
        production, staging = new_cluster(store=etcd.store), new_cluster("--cluster-name", "staging", store=etcd.store)
        populate(production, directory / "production", PRODUCTION)
        populate(staging, directory / "staging", STAGING)
        equal("each has its own agent", agents(production.front), [PRODUCTION])
        misdirected = production.add_worker("misdirected", "--cluster-name", "staging")
        refusal(misdirected, "other_cluster")

        with running(
            "coordinator", "--store", etcd.store, "--http-port", 0, "--cluster-port", 0, "--shards", 4
        ) as node:
            equal("a coordinator with another number of shards ends", node.wait_exit(20), 1)
            check(
                "and says why", "running with 8" in node.errors[-1] and "--cluster-name" in node.errors[-1], node.errors
            )
        equal("production continues", agents(production.front), [PRODUCTION])
        wait_equal("with its one coordinator", lambda: len(production.front.status()["coordinators"]), 1)


def next_event_id(cluster):
    """Causes an event with a threshold of its own."""
    name = f"t{next(polls)}"
    body = json.dumps({"metric": "ifinoctets", "value": 0})
    wait_equal(
        "a threshold is set", lambda: cluster.front.ask(f"/threshold/{name}/json", "PUT", body=body).status, 204, 30
    )

    def events():
        send_poll(cluster.ingests[-1], PRODUCTION)
        return cluster.front.json(f"/events/json?thresholdID={name}")

    return wait_until("an event is logged", events, 40)[0]["eventID"]


def test_restore_and_drill(directory, new_cluster):
    """The procedures of the manual."""
    cluster = new_cluster()
    cluster_id = populate(cluster, directory / "volume", PRODUCTION)
    ids = [next_event_id(cluster)]
    equal("a new cluster counts from 0", ids, [0])
    backup = store_path(cluster).with_name("backup")
    copy_store(cluster, backup)
    restart_coordinator(cluster)
    ids.append(next_event_id(cluster))

    for source in backup, None:
        cluster.front.kill()
        shutil.rmtree(store_path(cluster))
        if source:
            shutil.copytree(source, store_path(cluster))
        cluster.add_coordinator("coordinator-1", "--cluster-port", cluster.coordinators[0].cluster)
        ids.append(next_event_id(cluster))
        wait_equal("the running worker is complete", lambda: agents(cluster.front), [PRODUCTION], 20)
    check("event IDs only increase", all(earlier < later for earlier, later in itertools.pairwise(ids)), ids)

    cluster.workers[0].terminate()
    shutil.copytree(directory / "volume", directory / "drill")
    add_worker(cluster, directory / "volume")
    misdirected = cluster.add_worker("misdirected", "--cluster-adopt", cluster_id)
    wait_until(
        "a worker of the drill does not join the original",
        lambda: "--cluster-adopt names" in "".join(misdirected.errors),
    )
    drill = new_cluster("--cluster-adopt", cluster_id, store=f"file:{backup}")
    drill.add_worker("worker-1", "--history-dir", directory / "drill", "--cluster-adopt", cluster_id)
    drill.wait_map(1)
    wait_until("the drill has its own ID", lambda: volume_id(directory / "drill") != cluster_id)
    equal("and the backup's definitions", len(drill.front.json("/threshold/json")), 1)
    wait_until("and its history", lambda: PRODUCTION in drill.front.get(HISTORY).text)
    drill.workers[0].terminate()
    refusal(add_worker(cluster, directory / "drill"), "other_cluster")


@pytest.mark.parametrize("role", ["worker", "coordinator"])
def test_a_node_with_a_secret_does_not_trust_a_leader_without(directory, new_cluster, role):
    (directory / "secret").write_text("0123456789abcdef-secret")
    cluster = new_cluster()
    wait_until("it leads", lambda: cluster.front.leads)
    add = cluster.add_worker if role == "worker" else cluster.add_coordinator
    node = add("careful", "--cluster-secret-file", directory / "secret")
    wait_until("it says why", lambda: any("has no cluster secret" in line for line in node.errors))
    wait_until("so does the leader", lambda: any("which this node lacks" in line for line in cluster.front.errors))
    equal("it has not joined", members(cluster.front), [])
    if role == "coordinator":
        equal("it forwards no request", node.ask("/flow/f/json", "PUT", body='{"value":"bytes"}').status, 503)
