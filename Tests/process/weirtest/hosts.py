"""Hosts on a bridge, each in its own network namespace, whose links a test can cut. Nothing is connected to the
machine's network."""

import contextlib
import ctypes
import os
import shutil
import subprocess
from collections.abc import Iterator

import pytest

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None)


def ip(command: str) -> None:
    subprocess.run(["ip", *command.split()], check=True)


class Host:
    def __init__(self, number: int) -> None:
        """Moves the calling thread into a new namespace."""
        if not shutil.which("ip") or LIBC.unshare(CLONE_NEWNET) != 0:
            pytest.skip("no iproute2, or no permission to create a network namespace")
        self.namespace = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.address, self.port = f"192.0.2.{number}", f"port{number}"
        ip("link set lo up")

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """The sockets and processes that this thread creates meanwhile are on this host."""
        with open("/proc/thread-self/ns/net", "rb") as before:
            assert LIBC.setns(self.namespace, CLONE_NEWNET) == 0
            try:
                yield
            finally:
                assert LIBC.setns(before.fileno(), CLONE_NEWNET) == 0

    def cut(self) -> None:
        """Drops the host's packets silently, in both directions."""
        ip(f"link set {self.port} down")

    def heal(self) -> None:
        ip(f"link set {self.port} up")


def bridged_hosts(count: int) -> list[Host]:
    """The test continues on the first host, which has the bridge and cannot be cut off."""
    hosts = [Host(number) for number in range(count, 0, -1)][::-1]
    ip("link add bridge0 address 02:00:00:00:00:01 up type bridge")
    ip(f"address add {hosts[0].address}/24 dev bridge0")
    for host in hosts[1:]:
        ip(
            f"link add {host.port} master bridge0 up type veth peer name eth0 netns /proc/{os.getpid()}/fd/{host.namespace}"
        )
        with host.entered():
            ip(f"address add {host.address}/24 dev eth0")
            ip("link set eth0 up")
    return hosts
