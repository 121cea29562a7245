"""Names by SNMP, from Net-SNMP's snmpd, from snmpsim and from simulated devices.

Each test runs in its own network namespace, which has only loopback addresses: whatever Weir polls, nothing leaves the
machine.
"""

import contextlib
import os
import shutil
import subprocess
import time

from security.accounts import command
from weirtest import (
    CACHE,
    capture,
    check,
    counters_sample,
    datagram,
    equal,
    figure,
    generic_interface,
    host_description,
    port_name,
    send_udp,
    serving,
    wait_equal,
    wait_until,
)
from weirtest.clusters import clustered

from migration import snmp_agents
from migration.snmp_polling import (
    IF_ALIAS,
    IF_DESCR,
    IF_NAME,
    LLDP,
    POLLING,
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


def add_address(address):
    subprocess.run(["ip", "address", "add", address, "dev", "lo"], check=True)


def snmpsim(directory, objects):
    """Serves these objects to the community `secret` at all IPv4 addresses."""
    directory.chmod(0o755)
    for name in "data", "cache":
        (directory / name).mkdir(exist_ok=True)
        (directory / name).chmod(0o777)
    ordered = sorted(objects.items(), key=lambda item: list(map(int, item[0].split("."))))
    (directory / "data/secret.snmprec").write_text(
        "".join(
            f"{name}|2|{value}\n" if isinstance(value, int) else f"{name}|4x|{value.encode().hex()}\n"
            for name, value in ordered
        )
    )
    arguments = [
        f"--data-dir={directory}/data",
        f"--cache-dir={directory}/cache",
        "--force-index-rebuild",
        "--v2c-arch",
        "--logging-method=stderr",
        f"--agent-udpv4-endpoint=0.0.0.0:{PORT}",
        "--process-user=nobody",
        "--process-group=nogroup",
    ]
    # It refuses to run as root, and another user may not be able to read the cache.
    for unpacked in CACHE.glob("snmpsimd/usr/lib/python3/dist-packages"):
        shutil.copytree(unpacked, directory / "python", dirs_exist_ok=True)
    return agent_program(
        "snmpsimd",
        arguments,
        directory / "snmpsim.log",
        "Listening at",
        PYTHONPATH=f"{directory}/python",
        PYTHONUNBUFFERED="1",
    )


def test_versions_and_credentials(directory):
    cases = [
        ([], "ok", ""),
        (["-Dsnmp.version=1"], "ok", ""),
        (["-Dsnmp.community=wrong"], "failed", "no response"),
        (v3("a", "authpasswd=authpass1", "privpasswd=privpass1"), "ok", ""),
        (v3("b", "authprotocol=md5", "authpasswd=authpass1", "privprotocol=des", "privpasswd=privpass1"), "ok", ""),
        (
            v3("c", "authprotocol=sha256", "authpasswd=authpass1", "privprotocol=aes256", "privpasswd=privpass1"),
            "ok",
            "",
        ),
        (v3("a", "authpasswd=wrongpass", "privpasswd=privpass1"), "failed", "Authentication failure"),
        (v3("nobody"), "failed", "Unknown user name"),
        (v3("a", "authpasswd=short"), "unavailable", "at least 8 characters"),
        (
            v3("a", "authpasswd=authpass1", "privprotocol=3des", "privpasswd=privpass1"),
            "unavailable",
            "snmp.privprotocol",
        ),
    ]
    users = ["a SHA authpass1 AES privpass1", "b MD5 authpass1 DES privpass1", "c SHA-256 authpass1 AES-256 privpass1"]
    configuration = [
        "rocommunity secret",
        "rocommunity6 secret",
        *(f"createUser {user}\nrouser {user[0]} priv" for user in users),
    ]
    agents = ["127.0.0.2", "::1"]
    with snmpd(directory, *configuration), contextlib.ExitStack() as stack:
        servers = [stack.enter_context(serving("--sflow-port", "0", *SNMP, *options)) for options, _, _ in cases]
        for server in servers:
            send_udp(server.sflow, [counters(agent, 1, 1) for agent in agents])
        for server, (options, state, error) in zip(servers, cases):
            wait_equal(
                f"{options}: state", lambda: [status(server, agent).get("state") for agent in agents], [state] * 2
            )
            check(f"{options}: {error}", error in status(server, "::1").get("error", ""), status(server, "::1"))
            wait_equal(
                f"{options}: names", lambda: names(server), {(agent, "1"): "lo" for agent in agents if state == "ok"}
            )
        equal("sysName", servers[3].json("/agents/json")["::1"]["hostName"], "leaf1.example")
        check("weir doctor has the cause", "Authentication failure" in doctor(servers[6], "127.0.0.2"))
    dump = command("serve", "--dump", "-Dsnmp.community=hush1", "-Dsnmp.authpasswd=hush2", "-Dsnmp.privpasswd=hush3")
    check("a dump hides the secrets", dump.returncode == 0 and "hush" not in dump.stdout, dump.stdout)


def switch(name="leaf1", **changes):
    return {
        "1.3.6.1.2.1.1.5.0": name,
        f"{IF_NAME}.1": "swp1",
        f"{IF_NAME}.2": "swp2\0junk",
        f"{IF_NAME}.7": "swp7",
        f"{IF_NAME}.49": "swp49",
        f"{IF_ALIAS}.1": 'ACME "gold"\n',
        f"{IF_ALIAS}.2": "",
        f"{IF_DESCR}.2": "Ethernet 2",
        # LLDP numbers the ports differently; the second is only found by its description, and its neighbor's port ID is
        # a MAC address.
        f"{LLDP}.3.7.1.3.501": "swp49",
        f"{LLDP}.3.7.1.3.502": "502",
        f"{LLDP}.3.7.1.4.502": "Ethernet 2",
        f"{LLDP}.4.1.1.6.0.501.1": 5,
        f"{LLDP}.4.1.1.7.0.501.1": "swp1",
        f"{LLDP}.4.1.1.9.0.501.1": "spine1",
        f"{LLDP}.4.1.1.6.9.502.3": 3,
        f"{LLDP}.4.1.1.7.9.502.3": "\2\0\0\0\0\1",
        f"{LLDP}.4.1.1.8.9.502.3": "eth0",
        f"{LLDP}.4.1.1.9.9.502.3": "server1",
        f"{LLDP}.4.1.1.4.9.502.3": 4,
        f"{LLDP}.4.1.1.5.9.502.3": "\2\0\0\0\0\11",
    } | changes


def test_names_are_used_everywhere(directory):
    agent, named = "127.0.0.2", "127.0.0.3"
    with snmpsim(directory, switch()), serving("--sflow-port", "0", *SNMP) as server:
        put(server, "/flow/ports", {"keys": "ifname:inputifindex,ifname:outputifindex", "value": "frames", "t": 60})
        put(
            server,
            "/topology",
            {"links": {"up": {"node1": "leaf1", "port1": "swp49", "node2": "spine1", "port2": "swp1"}}},
        )
        own = [
            counters_sample(1, 0, 1, generic_interface(1), port_name("own1")),
            counters_sample(1, 2, 1, host_description("own")),
        ]
        send_udp(server.sflow, [counters(agent, 1, 1, 2, 49, 60), datagram(named, 1, *own)])
        expected = {(agent, "1"): "swp1", (agent, "2"): "swp2", (agent, "49"): "swp49", (named, "1"): "own1"}
        wait_equal("port names; those in sFlow take precedence", lambda: names(server), expected)
        wait_equal(
            "aliases",
            lambda: names(server, metric="ifalias"),
            {(agent, "1"): 'ACME "gold"', (named, "1"): 'ACME "gold"'},
        )
        equal("host names", [one["hostName"] for one in server.json("/agents/json").values()], ["leaf1", "own"])
        equal(
            "an agent by its sysName, a port by its alias",
            list(names(server, "leaf1", "ifspeed", "?ifalias=ACME*")),
            [(agent, "1")],
        )
        equal("each name once", server.json("/metric/ALL/ifname/json")[0]["metricN"], 4)
        equal(
            "in dumps of everything", sum(one["metricName"] == "ifname" for one in server.json("/dump/ALL/ALL/json")), 4
        )
        check("in the list of metrics", "ifalias" in server.json("/metrics/json"))
        labels = f'agent="{agent}",datasource="1",host="leaf1",ifname="swp1",ifalias="ACME \\"gold\\""'
        check("as labels", f"sflow_ifspeed{{{labels}}} " in server.get("/prometheus/metrics/ALL/ifspeed/txt").text)
        equal("the topology resolves by name", list(names(server, "CORE", "ifspeed")), [(agent, "49")])
        send_udp(server.sflow, [datagram(agent, 2, packet(1, ports=(1, 7)))])
        wait_equal(
            "flow keys, also of a port without counters",
            lambda: [one["key"] for one in server.json("/activeflows/ALL/ports/json")],
            ["swp1,swp7"],
        )
        equal(
            "neighbors",
            status(server, agent)["neighbors"],
            [
                {"ifindex": "49", "ifname": "swp49", "sysName": "spine1", "portId": "swp1"},
                {
                    "ifindex": "2",
                    "ifname": "swp2",
                    "sysName": "server1",
                    "chassisId": "020000000009",
                    "portId": "020000000001",
                    "portDesc": "eth0",
                },
            ],
        )
        report = doctor(server)
        check(
            "weir doctor explains the missing name",
            f"{agent} (ifIndex 60): SNMP responds, but lists no such interface" in report,
            report,
        )


def test_lldp_is_evidence_for_discovery(directory):
    with snmpsim(directory, switch()), serving("--sflow-port", "0", *POLLING, "--snmp-allow", "127.0.0.2") as server:
        # With a host agent and fewer ports it would be taken for a server.
        spine = [
            counters_sample(1, 0, index, generic_interface(index), port_name(f"swp{index}")) for index in range(1, 7)
        ]
        spine.append(counters_sample(1, 2, 1, host_description("spine1")))
        send_udp(server.sflow, [counters("127.0.0.2", 1, 49), datagram("127.0.0.3", 1, *spine)])
        wait_equal(
            "the link",
            lambda: [
                [link[end] for end in ("node1", "port1", "node2", "port2")] + [link["evidence"][0]["type"]]
                for link in server.json("/topology/discovered/json")["links"].values()
            ],
            [["leaf1", "swp49", "spine1", "swp1", "lldp-mib"]],
        )
        equal("no port is without a name", [one["unnamed"] for one in server.json("/snmp/ALL/json").values()], [0, 0])


def test_polls_again_after_changes(directory):
    agent = "127.0.0.2"
    with serving("--sflow-port", "0", *SNMP) as server:
        with snmpsim(directory, {f"{IF_DESCR}.1": "FastEthernet0/1"}):
            send_udp(server.sflow, [counters(agent, 5000, 1)])
            wait_equal("ifDescr where there is no ifName", lambda: names(server), {(agent, "1"): "FastEthernet0/1"})
        with snmpsim(directory, switch()):
            send_udp(server.sflow, [counters(agent, 5001, 1, 7)])
            wait_equal("after an unknown ifIndex", lambda: names(server), {(agent, "1"): "swp1", (agent, "7"): "swp7"})
        with snmpsim(directory, switch(**{f"{IF_NAME}.1": "renamed"})):
            send_udp(server.sflow, [counters(agent, sequence, 1) for sequence in (1, 2, 3)])
            wait_equal("after a restart", lambda: names(server)[agent, "1"], "renamed", 20)


def test_only_allowed_agents_are_polled(directory):
    private, public, local = agents = ["10.0.0.1", "198.51.100.1", "127.0.0.2"]
    for address in private, public:
        add_address(address)
    silent, sent = Silent(agents), [counters(agent, 1, 1) for agent in agents]
    replay = [
        "--replay",
        capture(directory / "in.pcap", [(0, private, data) for data in sent]),
        "--replay-pace",
        "fast",
        "--replay-end",
        "hold",
    ]

    def polled(server, expected):
        wait_equal(
            "states",
            lambda: [status(server, agent).get("state") for agent in agents],
            ["failed" if agent in expected else "not_allowed" for agent in agents],
        )
        equal("requests, each sent twice", silent.requests, {agent: 2 * (agent in expected) for agent in agents})
        silent.requests = dict.fromkeys(agents, 0)

    with serving("--sflow-port", "0") as server:
        send_udp(server.sflow, sent)
        wait_equal("disabled by default", lambda: status(server, local).get("state"), "disabled")
        check("weir doctor suggests it", "snmp.ifname=yes" in doctor(server))
    for options, expected in [(v3("a"), [private, local]), (["--snmp-allow", "198.51.100.0/24"], [public])]:
        with serving("--sflow-port", "0", *POLLING, *options) as server:
            send_udp(server.sflow, sent)
            polled(server, expected)
    with serving(*replay, *POLLING) as server:
        polled(server, [local])
        check("weir doctor names the setting", "snmp.allow" in doctor(server, private))
    with clustered(workers=1, options=[*POLLING, *v3("a")]) as cluster:
        cluster.add_ingest("replay", *replay)
        polled(cluster.front, [local])


def test_cluster():
    agents = [f"127.0.0.{number}" for number in range(2, 12)]
    expected = {(agent, "1"): "swp1" for agent in agents}
    with clustered(workers=1, coordinators=2, options=[*SNMP, "--shards", 16]) as cluster:
        leader = wait_until("a leader", lambda: next((node for node in cluster.coordinators if node.leads), None))
        follower = next(node for node in cluster.coordinators if node is not leader)
        with snmp_agents.agents(PORT, dict.fromkeys(agents, snmp_agents.Device(switch()))):
            send_udp(
                int(cluster.add_ingest("ingest-1", "--sflow-port", "0").ready["sflow"]),
                [counters(agent, 1, 1) for agent in agents],
            )
            wait_equal("names", lambda: names(follower), expected)
            equal("the state, through a follower", status(follower, agents[0])["state"], "ok")
        leader.kill()
        wait_equal("the next leader polls in vain", lambda: status(follower, agents[0]).get("state"), "failed", 30)
        cluster.add_worker("worker-2")
        cluster.wait_map(2)
        equal("the first worker hands over its shards", cluster.workers[0].terminate(30), 0)
        wait_equal("names survive the failover and the move", lambda: names(follower), expected)


def test_many_agents():
    """More silent agents than polls begin at once."""
    count = int(os.environ.get("SNMP_AGENTS", "350"))
    agents = [f"127.1.{number // 250}.{number % 250 + 1}" for number in range(count)]
    dead = agents[::5]
    objects = {"1.3.6.1.2.1.1.5.0": "leaf", f"{IF_NAME}.1": "swp1"}
    devices = {agent: snmp_agents.Device(objects) for agent in agents if agent not in dead}
    with snmp_agents.agents(PORT, devices), serving("--sflow-port", "0", *SNMP, "--snmp-timeout", "1") as server:
        silent, began = Silent(dead), time.monotonic()
        send_udp(server.sflow, [counters(agent, 1, 1) for agent in agents])
        equal("ingest does not wait", wait_until("all agents", lambda: len(server.json("/agents/json")) == count), True)
        wait_equal("all that respond are named", lambda: len(names(server)), count - len(dead), 90)
        figure(f"seconds_for_{count}_agents", round(time.monotonic() - began, 1))
        wait_equal(
            "the others fail",
            lambda: [a for a, one in server.json("/snmp/ALL/json").items() if one["state"] == "failed"],
            dead,
            30,
        )
        wait_until("their requests are counted", lambda: min(silent.requests.values()) >= 2)
        # The first retry follows after 10 seconds, the second after 20 more.
        polls = 1 + sum(time.monotonic() - began > seconds for seconds in (9, 27, 63))
        check("and are polled with backoff", max(silent.requests.values()) <= 2 * polls, silent.requests)
        server.check_books("while polling")
