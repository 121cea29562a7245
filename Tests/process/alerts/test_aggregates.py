"""Alerts of thresholds with `aggMode` belong to their scope, and end only when all its switches say so."""

import json

import pytest
from weirtest import equal, running, wait_until
from weirtest.clusters import clustered
from weirtest.switches import Network, frame

from .test_causes import notifying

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


def test_an_ingest_outage_does_not_rearm():
    with clustered(workers=1) as cluster:
        server, ingest = cluster.front, cluster.add_ingest("ingest-1", "--sflow-port", 0)

        def rate():
            return sum(flow["value"] for flow in server.json("/activeflows/ALL/all/json?aggMode=sum"))

        def evaluations():
            return server.json("/analyzer/json")["jobs"]["aggregate-thresholds"]["runs"]

        server.ask("/flow/all/json", "PUT", body=json.dumps({"value": "frames", "t": 4}))
        with running("simulate", "--target", f"127.0.0.1:{ingest.ready['sflow']}"):
            wait_until("the ports are known", lambda: server.json("/fabric/problems/json")["coverage"]["ports"], 60)
            level = wait_until("traffic", rate, 30) / 20
            threshold = {"metric": "all", "aggMode": "sum", "value": level}
            server.ask("/threshold/total/json", "PUT", body=json.dumps(threshold))
            wait_until("it triggers", lambda: server.json("/triggered/ALL/json"), 30)
            ingest.kill()
        wait_until("the rate has decayed", lambda: rate() < level, 60)
        runs = evaluations()
        wait_until("it is evaluated", lambda: evaluations() > runs + 1, 60)
        equal("triggered", [one["thresholdID"] for one in server.json("/triggered/ALL/json")], ["total"])
