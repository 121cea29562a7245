"""Weir's own outages neither page for the network nor resolve its incidents."""

import urllib.parse

from security.accounts import leader_and_follower
from weirtest.clusters import *
from weirtest.scripts import LOOPBACK

from .fabric import AGENTS, Fabric, wait_links
from .support import QUIET, alertmanager, hooks, incidents, open_states, pages, put, routed, wait_idle, wait_page


def subscribe(server, hook, *others):
    put(server, "/notification/noc/json", url=hook.url("noc"), problems="warning")
    put(server, "/threshold/busy/json", metric="ifoututilization", value=70, notify=["noc", *others])


def milliseconds():
    return int(1000 * time.time())


def sflow_options(port):
    return ["--sflow-address", "127.0.0.1", "--sflow-port", port]


def start_faults(fabric, hook):
    """A problem and a threshold, on ports without links."""
    fabric.errors["leaf1", 3] = 5
    fabric.utilization["leaf2", 3] = 80
    wait_page(hook, "firing", "errors")
    wait_page(hook, "firing", "busy")


def check_faults_outlast_the_outage(server, hook):
    page = wait_page(hook, "resolved", "collector_down", 60)
    wait_equal("the faults are seen again", lambda: open_states(server), {"errors": "failing", "busy": "failing"}, 30)
    wait_idle(server, 2)
    equal(
        "the outage is one page, and changes no other",
        pages(hook)[2:],
        [("firing", "collector_down"), ("resolved", "collector_down")],
    )
    equal("which is critical", page["severity"], "critical")
    equal(
        "nothing else is recorded",
        sorted(one["name"] for one in incidents(server) if one["severity"] != "info"),
        ["busy", "collector_down", "errors"],
    )
    return page


def test_ingest_node_down(directory):
    with (
        hooks() as hook,
        alertmanager(directory, hook, free_port()) as url,
        clustered(workers=1) as cluster,
        Fabric(free_port()) as fabric,
    ):
        server, ingest = cluster.front, cluster.add_ingest("ingest-1", *sflow_options(fabric.port))
        put(server, "/notification/am/json", url=url, format="alertmanager", problems="warning")
        subscribe(server, hook, "am")
        start_faults(fabric, hook)
        ingest.kill()
        began = milliseconds()
        check(
            "the page names the node",
            "ingest-1" in wait_page(hook, "firing", "collector_down")["summary"],
            hook.received["noc"],
        )
        wait_equal(
            "the faults are unknown",
            lambda: open_states(server),
            {"errors": "unknown", "busy": "unknown", "collector_down": "failing"},
        )
        wait_equal("and the problems are not complete", lambda: server.json("/fabric/problems/json")["complete"], False)
        ended = milliseconds()
        cluster.add_ingest("ingest-1", *sflow_options(fabric.port))
        page = check_faults_outlast_the_outage(server, hook)
        middle = (began + ended) // 2
        check(
            "the incident has the time of the outage",
            page["start"] < middle < ended <= page["end"],
            (began, ended, page),
        )
        gaps = server.json("/history/flows/ALL/json?keys=ipsource")["gaps"]
        check(
            "which is a gap in the history", any(gap["from"] < middle < gap["to"] for gap in gaps), (began, ended, gaps)
        )
        fabric.errors = {}
        fabric.utilization["leaf2", 3] = 1
        wait_page(hook, "resolved", "errors")
        wait_page(hook, "resolved", "busy")
        hook.wait("alertmanager", 6)
        equal("Alertmanager has each once", sorted(alert[:2] for alert in routed(hook)), sorted(pages(hook)))


def test_a_switch_dies_while_another_ingest_node_is_down():
    with hooks() as hook, clustered(workers=1) as cluster, Fabric(free_port()) as fabric:
        fabric.ports["leaf2"] = free_port()
        cluster.add_ingest("ingest-1", *sflow_options(fabric.port))
        other = cluster.add_ingest("ingest-2", *sflow_options(fabric.ports["leaf2"]))
        subscribe(cluster.front, hook)
        wait_links(cluster.front)
        other.kill()
        wait_page(hook, "firing", "collector_down")
        fabric.dead.add("leaf1")
        wait_page(hook, "firing", "switch_silent")
        wait_idle(cluster.front, 2)
        equal(
            "only the dead switch is blamed",
            [one["location"]["node"] for one in incidents(cluster.front, kind="switch_silent")],
            ["leaf1"],
        )
        equal("the pages", pages(hook), [("firing", "collector_down"), ("firing", "switch_silent")])


def test_only_replica_killed():
    with hooks() as hook, clustered(workers=1) as cluster, Fabric(free_port()) as fabric:
        server = cluster.front
        cluster.add_ingest("ingest-1", *sflow_options(fabric.port))
        subscribe(server, hook)
        start_faults(fabric, hook)
        cluster.workers[0].kill()
        wait_page(hook, "firing", "collector_down")
        wait_equal(
            "the faults are unknown",
            lambda: open_states(server),
            {"errors": "unknown", "busy": "unknown", "collector_down": "failing"},
        )
        cluster.add_worker("worker-1")
        check_faults_outlast_the_outage(server, hook)


def test_lost_workers():
    with hooks() as hook, clustered(workers=3, replicas=2) as cluster, Fabric(free_port()) as fabric:
        server = cluster.front
        cluster.add_ingest("ingest-1", *sflow_options(fabric.port))
        subscribe(server, hook)
        wait_links(server)
        cluster.workers[0].kill()
        page = wait_page(hook, "firing", "collector_down")
        equal(
            "the page",
            (page["severity"], page["summary"]),
            ("warning", "The worker worker-1 is down; the cluster runs on 2 of 3 workers"),
        )
        equal("it is no gap", server.json("/history/flows/ALL/json?from=-3s")["gaps"], [])
        cluster.add_worker("worker-4")
        equal("a replacement resolves it", wait_page(hook, "resolved", "collector_down")["id"], page["id"])
        cluster.workers[1].kill()
        equal(
            "the next is closed",
            server.ask(f"/incidents/{hook.wait('noc', 3)[2]['id']}/close/json", "POST").status,
            204,
        )
        equal(
            "which accepts the smaller cluster",
            server.json("/fabric/problems/json?kind=collector_down")["problems"],
            [],
        )


def test_a_worker_is_lost_with_the_leader():
    with hooks() as hook, clustered(workers=3, coordinators=2, replicas=2) as cluster, Fabric(free_port()) as fabric:
        leader, _ = leader_and_follower(cluster, {})
        cluster.add_ingest("ingest-1", *sflow_options(fabric.port))
        subscribe(leader, hook)
        wait_links(leader)
        fabric.wait_polls(5)
        leader.kill()
        cluster.workers[0].kill()
        wait_until(
            "the new leader names it",
            lambda: any("worker-1 is down" in body["summary"] for body in hook.received.get("noc", [])),
            60,
        )
        equal("once", sum("worker-1" in body["summary"] for body in hook.received["noc"]), 1)


def test_stalled_server():
    """The server is stopped for longer than a switch may be silent, with all ports at 47 %."""
    with hooks() as hook, serving(*LOOPBACK, **QUIET) as server, Fabric(server.sflow, utilization=47) as fabric:
        subscribe(server, hook)
        fabric.wait_polls(5)
        server.process.send_signal(signal.SIGSTOP)
        try:
            fabric.wait_polls(11)
        finally:
            server.process.send_signal(signal.SIGCONT)
        # A false page would precede this one.
        fabric.errors["leaf1", 3] = 100
        wait_page(hook, "firing", "errors")
        wait_idle(server, 1)
        equal("only the real fault pages", pages(hook), [("firing", "errors")])
        equal("no threshold was crossed", server.json("/events/json"), [])
        series = server.json("/history/metric/ALL/ifoututilization/json?n=15")["series"]
        check(
            "the history has the true utilization",
            len(series) == 15 and all(46 < one["max"] < 60 for one in series),
            [one["max"] for one in series],
        )


def test_restart_with_a_dead_switch_and_a_cut_link(directory):
    with hooks() as hook, Fabric(free_port()) as fabric:

        def start():
            return serving(
                "--http-hostname", "127.0.0.1", *sflow_options(fabric.port), "--data-dir", directory, **QUIET
            )

        with start() as server:
            subscribe(server, hook)
            wait_links(server)
            fabric.cut = {("leaf1", 1)}
            fabric.dead = {"leaf3"}
            died = milliseconds()
            link = wait_page(hook, "firing", "link_down")
            switch = wait_page(hook, "firing", "switch_silent")
            wait_idle(server, 2)
            equal("the server stops", server.terminate(), 0)
        with start() as server:
            # Longer than a switch may be silent.
            fabric.wait_polls(13)
            equal("both are still open", open_states(server).keys(), {"link_down", "switch_silent"})
            equal(
                "as the same alerts",
                {(one["id"], one["severity"]) for one in server.json("/alerts/json")["alerts"]},
                {(link["id"], "critical"), (switch["id"], "critical")},
            )
            inventory = server.json("/inventory/json")
            equal(
                "the inventory has all switches", {one["name"]: one["agent"] for one in inventory["switches"]}, AGENTS
            )
            equal("and links", len(inventory["links"]), 6)
            equal(
                "each cause has paged once", sorted(pages(hook)), [("firing", "link_down"), ("firing", "switch_silent")]
            )

            returned = milliseconds()
            fabric.dead = set()
            equal(
                "the link is retired",
                server.ask(
                    f"/inventory/link/{urllib.parse.quote(link['labels']['link'], safe='')}/json", "DELETE"
                ).status,
                204,
            )
            check(
                "which ends its incident",
                "retired" in wait_page(hook, "resolved", "link_down")["reason"],
                hook.received["noc"],
            )
            wait_page(hook, "resolved", "switch_silent")
            wait_idle(server, 0)
            equal("the switch's return pages nothing else", len(pages(hook)), 4)
            [outage] = incidents(server, kind="switch_silent")
            check(
                "its outage is recorded",
                outage["location"]["node"] == "leaf3" and outage["start"] < died + 2000 < returned <= outage["end"],
                (died, returned, outage),
            )
            equal("with its links as symptoms", [one["kind"] for one in outage["symptoms"]].count("link_down"), 2)
            notified = [
                server.json(f"/incidents/{body['id']}/json")["notifications"][0]["status"]
                for body in hook.received["noc"]
            ]
            equal("and who was notified", set(notified), {"firing"})
            restarts = incidents(server, kind="collector_down", state="resolved")
            check("so is the restart", any("not running (at most" in one["summary"] for one in restarts), restarts)
