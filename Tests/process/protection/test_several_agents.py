"""Floods that several routers sample, without a topology: each packet counts once."""

import contextlib
import json
import random
import socket
import struct

import pytest
from weirtest import check, equal, wait_until
from weirtest.clusters import clustered
from weirtest.floods import Border, Flood
from weirtest.switches import Network, mac, replayed

from .support import ever_seen, ongoing, policy, put, report

pytestmark = pytest.mark.timeout(120)

THRESHOLD = 20_000
ATTACK = "ntp_192.0.2.7"
BORDERS = "abcd"
# A path has, for each hop, the switch, its input port and the number of routers before it.
PARALLEL = [[(name, 1, 0)] for name in BORDERS]
WITH_CORE = [[(name, 1, 0), (f"core{number % 2}", 1 + number, 1)] for number, name in enumerate(BORDERS)]
SERIES = [[(name, 1, number) for number, name in enumerate(BORDERS)]]
# Each provider is further from the sources.
PROVIDERS = [[(name, 1, number)] for number, name in enumerate(BORDERS)]
TTLS = {
    "equal": lambda draw: 56,
    "varied": lambda draw: draw.choice([64, 128, 255]) - round(draw.gauss(14, 3)),
    "random": lambda draw: draw.randrange(20, 250),
}
# The source and the destination at each hop.
MACS = {
    "unrelated": lambda hop: (100 + hop, hop),
    "routed": lambda hop: (hop, hop + 1),
    "bridged": lambda hop: (100, 0),
}


def udp(macs, ttl, source, destination, ports):
    ip = struct.pack(">BBHHHBBH4s4s", 0x45, 0, 1000, 0, 0, ttl, 17, 0, source, destination)
    return mac(macs[1]) + mac(macs[0]) + b"\x08\x00" + ip + struct.pack(">4H", *ports, 980, 0)


def flood(paths, factor, ttls="equal", times=(2, 12), is_two_way=False, macs="unrelated"):
    """NTP from spoofed sources, at a multiple of the threshold. Every hop samples independently."""
    draw, network, victim = random.Random(1), Network(), socket.inet_aton("192.0.2.7")
    hops = [hop for path in paths for hop in path]
    # The routers that a reply has passed before each hop.
    behind = [len(path) - index for path in paths for index in range(len(path))]
    for seconds in range(20):
        network.switches(*dict.fromkeys(name for name, _, _ in hops), seconds=seconds)
    for number, (name, port, routers) in enumerate(hops):
        seconds = times[0]
        while (seconds := seconds + draw.expovariate(factor * THRESHOLD / len(paths) / 1000)) < times[1]:
            remote = struct.pack(">I", 0x6440_0000 + draw.getrandbits(22))
            header = udp(MACS[macs](number), TTLS[ttls](draw) - routers, remote, victim, (123, 5000))
            network.receive(name, port, header, output=6, times=[seconds])
            if is_two_way:
                header = udp((200 + number, 300 + number), 64 - behind[number], victim, remote, (5000, 443))
                network.receive(name, 6, header, output=port, times=[seconds - times[0]])
    return network


def options(directory, network, **settings):
    define = directory / "define.json"
    define.write_text(json.dumps({"protection": policy(**{"hold": 60, **settings})}))
    return network.write(directory / "flood.pcap"), "--define", define


def check_total(attack):
    check("the rate is the total", 2.5 < attack["peak"]["packets"] / THRESHOLD < 3.7, attack["peak"])


def test_four_routers_are_added(directory):
    with replayed(*options(directory, flood(PARALLEL, 3), hold=3, aggMode="sum")) as server:
        [summed] = report(server)["past"]
    with replayed(*options(directory, flood(PARALLEL, 3), hold=3)) as server:
        [attack] = report(server)["past"]
        [tried] = server.ask("/history/protection/json?from=-1m", "POST").json["attacks"]
    check_total(attack)
    check_total(tried)
    equal("it is mitigated", [step["action"] for step in attack["actions"]], ["discard", "none"])
    for member in ["began", "ended", "peak"]:
        equal(f"{member} as with aggMode sum", attack[member], summed[member])


def test_core_is_not_added(directory):
    with replayed(*options(directory, flood(WITH_CORE, 3))) as server:
        check_total(ongoing(server)[ATTACK])


@pytest.mark.parametrize(
    ("ttls", "is_two_way", "macs"),
    [
        ("equal", True, "unrelated"),
        ("varied", False, "unrelated"),
        ("random", True, "unrelated"),
        ("random", False, "routed"),
        ("random", False, "bridged"),
    ],
)
def test_routers_in_series(directory, ttls, is_two_way, macs):
    with replayed(*options(directory, flood(SERIES, 0.75, ttls, (2, 20), is_two_way, macs))) as server:
        equal("no attack", ever_seen(server), [])


def test_ordinary_traffic_shows_the_order(directory):
    network = flood(SERIES, 0.75, "random", (2, 20))
    for number, (name, port, routers) in enumerate(SERIES[0]):
        for host in range(1, 4):
            header = udp(
                MACS["unrelated"](number), 56 - routers, bytes([100, 0, 0, host]), bytes([192, 0, 2, 9]), (9, 9)
            )
            network.receive(name, port, header, output=6, times=[tick / 4 for tick in range(80)])
    with replayed(*options(directory, network)) as server:
        equal("no attack", ever_seen(server), [])


@pytest.mark.parametrize(("paths", "factor"), [(PARALLEL, 3), (SERIES, 0.75)], ids=["parallel", "series"])
def test_unknown_order_is_reported_and_not_mitigated(directory, paths, factor):
    """In both, each router has 0.75 times the threshold, random TTLs and MAC addresses of its own."""
    with replayed(*options(directory, flood(paths, factor, "random"), aggMode="sum")) as server:
        summed = ongoing(server)[ATTACK]
    with replayed(*options(directory, flood(paths, factor, "random"))) as server:
        attack = ongoing(server)[ATTACK]
    check_total(attack)
    equal("as early as at one router", attack["began"], summed["began"])
    equal("it waits", (attack["needsApproval"], attack["actions"]), (True, []))
    check("and says why", "may count a packet twice" in attack["warning"], attack)


def test_varied_ttls_show_parallel_routers(directory):
    with replayed(*options(directory, flood(PARALLEL, 3, "varied", (2, 40)))) as server:
        equal("it is reported", ever_seen(server), [ATTACK])


def test_inferred_total_needs_approval(directory):
    with replayed(*options(directory, flood(PROVIDERS, 3, is_two_way=True))) as server:
        attack = ongoing(server)[ATTACK]
    check_total(attack)
    equal("it waits", (attack["needsApproval"], attack["actions"]), (True, []))


def test_without_history(directory):
    with replayed(*options(directory, flood(PARALLEL, 3)), "--history-memory", "0") as server:
        equal("the limit is reported", (ever_seen(server), report(server)["perAgent"]), ([], True))


class Router(Border):
    """Has a MAC address of its own."""

    def encoded(self, header, size):
        return super().encoded(bytes([2, 0]) + socket.inet_aton(self.agent) + header[6:], size)


def test_cluster():
    with clustered(workers=2) as cluster, contextlib.ExitStack() as stack:
        put(cluster.front, "/protection/json", policy(hold=60, mode="ask"))
        port = int(cluster.add_ingest("ingest-1", "--sflow-port", "0").ready["sflow"])
        for number in range(1, 5):
            router = Router(port, [Flood("ntp", "192.0.2.7", 0.75 * THRESHOLD)], agent=f"10.88.0.{number}", seed=number)
            router.start()
            stack.callback(router.stop)
        attack = wait_until("the attack", lambda: ongoing(cluster.front).get(ATTACK), 60)
        check("above the threshold", attack["peak"]["packets"] > THRESHOLD, attack["peak"])
