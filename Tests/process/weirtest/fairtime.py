"""A clock for deadlines, which runs more slowly while this machine is overloaded.

A deadline such as ten seconds assumes a machine with time for the test. Linux reports for how long tasks have waited
for a processor (/proc/pressure/cpu, since 4.20). This time hardly counts here, so that other work on the machine does
not make tests fail, while on an idle machine a second is a second. Without that file it always is.
"""

import re
import threading
import time

# Largest factor by which the clock slows down, so that a hang on a busy machine is found in the end.
SLOWEST = 8.0


def _stalled_seconds() -> float:
    try:
        with open("/proc/pressure/cpu", encoding="ascii") as file:
            found = re.search(r"^some .*total=(\d+)", file.read(), re.M)
    except OSError:
        return 0.0
    return int(found[1]) / 1e6 if found else 0.0


class FairClock:
    """Seconds since the clock was created."""

    def __init__(self) -> None:
        # A test's alarm may read the clock while it interrupts a thread that is reading it.
        self._lock = threading.RLock()
        self._seen, self._stalled, self._fair = time.monotonic(), _stalled_seconds(), 0.0

    def now(self) -> float:
        with self._lock:
            seen, stalled = time.monotonic(), _stalled_seconds()
            passed = seen - self._seen
            self._fair += max(passed - (stalled - self._stalled), passed / SLOWEST)
            self._seen, self._stalled = seen, stalled
            return self._fair


now = FairClock().now
