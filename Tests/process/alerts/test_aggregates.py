"""Alerts of thresholds with `aggMode` belong to their scope, and end only when all its switches say so."""

import pytest
from weirtest import equal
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
