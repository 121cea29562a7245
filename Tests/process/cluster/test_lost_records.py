"""Without replicas, a client that polls with its last ID gets an error if a worker may have taken records with it."""

import json

from weirtest import datagram, equal, send_udp, wait_equal, wait_until
from weirtest.clusters import clustered
from weirtest.history_samples import packet

DEFINITIONS = {
    "starts": {"keys": "ipsource", "value": "bytes", "log": True, "flowStart": True},
    "totals": {"keys": "ipsource", "value": "bytes", "log": True},
    "rates": {"keys": "ipsource", "value": "bytes"},
}


def test_only_a_crash_is_a_loss() -> None:
    with clustered(workers=1, options=["--shards", 4]) as cluster:
        front = cluster.front
        for name, definition in DEFINITIONS.items():
            equal(name, front.ask(f"/flow/{name}/json", "PUT", body=json.dumps(definition)).status, 204)
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")

        def poll(name: str, last: int, timeout: int = 0):
            return front.ask(f"/flows/json?name={name}&flowID={last}&timeout={timeout}", timeout=40)

        def begin_flow(source: int, last: int) -> int:
            def has_map() -> bool:
                status = front.status()
                return {member["epoch"] for member in status["members"]} == {status["epoch"]}

            wait_until("all members have the map", has_map)
            send_udp(int(ingest.ready["sflow"]), [datagram("10.9.0.1", source, packet(source, source))])
            records = poll("starts", last, 30).json
            equal("the client gets the next record", [record["flowKeys"] for record in records], [f"10.0.0.{source}"])
            return records[0]["flowID"]

        first = begin_flow(1, -1)
        cluster.workers[0].terminate(30)
        worker = cluster.add_worker("worker-1")
        wait_equal("the shards restart", lambda: front.status()["lostShards"], 4)
        last = begin_flow(2, first)
        equal("a worker that stops ends its flows", [one["value"] for one in poll("totals", first).json], [1_000_000])

        worker.kill()
        cluster.add_worker("worker-1")
        refused = poll("totals", last, 30)
        equal("a crash ends the wait with an error", refused.status, 410)
        equal("earlier records come first", [record["flowID"] for record in poll("starts", first).json], [last])
        equal("a definition without records loses none", poll("rates", last).status, 200)
        equal("without thresholds, no event is lost", front.ask("/events/json?eventID=0").status, 200)
        retained = poll("starts", -1).json
        equal(
            "a restarted client gets earlier records", [one["flowKeys"] for one in retained], ["10.0.0.2", "10.0.0.1"]
        )
        equal("and continues past the loss", poll("starts", retained[0]["flowID"]).json, [])

        newest = begin_flow(3, int(refused.headers["Weir-Continue-ID"]))
        equal("later records do not hide the loss", poll("starts", last).status, 410)
        found = [record["flowID"] for record in poll("starts", -1).json]
        equal("a restarted client gets all records if that takes it beyond the loss", found, [newest, last, first])
        found = [record["flowID"] for record in front.json("/flows/json?name=starts&flowID=-1&maxFlows=1")]
        equal("and otherwise the later ones", found, [newest])
