"""Timed waits do not depend on the machine's clock. A process whose clock is ahead of the kernel's behaves as if the
clock were set back during each of its waits: one that has a wall-clock deadline takes that much longer."""

import pytest
from weirtest.clusters import *
from weirtest.traffic import *
from weirtest.wrong_clock import *

pytestmark = pytest.mark.skipif(not WrongClock.is_possible(), reason="no C compiler")

STEP_SECONDS = 500


def test_ingest_node_forwards(directory):
    with clustered(workers=1) as cluster:
        ingest = Node(
            "ingest",
            *cluster.addresses,
            "--name",
            "ingest-1",
            "--sflow-port",
            "0",
            env=WrongClock(directory, STEP_SECONDS).environment,
        )
        cluster.ingests.append(ingest)
        agent = Agent(0)

        def received():
            return cluster.front.json("/agents/json").get(agent.address, {}).get("sFlowDatagramsReceived")

        # Only the first datagram after a silence is forwarded without a wait.
        for count in range(1, 4):
            send_udp(int(ingest.ready["sflow"]), [agent.flow_datagram()])
            wait_equal("the worker has the datagram", received, count)


def test_history_is_written(directory):
    environment = WrongClock(directory, STEP_SECONDS).environment
    with serving("--sflow-port", "0", "--history-dir", directory / "history", env=environment) as server:
        agent = Agent(0)
        for _ in range(2):
            size = server.json("/history/json")["diskBytes"]
            send_udp(server.sflow, [agent.flow_datagram()])
            wait_until("the datagram is on disk", lambda size=size: server.json("/history/json")["diskBytes"] > size)
