"""The page Routing in a real browser: sessions with their state and the reason why one is down, rules and routes at
each neighbour."""

import pytest
from weirtest import *
from weirtest.browser import CHROMIUM, MISSING, browsing
from weirtest.traffic import packet_sample

pytestmark = pytest.mark.timeout(200)

BODY = "document.body.innerText"
BGP = ["--bgp-start", "--bgp-address", "127.0.0.1", "--bgp-port", "0", "--sflow-port", "0"]


def fill(page, form, **fields):
    for name, text in fields.items():
        page.type(f"#{form} [name={name.replace('_', '-')}]", text)
    page.click(f"#{form} button.main")
    if form != "neighbor":
        page.click("dialog[open] button.danger")


def table(place):
    return f"document.querySelector('#{place} tbody').innerText"


def networks(page, server, router):
    """The router announces a route, and samples are for it."""
    route = {"prefix": "198.51.100.0/24", "nexthop": "192.0.2.1", "aspath": "65001-65002"}
    equal("the router has a route", router.ask("/bgp/route/net/json", "PUT", body=json.dumps(route)).status, 204)
    answer = server.ask("/bgp/source/all/json", "PUT", body=json.dumps({"neighbor": "edge1", "t": 60}))
    equal("its table is used", answer.status, 204)
    sequence = 0

    def shown():
        nonlocal sequence
        sequence += 1
        sample = packet_sample(sequence, b"\x0a\0\0\x01", socket.inet_aton("198.51.100.7"))
        send_udp(server.sflow, [datagram("10.0.0.1", sequence, sample)])
        page.pump(0.2)
        return page.value(f"{table('networks')}.includes('65002') && {table('networkpaths')}.includes('65001-65002')")

    wait_until("networks and paths are shown", shown, 60)


def test_routing():
    if not CHROMIUM:
        return skip("the page Routing", MISSING)
    with (
        browsing() as browser,
        serving(*BGP) as server,
        serving("--http-hostname", "127.0.0.1", *BGP) as router,
    ):
        definition = {"address": "127.0.0.1", "as": 65000, "port": int(server.ready["bgp"])}
        equal(
            "the router connects",
            router.ask("/bgp/neighbor/weir/json", "PUT", body=json.dumps(definition)).status,
            204,
        )
        page = browser.page()
        page.go(f"http://127.0.0.1:{server.http}/html/routing.html")
        page.wait("nothing is there yet", f"{BODY}.includes('No neighbors.') && {BODY}.includes('No rules.')")
        fill(page, "neighbor", name="edge1", address="127.0.0.1", **{"as": "65000", "localAs": "65001"})
        page.wait("the page shows why the session is down", f"{table('neighbors')}.includes('bad peer AS')", 60)
        # Its own identifier would be the same as the router's, which is the same machine.
        definition = json.dumps({"address": "127.0.0.1", "as": 65000, "id": "10.0.0.1"})
        equal(
            "the AS is mended",
            server.ask("/bgp/neighbor/edge1/json", "PUT", body=definition).status,
            204,
        )
        page.wait("there is a session", f"{table('neighbors')}.includes('established')", 60)
        fill(page, "neighbor", name="edge2", address="127.0.0.9", **{"as": "65000"})
        page.wait("a second neighbor is added", f"{table('neighbors')}.includes('edge2')")
        fill(page, "rule", name="ntp", destination="203.0.113.7", protocol="=17", source_port="=123", ttl="3600")
        fill(page, "route", name="victim", prefix="203.0.113.7", nexthop="198.51.100.66", communities="blackhole")
        for place in ("rules", "routes"):
            page.wait(
                f"{place} have their state at each neighbour",
                f"{table(place)}.includes('sent: edge1; session down: edge2')",
                20,
            )
        equal(
            "the rule is what was written",
            server.json("/bgp/flow/ntp/json")["match"],
            {"destination": "203.0.113.7", "protocol": "=17", "source-port": "=123"},
        )
        networks(page, server, router)
        if pictures := os.environ.get("SCREENSHOTS"):
            for width, dark in [(1280, False), (1280, True), (390, False), (390, True)]:
                page.look(width, dark=dark)
                page.pump(0.5)
                page.screenshot(
                    pathlib.Path(pictures, f"routing-{width}-{'dark' if dark else 'light'}.png"), whole=True
                )
            page.look(1280)
        fill(page, "route", name="wrong", prefix="203.0.113.7", nexthop="here")
        page.wait(
            "a mistake is told in the server's words",
            "document.getElementById('refusal').textContent.includes('expected an IPv4 address')",
        )
        page.click("#routes button.small")
        page.click("dialog[open] button.danger")
        page.wait("a route is removed", f"{BODY}.includes('No routes.')")
        # What the browser itself says of refused requests.
        equal(
            "the console tells of refusals only",
            [line for line in page.console if "400" not in line],
            [],
        )
