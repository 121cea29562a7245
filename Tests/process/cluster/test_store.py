"""Definitions in the cluster store: large ones, the cost of a change, a store that fills up, and the format of released
versions."""

import base64
import gzip
import itertools
import random
import re
import shutil

import pytest
from weirtest.clusters import *
from weirtest.releases import RELEASES, mixed_with

needs_etcd = pytest.mark.skipif(not shutil.which("etcd"), reason="etcd is not installed")
RULE = {"match": {"destination": "192.0.2.1/32"}, "then": {"traffic-rate": "0"}}
QUOTA = 6 << 20
TOKEN = "0123456789abcdef0123456789abcdef"


def incompressible(kilobytes, seed):
    """A value map that takes about this much space in the store."""
    generator = random.Random(seed)
    return {"label": [base64.b64encode(generator.randbytes(750)).decode() for _ in range(kilobytes * 4 // 3)]}


@pytest.fixture
def bgp(directory):
    """The options for defining FlowSpec rules."""
    (directory / "token").write_text(TOKEN)
    return ["--bgp-start", "--bgp-port", "0", "--admin-token-file", directory / "token"]


def put(node, path, body):
    headers = {"Authorization": f"Bearer {TOKEN}"} if path.startswith("bgp/") else {}
    return node.ask(f"/{path}/json", "PUT", headers, json.dumps(body))


def define(node, path, body):
    """Repeats the request during an election."""
    wait_equal(f"{path} is stored", lambda: put(node, path, body).status, 204, 30)


def has(node, path, body):
    wait_until(f"{node.name} has {path}", lambda: node.json(f"/{path}/json") == body, 30)


def leader(cluster):
    return wait_until(
        "a coordinator leads", lambda: next((n for n in cluster.coordinators if n.is_running and n.leads), None), 30
    )


def metric(node, name):
    found = re.search(rf"^sflow_cluster_{name} (\S+)$", node.get("/prometheus/cluster/txt").text, re.M)
    return float(found[1]) if found else None


def encoded(text):
    return base64.b64encode(text.encode()).decode()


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


def is_single_value(cluster):
    return "version" in json.loads(gzip.decompress(stored_values(cluster)["definitions"]))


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


@mixed_with(RELEASES)
def test_upgrade_and_downgrade(directory, monkeypatch, release):
    program = release.unpack(directory)
    reads_chunks = release.version >= (0, 2)
    maps = {}

    def add_old(name):
        with monkeypatch.context() as patch:
            patch.setenv("WEIR", str(program))
            return cluster.add_coordinator(name)

    def change(node):
        maps[f"map/m{len(maps)}"] = incompressible(80, len(maps))
        define(node, *list(maps.items())[-1])

    def has_all(node):
        for path, body in maps.items():
            has(node, path, body)

    def change_until_chunked(node):
        versions = itertools.count(1)
        wait_until(
            "the new format is used",
            lambda: put(node, "flow/f", {"value": "bytes", "t": next(versions)}) and not is_single_value(cluster),
            30,
        )

    with clustered(workers=0, coordinators=0) as cluster:
        first = add_old("old-1")
        change(first)
        second = add_old("old-2")
        has_all(second)
        first.terminate()
        leader(cluster)
        new = cluster.add_coordinator("new-1")
        change(new)
        has_all(new)

        # The new version leads and the old one follows.
        second.terminate()
        leader(cluster)
        second = add_old("old-2")
        change(new)
        if reads_chunks:
            change_until_chunked(new)
            change(new)
        has_all(second)
        equal("the format is the one that the old follower prefers", is_single_value(cluster), not reads_chunks)

        second.terminate()
        change_until_chunked(new)
        other = cluster.add_coordinator("new-2")
        change(other)
        has_all(other)
        other.terminate()
        new.terminate()

        # A downgrade.
        before = stored_values(cluster)
        old = add_old("old-3")
        if reads_chunks:
            has_all(old)
        else:
            wait_until("the old version rejects the new format", lambda: "newerStoreFormat" in "".join(old.errors))
            check("and leaves it intact", stored_values(cluster) == before)
            # The leader converts the definitions for the old follower, which can then lead.
            new = cluster.add_coordinator("new-3")
            has_all(old)
            new.terminate()
        change(old)
        has_all(old)
        equal("the old version has every definition", len(old.json("/map/json")), len(maps))
