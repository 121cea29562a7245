"""A client that polls with its last ID gets every flow record of a burst, or an error from which it recovers."""

import pathlib

from weirtest import Server, check, datagram, equal, send_udp, wait_equal, wait_until
from weirtest.history_samples import packet
from weirtest.scripts import scripted

SOURCE = """setFlow('pairs', {keys: 'ipsource', value: 'bytes', log: true, flowStart: true});
setFlowHandler(() => {});"""
RECORD_COUNT = 3000


def burst(server: Server) -> None:
    """One record that the client has seen, and then all others."""
    wait_until("the flow is defined", lambda: server.ask("/flow/pairs/json").status == 200)
    for first, count in (0, 1), *((first, 100) for first in range(1, RECORD_COUNT, 100)):
        samples = [packet(number + 1, number + 1) for number in range(first, first + count)]
        send_udp(server.sflow, [datagram("10.9.0.1", 1 + (first + 99) // 100, *samples)])
        wait_equal("the records are numbered", lambda: server.analyzer()["flowsGenerated"], first + count)


def test_a_burst_is_retained(directory: pathlib.Path) -> None:
    with scripted(directory, SOURCE) as server:
        burst(server)
        found = [record["flowID"] for record in server.json("/flows/json?name=pairs&flowID=0")]
        equal("all records", found, list(range(RECORD_COUNT, 0, -1)))


def test_a_gap_is_an_error(directory: pathlib.Path) -> None:
    with scripted(directory, SOURCE, "--flows-max", "50") as server:
        burst(server)
        response = server.ask("/flows/json?name=pairs&maxFlows=10&timeout=60&flowID=0")
        check("the poll fails", response.status == 410 and "flowID=-1" in response.text, response.text)
        last = server.json("/flows/json?name=pairs&maxFlows=10&flowID=-1")[0]["flowID"]
        equal("the client continues", server.json(f"/flows/json?name=pairs&flowID={last}")[0]["flowID"], RECORD_COUNT)

        def script_has_recovered() -> bool:
            state = server.json("/scripts/json")["test.js"]
            return state["flowsLost"] > 0 and state["flowsLost"] + state["flowsReceived"] >= RECORD_COUNT

        wait_until("a script counts the gap, and continues", script_has_recovered)
