"""Judges a cluster by a single server that receives the same datagrams. During a fault, each response equals that of
the server or is marked as partial. After it, the history has every sample once, and live results are equal.

Each sample has its own source address, so a response of the history shows exactly which samples it has.
"""

import collections
import contextlib
import dataclasses
import ipaddress
import socket
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any

from weirtest import Answer, Late, Rest, Server, datagram, fairtime, wait_until
from weirtest.clusters import Coordinator
from weirtest.traffic import Agent, Client, packet_sample

AGENTS = 24
SAMPLING_RATE = 1000
FIRST_SOURCE = ipaddress.IPv4Address("10.128.0.0")
# A response need not have younger datagrams: they may be in transit, and a cut takes time to detect.
TRANSIT_SECONDS = 5.0
# By so much, the time of a sample in the history may differ from the time at which it was sent.
TIMESTAMP_SECONDS = 2.0
RESPONSE_SECONDS = 60.0
CONVERGENCE_SECONDS = 20.0
# The most flows that a response of the history can have.
FLOWS_MAX = 10_000


@dataclasses.dataclass(frozen=True)
class Sample:
    agent: str
    source: str
    # The agent's datagrams so far, including this one.
    datagrams: int
    wall_time: float
    fair_time: float


class SampleFeed(Client):
    """Once per second, each agent sends its counters and one sample, to the server and to its ingest node."""

    def __init__(self, server: Server, ingests: Sequence[tuple[str, int]]) -> None:
        super().__init__()
        self.server, self.ingests = ("127.0.0.1", server.sflow), ingests
        self.agents = [Agent(number) for number in range(AGENTS)]
        self.samples: list[Sample] = []
        self.running = threading.Event()
        self.running.set()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)

    def turn(self) -> None:
        time.sleep(1 / AGENTS)
        if not self.running.is_set():
            return
        round, index = divmod(len(self.samples), AGENTS)
        agent, source = self.agents[index], FIRST_SOURCE + len(self.samples)
        counters, sequence = agent.counter_datagram(round), next(agent.sequence)
        sample = packet_sample(round + 1, source.packed, FIRST_SOURCE.packed, SAMPLING_RATE)
        self.samples.append(Sample(agent.address, str(source), sequence, time.time(), fairtime.now()))
        for data in counters, datagram(agent.address, sequence, sample, uptime=agent.polled_milliseconds):
            for destination in self.server, self.ingests[index % len(self.ingests)]:
                self.socket.sendto(data, destination)

    def delivered(self) -> list[Sample]:
        """The samples that a response must have, unless it is marked."""
        limit = fairtime.now() - TRANSIT_SECONDS
        return [sample for sample in list(self.samples) if sample.fair_time < limit]

    def wait_delivered(self, wall_time: float) -> None:
        """Waits until responses must have the samples up to that time, which takes longer on a busy machine."""
        wait_until("samples are due", lambda: any(one.wall_time > wall_time for one in self.delivered()), 60)

    def wait_rounds(self, count: int) -> None:
        goal = len(self.samples) + count * AGENTS
        wait_until("traffic continues", lambda: len(self.samples) >= goal, 60)


class Events(Client):
    """Counts events by agent, by long polls."""

    def __init__(self, servers: Callable[[], Sequence[Rest]]) -> None:
        super().__init__()
        self.servers, self.last = servers, -1
        self.counts: collections.Counter[str] = collections.Counter()

    def turn(self) -> None:
        for server in self.servers():
            with contextlib.suppress(OSError, TimeoutError):
                answer = server.ask(f"/events/json?maxEvents=10000&timeout=1&eventID={self.last}", timeout=5)
                if answer.status == 200:
                    for event in reversed(answer.json):
                        self.counts[event["agent"]] += 1
                        self.last = event["eventID"]
                    return
        time.sleep(0.05)


def comes_true(probe: Callable[[], bool], seconds: float) -> bool:
    with contextlib.suppress(Late):
        return bool(wait_until("", probe, seconds))
    return False


def clock(seconds: float) -> str:
    """In the format of the logs."""
    return time.strftime("%T", time.gmtime(seconds))


def described(samples: Sequence[Sample]) -> str:
    agents = len({sample.agent for sample in samples})
    return f"{len(samples)} samples of {agents} agents, {clock(samples[0].wall_time)} to {clock(samples[-1].wall_time)}"


def copies(history: Any) -> dict[str, float]:
    """How often a response has each sample."""
    return {flow["key"]: flow["total"] / SAMPLING_RATE for flow in history["flows"]}


def is_in_gap(sample: Sample, history: Any) -> bool:
    """`agentGaps` and `lostShare` do not count, because they blame the switches."""
    margin = TIMESTAMP_SECONDS
    return any(gap["from"] / 1000 - margin <= sample.wall_time <= gap["to"] / 1000 + margin for gap in history["gaps"])


def datagram_counts(agents: Answer) -> dict[str, int]:
    return {address: agent["sFlowDatagramsReceived"] for address, agent in agents.json.items()}


class Oracle(Client):
    """Queries the coordinators in turn, and collects what is wrong with their responses."""

    def __init__(self, coordinators: Callable[[], Sequence[Coordinator]], server: Server, feed: SampleFeed) -> None:
        super().__init__()
        self.coordinators, self.server, self.feed = coordinators, server, feed
        self.events, self.expected_events = Events(coordinators), Events(lambda: [server])
        self.turns = self.marked = 0
        # The first occurrence of each kind.
        self.violations: dict[str, str] = {}

    def report(self, kind: str, details: str) -> None:
        self.violations.setdefault(kind, f"at {clock(time.time())}, {details}")

    @property
    def summary(self) -> str:
        return "\n".join(f"VIOLATION: {kind}: {details}" for kind, details in self.violations.items())

    def window(self) -> tuple[str, list[Sample]]:
        """A query of the history, and the samples in its interval. In a long run, those are the latest."""
        samples = self.feed.samples[-FLOWS_MAX // 2 :]
        start = int(1000 * (samples[0].wall_time - TIMESTAMP_SECONDS))
        return f"/history/flows/ALL/json?keys=ipsource&value=frames&aggMode=sum&n={FLOWS_MAX}&from={start}", samples

    # --- During a fault ---

    def turn(self) -> None:
        time.sleep(0.5)
        # Without traffic, agents expire.
        if not self.feed.running.is_set():
            return
        coordinators = self.coordinators()
        coordinator = coordinators[self.turns % len(coordinators)]
        try:
            self.check_live(coordinator)
            self.check_history(coordinator)
        except TimeoutError:
            self.report("no response", f"{coordinator.name} took more than {RESPONSE_SECONDS:.0f} s")
        self.turns += 1

    def wait_turns(self, count: int) -> None:
        goal = self.turns + count
        wait_until("the queries continue", lambda: self.turns >= goal or self.error, 2 * count * RESPONSE_SECONDS)

    def check_live(self, coordinator: Coordinator) -> None:
        least = {sample.agent: sample.datagrams for sample in self.feed.delivered()}
        response = coordinator.ask("/agents/json", headers={"Weir-Require": "warm"}, timeout=RESPONSE_SECONDS)
        if response.status != 200:
            self.marked += 1
            return
        counts, most = datagram_counts(response), {sample.agent: sample.datagrams for sample in list(self.feed.samples)}
        if behind := [agent for agent, count in least.items() if counts.get(agent, 0) < count]:
            self.report("unmarked live result", f"{coordinator.name} lacked datagrams of {len(behind)} agents")
        if ahead := [agent for agent, count in counts.items() if count > most[agent]]:
            self.report("duplicate datagrams", f"{coordinator.name} had too many of {len(ahead)} agents")

    def check_history(self, coordinator: Coordinator) -> None:
        path, samples = self.window()
        delivered = [sample for sample in self.feed.delivered() if sample.fair_time >= samples[0].fair_time]
        response = coordinator.ask(path, timeout=RESPONSE_SECONDS)
        if response.status != 200:
            self.marked += 1
            return
        history = response.json
        found = copies(history)
        missing = [sample for sample in delivered if sample.source not in found]
        self.marked += bool(missing)
        if hidden := [sample for sample in missing if not is_in_gap(sample, history)]:
            self.report("unmarked history", f"{coordinator.name} lacked {described(hidden)}; gaps {history['gaps']}")
        if repeated := [sample for sample in samples if found.get(sample.source, 0) > 1]:
            self.report("duplicate samples", f"{coordinator.name} repeated {described(repeated)}")

    # --- After it ---

    def check_convergence(self, leader: Coordinator) -> None:
        """Live results can be equal only while the traffic pauses."""
        self.feed.running.clear()
        self.expect_none("different live result", lambda: self.live_difference(leader))
        self.expect_none("different events", lambda: self.event_difference(leader))
        self.events.counts = self.expected_events.counts.copy()
        path, samples = self.window()
        self.feed.running.set()
        self.expect_none("different history", lambda: self.history_difference(leader, path, samples))

    def expect_none(self, kind: str, difference: Callable[[], str | None]) -> None:
        if not comes_true(lambda: not difference(), CONVERGENCE_SECONDS) and (details := difference()):
            self.report(kind, details)

    def history_difference(self, leader: Coordinator, path: str, samples: list[Sample]) -> str | None:
        response, expected = leader.ask(path), copies(self.server.json(path))
        if response.status != 200:
            return f"status {response.status}: {response.text}"
        found, gaps = copies(response.json), response.json["gaps"]
        if wrong := [sample for sample in samples if not found.get(sample.source) == expected.get(sample.source) == 1]:
            return f"{described(wrong)} are not returned once; gaps {gaps}"
        return None

    def live_difference(self, leader: Coordinator) -> str | None:
        response = leader.ask("/agents/json", headers={"Weir-Require": "warm"})
        if response.status != 200:
            return f"status {response.status}: {response.text}"
        found, expected = datagram_counts(response), datagram_counts(self.server.get("/agents/json"))
        return None if found == expected else f"{sum(found.values())} datagrams instead of {sum(expected.values())}"

    def event_difference(self, leader: Coordinator) -> str | None:
        found, expected = self.events.counts.copy(), self.expected_events.counts.copy()
        missing, repeated = (expected - found).total(), (found - expected).total()
        if repeated or missing > leader.json("/analyzer/json")["eventsLost"]:
            return f"{missing} events are missing, and {repeated} are repeated"
        return None
