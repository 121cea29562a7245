"""Whatever happens to the network, the rules or Weir, a closed period keeps its bill, and the bill is right.

Each period is replayed by new processes, which miss its first minutes.
"""

import contextlib
import json
import os
import random
import signal

import pytest
from weirtest import capture, equal, serving, wait_equal
from weirtest.billing import feed, wait_for_run
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.customers import LAG, LETTERS, MIDNIGHT, Customers, Port
from weirtest.leaves import between
from weirtest.switches import replayed

from history.bucket_settings import (
    credentials,  # noqa: F401
    options,
)

HOUR, DAY = 3600, 86_400
SEED = int(os.environ.get("SEED", "1"))
# With the fixed one, ports join LAGs and are renamed both before and after a renumbering.
FIXED_SEED = 3696617970
SEEDS = [FIXED_SEED, pytest.param(SEED, marks=pytest.mark.exhaustive)]
# A renumbering gives a LAG the ifIndex of another customer's port; a new switch appears while its shard moves; a port
# joins an older LAG under a new name; and a port gets the ifIndex of its own customer's LAG.
RARE_SEEDS = [pytest.param(seed, marks=pytest.mark.exhaustive) for seed in (118818035, 3045168309, 1002, 1063)]
# The time after an operation in which Weir notices it.
SETTLING = 1200
# Just long enough for the unreachable switch to return well before the period's first operation.
SHORT_PERIOD = 8100


def bills(server, interval):
    rows = server.json(f"/history/usage/ALL/json?groupBy=label.customer&{interval}")["rows"]
    for row in rows:
        # Times are reported in milliseconds, so nanoseconds of coverage are no difference.
        row.update({share: round(row[share], 9) for share in ("coverage", "volumeCoverage")})
    return {row["labels"]["customer"]: row for row in rows}


def volumes(server, interval):
    # Rules change a moment after the last poll, so a new customer may have less than a second of traffic.
    return {name: row["in"]["bytes"] for name, row in bills(server, interval).items() if row["in"]["p95"]}


def flows(server, interval, source="samples"):
    query = f"keys=label:inputifindex:customer&aggMode=sum&exact=true&n=100&basedOn={source}&{interval}"
    return {flow["key"]: flow["total"] for flow in server.json(f"/history/flows/ALL/json?{query}")["flows"]}


class Audit:
    def __init__(self, seed, period, polling=60):
        self.network = Customers(random.Random(seed), polling)
        self.period, self.closed = period, {}

    def run(self, start, directory, pauses=(SETTLING, SETTLING)):
        """Each period ends with two operations, and these pauses after them."""
        network = self.network
        operations = network.random.sample(Customers.OPERATIONS, len(Customers.OPERATIONS))
        network.requests = [(f"/label/{letter}/json", "PUT", network.rule(letter)) for letter in LETTERS]
        for number in range(len(operations) // 2 + 1):
            downtime = network.now + network.random.choice([100, 400, 1500]) if number else 0
            self.simulate(operations[2 * number - 2 : 2 * number] if number else [], pauses)
            if number in (2, 3):
                network.change_rule()
            if number == 3:
                network.rename_rules()
            if number == 4:
                network.hand_over_by_new_rule()
                network.add_wrong_rule()
            datagrams = [one for one in network.sent if one[0] >= downtime]
            network.sent.clear()
            with start(directory, datagrams) as server:
                self.configure(server)
                self.check(server)
                interval = between(max(MIDNIGHT, network.now - self.period - HOUR), network.now - HOUR)
                self.closed[interval] = bills(server, interval), flows(server, interval)

    def simulate(self, operations, pauses):
        network = self.network
        network.run(HOUR)
        network.random.choice(network.switches).unreachable = network.now + 1200
        network.run(self.period - HOUR - sum(pauses[: len(operations)]))
        for operation, pause in zip(operations, pauses):
            print(network.now, operation.__name__)
            network.operate(operation)
            network.run(pause)

    def configure(self, server):
        server.json("/labels/json")
        for path, method, body in self.network.requests:
            status = 200 if path.startswith("/definitions/") else 204
            wait_equal(
                path,
                lambda request=(path, method), body=body: server.ask(*request, body=json.dumps(body)).status,
                status,
            )
        self.network.requests.clear()

    def check(self, server):
        everything = between(MIDNIGHT, self.network.now)
        expected = pytest.approx(dict(self.network.bytes), rel=1e-3)
        wait_equal("the volumes", lambda: volumes(server, everything), expected, 30)
        for customer, volume in volumes(server, everything).items():
            ports = server.json(f"/history/usage/ALL/json?label.customer={customer}&breakdown=true&{everything}")
            equal(f"the ports of {customer}", sum(row["in"]["bytes"] for row in ports["rows"]), pytest.approx(volume))
        for interval, (billed, sampled) in self.closed.items():
            current = bills(server, interval)
            for customer in current | billed:
                equal(f"the bill of {customer} {interval}", current.get(customer), billed.get(customer))
            equal(f"the flows {interval}", flows(server, interval), sampled)


def single_server(*arguments):
    @contextlib.contextmanager
    def start(directory, datagrams):
        with serving(*replay(capture(directory / "period.pcap", datagrams), *arguments)) as server:
            server.wait_line("replayed ", 600)
            yield server
            equal("the server stops", server.terminate(60), 0)

    return start


@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    ("seed", "period"),
    [
        (FIXED_SEED, SHORT_PERIOD),
        *(pytest.param(seed, 6 * HOUR, marks=pytest.mark.exhaustive) for seed in (FIXED_SEED, SEED)),
    ],
)
@pytest.mark.budget(30)
def test_one_server_and_then_the_bucket_alone(bucket, directory, seed, period):
    """A single server runs its monitors throughout a replay, so its cost grows with the simulated time. In CI, only the
    cluster's periods span more than a day."""
    audit = Audit(seed, period)
    audit.run(single_server("--data-dir", directory / "data", *options(bucket.port, directory / "history")), directory)
    with serving("--sflow-port", "0", *options(bucket.port, directory / "empty")) as server:
        audit.check(server)


@pytest.mark.timeout(600)
@pytest.mark.parametrize("seed", SEEDS + RARE_SEEDS)
@pytest.mark.budget(20)
def test_cluster(directory, seed):
    """With more workers, shards move, and the counters before a gap are on another worker."""
    counts = iter([1, 1, 2, 2, 3, 3])

    @contextlib.contextmanager
    def start(directory, datagrams):
        count = next(counts)
        with clustered(workers=0, store=f"file:{directory}/store", options=["--min-workers", count]) as cluster:
            for number in range(count):
                cluster.add_worker(f"worker-{number}", "--history-dir", directory / str(number))
            cluster.wait_map(count, 60)
            end = datagrams[-1][0]
            feed(cluster, directory, [one for one in datagrams if one[0] <= end - 180])
            feed(cluster, directory, [one for one in datagrams if one[0] > end - 180])
            for job in ("counter-gaps", "labels"):
                wait_for_run(cluster.front, job)
            yield cluster.front
            wait_for_run(cluster.front, "facts")
            cluster.ingests[-1].kill()
            for node in cluster.workers:
                node.signal(signal.SIGTERM)
            equal("the workers stop", {node.wait_exit(60) for node in cluster.workers}, {0})
            cluster.front.terminate(60)

    Audit(seed, 6 * HOUR).run(start, directory, pauses=(180, 240))


def test_renumbering_that_the_leader_sees_late(directory):
    audit = Audit(1, HOUR)
    network = audit.network
    network.requests = [(f"/label/{letter}/json", "PUT", network.rule(letter)) for letter in LETTERS]
    network.join_lag(network.switches[0])
    network.run(480)
    with clustered(workers=1) as cluster:
        cluster.wait_map(1, 60)
        feed(cluster, directory, network.sent)
        wait_for_run(cluster.front, "facts")
        audit.configure(cluster.front)
        network.sent.clear()
        network.renumber(network.switches[0])
        network.send(network.switches[0], [], delay=2)
        network.run(120)
        network.bytes.clear()
        network.run(300)
        feed(cluster, directory, network.sent)
        interval, expected = between(network.now - 300, network.now), pytest.approx(dict(network.bytes), rel=1e-3)
        wait_equal("the volumes", lambda: volumes(cluster.front, interval), expected, 30)


def test_a_port_does_not_inherit_the_lag_of_its_ifindex(directory):
    audit = Audit(1, HOUR)
    network, [switch, *_] = audit.network, audit.network.switches
    network.requests = [(f"/label/{letter}/json", "PUT", network.rule(letter)) for letter in LETTERS]
    member, other, lag = switch.ports[1], switch.ports[4], Port("a-lag", LAG)
    member.name, member.lag, switch.ports[100] = "member", lag, lag
    network.run(480)
    with clustered(workers=1) as cluster:
        cluster.wait_map(1, 60)
        feed(cluster, directory, network.sent)
        wait_for_run(cluster.front, "facts")
        audit.configure(cluster.front)
        network.sent.clear()
        network.reboot(switch)
        switch.ports |= {1: other, 4: lag, 100: member}
        network.send(switch, [], delay=2)
        network.run(240)
        feed(cluster, directory, network.sent)
        interval, expected = between(MIDNIGHT, network.now), pytest.approx(dict(network.bytes), rel=1e-3)
        wait_equal("the volumes", lambda: volumes(cluster.front, interval), expected, 30)


def test_a_restart_and_a_renumbering_in_the_first_slot(directory):
    """The polls before the renumbering have a gap, and no neighboring slot shows when they were."""
    network = Customers(random.Random(1), 10)
    network.run(620)
    network.sent.clear()
    network.run(70)
    options = "--history-dir", directory / "history"
    with replayed(capture(directory / "a.pcap", network.sent), *options) as server:
        equal("a clean stop", server.terminate(30), 0)
    network.run(20)
    network.sent.clear()
    network.run(70)
    network.renumber(network.switches[0])
    network.send(network.switches[0], [], delay=2)
    network.run(600)
    with replayed(capture(directory / "b.pcap", network.sent), *options) as server:
        rows = server.json(f"/history/usage/ALL/json?n=100&{between(MIDNIGHT, network.now)}")["rows"]
        idle = [row["in"]["bytes"] for row in rows if row["ifname"].startswith("swp")]
        equal("the volumes of the idle ports", idle, [0] * 15)


def test_lag_membership_between_the_polls_of_the_leader(directory):
    """One port has its customer only from the LAG. Another has the same one, and must not count twice."""
    audit = Audit(1, HOUR)
    network = audit.network
    network.requests = [(f"/label/{letter}/json", "PUT", network.rule(letter)) for letter in LETTERS]

    def change(switch, index, name, lag):
        switch.ports[index].name, switch.ports[index].lag = name, lag
        network.send(switch, [], delay=2)

    members = list(zip(network.switches, [7, 1, 20], ["member", "a-member", "swp20"]))
    for switch in network.switches:
        switch.ports[100] = Port("a-lag", LAG)
    network.run(480)
    with clustered(workers=2) as cluster:
        feed(cluster, directory, network.sent)
        wait_for_run(cluster.front, "facts")
        audit.configure(cluster.front)
        network.sent.clear()
        # Volumes are prorated within a slot of five minutes, so the changes come at the start of one.
        network.run(720)
        for switch, index, name in members:
            change(switch, index, name, switch.ports[100])
        network.run(1200)
        for (switch, index, _), name in zip(members, ["b-new", "a-member", "swp20"]):
            change(switch, index, name, None)
        network.run(900)
        feed(cluster, directory, network.sent)
        interval, expected = between(MIDNIGHT, network.now), pytest.approx(dict(network.bytes), rel=1e-3)
        wait_equal("the volumes", lambda: volumes(cluster.front, interval), expected, 30)


@pytest.mark.parametrize(
    "operations", [("move", "rename"), ("rename", "move"), ("move", "rename", "move")], ids="-".join
)
@pytest.mark.parametrize("moved", [(1,), (1, 2, 3)], ids=["alone", "with others"])
def test_a_renamed_and_renumbered_port_has_one_row(directory, operations, moved):
    network = Customers(random.Random(1), 60)
    switch = network.switches[0]
    port, moving = switch.ports[1], [switch.ports[index] for index in moved]
    volume = 0
    network.run(600)
    for operation in operations:
        if operation == "move":
            volume += port.octets
            network.reboot(switch)
            switch.ports = {index + 100 * (one in moving): one for index, one in switch.ports.items()}
        else:
            port.name = "a-renamed"
        network.send(switch, [], delay=2)
        network.run(600)
    with replayed(capture(directory / "ports.pcap", network.sent)) as server:
        rows = server.json(f"/history/usage/{switch.address}/json?{between(MIDNIGHT, network.now)}")["rows"]
        found = sorted((int(row["dataSource"]), row["ifname"]) for row in rows)
        equal("the ports", found, sorted((index, one.name) for index, one in switch.ports.items()))
        [billed] = [row["in"]["bytes"] for row in rows if row["ifname"] == port.name]
        equal("the volume of the port", billed, pytest.approx(volume + port.octets, rel=0.01))


@pytest.mark.exhaustive
@pytest.mark.timeout(2400)
def test_six_weeks(directory):
    audit = Audit(SEED, 7 * DAY, polling=240)
    arguments = "--data-dir", directory / "data", "--history-dir", directory / "history"
    audit.run(single_server(*arguments), directory)
    audit.network.run(HOUR)
    with replayed(capture(directory / "last.pcap", audit.network.sent), *arguments) as server:
        interval = between(MIDNIGHT, MIDNIGHT + 41 * DAY)
        result = server.json(
            f"/history/flows/ALL/json?keys=label:inputifindex:customer&aggMode=sum&basedOn=summaries&{interval}"
        )
        equal("daily summaries", result["resolution"], 1000 * DAY)
        totals = {flow["key"]: flow["total"] for flow in result["flows"]}
        equal("have the labels of their time", totals, pytest.approx(flows(server, interval), rel=0.02))
