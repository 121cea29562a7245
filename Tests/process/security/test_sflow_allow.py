"""The allow lists for sFlow, in one process and at ingest nodes."""

import socket

from weirtest import check, counters_sample, datagram, equal, generic_interface, serving, wait_equal
from weirtest.clusters import clustered

from security.accounts import command

LISTS = [
    "--sflow-port",
    "0",
    "--sflow-allow",
    "127.0.0.0/31,2001:db8::/32",
    "--sflow-allow-agents",
    "192.0.2.0/24,2001:db8::1",
]


def send(port, source, *payloads):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        sender.bind((source, 0))
        for payload in payloads:
            sender.sendto(payload, ("127.0.0.1", int(port)))


def counters(agent, sequence=1):
    return datagram(agent, sequence, counters_sample(sequence, 0, 1, generic_interface(1)))


def check_lists(server, port):
    send(
        port,
        "127.0.0.1",
        counters("192.0.2.1"),
        counters("198.51.100.7"),
        counters("2001:db8::1"),
        counters("198.51.100.7", 2),
        b"junk",
    )
    send(port, "127.0.0.2", counters("192.0.2.2"))
    names = ["received", "passed_on", "refused.source_not_allowed", "refused.agent_not_allowed"]
    wait_equal(
        "all are counted",
        lambda: [server.json("/analyzer/json")["stages"]["ingest"][name] for name in names],
        [6, 2, 1, 3],
    )
    wait_equal("only allowed agents exist", lambda: sorted(server.json("/agents/json")), ["192.0.2.1", "2001:DB8::1"])
    equal("nothing waits", server.json("/analyzer/json")["stages"]["shards"]["waiting"], 0)
    check("Prometheus has the count", "source_not_allowed" in server.get("/prometheus/analyzer/txt").text)
    doctor = command("doctor", "--server", f"127.0.0.1:{server.http}", "--sflow-port", port)
    report = " ".join(doctor.stdout.split())
    named = ["agent 198.51.100.7 from 127.0.0.1", "agent 192.0.2.2 from 127.0.0.2", "--sflow-allow-agents"]
    check("weir doctor names them", doctor.returncode == 1 and all(words in report for words in named), report)


def test_single_process():
    with serving(*LISTS) as server:
        check_lists(server, server.sflow)
        for first in range(0, 200, 50):
            send(server.sflow, "127.0.0.1", *(counters(f"10.0.0.{first + number}") for number in range(50)))
            wait_equal("forged agents are counted", lambda: server.analyzer()["sFlowDatagramsRejected"], 54 + first)
        agents = [one["agent"] for one in server.analyzer()["rejected"]]
        check(
            "the list is bounded, and keeps a device that sends repeatedly",
            len(agents) == 32 and "198.51.100.7" in agents,
            agents,
        )


def test_cluster():
    with clustered(workers=1) as cluster:
        check_lists(cluster.front, cluster.add_ingest("ingest-1", *LISTS).ready["sflow"])
