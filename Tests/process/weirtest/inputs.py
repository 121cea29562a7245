"""The captures and other inputs in Tests/Inputs."""

import gzip
import hashlib
import lzma
import os
import pathlib
from collections.abc import Callable

from . import CACHE, ROOT

INPUTS = ROOT / "Tests/Inputs"
DECOMPRESSORS: dict[str, Callable[[bytes], bytes]] = {".xz": lzma.decompress, ".gz": gzip.decompress}


def unpacked(archive: pathlib.Path) -> pathlib.Path:
    """The contents of a compressed file, in the cache that all tests share."""
    compressed = archive.read_bytes()
    path = CACHE / "inputs" / hashlib.sha256(compressed).hexdigest() / archive.stem
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        # Another test may be unpacking the same file.
        partial = path.with_suffix(f".{os.getpid()}")
        partial.write_bytes(DECOMPRESSORS[archive.suffix](compressed))
        partial.rename(path)
    return path


def input_file(name: str) -> pathlib.Path:
    """The path of an input such as `lab/cut.pcap`. A compressed one is unpacked into the cache."""
    for suffix in DECOMPRESSORS:
        archive = INPUTS / (name + suffix)
        if archive.exists():
            return unpacked(archive)
    return (INPUTS / name).resolve(strict=True)
