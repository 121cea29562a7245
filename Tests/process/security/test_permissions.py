"""Every route of the API description with every role: directly, through a following coordinator, and from a script."""

import json
import subprocess
import urllib.parse

import pytest
from weirtest import BRIEF_DEMO, check, equal, figure, serving, wait_until
from weirtest.clusters import clustered

from security.accounts import (
    BGP,
    RELAY,
    ROLES,
    ROUTE,
    STRANGER,
    bearer,
    headers_by_role,
    install,
    leader_and_follower,
    wait_for_script,
)
from security.support import operations

OPEN = {
    "/version",
    "/status",
    "/login",
    "/logout",
    "/html/login.html",
    "/html/login.js",
    "/html/style.css",
    "/html/icon.svg",
}
SCRIPT = "/app/relay/scripts/main.js/json"


def expected_role(method, path):
    """The policy, stated independently of the routes' own declarations."""
    if path in OPEN:
        return None
    if special := {
        "/history/capture/{agents}/pcapng": "admin",
        "/history/protection/json": "read",
        "/audit/json": "protect",
        "/backup": "admin",
        "/promote": "admin",
        "/definitions/diff/json": "read",
    }.get(path):
        return special
    if path.startswith(("/users/", "/tokens/")):
        return "admin"
    if method != "GET" and path.startswith(("/forwarding/", "/tenant/", "/notification/")) and "/test/" not in path:
        return "admin"
    if method == "GET" or path.startswith("/temporaryflow/"):
        return "read"
    return "protect" if path.startswith(("/bgp/", "/protection/")) else "write"


def outcome(status, text):
    """Handlers have reasons of their own for a 403, such as a neighbour without a session."""
    return status if status == 401 or (status == 403 and "needs the role" in text) else "permitted"


def expected(role, needed):
    if needed is None or (role and ROLES.index(role) >= ROLES.index(needed)):
        return "permitted"
    return 403 if role else 401


def check_every_route(server, roles):
    routes, wrong = list(operations(server, roles["admin"])), []
    for method, pattern, path, description in routes:
        needed = expected_role(method, pattern)
        if description["x-role"] != (needed or "none"):
            wrong.append((method, pattern, description["x-role"]))
        for role, headers in roles.items():
            answer = server.ask(path, method, headers, None if method == "GET" else "{")
            if outcome(answer.status, answer.text) != expected(role, needed) or answer.status == 500:
                wrong.append((method, path, role, answer.status, answer.text))
    figure("requests", len(routes) * len(roles))
    check("the description has the routes", len(routes) > 120, len(routes))
    equal("each role gets exactly its routes", wrong, [])


def test_every_route_directly(directory):
    roles = headers_by_role(directory / "users")
    with serving("--sflow-port", "0", "--users-file", directory / "users", *BGP) as server:
        check_every_route(server, roles)


def test_every_route_through_a_follower(directory):
    roles = headers_by_role(directory / "users")
    with clustered(workers=0, coordinators=2, options=["--users-file", directory / "users", *BGP]) as cluster:
        cluster.add_worker("worker-1")
        leader, follower = leader_and_follower(cluster, roles["read"])
        wait_until(
            "the follower has the map", lambda: follower.ask("/agents/json", headers=roles["read"]).status == 200, 30
        )
        check_every_route(follower, roles)
        equal("a change is accepted", follower.ask("/bgp/route/a/json", "PUT", roles["protect"], ROUTE).status, 204)
        for node in leader, follower:
            entry = node.ask("/audit/json", headers=roles["protect"]).json[0]
            equal(
                f"{node.name} names the caller",
                (entry["user"], entry["path"], entry["address"]),
                ("protect", "/bgp/route/a/json", "127.0.0.1"),
            )


@pytest.mark.parametrize(
    ("options", "caller", "role"),
    [([], "admin", "protect"), (["--apps-bgp", "no"], "admin", "write"), ([], "read", "write")],
    ids=["default", "apps_bgp_no", "serving_a_reader"],
)
def test_every_route_from_a_script(directory, options, caller, role):
    roles = headers_by_role(directory / "users")
    with serving(
        "--sflow-port", "0", "--users-file", directory / "users", *BGP, *install(directory, relay=RELAY), *options
    ) as server:
        wait_for_script(server, "relay", roles["read"])
        wrong = []
        for method, pattern, path, description in operations(server, roles["admin"]):
            # By path, and by the server's URL with a token that the script has found somewhere.
            requests = [[method, path, "{"], [method, f"http://127.0.0.1:{server.http}{path}", "{", roles["protect"]]]
            if "302" in description["responses"]:
                del requests[1]  # the HTTP client of scripts cannot follow relative redirects
            answer = server.ask(f"{SCRIPT}?requests={urllib.parse.quote(json.dumps(requests))}", headers=roles[caller])
            needed = [expected_role(method, pattern)] * len(requests)
            if needed[0] == "admin" and path.startswith(("/forwarding/", "/tenant/")):
                needed[0] = "protect"  # as `setForward` does it
            outcomes = [expected(role, one) for one in needed]
            if answer.status != 200 or [outcome(*one) for one in answer.json] != outcomes:
                wrong.append((method, path, answer.text))
        equal(f"the script has the role {role}", wrong, [])


def test_scripts_cannot_bypass_apps_bgp_on_loopback(directory):
    with serving(
        "--sflow-port", "0", "--http-hostname", "127.0.0.1", "--apps-bgp", "no", *BGP, *install(directory, relay=RELAY)
    ) as server:
        wait_for_script(server, "relay")
        urls = [
            base + path
            for base in ["", f"http://127.0.0.1:{server.http}", f"http://localhost:{server.http}"]
            for path in ["/bgp/route/a/json", "/%62gp/route/a/json"]
        ]
        requests = [["PUT", url, ROUTE, {"weir-role-limit": "admin"}] for url in urls]
        equal(
            "every spelling is refused",
            [status for status, _ in server.ask(SCRIPT, "POST", body=json.dumps(requests)).json],
            [403] * 6,
        )
        equal("nothing is announced", server.json("/bgp/route/json"), {})
        equal("the operator may", server.ask("/bgp/route/a/json", "PUT", body=ROUTE).status, 204)


@pytest.mark.parametrize("version", ["--http1.1", "--http2-prior-knowledge"])
def test_path_spellings(version):
    with serving("--sflow-port", "0", *BGP) as server:
        for path, status in {
            "/bgp/route/a/json": "401",
            "/%62gp/route/a/json": "401",
            "/%%36%32gp/route/a/json": "400",
            "/%2562gp/route/a/json": "404",
            "//bgp/route/a/json": "404",
            "/flow/../bgp/route/a/json": "404",
            "/bgp%2Froute/a/json": "404",
        }.items():
            done = subprocess.run(
                [
                    "curl",
                    "-s",
                    version,
                    "--path-as-is",
                    "-H",
                    "Via: 1.1 proxy",
                    "-o",
                    "/dev/null",
                    "-w",
                    "%{http_code}",
                    "-X",
                    "PUT",
                    "-d",
                    ROUTE,
                    f"http://127.0.0.1:{server.http}{path}",
                ],
                capture_output=True,
                text=True,
                timeout=30,
                check=False,
            )
            equal(path, done.stdout, status)
        equal("nothing is announced", server.json("/bgp/route/json"), {})


def test_routes_of_applications(directory):
    roles = headers_by_role(directory / "users")
    scripts = install(directory, relay=RELAY, router="bgpAddNeighbor('192.0.2.1', 65000, '192.0.2.2');" + RELAY)
    with serving("--sflow-port", "0", "--users-file", directory / "users", *BGP, *scripts) as server:
        for name, needed in {"relay": "write", "router": "protect"}.items():
            wait_for_script(server, name, roles["read"])
            for path in f"/app/{name}/scripts/main.js/json", f"/script/{name}%7Emain.js/json":
                for role, headers in roles.items():
                    answer = server.ask(path, "POST", headers, "[]")
                    equal(f"POST {path} as {role}", outcome(answer.status, answer.text), expected(role, needed))
        first_use = server.ask(SCRIPT, "POST", roles["write"], json.dumps([["PUT", "/bgp/route/a/json", ROUTE]]))
        equal("a script does not lend its role to a writer", first_use.json[0][0], 403)
    with serving("--sflow-port", "0", *BGP, *scripts) as server:
        wait_for_script(server, "router")
        answer = server.ask(
            "/app/router/scripts/main.js/json", "POST", body=json.dumps([["PUT", "/bgp/route/a/json", ROUTE]])
        )
        equal("for the owner, applications work as released", answer.json[0][0], 204)


def test_inputs_of_mitigation(directory):
    token = "0123456789abcdef0123"
    (directory / "token").write_text(token)
    wide, topology = '{"all":["0.0.0.0/0"]}', '{"links":{}}'
    options = ["--sflow-port", "0", "--sflow-allow", "127.0.0.1", "--admin-token-file", directory / "token"]
    options += ["--anonymous-write", "0.0.0.0/0"]
    with serving(*options, *BGP) as server:

        def protect(mode):
            body = json.dumps({"group": "site", "mode": mode})
            equal(f"mode {mode}", server.ask("/protection/json", "PUT", bearer(token), body).status, 204)

        protect("watch")
        equal(
            "without mitigation the topology is open, as released",
            server.ask("/topology/json", "PUT", STRANGER, topology).status,
            204,
        )
        rate = '{"switches":["a"],"labels":{"sampling_rate":"4000000000"}}'
        site = '{"switches":["a"],"labels":{"site":"a"}}'
        equal("and so are stated rates", server.ask("/label/rate/json", "PUT", STRANGER, rate).status, 204)
        name = '{"name":"a"}'
        equal("and names", server.ask("/name/10.0.0.1/json", "PUT", STRANGER, '{"name":"b"}').status, 204)
        protect("automatic")
        equal(
            "the protected group cannot be created", server.ask("/group/site/json", "PUT", STRANGER, wide).status, 401
        )
        equal(
            "except with the token",
            server.ask("/group/site/json", "PUT", bearer(token), '{"web":["192.0.2.0/24"]}').status,
            204,
        )
        for method, path, body in [
            ("PUT", "/group/site/json", wide),
            ("POST", "/group/%73ite/json", wide),
            ("DELETE", "/group/site/json", None),
            ("PUT", "/topology/json", topology),
            ("DELETE", "/topology/json", None),
            ("PUT", "/label/new/json", rate),
            ("PUT", "/label/rate/json", site),
            ("DELETE", "/label/rate/json", None),
            ("PUT", "/label/json", f'{{"new":{rate}}}'),
            ("POST", "/label/json", f'{{"rate":{site}}}'),
            ("PUT", "/name/10.0.0.1/json", name),
            ("PUT", "/name/10.0.0.2/json", '{"ports":{"1":"uplink"}}'),
            ("DELETE", "/name/10.0.0.1/json", None),
            ("PUT", "/name/json", f'{{"10.0.0.1":{name}}}'),
        ]:
            answer = server.ask(path, method, STRANGER, body)
            check(
                f"{method} {path} needs protect, and says why",
                answer.status == 401 and "protect because" in answer.text,
                answer.text,
            )
        for rules in [f'"new":{rate}', f'"rate":{site}']:
            answer = server.ask("/definitions/json", "PUT", STRANGER, f'{{"labels":{{{rules}}}}}')
            check("a document needs protect too", answer.status == 403 and "role protect" in answer.text, answer.text)
        answer = server.ask("/definitions/json", "PUT", STRANGER, f'{{"names":{{"10.0.0.1":{name}}}}}')
        check("also for a name", answer.status == 403 and "role protect" in answer.text, answer.text)
        equal("the token renames", server.ask("/name/10.0.0.1/json", "PUT", bearer(token), name).status, 204)
        equal("other labels are open", server.ask("/label/site/json", "PUT", STRANGER, site).status, 204)
        equal("the token changes a rate", server.ask("/label/new/json", "PUT", bearer(token), rate).status, 204)
        for rule in "rate", "new":
            equal("and deletes it", server.ask(f"/label/{rule}/json", "DELETE", bearer(token)).status, 204)
        equal("without rates, names are open", server.ask("/name/10.0.0.1/json", "DELETE", STRANGER).status, 204)
        equal("the group is unchanged", server.json("/group/site/json"), {"web": ["192.0.2.0/24"]})
        equal("other groups are open, as released", server.ask("/group/other/json", "PUT", STRANGER, wide).status, 204)


@pytest.mark.parametrize("mode", ["reader", "read_only_server"])
def test_temporary_flows(directory, mode):
    roles = headers_by_role(directory / "users")
    options, headers = (
        (["--users-file", directory / "users"], roles["read"]) if mode == "reader" else (["--http-readonly"], {})
    )
    with serving(*BRIEF_DEMO, *options) as server:

        def define(**members):
            return server.ask(
                "/temporaryflow/json", "POST", headers, json.dumps({"keys": "ipsource", "value": "bytes"} | members)
            )

        equal("a named flow is refused", server.ask("/flow/a/json", "PUT", headers, '{"value":"bytes"}').status, 403)
        name = define().json["name"]
        equal("equal definitions share a name", define().json["name"], name)
        wait_until("it has flows", lambda: server.ask(f"/activeflows/ALL/{name}/json", headers=headers).json)
        equal(
            "it can neither log nor export",
            [define(log=True).status, define(ipfixCollectors=["127.0.0.1"]).status],
            [400, 400],
        )
        equal("their number is bounded", [define(t=t).status for t in range(100, 133)], [200] * 31 + [503] * 2)
        equal("one is removed", server.ask(f"/temporaryflow/{name}/json", "DELETE", headers).status, 204)
        equal("which makes room", define(t=200).status, 200)
