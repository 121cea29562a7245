"""Owners stay correct when addresses move, requests come late, and nodes or the store fail."""

import itertools
import re

from weirtest import *
from weirtest.assignments import LOCAL, host_capture, intervals, listed, many, owner, post, put
from weirtest.clusters import clustered
from weirtest.history_samples import START
from weirtest.pod_watcher import pod, source_up, watching
from weirtest.switches import Network, frame, replayed

X, Y = "10.0.0.1", "10.0.0.2"


def test_moved_address_retains_its_past(directory):
    for name, times in [("old", (0, 20)), ("new", (100, 120))]:
        path, address = host_capture(directory, name, times)
        with replayed(path, "--data-dir", directory / "data") as server:
            put(server, name, hosts=[name], start=START)
            wait_equal("the host has the address", lambda address=address: owner(server, address), name, 40)
            equal("the first owner", owner(server, address, START + 10_000), "old")
            server.terminate()


def test_shared_address_has_no_owner(directory):
    network, hosts = Network(), [f"web{number}" for number in range(12)]
    for number, host in enumerate(hosts):
        network.describe(0, host, {2: number})
        network.receive("leaf", number + 1, frame(number, 100, ttl=64), times=[number + 1])
    with replayed(network.write(directory / "anycast.pcap")) as server:
        put(server, "web", hosts=hosts, start=START)
        wait_equal("the first host is learned", lambda: owner(server, "10.1.0.1", START + 500), "web", 40)
        equal("but not the last", owner(server, "10.1.0.1"), None)


def test_idle_hosts_do_not_fill_the_table(directory):
    network = Network()
    for number in range(300):
        network.describe(1, f"gpu{number}", {2: number})
    with replayed(network.write(directory / "hosts.pcap"), "--workloads-memory", "64K") as server:
        for host in ("gpu7", "gpu299"):
            put(server, host, hosts=[host], start=START)
            wait_equal("the host is resolved", lambda host=host: owner(server, network.agent(host)), host, 40)
            equal("and found", [one["name"] for one in listed(server, f"search={network.agent(host)}")], [host])


def test_move_between_idle_hosts_beyond_the_limit(directory):
    network = Network()
    for number, seconds in itertools.product(range(100), range(0, 121, 20)):
        network.describe(seconds, f"gpu{number}", {2: number})
    moved = [f"10.1.0.{number}" for number in range(1, 21)]
    for address, (host, times) in itertools.product(moved, [(1, range(10, 30)), (2, range(40, 60))]):
        network.receive("leaf", host, frame(host, 200, ttl=64, addresses=(address, "10.2.0.1")), times=times)
    with replayed(network.write(directory / "hosts.pcap"), "--workloads-memory", "64K") as server:
        for host in ("gpu7", "gpu1"):
            put(server, host, hosts=[host], start=START)
            wait_equal("the host is resolved", lambda host=host: owner(server, network.agent(host)), host, 40)
        wait_equal("before", lambda: {owner(server, address, START + 20_000) for address in moved}, {"gpu1"}, 40)
        equal("after", {owner(server, address, START + 50_000) for address in moved}, {None})


def test_two_spellings_of_a_host(directory):
    path, address = host_capture(directory, "gpu1", (0, 20))
    with replayed(path) as server:
        put(server, "a", hosts=["gpu1"], start=START)
        put(server, "b", hosts=["gpu1.example.net"], start=START + 1000, end=START + 2000)
        wait_equal(
            "the first does not resume",
            lambda: [owner(server, address, START + at) for at in (500, 1500, 2500)],
            ["a", "b", None],
            40,
        )


def test_hosts_without_history_are_reported(directory):
    path, _ = host_capture(directory, "gpu1", (0, 20))
    with replayed(path, "--history-memory", "0") as server:
        put(server, "a", hosts=["gpu1"], start=START)
        wait_equal("the source is down", lambda: source_up(server, "hosts"), ["0"], 40)


def test_stale_pod(directory):
    new = pod("new", X)
    new["status"]["startTime"] = "2025-01-02T00:00:00Z"
    with watching(directory, [new, pod("other", Y), pod("stale", X)]) as (api, server):
        wait_until("the pods are listed", lambda: api.versions)
        equal("the later pod has the address", owner(server, X), "ml/new")
        for count, kind in enumerate(["MODIFIED", "DELETED"], 2):
            api.events.put({"type": kind, "object": pod("stale", X, labels={"team": "red"})})
            api.events.put(None)
            wait_equal("the event is applied", lambda: len(api.versions), count)
            equal(kind, owner(server, X), "ml/new")


def test_late_requests():
    with serving(*LOCAL) as server:
        put(server, "job", hosts=["h1"], start=1000, end=2000)
        for body in [{"hosts": ["h2"]}, {"hosts": ["h1"]}, {}]:
            equal(f"an end without a start: {body}", post(server, [{"name": "job", "end": 9000, **body}]).status, 400)
        put(server, "job", hosts=["h2"], start=3000)
        put(server, "job", hosts=["h1"], start=1000)
        put(server, "job", hosts=["h2"], end=4000)
        equal("both assignments are intact", intervals(server, "job"), [(1000, 2000), (3000, 4000)])


def test_reclaimed_address(directory):
    def owners(server):
        return [owner(server, X, at) for at in (1500, 2500, 3500, "now")]

    with serving(*LOCAL, "--data-dir", directory) as server:
        put(server, "a", addresses=[X, Y], start=1000)
        put(server, "b", addresses=[X], start=2000, end=3000)
        put(server, "a", addresses=[X, Y])
        equal("it is reclaimed from now on", owners(server), ["a", "b", None, "a"])
    with serving(*LOCAL, "--data-dir", directory) as server:
        equal("after a restart", owners(server), ["a", "b", None, "a"])


def test_shared_assignment(directory):
    with serving(*LOCAL, "--data-dir", directory) as server:
        equal("not a Boolean", post(server, [{"name": "a", "addresses": [X], "shared": "yes"}]).status, 400)
        put(server, "long", addresses=[X], start=1, shared=True)
        post(server, many(range(200), addresses=[X], start=2, end=3))
        put(server, "long", addresses=[X], shared=True)
        equal("a repetition changes nothing", intervals(server, "long"), [(1, None)])
    with serving(*LOCAL, "--data-dir", directory, "--workloads-memory", "96K") as server:
        equal("it resumes, also after a restart", owner(server, X), "long")
        put(server, "other", addresses=[Y])
        check("the short ones can be evicted", server.json("/workloads/json")["status"]["evicted"] > 0)
        put(server, "long", addresses=[Y], start=10)
        equal("its next assignment leaves its past", [owner(server, X, at) for at in (5, 10)], ["long", None])


def test_eviction_of_nested_assignments():
    with serving(*LOCAL, "--workloads-memory", "96K") as server:
        for name, start, end in [("outer", 1, 4 * 10**12), ("b", 2, 3), ("c", 4, 5)]:
            put(server, name, addresses=[X], start=start, end=end)
        post(server, many(range(200), start=1, end=9))
        check("others are evicted", server.json("/workloads/json")["status"]["evicted"] > 0)
        equal("owners", [owner(server, X, at) for at in (2, 3, 4)], ["b", "outer", "c"])


def test_repetitions_in_a_request_are_limited():
    with serving(*LOCAL) as server:
        response = post(server, many(range(10_001), addresses=[X]))
        check("it is rejected", response.status == 400 and "more than 10000" in response.text, response.text)


def test_lost_pages_are_reported(directory):
    with serving(*LOCAL, "--data-dir", directory) as server:
        post(server, many(range(200)))
        for path in list(directory.glob("workloads-*")):
            path.unlink()
        put(server, "a", addresses=[X])
    with serving(*LOCAL, "--data-dir", directory) as server:
        equal(
            "the rest is partial",
            (len(listed(server)), server.json("/workloads/json")["status"]["complete"]),
            (1, False),
        )


def test_history_needs_the_assignments(directory):
    network = Network()
    network.receive("leaf", 1, frame(1, 2))
    unreadable = directory / "workloads-0.json"
    unreadable.symlink_to(unreadable)
    with replayed(network.write(directory / "leaf.pcap"), "--data-dir", directory) as server:

        def statuses():
            return [
                server.ask(f"/history/flows/ALL/json?keys={key}").status for key in ("ipsource", "workload:ipsource")
            ]

        equal("before they are loaded", statuses(), [200, 503])
        unreadable.unlink()
        wait_equal("afterwards", statuses, [200, 200])


def test_frozen_worker():
    with clustered(workers=1) as cluster:
        put(cluster.front, "before", addresses=[X])
        cluster.workers[0].signal(signal.SIGSTOP)
        for name in ("first", "second"):
            start = time.monotonic()
            put(cluster.front, name, addresses=[X])
            figure(f"{name}_request_seconds", round(time.monotonic() - start, 2))
        equal("changes are accepted", owner(cluster.front, X), "second")


def test_audit_entries_have_their_own_category(directory):
    with serving(*LOCAL, "--data-dir", directory) as server:
        put(server, "a", addresses=[X])
        server.terminate()
    equal("category", re.findall(r'"category": ?"(\w+)"', (directory / "audit-0.json").read_text()), ["workload"])
