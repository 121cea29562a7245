"""A live leaf-spine fabric whose faults the test switches on and off."""

from weirtest import *
from weirtest.switches import frame, interface

SPINES = {"spine1": "10.9.0.1", "spine2": "10.9.0.2"}
LEAVES = {"leaf1": "10.9.1.1", "leaf2": "10.9.1.2", "leaf3": "10.9.1.3"}
AGENTS = SPINES | LEAVES
# The port N of a leaf leads to spine N, and the reverse. Port 3 of a leaf is an edge port.
PEERS = {
    (near, int(far[-1])): (far, int(near[-1]))
    for leaf in LEAVES
    for spine in SPINES
    for near, far in [(leaf, spine), (spine, leaf)]
}
PORTS = [(switch, port) for switch in AGENTS for port in [1, 2, 3]]
# Packets per second at 1 % utilization.
PERCENT = 125_000


class Fabric(threading.Thread):
    """Polls every port once per second, and samples packets from which the links can be discovered.

    Faults are the `dead` switches, the ports whose cable is `cut`, and the input `errors` per second of a port.
    """

    def __init__(self, port, utilization=1):
        super().__init__(daemon=True)
        self.port = port
        # The switches that send to another port.
        self.ports = {}
        self.dead, self.cut, self.errors = set(), set(), {}
        self.utilization = dict.fromkeys(PORTS, utilization)
        self.rounds = 0
        self._counters = {end: {"packets": 0.0, "errors": 0.0} for end in PORTS}
        self._polled = dict.fromkeys(AGENTS, time.monotonic())
        self._sequences = dict.fromkeys(AGENTS, 0)
        self._end = threading.Event()

    def run(self):
        while not self._end.wait(1):
            for switch in AGENTS.keys() - self.dead:
                self._sequences[switch] += 1
                now, sequence = time.monotonic(), self._sequences[switch]
                samples = [
                    sample
                    for port in [1, 2, 3]
                    for sample in self._samples((switch, port), sequence, now - self._polled[switch])
                ]
                host = counters_sample(sequence, 2, 1, host_description(switch))
                send_udp(
                    self.ports.get(switch, self.port),
                    [datagram(AGENTS[switch], sequence, host, *samples, uptime=int(1000 * now))],
                )
                self._polled[switch] = now
            self.rounds += 1

    def _samples(self, end, sequence, seconds):
        port, peer, counters = end[1], PEERS.get(end), self._counters[end]
        is_up = not {end, peer} & self.cut and not (peer and peer[0] in self.dead)
        received = seconds * PERCENT * self.utilization[end]
        if is_up:
            counters["packets"] += received
            counters["errors"] += seconds * self.errors.get(end, 0)
        packets = int(counters["packets"])
        yield counters_sample(
            sequence,
            0,
            port,
            interface(port, packets, packets, 3 if is_up else 1, int(counters["errors"])),
            port_name(f"swp{port}"),
        )
        if is_up and peer:
            header = framed(
                1, struct.pack(">III", 1, 1018, 4) + opaque(frame(PORTS.index(peer) + 1, PORTS.index(end) + 1))
            )
            # The sample stands for all of them, so that it agrees with the counters.
            yield framed(1, struct.pack(">8I", sequence, port, int(received), 0, 0, port, 0, 1) + header)

    def wait_polls(self, count):
        goal = self.rounds + count
        wait_until(f"{count} more polls", lambda: self.rounds >= goal, 30 + count)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self._end.set()
        self.join()


def wait_links(server):
    wait_equal(
        "all links are discovered",
        lambda: len(server.json("/topology/discovered/json").get("links", {})),
        len(PEERS) // 2,
        40,
    )
