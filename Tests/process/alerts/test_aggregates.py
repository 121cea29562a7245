"""Alerts of thresholds with `aggMode` belong to their scope, and end only when all its switches say so."""

import itertools
import json

import pytest
from weirtest import check, equal, running, wait_equal, wait_until
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.faults import simulate_faults
from weirtest.switches import Network, frame

from alerts.support import notifying

from .support import Switch, put

SITES = {"site": {"name": "^(\\w+)-", "labels": {"site": "$1"}}}


@pytest.mark.parametrize("is_silent", [False, True])
@pytest.mark.parametrize("name, value", [("label.site", "fra"), ("agent", "10.9.0.1")])
def test_sum_that_falls(directory, name, value, is_silent):
    network = Network()
    for switch in ["fra-1", "fra-2", "ams-1", "ams-2"]:
        is_busy = switch == "fra-1"
        network.switches(switch)
        network.receive(switch, 2, frame(1, 2))
        for seconds in range(20, 120 if is_busy and is_silent else 500, 20):
            network.describe(seconds, switch)
            network.poll(seconds, switch, 1, received=1000 * min(seconds, 100) if is_busy else seconds)
    threshold = {"metric": "ifinoctets", "aggMode": "sum", "value": 5e5, "filter": {name: [value]}, "notify": ["noc"]}
    definitions = {"labels": SITES, "thresholds": {"total": threshold}}
    with notifying(network.write(directory / "sum.pcap"), directory, definitions) as (server, messages):
        for site, count in {"fra": 1, "ams": 0}.items():
            found = server.json(f"/incidents/json?label.site={site}")["incidents"]
            equal(f"the alerts of {site}", sum(one["name"] == "total" for one in found), count)
        sent = [message for message in messages if message["name"] == "total"]
    equal("the messages", [one["status"] for one in sent], ["firing"] if is_silent else ["firing", "resolved"])
    equal("the scope", sent[0]["summary"].split(" for ")[-1], f"{name}={value}")


@pytest.mark.parametrize(("count", "by_flow"), [(12_000, False), (40, False), (1, True)])
def test_a_lower_bound_counts_towards_the_duration(directory, count, by_flow):
    """Rates are lower bounds for three times `t` after a start, and so is the total of over 10,000 flows."""
    network, start = Network(), 320 if count > 10_000 else 10
    for number in range(count):
        packet = frame(1, 2, ttl=64, addresses=(f"10.1.{number // 250}.{number % 250}", "10.2.0.1"))
        network.receive(number % 40, 1 + number // 400, packet, times=[start])
    for switch, seconds in itertools.product(range(40), range(0, start + 60, 5)):
        network.poll(seconds, switch, 1)
    threshold = {"metric": "sources", "aggMode": "max", "byFlow": by_flow, "value": count, "notify": ["noc"]}
    definitions = {
        "flows": {"sources": {"keys": "ipsource", "value": "frames", "n": 20, "t": 100}},
        "thresholds": {"short": threshold | {"duration": 30}, "long": threshold | {"duration": 90}},
    }
    with notifying(network.write(directory / "flows.pcap"), directory, definitions) as (_, messages):
        equal("messages", [(one["name"], one["status"]) for one in messages], [("short", "firing")])


def test_a_tunneled_flow_is_listed_once(directory):
    simulate_faults(directory / "overlay.pcap", "--overlay", "--duration=30", "--polling=5")
    definitions = {
        "flows": {"sources": {"keys": "ipsource.inner", "value": "bytes"}},
        "thresholds": {"total": {"metric": "sources", "aggMode": "dedup", "value": 1e6, "notify": ["noc"]}},
    }
    with notifying(directory / "overlay.pcap", directory, definitions) as (_, messages):
        flows = next(message["topFlows"] for message in messages if message["name"] == "total")
    equal("different flows", len({flow["key"].split(" (tunnel")[0] for flow in flows}), 3)


def wait_evaluated(server):
    def evaluations():
        return server.json("/analyzer/json")["jobs"]["aggregate-thresholds"]["runs"]

    runs = evaluations()
    wait_until("it is evaluated", lambda: evaluations() > runs + 1, 60)


def test_an_ingest_outage_does_not_rearm():
    with clustered(workers=1, coordinators=2) as cluster:
        server, ingest = cluster.front, cluster.add_ingest("ingest-1", "--sflow-port", 0)

        def rate():
            return sum(flow["value"] for flow in server.json("/activeflows/ALL/all/json?aggMode=sum"))

        server.ask("/flow/all/json", "PUT", body=json.dumps({"value": "frames", "t": 4}))
        with running("simulate", "--target", f"127.0.0.1:{ingest.ready['sflow']}"):
            wait_until("the ports are known", lambda: server.json("/fabric/problems/json")["coverage"]["ports"], 60)
            level = wait_until("traffic", rate, 30) / 20
            threshold = {"metric": "all", "aggMode": "sum", "value": level}
            server.ask("/threshold/total/json", "PUT", body=json.dumps(threshold))
            wait_until("it triggers", lambda: server.json("/triggered/ALL/json"), 30)
            ingest.kill()
        wait_until("the rate has decayed", lambda: rate() < level, 60)
        wait_evaluated(server)
        for node in cluster.coordinators:
            equal("triggered", [one["thresholdID"] for one in node.json("/triggered/ALL/json")], ["total"])


def test_a_new_leader_repeats_no_event():
    """The follower starts after the events, and has no labels until it leads."""
    with clustered(workers=1, coordinators=2) as cluster:
        leader, follower = sorted(cluster.coordinators, key=lambda node: not node.leads)
        total = {"metric": "ifspeed", "aggMode": "sum", "value": 1}
        in_site = total | {"filter": {"label.site": ["ams1"]}}

        def events(node):
            return sorted(event["thresholdID"] for event in node.json("/events/json"))

        put(leader, "/label/site/json", switches=["*"], labels={"site": "ams1"})
        put(leader, "/threshold/all/json", **total)
        put(leader, "/threshold/site/json", **in_site)
        follower.kill()
        with Switch(int(cluster.add_ingest("ingest-1", "--sflow-port", 0).ready["sflow"])):
            wait_equal("both trigger", lambda: events(leader), ["all", "site"], 30)
            follower = cluster.add_coordinator(follower.name, "--cluster-port", follower.cluster)
            wait_equal("the log is replicated", lambda: events(follower), ["all", "site"], 30)
            leader.process.terminate()
            wait_until("the follower leads", lambda: follower.leads, 60)
            put(follower, "/threshold/then/json", **in_site)
            wait_until("a new threshold triggers", lambda: "then" in events(follower), 60)
            equal("the events", events(follower), ["all", "site", "then"])


@pytest.mark.exhaustive
def test_a_crossing_during_a_failover_has_its_event():
    """The follower has no labels until it leads, so it never sees the value below the level."""
    with clustered(workers=1, coordinators=2) as cluster:
        leader, follower = sorted(cluster.coordinators, key=lambda node: not node.leads)

        def runs():
            return leader.json("/analyzer/json")["jobs"]["threshold-rearming"]["runs"]

        put(leader, "/label/site/json", switches=["*"], labels={"site": "ams1"})
        put(leader, "/threshold/site/json", metric="ifspeed", aggMode="sum", value=5e9, filter={"label.site": ["ams1"]})
        with Switch(int(cluster.add_ingest("ingest-1", "--sflow-port", 0).ready["sflow"])) as switch:
            switch.fast = {1}
            wait_equal("it triggers", lambda: len(follower.json("/events/json")), 1, 30)
            switch.fast = set()
            wait_equal("it re-arms", lambda: leader.json("/triggered/ALL/json"), [], 30)
            before = runs()
            wait_until("that is stored", lambda: runs() >= before + 2, 30)
            leader.kill()
            switch.fast = {1}
            wait_until("the follower leads", lambda: follower.leads, 60)
            wait_equal("it triggers again", lambda: len(follower.json("/events/json")), 2, 60)


def test_warming_lasts_two_polls(directory):
    network = Network()
    for seconds in (0, 120, 240):
        network.switches("slow", seconds=seconds)
    with clustered(workers=1) as cluster:
        cluster.add_ingest("ingest-1", *replay(network.write(directory / "slow.pcap")))
        wait_until("it adapts", lambda: any("warming" in line and "=240" in line for line in cluster.front.errors), 30)


def test_a_lost_worker_makes_totals_lower_bounds():
    with clustered(workers=2) as cluster:
        server, ingest = cluster.front, cluster.add_ingest("ingest-1", "--sflow-port", 0)
        target = f"127.0.0.1:{ingest.ready['sflow']}"
        with running("simulate", "--leaves", 30, "--polling", 1, "--target", target):
            wait_until("all switches report", lambda: len(server.json("/agents/json")) >= 32, 60)
            wait_evaluated(server)
        [speed] = server.json("/metric/ALL/sum:ifspeed/json")
        for name, share in {"low": 0.99, "high": 2}.items():
            threshold = {"metric": "ifspeed", "aggMode": "sum", "value": share * speed["metricValue"]}
            server.ask(f"/threshold/{name}/json", "PUT", body=json.dumps(threshold))
        wait_evaluated(server)
        equal("both values are known", server.ask("/triggered/ALL/json").headers["Warning"], None)

        cluster.workers[0].kill()
        cluster.wait_map(1)
        # The mean of some agents is no bound of the true one.
        server.ask("/threshold/mean/json", "PUT", body=json.dumps({"metric": "ifspeed", "aggMode": "avg", "value": 1}))
        wait_evaluated(server)
        triggered = server.ask("/triggered/ALL/json")
        equal("triggered", [one["thresholdID"] for one in triggered.json], ["low"])
        check("the others are unknown", "such as high" in triggered.headers["Warning"], triggered.headers)
        total = server.ask("/history/flows/ALL/json?aggMode=dedup")
        equal("upper bounds", [total.json["range"][1], total.json["flows"][0]["range"][1]], [None, None])
        check("the cause", "some shards is missing" in str(total.headers), total.headers)
        comparison = server.json("/history/compare/ALL/json")
        check("a comparison states it too", "some shards is missing" in str(comparison["warnings"]), comparison)
        usage = "/history/usage/ALL/{}?sum=true&from=-1m"
        [row] = server.json(usage.format("json"))["rows"]
        check("so does a sum of usage", "some shards is missing" in str(row["warnings"]), row)
        table = server.get(usage.format("csv")).text
        check("and its CSV", "some shards is missing" in table, table)
