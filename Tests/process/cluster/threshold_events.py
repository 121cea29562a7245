"""Shared by the tests that count the threshold events of a cluster."""

AGENTS = 20


def events(node):
    return node.json("/events/json?maxEvents=1000")


def events_after(node, last):
    """Polls like a client that continues after a loss. Returns the events, oldest first, and the number of losses."""
    found, losses = [], 0
    while (response := node.ask(f"/events/json?eventID={last}")).json:
        if response.status == 410:
            last, losses = int(response.headers["Weir-Continue-ID"]), losses + 1
        else:
            assert response.status == 200, response.text
            found += reversed(response.json)
            last = found[-1]["eventID"]
    return found, losses
