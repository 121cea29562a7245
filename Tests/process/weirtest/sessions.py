"""Finds and kills the processes of a session (setsid(2)). Every test and every step of a test run has its own
session."""

import contextlib
import fcntl
import os
import pathlib
import signal
import time
from collections.abc import Iterator

from weirtest import fairtime


def processes(session: int) -> dict[int, str]:
    """The command lines of a session's processes by PID. Zombies are excluded: in a container they may never be
    reaped."""
    found = {}
    for process in map(int, filter(str.isdigit, os.listdir("/proc"))):
        try:
            if os.getsid(process) != session:
                continue
            folder = pathlib.Path(f"/proc/{process}")
            # PID (NAME) STATE …; the name may contain spaces and parentheses.
            state, *_ = (folder / "stat").read_text().rpartition(")")[2].split()
            if state not in "ZX":
                words = (folder / "cmdline").read_text().replace("\0", " ").strip()
                found[process] = f"{process} {words}"
        except (OSError, ValueError):
            continue
    return found


def kill(session: int) -> None:
    """Kills every process of the session; if the caller is one of them, it goes last."""
    for process in sorted(processes(session), key=lambda process: process == os.getpid()):
        with contextlib.suppress(ProcessLookupError):
            os.kill(process, signal.SIGKILL)


def kill_leftovers(session: int) -> list[str]:
    """Gives the remaining processes two seconds to exit, then kills them. Returns those that had to be killed."""
    deadline = fairtime.now() + 2
    while (left := processes(session)) and fairtime.now() < deadline:
        time.sleep(0.05)
    kill(session)
    return list(left.values())


@contextlib.contextmanager
def locked(path: str | pathlib.Path) -> Iterator[None]:
    """Holds an exclusive lock on a file, so that sessions can take turns."""
    with open(path, "a", encoding="ascii") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield
