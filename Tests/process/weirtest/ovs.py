"""Runs Open vSwitch in a network namespace of the test's own."""

import contextlib
import ctypes
import os
import pathlib
import shutil
import subprocess

import pytest

from weirtest import CACHE

CLONE_NEWNET = 0x40000000
UNPACKED = CACHE / "ovs-vswitchd"


def run(command):
    return subprocess.run(command.split(), check=True, stdout=subprocess.PIPE, text=True).stdout


@contextlib.contextmanager
def daemon(*command):
    process = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL)
    try:
        yield
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def open_vswitch(directory, cables, bridges):
    """Moves the test's process, and so everything that it starts, into a new namespace with veth pairs and bridges
    without ports."""
    vswitchd = shutil.which("ovs-vswitchd") or shutil.which(
        "ovs-vswitchd", path=UNPACKED / "usr/lib/openvswitch-switch"
    )
    schemas = [
        path
        for root in (pathlib.Path("/"), UNPACKED)
        if (path := root / "usr/share/openvswitch/vswitch.ovsschema").exists()
    ]
    if not (vswitchd and schemas and all(map(shutil.which, ["ovsdb-server", "ovs-vsctl", "ip"]))):
        pytest.skip("Open vSwitch or iproute2 is missing; Tests/run.sh provides them")
    if not os.access("/dev/net/tun", os.R_OK | os.W_OK) or ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        pytest.skip("no permission to create a network namespace with tap devices")
    os.environ.update({f"OVS_{name}DIR": str(directory) for name in ("RUN", "LOG", "DB", "SYSCONF")})
    run("ip link set lo up")
    for ends in cables:
        run("ip link add {} type veth peer name {}".format(*ends))
        for end in ends:
            # Without link-local addresses the kernel sends nothing.
            run(f"ip link set {end} addrgenmode none")
            run(f"ip link set {end} up")
    run(f"ovsdb-tool create {directory}/conf.db {schemas[0]}")
    with daemon("ovsdb-server", directory / "conf.db", f"--remote=punix:{directory}/db.sock"):
        run("ovs-vsctl --retry --no-wait init")
        with daemon(vswitchd, "--disable-system", "--pidfile"):
            run(
                "ovs-vsctl"
                + "".join(f" -- add-br {name} -- set bridge {name} datapath_type=netdev" for name in bridges)
            )
            yield
