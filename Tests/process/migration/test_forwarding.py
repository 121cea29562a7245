"""Forwarding to other collectors and to tenants, in one process and at ingest nodes."""

import collections
import contextlib
import json
import pathlib
import random
import shutil
import socket
import struct
import subprocess
import threading

import pytest
from security.accounts import command
from weirtest import (
    SEED,
    capture,
    check,
    counters_sample,
    datagram,
    equal,
    figure,
    framed,
    generic_interface,
    port_name,
    send_udp,
    serving,
    skip,
    wait_equal,
    wait_until,
)
from weirtest.clusters import clustered
from weirtest.flow_collectors import daemon
from weirtest.threads import thread_files

from migration.support import packet, put, traffic


class Collector(threading.Thread):
    """Collects the datagrams that arrive at a loopback port."""

    def __init__(self):
        super().__init__(daemon=True)
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 << 20)
        self.socket.bind(("127.0.0.1", 0))
        self.port, self.received = self.socket.getsockname()[1], []
        self.start()

    def run(self):
        while True:
            self.received.append(self.socket.recv(65536))

    def wait(self, count):
        wait_equal("datagrams at the collector", lambda: len(self.received), count)
        return self.received


def closed_port():
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def forward(server, name, port, **more):
    put(server, f"/forwarding/{name}", {"address": "127.0.0.1", "port": port} | more)


def tenant(server, name, port, **filters):
    put(server, f"/tenant/{name}", {"collectorAddress": "127.0.0.1", "collectorPort": port, "filters": filters})


def state(server, path):
    return server.json(f"{path}/json")["state"]


def agent_total(server, counter):
    return sum(agent[counter] for agent in server.json("/agents/json").values())


def by_agent(datagrams):
    found = collections.defaultdict(list)
    for data in datagrams:
        found[data[8:12]].append(data)
    return found


def test_datagrams_arrive_unchanged(directory):
    everything, some = Collector(), Collector()
    with serving("--sflow-port", "0", "--data-dir", directory, "--sflow-allow", "127.0.0.1") as server:
        forward(server, "all", everything.port)
        forward(server, "some", some.port, agents=["192.0.2.1", "192.0.2.4/31"])
        forward(server, "dead", closed_port())
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stranger:
            stranger.bind(("127.0.0.2", 0))
            stranger.sendto(datagram("192.0.2.66", 1), ("127.0.0.1", server.sflow))
        sent = [*traffic(100), b"not sFlow", b"", datagram("2001:db8::1", 1, framed(99, bytes(9000)))]
        send_udp(server.sflow, sent)
        equal("all that was accepted, in order", everything.wait(len(sent)), sent)
        equal("the agents of the filter", some.wait(60), [data for data in sent[:100] if data[11] in (1, 4, 5)])
        counted = {
            "datagrams": len(sent),
            "bytes": sum(map(len, sent)),
            "dropped": 0,
            "failed": 0,
            "looped": 0,
            "unreachable": 0,
        }
        wait_equal("counters", lambda: state(server, "/forwarding/all"), counted)
        wait_until(
            "the dead collector is noticed", lambda: "refused" in state(server, "/forwarding/dead").get("error", "")
        )
        check(
            "Prometheus has them",
            f'kind="forwarding",name="all",what="datagrams"}} {len(sent)}'
            in server.get("/prometheus/analyzer/txt").text,
        )
        report = command("doctor", "--server", f"127.0.0.1:{server.http}", "--sflow-port", server.sflow).stdout
        check(
            "weir doctor names the dead collector",
            "collector dead fails" in report and "collector all" not in report,
            report,
        )
        equal("delete", server.ask("/forwarding/some/json", "DELETE").status, 204)
        equal("it is gone", server.ask("/forwarding/some/json").status, 404)
    with serving("--sflow-port", "0", "--data-dir", directory) as server:
        equal("definitions are persisted", sorted(server.json("/forwarding/json")), ["all", "dead"])
        send_udp(server.sflow, traffic(1, first=50))
        equal("and active", everything.wait(len(sent) + 1)[-1:], traffic(1, first=50))
        equal("nothing more for the deleted one", len(some.received), 60)


def test_one_datagram_reveals_a_dead_collector():
    with serving("--sflow-port", "0") as server:
        forward(server, "dead", closed_port())
        send_udp(server.sflow, traffic(1))
        wait_equal("ICMP errors", lambda: state(server, "/forwarding/dead")["unreachable"], 1)
        check("the error", "refused" in state(server, "/forwarding/dead")["error"])


def test_invalid_definitions(server):
    filtered = {"collectorAddress": "127.0.0.1"}
    for path, body, words in [
        ("forwarding", {}, "address: missing"),
        ("forwarding", {"address": "127.0.0.1:6343"}, "with the port in port"),
        ("forwarding", {"address": "127.0.1"}, "expected an address"),
        ("forwarding", {"address": "127.0.0.1", "port": 0}, "1 to 65535"),
        ("forwarding", {"address": "127.0.0.1", "agents": ["leaf1"]}, "an address or a prefix"),
        ("forwarding", {"address": "127.0.0.1", "agent": ["192.0.2.1"]}, "agents"),
        ("tenant", filtered, "at least one of"),
        ("tenant", filtered | {"filters": {"ifindex": ["12"]}}, "AGENT_IFINDEX"),
        ("tenant", filtered | {"filters": {"mac": ["02"]}}, "MAC"),
    ]:
        answer = server.ask(f"/{path}/x/json", "PUT", body=json.dumps(body))
        check(f"{body} is rejected", answer.status == 400 and words in answer.text, answer.text)


def test_large_batches_keep_the_order_of_each_agent(directory):
    generator, collector = random.Random(SEED), Collector()
    sent = [
        datagram(
            f"192.0.2.{generator.randrange(1, 40)}",
            number,
            framed(99, generator.randbytes(generator.choice([4, 8, 40, 100, 1500]))),
        )
        for number in range(1500)
    ]
    definitions = pathlib.Path(directory, "define.json")
    definitions.write_text(json.dumps({"forwarding": {"archive": {"address": "127.0.0.1", "port": collector.port}}}))
    for count in [100, len(sent)]:
        collector.received.clear()
        path = capture(f"{directory}/in.pcap", [(0, "192.0.2.1", data) for data in sent[:count]])
        with serving(
            "--replay", path, "--replay-pace", "fast", "--replay-end", "exit", "--define", definitions
        ) as server:
            equal("the queue is sent before the exit", server.wait_exit(), 0)
        check(
            f"each of {count} datagrams once, in its agent's order",
            by_agent(collector.wait(count)) == by_agent(sent[:count]),
        )


def test_loops_end():
    with serving("--sflow-port", "0") as first, serving("--sflow-port", "0") as second:
        forward(first, "self", first.sflow)
        forward(first, "peer", second.sflow)
        forward(second, "peer", first.sflow)
        send_udp(first.sflow, traffic(50))
        wait_equal(
            "each returns once",
            lambda: [state(first, "/forwarding/peer")[name] for name in ("datagrams", "looped")],
            [50, 50],
        )
        check("flows have a warning", "looped" in first.get("/history/flows/ALL/json").headers["warning"])
        own = state(first, "/forwarding/self")
        check("the server's own port gets nothing", own["datagrams"] == 0 and "loop" in own["error"], own)
        equal("they are rejected", first.analyzer()["stages"]["ingest"]["refused.forwarding_loop"], 50)
        equal("no sample counts twice", agent_total(first, "sFlowFlowSamples"), 50)
        report = command("doctor", "--server", f"127.0.0.1:{first.http}", "--sflow-port", first.sflow).stdout
        check("weir doctor names the source", "50 datagrams from 127.0.0.1" in report, report)
        for server, other in [(first, second), (second, first)]:
            server.ask("/forwarding/peer/json", "DELETE")
            tenant(server, "peer", other.sflow, cidr=["0.0.0.0/0"])
        send_udp(first.sflow, traffic(5, first=11))
        wait_equal("a loop between tenants ends too", lambda: state(second, "/tenant/peer")["looped"], 5)
        wait_equal(
            "what returns through the other server is discarded",
            lambda: agent_total(first, "sFlowDatagramsDuplicates"),
            5,
        )
        equal("and is not counted", agent_total(first, "sFlowFlowSamples"), 55)


class Translator(Collector):
    """Passes datagrams on from another source address, as a Kubernetes NodePort does."""

    def __init__(self, target):
        self.target = target
        super().__init__()

    def run(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as translated:
            translated.bind(("127.0.0.9", 0))
            while True:
                translated.sendto(self.socket.recv(65536), ("127.0.0.1", self.target))


@pytest.mark.parametrize("is_translated", [False, True])
def test_cluster_does_not_count_its_own_output(is_translated):
    with clustered(workers=1) as cluster, serving("--sflow-port", "0") as customer:
        ports = [int(cluster.add_ingest(f"ingest-{number}", "--sflow-port", "0").ready["sflow"]) for number in (1, 2)]
        targets = [Translator(port).port for port in ports] if is_translated else ports
        front = cluster.front
        tenant(front, "customer", customer.sflow, cidr=["0.0.0.0/0"])
        send_udp(ports[0], traffic(5))
        wait_equal(
            "another installation counts a tenant's samples", lambda: agent_total(customer, "sFlowFlowSamples"), 5
        )
        for number, target in enumerate(targets):
            tenant(front, f"loop{number}", target, cidr=["0.0.0.0/0"])
        send_udp(ports[0], traffic(50, first=2))
        # Each sample visits the second node, the first, and the second again, where its hop count ends the loop.
        wait_equal("all copies have arrived", lambda: agent_total(front, "sFlowDatagramsReceived"), 5 + 4 * 50)
        equal("each sample counts once", agent_total(front, "sFlowFlowSamples"), 55)
        equal("the copies are counted as duplicates", agent_total(front, "sFlowDatagramsDuplicates"), 3 * 50)
        report = command("doctor", "--server", f"127.0.0.1:{front.http}", "--sflow-port", ports[0]).stdout
        check("weir doctor reports them", "arrive twice" in report, report)

        for number in range(2):
            front.ask(f"/tenant/loop{number}/json", "DELETE")
        forward(front, "loop", targets[1])
        send_udp(ports[0], traffic(10, first=12))
        wait_equal(
            "the unchanged copies have arrived", lambda: agent_total(front, "sFlowDatagramsReceived"), 205 + 2 * 10
        )
        equal("they do not count either", agent_total(front, "sFlowFlowSamples"), 65)


def samples_of(data):
    """(tag, body) of each sample in a datagram of an IPv4 agent."""
    offset, samples = 28, []
    while offset < len(data):
        tag, length = struct.unpack_from(">II", data, offset)
        samples.append((tag, data[offset + 8 : offset + 8 + length]))
        offset += 8 + length
    assert len(samples) == struct.unpack_from(">I", data, 24)[0]
    return samples


def check_tenants(server, port):
    agent = "192.0.2.1"
    collectors = {name: Collector() for name in ["cidr", "mac", "ifindex", "ifname"]}
    counters = [
        counters_sample(7, 0, index, generic_interface(index), port_name(f"swp_{index}")) for index in (1, 2, 3, 9)
    ]
    send_udp(port, [datagram(agent, 1, *counters)])
    put(
        server,
        "/topology",
        {
            "nodes": {"leaf": {"agent": agent}},
            "links": {"up": {"node1": "leaf", "port1": "swp_9", "node2": "spine", "port2": "swp1"}},
        },
    )
    wait_until("the ports are known", lambda: server.json(f"/metric/{agent}/json").get("9.ifname"))
    for name, value in [
        ("cidr", "10.1.0.0/24"),
        ("mac", "02:00:00:AA:00:BB"),
        ("ifindex", f"{agent}_3"),
        ("ifname", f"{agent}_swp_2"),
    ]:
        tenant(server, name, collectors[name].port, **{name: [value]})
    sequence = iter(range(2, 10_000))

    def is_resolved():
        send_udp(port, [datagram(agent, next(sequence), counters[1])])
        return collectors["ifname"].received

    wait_until("the port name is resolved", is_resolved)
    equal("a port's counters are unchanged", samples_of(collectors["ifname"].received[0]), [(2, counters[1][8:])])

    def expanded(sample):
        number, source, rate, pool, drops, into, out, count = struct.unpack_from(">8I", sample, 8)
        return framed(
            3, struct.pack(">11I", number, 0, source, rate, pool, drops + 5, 0, into, 0, out, count) + sample[40:]
        )

    dropped = framed(5, struct.pack(">8I", 77, 0, 9, 6, 9, 0, 1, 1) + packet(0, source="10.1.0.9")[40:])
    samples = [
        packet(100, source="10.1.0.5", ports=(1, 4)),
        packet(101, ports=(1, 4)),
        expanded(packet(102, destination="10.1.0.6", ports=(1, 4))),
        packet(100, source="10.1.0.5", at=9, ports=(9, 4)),
        packet(103, to="020000AA00BB", ports=(1, 4)),
        packet(104, ports=(1, 3)),
        *counters,
        dropped,
        framed(1, b"\0" * 8),
    ]
    send_udp(port, [datagram(agent, next(sequence), *samples)])
    first, second, third = samples_of(collectors["cidr"].wait(1)[0])
    equal("sequence number, source, rate, pool and drops", struct.unpack_from(">5I", first[1]), (1, 1, 1000, 1000, 0))
    equal("likewise when expanded", struct.unpack_from(">6I", second[1]), (2, 0, 1, 1000, 2000, 0))
    equal(
        "the rest is unchanged",
        [first[1][20:], second[1][24:], third[1][16:]],
        [samples[0][28:], samples[2][32:], dropped[24:]],
    )
    equal("by MAC address", [body[20:] for _, body in samples_of(collectors["mac"].wait(1)[0])], [samples[4][28:]])
    equal(
        "by ifIndex",
        [body[20:] for _, body in samples_of(collectors["ifindex"].wait(1)[0])],
        [samples[5][28:], counters[2][28:]],
    )
    wait_equal(
        "samples by tenant",
        lambda: [server.json("/tenant/json")[name] for name in ("cidr", "mac", "ifindex")],
        [3, 1, 2],
    )

    with serving("--sflow-port", "0") as receiver:
        tenant(server, "weir", receiver.sflow, cidr=["10.2.0.0/16"])
        send_udp(
            port,
            [
                datagram(agent, next(sequence), packet(200 + n, source=f"10.{2 + n % 2}.0.1", ports=(1, 4)))
                for n in range(40)
            ],
        )
        wait_equal(
            "the tenant's samples", lambda: receiver.json("/agents/json").get(agent, {}).get("sFlowFlowSamples"), 20
        )
        seen = receiver.json("/agents/json")[agent]
        equal("its collector sees no losses", (seen["sFlowDatagramsLost"], seen["sFlowFlowLostSamples"]), (0, 0))


def test_tenants():
    with serving("--sflow-port", "0") as server:
        check_tenants(server, server.sflow)


def test_cluster():
    collector = Collector()
    with clustered(workers=2, coordinators=2, replicas=2) as cluster:
        leader = wait_until("a leader", lambda: next((node for node in cluster.coordinators if node.leads), None))
        follower = next(node for node in cluster.coordinators if node is not leader)
        early = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        forward(follower, "archive", collector.port)
        late = cluster.add_ingest("ingest-2", "--sflow-port", "0")
        sent = traffic(100, first=1000)
        send_udp(int(early.ready["sflow"]), sent[:50])
        send_udp(int(late.ready["sflow"]), sent[50:])
        equal("each datagram once, with two replicas", sorted(collector.wait(100)), sorted(sent))
        wait_equal("the sum of both ingest nodes", lambda: state(follower, "/forwarding/archive")["datagrams"], 100)
        leader.kill()
        send_udp(int(early.ready["sflow"]), traffic(10, first=2000))
        collector.wait(110)
        wait_equal(
            "the new leader has the counters",
            lambda: state(follower, "/forwarding/archive")["datagrams"],
            110,
            seconds=30,
        )
        check_tenants(follower, int(late.ready["sflow"]))


def test_script_functions(directory):
    collector, script = Collector(), pathlib.Path(directory, "forward.js")
    script.write_text(
        f"for (const name of ['old', 'new']) setForward(name, '127.0.0.1', {collector.port}); clearForward('old');"
    )
    with serving("--sflow-port", "0", "--script-file", script) as server:
        wait_equal("the script's definition", lambda: list(server.json("/forwarding/json")), ["new"])
        send_udp(server.sflow, traffic(1))
        equal("it forwards", collector.wait(1), traffic(1))


@contextlib.contextmanager
def archiving(server, port, directory, is_ready, *arguments):
    """Runs a collector until it has read the forwarded traffic."""

    def queue():
        lines = [line.split() for line in pathlib.Path("/proc/net/udp").read_text().splitlines()]
        return next(line[4] for line in lines if line[1].endswith(f":{port:04X}"))

    with daemon(list(map(str, arguments)), directory / "log", is_ready):
        forward(server, "archive", port)
        tenant(server, "acme", port, cidr=["10.1.0.0/24"])
        send_udp(server.sflow, [*traffic(20), datagram("192.0.2.1", 5, packet(5, source="10.1.0.5"))])
        wait_equal(
            "all is sent",
            lambda: [state(server, path)["datagrams"] for path in ("/forwarding/archive", "/tenant/acme")],
            [21, 1],
        )
        wait_equal("all is read", queue, "00000000:00000000")
        yield


def test_sfacctd(server, directory):
    if not shutil.which("sfacctd"):
        return skip("sfacctd", "Debian's pmacct is not installed")
    port, output, configuration = closed_port(), directory / "out.csv", directory / "sfacctd.conf"
    configuration.write_text(
        f"sfacctd_ip: 127.0.0.1\nsfacctd_port: {port}\nsfacctd_renormalize: true\nplugins: print\naggregate: src_host\n"
        f"print_output: csv\nprint_output_file: {output}\nprint_output_file_append: true\nprint_refresh_time: 1\n"
    )

    def packets():
        totals = collections.Counter()
        for source, count, _ in (line.split(",") for line in output.read_text().splitlines() if line[0].isdigit()):
            totals[source] += int(count)
        return totals

    # Its plugin misses datagrams that arrive before it has started.
    with archiving(server, port, directory, "Purging cache - END", "sfacctd", "-f", configuration):
        wait_until("sfacctd has written everything", lambda: packets().total() >= 22_000)
    equal("packets by source; the tenant's arrive twice", packets(), {"198.51.100.1": 20_000, "10.1.0.5": 2000})


def test_sfcapd(server, directory):
    sfcapd, nfdump = shutil.which("sfcapd"), shutil.which("nfdump")
    if not sfcapd or not nfdump:
        return skip("sfcapd", "Debian's nfdump-sflow is not installed")
    port = closed_port()
    (flows := directory / "flows").mkdir()
    with archiving(server, port, directory, "Startup sfcapd", sfcapd, "-b", "127.0.0.1", "-p", port, "-w", flows):
        pass
    rows = subprocess.run(
        [nfdump, "-R", flows, "-q", "-N", "-A", "srcip", "-o", "fmt:%sa %pkt"],
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    equal("packets by source", dict(map(str.split, rows.splitlines())), {"198.51.100.1": "20000", "10.1.0.5": "2000"})


@pytest.mark.parametrize("sizes", [1, 40])
def test_cost(directory, sizes):
    """CPU time of the forwarding thread for a replay at full speed, including the kernel's delivery over loopback."""
    generator, count = random.Random(SEED), 30_000
    sent = [
        datagram(f"10.0.{n % 4}.{n % 250}", n, framed(99, bytes(1300 - 4 * generator.randrange(sizes))))
        for n in range(count)
    ]
    path, definitions = (
        capture(f"{directory}/in.pcap", [(0, "192.0.2.1", data) for data in sent]),
        pathlib.Path(directory, "define.json"),
    )
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as never_read:
        never_read.bind(("127.0.0.1", 0))
        definitions.write_text(
            json.dumps({"forwarding": {"slow": {"address": "127.0.0.1", "port": never_read.getsockname()[1]}}})
        )
        with serving(
            "--replay", path, "--replay-pace", "fast", "--replay-end", "hold", "--define", definitions
        ) as server:
            server.wait_line("replayed ", 60)
            wait_equal(
                "a collector that reads nothing delays nothing",
                lambda: state(server, "/forwarding/slow")["datagrams"],
                count,
            )
            equal("all were ingested too", server.check_books("forwarding")["sFlowDatagramsReceived"], count)
            names = thread_files(server.process.pid, "comm")
            threads = [thread for thread, name in names.items() if "weir-forward" in name]
            figure(
                f"forwarding_us_per_datagram_{sizes}_sizes",
                round(int((threads[0] / "schedstat").read_text().split()[0]) / count / 1000, 2),
            )
