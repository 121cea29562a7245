"""The credentials of the first start, and the users, tokens and sessions in the store."""

import base64
import concurrent.futures
import contextlib
import json
import os
import pty
import re
import select
import shutil
import subprocess

import pytest
from weirtest import Rest, check, equal, serving, wait_equal, wait_until, weir
from weirtest.browser import CHROMIUM, MISSING, browsing
from weirtest.clusters import clustered
from weirtest.kubernetes import fake_kubernetes

from security.accounts import PASSWORD, STRANGER, basic, bearer, command, cookie_of, leader_and_follower, log_in

SECRETS = "/api/v1/namespaces/weir/secrets"


def started(directory):
    return serving("--sflow-port", "0", "--data-dir", directory)


def role(server, headers):
    answer = server.ask("/session/json", headers=STRANGER | headers)
    return answer.json.get("role", answer.status)


def generated(directory):
    return [(directory / name).read_text().strip() for name in ["admin-password", "read-token"]]


def manage(server, *arguments, stdin=""):
    return command(*arguments, "--server", f"127.0.0.1:{server.http}", stdin=stdin)


def test_the_first_start(directory):
    with started(directory) as server:
        password, token = generated(directory)
        for name in "admin-password", "read-token", "accounts.json":
            equal(f"{name} is private", (directory / name).stat().st_mode & 0o777, 0o600)
        session = cookie_of(log_in(server, "admin", password))
        callers = [{}, basic("admin", password), session, bearer(token), basic("anyone", token), basic("admin", "x")]
        expected = [401, "admin", "admin", "read", "read", 401]
        equal("roles", [role(server, one) for one in callers], expected)
        server.terminate()
        log = "\n".join(server.errors + server.output)
        check("a service logs the path, and no link", f"{directory}/admin-password" in log and "code=" not in log, log)
        shown = log + (directory / "accounts.json").read_text()
        equal(
            "no secret is logged or stored",
            [one for one in [password, token, session["Cookie"][-32:]] if one in shown],
            [],
        )
    with started(directory) as server:
        equal("a restart changes nothing", generated(directory), [password, token])
        equal("and ends no session", [role(server, one) for one in callers], expected)
        server.ask("/logout", "POST", session)
        equal("a logout does", role(server, session), 401)


def test_changed_accounts_stay_changed(directory):
    with started(directory) as server:
        password, token = generated(directory)
        set_password = ["user", "add", "admin", "--role", "admin", "--password-stdin"]
        check("a short password is refused", "at least 12" in manage(server, *set_password, stdin="short\n").stderr)
        equal("the owner replaces a lost password", manage(server, *set_password, stdin=PASSWORD).returncode, 0)
        new = manage(server, "token", "add", "a/b é", "--role", "write").stdout.strip()
        equal("removing twice", [manage(server, "token", "remove", "read").returncode for _ in range(2)], [0, 1])
        equal("the list", manage(server, "token", "list").stdout.split(), ["NAME", "ROLE", "a/b", "é", "write"])
        audit = server.ask("/audit/json")
        equal("the audit log names the owner", [entry["user"] for entry in audit.json], ["owner"] * 3)
        check("and no secret", PASSWORD[:13] not in audit.text and new not in audit.text)
        files = [directory / "admin-password", directory / "read-token"]
        wait_equal("the outdated files are deleted", lambda: [file for file in files if file.exists()], [], 30)
    with started(directory) as server:
        callers = [basic("admin", password), bearer(token), basic("admin"), bearer(new)]
        equal("after a restart", [role(server, one) for one in callers], [401, 401, "admin", "write"])
        server.terminate()
        check("the outdated file is not recommended", "admin-password" not in "".join(server.errors))
        equal("nor generated again", [file for file in files if file.exists()], [])


def test_a_file_that_is_still_valid_is_retained(directory):
    with started(directory) as server:
        password, _ = generated(directory)
        manage(server, "user", "add", "admin", "--role", "write", "--password-stdin", stdin=password)
        manage(server, "token", "remove", "read")
        wait_until("the token's file is deleted", lambda: not (directory / "read-token").exists(), 30)
        equal("the password", role(server, basic("admin", (directory / "admin-password").read_text().strip())), "write")


def test_revocations_that_cannot_be_stored(directory):
    obstacle = directory / "accounts.json.new"
    with started(directory) as server:
        password, _ = generated(directory)
        session = cookie_of(log_in(server, "admin", password))
        (obstacle / "x").mkdir(parents=True)
        for attempt in "a logout", "its repetition":
            answer = server.ask("/logout", "POST", session)
            equal(f"{attempt} fails", answer.status, 503)
            check("but deletes the cookie", "Max-Age=0" in answer.headers["set-cookie"], answer.headers)
        equal("the session has ended here", role(server, session), 401)
        done = manage(server, "token", "remove", "read")
        check("a removal fails", done.returncode == 1 and "failed to remove the token" in done.stderr, done)
        shutil.rmtree(obstacle)
        equal("the logout succeeds later", server.ask("/logout", "POST", session).status, 204)
        server.kill()
    with started(directory) as server:
        equal("and outlasts a crash", role(server, session), 401)


def test_files_win_over_restored_accounts(directory):
    with started(directory / "old"):
        old_password, _ = generated(directory / "old")
    (directory / "new").mkdir()
    (directory / "new/admin-password").write_text("short\n")
    done = command("serve", "--check", "--data-dir", directory / "new")
    check("an unusable file is an error", done.returncode == 1 and "admin-password" in done.stderr, done)
    (directory / "new/admin-password").write_text(PASSWORD + "\n")
    (directory / "new/accounts.json").write_bytes((directory / "old/accounts.json").read_bytes())
    with started(directory / "new") as server:
        callers = [basic("admin"), basic("admin", old_password), bearer(generated(directory / "old")[1])]
        equal(
            "the file's password, and the restored token",
            [role(server, one) for one in callers],
            ["admin", 401, "read"],
        )


def test_a_replaced_file_is_never_applied_again(directory):
    file = directory / "admin-password"
    with started(directory):
        leaked, _ = generated(directory)
    for password in PASSWORD, leaked:
        file.write_text(password + "\n")
        with started(directory) as server:
            equal("roles", [role(server, basic("admin")), role(server, basic("admin", leaked))], ["admin", 401])
            server.terminate()
    check("the log says so", any("replaced earlier" in line for line in server.errors), server.errors)


def test_a_file_that_cannot_be_written_is_generated_later(directory):
    obstacle = directory / "read-token.new"
    (obstacle / "x").mkdir(parents=True)
    with started(directory):
        check("there is no token yet", not (directory / "read-token").exists())
    shutil.rmtree(obstacle)
    with started(directory) as server:
        equal("now there is", role(server, bearer(generated(directory)[1])), "read")


@pytest.mark.skipif(not CHROMIUM, reason=MISSING)
def test_the_login_link():
    terminal, secondary = pty.openpty()
    with subprocess.Popen([weir(), "serve", "--http-port", "0", "--sflow-port", "0"], stderr=secondary) as process:
        try:
            printed = bytearray()

            def link():
                if select.select([terminal], [], [], 0)[0]:
                    printed.extend(os.read(terminal, 65536))
                return re.search(r"http://localhost:(\d+)(/html/login.html#code=(\w+))\s", printed.decode())

            server = Rest()
            port, path, code = wait_until("a terminal gets a link", link).groups()
            server.http = int(port)
            with browsing() as browser:
                page = browser.page()
                page.go(f"http://localhost:{port}{path}")
                page.wait("it logs in", "document.body.innerText.includes('Log out')", 30)
            equal("only once", server.ask("/login", "POST", body=json.dumps({"code": code})).status, 401)
        finally:
            process.kill()
            os.close(terminal)
            os.close(secondary)


def test_coordinators_share_their_accounts(directory):
    with clustered(workers=0, coordinators=0) as cluster:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: cluster.add_coordinator(name, "--data-dir", directory / name), "ab"))
        leader, follower = leader_and_follower(cluster, {})
        wait_until("there is a token", lambda: list(directory.glob("*/read-token")))
        [password], [token] = (
            [file.read_text().strip() for file in directory.glob(f"*/{name}")]
            for name in ["admin-password", "read-token"]
        )
        added = manage(follower, "token", "add", "tool", "--role", "write").stdout.strip()
        session = cookie_of(log_in(follower, "admin", password))
        for node in leader, follower:
            roles = [role(node, one) for one in [bearer(token), bearer(added), session]]
            equal(f"{node.name} knows them at once", roles, ["read", "write", "admin"])
        follower.ask("/logout", "POST", session)
        manage(leader, "token", "remove", "tool")
        for node in leader, follower:
            wait_equal(
                "revocations reach all", lambda node=node: [role(node, session), role(node, bearer(added))], [401, 401]
            )


def test_a_kubernetes_secret_and_an_outage(directory):
    options = ["--credentials-kubernetes", "weir-credentials"]
    with (
        contextlib.ExitStack() as api_server,
        clustered(workers=0, coordinators=0, store="kubernetes", options=options) as cluster,
    ):
        api = api_server.enter_context(fake_kubernetes(directory))
        given = {"admin-password": base64.b64encode(PASSWORD.encode()).decode()}
        api.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "weir-credentials"}, "data": given})
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(cluster.add_coordinator, "ab"))
        wait_until("both name the Secret", lambda: cluster.log().count("of the Secret weir-credentials") >= 2, 30)
        token = base64.b64decode(api.call(f"{SECRETS}/weir-credentials")["data"]["read-token"]).decode()
        for node in cluster.coordinators:
            equal(node.name, [role(node, bearer(token)), role(node, basic("admin"))], ["read", "admin"])

        api_server.close()
        node = cluster.coordinators[0]
        callers = [bearer(token), basic("admin"), cookie_of(log_in(node, "admin")), bearer("unknown")]
        equal("during an outage", [role(node, one) for one in callers], ["read", "admin", "admin", 401])
        equal("the owner too", node.json("/session/json")["role"], "admin")
