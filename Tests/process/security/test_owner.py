"""Without any option, only the Unix user who runs the server needs no credentials."""

import contextlib
import http.client
import json
import os
import socket
import ssl
import subprocess

import pytest
from weirtest import BRIEF_DEMO, check, equal, has_ipv6, serving, wait_until, weir

from security.accounts import BGP, RELAY, STRANGER, install, wait_for_script

SERVER = ["--sflow-port", "0"]
FLOW = '{"value":"bytes"}'
NOBODY = 65534
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as another user")


def connect(server, address="127.0.0.1", user=None):
    """A socket belongs to the user who has created it."""
    own = os.geteuid()
    os.seteuid(own if user is None else user)
    try:
        client = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    finally:
        os.seteuid(own)
    client.settimeout(30)
    client.connect((address, server.http))
    return client


def role(client):
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = client
        connection.request("GET", "/session/json")
        answer = connection.getresponse()
        return json.loads(answer.read()).get("role", answer.status)


@needs_root
def test_the_kernel_names_the_owner():
    with serving(*SERVER) as server:
        for address in ["127.0.0.1", "127.0.0.9", *(["::1", "::ffff:127.0.0.1"] if has_ipv6() else [])]:
            equal(f"the owner at {address}", role(connect(server, address)), "admin")
            equal(f"another user at {address}", role(connect(server, address, NOBODY)), 401)


@needs_root
def test_a_closed_socket_is_nobodys():
    """The kernel reports root as the owner of a socket that its process has closed."""
    with serving(*SERVER) as server:
        before = server.analyzer()["httpConnectionsTotal"]
        for _ in range(50):
            with connect(server, user=NOBODY) as client:
                head = f"PUT /flow/a/json HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(FLOW)}\r\n\r\n"
                # Corked, so that the request arrives together with the end of the connection.
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
                client.sendall((head + FLOW).encode())
        wait_until("all have arrived", lambda: server.analyzer()["httpConnectionsTotal"] > before + 50)
        equal("nothing is defined", server.json("/flow/json"), {})


@needs_root
def test_commands_tell_other_users_what_to_do():
    with serving(*SERVER) as server, open(weir(), "rb") as program:
        for arguments in ["doctor"], ["definitions", "export"], ["user", "list"]:
            # By its descriptor, because the other user may not be able to reach the program's directory.
            done = subprocess.run(
                [f"/proc/self/fd/{program.fileno()}", *arguments, "--server", f"127.0.0.1:{server.http}"],
                user=NOBODY,
                pass_fds=[program.fileno()],
                capture_output=True,
                text=True,
                timeout=60,
                check=False,
            )
            said = " ".join((done.stdout + done.stderr).split())
            check(f"{arguments}", done.returncode == 1 and "sudo -u weir" in said and "--token-file" in said, said)


def test_requests_on_behalf_of_others():
    with serving(*SERVER) as server:
        for headers, cause in [
            (STRANGER, "x-forwarded-for"),
            ({"Host": "rebound.example"}, "host"),
            ({"Sec-Fetch-Site": "cross-site"}, "another site"),
            ({"Origin": "http://localhost:1"}, "another site"),
        ]:
            answer = server.ask("/agents/json", headers=headers)
            is_explained = "weir token add" in answer.text and cause in answer.text.lower()
            check(f"{headers}", answer.status == 401 and is_explained, answer.text)
        equal("probes", [server.ask(path, headers=STRANGER).status for path in ["/status", "/version"]], [200, 200])


def test_the_demo_lets_anyone_read(directory):
    with serving(*BRIEF_DEMO, "--data-dir", directory) as server:
        equal("not beside stored data", server.ask("/agents/json", headers=STRANGER).status, 401)
    with serving(*BRIEF_DEMO) as server:
        equal("reading", server.ask("/agents/json", headers=STRANGER).status, 200)
        equal("writing", server.ask("/flow/a/json", "PUT", STRANGER, FLOW).status, 401)


def test_anonymous_access(directory):
    scripts = install(directory, relay=RELAY, router="bgpAddNeighbor('192.0.2.1', 65000, '192.0.2.2');" + RELAY)
    with serving(*SERVER, *BGP, *scripts, "--anonymous-read", "--anonymous-write", "127.0.0.2/32") as server:

        def statuses(method, path, body=None, headers=None):
            """For a reader, and for a client in the named network."""
            found = []
            for source in "127.0.0.1", "127.0.0.2":
                connection = http.client.HTTPConnection("127.0.0.1", server.http, 30, (source, 0))
                with contextlib.closing(connection):
                    connection.request(method, path, body, {"Host": "weir.example"} | (headers or {}))
                    found.append(connection.getresponse().status)
            return found

        equal("a query", statuses("GET", "/agents/json"), [200, 200])
        equal("a flow", statuses("PUT", "/flow/a/json", FLOW), [401, 204])
        equal("forwarding", statuses("PUT", "/forwarding/a/json", '{"address":"127.0.0.1"}'), [401, 401])
        for name, expected in {"relay": [401, 200], "router": [401, 401]}.items():
            wait_for_script(server, name)
            equal(f"the script {name}", statuses("GET", f"/app/{name}/scripts/main.js/json?requests=[]"), expected)
        # Over plain HTTP, a browser's GET has neither Origin nor Sec-Fetch-Site.
        for path, expected in {"/agents/json": [200, 200], "/app/relay/scripts/main.js/json": [401, 401]}.items():
            equal(f"a browser at {path}", statuses("GET", path, headers={"Accept-Language": "en"}), expected)


def test_the_login_page_sends_other_machines_to_tls():
    with serving(*SERVER) as server:
        page, remote = "/html/login.html?next=x", {"Host": "weir.example:8008"}
        equal(
            "another machine", server.ask(page, headers=remote).headers["location"], "https://weir.example:8008" + page
        )
        for name, headers in {
            "this machine": {},
            "a proxy": remote | {"X-Forwarded-Proto": "https"},
            "a browser behind a silent TLS proxy": remote | {"Sec-Fetch-Mode": "navigate"},
        }.items():
            equal(name, server.ask(page, headers=headers).status, 200)
        check(
            "a plain connection gets a plain cookie",
            "Secure" not in server.ask("/logout", "POST").headers["set-cookie"],
        )

        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", server.http, context=context)) as connection:
            connection.request("GET", page, headers=remote)
            answer = connection.getresponse()
            check("with TLS it is the page", answer.status == 200 and b"Log in" in answer.read())
            connection.request("POST", "/logout")
            check("and the cookie is secure", "Secure" in connection.getresponse().headers["set-cookie"])
