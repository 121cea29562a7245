"""Events that only one node has when the cluster gives up on it: they are counted as lost."""

import shutil

import pytest
from weirtest.clusters import *
from weirtest.links import Link
from weirtest.traffic import SPEED, THRESHOLD

from cluster.threshold_events import AGENTS, events, events_after


def start_ingest(cluster):
    wait_equal(
        "the threshold is defined",
        lambda: cluster.front.ask("/threshold/busy/json", "PUT", body=json.dumps(THRESHOLD)).status,
        204,
    )
    ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
    wait_until("the ingest node is ready", lambda: ingest.probe("/readyz") == 200)
    return int(ingest.ready["sflow"])


def exceed_threshold(port, network):
    """Causes one event for each agent of 10.0.`network`.0/24."""
    send_udp(
        port,
        [
            datagram(
                f"10.0.{network}.{agent}",
                poll,
                counters_sample(poll, 0, 1, generic_interface(1, SPEED, poll * SPEED // 20)),
                uptime=1 + 500 * poll,
            )
            for poll in (1, 2)
            for agent in range(AGENTS)
        ],
    )


def logged(node, text):
    return sum(text in line for line in node.errors)


def test_worker_that_lost_its_shards():
    # The only owner of a shard is awaited for ten times this long while it receives datagrams.
    with clustered(workers=0, options=["--min-workers", 2, "--freeze-max", 1]) as cluster:
        front, link = cluster.front, Link(cluster.front.cluster)
        cluster.add_worker("worker-1")
        cluster.add_worker("worker-2", addresses=["--coordinator", f"127.0.0.1:{link.port}"])
        cluster.wait_map(2)
        port = start_ingest(cluster)
        link.cut()
        exceed_threshold(port, 1)
        cluster.wait_map(1, 40)
        check("some events are only at the worker that is cut off", len(events(front)) < AGENTS)
        link.heal()
        wait_equal(
            "they are counted when it rejoins",
            lambda: len(events(front)) + front.json("/analyzer/json")["eventsLost"],
            AGENTS,
            30,
        )


@pytest.mark.skipif(not shutil.which("etcd"), reason="etcd is not installed")
def test_lagging_follower_is_elected_after_the_store_lost_its_data(directory):
    with Etcd(directory) as etcd, clustered(workers=1, coordinators=2, store=etcd.store) as cluster:
        port = start_ingest(cluster)
        exceed_threshold(port, 1)
        wait_equal("the first events are replicated", lambda: len(events(cluster.front)), AGENTS)
        # On a busy machine the leader may have changed by now, and may have dropped its follower before.
        leader = wait_until("a leader", lambda: next((node for node in cluster.coordinators if node.leads), None))
        [follower] = [node for node in cluster.coordinators if node is not leader]
        drops, elections = logged(leader, "stopped replicating events"), logged(follower, "Elected leader")
        follower.signal(signal.SIGSTOP)
        wait_until("the leader drops its follower", lambda: logged(leader, "stopped replicating events") > drops, 30)
        exceed_threshold(port, 2)
        wait_equal("it continues alone", lambda: len(events(leader)), 2 * AGENTS)
        last = wait_until("the last event", lambda: events(leader))[0]["eventID"]

        leader.signal(signal.SIGSTOP)
        etcd.kill()
        shutil.rmtree(directory / "etcd")
        etcd.start()
        follower.signal(signal.SIGCONT)
        wait_until("the follower is elected", lambda: logged(follower, "Elected leader") > elections, 60)
        leader.signal(signal.SIGCONT)
        exceed_threshold(port, 3)
        wait_equal("new events arrive", lambda: len(events(follower)), 2 * AGENTS, 60)
        wait_equal("the others are counted as lost", lambda: follower.json("/analyzer/json")["eventsLost"], AGENTS, 30)
        wait_equal("a client is notified of that", lambda: events_after(follower, last)[1], 1)
        later, _ = events_after(follower, last)
        equal("and gets exactly the new ones", [event["agent"][:7] for event in later], ["10.0.3."] * AGENTS)
