"""Workloads through the REST API: key functions as of a sample's time, hosts, persistence, limits, and a cluster with a
failover."""

from weirtest import *
from weirtest.assignments import LOCAL, MINUTE, intervals, listed, many, owner, post, put
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.history_samples import START, packet, totals
from weirtest.switches import Network, frame, replayed


def fabric(directory):
    """10.1.0.1 sends to 10.2.0.1 (gpu3) once per second. It moves from gpu1 to gpu2 after 30 seconds."""
    network = Network()
    for number in (1, 2, 3):
        for seconds in (0, 20, 40, 59):
            network.describe(seconds, f"gpu{number}.example.net", {2: number})
    network.receive("leaf1", 1, frame(1, 100, ttl=64), times=range(30))
    network.receive("leaf1", 2, frame(2, 100, ttl=64), times=range(30, 60))
    network.receive("spine", 1, frame(100, 101, ttl=63), times=range(60))
    network.receive("leaf2", 1, frame(102, 3, ttl=61), times=range(60))
    # What gpu1 forwards to a container has its MAC address, but another machine's IP address.
    network.receive("gpu1.example.net", 2, frame(1, 50, ttl=60, addresses=("10.3.0.1", "172.17.0.2")))
    return network.write(directory / "fabric.pcap"), network.agent("spine")


def test_history_has_the_owner_of_its_time(directory):
    path, spine = fabric(directory)

    def verify(server):
        equal(
            "names",
            totals(server, f"keys=null:[workload:ipsource]:-&{MINUTE}", spine),
            {"a": 10_000, "b": 25_000, "-": 25_000},
        )
        equal("labels", totals(server, f"keys=workload:ipsource:team&{MINUTE}", spine), {"red": 10_000})
        equal(
            "a filter",
            totals(server, f"keys=workload:ipdestination&filter=workload:ipsource=b&{MINUTE}", spine),
            {"storage": 25_000},
        )
        equal(
            "beside the agent's names",
            totals(server, f"keys=workload:ipsource,null:[node:agent]:-&{MINUTE}", spine),
            {"a,-": 10_000, "b,-": 25_000},
        )

    with replayed(path, "--data-dir", directory / "data") as server:
        put(server, "a", addresses=["10.1.0.1"], start=START + 5_000, labels={"team": "red"})
        put(server, "b", addresses=["10.1.0.1"], start=START + 15_000, end=START + 40_000)
        put(server, "storage", addresses=["10.2.0.0/16"], start=0)
        verify(server)
        server.terminate()
    # Only the compact form is on disk, where samples with the same header share a result.
    with serving(*LOCAL, "--data-dir", directory / "data") as server:
        verify(server)


def verify_hosts(server, spine):
    put(server, "first", hosts=["GPU1", "absent"], start=START + 10_000)
    put(server, "second", hosts=["gpu2.example.net", "gpu3"], start=START, end=START + 55_000)
    wait_equal(
        "a spine's samples have the owners of the hosts",
        lambda: totals(server, f"keys=workload:ipsource,workload:ipdestination&{MINUTE}", spine),
        {"first,second": 20_000, "second,second": 25_000},
        40,
    )
    equal(
        "learned addresses",
        server.json("/workload/first/json")["hostAddresses"],
        {"GPU1": ["10.1.0.1", "10.9.0.1"], "absent": []},
    )
    equal("search by a learned address", [one["name"] for one in listed(server, "search=10.2.0.1")], ["second"])


def test_hosts(directory):
    path, spine = fabric(directory)
    with replayed(path) as server:
        verify_hosts(server, spine)
    with clustered() as cluster:
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 60)
        verify_hosts(cluster.front, spine)


def test_requests():
    with serving(*LOCAL) as server:
        put(server, "a", addresses=["2001:db8::/64"], labels={"team": "Vision"})
        first = intervals(server, "a")
        put(server, "a", addresses=["2001:db8::/64"], labels={"team": "Vision"})
        equal("a repeated request changes nothing", intervals(server, "a"), first)
        equal(
            "search",
            [len(listed(server, f"search={text}")) for text in ("vISI", "2001:db8::5", "2001:db9::5", "x")],
            [1, 1, 0, 0],
        )
        put(server, "a", addresses=["10.0.0.1"], start=1000)
        put(server, "a", addresses=["10.0.0.2"], start=2000)
        put(server, "a", end=3000)
        equal("one assignment at a time", intervals(server, "a"), [(1000, 2000), (2000, 3000)])
        equal(
            "half-open intervals",
            [owner(server, "10.0.0.2", at) for at in (1999, 2000, 2999, 3000)],
            [None, "a", "a", None],
        )
        equal("by time", [one["start"] for one in listed(server, "from=2000&to=2001")], [2000])
        valid = {"name": "b", "addresses": ["10.0.0.1"]}
        for wrong in [
            {"addresses": []},
            {"addresses": ["10.0.0.0/33"]},
            {"hosts": "x"},
            {"start": 1e300},
            {"start": -1},
            {"start": 5, "end": 5},
            {"labels": {"a": []}},
            {"name": "a\nb"},
            {"name": "x" * 513},
            {"adresses": []},
            {"hosts": [f"{n:0400}" for n in range(2000)]},
        ]:
            equal(f"{wrong}"[:60], post(server, [valid, valid | {"name": "c"} | wrong]).status, 400)
        equal("nothing of an invalid request is applied", server.ask("/workload/b/json").status, 404)
        equal(
            "delete one",
            (server.ask("/workload/a/json?start=2000", "DELETE").status, intervals(server, "a")),
            (204, [(1000, 2000)]),
        )
        equal("delete all", [server.ask("/workload/a/json", "DELETE").status for _ in range(2)], [204, 404])


def test_journal_is_compacted_and_survives_a_crash(directory):
    options = [*LOCAL, "--data-dir", directory]
    with serving(*options) as server:
        post(server, many(range(600), start=1))
        server.ask("/workload/w599/json", "DELETE")
        for turn in range(20):
            post(server, many(range(500), start=1, labels={"turn": str(turn)}))
        server.ask("/workload/w0/json", "DELETE")
        expected = listed(server)
    check("old pages are deleted", len(list(directory.glob("workloads-*"))) < 8)
    (directory / "workloads-1000.json").write_text("damaged")
    with serving(*options) as server:
        check("every confirmed change is restored", listed(server) == expected and len(expected) == 598)
        equal("damage is reported", server.json("/workloads/json")["status"]["complete"], False)


def test_memory_limit():
    with serving(*LOCAL, "--workloads-memory", "96K") as server:
        post(server, many(range(50), start=1, end=2) + many(range(50, 60), start=1, end=3))
        equal("too many active workloads", (post(server, many(range(100, 300))).status, len(listed(server))), (507, 60))
        equal("fewer", post(server, many(range(100, 180))).status, 204)
        equal("evict the oldest", len(listed(server, "from=2")), 90)
        check("which is counted", server.json("/workloads/json")["status"]["evicted"] == 140 - len(listed(server)) > 0)


def test_retention(directory):
    with replayed(fabric(directory)[0], "--workloads-retention", "1") as server:
        post(
            server,
            [
                {"name": "in-history", "addresses": ["10.0.0.1"], "start": 1, "end": START + 5000},
                {"name": "superseded", "addresses": ["10.0.0.2"], "start": 1},
                {"name": "old", "addresses": ["10.0.0.2"], "start": 2, "end": 3},
                {"name": "open", "addresses": ["10.0.0.3", "10.0.0.4"], "start": 1},
                {"name": "successor", "addresses": ["10.0.0.4"], "start": 2, "end": 3},
            ],
        )
        wait_equal(
            "what the history cannot need expires",
            lambda: {one["name"] for one in listed(server)},
            {"in-history", "open", "successor"},
        )
        equal("no previous owner returns", [owner(server, "10.0.0.2"), owner(server, "10.0.0.4")], [None, None])


def test_live_flows_across_a_failover():
    with clustered(coordinators=2) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        wait_until("the ingest node has the map", lambda: ingest.probe("/readyz") == 200)
        follower, leader = sorted(cluster.coordinators, key=lambda node: node.leads)
        follower.ask(
            "/flow/owners/json",
            "PUT",
            body=json.dumps({"keys": "workload:ipsource,agent", "value": "frames", "t": 600}),
        )
        sequence = iter(range(1, 10**6))

        def agents_with(name):
            number = next(sequence)
            send_udp(
                int(ingest.ready["sflow"]), [datagram(f"10.8.0.{n}", number, packet(number)) for n in range(1, 17)]
            )
            return sum(
                flow["key"].startswith(f"{name},")
                for flow in follower.json("/activeflows/ALL/owners/json?maxFlows=100")
            )

        put(follower, "before", addresses=["10.0.0.1"])
        wait_equal("all workers have the assignment", lambda: agents_with("before"), 16)
        leader.kill()
        wait_equal("the new leader has it", lambda: owner(follower, "10.0.0.1"), "before", 60)
        put(follower, "after", addresses=["10.0.0.1"])
        wait_equal("the workers follow the new leader", lambda: agents_with("after"), 16, 30)
        equal("the history has both", set(totals(follower, "keys=workload:ipsource")), {"before", "after"})
