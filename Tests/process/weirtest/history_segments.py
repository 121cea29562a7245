"""Parses the segment files of a history directory."""

import pathlib
import struct
from typing import NamedTuple

# The first bytes of a batch in a segment (SegmentFormat.swift).
CHECKPOINT, ORIGINALS, SAMPLES, POLLS = b"WHS0", b"WHS2", b"WHS8", b"WHS4"


class Batch(NamedTuple):
    path: pathlib.Path
    kind: bytes
    end: int
    size: int

    def corrupt(self):
        content = bytearray(self.path.read_bytes())
        content[self.end - 10] ^= 0xFF
        self.path.write_bytes(content)


def batches(history):
    for path in sorted(history.glob("*.segment")):
        content, end = path.read_bytes(), 0
        while end < len(content):
            kind, frames, frames_bytes = struct.unpack_from(">4sII", content, end)
            size = 36 + 32 * frames + frames_bytes
            end += size
            yield Batch(path, kind, end, size)
