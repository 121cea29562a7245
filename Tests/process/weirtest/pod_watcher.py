"""A server that watches the pods of a mock Kubernetes API."""

import contextlib
import http.server
import json
import queue
import re
import threading
import urllib.parse

from weirtest import serving
from weirtest.assignments import LOCAL


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        is_permitted = self.headers["authorization"] == "Bearer secret" and (
            self.server.may_watch or "watch" not in query
        )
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
            last = first + min(int(query["limit"]), self.server.page_size)
            token = f"+{last}" if last < len(self.server.pods) else ""
            self.send(
                {
                    "metadata": {"resourceVersion": "listed", "continue": token},
                    "items": self.server.pods[first:last],
                }
            )

    def send(self, value):
        with contextlib.suppress(ConnectionError):
            self.wfile.write(json.dumps(value).encode() + b"\n")

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def watching(directory, pods, token="secret", page_size=2, **options):
    (directory / "token").write_text(token)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as api:
        api.pods, api.events, api.versions = pods, queue.Queue(), []
        api.page_size = page_size
        api.may_watch = True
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
                **options,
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


def source_up(server, source="kubernetes"):
    return re.findall(
        rf'sflow_workload_source_up{{source="{source}"}} (.*)', server.ask("/prometheus/analyzer/txt").text
    )
