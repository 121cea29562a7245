"""Finds what the requests are about: a few agents, ports, hosts, incidents and links of the capture."""

from collections.abc import Iterable
from typing import Any

from .. import Refused
from .pair import Pair
from .simulation import CHANGE_SECOND, DURATION_SECONDS, epoch_ms
from .templates import Subjects


def discovered_subjects(pair: Pair) -> Subjects:
    """The kinds and members that requests.txt can name."""
    agents = [{"address": address} for address in pair.json("/agents/json")]
    ports = pair.json("/fabric/ports/json").get("ports", [])
    access_ports = [port for port in ports if port.get("kind") == "host"]
    conversations = _conversations(pair)
    incidents = pair.json("/incidents/json").get("incidents", [])
    attacks = pair.json("/protection/attacks/json")
    return {
        "capture": _members([pair.json("/history/json")], "from", "to"),
        "sink": [{"port": str(pair.sink_port)}],
        "agent": _spread(agents, 2),
        "firstAgent": agents[:1],
        "lastAgent": agents[-1:],
        "port": _members(_one_of_each(ports, "kind"), "agent", "ifindex"),
        "firstPort": _members(access_ports or ports, "agent", "ifindex")[:1],
        "lastPort": _members(access_ports or ports, "agent", "ifindex")[-1:],
        "dataSource": _members(pair.json("/datasources/ALL/json"), "agent", "dataSource")[:1],
        "conversation": _spread(conversations, 3),
        "top": conversations[:1],
        "mac": _top_rows(pair, address="macsource")[:1],
        "vlan": _top_rows(pair, id="vlan")[:1],
        "vni": _top_rows(pair, id="or:vxlanvni:genevevni")[:1],
        "flow": _members(pair.json("/activeflows/ALL/pairs/json"), "agent", "dataSource", "key")[:1],
        "incident": _members(_one_of_each(incidents, "kind"), "id"),
        "attack": _members(attacks.get("attacks", []) + attacks.get("past", []), "name")[:2],
        "job": _members(pair.json("/jobs/json").get("jobs", []), "id")[:3],
    }


def topology_subjects(pair: Pair) -> Subjects:
    """The further kinds that exist once the discovered links are adopted."""
    links = [
        {"name": name, "node": link["node1"]} for name, link in pair.json("/topology/json").get("links", {}).items()
    ]
    nodes = list(pair.json("/topology/nodes/json"))
    return {"link": _spread(links, 2), "nodes": [{"first": nodes[0], "last": nodes[-1]}] if nodes else []}


def scenario_subjects(pair: Pair) -> Subjects:
    """The kinds and members that scenarios.txt can name."""
    periods = (20, CHANGE_SECOND - 10), (CHANGE_SECOND + 20, DURATION_SECONDS - 10), (60, DURATION_SECONDS - 60)
    before, after, across = ({"from": epoch_ms(start), "to": epoch_ms(end)} for start, end in periods)
    top = _top_rows(pair, source="ipsource", destination="ipdestination")[:1]
    if not top:
        raise Refused("the history of the old program has no traffic")
    return {
        "period": [before, after, across],
        "before": [before],
        "top": top,
        "port": _top_rows(pair, agent="agent", ifindex="inputifindex")[:1],
        "job": _members(pair.json("/jobs/json").get("jobs", []), "id")[:1],
    }


def _conversations(pair: Pair) -> list[dict[str, str]]:
    """The largest ones of the hosts inside tunnels, of IPv4 and of IPv6."""
    inner = _top_rows(pair, source="ipsource.1", destination="ipdestination.1")
    ipv4 = _top_rows(pair, source="ipsource", destination="ipdestination")
    ipv6 = _top_rows(pair, source="ip6source", destination="ip6destination")
    return inner[:2] + ipv4 + ipv6[:1]


def _top_rows(pair: Pair, **keys: str) -> list[dict[str, str]]:
    """`keys` has the flow key for each member."""
    result = pair.json("/history/flows/ALL/json", keys=",".join(keys.values()), step="1d", exact="true")
    return [dict(zip(keys, flow["key"].split(","), strict=True)) for flow in result.get("flows", [])]


def _members(items: Iterable[dict[str, Any]], *names: str) -> list[dict[str, str]]:
    complete = [item for item in items if all(item.get(name) is not None for name in names)]
    return [{name: str(item[name]) for name in names} for item in complete]


def _one_of_each(items: list[dict[str, Any]], member: str) -> list[dict[str, Any]]:
    return list({item.get(member): item for item in items}.values())


def _spread(items: list[dict[str, str]], count: int) -> list[dict[str, str]]:
    """The first, the last, and others at equal distances."""
    if len(items) <= count:
        return items
    return [items[index * (len(items) - 1) // (count - 1)] for index in range(count)]
