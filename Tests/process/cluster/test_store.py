"""Definitions in the cluster store: large ones, the cost of a change, and a store that fills up."""

import base64
import random
import re

import pytest
from weirtest.clusters import *
from weirtest.etcd_access import encoded, needs_etcd

from cluster.support import RULE, TOKEN, define, leader, put

QUOTA = 6 << 20


def incompressible(kilobytes, seed):
    """A value map that takes about this much space in the store."""
    generator = random.Random(seed)
    return {"label": [base64.b64encode(generator.randbytes(750)).decode() for _ in range(kilobytes * 4 // 3)]}


@pytest.fixture
def bgp(directory):
    """The options for defining FlowSpec rules."""
    (directory / "token").write_text(TOKEN)
    return ["--bgp-start", "--bgp-port", "0", "--admin-token-file", directory / "token"]


def has(node, path, body):
    wait_until(f"{node.name} has {path}", lambda: node.json(f"/{path}/json") == body, 30)


def metric(node, name):
    found = re.search(rf"^sflow_cluster_{name} (\S+)$", node.get("/prometheus/cluster/txt").text, re.M)
    return float(found[1]) if found else None


def stored_values(cluster, etcd=None):
    """The definitions and their chunks, by key."""
    if etcd:
        pairs = etcd.call(
            "/v3/kv/range", {"key": encoded("/weir/weir/definitions"), "range_end": encoded("/weir/weir/e")}
        )["kvs"]
        return {
            base64.b64decode(pair["key"]).decode().rpartition("/")[2]: base64.b64decode(pair["value"]) for pair in pairs
        }
    return {
        path.stem: path.read_bytes().partition(b"\n")[2]
        for path in pathlib.Path(cluster.store[5:]).glob("definitions*.value")
    }


@pytest.mark.parametrize("kind", ["file", pytest.param("etcd", marks=needs_etcd)])
def test_large_definitions(directory, bgp, kind):
    with contextlib.ExitStack() as ends:
        etcd = ends.enter_context(Etcd(directory)) if kind == "etcd" else None
        cluster = ends.enter_context(clustered(workers=0, store=etcd and etcd.store, options=bgp))
        large = incompressible(1_400, 1)
        define(cluster.front, "map/large", large)

        def cost(path, body):
            before = wait_until("the store is read", lambda: stored_values(cluster, etcd))
            define(cluster.front, path, body)
            after = wait_until("the store is read", lambda: stored_values(cluster, etcd))
            return sum(len(value) for key, value in after.items() if before.get(key) != value)

        written = cost("bgp/flow/r", RULE)
        check("a rule writes only the manifest", written < 20_000, written)
        large["label"].insert(1_000, "inserted")
        written = cost("map/large", large)
        check("an insertion writes only the chunks around it", written < 600_000, written)

        first, follower = cluster.front, cluster.add_coordinator("coordinator-2")
        has(follower, "map/large", large)
        first.kill()
        define(follower, "flow/f", {"value": "bytes"})
        export = subprocess.run(
            [weir(), "coordinator", "--store", cluster.store, "--export-definitions"], capture_output=True, check=True
        )
        (directory / "backup.json").write_bytes(export.stdout)
        with serving("--sflow-port", "0", "--define", directory / "backup.json") as server:
            check(
                "the backup has everything",
                server.json("/map/large/json") == large and "f" in server.json("/flow/json"),
            )

        equal("the map is deleted", follower.ask("/map/large/json", "DELETE").status, 204)
        wait_equal("and its chunks too", lambda: list(stored_values(cluster, etcd)), ["definitions"], 30)


@needs_etcd
def test_a_dedicated_etcd_is_compacted(directory):
    # Frequent commits fragment etcd's file, as a slow machine does.
    options = "--quota-backend-bytes", str(QUOTA), "--backend-batch-interval", "10ms"
    with Etcd(directory, *options) as etcd, clustered(workers=0, store=etcd.store) as cluster:
        node = leader(cluster)
        statuses = [put(node, "map/m", incompressible(400, seed)).status for seed in range(30)]
        equal("twice the quota is written", statuses, [204] * 30)
        size = int(etcd.call("/v3/maintenance/status", {})["dbSize"])
        check("etcd's file, which never shrinks, stays well below the quota", size < QUOTA * 0.7, size)
        check("compaction is logged", "Compacted the history of etcd" in cluster.log(), cluster.log)


@needs_etcd
def test_a_shared_etcd_retains_its_history_and_room_for_mitigations(directory, bgp):
    with (
        Etcd(directory, "--quota-backend-bytes", str(QUOTA)) as etcd,
        clustered(workers=0, coordinators=2, store=etcd.store, options=bgp) as cluster,
    ):
        revision = etcd.call("/v3/kv/put", {"key": encoded("/other"), "value": encoded("1")})["header"]["revision"]
        node, seeds = leader(cluster), iter(range(200))
        for kilobytes in 400, 30:
            rejected = next(
                answer
                for seed in seeds
                if (answer := put(node, f"map/m{kilobytes}", incompressible(kilobytes, seed))).status != 204
            )
            check(
                "a change is rejected before etcd is full",
                rejected.status == 507 and "reserved" in rejected.text,
                rejected.text,
            )
        check(
            "the other user's history is intact",
            "kvs" in etcd.call("/v3/kv/range", {"key": encoded("/other"), "revision": revision}),
        )
        for text in "Not compacting etcd", "running out of space":
            check(f"the log says {text!r}", wait_until(text, lambda text=text: text in cluster.log()))
        wait_until(
            "the alert's condition holds",
            lambda: metric(node, "store_free_bytes") < 2 * metric(node, "store_reserved_bytes"),
            30,
        )
        equal(
            "mitigations are stored",
            [put(node, f"bgp/flow/r{number}", RULE).status for number in range(20)],
            [204] * 20,
        )
        equal("a definition can be deleted", node.ask("/map/m400/json", "DELETE").status, 204)

        # Another user takes most of the reserve.
        reserved = metric(node, "store_reserved_bytes")

        def grow():
            etcd.call("/v3/kv/put", {"key": encoded("/other"), "value": encoded("x" * 10_000)})
            return QUOTA - int(etcd.call("/v3/maintenance/status", {})["dbSizeInUse"]) < reserved * 0.4

        wait_until("etcd is nearly full", grow, 60)
        wait_until("the leader has measured it", lambda: metric(node, "store_free_bytes") < reserved / 2, 30)
        before = stored_values(cluster, etcd)["definitions"]
        node.ask("/app/prometheus/scripts/export.js/flows/ALL/txt?metric=m&key=ipsource&value=bytes")
        equal("a scrape defines its flow", len(node.json("/flow/json")), 1)
        check("without using the reserve", stored_values(cluster, etcd)["definitions"] == before)
        node.terminate()
        define(leader(cluster), "bgp/flow/after-failover", RULE)

        cluster.front.terminate()
        cluster.store += "?compact=on"
        node = cluster.add_coordinator("coordinator-3")
        define(node, "map/again", incompressible(30, 0))
        rejected = put(node, "map/large", incompressible(600, 0))
        check(
            "a write that would raise the alarm is rejected",
            rejected.status == 507 and "quota; run" in rejected.text,
            rejected.text,
        )
        equal("etcd has raised no alarm", etcd.call("/v3/maintenance/alarm", {"action": "GET"}).get("alarms"), None)
