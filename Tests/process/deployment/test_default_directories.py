"""Without any option, servers and nodes store their data, each in a directory that it finds again."""

import pytest
from weirtest import *
from weirtest.captures import replay
from weirtest.clusters import Cluster, Coordinator, Node
from weirtest.history_cluster import COUNTS, Sender, sending, wait_settled
from weirtest.history_samples import totals

SFLOW = ["--sflow-port", "0"]


def define_flow(server):
    equal("a flow is defined", server.ask("/flow/mine/json", "PUT", body='{"value": "frames"}').status, 204)


def names(directory):
    return sorted(path.name for path in directory.iterdir())


def test_a_restart_loses_nothing(directory):
    with serving(*SFLOW, "--executors", 3, env=default_state(directory)) as server:
        define_flow(server)
        sender = Sender(server.sflow)
        sender.turn()
        wait_equal("the traffic is recorded", lambda: totals(server, COUNTS), sender.expected)
        equal("exit status", server.terminate(60), 0)
    equal("the directory is private", (directory / "weir").stat().st_mode & 0o777, 0o700)
    # The number of shards follows that of the executors.
    with serving(*SFLOW, "--executors", 2, env=default_state(directory)) as server:
        equal("the definitions", list(server.json("/flow/json")), ["mine"])
        equal("the history", totals(server, COUNTS), sender.expected)


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({"XDG_STATE_HOME": "relative", "HOME": "{}"}, ".local/state/weir"),
        ({"STATE_DIRECTORY": "{}/first:{}/second"}, "first"),
    ],
)
def test_location(directory, variables, expected):
    given = {name: value.replace("{}", str(directory)) for name, value in variables.items()}
    with serving(*SFLOW, env=default_state(directory) | given, cwd=directory) as server:
        define_flow(server)
    equal("the definitions", list(directory.rglob("flows.json")), [directory / expected / "flows.json"])


def test_a_demo_a_replay_and_dev_null_store_nothing(directory):
    path = capture(directory / "a.pcap", [(0, "192.0.2.1", datagram("192.0.2.1", 1))])
    for options in BRIEF_DEMO, replay(path), [*SFLOW, "--data-dir", os.devnull]:
        with serving(*options, env=default_state(directory), cwd=directory) as server:
            define_flow(server)
            equal("exit status", server.terminate(60), 0)
        equal(f"files after {options}", names(directory), ["a.pcap"])


def test_a_second_server_is_told_what_to_do(directory):
    command = ["serve", "--http-port", "0", *SFLOW]
    with serving(*SFLOW, env=default_state(directory)):
        with running(*command, env=default_state(directory)) as second:
            equal("exit status", second.wait_exit(), 1)
        for text in f"{directory}/weir is in use by another Weir server", "--data-dir":
            check(f"the error says {text}", text in second.errors[-1], second.errors)
        with running(*command, "--check", env=default_state(directory)) as checked:
            equal("--check passes beside a running server", checked.wait_exit(), 0)


class DefaultCluster(contextlib.ExitStack):
    """Nodes with no option for their names, store or directories."""

    def __init__(self, base, *options):
        super().__init__()
        self.base, self.ingests, self.node_options = base, [], []
        self.front = self.start(DefaultCoordinator, "coordinator", "--http-port", 0, "--cluster-port", 0, *options)
        self.front.http = int(self.front.ready["http"])
        self.addresses = ["--coordinator", f"127.0.0.1:{self.front.cluster}"]
        self.callback(lambda: [node.kill() for node in self.ingests])

    def start(self, kind, *arguments):
        # Nothing may depend on the working directory.
        node = kind(*arguments, env=default_state(self.base), cwd=self.enter_context(temporary_directory()))
        self.callback(node.kill)
        return node

    def add_worker(self, *options):
        return self.start(Node, "worker", *self.addresses, *options)

    wait_map = Cluster.wait_map


class DefaultCoordinator(Rest, Node):
    status = Coordinator.status


def test_a_cluster_loses_nothing(directory):
    with DefaultCluster(directory, "--shards", 20, "--min-workers", 3) as cluster:
        workers = [cluster.add_worker(), cluster.add_worker(), cluster.add_worker("--name", "../a")]
        wait_settled(cluster, 3)
        define_flow(cluster.front)
        with sending(cluster) as sender:
            pass
        wait_equal("the traffic is recorded", lambda: totals(cluster.front, COUNTS), sender.expected)
        for node in cluster.ingests[0], cluster.front, *workers:
            node.signal(signal.SIGTERM)
        equal("exit statuses", [node.wait_exit(60) for node in (cluster.front, *workers)], [0] * 4)
    equal("the workers' directories", names(directory / "weir/workers"), ["%2E.%2Fa", "1", "2"])
    with DefaultCluster(directory) as cluster:
        restarted = [cluster.add_worker(*options) for options in ([], [], ["--name", "../a"])]
        equal("the workers retain their names", [node.name for node in restarted], [node.name for node in workers])
        wait_equal("the history", lambda: totals(cluster.front, COUNTS), sender.expected, 30)
        equal("the definitions", list(cluster.front.json("/flow/json")), ["mine"])
        with running("worker", *cluster.addresses, "--name", "../a", env=default_state(directory)) as twin:
            equal("a worker with the same name ends", twin.wait_exit(), 1)
        check("and says why", "in use by another worker" in twin.errors[-1], twin.errors)


def test_unnamed_workers_have_distinct_and_lasting_names(directory):
    persistent = [["--history-dir", directory / name] for name in "ab"]
    with DefaultCluster(directory, "--shards", 8) as cluster:
        workers = [cluster.add_worker(*options) for options in persistent + [["--history-disk-max", 0]] * 2]
        equal("different names", len({node.name for node in workers}), len(workers))
    with DefaultCluster(directory) as cluster:
        restarted = [cluster.add_worker(*options) for options in persistent]
        equal("the names after a restart", [node.name for node in restarted], [node.name for node in workers[:2]])


def test_named_clusters_share_nothing(directory):
    homes = {"weir": directory / "weir", "lab": directory / "weir/clusters/lab"}
    with contextlib.ExitStack() as ends:
        for name, home in homes.items():
            cluster = ends.enter_context(DefaultCluster(directory, "--cluster-name", name, "--shards", 8))
            cluster.add_worker("--cluster-name", name)
            wait_until(f"{name} has a password", (home / "coordinator/admin-password").exists, 30)
        equal("the workers' directories", [names(home / "workers") for home in homes.values()], [["1"], ["1"]])
        passwords = {(home / "coordinator/admin-password").read_text() for home in homes.values()}
        equal("different passwords", len(passwords), 2)


def test_a_store_in_the_working_directory_remains_in_use(directory):
    (directory / "weir-cluster").mkdir()
    ports = ["--http-port", 0, "--cluster-port", 0]
    with running("coordinator", *ports, env=default_state(directory), cwd=directory):
        wait_until("the store is written", lambda: names(directory / "weir-cluster"))
    check("there is no second store", not (directory / "weir/coordinator/cluster").exists())
