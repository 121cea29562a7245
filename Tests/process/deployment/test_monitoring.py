"""Tests deploy/prometheus with the real programs: promtool checks configuration and rules, and Prometheus scrapes a real cluster
with that configuration and evaluates the rules. The tests of deploy/grafana are in ../dashboards."""

import re

import pytest
from weirtest.bgp_options import BGP
from weirtest.clusters import *
from weirtest.monitoring import DEPLOY, PROMETHEUS, PROMTOOL, ask, configuration, prometheus, value

pytestmark = pytest.mark.timeout(240)



def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


def peering(cluster, server):
    """A BGP session between the cluster's front and the other server, over which a route and a rule are announced."""
    def put(node, path, body):
        equal(f"PUT {path}", node.ask(path, "PUT", {}, json.dumps(body)).status, 204)

    front = cluster.front
    put(front, "/bgp/neighbor/edge1/json", {"address": "127.0.0.1", "as": 65000, "id": "10.0.0.1"})
    put(front, "/bgp/route/victim/json", {"prefix": "203.0.113.7", "nexthop": "198.51.100.66"})
    put(front, "/bgp/flow/ntp/json", {"match": {"destination": "203.0.113.7"}, "then": {"traffic-rate": "0"}})
    put(server, "/bgp/neighbor/weir/json", {"address": "127.0.0.1", "as": 65000, "port": int(front.ready["bgp"])})
    wait_until("both are sent", lambda: front.json("/bgp/flow/ntp/json")["state"] == front.json("/bgp/route/victim/json")["state"] == {"edge1": "sent"}, 30)
    text = front.get("/prometheus/bgp/txt").text
    done = subprocess.run([PROMTOOL, "check", "metrics"], input=text, capture_output=True, text=True, timeout=60, check=False)
    equal("BGP: promtool check metrics", (done.returncode, done.stderr), (0, ""))
    for line in ["sflow_bgp_routes 1", "sflow_bgp_rules 1", *(f'sflow_bgp_neighbor_{name}{{neighbor="edge1"}} 1.0' for name in (
            "up", "sessions_total", "routes_sent", "rules_sent"))]:
        check(f"BGP: {line}", f"\n{line}\n" in text, text)


def rules(port):
    groups = ask(port, "rules")["data"]["groups"]
    everything = [rule for group in groups for rule in group["rules"]]
    check("Prometheus has the rules", len(everything) > 10, groups)
    equal("every rule can be evaluated", [r["name"] for r in everything if r["health"] not in ("ok", "unknown")], [])
    equal("a complete cluster says so", {row["value"][1] for row in value(port, "weir:complete")}, {"1"})
    fires = [r["name"] for r in everything if r["type"] == "alerting" and r["state"] == "firing" and r["name"] != "InterfaceErrors"]
    equal("nothing that is well raises an alert", fires, [])


def checked_by_promtool(folder):
    for command in (["check", "config", folder / "prometheus.yml"], ["test", "rules", DEPLOY / "prometheus/rules-test.yml"]):
        done = run(PROMTOOL, *map(str, command))
        check(f"promtool {command[0]} {command[1]}", done.returncode == 0, done.stdout + done.stderr)


def cluster_text(cluster):
    """Checks the texts themselves: the cluster's metrics from the leader and from a following coordinator, and each node's own
    streams."""
    texts = {node.name: node.get("/prometheus/cluster/txt").text for node in cluster.coordinators}
    for name, text in texts.items():
        check(f"{name}: it has members", 'sflow_cluster_member_up{name="worker-1",role="worker"} 1' in text, text)
    texts |= {f"{node.name}'s own": request(node.cluster, "/prometheus/cluster/txt").text for node in cluster.nodes()}
    for name, text in texts.items():
        done = subprocess.run([PROMTOOL, "check", "metrics"], input=text, capture_output=True, text=True, timeout=60)
        equal(f"{name}: promtool check metrics", (done.returncode, done.stderr), (0, ""))
        check(f"{name}: streams carry messages",
              re.search(r'sflow_cluster_stream_messages_total\{stream="/weir/\w+",direction="sent"\} [1-9]', text), text)


def without_a_leader() -> None:
    """A coordinator without its store: the alert WeirNoLeader requires that its scrape succeeds, and shows no leader."""
    with contextlib.ExitStack() as ends:
        coordinator = Coordinator(f"etcd:http://127.0.0.1:{free_port()}")
        ends.callback(coordinator.kill)
        answer = coordinator.ask("/prometheus/cluster/txt")
        check("without a leader the cluster's figures are answered", answer.status == 200 and "sflow_cluster_stream" in answer.text, answer.text)
        check("and name no leader", "leader_info" not in answer.text, answer.text)


def test_monitoring():
    without_a_leader()
    if not PROMTOOL or not PROMETHEUS:
        return skip("monitoring", "no promtool or prometheus on the path (Debian package prometheus)")
    with temporary_directory() as name, clustered(
            workers=2, coordinators=2, replicas=2, options=["--prometheus-type", *BGP]) as cluster, serving(
            *BGP, "--sflow-port", "0") as server:
        cluster.add_ingest("ingest-1", "--demo")
        wait_until("the cluster has agents", lambda: cluster.front.json("/metric/ALL/max:ifinoctets/json")[0]["metricN"], 30)
        cluster_text(cluster)
        peering(cluster, server)
        folder = pathlib.Path(name)
        jobs = configuration(folder, cluster.front.http)
        checked_by_promtool(folder)
        with prometheus(folder) as port:
            wait_until("Prometheus answers", lambda: ask(port, "targets"), 30)
            wait_until("every job is scraped", lambda: {
                t["labels"]["job"] for t in ask(port, "targets")["data"]["activeTargets"] if t["health"] == "up"} == jobs, 30)
            wait_until("the rules have recorded the traffic", lambda: value(port, "weir:fabric_in_bits:sum"), 30)
            rules(port)
