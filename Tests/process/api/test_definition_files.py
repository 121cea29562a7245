"""`weir definitions`, and YAML in `--define`."""

import json
import re

from security.accounts import BGP, add_token, command, install, leader_and_follower
from weirtest import ROOT, check, equal, serving, wait_until
from weirtest.clusters import clustered
from weirtest.scripts import LOOPBACK

from api.definitions_command import apply, run

EXAMPLE = re.search(r"```yaml\n(.*?)```", (ROOT / "deploy/docs/definitions.md").read_text(), re.DOTALL)[1]
SECRETS = """
notifications:
  chat: {url: "http://127.0.0.1:9/hunter2", key: hunter2}
neighbors:
  edge: {address: 127.0.0.2, as: 65000, password: hunter2}
"""
ROUTE = {"prefix": "203.0.113.7", "nexthop": "198.51.100.66"}


def test_an_export_changes_nothing(directory):
    odd = ["no", "null", "010", "1.0", "a: b", "#", "ü\u2028", "<<", "-"]
    others = {
        "maps": {"odd": {name: [name + "x", str(index)] for index, name in enumerate(odd)}},
        "topology": {"links": {"a": {"node1": "on", "port1": "1", "node2": "y", "port2": "swp1"}}},
        "routes": {"a": ROUTE},
        "labels": {"a": {"switches": ["*"], "labels": {"country": "no"}}},
    }
    with serving(*LOOPBACK, *BGP, "--data-dir", directory) as server:
        apply(server, EXAMPLE + SECRETS)
        apply(server, json.dumps(others))
        for text in [run(server, "export", None, "--format", form).stdout for form in ("json", "yaml")]:
            check("it has no secrets", "chat" in text and "hunter2" not in text, text)
            equal("no drift", run(server, "diff", text, "--prune").returncode, 0)
            equal("no change", apply(server, text, "--prune"), "No changes\n")
        edited = text.replace("65000", "65001").replace("attacks: false", "attacks: true")
        drift = run(server, "diff", edited)
        equal(
            "drift",
            (drift.returncode, drift.stdout.splitlines()[:3]),
            (1, ["update neighbor edge", "  - as: 65000", "  + as: 65001"]),
        )
        apply(server, edited)
        stored = [(directory / f"{kind}.json").read_text().count("hunter2") for kind in ("neighbors", "notifications")]
        equal("secrets are retained", stored, [1, 2])
        check("and not audited", "hunter2" not in server.get("/audit/json").text)


def test_an_error_changes_nothing(directory):
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        for text, message in [
            (EXAMPLE.replace("125000000", "much"), 'line 7: threshold "elephant": value'),
            (EXAMPLE.replace("ipsource", "ipsorce"), 'line 3: flow "pairs": keys'),
            (EXAMPLE.replace("thresholds", "treshold"), "line 6: treshold"),
            (EXAMPLE + "flows:\n", 'line 8: duplicate key "flows"'),
            (EXAMPLE + "---\nmaps: {}\n", "line 8: expected only one document"),
            ('{"flows": {\n\t"a":{}}}', 'line 2: flow "a": value'),
            (SECRETS.replace("password: hunter2", "password: "), 'line 5: neighbor "edge": password: is empty'),
            (EXAMPLE.replace("125000000", "125,000"), 'line 7: threshold "elephant": 000: is empty'),
            ("# nothing\n", "expected an object"),
        ]:
            done = run(server, "apply", text)
            check(message, done.returncode == 1 and f"/dev/stdin: {message}" in done.stderr, done.stderr)
            equal("an error is no drift", run(server, "diff", text).returncode, 2)
        (directory / "thresholds.json.staged/occupied").mkdir(parents=True)
        equal("the second file cannot be written", run(server, "apply", EXAMPLE).returncode, 1)
        equal("nothing is active", run(server, "export").stdout, "{}\n")
        check("or stored", not list(directory.glob("flows.json*")))


def test_an_empty_selector_is_rejected(directory):
    rule = {"match": {"destination": None, "protocol": "=6"}, "then": {"traffic-rate": "0"}}
    file = directory / "define.json"
    file.write_text(json.dumps({"rules": {"a": rule}}, indent=1))
    done = command("serve", "--define", file, "--check")
    check("--define", 'line 5: rule "a": match.destination: is empty' in done.stderr and done.returncode, done.stderr)

    mute = {"switches": [], "kinds": ["errors"]}
    with serving(*LOOPBACK) as server:
        for path, body, message in [
            ("/bgp/flow/a/json", rule, "match.destination: is empty"),
            ("/mute/json", {"b": mute}, "switches: is empty"),
            ("/definitions/json", {"mutes": {"b": mute}}, "switches: is empty"),
            ("/flow/a/json", {"value": "bytes", "match": ""}, "match: is empty"),
            ("/flow/a/json", {"value": "bytes", "match": "src 10.0.0.1/8"}, "without host bits"),
            ("/workload/a/json", {"addresses": ["10.0.0.1/8"]}, "has host bits set"),
        ]:
            response = server.ask(path, "PUT", body=json.dumps(body))
            check(path, response.status == 400 and message in response.text, response.text)
        equal("nothing is defined", server.json("/definitions/json"), {})
        response = server.ask("/flow/a/json", "PUT", body=json.dumps({"value": "bytes", "filter": ""}))
        equal("what sFlow-RT's clients send", (response.status, response.headers["warning"]), (204, None))
        response = server.ask("/mute/c/json", "PUT", body=json.dumps({"switches": "leaf1\nleaf2"}))
        check("a line end", response.status == 204 and "contains a line end" in response.headers["warning"])


def test_what_release_0_7_has_stored_is_spelled_out(directory):
    tunnel = {"source": "198.51.100.1", "destination": "198.51.100.2"}
    stored = {"groups": {"g": {"prefixes": ["203.0.113.135/21"]}}, "neighbors": [], "tunnels": [tunnel | {"key": None}]}
    protection = {"groups": {"g": {"prefixes": ["203.0.112.0/21"]}}, "tunnels": [tunnel]}
    (directory / "protection.json").write_text(json.dumps({"protection": stored | {"learn": None}}))
    (directory / "mutes.json").write_text(json.dumps({"mutes": {"a": {"filter": {"label.site": ["ams", ""]}}}}))
    mute = {"filter": {"label.site": ["ams", {"empty": True}]}}
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        for path, body in [("/protection/json", protection | {"learn": None}), ("/mute/a/json", mute)]:
            equal(path, server.json(path), body)
            equal("a PUT accepts it", server.ask(path, "PUT", body=json.dumps(body)).status, 204)
        exports = [run(server, "export", None, "--format", form).stdout for form in ("json", "yaml")]
    with clustered(workers=0, options=["--http-hostname", "127.0.0.1"]) as cluster:
        wait_until("it leads", lambda: cluster.front.leads, 30)
        equal("a request", cluster.front.ask("/protection/json", "PUT", body=json.dumps(stored)).status, 400)
        for export in exports:
            apply(cluster.front, export)
            equal("apply", cluster.front.json("/definitions/json"), {"protection": protection, "mutes": {"a": mute}})
        exports.append(command("coordinator", "--store", cluster.store, "--export-definitions").stdout)
    for export in exports:
        (directory / "define").write_text(export)
        done = command("serve", "--define", directory / "define", "--check")
        equal("--define", done.returncode, 0)


def test_the_stored_form_of_a_route_limit(directory):
    neighbor = {"address": "127.0.0.9", "as": 65001, "maxRoutes": 5000, "weir:maxRoutes": 9000, "weir:scripts": ["a"]}
    (directory / "export.json").write_text(text := json.dumps({"neighbors": {"edge": neighbor}}))
    with serving(*LOOPBACK, *BGP, "--define", directory / "export.json") as server:
        equal("--define", server.json("/bgp/neighbor/edge/json")["maxRoutes"], 9000)
    with serving(*LOOPBACK, *BGP) as server:
        apply(server, text)
        equal("apply", server.json("/bgp/neighbor/edge/json")["maxRoutes"], 9000)
        apply(server, json.dumps({"neighbors": {"edge": neighbor | {"maxRoutes": 100}}}))
        equal("an edited limit", server.json("/bgp/neighbor/edge/json")["maxRoutes"], 100)


def test_exported_protection_settings_take_effect_at_once():
    exported = {"mode": "watch", 'weir:members={"learnTunnels":false}': None}
    with serving(*LOOPBACK) as server:
        equal("accepted", server.ask("/protection/json", "PUT", body=json.dumps(exported)).status, 204)
        equal("the folded setting is active", server.json("/protection/json")["learnTunnels"], False)


def test_an_ended_mute_is_a_warning(directory):
    ended = {"kinds": ["errors"], "end": "2020-01-01T06:00:00Z"}
    warning = "end: 2020-01-01T06:00:00.000Z is in the past"
    (directory / "define.json").write_text(text := json.dumps({"mutes": {"a": ended}}))
    check("--define", warning in command("serve", "--define", directory / "define.json", "--check").stderr)
    with serving(*LOOPBACK) as server:
        check("apply", warning in run(server, "apply", text).stderr)
        for path, body in ("/mute/b/json", ended), ("/mute/json", {"c": ended}):
            check(path, warning in server.ask(path, "PUT", body=json.dumps(body)).headers.get("warning", ""))
        lasting = server.ask("/mute/d/json", "PUT", body=json.dumps(ended | {"end": "2200-01-01T06:00:00Z"}))
        equal("a later end", (lasting.status, lasting.headers.get("warning")), (204, None))


def test_an_export_of_samples_is_rejected_unparsed():
    # Parsing it would find that it is cut off.
    body = "[" + '{"agent":"10.0.0.1","bytes":1500},' * 20_000
    with serving(*LOOPBACK) as server:
        for path in "/definitions/json", "/topology/json", "/group/a/json", "/label/json":
            response = server.ask(path, "PUT", body=body)
            check(path, response.status == 400 and "found an array" in response.text, response.text)


def test_a_start_completes_an_interrupted_apply(directory):
    (directory / "flows.json.staged").write_text('{"flows": {"a": {"value": "bytes"}}}')
    (directory / "maps.json.staged").write_text('{"maps": {"uncommitted": {}}}')
    (directory / "staged-files").write_text("thresholds.json\nflows.json")
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        equal("only the listed files", (list(server.json("/flow/json")), server.json("/map/json")), (["a"], {}))


def test_pruning(directory):
    script = "setGroups('scripted', {all: ['0.0.0.0/0']}); setFlow('scripted', {value: 'bytes'});"
    (directory / "define.yaml").write_text(EXAMPLE + "maps:\n  on: {no: [n]}\n")
    with serving(
        *LOOPBACK, *BGP, *install(directory, app=script), "--define", directory / "define.yaml", "-Dformat=x"
    ) as server:
        equal("words stay text", server.json("/map/json"), {"on": {"no": ["n"]}})
        wait_until("the script runs", lambda: "scripted" in server.json("/flow/json"), 40)
        apply(server, json.dumps({"routes": {"lasting": ROUTE, "temporary": ROUTE | {"ttl": 600}}}))
        equal("without --prune", apply(server, EXAMPLE), "No changes\n")
        deleted = re.findall("delete (.*)", apply(server, EXAMPLE, "--prune"))
        equal("with it", deleted, ["map on", "route lasting"])
        equal("the routes", list(server.json("/bgp/route/json")), ["temporary"])


def test_roles_and_audit_in_a_cluster(directory):
    for role in "read", "write", "protect", "admin":
        (directory / role).write_text(add_token(directory / "users", role, role))
    headers = {"Authorization": f"Bearer {(directory / 'protect').read_text()}"}
    with clustered(workers=0, coordinators=2, options=["--users-file", directory / "users"]) as cluster:
        _, follower = leader_and_follower(cluster, headers)

        def status(role, action, text, *options):
            return run(follower, action, text, "--token-file", directory / role, *options).returncode

        equal(
            "a reader compares, but no secrets", [status("read", "diff", text) for text in (EXAMPLE, SECRETS)], [1, 2]
        )
        equal("applying", [status(role, "apply", SECRETS) for role in ("read", "protect", "admin")], [1, 1, 0])
        equal("pruning a neighbor", status("write", "apply", EXAMPLE, "--prune"), 1)
        equal("other changes", status("write", "apply", EXAMPLE), 0)
        entries = {(one["user"], one["path"]) for one in follower.ask("/audit/json", headers=headers).json}
        check("are audited", {("write", "/flow/pairs/json"), ("admin", "/bgp/neighbor/edge/json")} <= entries, entries)
