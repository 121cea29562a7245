"""What each panel must show while the simulated fabric of truth.py is running. Every panel needs an entry."""

import collections
import subprocess

from weirtest import weir

from .panels import Between, Near
from .truth import COUNTRIES, FAULTS, SYSTEMS, network

# The hosts' flows have at least 20 Mbit/s, or less than 1.
NEGLIGIBLE_BITS = 5e6
TUNNEL = "eth.ip.udp.vxlan.eth.ip.tcp"


def interfaces(truth, has_topology):
    counters, ports = truth.counters, list(truth.speeds)

    def legend(port):
        return f"{port.host} {port.name} ({port.agent} #{port.index})"

    def utilization(port, *directions):
        return max(800 * counters[f"{direction}octets"][port] / truth.speeds[port] for direction in directions)

    def fabric(direction):
        bits = sum(8 * counters[f"{direction}octets"][port] for port in ports if port.is_edge)
        return Near({"": bits}, 0.05) if has_topology else {}

    def by_agent(direction):
        bits = collections.Counter()
        for port in ports:
            bits[f"{port.host} ({port.agent})"] += 8 * counters[f"{direction}octets"][port]
        return Near(bits)

    losses = {
        kind: {port: rate for port in ports if (rate := counters[f"in{kind}"][port] + counters[f"out{kind}"][port])}
        for kind in ("errors", "discards")
    }
    return {
        "Traffic into the fabric": fabric("in"),
        "Traffic out of the fabric": fabric("out"),
        "Interfaces": {"": len(ports)},
        "Highest utilization": Near({"": max(utilization(port, "in", "out") for port in ports)}, 0.05),
        "Interfaces with errors or discards": {"": len({*losses["errors"], *losses["discards"]})},
        "Top inbound utilization": Near({legend(port): utilization(port, "in") for port in ports}, top=10),
        "Top outbound utilization": Near({legend(port): utilization(port, "out") for port in ports}, top=10),
        "Inbound traffic by agent": by_agent("in"),
        "Outbound traffic by agent": by_agent("out"),
        "Errors and discards/s": Near(
            {f"all {kind}": sum(rates.values()) for kind, rates in losses.items()}
            | {f"{legend(port)} {kind}": rate for kind, rates in losses.items() for port, rate in rates.items()}
        ),
        "All interfaces: utilization (busier direction)": Near(
            {f"{port.host} {port.name} {port.agent} {port.index}": utilization(port, "in", "out") for port in ports}
        ),
    }


def aggregation(has_topology):
    return {
        "": "Sum over the topology's edge ports"
        if has_topology
        else "Busiest port only: rates are lower bounds until Weir has a topology"
    }


def rates(truth, has_topology, key, share=1.0):
    return Near(
        {name: share * bits for name, bits in truth.flows(key, has_topology).items()}, negligible=NEGLIGIBLE_BITS
    )


def flows(truth, has_topology):
    return {
        "Aggregation": aggregation(has_topology),
        "Top address pairs": rates(truth, has_topology, lambda flow: f"{flow.source} → {flow.destination}"),
        "Traffic by protocol stack": rates(truth, has_topology, lambda flow: flow.stack),
        "Drop notifications/s by reason": Near({"blackhole_route": truth.samples["notification"]}, 0.3),
        "Current top address pairs": rates(truth, has_topology, lambda flow: f"{flow.source} {flow.destination}"),
        "Current top sources": rates(truth, has_topology, lambda flow: flow.source),
    }


def countries(truth, has_topology, has_databases, means):
    """`means` has the share of the scraped time in which the traffic flowed, without and with a topology."""

    def country(address):
        return COUNTRIES.get(network(address)) if has_databases else None

    def system(flow):
        return str(SYSTEMS.get(network(flow.source), "")) if has_databases else None

    def mean(key):
        without, with_topology = (
            rates(truth, state, key, share).values for state, share in zip((False, True), means, strict=True)
        )
        return Near({name: without[name] + with_topology[name] for name in without}, negligible=NEGLIGIBLE_BITS)

    return {
        "Aggregation": aggregation(has_topology),
        "Top country pairs": rates(
            truth,
            has_topology,
            lambda flow: country(flow.source) and f"{country(flow.source)} → {country(flow.destination)}",
        ),
        "Traffic by source country": rates(truth, has_topology, lambda flow: country(flow.source)),
        "Traffic by source AS": rates(truth, has_topology, system),
        "Top network pairs (/24 and /48)": rates(
            truth, has_topology, lambda flow: f"{network(flow.source)} → {network(flow.destination)}"
        ),
        "Source countries, one-hour mean": mean(lambda flow: country(flow.source)),
        "Source networks, one-hour mean": mean(lambda flow: network(flow.source)),
    }


def fabric(faults, started, now, links):
    """`faults` are the simulator's; `links` are the names by (switch, port)."""
    problems = [(one["kind"], one["node"], one["port"], one["agent"], one["ifindex"]) for one in faults]
    # The server behind the saturated port is an agent too.
    problems += [
        (one["kind"], one["peer"], one["peerPort"], one["peerAgent"], one["peerIfindex"])
        for one in faults
        if one["kind"] == "saturation"
    ]
    kinds = collections.Counter(kind for kind, *_ in problems)
    severities = collections.Counter(FAULTS[kind] for kind in kinds.elements())
    rows = [
        " ".join(filter(None, [FAULTS[kind], kind, node, port, links.get((node, port)), agent, index]))
        for kind, node, port, agent, index in problems
    ]
    return {
        "Checks": {"": "Active"},
        "Critical problems": {"": severities["critical"]},
        "Warnings": {"": severities["warning"]},
        "Informational": {"": 0},
        "Current problems": Between(rows, 1000 * (started - 5), 1000 * now),
        "Problems by kind": {"total": len(problems), **kinds},
    }


def protection(truth):
    """The tunnel's packets exceed the threshold for UDP."""
    bits, packets = (
        sum(rate for (port, flow), rate in one.items() if port.is_edge and flow.stack == TUNNEL)
        for one in (truth.bits, truth.packets)
    )
    return {
        "Detection": {"": "Active"},
        "Ongoing attacks": {"": 1},
        "Mitigated": {"": 1},
        "Pending": {"": 0},
        "Not mitigated": {"": 0},
        "Stale mitigations": {"": 0},
        "Attack bits/s": Near({"udp": bits}, 0.2),
        "Attack packets/s": Near({"udp": packets}, 0.2),
        "Ongoing attacks by kind": Near({"udp": 1}, 0),
        "New attacks per hour": Near({"udp": 1}, 0.3),
    }


def routing(instance):
    """Of two neighbors, one connects. There are three routes, and a rule beside the mitigation."""

    def series(**values):
        return {f"{name.replace('_', ' ')} ({instance})": value for name, value in values.items()}

    return {
        "Sessions established": {"": 1},
        "Sessions down": {"": 1},
        "Routes to advertise": {"": 3},
        "FlowSpec rules to advertise": {"": 2},
        "Session state": series(edge1=1, edge2=0),
        "Session establishments, last hour": Near(series(edge1=1, edge2=0), 0.3),
        "Advertised": series(edge1_routes=3, edge1_rules=2, edge2_routes=0, edge2_rules=0),
        "Not advertised": series(edge1=0, edge2=0),
        "Prefixes received/s": series(edge1_announced=0, edge1_withdrawn=0, edge2_announced=0, edge2_withdrawn=0),
    }


def version():
    return subprocess.run([weir(), "--version"], capture_output=True, text=True, check=True).stdout.split()[1]


def health(truth, instance, scrapes, resident_bytes, release):
    """`scrapes` are the legends of all targets that can succeed."""
    stages = ["ingest received", "ingest passed_on", "shards received", "shards accepted"]
    return {
        "Scrapes": {"": "OK"},
        "Results": {"": "Complete"},
        "Agents": {"": len({port.agent for port in truth.speeds})},
        "Datagrams/s": Near({"": truth.datagrams}),
        "Kernel drops, last hour": {"": 0},
        "Version": {release: 1},
        "Pipeline counters": Near(dict.fromkeys(stages, truth.datagrams)),
        "Samples/s": Near(truth.samples, negligible=2),
        "CPU": Between([instance], 0, 1),
        "Memory": Near({instance: resident_bytes}, 0.3),
        "HTTP": Between([f"{instance} connections", f"{instance} requests/s"], 0, 3 * len(scrapes)),
        "Scrape duration": Between(scrapes, 1e-6, 1),
        "Series per scrape": Between(scrapes, 0, 9 * len(truth.speeds)),
        "Queue depth by stage": Between(["shards", "export"], 0, truth.datagrams),
    }


def cluster(truth, status):
    """Two coordinators, an ingest node, and two workers that each have all shards. `status` is /cluster/json."""
    workers = ["worker-1", "worker-2"]
    members = ["ingest ingest-1", *(f"worker {name}" for name in workers)]
    primaries = {member["name"]: member["primaryShards"] for member in status["members"] if member["role"] == "worker"}
    return {
        "Missing or warming shards": {"": 0},
        "Under-replicated shards": {"": 0},
        "Leader": {"coordinator-1": 1},
        "Members up": {"ingest": 1, "worker": 2},
        "Members down": {"": 0},
        "Shard map": {"": "Not frozen"},
        "Shard map epoch": {"": status["epoch"]},
        "Datagrams/s by ingest node": Near({"ingest-1": truth.datagrams}),
        "Datagrams/s by worker": Near(dict.fromkeys(workers, truth.datagrams)),
        "Dropped and shed datagrams/s": {f"{member.split()[1]} dropped": 0 for member in members}
        | {"ingest-1 shed": 0},
        "Queue depth": Between(members, 0, truth.datagrams),
        "Shards": primaries
        | {f"{name} replicas": sum(primaries.values()) - count for name, count in primaries.items()},
        "Agents": dict.fromkeys(workers, len({port.agent for port in truth.speeds})),
        "Time since the last heartbeat": Between(members, 0, 1.5),
    }
