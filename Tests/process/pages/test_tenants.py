"""The console with two tenants who use the same addresses."""

import json

from weirtest import check, equal, wait_until
from weirtest.console import Console
from weirtest.scenarios.shared_addresses import DESTINATION, PRIVATE, SOURCE, two_tenants
from weirtest.switches import replayed


def test_tenants(browser, directory):
    with replayed(two_tenants().write(directory / "tenants.pcap")) as server:
        server.ask("/label/blue/json", "PUT", body=json.dumps({"vlans": [10], "labels": {"tenant": "blue"}}))
        wait_until("two hosts", lambda: "shared" in server.json(f"/fabric/names/json?address={SOURCE}"))
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")

        console.open("index.html?label.tenant=blue")
        console.wait_text("#receivers", PRIVATE)
        check("the internet is no talker of the scope", "198.51.100.1" not in console.text("#talkers"))
        console.open("flows.html?label.tenant=blue")
        console.wait_text("#flows", "198.51.100.1")
        console.click(".chart-tools a", "Alert on this", leads_to="settings.html")
        console.wait_text("#preset-note", "the traffic that the scope sends")
        console.open("flows.html?keys=source")
        console.wait_text("#flows", f"{SOURCE}@vlan30")
        console.click("#flows button", f"{SOURCE}@vlan10")
        wait_until("only the selected host", lambda: "@vlan30" not in console.text("#flows"))
        console.wait_text("#flows", f"{SOURCE}@vlan10")
        console.click("#selections button", leads_to="")
        console.click("#flows button", "Exclude", row=f"{SOURCE}@vlan10", leads_to="")
        equal(
            "the other host remains",
            [row[0] for row in console.rows("#flows") if SOURCE in row[0]],
            [f"{SOURCE}@vlan30↗"],
        )
        console.open("flows.html?label.tenant=blue")

        console.search(SOURCE, leads_to="host.html")
        console.wait_text("#title", f"{SOURCE}@vlan10")
        console.wait_text("#received-flows", PRIVATE)
        check("only its own port", "swp3" not in console.text("#locations"), console.text("#locations"))

        console.open(f"path.html?source={SOURCE}&destination={DESTINATION}")
        console.wait_text("#verdict", "ambiguous")
        console.click("#tenant-choices button", f"{SOURCE}@vlan30 → {DESTINATION}@vlan30", leads_to="path.html")
        console.wait_text("#verdict", "input errors")
