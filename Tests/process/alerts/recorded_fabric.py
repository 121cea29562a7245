"""Captures of two leaves and four spines with faults, and the notifications that their replay causes."""

import itertools

from weirtest.switches import Network

from alerts.support import cause, notifying

CABLES = [((f"leaf{leaf}", spine), (f"spine{spine}", leaf)) for leaf in (1, 2) for spine in (1, 2, 3, 4)]
UPLINK = ("leaf1", 1)
POLLING_SECONDS = 20
PACKETS_PER_POLL = 2_000_000


def never(end, seconds):
    return False


def cut(end, seconds):
    return end == UPLINK and seconds >= 300


def fabric(duration, down=never, cleared=never, discarding=never, silent=never):
    """Each condition is a function of a (switch, port) and the time."""
    network = Network()
    for phase, (cable, side) in enumerate(itertools.product(CABLES, (0, 1))):
        end = cable[side]
        packets = discards = 0
        for seconds in range(phase, duration, POLLING_SECONDS):
            is_down = any(down(one, seconds) for one in cable)
            if not is_down:
                packets += PACKETS_PER_POLL
            if discarding(end, seconds):
                discards += PACKETS_PER_POLL // 5
            if cleared(end, seconds):
                packets = discards = 0
            if not silent(end, seconds):
                status = 1 if is_down else 3
                network.poll(seconds, *end, received=packets, sent=packets, discards=discards, status=status)
    return network


def pages(network, directory):
    nodes = {name: {"agent": agent} for name, agent in network.agents.items()}
    links = {
        f"{leaf}-{spine}": {"node1": leaf, "port1": f"swp{uplink}", "node2": spine, "port2": f"swp{downlink}"}
        for (leaf, uplink), (spine, downlink) in CABLES
    }
    capture = network.write(directory / "fabric.pcap")
    with notifying(capture, directory, {"topology": {"nodes": nodes, "links": links}}) as (_, messages):
        first = {message["id"]: message for message in reversed(messages)}
        return sorted(f"{message['severity']} {cause(message)}" for message in first.values())
