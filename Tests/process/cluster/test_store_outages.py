"""Coordinators that lose the store or the workers: monitoring continues, and the lead goes where it is of use."""

import contextlib
import json
import shutil
import subprocess
import time

import pytest
from alerts.support import Switch, hooks, incidents, pages, put, threshold, wait_page
from protection.support import ALLOW_LIST, BGP, policy
from weirtest import check, equal, figure, wait_equal, wait_until, weir
from weirtest.clusters import Etcd, clustered
from weirtest.floods import Flood, border
from weirtest.partitions import COORDINATOR_PORT, SFLOW_PORT, partitionable
from weirtest.ports import free_port
from weirtest.tables import Peer

pytestmark = pytest.mark.skipif(not shutil.which("etcd"), reason="etcd is not installed")

SMALL = ["--shards", 16]


def roles(cluster):
    """The leader and its standby, once that has the shard map."""
    for node in cluster.coordinators:
        wait_equal(f"{node.name} is ready", lambda node=node: node.probe("/readyz"), 200, 30)
    leader = wait_until("one leads", lambda: next((node for node in cluster.coordinators if node.leads), None), 30)
    return leader, next(node for node in cluster.coordinators if node is not leader)


def monitored_by(node):
    return node.ask("/cluster/json").json.get("cluster", {}).get("noLeader", {}).get("monitoredBy")


def lose_store(etcd, leader, standby):
    etcd.kill()
    for node in leader, standby:
        wait_equal(f"{node.name} has no store", lambda node=node: monitored_by(node), leader.name, 30)


def workers_up(node):
    members = node.ask("/cluster/json").json.get("members", [])
    return sorted(one["name"] for one in members if (one["role"], one["state"]) == ("worker", "up"))


def is_complete(node):
    return node.ask("/agents/json", headers={"Weir-Require": "complete"}).status == 200


def test_alerts_without_the_store(directory):
    with (
        hooks() as hook,
        Etcd(directory) as etcd,
        clustered(workers=1, coordinators=2, options=SMALL, store=etcd.store) as cluster,
    ):
        ingest = cluster.add_ingest("ingest-1", "--sflow-address", "127.0.0.1", "--sflow-port", "0")
        put(cluster.front, "/notification/noc/json", url=hook.url("noc"), problems=False)
        threshold(cluster.front, "noc")
        with Switch(int(ingest.ready["sflow"])) as switch:
            wait_until("the switch reports", lambda: cluster.front.json("/agents/json"), 30)
            leader, standby = roles(cluster)
            lose_store(etcd, leader, standby)
            switch.fast = {1}
            page = wait_page(hook, "firing", "fast")
            for node in leader, standby:
                check(f"{node.name} lists the incident", incidents(node, id=page["id"]))
                equal("and accepts no change", node.ask("/flow/f/json", "PUT", body="{value:'bytes'}").status, 503)

            etcd.start()
            wait_until("the same coordinator leads again", lambda: leader.leads, 30)
            wait_equal("the event is published", lambda: len(leader.json("/events/json?thresholdID=fast")), 1, 30)
            leader.terminate()
            wait_until("its successor has the incident", lambda: incidents(standby, id=page["id"]), 30)
            equal("which was sent once", pages(hook), [("firing", "fast")])


def targets(rules):
    return sorted(name.rpartition("_")[2] for name in rules)


def wait_targets(what, nodes, expected):
    for node in nodes:
        wait_equal(f"{node.name} {what}", lambda node=node: targets(node.json("/bgp/flow/json")), expected, 40)


def stored_definitions(etcd):
    export = [weir(), "coordinator", "--store", etcd.store, "--export-definitions"]
    return subprocess.run(export, capture_output=True, check=False).stdout


def emergency_stop(node):
    return node.ask("/protection/mitigations/json", "DELETE", timeout=30)


def test_mitigations_without_the_store(directory):
    options = [*SMALL, *BGP, "--http-hostname", "127.0.0.1"]
    with Etcd(directory) as etcd, clustered(workers=1, coordinators=2, options=options, store=etcd.store) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0", *ALLOW_LIST)
        put(cluster.front, "/protection/json", **policy(hold=60))
        with border(int(ingest.ready["sflow"]), Flood("tcp", "192.0.2.0/24", 50_000)) as edge:
            wait_until("the router reports", lambda: cluster.front.json("/agents/json"), 30)
            leader, standby = roles(cluster)
            lose_store(etcd, leader, standby)
            edge.flows.append(Flood("ntp", "192.0.2.7", 500_000))
            wait_targets("mitigates without the store", [leader, standby], ["192.0.2.7"])

            etcd.start()
            wait_until("the mitigation is stored afterwards", lambda: b"ntp_192.0.2.7" in stored_definitions(etcd), 30)
            wait_until("the standby follows", lambda: standby.ask("/cluster/json").status == 200, 30)

            lose_store(etcd, leader, standby)
            edge.flows.append(Flood("ntp", "192.0.2.8", 500_000))
            wait_targets("mitigates another attack", [leader, standby], ["192.0.2.7", "192.0.2.8"])
            standby.kill()
            wait_targets("returns to the stored rules, since the other may lead", [leader], ["192.0.2.7"])
            wait_until(
                "and says why",
                lambda: f"{standby.name} may have been elected" in json.dumps(leader.json("/protection/attacks/json")),
            )
            response = emergency_stop(leader)
            equal("an emergency stop cannot be confirmed", response.status, 503)
            check("because of the standby", f"{standby.name} may have been elected" in response.text, response.text)
            wait_targets("has stopped nevertheless", [leader], [])


@pytest.mark.parametrize("leader_fails", [False, True])
def test_emergency_stop_without_the_store(directory, leader_fails):
    options = [*SMALL, *BGP, "--http-hostname", "127.0.0.1"]
    with Etcd(directory) as etcd, clustered(workers=1, coordinators=2, options=options, store=etcd.store) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0", *ALLOW_LIST)
        put(cluster.front, "/protection/json", **policy(hold=60))
        with border(int(ingest.ready["sflow"]), Flood("ntp", "192.0.2.7", 500_000)):
            leader, standby = roles(cluster)
            wait_targets("mitigates", [leader, standby], ["192.0.2.7"])
            lose_store(etcd, leader, standby)
            wait_equal("the standby accepts the stop", lambda: emergency_stop(standby).status, 204, 30)
            for node in leader, standby:
                equal(f"{node.name} has withdrawn the rule", targets(node.json("/bgp/flow/json")), [])

            if leader_fails:
                leader.kill()
            survivors = [standby] if leader_fails else [leader, standby]
            etcd.start()
            wait_until("the stop is stored", lambda: b'"watch"' in stored_definitions(etcd), 40)
            check("without the rule", b"ntp_192.0.2.7" not in stored_definitions(etcd))
            for node in survivors:
                wait_equal(f"{node.name} has a leader", lambda node=node: node.ask("/cluster/json").status, 200, 30)
                equal("the mode", node.json("/protection/json")["mode"], "watch")
                equal("the rules", targets(node.json("/bgp/flow/json")), [])

            settings = json.dumps(policy(hold=60))
            wait_equal("a change", lambda: standby.ask("/protection/json", "PUT", body=settings).status, 204, 30)
            wait_targets("resumes mitigation", survivors, ["192.0.2.7"])


def test_a_new_coordinator_ends_provisional_mitigations(directory):
    options = [*SMALL, *BGP, "--http-hostname", "127.0.0.1"]
    with Etcd(directory) as etcd, clustered(workers=1, coordinators=2, options=options, store=etcd.store) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0", *ALLOW_LIST)
        put(cluster.front, "/protection/json", **policy(hold=60))
        with border(int(ingest.ready["sflow"]), Flood("tcp", "192.0.2.0/24", 50_000)) as edge:
            wait_until("the router reports", lambda: cluster.front.json("/agents/json"), 30)
            leader, standby = roles(cluster)
            lose_store(etcd, leader, standby)
            edge.flows.append(Flood("ntp", "192.0.2.7", 500_000))
            wait_targets("mitigates without the store", [leader, standby], ["192.0.2.7"])

            # Only the new coordinator has the store's new address, and no member has that of the coordinator.
            etcd.ports = free_port(), etcd.ports[1]
            etcd.start()
            cluster.store = etcd.store
            newcomer = cluster.add_coordinator("newcomer")
            wait_until("the new coordinator leads", lambda: newcomer.leads, 40)
            wait_targets("has returned to the stored rules", [leader, standby], [])


class Listener(Peer):
    """A router that stores what it receives."""

    def _listen(self):
        with contextlib.suppress(OSError):
            while data := self.socket.recv(65536):
                self.said += data

    def has_received(self, host):
        """Whether it has received a rule with the destination 192.0.2.`host`/32."""
        return bytes([1, 32, 192, 0, 2, host]) in self.said


def test_a_new_coordinator_that_reaches_only_the_store():
    with partitionable(workers=0, options=[*SMALL, *BGP, "--http-hostname", "127.0.0.1"]) as cluster:
        leader = cluster.front
        address = f"{cluster.network.host('newcomer').address}:{COORDINATOR_PORT}"
        cluster.add_worker("worker-1", addresses=[*cluster.addresses, "--coordinator", address])
        cluster.wait_map(1)
        ingest = cluster.add_ingest("ingest-1", *ALLOW_LIST)
        put(leader, "/protection/json", **policy(hold=60))
        put(leader, "/bgp/neighbor/router/json", **{"address": "127.0.0.2", "as": 65001, "localAs": 65000})
        put(leader, "/bgp/flow/own/json", match={"destination": "192.0.2.99/32"}, then={"traffic-rate": "0"})
        with contextlib.ExitStack() as stack:
            with ingest.host.entered():
                edge = stack.enter_context(border(SFLOW_PORT, Flood("ntp", "192.0.2.7", 500_000)))
            wait_targets("mitigates", [leader], ["192.0.2.7", "own"])
            cluster.cut(leader.name, "etcd")
            wait_equal("the leader has no store", lambda: monitored_by(leader), leader.name, 30)
            edge.flows.append(Flood("ntp", "192.0.2.8", 500_000))
            wait_targets("mitigates without the store", [leader], ["192.0.2.7", "192.0.2.8", "own"])

            cluster.cut("newcomer", leader.name)
            cluster.cut("newcomer", "worker-1")
            newcomer = cluster.add_coordinator("newcomer")
            wait_until("the new coordinator leads", lambda: newcomer.leads, 40)
            with newcomer.host.entered():
                router = Listener(int(newcomer.ready["bgp"]), 65001, "127.0.0.2", flowspec=True)
            with contextlib.closing(router):
                wait_until("it advertises the operator's rule", lambda: router.has_received(99), 30)
                check("but no mitigation", not router.has_received(7))
                wait_targets("still mitigates", [leader], ["192.0.2.7", "192.0.2.8", "own"])

                # Only the worker's absence can tell the acting leader.
                cluster.cut(leader.name, "worker-1")
                cluster.heal("newcomer", "worker-1")
                wait_until("with the worker it advertises the mitigation", lambda: router.has_received(7), 60)
                equal("the other's rules by then", targets(leader.json("/bgp/flow/json")), ["192.0.2.7", "own"])


@pytest.mark.parametrize("survivor", ["leader", "standby"])
def test_emergency_stop_on_the_last_node(directory, survivor):
    options = [*SMALL, *BGP, "--http-hostname", "127.0.0.1"]
    with Etcd(directory) as etcd, clustered(workers=1, coordinators=2, options=options, store=etcd.store) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0", *ALLOW_LIST)
        put(cluster.front, "/protection/json", **policy(hold=60))
        with border(int(ingest.ready["sflow"]), Flood("ntp", "192.0.2.7", 500_000)):
            leader, standby = roles(cluster)
            wait_targets("mitigates", [leader, standby], ["192.0.2.7"])
            lose_store(etcd, leader, standby)
            node = leader if survivor == "leader" else standby
            for other in cluster.nodes():
                if other is not node:
                    other.kill()
        wait_equal("nobody monitors", lambda: node.ask("/incidents/json").status, 503, 30)
        response = emergency_stop(node)
        equal("the stop cannot be confirmed", response.status, 503)
        check("but is active here", "has stopped mitigating" in response.text, response.text)
        equal("the rules", targets(node.json("/bgp/flow/json")), [])
        etcd.start()
        wait_until("the stop is stored", lambda: b'"watch"' in stored_definitions(etcd), 40)


def test_an_attack_ends_without_the_store_and_the_standby(directory):
    options = [*SMALL, *BGP, "--http-hostname", "127.0.0.1"]
    with Etcd(directory) as etcd, clustered(workers=1, coordinators=2, options=options, store=etcd.store) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0", *ALLOW_LIST)
        put(cluster.front, "/protection/json", **policy())
        traffic = Flood("tcp", "192.0.2.0/24", 50_000), Flood("ntp", "192.0.2.7", 500_000)
        with border(int(ingest.ready["sflow"]), *traffic) as edge:
            leader, standby = roles(cluster)
            wait_targets("mitigates", [leader, standby], ["192.0.2.7"])
            lose_store(etcd, leader, standby)
            standby.kill()
            equal("the rule remains", targets(leader.json("/bgp/flow/json")), ["192.0.2.7"])
            edge.flows.pop()
            wait_targets("withdraws it", [leader], [])
            etcd.start()
            wait_until("the leader has the store again", lambda: leader.leads, 40)
            wait_until("the withdrawal is stored", lambda: b"ntp_192.0.2.7" not in stored_definitions(etcd), 30)


def test_a_worker_restarts_without_the_store(directory):
    with Etcd(directory) as etcd, clustered(workers=1, coordinators=2, options=SMALL, store=etcd.store) as cluster:
        leader, standby = roles(cluster)
        lose_store(etcd, leader, standby)
        cluster.workers[0].kill()
        worker = cluster.add_worker(cluster.workers[0].name)
        wait_until("the worker joins", lambda: any("Joined the cluster" in line for line in worker.errors), 30)
        wait_equal("the leader accepts the emergency stop", lambda: emergency_stop(leader).status, 204, 30)


def test_workers_leave_an_acting_leader_for_an_elected_one():
    with partitionable(workers=2, coordinators=2, replicas=2, options=SMALL) as cluster:
        leader, standby = roles(cluster)
        cluster.cut(leader.name, "etcd")
        cluster.cut(leader.name, standby.name)
        wait_equal("the workers join the elected leader", lambda: workers_up(standby), ["worker-1", "worker-2"], 40)
        wait_equal("the other one has stopped monitoring", lambda: leader.ask("/incidents/json").status, 503)
        equal("no shard is lost", standby.status()["lostShards"], 0)


def test_a_leader_that_no_worker_reaches():
    with partitionable(workers=2, coordinators=2, replicas=2, options=SMALL) as cluster:
        leader, standby = roles(cluster)
        start = time.monotonic()
        for worker in cluster.workers:
            cluster.cut(leader.name, worker.name)
        wait_until("the standby takes over", lambda: standby.leads, 40)
        figure("from the cut to another leader, s", f"{time.monotonic() - start:.1f}")
        wait_equal("the workers join it", lambda: workers_up(standby), ["worker-1", "worker-2"], 30)
        equal("no shard is lost", standby.status()["lostShards"], 0)


def test_the_leader_restarts_while_the_standby_has_no_store():
    with partitionable(workers=2, coordinators=2, replicas=2, options=SMALL) as cluster:
        leader, standby = roles(cluster)
        cluster.cut(standby.name, "etcd")
        wait_equal("the standby has no store", lambda: standby.ask("/cluster/json").status, 503, 30)
        leader.terminate()
        start = time.monotonic()
        leader = cluster.restart(leader.name)
        wait_until("the leader has complete results", lambda: is_complete(leader), 40)
        figure("from the restart to complete results, s", f"{time.monotonic() - start:.1f}")
        check(
            "it has not waited for the standby", not any("Deferring" in line for line in leader.errors), leader.errors
        )
        wait_equal("the workers have joined it", lambda: workers_up(leader), ["worker-1", "worker-2"], 30)
        wait_until("the standby has complete results too", lambda: is_complete(standby), 30)
