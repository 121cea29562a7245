"""The host of the leader and of one worker is cut off and returns, again and again. With two replicas, the cluster must
count the same datagrams as a single process. The moments and durations of the partitions depend on the seed."""

import shutil

import pytest
from weirtest.clusters import *
from weirtest.hosts import bridged_hosts
from weirtest.partitions import COORDINATOR_PORT, HostedCoordinator, HostedEtcd
from weirtest.traffic import *

PARTITIONS = int(os.environ.get("PARTITIONS", "2"))
# With seven, two missing workers are less than the third at which the leader freezes the shard map in any case.
WORKERS = int(os.environ.get("WORKERS", 7 if SEED % 2 else 3))
AGENTS = 100


class TeeTraffic(Traffic):
    """Sends each datagram to a single process, and to the ingest node of its agent."""

    def __init__(self, single: Server, ingests: list[Node]) -> None:
        super().__init__(single.sflow, AGENTS, AGENTS + Traffic.SLOTS)
        self.ingest_ports = [int(node.ready["sflow"]) for node in ingests]

    def send(self, sender, datagram):
        super().send(sender, datagram)
        # Byte 11 is the last one of the agent's address.
        sender.sendto(datagram, ("127.0.0.1", self.ingest_ports[datagram[11] % len(self.ingest_ports)]))


def coordinator_options(hosts):
    return [word for host in hosts for word in ("--coordinator", f"{host.address}:{COORDINATOR_PORT}")]


def counters(server):
    varying = {"sFlowDatagramSource", "firstSeen", "lastSeen"}
    return {
        address: {name: value for name, value in agent.items() if name not in varying}
        for address, agent in server.json("/agents/json").items()
    }


def replicated_leader(cluster):
    """The leader, if all nodes have joined it and any one worker may fail."""
    for node in cluster.coordinators:
        if (
            node.leads
            and "sflow_cluster_shards_unreplicated 0" in node.get("/prometheus/cluster/txt").text.splitlines()
        ):
            joined = {member["name"] for member in node.status()["members"] if member["state"] == "up"}
            return node if joined >= {member.name for member in cluster.workers + cluster.ingests} else None
    return None


def compare(what, cluster, single, traffic):
    leader = wait_until(
        "all nodes have joined, and each shard has two replicas", lambda: replicated_leader(cluster), 60
    )
    traffic.pause()
    with contextlib.suppress(Late):
        wait_until("the counters are equal", lambda: counters(leader) == counters(single), 40)
    seen, expected = counters(leader), counters(single)
    missing = traffic.sent - sum(agent["sFlowDatagramsReceived"] for agent in seen.values())
    traffic.go_on()
    differing = [(seen.get(address), agent) for address, agent in expected.items() if seen.get(address) != agent]
    check(
        f"{what}: the counters equal those of a single process",
        len(expected) == AGENTS and seen == expected,
        lambda: f"{len(differing)} agents differ, {missing} datagrams are missing: {differing[:1]}",
    )
    return leader


@pytest.mark.timeout(60 + 90 * PARTITIONS)
def test_leader_and_worker_cut_off(directory):
    if not shutil.which("etcd"):
        pytest.skip("no etcd on the path")
    choices = random.Random(SEED)
    stable, *exposed = hosts = bridged_hosts(3)
    (directory / "secret").write_text("0123456789abcdef-secret")
    secret = ["--cluster-secret-file", directory / "secret"]
    with (
        HostedEtcd(stable, directory) as etcd,
        clustered(workers=0, coordinators=0, node_options=secret) as cluster,
        serving("--sflow-port", "0") as single,
    ):
        for number, host in enumerate(exposed, 1):
            cluster.coordinators.append(
                HostedCoordinator(
                    host,
                    etcd.store,
                    "--name",
                    f"coordinator-{number}",
                    "--replicas",
                    2,
                    "--min-workers",
                    WORKERS,
                    "--shards",
                    256,
                    *secret,
                )
            )
            wait_until("the first coordinator leads", lambda: cluster.front.leads, 20)

        # A Kubernetes service sends each connection to a random coordinator, including one that is cut off.
        def service():
            return coordinator_options(choices.sample(exposed * 4, 8))

        for number, host in enumerate(hosts + [stable] * (WORKERS - 3), 1):
            with host.entered():
                cluster.add_worker(f"worker-{number}", "--executors", 1, addresses=service())
        # In each partition, one ingest node knows only the coordinator that is cut off, and does not find the new
        # leader.
        for number, addresses in enumerate([service(), *(coordinator_options([host]) for host in exposed)], 1):
            cluster.ingests.append(
                Node("ingest", *addresses, *secret, "--name", f"ingest-{number}", "--sflow-port", "0")
            )
        traffic = TeeTraffic(single, cluster.ingests)
        traffic.start()
        try:
            leader = compare("at the start", cluster, single, traffic)
            for number in range(PARTITIONS):
                # The durations are the input: the long ones outlast every timeout, the others end during the failover
                # or the moves.
                duration = choices.uniform(1, 18) if number % 2 else choices.uniform(18, 22)
                time.sleep(choices.uniform(0, 2))
                print(time.strftime("%T"), "cut", leader.name)
                leader.host.cut()
                time.sleep(duration)
                leader.host.heal()
                leader = compare(f"partition {number + 1}, {duration:.1f} s", cluster, single, traffic)
        finally:
            traffic.stop()
            print(cluster.log())
