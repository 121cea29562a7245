"""A cluster protects as one server does: two routers have the rule against an attack, keep it while the leading
coordinator is killed, and lose it when the attack has ended; one of them is away meanwhile. Nothing is told twice."""

import pytest
from weirtest.clusters import *
from weirtest.floods import Flood, border
from weirtest.routers import GoBGP

from .support import ALLOW_LIST, all_established

pytestmark = pytest.mark.timeout(280)

RULE = "[destination: 192.0.2.7/32][protocol: ==udp][source-port: ==123]"


class OtherGoBGP(GoBGP):
    name, address, commands = "gobgp2", "127.0.0.5", "127.0.0.5"


class Looks(threading.Thread):
    """Reads a router's rules again and again, and counts the times at which there was none."""

    def __init__(self, router):
        super().__init__(daemon=True)
        self.router, self.looks, self.gaps, self.ends = router, 0, 0, threading.Event()
        self.start()

    def run(self):
        while not self.ends.is_set():
            self.gaps += not self.router.routes("flowspec")
            self.looks += 1
            time.sleep(0.05)

    def stop(self):
        self.ends.set()
        self.join()


def put(server, path, body):
    """Who follows may not have heard yet who leads."""
    wait_equal(f"PUT {path}", lambda: server.ask(path, "PUT", body=json.dumps(body)).status, 204, 30)


def told(server):
    return [
        event["thresholdID"]
        for event in reversed(server.json("/events/json"))
        if event["thresholdID"] != "protection_growth"
    ]


@contextlib.contextmanager
def plant():
    """Two coordinators that speak BGP, a worker, an ingest node, and two routers."""
    with temporary_directory() as directory, contextlib.ExitStack() as stack:

        def start(address, bgp_port=0):
            node = Coordinator(
                f"file:{directory}/store",
                "--http-hostname",
                "127.0.0.1",
                "--bgp-start",
                "--bgp-address",
                address,
                "--bgp-port",
                bgp_port,
            )
            stack.callback(node.kill)
            node.start_again = lambda: start(address, node.ready["bgp"])
            return node

        coordinators = [start("127.0.0.1"), start("127.0.0.6")]
        addresses = [word for node in coordinators for word in ("--coordinator", f"127.0.0.1:{node.cluster}")]
        for role, arguments in [("worker", []), ("ingest", ["--sflow-port", "0", *ALLOW_LIST])]:
            node = Node(role, *addresses, "--name", role, *arguments)
            stack.callback(node.kill)
        first, second = coordinators
        ports = {"second": ("127.0.0.6", int(second.ready["bgp"]))}
        routers = [kind(directory, int(first.ready["bgp"]), **ports) for kind in (GoBGP, OtherGoBGP)]
        for router in routers:
            stack.callback(router.stop)
        wait_until("one leads", lambda: any(coordinator.leads for coordinator in coordinators), 60)
        yield coordinators, routers, int(node.ready["sflow"])


def test_cluster():
    if not GoBGP.is_there():
        return skip("protection by a cluster", "gobgpd is not there")
    with plant() as (coordinators, routers, port), border(port, Flood("tcp", "192.0.2.0/24", 50_000)) as edge:
        leader = next(coordinator for coordinator in coordinators if coordinator.leads)
        other = next(coordinator for coordinator in coordinators if coordinator is not leader)
        for router in routers:
            put(other, f"/bgp/neighbor/{router.name}/json", router.definition())
        put(
            other,
            "/protection/json",
            {"groups": {"site": {"prefixes": ["192.0.2.0/24"]}}, "mode": "automatic", "hold": 5},
        )
        for coordinator in coordinators:
            wait_until(
                "there are sessions",
                lambda coordinator=coordinator: all(
                    neighbor["state"]["session"] == "established"
                    for neighbor in coordinator.json("/bgp/neighbor/json").values()
                ),
                60,
            )
        learned = {
            "site": {
                str(int(time.time()) // 3600 * 3_600_000 - 3_600_000): {
                    "hosts": {"dns": {"packets": 100, "bits": 80_000, "sources": 3}}
                }
            }
        }
        put(other, "/protection/baseline/json", learned)
        edge.flows.append(Flood("ntp", "192.0.2.7", 500_000))
        for router in routers:
            wait_equal(f"{router.name} has the rule", lambda router=router: list(router.routes("flowspec")), [RULE], 60)
        equal(
            "who follows asks who leads",
            [one["name"] for one in other.json("/protection/attacks/json")["attacks"]],
            ["ntp_192.0.2.7"],
        )
        looks = [Looks(router) for router in routers]
        leader.kill()
        wait_until("the other one leads", lambda: other.leads, 90)
        wait_until("and sees the attack", lambda: other.json("/protection/attacks/json")["attacks"], 60)
        # Longer than it would take to end an attack that nobody sees.
        time.sleep(8)
        for look in looks:
            look.stop()
            equal(f"{look.router.name} has the rule all the time ({look.looks} looks)", look.gaps, 0)
        equal("the attack is told once", told(other), ["protection_begin"])
        equal("what was learned is there", other.json("/protection/baseline/json"), learned)
        # Routers keep the rules of a speaker that has died for two minutes, unless it is back before (RFC 4724).
        again = leader.start_again()
        wait_until(
            "the killed one is back",
            lambda: all(
                neighbor["state"]["session"] == "established" for neighbor in again.json("/bgp/neighbor/json").values()
            ),
            60,
        )
        away = routers[1]
        away.stop()
        edge.flows.pop()
        wait_equal("the rule ends with the attack", lambda: list(routers[0].routes("flowspec")), [], 60)
        equal("which is told", told(other), ["protection_begin", "protection_end"])
        away.start()
        wait_until(
            "the router is back",
            lambda: other.json(f"/bgp/neighbor/{away.name}/json")["state"]["session"] == "established",
            60,
        )
        equal("a router that was away has no rule either", list(away.routes("flowspec")), [])


@pytest.mark.parametrize("victim", ["leader", "follower"])
def test_decisions_and_dead_coordinators(victim):
    if not GoBGP.is_there():
        return skip("protection by a cluster", "gobgpd is not there")
    with (
        plant() as (coordinators, routers, port),
        border(port, *(Flood("ntp", f"192.0.2.{host}", 200_000) for host in (7, 8))),
    ):
        dying, survivor = sorted(coordinators, key=lambda coordinator: coordinator.leads != (victim == "leader"))
        put(survivor, "/bgp/neighbor/gobgp/json", routers[0].definition())
        for coordinator in coordinators:
            wait_until("there is a session", lambda coordinator=coordinator: all_established(coordinator), 60)
        put(
            survivor,
            "/protection/json",
            {
                "groups": {"site": {"prefixes": ["192.0.2.0/24"]}},
                "mode": "automatic",
                "actions": ["blackhole"],
                "blackhole": "198.51.100.66",
            },
        )
        wait_equal(
            "both targets are blackholed", lambda: sorted(routers[0].routes()), ["192.0.2.7/32", "192.0.2.8/32"], 60
        )
        equal(
            "an operator ignores one attack",
            survivor.ask("/protection/attacks/ntp_192.0.2.8/json", "DELETE").status,
            204,
        )
        wait_equal("its route is withdrawn", lambda: sorted(routers[0].routes()), ["192.0.2.7/32"], 60)
        dying.kill()
        wait_until("the survivor leads", lambda: survivor.leads, 90)
        wait_equal(
            "the decision lasts",
            lambda: {
                one["name"]: one["state"]
                for one in survivor.json("/protection/attacks/json")["attacks"]
                if one["now"]["packets"] > 100_000
            },
            {"ntp_192.0.2.7": "active", "ntp_192.0.2.8": "watching"},
            60,
        )
        equal("emergency stop", survivor.ask("/protection/mitigations/json", "DELETE").status, 204)
        stale = wait_until(
            "the dead coordinator's route is reported",
            lambda: [
                one
                for one in survivor.json("/protection/attacks/json")["stale"]
                if one["name"] == "ddos_blackhole_ntp_192.0.2.7"
            ],
            30,
        )
        check("with the time until which it may last", stale[0]["until"] / 1000 > time.time() + 60, stale)
        equal("the router does retain it", sorted(routers[0].routes()), ["192.0.2.7/32"])
