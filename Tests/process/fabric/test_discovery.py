"""Topology discovery in real captures, and the routes for miscabling and adoption. FabricHealthTests has the kinds of
evidence."""

import json
import pathlib

from weirtest import CAPTURES, HAS_CAPTURES, check, equal, skip, wait_equal
from weirtest.inputs import input_file
from weirtest.switches import Network, cables, problems, replayed


def test_public_capture():
    if not HAS_CAPTURES:
        return skip("the shared captures", "they are not here")
    with replayed(CAPTURES / "ecmp.pcap") as server:
        # These two carry no sampled packet.
        idle = {"leaf1:swp1s0 spine1:swp49", "leaf2:swp1s0 spine2:swp49"}
        truth = cables(json.loads((CAPTURES / "ecmp.topology.json").read_text()))
        equal("ecmp.pcap", cables(server.json("/topology/discovered/json")), truth - idle)


def test_generated_capture():
    with replayed(input_file("captures/fabric.pcap")) as server:
        truth = json.loads(input_file("captures/fabric.truth.json").read_text())["topology"]
        server.ask("/topology/json", "PUT", body=json.dumps(truth))
        equal("fabric.pcap", cables(server.json("/topology/discovered/json")), cables(truth))
        equal("no miscabling", [p for p in problems(server) if p["kind"] == "miscabling"], [])


def link(a, b):
    return dict(zip(["node1", "port1", "node2", "port2"], [*a.split(":"), *b.split(":")], strict=True))


def test_miscabling_and_adoption(directory):
    net = Network()
    net.switches(*"abcd")
    for number, (switch, port) in enumerate([("b", 1), ("c", 1), ("d", 1)], 1):
        net.cable(("a", number), (switch, port), (1, 10 + number))
    actual = {"a:swp1 b:swp1", "a:swp2 c:swp1", "a:swp3 d:swp1"}
    path = net.write(pathlib.Path(directory, "network.pcap"))
    with replayed(path) as server:
        equal("a proposal changes nothing", server.json("/topology/json"), {})
        proposal = server.get("/topology/discovered/json").text
        equal(
            "with its evidence",
            [[item["type"] for item in one["evidence"]] for one in json.loads(proposal)["links"].values()],
            [["mac"]] * 3,
        )
        equal("it is a valid topology", server.ask("/topology/json", "PUT", body=proposal).status, 204)
        equal("without problems", problems(server), [])

        links = {"right": link("a:swp1", "b:swp1"), "wrong": link("a:swp2", "d:swp2"), "idle": link("b:swp5", "c:swp5")}
        server.ask("/topology/json", "PUT", body=json.dumps({"links": links, "owner": "noc"}))
        equal(
            "differences",
            [(p["kind"], p["severity"], p.get("link"), p["summary"]) for p in problems(server)],
            [
                ("miscabling", "warning", "wrong", "a swp2 is connected to c swp1, but the topology has d swp2"),
                ("miscabling", "info", None, "a swp3 is connected to d swp1, but the topology has no such link"),
            ],
        )
        equal("adoption", server.ask("/topology/discovered/json", "POST").status, 204)
        adopted = server.json("/topology/json")
        equal("replaces only what is contradicted", cables(adopted), actual | {"b:swp5 c:swp5"})
        check("and retains the rest", "right" in adopted["links"] and adopted["owner"] == "noc", adopted)
        equal("no differences remain", problems(server), [])
        server.ask("/topology/discovered/json", "POST")
        equal("adopting again changes nothing", server.json("/topology/json"), adopted)
    with replayed(path, "--topology-adopt") as server:
        wait_equal("the setting adopts", lambda: cables(server.json("/topology/json")), actual)
