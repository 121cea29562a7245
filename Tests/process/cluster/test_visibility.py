"""What an operator learns of a failed coordinator and of a missing leader, from the API, the metrics, `weir doctor`,
notifications and the console."""

import pathlib
import shutil

import pytest
from alerts.support import Switch, hooks, incidents, pages, put, wait_page
from weirtest import check, equal, wait_equal, wait_until
from weirtest.clusters import Etcd, add_foreign_worker, clustered
from weirtest.console import Console
from weirtest.diagnostics import doctor, told
from weirtest.ports import free_port

SMALL = ["--shards", 16]
needs_etcd = pytest.mark.skipif(not shutil.which("etcd"), reason="etcd is not installed")


def states(coordinator):
    return {one["name"]: one["state"] for one in coordinator.status()["coordinators"]}


def metrics(coordinator):
    return coordinator.get("/prometheus/cluster/txt").text.splitlines()


def summaries(coordinator):
    return [finding["summary"] for finding in coordinator.json("/setup/json")["findings"]]


def add_coordinator(cluster, name):
    node = cluster.add_coordinator(name)
    wait_until(f"{name} is up", lambda: states(cluster.front).get(name) == "up")
    return node


def wait_leaderless(coordinator, reason):
    """Returns what the coordinator knows."""

    def known():
        response = coordinator.ask("/cluster/json")
        is_reached = response.status == 503 and response.json["cluster"]["noLeader"]["reason"] == reason
        return is_reached and response.json["cluster"]

    return wait_until(f"{coordinator.name} has no leader: {reason}", known, 30)


def other_states(coordinator):
    known = coordinator.ask("/cluster/json").json["cluster"]
    return [one["state"] for one in known["coordinators"] if one["name"] != coordinator.name]


def test_a_failed_standby():
    with hooks() as hook, clustered(workers=1, options=SMALL) as cluster:
        leader = cluster.front
        ingest = cluster.add_ingest("ingest-1", "--sflow-address", "127.0.0.1", "--sflow-port", "0")
        put(leader, "/notification/noc/json", url=hook.url("noc"), problems="warning")
        with Switch(int(ingest.ready["sflow"])):
            add_coordinator(cluster, "scaled-in").terminate()
            wait_equal("an orderly stop leaves no trace", lambda: states(leader), {"coordinator-1": "up"})

            add_coordinator(cluster, "coordinator-2").kill()
            wait_equal("a crash does", lambda: states(leader), {"coordinator-1": "up", "coordinator-2": "gone"})
            check("in the metrics", 'sflow_cluster_coordinator_up{name="coordinator-2"} 0' in metrics(leader))
            finding = "The coordinator coordinator-2 is down, and the leader has no standby"
            told("the doctor", doctor(leader.http), 1, finding)
            check("the Health page's findings", any(finding in summary for summary in summaries(leader)))

            page = wait_page(hook, "firing", "collector_down", 60)
            equal(
                "the page",
                (page["severity"], page["summary"]),
                ("warning", "The coordinator coordinator-2 is down; the leader has no standby"),
            )
            equal("it is no gap", leader.json("/history/flows/ALL/json?from=-3s")["gaps"], [])
            add_coordinator(cluster, "coordinator-3")
            equal("a replacement resolves it", wait_page(hook, "resolved", "collector_down")["id"], page["id"])
            equal("nothing else pages", pages(hook), [("firing", "collector_down"), ("resolved", "collector_down")])


def test_a_restart_of_the_leader_does_not_hide_a_failed_standby():
    with clustered(workers=0, options=SMALL) as cluster:
        wait_until("it leads", lambda: cluster.front.leads)
        add_coordinator(cluster, "coordinator-2").kill()
        expected = {"coordinator-1": "up", "coordinator-2": "gone"}
        wait_equal("the standby is gone", lambda: states(cluster.front), expected, 20)
        cluster.front.terminate()
        cluster.add_coordinator("coordinator-1")
        wait_equal("and still is after the restart", lambda: states(cluster.front), expected, 20)


def test_closing_accepts_a_single_coordinator():
    with clustered(workers=1, options=SMALL) as cluster:
        leader = cluster.front
        add_coordinator(cluster, "coordinator-2").kill()
        (incident,) = wait_until("an incident opens", lambda: incidents(leader, kind="collector_down"), 60)
        equal("it is closed", leader.ask(f"/incidents/{incident['id']}/close/json", "POST").status, 204)
        equal("and does not return", leader.json("/fabric/problems/json?kind=collector_down")["problems"], [])


def test_a_refused_node(directory):
    with clustered(workers=1, options=SMALL) as cluster:
        leader = cluster.front
        foreign_id = add_foreign_worker(cluster, directory / "volume")
        (node,) = wait_until("it is listed", lambda: leader.status()["refusedNodes"])
        equal("with the reason", (node["name"], node["reason"]), ("foreign", "other_cluster"))
        wait_until("the refusal persists", lambda: leader.status()["refusedNodes"][0]["persistent"], 40)
        check("for longer than a restart", leader.status()["refusedNodes"][0]["firstSeenMs"] >= 10_000)
        finding = "The node foreign has been refused"
        told("the doctor", doctor(leader.http), 1, finding, f"--cluster-adopt {foreign_id}")
        check("the Health page's findings", any(finding in summary for summary in summaries(leader)))


@needs_etcd
def test_a_lost_store(directory):
    with Etcd(directory) as etcd, clustered(workers=1, options=SMALL, store=etcd.store) as cluster:
        standby = add_coordinator(cluster, "coordinator-2")
        wait_equal("the standby has the shard map", lambda: standby.probe("/readyz"), 200)
        store = cluster.front.status()["store"]
        equal("the store", (store["kind"], store["address"], store["state"]), ("etcd", etcd.url, "available"))
        etcd.kill()
        for node in cluster.coordinators:
            known = wait_leaderless(node, "store_unavailable")
            equal("each speaks for itself", (known["name"], known["store"]["state"]), (node.name, "unavailable"))
            wait_equal("and does not know the other's state", lambda node=node: other_states(node), ["unknown"])
            equal("it names the workers", [one["name"] for one in known["lastKnownWorkers"]], ["worker-1"])
            check("the metrics", "sflow_cluster_store_up 0" in metrics(node))
            check("other errors have the cause", etcd.url in node.ask("/events/json").json["error"]["message"])
        wait_until(
            "the former leader finds more than an expired lease",
            lambda: "lease" not in wait_leaderless(cluster.front, "store_unavailable")["store"]["error"],
        )
        diagnosis = doctor(cluster.front.http)
        told("the doctor", diagnosis, 1, "coordinator-1 has had no leader", f"({etcd.store})")
        check("it expects no sFlow socket of a coordinator", "Start Weir" not in diagnosis[1], diagnosis)


def test_the_password_of_the_store_is_hidden():
    with clustered(workers=0, store=f"etcd:http://weir:hunter2@127.0.0.1:{free_port()}") as cluster:
        known = wait_leaderless(cluster.front, "store_unavailable")
        check("in the status", "hunter2" not in str(known), known)


def test_a_leader_that_cannot_be_reached():
    with clustered(workers=0, coordinators=0) as cluster:
        # Nothing listens at the address that it advertises.
        leader = cluster.add_coordinator("leader", "--cluster-hostname", "127.0.0.2")
        wait_until("it leads", lambda: leader.leads)
        known = wait_leaderless(cluster.add_coordinator("follower"), "leader_unresponsive")
        check("it is named", f"leader at 127.0.0.1:{leader.cluster}" in known["noLeader"]["message"], known)
        equal("the store is not blamed", known["store"]["state"], "available")


def test_a_failed_takeover():
    with clustered(workers=0, coordinators=0) as cluster:
        obstacle = pathlib.Path(cluster.store.removeprefix("file:"), "shard-map.value")
        obstacle.mkdir(parents=True)
        node = cluster.add_coordinator("coordinator-1")
        known = wait_leaderless(node, "takeover_failed")
        check("the cause is named", "shard-map.value" in known["noLeader"]["error"], known)
        obstacle.rmdir()
        wait_until("it retries", lambda: node.leads)


@needs_etcd
def test_the_console(browser, directory):
    with Etcd(directory) as etcd, clustered(workers=1, options=SMALL, store=etcd.store) as cluster:
        cluster.add_ingest("ingest-1", "--sflow-address", "127.0.0.1", "--sflow-port", "0")
        standby = add_coordinator(cluster, "coordinator-2")
        base = f"http://127.0.0.1:{cluster.front.http}/"
        console = Console(browser.page(), base)
        console.open("cluster.html")
        console.wait_text("#stage", "The cluster is healthy")
        standby.kill()
        console.wait_text("#stage", "coordinator-2 is down, and the leader has no standby", "Restart or replace")

        etcd.kill()
        console.wait_text("#stage", "coordinator-1 has had no leader", etcd.store, "Restore the store")
        console.wait_text(".health.bad", "no leader")
        equal("the workers' state is unknown", console.rows("#members")[0][:3], ["worker-1", "worker", "unknown"])
        # The API page needs nothing from the leader.
        for path in ("html/index.html", "api/"):
            console.page.go(base + path)
            console.wait_text("#no-leader", "coordinator-1 has had no leader", etcd.store)
            equal(f"{path}: the header", console.text(".health"), "no leader")

        etcd.start()
        console.wait_text(".health.good", "connected")
        check("the banner goes", console.page.value("document.getElementById('no-leader').hidden"))
