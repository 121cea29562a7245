"""The state of a mitigation is truthful, mistakes in the settings are reported, and operators' decisions survive a
restart."""

import json
import pathlib

import pytest
from security.accounts import command
from weirtest import check, equal, serving, wait_equal, wait_until
from weirtest.floods import Flood, border
from weirtest.tables import Peer

from .support import BGP, SERVER, ongoing, policy, put, report

pytestmark = pytest.mark.timeout(200)

NTP = "ntp_192.0.2.7"


def state(server):
    attack = ongoing(server).get(NTP, {})
    return attack.get("state"), attack.get("reason")


def test_active_only_when_sent():
    with serving(*SERVER) as server, border(server.sflow, Flood("ntp", "192.0.2.7", 300_000)):
        put(server, "/protection/json", policy())
        wait_equal(
            "without BGP", lambda: state(server), ("failed", "BGP is disabled: start the server with --bgp-start"), 30
        )
        metrics = server.get("/prometheus/protection/txt").text
        for line in [
            'sflow_protection_mitigations{state="failed"} 1.0',
            'sflow_ddos_protect_controls{status="active"} 0.0',
        ]:
            check(f"Prometheus has {line}", line in metrics, metrics)
        wait_until("the log reports it", lambda: any("Mitigation is not active" in line for line in server.errors))
    with serving(*SERVER, *BGP) as server, border(server.sflow, Flood("ntp", "192.0.2.7", 300_000)):
        put(server, "/protection/json", policy())
        wait_equal("without a neighbor", lambda: state(server), ("failed", "no BGP neighbor is defined for it"), 30)
        put(server, "/bgp/neighbor/edge1/json", {"address": "127.0.0.8", "as": 65000})
        wait_equal("without a session", lambda: state(server), ("failed", "edge1: session down"), 30)
        peer = Peer(int(server.ready["bgp"]), 65000, "127.0.0.8", flowspec=True)
        wait_equal("with a session", lambda: state(server), ("active", None), 30)
        wait_until("the history names the router", lambda: ongoing(server)[NTP]["actions"][0]["routers"] == ["edge1"])
        peer.socket.shutdown(2)
        peer.close()
        wait_equal("after the session has failed", lambda: state(server), ("failed", "edge1: session down"), 30)
        equal("emergency stop", server.ask("/protection/mitigations/json", "DELETE").status, 204)
        wait_equal(
            "the router may retain the rule",
            lambda: [(one["name"], one["neighbors"]) for one in report(server)["stale"]],
            [(f"ddos_discard_{NTP}", ["edge1"])],
            30,
        )


def test_flows_of_the_first_version():
    with (
        serving(*SERVER, "--protect", "192.0.2.0/24") as server,
        border(server.sflow, Flood("ntp", "192.0.2.7", 300_000)),
    ):
        wait_until("detection runs", lambda: ongoing(server), 30)
        equal("it needs no flows", server.json("/flow/json"), {})
        wait_equal(
            "a query defines them",
            lambda: [flow["key"] for flow in server.json("/activeflows/ALL/protection_hosts/json")],
            ["192.0.2.7|ntp"],
        )


def test_mistakes_in_settings():
    with serving(*SERVER, *BGP, "--protect", "198.51.100.0/24") as server:
        put(server, "/bgp/neighbor/edge1/json", {"address": "127.0.0.8", "as": 65000})
        wait_until("--protect is applied", lambda: "groups" in server.json("/protection/json"))
        for what, settings, text in [
            ("dropping the prefixes of --protect", policy(), "no longer protected: 198.51.100.0/24"),
            ("a blackhole without a next hop", policy(actions=["blackhole"]), "the member blackhole is missing"),
            ("a misspelt neighbor", policy(neighbors=["egde1"]), "did you mean"),
            ("a misspelt address group", policy(group="custmers"), "unknown address group"),
        ]:
            warning = put(server, "/protection/json", settings)
            check(f"{what} gets a warning", text in warning, warning)
        answer = server.ask("/protection/json", "PUT", body=json.dumps(policy(partners=["203.0.113.7/3"])))
        check("a prefix with host bits is rejected", answer.status == 400 and "host bits" in answer.text, answer.text)


def test_decisions_survive_restarts(directory):
    define = pathlib.Path(directory, "define.json")
    define.write_text(json.dumps({"protection": policy(hold=30)}))
    arguments = [*SERVER, *BGP, "--data-dir", f"{directory}/data", "--define", define]

    def rules(server):
        return sorted(server.json("/bgp/flow/json"))

    def floods(*targets):
        return [Flood("ntp", f"192.0.2.{number}", 200_000) for number in targets]

    with serving(*arguments) as server, border(server.sflow, *floods(7)):
        wait_equal("the attack is mitigated", lambda: rules(server), [f"ddos_discard_{NTP}"], 30)
        equal("an operator ignores it", server.ask(f"/protection/attacks/{NTP}/json", "DELETE").status, 204)
        put(server, "/protection/json", policy(hold=30, exceptions=["192.0.2.53"]))
        wait_equal("its rule is withdrawn", lambda: rules(server), [], 30)
    with serving(*arguments) as server, border(server.sflow, *floods(7, 8, 53)):
        wait_until(
            "all attacks are seen",
            lambda: sum(one["now"]["packets"] > 100_000 for one in ongoing(server).values()) == 3,
            30,
        )
        wait_equal(
            "neither the ignored attack nor the exception is mitigated",
            lambda: rules(server),
            ["ddos_discard_ntp_192.0.2.8"],
            30,
        )
        equal("emergency stop", server.ask("/protection/mitigations/json", "DELETE").status, 204)
    with serving(*arguments) as server, border(server.sflow, *floods(9)):
        wait_equal(
            "the emergency stop lasts", lambda: ongoing(server).get("ntp_192.0.2.9", {}).get("state"), "watching", 30
        )
        wait_equal("nothing is announced", lambda: rules(server), [], 30)
    define.write_text(json.dumps({"protection": policy(hold=31)}))
    with serving(*arguments) as server:
        equal("a changed file retains the stop", server.json("/protection/json"), policy(hold=31, mode="watch"))
        options = ["definitions", "apply", define, "--server", f"http://127.0.0.1:{server.http}"]
        routine = command(*options)
        check("as does an apply", "No changes" in routine.stdout and "emergency stop" in routine.stderr, routine)
        command(*options, "--resume-mitigation")
        equal("unless it is asked to resume", server.json("/protection/json"), policy(hold=31))
