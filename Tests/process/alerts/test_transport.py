"""What a test notification reports: redirects, the receiver's reason without secrets, and which servers are trusted."""

import http.server
import select
import ssl
import urllib.parse

import pytest
from weirtest import *
from weirtest.outbound import environment, issue, web_server
from weirtest.scripts import LOOPBACK

from .support import QUIET, SECRET, put


def attempt(server, url, **members):
    put(server, "/notification/noc/json", url=url, **members)
    return server.ask("/notification/noc/test/json", "POST")


@pytest.mark.parametrize("status", [302, 307])
def test_a_redirect_is_a_failure(status):
    with web_server() as receiver, serving(*LOOPBACK, **QUIET) as server:
        answer = attempt(server, f"{receiver.url}/{status}?/{SECRET}", format="slack")
        check(
            "it fails, and says why",
            answer.status == 502 and f"{status}: redirects are not followed" in answer.text,
            answer.text,
        )
        equal("one request, and no secret", (len(receiver.requests), SECRET in answer.text), (1, False))


class Echo(http.server.BaseHTTPRequestHandler):
    """Rejects a request and quotes its secrets, in chunks that split them."""

    protocol_version = "HTTP/1.1"

    def do_POST(self):
        key = json.loads(self.rfile.read(int(self.headers["content-length"]))).get("routing_key", "")
        quoted = [
            self.headers["host"],
            self.path,
            urllib.parse.unquote(self.path),
            self.headers["authorization"],
            key,
            urllib.parse.quote(key),
        ]
        text = f"invalid_token\r\n\x1b\u202e {' '.join(quoted)} end {'x' * 100_000}".encode()
        chunks = [text[start : start + 7] for start in range(0, 700, 7)] + [text[700:], b""]
        self.send_response(400)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        self.close_connection = True
        with contextlib.suppress(OSError):
            for chunk in chunks:
                self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))

    def log_message(self, *_):
        pass


def test_the_reason_is_shown_without_secrets():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Echo) as receiver, serving(*LOOPBACK, **QUIET) as server:
        threading.Thread(target=receiver.serve_forever, args=(0.05,), daemon=True).start()
        host = f"127.0.0.1:{receiver.server_port}"
        for url, members in [
            (f"http://{host}/T01/{SECRET}?sig=a%2Db", {}),
            (f"http://me:pass@{host}/{SECRET}", {"format": "pagerduty"}),
        ]:
            text = attempt(server, url, key="routing99+key12345", **members).json["error"]["message"]
            reason = text.partition("HTTP status 400: ")[2].partition("…")[0]
            check(
                "200 printable bytes",
                reason.startswith("invalid_token ??? ***") and "*** end xxx" in reason and len(reason) == 200,
                text,
            )
            equal(
                "no secret",
                [
                    word
                    for word in ["127.0.0.1", "T01", "s3cr3t", "T0KEN", "a%2Db", "a-b", "routing99", "key12345", "bWU6"]
                    if word in text
                ],
                [],
            )
        receiver.shutdown()


@contextlib.contextmanager
def tls_server(scheme, certificate):
    """Yields the URL of a webhook, or of a syslog server that discards its messages."""
    if scheme == "https":
        with web_server(certificate=certificate) as receiver:
            yield receiver.url
        return
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*certificate)

    def serve(listener):
        with contextlib.suppress(OSError):
            while connection := listener.accept()[0]:
                with contextlib.suppress(OSError), context.wrap_socket(connection, server_side=True) as secured:
                    while secured.recv(4096):
                        pass

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, args=(listener,), daemon=True).start()
        yield f"tls://127.0.0.1:{listener.getsockname()[1]}"


def test_a_syslog_server_that_refuses_after_the_handshake(directory):
    certificate = issue(directory, "syslog")
    context, received = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), []
    context.load_cert_chain(*certificate)

    def read_all(connection):
        received.append(b"".join(iter(lambda: connection.recv(4096), b"")))

    def read_one(connection):
        received.append(connection.recv(4096))

    def refuse_at_once(_):
        """Only closes. After shutdown(), which acknowledges a message that has already arrived, the reset might come
        too late."""

    def refuse_late(connection):
        select.select([connection], [], [])

    behaviors = [refuse_late, read_all, refuse_late, read_all, refuse_at_once, read_one, read_one]

    def serve(listener):
        for behavior in behaviors:
            with (
                contextlib.suppress(OSError),
                context.wrap_socket(listener.accept()[0], server_side=True) as connection,
            ):
                behavior(connection)

    with (
        socket.create_server(("127.0.0.1", 0)) as listener,
        serving(*LOOPBACK, "--notify-ca", certificate[0], **QUIET) as server,
    ):
        threading.Thread(target=serve, args=(listener,), daemon=True).start()
        for behavior in behaviors:
            began = time.monotonic()
            response = attempt(server, f"tls://127.0.0.1:{listener.getsockname()[1]}")
            accepts = behavior in (read_all, read_one)
            # Syslog has no acknowledgements, so Weir goes by what the receiver does within 0.3 seconds.
            if accepts != (response.status < 300) and time.monotonic() - began > 0.3:
                raise Late(
                    f"{behavior.__name__} may not have closed the connection in time: {response.status} {response.text}"
                )
            if accepts:
                check(f"{behavior.__name__} succeeds", response.status < 300, response.text)
            else:
                check(
                    f"{behavior.__name__} fails",
                    response.status == 502 and "after the TLS handshake" in response.text,
                    response.text,
                )
        wait_equal("the other messages have arrived", lambda: sum(b" weir " in message for message in received), 4)


@pytest.mark.parametrize("scheme", ["https", "tls"])
def test_notify_ca_adds_to_the_system_roots_and_is_reloaded(directory, scheme):
    certificates = {name: issue(directory, name) for name in ["public", "old", "new"]}
    file = directory / "ca.pem"
    file.write_text(certificates["old"][0].read_text())
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(
            serving(*LOOPBACK, "--notify-ca", file, env=environment(SSL_CERT_FILE=certificates["public"][0]))
        )
        urls = {
            name: stack.enter_context(tls_server(scheme, certificate)) for name, certificate in certificates.items()
        }

        def trusted():
            return [name for name, url in urls.items() if attempt(server, url).status < 300]

        equal("at the start", trusted(), ["public", "old"])
        file.write_text(certificates["new"][0].read_text())
        equal("after the file has changed", trusted(), ["public", "new"])
