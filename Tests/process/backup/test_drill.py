"""A restored or adopted copy runs beside its original, and sends nothing until it is promoted."""

import contextlib
import itertools
import select
import shutil
import socket

import pytest
from alerts.support import QUIET, Switch, hooks, put, threshold
from weirtest import check, datagram, equal, send_udp, serving, wait_equal, wait_until
from weirtest.clusters import clustered
from weirtest.compatibility.directory_bucket import serving_bucket
from weirtest.traffic import packet_sample

from backup.support import LOOPBACK, at, attempt, succeed

pytestmark = pytest.mark.timeout(200)
BGP = ["--bgp-start", "--bgp-address", "127.0.0.1", "--bgp-port", 0]
OUTPUTS = {"bgp", "bucket", "forwarding", "ipfix", "noc", "script", "snmp", "watchdog"}
sequences = itertools.count(1)


class Receivers:
    """One for everything that Weir sends."""

    def __init__(self, directory, ends):
        self.directory, self.hook = directory, ends.enter_context(hooks())
        self.bucket_options = [*ends.enter_context(serving_bucket(directory)), "--history-bucket-interval", 1]
        self.sockets = {"bgp": ends.enter_context(socket.create_server(("127.0.0.1", 0)))}
        for name in "forwarding", "ipfix", "snmp":
            self.sockets[name] = ends.enter_context(socket.socket(type=socket.SOCK_DGRAM))
            self.sockets[name].bind(("127.0.0.1", 0))
        script = directory / "script.js"
        script.write_text(f"http('{self.hook.url('script')}', 'post', 'application/json', '{{}}');")
        self.options = [*BGP, "--script-file", script, "--snmp-ifname", "--snmp-port", self.port("snmp")]
        self.options += ["--snmp-allow", "127.0.0.1", "--snmp-address", "10.9.0.7=127.0.0.1"]

    def port(self, name):
        return self.sockets[name].getsockname()[1]

    @contextlib.contextmanager
    def defined_in(self, original):
        """Afterwards the original has no destinations, so that whatever arrives is from the copy."""
        collector = f"127.0.0.1:{self.port('ipfix')}"
        definitions = {
            "notification/noc": {"url": self.hook.url("noc"), "problems": False},
            "notification/watchdog": {"url": self.hook.url("watchdog"), "heartbeat": 10, "problems": False},
            "forwarding/tap": {"address": "127.0.0.1", "port": self.port("forwarding")},
            "flow/exported": {
                "keys": "ipsource",
                "value": "bytes",
                "activeTimeout": 1,
                "log": True,
                "ipfixCollectors": collector,
            },
            "bgp/neighbor/edge": {"address": "127.0.0.1", "as": 65000, "port": self.port("bgp")},
        }
        for path, body in definitions.items():
            put(original, f"/{path}/json", **body)
        self.hook.wait("watchdog", 1)
        wait_until("the original connects to the router", lambda: "bgp" in self.reached())
        yield
        for path in definitions:
            equal(f"DELETE {path}", original.ask(f"/{path}/json", "DELETE").status, 204)
        while "bgp" in self.reached():
            self.sockets["bgp"].accept()[0].close()
        self.hook.received.clear()

    def reached(self):
        names = {name for name, one in self.sockets.items() if select.select([one], [], [], 0)[0]}
        return names | set(self.hook.received) | {"bucket" for _ in (self.directory / "bucket").iterdir()}


@pytest.fixture
def receivers(directory):
    with contextlib.ExitStack() as ends:
        yield Receivers(directory, ends)


def send_sample(port):
    number = next(sequences)
    send_udp(port, [datagram("10.9.0.8", number, packet_sample(number, bytes([10, 0, 0, 1]), bytes([10, 0, 0, 2])))])


def is_unpromoted(node):
    return {"sflow_analyzer_unpromoted 1": True, "sflow_analyzer_unpromoted 0": False}[
        next(
            line
            for line in node.get("/prometheus/analyzer/txt").text.splitlines()
            if line.startswith("sflow_analyzer_unpr")
        )
    ]


def firing(node):
    return node.get("/alerts/json").text


def provoke(copy, port, receivers):
    """Leaves one incident open, and one resolved."""
    for name in "lasting", "brief":
        threshold(copy, "noc", name=name)
    wait_until("both incidents are open", lambda: "lasting" in firing(copy) and "brief" in firing(copy), 30)
    equal("a threshold is deleted", copy.ask("/threshold/brief/json", "DELETE").status, 204)
    wait_until("its incident is resolved", lambda: "brief" not in firing(copy), 30)
    wait_until(
        "there are flow records", lambda: send_sample(port) or copy.json("/analyzer/json")["flowsGenerated"] > 1, 30
    )
    check("a test notification fails", "promoted" in copy.ask("/notification/noc/test/json", "POST").text)
    equal("nothing has arrived", receivers.reached(), set())


def expect_notice(copy):
    wait_equal("the metric", lambda: is_unpromoted(copy), True, 30)
    check("the console's banner", "weir promote" in copy.get("/warnings/json").text)
    equal("its code", [warning["code"] for warning in copy.json("/warnings/json?codes=true")], ["unpromoted_copy"])
    wait_until("the log", lambda: any("weir promote" in line for line in copy.errors))
    doctor = attempt("doctor", *at(copy))
    check("weir doctor", doctor.returncode == 1 and b"not promoted" in doctor.stdout, doctor)


def promote(copy, port, receivers):
    equal("nothing has arrived", receivers.reached(), set())
    succeed("promote", *at(copy))
    wait_equal("everything arrives", lambda: send_sample(port) or receivers.reached(), OUTPUTS, 40)
    wait_until("the open incident is sent", lambda: "lasting" in str(receivers.hook.received["noc"]))
    wait_equal("nothing else waits", lambda: copy.json("/notification/noc/json")["state"]["queued"], 0)
    check("the resolved one is not", "brief" not in str(receivers.hook.received["noc"]))
    equal("the metric", is_unpromoted(copy), False)


def test_server(directory, receivers):
    with serving(*LOOPBACK, *BGP, "--data-dir", directory / "original", **QUIET) as original:
        with receivers.defined_in(original):
            succeed("backup", directory / "backup", *at(original))
        succeed("restore", directory / "backup", "--data-dir", directory / "copy")
        options = [*LOOPBACK, "--data-dir", directory / "copy", *receivers.options, *receivers.bucket_options]
        with serving(*options, **QUIET) as copy:
            expect_notice(copy)
            equal("it stops", copy.terminate(), 0)
        with serving(*options, **QUIET) as copy, Switch(copy.sflow) as switch:
            switch.fast = {1}
            provoke(copy, copy.sflow, receivers)
            promote(copy, copy.sflow, receivers)
        equal("the original is no copy", is_unpromoted(original), False)
        equal("and cannot be promoted by mistake", original.ask("/promote", "POST").status, 409)
    with serving(*options, **QUIET) as copy:
        equal("the promotion is stored", is_unpromoted(copy), False)

    succeed("restore", directory / "backup", "--data-dir", directory / "recovered", "--promote")
    with serving(*LOOPBACK, "--data-dir", directory / "recovered", **QUIET) as recovered:
        equal("--promote", is_unpromoted(recovered), False)


def test_a_damaged_record_counts_as_pending(directory):
    (directory / "promotion.value").write_text("damaged")
    with clustered(workers=1, options=["--shards", 4], store=f"file:{directory}") as copy:
        wait_equal("it is not promoted", lambda: is_unpromoted(copy.front), True)
        # The coordinator may write the deleted record again at the same moment.
        wait_equal("it can be promoted", lambda: copy.front.ask("/promote", "POST").status, 204)
        equal("the metric", is_unpromoted(copy.front), False)


@pytest.mark.parametrize("method", ["restore", "adopt"])
def test_cluster(directory, receivers, method):
    store, options = directory / "store", ["--shards", 4, *receivers.options]
    with clustered(workers=1, options=["--shards", 4, *BGP], store=f"file:{directory}/original") as original:
        original_id = wait_until("it has an ID", lambda: original.front.status().get("clusterId"))
        with receivers.defined_in(original.front):
            if method == "restore":
                succeed("restore", "-", "--store", f"file:{store}", stdin=succeed("backup", "-", *at(original.front)))
            else:
                shutil.copytree(directory / "original", store, ignore=shutil.ignore_patterns("*.new"))
                options += ["--cluster-adopt", original_id]
        with clustered(workers=0, coordinators=3, options=options, store=f"file:{store}") as copy:
            copy.add_worker("worker", "--history-dir", directory / "history", *receivers.bucket_options)
            copy.wait_map(1)
            port = int(copy.add_ingest("ingest", *LOOPBACK).ready["sflow"])
            expect_notice(copy.front)
            next(node for node in copy.coordinators if node.leads).kill()
            copy.wait_map(1)
            with Switch(port) as switch:
                switch.fast = {1}
                provoke(copy.front, port, receivers)
                (store / "promotion.value").unlink()
                wait_until("a lost record is written again", (store / "promotion.value").exists)
                follower = next(node for node in copy.coordinators if node.is_running and not node.leads)
                promote(follower, port, receivers)
            next(node for node in copy.coordinators if node.is_running and node.leads).kill()
            wait_equal("the promotion is stored", lambda: is_unpromoted(follower), False, 30)
        equal("the original is no copy", is_unpromoted(original.front), False)
