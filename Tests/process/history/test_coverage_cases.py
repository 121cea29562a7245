"""Changes that look like loss and are none, and real changes that loss elsewhere must not hide."""

import collections
import struct

from weirtest import capture, check, counters_sample, datagram, equal, framed, opaque, port_name, serving, wait_equal
from weirtest.switches import frame, interface, replayed

RATE = 1000


class Agents:
    """Numbers samples and datagrams. Agent N has the address 10.0.0.N."""

    def __init__(self):
        self.numbers = collections.Counter()
        self.sent = []

    def number(self, *key):
        self.numbers[key] += 1
        return self.numbers[key]

    def samples(self, agent, port, count=10, source=None, packet=None):
        source = port if source is None else source
        header = framed(1, struct.pack(">III", 1, 1000, 4) + opaque(packet or frame(1, 2)))
        numbers = [self.number("flow", agent, source) for _ in range(count)]
        return [framed(1, struct.pack(">8I", one, source, RATE, 0, 0, port, 9, 1) + header) for one in numbers]

    def poll(self, agent, port, samples, name=None):
        records = interface(port, samples * RATE, 0), port_name(name or f"swp{port}")
        return [counters_sample(self.number("poll", agent, port), 0, port, *records)]

    def steady(self, second, agent, packet=None):
        return self.samples(agent, 1, packet=packet) + self.poll(agent, 1, second)

    def send(self, second, agent, samples, sub_agent=0, stride=1, boot=-10_000):
        address, sequence = f"10.0.0.{agent}", stride * self.number(agent, sub_agent, boot)
        data = datagram(address, sequence, *samples, uptime=1000 * (second - boot))
        self.sent.append((second, address, data[:12] + struct.pack(">I", sub_agent) + data[16:]))

    def replayed(self, directory, *options):
        return replayed(capture(directory / "cases.pcap", self.sent), *options)


def between(start, first, last):
    return f"from={start + 1000 * first}&to={start + 1000 * last}"


def incidents(server):
    found = server.json("/incidents/json")["incidents"]
    return sorted((one["location"]["agent"], one["kind"], one["state"]) for one in found)


def flows(server, agents, first, last, keys="agent"):
    interval = between(server.json("/history/json")["from"], first, last)
    return server.json(f"/history/flows/{agents}/json?keys={keys}&value=frames&aggMode=sum&step=100s&{interval}")


def test_late_datagrams_are_no_loss(directory):
    net = Agents()
    delays = {1: 3, 2: 8, 3: 30}
    for second in range(300):
        for agent, delay in delays.items():
            net.send(second, agent, net.samples(agent, 1))
            if second % 7 == 3 and second < 200:
                net.sent[-1] = (second + delay, *net.sent[-1][1:])
    net.sent.sort(key=lambda sent: sent[0])
    with net.replayed(directory) as server:
        for agent, delay in delays.items():
            result = flows(server, f"10.0.0.{agent}", 0, 300)
            equal(f"{delay} s late", (result["flows"][0]["total"], result["lostShare"]), (3000 * RATE, 0))


def test_reordering_does_not_move_a_loss(directory):
    net = Agents()
    for second in range(300):
        for _ in range(2):
            net.send(second, 1, net.samples(1, 1))
        net.sent[-2:] = net.sent[-1:] if 40 <= second < 60 else net.sent[-2:][::-1]
    with net.replayed(directory) as server:
        shares = [flows(server, "ALL", start, start + 100)["lostShare"] for start in (0, 100, 200)]
        equal("20 of the first 200 datagrams", [round(share, 2) for share in shares], [0.1, 0, 0])


def test_the_past_of_a_host_follows_its_port(directory):
    net = Agents()
    for second in range(0, 600, 10):
        port, boot = (1, -1) if second < 300 else (2, 295)
        polls = net.poll(1, port, second - boot, "swp1") + net.poll(1, 3 - port, 0, "swp2")
        net.send(second, 1, net.samples(1, port) + polls, boot=boot)
    with net.replayed(directory) as server:
        start = server.json("/history/json")["from"]
        past, host = between(start, 20, 280), flows(server, "ALL", 0, 600, "ipsource")["flows"][0]["key"]
        for selection in f"source={host}", "filter=ifname:inputifindex%3Dswp1":
            [hop] = server.json(f"/fabric/path/json?{selection}&{past}")["hops"]
            equal(f"the path of {selection}", [branch["input"]["port"] for branch in hop["branches"]], ["swp1"])
        locations = server.json(f"/fabric/host/json?address={host}&{past}")["locations"]
        equal("its location", [one["location"]["port"] for one in locations], ["swp1"])
        baseline = past.replace("from", "baselineFrom").replace("to", "baselineTo")
        comparison = server.get(f"/history/compare/ALL/json?{between(start, 320, 580)}&{baseline}").text
        check("the idle port has not changed", "swp2" not in comparison, comparison)
        equal("keys are as sent", [one["key"] for one in flows(server, "ALL", 20, 280, "inputifindex")["flows"]], ["1"])


def test_changes_that_are_no_loss(directory):
    net = Agents()
    for second in range(0, 1200, 10):
        is_early, busy = second <= 100, min(second, 100)
        # A sub-agent that only samples becomes idle.
        if is_early:
            net.send(second, 1, net.samples(1, 1), sub_agent=1)
        net.send(second, 1, net.poll(1, 1, busy))
        # Two collectors share the sequence numbers.
        net.send(second, 2, net.steady(second, 2), stride=2)
        # The only sampled port of a device-wide data source becomes idle.
        polls = net.poll(3, 1, busy) + net.poll(3, 2, 10 * second)
        net.send(second, 3, net.samples(3, 1, 10 * is_early, source=0) + polls)
        # A reboot changes the sub-agent ID and the ifIndexes.
        port, boot = (1, -1) if is_early else (11, 105)
        net.send(second, 4, net.samples(4, port) + net.poll(4, port, second - boot, "swp1"), port, boot=boot)
        # A sub-agent begins to poll less often.
        net.send(second, 5, net.steady(second, 5))
        if is_early or second % 120 == 0:
            net.send(second, 5, net.poll(5, 101, 0), sub_agent=1)
        # Sampling is disabled at one port.
        net.send(second, 6, net.steady(second, 6) + net.samples(6, 2, 50 * is_early) + net.poll(6, 2, 5 * second))
        # A server that never samples stops. The record is host_cpu.
        if is_early:
            net.send(second, 7, [*net.poll(7, 1, 0), counters_sample(second, 2, 1, framed(2003, bytes(80)))])
    with net.replayed(directory) as server:
        found = [one for one in incidents(server) if one[0] != "10.0.0.6"]
        equal("only the first long interval", found, [("10.0.0.5", "subagent_silent", "resolved")])
        for agent in (1, 2, 3, 4, 5, 7):
            result = flows(server, f"10.0.0.{agent}", 200, 1190)
            equal(f"agent {agent} lacks nothing", (result["lostShare"], result["agentGaps"]), (0, []))
        check("a port without samples is a loss at first", flows(server, "10.0.0.6", 300, 900)["lostShare"] > 0.4)
        equal("but not forever", flows(server, "10.0.0.6", 1150, 1190)["lostShare"], 0)
        interval = between(server.json("/history/json")["from"], 1160, 1190)
        equal("a comparison", server.json(f"/history/compare/ALL/json?aggMode=sum&{interval}")["warnings"], [])


def test_a_silent_switch(directory):
    """Switch 1 falls silent, while the traffic of 2 and 3 really stops."""
    net = Agents()
    for second in range(0, 600, 10):
        for agent in range(1, 11):
            if second < 300 or agent > 3:
                packet = frame(100 + agent, 2, 64, (f"10.1.0.{agent}", "10.2.0.1"))
                net.send(second, agent, net.steady(second, agent, packet))
            elif agent > 1:
                net.send(second, agent, net.poll(agent, 1, 290))
    options = ["--history-dir", directory / "history", "--data-dir", directory / "data"]
    with net.replayed(directory, *options) as server:
        interval = between(server.json("/history/json")["from"], 295, 585)
        for mode in ("sum", "dedup"):
            result = server.json(f"/history/compare/ALL/json?aggMode={mode}&{interval}")
            shrank = sorted(one["values"][0] for one in result["dimensions"]["sources"]["shrank"])
            equal("only the real drops", shrank, ["10.1.0.2", "10.1.0.3"])
            check("the total has dropped", result["total"]["significant"], result["total"])
        equal("a clean stop", server.terminate(), 0)
    # Release 0.3 stores no coverage.
    [coverage] = (directory / "history").rglob("coverage*")
    coverage.unlink()
    with serving("--sflow-port", 0, *options) as server:
        wait_equal("unknown is not zero", lambda: flows(server, "10.0.0.1", 350, 550)["other"]["points"], [None] * 2)
        equal("nor is the loss", flows(server, "10.0.0.1", 350, 550)["lostShare"], None)


def test_leaves_of_spines_with_one_mac_address(directory):
    """Leaf 1 dies and leaf 2 is added. Leaf 4 has address 5 for a while."""
    net = Agents()
    for second in range(0, 600, 10):
        leaves = {1 if second < 100 else 2: 11 if second < 100 else 12, 3: 13, 5 if 200 <= second < 400 else 4: 14}
        for agent, mac in leaves.items():
            samples = []
            for port in (1, 2):
                samples += net.samples(agent, port, packet=frame(900 + port, mac))
                samples += net.poll(agent, port, 50_000 + second)
            net.send(second, agent, samples)
    with net.replayed(directory) as server:
        equal("the dead leaf", incidents(server), [("10.0.0.1", "switch_silent", "failing")])
        equal("is not the past of the new one", flows(server, "10.0.0.2", 0, 90)["flows"], [])
        result = flows(server, "10.0.0.4", 0, 590)
        equal("a new address is no loss", (result["lostShare"], result["agentGaps"]), (0, []))


def test_renames_do_not_displace_a_renumbering(directory):
    """The first reboot swaps two ifIndexes, and 19 later ones rename another port."""
    net = Agents()
    for second in range(0, 600, 10):
        port, boot = (1, -1) if second < 100 else (2, second // 20 * 20 - 5)
        polls = net.poll(1, port, second - boot, "swp1") + net.poll(1, 3 - port, 0, "swp2")
        net.send(second, 1, net.samples(1, port) + polls + net.poll(1, 3, 0, f"name{max(boot, 200)}"), boot=boot)
    with net.replayed(directory) as server:
        equal("the port", [one["key"] for one in flows(server, "ALL", 0, 80, "ifname:inputifindex")["flows"]], ["swp1"])
