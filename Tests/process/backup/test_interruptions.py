"""A backup that cannot finish ends, leaves no file behind, and preserves the previous one."""

import contextlib
import signal
import socket

import pytest
from weirtest import check, equal, running, wait_until

from backup.file_format import VALID
from backup.support import files

PREVIOUS = {"backup": b"previous"}


@contextlib.contextmanager
def stalled_backup(directory, *options):
    """The server sends a part of the backup, and then nothing, as behind a proxy whose other link is dead."""
    (directory / "backup").write_bytes(PREVIOUS["backup"])
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(60)
        url = f"http://127.0.0.1:{listener.getsockname()[1]}"
        with running("backup", directory / "backup", "--server", url, *options) as backup, listener.accept()[0] as peer:
            peer.recv(4096)
            peer.sendall(b"HTTP/1.0 200 OK\r\n\r\n" + VALID[:-15])
            yield backup


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT], ids=["SIGTERM", "SIGINT"])
def test_a_signal(directory, number):
    with stalled_backup(directory) as backup:
        wait_until("a part is written", lambda: VALID[:-15] in files(directory).values())
        backup.process.send_signal(number)
        equal("the signal ends it", backup.wait_exit(), -number)
    equal("the files", files(directory), PREVIOUS)


def test_a_dead_link(directory):
    with stalled_backup(directory, "--idle-timeout", 2) as backup:
        equal("it fails", backup.wait_exit(30), 1)
        check("and says why", "has sent nothing for 2 seconds" in "".join(backup.errors), backup.errors)
    equal("the files", files(directory), PREVIOUS)
