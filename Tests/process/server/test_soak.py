"""A server under everything at once, for as long as SOAK_SECONDS says (60 unless told): agents come and go, definitions
change, scrapes and long polls go on, some clients read slowly and others cut their connections. Memory and descriptors
stay flat, the books balance, and answers come in time. An hour of it: `SOAK_SECONDS=3600 WEIR=path/to/weir pytest-3 -s
Tests/process/server/test_soak.py`"""

import itertools
import random
import statistics

import pytest
from weirtest.traffic import *

SECONDS = int(os.environ.get("SOAK_SECONDS", "60"))

pytestmark = pytest.mark.timeout(SECONDS + 120)
SEED = int(os.environ.get("SOAK_SEED", "1"))
# Agents that send at a time; after each turn others do, and the first ones are back when all have had theirs. After a
# generation all addresses are new ones.
TALKING, TURNS, TURN_SECONDS, GENERATION_SECONDS = 60, 4, 3, 300
DATAGRAMS_PER_SECOND = 1500
# The most that an answer may take beside all this; what goes on is far below it. Fair time, in seconds.
ANSWER_SECONDS = 5.0
SCRAPES = [
    "/prometheus/metrics/ALL/ALL/txt",
    "/metric/ALL/max:ifinutilization,avg:ifinutilization,med:ifinutilization/json",
    "/table/ALL/agent,ifname,sort:ifinutilization:-20/json",
    "/dump/ALL/ALL/json",
    "/activeflows/ALL/pairs/json?maxFlows=50",
    # A query's memory grows with the samples in its interval, so that must be full before the memory is compared.
    f"/history/flows/ALL/json?keys=ipsource&from=-{min(60, SECONDS // 6)}s",
    "/history/metric/ALL/sum:ifinoctets,ifinutilization/json?n=5",
    "/agents/json",
    "/analyzer/json",
    "/app/prometheus/scripts/export.js/flows/ALL/txt?metric=soak&key=ipsource&value=bytes",
]


class Comers(Client):
    """Agents that come and go."""

    def __init__(self, port):
        super().__init__()
        self.target, self.sent, self.begin = ("127.0.0.1", port), 0, time.monotonic()
        self.agents, self.generation = [], None
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)

    def turn(self):
        elapsed = time.monotonic() - self.begin
        if self.generation != elapsed // GENERATION_SECONDS:
            self.generation = elapsed // GENERATION_SECONDS
            first = int(self.generation) * TALKING * TURNS % 50_000
            self.agents = [Agent(first + number) for number in range(TALKING * TURNS)]
        turn = int(elapsed / TURN_SECONDS) % TURNS
        for agent in self.agents[turn * TALKING : (turn + 1) * TALKING]:
            data = agent.flow_datagram() if random.random() < 0.8 else agent.counter_datagram(int(elapsed))
            self.socket.sendto(data, self.target)
            self.sent += 1
        time.sleep(TALKING / DATAGRAMS_PER_SECOND)


class Definer(Client):
    """Definitions that change, some of them wrong."""

    def __init__(self, server):
        super().__init__()
        self.server, self.numbers, self.changes = server, itertools.count(), 0

    def turn(self):
        number = next(self.numbers)
        name = f"f{number % 7}"
        for path, body in [
            (f"/flow/{name}/json", {"keys": "ipsource,tcpdestinationport", "value": "bytes", "t": 1 + number % 3}),
            (f"/threshold/{name}/json", {"metric": name, "value": number, "byFlow": number % 2 == 0}),
            (f"/group/{name}/json", {"private": [f"10.{number % 250}.0.0/16"]}),
        ]:
            method = "PUT" if number % 3 else "DELETE"
            answer = self.server.ask(path, method, body=json.dumps(body) if method == "PUT" else None)
            if answer.status != 204:
                raise AssertionError(f"{method} {path}: {answer.status} {answer.text[:200]}")
            self.changes += 1
        if self.server.ask("/flow/wrong/json", "PUT", body='{"value":').status != 400:
            raise AssertionError("half a definition is taken")
        time.sleep(0.2)


class Scraper(Client):
    def __init__(self, server):
        super().__init__()
        self.server, self.paths, self.answers, self.slowest = server, itertools.cycle(SCRAPES), 0, (0.0, "")

    def turn(self):
        path, began = next(self.paths), fairtime.now()
        answer = self.server.ask(path)
        if answer.status != 200:
            raise AssertionError(f"{path}: {answer.status} {answer.text[:200]}")
        self.slowest = max(self.slowest, (fairtime.now() - began, path))
        self.answers += 1
        time.sleep(0.1)


class Rude(Client):
    """Connections that read a little and slowly, stop in the middle of a request, wait for events and vanish, or are
    reset."""

    def __init__(self, server):
        super().__init__()
        self.server, self.random, self.connections = server, random.Random(SEED), 0

    def turn(self):
        request = self.random.choice(
            [
                b"GET /dump/ALL/ALL/json HTTP/1.1\r\nHost: localhost\r\n\r\n",
                b"GET /dump/ALL/ALL/json HTTP/1.1\r\nHost: loc",
                b"GET /events/json?timeout=600&eventID=999999999&thresholdID=none HTTP/1.1\r\nHost: localhost\r\n\r\n",
                b"PUT /flow/rude/json HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n{",
                b"",
            ]
        )
        with socket.socket() as connection:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            connection.settimeout(5)
            connection.connect(("127.0.0.1", self.server.http))
            connection.sendall(request)
            self.connections += 1
            connection.settimeout(0.05)
            for _ in range(self.random.randrange(8)):
                with contextlib.suppress(TimeoutError):
                    if not connection.recv(2000):
                        break
            if self.random.random() < 0.5:
                # A reset instead of an orderly end.
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def descriptors(server):
    """Without the one open segment that each of the history's 25 layers and 14 journals may have."""
    targets = [os.path.realpath(path) for path in pathlib.Path(f"/proc/{server.process.pid}/fd").iterdir()]
    return len(targets) - min(25 + 14, sum(target.endswith(".segment") for target in targets))


def watch(server, clients):
    """Memory in the second and in the last quarter of the time: by then all that there is has been there. Unit:
    megabytes."""
    begin, quarters = time.monotonic(), ([], [], [], [])
    while (elapsed := time.monotonic() - begin) < SECONDS:
        quarters[int(4 * elapsed / SECONDS)].append(server.resident_megabytes())
        if not server.is_running or any(client.error for client in clients):
            break
        time.sleep(0.25)
    figure("rss_mb_by_quarter", [round(statistics.median(quarter)) for quarter in quarters if quarter])
    return (statistics.median(quarters[1]), statistics.median(quarters[3])) if quarters[3] else None


def test_soak():
    with (
        temporary_directory() as directory,
        serving(
            "--sflow-port",
            "0",
            "--data-dir",
            directory,
            "--metrics-timeout-min",
            "2",
            "--metrics-timeout-max",
            "5",
            # The history is full within the first quarter.
            "--history-memory",
            "2M",
            "--history-payload",
            "--history-dir",
            f"{directory}/history",
            "--history-disk-max",
            "1M",
        ) as server,
    ):
        server.ask("/flow/pairs/json", "PUT", body='{"keys":"ipsource,ipdestination","value":"bytes"}')
        server.ask("/threshold/busy/json", "PUT", body=json.dumps(THRESHOLD))
        idle = descriptors(server)
        comers, definer, scraper, rude = (
            Comers(server.sflow),
            Definer(server),
            Scraper(server),
            [Rude(server) for _ in range(4)],
        )
        clients = [comers, definer, scraper, Poller(server), *rude]
        for client in clients:
            client.start()
        memory = watch(server, clients)
        for client in clients:
            client.stop()
        check("the server and its clients go on to the end", memory is not None, server.errors[-5:])
        if memory:
            check("memory stays flat", memory[1] < 1.1 * memory[0] + 10, memory)
        wait_until("no connection is left", lambda: server.analyzer()["httpConnectionsCurrent"] <= 1, 30)
        wait_until(f"no descriptor is left ({idle} before)", lambda: descriptors(server) <= idle + 2, 30)
        books = server.check_books(f"{comers.sent} datagrams")
        equal(
            "received or dropped by the kernel",
            books["sFlowDatagramsReceived"] + books["sFlowDatagramsDiscarded"],
            comers.sent,
        )
        check(f"answers come in time ({scraper.answers} of them)", scraper.slowest[0] < ANSWER_SECONDS, scraper.slowest)
        figure("slowest_answer", f"{scraper.slowest[0]:.2f} s {scraper.slowest[1]}")
        figure("changes", definer.changes)
        figure("rude_connections", sum(client.connections for client in rude))
        equal("SIGTERM ends it with 0", server.terminate(10), 0)
