#!/usr/bin/env python3
"""Regenerates the reference pages in deploy/docs from a built program:

    python3 Tests/Tools/references.py PATH/TO/weir

Tests/process/deployment/test_references.py fails while they are stale.
"""

import json
import os
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process"))

import subprocess

from weirtest import ROOT, wait_until, weir
from weirtest.clusters import Cluster

DOCS = ROOT / "deploy/docs"
COMMAND = "python3 Tests/Tools/references.py PATH/TO/weir"
SERVER_METRICS = [f"/prometheus/{name}/txt" for name in ("analyzer", "cluster", "bgp", "protection", "fabric", "jobs")]
SEE_ALSO = {
    "settings": "See [Configuration](configuration.md) for configuration files and examples.",
    "flow-keys": "See [Flows](flows.md) for flow definitions, key functions and filters.",
    "metrics": "See [REST API](rest-api.md) for queries. Weir's own metrics are listed under [Server metrics](#server-metrics).",
}


def prometheus_table(text: str) -> list[str]:
    types = dict(re.findall(r"^# TYPE (\S+) (\S+)$", text, re.M))
    rows = [
        f"| `{name}` | {types[name]} | {description} |"
        for name, description in re.findall(r"^# HELP (\S+) (.*)$", text, re.M)
    ]
    return ["| Metric | Type | Description |", "| --- | --- | --- |", *rows]


def server_metrics() -> str:
    """Weir's own metrics, from the HELP lines of a running cluster with a member of every role."""
    cluster = Cluster(
        workers=1,
        node_options=["--cluster-hostname", "127.0.0.1"],
        options=[
            "--http-hostname",
            "127.0.0.1",
            "--cluster-address",
            "127.0.0.1",
            "--bgp-start",
            "--bgp-address",
            "127.0.0.1",
            "--bgp-port",
            "0",
        ],
    )
    try:
        cluster.add_ingest("ingest-1", "--sflow-address", "127.0.0.1", "--sflow-port", "0")
        front = cluster.front
        wait_until("the ingest node joins", lambda: 'role="ingest"' in front.get("/prometheus/cluster/txt").text, 30)
        # The metrics of alerts exist only with a destination, or a threshold that lacks its destination.
        front.ask("/notification/noc/json", "PUT", body=json.dumps({"url": "udp://127.0.0.1"}))
        front.ask("/threshold/idle/json", "PUT", body=json.dumps({"metric": "load_one", "value": 1e9, "notify": "x"}))
        # Some BGP metrics exist only for a neighbor whose routes are used.
        front.ask("/bgp/neighbor/edge/json", "PUT", body=json.dumps({"address": "127.0.0.1", "as": 65000}))
        front.ask("/bgp/source/edge/json", "PUT", body=json.dumps({"agents": ["192.0.2.1"], "neighbor": "edge"}))
        wait_until(
            "the neighbor has a RIB", lambda: "sflow_bgp_neighbor_prefixes" in front.get("/prometheus/bgp/txt").text, 30
        )
        tables = [
            line for path in SERVER_METRICS for line in ("", f"### {path}", "", *prometheus_table(front.get(path).text))
        ]
    finally:
        cluster.close()
    return "\n".join(
        [
            "",
            "## Server metrics",
            "",
            "Weir exports its own health in Prometheus format. [Monitoring](monitoring.md) covers scraping, alerts and dashboards.",
            *tables,
            "",
        ]
    )


def page(topic: str) -> str:
    text = subprocess.run([weir(), "reference", topic], capture_output=True, text=True, check=True, timeout=60).stdout
    title, body = text.split("\n", 1)
    body += server_metrics() if topic == "metrics" else ""
    return f"<!-- Generated from the source code; do not edit. To update: {COMMAND} -->\n\n{title}\n\n{SEE_ALSO[topic]}\n{body}"


def main(arguments: list[str]) -> int:
    if len(arguments) != 1 or not os.access(arguments[0], os.X_OK):
        print(__doc__, file=sys.stderr)
        return 2
    os.environ["WEIR"] = arguments[0]
    for topic in SEE_ALSO:
        (DOCS / f"{topic}.md").write_text(page(topic), encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
