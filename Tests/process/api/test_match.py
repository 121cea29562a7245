"""The parameter `match`. pages/test_behaviour.py has the translation of each kind of term."""

import json
from urllib.parse import urlencode

from alerts.support import put
from weirtest import check, equal
from weirtest.faults import simulate_faults
from weirtest.switches import replayed

HOST1 = "(ipsource=10.1.1.1|ip6source=fd00:1:1::1)"


def test_match(directory):
    simulate_faults(directory / "fabric.pcap", "--duration", 40, "--polling", 10)
    (directory / "define.json").write_text('{"flows":{"file":{"value":"bytes","match":"udp dst port 53"}}}')
    with replayed(directory / "fabric.pcap", "--define", directory / "define.json") as server:
        equal("in a file", server.json("/flow/file/json")["filter"], "udpdestinationport=53")
        for path, member in [("/history/flows/ALL/json", "flows"), ("/fabric/path/json", "hops")]:
            by_match = server.json(path + "?" + urlencode({"match": "src host1 or arp", "filter": "ipprotocol=6"}))
            by_filter = server.json(path + "?" + urlencode({"filter": f"{HOST1}&ipprotocol=6"}))
            check(f"{path} finds the host", by_match[member])
            equal("and applies both parameters", by_match[member], by_filter[member])
        put(
            server,
            "/flow/web/json",
            value="bytes",
            match="src 10.1.1.1 && not not tcp dst https",
            filter="vlan=1|vlan=2",
        )
        source = "ipsource=10.1.1.1|ipsource.1=10.1.1.1|ipsource.2=10.1.1.1"
        expected = f"(vlan=1|vlan=2)&(({source})&tcpdestinationport=443)"
        equal("a definition stores the filter", server.json("/flow/web/json")["filter"], expected)
        put(server, "/flow/named/json", value="bytes", match="src HOST1")
        check("with the addresses of a host", "ipsource=10.1.1.1" in server.json("/flow/named/json")["filter"])
        for match, message in {
            "tcp port 443 and hots1": "'hots1' in the filter is not a known name",
            "host1 and ipsorce=1": "'ipsorce=1' in the filter: unknown flow key",
            "port 70000": "'port 70000'",
            "300.300.300.300": "not a known name",
            "tcp and": "'tcp and'",
            "tcp) or (udp": "invalid filter",
            "not": "invalid filter",
            'url="open\\': "in the filter",
            "(" * 1500: "at most",
        }.items():
            for response in (
                server.ask("/history/flows/ALL/json?" + urlencode({"match": match})),
                server.ask("/flow/bad/json", "PUT", body=json.dumps({"value": "bytes", "match": match})),
            ):
                check(f"{match[:30]} is refused", response.status == 400 and message in response.text, response.text)
