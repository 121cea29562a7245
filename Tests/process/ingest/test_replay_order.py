"""A replayed capture gives the same events and flow records in the same order, with any number of shards."""

from weirtest import *
from weirtest.faults import simulate_faults

DEFINITIONS = {
    "flows": {"pair": {"keys": "ipsource,ipdestination", "value": "bytes", "log": True, "activeTimeout": 3}},
    "thresholds": {
        "busy": {"metric": "ifinutilization", "value": 5},
        "large": {"metric": "pair", "value": 2e6, "byFlow": True},
    },
}


def test_replay_order(directory):
    simulate_faults(directory / "fabric.pcap", "--duration", 15, "--polling", 2, "--leaves", 8, "--elephants", 20)
    (directory / "definitions.json").write_text(json.dumps(DEFINITIONS))
    results = []
    for shards in [1, 2, 7, 7]:
        with serving(
            "--replay",
            directory / "fabric.pcap",
            "--replay-pace",
            "fast",
            "--replay-end",
            "hold",
            "--define",
            directory / "definitions.json",
            "--shards",
            shards,
            "--executors",
            min(shards, 4),
            "-Dflows.max=100000",
        ) as server:
            server.wait_line("replayed ", 60)
            results.append((server.json("/events/json"), server.json("/flows/json")))
    events, flows = results[0]
    check(
        "there are events of both kinds, and flow records",
        {event["thresholdID"] for event in events} == {"busy", "large"} and len(flows) > 100,
    )
    equal(
        "events are ordered by time",
        [event["timestamp"] for event in events],
        sorted((event["timestamp"] for event in events), reverse=True),
    )
    equal("the events are the same", [result[0] == events for result in results], [True] * 4)
    equal("and the flow records", [result[1] == flows for result in results], [True] * 4)
