"""The pod watcher, with a mock of the Kubernetes API."""

import http.server
import queue
import urllib.parse

from weirtest import *

from workloads.test_assignments import LOCAL, intervals, listed, owner


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        is_permitted = self.headers["authorization"] == "Bearer secret"
        self.send_response(200 if is_permitted else 403)
        self.end_headers()
        if not is_permitted:
            self.send({"kind": "Status", "code": 403, "message": "pods is forbidden"})
        elif "watch" in query:
            self.server.versions.append(query["resourceVersion"])
            for event in iter(self.server.events.get, None):
                self.send(event)
        else:
            first = int(query.get("continue", "+0"))
            token = f"+{first + 2}" if first + 2 < len(self.server.pods) else ""
            self.send(
                {
                    "metadata": {"resourceVersion": "listed", "continue": token},
                    "items": self.server.pods[first : first + 2],
                }
            )

    def send(self, value):
        self.wfile.write(json.dumps(value).encode() + b"\n")

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def watching(directory, pods, token="secret"):
    (directory / "token").write_text(token)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as api:
        api.pods, api.events, api.versions = pods, queue.Queue(), []
        threading.Thread(target=api.serve_forever, daemon=True).start()
        try:
            with serving(
                *LOCAL,
                "--data-dir",
                directory / "data",
                "--workloads-kubernetes",
                "--workloads-kubernetes-labels",
                "team",
                "--workloads-kubernetes-url",
                f"http://127.0.0.1:{api.server_port}",
                "--workloads-kubernetes-token-file",
                directory / "token",
            ) as server:
                yield api, server
        finally:
            api.events.put(None)
            api.shutdown()


def pod(name, ip, controller=None, phase="Running", host_network=False, **metadata):
    owners = [{"kind": controller[0], "name": controller[1], "controller": True}] if controller else []
    return {
        "metadata": {
            "name": name,
            "namespace": "ml",
            "uid": f"uid-{name}",
            "resourceVersion": name,
            "ownerReferences": owners,
            **metadata,
        },
        "spec": {"nodeName": "n1", "hostNetwork": host_network},
        "status": {"phase": phase, "podIP": ip, "podIPs": [{"ip": ip}], "startTime": "2025-01-01T00:00:00Z"},
    }


def test_names(directory):
    networks = "k8s.v1.cni.cncf.io/network-status"
    pods = [
        pod("web-5d9c-x", "10.0.0.1", ("ReplicaSet", "web-5d9c"), labels={"pod-template-hash": "5d9c", "team": "red"}),
        pod("backup-x", "10.0.0.2", ("Job", "backup-28928160"), creationTimestamp="2025-01-01T00:00:00Z"),
        pod("train-0", "10.0.0.3", ("PyTorchJob", "train"), annotations={networks: '[{"ips":["10.0.0.4","x"]}]'}),
        pod("alone", "10.0.0.5", annotations={networks: "[{"}),
        pod("agent", "10.0.0.6", host_network=True),
        pod("done", "10.0.0.7", phase="Succeeded"),
        {"metadata": 7},
    ]
    with watching(directory, pods) as (api, server):
        wait_equal("the watch starts at the version of the list", lambda: api.versions, ["listed"])
        equal(
            "owners",
            [owner(server, f"10.0.0.{n}") for n in range(1, 8)],
            ["ml/web", "ml/backup", "ml/train", "ml/train", "ml/alone", None, None],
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


def test_missing_permission(directory):
    with watching(directory, [], token="wrong") as (_, server):
        wait_equal(
            "the error is reported",
            lambda: server.json("/workloads/json")["status"]["kubernetes"],
            {"error": "the Kubernetes API returned status 403: pods is forbidden"},
        )
