"""Grouping, durations, retries, secrets, restarts and failovers."""

import socket

from weirtest.clusters import *
from weirtest.floods import Flood, border
from weirtest.scripts import LOOPBACK

from .support import QUIET, SECRET, Switch, hooks, incidents, put, threshold, wait_idle


def statuses(hook, name="noc"):
    return [(body["status"], body["name"], body["count"]) for body in hook.received[name]]


def test_a_storm_is_one_message():
    with hooks() as hook, serving(*LOOPBACK, **QUIET) as server, Switch(server.sflow, ports=500) as switch:
        put(server, "/notification/noc/json", url=hook.url("noc"), problems=False)
        threshold(server, "noc")
        switch.fast = set(range(1, 501))
        check(
            "it names the switch",
            hook.wait("noc", 1)[0]["summary"].startswith("500 occurrences on leaf7"),
            hook.received,
        )
        equal("the threshold is deleted", server.ask("/threshold/fast/json", "DELETE").status, 204)
        equal("which resolves its alert", hook.wait("noc", 2)[1]["reason"], "the rule was removed")
        wait_idle(server, 0)
        equal("two messages", statuses(hook), [("firing", "fast", 500), ("resolved", "fast", 500)])


def test_minor_alerts_do_not_hold_back_an_attack(directory):
    rules = {
        f"minor-{number}": {"metric": "ifspeed", "value": 5e9, "severity": "info", "notify": ["log"]}
        for number in range(520)
    }
    with hooks() as hook:
        (directory / "definitions.json").write_text(
            json.dumps(
                {
                    "thresholds": rules,
                    "notifications": {
                        "log": {"url": hook.url("log"), "problems": False},
                        "noc": {"url": hook.url("noc"), "attacks": True},
                    },
                }
            )
        )
        with (
            serving(
                *LOOPBACK,
                "--protect",
                "192.0.2.0/24",
                "--define",
                directory / "definitions.json",
                "--data-dir",
                directory / "data",
                **QUIET,
            ) as server,
            Switch(server.sflow) as switch,
        ):
            switch.fast = {1}
            hook.wait("log", 500)
            with border(server.sflow, Flood("ntp", "192.0.2.7", 500_000)):
                equal(
                    "the attack pages",
                    [hook.wait("noc", 1)[0][name] for name in ["status", "source", "severity"]],
                    ["firing", "attack", "critical"],
                )
            equal(
                "each rule has alerted once",
                sorted(body["name"] for body in hook.wait("log", len(rules))),
                sorted(rules),
            )
            written = int(pathlib.Path(f"/proc/{server.process.pid}/io").read_text().partition("wchar:")[2].split()[0])
            figure("megabytes_written", round(written / 1e6, 1))
            check("a write costs only what has changed", written < 30e6, written)


def test_a_timeout_does_not_count_as_duration():
    with hooks() as hook, serving(*LOOPBACK, **QUIET) as server, Switch(server.sflow) as switch:
        put(server, "/notification/noc/json", url=hook.url("noc"), problems=False)
        threshold(server, "noc", duration=4, timeout=600)
        switch.script = [{1, 2}, {2}]
        wait_equal("both ports have events", lambda: len(server.json("/events/json")), 2)
        alert = hook.wait("noc", 1)[0]
        equal("only the port that stayed above alerts", (alert["count"], alert["labels"].get("port")), (1, "swp2"))
        check("not before its duration", time.time() * 1000 - alert["start"] >= 4000, alert)


def test_syslog_over_udp_is_retried_while_the_port_is_unreachable():
    with (
        socket.socket(type=socket.SOCK_DGRAM) as syslog,
        serving(*LOOPBACK, **QUIET) as server,
        Switch(server.sflow) as switch,
    ):
        # A connected socket reserves the port, and the kernel refuses datagrams from anybody but its peer.
        syslog.bind(("127.0.0.1", 0))
        syslog.connect(address := syslog.getsockname())
        put(server, "/notification/log/json", url=f"udp://127.0.0.1:{address[1]}", problems=False)
        response = server.ask("/notification/log/test/json", "POST")
        check("the test fails", response.status == 502 and "ICMP" in response.text, response.text)

        def state():
            return server.json("/notification/log/json")["state"]

        threshold(server, "log")
        switch.fast = {1}
        wait_until("an attempt has failed", lambda: state()["retries"], 40)
        equal("nothing counts as sent", state()["sent"], 0)
        syslog.close()
        with socket.socket(type=socket.SOCK_DGRAM) as started:
            started.bind(address)
            started.settimeout(60)
            check("the alert arrives", b"firing" in (message := started.recv(4096)), message)
            wait_equal("and counts as sent", lambda: state()["sent"], 1)


def test_failures_and_secrets(directory):
    with (
        hooks() as hook,
        serving(*LOOPBACK, "--data-dir", directory, "--http-log", **QUIET) as server,
        Switch(server.sflow) as switch,
    ):
        hook.statuses = {"broken": 500, "late": 503, "moved": 302}
        for name in ["noc", "broken", "late", "moved"]:
            put(server, f"/notification/{name}/json", url=hook.url(name), key=SECRET, problems=False)
        put(
            server,
            "/notification/closed/json",
            url=f"http://user:{SECRET}@127.0.0.1:{free_port()}/{SECRET}",
            problems=False,
        )
        shown = [server.ask(f"/notification/{name}/test/json", "POST") for name in ["broken", "closed", "absent"]]
        equal("test messages report failures", [answer.status for answer in shown], [502, 502, 404])
        for body in [
            {"url": f"ftp://h/{SECRET}"},
            {"url": f"http://h/{SECRET} x"},
            {"url": f"http:///{SECRET}"},
            {"url": f"udp://h:{SECRET}"},
            {},
            {"url": f"http://h/{SECRET}", "format": "syslog"},
            {"url": f"http://h/{SECRET}", "format": "pagerduty"},
        ]:
            shown.append(server.ask("/notification/bad/json", "PUT", body=json.dumps(body)))
            equal(f"{body} is rejected", shown[-1].status, 400)
        answer = server.ask("/threshold/typo/json", "PUT", body='{"metric":"ifspeed","value":1e12,"notify":"nocc"}')
        check(
            "an unknown destination is reported",
            "unknown destination" in answer.headers.get("warning", ""),
            answer.headers,
        )
        threshold(server, "noc", "broken", "late", "moved")
        switch.fast = {1}
        hook.wait("noc", 1)
        switch.fast = set()
        hook.wait("noc", 2)
        wait_until("an attempt has failed", lambda: server.json("/notification/late/json")["state"]["retries"])
        del hook.statuses["late"]
        hook.wait("late", 2)
        equal(
            "an alert that ended while its receiver was away",
            statuses(hook, "late"),
            [("firing", "fast", 1), ("resolved", "fast", 1)],
        )
        for name, error in [("broken", "HTTP status 500"), ("moved", "HTTP status 302: redirects are not followed")]:
            state = wait_until(
                f"{name} has failed",
                lambda: (found := server.json("/notification/json")[name]["state"])["retries"] and found,
            )
            check(
                f"{name} is still due",
                state["sent"] == 0 and state["queued"] > 0 and error in state["lastError"],
                state,
            )
        put(server, "/notification/noc/json", url=hook.url("other"), problems=False)
        audit = [entry for entry in server.json("/audit/json") if entry["path"] == "/notification/noc/json"]
        equal("a new URL is audited", len(audit), 2)
        shown += [
            server.get(path)
            for path in [
                "/notification/json",
                "/alerts/json",
                "/incidents/json",
                "/audit/json",
                "/prometheus/analyzer/txt",
            ]
        ]
        equal(
            "nothing shows a secret",
            [text for text in [answer.text for answer in shown] + server.errors if SECRET in text],
            [],
        )
        equal(
            "only a private file has them",
            {file.name: file.stat().st_mode & 0o777 for file in directory.glob("*.json") if SECRET in file.read_text()},
            {"notifications.json": 0o600},
        )


def test_restart(directory):
    with hooks() as hook, Switch(free_port()) as switch:

        def start():
            return serving(
                "--http-hostname",
                "127.0.0.1",
                "--sflow-address",
                "127.0.0.1",
                "--sflow-port",
                switch.port,
                "--data-dir",
                directory,
                **QUIET,
            )

        switch.fast = {1}
        with start() as server:
            put(server, "/notification/noc/json", url=hook.url("noc"), problems=False)
            threshold(server, "noc")
            hook.wait("noc", 1)
            wait_idle(server, 1)
            equal("the server stops", server.terminate(), 0)
        with start() as server:
            wait_until("the threshold is exceeded again", lambda: server.json("/events/json"))
            threshold(server, "noc", name="later")
            hook.wait("noc", 2)
            switch.fast = set()
            hook.wait("noc", 4)
            wait_idle(server, 0)
        equal(
            "each once",
            sorted(statuses(hook)),
            [("firing", "fast", 1), ("firing", "later", 1), ("resolved", "fast", 1), ("resolved", "later", 1)],
        )


def test_failover():
    with hooks() as hook, clustered(workers=1, coordinators=2) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-address", "127.0.0.1", "--sflow-port", "0")
        leader = wait_until("a leader", lambda: next((node for node in cluster.coordinators if node.leads), None))
        follower = next(node for node in cluster.coordinators if node is not leader)
        for name in ["noc", "late"]:
            put(follower, f"/notification/{name}/json", url=hook.url(name), problems=False)
        threshold(follower, "noc", "late", duration=1, timeout=1)
        hook.statuses["late"] = 503
        with Switch(int(ingest.ready["sflow"])) as switch:
            switch.fast = {1}
            first = hook.wait("noc", 1)[0]
            wait_until(
                "a retry follows the delivery", lambda: follower.json("/notification/late/json")["state"]["retries"] > 1
            )
            equal("it is acknowledged", follower.ask(f"/incidents/{first['id']}/acknowledge/json", "POST").status, 204)
            leader.kill()
            del hook.statuses["late"]
            equal("the new leader sends what was not delivered", hook.wait("late", 1)[0], first)
            switch.fast = set()
            hook.wait("noc", 2)
            hook.wait("late", 2)
            wait_idle(follower, 0)
        equal(
            "the incident has survived",
            [(one["id"], one["start"], one["acknowledged"]) for one in incidents(follower, kind="threshold")],
            [(first["id"], first["start"], True)],
        )
        for name in ["noc", "late"]:
            equal(
                f"{name} has each once",
                [(body["status"], body["id"]) for body in hook.received[name]],
                [("firing", first["id"]), ("resolved", first["id"])],
            )
