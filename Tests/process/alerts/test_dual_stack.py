"""Senders of UDP reach a host that has two addresses and listens on only one."""

import contextlib
import os
import select
import shutil
import socket
import subprocess

import pytest
from weirtest import check, equal, has_ipv6, running, serving, wait_until
from weirtest.scripts import LOOPBACK

from .support import put

# Gives `localhost` two addresses, whatever /etc/hosts has.
SHIM = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>

int getaddrinfo(const char *host, const char *port, const struct addrinfo *hints, struct addrinfo **list) {
    __typeof__(getaddrinfo) *resolve = dlsym(RTLD_NEXT, "getaddrinfo");
    if (!host || strcmp(host, "localhost") != 0) return resolve(host, port, hints, list);
    int status = resolve(FIRST, port, hints, list);
    if (status) return status;
    while (*list) list = &(*list)->ai_next;
    return resolve("127.0.0.1", port, hints, list);
}
"""
FIRST = "::1" if has_ipv6() else "127.0.0.2"
FAMILIES = {FIRST: socket.AF_INET6 if has_ipv6() else socket.AF_INET, "127.0.0.1": socket.AF_INET}


@contextlib.contextmanager
def listening(address):
    """A socket whose port refuses datagrams at the other loopback address."""
    [other] = FAMILIES.keys() - {address}
    while True:
        with (
            socket.socket(FAMILIES[address], socket.SOCK_DGRAM) as listener,
            socket.socket(FAMILIES[other], socket.SOCK_DGRAM) as reservation,
        ):
            listener.bind((address, 0))
            try:
                reservation.bind((other, listener.getsockname()[1]))
            except OSError:
                continue
            reservation.connect(reservation.getsockname())
            yield listener
            return


def receive(what, listener):
    wait_until(what, lambda: select.select([listener], [], [], 0)[0], 40)
    return listener.recv(65536)


@pytest.mark.parametrize("address", FAMILIES)
def test_every_address_is_tried(directory, address):
    if not shutil.which("cc"):
        pytest.skip("no C compiler")
    (directory / "shim.c").write_text(SHIM.replace("FIRST", f'"{FIRST}"'))
    subprocess.run(["cc", "-shared", "-fPIC", "-o", directory / "shim.so", directory / "shim.c"], check=True)
    environment = os.environ | {"LD_PRELOAD": str(directory / "shim.so")}
    with listening(address) as syslog, listening(address) as ipfix, serving(*LOOPBACK, env=environment) as server:
        put(server, "/notification/log/json", url=f"udp://localhost:{syslog.getsockname()[1]}", problems=False)
        equal("the test notification", server.ask("/notification/log/test/json", "POST").status, 204)
        check("it arrives", b" weir " in receive("a notification", syslog))
        equal("but is unconfirmed", server.json("/notification/log/json")["state"].get("unconfirmed"), True)

        collectors = [f"localhost:{ipfix.getsockname()[1]}"]
        put(server, "/flow/a/json", keys="ipsource", value="bytes", flowStart=True, ipfixCollectors=collectors)
        with running("simulate", "--target", f"127.0.0.1:{server.sflow}"):
            equal("IPFIX", receive("an IPFIX message", ipfix)[:2], b"\0\x0a")
    with (
        listening(address) as collector,
        running("simulate", "--target", f"localhost:{collector.getsockname()[1]}", env=environment),
    ):
        equal("the simulator", receive("a simulated datagram", collector)[:4], b"\0\0\0\5")
