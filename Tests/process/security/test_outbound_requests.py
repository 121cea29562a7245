"""What Weir sends on someone's behalf has no more rights than they have, even if it leads back to Weir."""

import contextlib
import http.server
import json
import re
import socket
import threading

from weirtest import check, equal, serving

from security.accounts import BGP, RELAY, ROUTE, install, wait_for_script

SCRIPT = "/app/relay/scripts/main.js/json"
LOOPBACK = ["--sflow-port", "0", "--http-hostname", "127.0.0.1", *BGP]
ANNOUNCEMENT = f"PUT /bgp/route/a/json HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(ROUTE)}\r\n\r\n{ROUTE}"


def relayed(server, *requests, headers=None):
    return server.ask(SCRIPT, "POST", headers, json.dumps(requests)).json


@contextlib.contextmanager
def redirecting(location):
    """Yields the URL of a server that redirects every POST, and the header fields of its requests."""
    seen = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            seen.append(self.headers)
            self.rfile.read(int(self.headers["content-length"]))
            self.send_response(307)
            self.send_header("location", location)
            self.send_header("content-length", "0")
            self.end_headers()

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/", seen
        server.shutdown()


def test_webhooks_lack_the_role_protect(directory):
    with serving(*LOOPBACK, "--apps-bgp", "no", *install(directory, relay=RELAY)) as server:
        wait_for_script(server, "relay")
        attack = f"http://127.0.0.1:{server.http}/protection/attacks/x/json"
        equal(
            "the operator is permitted, but there is no attack",
            server.ask("/protection/attacks/x/json", "POST").status,
            404,
        )
        with redirecting(attack) as (redirect, _):
            for name, url, status in [
                ("directly", attack, "403"),
                ("at a redirect", redirect, "307: redirects are not followed"),
            ]:
                defined = server.ask("/notification/own/json", "PUT", body=json.dumps({"url": url})).status
                [tested] = relayed(server, ["POST", "/notification/own/test/json"])
                check(
                    f"the webhook is refused {name}",
                    defined == 204 and f"HTTP status {status}" in tested[1],
                    (defined, tested),
                )


def test_a_script_does_not_lend_its_role_to_a_webhook(directory):
    with serving(*LOOPBACK, *install(directory, relay=RELAY)) as server:
        wait_for_script(server, "relay")
        announcement = ["PUT", "/bgp/route/a/json", ROUTE]
        equal(
            "with the header of a notification",
            relayed(server, announcement, headers={"Weir-Role-Limit": "write"})[0][0],
            403,
        )
        equal("without it", relayed(server, announcement)[0][0], 204)


def test_scripts_cannot_shed_their_role_limit(directory):
    with serving(*LOOPBACK, "--apps-bgp", "no", *install(directory, relay=RELAY)) as server:
        wait_for_script(server, "relay")
        own = f"http://127.0.0.1:{server.http}"
        for headers in {"content-length": "0"}, {"transfer-encoding": "identity", "Content-Length": "0"}:
            # The second request reuses the connection, so the server has read all of the first by then.
            answers = relayed(server, ["POST", own + "/flow/x/json", ANNOUNCEMENT, headers], ["GET", own + "/version"])
            equal(f"with {headers} the body is only a body", [status for status, _ in answers], [400, 200])
            equal("nothing is announced", server.json("/bgp/route/json"), {})
        disguised = server.ask(
            SCRIPT, "POST", None, json.dumps([["POST", own + "/flow/x/json", ANNOUNCEMENT, {"content-length;": ""}]])
        )
        equal("a name with a semicolon fails the script's call", disguised.status, 500)
        equal("nothing is announced", server.json("/bgp/route/json"), {})
        with redirecting(own + "/protection/attacks/x/json") as (redirect, seen):
            answers = relayed(
                server, ["POST", redirect, "", {"connection": "weir-role-limit", "Weir-Role-Limit": "protect"}]
            )
            equal("a redirect retains the limit", answers[0][0], 403)
            equal(
                "a proxy would pass it on",
                (seen[0].get_all("weir-role-limit"), seen[0]["connection"]),
                (["write"], None),
            )


def test_unrestricted_scripts_have_protect_but_not_admin(directory):
    for options, operator in (
        ([], {}),
        (["--auth-proxy", "127.0.0.1", "--auth-proxy-default-role", "admin"], {"X-Forwarded-User": "ada"}),
    ):
        with serving(*LOOPBACK, *options, *install(directory / str(len(options)), relay=RELAY)) as server:
            wait_for_script(server, "relay", operator)
            own = f"http://127.0.0.1:{server.http}"
            answers = relayed(
                server,
                ["PUT", own + "/bgp/route/a/json", ROUTE, operator],
                ["GET", own + "/users/json", None, operator],
                headers=operator,
            )
            equal(f"with {options}", [status for status, _ in answers], [204, 403])


def test_syslog_over_tcp_cannot_contain_a_request():
    """Every message begins with its length, which is not an HTTP method, so the server reads no further."""
    with serving(*LOOPBACK) as server, socket.create_server(("127.0.0.1", 0)) as collector:
        definition = json.dumps({"url": f"tcp://127.0.0.1:{collector.getsockname()[1]}"})
        equal("the destination", server.ask("/notification/own/json", "PUT", body=definition).status, 204)
        equal("is sent a message", server.ask("/notification/own/test/json", "POST").status, 204)
        with collector.accept()[0] as connection, socket.create_connection(("127.0.0.1", server.http), 30) as api:
            api.sendall(connection.makefile("rb").read() + b"\r\n\r\n" + ANNOUNCEMENT.encode())
            equal("only an error follows", re.findall(rb"HTTP/1.1 (\d+)", api.makefile("rb").read()), [b"400"])
        equal("nothing is announced", server.json("/bgp/route/json"), {})
