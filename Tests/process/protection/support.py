"""Shared by the tests of DDoS mitigation."""

import json

ALLOW_LIST = ["--sflow-allow", "127.0.0.0/8,::1"]
# Only with a replay can this one mitigate automatically.
OPEN_SERVER = ["--http-hostname", "127.0.0.1", "--sflow-port", "0"]
SERVER = [*OPEN_SERVER, *ALLOW_LIST]
BGP = ["--bgp-start", "--bgp-address", "127.0.0.1", "--bgp-port", "0"]
PREFIXES = ["192.0.2.0/24", "2001:db8::/48"]


def policy(**more):
    return {"groups": {"site": {"prefixes": PREFIXES}}, "mode": "automatic", "hold": 3, **more}


def put(server, path, body):
    """Returns the warnings."""
    answer = server.ask(path, "PUT", body=json.dumps(body))
    assert answer.status == 204, f"PUT {path}: {answer.status} {answer.text[:500]}"
    return " ".join(answer.headers.get_all("warning") or [])


def report(server):
    return server.json("/protection/attacks/json")


def ongoing(server):
    return {attack["name"]: attack for attack in report(server)["attacks"]}


def ever_seen(server):
    found = report(server)
    return sorted(attack["name"] for attack in found["attacks"] + found["past"])


def sessions(server):
    return {name: neighbor["state"] for name, neighbor in server.json("/bgp/neighbor/json").items()}


def all_established(server):
    return {state["session"] for state in sessions(server).values()} == {"established"}
