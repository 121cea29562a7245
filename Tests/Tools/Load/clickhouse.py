"""Measures ClickHouse on the flow samples of a capture from make_load.py. It needs the PyPI package chdb.

Fifteen columns are loaded into a MergeTree that is ordered and compressed as flow collectors commonly do. The output
has the stored bytes per sample, and the CPU milliseconds of five queries on one thread, as medians of five.
"""

import argparse
import importlib
import pathlib
import statistics
import struct
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from packets import FLOW_SAMPLE, TCP

COLUMNS = {
    "time": "DateTime CODEC(DoubleDelta, LZ4)",
    "agent": "LowCardinality(IPv6)",
    "input": "UInt32",
    "output": "UInt32",
    "rate": "UInt64 CODEC(T64, LZ4)",
    "bytes": "UInt64 CODEC(T64, LZ4)",
    "source": "IPv6 CODEC(ZSTD(1))",
    "destination": "IPv6 CODEC(ZSTD(1))",
    "source_mac": "UInt64",
    "destination_mac": "UInt64",
    "ethertype": "UInt16",
    "protocol": "UInt8",
    "source_port": "UInt16",
    "destination_port": "UInt16",
    "flags": "UInt8",
}
ROW = struct.Struct("<I16sIIQQ16s16sQQHBHHB")
# An ordinary host of the default capture.
HOST = "10.128.1.9"
# A leaf of clos.c.
SWITCH = "10.0.0.6"
# The keys and the filter of each query.
QUERIES = {
    "pairs": ("source, destination", ""),
    "sources": ("source", ""),
    "ports": ("destination_port", "WHERE protocol = 6"),
    "switch": ("source", f"WHERE agent = toIPv6('::ffff:{SWITCH}')"),
    "host": ("destination", f"WHERE source = toIPv6('::ffff:{HOST}')"),
}
# The fields that are needed from each structure; `x` skips a byte.
PCAP_HEADER_BYTES = 24
PCAP_RECORD = struct.Struct("<I4xI4x")
FRAME_TO_FIRST_SAMPLE = struct.Struct(">42x8x4s12xI")
SAMPLE_TO_PACKET = struct.Struct(">8xI8xII4x12xI8x")
IPV4 = struct.Struct(">9xB2x4s4s")
IPV6 = struct.Struct(">6xBx16s16s")
TRANSPORT = struct.Struct(">HH9xB")


def as_ipv6(address: bytes) -> bytes:
    return address if len(address) == 16 else bytes(10) + b"\xff\xff" + address


def packet_columns(packet: bytes) -> list[int | bytes]:
    has_vlan_tag = packet[12:14] == b"\x81\x00"
    offset = 18 if has_vlan_tag else 14
    ethertype = int.from_bytes(packet[offset - 2 : offset])
    network = IPV6 if ethertype == 0x86DD else IPV4
    protocol, source, destination = network.unpack_from(packet, offset)
    *ports, flags = TRANSPORT.unpack_from(packet + bytes(TRANSPORT.size), offset + network.size)
    macs = [int.from_bytes(packet[6:12]), int.from_bytes(packet[:6])]
    return [as_ipv6(source), as_ipv6(destination), *macs, ethertype, protocol, *ports, flags if protocol == TCP else 0]


def rows(capture: pathlib.Path) -> Iterator[bytes]:
    with capture.open("rb") as file:
        file.read(PCAP_HEADER_BYTES)
        while record := file.read(PCAP_RECORD.size):
            seconds, _ = PCAP_RECORD.unpack(record)
            agent, samples = FRAME_TO_FIRST_SAMPLE.unpack(file.read(FRAME_TO_FIRST_SAMPLE.size))
            for _ in range(samples):
                tag, length = struct.unpack(">II", file.read(8))
                body = file.read(length)
                if tag == FLOW_SAMPLE:
                    rate, ingress, egress, frame_bytes = SAMPLE_TO_PACKET.unpack_from(body)
                    packet = packet_columns(body[SAMPLE_TO_PACKET.size :])
                    yield ROW.pack(seconds, as_ipv6(agent), ingress, egress, rate, frame_bytes, *packet)


def load(database: Any, file: pathlib.Path) -> int:
    """Returns the stored bytes."""
    columns = ", ".join(f"{name} {kind}" for name, kind in COLUMNS.items())
    structure = ", ".join(f"{name} {kind.split()[0]}" for name, kind in COLUMNS.items())
    database.query("SET allow_suspicious_low_cardinality_types = 1")
    database.query(
        f"CREATE TABLE flows ({columns}) ENGINE = MergeTree "
        "ORDER BY (toStartOfFiveMinutes(time), agent, input, output) SETTINGS min_bytes_for_wide_part = 0"
    )
    database.query(f"INSERT INTO flows SELECT * FROM file('{file}', RowBinary, '{structure}')")
    database.query("OPTIMIZE TABLE flows FINAL")
    stored = database.query("SELECT sum(bytes_on_disk) FROM system.parts WHERE table = 'flows' AND active", "CSV")
    return int(str(stored))


def cpu_milliseconds(database: Any, keys: str, condition: str) -> float:
    query = (
        f"SELECT {keys}, sum(bytes * rate) AS total FROM flows {condition} GROUP BY ALL ORDER BY total DESC LIMIT 10 "
        "SETTINGS max_threads = 1, use_query_condition_cache = 0"
    )
    start = time.process_time()
    database.query(query, "CSV")
    return 1000 * (time.process_time() - start)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("capture", type=pathlib.Path)
    capture = parser.parse_args().capture
    try:
        chdb = importlib.import_module("chdb.session")
    except ImportError as error:
        parser.error(f"{error}: run pip install chdb")
    with tempfile.TemporaryDirectory() as work, chdb.Session(f"{work}/database") as database:
        file = pathlib.Path(work, "rows")
        count = file.write_bytes(b"".join(rows(capture))) // ROW.size
        figures = [f"samples={count}", f"bytes_per_sample={load(database, file) / count:.1f}"]
        for name, query in QUERIES.items():
            figures.append(f"{name}_ms={statistics.median(cpu_milliseconds(database, *query) for _ in range(5)):.0f}")
        print("peer=clickhouse", *figures)


if __name__ == "__main__":
    main()
