"""The label of a prefix selects its past traffic after the rule has been deleted."""

import json
import struct

from weirtest import capture, check, datagram, equal, framed, opaque, wait_until
from weirtest.switches import frame, replayed

AGENT = "10.9.0.1"
QUERY = "/history/flows/ALL/json?keys=ipsource&value=bytes&from=-80s&to=-40s&label.customer=acme"


def test_the_endpoint_is_still_implied(directory):
    header = framed(1, struct.pack(">III", 1, 1000, 4) + opaque(frame(1, 2, addresses=("10.1.0.1", "10.2.0.1"))))

    def sampled(n):
        sample = framed(1, struct.pack(">8I", n, 1, 1000, n * 1000, 0, 1, 2, 1) + header)
        return datagram(AGENT, n, sample, uptime=10**6 + 1000 * n)

    with replayed(capture(directory / "acme.pcap", [(n, AGENT, sampled(n)) for n in range(1, 91)])) as server:

        def totals():
            return [flow["total"] for flow in server.json(QUERY)["flows"]]

        wait_until("the facts are loaded", lambda: server.json("/history/labels/json")["complete"], 30)
        rule = json.dumps({"prefixes": ["10.2.0.0/24"], "labels": {"customer": "acme"}})
        equal("the rule is created", server.ask("/label/acme/json", "PUT", body=rule).status, 204)
        before = totals()
        check("it selects the traffic", len(before) == 1 and before[0] > 0, before)
        equal("it is deleted", server.ask("/label/acme/json?from=-20s", "DELETE").status, 204)
        equal("the past is unchanged", totals(), before)
