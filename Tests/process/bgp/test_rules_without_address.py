"""Release 0.7 stored a rule with `"destination":null` like one that was meant for all addresses."""

import json

from protection.support import BGP, OPEN_SERVER, put
from security.accounts import command
from weirtest import check, equal, serving, wait_equal

DISCARD = {"traffic-rate": "0"}
TCP = {"match": {"protocol": "=6"}, "then": DISCARD}
MEMCACHED = {"match": {"protocol": "=17", "source-port": "=11211"}, "then": DISCARD}


def test_stored_rules_without_address(directory):
    (directory / "rules.json").write_text(json.dumps({"version": 2, "rules": {"tcp": TCP, "memcached": MEMCACHED}}))
    with serving(*OPEN_SERVER, *BGP, "--data-dir", directory) as server:

        def states():
            return {name: rule["state"].get("edge") for name, rule in server.json("/bgp/flow/json").items()}

        put(server, "/bgp/neighbor/edge/json", {"address": "127.0.0.2", "as": 65000})
        withheld = {"tcp": "refused: discarding all TCP needs force", "memcached": "session down"}
        wait_equal("both are retained, and one is for the router", states, withheld)
        report = command("doctor", "--server", f"http://127.0.0.1:{server.http}").stdout
        check("weir doctor names both", ". BGP rule tcp:" in report and "(hint) BGP rule memcached:" in report, report)

        equal("a new one is refused", server.ask("/bgp/flow/new/json", "PUT", body=json.dumps(TCP)).status, 400)
        check("or has a warning", "all addresses" in put(server, "/bgp/flow/memcached/json", MEMCACHED))
        for name, rule in {"tcp": TCP, "memcached": MEMCACHED}.items():
            equal("force confirms it", put(server, f"/bgp/flow/{name}/json", {**rule, "force": True}), "")
        wait_equal("both are for the router", states, dict.fromkeys(withheld, "session down"))
        equal("no warning remains", server.json("/warnings/json"), [])
