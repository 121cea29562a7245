"""Machines whose clocks are wrong, and are set right while datagrams come: no value disappears, and no rate is
wrong."""

import pytest
from weirtest.clusters import *
from weirtest.traffic import *
from weirtest.wrong_clock import *

pytestmark = pytest.mark.timeout(170)

AGENTS = 50


class HostAgent(Agent):
    """Its uptime is in whole seconds, as hosts report it: then rates go by the times of arrival."""

    def percent(self, round: int) -> int:
        return 20

    def uptime(self, milliseconds: int) -> int:
        return milliseconds - milliseconds % 1000


@contextlib.contextmanager
def traffic(port):
    sender = Traffic(port, AGENTS, 0)
    sender.agents = [HostAgent(number) for number in range(AGENTS)]
    sender.start()
    try:
        yield sender
    finally:
        sender.stop()


def look(server):
    """Number of ports, and the largest utilisation."""
    answer = server.ask("/metric/ALL/max:ifinutilization/json")
    value = answer.json[0] if answer.status == 200 else {}
    return value.get("metricN", 0), value.get("metricValue", 0)


def check_values(what, server, sender, rounds=6):
    """The utilisation is 20 % all the time. A delayed receiver may make two samples seem close together."""
    goal, seen = sender.rounds + rounds, []
    while sender.rounds < goal:
        seen.append(look(server))
        time.sleep(0.05)
    equal(f"{what}: all ports are there all the time", {ports for ports, _ in seen}, {AGENTS})
    largest = max(value for _, value in seen)
    check(f"{what}: rates stay what they are", largest < 60, largest)


def one_process(folder):
    for begin, end in [(70, 0), (0, 70)]:
        clock = WrongClock(folder, begin)
        with serving("--sflow-port", "0", env=clock.environment) as server, traffic(server.sflow) as sender:
            wait_until("all ports are seen", lambda: look(server)[0] == AGENTS)
            clock.set(end)
            check_values(f"a clock goes from {begin} to {end} s ahead", server, sender)


def a_cluster(folder):
    """An ingest node's clock is wrong from the beginning, and set right later."""
    for seconds in (-120, 70):
        clock = WrongClock(folder, seconds)
        with clustered(workers=2) as cluster:
            cluster.ingests.append(
                Node("ingest", *cluster.addresses, "--name", "ingest-1", "--sflow-port", "0", env=clock.environment)
            )
            with traffic(int(cluster.ingests[0].ready["sflow"])) as sender:
                what = f"an ingest node's clock is {seconds} s ahead"
                wait_until(f"{what}: all ports are seen", lambda: look(cluster.front)[0] == AGENTS, 20)
                check_values(what, cluster.front, sender)
                clock.set(0)
                check_values(f"{what}, and set right", cluster.front, sender)


@pytest.mark.skipif(not WrongClock.is_possible(), reason="no C compiler")
def test_a_wrong_clock_is_reported(directory):
    """An ingest node has the time of its first leader, so it differs from a successor whose clock is 70 s ahead."""
    clock = WrongClock(directory, 70)
    with clustered(workers=1) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        wait_equal("the ingest node has joined", lambda: ingest.probe("/readyz"), 200)
        options = ["--cluster-port", cluster.front.cluster, *cluster.options]
        cluster.front.terminate()
        leader = Coordinator(cluster.store, *options, env=clock.environment)
        cluster.coordinators.append(leader)

        def wrong_clocks():
            return leader.get("/metric/ALL/max:ifinutilization/json").headers["weir-wrong-clocks"]

        wait_equal("responses say so", wrong_clocks, "1", 20)
        metric = 'sflow_cluster_member_clock_ahead_seconds{name="ingest-1",role="ingest"} '
        lines = leader.get("/prometheus/cluster/txt").text.splitlines()
        ahead = [float(line.removeprefix(metric)) for line in lines if line.startswith(metric)]
        check("Prometheus has it", len(ahead) == 1 and -75 < ahead[0] < -65, ahead)


def test_clocks():
    if not WrongClock.is_possible():
        return skip("clocks", "no C compiler")
    with temporary_directory() as folder:
        one_process(folder)
        a_cluster(folder)
