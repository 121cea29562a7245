"""Results that follow their query but may mislead say so, and others do not."""

import json
import struct

from weirtest import check, equal, framed, serving, wait_equal, wait_until
from weirtest.assignments import host_capture, owner, put
from weirtest.history_samples import START
from weirtest.switches import Network, frame, replayed


def warning(server, path):
    return server.get(path).headers.get("warning", "")


def wait_warning(server, path, text):
    wait_until(f"{path} warns of {text}", lambda: text in warning(server, path), 30)


def test_sum_of_a_lag_and_its_members(directory):
    network = Network()
    member = framed(7, bytes(16) + struct.pack(">I", 3) + bytes(36))
    for seconds in (0, 20):
        for port, records in {1: [member], 2: [member], 3: [], 4: []}.items():
            network.poll(seconds, "leaf", port, *records, received=seconds)
    with replayed(network.write(directory / "lag.pcap")) as server:
        path = "/metric/ALL/sum:ifinoctets/json"
        wait_warning(server, path, "LAG")
        for bill in "/history/usage/ALL/json?sum=true", "/history/usage/ALL/json?sum=true&labels=current":
            wait_equal("a bill leaves the LAG out", lambda bill=bill: server.json(bill)["rows"][0]["ports"], 3)
            check("without a warning", "LAG" not in warning(server, bill))
        for other in ["?ifname=swp1&ifname=swp2", "?ifname=swp3&ifname=swp4"]:
            equal(other, warning(server, path + other), "")
        listed = "/history{0}?ports={1}/1,{1}/".format(path, network.agents["leaf"])
        equal("a listed LAG and its member count once", server.json(listed + "3"), server.json(listed + "1"))
        without_lag = "/history{0}?ports={1}/1,{1}/2,{1}/4".format(path, network.agents["leaf"])
        equal("the history's sum leaves the LAG out", server.json("/history" + path), server.json(without_lag))
        equal("and has no warning", warning(server, "/history" + path), "")
        check("a list of members", "LAG" not in warning(server, listed + "2"))
        equal("a maximum", warning(server, path.replace("sum", "max")), "")


def test_missing_and_partial_topology(directory):
    network = Network()
    network.switches(*"abc")
    for hop, switch in enumerate("abc"):
        network.receive(switch, 1, frame(2 * hop, 2 * hop + 1, 64 - hop), output=2, times=[n / 5 for n in range(100)])
    links = {a + b: {"node1": a, "port1": "swp2", "node2": b, "port2": "swp1"} for a, b in ("ab", "bc")}
    nodes = {name: {"agent": agent} for name, agent in network.agents.items()}
    paths = ["/history/flows/ALL/json?aggMode=edge", "/activeflows/ALL/all/json?aggMode=edge"]
    with replayed(network.write(directory / "chain.pcap")) as server:
        server.ask("/flow/all/json", "PUT", body='{"value":"bytes"}')
        server.ask("/topology/json", "PUT", body=json.dumps({"nodes": nodes, "links": {"ab": links["ab"]}}))
        for path in paths:
            wait_warning(server, path, "topology is partial")
        server.ask("/topology/json", "PUT", body=json.dumps({"nodes": nodes, "links": links}))
        equal("a complete topology", [path for path in paths if "topology" in warning(server, path)], [])


def test_shared_host(directory):
    capture, address = host_capture(directory, "gpu01.example.net", (0, 20))
    path = "/history/flows/ALL/json?keys=workload:ipsource"
    with replayed(capture) as server:
        put(server, "before", hosts=["gpu01"], start=START, end=START + 5500)
        put(server, "first", hosts=["gpu01"], start=START + 5000, shared=True)
        put(server, "second", hosts=["gpu01"], start=START + 10_000, shared=True)
        wait_equal("the host's address is learned", lambda: owner(server, address), "second", 40)
        owners = server.json(f"/workloads/owners/json?address={address}")["owners"]
        equal("the other job is named", owners[address]["sharedWith"], ["first"])
        wait_warning(server, path, "share a host")
        check("not for successive jobs", "share" not in warning(server, f"{path}&from={START}&to={START + 10_000}"))


def test_overlapping_address_spaces():
    with serving("--sflow-port", "0") as server:

        def warns(name, prefix, start, **more):
            body = json.dumps({"addresses": [prefix], "start": START + start, **more})
            return "VRFs" in server.ask(f"/workload/{name}/json", "PUT", body=body).headers.get("warning", "")

        check("the first owner", not warns("old", "10.0.0.0/24", 0, end=START + 1000))
        check("its successor", not warns("red", "10.0.0.0/24", 1000))
        check("a repeated request", not warns("red", "10.0.0.0/24", 1000))
        check("a longer prefix", not warns("web", "10.0.0.0/25", 2000))
        check("a second owner", warns("blue", "10.0.0.0/24", 2000))
