"""Label rules of another cluster in the dated facts: they are listed, and the listed requests restore the bills."""

import contextlib
import json
import pathlib
from collections.abc import Iterator
from typing import Any

from weirtest import Rest, equal, send_udp, serving, wait_equal, wait_until
from weirtest.captures import replay
from weirtest.clusters import Cluster, Coordinator
from weirtest.inputs import input_file
from weirtest.traffic import Agent

CLOSED_PERIOD = "from=1700010000000&to=1700024400000"
HANDOVER = 1700017200000
VERSIONS = "/history/labels/json"


def put(server: Rest, name: str, customer: str, query: str = "") -> None:
    rule = {"ports": ["edge1:swp1"], "labels": {"customer": customer}}
    response = server.ask(f"/label/{name}/json{query}", "PUT", body=json.dumps(rule))
    assert response.status == 204, response.text


def gigabytes(server: Rest) -> dict[str, int | None]:
    """A volume is unknown until the worker that has recorded it is in the shard map."""
    rows = server.json(f"/history/usage/ALL/json?groupBy=label.customer&{CLOSED_PERIOD}")["rows"]
    volumes = {row["labels"]["customer"]: row["in"]["bytes"] for row in rows}
    return {customer: volume and round(volume / 1e9) for customer, volume in volumes.items()}


def versions(server: Rest, query: str = "") -> dict[str, Any]:
    """By customer."""
    return {version["rule"]["labels"]["customer"]: version for version in server.json(VERSIONS + query)["versions"]}


def remove(server: Rest, version: dict[str, Any]) -> int:
    return server.ask(version["remove"]["path"], version["remove"]["method"]).status


@contextlib.contextmanager
def production(directory: pathlib.Path, *volumes: str) -> Iterator[Coordinator]:
    """Yields a following coordinator, which has no facts of its own."""
    options = ["--min-workers", len(volumes), "--define", directory / "define.json"]
    # Without users, only a server on loopback shows its audit log.
    options += ["--http-hostname", "127.0.0.1"]
    with contextlib.closing(
        Cluster(workers=0, coordinators=2, store=f"file:{directory}/store", options=options)
    ) as cluster:
        for volume in volumes:
            cluster.add_worker(volume, "--history-dir", directory / volume)
        wait_until("a coordinator leads", lambda: any(node.leads for node in cluster.coordinators), 30)
        follower = next(node for node in cluster.coordinators if not node.leads)
        wait_until("the facts are loaded", lambda: follower.json(VERSIONS)["complete"], 30)
        yield follower
        for worker in cluster.workers:
            worker.terminate(60)


def test_rules_of_another_cluster(directory: pathlib.Path) -> None:
    capture = input_file("operations/unreachable.pcap")
    with serving(*replay(capture, "--history-dir", directory / "own")) as server:
        server.wait_line("replayed ", 60)
        put(server, "customer", "acme")
        put(server, "customer", "globex", f"?from={HANDOVER}")
        bills = gigabytes(server)
        equal("the port has changed hands", sorted(bills), ["acme", "globex"])
        own_rule = server.json("/definitions/json")["labels"]["customer"]
        server.terminate(60)
    (directory / "define.json").write_text(json.dumps({"labels": {"customer": own_rule}}))
    with serving("--sflow-port", "0", "--history-dir", directory / "foreign") as server:
        wait_until("the facts are loaded", lambda: server.json(VERSIONS)["complete"], 30)
        send_udp(server.sflow, [Agent(0).counter_datagram(0)])
        wait_until("staging has a history", lambda: server.json("/agents/json"))
        put(server, "staging", "test", "?from=0")
        put(server, "customer", "demo", "?from=0")
        server.terminate(60)
    # Like those of release 0.6, the volumes belong to no cluster, so the leader merges their facts.
    for volume in "own", "foreign":
        (directory / volume / "cluster-id").unlink(missing_ok=True)

    with production(directory, "own", "foreign") as server:
        wait_equal("the closed bill goes to staging's customer", lambda: list(gigabytes(server)), ["test"], 30)
        equal("the definitions do not show why", list(server.json("/label/json")), ["customer"])
        listed = versions(server)
        equal(
            "the versions do",
            {
                customer: (one["name"], one["current"], one["from"] == 0, "to" in one)
                for customer, one in listed.items()
            },
            {
                "test": ("staging", False, True, True),
                "demo": ("customer", False, True, True),
                "globex": ("customer", True, False, False),
            },
        )
        equal("those that are not current", sorted(versions(server, "?current=false")), ["demo", "test"])

        equal("the first removal", remove(server, listed["test"]), 204)
        equal("uncovers the rule that shares a name with a current one", list(gigabytes(server)), ["demo"])
        equal("the second removal", remove(server, listed["demo"]), 204)
        equal("restores the bills", gigabytes(server), bills)
        equal("a repeated removal", remove(server, listed["demo"]), 404)
        audited = [entry for entry in server.json("/audit/json") if entry["path"] == listed["demo"]["remove"]["path"]]
        equal("the audit log has the rule", [entry["previous"]["rule"] for entry in audited], [listed["demo"]["rule"]])

    with production(directory, "own", "foreign") as server:
        wait_equal("the bills after a restart", lambda: gigabytes(server), bills, 30)
        listed = versions(server)
        periods = {customer: one["periods"] for customer, one in listed.items()}
        equal("the own versions", periods, {"acme": [{"from": 0, "to": HANDOVER}], "globex": [{"from": HANDOVER}]})
        equal("the own rule", server.json("/definitions/json")["labels"], {"customer": own_rule})

        equal("the removal of a current version", remove(server, listed["globex"]), 204)
        equal("deletes the rule", server.json("/label/json"), {})
        equal("and leaves its time to the previous one", list(gigabytes(server)), ["acme"])


def test_a_removal_before_the_first_datagram_is_stored(directory: pathlib.Path) -> None:
    options = "--data-dir", directory
    with serving(*replay(input_file("operations/unreachable.pcap"), *options)) as server:
        server.wait_line("replayed ", 60)
        put(server, "customer", "test")
        put(server, "customer", "acme")
        server.terminate(60)
    with serving("--sflow-port", "0", *options) as server:
        equal("the removal", remove(server, versions(server)["test"]), 204)
        server.terminate(60)
    with serving("--sflow-port", "0", *options) as server:
        wait_equal("the bill after a restart", lambda: gigabytes(server), {"acme": 2851}, 30)


def test_without_a_history() -> None:
    with serving("--sflow-port", "0", "--history-memory", "0") as server:
        equal("the list is marked", server.json(VERSIONS), {"complete": False, "versions": []})
        equal("a removal is refused", server.ask("/history/labels/a/1/json", "DELETE").status, 503)
        equal("an invalid parameter", server.ask(f"{VERSIONS}?current=maybe").status, 400)
