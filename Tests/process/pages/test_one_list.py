"""Each fault is listed once, with its true duration and in the right tense, and its port has a diagnosis."""

from weirtest import check, equal, serving
from weirtest.captures import replay
from weirtest.faults import simulate_faults

from pages.jobs import Fault, console_of, done

FAULTS = "silent-loss:start=130:duration=120,link-down:start=560"
# Half a polling interval. Unit: milliseconds.
TOLERANCE = 10_000


def test_one_list(browser, directory):
    path = directory / "fabric.pcap"
    loss, down = map(Fault, simulate_faults(path, "--fault", FAULTS, "--duration", 660, "--rate", 60_000, "--optics"))
    with serving(*replay(path)) as server:
        server.wait_line("replayed ", 100)
        [ended] = [one for one in server.json("/incidents/json")["incidents"] if one["kind"] == "silent_loss"]
        errors = ended["start"] - loss.begin, ended["end"] - loss.end
        check("a silent loss ends with the loss, not with the proof", max(map(abs, errors)) <= TOLERANCE, errors)

        console = console_of(browser, server)
        for page in "index.html", f"switch.html?agent={down.node}", "incidents.html":
            console.open(page)
            console.wait_text("#incidents", "is down")
            equal(f"{page} has the outage once", console.text("main").count("is down"), 1)
        console.wait_text("#incidents tbody tr", loss.port, "Ended: ", "do not arrive", "ended after")
        console.click("#incidents td[data-title=Location] a", row="is down", leads_to="port.html")
        console.wait_text("#verdict .bad", "No light arrives", down.port, "fibre")
        equal("all lanes are marked", console.text("#lanes .badge.bad").split("\n"), ["no light"] * 8)
        done(console, "Why is this link down")

        console.open("health.html")
        console.page.wait("the menu is complete", "sessionStorage.length === 3")
        equal("without RDMA and a cluster", {"Jobs", "Cluster"} & set(console.text("nav a").split()), set())
