"""The checks that run a released program beside this version."""

import contextlib
import os
import pathlib
import time
from collections.abc import Iterator
from unittest import mock

from weirtest import Rest, weir
from weirtest.captures import Fabric
from weirtest.clusters import Node
from weirtest.ports import free_port
from weirtest.release_catalog import Release

from .comparison import Response, parsed, response_differences
from .harness import eventually, receiving, server_of

QUERIES = [
    "/agents/json",
    "/metrics/json",
    "/flowkeys/json",
    "/analyzer/json",
    "/datasources/ALL/json",
    "/metric/leaf1/json",
    "/metric/ALL/max:ifinutilization,med:ifinutilization,sum:ifinoctets,avg:ifoutoctets,"
    "sdev:ifinoctets,iqr:ifinoctets,any:ifname/json",
    "/metric/ALL/max:pairs,sum:pairs/json",
    "/table/ALL/ifname,sort:ifinutilization:-5,null:host_name/json",
    "/dump/ALL/ALL/json",
    "/activeflows/ALL/pairs/json?maxFlows=20",
    "/activeflows/ALL/pairs/json?aggMode=sum&minValue=1000",
    "/activeflows/ALL/tuple/json",
    "/activeflows/ALL/stack/json?aggMode=avg",
    "/activeflows/192.168.0.11/racks/json",
    "/activeflows/ALL/perAgent/json",
    "/flow/json",
    "/flow/pairs/json",
    "/threshold/json",
    "/threshold/busy/json",
    "/group/json",
    "/group/racks/json",
    "/map/json",
    "/topology/json",
    "/topology/links/json",
    "/topology/status/json",
    "/events/json?maxEvents=5",
    "/prometheus/metrics/ALL/ifinoctets,ifoutoctets/txt",
    "/prometheus/analyzer/txt",
]
UPGRADE_ORDER = ["worker-1", "worker-2", "worker-3", "ingest-1", "coordinator"]
# The upgrade has a fixed pace. It deliberately does not wait for shard moves to finish.
UPGRADE_PAUSE_SECONDS = 2


def replay_differences(release: Release, fabric: Fabric, work: pathlib.Path, host: str = "leaf1") -> Iterator[str]:
    """The same capture, definitions and queries give the same responses. `host` is the name of one agent."""
    definitions = work / "definitions.json"

    def responses(program: str) -> dict[str, Response]:
        # Events of different shards have no defined order.
        with server_of(program, *fabric.replay("--define", definitions, "--shards", 1)) as server:
            server.wait_line("replayed ", 100)
            found = {path: server.ask(fabric.query(path).replace("leaf1", host)) for path in QUERIES}
        return {path: parsed(response.status, response.text) for path, response in found.items()}

    with receiving() as receiver:
        definitions.write_text(receiver.redirected((release.folder / "definitions.json").read_text()))
        old = responses(str(release.unpack(work)))
        new = responses(weir())
    for path in QUERIES:
        yield from (f"{found} ({release.name})" for found in response_differences(path, old[path], new[path]))


class MixedCluster(Rest):
    """A cluster with simulated traffic, whose coordinator has the same ports after a restart."""

    def __init__(self, store: pathlib.Path) -> None:
        self.store = store
        self.http = free_port()
        self.cluster_port = free_port()
        self.nodes: dict[str, Node] = {}
        self.last_response = "no response"

    def start(self, name: str, program: str) -> None:
        role = name.partition("-")[0]
        options: list[object]
        if role == "coordinator":
            options = ["--cluster-address", "127.0.0.1", "--cluster-port", self.cluster_port, "--http-port", self.http]
            options += ["--store", f"file:{self.store}", "--replicas", 2, "--min-workers", 2]
        else:
            options = ["--coordinator", f"127.0.0.1:{self.cluster_port}", "--name", name]
        if role == "ingest":
            options.append("--demo")
        with mock.patch.dict(os.environ, WEIR=program):
            self.nodes[name] = Node(role, *options)

    def responds_completely(self) -> bool:
        response = self.ask("/metric/ALL/sum:ifinoctets,max:ifinoctets/json")
        shards = response.headers["weir-shards"]
        warming = response.headers["weir-warming"]
        self.last_response = f"status {response.status}, shards {shards}, warming {warming}"
        is_complete = response.status == 200 and shards == "1024/1024" and not warming
        return is_complete and bool(response.json[0].get("metricN"))

    def close(self) -> None:
        for node in self.nodes.values():
            node.kill()


def rolling_upgrade_failures(release: Release, work: pathlib.Path) -> Iterator[str]:
    """Responses are complete after each node is replaced, and no shard is lost."""
    released = str(release.unpack(work))
    with contextlib.closing(MixedCluster(work / "store")) as cluster:
        for name in ["coordinator", *UPGRADE_ORDER[:-1]]:
            cluster.start(name, released)
        if not eventually(cluster.responds_completely, 60):
            yield f"the released cluster itself is incomplete: {cluster.last_response}"
            return
        stop_seconds: dict[str, int] = {}
        for name in UPGRADE_ORDER:
            began = time.monotonic()
            cluster.nodes[name].terminate(90)
            stop_seconds[name] = round(time.monotonic() - began)
            cluster.start(name, weir())
            if not eventually(cluster.responds_completely, 40):
                yield f"after {name} was replaced: {cluster.last_response}"
                return
            time.sleep(UPGRADE_PAUSE_SECONDS)
            if lost := cluster.json("/cluster/json")["lostShards"]:
                yield f"after {name} was replaced: {lost} shards were lost; seconds to stop: {stop_seconds}"
