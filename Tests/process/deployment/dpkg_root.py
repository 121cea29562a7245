"""A root directory in which dpkg installs the package, with a mock of systemctl."""

import os
import pathlib
import re
import subprocess

from weirtest import check, equal

SYSTEMCTL = r"""#!/bin/sh
echo "$*" >>"$PLAYED/log"
while case "$1" in --system | --quiet) true ;; *) false ;; esac; do shift; done
action=$1
shift
[ "${1:-}" != -- ] || shift
case "$action" in
list-units) ls "$PLAYED/active" | sed 's/$/ loaded active running Weir/' ;;
is-enabled) ls "$DPKG_ROOT"/etc/systemd/system/*.wants/"$1" >/dev/null 2>&1 && echo enabled ;;
is-active) [ -e "$PLAYED/active/$1" ] ;;
start | restart) for unit in "$@"; do touch "$PLAYED/active/$unit"; done ;;
stop) rm -f "$PLAYED"/active/weir*.service ;;
esac
"""
# There is no group weir here, so this one stands in for it.
GROUP = 6343
CHGRP = f'#!/bin/sh\n[ "$1" = weir ] && exec chown :{GROUP} "$2"\n'


class Machine:
    """A folder that dpkg treats as the root of a machine."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.root, self.played = folder / "root", folder / "played"
        for directory in [
            self.root / "run/systemd/system",
            self.root / "var/lib/dpkg/updates",
            self.root / "var/lib/dpkg/info",
            self.played / "active",
            self.played / "bin",
        ]:
            directory.mkdir(parents=True)
        for name in ["status", "available"]:
            (self.root / "var/lib/dpkg" / name).touch()
        for name, text in {
            "systemctl": SYSTEMCTL,
            "adduser": "#!/bin/sh\n",
            "chgrp": CHGRP,
            "deluser": "#!/bin/sh\n",
        }.items():
            (self.played / "bin" / name).write_text(text)
            (self.played / "bin" / name).chmod(0o755)

    @property
    def environment(self) -> dict[str, str]:
        path = f"{self.played}/bin:{os.environ['PATH']}:/usr/sbin:/sbin"
        return {**os.environ, "PATH": path, "PLAYED": str(self.played)}

    def dpkg(self, *arguments: str) -> str:
        done = subprocess.run(
            [
                "dpkg",
                f"--root={self.root}",
                "--force-script-chrootless",
                "--force-depends",
                "--force-not-root",
                *arguments,
            ],
            check=False,
            capture_output=True,
            text=True,
            timeout=60,
            env=self.environment,
        )
        check(
            f"dpkg {arguments[0]} {pathlib.Path(arguments[-1]).name}", done.returncode == 0, done.stdout + done.stderr
        )
        return done.stdout

    def cluster_secret(self) -> str:
        """Also checks that it has 256 bits, and that only root and the group weir can read it."""
        path = self.root / "etc/weir/cluster-secret"
        equal("the secret's mode and group", (path.stat().st_mode & 0o777, path.stat().st_gid), (0o640, GROUP))
        check("the secret's format", re.fullmatch(r"[0-9a-f]{64}\n", path.read_text()))
        return path.read_text()

    @property
    def running(self) -> list[str]:
        return sorted(unit.name for unit in (self.played / "active").iterdir())

    def restarted(self) -> list[str]:
        """The units that were restarted since the last call, in order."""
        log = self.played / "log"
        words = [line.split() for line in log.read_text().splitlines()]
        log.write_text("")
        return [line[1] for line in words if line[0] == "restart"]
