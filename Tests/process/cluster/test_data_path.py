"""Links between ingest nodes and workers are cut while all processes run: every live result is complete, or says that
it is not."""

from weirtest.clusters import *
from weirtest.partitions import ETCD, partitionable
from weirtest.traffic import THRESHOLD, Traffic

from cluster.support import member
from cluster.threshold_events import AGENTS, events

MARK = "weir-missing-ingest"
OPTIONS = ["--shards", 16]


class HostedTraffic(Traffic):
    def __init__(self, address):
        super().__init__(address[1], AGENTS, 1_000)
        self.address = address

    def send(self, sender, datagram):
        sender.sendto(datagram, self.address)
        self.sent += 1


def mark(coordinator):
    return coordinator.get("/agents/json").headers[MARK]


def received(coordinator):
    return sum(agent["sFlowDatagramsReceived"] for agent in coordinator.json("/agents/json").values())


def findings(coordinator):
    return " ".join(finding["summary"] for finding in coordinator.json("/setup/json")["findings"])


def protection_warning(coordinator):
    return coordinator.json("/protection/attacks/json").get("warning", "")


def wait_for_datagrams(cluster, name, network):
    def arrive():
        cluster.send(name, datagram(f"10.0.{network}.1", 1, counters_sample(1, 0, 1, generic_interface(1))))
        return f"10.0.{network}.1" in cluster.front.json("/agents/json")

    wait_until(f"{name} forwards datagrams", arrive, 30)
    first = wait_until("it has sent a heartbeat", lambda: member(cluster.front, name).get("watermarkMs"), 30)
    wait_until("and further ones", lambda: member(cluster.front, name)["watermarkMs"] > first + 2_000, 30)


def test_a_worker_loses_the_ingest_node():
    with partitionable(workers=2, replicas=2, options=OPTIONS) as cluster:
        front = cluster.front
        equal("a threshold is set", front.ask("/threshold/busy/json", "PUT", body=json.dumps(THRESHOLD)).status, 204)
        ingest = cluster.add_ingest("ingest-1", "--worker-queue", "1M")
        wait_until("the ingest node is ready", lambda: ingest.probe("/readyz") == 200, 30)
        traffic = HostedTraffic(cluster.sflow_address("ingest-1"))
        traffic.start()
        try:
            wait_equal("all agents are known", lambda: len(front.json("/agents/json")), AGENTS, 30)
            cluster.cut("ingest-1", "worker-2")
            wait_equal(
                "the replica takes over", lambda: {owners[0] for owners in front.status()["shardMap"]}, {"worker-1"}, 30
            )
        finally:
            traffic.stop()
        wait_equal("no datagram is missing", lambda: received(front), traffic.sent, 30)
        wait_equal("nor is an event", lambda: len(events(front)), AGENTS * traffic.events_per_agent, 30)
        wait_equal("so results are not marked", lambda: mark(front), None, 30)
        link = {"from": "ingest-1", "to": "worker-2", "state": "cut"}
        wait_until("the status names the link", lambda: link in front.status()["faultyLinks"], 30)
        wait_until("so does the diagnosis", lambda: "ingest node ingest-1 to worker-2 is cut" in findings(front), 30)


def test_the_replica_responds_while_shards_cannot_move():
    with partitionable(workers=2, replicas=2, options=OPTIONS) as cluster:
        front = cluster.front
        cluster.add_ingest("ingest-1")
        wait_for_datagrams(cluster, "ingest-1", 1)
        cluster.cut(front.name, ETCD)
        wait_equal("the store is lost", lambda: front.ask("/cluster/json").status, 503, 30)
        cluster.cut("ingest-1", "worker-2")
        agents = {f"10.0.2.{number}" for number in range(1, 33)}
        for agent in agents:
            cluster.send("ingest-1", datagram(agent, 1, counters_sample(1, 0, 1, generic_interface(1))))
        wait_until("the agents of both workers are listed", lambda: agents <= set(front.json("/agents/json")), 30)
        wait_equal("and no mark is needed", lambda: mark(front), None, 30)


def test_an_ingest_node_is_cut_off():
    options = [*OPTIONS, "--protect", "203.0.113.0/24"]
    with partitionable(workers=1, coordinators=2, ingests=2, options=options) as cluster:
        for number in 1, 2:
            wait_for_datagrams(cluster, f"ingest-{number}", number)
        cluster.isolate("ingest-2")
        for coordinator in cluster.coordinators:
            wait_equal(f"{coordinator.name} marks results", lambda node=coordinator: mark(node), "1", 30)
            for requirement in "complete", "warm":
                refused = coordinator.ask("/agents/json", headers={"Weir-Require": requirement})
                equal(f"and refuses a {requirement} one", refused.status, 503)
        wait_equal("the status names the node", lambda: cluster.front.status()["missingIngestNodes"], ["ingest-2"], 30)
        wait_equal("the fabric report is marked", lambda: cluster.front.get("/fabric/problems/json").headers[MARK], "1")
        wait_until("no attack can end", lambda: "ingest node" in protection_warning(cluster.front))
        cluster.heal()
        wait_equal("the mark ends when it is back", lambda: mark(cluster.front), None, 60)


def test_an_ingest_node_misses_a_failover():
    """It still reaches the surviving worker, but sends the datagrams of the restarted shards to the dead one."""
    with partitionable(workers=2, ingests=1, options=[*OPTIONS, "--freeze-max", 1]) as cluster:
        wait_for_datagrams(cluster, "ingest-1", 1)
        cluster.cut("ingest-1", "coordinator-1")
        cluster.node("worker-2").kill()
        cluster.wait_map(1, 60)
        wait_equal("results are marked", lambda: mark(cluster.front), "1", 30)
        cluster.heal()
        wait_equal("until it has the map", lambda: mark(cluster.front), None, 60)


def test_stopped_and_replaced_ingest_nodes_leave_no_mark():
    with partitionable(workers=1, ingests=2, options=OPTIONS) as cluster:
        for number in 1, 2:
            wait_for_datagrams(cluster, f"ingest-{number}", number)
        cluster.node("ingest-1").terminate(30)
        cluster.node("ingest-2").kill()
        wait_equal(
            "only the killed node is missing", lambda: cluster.front.status()["missingIngestNodes"], ["ingest-2"], 30
        )
        equal("which results say", mark(cluster.front), "1")
        cluster.restart("ingest-2")
        wait_equal("until it is replaced", lambda: mark(cluster.front), None, 30)
