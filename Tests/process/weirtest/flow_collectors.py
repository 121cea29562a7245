"""Runs third-party flow collectors, such as nfcapd and sfcapd."""

import contextlib
import pathlib
import signal
import subprocess

from weirtest import wait_until


@contextlib.contextmanager
def daemon(arguments, log, is_ready):
    """Runs a collector, which is ended with SIGINT so that it writes its records."""
    with open(log, "w") as output:
        process = subprocess.Popen(arguments, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
        try:
            wait_until(f"{arguments[0]} listens", lambda: is_ready in pathlib.Path(log).read_text(), 20)
            yield
            process.send_signal(signal.SIGINT)
            process.wait(20)
        finally:
            process.kill()
            process.wait(10)
