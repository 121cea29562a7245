"""Builds backup files."""

import json
import struct
import zlib

MANIFEST = {"formatVersion": 1, "release": "0.8-1", "created": "2027-01-01T00:00:00Z", "histories": []}
FLOWS = ("data/flows.json", b'{"flows": {"restored": {"value": "bytes"}}}')


def framed(*entries, **manifest):
    """An implementation of the format that shares no code with Weir."""
    result, crc = b"weir-backup 1\n", 0
    for name, data in [("manifest", json.dumps(MANIFEST | manifest).encode()), *entries, ("end", b"")]:
        crc = zlib.crc32(name.encode() + data, crc)
        result += struct.pack(">II", len(name), len(data)) + name.encode() + data + struct.pack(">I", crc)
    return result


VALID = framed(FLOWS)
