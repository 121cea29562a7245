"""The bills of a cluster equal those of one server, whatever happens to its workers.

The traffic is replayed in parts, between which the workers change.
"""

import json
import random

import pytest
from weirtest import capture, check, equal, wait_equal
from weirtest.billing import HOUR, QUERIES, differences, feed, wait_for_run
from weirtest.clusters import clustered
from weirtest.customers import LETTERS, MIDNIGHT, Customers
from weirtest.history_cluster import wait_settled
from weirtest.leaves import between
from weirtest.switches import replayed


class Operations:
    def __init__(self, cluster, directory, switches=3):
        self.cluster, self.directory = cluster, directory
        self.network = Customers(random.Random(1), polling=30)
        self.network.switches += [self.network.new_switch() for _ in range(switches - 3)]
        self.network.join_lag(self.network.switches[0])
        self.network.sent.clear()
        self.workers, self.sent, self.has_renumbered = {}, [], False

    def run(self, seconds):
        self.network.run(seconds)
        # Beside a long replay, the time that the previous node holds would look like a step of the clock.
        for earlier in self.cluster.ingests[-1:]:
            earlier.terminate(60)
        feed(self.cluster, self.directory, self.network.sent)
        self.sent += self.network.sent
        self.network.sent.clear()

    def start(self, *numbers):
        for number in numbers:
            self.workers[number] = self.cluster.add_worker(
                f"worker-{number}", "--history-dir", self.directory / f"history-{number}"
            )
        wait_settled(self.cluster, len(self.workers))

    def stop(self, number):
        equal("the worker stops", self.workers.pop(number).terminate(60), 0)
        wait_settled(self.cluster, len(self.workers))

    def rolling_restart(self):
        for number in list(self.workers):
            self.stop(number)
            self.run(30)
            self.start(number)
            self.run(30)

    def scale_out(self):
        for number in 4, 5:
            self.start(number)
            self.run(60)

    def scale_in(self):
        """Without a bucket, the history of the two workers can be read only after they have returned."""
        for number in 4, 5:
            self.stop(number)
            self.run(60)
        # The leader takes the polls that only they have for a gap.
        wait_for_run(self.cluster.front, "counter-gaps")
        self.start(4, 5)

    def kill(self):
        self.workers.pop(1).kill()
        wait_settled(self.cluster, len(self.workers))
        self.run(90)
        self.start(1)

    def renumber(self):
        self.has_renumbered = True
        for switch in self.network.switches:
            self.network.renumber(switch)
            self.network.send(switch, [], delay=2)

    def renumber_without_a_worker(self):
        self.stop(1)
        self.run(30)
        self.renumber()
        self.run(60)
        self.start(1)
        self.run(30)

    def hand_over_during_an_outage(self):
        """New workers get half of the shards, so none sees their ports under both names."""
        for number in list(self.workers):
            equal("the worker stops", self.workers.pop(number).terminate(60), 0)
        self.network.run(900)
        self.network.sent.clear()
        for switch in self.network.switches:
            self.network.reassign_port(switch)
        self.start(1, 2, 3, 4, 5, 6)

    def rows(self, path):
        """A renumbering in an hour with a move has a warning, although these figures are exact."""
        rows = self.cluster.front.json(path)["rows"]
        for row in rows if self.has_renumbered else []:
            row["warnings"] = [one for one in row["warnings"] if "approximate" not in one]
            if codes := [one for one in row.pop("warningCodes", []) if one["code"] != "approximate_hour"]:
                row["warningCodes"] = codes
        return rows

    def expect_bills_of_one_server(self):
        front = self.cluster.front
        with replayed(capture(self.directory / "all.pcap", self.sent)) as server:
            for node in server, front:
                for letter in LETTERS:
                    rule = json.dumps(self.network.rule(letter))
                    equal("a rule", node.ask(f"/label/{letter}/json", "PUT", body=rule).status, 204)
            wait_for_run(front, "counter-gaps")
            for query in QUERIES:
                path = f"/history/usage/ALL/json?{query}&{between(MIDNIGHT + HOUR - 1200, self.network.now - 30)}"
                check(f"{query} has traffic", server.json(path)["rows"][0]["in"]["p95"] > 0)
                wait_equal(query, lambda path=path: differences(self.rows(path), server.json(path)["rows"]), [])


def cluster_of(replicas):
    return clustered(workers=0, replicas=replicas, options=["--shards", 16, "--min-workers", 3])


@pytest.mark.budget(10)
@pytest.mark.parametrize(
    ("replicas", "names"),
    [
        (2, "rolling_restart"),
        (2, "rolling_restart renumber"),
        (2, "renumber_without_a_worker rolling_restart"),
        pytest.param(2, "scale_out renumber rolling_restart", marks=pytest.mark.exhaustive),
        pytest.param(2, "scale_out kill scale_in rolling_restart", marks=pytest.mark.exhaustive),
    ],
)
def test_bills_after_operations(directory, replicas, names):
    """The operations span the end of an hour, so they affect one that is stored and one that is not."""
    with cluster_of(replicas) as cluster:
        operations = Operations(cluster, directory)
        operations.start(1, 2, 3)
        operations.run(HOUR - 90)
        for name in names.split():
            getattr(operations, name)()
        operations.run(600)
        operations.expect_bills_of_one_server()


@pytest.mark.budget(10)
def test_bills_after_a_rolling_restart_with_one_replica(directory):
    """In a replay, time passes only for a worker with traffic, so there are switches enough for each."""
    with cluster_of(1) as cluster:
        operations = Operations(cluster, directory, switches=12)
        operations.start(1, 2, 3)
        operations.run(HOUR - 90)
        operations.rolling_restart()
        operations.run(600)
        operations.expect_bills_of_one_server()


@pytest.mark.budget(10)
def test_a_port_changes_its_customer_during_an_outage(directory):
    """The traffic of the gap may be that of either customer."""
    with cluster_of(1) as cluster:
        operations = Operations(cluster, directory)
        operations.start(1, 2, 3)
        operations.run(1200)
        operations.hand_over_during_an_outage()
        operations.run(600)
        path = f"/history/usage/ALL/json?n=1000&{between(MIDNIGHT, operations.network.now - 30)}"

        def volumes(node):
            wait_for_run(node, "counter-gaps")
            return {(row["agent"], row["ifname"]): row["in"]["bytes"] for row in node.json(path)["rows"]}

        def names_of_series(node):
            series = node.json(path.replace("usage/ALL", "metric/ALL/ifinoctets").replace("n=1000", "n=100&step=5m"))
            return {(one["agent"], one["dataSource"]): one["ifname"] for one in series["series"]}

        with replayed(capture(directory / "all.pcap", operations.sent)) as server:
            # The parts of the hour before and after the outage are rounded separately.
            wait_equal("the volumes", lambda: volumes(cluster.front), pytest.approx(volumes(server), rel=1e-3))
            equal("the names of the series", names_of_series(cluster.front), names_of_series(server))


@pytest.mark.budget(10)
def test_a_worker_misses_a_host_name_that_changes_back(directory):
    """The others divide the hour at both changes, which must not cut off the polls after its return."""
    with cluster_of(2) as cluster:
        operations = Operations(cluster, directory)
        network, names = operations.network, [switch.name for switch in operations.network.switches]
        operations.start(1, 2, 3)
        operations.run(1200)
        operations.stop(1)
        for suffix in "", "-new", "":
            for switch, name in zip(network.switches, names):
                switch.name = name + suffix
            operations.run(180)
        operations.start(1)
        operations.rolling_restart()
        operations.run(600)
        path = f"/history/usage/ALL/json?n=1000&{between(MIDNIGHT + 600, network.now - 30)}"

        def volume(node):
            return sum(row["in"]["bytes"] for row in node.json(path)["rows"])

        with replayed(capture(directory / "all.pcap", operations.sent)) as server:
            wait_equal("the volume", lambda: volume(cluster.front), pytest.approx(volume(server), rel=1e-3))
            expected = {(row["agent"], row["ifname"]): row["in"] for row in server.json(path)["rows"]}
            exact = [row for row in cluster.front.json(path)["rows"] if "approximate" not in str(row["warnings"])]
            wrong = [row for row in exact if row["in"] != expected[row["agent"], row["ifname"]]]
            equal("inexact rows without a warning", wrong, [])
