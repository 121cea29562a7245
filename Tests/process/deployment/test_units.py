"""The Debian package's systemd units, as far as they can be checked without a running systemd: every directive is known, and the
units' permissions do not grow."""

import shutil

from weirtest import *

FOLDER = ROOT / "deploy" / "debian"
BUFFER_UNIT = FOLDER / "weir-receive-buffer.service"
# Exposure in tenths, of at most 10: `systemd-analyze security` rates a unit that may open ports and write below its state
# directory with 1.4.
EXPOSURE_MAX = 15
# These may also bind port 179, which costs a capability and the user namespace.
BGP_UNITS, BGP_EXPOSURE_MAX = {"weir.service", "weir-coordinator.service"}, 16


def analyze(*arguments):
    done = subprocess.run(["systemd-analyze", *map(str, arguments)], capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


def test_units():
    if not shutil.which("systemd-analyze"):
        return skip("units", "no systemd-analyze on the path (Debian package systemd)")
    status, said = analyze("verify", "--recursive-errors=no", "--man=no", BUFFER_UNIT)
    check(f"{BUFFER_UNIT.name}: systemd-analyze verify", status == 0 and BUFFER_UNIT.stem not in said, said)
    units = sorted(set(FOLDER.glob("*.service")) - {BUFFER_UNIT})
    check("there is a unit for each role", len(units) == 4, units)
    with temporary_directory() as folder:
        for unit in units:
            # The unit names the program's installed location, which does not exist here.
            copy = pathlib.Path(folder, unit.name)
            copy.write_text(unit.read_text().replace("/usr/bin/weir", weir()))
            status, said = analyze("verify", "--recursive-errors=no", "--man=no", copy)
            check(f"{unit.name}: systemd-analyze verify", status == 0 and unit.stem not in said, said)
            lines = set(unit.read_text().splitlines())
            can_bind = {"AmbientCapabilities=CAP_NET_BIND_SERVICE", "CapabilityBoundingSet=CAP_NET_BIND_SERVICE"} <= lines and "PrivateUsers=yes" not in lines
            equal(f"{unit.name}: may bind port 179 and survives a killed script", [can_bind, "OOMPolicy=continue" in lines], [unit.name in BGP_UNITS] * 2)
            status, said = analyze("security", "--offline=true", f"--threshold={BGP_EXPOSURE_MAX if can_bind else EXPOSURE_MAX}", "--no-pager", copy)
            check(f"{unit.name}: systemd-analyze security", status == 0, said[-200:])


def test_receive_buffer_limit_is_only_raised(directory):
    limit = directory / "rmem_max"
    command = BUFFER_UNIT.read_text().partition("ExecStart=-")[2].replace("$$", "$")
    assert "/proc/sys/net/core/rmem_max" in command
    for before, after in (212992, 16 << 20), (64 << 20, 64 << 20):
        limit.write_text(f"{before}\n")
        subprocess.run(command.replace("/proc/sys/net/core", str(directory)), shell=True, check=True)
        equal(f"a limit of {before}", int(limit.read_text()), after)
