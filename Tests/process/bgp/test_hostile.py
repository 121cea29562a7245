"""Neighbours that send nonsense, flood, take nothing, connect again and again, or are none at all: the others notice
nothing of it, and the log says each thing once."""

import collections
import random
import re

import pytest
from weirtest import *
from weirtest.tables import Peer, Route, internet, message, update

pytestmark = pytest.mark.timeout(200)

SERVER = [
    "--http-hostname",
    "127.0.0.1",
    "--bgp-start",
    "--bgp-address",
    "127.0.0.1",
    "--bgp-port",
    "0",
    "--sflow-port",
    "0",
]
SYSTEM = 65010
GOOD, BAD, STRANGER = "127.0.0.8", "127.0.0.9", "127.0.0.10"


def put(server, path, body):
    equal(f"PUT {path}", server.ask(path, "PUT", body=json.dumps(body)).status, 204)


def attempt(port, source, data):
    """Connects, says it, and waits until the other end has had enough."""
    with socket.create_connection(("127.0.0.1", port), timeout=30, source_address=(source, 0)) as connection:
        try:
            connection.sendall(data)
            connection.shutdown(socket.SHUT_WR)
            while connection.recv(65536):
                pass
        except OSError:  # it has already closed the connection
            pass


def nonsense(port):
    chance = random.Random(5)
    wrong_system = message(1, struct.pack(">BHH4sB", 4, 65011, 90, b"\x0a\0\0\x09", 0))
    for number in range(60):
        garbage = [chance.randbytes(200), b"\xff" * 16 + b"\xff\xff\x02", wrong_system, message(2, b"\xff\xff"), b""][
            number % 5
        ]
        attempt(port, BAD, garbage)
        if number % 10 == 0:
            attempt(port, STRANGER, garbage)


def announce_without_end(peer, ends):
    """Also what nobody has agreed to, and attributes that nobody knows."""
    unknown = update(Route((1, 2)), b"\x18\x0a\0\0").replace(b"\x50\x01\0\x01\0", b"")
    other_family = message(2, struct.pack(">HH", 0, 9) + b"\x90\x0f\0\x05\0\x19\x46\x01\x02")
    updates = b"".join(internet(4, 20_000)) + unknown + other_family
    try:
        while not ends.is_set():
            peer.socket.sendall(updates)
    except OSError as error:
        peer.error = error


def arrives(server, peer, number):
    """Whether a rule comes to a neighbour."""
    before = peer.received
    put(
        server,
        f"/bgp/flow/rule{number}/json",
        {"match": {"destination": f"203.0.113.{number}"}, "then": {"traffic-rate": "0"}},
    )
    wait_until("the rule comes", lambda: peer.received > before, 20)


def log_lines(server):
    """How often each message about a neighbour was logged."""
    lines = [
        re.sub(r"^\S+ ", "", line)
        for line in server.errors
        if "BGP session" in line or "BGP UPDATE" in line or "unconfigured neighbor" in line
    ]
    return collections.Counter(lines)


def test_hostile():
    with serving(*SERVER) as server:
        port = int(server.ready["bgp"])
        for name, address in [("good", GOOD), ("bad", BAD)]:
            put(server, f"/bgp/neighbor/{name}/json", {"address": address, "as": SYSTEM, "localAs": 65000})
        put(server, "/bgp/source/bad/json", {"neighbor": "bad"})
        good = Peer(port, SYSTEM, GOOD, flowspec=True)
        state = lambda name: server.json(f"/bgp/neighbor/{name}/json")["state"]
        wait_until("a sound neighbour has a session", lambda: state("good")["session"] == "established")
        arrives(server, good, 1)
        nonsense(port)
        check("why there is no session is told in words", len(state("bad")["reason"]) > 10, state("bad"))
        repeated = {line: count for line, count in log_lines(server).items() if count > 2}
        equal("the log repeats nothing within a minute", repeated, {})
        check("it names the neighbour", any("neighbor=bad" in line for line in log_lines(server)))
        check("and who is none", any(STRANGER in line for line in log_lines(server)))
        arrives(server, good, 2)

        bad, ends = Peer(port, SYSTEM, BAD), threading.Event()
        flood = threading.Thread(target=announce_without_end, args=(bad, ends), daemon=True)
        flood.start()
        wait_until("it floods", lambda: state("bad").get("prefixesReceived", 0) > 40_000, 60)
        # Rules still reach the other neighbour during the flood.
        for number in range(3, 8):
            arrives(server, good, number)
        ends.set()
        flood.join(60)
        equal("the neighbour that floods keeps its session", state("bad")["session"], "established")
        equal("the sound neighbour has had one session", state("good")["sessions"], 1)
        good.close()
        bad.close()
