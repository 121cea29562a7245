"""Networks and countries in the flow explorer and on the pages of an attack, with and without databases."""

import ipaddress
import json
import os
import pathlib
import struct

import pytest
from weirtest import CAPTURE_START, ROOT, Server, address, check, equal, framed, serving, wait_until
from weirtest.bgp_options import SERVER as SERVER_WITH_BGP
from weirtest.browser import Browser
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.console import Console
from weirtest.floods import Flood, border
from weirtest.geo import DATABASES, install
from weirtest.history_segments import SAMPLES, batches
from weirtest.scenarios.sampled_paths import packet
from weirtest.switches import Network, mac, replayed
from weirtest.tables import Peer, Route, packed, update

from pages.support import column, has_rates

HOUR = 3600
SERVER, LOCAL_AS = "10.1.0.1", 65000
TRANSIT, SIX, EXEMPLE = "AS64496 Example Transit", "AS64511 Example Six", "AS4200000000 Réseau d'exemple"
ALWAYS_OFFERED = ["Talkers", "Conversations", "Services", "Fan-out"]
LEARNED_ROUTES: dict[str, object] = {
    "/bgp/neighbor/edge/json": {"address": "127.0.0.8", "as": LOCAL_AS},
    "/bgp/source/edge/json": {"neighbor": "edge"},
}

pytestmark = pytest.mark.timeout(200)


def gateway(source_as: int, local_as: int = LOCAL_AS) -> bytes:
    """extended_gateway for a destination in the router's own AS."""
    return framed(1003, address("192.0.2.1") + struct.pack(">6I", local_as, source_as, source_as, 0, 0, 0))


def route_lengths(source: int) -> bytes:
    """extended_router."""
    return framed(1002, address("192.0.2.1") + struct.pack(">II", source, 24))


# The source address, the router's records, and the rate in units. The database has 192.0.2.0/24 in AS 64496, and
# 198.51.100.0/25 in AS 4200000000.
SOURCES = [
    ("198.18.0.1", [gateway(64496)], 4),
    ("192.0.2.7", [], 5),
    ("192.0.2.200", [gateway(64511), route_lengths(25)], 6),
    ("198.51.100.7", [gateway(64510), route_lengths(0)], 2),
    ("198.51.100.8", [gateway(0, local_as=0)], 1),
    ("198.18.1.1", [gateway(64499)], 1),
    ("10.2.0.1", [], 7),
]


def internet_edge(seconds: int, period: int = 10) -> Network:
    """Each packet is sampled by the border router, and again by a leaf that knows nothing of BGP."""
    network = Network()
    for source, records, units in SOURCES:
        times = [time for time in range(0, seconds, period) for _ in range(units)]
        outside = mac(1) + mac(900) + packet(source, SERVER, 40_000, 60, to_port=443)
        inside = mac(2) + mac(3) + packet(source, SERVER, 40_000, 59, to_port=443)
        network.receive("border", 1, outside, 2, times=times, records=records)
        network.receive("leaf", 6, inside, 1, times=times)
    return network


def screenshot(console: Console, name: str) -> None:
    equal(f"{name}: no errors in the browser", console.page.console, [])
    if folder := os.environ.get("SCREENSHOTS"):
        for width in 390, 1280:
            console.page.look(width)
            console.page.pump(0.3)
            console.page.screenshot(pathlib.Path(folder, f"networks-{name}-{width}.png"), whole=True)


def define(server: Server, definitions: dict[str, object]) -> None:
    for path, body in definitions.items():
        check(f"PUT {path}", server.ask(path, "PUT", body=json.dumps(body)).status < 300)


def presets(console: Console) -> list[str]:
    return [title for title in console.text("[data-preset]").split("\n") if title not in ALWAYS_OFFERED]


def show_attack(console: Console, **traffic: object) -> None:
    """Shows the origins of an attack in the first five minutes of a capture, which detection need not have found."""
    traffic |= {"from": 1000 * CAPTURE_START, "to": 1000 * (CAPTURE_START + 300)}
    console.open("protection.html")
    console.page.value(
        f"""import('./components/attack-origins.js').then(({{attackOrigins}}) => attackOrigins(
        document.querySelector('main').appendChild(document.createElement('div'))
    )({json.dumps(traffic)}, AbortSignal.any([])))""",
        60,
    )


def test_explorer(browser: Browser, directory: pathlib.Path) -> None:
    install(directory)
    with replayed(internet_edge(900).write(directory / "edge.pcap")) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        for times in "", f"?from={1000 * (CAPTURE_START + 100)}&to={1000 * (CAPTURE_START + 400)}":
            console.open(f"flows.html{times}")
            equal("only presets with data", presets(console), ["Networks", "Countries"])
            console.click("[data-preset=Countries]", leads_to="")
            has_rates(console, "#flows", "Source country", {"Belgium": 6, "Netherlands": 5, "Switzerland": 3})
            console.click("[data-preset=Networks]", leads_to="")
            has_rates(console, "#flows", "Source network (AS)", {TRANSIT: 9, SIX: 6, EXEMPLE: 3, "AS64499": 1})
            equal("a private address has no network", len(console.rows("#flows")), 4)
            console.wait_text("#internet", "is not included")
        screenshot(console, "explorer")
        equal("the export", console.download("#flows", directory)[0]["Source network (AS) name"], "Example Transit")

        console.click("#flows button", TRANSIT, leads_to="")
        console.wait_text("#selections", TRANSIT)
        has_rates(console, "#flows", "Source network (AS)", {TRANSIT: 9})
        check(
            "one row has no CSV link", not console.page.value("document.querySelector('#flows .csv').checkVisibility()")
        )
        console.click("[data-preset=Talkers]", leads_to="")
        has_rates(console, "#flows", "Source", {"192.0.2.7": 5, "198.18.0.1": 4})

        console.choose("[name=dimension]", "Source network (AS)")
        console.click("[data-view=sankey]", leads_to="")
        console.wait_text("svg.sankey", TRANSIT)
        console.click("[data-view=directions]", leads_to="")
        has_rates(console, "#sent-flows", "source", {"192.0.2.7": 5, "198.18.0.1": 4})

        console.open("flows.html?keys=asn:[or:ipsource:ip6source]:both")
        equal(
            "a saved view with a retired dimension", column(console, "#flows", "Source AS")[0], "64496 Example Transit"
        )


def test_without_databases(browser: Browser, directory: pathlib.Path) -> None:
    with replayed(internet_edge(300).write(directory / "edge.pcap")) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open("flows.html")
        equal("gateway records suffice for networks", presets(console), ["Networks"])
        console.click("[data-preset=Networks]", leads_to="")
        equal("they have numbers", column(console, "#flows", "Source network (AS)")[:2], ["AS64511", "AS64496"])
        console.wait_text("#internet .empty", "The AS database is missing", "geoipupdate")
        equal("it is said once", console.text(".accuracy"), "")
        screenshot(console, "without-databases")
        commands = console.text("#internet pre")
        check("they install it from contrib", "contrib" in commands and "apt install geoipupdate" in commands, commands)
        check("the manual has the same", commands in (ROOT / "deploy/docs/console.md").read_text(encoding="utf-8"))

        show_attack(console, filter=f"ipdestination={SERVER}", kind="udp")
        equal("an attack has networks", [row[0] for row in console.rows("#networks")][:2], ["Unknown", "AS64511"])
        console.wait_text("#databases", "The AS and country databases are missing", commands)
        check("but no table of countries", console.page.value("document.getElementById('countries').hidden"))


def test_the_database_overrides_the_local_as(browser: Browser, directory: pathlib.Path) -> None:
    """A router with only a default route reports source AS 0 and an empty AS path, as for its own addresses."""
    install(directory)
    network = Network()
    for source, destination, units in ("192.0.2.7", SERVER, 2), (SERVER, "198.51.100.7", 1):
        frame = mac(1) + mac(900) + packet(source, destination, 40_000, 60)
        times = [time for time in range(0, 300, 10) for _ in range(units)]
        network.receive("border", 1, frame, 2, times=times, records=[gateway(0)])
    with replayed(network.write(directory / "edge.pcap")) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open("flows.html")
        console.click("[data-preset=Networks]", leads_to="")
        equal("sources", column(console, "#flows", "Source network (AS)"), [TRANSIT, f"AS{LOCAL_AS}"])
        console.choose("[name=dimension]", "Destination network (AS)")
        equal("destinations", column(console, "#flows", "Destination network (AS)"), [f"AS{LOCAL_AS}", EXEMPLE])
        console.open("flows.html?keys=country:ipsource&filter=tcp+port+1")
        console.wait_text("#flows", "No samples match")
        check("a single server has no workers", "worker" not in console.text("#flows"), console.text("#flows"))


def test_workers_without_databases(browser: Browser, directory: pathlib.Path) -> None:
    advice = "each worker needs the database files too"
    with clustered(workers=1, options=["--geo-country", DATABASES / "country.mmdb"]) as cluster:
        capture = internet_edge(300).write(directory / "edge.pcap")
        cluster.add_ingest("ingest-1", *replay(capture)).wait_line("replayed ", 100)
        console = Console(browser.page(), f"http://127.0.0.1:{cluster.front.http}/")
        console.open(f"flows.html?from={1000 * CAPTURE_START}&to={1000 * (CAPTURE_START + 300)}")
        console.click("[data-preset=Countries]", leads_to="")
        console.wait_text("#flows", "No samples match", advice)
        show_attack(console, filter=f"ipdestination={SERVER}", kind="udp")
        console.wait_text("#countries", "Unknown", advice)


def test_presets_follow_definitions(browser: Browser) -> None:
    with serving(*SERVER_WITH_BGP) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open("flows.html")
        equal("a new server", presets(console), [])
        define(server, LEARNED_ROUTES | {"/workload/backup/json": {"addresses": [SERVER]}})
        console.open("flows.html")
        equal("with learned routes and a workload", presets(console), ["Networks", "Workloads"])
        equal("no errors in the browser", console.page.console, [])


def test_summaries_outlive_samples(browser: Browser, directory: pathlib.Path) -> None:
    install(directory)
    start = CAPTURE_START - CAPTURE_START % HOUR
    # An hour is summarized ten minutes after its end.
    capture = internet_edge(start + HOUR + 1200 - CAPTURE_START, period=200).write(directory / "edge.pcap")
    options = ["--data-dir", directory / "data", "--history-disk-max", "50M"]
    with replayed(capture, *options) as server:
        wait_until(
            "the hour is summarized",
            lambda: any(tier["to"] >= 1000 * (start + HOUR) for tier in server.json("/history/json")["summaryTiers"]),
            60,
        )
        equal("a clean stop", server.terminate(), 0)
    with serving("--sflow-port", "0", *options) as server:
        for batch in [batch for batch in batches(directory / "data" / "history") if batch.kind == SAMPLES]:
            batch.corrupt()
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open(f"flows.html?from={1000 * start}&to={1000 * (start + HOUR)}")
        console.click("[data-preset=Networks]", leads_to="")
        equal("the database's networks", column(console, "#flows", "Source network (AS)"), [TRANSIT, EXEMPLE])
        console.wait_text("#internet", "Summaries have no BGP attributes")
        screenshot(console, "summaries")


def shares(console: Console, table: str) -> dict[str, float]:
    return {name: float(share.split()[0]) for name, share, _ in console.rows(table)}


def has_origins(console: Console, what: str) -> None:
    """Each of the four sources sends a quarter of the attack."""
    for table, expected in [
        ("#networks", {TRANSIT: 50, SIX: 25, "Unknown": 25}),
        ("#countries", {"Netherlands": 50, "Switzerland": 25, "Unknown": 25}),
    ]:

        def is_near(table: str = table, expected: dict[str, int] = expected) -> bool:
            found = shares(console, table)
            return found.keys() == expected.keys() and all(abs(found[name] - expected[name]) < 12 for name in found)

        wait_until(f"{what}: {table} shows {expected}", is_near, 60)


def test_tunneled_and_outgoing_attacks(browser: Browser, directory: pathlib.Path) -> None:
    install(directory)
    network, times = Network(), range(300)
    gre = bytearray(packet("198.51.100.7", "10.0.0.1", 0, 60)[:22])
    gre[11] = 47
    tunneled = bytes(gre) + b"\0\0" + packet("192.0.2.7", SERVER, 123, 60)
    network.receive("border", 1, mac(1) + mac(900) + tunneled, 2, times=times)
    network.receive("border", 2, mac(2) + mac(901) + packet(SERVER, "192.0.2.200", 123, 64), 1, times=times)
    with replayed(network.write(directory / "tunnel.pcap")) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        show_attack(console, filter=f"ipdestination={SERVER}", kind="ntp")
        found = shares(console, "#networks") | shares(console, "#countries")
        equal("the source inside the tunnel", found, {TRANSIT: 100, "Netherlands": 100})
        show_attack(console, filter=f"ipsource={SERVER}", kind="ntp", isOutgoing=True)
        console.wait_text("#countries", "Destination countries", "Belgium")


def ntp_samples(server: Server) -> int:
    flows = server.json("/history/flows/ALL/json?from=-5m&filter=udpsourceport=123&aggMode=max")["flows"]
    return sum(flow["samples"] for flow in flows)


def attack_incidents(server: Server) -> list[dict[str, object]]:
    return [one for one in server.json("/incidents/json")["incidents"] if one["kind"] == "ddos_attack"]


def test_attack(browser: Browser, directory: pathlib.Path) -> None:
    install(directory)
    protection = {"groups": {"protect": {"prefixes": ["203.0.113.0/24"]}}, "hold": 3}
    with serving(*SERVER_WITH_BGP) as server:
        define(server, LEARNED_ROUTES | {"/protection/json": protection})
        peer = Peer(int(server.ready["bgp"]), LOCAL_AS, "127.0.0.8")
        peer.announce([update(Route((64510, 64511)), packed(ipaddress.ip_network("198.51.100.128/25")))])
        peer.end()
        # The target's other traffic is not part of the attack.
        usual = Flood("tcp", "203.0.113.7", 10_000, sources=["198.51.100.7"])
        with border(server.sflow, usual) as edge:
            wait_until("detection runs", lambda: server.json("/protection/attacks/json")["detecting"], 30)
            sources = ["192.0.2.7", "192.0.2.8", "198.51.100.200", "198.18.0.1"]
            edge.flows.append(Flood("ntp", "203.0.113.7", 300_000, sources=sources))
            console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
            console.open("protection.html")
            has_origins(console, "ongoing")
            check("no second source of networks", "Network" not in console.text("#sources"), console.text("#sources"))
            screenshot(console, "attack")
            wait_until("there are enough samples for precise shares", lambda: ntp_samples(server) >= 2000, 60)
            edge.flows.pop()
            attack = wait_until("the attack ends", lambda: server.json("/protection/attacks/json")["past"], 90)[0]
        console.open(f"protection.html?from={attack['began'] - 60_000}&to={attack['began'] + 60_000}")
        has_origins(console, "ended")
        console.click("#networks h2 a", leads_to="flows.html")
        equal("the explorer has the same", column(console, "#flows", "Source network (AS)"), [TRANSIT, SIX])
        incident = wait_until("it is an incident", lambda: attack_incidents(server), 30)[0]
        console.open(f"incident.html?id={incident['id']}")
        has_origins(console, "its incident")
        screenshot(console, "incident")
        peer.close()
