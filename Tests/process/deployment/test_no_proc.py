"""Without /proc, Swift programs do not know their arguments: the program must report this, and not start a server."""

import shutil

from weirtest import *

HIDDEN = 'mount --make-rprivate / && mount -t tmpfs none /proc && exec "$@"'


def test_no_proc() -> None:
    if os.geteuid() != 0 or not shutil.which("unshare"):
        return skip("without /proc", "only root can hide it from a process")
    if subprocess.run(["unshare", "-m", "sh", "-c", HIDDEN, "sh", "true"], capture_output=True).returncode != 0:
        return skip("without /proc", "there are no mount namespaces here")
    # Without the arguments, the memory that is read instead differs between runs.
    for _ in range(5):
        done = subprocess.run(
            ["unshare", "-m", "sh", "-c", HIDDEN, "sh", weir(), "--version"], capture_output=True, text=True, timeout=20
        )
        check(
            "without /proc it says what is missing",
            done.returncode == 1 and "/proc is not mounted" in done.stderr,
            done,
        )
