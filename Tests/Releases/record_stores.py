"""Gives the definitions of a release's data directory to a server, and to clusters on a `file:` store and on
Kubernetes. Writes what they have stored and exported, and the release's responses after a restart."""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process"))
from recording import pack, put, release_from_arguments, write_json
from weirtest import CAPTURE_START, Rest, capture, weir
from weirtest.compatibility.harness import server_of
from weirtest.compatibility.stored_cluster import REMAINING_WORKERS, replay_into
from weirtest.compatibility.stores import LARGE_MAP, cluster_on_files, cluster_on_kubernetes
from weirtest.kubernetes import COLLECTIONS, ENCRYPTION_KEY_SECRET, fake_kubernetes
from weirtest.release_catalog import RELEASES, Release
from weirtest.switches import Network, frame

# Each is a file of the data directory, and a member of a file of definitions. By their path in the API.
SECTIONS = {
    "flow": "flows",
    "threshold": "thresholds",
    "group": "groups",
    "map": "maps",
    "bgp/neighbor": "neighbors",
    "bgp/route": "routes",
    "bgp/flow": "rules",
    "bgp/source": "sources",
    "notification": "notifications",
    "forwarding": "forwarding",
    "tenant": "tenants",
    "mute": "mutes",
    "label": "labels",
    "name": "names",
}
SINGLE_DEFINITIONS = ["topology", "protection"]
# A fast replay does not wait for the leader, which would miss the fault without a pause after each stage.
STAGES = [range(second, second + 60) for second in range(0, 240, 60)]
STAGE_PAUSE_SECONDS = 6
END = STAGES[-1].stop
INTERVAL = f"from={1000 * CAPTURE_START}&to={1000 * (CAPTURE_START + STAGES[-1].start)}"
INCIDENTS = f"/incidents/json?{INTERVAL}"
# By the first release that stores what they return.
TRAFFIC_QUERIES = {
    (0, 2): [
        f"/history/flows/ALL/json?keys=agent,ipsource&aggMode=sum&exact=true&step=1m&{INTERVAL}",
        f"/history/metric/ALL/sum:ifinoctets/json?step=1m&{INTERVAL}",
    ],
    (0, 3): [INCIDENTS, "/view/backups/json", f"/workloads/json?{INTERVAL}", "/audit/json"],
}
# Longer than the intervals at which Weir loads, evaluates and stores its records.
SETTLING_SECONDS = 15


def definitions_of(release: Release) -> dict[str, Any]:
    definitions = {}
    for section in [*SECTIONS.values(), *SINGLE_DEFINITIONS]:
        file = release.folder / f"data/{section}.json"
        if file.exists():
            definitions[section] = json.loads(file.read_text())[section]
    # The tests cannot redirect the destinations inside a store, so none may be notified.
    for destination in definitions.get("notifications", {}).values():
        destination.update(problems=False, attacks=False)
    for threshold in definitions["thresholds"].values():
        threshold.pop("notify", None)
    # Values that have had a stored form of their own.
    if release.version >= (0, 3):
        definitions["neighbors"]["edge1"]["maxRoutes"] = 9000
    if release.version >= (0, 6):
        definitions["protection"]["tunnels"] = [{"source": "198.51.100.1", "destination": "198.51.100.2"}]
    return definitions


def definition_paths(definitions: dict[str, Any]) -> list[str]:
    named = [f"/{path}/{name}/json" for path, section in SECTIONS.items() for name in definitions.get(section, [])]
    return named + [f"/{section}/json" for section in SINGLE_DEFINITIONS if section in definitions]


def definition(server: Rest, path: str) -> object:
    """Without the state of a label rule, which depends on the switches that report."""
    body = server.json(path)
    if path.startswith("/label/"):
        body.pop("state", None)
    return body


def write_traffic(path: pathlib.Path, seconds: range) -> pathlib.Path:
    """Four switches, so that both workers have some. A port of the first has errors."""
    network = Network()
    for number in range(1, 5):
        switch = f"leaf{number}"
        network.describe(0, switch)
        network.receive(switch, 1, frame(number, 100 + number), times=range(0, seconds.stop, 5))
        for second in range(0, seconds.stop, 10):
            packets = 1000 * second
            network.poll(second, switch, 1, received=packets, errors=packets // 10 if number == 1 else 0)
    return capture(path, [datagram for datagram in network.datagrams() if datagram[0] in seconds])


def store_more(release: Release, leader: Rest) -> None:
    put(leader, "/map/large/json", LARGE_MAP)
    if release.version >= (0, 3):
        put(leader, "/view/backups/json", {"page": "flows", "query": "keys=source&from=-1h"})
        put(leader, "/workload/train/json", {"addresses": ["10.1.0.1"], "start": 1000 * CAPTURE_START})
    time.sleep(SETTLING_SECONDS)


def record_stores(release: Release, work: pathlib.Path, definitions: dict[str, Any]) -> None:
    write_json(work / "define.json", definitions)
    define = ["--define", work / "define.json"]
    with cluster_on_files(release, work, write_traffic(work / "first.pcap", STAGES[0]), *define) as cluster:
        for stage in STAGES[1:]:
            time.sleep(STAGE_PAUSE_SECONDS)
            cluster.ingests[-1].terminate(60)
            replay_into(cluster, write_traffic(work / "stage.pcap", stage))
        store_more(release, cluster.coordinators[0])
    write_traffic(work / "next.pcap", range(END, END + 2))

    with fake_kubernetes(work) as api:
        api.create(ENCRYPTION_KEY_SECRET)
        with cluster_on_kubernetes(*define) as cluster:
            store_more(release, cluster.coordinators[0])
        write_json(work / "kubernetes.json", api.objects(*COLLECTIONS))

    with server_of(weir(), "--data-dir", work / "data", *define) as server:
        put(server, "/map/large/json", LARGE_MAP)

    if release.version >= (0, 2):
        command = [weir(), "coordinator", "--store", f"file:{work / 'store'}", "--export-definitions"]
        (work / "export.json").write_bytes(subprocess.check_output(command))


def main() -> None:
    release = release_from_arguments(__doc__, RELEASES)
    definitions = definitions_of(release)
    archive = release.folder / "stores.tar.xz"
    with tempfile.TemporaryDirectory() as name:
        work = pathlib.Path(name)
        record_stores(release, work, definitions)
        pack(archive, work, "data", "store", *REMAINING_WORKERS, "next.pcap", "kubernetes.json", "export.json")

        copy = work / "copy"
        shutil.unpack_archive(archive, copy)
        queries = [path for since, paths in TRAFFIC_QUERIES.items() if since <= release.version for path in paths]
        with cluster_on_files(release, copy, copy / "next.pcap") as cluster:
            time.sleep(SETTLING_SECONDS)
            leader = cluster.coordinators[0]
            expected = {
                "definitions": {path: definition(leader, path) for path in definition_paths(definitions)},
                "traffic": {path: leader.json(path) for path in queries},
            }
    if INCIDENTS in queries:
        assert expected["traffic"][INCIDENTS]["incidents"], "the fault has no incident"
    write_json(release.folder / "stores-answers.json", expected)


if __name__ == "__main__":
    main()
