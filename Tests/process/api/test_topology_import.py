"""The route that imports topologies: its parameters, warnings and errors. TopologyImportTests has the formats."""

from weirtest import *
from weirtest.inputs import input_file

LINKS = {("leaf1", "swp49", "spine1", "Ethernet1/1"), ("leaf1", "swp50", "spine1", "Ethernet1/2")}
CSV = """node1,port1,node2,port2,status
leaf1,swp49,spine1,Ethernet1/1,connected
leaf1,swp50,spine1,Ethernet1/2,connected
leaf1,swp51,spine1,Ethernet1/3,planned
leaf1,swp52,,,connected
leaf1,swp1,server1,eth1,connected
"""
LLDP = json.dumps(
    {
        "lldp": {
            "interface": {
                port: {"chassis": {system: {}}, "port": {"id": {"type": "ifname", "value": remote}}}
                for _, port, system, remote in sorted(LINKS)
            }
        }
    }
)


def send(server, body, query=""):
    return server.ask(f"/topology/import/json?{query}", "PUT", body=body if isinstance(body, bytes) else body.encode())


def links(document):
    return {(link["node1"], link["port1"], link["node2"], link["port2"]) for link in document["links"].values()}


def test_import(server):
    refusal = send(server, CSV.encode("utf-16"), "exclude=server*")
    check("UTF-16 is refused", refusal.status == 400 and "save it as UTF-8" in refusal.text, refusal.text)
    equal(
        "a dry run with a byte order mark",
        links(send(server, CSV.encode("utf-8-sig"), "exclude=server*&dryRun=true").json),
        LINKS,
    )
    equal("changes nothing", server.json("/topology/json"), {})
    warnings = send(server, CSV, "exclude=server*").headers.get_all("warning")
    check("skipped rows are reported", all(f"line {line}: skipped" in "".join(warnings) for line in [4, 5]), warnings)
    equal("the topology is active", list(server.json("/topology/links/json")), ["leaf1-spine1", "leaf1-spine1-2"])


def test_merge(server):
    server.ask("/topology/json", "PUT", body='{"nodes":{"spine1":{"agent":"10.0.0.1"}}}')
    send(server, LLDP, "node=leaf1&merge=true")
    moved = send(server, "node1,port1,node2,port2\nleaf1,swp50,spine2,swp1", "merge=true").json
    equal(
        "a cable is moved",
        (links(moved), moved["nodes"]),
        (
            {("leaf1", "swp49", "spine1", "Ethernet1/1"), ("leaf1", "swp50", "spine2", "swp1")},
            {"spine1": {"agent": "10.0.0.1"}},
        ),
    )


def test_own_json(server):
    link = {"node1": "leaf1", "port1": "swp1", "node2": "spine1", "port2": "swp1", "tags": {"circuit": "7"}}
    own = {"nodes": {"leaf1": {"agent": "10.0.1.1", "ports": {"swp1": {"ifindex": "1"}}}}, "links": {"uplink": link}}
    server.ask("/topology/json", "PUT", body=json.dumps(own))
    equal("an export is imported without loss", send(server, server.ask("/topology/json").text).json, own)
    added = {
        "nodes": {"leaf1": {"ports": {"swp2": {}}}, "server1": {}},
        "links": {"moved": link | {"node2": "spine2"}, "host": link | {"port1": "swp2", "node2": "server1"}},
    }
    merged = send(server, json.dumps(added), "merge=true&exclude=server*").json
    own["nodes"]["leaf1"]["ports"]["swp2"] = {}
    equal("merge and exclude apply", (list(merged["links"]), merged["nodes"]), (["moved"], own["nodes"]))
    equal("a misspelled member", send(server, '{"nodes":{"a":{}},"linsk":{}}').status, 400)


def test_errors(server):
    for body, query, expected in [
        (CSV + "leaf2,swp49,spine1,Ethernet1/1\n", "", "line 7: port"),
        ("", "", "line 1: expected DOT"),
        (LLDP, "", "add node=NAME"),
        (CSV, "format=xls", "format: expected one of"),
        (CSV, "dryRun=yes", "expected true or false"),
    ]:
        response = send(server, body, query)
        check(expected, response.status == 400 and expected in response.text, response.text)
    equal("nothing was changed", server.json("/topology/json"), {})


def test_one_cable_with_two_port_names(server):
    """The leaf knows the spine's port by its ifIndex. Only the spine's agent shows that both describe the same
    cable."""

    def neighbor(port, system, kind, remote):
        return {
            "lldp": {"interface": {port: {"chassis": {system: {}}, "port": {"id": {"type": kind, "value": remote}}}}}
        }

    def both_sides(ifindex):
        return json.dumps(
            {
                "leaf1": neighbor("swp1", "spine1", "local", ifindex),
                "spine1": neighbor("et-0/0/0", "leaf1", "ifname", "swp1"),
            }
        )

    ports = [
        counters_sample(1, 0, 513 + number, generic_interface(513 + number), port_name(f"et-0/0/{number}"))
        for number in (0, 1)
    ]
    send_udp(server.sflow, [datagram("192.0.2.1", 1, counters_sample(1, 2, 1, host_description("spine1")), *ports)])
    wait_until("the spine is known", lambda: server.json("/dump/ALL/ifname/json"))
    response = send(server, both_sides("514"))
    check(
        "two cables at one port are an error",
        response.status == 400 and "already connected" in response.text,
        response.text,
    )
    equal(
        "one cable is one link", links(send(server, both_sides("513")).json), {("leaf1", "swp1", "spine1", "et-0/0/0")}
    )


def test_port_ids_of_junos(server):
    file = input_file("devices/lldpctl.same.json")
    document = send(server, file.read_bytes(), "node=leaf1").json
    equal(
        "no description is a name",
        links(document),
        {("leaf1", "swp1", "spine1", "513"), ("leaf1", "swp2", "spine1", "518"), ("leaf1", "swp3", "spine2", "swp7")},
    )
    equal(
        "the numbers are ifIndexes",
        document["nodes"]["spine1"]["ports"],
        {"513": {"ifindex": "513"}, "518": {"ifindex": "518"}},
    )
