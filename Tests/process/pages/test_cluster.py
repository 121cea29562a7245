"""The pages of a real cluster in a real browser: they show members and shards. After a worker is killed, they show an incomplete
answer and then its absence; without the last worker, all shards are missing."""

from weirtest import browser as chromium
from weirtest.browser import browsing
from weirtest.clusters import *
from weirtest.console import Console

BODY = "document.body.innerText"


def test_cluster():
    if not chromium.CHROMIUM:
        return skip("pages of a cluster", chromium.MISSING)
    with clustered(workers=2) as cluster, browsing() as browser:
        cluster.add_ingest("ingest-1", "--demo")
        base = f"http://127.0.0.1:{cluster.front.http}/"
        wait_until("the cluster has agents", lambda: len(cluster.front.json("/agents/json")) == 22, 30)
        # Opens a single page, because hidden pages send no requests.
        page = browser.page(width=1280)
        page.go(base + "html/health.html")
        page.wait("the agents of all workers are counted", f"{BODY}.includes('22')", 15)
        page.go(base + "html/cluster.html")
        page.wait("both workers and the ingest node are listed",
                  f"['worker-1', 'worker-2', 'ingest-1'].every(name => {BODY}.includes(name))", 15)

        cluster.workers[1].kill()
        page.wait("the killed worker is gone", f"{BODY}.includes('1/2') && /worker-2\\s+worker\\s+gone/.test({BODY})", 15)
        rows = {row[0]: row for row in Console(page, base).rows("#members")}
        equal("without agents, rates or a queue", rows["worker-2"][7:11], ["–"] * 4)
        page.wait("its shards begin anew", f"/4\\d\\d shards are warming/.test({BODY})", 15)
        page.go(base + "html/index.html")
        page.wait("the overview shows them as partial", f"/Partial results: 4\\d\\d of 1024 shards lost/.test({BODY})", 15)
        check("nothing looks healthy under that banner", not page.value(f"/Partial results[^]*No problems found/.test({BODY})"))
        page.go(base + "html/health.html")
        page.wait("so does the health page", f"/Partial results: 4\\d\\d of 1024 shards lost/.test({BODY}) && /4\\d\\d warming up/.test({BODY})", 15)
        page.wait("the sample rate is known", f"/Samples.s\\s+\\d/i.test({BODY})", 15)
        cluster.workers[0].kill()
        page.wait("the sample rate is unknown when the counters fall", f"/Samples.s\\s+–/.test({BODY})", 15)
        page.go(base + "html/cluster.html")
        page.wait("without the last worker, all shards are missing",
                  f"{BODY}.includes('1,024 of 1,024 shards are missing')", 15)
        page.go(base + "html/index.html")
        page.wait("the first page says so, too", f"{BODY}.includes('Partial results: 0 of 1024 shards')", 15)
        page.wait("the check for problems is partial", f"{BODY}.includes('partial')", 15)
        check("and nothing looks healthy", "No problems found" not in page.text())
