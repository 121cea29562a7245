"""Automatic mitigation before the counters of a new agent could show a wrong sampling rate."""

import json
import struct

import pytest
from weirtest import capture, check, counters_sample, datagram, equal, framed, opaque
from weirtest.switches import frame, interface, replayed

from .support import ongoing, policy

AGENT, ATTACK = "10.9.0.1", "udp_192.0.2.7"
RATE, THRESHOLD = 60_000, 100_000


def attack_after(directory, seconds, factor, polls=(), true_rate=RATE):
    """The samples of port 1 stand for a multiple of the threshold from the start."""
    header = framed(1, struct.pack(">III", 1, 1000, 4) + opaque(frame(1, 2, 56, ("10.1.0.1", "192.0.2.7"))))
    per_second = factor * THRESHOLD // RATE
    datagrams = []
    for number in range(1, seconds * per_second + 1):
        time = number / per_second
        samples = [framed(1, struct.pack(">8I", number, 1, RATE, number * RATE % 2**32, 0, 1, 2, 1) + header)]
        if time in polls:
            samples.append(counters_sample(polls.index(time) + 1, 0, 1, interface(1, received=number * true_rate)))
        datagrams.append((time, AGENT, datagram(AGENT, number, *samples, uptime=10**6 + int(1000 * time))))
    define = directory / "define.json"
    define.write_text(json.dumps({"protection": policy(hold=60, thresholds={"udp": {"packets": THRESHOLD}})}))
    with replayed(capture(directory / "start.pcap", datagrams), "--define", define) as server:
        return ongoing(server)[ATTACK]


@pytest.mark.parametrize("first_poll", [1, 29])
def test_ordinary_traffic_with_a_wrong_rate_is_not_mitigated(directory, first_poll):
    attack = attack_after(directory, 130, 3, range(first_poll, 130, 30), true_rate=RATE // 6)
    equal("no action", attack["actions"], [])
    check("it says why", "the rate is uncertain" in attack["warning"], attack)


@pytest.mark.parametrize(
    ("factor", "polls", "seconds"),
    [(3, (5, 25), 40), (3, (), 50), (3, (5,), 140), (60, (5,), 8)],
    ids=["second_poll", "no_counters", "counters_stop", "large_flood"],
)
def test_a_real_flood_is_mitigated(directory, factor, polls, seconds):
    attack = attack_after(directory, seconds, factor, polls)
    equal("action", [step["action"] for step in attack["actions"]], ["discard"])
