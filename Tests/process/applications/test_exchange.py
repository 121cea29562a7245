"""The application exchange, with simulated traffic of three members at two switches, first among thousands whose export
is read from an address: what goes from one switch to the other is seen twice and counts once, and what should not be
there is found. Its dashboard has something to show."""

import http.server

import pytest
from weirtest import *
from weirtest.browser import CHROMIUM, MISSING, browsing
from weirtest.monitoring import PROMETHEUS, evaluate, prometheus

from applications.exchange import MACS, MEMBERS, SCRIPT, STRANGER, TOPOLOGY, trading

pytestmark = pytest.mark.timeout(240)

SILENT = [
    {
        "asnum": 100000 + number,
        "name": f"Silent {number}",
        "url": "https://example.com",
        "contact_email": ["noc@example.com"],
        "connection_list": [
            {
                "if_list": [{"if_speed": 1000}],
                "vlan_list": [
                    {
                        "ipv4": {
                            "address": f"11.{number // 250}.{number % 250}.1",
                            "mac_addresses": [f"02:00:00:01:{number // 250:02x}:{number % 250:02x}"],
                        }
                    }
                ],
            }
        ],
    }
    for number in range(3000)
]


@contextlib.contextmanager
def publishing(document):
    """The address of a server that has this document."""
    text = json.dumps(document).encode()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(text)

        def log_message(self, *_):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield f"http://127.0.0.1:{server.server_address[1]}/export.json"
    finally:
        server.shutdown()
        server.server_close()


def thousands(server):
    first = wait_until(
        "traffic among thousands",
        lambda: (
            (found := server.json(f"{SCRIPT}members/json"))
            and len(found) == 3003
            and found[2]["partners"] == 2
            and found[:4]
        ),
        60,
    )
    equal(
        "those with traffic come first",
        {member["as"]: member["partners"] for member in first[:3]},
        dict.fromkeys(MACS, 2),
    )
    began = time.monotonic()
    check("Prometheus gets all", server.get(f"{SCRIPT}metrics/txt").text.count("exchange_member_partners{") == 3003)
    figure("metrics_of_3003_members_ms", round(1000 * (time.monotonic() - began)))


def dashboard(server):
    if not PROMETHEUS:
        return skip("the dashboard of the exchange", "no prometheus on the path (Debian package prometheus)")
    with temporary_directory() as name:
        folder = pathlib.Path(name)
        (folder / "prometheus.yml").write_text(f"""
global: {{scrape_interval: 2s}}
scrape_configs:
  - job_name: exchange
    metrics_path: {SCRIPT}metrics/txt
    static_configs: [{{targets: ['127.0.0.1:{server.http}']}}]
""")
        with prometheus(folder) as port:
            evaluate(port, [ROOT / "deploy/apps/exchange/grafana.json"])


def problems(ask):
    """What the script finds wrong, without the rates; each kind must have something."""
    found = ask("problems/json")
    return all(found.values()) and {
        kind: [{name: text for name, text in row.items() if name != "rate"} for row in rows]
        for kind, rows in found.items()
    }


def figures(server):
    def ask(path):
        answer = server.get(SCRIPT + path)
        return answer.json if path.partition("?")[0].endswith("json") else answer.text

    def rate(sender, receiver):
        answer = ask("matrix/json")
        numbers = [member["as"] for member in answer["members"]]
        return answer["rates"][numbers.index(sender)][numbers.index(receiver)]

    wait_until("traffic between members", lambda: rate(64501, 64503) and rate(64502, 64501), 60)
    # Both are sent equally often, and only one of them crosses both switches. Rates need some seconds until they are
    # steady.
    wait_until(
        "a frame that two switches see counts once", lambda: 0.8 < rate(64501, 64503) / rate(64502, 64501) < 1.25, 60
    )
    summary = ask("summary/json")
    equal(
        "the export's names",
        [summary[name] for name in ("name", "members", "doubts", "topology")],
        ["Test-IX", 3, [], True],
    )
    equal(
        "each member has two partners",
        {member["as"]: member["partners"] for member in ask("members/json")},
        {64501: 2, 64502: 2, 64503: 2},
    )
    sessions = wait_until(
        "a BGP session is seen", lambda: [one["as"] for one in ask("partners/64501/json") if one["session"]], 60
    )
    equal("a BGP session is seen, between those two", sessions, [64502])
    wait_equal(
        "protocols", lambda: sorted(ask("trend/json")["trend"]["trends"]["kinds"][-1]), ["ARP", "IPv4", "IPv6"], 30
    )
    equal(
        "what should not be there",
        wait_until("problems of each kind", lambda: problems(ask), 60),
        {
            "strangers": [{"mac": STRANGER, "vendor": "unknown"}],
            "lost": [{"mac": STRANGER, "from": "64501"}],
            "impostors": [{"from": "64502", "owner": "64501"}],
            "flood": [{"from": "64502", "protocol": "ARP"}],
            "bogons": [{"from": "64503", "network": "private", "address": "10.1.1.1"}],
        },
    )
    text = ask("metrics/txt")
    for line in ["exchange_members 3", 'exchange_member_partners{as="64502",name="Network 64502"} 2']:
        check(f"Prometheus gets {line}", f"\n{line}\n" in f"\n{text}", text)


def page(server):
    if not CHROMIUM:
        return skip("the page of the exchange", MISSING)
    if server.ask("/inc/jquery.min.js").status != 200:
        return skip("the page of the exchange", "libjs-jquery is not installed")
    with browsing() as browser:
        tab = browser.page(1280, 1250)
        tab.go(f"http://127.0.0.1:{server.http}/app/exchange/html/")
        tab.wait(
            "both charts are drawn",
            "document.querySelectorAll('#kinds canvas, #sizes canvas').length === 2 && document.querySelectorAll('#kinds tbody tr').length === 3",
            60,
        )
        tab.wait("who sends to whom", "document.querySelectorAll('#matrix td').length === 9", 60)
        tab.value(
            "[...document.querySelectorAll('#members button')].find(e => e.textContent === 'Network 64503').click()"
        )
        tab.wait(
            "a member's partners",
            "document.getElementById('partners-title').textContent === 'Peers of Network 64503' && document.querySelectorAll('#partners tbody tr').length === 2",
            30,
        )
        equal("the console is silent", tab.console, [])


def test_exchange():
    with (
        publishing({**MEMBERS, "member_list": MEMBERS["member_list"] + SILENT}) as address,
        serving(
            "--sflow-port",
            "0",
            "--http-hostname",
            "127.0.0.1",
            "--apps-dir",
            ROOT / "deploy/apps",
            f"-Dexchange.members={address}",
        ) as server,
    ):

        def put(path, document):
            return server.ask(path, "PUT", {}, json.dumps(document)).status

        equal("a topology says which port is between the switches", put("/topology/json", TOPOLOGY), 204)
        wait_until("the script runs", lambda: server.ask(f"{SCRIPT}summary/json").status == 200, 60)
        equal("something else than a member export is refused", put(f"{SCRIPT}members/json", {}), 400)
        # Frames that come before are those of strangers.
        wait_equal(
            "the export is read from its address", lambda: server.json(f"{SCRIPT}summary/json")["members"], 3003, 60
        )
        with trading(server):
            thousands(server)
            equal("a member export is taken", put(f"{SCRIPT}members/json", MEMBERS), 204)
            figures(server)
            dashboard(server)
            page(server)
