"""A BGP neighbor that checks whether the leader's keepalives arrive in time."""

import json
import socket
import struct

from weirtest.tables import message

OPEN, NOTIFICATION, KEEPALIVE = 1, 3, 4


def add_neighbor(leader):
    neighbor = json.dumps({"address": "127.0.0.1", "as": 65001, "localAs": 65000, "id": "192.0.2.2"})
    response = leader.ask("/bgp/neighbor/edge/json", "PUT", body=neighbor)
    assert response.status == 204, response.text


def exchange_keepalives(node, count, hold_time=3):
    """There are three keepalives per hold time."""
    with socket.create_connection(("127.0.0.1", int(node.ready["bgp"])), timeout=10) as session:
        session.sendall(message(OPEN, struct.pack(">BHH4sB", 4, 65001, hold_time, socket.inet_aton("192.0.2.1"), 0)))
        stream = session.makefile("rb")
        received = []
        while received.count(KEEPALIVE) <= count:
            length, kind = struct.unpack(">16xHB", stream.read(19))
            body = stream.read(length - 19)
            assert kind != NOTIFICATION, body
            received.append(kind)
            session.sendall(message(KEEPALIVE, b""))
