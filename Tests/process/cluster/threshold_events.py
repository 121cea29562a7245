"""Shared by the tests that count the threshold events of a cluster."""

AGENTS = 20


def events(node, after=-1):
    return node.json(f"/events/json?maxEvents=1000&timeout=0&eventID={after}")
