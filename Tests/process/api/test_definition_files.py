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


def test_an_empty_selector_is_rejected_in_a_file_and_a_warning_in_a_request(directory):
    mute = {"switches": [], "kinds": ["errors"]}
    file = directory / "define.json"
    file.write_text(json.dumps({"mutes": {"a": mute}}, indent=1))
    done = command("serve", "--define", file, "--check")
    check("--define", done.returncode == 1 and 'line 4: mute "a": switches: is empty' in done.stderr, done.stderr)
    file.write_text(json.dumps({"mutes": {"a": mute | {"switches": None}}}))
    done = command("serve", "--define", file, "--check")
    check("null in JSON", done.returncode == 0 and "switches: is empty" in done.stderr, done.stderr)

    tunnel = {"source": "192.0.2.1", "destination": "192.0.2.2", "key": None}
    threshold = {"metric": "ifinoctets", "value": 1, "filter": {"label.site": ["ams", ""]}}
    options = [*LOOPBACK, "--data-dir", directory / "data"]
    with serving(*options) as server:
        for path, body, warning in [
            ("/mute/a/json", mute, "switches: is empty, so it matches any switch"),
            ("/mute/json", {"b": mute}, "switches: is empty, so it matches any switch"),
            ("/protection/json", {"tunnels": [tunnel]}, "tunnels[0].key: is empty, so it matches any key"),
            ("/flow/a/json", {"value": "bytes", "filter": ""}, "filter: is empty, so it matches any packet"),
            ("/mute/d/json", {"filter": {"label.site": ""}}, "filter.label.site: has an empty pattern"),
            ("/threshold/a/json", threshold, "filter.label.site: has an empty pattern"),
            ("/mute/c/json", {"switches": "leaf1\nleaf2"}, "contains a line end"),
        ]:
            response = server.ask(path, "PUT", body=json.dumps(body))
            check(path, response.status == 204 and warning in response.headers.get("warning", ""), response.headers)
    with serving(*options) as server:
        equal("the stored mute", server.json("/mute/a/json"), {"kinds": ["errors"]})
        equal("the stored tunnel", server.json("/protection/json")["tunnels"], [tunnel])
        equal("their export applies", apply(server, run(server, "export").stdout), "No changes\n")


def test_what_a_request_has_stored_can_be_restored(directory):
    tunnel = {"source": "192.0.2.1", "destination": "192.0.2.2"}
    protection = {"groups": {"g": {"prefixes": ["192.0.2.0/24"]}}, "neighbors": []}
    forwarding = {"address": "127.0.0.1", "agents": []}
    file = directory / "define"
    file.write_text(text := json.dumps({"protection": protection, "forwarding": {"f": forwarding}}))
    done = command("serve", "--define", file, "--check")
    check("other empty selectors are warnings", done.returncode == 0 and "agents: is empty" in done.stderr, done.stderr)

    with clustered(workers=0, options=["--http-hostname", "127.0.0.1"]) as cluster:
        server = cluster.front
        wait_until("it leads", lambda: server.leads, 30)
        check("also for apply", "neighbors: is empty" in run(server, "diff", text).stderr)
        for path, body in [
            ("/protection/json", protection | {"learn": None, "tunnels": [tunnel | {"key": None}]}),
            ("/forwarding/f/json", forwarding),
            ("/label/a/json", {"switches": [], "name": "  ", "labels": {"site": "ams"}}),
        ]:
            equal(path, server.ask(path, "PUT", body=json.dumps(body)).status, 204)
        exports = [run(server, "export", None, "--format", form).stdout for form in ("json", "yaml")]
        exports.append(command("coordinator", "--store", cluster.store, "--export-definitions").stdout)
    for export in exports:
        file.write_text(export)
        done = command("serve", "--define", file, "--check")
        check("--define", done.returncode == 0 and "is empty" not in done.stderr, done.stderr)
        with serving(*LOOPBACK) as server:
            apply(server, export)
            equal("apply", server.json("/protection/json")["tunnels"], [tunnel])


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
