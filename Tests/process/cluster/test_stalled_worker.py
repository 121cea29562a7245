"""A worker that sends heartbeats, but cannot apply a change, does not hold up the cluster."""

from weirtest import equal, wait_equal
from weirtest.clusters import Node, clustered
from weirtest.disks import FaultyDisk


def test_a_change_that_one_worker_never_applies(directory):
    (directory / "databases").mkdir()
    disk = FaultyDisk(directory / "databases")
    vendors = disk.directory / "oui.txt"
    vendors.write_text("00-00-0C   (hex)  A\n")

    def states():
        return {member["name"]: member["state"] for member in cluster.front.status()["members"]}

    def define(name):
        return cluster.front.ask(f"/flow/{name}/json", "PUT", body="{value:'bytes'}", timeout=90).status

    with clustered(workers=1, replicas=2, options=["--shards", 16]) as cluster:
        options = [*cluster.addresses, "--name", "stalled", "--oui-names", vendors]
        cluster.workers.append(Node("worker", *options, env=disk.environment))
        cluster.wait_map(2)
        equal("a change", define("first"), 204)

        # A worker reads replaced files before it applies a change.
        disk.hang()
        vendors.write_text("00-00-0C   (hex)  Another\n")
        equal("a change while the worker stalls", define("second"), 204)
        equal("the workers", states(), {"worker-1": "up", "stalled": "gone"})
        cluster.wait_map(1)

        disk.repair()
        wait_equal("it joins again", states, {"worker-1": "up", "stalled": "up"}, 30)
