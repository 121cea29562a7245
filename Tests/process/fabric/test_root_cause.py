"""Planted causes, which the timeline, the comparison, the path verdict and the link details must name."""

import json
import random
import re
import socket
import struct
import threading

import pytest
from weirtest import CAPTURE_START, check, equal, wait_equal, wait_until
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.dns import serve_names
from weirtest.faults import simulate_faults
from weirtest.inputs import input_file
from weirtest.switches import Network, frame, mac, replayed

FAULTS = "saturation:start=30:duration=30,switch-silent:start=80:duration=30,dark-lane:start=160,discards:start=160"


def during(fault):
    return f"from={fault['begin']}&to={fault['end']}"


def pairs(fault):
    return sorted(flow.split(",")[:2] for flow in fault["flows"].split(";"))


def values(rows):
    return sorted(row["values"] for row in rows)


def check_spike(server, fault):
    path = f"/history/compare/ALL/json?{during(fault)}&n=3"
    found = server.json(path)["dimensions"]
    equal("the conversations", values(found["conversations"]["grew"]), pairs(fault))
    equal(
        "their destination and service",
        [found[name]["grew"][0]["values"] for name in ("destinations", "services")],
        [[fault["peerAgent"]], ["6", "5201"]],
    )
    check("the port", [fault["agent"], fault["ifindex"]] in values(found["outputPorts"]["grew"]), found["outputPorts"])
    after = server.json(
        f"/history/compare/ALL/json?from={fault['end']}&to={int(fault['end']) + 15_000}&n=3&aggMode=max"
    )
    equal("afterwards they shrink", values(after["dimensions"]["conversations"]["shrank"]), pairs(fault))
    others = server.json(f"{path}&filter=ipdestination!={fault['peerAgent']}")["dimensions"]["destinations"]
    check("the filter applies", [fault["peerAgent"]] not in values(others["grew"]), others)
    return path


def check_verdict(server, fault):
    source = pairs(fault)[0][0]
    path = f"/fabric/verdict/json?source={source}&destination={fault['peer']}"
    verdict = server.json(f"{path}&{during(fault)}")
    equal(
        "the verdict",
        [verdict["status"], verdict["summary"]],
        ["problem", f"Drops at {fault['node']} {fault['port']}: queue full"],
    )
    equal(
        "what fills the queue",
        sorted([flow["source"], flow["destination"]] for flow in verdict["forward"]["findings"][0]["flows"][:3]),
        pairs(fault),
    )
    back = server.json(
        f"/fabric/verdict/json?destination={source}&source={fault['peer']}&filter=tcpsourceport=5201&{during(fault)}"
    )
    cause = rf"{fault['node']} {fault['port']} had up to \d+ output discards per second, .*: queue full"
    is_named = re.fullmatch(rf"{cause} \(return path\)", back["summary"])
    check("from the other side", is_named and back["reverse"]["hops"], back)
    unsampled = server.json(f"{path}&filter=tcpdestinationport=1&{during(fault)}")
    check(
        "a flow without samples passes the host's port too",
        re.fullmatch(cause, unsampled["summary"]) and not unsampled["forward"]["hops"],
        unsampled,
    )
    healthy = server.json(
        f"/fabric/verdict/json?source=10.1.1.0/24&destination=10.1.0.0/16&to={int(fault['begin']) - 5000}"
    )
    check(
        "before the fault",
        healthy["status"] == "ok" and healthy["summary"].startswith("No loss or congestion found on"),
        healthy["summary"],
    )
    equal("without samples nothing is known", server.json("/fabric/verdict/json?source=192.0.2.1")["status"], "unknown")


def check_silence(server, fault):
    [incident] = [
        one
        for one in server.json(f"/incidents/json?agent={fault['node']}&ifindex=1")["incidents"]
        if one["kind"] == "switch_silent"
    ]
    equal("a resolved incident by its ID", server.json(f"/incidents/{incident['id']}/json")["state"], "resolved")
    chart = server.json(
        f"/history/flows/{fault['agent']}/json?from={int(fault['begin']) - 10_000}&to={int(fault['end']) + 10_000}&step=10s"
    )
    equal(
        "the silence is a gap",
        [point is None for point in chart["flows"][0]["points"]],
        [False, True, True, True, False],
    )
    warnings = server.json(f"/history/compare/{fault['agent']}/json?{during(fault)}")["warnings"]
    check("which a comparison mentions", any(fault["node"] in text for text in warnings), warnings)


def check_link(server, fault):
    link = server.json(f"/fabric/link/json?agent={fault['agent']}&ifindex={fault['ifindex']}")
    near = link["ends"][0]
    equal(
        "both ends",
        [(end["node"], end["lag"], len(end["ports"])) for end in link["ends"]],
        [(fault["node"], True, 2), (fault["peer"], True, 2)],
    )
    equal("the LAG is named by its members", near["label"], "LAG " + "+".join(port["port"] for port in near["ports"]))
    dimmest = min(
        (lane["rx"].get("dBm", -99), port["port"], str(lane["lane"]))
        for port in near["ports"]
        for lane in port["lanes"]
    )
    equal("the dark lane", (dimmest[0] < -10, *dimmest[1:]), (True, fault["port"], fault["lane"]))
    check("and its problem", "optical_power" in [one["kind"] for one in link["problems"]], link["problems"])
    equal("the same by name", server.json(f"/fabric/link/json?name={link['name']}")["problems"], link["problems"])
    timeline = server.json(f"/incidents/json?agent={fault['agent']}&ifindex={fault['ifindex']}&brief=true")["incidents"]
    equal("the port's timeline", [(one["kind"], "symptoms" in one) for one in timeline], [("optical_power", False)])


def test_simulated_faults(directory):
    path = directory / "faults.pcap"
    faults = {
        one["kind"]: one
        for one in simulate_faults(path, "--duration", 185, "--polling", 5, "--lag", 2, "--fault", FAULTS)
    }
    with replayed(path) as server:
        spike = check_spike(server, faults["saturation"])
        expected = server.json(spike)["dimensions"]
        check_verdict(server, faults["saturation"])
        check_silence(server, faults["switch-silent"])
        check_link(server, faults["dark-lane"])
        [(source, destination)] = pairs(faults["discards"])
        findings = server.json(f"/fabric/verdict/json?source={source}&destination={destination}&from=-20s")["forward"][
            "findings"
        ]
        equal(
            "a black hole",
            (findings[0]["location"]["node"], findings[0]["reason"]),
            (faults["discards"]["node"], "blackhole_route"),
        )
        equal(
            "every dropping port has a rate",
            {port["packetsPerSecond"] > 0 for port in server.json("/fabric/drops/json")["ports"]},
            {True},
        )
        limited = server.json("/incidents/json?maxIncidents=1")
        equal(
            "a limit retains the most severe",
            ([one["severity"] for one in limited["incidents"]], limited["count"] > 3),
            (["critical"], True),
        )
        for status, queries in {
            400: [
                "history/compare/ALL/json?value=avg:bytes",
                "history/compare/ALL/json?baselineFrom=now",
                "history/compare/ALL/json?n=-1",
                "fabric/verdict/json",
                "fabric/verdict/json?filter=ipsorce=1",
                "fabric/link/json",
                "fabric/names/json?address=x",
                "incidents/json?ifindex=1",
                "incidents/json?severity=x",
            ],
            404: [
                "fabric/verdict/json?source=nobody",
                "fabric/link/json?agent=10.0.1.1&ifindex=999",
                "incidents/x/json",
            ],
        }.items():
            equal(f"status {status}", [server.ask(f"/{query}").status for query in queries], [status] * len(queries))
    with clustered(workers=2) as cluster:
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        wait_equal("a cluster explains the same", lambda: cluster.front.json(spike)["dimensions"], expected, 30)


def test_sampling_noise_is_not_a_change(directory):
    """200 steady sources, more single packets than are compared, and one source that begins."""
    net, chance = Network(), random.Random(1)
    for source, count, start in [
        *((f"10.1.0.{n}", 30, 0) for n in range(200)),
        *((f"10.3.{n // 250}.{n % 250}", 1, 0) for n in range(4400)),
        ("10.4.0.1", 60, 30),
    ]:
        net.receive(
            "a", 1, frame(1, 2, addresses=(source, "10.2.0.1")), times=[chance.uniform(start, 60) for _ in range(count)]
        )
    with replayed(net.write(directory / "noise.pcap")) as server:
        result = server.json("/history/compare/ALL/json?aggMode=max&from=-30s")
        sources = result["dimensions"]["sources"]
        equal("only the new source has changed", (values(sources["grew"]), sources["shrank"]), ([["10.4.0.1"]], []))
        equal(
            "the truncation is reported",
            (sources["truncated"], sources["grew"][0]["atLeast"], result["complete"]),
            (True, True, False),
        )
        early = server.json(f"/history/compare/ALL/json?from={1000 * CAPTURE_START - 1000}")
        equal("an unrecorded baseline is not zero", (early["comparable"], early["dimensions"]), (False, {}))


def test_traffic_that_vanishes_is_not_healthy(directory):
    net = Network()
    for seconds in (0, 10, 20):
        net.switches("a", "b", seconds=seconds)
    net.cable(("a", 2), ("b", 1), (11, 12))
    net.receive("a", 1, frame(1, 2, 64, ("10.5.0.1", "10.6.0.1")), output=2, times=[n / 2 for n in range(1, 40)])
    with replayed(net.write(directory / "hole.pcap")) as server:
        verdict = server.json("/fabric/verdict/json?source=10.5.0.1&destination=10.6.0.1")
        equal(
            "the verdict",
            (verdict["status"], verdict["summary"].split(":")[0]),
            ("unknown", "The traffic is not seen at b"),
        )


def test_a_filter_is_dated_and_explained():
    with replayed(input_file("verdicts/filter.pcap")) as server:
        verdict = server.json("/fabric/verdict/json?source=10.1.0.11&destination=10.1.0.22&from=-90s")
    [finding] = verdict["forward"]["findings"]
    equal("its duration", (finding["to"] - finding["from"]) / 1000, pytest.approx(70, abs=4))
    equal("its harm", finding["harm"]["lostPackets"], pytest.approx(7_400, rel=0.05))
    check("its cause", finding["summary"].endswith("check its filters and VLANs"), finding)


def test_threshold_on_one_port(directory):
    net = Network()
    net.switches("a", "b")
    threshold = {"metric": "ifspeed", "value": 1, "filter": {"agent": [net.agent("b")], "ifindex": ["4"]}}
    (directory / "define.json").write_text(json.dumps({"thresholds": {"one": threshold}}))
    with replayed(net.write(directory / "ports.pcap"), "--define", directory / "define.json") as server:
        equal(
            "only that port",
            [(event["agent"], event["dataSource"]) for event in server.json("/events/json")],
            [(net.agent("b"), "4")],
        )
        equal(
            "without a warning",
            server.ask("/threshold/two/json", "PUT", body=json.dumps(threshold)).headers.get("warning"),
            None,
        )


def test_names(directory):
    net = Network()
    net.switches("a")
    ipv6 = struct.pack(">IHBB", 6 << 28, 960, 59, 64) + b"".join(
        socket.inet_pton(socket.AF_INET6, text) for text in ("fd00::1", "fd00::2")
    )
    net.receive("a", 1, mac(9) + mac(1) + b"\x86\xdd" + ipv6)
    for sender, ttl, source in [(1, 64, "10.0.0.1"), (1, 63, "10.0.0.2"), (2, 64, "10.0.0.5"), (2, 64, "10.0.0.6")]:
        net.receive("a", sender, frame(sender, 9, ttl, (source, "10.2.0.1")))
    path, query = (
        net.write(directory / "hosts.pcap"),
        "/fabric/names/json?address=10.0.0.1,fd00::1,10.0.0.2,10.0.0.5&address=10.9.0.1",
    )

    def hosts(server):
        return {address: (host["id"], host.get("name")) for address, host in server.json(query)["hosts"].items()}

    with replayed(path) as server:
        equal(
            "routed addresses and those behind a gateway are not merged",
            hosts(server),
            {"10.0.0.1": ("10.0.0.1", None), "fd00::1": ("10.0.0.1", None), "10.9.0.1": ("10.9.0.1", "a")},
        )
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as dns:
        dns.bind(("127.0.0.1", 0))
        thread = threading.Thread(target=serve_names, args=(dns, []), daemon=True)
        thread.start()
        with replayed(path, "--dns-servers", f"127.0.0.1:{dns.getsockname()[1]}") as server:
            wait_until(
                "the IPv6 address has the DNS name of the IPv4 address",
                lambda: hosts(server)["fd00::1"][1] == "web-1.example",
            )
            equal("it can be searched", list(server.json("/fabric/names/json?search=WEB")["hosts"]), ["10.0.0.1"])
            verdict = server.json("/fabric/verdict/json?source=web-1")
            equal(
                "a path without counters is not healthy",
                (len(verdict["source"]["addresses"]), verdict["status"]),
                (2, "unknown"),
            )
            check("and says why", any("a swp1" in text for text in verdict["forward"]["unchecked"]), verdict)
        dns.sendto(b"", dns.getsockname())
        thread.join()
