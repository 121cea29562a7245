"""Each row of the host page describes one header. host1 has a tunnel to host16, which carries 172.16.0.1 to 172.16.0.2."""

import pytest
from weirtest import check
from weirtest.console import Console
from weirtest.faults import simulate_faults
from weirtest.switches import replayed


@pytest.mark.parametrize("options", [[], ["--overlay"]], ids=["routed", "overlay"])
def test_a_guest_and_a_hypervisor(browser, directory, options):
    simulate_faults(directory / "a.pcap", *options, "--duration", 45)
    with replayed(directory / "a.pcap") as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open("host.html?address=172.16.0.2")
        console.wait_text("#subtitle", "10.1.4.4, VNI 5001")
        console.wait_text("#locations", "leaf4", "swp4")
        console.wait_text("#received-flows", "172.16.0.1")
        console.wait_text("#services-flows tr", "tcp", "443")

        console.open("host.html?address=10.1.1.1")
        console.wait_text("#locations", "attached")
        console.settle()
        console.wait_text("#sent-flows tbody tr:first-child", "10.1.4.4")
        console.wait_text("#services-flows tr", "udp", "4789")
        check("the guests' peers are not its own", "172.16.0.2" not in console.text("#sent-flows"))
