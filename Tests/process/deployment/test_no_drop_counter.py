"""Weir runs on a kernel without SO_RXQ_OVFL, such as QEMU's user-mode emulation."""

import os
import subprocess

from weirtest import check, datagram, equal, send_udp, serving, wait_equal, wait_until

SHIM = """
#include <errno.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int setsockopt(int descriptor, int level, int option, const void *value, socklen_t size) {
    if (level != SOL_SOCKET || option != SO_RXQ_OVFL) return syscall(SYS_setsockopt, descriptor, level, option, value, size);
    errno = ENOPROTOOPT;
    return -1;
}
"""


def test_kernel_drops_are_unknown(directory):
    library = directory / "shim.so"
    subprocess.run(["clang", "-shared", "-fPIC", "-x", "c", "-o", library, "-"], input=SHIM, text=True, check=True)
    with serving("--sflow-port", "0", env=os.environ | {"LD_PRELOAD": str(library)}) as server:
        wait_until("the log warns", lambda: any("SO_RXQ_OVFL" in line for line in server.errors))
        send_udp(server.sflow, [datagram("10.0.0.1", 1)])
        wait_equal("a datagram is received", lambda: server.analyzer()["sFlowDatagramsReceived"], 1)
        for path, name in [
            ("/analyzer/json", "sFlowDatagramsDiscarded"),
            ("/analyzer/json", "dropped_by_kernel"),
            ("/prometheus/analyzer/txt", "discarded_datagrams"),
            ("/setup/json", "droppedByKernel"),
        ]:
            check(f"{path} omits {name}", name not in server.get(path).text)
        equal("exit status", server.terminate(), 0)
