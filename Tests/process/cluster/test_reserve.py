"""Records in a small etcd: they leave its reserve to mitigations and the election, and catch up when there is room."""

import contextlib
import json
import random
import time

import pytest
from alerts.support import Switch, hooks, pages, threshold
from weirtest import check, equal, wait_equal, wait_until
from weirtest.clusters import Etcd, clustered
from weirtest.etcd_access import encoded, needs_etcd

from cluster.support import RULE, TOKEN, define, leader, put

QUOTA = 8 << 20
RESERVE = QUOTA // 5
ROUTE = {"prefix": "192.0.2.1/32", "nexthop": "192.0.2.254"}
SCRIPT = """setHttpHandler(request => {
  if (request.path[0] == 'set') storeSet('key', 1);
  if (request.path[0] == 'delete') storeDelete('key');
  return storeKeys();
});"""


def workload(number):
    generator = random.Random(number)
    labels = {f"label{index}": generator.randbytes(100).hex() for index in range(10)}
    return {"addresses": [f"10.1.{number // 256}.{number % 256}"], "labels": labels}


def assign(node, number):
    return put(node, f"workload/w{number}", workload(number))


def fill(node, etcd):
    """Returns the number of the first assignment that is not stored."""
    for number in range(5000):
        response = assign(node, number)
        if response.status != 204:
            break
    free = QUOTA - int(etcd.call("/v3/maintenance/status", {})["dbSizeInUse"])
    check(f"{number} assignments leave the reserve: {free} bytes", 0.9 * RESERVE < free < 1.2 * RESERVE)
    check("the client gets the reason", response.status == 503 and "reserved" in response.text, response.text)
    return number


def write_as_another_user(etcd, byte_count):
    for _ in range(byte_count // 32_000):
        etcd.call("/v3/kv/put", {"key": encoded("/other"), "value": encoded("x" * 32_000)})


def failing_jobs(node):
    return {name for name, job in node.json("/analyzer/json")["jobs"].items() if "reserved" in str(job)}


def alarms(etcd):
    return etcd.call("/v3/maintenance/alarm", {"action": "GET"}).get("alarms")


@needs_etcd
def test_records_leave_the_reserve_and_catch_up(directory):
    (directory / "token").write_text(TOKEN)
    options = ["--bgp-start", "--bgp-port", "0", "--admin-token-file", directory / "token"]
    with contextlib.ExitStack() as stack:
        etcd = stack.enter_context(Etcd(directory, "--quota-backend-bytes", str(QUOTA)))
        # Old revisions of another key shorten the test.
        write_as_another_user(etcd, 5 << 20)
        store = etcd.store + "?compact=off"
        cluster = stack.enter_context(clustered(workers=1, coordinators=3, store=store, options=options))
        node = leader(cluster)
        count = fill(node, etcd)
        # etcd's usage varies by the pages of its last commits, which could let a retry through.
        write_as_another_user(etcd, RESERVE // 5)
        equal("a route is stored", put(node, "bgp/route/r", ROUTE).status, 204)
        equal("and rules", [put(node, f"bgp/flow/r{number}", RULE).status for number in range(50)], [204] * 50)

        node.kill()
        node = leader(cluster)
        define(node, "bgp/route/after-failover", ROUTE | {"prefix": "192.0.2.2/32"})
        cluster.add_worker("worker-2")
        cluster.wait_map(2)
        equal("the new leader leaves the reserve too", assign(node, count + 1).status, 503)
        wait_until("the jobs report the rejections", lambda: {"workloads", "audit-log"} <= failing_jobs(node), 30)

        revision = etcd.call("/v3/maintenance/status", {})["header"]["revision"]
        etcd.call("/v3/kv/compaction", {"revision": revision, "physical": True})
        # etcd counts the pages as free only after a later commit.
        etcd.call("/v3/kv/put", {"key": encoded("/other"), "value": encoded("x")})
        wait_equal("the jobs catch up after a compaction", lambda: failing_jobs(node), set(), 30)
        node.kill()
        node = leader(cluster)
        equal("the rejected assignment was stored", node.ask(f"/workload/w{count + 1}/json").status, 200)
        names = {one["name"] for one in node.json("/workloads/json?limit=10000")["workloads"]}
        equal("no confirmed one is missing", {f"w{number}" for number in range(count)} - names, set())
        audit = node.ask("/audit/json", "GET", {"Authorization": f"Bearer {TOKEN}"})
        check("and so was the audit log", "after-failover" in audit.text, audit.status)
        equal("etcd has raised no alarm", alarms(etcd), None)


@needs_etcd
def test_deletions_and_incidents_use_the_reserve(directory):
    scripts = directory / "app/notes/scripts"
    scripts.mkdir(parents=True)
    (scripts / "notes.js").write_text(SCRIPT)
    script = "/app/notes/scripts/notes.js"
    with contextlib.ExitStack() as stack:
        hook = stack.enter_context(hooks())
        etcd = stack.enter_context(Etcd(directory, "--quota-backend-bytes", str(QUOTA)))
        write_as_another_user(etcd, 5 << 20)
        store = etcd.store + "?compact=off"
        options = ["--apps-dir", directory / "app"]
        cluster = stack.enter_context(clustered(workers=1, coordinators=2, store=store, options=options))
        node = leader(cluster)
        define(node, "notification/noc", {"url": hook.url("noc"), "problems": False})
        threshold(node, "noc")
        wait_equal("the script stores a value", lambda: node.ask(f"{script}/set/json").status, 200, 30)
        count = fill(node, etcd)
        write_as_another_user(etcd, RESERVE // 10)

        node.ask(f"/workload/w{count}/json", "DELETE")
        equal("a workload is deleted", node.ask("/workload/w0/json", "DELETE").status, 204)
        equal("but none is added", assign(node, count + 1).status, 503)
        equal("the script deletes its value", node.json(f"{script}/delete/json"), [])
        check("but cannot store one", node.ask(f"{script}/set/json").status != 200)

        ingest = cluster.add_ingest("ingest", "--sflow-address", "127.0.0.1", "--sflow-port", "0")
        switch = stack.enter_context(Switch(int(ingest.ready["sflow"])))
        switch.fast = {1}
        wait_until("a page is sent", lambda: ("firing", "fast") in pages(hook), 60)
        incident = hook.wait("noc", 1)[0]["id"]
        equal("incidents and the inventory are stored", failing_jobs(node) - {"workloads", "audit-log"}, set())
        node.terminate()
        node = leader(cluster)
        wait_until("the next leader has the incident", lambda: incident in node.ask("/incidents/json").text, 30)
        statuses = [node.ask(f"/workload/w{number}/json").status for number in (0, 1, count)]
        equal("and the deletions", statuses, [404, 200, 404])


@needs_etcd
@pytest.mark.parametrize("compact", ["off", "on"])
def test_large_pages_do_not_grow_the_file_to_the_quota(directory, compact):
    """etcd copies neighboring values at each commit, so large ones make its file grow faster than its contents."""
    with (
        Etcd(directory, "--quota-backend-bytes", str(QUOTA)) as etcd,
        clustered(workers=0, coordinators=2, store=f"{etcd.store}?compact={compact}") as cluster,
    ):
        node = leader(cluster)
        for first in range(0, 20_000, 500):
            batch = [{"name": f"w{number}", **workload(number)} for number in range(first, first + 500)]
            response = node.ask("/workloads/json", "POST", body=json.dumps(batch), timeout=60)
            if response.status != 204:
                break
        equal(f"the batch after {first} assignments is rejected", response.status, 503)
        node.terminate()
        size = int(etcd.call("/v3/maintenance/status", {})["dbSize"])
        check(f"the file is below the quota: {size} bytes", size < QUOTA, response.text)
        leader(cluster)
        equal("etcd has raised no alarm", alarms(etcd), None)


@needs_etcd
def test_deleting_workloads_makes_room(directory):
    start = int(time.time() - 600) * 1000
    with (
        Etcd(directory, "--quota-backend-bytes", str(QUOTA)) as etcd,
        clustered(workers=0, store=f"{etcd.store}?compact=on") as cluster,
    ):
        for number in range(130):
            etcd.call("/v3/kv/put", {"key": encoded(f"/other{number}"), "value": encoded("x" * 32_000)})
        node = leader(cluster)

        def assign_batch(first):
            batch = [{"name": "w", "start": start + number, **workload(number)} for number in range(first, first + 50)]
            return node.ask("/workloads/json", "POST", body=json.dumps(batch), timeout=60)

        rejection = next(response for response in map(assign_batch, range(0, 20_000, 50)) if response.status != 204)
        check("the store fills up", "reserved" in rejection.text, rejection.text)
        equal("the workload is deleted", node.ask("/workload/w/json", "DELETE", timeout=60).status, 204)
        for first in range(0, 500, 50):
            wait_equal("there is room again", lambda first=first: assign_batch(first).status, 204, 30)
