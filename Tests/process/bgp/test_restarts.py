"""Routers keep their rules: while Weir is killed and started again, and while the leading coordinator of a cluster
dies. The tables of GoBGP, FRR and BIRD are read all the time."""

import json
import threading

import pytest
from weirtest.clusters import *
from weirtest.routers import BIRD, FRR, GoBGP

pytestmark = pytest.mark.timeout(280)

RULE = {"match": {"destination": "203.0.113.7", "protocol": "=17"}, "then": {"traffic-rate": "0"}}
ROUTE = {"prefix": "203.0.113.7", "nexthop": "198.51.100.66", "communities": "blackhole"}


class Watch(threading.Thread):
    """Reads the table again and again, and counts the times at which something was missing."""

    def __init__(self, router, count=2):
        super().__init__(daemon=True)
        self.router, self.count, self.looks, self.gaps, self.ends = router, count, 0, 0, threading.Event()
        self.start()

    def run(self):
        while not self.ends.is_set():
            self.gaps += len(self.router.knows()) < self.count
            self.looks += 1

    def check(self, what):
        looks = self.looks
        wait_until("two more looks", lambda: self.looks > looks + 1)
        self.ends.set()
        self.join()
        equal(f"{what}: {self.router.name} misses nothing for a moment ({self.looks} looks)", self.gaps, 0)


def put(server, path, body):
    equal(f"PUT {path}", server.ask(path, "PUT", {}, json.dumps(body)).status, 204)


def started(stack, directory, port, **options):
    """Those routers that are there; they connect to `port`."""
    routers = [kind(directory, port, **options) for kind in (GoBGP, FRR, BIRD) if kind.is_there()]
    for router in routers:
        stack.callback(router.stop)
    return routers


def define(server, routers, connect_to=()):
    for router in routers:
        options = {"port": router.port} if router in connect_to else {}
        put(server, f"/bgp/neighbor/{router.name}/json", router.definition(**options))
    put(server, "/bgp/flow/udp/json", RULE)
    put(server, "/bgp/route/victim/json", ROUTE)


def established(server):
    def all_up():
        return all(
            neighbor["state"]["session"] == "established" for neighbor in server.json("/bgp/neighbor/json").values()
        )

    wait_until("there are sessions", all_up, 60)


def know_both(routers):
    for router in routers:
        wait_until(f"{router.name} knows both", lambda router=router: len(router.knows()) == 2, 30)


def one_process():
    with temporary_directory() as directory:
        port = free_port()
        arguments = [
            "--http-hostname",
            "127.0.0.1",
            "--bgp-start",
            "--bgp-address",
            "127.0.0.1",
            "--bgp-port",
            port,
            "--sflow-port",
            "0",
            "--data-dir",
            f"{directory}/data",
        ]
        with contextlib.ExitStack() as stack:
            server = stack.enter_context(serving(*arguments))
            routers = started(stack, directory, port)
            # During a graceful restart, FRR connects only once.
            frr = [router for router in routers if isinstance(router, FRR)]
            define(server, routers, connect_to=frr)
            established(server)
            know_both(routers)
            for what, end in [("killed", server.kill), ("ended", lambda: server.terminate())]:
                # FRR keeps routes alone.
                watches = [Watch(router, 1 if router.name == "frr" else 2) for router in routers]
                end()
                wait_until("FRR's attempt has failed", lambda: all(router.awaits_connection() for router in frr), 30)
                server = stack.enter_context(serving(*arguments))
                established(server)
                know_both(routers)
                for watch in watches:
                    watch.check(f"Weir is {what} and started again")


def cluster():
    with temporary_directory() as directory, contextlib.ExitStack() as stack:
        coordinators = []
        for address in ["127.0.0.1", "127.0.0.6"]:
            coordinators.append(
                Coordinator(
                    f"file:{directory}/store",
                    "--http-hostname",
                    "127.0.0.1",
                    "--bgp-start",
                    "--bgp-address",
                    address,
                    "--bgp-port",
                    "0",
                )
            )
            stack.callback(coordinators[-1].kill)
        first, second = coordinators
        wait_until("one leads", lambda: any(coordinator.leads for coordinator in coordinators), 30)
        leader, other = (first, second) if first.leads else (second, first)
        routers = started(stack, directory, int(first.ready["bgp"]), second=("127.0.0.6", int(second.ready["bgp"])))
        # Asked of the one that does not lead.
        define(other, routers)
        for coordinator in coordinators:
            established(coordinator)
            wait_equal(
                "both coordinators announce the rule",
                lambda coordinator=coordinator: coordinator.json("/bgp/flow/udp/json")["state"],
                {router.name: "sent" for router in routers},
            )
        know_both(routers)
        watches = [Watch(router) for router in routers]
        leader.kill()
        wait_until("the other one leads", lambda: other.leads, 60)
        for watch in watches:
            watch.check("the leader dies")
        equal("a rule can be removed", other.ask("/bgp/flow/udp/json", "DELETE").status, 204)


def test_restarts():
    if not any(kind.is_there() for kind in (GoBGP, FRR, BIRD)):
        return skip("restarts", "there is no router")
    one_process()
    cluster()
