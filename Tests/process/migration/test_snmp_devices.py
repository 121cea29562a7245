"""SNMP agents with quirks, and ports that sFlow, SNMP, LLDP and an inventory name differently."""

import contextlib
import itertools

import pytest
from weirtest import (
    capture,
    check,
    counters_sample,
    datagram,
    equal,
    generic_interface,
    port_name,
    send_udp,
    serving,
    wait_equal,
    wait_until,
)
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.inputs import input_file
from weirtest.leaves import between

from migration.snmp_agents import Device, agents, read_snmprec
from migration.snmp_polling import (
    IF_ALIAS,
    IF_DESCR,
    IF_NAME,
    LLDP,
    PORT,
    SNMP,
    Silent,
    agent_program,
    counters,
    doctor,
    names,
    own_network,  # noqa: F401
    snmpd,
    status,
    v3,
)
from migration.support import packet, put

SYS_NAME = "1.3.6.1.2.1.1.5"
LEAF, SPINE = "127.0.0.2", "127.0.0.3"


def links(server, path="/topology/discovered/json"):
    document = server.json(path)
    return sorted("{node1}:{port1} {node2}:{port2}".format(**link) for link in document["links"].values())


def link_states(server):
    return [link["status"] for link in server.json("/topology/links/json").values()]


def import_topology(server, text, query=""):
    response = server.ask(f"/topology/import/json?{query}", "PUT", body=text.encode())
    equal("the import succeeds", response.status, 200)
    return response.headers.get_all("warning") or []


def switch(name, peer, remote_ports=("Te0/1", "Te0/2")):
    objects = {f"{SYS_NAME}.0": name}
    for port, remote in enumerate(remote_ports, 1):
        objects |= {
            f"{IF_NAME}.{port}": f"Te0/{port}",
            f"{IF_DESCR}.{port}": f"Slot 0 Port {port}",
            f"{IF_ALIAS}.{port}": f"to {peer}",
            f"{LLDP}.3.7.1.3.{port}": f"Te0/{port}",
            f"{LLDP}.4.1.1.7.0.{port}.1": remote,
            f"{LLDP}.4.1.1.9.0.{port}.1": peer,
        }
    return objects


def test_one_quirk_costs_no_other_data():
    objects = switch("leaf1", "spine1")
    cases = [
        ({"bulk": "silence"}, "Te0/1", ""),
        ({"bulk": "empty"}, "Te0/1", ""),
        ({"bulk": "tooBig"}, "Te0/1", ""),
        ({"hangs": IF_ALIAS}, "Te0/1", "ifAlias: no response"),
        ({"fails": IF_NAME}, "Slot 0 Port 1", "ifName: (genError)"),
        ({"fails": SYS_NAME}, "Te0/1", "sysName: (genError)"),
        ({"fails": f"{LLDP}.4.1.1.9"}, "Te0/1", "lldpRemSysName: (genError)"),
    ]
    devices = {f"127.0.0.{number}": Device(objects, **quirk) for number, (quirk, _, _) in enumerate(cases, 2)}
    with agents(PORT, devices), serving("--sflow-port", "0", *SNMP) as server:
        send_udp(server.sflow, [counters(agent, 1, 1) for agent in devices])
        for agent, (quirk, name, error) in zip(devices, cases):
            wait_equal(f"{quirk}: name", lambda: names(server).get((agent, "1")), name, 30)
            wait_equal(f"{quirk}: state", lambda: status(server, agent)["state"], "partial" if error else "ok", 30)
            found = status(server, agent)
            check(f"{quirk}: {error}", error in found.get("error", ""), found)
        equal("neighbors despite a column that hangs", len(status(server, "127.0.0.5")["neighbors"]), 2)
        check("weir doctor reports a partial poll", "is partial" in doctor(server, "127.0.0.5"))


def test_a_failed_lldp_column_gives_no_false_link():
    """Only lldpLocPortId shows that the leaves' LLDP port 1 is their ifIndex 2, and the reverse."""

    def leaf(name, spine_ports):
        return switch(name, "spine1", spine_ports) | {f"{LLDP}.3.7.1.3.1": "Te0/2", f"{LLDP}.3.7.1.3.2": "Te0/1"}

    spine = {f"{SYS_NAME}.0": "spine1"} | {f"{IF_NAME}.{port}": f"Te0/{port}" for port in range(1, 5)}
    devices = {
        SPINE: Device(spine),
        LEAF: Device(leaf("leaf1", ("Te0/1", "Te0/2"))),
        "127.0.0.4": Device(leaf("leaf2", ("Te0/3", "Te0/4")), fails=f"{LLDP}.3.7.1.3"),
    }
    with agents(PORT, devices), serving("--sflow-port", "0", *SNMP) as server:
        samples = [counters_sample(1, 0, index, generic_interface(index)) for index in range(1, 5)]
        send_udp(server.sflow, [datagram(agent, 1, *samples) for agent in devices])
        wait_equal(
            "all are polled",
            lambda: {agent: one["state"] for agent, one in server.json("/snmp/ALL/json").items()},
            dict(zip(devices, ["ok", "ok", "partial"])),
            30,
        )
        equal("no neighbor at a guessed port", status(server, "127.0.0.4").get("neighbors", []), [])
        wait_equal(
            "only the links of the complete poll",
            lambda: links(server),
            ["leaf1:Te0/1 spine1:Te0/2", "leaf1:Te0/2 spine1:Te0/1"],
        )


def test_version_3_agents_are_independent(directory):
    """Silent agents beside clones, which share an engine ID but have restarted a different number of times."""
    clones, silent = {LEAF: 50, SPINE: 3}, [f"127.0.1.{number}" for number in range(1, 101)]
    options = v3("a", "authpasswd=authpass1", "privprotocol=aes256c", "privpasswd=privpass1", "timeout=30")
    with contextlib.ExitStack() as stack:
        for agent, boots in clones.items():
            (file := directory / f"{agent}.conf").write_text(
                f"engineID clone\noldEngineID 0x80001f8804636c6f6e65\nengineBoots {boots}\n"
                "createUser a SHA authpass1 AES-256-C privpass1\nrouser a priv\n"
            )
            arguments = [
                "-f",
                "-C",
                "-c",
                file,
                "-Lo",
                "-I",
                "system_mib,ifTable,ifXTable,vacm_conf,usmConf,snmpEngine",
                f"udp:{agent}:{PORT}",
            ]
            stack.enter_context(
                agent_program(
                    "snmpd",
                    arguments,
                    directory / f"{agent}.log",
                    "NET-SNMP version",
                    MIBS="",
                    SNMP_PERSISTENT_DIR=str(directory / agent),
                )
            )
        server, requests = stack.enter_context(serving("--sflow-port", "0", *SNMP, *options)), Silent(silent).requests
        send_udp(server.sflow, [counters(agent, 1, 1) for agent in silent])
        wait_until("all silent agents are polled at once", lambda: min(requests.values()), 20)
        for agent in clones:
            send_udp(server.sflow, [counters(agent, 1, 1)])
            wait_equal(f"{agent} is named", lambda: names(server).get((agent, "1")), "lo", 10)
            wait_equal("completely", lambda: status(server, agent)["state"], "ok")


def test_recabling_and_another_snmp_address():
    devices = {"127.0.2.2": Device(switch("leaf1", "spine1")), SPINE: Device(switch("spine1", "leaf1"))}

    sequences = itertools.count(1)

    def poll(port_status):
        """Polls that follow each other closely are ignored, so the tests repeat them."""
        sequence = next(sequences)
        samples = [
            counters_sample(sequence, 0, index, generic_interface(index, status=port_status)) for index in (1, 2)
        ]
        send_udp(server.sflow, [datagram(agent, sequence, *samples) for agent in ("198.51.100.2", SPINE)])

    with (
        agents(PORT, devices),
        serving("--sflow-port", "0", *SNMP, "--snmp-address", "198.51.100.2=127.0.2.2") as server,
    ):
        poll(3)
        wait_equal("the links", lambda: links(server), ["spine1:Te0/1 leaf1:Te0/1", "spine1:Te0/2 leaf1:Te0/2"])
        equal("the address", status(server, "198.51.100.2")["address"], "127.0.2.2")
        wait_equal(
            "they are unplugged",
            lambda: (
                poll(1)
                or {end["status"] for link in server.json("/fabric/links/json").values() for end in link["ends"]}
            ),
            {"down"},
        )
        devices["127.0.2.2"].load(switch("leaf1", "spine1", ("Te0/2", "Te0/1")))
        devices[SPINE].load(switch("spine1", "leaf1", ("Te0/2", "Te0/1")))
        wait_equal(
            "the swapped cables",
            lambda: poll(3) or links(server),
            ["spine1:Te0/1 leaf1:Te0/2", "spine1:Te0/2 leaf1:Te0/1"],
            20,
        )


def test_a_topology_may_use_any_name():
    """In a cluster, whose workers match the names that the leader has polled."""
    devices = {LEAF: Device(switch("leaf1", "spine1")), SPINE: Device(switch("spine1", "leaf1"))}
    with agents(PORT, devices), clustered(workers=1, options=SNMP) as cluster:
        server, port = cluster.front, int(cluster.add_ingest("ingest-1", "--sflow-port", "0").ready["sflow"])
        samples = [
            counters_sample(1, 0, index, generic_interface(index), port_name(f"Ethernet{4 * index}"))
            for index in (1, 2, 3)
        ]
        send_udp(port, [datagram(agent, 1, *samples) for agent in devices])
        wait_equal(
            "discovery", lambda: links(server), ["leaf1:Ethernet4 spine1:Ethernet4", "leaf1:Ethernet8 spine1:Ethernet8"]
        )
        rows = "node1,port1,node2,port2\nleaf1,Slot 0 Port 1,spine1,TenGigabitEthernet0/1\nleaf1,Te0/2,spine1,eth8\n"
        equal("no warning", import_topology(server, rows), [])
        wait_equal("the links are up", lambda: link_states(server), ["up", "up"])
        equal("no miscabling", server.json("/fabric/problems/json")["problems"], [])
        keys = "link:inputifindex,ifname:inputifindex"
        put(server, "/flow/links", {"keys": keys, "value": "frames", "t": 60})
        send_udp(port, [datagram(LEAF, 2, packet(1, ports=(1, 2)))])
        expected = ["leaf1-spine1,Ethernet4"]
        wait_equal("live flows", lambda: [flow["key"] for flow in server.json("/activeflows/ALL/links/json")], expected)
        wait_equal(
            "the history",
            lambda: [flow["key"] for flow in server.json(f"/history/flows/ALL/json?keys={keys}")["flows"]],
            expected,
        )

        warnings = import_topology(server, rows + "leaf1,swp3,spine1,Ethernet12\nleaf1,Ethernet12,unknown,swp1")
        check(
            "a name that matches no port",
            len(warnings) == 1 and "swp3" in warnings[0] and "Ethernet4" in warnings[0],
            warnings,
        )
        report = doctor(server)
        check(
            "weir doctor reports it",
            "1 port that no interface matches: leaf1 swp3" in report and "No problems" not in report,
            report,
        )


@pytest.mark.parametrize(
    ("name", "ports", "inventory"),
    [
        ("sonic", ["Ethernet0", "Ethernet4"], None),
        ("junos", ["et-0/0/0", "et-0/0/1"], None),
        ("plain", ["Ethernet1", "Ethernet2"], "lab.clab.yml"),
        ("abbreviated", ["Te1/0/1", "Te1/0/2"], "abbreviated.csv"),
    ],
)
def test_recorded_devices(name, ports, inventory):
    folder = input_file("devices")
    devices = {
        f"127.0.4.{number}": Device(read_snmprec(folder / f"{name}.{node}.snmprec"))
        for number, node in [(1, "leaf1"), (2, "spine1")]
    }
    with (
        agents(PORT, devices),
        serving("--replay", folder / f"{name}.pcap", "--replay-pace", "fast", "--replay-end", "hold", *SNMP) as server,
    ):
        wait_equal("discovery", lambda: links(server), [f"leaf1:{port} spine1:{port}" for port in ports])
        if inventory:
            wait_equal(
                "both are polled",
                lambda: [one["state"] for one in server.json("/snmp/ALL/json").values()],
                ["ok", "ok"],
            )
            wait_equal("both are named", lambda: len(names(server)), 4)
            equal("no warning", import_topology(server, (folder / inventory).read_text()), [])
            wait_equal("the links are up", lambda: link_states(server), ["up", "up"])
            equal("no miscabling", server.json("/fabric/problems/json")["problems"], [])


def test_labels_from_descriptions():
    objects = switch("leaf1", "spine1") | {f"{IF_ALIAS}.2": "TRANSIT: cogent circuit 7"}
    with agents(PORT, {LEAF: Device(objects)}), serving("--sflow-port", "0", *SNMP) as server:
        put(server, "/label/transit", {"description": r"^TRANSIT: (\S+)", "labels": {"provider": "$1"}})
        send_udp(server.sflow, [counters(LEAF, 1, 1), counters(LEAF, 2, 2)])
        path = "/dump/ALL/ifname/json?label.provider=cogent"
        wait_equal("the port", lambda: [row["metricValue"] for row in server.json(path)], ["Te0/2"], 30)


def test_late_names_date_from_the_reboot(directory):
    """A spare switch has the customer's port at ifIndex 2, and SNMP responds after half an hour."""
    rates = {"Te0/1": 1_000_000, "Te0/2": 3_000_000}

    @contextlib.contextmanager
    def recording(boot, ports):
        datagrams = []
        for number, uptime in enumerate(range(0, 1801, 30), 1):
            records = [generic_interface(index, 10**9, uptime * rates[name], 0) for index, name in enumerate(ports, 1)]
            samples = [counters_sample(number, 0, index, record) for index, record in enumerate(records, 1)]
            datagrams.append((boot + uptime, LEAF, datagram(LEAF, number, *samples, uptime=1000 * uptime + 1)))
        folders = "--data-dir", directory / "data", "--history-dir", directory / "history"
        with serving(*replay(capture(directory / "a.pcap", datagrams), *folders, *SNMP)) as server:
            server.wait_line("replayed ", 60)
            yield server
            equal("the server stops", server.terminate(60), 0)

    def device(ports):
        return {LEAF: Device({f"{IF_NAME}.{index}": name for index, name in enumerate(ports, 1)})}

    def billed(server, start):
        rows = server.json(f"/history/usage/ALL/json?groupBy=label.customer&{between(start, start + 1200)}")["rows"]
        return [round(row["in"]["mean"] / 8e6) for row in rows]

    with agents(PORT, device(rates)), recording(0, rates) as server:
        put(server, "/label/acme", {"ports": ["Te0/1"], "labels": {"customer": "acme"}})
        wait_equal("the first bill", lambda: billed(server, 300), [1], 30)
    spare = list(reversed(rates))
    with recording(2100, spare) as server, agents(PORT, device(spare)):
        wait_equal("the bill since the reboot", lambda: billed(server, 2400), [1], 40)
        equal("the earlier one", billed(server, 300), [1])


def test_credentials_by_label(directory):
    (file := directory / "credentials.yaml").write_text(
        "- {filter: {label.site: ams}, community: dutch}\n- {filter: {label.site: fra}, user: a, authpasswd: authpass1}"
    )
    with (
        snmpd(directory, "rocommunity dutch", "createUser a SHA authpass1", "rouser a auth"),
        serving("--sflow-port", "0", *SNMP, *v3("a", "authpasswd=otherpass"), "--snmp-credentials", file) as server,
    ):
        send_udp(server.sflow, [counters(agent, 1, 1) for agent in (LEAF, SPINE)])
        for agent, site in [(LEAF, "ams"), (SPINE, "fra")]:
            wait_equal("the default credentials", lambda: status(server, agent)["state"], "failed", 30)
            put(server, f"/label/{site}", {"switches": [agent], "labels": {"site": site}})
            wait_equal(f"those of {site}", lambda: status(server, agent)["state"], "ok", 30)
