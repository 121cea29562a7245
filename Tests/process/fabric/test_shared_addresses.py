"""Two tenants who use the same addresses in different VLANs."""

import json

from weirtest import check, equal, serving, wait_equal
from weirtest.scenarios.shared_addresses import DESTINATION, SOURCE, TIMES, two_tenants
from weirtest.switches import replayed


def test_shared_addresses(directory):
    def flows(query):
        found = server.json(f"/history/flows/ALL/json?aggMode=sum&{query}")["flows"]
        return {flow["key"]: flow["samples"] // len(TIMES) for flow in found}

    storage = "--data-dir", directory / "data"
    with replayed(two_tenants().write(directory / "tenants.pcap"), *storage) as server:

        def verdict(source):
            return server.json(f"/fabric/verdict/json?source={source}&destination={DESTINATION}")

        hosts = [f"{SOURCE}@vlan10", f"{SOURCE}@vlan30"]
        wait_equal("two hosts", lambda: server.json(f"/fabric/names/json?address={SOURCE}").get("shared"), hosts)
        ambiguous = verdict(SOURCE)
        equal("no tenant is blamed", (ambiguous["status"], ambiguous["forward"]["findings"]), ("unknown", []))
        equal("the choice", [tenant["source"] for tenant in ambiguous["tenants"]], hosts)
        equal("a verdict for each", [verdict(host)["status"] for host in hosts], ["ok", "problem"])
        check("a VLAN without the host", "vlan11" in verdict(f"{SOURCE}@vlan11")["summary"])

        server.ask("/label/blue/json", "PUT", body=json.dumps({"vlans": [10], "labels": {"tenant": "blue"}}))
        equal("the label of a VLAN", flows("keys=label:vlansource:tenant"), {"blue": 3})
        for endpoint, ports in {"source": "125", "destination": "1256", "either": "1256"}.items():
            found = flows(f"keys=inputifindex&label.tenant=blue&endpoint={endpoint}")
            equal(f"endpoint={endpoint}", "".join(sorted(found)), ports)
        equal("a VLAN's label means both ends", flows("keys=inputifindex&label.tenant=blue"), found)
        for key in "hostaddress:[vlanhost:ipsource]", "source":
            equal(f"{key} has both hosts", flows(f"keys={key}&filter=ipsource={SOURCE}"), dict.fromkeys(hosts, 1))
        for match in hosts[0], f"src+{hosts[0]}", f"src+{SOURCE}+and+not+{hosts[1]}":
            equal(f"match={match}", flows(f"keys=source&match={match}"), {hosts[0]: 1})
        response = server.json("/history/flows/ALL/json")
        past = f"from={response['from']}&to={response['to']}"
        server.terminate()

    with serving(*storage) as server:
        equal("both hosts after a restart", flows(f"keys=source&match=src+{SOURCE}&{past}"), dict.fromkeys(hosts, 1))
        merged = server.get(f"/history/flows/ALL/json?keys=ipsource&{past}")
        check("other keys have a warning", "several VLANs" in str(merged.headers), merged.headers)
