"""What a query selects must not change how its packets count, and every route states what its result lacks."""

import json

import pytest
from weirtest import check, equal, wait_equal
from weirtest.inputs import input_file
from weirtest.switches import Network, frame, replayed

from history.support import near

TOTAL = "/history/flows/ALL/json?value=frames&aggMode=dedup"


def rate(server, query):
    result = server.json(f"{TOTAL}&{query}")
    return sum(flow["rate"] for flow in [*result["flows"], result["other"]])


def test_addresses_behind_a_nat():
    with replayed(input_file("sites/nat.pcap")) as server:
        near("downloads", rate(server, "keys=ipdestination&filter=ipdestination=10.1.0.0/16"), 24_000, 0.1)
        near("uploads", rate(server, "filter=ipsource=10.1.0.0/16"), 8_000, 0.1)
        near("both", rate(server, "filter=ipsource=10.1.0.0/16|ipdestination=10.1.0.0/16"), 32_000, 0.1)


def test_names_that_resemble_keys():
    with replayed(input_file("sites/border.pcap")) as server:
        rates = []
        for name in "peers", "bgp_peers":
            server.ask(f"/group/{name}/json", "PUT", body=json.dumps({"all": ["0.0.0.0/0"]}))
            rates.append(rate(server, f"keys=group:ipsource:{name}"))
        equal("the same total", rates, [rate(server, "")] * 2)


def test_samples_without_an_output_port():
    with replayed(input_file("operations/outputless.pcap")) as server:
        for route in "flows", "compare":
            response = server.get(f"/history/{route}/ALL/json?aggMode=sum&from=-1m&filter=outputifindex=1")
            check(f"{route} warns", "have no output port" in f"{response.headers}{response.text}", response.text)


def test_firewall_that_preserves_the_ttl():
    with replayed(input_file("operations/stealth.pcap")) as server:
        for interval in "", "&to=-30s":
            locations = server.json(f"/fabric/host/json?address=10.1.1.3{interval}")["locations"]
            equal("the host's own port", [one["location"]["port"] for one in locations], ["swp3"])


def test_only_edge_ports_sample(directory):
    net = Network()
    for near_end, far_end in (1, 2), (2, 1):
        leaf = f"leaf{near_end}"
        net.describe(0, leaf)
        net.receive(
            leaf,
            1,
            frame(near_end, 10 + near_end, 64, (f"10.{near_end}.0.1", f"10.{far_end}.0.1")),
            6,
            times=range(200),
        )
        for second in range(0, 201, 20):
            for port in 1, 6:
                net.poll(second, leaf, port, received=1000 * second, sent=1000 * second)
    with replayed(net.write(directory / "a.pcap")) as server:
        verdict = server.json("/fabric/verdict/json?source=10.1.0.1&destination=10.2.0.1")
        equal("the way between the leaves was not checked", verdict["status"], "unknown")
        equal(
            "no loss is suggested",
            verdict["summary"],
            "The links between leaf1 and leaf2 are unknown, so they cannot be checked for loss: "
            "enable LLDP and SNMP, or define the links with PUT /topology/json",
        )


@pytest.mark.parametrize("is_sampled_in_transit", [False, True])
def test_host_that_only_receives(directory, is_sampled_in_transit):
    net = Network()
    net.switches("leaf", "spine")
    net.cable(("leaf", 6), ("spine", 1), (11, 12))
    net.receive("leaf", 1, frame(1, 11, 64, ("10.1.0.1", "10.1.0.2")), 2)
    net.receive("leaf", 1, frame(1, 11, 64, ("10.1.0.1", "192.0.2.1")), 6)
    if is_sampled_in_transit:
        net.receive("spine", 1, frame(11, 12, 63, ("10.1.0.2", "192.0.2.1")), times=[8])
    for remote in range(20):
        net.receive("leaf", 1, frame(1, 11, 64, ("10.1.0.1", f"198.51.100.{remote}")), 3)
    net.switches("leaf", "spine", seconds=20)
    with replayed(net.write(directory / "a.pcap")) as server:

        def ports(address):
            return [one["location"]["port"] for one in server.json(f"/fabric/host/json?address={address}")["locations"]]

        def labelled():
            flows = server.json("/history/flows/ALL/json?keys=ipdestination&filter=label:ipdestination:kind!=null")[
                "flows"
            ]
            return [flow["key"] for flow in flows]

        equal("its port, but none beyond a link", (ports("10.1.0.2"), ports("192.0.2.1")), (["swp2"], []))
        equal("a gateway is not the host", ports("198.51.100.1"), [])
        wait_equal("it has the labels of its port", labelled, ["10.1.0.2"])


def test_address_that_moves_to_a_server_with_others(directory):
    net = Network()
    net.switches("leaf")
    net.receive("leaf", 1, frame(1, 11, 64, ("10.1.0.99", "10.2.0.1")), times=range(100))
    net.receive("leaf", 2, frame(2, 11, 64, ("10.1.0.99", "10.2.0.1")), times=range(101, 150))
    for other in range(2, 6):
        net.receive("leaf", 2, frame(2, 11, 64, (f"10.1.0.{other}", "10.2.0.1")), times=range(150))
    with replayed(net.write(directory / "a.pcap")) as server:
        for interval in "", "&to=-5s":
            locations = server.json(f"/fabric/host/json?address=10.1.0.99{interval}")["locations"]
            equal("the new port is first", locations[0]["location"]["port"], "swp2")


@pytest.mark.parametrize("case", ["port without sFlow", "late start"])
def test_link_from_a_switch_that_has_not_counted(directory, case):
    """Two leaves with three hosts each, which send 2,000 packets/s. The first leaf does not sample all of them."""
    net = Network()

    def is_monitored(switch, port, second):
        return switch != "leaf1" or (second >= 200 if case == "late start" else port != 3)

    for second in range(100, 380):
        for own, other in (1, 2), (2, 1):
            for host in 1, 2, 3:
                addresses = f"10.{own}.0.{host}", f"10.{other}.0.{host}"
                for switch, port, header, output in [
                    (f"leaf{own}", host, frame(10 * own + host, own, 64, addresses), 6),
                    ("spine", own, frame(own, 9, 63, addresses), other),
                    (f"leaf{other}", 6, frame(9, other, 62, addresses), host),
                ]:
                    if is_monitored(switch, port, second):
                        net.receive(switch, port, header, output, times=[second, second + 0.5])
        for switch in ["leaf1", "leaf2", "spine"] if second % 20 == 0 else []:
            for port in 1, 2, 3, 6:
                if is_monitored(switch, port, second):
                    net.poll(second, switch, port)
    with replayed(net.write(directory / "a.pcap")) as server:
        near("all hosts count", rate(server, "from=1700000110000&to=1700000150000"), 12_000)
