"""The state of LAG members and optics survives a handover and a failover."""

import itertools
import socket
import struct

from weirtest import counters_sample, datagram, equal, framed, wait_equal, wait_until
from weirtest.clusters import clustered
from weirtest.switches import interface, mac, problems

AGENT = "10.0.0.1"
EXPECTED = {"distributing": [True, False], "optics": ["at least 400 µW", "900 µW"]}


def lag(state):
    return framed(7, mac(1) + bytes(2) + mac(2) + bytes(2) + struct.pack(">I", 100) + bytes([state] * 4) + bytes(32))


def optics(minimum):
    """The second of four lanes receives little light."""
    lanes = [
        struct.pack(">10I", lane, 1, 900, 10, 2000, 1310, power, minimum, 2000, 1310)
        for lane, power in enumerate([900, 200, 900, 900], 1)
    ]
    return framed(10, struct.pack(">5I", 1, 4, 3300, 40000, 4) + b"".join(lanes))


def event_sources(server):
    return [event["dataSource"] for event in server.json("/events/json")]


def port_state(server):
    members = server.json(f"/fabric/link/json?agent={AGENT}&ifindex=1")["ends"][0]["ports"]
    texts = sorted(problem["summary"] for problem in problems(server))
    return {
        "distributing": [member.get("distributing") for member in members],
        "optics": [text.partition("expected ")[2] for text in texts if "µW" in text],
    }


def test_port_state(directory):
    sequence = itertools.count(1)
    new_ports = itertools.count(10)

    def add_worker():
        return cluster.add_worker(f"worker-{len(cluster.workers) + 1}")

    def poll(port, *records):
        number = next(sequence)
        sample = counters_sample(number, 0, port, interface(port), *records)
        source.sendto(datagram(AGENT, number, sample, uptime=10**7 + number), ("127.0.0.1", int(ingest.ready["sflow"])))

    def verify(what):
        # A new port shows that the response is not from an earlier survey, and that the worker's events arrive.
        port = next(new_ports)
        poll(port)
        server = cluster.front
        path = f"/fabric/link/json?agent={AGENT}&ifindex={port}"
        wait_until(f"{what}: the port is surveyed", lambda: server.ask(path).status == 200, 60)
        wait_until(f"{what}: its event arrives", lambda: str(port) in event_sources(server))
        wait_equal(f"{what}: port state", lambda: port_state(server), EXPECTED)
        equal(f"{what}: no shard is lost", server.status()["lostShards"], 0)

    def is_replicated():
        members = cluster.front.status()["members"]
        return sum(member.get("replicaShards", 0) for member in members) == 16

    (directory / "define.json").write_text('{"thresholds": {"port": {"metric": "ifspeed", "value": 1}}}')
    with (
        clustered(workers=0, replicas=2, options=["--shards", 16, "--define", directory / "define.json"]) as cluster,
        socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as source,
    ):
        owner = add_worker()
        cluster.wait_map(1)
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        # These ports are not polled again, so later workers know them only from snapshots.
        for port, record in 2 * [(1, lag(0x3D)), (2, lag(0x0D)), (3, optics(minimum=400)), (4, optics(minimum=10))]:
            poll(port, record)
        verify("at first")
        for what in "handover", "failover":
            successor = add_worker()
            wait_until(f"{what}: every shard has a replica", is_replicated, 30)
            if what == "failover":
                owner.kill()
            else:
                owner.terminate(60)
            cluster.wait_map(1)
            verify(what)
            equal(f"{what}: no snapshot is rejected", [line for line in successor.errors if "snapshot" in line], [])
            owner = successor
