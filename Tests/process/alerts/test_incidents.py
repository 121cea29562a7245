"""What an operator does with incidents: acknowledge, mute, close and retire. Heartbeats."""

from weirtest import *
from weirtest.clusters import free_port, request
from weirtest.scripts import LOOPBACK

from .fabric import AGENTS, Fabric, wait_links
from .support import (
    QUIET,
    SECRET,
    Switch,
    alertmanager,
    hooks,
    incidents,
    open_states,
    pages,
    put,
    threshold,
    wait_idle,
    wait_page,
)


def post(server, incident, action):
    return server.ask(f"/incidents/{incident}/{action}/json", "POST").status


def test_an_escalation_pages_again_after_an_acknowledgement():
    with serving(*LOOPBACK, **QUIET) as server, Switch(server.sflow) as switch, hooks() as receiver:
        put(
            server,
            "/notification/noc/json",
            url=receiver.url("pagerduty"),
            format="pagerduty",
            key=SECRET,
            problems=False,
        )
        threshold(server, "noc", severity="warning")
        switch.fast = {2}
        [page] = receiver.wait("pagerduty", 1)
        post(server, page["dedup_key"], "acknowledge")
        receiver.wait("pagerduty", 2)
        threshold(server, "noc", severity="critical")
        events = [(one["event_action"], one["dedup_key"]) for one in receiver.wait("pagerduty", 4)]
    equal("events", events, [(one, page["dedup_key"]) for one in ["trigger", "acknowledge", "resolve", "trigger"]])


def test_acknowledge_mute_and_close():
    with hooks() as hook, serving(*LOOPBACK, **QUIET) as server, Switch(server.sflow) as switch:
        put(server, "/notification/noc/json", url=hook.url("noc"), problems=False)
        put(server, "/mute/maintenance/json", ports=["leaf7:swp1"], comment="new optics")
        threshold(server, "noc")
        wait_until("the switch has a name", lambda: server.json("/agents/json").get("10.9.0.7", {}).get("hostName"))
        switch.fast = {1}
        [muted] = wait_until("an incident", lambda: incidents(server), 30)
        equal(
            "a muted incident is recorded",
            [muted["kind"], muted["name"], muted["muted"], muted["location"]["ifindex"]],
            ["threshold", "fast", True, "1"],
        )
        equal("but is no alert", server.json("/alerts/json")["alerts"], [])
        wait_equal("the next survey names its port", lambda: incidents(server)[0]["location"]["port"], "swp1")
        switch.fast = {1, 2}
        other = hook.wait("noc", 1)[0]
        equal("another port of the switch pages", other["labels"]["port"], "swp2")
        put(server, "/mute/maintenance/json", ports=["leaf7:swp1"], end=int(1000 * time.time()) + 1000)
        equal("when the mute ends, so does its port", hook.wait("noc", 2)[1]["id"], muted["id"])

        equal("unknown incidents", [post(server, "weir-0", action) for action in ["acknowledge", "close"]], [404, 404])
        equal("acknowledge", post(server, other["id"], "acknowledge"), 204)
        equal(
            "applies to one incident",
            {one["id"]: one["acknowledged"] for one in incidents(server)},
            {other["id"]: True, muted["id"]: False},
        )
        equal("close", post(server, other["id"], "close"), 204)
        messages = [
            (body["status"], body["id"] == other["id"], body["labels"]["port"]) for body in hook.wait("noc", 4)[2:]
        ]
        equal(
            "resolves it, and what still fails opens anew",
            messages,
            [("resolved", True, "swp2"), ("firing", False, "swp2")],
        )
        wait_idle(server, 2)

        timeline = server.json("/incidents/json")
        equal("nothing is durable without a data directory", timeline["durable"], False)
        starts = [one["start"] for one in timeline["incidents"]]
        check("the latest first", len(starts) == 3 and starts == sorted(starts, reverse=True), timeline)
        check(
            "changes are on the same timeline",
            "/mute/maintenance/json" in [one["path"] for one in timeline["changes"]],
            timeline,
        )
        earlier = server.json(f"/incidents/json?from={min(starts) - 7_200_000}&to={min(starts) - 3_600_000}")
        equal("an earlier range is empty", (earlier["incidents"], earlier["changes"]), ([], []))
        equal("an invalid time", server.ask("/incidents/json?from=soon").status, 400)


def test_closing_an_unplugged_port():
    with hooks() as hook, serving(*LOOPBACK, **QUIET) as server, Fabric(server.sflow) as fabric:
        put(server, "/notification/noc/json", url=hook.url("noc"), problems="warning")
        wait_equal("the switches are known", lambda: len(server.json("/inventory/json")["switches"]), 5, 30)
        fabric.cut = {("leaf2", 3)}
        equal("close", post(server, wait_page(hook, "firing", "link_down")["id"], "close"), 204)
        # A second page for the port would precede this one.
        fabric.wait_polls(3)
        fabric.errors["leaf1", 3] = 100
        wait_page(hook, "firing", "errors")
        equal(
            "the port counts as unused",
            pages(hook),
            [("firing", "link_down"), ("resolved", "link_down"), ("firing", "errors")],
        )


def test_heartbeat_and_retire(directory):
    port = free_port()
    with (
        hooks() as hook,
        alertmanager(directory, hook, port) as url,
        serving(*LOOPBACK, **QUIET) as server,
        Fabric(server.sflow) as fabric,
    ):
        put(server, "/notification/noc/json", url=hook.url("noc"), problems="warning")
        put(server, "/notification/watchdog/json", url=hook.url("watchdog"), heartbeat=10, problems=False)
        put(server, "/notification/am/json", url=url, format="alertmanager", heartbeat=10, problems=False)
        wait_equal("the inventory", lambda: len(server.json("/inventory/json")["switches"]), len(AGENTS), 30)
        wait_links(server)
        fabric.dead = {"leaf3"}
        wait_page(hook, "firing", "switch_silent")
        equal("an unknown switch", server.ask("/inventory/switch/10.9.9.9/json", "DELETE").status, 404)
        equal("the switch is retired", server.ask(f"/inventory/switch/{AGENTS['leaf3']}/json", "DELETE").status, 204)
        check(
            "which ends its incident",
            "retired" in wait_page(hook, "resolved", "switch_silent")["reason"],
            hook.received["noc"],
        )
        fabric.wait_polls(6)
        equal(
            "its links do not page instead",
            (pages(hook), open_states(server)),
            ([("firing", "switch_silent"), ("resolved", "switch_silent")], {}),
        )
        equal(
            "the others remain",
            {one["name"] for one in server.json("/inventory/json")["switches"]},
            AGENTS.keys() - {"leaf3"},
        )

        equal("heartbeats repeat", {body["status"] for body in hook.wait("watchdog", 2)}, {"heartbeat"})
        wait_equal(
            "in Alertmanager, as an alert that always fires",
            lambda: [one["labels"]["alertname"] for one in request(port, "/api/v2/alerts").json],
            ["weir_heartbeat"],
        )
