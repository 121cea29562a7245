"""A shard moves while it receives custom flows, and samples whose data source is a bridge."""

import itertools
import json
import socket
import struct
import time

from weirtest import datagram, equal, framed, opaque, wait_until
from weirtest.clusters import clustered
from weirtest.traffic import Client, packet_sample

BRIDGE = 2 << 24 | 1000
CUSTOM_FLOW = framed(
    4300 << 12 | 1003, opaque("app") + struct.pack(">III", 1, 1, 1) + opaque("user") + bytes(4) + opaque("ann")
)


class Bridge(Client):
    """Sends samples like those of Open vSwitch, each with a custom flow."""

    def __init__(self, sender, port):
        super().__init__()
        self.sender, self.port, self.numbers = sender, port, itertools.count(1)

    def turn(self):
        number = next(self.numbers)
        sample = packet_sample(number, bytes([192, 0, 2, 1]), bytes([192, 0, 2, 2]), at=BRIDGE, ports=(3, 4))
        self.sender.sendto(datagram("10.0.0.1", number, sample, CUSTOM_FLOW, uptime=number), ("127.0.0.1", self.port))
        time.sleep(0.0005)


def test_moved_samples(directory):
    (directory / "define.json").write_text(json.dumps({"flows": {"all": {"value": "frames", "t": 60}}}))
    with (
        clustered(workers=1, options=["--define", directory / "define.json", "--shards", 16]) as cluster,
        socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender,
    ):
        bridge = Bridge(sender, int(cluster.add_ingest("ingest-1", "--sflow-port", "0").ready["sflow"]))
        bridge.start()
        try:
            wait_until("samples arrive", lambda: cluster.front.json("/dump/ALL/all/json"))
            successor = cluster.add_worker("worker-2")
            cluster.wait_map(2)
            cluster.workers[0].terminate(60)
            cluster.wait_map(1)
            equal("no shard is lost", cluster.front.status()["lostShards"], 0)
            equal("no transfer is repeated", [line for line in successor.errors if "shard=" in line], [])
        finally:
            bridge.stop()
