"""Live traffic with known results for tests of faults: the number of datagrams and the number of events; and clients that send
queries continuously."""

import itertools

from weirtest import *

# The rate of each port is above this value in every second round, and far below in the others. Unit: percent.
THRESHOLD = {"metric": "ifinutilization", "value": 50}
SPEED = 10**9


def packet_sample(
        sequence: int, source: bytes, destination: bytes, rate: int = 1000, frame_bytes: int = 1000, at: int = 1, ports: tuple[int, int] = (1, 2),
        to: str = "020000000001") -> bytes:
    """A flow sample (0:1) of a TCP packet that was sampled at one of the ports through which it came in and went out (sFlow version 5,
    section 5). `to` is the MAC address that it goes to."""
    header = bytes.fromhex(to + "020000000002 0800")
    header += struct.pack(">BBHHHBBH4s4s", 0x45, 0, frame_bytes - 18, 0, 0, 64, 6, 0, source, destination)
    header += struct.pack(">HHIIBBHHH", 40000, 443, 0, 0, 0x50, 0x10, 0, 0, 0)
    record = framed(1, struct.pack(">IIII", 1, frame_bytes, 4, len(header)) + header + bytes(-len(header) % 4))
    return framed(1, struct.pack(">IIIIIIII", sequence, at, rate, sequence * rate, 0, *ports, 1) + record)


class Agent:
    """One device with one port. In every second round, its counters show a rate above `THRESHOLD`. They go by the clock, like its
    uptime, so the rates are the same however late a busy machine lets it send."""

    def __init__(self, number: int) -> None:
        self.address = f"10.77.{number // 250}.{number % 250 + 1}"
        source = socket.inet_aton(self.address)
        self.flows = bytearray(datagram(self.address, 0, packet_sample(0, source, b"\x0a\x63\x00\x01")))
        self.sequence, self.samples, self.octets = itertools.count(1), itertools.count(1), 0
        self.started, self.polled_milliseconds = time.monotonic() - 1, 0

    def flow_datagram(self):
        # Replaces the sequence numbers of the datagram and of its only sample (section 5). The first one follows version, address
        # and sub-agent; the second one follows uptime, number of samples, and the sample's format and length.
        struct.pack_into(">I", self.flows, 16, next(self.sequence))
        struct.pack_into(">I", self.flows, 36, next(self.samples))
        return self.flows

    def counter_datagram(self, round: int) -> bytes:
        # An odd number is no whole second, with which the server would go by the times of arrival.
        milliseconds = int(1000 * (time.monotonic() - self.started)) | 1
        self.octets += SPEED // 8 * self.percent(round) * (milliseconds - self.polled_milliseconds) // (100 * 1000)
        self.polled_milliseconds = milliseconds
        sample = counters_sample(round + 1, 0, 1, generic_interface(1, SPEED, self.octets))
        return datagram(self.address, next(self.sequence), sample, uptime=self.uptime(milliseconds))

    def percent(self, round: int) -> int:
        """The utilisation of the port."""
        return 80 if round % 2 else 5

    def uptime(self, milliseconds: int) -> int:
        return milliseconds


class Traffic(threading.Thread):
    """Sends until it is stopped, in complete rounds of at least a second. `pause` and `go_on` interrupt it between two rounds."""

    SLOTS = 200

    def __init__(self, port: int, agents: int = 200, datagrams_per_second: int = 20_000) -> None:
        super().__init__(daemon=True)
        self.port = port
        self.agents = [Agent(number) for number in range(agents)]
        self.flows_per_slot = max(0, datagrams_per_second - agents) // self.SLOTS
        self.sent = self.rounds = 0
        self._end, self._may_go, self._rests = threading.Event(), threading.Event(), threading.Event()
        self._may_go.set()

    def run(self):
        turn = itertools.cycle(self.agents)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            due = time.monotonic()
            while not self._end.is_set():
                for slot in range(self.SLOTS):
                    for agent in self.agents[slot::self.SLOTS]:
                        self.send(sender, agent.counter_datagram(self.rounds))
                    for agent in itertools.islice(turn, self.flows_per_slot):
                        self.send(sender, agent.flow_datagram())
                    # Delays are not made up for: a burst would only fill the socket's buffer.
                    due = max(due + 1 / self.SLOTS, time.monotonic())
                    time.sleep(max(0.0, due - time.monotonic()))
                self.rounds += 1
                if not self._may_go.is_set():
                    self._rests.set()
                    self._may_go.wait()

    def send(self, sender: socket.socket, datagram: bytes | bytearray) -> None:
        sender.sendto(datagram, ("127.0.0.1", self.port))
        self.sent += 1

    def pause(self) -> None:
        self._may_go.clear()
        self._rests.wait(30)

    def go_on(self) -> None:
        # The next pause waits for the next round's end.
        self._rests.clear()
        self._may_go.set()

    def stop(self) -> None:
        self._end.set()
        self._may_go.set()
        self.join(30)

    @property
    def events_per_agent(self):
        """The number of events of `THRESHOLD`: one for each odd round (the first one has no rate yet)."""
        return self.rounds // 2


class Client(threading.Thread):
    """Repeats an action until it is stopped; `stop` raises any error that occurred."""

    def __init__(self) -> None:
        super().__init__(daemon=True)
        self._end, self.error = threading.Event(), None

    def run(self):
        try:
            while not self._end.is_set():
                self.turn()
        except Exception as error:  # raised again in `stop`
            self.error = error

    def stop(self) -> None:
        self._end.set()
        self.join(60)
        if self.error:
            raise self.error


class Poller(Client):
    """Receives events by long polling, like published clients: each request continues after the last event seen. Records the age
    of each event at its arrival, in milliseconds, and the messages of losses."""

    def __init__(self, server):
        super().__init__()
        self.server, self.last, self.events = server, -1, []
        self.losses: list[str] = []

    def turn(self):
        answer = self.server.ask(f"/events/json?maxEvents=100000&timeout=1&eventID={self.last}", timeout=30)
        if answer.status == 410 and answer.headers["Weir-Continue-ID"] != "-1":
            self.losses.append(answer.text)
            self.last = int(answer.headers["Weir-Continue-ID"])
            return
        if answer.status != 200:
            raise AssertionError(f"events: {answer.status} {answer.text[:200]}")
        now = 1000 * time.time()
        for event in reversed(answer.json):
            self.events.append(event | {"age": now - event["timestamp"]})
            self.last = event["eventID"]


class Asker(Client):
    """Queries the number of ports of the cluster, and records each answer as (when, seconds, status, shards, ports)."""

    PATH = "/metric/ALL/sum:ifinutilization/json"

    def __init__(self, server, pause=0.02):
        super().__init__()
        self.server, self.pause, self.answers = server, pause, []

    def turn(self):
        began = time.monotonic()
        answer = self.server.ask(self.PATH, timeout=30)
        ports = answer.json[0].get("metricN", 0) if answer.status == 200 else None
        self.answers.append((began, time.monotonic() - began, answer.status, answer.headers["weir-shards"], ports))
        time.sleep(self.pause)

    def since(self, begin):
        return [answer for answer in self.answers if answer[0] >= begin]

    @property
    def slowest(self):
        return max(seconds for _, seconds, *_ in self.answers)
