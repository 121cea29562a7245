"""Hosts and guests in the console. host1, at leaf1 swp1, has a tunnel of its own, which carries 172.16.0.1."""

from weirtest import check, equal
from weirtest.console import Console
from weirtest.faults import simulate_faults
from weirtest.switches import replayed


def test_hosts_by_default_and_guests_with_one_click(browser, directory):
    simulate_faults(directory / "a.pcap", "--overlay", "--duration", 30)
    with replayed(directory / "a.pcap") as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        [vtep] = server.json("/history/flows/spine1/json?keys=source&n=1")["flows"]
        console.open("flows.html?agents=spine1&mode=sum")
        console.wait_text("#flows", "10.1.")
        check("a spine shows no VTEP", vtep["key"] not in console.text("#flows"), console.text("#flows"))

        console.open("port.html?agent=10.0.1.1&ifindex=1")
        console.wait_text("#in-flows", "10.1.1.1")
        console.click("#in-note a", "Explore", leads_to="flows.html")
        check("Explore has plain keys", ":" not in console.parameter("keys"), console.parameter("keys"))
        console.click("#levels button", "Guests")
        console.wait_text("#flows", "172.16.0.1")

        console.open("flows.html?filter=172.16.0.1")
        console.wait_text("#flows", "10.1.1.1")

        def explored(keys, flow):
            arguments = f"{{keys: '{keys}', value: 'bytes'}}, '{flow}'"
            return console.page.value(f"import('./data/explorer-state.js').then(m => m.explorerState({arguments}))")

        equal("an alert has all NICs", explored("hostsource", "10.1.1.1")["filter"], "hostaddress:hostsource=10.1.1.1")
        equal("no errors in the browser", console.page.console, [])
