"""Shared by the tests of forwarding and SNMP."""

import json
import socket

from weirtest import datagram
from weirtest.traffic import packet_sample


def put(server, path, body):
    answer = server.ask(f"{path}/json", "PUT", body=json.dumps(body))
    assert answer.status == 204, answer.text


def packet(sequence, source="198.51.100.1", destination="203.0.113.1", **more):
    return packet_sample(sequence, socket.inet_aton(source), socket.inet_aton(destination), **more)


def traffic(count, agents=5, first=1):
    return [
        datagram(f"192.0.2.{1 + number % agents}", first + number // agents, packet(first + number // agents))
        for number in range(count)
    ]
