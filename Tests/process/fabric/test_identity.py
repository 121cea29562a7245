"""Switches and ports keep their links, incidents and history when their address or ifIndex changes."""

import pytest
from weirtest import counters_sample, equal, port_name, wait_equal
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.inputs import input_file
from weirtest.switches import Network, interface, replayed

RATE = "/history/flows/{}/json?value=frames&aggMode=sum&from=1700006460000&to=1700006640000"


def incidents(server):
    return sorted((one["kind"], one["state"]) for one in server.json("/incidents/json")["incidents"])


def rates(server, agent):
    return [flow["rate"] for flow in server.json(RATE.format(agent))["flows"]]


def linked_ports(server, agent):
    ports = server.json(f"/fabric/ports/json?agent={agent}&kind=fabric")["ports"]
    return {port["ifindex"]: port["neighbor"] for port in ports}


def test_a_new_address():
    path = input_file("sites/readdressed.pcap")
    with replayed(path) as server:
        equal("no incident", incidents(server), [])
        equal("its links", linked_ports(server, "10.0.9.1"), {"49": "10.0.0.4", "50": "10.0.0.5"})
        links = server.json("/inventory/json")["links"]
        equal("all date from before the change", [link["since"] < 1700006700000 for link in links], [True] * 6)
        (before,) = rates(server, "10.0.0.1")
        equal("its history", rates(server, "10.0.9.1"), [before])


def test_a_namesake_at_another_site():
    with replayed(input_file("outages/namesake.pcap")) as server:
        equal("the switch is still missing", incidents(server), [("switch_silent", "failing")])


def test_all_coordinators_know_former_addresses(directory):
    net = Network()
    for seconds in range(8):
        agent = "old" if seconds < 4 else "new"
        for port in (1, 2):
            net.poll(seconds, agent, port)
            net.poll(seconds, "spine", port)
        net.cable((agent, 1), ("spine", 1), (1, 2), times=[seconds])
    with clustered(coordinators=2, workers=2) as cluster:
        cluster.add_ingest("ingest-1", *replay(net.write(directory / "moved.pcap"))).wait_line("replayed ", 100)
        path = f"/history/flows/{net.agent('new')}/json?keys=agent&value=frames&aggMode=sum"
        wait_equal(
            "the agents in its history",
            lambda: [len(node.json(path)["flows"]) for node in cluster.coordinators],
            [2, 2],
            30,
        )


def test_new_ifindexes():
    with replayed(input_file("sites/renumbered.pcap")) as server:
        equal("only the reboot", incidents(server), [("switch_silent", "resolved")])
        equal("its links", linked_ports(server, "10.0.0.1"), {"51": "10.0.0.4", "52": "10.0.0.5"})
        equal("no link has ended", server.json("/inventory/json").get("formerLinks"), None)


@pytest.mark.parametrize(
    ("agent", "shift", "repair", "state"),
    [("new", 0, 1000, "failing"), ("old", 1, 1000, "failing"), ("new", 1, 400, "resolved")],
)
def test_incidents_follow_their_ports(directory, agent, shift, repair, state):
    """swp2 goes down and swp3 has errors. The switch restarts at 210 s."""
    net = Network()
    net.boots[agent] = [210]

    def poll(seconds, switch, port, index, **counters):
        records = interface(index, **counters), port_name(f"swp{port}")
        net.add(seconds, switch, lambda: counters_sample(net.number(switch, index), 0, index, *records))

    for seconds in range(0, 600, 20):
        switch, offset, boot = ("old", 0, 0) if seconds < 210 else (agent, shift, 210)
        packets = {"received": 1000 * (seconds - boot), "sent": 1000 * (seconds - boot)}
        net.switches("spine", seconds=seconds)
        net.cable((switch, 1 + offset), ("spine", 1), (1, 2), times=[seconds + 1])
        poll(seconds, switch, 1, 1 + offset)
        poll(seconds + 5, switch, 2, 2 + offset, status=1 if 80 < seconds < repair else 3)
        poll(seconds + 10, switch, 3, 3 + offset, errors=20 * (min(seconds, repair) - boot), **packets)
    with replayed(net.write(directory / "moved.pcap")) as server:
        equal("one incident for each fault", incidents(server), [("errors", state), ("link_down", state)])
