"""The console counts each packet once by default, and says when its rates are lower bounds or those of single ports."""

import re

import pytest
from weirtest import check, equal
from weirtest.console import Console
from weirtest.scenarios.sampled_paths import untidy_networks
from weirtest.switches import replayed

pytestmark = pytest.mark.timeout(240)


def explore(console, query):
    """The first row's latest and mean rate, and the note below the table."""
    # As the back button does: much cheaper than loading the page again.
    console.page.value(f"history.pushState(null, '', '?{query}'); dispatchEvent(new PopStateEvent('popstate'))")
    console.settle()
    equal(f"{query}: no failure", console.text(".failure").strip(), "")
    return console.rows("#flows")[0][1:3], console.text("#flows .caveats")


def test_totals(browser, directory):
    net = untidy_networks()
    with replayed(net.write(directory / "untidy.pcap")) as server:
        console = Console(browser.page(), f"http://127.0.0.1:{server.http}/")
        console.open("flows.html")
        seconds = server.json("/history/flows/ALL/json")["recordedSeconds"]

        rates, note = explore(
            console, f"keys=transport&unit=frames&agents={net.agents_of('mlag')}&filter=udp and 10.1.0.0/16"
        )
        mean, truth = float(console.download("#flows", directory)[0]["Mean (pps)"]), net.truth["mlag"] / seconds
        check("traffic that enters at six ports of two switches", abs(mean - truth) < 0.03 * truth, (mean, truth))
        check("is no lower bound", "≥" not in "".join(rates) and "port" not in note, (rates, note))

        rates, note = explore(console, f"keys=transport&unit=frames&agents={net.agents_of('unclear')}")
        check("rates at ports of unknown role are", all(rate.startswith("≥ ") for rate in rates), rates)
        low, high = re.search(r"between ([\d.]+) kpps and ([\d.]+) kpps", note).groups()
        check(
            "and the note has the bounds of the total",
            float(low) < net.truth["unclear"] / seconds / 1000 < 1.1 * float(high),
            note,
        )

        _, note = explore(console, f"keys=agent&agents={net.agents_of('vxlan')}")
        check("a packet counts at each switch", "rows overlap" in note and "busiest port" not in note, note)
        _, note = explore(console, f"keys=source&unit=avg:bytes&agents={net.agents_of('vxlan')}")
        check("an average is that of all packets", "busiest port" not in note, note)
        for condition in "src 10.0.0.1", "tunnelsource != 10.0.0.9", "sourceworkload!=shop", "inputifindex=49":
            _, note = explore(console, f"keys=source&filter={condition}&agents={net.agents_of('vxlan')}")
            check(f"{condition}: a packet counts where it is first sampled", "busiest port" not in note, note)
        equal("no errors in the browser", console.page.console, [])
