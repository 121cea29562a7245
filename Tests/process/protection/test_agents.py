"""Detection with agents and collectors that are less than ideal."""

import signal
import socket
import struct

import pytest
from weirtest import equal, framed, serving, wait_equal, wait_until
from weirtest.floods import Border, Flood, border

from .support import SERVER, ever_seen, policy, put, report

pytestmark = pytest.mark.timeout(120)


def test_paused_collector():
    with (
        serving(*SERVER, "--sflow-rcvbuf", "8M") as server,
        border(server.sflow, Flood("ntp", "192.0.2.7", 12_000), rate=100) as edge,
    ):

        def send_for(ticks):
            goal = edge.sequence + ticks
            wait_until("the router sends", lambda: edge.sequence >= goal, 60)

        put(server, "/protection/json", policy())
        wait_until("detection runs", lambda: report(server)["detecting"])
        send_for(100)
        server.process.send_signal(signal.SIGSTOP)
        try:
            send_for(400)
        finally:
            server.process.send_signal(signal.SIGCONT)
        send_for(200)
        edge.flows.append(Flood("syn", "192.0.2.8", 100_000))
        wait_equal(
            "the backlog is no attack, and a real one is detected", lambda: ever_seen(server), ["syn_192.0.2.8"], 30
        )


class WithoutHeaders(Border):
    """Sends sampled_ipv4 records."""

    def encoded(self, header, size):
        self.samples += 1
        record = framed(
            3,
            struct.pack(">II", size, header[23])
            + header[26:34]
            + struct.pack(">IIII", *struct.unpack(">HH", header[34:38]), 0, 0),
        )
        return framed(1, struct.pack(">IIIIIIII", self.samples, 1, self.rate, 0, 0, 1, 2, 1) + record)


def test_records_without_headers():
    with serving(*SERVER, "--protect", "192.0.2.0/24") as server:
        router = WithoutHeaders(server.sflow, [Flood("ntp", "192.0.2.7", 300_000)])
        router.start()
        try:
            wait_equal("the attack is detected", lambda: ever_seen(server), ["ntp_192.0.2.7"], 30)
        finally:
            router.stop()


def test_group_names_stay_text():
    name = 'web" action=none\nforged'
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as syslog:
        syslog.bind(("127.0.0.1", 0))
        syslog.settimeout(30)
        with (
            serving(*SERVER, "--notify", f"udp://127.0.0.1:{syslog.getsockname()[1]}") as server,
            border(server.sflow, Flood("ntp", "192.0.2.7", 300_000)),
        ):
            put(server, "/protection/json", {"groups": {name: {"prefixes": ["192.0.2.0/24"]}}})
            quoted = r'group="web\" action=none\nforged"'
            equal("syslog quotes the name", quoted in syslog.recv(4096).decode(), True)
            wait_until("so does the log", lambda: any(quoted in line for line in server.errors))
