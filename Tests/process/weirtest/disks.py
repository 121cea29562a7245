"""A disk that hangs or becomes read-only: a small library between a program and its system calls plays it."""

import os
import pathlib
import subprocess


class FaultyDisk:
    """The disk of `directory`, for the processes that are started with `environment`. It works at first."""

    def __init__(self, directory: pathlib.Path) -> None:
        """The library and its control file are created beside the directory."""
        self.directory = directory.resolve()
        self._fault = self.directory.with_name(f"{directory.name}.fault")
        self._fault.write_bytes(b"-")
        source, library = pathlib.Path(__file__).with_name("faulty_disk.c"), self._fault.with_suffix(".so")
        subprocess.run(["clang", "-shared", "-fPIC", "-o", library, source], check=True)
        self.environment = os.environ | {
            "LD_PRELOAD": str(library),
            "FAULTY_DIRECTORY": str(self.directory),
            "FAULT_FILE": str(self._fault),
        }

    def hang(self) -> None:
        """Reads and writes block until `repair`."""
        self._set(b"h")

    def make_read_only(self) -> None:
        self._set(b"r")

    def repair(self) -> None:
        self._set(b"-")

    def _set(self, fault: bytes) -> None:
        # The library maps the file, so it must never be truncated.
        with open(self._fault, "r+b") as file:
            file.write(fault)
