"""The history of a cluster equals that of one process, also across shard moves and a killed worker."""

import pytest
from weirtest import *
from weirtest.captures import replay, simulated
from weirtest.clusters import clustered
from weirtest.history_cluster import COUNTS, sending, wait_settled
from weirtest.history_samples import START, packet, totals
from weirtest.switches import replayed
from weirtest.wrong_clock import WrongClock


def test_same_as_one_process(directory):
    path = simulated(directory, 45).path
    (directory / "define.json").write_text(
        json.dumps(
            {
                "groups": {"racks": {"one": ["10.1.1.0/24"], "rest": ["0.0.0.0/0"]}},
                "topology": {"links": {"a": {"node1": "leaf1", "port1": "swp49", "node2": "spine1", "port2": "swp1"}}},
            }
        )
    )
    options = ["--define", directory / "define.json", "--http-hostname", "127.0.0.1"]
    queries = [
        f"flows/ALL/json?keys=ipsource,ipdestination&aggMode={mode}"
        for mode in ["max", "min", "sum", "avg", "edge", "core", "agent", "ports", "direction"]
    ]
    queries += [
        f"flows/ALL/json?keys=group:ipsource:racks&aggMode=sum&value={value}"
        for value in ["avg:bytes", "last:bytes", "count:tcpsourceport"]
    ]
    queries += [
        "flows/leaf1/csv?keys=ifname:inputifindex,link:outputifindex&step=5s",
        "flows/EDGE/json?keys=node:agent",
        "flows/ALL/json?keys=reason&dropped=true",
        "metric/ALL/sum:ifinoctets,avg:ifinpkts,max:ifoututilization,ifoutoctets/json?n=5",
        "metric/CORE/ifinoctets/csv",
        "usage/ALL/csv?n=5&step=5m",
        "usage/EDGE/csv?sum=true&ifspeed=1e9",
        "capture/ALL/pcapng",
    ]
    with (
        replayed(path, *options) as server,
        clustered(workers=3, replicas=2, options=[*options, "--shards", 16]) as cluster,
    ):
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 60)
        wait_until(
            "the workers have everything", lambda: cluster.front.json("/agents/json") == server.json("/agents/json"), 30
        )
        for query in queries:
            one, many = (node.get(f"/history/{query}").body for node in (server, cluster.front))
            if "/json" in query:
                # Only the number of shards differs.
                one, many = (
                    {**json.loads(body), "gaps": [(gap["from"], gap["to"]) for gap in json.loads(body)["gaps"]]}
                    for body in (one, many)
                )
            check(f"{query} has data", one.get("flows", one.get("series")) if "/json" in query else len(one) > 200)
            equal(query, many, one)


@pytest.mark.parametrize("replicas", [1, 2])
def test_moves_and_death(replicas):
    with clustered(workers=2, replicas=replicas, options=["--shards", 16]) as cluster:
        with sending(cluster) as sender:
            cluster.add_worker("worker-3")
            wait_settled(cluster, 3)
            sender.send_more()
            if replicas == 2:
                cluster.workers[0].kill()
                wait_settled(cluster, 2)
        wait_equal("every datagram is counted once", lambda: totals(cluster.front, COUNTS), sender.expected)
        equal("without gaps", cluster.front.json("/history/json")["gaps"], [])
        if replicas == 1:
            cluster.workers[0].kill()
            response = cluster.front.get(f"/history/flows/ALL/json?{COUNTS}")
            check(
                "a dead worker's history is a gap",
                any(gap["missingShards"] < gap["shards"] for gap in response.json["gaps"]),
                response.text,
            )
            check("which the header reports", response.headers["weir-shards"] != "16/16", response.headers)
            equal(
                "and which a client can refuse",
                cluster.front.ask("/history/flows/ALL/json", headers={"weir-require": "complete"}).status,
                503,
            )


@pytest.mark.skipif(not WrongClock.is_possible(), reason="no C compiler")
def test_clock_step_on_an_ingest_node(directory):
    clock = WrongClock(directory, 0)
    began = time.time()
    with clustered(workers=1, options=["--shards", 16]) as cluster:
        with sending(cluster, env=clock.environment) as sender:
            clock.set(-900)
            # Long enough for the node to announce its time, and to read the leader's.
            wait_until("six seconds of traffic", lambda: sender.rounds > 300, 30)
        status = cluster.front.json("/history/json")
        check("no earlier time is recorded again", status["from"] >= 1000 * began, status)
        wait_equal("no sample is lost", lambda: totals(cluster.front, COUNTS), sender.expected)


def test_server_continues_the_directory_of_a_worker(directory):
    with clustered(workers=0, options=["--shards", 16]) as cluster:
        worker = cluster.add_worker("worker-1", "--history-dir", directory)
        cluster.wait_map(1)
        with sending(cluster) as sender:
            pass
        wait_equal("the worker has everything", lambda: totals(cluster.front, COUNTS), sender.expected)
        cluster.ingests[0].kill()
        worker.terminate(60)
    with serving("--sflow-port", "0", "--history-dir", directory) as server:
        sender.port = server.sflow
        sender.turn()
        wait_equal("the server has the old traffic and the new", lambda: totals(server, COUNTS), sender.expected)


def test_changed_number_of_shards(directory):
    agents = [f"10.0.0.{number}" for number in range(1, 33)]
    for run, shards in enumerate([16, 24], 1):
        with clustered(workers=0, options=["--shards", shards, "--min-workers", 2]) as cluster:
            for name in ("worker-1", "worker-2"):
                cluster.add_worker(name, "--data-dir", directory / name)
            cluster.wait_map(2)
            datagrams = [
                (n, agent, datagram(agent, n, packet(n))) for n in range(20 * run, 20 * run + 10) for agent in agents
            ]
            cluster.add_ingest("ingest-1", *replay(capture(directory / "a.pcap", datagrams))).wait_line("replayed ", 60)
            wait_equal(
                f"{shards} shards: every datagram is counted once",
                lambda: totals(cluster.front, COUNTS),
                dict.fromkeys(agents, 10_000 * run),
            )
            equal(
                "a query of one agent finds its shards",
                {totals(cluster.front, COUNTS, agent)[agent] for agent in agents[:8]},
                {10_000 * run},
            )
            equal(
                "the first run has no gaps",
                cluster.front.json(f"/history/flows/ALL/json?from={START + 20_000}&to={START + 29_000}")["gaps"],
                [],
            )
            for worker in cluster.workers:
                worker.signal(signal.SIGTERM)
            for worker in cluster.workers:
                worker.wait_exit(60)
