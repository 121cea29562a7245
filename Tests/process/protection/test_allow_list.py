"""Automatic mitigation needs an sFlow allow list: without one, any sender could cause a discard rule."""

import json

import pytest
from security.accounts import command
from weirtest import check, equal, running, serving, wait_equal, wait_until
from weirtest.clusters import clustered
from weirtest.floods import Flood, border

from .support import ALLOW_LIST, BGP, OPEN_SERVER, SERVER, ongoing, policy, put


def flood(host):
    return Flood("ntp", f"192.0.2.{host}", 200_000)


def rules(server):
    return sorted(server.json("/bgp/flow/json"))


def awaiting_approval(server, host):
    name = f"ntp_192.0.2.{host}"
    wait_until(f"{name} needs approval", lambda: ongoing(server).get(name, {}).get("needsApproval"), 30)
    return ongoing(server)[name]


@pytest.mark.parametrize("option", ["--sflow-allow", "--sflow-allow-agents"])
def test_either_list_suffices(option):
    with serving(*OPEN_SERVER, option, "192.0.2.1") as server:
        put(server, "/protection/json", policy())
        equal("warnings", server.json("/warnings/json"), [])


def test_it_is_refused_without_a_list(directory):
    define = directory / "define.json"
    define.write_text(json.dumps({"protection": policy()}))
    in_group = policy(mode="ask", groups={"site": {"prefixes": ["192.0.2.0/24"], "mode": "automatic"}})
    with serving(*OPEN_SERVER) as server:
        for settings in policy(), in_group:
            response = server.ask("/protection/json", "PUT", body=json.dumps(settings))
            check("a request", response.status == 400 and "set sflow.allow" in response.text, response.text)
        with running("definitions", "apply", define, "--server", f"http://127.0.0.1:{server.http}") as apply:
            check("an apply", apply.wait_exit() == 1 and "set sflow.allow" in str(apply.errors), apply.errors)
        equal("nothing has changed", server.json("/protection/json").get("mode"), None)
        put(server, "/protection/json", policy(mode="ask"))
    for more in [], ["--check"]:
        with running("serve", "--http-port", "0", *OPEN_SERVER, "--define", define, *more) as start:
            check(f"a start {more}", start.wait_exit() == 1 and "set sflow.allow" in start.errors[-1], start.errors)
    command("serve", *SERVER, "--define", define, "--check")


def test_stored_settings_need_approval_without_a_list(directory):
    options = [*BGP, "--data-dir", directory]
    with serving(*SERVER, *options) as server, border(server.sflow, flood(7)):
        put(server, "/protection/json", policy(hold=60))
        wait_equal("a mitigation", lambda: rules(server), ["ddos_discard_ntp_192.0.2.7"], 30)
        server.terminate()
    with serving(*OPEN_SERVER, *options) as server, border(server.sflow, flood(7), flood(8)):
        attack = awaiting_approval(server, 8)
        check("the attack says why", "set sflow.allow" in attack["warning"], attack)
        check("and so does the server", "suspended" in server.json("/warnings/json")[0])
        equal("only the active mitigation continues", rules(server), ["ddos_discard_ntp_192.0.2.7"])
        put(server, "/protection/json", policy(hold=61))
        equal("an approval", server.ask("/protection/attacks/ntp_192.0.2.8/json", "POST").status, 204)
        wait_equal("mitigates", lambda: len(rules(server)), 2, 30)


def test_one_open_ingest_node_suspends_it():
    with clustered(workers=1, options=["--http-hostname", "127.0.0.1", *BGP]) as cluster:
        front = cluster.front
        put(front, "/protection/json", policy(hold=60))
        closed = cluster.add_ingest("ingest-1", "--sflow-port", "0", *ALLOW_LIST)
        wait_until("the ingest node is ready", lambda: closed.probe("/readyz") == 200)
        with border(int(closed.ready["sflow"]), flood(7)) as edge:
            wait_equal("a mitigation", lambda: rules(front), ["ddos_discard_ntp_192.0.2.7"], 30)
            opened = cluster.add_ingest("ingest-2", "--sflow-port", "0")
            wait_until("a warning names the node", lambda: "ingest-2" in str(front.json("/warnings/json")))
            edge.flows.append(flood(8))
            check("and so does the next attack", "ingest-2" in awaiting_approval(front, 8)["warning"])
            equal("only the active mitigation continues", rules(front), ["ddos_discard_ntp_192.0.2.7"])
            opened.terminate()
            wait_equal("without that node, mitigation resumes", lambda: len(rules(front)), 2, 30)
        cluster.add_ingest("ingest-3", "--sflow-port", "0")
        wait_until("another warning", lambda: "ingest-3" in str(front.json("/warnings/json")))
        put(front, "/protection/json", policy(mode="ask"))
        equal("the mode is refused", front.ask("/protection/json", "PUT", body=json.dumps(policy())).status, 400)
