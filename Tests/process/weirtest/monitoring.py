"""Runs a real Prometheus with the configuration in deploy, and evaluates the queries of the Grafana dashboards."""

import contextlib
import json
import os
import re
import shutil
import subprocess
import urllib.parse

from weirtest import ROOT, Late, Rest, check, equal, wait_until
from weirtest.clusters import request
from weirtest.ports import free_port

DEPLOY = ROOT / "deploy"
PROMTOOL = os.environ.get("PROMTOOL") or shutil.which("promtool")
PROMETHEUS = os.environ.get("PROMETHEUS") or shutil.which("prometheus")


def configuration(directory, port, seconds=2, smoothing=15):
    """deploy/prometheus/prometheus.yml with another port and token file, shorter intervals and smoothing time, and
    otherwise unchanged."""
    server = Rest()
    server.http = port
    (directory / "token").write_text(
        server.ask("/tokens/prometheus/json", "POST", body='{"role":"read"}').json["token"]
    )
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
            [
                PROMETHEUS,
                f"--config.file={directory}/prometheus.yml",
                f"--storage.tsdb.path={directory}/data",
                f"--web.listen-address=127.0.0.1:{port}",
                *options,
            ],
            stdout=log,
            stderr=log,
        )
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


def dashboards(paths):
    """Yields (file, title of the panel, expression) for every target, and for the variables' queries."""
    expressions, variables = [], []
    for path in paths:
        board = json.loads(path.read_text())
        numbers = [panel["id"] for panel in board["panels"]]
        equal(f"{path.name}: each panel has its own number", len(set(numbers)), len(numbers))
        cells = [
            (x, y)
            for panel in board["panels"]
            for place in [panel["gridPos"]]
            for x in range(place["x"], place["x"] + place["w"])
            for y in range(place["y"], place["y"] + place["h"])
        ]
        check(f"{path.name}: no panel lies on another", len(set(cells)) == len(cells) and max(x for x, _ in cells) < 24)
        for panel in board["panels"]:
            equal(
                f"{path.name}: {panel['title']}: asks what is chosen above", panel["datasource"]["uid"], "${datasource}"
            )
            expressions += [(path.name, panel["title"], target["expr"]) for target in panel["targets"]]
        variables += [
            (path.name, v["name"], v["query"]["query"]) for v in board["templating"]["list"] if v["type"] == "query"
        ]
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
        check(
            f"{name}: ${variable} has values", ask(port, f"label/{label}/values", **{"match[]": metric})["data"], query
        )
