"""The simulated traffic of the scenarios, and its times."""

import pathlib
import struct
import subprocess

from .. import CAPTURE_START

DURATION_SECONDS = 240
# The second at which the labels change.
CHANGE_SECOND = 120
# Few samples make the queries cheap. The fault gives drops and incidents on both sides of the change.
FABRIC = "--rate", 16_000, "--hosts", 2, "--fault", "discards:start=30"
GPU_FABRIC = "--gpu", "--gpu-rails", 2, "--gpu-jobs", "ring", "--rate", 4_000_000, "--no-gpu-host-agents"
PCAP_HEADER_BYTES = 24
# Seconds, their fraction, and the captured and original lengths. The simulator writes them big-endian.
PCAP_RECORD = struct.Struct(">4I")


def epoch_ms(second: int) -> str:
    return str(1000 * (CAPTURE_START + second))


def simulated(program: str, directory: pathlib.Path, network: tuple[object, ...]) -> pathlib.Path:
    path = directory / "simulated.pcap"
    command = [program, "simulate", "--write", path, "--duration", DURATION_SECONDS, *network]
    subprocess.run(list(map(str, command)), check=True, stdout=subprocess.DEVNULL)
    return path


def part(capture: pathlib.Path, seconds: range) -> pathlib.Path:
    """A capture with only these seconds of a simulated one."""
    content = capture.read_bytes()
    pieces = [content[:PCAP_HEADER_BYTES]]
    offset = PCAP_HEADER_BYTES
    while offset < len(content):
        timestamp, _, length, _ = PCAP_RECORD.unpack_from(content, offset)
        end = offset + PCAP_RECORD.size + length
        if timestamp - CAPTURE_START in seconds:
            pieces.append(content[offset:end])
        offset = end
    path = capture.with_stem(f"{capture.stem}-{seconds.start}")
    path.write_bytes(b"".join(pieces))
    return path
