"""Log servers over UDP, TCP and TLS, a web hook with a template, and Prometheus are told of an attack."""

import http.server
import re
import socketserver
import ssl

import pytest
from weirtest import *
from weirtest.floods import Border, Flood, border

pytestmark = pytest.mark.timeout(120)

SYSLOG = re.compile(
    r"<129>1 \d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z \S+ weir - attack - event=begin name=ssdp_192\.0\.2\.7 target=192\.0\.2\.7 kind=ssdp group=protect packets=\d+ .*"
)


def certificate(directory):
    """A certificate for 127.0.0.1 that signs itself."""
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:prime256v1",
            "-nodes",
            "-days",
            "2",
            "-subj",
            "/CN=log",
            "-addext",
            "subjectAltName=IP:127.0.0.1",
            "-keyout",
            f"{directory}/key",
            "-out",
            f"{directory}/cert",
        ],
        check=True,
        capture_output=True,
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{directory}/cert", f"{directory}/key")
    return context


@contextlib.contextmanager
def listening(heard, context):
    """Servers on loopback; yields the address of each by name."""

    class Stream(socketserver.BaseRequestHandler):
        def handle(self):
            text = b""
            while part := self.request.recv(4096):
                text += part
            heard.setdefault(self.server.name, []).append(text.decode())

    class Packet(socketserver.BaseRequestHandler):
        def handle(self):
            heard.setdefault(self.server.name, []).append(self.request[0].decode())

    class Hook(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            heard.setdefault(self.server.name, []).append(self.rfile.read(int(self.headers["content-length"])).decode())
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass

    servers = {
        "udp": socketserver.UDPServer(("127.0.0.1", 0), Packet),
        "tcp": socketserver.ThreadingTCPServer(("127.0.0.1", 0), Stream),
        "tls": socketserver.ThreadingTCPServer(("127.0.0.1", 0), Stream),
        "http": http.server.ThreadingHTTPServer(("127.0.0.1", 0), Hook),
    }
    servers["tls"].socket = context.wrap_socket(servers["tls"].socket, server_side=True)
    for name, server in servers.items():
        server.name = name
        threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield {name: f"{name}://127.0.0.1:{server.server_address[1]}" for name, server in servers.items()}
    finally:
        for server in servers.values():
            server.shutdown()
            server.server_close()


class Forger(Border):
    """Its packets are as long as a number can say, and each stands for as many."""

    def encoded(self, header, size):
        return super().encoded(header, 2**32 - 1)


def astronomical_numbers():
    with serving("--sflow-port", "0", "--protect", "192.0.2.0/24") as server:
        forger = Forger(server.sflow, [Flood("dns", "192.0.2.7", 2**32 * 1000)], rate=2**32 - 1)
        forger.start()
        try:
            wait_until("the attack is told", lambda: server.json("/events/json?thresholdID=protection_begin"), 60)
            attacks = server.json("/protection/attacks/json")["attacks"]
        finally:
            forger.stop()
        check(
            "more than any integer is told as well", any(attack["peak"]["bits"] > 2**63 for attack in attacks), attacks
        )


def test_notifications():
    astronomical_numbers()
    heard = {}
    with temporary_directory() as directory, listening(heard, certificate(directory)) as addresses:
        template = pathlib.Path(directory, "template")
        template.write_text('{"text":"${event}: ${kind} to ${target}, ${unknown}"}')
        tell = [word for address in addresses.values() for word in ("--notify", address)]
        with (
            serving(
                "--http-hostname",
                "127.0.0.1",
                "--sflow-port",
                "0",
                "--protect",
                "192.0.2.0/24",
                *tell,
                "--notify-template",
                template,
                "--notify-ca",
                f"{directory}/cert",
            ) as server,
            border(server.sflow, Flood("ssdp", "192.0.2.7", 1_000_000)),
        ):
            wait_until("all are told", lambda: heard.keys() == addresses.keys(), 60)
            equal(
                "the hook gets what the template says",
                heard["http"][0],
                '{"text":"begin: ssdp to 192.0.2.7, ${unknown}"}',
            )
            check("syslog over UDP", SYSLOG.fullmatch(heard["udp"][0]), heard["udp"])
            for name in ["tcp", "tls"]:
                length, _, text = heard[name][0].partition(" ")
                check(f"syslog over {name.upper()}", SYSLOG.fullmatch(text) and int(length) == len(text), heard[name])
            text = server.get("/prometheus/protection/txt").text
            for line in [
                'sflow_protection_attacks{kind="ssdp"} 1.0',
                'sflow_protection_attacks_total{kind="ssdp"} 1.0',
                'sflow_protection_attacks{kind="ntp"} 0.0',
                'sflow_ddos_protect_controls{status="active"} 0.0',
                "sflow_ddos_protect_connections_current 0.0",
            ]:
                check(f"Prometheus: {line}", f"\n{line}\n" in text, text)
            events = server.json("/events/json?thresholdID=protection_begin")
            equal(
                "an event",
                [(event["flowKey"], event["metric"], event["threshold"]) for event in events],
                [("192.0.2.7,ssdp,protect", "ssdp", 20000)],
            )
    with serving("--sflow-port", "0") as server:
        for method, path in [
            ("PUT", "/protection/json"),
            ("DELETE", "/protection/measures/json"),
            ("POST", "/protection/attacks/ntp_192.0.2.7/json"),
        ]:
            answer = server.ask(path, method, {"Weir-Role-Limit": "write"}, "{}")
            equal(f"{method} {path} needs the role protect", answer.status, 403)
    with running("serve", "--notify", "smoke://here", "--http-port", "0", "--sflow-port", "0") as program:
        equal("an address that means nothing is refused", program.wait_exit(), 1)
