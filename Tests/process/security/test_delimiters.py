"""Delimiters after U+0600 or before U+0301, with which they form one grapheme cluster, are still delimiters."""

import json
import os
import socket
import subprocess

from weirtest import check, equal, serving, weir
from weirtest.app_archives import archive

from security.accounts import add_token, bearer, command, install

BEFORE, AFTER = "\u0600", "\u0301"


def get(server, target, *fields):
    """Sends raw UTF-8, which http.client refuses. Returns the body."""
    with (
        socket.create_connection(("127.0.0.1", server.http), timeout=30) as connection,
        connection.makefile("rb") as response,
    ):
        connection.sendall("\r\n".join([f"GET {target} HTTP/1.0", *fields, "", ""]).encode())
        return response.read().decode().partition("\r\n\r\n")[2]


def test_requests(directory):
    options = install(directory, app="")
    (directory / "apps/app/html").mkdir()
    (directory / f"apps/app/html/.{AFTER}x").write_text("hidden file")
    with serving("--sflow-port", "0", "--auth-proxy", "127.0.0.1", *options) as server:
        user = "X-Forwarded-User: alice"
        session = json.loads(get(server, "/session/json", user, f"X-Forwarded-For: 10.0.0.1{BEFORE}, 192.0.2.9"))
        equal("a client cannot hide its address", session["address"], "192.0.2.9")
        for target in f"/session/json?{AFTER}", f"/events/json?x={BEFORE}&maxEvents=many":
            equal("HTTP/1 allows only ASCII in a target", json.loads(get(server, target, user))["error"]["status"], 400)
        check("hidden files stay hidden", "no such file" in get(server, "/app/app/html/.%CC%81x", user))


def test_a_commented_line_of_the_users_file(directory):
    file = directory / "users"
    token = add_token(file, AFTER + "x", "admin")
    file.write_text("#" + file.read_text())
    add_token(file, "other", "read")
    with serving("--sflow-port", "0", "--users-file", file) as server:
        equal("the token is revoked", server.ask("/session/json", headers=bearer(token)).status, 401)


def test_archive_paths(directory):
    path = archive(directory / "a.tar.gz", (f"browse-master/a{BEFORE}/../b.js", b"0", ""))
    done = subprocess.run(
        [weir(), "app", "install", path, "--apps-dir", directory / "apps"],
        capture_output=True,
        text=True,
        timeout=60,
        env=os.environ | {"LC_ALL": "C.UTF-8"},
        check=False,
    )
    check("a parent directory is refused before tar extracts", "not allowed" in done.stderr, done)


def test_passwords_in_errors():
    done = command("coordinator", "--check", "--store", f"etcd:http://user:hunter2{BEFORE}@127.0.0.1")
    check("the store's password is not shown", done.returncode != 0 and "hunter2" not in done.stderr, done)
