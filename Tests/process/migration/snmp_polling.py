"""Runs SNMP agents and reads what Weir has polled. Importing `own_network` applies it to every test of a file."""

import contextlib
import ctypes
import os
import select
import shutil
import socket
import subprocess
import threading

import pytest
from security.accounts import command
from weirtest import counters_sample, datagram, generic_interface, wait_until

PORT = 1161
POLLING = ["--snmp-ifname", "--snmp-port", PORT, "--snmp-community", "secret", "--snmp-timeout", "0.5"]
SNMP = [*POLLING, "--snmp-allow", "127.0.0.0/8,::1"]
IF_NAME, IF_ALIAS, IF_DESCR, LLDP = (
    "1.3.6.1.2.1.31.1.1.1.1",
    "1.3.6.1.2.1.31.1.1.1.18",
    "1.3.6.1.2.1.2.2.1.2",
    "1.0.8802.1.1.2.1",
)


@pytest.fixture(autouse=True)
def own_network():
    """Every test has its own process (isolation.py), so this affects no other."""
    if ctypes.CDLL(None).unshare(0x40000000) != 0:  # CLONE_NEWNET
        pytest.skip("no permission to create a network namespace")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


@contextlib.contextmanager
def agent_program(name, arguments, log, is_ready, **environment):
    if not (program := shutil.which(name)):
        pytest.skip(f"no {name}")
    with open(log, "w") as output:
        process = subprocess.Popen(
            [program, *map(str, arguments)], stdout=output, stderr=output, env=os.environ | environment
        )
    try:
        wait_until(f"{name} listens", lambda: is_ready in log.read_text() or process.poll() is not None, 30)
        assert process.poll() is None, log.read_text()
        yield process
    finally:
        process.kill()
        process.wait()


def snmpd(directory, *lines):
    """Serves the namespace's own interface, `lo`, at all addresses."""
    (directory / "snmpd.conf").write_text("\n".join(["sysName leaf1.example", *lines, ""]))
    modules = "system_mib,ifTable,ifXTable,vacm_conf,usmConf,snmpEngine"
    return agent_program(
        "snmpd",
        ["-f", "-C", "-c", directory / "snmpd.conf", "-Lo", "-I", modules, f"udp:{PORT},udp6:[::1]:{PORT}"],
        directory / "snmpd.log",
        "NET-SNMP version",
        MIBS="",
        SNMP_PERSISTENT_DIR=str(directory / "snmpd"),
    )


def counters(agent, sequence, *indexes, **more):
    return datagram(
        agent, sequence, *(counters_sample(sequence, 0, index, generic_interface(index)) for index in indexes), **more
    )


def status(server, agent):
    return server.json(f"/snmp/{agent}/json").get(agent, {})


def names(server, agents="ALL", metric="ifname", query=""):
    cells = server.json(f"/dump/{agents}/{metric}/json{query}")
    return {(cell["agent"], cell["dataSource"]): cell["metricValue"] for cell in cells}


def doctor(server, *agent):
    return " ".join(command("doctor", *agent, "--server", f"127.0.0.1:{server.http}").stdout.split())


def v3(user, *more):
    return ["-Dsnmp.version=3", f"-Dsnmp.user={user}", *(f"-Dsnmp.{setting}" for setting in more)]


class Silent(threading.Thread):
    """Agents that count requests and never respond."""

    def __init__(self, addresses):
        super().__init__(daemon=True)
        self.requests, self.sockets, self.poll = dict.fromkeys(addresses, 0), {}, select.poll()
        for address in addresses:
            listener = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            listener.bind((address, PORT))
            self.sockets[listener.fileno()] = address, listener
            self.poll.register(listener, select.POLLIN)
        self.start()

    def run(self):
        while True:
            for descriptor, _ in self.poll.poll():
                address, listener = self.sockets[descriptor]
                listener.recv(2000)
                self.requests[address] += 1
