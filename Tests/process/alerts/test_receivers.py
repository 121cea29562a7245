"""Alerts fire and resolve in Alertmanager, rsyslog, and mocks of Slack and PagerDuty."""

import shutil
import urllib.parse

import pytest
from weirtest import *
from weirtest.clusters import free_port, request
from weirtest.floods import Flood, border
from weirtest.scripts import LOOPBACK

from .fabric import Fabric
from .support import QUIET, SECRET, Switch, alertmanager, daemon, hooks, incidents, put, routed, threshold, wait_idle


def test_webhooks():
    with hooks() as hook, serving(*LOOPBACK, **QUIET) as server, Switch(server.sflow) as switch:
        for name in ["json", "slack", "pagerduty"]:
            put(
                server,
                f"/notification/{name}/json",
                url=hook.url(name),
                format=name,
                problems=False,
                **({"key": SECRET} if name == "pagerduty" else {}),
            )
        threshold(server, "json", "slack", "pagerduty", severity="critical")
        wait_until("the switch has a name", lambda: server.json("/agents/json").get("10.9.0.7", {}).get("hostName"))
        switch.fast = {2}
        firing = hook.wait("json", 1)[0]
        equal(
            "the alert",
            [firing[name] for name in ["status", "source", "name", "severity", "summary", "labels"]],
            [
                "firing",
                "threshold",
                "fast",
                "critical",
                "ifspeed is 9Gb/s, above 5Gb/s on leaf7 swp2",
                {"agent": "10.9.0.7", "dataSource": "2", "metric": "ifspeed", "node": "leaf7", "port": "swp2"},
            ],
        )
        equal("the API lists it", server.json("/alerts/json")["alerts"], [firing])
        link = urllib.parse.urlsplit(firing["url"])
        query = dict(urllib.parse.parse_qsl(link.query))
        equal(
            "the link works",
            (link.netloc, server.ask(f"{link.path}?{link.query}").status),
            (f"127.0.0.1:{server.http}", 200),
        )
        equal("and leads to the incident", (link.path, query), ("/html/incident.html", {"id": firing["id"]}))
        switch.fast = set()
        resolved = hook.wait("json", 2)[1]
        wait_idle(server, 0)
        details = server.json(f"/incidents/{firing['id']}/json")
        equal("its traffic", details["traffic"], {"agents": "10.9.0.7", "filter": "inputifindex=2|outputifindex=2"})
        equal(
            "who was notified",
            sorted((one["destination"], one["status"]) for one in details["notifications"]),
            [(name, status) for name in ["json", "pagerduty", "slack"] for status in ["firing", "resolved"]],
        )
        equal(
            "the same alert is resolved",
            (resolved["status"], resolved["id"], "reason" in resolved),
            ("resolved", firing["id"], False),
        )
        equal(
            "PagerDuty",
            [(event["event_action"], event["dedup_key"]) for event in hook.wait("pagerduty", 2)],
            [("trigger", firing["id"]), ("resolve", firing["id"])],
        )
        equal(
            "Slack",
            [body["text"].split("\n")[:2] for body in hook.wait("slack", 2)],
            [[f"*[{status}] fast* (critical)", firing["summary"]] for status in ["FIRING", "RESOLVED"]],
        )
        equal("a test message", server.ask("/notification/pagerduty/test/json", "POST").status, 204)
        equal(
            "leaves no incident open",
            [event["event_action"] for event in hook.received["pagerduty"][2:]],
            ["trigger", "resolve"],
        )
        check(
            "deliveries are counted",
            '\nsflow_notifications_sent_total{destination="json"} 2\n' in server.get("/prometheus/analyzer/txt").text,
        )


def test_alertmanager(directory):
    """It is away when the first alert fires. Later the errors of a port rise a thousandfold."""
    port = free_port()
    with hooks() as hook, serving(*LOOPBACK, **QUIET) as server, Fabric(server.sflow) as fabric:
        put(server, "/notification/am/json", url=f"http://127.0.0.1:{port}", format="alertmanager", problems="warning")
        put(
            server,
            "/notification/pagerduty/json",
            url=hook.url("pagerduty"),
            format="pagerduty",
            key=SECRET,
            problems="warning",
        )
        fabric.errors["leaf1", 3] = 5
        # These take at least 15 seconds.
        wait_until(
            "five attempts have failed", lambda: server.json("/notification/am/json")["state"]["retries"] >= 5, 60
        )
        with alertmanager(directory, hook, port):
            alert = hook.wait("alertmanager", 1)[0]["alerts"][0]
            equal(
                "Alertmanager passes it on",
                [alert["status"], *(alert["labels"][name] for name in ["alertname", "node", "port", "severity"])],
                ["firing", "errors", "leaf1", "swp3", "warning"],
            )
            fabric.errors["leaf1", 3] = 5000
            hook.wait("alertmanager", 3)
            equal(
                "only the critical alert is active",
                [one["labels"]["severity"] for one in request(port, "/api/v2/alerts").json],
                ["critical"],
            )
            fabric.errors = {}
            hook.wait("alertmanager", 4)
            equal(
                "both have ended",
                sorted(routed(hook)),
                [
                    (status, "errors", severity)
                    for status in ["firing", "resolved"]
                    for severity in ["critical", "warning"]
                ],
            )
            equal("nothing stays active", request(port, "/api/v2/alerts").json, [])
        [incident] = incidents(server)
        equal(
            "one incident has both severities",
            [one["severity"] for one in incident["severities"]],
            ["warning", "critical"],
        )
        equal(
            "PagerDuty",
            [
                (event["event_action"], event["dedup_key"], event.get("payload", {}).get("severity"))
                for event in hook.wait("pagerduty", 3)
            ],
            [
                ("trigger", incident["id"], "warning"),
                ("trigger", incident["id"], "critical"),
                ("resolve", incident["id"], None),
            ],
        )


def test_rsyslog_and_attacks(directory):
    if not (program := shutil.which("rsyslogd")):
        pytest.skip("no rsyslogd on the path (Debian package rsyslog)")
    modules, port = next(pathlib.Path(program).parents[1].glob("lib/*/rsyslog")), free_port()
    (directory / "rsyslog.conf").write_text(f"""
        module(load="imtcp")
        input(type="imtcp" address="127.0.0.1" port="{port}" ruleset="remote")
        template(name="parsed" type="string" string="%syslogseverity-text% %app-name% %msgid% %msg%\\n")
        ruleset(name="remote") {{ action(type="omfile" file="{directory}/received" template="parsed") }}
        """)

    def line(text):
        return wait_until(
            f"rsyslog has {text}",
            lambda: next((one for one in (directory / "received").read_text().splitlines() if text in one), None),
            60,
        )

    with (
        daemon(port, program, "-n", "-iNONE", "-M", modules, "-f", directory / "rsyslog.conf"),
        serving(*LOOPBACK, "--protect", "192.0.2.0/24", **QUIET) as server,
    ):
        put(server, "/notification/log/json", url=f"tcp://127.0.0.1:{port}", format="syslog", attacks=True)
        put(server, "/notification/elk/json", url=f"tcp://127.0.0.1:{port}", format="ddos-protect")
        with border(server.sflow, Flood("ntp", "192.0.2.7", 1_000_000)):
            firing = line("status=firing")
            check(
                "the attack fires",
                firing.startswith("crit weir alert status=firing") and " kind=ntp target=192.0.2.7 " in firing,
                firing,
            )
            equal(
                "in the fields of ddos-protect",
                json.loads(line("ddos-protect").removeprefix("notice weir - ")),
                {
                    "app": "ddos-protect",
                    "action": "ignore",
                    "attack": "udp_amplification",
                    "ip": "192.0.2.7",
                    "group": "protect",
                    "protocol": "123",
                },
            )
            equal("the prefix is no longer protected", server.ask("/protection/json", "DELETE").status, 204)
            check(
                "it is resolved",
                line("status=resolved").startswith(f"notice weir alert status=resolved {firing.split()[4]} "),
            )
            check("and released", '"attack":"udp_amplification"' in line('"action":"release"'))
