"""Queries about a replayed fabric, and the comparison of the responses of one server and a cluster."""

import json

from weirtest import check, equal

QUERIES = [
    "/agents/json",
    "/agents/json?agent=192.168.0.11&agent=192.168.0.14",
    "/agents/json?agent=192.0.2.1",
    "/datasources/ALL/json",
    "/datasources/leaf1,spine2/json",
    "/metrics/json",
    "/metric/192.168.0.11/json",
    "/metric/spine2/json",
    "/metric/ALL/max:ifinutilization/json",
    "/metric/ALL/ifinutilization,min:ifinutilization,any:ifinutilization/json",
    "/metric/ALL/sum:ifinoctets,avg:ifinoctets,var:ifinoctets,sdev:ifinoctets/json",
    "/metric/ALL/med:ifinutilization,q1:ifinutilization,q2:ifinutilization,q3:ifinutilization,iqr:ifinutilization/json",
    "/metric/ALL/sum:ifinpkts,sum:ifoutpkts,avg:ifindiscards,max:ifouterrors/json",
    "/metric/ALL/max:load_one,min:load_one,med:load_one,sdev:load_one/json",
    "/metric/ALL/any:host_name,max:host_name,min:host_name,sum:host_name/json",
    "/metric/ALL/max:cpu_utilization,avg:cpu_utilization,max:mem_utilization/json",
    "/metric/ALL/max:no_such_metric,sum:no_such_metric,med:no_such_metric/json",
    "/metric/leaf1;leaf2/max:ifoututilization,max:ifinutilization/json",
    "/metric/spine1,spine2/max:ifoututilization,max:ifinutilization/json",
    "/metric/192.168.0.13/52.ifinoctets,max:52.ifoutoctets,2.1.load_one/json",
    "/metric/ALL/max:ifinoctets/json?ifname=swp1*",
    "/metric/ALL/sum:ifinoctets,med:ifinoctets/json?iftype=ethernetCsmacd&ifspeed=10000000000",
    "/metric/ALL/max:ifinoctets/json?ifname=swp49&ifname=swp50",
    "/metric/192.0.2.1/max:ifinoctets/json",
    "/metric/TOPOLOGY/max:ifinoctets/json",
    "/table/ALL/ifname,ifinutilization,ifoututilization/json",
    "/table/ALL/ifname,sort:ifinutilization:-10,null:ifoututilization/json",
    "/table/ALL/sort:ifinutilization:5,ifname/json",
    "/table/ALL/sort:ifname,ifoperstatus,null:load_one/json",
    "/table/leaf1,leaf2/host_name,load_one,null:cpu_utilization/json",
    "/table/ALL/ifname,ifinoctets/json?ifoperstatus=up&ifname=*s0",
    "/table/ALL/no_such_metric/json",
    "/dump/ALL/ALL/json",
    "/dump/ALL/ifinutilization/json",
    "/dump/ALL/ifname;ifspeed,load_one/json",
    "/dump/spine1/ALL/json?ifname=*",
    "/dump/192.168.0.12/ifinoctets/json?ifspeed=1e10",
    "/dump/192.0.2.1/ALL/json",
    "/prometheus/metrics/ALL/ALL/txt",
    "/prometheus/metrics/ALL/ifinoctets,ifoutoctets/txt?iftype=ethernetCsmacd",
    "/prometheus/metrics/leaf1/load_one,cpu_utilization/txt",
]
DEFINITIONS = {
    "flows": {
        "pair": {"keys": "ipsource,ipdestination", "value": "bytes", "log": True},
        "ports": {"keys": "macsource,ipprotocol", "value": "frames", "n": 20, "t": 1},
        "agents": {"keys": "ipsource", "value": "bytes", "aggMode": "AGENT"},
    },
    "thresholds": {
        "busy": {"metric": "ifinutilization", "value": 20},
        "named-otherwise": {"metric": "busyness", "value": 30},
        "elephant": {"metric": "pair", "value": 1_000_000, "byFlow": True},
    },
    "groups": {"racks": {"left": ["10.4.1.0/24"], "right": ["10.4.0.0/16"]}},
}
FLOW_QUERIES = [
    f"/activeflows/{agents}/{name}/json{parameters}"
    for name in ("pair", "ports", "agents")
    for agents, parameters in [
        ("ALL", "?maxFlows=10"),
        ("ALL", "?aggMode=sum&maxFlows=5"),
        ("ALL", "?aggMode=avg"),
        ("ALL", "?aggMode=min&minValue=1"),
        ("192.168.0.11,spine2", ""),
    ]
] + [
    "/metric/ALL/max:pair,sum:pair,med:pair/json",
    "/table/ALL/ifname,sort:pair:-5/json",
    "/flow/json",
    "/threshold/json",
    "/group/json",
    "/flowlocations/ALL/pair/json?key=10.4.1.2,10.4.3.2",
]
# The numbers and the order of events may differ between a single process and a cluster; everything else must be
# the same.
EVENT_QUERIES = ["/events/json", "/flows/json"]


def events(server, path):
    return sorted(
        json.dumps({name: value for name, value in event.items() if name not in ("eventID", "flowID")}, sort_keys=True)
        for event in server.json(path)
    )


def everything(server, asked=str):
    """The answers to all queries. `asked` adapts a query to this fabric."""
    return (
        {path: server.ask(path).body for path in map(asked, QUERIES + FLOW_QUERIES)},
        {path: events(server, path) for path in EVENT_QUERIES},
    )


def compare(what, one, many):
    differing = [path for path in one[0] if one[0][path] != many[0][path]]
    equal(f"{what}: {len(one[0])} answers are those of one process to the byte", differing, [])
    for path in differing:
        print(f"      {path}\n{one[0][path][:600]}\n{many[0][path][:600]}")
    for path in EVENT_QUERIES:
        check(
            f"{what}: the same {len(one[1][path])} records at {path}",
            one[1][path] == many[1][path],
            lambda: str(sorted(set(one[1][path]) ^ set(many[1][path]))[:2]),
        )
