"""The page Protection in a real browser, in the middle of an attack on the simulated fabric: it is named, a person has
it stopped, and one button takes everything back."""

import pytest
from protection import support
from weirtest import *
from weirtest.browser import CHROMIUM, MISSING, browsing
from weirtest.console import Console
from weirtest.floods import Flood, border
from weirtest.tables import Peer

pytestmark = pytest.mark.timeout(200)

SERVER = [
    *FABRIC_DEMO,
    "--attack",
    "ntp",
    "--protect",
    "10.1.4.0/24",
    "--http-hostname",
    "127.0.0.1",
    "--bgp-start",
    "--bgp-address",
    "127.0.0.1",
    "--bgp-port",
    "0",
]
ATTACKS = "document.querySelector('#attacks tbody').innerText"
DATABASES = ROOT / "Tests/Protocols/AddressDatabasesTests/Databases"
GEOGRAPHY = ["--geo-country", DATABASES / "country.mmdb", "--geo-asn", DATABASES / "asn.mmdb"]


def wait_for_traffic(console):
    """The simulated attack pauses for half of each minute."""
    console.page.wait("it has traffic", "/[MG]bit/.test(document.querySelector('#attack-banner').innerText)", 60)
    console.page.pump(3)
    console.settle()


def origins(browser):
    """Countries and networks of the senders, what was done, and how it was before."""
    senders = [f"{network}.{number}" for network in ["198.51.100", "192.0.2"] for number in [7, 25, 77, 200]]
    with (
        serving(*support.SERVER, "--protect", "203.0.113.0/24", *GEOGRAPHY) as server,
        border(server.sflow, Flood("tcp", "203.0.113.0/24", 50_000)) as edge,
    ):
        body = {
            "groups": {"protect": {"prefixes": ["203.0.113.0/24"]}},
            "mode": "automatic",
            "actions": ["limit", "discard"],
            "hold": 3,
            "patience": 2,
        }
        equal("PUT", server.ask("/protection/json", "PUT", body=json.dumps(body)).status, 204)
        wait_until("detection runs", lambda: server.json("/protection/attacks/json")["detecting"], 30)
        time.sleep(12)
        edge.flows.append(Flood("ntp", "203.0.113.7", 1_000_000, sources=senders))
        page = browser.page()
        page.go(f"http://127.0.0.1:{server.http}/html/protection.html")
        rows = "document.querySelector('#sources tbody').innerText"
        page.wait("the country of the sources", f"{rows}.includes('CH')", 60)
        page.wait("their network", "document.getElementById('networks')?.innerText.includes('exemple')", 60)
        attack = server.json("/protection/attacks/json")["attacks"][0]
        check("it is shown from ten seconds before", attack["moments"][0][0] <= attack["began"] - 10_000, attack)
        page.wait("the next action follows", f"{ATTACKS}.includes('traffic-rate 0')", 60)
        if pictures := os.environ.get("SCREENSHOTS"):
            page.pump(4)
            for width, dark in [(1280, False), (1280, True), (390, False), (390, True)]:
                page.look(width, dark=dark)
                page.pump(0.5)
                page.screenshot(
                    pathlib.Path(pictures, f"protection-{width}-{'dark' if dark else 'light'}.png"), whole=True
                )
            page.look(1280)
        edge.flows.pop()
        page.wait(
            "what was done stays",
            "/limit .sent to no router., discard after .*, limit after/.test(document.querySelector('#past tbody').innerText)",
            60,
        )
        page.go(
            f"http://127.0.0.1:{server.http}/html/protection.html?from={attack['began'] - 300_000}&to={attack['began'] + 300_000}"
        )
        page.wait(
            "the link of its alert shows the attack that has ended",
            "document.getElementById('what').innerText.includes('ntp to 203.0.113.7')",
        )
        equal("the console is silent", page.console, [])


def test_protection():
    if not CHROMIUM:
        return skip("the page Protection", MISSING)
    with browsing() as browser:
        origins(browser)
    with browsing() as browser, serving(*SERVER) as server:
        # A router that is not there.
        equal(
            "a neighbour",
            server.ask("/bgp/neighbor/edge1/json", "PUT", body='{"address":"127.0.0.9","as":65000}').status,
            204,
        )
        page = browser.page()
        page.go(f"http://127.0.0.1:{server.http}/html/protection.html")
        page.wait(
            "the prefixes of the command are there",
            "document.querySelector('[name=prefixes]').value === '10.1.4.0/24'",
            20,
        )
        page.value(
            "(field => { field.value = 'ask'; field.dispatchEvent(new Event('input', {bubbles: true})); })(document.querySelector('[name=mode]'))"
        )
        page.click("#define button.main")
        page.wait("the attack is named", f"{ATTACKS}.includes('ntp') && {ATTACKS}.includes('awaiting approval')", 60)
        page.wait("its senders are told", "document.querySelectorAll('#sources tbody tr').length > 5", 30)
        equal(
            "it is on the last host",
            page.value("document.querySelector('#attacks tbody button bdi').textContent"),
            "ntp to 10.1.4.4",
        )
        # From another page, on a phone.
        console = Console(page, f"http://127.0.0.1:{server.http}/")
        page.look(390, 700)
        console.open("drops.html")
        console.wait_text("#attack-banner", "DDoS attack", "ntp to 10.1.4.4", "awaiting approval")
        console.click("#attack-banner a", leads_to="protection.html")
        if pictures := os.environ.get("SCREENSHOTS"):
            wait_for_traffic(console)
            page.screenshot(pathlib.Path(pictures, "protection-phone.png"))
        console.click("#attacks button", "Mitigate")
        console.wait_text("dialog[open]", "traffic-rate 0")
        console.confirm("Mitigate")
        page.look(1280)
        page.wait(
            "without a session it is not active",
            f"{ATTACKS}.includes('not active') && {ATTACKS}.includes('edge1: session down')",
            20,
        )
        peer = Peer(int(server.ready["bgp"]), 65000, "127.0.0.9", flowspec=True)
        page.wait(
            "with one it is, and the page names the router",
            f"!{ATTACKS}.includes('not active') && {ATTACKS}.includes('sent to edge1')",
            20,
        )
        console.click("#attacks button", "Withdraw")
        console.click("dialog[open] button", "Cancel")
        console.wait_text("#attack-banner", "Mitigation: active")
        equal(
            "Withdraw asks first",
            [attack["state"] for attack in server.json("/protection/attacks/json")["attacks"]],
            ["active"],
        )
        if pictures:
            wait_for_traffic(console)
            for dark in (False, True):
                page.look(1280, dark=dark)
                page.pump(0.5)
                page.value("scrollTo(0, 0)")
                page.screenshot(pathlib.Path(pictures, f"protection-{'dark' if dark else 'light'}.png"))
        peer.socket.shutdown(socket.SHUT_RDWR)
        peer.close()
        page.wait("until the session fails", f"{ATTACKS}.includes('not active')", 20)
        equal("one rule", [rule["match"]["source-port"] for rule in server.json("/bgp/flow/json").values()], ["=123"])
        console.click("#withdraw")
        console.confirm("Withdraw all")
        wait_equal("everything is taken back", lambda: server.json("/bgp/flow/json"), {}, 20)
        page.wait(
            "the router may retain the rule",
            "document.querySelector('#mitigation-warnings').innerText.includes('edge1 may apply ddos_discard_ntp')",
            20,
        )
        equal("and the mode is watch", server.json("/protection/json")["mode"], "watch")
        console.click("#attacks a[title='Show this moment']", leads_to="flows.html")
        equal(
            "an attack opens at its moment",
            [cell.split()[0] for cell in console.rows("#flows")[0][:3]],
            ["10.1.4.4", "udp", "123"],
        )
        equal("the console is silent", page.console, [])
