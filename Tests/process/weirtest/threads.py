"""The state, threads and children of a process, from /proc."""

import contextlib
import pathlib


def thread_files(pid: int, name: str) -> dict[pathlib.Path, str]:
    """The text of a file in each thread's folder. Threads that end meanwhile are left out."""
    texts = {}
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            texts[thread] = (thread / name).read_text()
    return texts


def children(pid: int) -> list[int]:
    return [int(child) for text in thread_files(pid, "children").values() for child in text.split()]


def is_running(process):
    try:
        return pathlib.Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False
