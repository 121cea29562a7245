"""The pod watcher, with a mock of the Kubernetes API."""

from weirtest import *
from weirtest.assignments import LOCAL, intervals, listed, owner
from weirtest.pod_watcher import pod, source_up, watching
from weirtest.wrong_clock import WrongClock

# Weir follows a smaller change of the clock only gradually.
CLOCK_STEP_SECONDS = 900


def test_names(directory):
    networks = "k8s.v1.cni.cncf.io/network-status"
    pods = [
        pod("web-5d9c-x", "10.0.0.1", ("ReplicaSet", "web-5d9c"), labels={"pod-template-hash": "5d9c", "team": "red"}),
        pod("backup-x", "10.0.0.2", ("Job", "backup-28928160"), creationTimestamp="2025-01-01T00:00:00Z"),
        pod("train-0", "10.0.0.3", ("PyTorchJob", "train"), annotations={networks: '[{"ips":["10.0.0.4","x"]}]'}),
        pod("alone", "10.0.0.5", annotations={networks: "[{"}),
        pod("agent", "10.0.0.6", host_network=True),
        pod("done", "10.0.0.7", phase="Succeeded"),
        pod("shop-6f7b-x", "10.0.0.8", ("ReplicaSet", "shop-6f7b"), labels={"rollouts-pod-template-hash": "6f7b"}),
        {"metadata": 7},
    ]
    with watching(directory, pods) as (api, server):
        wait_equal("the watch starts at the version of the list", lambda: api.versions, ["listed"])
        equal(
            "owners",
            [owner(server, f"10.0.0.{n}") for n in range(1, 9)],
            ["ml/web", "ml/backup", "ml/train", "ml/train", "ml/alone", None, None, "ml/shop"],
        )
        equal(
            "labels",
            server.json("/workload/ml%2Fweb/json")["labels"],
            {
                "namespace": "ml",
                "workload": "web",
                "kind": "Deployment",
                "pod": "web-5d9c-x",
                "node": "n1",
                "team": "red",
            },
        )


def test_reused_address_and_missed_changes(directory):
    with watching(directory, [pod("old", "10.0.0.1"), pod("lost", "10.0.0.2")]) as (api, server):
        finished, new = pod("old", "10.0.0.1", phase="Succeeded"), pod("new", "10.0.0.1")
        for kind, changed in [
            ("MODIFIED", finished),
            ("ADDED", new),
            ("DELETED", finished),
            ("BOOKMARK", {"metadata": {"resourceVersion": "mark"}}),
        ]:
            api.events.put({"type": kind, "object": changed})
        api.events.put(None)
        wait_equal("the watch resumes", lambda: api.versions, ["listed", "mark"])
        [(_, end)] = intervals(server, "ml/old")
        equal(
            "each has the address in its time",
            [owner(server, "10.0.0.1", at) for at in (end - 1, end, "now")],
            ["ml/old", "ml/new", "ml/new"],
        )
        contact = server.json("/workloads/json")["status"]["kubernetes"]["lastContact"]
        api.pods = [new]
        api.events.put({"type": "ERROR", "object": {"kind": "Status", "code": 410}})
        wait_equal(
            "a pod that is missing after status 410 ends at the last contact",
            lambda: intervals(server, "ml/lost")[0][1],
            contact,
        )
        expected = listed(server)
        equal("a clean stop", server.terminate(), 0)
    with watching(directory, [new]) as (api, server):
        wait_until("the pods are listed", lambda: api.versions)
        equal("a restart changes nothing", listed(server), expected)
    with serving(*LOCAL, "--data-dir", directory / "data") as server:
        wait_equal("without the watcher, the owner is unknown", lambda: owner(server, "10.0.0.1"), None)


def test_large_pods(directory):
    pods = [pod(f"p{n}", f"10.0.0.{n}", annotations={"large": "x" * 300_000}) for n in range(250)]
    with watching(directory, pods, page_size=250) as (api, server):
        wait_until("the list is complete", lambda: api.versions, 90)
        equal("with all pods", len(listed(server)), 250)


def test_revoked_token(directory):
    def incidents():
        found = server.json("/incidents/json")["incidents"]
        return [one["state"] for one in found if one["kind"] == "workload_source_down"]

    def owners():
        return [owner(server, ip, during_outage) for ip in ("10.0.0.1", "10.0.0.2")]

    clock = WrongClock(directory, -CLOCK_STEP_SECONDS)
    lasting = pod("lasting", "10.0.0.1")
    with watching(directory, [lasting, pod("old", "10.0.0.2")], env=clock.environment) as (api, server):
        wait_until("the pods are listed", lambda: api.versions)
        (directory / "token").write_text("revoked")
        api.events.put(None)
        wait_equal("the metric shows the failure", lambda: source_up(server), ["0"])
        during_outage = server.json("/workloads/json")["status"]["kubernetes"]["lastContact"] + 1000
        equal("a short failure changes nothing", (owners(), incidents()), (["ml/lasting", "ml/old"], []))
        clock.set(0)
        wait_equal("after a minute the owners are unknown", owners, [None, None], 30)
        wait_equal("and there is an incident", incidents, ["failing"], 60)
        server.terminate()
    with watching(directory, [lasting, pod("new", "10.0.0.2")]) as (api, server):
        wait_equal("the gap is filled, even after a restart", owners, ["ml/lasting", "ml/new"])
        equal("by the same assignment", [end for _, end in intervals(server, "ml/lasting")], [None])
        wait_equal("a list alone is no recovery", incidents, ["unknown"])
        api.events.put(None)
        wait_equal("a watch is", lambda: (incidents(), source_up(server)), (["resolved"], ["1"]), 30)


def test_permission_only_to_list(directory):
    clock = WrongClock(directory, -CLOCK_STEP_SECONDS)
    with watching(directory, [pod("old", "10.0.0.1")], env=clock.environment) as (api, server):
        wait_until("the pods are listed", lambda: api.versions)
        api.may_watch = False
        api.pods = [pod("new", "10.0.0.1")]
        api.events.put(None)
        wait_equal("the watch fails", lambda: source_up(server), ["0"])
        clock.set(0)
        wait_until("the pods are listed again", lambda: intervals(server, "ml/new"), 30)
        equal("the failure remains visible", source_up(server), ["0"])


def test_missing_permission(directory):
    with watching(directory, [], token="wrong") as (_, server):
        wait_equal(
            "the error is reported",
            lambda: server.json("/workloads/json")["status"]["kubernetes"],
            {"error": "the Kubernetes API returned status 403: pods is forbidden"},
        )


def test_failing_disk_is_no_failure_of_the_source(directory):
    (directory / "data/pod-watch.json").mkdir(parents=True)
    with watching(directory, [pod("web", "10.0.0.1")]) as (api, server):
        api.events.put(None)
        wait_equal("a watch has ended", lambda: len(api.versions), 2, 30)
        equal("the source is up", source_up(server), ["1"])
