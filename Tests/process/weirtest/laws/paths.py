"""The law about the verdict on a path."""

import math
import re
from collections.abc import Iterator
from typing import Any

from .figures import Figure, amount
from .trial import Trial

PAIRS_MAX = 3
# In a pair of addresses: MAC, multicast or broadcast.
NOT_UNICAST = r"(^|,)([^.:,]*(,|$)|2(2[4-9]|3\d)\.|FF..:)|\.255$"
# Alternative switches together carry at most this multiple of a flow, with the headers of tunnels.
CARRIED_FACTOR_MAX = 1.3


def check_paths(trial: Trial) -> None:
    """path: an `ok` verdict has every switch that sampled the flow, in order, from one access port to the other."""
    rows = trial.flows(keys="hostsourceaddress,hostdestinationaddress").rows
    pairs = [key.split(",") for key, row in rows.items() if row.is_precise and not re.search(NOT_UNICAST, key)]
    for source, destination in pairs[:PAIRS_MAX]:
        query = {"source": source, "destination": destination} | trial.span.query
        verdict = trial.get("/fabric/verdict/json", query)["forward"]
        if verdict["status"] != "ok":
            continue
        defects = list(contradicted_hops(trial, verdict))
        if not any(re.search("sampl|link|path", text, re.IGNORECASE) for text in verdict["unchecked"]):
            defects += missing_links(verdict["hops"], trial.servers())
            defects += missing_ends(trial, verdict["hops"], source, destination)
        text = f'source={source}&destination={destination} is ok ("{verdict["summary"]}"), but {"; ".join(defects)}'
        trial.judge("path", not defects, text)


def contradicted_hops(trial: Trial, verdict: dict[str, Any]) -> Iterator[str]:
    hops = verdict["hops"]
    flow = trial.flows(filter=verdict["filter"]).whole
    query: dict[str, Any] = {"keys": "agent", "filter": verdict["filter"], "aggMode": "max", "n": 100}
    sampled = trial.flows(**query).rows
    # A path has the topology at the end of its interval, when a switch may have another address. It omits servers.
    recent = trial.flows(trial.span.last_quarter, **query).rows
    for agent in sorted(recent.keys() - {hop["agent"] for hop in hops} - trial.servers()):
        if sampled[agent].is_precise:
            yield f"{agent} has sampled the flow and is no hop"

    def of_hop(hop: dict[str, Any]) -> Figure | None:
        """A switch can be two hops, as through the peer link of an MLAG. Each has the samples of its own inputs."""
        inputs = [branch.get("input", {}).get("ifindex") for branch in hop["branches"]]
        if sum(other["agent"] == hop["agent"] for other in hops) == 1 or not all(inputs):
            return sampled.get(hop["agent"])
        at_inputs: dict[str, Any] = query | {"filter": f"({verdict['filter']})&inputifindex={','.join(inputs)}"}
        return trial.flows(**at_inputs).rows.get(hop["agent"])

    # Switches with the same number are alternatives, so they share the flow.
    for number in sorted({hop["hop"] for hop in hops}):
        rows = [row for hop in hops if hop["hop"] == number and (row := of_hop(hop))]
        carried = sum(row.total for row in rows)
        least = carried - math.hypot(*(row.noise for row in rows))
        if len(rows) > 1 and least > CARRIED_FACTOR_MAX * flow.high + flow.noise:
            yield f"the {len(rows)} switches of hop {number} have {amount(carried)} of a flow of {flow}"


def missing_links(hops: list[dict[str, Any]], servers: set[str]) -> Iterator[str]:
    """Links are between switches. `missing_ends` checks where the servers are attached."""
    numbers = sorted({hop["hop"] for hop in hops})
    if numbers[-1] - numbers[0] >= len(numbers):
        yield f"its hops are {numbers}, and `unchecked` does not explain the gap"
    switches = [hop for hop in hops if hop["agent"] not in servers]
    for number in sorted({hop["hop"] for hop in switches})[1:]:
        # A switch can be two hops, with or without a firewall between them.
        earlier = {hop["agent"] for hop in switches if hop["hop"] < number}
        new = [hop for hop in switches if hop["hop"] == number and hop["agent"] not in earlier]
        if new and not any("link" in branch.get("input", {}) for hop in new for branch in hop["branches"]):
            yield f"no link leads to hop {number}, and `unchecked` does not say so"


def missing_ends(trial: Trial, hops: list[dict[str, Any]], *addresses: str) -> Iterator[str]:
    for address in addresses:
        agents = {agent for agent, _ in trial.attachments(address)}
        if agents - trial.servers() and not agents & {hop["agent"] for hop in hops}:
            yield f"{address} is attached to {min(agents)}, which is no hop"
