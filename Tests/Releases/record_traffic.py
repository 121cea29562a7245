"""Replays a simulated fabric with faults into a released server and cluster. Writes what they have stored, and the
release's responses when it is started on those files."""

import json
import pathlib
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process"))
from recording import pack, put, release_from_arguments, write_json
from weirtest import CAPTURE_START, Rest, capture, datagram, wait_until, weir
from weirtest.captures import replay
from weirtest.clusters import Cluster
from weirtest.compatibility.harness import data_directory, server_of
from weirtest.compatibility.stored_cluster import REMAINING_WORKERS, SUCCESSORS, cluster_in, replay_into
from weirtest.release_catalog import RELEASES, Release

HOUR = 3600
DAY = 24 * HOUR
# The times of the scenario, in seconds of the simulation.
MIDNIGHT = -CAPTURE_START % DAY
START = MIDNIGHT - HOUR - 100
LINK_DOWN = MIDNIGHT - 3000
# Weir records during this outage but receives nothing, so only the incident makes it a gap.
OUTAGE = range(MIDNIGHT - 1800, MIDNIGHT - 1400)
# A port passes to another customer, within a five-minute period.
HANDOVER = MIDNIGHT - 1000
# Port swp2 of leaf3 becomes eth2, so the rule for its old name no longer matches.
RENAMING = MIDNIGHT - 700
RULE_DELETION = MIDNIGHT - 300
# The worker leaves after the day has been summarized.
DEPARTURE = MIDNIGHT + 900
ERRORS = MIDNIGHT + 1200
END = MIDNIGHT + 1500
# Longer than the intervals at which Weir loads, evaluates and stores its records.
SETTLING_SECONDS = 15
# A cluster gets the outage in stages of this simulated length, with a real pause after each.
STAGE_SECONDS = 100
STAGE_PAUSE_SECONDS = 5
# Long enough for the leader to notice that it was suspended.
INTERRUPTION_SECONDS = 8
# Enough samples for a segment to be merged in the first hour, which takes 256 KiB in a history directory of 1 GiB.
SERVER_SAMPLING_RATE = 5000
CLUSTER_SAMPLING_RATE = 2500
MERGED_BYTES_MIN = 128 << 10
# Magic, number of frames, their bytes and a checksum; the interval; another checksum (SegmentFormat.swift).
BATCH_HEADER = struct.Struct(">4I2qI")
BATCH_ROW_BYTES = 32
# The beginning of a datagram of leaf3: version, address type and agent address.
LEAF3_HEADER = struct.pack(">2I4B", 5, 1, 10, 0, 1, 3)


def milliseconds(second: int) -> int:
    return 1000 * (CAPTURE_START + second)


def between(start: int, end: int) -> str:
    return f"from={milliseconds(start)}&to={milliseconds(end)}"


def port_name_record(name: bytes) -> bytes:
    return struct.pack(">3I4s", 1005, 8, 4, name)


ALWAYS = between(MIDNIGHT - HOUR, END - 300)
LAST_HOUR = between(MIDNIGHT - HOUR, MIDNIGHT)
LAST_DAY = between(MIDNIGHT - DAY, MIDNIGHT)
FLOWS = "/history/flows/ALL/json"
BY_AGENT = f"{FLOWS}?keys=agent&aggMode=sum&exact=true&basedOn=samples&step=20m&{ALWAYS}"
DAILY = f"{FLOWS}?keys=agent&aggMode=sum&basedOn=summaries&step=1d&{LAST_DAY}"
DURING_OUTAGE = f"{FLOWS}?aggMode=sum&step=1m&{between(OUTAGE.start - 60, OUTAGE.stop + 60)}"
DEDUPLICATED = f"{FLOWS}?keys=ipsource&n=3&aggMode=dedup&step=20m&{ALWAYS}"
INCIDENTS = f"/incidents/json?{between(START, END - 1)}"
USAGE = "/history/usage/ALL/json"
BILLS = f"{USAGE}?groupBy=label.customer&{LAST_HOUR}"
HISTORY_QUERIES = [
    BY_AGENT,
    DAILY,
    DURING_OUTAGE,
    f"{FLOWS}?keys=ipsource,ipdestination&n=3&aggMode=max&basedOn=summaries&step=1d&{LAST_DAY}",
    f"{FLOWS}?keys=agent&aggMode=sum&basedOn=summaries&step=1h&{LAST_HOUR}",
    f"{FLOWS}?keys=ifname:inputifindex&aggMode=sum&step=1m&{between(DEPARTURE - 120, DEPARTURE + 120)}",
    f"/history/metric/ALL/sum:ifinoctets,ifoutoctets/json?n=2&step=20m&{ALWAYS}",
    f"{USAGE}?sum=true&{LAST_HOUR}",
    f"{FLOWS}?keys=ifname:inputifindex&aggMode=sum&step=1m&{between(RENAMING - 140, RENAMING + 160)}",
    # A scan for one agent skips parts of a merged segment.
    "/history/flows/10.0.1.1/json?keys=ipsource,ipdestination&n=3&aggMode=max&exact=true&basedOn=samples&step=20m"
    f"&{LAST_HOUR}",
    # The volumes of the periods around a shard move.
    f"{USAGE}?sum=true&step=5m&{between(DEPARTURE - 600, DEPARTURE + 300)}",
    # In a cluster that hour is split between workers, so each port needs the polls that both have stored.
    f"{USAGE}?{between(MIDNIGHT, END - 300)}",
]
# These queries also need the records in the data directory or the cluster's store.
RECORD_QUERIES = [
    INCIDENTS,
    "/inventory/json",
    "/labels/ALL/json",
    "/name/json",
    f"/history/flows/10.0.0.2/json?keys=ifname:inputifindex&aggMode=sum&step=20m&{ALWAYS}",
    DEDUPLICATED,
    f"{FLOWS}?aggMode=dedup&basedOn=summaries&step=1d&{LAST_DAY}",
    f"{FLOWS}?keys=label:agent:site,label:ipsource:zone&aggMode=sum&step=1h&{LAST_HOUR}",
    f"{USAGE}?groupBy=label.site&{LAST_HOUR}",
    BILLS,
    f"{BILLS}&labels=current",
    f"{USAGE}?label.customer=*&breakdown=true&{LAST_HOUR}",
    f"{USAGE}?label.customer=globex&sum=true&step=5m&{LAST_HOUR}",
    f"{FLOWS}?keys=label:inputifindex:customer&aggMode=sum&step=5m&{LAST_HOUR}",
]
SERVER_QUERIES = [
    "/views/json",
    "/audit/json",
    f"/workloads/json?{ALWAYS}",
    f"{FLOWS}?keys=workload:ipsource:team&aggMode=sum&step=20m&{ALWAYS}",
]


class Simulation:
    def __init__(self, work: pathlib.Path, rate: int) -> None:
        self.path = work / "simulation.pcap"
        options = f"--duration {END + 2} --leaves 3 --hosts 2 --mice 1 --rate {rate} --polling 30 --no-drops"
        faults = f"link-down:start={LINK_DOWN}:duration=300,errors:start={ERRORS}"
        subprocess.run([weir(), "simulate", "--write", self.path, "--fault", faults, *options.split()], check=True)

    def capture(self, start: int, end: int) -> pathlib.Path:
        """A part of the simulation, without the datagrams of the outage."""
        path = self.path.with_name(f"{start}-{end}.pcap")
        with self.path.open("rb") as source, path.open("wb") as part:
            part.write(source.read(24))
            while header := source.read(16):
                timestamp, _, length, _ = struct.unpack(">4I", header)
                packet = source.read(length)
                second = timestamp - CAPTURE_START
                if second >= RENAMING and LEAF3_HEADER in packet:
                    packet = packet.replace(port_name_record(b"swp2"), port_name_record(b"eth2"))
                if start <= second < end and second not in OUTAGE:
                    part.write(header + packet)
        return path


def store_counting_rules(server: Rest) -> None:
    """In a replay, only a query stores rules. They come from a topology that the fixture will not have, so that a
    version that infers them again gets other totals."""
    ports = {f"swp{index}": {"ifindex": str(index), "kind": "external"} for index in (1, 2, 3)}
    put(server, "/topology/json", {"nodes": {"spine1": {"agent": "10.0.0.1", "ports": ports}}, "links": {}})
    time.sleep(SETTLING_SECONDS)
    server.get(DEDUPLICATED)


def store_customers(server: Rest) -> None:
    """Rules that are created, changed and deleted, so that the bills depend on dated facts."""

    def assign(customer: str, ports: list[str], query: str = "") -> None:
        put(server, f"/label/{customer}/json{query}", {"ports": ports, "labels": {"customer": customer}})

    assign("acme", ["leaf1:swp1", "leaf2:swp1"])
    assign("hooli", ["leaf2:swp2"])
    assign("initech", ["leaf3:swp2"])
    assign("acme", ["leaf2:swp1"], f"?from={milliseconds(HANDOVER)}")
    assign("globex", ["leaf1:swp1"], f"?from={milliseconds(HANDOVER)}")
    response = server.ask(f"/label/hooli/json?from={milliseconds(RULE_DELETION)}", "DELETE")
    assert response.status == 204, response.text


def rename_port(server: Rest) -> None:
    """Replaces the name that a port has had since the start, so that the former one is only a dated fact."""
    put(server, "/name/10.0.0.2/json", {"name": "core-b", "ports": {"swp1": "to-leaf1"}})


def wait_stored(server: Rest) -> None:
    wait_until("the day is summarized", lambda: server.json(DAILY)["resolution"] == 1000 * DAY, 60)
    time.sleep(SETTLING_SECONDS)


def is_merged(segment: pathlib.Path) -> bool:
    """Whether the file is one large batch that spans much of an hour. Other batches span about ten minutes."""
    try:
        content = segment.read_bytes()
    except FileNotFoundError:
        return False  # It was the source of a merge.
    if len(content) < MERGED_BYTES_MIN:
        return False
    _, frames, frames_bytes, _, start, end, _ = BATCH_HEADER.unpack_from(content)
    is_one_batch = len(content) == BATCH_HEADER.size + frames * BATCH_ROW_BYTES + frames_bytes
    return bool(is_one_batch and end - start > HOUR // 4 * 10**9)


def wait_merged(directory: pathlib.Path) -> None:
    wait_until(f"{directory.name} has a merged segment", lambda: any(map(is_merged, directory.rglob("*.segment*"))), 60)


def responses(server: Rest, queries: list[str]) -> dict[str, Any]:
    time.sleep(SETTLING_SECONDS)
    found = {path: server.json(path) for path in queries}
    assert "summaries" in found[DAILY]["basedOn"], "the daily summary is missing"
    if INCIDENTS in found:
        assert found[DURING_OUTAGE]["gaps"], "the outage is not a gap"
        customers = {row["labels"]["customer"] for row in found[BILLS]["rows"]}
        assert customers == {"acme", "globex", "hooli", "initech"}, f"only {customers} have a bill"
    return found


def record_server(release: Release, simulation: Simulation) -> None:
    archive = release.folder / "records.tar.xz"
    with data_directory(release, "outages.json", "silences.json") as (data, receiver):
        receiver.failing_path = "/late/FAKE-SECRET"
        options = replay(simulation.capture(START, END), "--data-dir", data, "--history-disk-max", "1G")
        with server_of(weir(), *options) as server:
            server.wait_line("replayed ", 100)
            store_counting_rules(server)
            store_customers(server)
            rename_port(server)
            wait_merged(data)
            wait_stored(server)
        pack(archive, data, "history", "*-*.json", "labels.json", "names.json", "outages.json", "silences.json")

    expected: dict[str, object] = {}
    with data_directory(release) as (data, receiver):
        shutil.unpack_archive(archive, data)
        options = replay(release.folder / "next.pcap", "--data-dir", data)
        with server_of(weir(), *options) as server:
            expected["answers"] = responses(server, HISTORY_QUERIES + RECORD_QUERIES + SERVER_QUERIES)
            expected["sent at the start"] = receiver.take(1)
        with server_of(weir(), *options) as server:
            server.wait_line("replayed ", 60)
            expected["sent after a restart"] = receiver.take(0)
            server.ask("/threshold/errors/json", "DELETE")
            expected["sent when the threshold is deleted"] = receiver.take(1)
    write_json(release.folder / "data-answers.json", expected)


def replay_stage(cluster: Cluster, path: pathlib.Path) -> None:
    """A fast replay does not wait for the leader, which would miss the outage without pauses."""
    ingest = replay_into(cluster, path)
    time.sleep(STAGE_PAUSE_SECONDS)
    ingest.terminate(60)


def record_cluster(release: Release, simulation: Simulation, work: pathlib.Path) -> None:
    labels = json.loads((release.folder / "data/labels.json").read_text())["labels"]
    names = json.loads((release.folder / "data/names.json").read_text())["names"]
    with cluster_in(work, "store", [*REMAINING_WORKERS, "departed"]) as cluster:
        leader = cluster.coordinators[0]
        put(leader, "/label/json", labels)
        put(leader, "/name/json", names)
        replay_stage(cluster, simulation.capture(START, OUTAGE.start - STAGE_SECONDS))
        # The leader counts a silence from its last interruption, which must be one in the capture's time.
        leader.signal(signal.SIGSTOP)
        time.sleep(INTERRUPTION_SECONDS)
        leader.signal(signal.SIGCONT)
        time.sleep(STAGE_PAUSE_SECONDS)
        cluster.wait_map(len(cluster.workers))
        replay_stage(cluster, simulation.capture(OUTAGE.start - STAGE_SECONDS, OUTAGE.start))
        for second in OUTAGE[STAGE_SECONDS - 1 :: STAGE_SECONDS]:
            # A truncated datagram advances the clock, but belongs to no switch.
            truncated = datagram("10.0.0.1", 1)[:10]
            replay_stage(cluster, capture(work / "outage.pcap", [(second, "10.0.0.1", truncated)]))
        wait_until("the outage is a gap", lambda: leader.json(DURING_OUTAGE)["gaps"])
        replay_stage(cluster, simulation.capture(OUTAGE.stop, OUTAGE.stop + STAGE_SECONDS))
        store_counting_rules(leader)
        ingest = replay_into(cluster, simulation.capture(OUTAGE.stop + STAGE_SECONDS, DEPARTURE))
        put(leader, "/topology/json", {"links": {}})
        wait_stored(leader)
        wait_merged(work / "bucket")
        cluster.workers[-1].terminate(60)
        cluster.wait_map(len(REMAINING_WORKERS))
        rename_port(leader)
        ingest.terminate(60)
        replay_into(cluster, simulation.capture(DEPARTURE, END))
        store_customers(leader)
        wait_stored(leader)
        cluster_id = leader.status()["clusterId"]
    archive = release.folder / "cluster.tar.xz"
    pack(archive, work, "bucket", "store", *REMAINING_WORKERS)

    expected = {}
    for name, successor in SUCCESSORS.items():
        shutil.unpack_archive(archive, work / name)
        queries = HISTORY_QUERIES + (RECORD_QUERIES if name == "same-cluster" else [])
        with successor(work / name, release.folder / "next.pcap") as server:
            expected[name] = responses(server, queries)
    expected["same-cluster"]["/cluster/json"] = {"clusterId": cluster_id}
    write_json(release.folder / "cluster-answers.json", expected)


def main() -> None:
    release = release_from_arguments(__doc__, RELEASES[-1:])
    with tempfile.TemporaryDirectory() as work:
        simulation = Simulation(pathlib.Path(work), SERVER_SAMPLING_RATE)
        shutil.copy(simulation.capture(END, END + 2), release.folder / "next.pcap")
        record_server(release, simulation)
        record_cluster(release, Simulation(pathlib.Path(work), CLUSTER_SAMPLING_RATE), pathlib.Path(work))


if __name__ == "__main__":
    main()
