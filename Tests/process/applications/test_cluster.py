"""In a cluster the scripts of applications run beside the leading coordinator. When it is killed they go on beside the
next one, with what they have stored; all coordinators answer for them."""

import pytest
from weirtest.clusters import *
from weirtest.threads import children

pytestmark = pytest.mark.timeout(240)

SCRIPT = """
var count = storeGet('count') || 0;
setFlow('counting', {keys: 'ipsource', value: 'bytes'});
setIntervalHandler(function () { count += 1; storeSet('count', count); }, 0.2);
setHttpHandler(function () { return {count: count, sources: activeFlows('ALL', 'counting', 100).length}; });
"""
PATH = "/app/counting/scripts/count.js/json"


def test_cluster():
    with temporary_directory() as apps:
        scripts = pathlib.Path(apps, "counting/scripts")
        scripts.mkdir(parents=True)
        (scripts / "count.js").write_text(SCRIPT)
        with clustered(workers=1, coordinators=2, options=["--apps-dir", apps]) as cluster:
            cluster.add_ingest("ingest-1", "--demo")

            def answers(coordinator):
                answer = coordinator.ask(PATH)
                return answer.json if answer.status == 200 else {"count": 0, "sources": 0}

            wait_until(
                "the script counts, over all workers", lambda: answers(cluster.coordinators[0])["sources"] > 5, 60.0
            )
            leader = next(coordinator for coordinator in cluster.coordinators if coordinator.leads)
            other = next(coordinator for coordinator in cluster.coordinators if coordinator is not leader)
            wait_until("the other coordinator passes requests on", lambda: answers(other)["count"] > 5, 20.0)
            equal(
                "only one runs it", [len(children(coordinator.process.pid)) for coordinator in [leader, other]], [1, 0]
            )
            before = answers(leader)["count"]
            leader.kill()
            wait_until("it goes on with what it has stored", lambda: answers(other)["count"] >= before, 60.0)
            count = answers(other)["count"]
            wait_until("and counts", lambda: answers(other)["count"] > count, 20.0)
            check("it did not begin again", count >= before, (before, count))
