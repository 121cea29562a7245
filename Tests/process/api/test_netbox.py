"""The NetBox import, with the inventory of Tests/Tools/NetBox/populate.py."""

import json

import pytest
from alerts.support import put
from weirtest import check, equal, serving, wait_equal, wait_until
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.faults import simulate_faults
from weirtest.netbox import TOKEN, NetBox
from weirtest.scripts import LOOPBACK
from weirtest.switches import Network

pytestmark = pytest.mark.timeout(240)

LINKS = {"leaf1:swp49-spine1:swp1", "leaf2:swp49-spine1:swp2", "leaf3:swp49-spine1:swp3", "leaf1:swp50-spine2:swp1"}
SITES = {"leaf1": "ams1", "leaf2": "fra1", "leaf3": "fra1", "spine1": "ams1", "spine2": "fra1"}


@pytest.fixture
def netbox():
    with NetBox() as server:
        yield server


@pytest.fixture
def options(netbox, directory):
    (directory / "token").write_text(TOKEN + "\n")
    return ["--netbox", netbox.url, "--netbox-token-file", directory / "token", "--netbox-interval", 1]


@pytest.fixture
def fabric(directory):
    simulate_faults(directory / "fabric.pcap", "--leaves", 3, "--duration", 30, "--polling", 5, "--rate", 10_000)
    return replay(directory / "fabric.pcap")


def links(server):
    return set(server.json("/topology/json").get("links", {}))


def sites(server):
    response = server.ask("/labels/ALL/json")
    devices = response.json.values() if response.status == 200 else []
    return {device["name"]: device["labels"].get("site") for device in devices if device["name"] in SITES}


def wait_imported(server):
    wait_equal("the cables between switches are links", lambda: links(server), LINKS, 60)
    wait_equal("switches are found by name and by address", lambda: sites(server), SITES, 30)


def wait_error(server, text):
    wait_until(f"the error is shown: {text}", lambda: text in server.ask("/netbox/json").text, 30)


def test_import(netbox, options, fabric):
    with serving(*fabric, *options) as server:
        server.wait_line("replayed ", 100)
        wait_imported(server)
        netbox.save_if_real()
        status = server.json("/netbox/json")
        equal("all pages were read", [status[name] for name in ("state", "devices", "cables")], ["ok", 9, 6])
        labels = server.json("/labels/leaf1/json")["10.0.1.1"]["labels"]
        equal("its labels", [labels[name] for name in ("rack", "role", "tenant")], ["A 01", "leaf", "research"])
        for prefix, name in {"10.1.1.0/24": "Storage Zürich", "10.1.2.0/23": "Servers"}.items():
            flows = server.json(f"/history/flows/ALL/json?keys=label:ipsource:network&match=src+{prefix}")["flows"]
            equal("the longest prefix with an unambiguous name", [flow["key"] for flow in flows], [name])

        mine = {"node1": "leaf1", "port1": "SWP49", "node2": "spine2", "port2": "swp9"}
        put(server, "/topology/json", links={"mine": mine})
        put(server, "/label/mine/json", switches=["leaf2"], labels={"site": "lab"})
        expected = LINKS - {"leaf1:swp49-spine1:swp1"} | {"mine"}
        wait_equal("a user's link has precedence", lambda: links(server), expected)
        edited = server.json("/topology/json")["links"]
        edited["leaf2:swp49-spine1:swp2"]["port2"] = "swp8"
        edited["leaf3:swp49-spine1:swp3"]["tags"] = {"owner": "noc"}
        put(server, "/topology/json", links=edited)

        netbox.alter = lambda _, status, text: (status, text.replace('"fra1"', '"fra2"').replace("swp50", "swp51"))
        changed = SITES | {"leaf2": "lab", "leaf3": "fra2", "spine2": "fra2"}
        wait_equal("a change arrives, and a user's rule has precedence", lambda: sites(server), changed, 30)
        edited["leaf1:swp51-spine2:swp1"] = edited.pop("leaf1:swp50-spine2:swp1") | {"port1": "swp51"}
        wait_equal("a cable moves, and edits stay", lambda: server.json("/topology/json")["links"], edited)


def test_switch_without_a_name(netbox, options, directory):
    network = Network()
    network.agents["unnamed"] = "10.0.1.3"
    for seconds in range(0, 50, 10):
        network.switches("spine1", seconds=seconds)
        network.poll(seconds, "unnamed", 49)
    options += [*replay(network.write(directory / "unnamed.pcap")), "--data-dir", directory / "data"]
    with serving(*options) as server:
        wait_equal("it gets NetBox's name", lambda: links(server), {"fra1-tor:swp49-spine1:swp3"}, 60)
        equal("by its address", server.json("/topology/json")["nodes"]["fra1-tor"]["agent"], "10.0.1.3")
    with serving(*options, "--netbox-cables=no") as server:
        wait_equal("the links can be removed again", lambda: links(server), set())
        equal("with their nodes", server.json("/topology/json")["nodes"], {})


def test_failed_reads_change_nothing(netbox, options, fabric, directory):
    def fail_late(damage, failing="/devices/", changed='"ams1"'):
        def alter(path, status, text):
            is_late = failing in path and not path.endswith("id__gt=0")
            return damage(text) if is_late else (status, text.replace(changed, '"partial"'))

        netbox.alter = alter

    with NetBox() as elsewhere, serving(*fabric, *options) as server:
        netbox.public_url = elsewhere.url
        wait_imported(server)
        before = server.json("/topology/json")
        fail_late(lambda _: (400, ""), "/interfaces/", '"swp49"')
        wait_error(server, "interfaces/: status 400")
        fail_late(lambda _: (400, ""), "/prefixes/")
        wait_error(server, "prefixes/: status 400")
        for message, damage in {
            "status 502": lambda _: (502, ""),
            "redirects are not followed": lambda _: (307, ""),
            "not valid JSON": lambda text: (200, text[:-20]),
            "not a list": lambda _: (200, "{}"),
            "incomplete": lambda text: (200, json.dumps(json.loads(text) | {"next": None})),
        }.items():
            fail_late(damage)
            wait_error(server, message)
        netbox.alter = lambda path, status, _: (status, '{"count":0,"results":[]}')
        wait_error(server, "no devices")
        netbox.alter = lambda path, status, text: (status, '{"count":0,"results":[]}' if "/devices/" in path else text)
        wait_error(server, "no longer lists any devices")
        (directory / "token").write_text("short")
        wait_error(server, "copy the complete API token from NetBox")
        (directory / "token").write_text(TOKEN + "x")
        wait_error(server, "status 403")
        equal("nothing has changed", (server.json("/topology/json"), sites(server)), (before, SITES))
        check("the metric", f'sflow_netbox_up{{url="{netbox.url}"}} 0' in server.ask("/prometheus/analyzer/txt").text)
        netbox.alter = lambda path, *response: response
        (directory / "token").write_text(TOKEN)
        wait_equal("a new token needs no restart", lambda: server.json("/netbox/json")["state"], "ok")
        equal("an equal read changes nothing either", server.json("/topology/json"), before)
        equal("neither `next` nor a redirect leads to another origin", elsewhere.requests, [])
        check("the token is not logged", TOKEN not in str(server.errors))


def test_restart_without_netbox(netbox, options, fabric, directory):
    def incidents():
        return [one["state"] for one in server.json("/incidents/json")["incidents"] if one["kind"] == "netbox_failing"]

    options += ["--data-dir", directory / "data"]
    with serving(*fabric, *options) as server:
        wait_imported(server)
        server.terminate()
    netbox.alter = lambda *_: (503, "")
    with serving(*LOOPBACK, *options) as server:
        wait_error(server, "status 503")
        wait_imported(server)
        wait_until("the time of the last read is restored", lambda: server.json("/netbox/json").get("lastSuccess"))
        wait_equal("the failure is an incident", incidents, ["failing"], 60)
        netbox.alter = lambda path, *response: response
        wait_equal("links stay while their switches are silent", lambda: server.json("/netbox/json").get("links"), 4)
        wait_until("the incident ends", lambda: incidents() in (["recovering"], ["resolved"]), 30)


def test_failover_without_netbox(netbox, options, fabric):
    with clustered(workers=1, coordinators=2, options=options) as cluster:
        cluster.wait_map(1)
        cluster.add_ingest("ingest", *fabric)
        follower, leader = sorted(cluster.coordinators, key=lambda node: node.leads)
        wait_imported(follower)
        netbox.alter = lambda *_: (503, "")
        leader.terminate()
        wait_until("the follower leads", lambda: follower.leads, 60)
        wait_error(follower, "status 503")
        wait_until("the time of the last read is restored", lambda: follower.json("/netbox/json").get("lastSuccess"))
        wait_imported(follower)
