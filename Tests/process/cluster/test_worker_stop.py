"""A stopping worker waits for a handover only while another worker can take its shards."""

import signal

import pytest
from weirtest import counters_sample, datagram, equal, generic_interface, send_udp, wait_equal, wait_until
from weirtest.clusters import Cluster, Node, clustered

# Well below the 20 seconds that a worker allows for a handover.
PROMPT_SECONDS = 12
OPTIONS = ["--shards", 16]


def handover_warnings(worker: Node) -> list[str]:
    return [line for line in worker.errors if "Shard handover" in line]


def stop_workers(cluster: Cluster) -> None:
    for worker in cluster.workers:
        worker.signal(signal.SIGTERM)
    for worker in cluster.workers:
        equal(f"exit status of {worker.name}", worker.wait_exit(PROMPT_SECONDS), 0)


def check_skipped(worker: Node) -> None:
    wait_until("the worker logs the lost state", lambda: handover_warnings(worker))
    equal("reason", ["no coordinator accepts this worker" in line for line in handover_warnings(worker)], [True])


@pytest.mark.parametrize("workers", [1, 3])
def test_no_other_worker_remains(workers: int) -> None:
    with clustered(workers=workers, options=OPTIONS) as cluster:
        stop_workers(cluster)


def test_all_coordinators_have_stopped() -> None:
    with clustered(workers=2, coordinators=2, options=OPTIONS) as cluster:
        for coordinator in cluster.coordinators:
            equal("exit status of a coordinator", coordinator.terminate(30), 0)
        stop_workers(cluster)
        check_skipped(cluster.workers[0])


def test_all_nodes_stop_at_once() -> None:
    with clustered(workers=3, coordinators=2, options=OPTIONS) as cluster:
        for coordinator in cluster.coordinators:
            coordinator.signal(signal.SIGTERM)
        stop_workers(cluster)


def test_the_coordinator_refuses_the_worker() -> None:
    with clustered(workers=2, options=OPTIONS) as cluster:
        port = cluster.front.cluster
        cluster.front.kill()
        cluster.add_coordinator("stranger", "--cluster-name", "other", "--cluster-port", port)
        stop_workers(cluster)
        check_skipped(cluster.workers[0])


def test_the_handover_outlasts_a_failover() -> None:
    agents = {f"192.0.2.{number}" for number in range(1, 41)}
    with clustered(workers=2, coordinators=2, options=OPTIONS) as cluster:
        ingest = cluster.add_ingest("ingest", "--sflow-port", 0)
        wait_equal("the ingest node is ready", lambda: ingest.probe("/readyz"), 200)
        sample = counters_sample(1, 0, 1, generic_interface(1))
        send_udp(int(ingest.ready["sflow"]), [datagram(agent, 1, sample) for agent in agents])
        wait_equal("all agents are known", lambda: set(cluster.front.json("/agents/json")), agents)
        equal("exit status of the ingest node", ingest.terminate(30), 0)

        leaving, staying = cluster.workers
        # The new leader then hears of the leaving worker first.
        staying.signal(signal.SIGSTOP)
        next(node for node in cluster.coordinators if node.leads).kill()
        leaving.signal(signal.SIGTERM)
        wait_until("the leaving worker joins the new leader", lambda: is_draining(cluster, leaving))
        staying.signal(signal.SIGCONT)

        equal("exit status", leaving.wait_exit(30), 0)
        equal("warnings", handover_warnings(leaving), [])
        cluster.wait_map(1)
        equal("no agent is lost", set(cluster.front.json("/agents/json")), agents)


def is_draining(cluster: Cluster, worker: Node) -> bool:
    response = cluster.front.ask("/cluster/json")
    members = response.json.get("members", []) if response.status == 200 else []
    return any(member["name"] == worker.name and member["state"] == "draining" for member in members)
