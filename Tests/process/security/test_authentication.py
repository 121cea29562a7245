"""Users, tokens, sessions, single sign-on and the audit log."""

import concurrent.futures
import fcntl
import http.client
import json
import os
import pathlib
import re
import subprocess

import pytest
from weirtest import check, equal, figure, serving, wait_until, weir
from weirtest.clusters import clustered

from security.accounts import (
    BGP,
    PASSWORD,
    ROUTE,
    add_token,
    add_user,
    basic,
    bearer,
    command,
    cookie_of,
    leader_and_follower,
    log_in,
)


def test_users_file_commands(directory):
    file = directory / "users"
    add_user(file, "alice", "write")
    token = add_token(file, "prometheus", "read")
    equal("a new file is private", file.stat().st_mode & 0o777, 0o600)
    check("it holds hashes only", PASSWORD not in file.read_text() and token not in file.read_text(), file.read_text())
    (directory / "htpasswd").write_text(file.read_text().splitlines()[0].removesuffix(":write") + "\n")
    verified = subprocess.run(
        ["htpasswd", "-vb", directory / "htpasswd", "alice", PASSWORD], check=False, capture_output=True
    )
    check("htpasswd verifies the hash", verified.returncode == 0, verified)
    file.chmod(0o640)
    add_user(file, "alice", "admin")
    equal("an edit keeps the mode", file.stat().st_mode & 0o777, 0o640)
    equal("users", command("user", "list", "--users-file", file).stdout.split(), ["NAME", "ROLE", "alice", "admin"])
    equal(
        "tokens", command("token", "list", "--users-file", file).stdout.split(), ["NAME", "ROLE", "prometheus", "read"]
    )
    equal(
        "removing twice",
        [command("user", "remove", "alice", "--users-file", file).returncode for _ in range(2)],
        [0, 1],
    )
    equal("a role is required", command("token", "add", "x", "--users-file", file).returncode, 2)
    check(
        "no prompt without a terminal",
        "--password-stdin" in command("user", "add", "x", "--role", "read", "--users-file", file).stderr,
    )

    file.write_text("bob:hunter2\n")
    for path, words in [(file, "line 1"), (directory / "missing", "No such file")]:
        done = command("serve", "--http-port", "0", "--sflow-port", "0", "--users-file", path)
        check(
            f"the server does not start: {words}",
            done.returncode == 1 and words in done.stderr and "hunter2" not in done.stderr,
            done,
        )


def test_an_empty_users_file(directory):
    file = directory / "users"
    options = ["--sflow-port", "0", "--users-file", file]
    for text, action in [("", []), ("# nobody\n", ["--check"])]:
        file.write_text(text)
        done = command("serve", "--http-port", "0", *options, *action)
        check(f"{text!r} is an error", done.returncode == 1 and "weir user add" in done.stderr, done)
    token = add_token(file, "first", "read")
    with serving(*options) as server:
        done = command("token", "remove", "first", "--users-file", file)
        check("removing the last one warns", done.returncode == 0 and "no user or token" in done.stderr, done)
        statuses = [server.ask("/agents/json", headers=headers).status for headers in (bearer(token), {})]
        equal("it is revoked, and nothing is opened", statuses, [401, 401])
        wait_until("the log says so", lambda: any("no user or token" in line for line in server.errors))
        second = add_token(file, "second", "read")
        equal("a new one needs no restart", server.ask("/agents/json", headers=bearer(second)).status, 200)


@pytest.mark.parametrize(("mode", "expected"), [(0o644, 0o600), (0o640, 0o640)])
def test_a_redirected_token_is_not_world_readable(directory, mode, expected):
    file = directory / "token"
    with file.open("w") as output:
        file.chmod(mode)
        arguments = ["token", "add", "tool", "--role", "read", "--users-file", directory / "users"]
        subprocess.run([weir(), *arguments], stdout=output, timeout=60, check=True)
    equal("its mode", file.stat().st_mode & 0o777, expected)
    check("it has the token", file.read_text().startswith("weir_"))


@pytest.mark.parametrize("locked", [".", ".users.lock"])
def test_an_edit_waits_for_another(directory, locked):
    """A released program locks only the directory, and on NFS only the file's lock reaches other machines."""
    file = directory / "users"
    add_token(file, "first", "read")
    lock = os.open(directory / locked, os.O_RDONLY)
    waiter = re.compile(rf"-> FLOCK .*:{os.fstat(lock).st_ino} ")
    fcntl.flock(lock, fcntl.LOCK_EX)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        try:
            edit = pool.submit(add_token, file, "second", "read")
            wait_until("the edit waits", lambda: waiter.search(pathlib.Path("/proc/locks").read_text()))
            check("and has changed nothing", "second" not in file.read_text())
        finally:
            os.close(lock)
        edit.result()
    check("both tokens are stored", "first" in file.read_text() and "second" in file.read_text())


def test_an_edit_in_the_data_directory_of_a_running_server(directory):
    first = add_token(directory / "users", "first", "read")
    with serving("--sflow-port", "0", "--data-dir", directory, "--users-file", directory / "users") as server:
        for token in first, add_token(directory / "users", "second", "read"):
            wait_until(
                "the token is valid", lambda token=token: server.ask("/flow/json", headers=bearer(token)).status == 200
            )
    check("both tokens are stored", "first" in (directory / "users").read_text())


def test_credentials_and_reload(directory):
    file = directory / "users"
    subprocess.run(["htpasswd", "-cbB", file, "bob", PASSWORD], check=True, capture_output=True)
    with serving("--sflow-port", "0", "--users-file", file) as server:

        def status(headers):
            return server.ask("/agents/json", headers=headers).status

        equal(
            "a line of htpasswd gives the role read",
            server.ask("/session/json", headers=basic("bob")).json["role"],
            "read",
        )
        challenges = server.ask("/agents/json").headers.get_all("www-authenticate")
        equal("both schemes are offered", [one.split()[0] for one in challenges], ["Basic", "Bearer"])
        for wrong in [
            basic("bob", "x"),
            basic("nobody"),
            bearer("x"),
            bearer(""),
            {"Authorization": "Basic !"},
            {"Cookie": "weir_session=.."},
        ]:
            equal(f"{wrong}", status(wrong), 401)
        page = server.ask("/html/flows.html?keys=a", headers={"Accept": "text/html"})
        equal(
            "a browser is sent to the login page",
            page.headers["location"],
            "./../html/login.html?next=html%2Fflows.html%3Fkeys%3Da",
        )

        token, session = add_token(file, "tool", "read"), cookie_of(log_in(server, "bob"))
        equal("a new token and a session work at once", [status(bearer(token)), status(session)], [200, 200])
        for site in ("cross-site", "same-site"):
            equal(f"a {site} page cannot use the session for the API", status(session | {"Sec-Fetch-Site": site}), 401)
        add_user(file, "bob", "write", "another password")
        equal("a new password ends the old one and its sessions", [status(basic("bob")), status(session)], [401, 401])
        file.write_text(
            "".join(line for line in file.read_text().splitlines(True) if not line.startswith("tool")) + "typo\n"
        )
        equal(
            "a revocation takes effect despite a typo",
            [status(bearer(token)), status(basic("bob", "another password"))],
            [401, 200],
        )
        file.unlink()
        equal("a missing file opens nothing", [status({}), status(basic("bob", "another password"))], [401, 200])


def test_anonymous_read(directory):
    add_token(directory / "users", "tool", "admin")
    with serving(
        "--sflow-port", "0", "--http-hostname", "127.0.0.1", "--users-file", directory / "users", "--anonymous-read"
    ) as server:
        equal("reading", server.ask("/agents/json").status, 200)
        equal("writing, even on loopback", server.ask("/flow/a/json", "PUT", body='{"value":"bytes"}').status, 401)
        equal(
            "wrong credentials do not fall back to anonymous",
            server.ask("/agents/json", headers=bearer("x")).status,
            401,
        )


def test_rate_limit_and_cache(directory):
    add_user(directory / "users", "alice", "read")
    token = add_token(directory / "users", "tool", "read")
    with serving("--sflow-port", "0", "--users-file", directory / "users") as server:
        for name, count in [("first request", 1), ("each further request", 200)]:
            before = server.processor_seconds()
            equal(name, {server.ask("/session/json", headers=basic("alice")).status for _ in range(count)}, {200})
            figure(f"CPU of {name} with a password, ms", f"{(server.processor_seconds() - before) * 1000 / count:.2f}")
        answers = [log_in(server, "alice", f"guess {number}") for number in range(7)]
        equal("five guesses, then 429", [answer.status for answer in answers], [401] * 5 + [429] * 2)
        check("with a time to wait", 0 < int(answers[-1].headers["retry-after"]) <= 60)
        equal("tokens are not affected", server.ask("/session/json", headers=bearer(token)).status, 200)
        wait_until("the failures are logged", lambda: any("Authentication failed" in line for line in server.errors))


def test_logins_from_one_address(directory):
    line = subprocess.run(
        ["htpasswd", "-nbB", "-C", "10", "user", PASSWORD], check=True, capture_output=True, text=True
    ).stdout.strip()
    (directory / "users").write_text("".join(f"{number}{line}\n" for number in range(40)))
    with (
        serving("--sflow-port", "0", "--users-file", directory / "users") as server,
        concurrent.futures.ThreadPoolExecutor(40) as pool,
    ):

        def statuses(names):
            return list(pool.map(lambda name: log_in(server, name).status, names))

        users = [f"{number}user" for number in range(40)]
        equal("simultaneous logins", statuses(users), [204] * 40)
        invented = statuses(f"invented{number}" for number in range(1500))
        equal("invented names are throttled", set(invented), {401, 429})
        equal("and lock out no verified user", statuses(users), [204] * 40)


def test_audit_ignores_the_log_level():
    with serving("--sflow-port", "0", "--log-level", "error") as server:
        server.ask("/flow/a/json", "PUT", body='{"value":"bytes"}')
        server.terminate()
        equal("the change is the only line", ["Audit" in line for line in server.errors], [True])


def test_session_is_valid_at_every_coordinator(directory):
    add_user(directory / "users", "alice", "write")
    with clustered(workers=0, coordinators=2, options=["--users-file", directory / "users"]) as cluster:
        leader, follower = leader_and_follower(cluster, basic("alice"))
        answer = log_in(follower, "alice")
        check("scripts cannot read the cookie", "HttpOnly" in answer.headers["set-cookie"], answer.headers)
        session = cookie_of(answer)
        for node in leader, follower:
            equal(f"{node.name} knows the user", node.ask("/session/json", headers=session).json["user"], "alice")
        foreign = follower.ask("/flow/a/json", "POST", session | {"Origin": "https://example.org"}, '{"value":"bytes"}')
        equal("a page of another site cannot use it", foreign.status, 403)
        leader.kill()
        equal(
            "nor does a new coordinator end it",
            cluster.add_coordinator("coordinator-3").ask("/session/json", headers=session).status,
            200,
        )


def test_single_sign_on():
    with serving(
        "--sflow-port", "0", "--auth-proxy", "127.0.0.2", "--auth-proxy-roles", "noc=protect,dev team=write"
    ) as server:

        def session(source, *headers):
            connection = http.client.HTTPConnection("127.0.0.1", server.http, source_address=(source, 0), timeout=30)
            connection.putrequest("GET", "/session/json")
            for header in headers:
                connection.putheader(*header)
            connection.endheaders()
            answer = connection.getresponse()
            return json.loads(answer.read()) if answer.status == 200 else answer.status

        user = ("X-Forwarded-User", "alice@example.org")
        equal("the headers count from the proxy only", session("127.0.0.1", user, ("X-Forwarded-Groups", "noc")), 401)
        equal("the proxy must name a user", session("127.0.0.2"), 401)
        equal("and only one", session("127.0.0.2", user, ("X-Forwarded-User", "root")), 400)
        for groups, role in {"": "read", "admin": "read", "x, dev team": "write", "dev team,noc": "protect"}.items():
            equal(f"groups '{groups}'", session("127.0.0.2", user, ("X-Forwarded-Groups", groups))["role"], role)
        equal(
            "the client's address",
            session("127.0.0.2", user, ("X-Forwarded-For", "10.0.0.1, 192.0.2.9"))["address"],
            "192.0.2.9",
        )


def test_audit_log_and_secrets(directory):
    file, md5, hook = directory / "users", "md5-secret-of-the-router", "http://127.0.0.1:9/services/hook-secret"
    add_user(file, "alice", "protect")
    token = add_token(file, "tool", "write")
    options = [
        "--sflow-port",
        "0",
        "--users-file",
        file,
        "--http-log",
        "--log-level",
        "trace",
        "--notify",
        hook,
        *BGP,
    ]
    with serving(*options) as server:
        session = cookie_of(log_in(server, "alice"))
        for headers, method, path, body in [
            (bearer(token), "PUT", "/threshold/t/json", '{"metric":"ifinutilization","value":80}'),
            (bearer(token), "PUT", "/threshold/t/json", '{"metric":"ifinutilization","value":80}'),
            (basic("alice"), "PUT", "/threshold/t/json", '{"metric":"ifinutilization","value":90}'),
            (
                session,
                "PUT",
                "/bgp/neighbor/n/json",
                json.dumps({"address": "127.0.0.9", "localAs": 65000, "id": "192.0.2.2", "password": md5}),
            ),
            (session, "PUT", "/bgp/route/json", '{"a":' + ROUTE + "}"),
            (session, "DELETE", "/bgp/route/a/json", None),
            (session, "DELETE", "/bgp/neighbor/n/json", None),
        ]:
            answer = server.ask(path, method, headers, body)
            check(f"{method} {path}", answer.status == 204, answer.text)
        equal("a refused change", server.ask("/bgp/route/b/json", "PUT", bearer(token), ROUTE).status, 403)
        log_in(server, PASSWORD, "typed into the wrong field")

        audit = server.ask("/audit/json", headers=session)
        entries = audit.json[::-1]
        equal(
            "who changed what",
            [(one["user"], one["authentication"], one["method"], one["path"]) for one in entries],
            [
                ("tool", "token", "PUT", "/threshold/t/json"),
                ("alice", "password", "PUT", "/threshold/t/json"),
                ("alice", "session", "PUT", "/bgp/neighbor/n/json"),
                ("alice", "session", "PUT", "/bgp/route/json"),
                ("alice", "session", "DELETE", "/bgp/route/a/json"),
                ("alice", "session", "DELETE", "/bgp/neighbor/n/json"),
            ],
        )
        equal(
            "previous values",
            (entries[0]["previous"], entries[1]["previous"]["value"], entries[1]["value"]["value"]),
            (None, 80, 90),
        )
        equal(
            "of routes",
            (entries[3]["previous"], entries[4]["previous"]["nexthop"], entries[4]["value"]),
            ({"a": None}, "198.51.100.66", None),
        )
        check(
            "from where and when",
            all(
                one["address"] == "127.0.0.1" and one["timestamp"] >= int(audit.headers["weir-audit-since"])
                for one in entries
            ),
        )
        server.terminate()
        equal(
            "each is in the log", sum("Audit" in line and "previous=" in line for line in server.errors), len(entries)
        )
        shown = "\n".join([audit.text, *server.errors, *server.output, command("serve", *options, "--dump").stdout])
        secrets = [PASSWORD, token, md5, "hook-secret", session["Cookie"], basic("alice")["Authorization"][6:], "$2y$"]
        equal("no secret is shown", [secret for secret in secrets if secret in shown], [])


def test_properties_of_applications_may_share_a_prefix_with_security_settings():
    equal(
        "as released", command("serve", "--check", "-Dauth.realm=x", "-Dusers.group=y", "-Dtoken.url=z").returncode, 0
    )
    equal("a misspelt security setting is still an error", command("serve", "--check", "-Dusers.fle=x").returncode, 2)


def test_group_separators():
    proxy = ["--sflow-port", "0", "--auth-proxy", "127.0.0.1", "--auth-proxy-roles", "noc=protect"]
    for header, options, separator in [
        ("X-Forwarded-Groups", [], ","),
        ("X-Authentik-Groups", [], "|"),
        ("X-Forwarded-Groups", ["--auth-proxy-groups-separator", "|"], "|"),
    ]:
        with serving(*proxy, "--auth-proxy-groups-header", header, *options) as server:
            for character in ",|":
                headers = {"X-Forwarded-User": "alice", header: f"staff{character}noc"}
                role = server.ask("/session/json", headers=headers).json["role"]
                equal(f"{headers} with {options}", role, "protect" if character == separator else "read")
