"""The top flows of a sparsely sampled fabric, where most flows are about as large as the largest: a cluster finds those
of one server with few bytes."""

import json

import pytest
from weirtest import check, equal, serving, wait_equal
from weirtest.captures import replay
from weirtest.clusters import clustered, request
from weirtest.compatibility.comparison import prometheus_series
from weirtest.load_generators import compiled, run

pytestmark = pytest.mark.timeout(240)

FLOWS = "/activeflows/ALL/pair/json?"
QUERIES = [
    f"{FLOWS}aggMode={mode}&{limit}"
    for mode in ("sum", "avg", "min", "max")
    for limit in ("maxFlows=1", "maxFlows=100", "maxFlows=5000", "maxFlows=1000&minValue=4e7")
]


@pytest.fixture
def fabric(directory):
    """The options that replay the capture, those that define the flow, and the responses of one server."""
    capture, definitions = directory / "clos.pcap", directory / "definitions.json"
    run(compiled("clos", directory), 4, 65_536, capture, 8)
    definitions.write_text(json.dumps({"flows": {"pair": {"keys": "ipsource,ipdestination", "value": "bytes"}}}))
    with serving(*replay(capture, "--define", definitions)) as server:
        server.wait_line("replayed ", 60)
        expected = {path: server.json(path) for path in QUERIES}
    check("every query has flows", all(expected.values()))
    return replay(capture), ["--define", definitions], expected


def compare(coordinator, expected):
    equal("responses that differ", [path for path in QUERIES if coordinator.json(path) != expected[path]], [])


def query_traffic(coordinator):
    """The messages and bytes that it has received from workers for queries."""
    series = prometheus_series(request(coordinator.cluster, "/prometheus/cluster/txt").text)
    labels = '{stream="/weir/ask",direction="received"}'
    return [series[f"sflow_cluster_stream_{unit}_total{labels}"] for unit in ("messages", "bytes")]


@pytest.mark.load_sensitive
def test_sixteen_workers(fabric):
    source, definitions, expected = fabric
    with clustered(workers=16, coordinators=2, options=definitions) as cluster:
        cluster.add_ingest("ingest-1", *source).wait_line("replayed ", 60)
        # The leader's background jobs also send queries.
        follower = next(node for node in cluster.coordinators if not node.leads)
        wait_equal("the follower has the shard map", lambda: follower.probe("/readyz"), 200)
        compare(follower, expected)
        before = query_traffic(follower)
        follower.json(f"{FLOWS}aggMode=sum&maxFlows=100")
        messages, size = (after - earlier for after, earlier in zip(query_traffic(follower), before, strict=True))
        print(f"{messages:.0f} messages, {size:.0f} bytes")
        check("at most four messages per worker", 16 <= messages <= 4 * 16)
        check("at most 200 kB", size <= 200_000)
