"""Tests deploy/prometheus with the real programs: promtool checks configuration and rules, and Prometheus scrapes a real cluster
with that configuration and evaluates the rules. The tests of deploy/grafana are in ../dashboards."""

import re
import shutil
import urllib.parse

import pytest
from weirtest.clusters import *

pytestmark = pytest.mark.timeout(240)

DEPLOY = ROOT / "deploy"
PROMTOOL = os.environ.get("PROMTOOL") or shutil.which("promtool")
PROMETHEUS = os.environ.get("PROMETHEUS") or shutil.which("prometheus")
BGP = ["--http-hostname", "127.0.0.1", "--bgp-start", "--bgp-address", "127.0.0.1", "--bgp-port", "0"]


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


def configuration(directory, port, seconds=2, smoothing=15):
    """deploy/prometheus/prometheus.yml with another port and token file, shorter intervals and smoothing time, and otherwise unchanged."""
    server = Rest()
    server.http = port
    (directory / "token").write_text(server.ask("/tokens/prometheus/json", "POST", body='{"role":"read"}').json["token"])
    text = (DEPLOY / "prometheus/prometheus.yml").read_text().replace("localhost:8008", f"127.0.0.1:{port}")
    text = text.replace("/etc/prometheus/weir.token", str(directory / "token"))
    text = re.sub(r"_interval: \w+", f"_interval: {seconds}s", text)
    text = re.sub(r"( +)value: .*\n", rf'\g<0>\1t: ["{smoothing}"]\n', text)
    (directory / "prometheus.yml").write_text(text)
    shutil.copy(DEPLOY / "prometheus/rules.yml", directory)
    return set(re.findall(r"job_name: (\S+)", text))


@contextlib.contextmanager
def prometheus(directory, *options):
    port = free_port()
    with open(directory / "log", "w") as log:
        process = subprocess.Popen(
            [PROMETHEUS, f"--config.file={directory}/prometheus.yml", f"--storage.tsdb.path={directory}/data",
             f"--web.listen-address=127.0.0.1:{port}", *options], stdout=log, stderr=log)
    try:
        yield port
    finally:
        process.terminate()
        process.wait(20)


def ask(port, path, **parameters):
    try:
        answer = request(port, f"/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
    except OSError:
        return None
    # While Prometheus starts, it answers with status 503 and plain text.
    return json.loads(answer.body) if answer.status != 503 else None


def value(port, expression):
    answer = ask(port, "query", query=expression)
    return answer["data"]["result"] if answer and answer["status"] == "success" else None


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


def dashboards(paths):
    """Yields (file, title of the panel, expression) for every target, and for the variables' queries."""
    expressions, variables = [], []
    for path in paths:
        board = json.loads(path.read_text())
        numbers = [panel["id"] for panel in board["panels"]]
        equal(f"{path.name}: each panel has its own number", len(set(numbers)), len(numbers))
        cells = [(x, y) for panel in board["panels"] for place in [panel["gridPos"]]
                 for x in range(place["x"], place["x"] + place["w"]) for y in range(place["y"], place["y"] + place["h"])]
        check(f"{path.name}: no panel lies on another", len(set(cells)) == len(cells) and max(x for x, _ in cells) < 24)
        for panel in board["panels"]:
            equal(f"{path.name}: {panel['title']}: asks what is chosen above", panel["datasource"]["uid"], "${datasource}")
            expressions += [(path.name, panel["title"], target["expr"]) for target in panel["targets"]]
        variables += [(path.name, v["name"], v["query"]["query"]) for v in board["templating"]["list"] if v["type"] == "query"]
    return expressions, variables


def plain(expression):
    """Replaces the dashboard's variables like Grafana."""
    return re.sub(r"\$(?!__)\w+", ".*", expression).replace("$__rate_interval", "10s")


def evaluate(port, paths):
    """Checks that every panel of some dashboards has something to show."""
    expressions, variables = dashboards(paths)
    # Recorded and smoothed values appear later, so that each expression has some time.
    for name, title, expression in expressions:
        try:
            found = wait_until(title, lambda: value(port, plain(expression)), 40)
            holds = all(row["value"][1] != "NaN" for row in found)
        except Late:
            holds = False
        check(f"{name}: {title}", holds, lambda: (expression, ask(port, "query", query=plain(expression))))
    for name, variable, query in variables:
        metric, label = re.fullmatch(r"label_values\((\w+), (\w+)\)", query).groups()
        check(f"{name}: ${variable} has values", ask(port, f"label/{label}/values", **{"match[]": metric})["data"], query)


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
