"""How much processor time and memory a table of the internet's kind costs, beside GoBGP and BIRD, which take in the
same one in the same run; and how fast rules reach many neighbours. TABLE=1000000 makes it as large as the internet's
(with a fifth as many IPv6 prefixes)."""

import http.client
import re

import pytest
from weirtest import *
from weirtest.routers import BIRD, WEIR_AS, GoBGP
from weirtest.tables import Peer, internet

pytestmark = pytest.mark.timeout(900 if "TABLE" in os.environ else 300)

COUNT = int(os.environ.get("TABLE", "50000"))
NEIGHBORS, RULES = 50, 1000
SERVER = [
    "--http-hostname",
    "127.0.0.1",
    "--bgp-start",
    "--bgp-address",
    "127.0.0.1",
    "--bgp-port",
    "0",
    "--sflow-port",
    "0",
]


def cost(process):
    """Processor time in seconds and resident memory in MB, so far."""
    fields = pathlib.Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
    pages = int(pathlib.Path(f"/proc/{process}/statm").read_text().split()[1])
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"), pages * os.sysconf("SC_PAGE_SIZE") / 1e6


def measure(name, process, peer, updates, count):
    """Announces the table, and prints what it cost until `count()` is that of all prefixes."""
    seconds, megabytes = cost(process)
    peer.announce(updates)
    peer.end()
    wait_until(f"{name} has {COUNT + COUNT // 5} prefixes", lambda: count() == COUNT + COUNT // 5, 600)
    after = cost(process)
    figure(f"{name}_cpu_seconds_of_a_table", round(after[0] - seconds, 2))
    figure(f"{name}_megabytes_of_a_table", round(after[1] - megabytes))


def weir_takes(updates):
    with serving(*SERVER) as server:
        for path, body in [
            ("neighbor/peer", {"address": "127.0.0.8", "as": 65010, "localAs": WEIR_AS}),
            ("source/all", {"neighbor": "peer"}),
        ]:
            equal(f"PUT {path}", server.ask(f"/bgp/{path}/json", "PUT", body=json.dumps(body)).status, 204)
        peer = Peer(int(server.ready["bgp"]), 65010, "127.0.0.8")
        state = lambda: server.json("/bgp/neighbor/peer/json")["state"]["prefixes"]
        measure("weir", server.process.pid, peer, updates, state)
        idle = cost(server.process.pid)[0]
        # Ten changes a second, as a quiet peering has.
        for change in updates[:50]:
            peer.announce([change])
            time.sleep(0.1)
        figure("weir_cpu_percent_at_ten_changes_a_second", round(100 * (cost(server.process.pid)[0] - idle) / 5, 1))
        figure("weir_megabytes_with_a_table_for_samples", round(cost(server.process.pid)[1]))
        peer.close()


def others_take(updates):
    for kind, count in [(OutsideGoBGP, gobgp_count), (BIRD, bird_count)]:
        if not kind.is_there():
            skip(kind.name, f"{kind.program} is not there")
            continue
        with temporary_directory() as directory:
            router = kind(directory, None)
            try:
                peer = wait_until(f"{kind.name} listens", lambda router=router: connect(router), 30)
                measure(kind.name, router.process.pid, peer, updates, lambda router=router, count=count: count(router))
                peer.close()
            finally:
                router.stop()


class OutsideGoBGP(GoBGP):
    """In an AS of its own: it then asks for no local preference."""

    system = 65002


def connect(router):
    try:
        return Peer(router.port, WEIR_AS, "127.0.0.1", router.address)
    except OSError:
        return None


def gobgp_count(router):
    # Looking costs time that is not the table's.
    time.sleep(1)
    return sum(
        router.ask("global", "rib", "summary", "-a", family).get("num_destination", 0) for family in ("ipv4", "ipv6")
    )


def bird_count(router):
    time.sleep(1)
    return sum(map(int, re.findall(r"^(\d+) of \d+ routes for", router.ask("show", "route", "count"), re.M)))


def rules_to_many():
    """Neighbours that are this script's own sessions; what counts is when the last byte has come."""
    with serving(*SERVER) as server:
        for number in range(NEIGHBORS):
            body = {"address": f"127.0.1.{number + 1}", "as": 65010, "localAs": WEIR_AS, "maxRules": 3 * RULES}
            server.ask(f"/bgp/neighbor/n{number}/json", "PUT", body=json.dumps(body))
        peers = [
            Peer(int(server.ready["bgp"]), 65010, f"127.0.1.{number + 1}", flowspec=True) for number in range(NEIGHBORS)
        ]
        wait_until(
            "all sessions are there",
            lambda: all(
                neighbor["state"]["session"] == "established" for neighbor in server.json("/bgp/neighbor/json").values()
            ),
            30,
        )
        times = []
        for number in range(20):
            before, started = [peer.received for peer in peers], time.monotonic()
            put_rule(server, number)
            # Waits until the rule has reached all neighbours. `wait_until` polls too slowly for this measurement.
            while any(peer.received == count for peer, count in zip(peers, before)):
                time.sleep(0.0005)
            times.append(1000 * (time.monotonic() - started))
        figure(f"milliseconds_from_put_to_{NEIGHBORS}_neighbours", f"{sorted(times)[10]:.1f} (most {max(times):.1f})")
        for way, put in [("at_once", put_at_once), ("one_by_one", put_one_by_one)]:
            count = len(server.json("/bgp/flow/json")) + RULES
            seconds, started = cost(server.process.pid)[0], time.monotonic()
            put(server, {f"{way}{number}": rule(count + number) for number in range(RULES)})
            wait_until(
                "all rules are sent",
                lambda count=count: all(
                    neighbor["state"]["rulesSent"] == count for neighbor in server.json("/bgp/neighbor/json").values()
                ),
                60,
            )
            figure(f"seconds_for_{RULES}_rules_to_{NEIGHBORS}_neighbours_{way}", round(time.monotonic() - started, 2))
            figure(
                f"cpu_seconds_for_{RULES}_rules_to_{NEIGHBORS}_neighbours_{way}",
                round(cost(server.process.pid)[0] - seconds, 2),
            )
        for peer in peers:
            peer.close()


def rule(number):
    return {
        "match": {"destination": f"10.{number >> 8}.{number & 255}.1", "protocol": "=17"},
        "then": {"traffic-rate": "0"},
    }


def put_at_once(server, rules):
    equal("PUT all rules", server.ask("/bgp/flow/json", "PUT", body=json.dumps(rules)).status, 204)


def put_one_by_one(server, rules):
    connection = http.client.HTTPConnection("127.0.0.1", server.http)
    for name, body in rules.items():
        connection.request("PUT", f"/bgp/flow/{name}/json", json.dumps(body))
        connection.getresponse().read()
    connection.close()


def put_rule(server, number):
    equal(
        "PUT a rule",
        server.ask(f"/bgp/flow/one{number}/json", "PUT", body=json.dumps(rule(60_000 + number))).status,
        204,
    )


def test_figures():
    updates = [*internet(4, COUNT), *internet(6, COUNT // 5)]
    weir_takes(updates)
    others_take(updates)
    rules_to_many()
