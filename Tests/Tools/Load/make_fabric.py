"""Writes fabric.pcap and fabric.truth.json: a minute of a leaf-spine fabric, and exactly what happened in it.

It has TCP elephants and mice over IPv4 and IPv6, a VXLAN tunnel, a VLAN, pings, an ACL and a full buffer. Octets
include the frame check sequence. The times of flows are relative to the capture, and those of intervals are Unix times.
"""

import argparse
import itertools
import json
import pathlib

import packets
from leaf_spine.network import FIRST_UPLINK, SAMPLING_RATE, TICKS_PER_SECOND, Network, Poll, Port
from leaf_spine.simulation import Agent, Simulation
from leaf_spine.traffic import Flow, Hop

Document = dict[str, object]


def describe_hop(flow: Flow, hop: Hop) -> Document:
    count = flow.packets_sent
    return {
        "agent": hop.ingress.node.agent,
        "input": hop.ingress.index,
        "output": None if hop.discard_reason else hop.egress.index,
        "packets": count,
        "octets": count * flow.frame_bytes(hop.ingress),
        "samples": hop.samples,
        "estimated_octets": hop.samples * SAMPLING_RATE * flow.frame_bytes(hop.ingress),
    }


def describe_flow(flow: Flow) -> Document:
    return {
        "name": flow.name,
        "kind": flow.kind,
        "start": flow.start,
        "end": flow.end,
        "ip_version": flow.version,
        "protocol": flow.protocol,
        "src": flow.source.addresses[flow.version],
        "dst": flow.destination.addresses[flow.version],
        "src_port": flow.ports[0],
        "dst_port": flow.ports[1],
        "packets": flow.packets_sent,
        "seen_by": [describe_hop(flow, hop) for hop in flow.hops],
    }


def describe_interval(port: Port, first: Poll, second: Poll) -> Document:
    start, end = (packets.CAPTURE_START + (poll.tick + 1) / TICKS_PER_SECOND for poll in (first, second))
    interval: Document = {"from": start, "to": end}
    for direction, before, after in ("in", first.received, second.received), ("out", first.sent, second.sent):
        octets = after.octets - before.octets
        interval[f"{direction}_octets"] = octets
        interval[f"{direction}_packets"] = after.packets - before.packets
        interval[f"{direction}_utilization"] = round(100 * 8 * octets / (end - start) / port.speed, 6)
    return interval


def describe_port(port: Port) -> Document:
    return {
        "agent": port.node.agent,
        "node": port.node.name,
        "ifindex": port.index,
        "ifname": port.name,
        "ifspeed": port.speed,
        "peer": [port.peer.node.name, port.peer.name],
        "intervals": [describe_interval(port, *polls) for polls in itertools.pairwise(port.polls)],
    }


def describe_agent(agent: Agent) -> Document:
    return {
        "agent": agent.node.agent,
        "node": agent.node.name,
        "datagrams": agent.datagrams,
        "lost_datagrams": 0,
        "octets": agent.octets,
        "samples": agent.samples,
    }


def describe_topology(network: Network) -> Document:
    nodes = {}
    for node in network.spines + network.leaves:
        ports = {port.name: {"ifindex": str(port.index)} for port in node.ports.values()}
        nodes[node.name] = {"agent": node.agent, "tags": {"role": node.role}, "ports": ports}
    uplinks = [leaf.ports[FIRST_UPLINK + spine] for spine in range(len(network.spines)) for leaf in network.leaves]
    links = {
        f"L{number}": {"node1": up.node.name, "port1": up.name, "node2": up.peer.node.name, "port2": up.peer.name}
        for number, up in enumerate(uplinks, 1)
    }
    return {"nodes": nodes, "links": links}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=pathlib.Path)
    directory = parser.parse_args().directory
    simulation = Simulation()
    packets.write_pcap(directory / "fabric.pcap", simulation.frames())
    truth = {
        "agents": [describe_agent(agent) for agent in simulation.agents.values()],
        "flows": [describe_flow(flow) for flow in simulation.flows if flow.packets_sent],
        "ports": [describe_port(port) for node in simulation.network.nodes for port in node.ports.values()],
        "topology": describe_topology(simulation.network),
    }
    (directory / "fabric.truth.json").write_text(json.dumps(truth, indent=1, sort_keys=True) + "\n")


if __name__ == "__main__":
    main()
