"""The set-up check names the real port, and the reason why nothing arrives."""

import re
import subprocess

from weirtest import check, datagram, equal, send_udp, serving, wait_until, weir
from weirtest.clusters import clustered, free_port
from weirtest.console import Console


def options(port):
    return ["--sflow-address", "127.0.0.1", "--sflow-port", port, "--sflow-allow", "192.0.2.0/24"]


def check_rejection(server, port, **node):
    send_udp(port, [datagram("10.9.0.1", 1)])
    wait_until("the datagram is rejected", lambda: server.json("/analyzer/json")["sFlowDatagramsRejected"])
    setup = server.json("/setup/json")
    equal(
        "the listener",
        (setup["source"], setup["listeners"]),
        ("udp", [{"port": port, "addresses": ["127.0.0.1"]} | node]),
    )
    equal(
        "the device",
        setup["rejected"],
        [{"source": "127.0.0.1", "agent": "10.9.0.1", "reason": "source_not_allowed", "datagrams": 1}],
    )
    check(
        "the first finding names the allow list", "--sflow-allow" in setup["findings"][0]["summary"], setup["findings"]
    )


def test_single_server():
    with serving("--http-hostname", "127.0.0.1", *options(0)) as server:
        finding = server.json("/setup/json")["findings"][0]
        check("the advice has the real port", f"UDP port {server.sflow} " in finding["advice"], finding)
        check_rejection(server, server.sflow)


def test_cluster():
    with clustered(workers=1) as cluster:
        equal("without an ingest node", cluster.front.json("/setup/json")["source"], "none")
        port = free_port()
        cluster.add_ingest("ingest-1", *options(port))
        check_rejection(cluster.front, port, node="ingest-1")


def doctor(server):
    command = [weir(), "doctor", "--server", f"http://127.0.0.1:{server.http}"]
    return " ".join(subprocess.run(command, capture_output=True, text=True, timeout=60, check=False).stdout.split())


def test_doctor_uses_the_port_of_the_server(server):
    report = doctor(server)
    equal("the ports in the report", set(re.findall(r"(?:port |HOST:)(\d+)", report)), {str(server.sflow)})


def test_behind_a_node_port(browser):
    with serving(*options(0), "--sflow-external-address", "192.0.2.7", "--sflow-external-port", 30343) as server:
        setup = server.json("/setup/json")
        equal("the target", setup["external"], {"address": "192.0.2.7", "port": 30343})
        for advice in setup["findings"][0]["advice"], doctor(server):
            check("the advice has the outer port", "send to UDP port 30343 " in advice, advice)
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.page.go(f"{console.base}html/health.html")
        console.wait_text("#commands", "192.0.2.7", "30343")
        console.wait_text("#diagnosis code", "tcpdump")
        check("commands have no backticks", "`" not in console.text("#diagnosis"))
