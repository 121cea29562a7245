"""A shard moves between this version and the released ones while it receives samples that they count differently."""

import itertools
import json
import os
import socket
import struct
import time

from weirtest import datagram, equal, framed, opaque, wait_until, weir
from weirtest.clusters import clustered
from weirtest.releases import RELEASES, mixed_with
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


@mixed_with(RELEASES)
def test_mixed_workers(directory, release):
    current = weir()
    released = release.unpack(directory)
    (directory / "define.json").write_text(json.dumps({"flows": {"all": {"value": "frames", "t": 60}}}))
    os.environ["WEIR"] = str(released)
    with (
        clustered(workers=1, options=["--define", directory / "define.json", "--shards", 16]) as cluster,
        socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender,
    ):
        bridge = Bridge(sender, int(cluster.add_ingest("ingest-1", "--sflow-port", "0").ready["sflow"]))
        bridge.start()
        try:
            wait_until("samples arrive", lambda: cluster.front.json("/dump/ALL/all/json"))
            for number, (what, program) in enumerate(
                [("to this version", current), ("to the release", str(released))], 2
            ):
                os.environ["WEIR"] = program
                cluster.add_worker(f"worker-{number}")
                cluster.wait_map(2)
                cluster.workers[-2].terminate(60)
                cluster.wait_map(1)
                equal(f"{what}: no shard is lost", cluster.front.status()["lostShards"], 0)
                equal(
                    f"{what}: no transfer is repeated",
                    [line for line in cluster.workers[-1].errors if "shard=" in line],
                    [],
                )
        finally:
            bridge.stop()
