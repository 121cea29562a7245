"""What hsflowd reports on servers and Linux switches: a host's own drops, and bonds."""

import struct

from weirtest import CAPTURE_START, check, counters_sample, equal, framed, port_name, wait_until
from weirtest.switches import Network, frame, interface, replayed

ACL, NO_BUFFER_SPACE, UNKNOWN_L4, TCP_OLD_DATA = 258, 259, 289, 342
INTERNAL = 0x3FFF_FFFF
CLIENT, SERVER = "10.1.0.1", "10.2.0.1"
SINCE_START = f"from={1000 * CAPTURE_START}"


def test_own_drops(directory):
    network = Network()
    for second in range(0, 61, 10):
        network.describe(second, "leaf")
        network.describe(second, "server", {2: 2})
        network.poll(second, "leaf", 1, received=1000 * second)
        network.poll(second, "leaf", 2, sent=1000 * second)
        network.poll(second, "server", 2, received=1000 * second)
    network.receive("leaf", 1, frame(1, 2, ttl=64), output=2, times=range(1, 60))
    network.receive("server", 2, frame(1, 2, ttl=64), output=INTERNAL, times=range(1, 60))
    for second in range(5, 55):
        for reason in TCP_OLD_DATA, NO_BUFFER_SPACE, ACL:
            network.notify(second, "server", 2, reason)
        # The switch's own sessions, and its full queue for the traffic of another source.
        network.notify(second, "leaf", 1, TCP_OLD_DATA)
        network.notify(second, "leaf", 1, NO_BUFFER_SPACE, linux_reason="SOCKET_RCVBUFF")
        network.notify(second, "leaf", 1, UNKNOWN_L4, function="__udp4_lib_rcv+0x3e/0x90")
        network.notify(
            second, "leaf", 1, NO_BUFFER_SPACE, frame(1, 2, addresses=("10.1.0.9", SERVER)), linux_reason="FULL_RING"
        )

    def reasons(query):
        return {row["reason"]: row["notifications"] for row in server.json(f"/fabric/drops/json?{query}")["reasons"]}

    def verdict(source):
        return server.json(f"/fabric/verdict/json?source={source}&destination={SERVER}&{SINCE_START}")

    with replayed(network.write(directory / "hosts.pcap")) as server:
        equal("the network's drops", reasons(SINCE_START), {"no_buffer_space": 50})
        of_hosts = {"tcp_old_data": 100, "no_buffer_space": 100, "acl": 50, "unknown_l4": 50}
        equal("the hosts' drops", reasons(f"{SINCE_START}&droppedBy=host"), of_hosts)
        of_server = reasons(f"{SINCE_START}&droppedBy=host&agent={network.agent('server')}")
        equal("one host's drops", of_server, {"tcp_old_data": 50, "no_buffer_space": 50, "acl": 50})
        equal("an invalid droppedBy", server.ask("/fabric/drops/json?droppedBy=server").status, 400)
        hops = server.json(f"/fabric/path/json?source={CLIENT}&{SINCE_START}")["hops"]
        equal("no hop has drops", [hop["drops"] for hop in hops], [[], []])
        equal("a host's drops are no findings", verdict(CLIENT)["forward"]["findings"], [])
        equal("those of the switch are", [one["kind"] for one in verdict("10.1.0.9")["forward"]["findings"]], ["drops"])
        path = f"/history/flows/ALL/json?keys=reason&value=frames&dropped=true&aggMode=sum&{SINCE_START}"
        path += "&filter=ishostdrop%3Dfalse%26label:agent:tier!%3Dhost"
        wait_until(
            "the console's filter selects the network's drops",
            lambda: [(row["key"], row["total"]) for row in server.json(path)["flows"]] == [("no_buffer_space", 50)],
        )


def test_bonds(directory):
    """The bond is polled before one member and after the other. A bond without polled members is a port."""
    network = Network()

    def poll(second, agent, port, name, packets, *records):
        body = interface(port, received=packets * second), port_name(name), *records
        network.add(second, agent, lambda: counters_sample(network.number(agent, port), 0, port, *body))

    member = framed(7, bytes(16) + struct.pack(">I4B", 9, *[2] * 4) + bytes(32))
    for second in range(0, 61, 10):
        poll(second, "both", 2, "eth0", 100, member)
        poll(second, "both", 9, "uplink", 300)
        poll(second, "both", 3, "eth1", 200, member)
        poll(second, "only", 9, "bond0", 50)
    with replayed(network.write(directory / "bonds.pcap")) as server:
        rows = server.json("/table/ALL/ifname,iftype/json")
        types = {name["metricValue"]: kind["metricValue"] for name, kind in rows}
        equal("types", types, dict.fromkeys(["eth0", "eth1", "bond0"], "ethernetCsmacd") | {"uplink": "ieee8023adLag"})
        scrape = server.ask("/prometheus/metrics/ALL/ifinoctets/txt?iftype=ethernetCsmacd").text
        values = [float(line.split()[-1]) for line in scrape.splitlines() if line.startswith("sflow_ifinoctets")]
        equal("Grafana's sum", sum(values), 350_000)
        path = f"/history/metric/ALL/sum:ifinoctets/json?{SINCE_START}&to={1000 * CAPTURE_START + 60_000}"
        equal(
            "the history of Ethernet ports", server.json(f"{path}&iftype=ethernetCsmacd")["series"][0]["mean"], 350_000
        )
        wait_until("the history's sum", lambda: server.json(path)["series"][0]["mean"] == 350_000)
        check("has no warning about LAGs", "lag_overlap" not in str(server.ask(path).headers))
