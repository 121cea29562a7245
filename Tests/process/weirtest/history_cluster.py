"""Sends counted samples to a cluster's history, and waits for its shards to settle."""

import contextlib
import time

from weirtest import send_udp, wait_until
from weirtest.clusters import Node
from weirtest.traffic import Agent, Client

COUNTS = "keys=agent&value=frames&n=1000&aggMode=sum"


class Sender(Client):
    def __init__(self, port):
        super().__init__()
        self.port, self.agents, self.rounds = port, [Agent(number) for number in range(32)], 0

    def turn(self):
        send_udp(self.port, [agent.flow_datagram() for agent in self.agents])
        self.rounds += 1
        time.sleep(0.02)

    def send_more(self):
        rounds = self.rounds
        wait_until("more datagrams are sent", lambda: self.rounds > rounds + 10)

    @property
    def expected(self):
        return {agent.address: 1000 * self.rounds for agent in self.agents}


@contextlib.contextmanager
def sending(cluster, **popen):
    ingest = Node("ingest", *cluster.addresses, *cluster.node_options, "--name=ingest-1", "--sflow-port=0", **popen)
    cluster.ingests.append(ingest)
    sender = Sender(int(ingest.ready["sflow"]))
    wait_until("the ingest node has the map", lambda: cluster.ingests[0].probe("/readyz") == 200)
    sender.start()
    try:
        sender.send_more()
        yield sender
        sender.send_more()
    finally:
        sender.stop()


def wait_settled(cluster, workers):
    cluster.wait_map(workers)
    wait_until(
        "no shard moves",
        lambda: not any(member.get("incomingShards") for member in cluster.front.status()["members"]),
        30,
    )
