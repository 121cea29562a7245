"""Assigns addresses to workloads through the API, and queries their owners."""

import json
import socket
import struct

from weirtest.history_samples import START
from weirtest.switches import Network

LOCAL = ["--sflow-port", "0", "--http-hostname", "127.0.0.1"]
MINUTE = f"value=frames&from={START}&to={START + 60_000}"


def put(server, name, **body):
    answer = server.ask(f"/workload/{name}/json", "PUT", body=json.dumps(body))
    assert answer.status == 204, answer.text


def post(server, workloads):
    return server.ask("/workloads/json", "POST", body=json.dumps(workloads), timeout=120)


def owner(server, ip, at="now"):
    found = server.json(f"/workloads/owners/json?address={ip}" + ("" if at == "now" else f"&time={at}"))["owners"][ip]
    return found and found["name"]


def listed(server, query=""):
    return server.json(f"/workloads/json?limit=10000&{query}")["workloads"]


def intervals(server, name):
    return [(one["start"], one.get("end")) for one in reversed(listed(server, f"name={name}"))]


def many(numbers, **members):
    return [
        {"name": f"w{n}", "addresses": [socket.inet_ntoa(struct.pack(">I", 0x0B000000 + n))], **members}
        for n in numbers
    ]


def host_capture(directory, name, times):
    network = Network()
    for seconds in times:
        network.describe(seconds, name, {2: 1})
    return network.write(directory / f"{name}.pcap"), network.agent(name)
