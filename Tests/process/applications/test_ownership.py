"""What a script defines belongs to it: it is not stored as a user's, outlasts a reload or a failover without flapping,
and is removed when the script no longer sets it. Scripts can advertise tens of thousands of routes."""

import shutil

import pytest
from weirtest.bgp_options import BGP
from weirtest.clusters import *
from weirtest.tables import Peer
from weirtest.traffic import packet_sample

pytestmark = pytest.mark.timeout(300)

ROUTER, SYSTEM = "127.0.0.2", 65000
TARGET = "192.0.2.7"
# Blackholes the targets of attacks. With t = 600, one sample is an attack that lasts for the whole test.
BLACKHOLING = f"""
bgpAddNeighbor('{ROUTER}', {SYSTEM});
setFlow('targets', {{keys: 'ipdestination', value: 'frames', t: 600}});
setThreshold('flood', {{metric: 'targets', value: 100, byFlow: true}});
const events = [];
setEventHandler(event => {{
  events.push([event.flowKey, event.value > event.threshold, bgpAddRoute('{ROUTER}', {{prefix: event.flowKey, nexthop: '192.0.2.1'}})]);
}}, ['flood']);
setHttpHandler(request => {{
  const [name] = request.query.flow || [], [prefix] = request.query.route || [];
  if (name) setFlow(name, {{value: 'bytes'}});
  if (prefix) bgpAddRoute('{ROUTER}', {{prefix, nexthop: '192.0.2.1'}});
  return {{version, events}};
}});
"""
BLACKHOLED = [[TARGET, True, True]]


def install(apps, text, version=1, name="test"):
    scripts = pathlib.Path(apps, name, "scripts")
    scripts.mkdir(parents=True, exist_ok=True)
    new = pathlib.Path(apps, "new.tmp")
    new.write_text(f"var version = {version};{text}{' ' * version}")
    new.rename(scripts / "test.js")


def script(server, query=""):
    answer = server.ask(f"/app/test/scripts/test.js/json?{query}", timeout=240)
    return answer.json if answer.status == 200 else {}


def put(server, path, body):
    equal(f"PUT {path}", server.ask(path, "PUT", body=json.dumps(body)).status, 204)


def connect(server):
    wait_until("the neighbor is defined", lambda: server.ask(f"/bgp/neighbor/{ROUTER}/json").status == 200, 60)
    peer = Peer(int(server.ready["bgp"]), SYSTEM, ROUTER)
    wait_equal(
        "the session is up", lambda: server.json(f"/bgp/neighbor/{ROUTER}/json")["state"]["session"], "established"
    )
    return peer


def attack(port, target=TARGET, sequence=1):
    send_udp(
        port,
        [
            datagram(
                "10.0.0.1", sequence, packet_sample(sequence, b"\x0a\0\0\x63", socket.inet_aton(target), rate=600_000)
            )
        ],
    )


def routes(server):
    return sorted(server.json(f"/bgp/routepusher/{ROUTER}/json"))


def updates(server):
    """The numbers of routes that were advertised and withdrawn in this session."""
    state = server.json(f"/bgp/topprefixes/{ROUTER}/json?maxPrefixes=0")
    return state["pushedPrefixesAdded"], state["pushedPrefixesRemoved"]


def defined(server):
    return {
        kind: sorted(server.json(f"/{kind}/json"))
        for kind in ["flow", "threshold", "bgp/neighbor", "bgp/route"]
        if server.json(f"/{kind}/json")
    }


def test_reload_and_removal(directory):
    apps = pathlib.Path(directory, "apps")
    install(apps, BLACKHOLING)
    with serving(
        *BGP, "--sflow-port", "0", "--data-dir", directory, "--apps-grace-seconds", "3", "--events-max", "1"
    ) as server:
        put(server, "/flow/shared/json", {"value": "bytes"})
        peer = connect(server)
        wait_until("the script runs", lambda: script(server, "flow=visitor&route=198.51.100.1"), 60)
        script(server, "flow=shared")
        script(server, "flow=adopted")
        put(server, "/flow/adopted/json", {"value": "bytes"})
        # The log has room for one event, so the first one must be reconstructed.
        both = BLACKHOLED + [["192.0.2.8", True, True]]
        for number, (target, *_) in enumerate(both, 1):
            attack(server.sflow, target, number)
            wait_equal("the attack is blackholed", lambda: script(server)["events"], both[:number])
        equal(
            "only users' flows are stored",
            sorted(json.loads(pathlib.Path(directory, "flows.json").read_text())["flows"]),
            ["adopted", "shared"],
        )
        files = {path.name for path in pathlib.Path(directory).glob("*.json")}
        equal(
            "no other definition is",
            files - {f"{name}-0.json" for name in ["audit", "incidents", "inventory", "collector"]} - {"accounts.json"},
            {"flows.json"},
        )

        install(apps, BLACKHOLING, version=2)
        wait_equal(
            "the reloaded script gets the events",
            lambda: (now := script(server)).get("version") == 2 and sorted(now["events"]),
            both,
            60,
        )
        wait_equal("what it has not set again is removed", lambda: routes(server), [TARGET, "192.0.2.8"], 30)
        equal("likewise flows", defined(server)["flow"], ["adopted", "shared", "targets"])
        equal("no route has flapped", updates(server), (3, 1))

        shutil.rmtree(apps / "test")
        wait_equal(
            "only users' definitions outlive the application",
            lambda: defined(server),
            {"flow": ["adopted", "shared"]},
            30,
        )
        peer.close()


def test_shared_and_failing_scripts(directory):
    common = "setFlow('common', {value: 'bytes'});"
    install(directory, common + "setFlow('first', {value: 'bytes'});", name="first")
    install(directory, common + "setFlow('second', {value: 'bytes'});", name="second")
    with serving("--sflow-port", "0", "--apps-dir", directory, "--apps-grace-seconds", "1") as server:
        wait_equal("both have run", lambda: defined(server), {"flow": ["common", "first", "second"]}, 60)
        install(directory, "throw new Error('broken');", version=2, name="first")
        wait_equal(
            "a failed script's flow goes; those of one without handlers stay",
            lambda: defined(server),
            {"flow": ["common", "second"]},
            30,
        )


def test_failover(directory):
    install(directory, BLACKHOLING)
    with clustered(
        workers=1, coordinators=2, options=[*BGP, "--apps-dir", directory, "--apps-grace-seconds", "3"]
    ) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        leader, follower = sorted(cluster.coordinators, key=lambda coordinator: not coordinator.leads)
        peers = [connect(leader), connect(follower)]
        wait_until("the script runs", lambda: script(leader, "route=198.51.100.1"), 60)
        attack(int(ingest.ready["sflow"]))
        wait_equal(
            "the follower advertises the script's routes too", lambda: routes(follower), [TARGET, "198.51.100.1"], 30
        )
        leader.kill()
        wait_equal(
            "the script on the new leader gets the event", lambda: script(follower).get("events"), BLACKHOLED, 90
        )
        wait_equal("the route that it has not set again is withdrawn", lambda: routes(follower), [TARGET], 30)
        equal("the other one has not flapped", updates(follower), (2, 1))
        shutil.rmtree(pathlib.Path(directory, "test"))
        wait_equal("nothing outlives the application", lambda: defined(follower), {}, 30)
        for peer in peers:
            peer.close()


PUSHING = f"""
bgpAddNeighbor('{ROUTER}', {SYSTEM});
setHttpHandler(({{query: {{first = [0], count = [0]}}}}) => {{
  let accepted = 0;
  for (let n = Number(first[0]); n < Number(first[0]) + Number(count[0]); n++) {{
    accepted += bgpAddRoute('{ROUTER}', {{prefix: `10.${{n >> 8}}.${{n & 255}}.0/24`, nexthop: '192.0.2.1'}});
  }}
  return {{accepted, count: bgpRouteCount('{ROUTER}')}};
}});
"""
# More than `--definitions-max` allows users.
ROUTE_COUNT = int(os.environ.get("SCRIPT_ROUTES", 6000))


def push_many(server):
    wait_until("the script runs", lambda: script(server), 60)
    for first in range(0, ROUTE_COUNT, 2000):
        began = time.monotonic()
        equal(
            f"routes from {first} on",
            script(server, f"first={first}&count=2000"),
            {"accepted": 2000, "count": first + 2000},
        )
        figure(f"seconds for 2000 routes from {first} on", round(time.monotonic() - began, 2))


def advertised(server):
    return server.json(f"/bgp/neighbor/{ROUTER}/json")["state"]["routesSent"]


def test_many_routes(directory):
    install(pathlib.Path(directory, "apps"), PUSHING)
    with serving(*BGP, "--sflow-port", "0", "--data-dir", directory) as server:
        peer = connect(server)
        push_many(server)
        wait_equal("all are advertised", lambda: advertised(server), ROUTE_COUNT)
        peer.socket.shutdown(socket.SHUT_RDWR)
        wait_equal("and end with the session", lambda: script(server).get("count"), 0, 60)


def test_many_routes_in_a_cluster(directory):
    install(directory, PUSHING)
    with clustered(workers=1, coordinators=2, options=[*BGP, "--apps-dir", directory]) as cluster:
        peers = [connect(coordinator) for coordinator in cluster.coordinators]
        push_many(cluster.front)
        wait_equal(
            "all coordinators advertise all",
            lambda: [advertised(one) for one in cluster.coordinators],
            2 * [ROUTE_COUNT],
            60,
        )
        for peer in peers:
            peer.close()


def test_route_limit(directory):
    with serving(*BGP, "--sflow-port", "0", "--apps-dir", directory) as server:
        put(server, f"/bgp/neighbor/{ROUTER}/json", {"address": ROUTER, "as": SYSTEM, "maxRoutes": 3})
        install(directory, PUSHING)
        peer = connect(server)
        wait_until("the script runs", lambda: script(server), 60)
        equal("the operator's limit holds", script(server, "first=5&count=5"), {"accepted": 3, "count": 3})
        equal(
            "a route whose name sorts first displaces none",
            script(server, "first=1&count=1"),
            {"accepted": 0, "count": 3},
        )
        equal("existing ones can be refreshed", script(server, "first=5&count=3")["accepted"], 3)
        equal(
            "all that were accepted are advertised",
            [route["state"] for route in server.json("/bgp/route/json").values()],
            3 * [{ROUTER: "sent"}],
        )
        peer.close()


# Each follows enough routes for a batch. The operator has another route for 10.200.0.0/24.
UNUSUAL = [
    (
        {"prefix": "10.201.0.0/23", "aspath": "", "communities": "0:0-65535:65535", "localpref": "0", "med": 2**32 - 1},
        True,
    ),
    ({"prefix": "2001:db8:1::/48", "nexthop": "100::1"}, True),
    ({"prefix": "2001:DB8:2:0:0:0:0:1", "nexthop": "100::1", "aspath": "1-2"}, True),
    ({"prefix": "2001:db8:3/48", "nexthop": "100::1"}, False),
    ({"prefix": "2001:db8::3::/48", "nexthop": "100::1"}, False),
    ({"prefix": "2001:db8:4::/48"}, False),
    ({"prefix": "10.202.0.256"}, False),
    ({"prefix": "10.202.0.0/33"}, False),
    ({"prefix": "0.0.0.0/0"}, False),
    ({"prefix": "10.202.0.0/23", "nexthop": "nowhere"}, False),
    ({"prefix": "10.202.2.0/23", "aspath": "1-0"}, False),
    ({"prefix": "10.202.4.0/23", "communities": "65536:1"}, False),
    ({"prefix": "10.202.6.0/23", "localpref": -1}, False),
    ({"prefix": "10.200.0.0/24"}, False),
    ({"prefix": "203.0.113.7/3"}, False),
    ({"prefix": "10.203.1.0/23"}, False),
    ({"prefix": "2001:db8:5::1/48", "nexthop": "100::1"}, False),
]


def test_batches_accept_only_what_is_advertised(directory):
    install(
        directory,
        f"""
        bgpAddNeighbor('{ROUTER}', {SYSTEM}, null, {{ipv6: true}});
        const add = route => bgpAddRoute('{ROUTER}', {{nexthop: '192.0.2.1', ...route}});
        setHttpHandler(request => {{
          if (!request.query.run) return {{isRunning: true}};
          bgpAddFlow('{ROUTER}', {{match: {{destination: undefined, protocol: '=6'}}, then: {{'traffic-rate': '0'}}}});
          for (let n = 0; n < 50; n++) add({{prefix: `11.0.${{n}}.0/24`}});
          return {json.dumps([route for route, _ in UNUSUAL])}.map(add);
        }});""",
    )
    with serving(*BGP, "--sflow-port", "0", "--apps-dir", directory) as server:
        put(server, "/bgp/route/1/json", {"prefix": "10.200.0.0/24", "nexthop": "192.0.2.2"})
        peer = connect(server)
        wait_until("the script runs", lambda: script(server), 60)
        equal("results", script(server, "run=1"), [is_accepted for _, is_accepted in UNUSUAL])
        wait_until("the rule is rejected", lambda: any("match.destination: is empty" in line for line in server.errors))
        widened = json.dumps([{"prefix": "203.0.113.7/3", "nexthop": "192.0.2.1"}])
        answer = server.ask(f"/bgp/routepusher/{ROUTER}/json", "PUT", body=widened)
        equal("a batch with host bits is rejected", (answer.status, "host bits" in answer.text), (400, True))
        equal(
            "states",
            [route["state"] for route in server.json("/bgp/route/json").values()],
            (1 + 50 + 3) * [{ROUTER: "sent"}],
        )
        peer.close()
