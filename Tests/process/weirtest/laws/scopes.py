"""The law about the traffic from and to labelled ports.

A host has the labels of its port, so all its traffic counts, also that through its other ports. The counters of a group
of ports therefore bound that traffic only if its hosts have no port outside the group.
"""

import itertools
import math
from collections.abc import Iterator
from typing import NamedTuple

from .counters import PACKETS_MIN, Counted, Ports, added
from .figures import amount
from .trial import Port, Trial

GROUPS_PER_KIND = 2
HOSTS_MAX = 50


class Group(NamedTuple):
    ports: set[Port]
    # Whether the packets of its hosts enter nowhere else.
    is_closed: bool


class EdgePorts:
    def __init__(self, trial: Trial, ports: Ports) -> None:
        self.trial, self.ports = trial, ports
        roles = [one for one in trial.get("/fabric/roles/json")["ports"] if one["direction"] == "ingress"]
        self.transit = {(one["agent"], one["dataSource"]) for one in roles if one["role"] != "edge"}
        self.servers = trial.servers()

    def groups(self) -> Iterator[Group]:
        """Around the busiest host ports, and the busiest other edge ports."""
        inputs = self.ports.counted["in"]
        # This also leaves out mirror ports, which receive nothing.
        busy = [port for port in inputs if inputs[port].octets and self.may_be_edge(port)]
        busy.sort(key=lambda port: -inputs[port].octets)
        used: set[Port] = set()
        for kinds in ("host",), ("external", "unknown"):
            unused = (port for port in busy if self.ports.facts[port]["kind"] in kinds and port not in used)
            for port in itertools.islice(filter(self.is_edge, unused), GROUPS_PER_KIND):
                group = self.group_around(port)
                used |= group.ports
                yield group

    def may_be_edge(self, port: Port) -> bool:
        if port not in self.ports.facts or port[0] in self.servers:
            return False
        return "neighbor" not in self.ports.facts[port] and not {port, self.ports.lag(port)} & self.transit

    def is_edge(self, port: Port) -> bool:
        """A port that does not sample on ingress has no role. Without a kind, packets must be seen to enter there."""
        if self.ports.facts[port]["kind"] != "unknown":
            return True
        return self.ports.lag(port) in map(self.ports.lag, self.entries(self.sources({port})))

    def group_around(self, port: Port) -> Group:
        """With its LAG, and the other edge ports of its sources."""
        members = {port}
        while True:
            lags = set(map(self.ports.lag, members))
            members = {other for other in self.ports.facts if self.ports.lag(other) in lags}
            sources = self.sources(members)
            # Among the sources at a provider's port, only the largest can be followed.
            hosts = sources if len(sources) <= HOSTS_MAX else sources[:1]
            located = {other for host in hosts for other in self.trial.attachments(host)}
            others = {other for other in self.entries(hosts) | located if self.ports.lag(other) not in lags}
            if not any(map(self.may_be_edge, others)):
                return Group(members, is_closed=not any(map(self.faces_unknown_switch, others - located)))
            members |= set(filter(self.may_be_edge, others))

    def faces_unknown_switch(self, trunk: Port) -> bool:
        """Packets that count at the link from a known switch may be counted twice, so they excuse nothing."""
        return trunk[0] not in self.servers and "neighbor" not in self.ports.facts.get(trunk, {})

    def sources(self, members: set[Port]) -> list[str]:
        """The largest first."""
        at_ports = "|".join(f"agent={port[0]}&inputifindex={port[1]},{self.ports.lag(port)[1]}" for port in members)
        return list(self.trial.flows(keys="sourceaddress", aggMode="max", n=HOSTS_MAX + 1, filter=at_ports).rows)

    def entries(self, sources: list[str]) -> set[Port]:
        """The ports at which their packets count."""
        if not sources:
            return set()
        of_sources = f"sourceaddress={','.join(sources)}"
        rows = self.trial.flows(keys="agent,inputifindex", aggMode="dedup", n=1000, filter=of_sources).rows
        return {(agent, index) for agent, index in (key.split(",") for key in rows)}


def check_scopes(trial: Trial, ports: Ports) -> None:
    """scope: the traffic from and to labelled edge ports agrees with their counters."""
    # A port also sends floods, whose destination is no host.
    floods = trial.flows(filter="isunicast=false").whole
    for number, group in enumerate(EdgePorts(trial, ports).groups()):
        names, label = sorted(":".join(port) for port in group.ports), f"law{number}"
        trial.request(f"/label/{label}/json", {"ports": names, "labels": {label: "x"}})
        members = ports.without_lags(group.ports)
        for endpoint, direction in ("source", "in"), ("destination", "out"):
            result = trial.flows(None, **{f"label.{label}": "x", "endpoint": endpoint})
            scope = result.whole
            count = added(ports.counted[direction].get(port, Counted()) for port in members)
            flooded = len(members) * (floods.total + floods.noise) if direction == "out" else 0
            least, most = count.low - flooded, count.high if group.is_closed else math.inf
            if least <= 0 or not (scope.is_precise or count.packets >= PACKETS_MIN):
                continue
            low, high = (scope.low, scope.high) if result.warning else (scope.total, scope.total)
            text = (
                f"ports={','.join(names)} with endpoint={endpoint} have {result}, "
                f"if{direction}octets {amount(count.octets)}"
            )
            trial.judge("scope", high + scope.noise >= least and low - scope.noise <= most, text)
