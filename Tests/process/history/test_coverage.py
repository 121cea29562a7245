"""What agents fail to deliver is not zero, and the past of a port stays with it. Each agent has another fault."""

import collections.abc
import dataclasses
import itertools
import random
import struct
import time

from weirtest import (
    capture,
    check,
    counters_sample,
    datagram,
    equal,
    framed,
    generic_interface,
    opaque,
    port_name,
    send_udp,
    serving,
    wait_equal,
    wait_until,
)
from weirtest.captures import replay
from weirtest.clusters import clustered, free_port
from weirtest.history_cluster import wait_settled
from weirtest.switches import frame, problems, replayed

SECONDS, FAULT, RATE, SIZE = 600, 200, 1000, 1000
AFTERWARDS = range(FAULT, SECONDS)


def flow_sample(port, output, drops=0):
    header = framed(1, struct.pack(">III", 1, SIZE, 4) + opaque(frame(1, 2)))
    return framed(1, struct.pack(">8I", 0, port, RATE, 0, drops, port, output, 1) + header)


@dataclasses.dataclass
class Stream:
    """A sub-agent whose port swp1 has one sample per second, and swp2 two. The LAG of both is not sampled."""

    agent: str
    sub_agent: int = 0
    first_port: int = 1
    silence: collections.abc.Container = ()
    unsampled: collections.abc.Container = ()
    idle: collections.abc.Container = ()
    # From the time of the fault.
    lost_datagrams: float = 0
    dropped_samples: float = 0
    counts_drops: bool = True
    polls: bool = True
    # A reboot adds 1 to each ifIndex.
    boot: int = SECONDS

    def datagrams(self):
        generator = random.Random(1)
        sequence = busy = drops = 0
        for second in range(SECONDS):
            if second == self.boot:
                sequence = busy = 0
            uptime = second - self.boot + 1 if second >= self.boot else 10_000 + second
            first = self.first_port + (second >= self.boot)
            busy += second not in self.idle
            samples = []
            for port in () if second in self.idle or second in self.unsampled else (first, first + 1, first + 1):
                if second >= FAULT and generator.random() < self.dropped_samples:
                    drops += self.counts_drops
                    continue
                samples.append(flow_sample(port, output=first + 2, drops=drops))
            # Ports are polled one after the other.
            if self.polls and (offset := second % 10) < 3:
                packets = busy * RATE * (offset + 1)
                kind, name = (161, "bond0") if offset == 2 else (6, f"swp{self.first_port + offset}")
                record = struct.pack(">IIQIIQI52x", first + offset, kind, 10**9, 1, 3, packets * SIZE, packets)
                samples.append(counters_sample(0, 0, first + offset, framed(1, record), port_name(name.encode())))
            sequence += bool(samples)
            is_lost = second >= FAULT and generator.random() < self.lost_datagrams
            if samples and not is_lost and second not in self.silence:
                data = datagram(self.agent, sequence, *samples, uptime=1000 * uptime)
                yield second, self.agent, data[:12] + struct.pack(">I", self.sub_agent) + data[16:]


def recorded(directory, *streams):
    sent = [one for stream in (Stream("10.0.0.99"), *streams) for one in stream.datagrams()]
    return capture(directory / "coverage.pcap", sorted(sent))


def between(start, first, last):
    return f"from={start + 1000 * first}&to={start + 1000 * last}"


def before_and_after_restart(directory, *streams):
    """Yields a server and the time of the first datagram."""
    options = ["--history-dir", directory / "history"]
    with replayed(recorded(directory, *streams), *options) as server:
        start = server.json("/history/json")["from"]
        yield server, start
        equal("a clean stop", server.terminate(), 0)
    with serving("--sflow-port", 0, *options) as server:
        yield server, start


def test_lost_share(directory):
    cases = [
        (Stream("10.0.0.1"), 0, []),
        (Stream("10.0.0.2", idle=AFTERWARDS), 0, []),
        (Stream("10.0.0.3", idle=range(FAULT, FAULT + 50), polls=False), 0, []),
        (Stream("10.0.0.4", lost_datagrams=0.3), 0.3, []),
        (Stream("10.0.0.5", dropped_samples=0.2), 0.2, []),
        (Stream("10.0.0.6", dropped_samples=0.7, counts_drops=False), 0.7, []),
        (Stream("10.0.0.7", unsampled=AFTERWARDS), 1, ["unsampled"]),
        (Stream("10.0.0.8", silence=AFTERWARDS), 1, ["silent"]),
        (Stream("10.0.0.9", silence=range(FAULT, 400), polls=False), 0.5, ["silent"]),
        (Stream("10.0.0.10", silence=range(FAULT, 300), boot=300, unsampled=AFTERWARDS), 1, ["unsampled", "restart"]),
    ]
    for server, start in before_and_after_restart(directory, *(case[0] for case in cases)):
        for stream, share, causes in cases:
            path = f"/history/flows/{stream.agent}/json?value=frames&aggMode=sum&step=100s&"
            equal(f"{stream} before the fault", server.json(path + between(start, 0, 150))["lostShare"], 0)
            response = server.get(path + between(start, FAULT, SECONDS - 1))
            result = response.json
            check(f"{stream} lacks {share}", abs(result["lostShare"] - share) <= share / 5, result)
            equal("the warning", "lower bounds" in " ".join(response.headers.get_all("warning", [])), share > 0)
            equal("the gaps", [gap["cause"] for gap in result["agentGaps"]], causes)
            equal("unknown is not zero", result["other"]["points"][0], None if causes else 0)
            drops = server.json(f"/fabric/drops/json?agent={stream.agent}&{between(start, FAULT, SECONDS - 1)}")
            equal("drops have the same warning", "lower bounds" in str(drops["history"].get("warnings")), share > 0)
        interval = f"{between(start, FAULT, SECONDS - 1)}&baselineFrom={start}"
        for agent, has_dropped in [("10.0.0.2", True), ("10.0.0.4", False), ("10.0.0.7", False)]:
            total = server.json(f"/history/compare/{agent}/json?aggMode=sum&{interval}")["total"]
            equal(f"only a real drop is significant: {agent}", total["significant"], has_dropped)


def test_coverage_moves_with_its_shard(directory):
    faults = [
        {},
        {"silence": AFTERWARDS},
        {"silence": range(FAULT, 400)},
        {"silence": range(295, 400)},
        {"unsampled": AFTERWARDS},
        {"lost_datagrams": 0.3},
        {"dropped_samples": 0.7, "counts_drops": False},
    ]
    # Each fault has several agents, so that some of them move.
    streams = [Stream(f"10.0.0.{number}", **fault) for number, fault in enumerate(4 * faults, 1)]
    sent = sorted(one for stream in streams for one in stream.datagrams())
    with (
        replayed(capture(directory / "all.pcap", sent)) as server,
        clustered(workers=1, options=["--shards", 8]) as cluster,
    ):

        def ingest(name, seconds):
            path = capture(directory / name, [one for one in sent if one[0] in seconds])
            cluster.add_ingest(name, *replay(path)).wait_line("replayed ", 60)
            end = start + 1000 * seconds[-1]
            wait_until("the workers have it", lambda: cluster.front.json("/history/json").get("to", 0) >= end)

        start = server.json("/history/json")["from"]
        ingest("before", range(300))
        cluster.add_worker("worker-2")
        wait_settled(cluster, 2)
        ingest("after", range(300, SECONDS))
        for stream in streams:
            query = f"/history/flows/{stream.agent}/json?aggMode=sum&step=1h&{between(start, FAULT, SECONDS - 1)}"
            one, many = server.json(query), cluster.front.json(query)
            # The first worker cannot know that its last five seconds began a silence.
            check(f"the loss of {stream}", abs(many["lostShare"] - one["lostShare"]) <= 0.02, [many, one])
            equal("its gaps", *([gap["cause"] for gap in result["agentGaps"]] for result in (many, one)))


def test_parts_of_a_switch_stop(directory):
    streams = [
        Stream("10.0.0.1"),
        Stream("10.0.0.1", sub_agent=1, first_port=101, silence=AFTERWARDS),
        Stream("10.0.0.2"),
        Stream("10.0.0.2", sub_agent=1, first_port=101, silence=range(FAULT, 400)),
        Stream("10.0.0.3", unsampled=AFTERWARDS),
        Stream("10.0.0.4", unsampled=range(FAULT, 400)),
        # Another sub-agent takes over the ports.
        Stream("10.0.0.5", silence=AFTERWARDS),
        Stream("10.0.0.5", sub_agent=1, silence=range(FAULT)),
        # The members of a stack return one after the other.
        Stream("10.0.0.6", silence=range(FAULT, 400)),
        Stream("10.0.0.6", sub_agent=1, first_port=101, silence=range(FAULT, 430)),
    ]
    with replayed(recorded(directory, *streams)) as server:
        incidents = server.json("/incidents/json")["incidents"]
        equal(
            "one incident for each fault",
            sorted((one["location"]["agent"], one["kind"], one["state"]) for one in incidents),
            [
                ("10.0.0.1", "subagent_silent", "failing"),
                ("10.0.0.2", "subagent_silent", "resolved"),
                ("10.0.0.3", "sampling_stopped", "failing"),
                ("10.0.0.4", "sampling_stopped", "resolved"),
                ("10.0.0.6", "switch_silent", "resolved"),
            ],
        )
        equal("the setup page", len(server.json("/setup/json")["sampling"]["problems"]), 1)
        for incident in (one for one in incidents if one["state"] == "failing"):
            equal("close", server.ask(f"/incidents/{incident['id']}/close/json", "POST").status, 204)
        wait_equal("closing accepts the faults", lambda: problems(server), [])


def test_ports_retain_their_past(directory):
    streams = [
        Stream("10.0.0.1", silence=range(FAULT, 400), boot=400),
        # The old names have not expired yet.
        Stream("10.0.0.2", silence=range(395, 400), boot=400),
    ]
    for server, start in before_and_after_restart(directory, *streams):
        for stream, seconds in zip(streams, (400, 595), strict=True):
            path, interval = f"/history/metric/{stream.agent}", between(start, 0, SECONDS)
            series = server.json(f"{path}/ifinpkts/json?{interval}")["series"]
            equal(
                "counters",
                [(one["ifname"], one["dataSource"], one["mean"]) for one in series],
                [("bond0", "4", 3000), ("swp2", "3", 2000), ("swp1", "2", 1000)],
            )
            octets = server.json(f"{path}/ifinoctets/json?{interval}")["series"]
            rows = server.json(f"/history/usage/{stream.agent}/json?{interval}")["rows"]
            means = {one["ifname"]: one["in"]["mean"] for one in rows}
            equal("usage", means, {one["ifname"]: 8 * one["mean"] for one in octets})
            query = f"keys=ifname:inputifindex&value=frames&aggMode=sum&{interval}"
            flows = server.json(f"/history/flows/{stream.agent}/json?{query}")["flows"]
            equal("flows", {one["key"]: one["total"] / seconds for one in flows}, {"swp1": 1000, "swp2": 2000})
            # The bond repeats the counters of the other two ports.
            for condition, expected in [("n=1", 3000), ("n=1&iftype=ethernetCsmacd", 3000), ("ifname=*p1", 1000)]:
                [total] = server.json(f"{path}/sum:ifinpkts/json?{between(start, 50, 150)}&{condition}")["series"]
                equal(condition, total["mean"], expected)


def test_ingest_node_of_hosts_fails():
    """No switch falls silent, so Weir does not see an outage of its own."""
    ports = {"10.0.0.1": free_port(), "10.0.0.2": free_port()}
    with clustered(workers=2) as cluster:
        nodes = [
            cluster.add_ingest(f"ingest-{port}", "--sflow-address", "127.0.0.1", "--sflow-port", port)
            for port in ports.values()
        ]
        began = time.monotonic()
        sequences = itertools.count(1)

        def send_and_query():
            sequence, uptime = next(sequences), int(1000 * (time.monotonic() - began))
            counters = counters_sample(sequence, 0, 1, generic_interface(1))
            # host_cpu, which makes an agent with few ports a host.
            load = counters_sample(sequence, 2, 1, framed(2003, bytes(80)))
            sample = flow_sample(1, output=0x3FFF_FFFF)
            for agent, port in ports.items():
                send_udp(port, [datagram(agent, sequence, sample, counters, load, uptime=uptime)])
            return cluster.front.json("/history/flows/ALL/json?keys=agent&value=frames&aggMode=sum&step=1s&from=-1m")

        def has_sent_for_a_while():
            flows = send_and_query()["flows"]
            return len(flows) == 2 and all(sum(map(bool, flow["points"])) > 2 for flow in flows)

        wait_until("both hosts are recorded", has_sent_for_a_while, 30)
        nodes[1].kill()
        gaps = wait_until("a gap", lambda: send_and_query()["agentGaps"], 40)
        equal("of that node's host", [(gap["agent"], gap["cause"]) for gap in gaps], [("10.0.0.2", "silent")])
        result = send_and_query()
        check("the total is a lower bound", result["lostShare"] > 0.05, result)
        equal("neither is a switch", cluster.front.json("/fabric/problems/json?kind=switch_silent")["problems"], [])
