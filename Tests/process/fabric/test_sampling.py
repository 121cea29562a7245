"""Samples are compared with counters. Each agent of one capture has another habit or fault."""

import collections.abc
import dataclasses
import heapq
import itertools
import random
import struct

from weirtest import capture, check, counters_sample, datagram, equal, framed, opaque, wait_equal
from weirtest.switches import frame, problems, replayed

SECONDS, RATE = 200, 100
# Packets per second and their size.
TRAFFIC = {"in": (500, 1400), "out": (450, 100)}


@dataclasses.dataclass
class Agent:
    """Port 1 is sampled, and port 2 has the same traffic without samples."""

    expected: tuple = ()
    directions: tuple = ("in", "out")
    declared: int = RATE
    samples_per_second: int = 1000
    is_reversed: bool = False
    names_a_lag: bool = False
    packets_per_sample: int = 1
    loss: float = 0
    silence: range = range(0)
    wrong_during: collections.abc.Container = range(SECONDS + 1)
    restart: int = 0
    is_corrected: bool = False

    @property
    def has_warning(self) -> bool:
        return bool(self.expected) and not self.is_corrected


AGENTS = {
    "healthy": Agent(),
    "ingress only": Agent(directions=("in",)),
    "egress only": Agent(directions=("out",)),
    "not sampled": Agent(directions=()),
    "lost datagrams": Agent(loss=0.5),
    "an outage": Agent(silence=range(70, 115)),
    "samples name the LAG": Agent(directions=("out",), names_a_lag=True),
    "segmentation offload": Agent(directions=("in",), packets_per_sample=3),
    "briefly wrong": Agent(declared=1000, wrong_during=range(80, 120)),
    "rate too high": Agent(("in", "out"), declared=200, is_corrected=True),
    "rate of one": Agent(("in",), directions=("in",), declared=1),
    "wrong rate and lost datagrams": Agent(("out",), directions=("out",), declared=400, loss=0.2, is_corrected=True),
    "wrong rate at a LAG": Agent(("in",), directions=("in",), declared=400, names_a_lag=True, is_corrected=True),
    "rate-limited": Agent(("in",), directions=("in",), samples_per_second=2),
    "reversed": Agent(("reversed",), is_reversed=True),
    "reversed, ingress only": Agent(("reversed",), directions=("in",), is_reversed=True),
    "rate of one and a restart": Agent(("in",), directions=("in",), declared=1, restart=145),
}


def counters(second, port):
    words = [word for packets, size in TRAFFIC.values() for word in (second * packets * size, second * packets)]
    record = struct.pack(">IIQIIQI20xQI20x", port, 6, 10**9, 1, 3, *words)
    return counters_sample(second // 10 + 1, 0, port, framed(1, record))


def datagrams(address, agent, generator, seconds=SECONDS):
    sequence = drops = 0
    for second in range(seconds + 1):
        samples = []
        for direction in agent.directions:
            packets, size = TRAFFIC[direction]
            ports = (100, 3) if agent.names_a_lag else (1, 3) if (direction == "in") != agent.is_reversed else (3, 1)
            header = framed(1, struct.pack(">III", 1, size * agent.packets_per_sample, 4) + opaque(frame(1, 2)))
            rate = agent.declared if second in agent.wrong_during else RATE
            # The arrivals of a Poisson process within one second.
            time = 0
            while (time := time + generator.expovariate(packets / agent.packets_per_sample / RATE)) < 1:
                if len(samples) == agent.samples_per_second:
                    drops += 1
                    continue
                sequence += 1
                samples.append(framed(1, struct.pack(">8I", sequence, 1, rate, 0, drops, *ports, 1) + header))
        samples += [counters(second, port) for port in (1, 2) if second % 10 == 0]
        if generator.random() >= agent.loss and second not in agent.silence:
            yield (
                second,
                address,
                datagram(
                    address, second + 1 + 10**6 * (second < agent.restart), *samples, uptime=10**6 + 1000 * second
                ),
            )


def test_samples_and_counters(directory):
    generator, names = random.Random(1), {f"10.9.0.{number}": name for number, name in enumerate(AGENTS, 1)}
    sent = sorted(one for address, name in names.items() for one in datagrams(address, AGENTS[name], generator))
    path = capture(directory / "sampling.pcap", sent)
    with replayed(path) as server:
        found = [problem for problem in problems(server) if problem["kind"] == "sampling_mismatch"]
        symptoms = [
            symptom for incident in server.json("/incidents/json")["incidents"] for symptom in incident["symptoms"]
        ]

        def is_flagged(address):
            return "disagree" in server.get(f"/history/flows/{address}/json").headers.get("warning", "")

        flagged = [agent.has_warning for agent in AGENTS.values()]
        wait_equal("the flows of those agents have a warning", lambda: list(map(is_flagged, names)), flagged)
        for address, name in names.items():
            comparison = server.get(f"/history/compare/{address}/json?from=-60s&aggMode=max")
            hops = server.get(f"/fabric/path/json?filter=agent={address}")
            for response, status in (comparison, comparison.json), (hops, hops.json["history"]):
                texts = [status.get("warnings"), response.headers.get_all("warning")]
                stated = ["disagree" in str(text) for text in texts]
                equal(f"so have comparisons and paths: {name}", stated, [AGENTS[name].has_warning] * 2)
                check("which are then not complete", not (stated[0] and status["complete"]), status)
    of = {
        name: [problem for problem in found if problem["location"]["agent"] == address]
        for address, name in names.items()
    }
    for name, agent in AGENTS.items():
        equal(
            name,
            sorted(problem["id"].split(":", 2)[2] for problem in of[name]),
            [f"1:{variant}" for variant in agent.expected],
        )
    equal("they do not page", {problem["severity"] for problem in found}, {"info"})
    check(
        "the factor",
        all(180 < problem["evidence"]["sampledPercent"] < 220 for problem in of["rate too high"]),
        of["rate too high"],
    )
    rates = [problem["evidence"]["correctedSamplingRate"] for problem in of["rate too high"]]
    check("and the true rate", all(0.9 < rate / RATE < 1.1 for rate in rates), rates)
    check("the cause", all("drops samples" in problem["summary"] for problem in of["rate-limited"]), of["rate-limited"])
    states = {(names[one["location"]["agent"]], one["state"]) for one in symptoms if one["kind"] == "sampling_mismatch"}
    equal(
        "nothing else was reported earlier",
        states,
        {(name, "failing") for name, agent in AGENTS.items() if agent.expected},
    )
    with replayed(path, "--history-memory", 0) as server:
        equal(
            "only corrected rates are known without the history",
            {names[one["location"]["agent"]] for one in problems(server) if one["kind"] == "sampling_mismatch"},
            {name for name, agent in AGENTS.items() if agent.is_corrected},
        )


def test_only_lasting_agreement_resolves(directory):
    generator = random.Random(1)
    peaks = [second for second in range(601) if not 150 <= second < 330]
    agents = {
        "10.9.0.1": Agent(declared=400, wrong_during=range(150)),
        "10.9.0.2": Agent(declared=400, wrong_during=peaks),
    }
    sent = sorted(one for address, agent in agents.items() for one in datagrams(address, agent, generator, seconds=600))
    with replayed(capture(directory / "sampling.pcap", sent)) as server:
        incidents = [one for one in server.json("/incidents/json")["incidents"] if one["kind"] == "sampling_mismatch"]
    equal(
        "a corrected rate resolves, and a pause of three minutes does not",
        sorted((one["location"]["agent"], one["state"]) for one in incidents),
        [("10.9.0.1", "resolved"), ("10.9.0.2", "failing")],
    )


def busy_switch(address, declared):
    """64 ports with three samples per second each."""
    header = framed(1, struct.pack(">III", 1, 1400, 4) + opaque(frame(1, 2).ljust(128, b"\0")))
    numbers = itertools.count(1)
    for second in range(SECONDS + 1):
        samples = [
            framed(1, struct.pack(">8I", 3 * second + turn, port, declared, 0, 0, port, 99, 1) + header)
            for turn, port in itertools.product(range(3), range(1, 65))
        ]
        samples += [counters(second, port) for port in range(1, 65) if second % 10 == 0]
        for first in range(0, len(samples), 7):
            uptime = 10**6 + 1000 * second
            yield second, address, datagram(address, next(numbers), *samples[first : first + 7], uptime=uptime)


def test_one_wrong_switch_among_thousands_of_busy_ports(directory):
    rates = {f"10.9.0.{number}": 83 if number == 7 else 167 for number in range(1, 41)}
    sent = heapq.merge(*itertools.starmap(busy_switch, rates.items()))
    with replayed(capture(directory / "busy.pcap", sent)) as server:
        found = [one["location"]["agent"] for one in problems(server) if one["kind"] == "sampling_mismatch"]
    equal("all its ports, and no others", found, ["10.9.0.7"] * 64)
