"""Query parameters are read as they are meant, or refused: misspellings, times, prefixes and notations of addresses."""

import json
import pathlib

from weirtest import *
from weirtest.diagnostics import doctor, told
from weirtest.leaves import Leaves, between
from weirtest.switches import replayed

AGENT, LOWER_CASE, UNCOMPRESSED = "2001:DB8:0:A::1", "2001:db8:0:a::1", "2001:0db8:0:a:0:0:0:0001"


def test_refused_and_understood_parameters(directory: pathlib.Path) -> None:
    cases = [
        ("/history/flows/ALL/json?aggmode=sum", "aggmode", "did you mean aggMode?"),
        ("/history/metric/ALL/ifinoctets/json?ifnme=swp1", "ifnme", "did you mean ifname?"),
        ("/history/usage/ALL/json?lable.customer=a", "lable.customer", "did you mean label.customer?"),
        ("/history/capture/ALL/pcapng?form=-1m", "form", "did you mean from?"),
        ("/history/flows/ALL/json?filter=vlan=1&filter=vlan=2", "filter", "duplicate"),
        ("/history/flows/ALL/json?agent=", "agent", "empty"),
        ("/history/usage/ALL/csv?from=", "from", "empty"),
        ("/history/usage/ALL/csv?groupBy=", "groupBy", "empty"),
        ("/incidents/json?agent=", "agent", "empty"),
        ("/fabric/path/json?source=&destination=10.2.0.1", "source", "empty"),
        ("/fabric/path/json?source=10.1.0.1/16", "source", "or 10.1.0.0/16 for the network"),
        ("/fabric/verdict/json?destination=2001:db8::1/32", "destination", "host bits"),
        ("/fabric/drops/json?destination=10.1.0.1/8", "destination", "host bits"),
        ("/fabric/verdict/json?source=10.1.0.0/33", "source", "prefix length"),
    ]
    with replayed(capture(directory / "a.pcap", Leaves().datagrams(30))) as server:
        for path, name, words in cases:
            response = server.ask(path)
            code = json.loads(response.headers["Weir-Error"] or "null")
            equal(path, code, {"code": "invalid_parameter", "parameter": name})
            check(f"the message of {path}", words in response.text, response.text)
        for query in "filter=ipsource=10.1.0.1/16", "match=net+10.1.0.1/16":
            check(query, "such as 10.1.0.0/16" in server.ask(f"/history/flows/ALL/json?{query}").text)

        path = "/history/flows/ALL/json?keys=ipsource&aggMode=sum"
        flows = server.json(f"{path}&{between(0, 20)}")["flows"]
        equal("the sources", len(flows), 4)
        equal("epoch seconds", server.json(f"{path}&from={CAPTURE_START}&to={CAPTURE_START + 20}")["flows"], flows)
        equal("jQuery's parameter", server.json(f"{path}&{between(0, 20)}&filter=&_=1")["flows"], flows)
        workload = {"addresses": ["10.1.0.1"], "start": CAPTURE_START}
        server.ask("/workload/job/json", "PUT", body=json.dumps(workload))
        equal("a workload's start in seconds", server.json("/workload/job/json")["start"], 1000 * CAPTURE_START)
        equal("jQuery's parameter is no filter", len(server.json("/table/10.0.0.3/ifindex/json?_=1")), 2)


def test_an_ipv6_agent_in_any_notation() -> None:
    with serving("--sflow-port", "0") as server:
        threshold = {"metric": "ifspeed", "value": 1, "filter": {"agent": [LOWER_CASE]}}
        server.ask("/threshold/fast/json", "PUT", body=json.dumps(threshold))
        send_udp(
            server.sflow, [datagram(LOWER_CASE, n, counters_sample(n, 0, 1, generic_interface(1))) for n in (1, 2)]
        )
        wait_equal("the threshold fires", lambda: [event["agent"] for event in server.json("/events/json")], [AGENT])

        for address in LOWER_CASE, UNCOMPRESSED, "2001:db8:0:a:*":
            rows = server.json(f"/table/ALL/ifspeed/json?agent={address}")
            equal(f"agent={address}", [cell["agent"] for [cell] in rows], [AGENT])
        equal("a search", list(server.json(f"/agents/json?search={UNCOMPRESSED}")), [AGENT])

        rule = {"switches": ["2001:db8:0:a:*"], "labels": {"site": "ams1"}}
        server.ask("/label/site/json", "PUT", body=json.dumps(rule))
        wait_equal("a label rule", lambda: list(server.json("/agents/json?label.site=ams1")), [AGENT])
        for mute in {"switches": ["2001:db8:0:a:*"]}, {"ports": ["2001:db8:0:a:*:1"]}:
            response = server.ask("/mute/site/json", "PUT", body=json.dumps(mute))
            equal(f"{mute} matches the switch", (response.status, response.headers["Warning"]), (204, None))

        report = doctor(server.http, UNCOMPRESSED, "--sflow-port", server.sflow)
        told("the doctor finds it", report, 0, f"{AGENT}: last datagram")
