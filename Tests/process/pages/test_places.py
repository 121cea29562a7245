"""Ports, agents, flows and events on the pages: they have names, each is a link, and one click leads from a port to its
flows. The order: ports by their busier direction, ports that are up first, users' definitions before those of scrapes.
Also small numbers on an axis."""

from weirtest import *
from weirtest.browser import CHROMIUM, MISSING, Page, browsing
from weirtest.traffic import packet_sample

LEAF, SPINE = "192.0.2.1", "192.0.2.2"
SOURCE, DESTINATION = "10.0.0.1", "10.0.0.2"
# One percent of a port's speed. Unit: bytes per second.
PERCENT = 10**9 // 8 // 100
MANY_PORTS = range(10, 22)


def counters(
    index: int, name: str, sequence: int, input_percent: int = 0, output_percent: int = 0, status: int = 3
) -> bytes:
    octets = [sequence * PERCENT * percent for percent in (input_percent, output_percent)]
    return counters_sample(sequence, 0, index, generic_interface(index, 10**9, *octets, status=status), port_name(name))


def packet(sequence: int) -> bytes:
    return packet_sample(sequence, socket.inet_aton(SOURCE), socket.inet_aton(DESTINATION))


def round_of(sequence: int) -> list[bytes]:
    """One port of the spine has an outgoing utilisation of 34 %; a dozen ports of the leaf have a higher incoming
    one."""
    return [
        datagram(
            LEAF,
            sequence,
            counters_sample(sequence, 2, 1, host_description("leaf1")),
            counters(1, "swp1", sequence),
            counters(5, "swp5", sequence, status=1),
            *(counters(index, f"swp{index}", sequence, input_percent=index) for index in MANY_PORTS),
            packet(sequence),
        ),
        datagram(
            SPINE,
            sequence,
            counters_sample(sequence, 2, 1, host_description("spine2")),
            counters(7, "swp52", sequence, output_percent=34),
        ),
    ]


def texts(place: str) -> str:
    return f"[...document.querySelectorAll('{place}')].map(e => e.innerText.trim())"


def links(place: str) -> str:
    """Text and target of each link in `place`."""
    return f"[...document.querySelectorAll('{place} a[href]')].map(e => [e.textContent, decodeURIComponent(e.href)])"


def now(page: Page, base: str) -> None:
    page.go(base + "html/index.html")
    page.wait("ten ports are listed", "document.querySelectorAll('#ports tbody tr').length === 10")
    page.wait(
        "agents have their names", f"{texts('#ports tbody td:first-child')}.every(place => !place.startsWith('192.'))"
    )
    places = page.value(texts("#ports tbody td:first-child"))
    equal("the busiest port is the one that is busy outwards", places[0], "spine2 swp52")
    equal(
        "the others follow by their busier direction",
        places[1:],
        [f"leaf1 swp{index}" for index in reversed(MANY_PORTS)][:9],
    )
    page.wait("a talker is shown", "document.querySelector('#talkers tbody a[href]') !== null")
    (text, address), *_ = page.value(links("#talkers tbody"))
    check(
        "a talker leads to its host",
        text == SOURCE and address.endswith(f"host.html?address={SOURCE}"),
        (text, address),
    )
    page.go(base + "html/incidents.html?events=true")
    page.wait("an event names its port", f"{texts('#incidents tbody td:nth-child(3)')}.includes('spine2 swp52')")
    page.go(base + "html/settings.html")
    page.wait("a threshold leads to its events", "document.querySelector('#rules a[href$=\"threshold=out\"]') !== null")


def from_a_port_to_its_flows(page: Page, base: str) -> None:
    page.go(base + f"html/agents.html?agent={LEAF}")
    page.wait("the ports are listed", f"{texts('#ports tbody td:first-child')}.length > {len(MANY_PORTS)}")
    names = [name for name in page.value(texts("#ports tbody td:first-child")) if name.startswith("swp")]
    equal(
        "ports that are up come first, in their order",
        names,
        ["swp1", *(f"swp{index}" for index in MANY_PORTS), "swp5"],
    )
    page.value("[...document.querySelectorAll('#ports tbody a')].find(a => a.textContent === 'swp1').click()")
    page.wait(
        "one click leads to the flows on a port",
        "location.pathname.endsWith('port.html')"
        f" && document.getElementById('title').innerText === 'leaf1 swp1' && {texts('#in-flows tbody td')}.length > 0",
    )
    equal("which were sampled before the click", page.value(texts("#in-flows tbody td"))[:2], [SOURCE, DESTINATION])
    page.go(base + "html/flows.html?name=pairs")
    page.click("#saved-views")
    page.wait(
        "flows and definitions are there",
        "['flows', 'view-dialog'].every(id => document.querySelector(`#${id} tbody tr`))",
    )
    equal(
        "where they are is one link, by name",
        [text for text, _ in page.value(links("#flows tbody tr:first-child td:has(.place)"))],
        ["leaf1 swp1"],
    )
    names = page.value(texts("#view-dialog tbody td:first-child"))
    equal("definitions of people come before those of scrapes and pages", names[0], "pairs")
    check("which are there, too", "prometheus_0" in names, names)


def small_numbers(page: Page) -> None:
    """An axis up to 0.004 %, and one up to 0.03 B/s."""
    for unit, format in [("%", "format.percent"), ("B/s", "value => format.scaled(value, 'B/s')")]:
        for highest in [0.0004, 0.03, 3, 70]:
            ticks = page.value(f"""Promise.all([import('./scale.js'), import('./format.js')]).then(([scale, format]) =>
                scale.valueTicks(0, {highest}, 5).map(tick => scale.tickText(tick, {format})))""")
            check(f"an axis up to {highest} {unit} has different labels", len(set(ticks)) == len(ticks) > 2, ticks)


def a_capture_without_sflow(page: Page) -> None:
    with temporary_directory() as folder:
        path = os.path.join(folder, "tcp.pcap")
        capture(path, [(second, "192.0.2.1", bytes(40)) for second in range(3)], protocol=6)
        with serving("--replay", path, "--replay-pace", "fast") as server:
            page.go(f"http://127.0.0.1:{server.http}/html/index.html")
            page.wait(
                "a capture without sFlow is told as such",
                "document.getElementById('stage').textContent.includes('The capture contains no sFlow')",
            )
            check(
                "with what it has instead",
                page.value("document.getElementById('stage').textContent").find("3 packets") > 0,
            )
            with running("doctor", "--server", f"http://127.0.0.1:{server.http}") as doctor:
                equal("the doctor finds a fault", doctor.wait_exit(30), 1)
                check("and says the same", any("contains no sFlow" in line for line in doctor.output), doctor.output)


def test_places() -> None:
    if not CHROMIUM:
        return skip("names and links of the pages", MISSING)
    with serving("--sflow-port", "0") as server, browsing() as browser:
        base = f"http://127.0.0.1:{server.http}/"
        server.ask("/app/prometheus/scripts/export.js/flows/ALL/txt?metric=f&key=ipprotocol&label=p&value=bytes")
        # Far below the port's load: on a busy machine more than a second passes between its two records.
        for path, body in [
            ("/flow/pairs/json", {"keys": "ipsource,ipdestination", "value": "bytes", "t": 100}),
            ("/threshold/out/json", {"metric": "ifoututilization", "value": 1}),
        ]:
            server.ask(path, "PUT", body=json.dumps(body))
        send_udp(server.sflow, round_of(1))
        wait_until(
            "a second has passed",
            lambda: min((a["lastSeen"] for a in server.json("/agents/json").values()), default=0) >= 1000,
        )
        send_udp(server.sflow, round_of(2))
        page = browser.page()
        now(page, base)
        from_a_port_to_its_flows(page, base)
        small_numbers(page)
        equal("the console is silent", page.console, [])
        a_capture_without_sflow(page)
        page.close()
