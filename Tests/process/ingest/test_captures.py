"""Captures as users have them: recorded while the clock was set, with contradictory lengths, or without sFlow. A single
process and a cluster give the same answers as for a correct capture of the same traffic, and unusable captures are
reported."""

import json
import pathlib
import struct
from collections.abc import Callable, Iterator

import pytest
from weirtest.captures import replay
from weirtest.clusters import *
from weirtest.fabric_responses import events
from weirtest.inputs import input_file
from weirtest.traffic import packet_sample

pytestmark = pytest.mark.timeout(240)

AGENT = "192.0.2.41"
DEFINITIONS = {
    "flows": {"pair": {"keys": "ipsource,ipdestination", "value": "bytes", "log": True, "activeTimeout": 20}},
    "thresholds": {"busy": {"metric": "ifinoctets", "value": 1e7}},
}
QUERIES = [
    "/agents/json",
    "/datasources/ALL/json",
    "/dump/ALL/ALL/json",
    "/metric/ALL/sum:ifinoctets,max:ifinutilization/json",
    "/activeflows/ALL/pair/json",
    "/flowkeys/json",
]
RECORDS = ["/events/json", "/flows/json"]
HOUR = 3600


def traffic(seconds: int) -> Iterator[tuple[int, bytes]]:
    """Yields (second, datagram) of one agent: a packet sample each second, and the counters of a port every ten
    seconds."""
    for second in range(seconds):
        samples = [packet_sample(second + 1, b"\x0a\x00\x00\x01", b"\x0a\x00\x00\x02")]
        if second % 10 == 0:
            samples.append(counters_sample(second // 10 + 1, 0, 1, generic_interface(1, in_octets=10**8 * second)))
        yield second, datagram(AGENT, second + 1, *samples, uptime=1000 * (HOUR + second))


def stamped(path: pathlib.Path, stamp: Callable[[int], int], seconds: int = 120) -> pathlib.Path:
    """Writes a capture of that traffic whose clock shows `stamp(second)`."""
    return pcap(path, [(stamp(second), udp_packet(AGENT, data)) for second, data in traffic(seconds)])


def answers(server: Server | Coordinator) -> dict[str, object]:
    return {path: server.get(path).text for path in QUERIES} | {path: events(server, path) for path in RECORDS}


def same(what: str, seen: dict[str, object], expected: dict[str, object]) -> None:
    differing = [path for path in expected if seen[path] != expected[path]]
    check(
        f"{what}: the answers are the same",
        not differing,
        lambda: "\n".join(f"{path}\n{str(seen[path])[:600]}\n{str(expected[path])[:600]}" for path in differing),
    )


def alone(path: pathlib.Path, define: pathlib.Path) -> tuple[dict[str, object], list[str], dict[str, str]]:
    """Answers, log and last line of a single process that has replayed a capture."""
    with serving(*replay(path, "--define", define)) as server:
        line = server.wait_line("replayed ")
        return answers(server), server.errors, line


def in_cluster(path: pathlib.Path, define: pathlib.Path) -> tuple[dict[str, object], list[str]]:
    with clustered(workers=2, options=["--define", define]) as cluster:
        ingest = cluster.add_ingest("ingest-1", *replay(path))
        ingest.wait_line("replayed ", 20)
        return answers(cluster.front), ingest.errors


def clocks(directory: pathlib.Path, define: pathlib.Path) -> None:
    """Captures whose clock was set, in both directions, and captures with single wrong time stamps, including the last
    one."""
    flawless, log, line = alone(stamped(directory / "flawless.pcap", lambda second: second), define)
    equal(
        "a flawless capture has answers", [path for path, answer in flawless.items() if answer in ([], "[]", "{}")], []
    )
    equal("and nobody speaks of its clock", [text for text in log if "clock" in text], [])
    equal("its end is the time of its last frame", int(line["at"]), 1000 * (CAPTURE_START + 119))
    cases = {
        "back": ("stepped backward", lambda second: second if second < 60 else second - HOUR),
        "forward": ("stepped forward", lambda second: second if second < 60 else second + HOUR),
        "one-wild-stamp": ("stepped forward", lambda second: second + 10**8 if second == 60 else second),
        "a-wild-end": ("stepped backward", lambda second: -CAPTURE_START if second == 119 else second),
    }
    for name, (word, stamp) in cases.items():
        path = stamped(directory / f"{name}.pcap", stamp)
        seen, log, line = alone(path, define)
        same(f"clock {name}", seen, flawless)
        equal(f"clock {name}: the log says so once", sum(word in text for text in log), 1)
        equal(
            f"clock {name}: the end is the time of the last frame", int(line["at"]), 1000 * (CAPTURE_START + stamp(119))
        )
    seen, log = in_cluster(directory / "back.pcap", define)
    same("clock back, in a cluster", seen, flawless)
    equal("in a cluster: the log of the ingest node says so", sum("stepped backward" in text for text in log), 1)


def paces_and_ends(directory: pathlib.Path) -> None:
    """With every pace and end, time continues and the answers are not empty."""
    path = stamped(directory / "short.pcap", lambda second: second if second < 2 else second - HOUR, seconds=4)
    for pace in ("fast", "recorded"):
        with running(
            "serve", "--http-port", "0", "--replay", path, "--replay-pace", pace, "--replay-end", "exit"
        ) as program:
            equal(f"{pace}, exit: ends with 0", program.wait_exit(30), 0)
        for end in ("loop", "hold"):
            with serving("--replay", path, "--replay-pace", pace, "--replay-end", end) as server:
                if end == "hold":
                    server.wait_line("replayed ", 30)
                wait_until(f"{pace}, {end}: the agent is heard", lambda: server.json("/agents/json").get(AGENT), 30)
                wait_until("all datagrams are in", lambda: server.analyzer()["sFlowDatagramsReceived"] >= 4, 30)
                check(f"{pace}, {end}: its metrics are there", server.json("/dump/ALL/ifspeed/json"))


def lengths(directory: pathlib.Path, define: pathlib.Path) -> None:
    """A UDP length without the UDP header, as sflowtool writes it: the last sample of each datagram must still be
    read."""
    flawless, _, _ = alone(stamped(directory / "flawless.pcap", lambda second: second), define)
    path = pcap(
        directory / "lengths.pcap",
        [(second, udp_packet(AGENT, data, udp_bytes=len(data))) for second, data in traffic(120)],
    )
    seen, _, _ = alone(path, define)
    same("a UDP length that is too small", seen, flawless)


def tcp_packet(port: int) -> bytes:
    return (
        struct.pack(">BBHHHBBH4s4s", 0x45, 0, 40, 0, 0, 64, 6, 0, bytes(4), bytes(4))
        + struct.pack(">HH", port, 50000)
        + bytes(16)
    )


def without_sflow(directory: pathlib.Path) -> None:
    """Captures without sFlow: the content is named, and the exit status is not 0."""
    netflow9 = struct.pack(">HHIIII", 9, 2, 0, 0, 0, 0) + bytes(40)
    netflow5 = struct.pack(">HH", 5, 1) + bytes(68)
    ipfix = struct.pack(">HHIII", 10, 36, 0, 0, 0) + bytes(20)
    sflow4 = struct.pack(">III", 4, 1, 1) + bytes(40)
    cut = udp_packet(AGENT, next(traffic(1))[1])[:100]
    cases = {
        "nothing": (101, [], ["contains no packets"]),
        "netflow": (
            101,
            [udp_packet(AGENT, netflow9, 2055)] * 9 + [udp_packet(AGENT, netflow5, 9996)] * 2 + [tcp_packet(443)],
            [
                "among 12 packets",
                "9 NetFlow version 9 to UDP port 2055",
                "2 NetFlow version 5 to UDP port 9996",
                "1 TCP port 443",
            ],
        ),
        "ipfix": (101, [udp_packet(AGENT, ipfix, 4739)], ["1 IPFIX to UDP port 4739"]),
        "old-sflow": (101, [udp_packet(AGENT, sflow4)], ["1 sFlow version 4 to UDP port 6343"]),
        "wifi": (127, [bytes(60)] * 3, ["3 frames of unsupported link type 127 (Wi-Fi)"]),
        "arp": (1, [bytes(12) + b"\x08\x06" + bytes(28)], ["1 ARP"]),
        "many-ports": (
            101,
            [tcp_packet(1000 + number) for number in range(3000)],
            ["among 3000 packets", "2995 others"],
        ),
    }
    paths = {
        name: (pcap(directory / f"{name}.pcap", [(0, packet) for packet in packets], link), packets, words)
        for name, (link, packets, words) in cases.items()
    }
    snapped = pathlib.Path(directory, "snapped.pcap")
    header = struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 100, 101)
    snapped.write_bytes(header + struct.pack("<IIII", CAPTURE_START, 0, 100, 300) + cut)
    paths["snapped"] = (snapped, [cut], ["sFlow to UDP port 6343, truncated"])
    for name, (path, packets, words) in paths.items():
        with running(
            "serve",
            "--http-port",
            "0",
            "--replay",
            path,
            "--replay-pace",
            "fast",
            "--replay-end",
            "exit",
            "--http-hostname",
            "127.0.0.1",
            "--log-level",
            "warning",
        ) as program:
            equal(f"{name}: ends with 1", program.wait_exit(20), 1)
            check(
                f"{name}: one line says what it is",
                len(program.errors) == 1 and all(word in program.errors[0] for word in [path.name, *words]),
                program.errors,
            )
            line = program.wait_line("replayed ")
            equal(
                f"{name}: no packet is a datagram of sFlow",
                (line["packets"], line["datagrams"], line["refused"]),
                (str(len(packets)), "0", str(len(packets))),
            )
    path, _, words = paths["netflow"]
    for pace, end in [("fast", "hold"), ("recorded", "loop")]:
        with serving("--replay", path, "--replay-pace", pace, "--replay-end", end) as server:
            server.wait_line("replayed ")
            wait_until(f"{pace}, {end}: it is said as well", lambda: any(words[1] in text for text in server.errors))
            equal(f"{pace}, {end}: and the server goes on", server.get("/status").text, "OK\n")
    with clustered(workers=1) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--replay", path, "--replay-pace", "fast", "--replay-end", "exit")
        equal("in a cluster the ingest node ends with 1", ingest.wait_exit(20), 1)
        check("and says it", any(words[1] in text for text in ingest.errors), ingest.errors)
    mixed = pcap(
        directory / "mixed.pcap",
        [(0, tcp_packet(443)), (0, udp_packet(AGENT, netflow9, 2055))]
        + [(second, udp_packet(AGENT, data, port=9999)) for second, data in traffic(3)],
    )
    with running(
        "serve", "--http-port", "0", "--replay", mixed, "--replay-pace", "fast", "--replay-end", "exit"
    ) as program:
        equal("sFlow on another port, among other things, is found", program.wait_exit(20), 0)
        line = program.wait_line("replayed ")
        equal("and counted apart from them", (line["packets"], line["datagrams"], line["refused"]), ("5", "3", "2"))


def reported(define: pathlib.Path) -> None:
    """Captures that reproduce public bug reports, with their correct answers."""
    for name in ["clock.pcap", "sflowtool-M.pcap"]:
        one, log, _ = alone(input_file(f"reports/{name}"), define)
        check(f"{name}: there are metrics", json.loads(one["/dump/ALL/ALL/json"]))
        [agent] = json.loads(one["/agents/json"]).values()
        check(f"{name}: no fault is booked", "faults" not in agent, agent)
        if name == "clock.pcap":
            equal(
                f"{name}: the log says that the clock went back",
                sum("clock stepped backward" in text for text in log),
                1,
            )
            check(f"{name}: and flows", json.loads(one["/activeflows/ALL/pair/json"]))
        else:
            equal(
                f"{name}: both samples of all seven datagrams are there",
                agent["sFlowFlowSamples"] + agent["sFlowCounterSamples"],
                14,
            )
        many, _ = in_cluster(input_file(f"reports/{name}"), define)
        same(f"{name} in a cluster", many, one)


def test_captures() -> None:
    with temporary_directory() as name:
        directory = pathlib.Path(name)
        define = directory / "definitions.json"
        define.write_text(json.dumps(DEFINITIONS))
        clocks(directory, define)
        paces_and_ends(directory)
        lengths(directory, define)
        without_sflow(directory)
        reported(define)
