"""Every shipped alert fires on the metrics of a real Weir that has the failure. recording.py extends them in time."""

import contextlib
import pathlib
import resource
import shutil
import signal
import socket
import tempfile
import threading
import time

import pytest
import yaml
from alerts.support import QUIET, SECRET, Switch, hooks, put, threshold
from protection.support import BGP, SERVER, ongoing, policy
from weirtest import counters_sample, datagram, send_udp, serving, wait_until
from weirtest.clusters import Coordinator, Etcd, add_foreign_worker, clustered
from weirtest.etcd_access import encoded
from weirtest.floods import Flood, border
from weirtest.monitoring import PROMTOOL
from weirtest.pod_watcher import watching
from weirtest.switches import interface
from weirtest.tables import Peer
from weirtest.traffic import packet_sample
from weirtest.wrong_clock import WrongClock

from .recording import RULES, Recording

SCENARIOS = {}


def scenario(*alerts):
    def register(function):
        SCENARIOS[function] = set(alerts)
        return function

    return register


class Agents(threading.Thread):
    """Switches with one 100 Gb/s port each, whose counters and uptimes advance in step."""

    POLL_SECONDS = 0.5
    FRAMES_AT_LINE_RATE = 12_500_000 * POLL_SECONDS

    def __init__(self, port):
        super().__init__(daemon=True)
        self.port = port
        self.count = 4
        self.utilization = 0.5
        self.errors_per_poll = 0
        self.start()

    def run(self):
        frames = errors = poll = 0
        while True:
            time.sleep(self.POLL_SECONDS)
            poll += 1
            frames += int(self.utilization * self.FRAMES_AT_LINE_RATE)
            errors += self.errors_per_poll
            sample = counters_sample(poll, 0, 1, interface(1, received=frames, errors=errors))
            uptime = int(1000 * poll * self.POLL_SECONDS)
            send_udp(self.port, [datagram(f"192.0.2.{n + 1}", poll, sample, uptime=uptime) for n in range(self.count)])


def add_ingest(cluster, name, *options):
    node = cluster.add_ingest(name, "--sflow-port", "0", *options)
    wait_until("the ingest node is ready", lambda: node.probe("/readyz") == 200)
    return int(node.ready["sflow"])


@contextlib.contextmanager
def healthy_server(recording, *options):
    with serving(*SERVER, *options, **QUIET) as server, Switch(server.sflow) as switch:
        recording.watch(server)
        recording.record_healthy()
        yield server, switch


@contextlib.contextmanager
def healthy_cluster(recording, **options):
    with clustered(**options) as cluster, Switch(add_ingest(cluster, "ingest-1")):
        recording.watch(cluster.front)
        recording.record_healthy()
        yield cluster


@scenario("WeirDown", "WeirScrapeFailing")
def lost_targets(recording):
    with healthy_server(recording) as (server, _), serving(*SERVER) as dead:
        dead.kill()
        recording.targets["weir-bgp"] = dead
        recording.record(6, "WeirScrapeFailing")
        recording.watch(server)
        recording.record_healthy(1)
        del recording.targets["weir-interfaces"]
        recording.record(6, "WeirScrapeFailing")
        recording.targets.clear()
        recording.record(3, "WeirDown")
        recording.watch(server)
        recording.record_healthy(1)
        server.kill()
        recording.record(10, "WeirDown")
        recording.expect(".+", ["WeirDown"])


@scenario("WeirNotificationsFailing")
def failed_paging(recording):
    retries = "sflow_notifications_retries_total"
    with hooks() as hook, healthy_server(recording) as (server, switch):
        put(
            server,
            "/notification/pager/json",
            url=hook.url("pagerduty"),
            format="pagerduty",
            key=SECRET,
            problems=False,
        )
        threshold(server, "pager")
        recording.record_healthy(5)
        hook.statuses["pagerduty"] = 503
        switch.fast = {1}
        recording.record(6, "WeirNotificationsFailing", once=lambda now: now[retries], growing=[retries])
        hook.statuses.clear()
        recording.record_healthy(4, once=lambda now: not now["sflow_notifications_queued"])
        # PagerDuty rejects an invalid key with 400.
        put(
            server,
            "/notification/typo/json",
            url=hook.url("pagerduty"),
            format="pagerduty",
            key="wrong",
            problems=False,
        )
        threshold(server, "typo", name="second")
        recording.record(6, "WeirNotificationsFailing", once=lambda now: now[retries + '{destination="typo"'])


@scenario("WeirWorkloadSourceDown")
def rejected_kubernetes_token(recording):
    with tempfile.TemporaryDirectory() as folder, watching(pathlib.Path(folder), []) as (api, server):
        recording.watch(server)
        api.events.put(None)
        up = 'sflow_workload_source_up{source="kubernetes"'
        recording.record(6, once=lambda now: now[up])
        api.may_watch = False
        api.events.put(None)
        recording.record(6, "WeirWorkloadSourceDown", once=lambda now: not now[up])


@scenario("WeirHistoryStorageFailing")
def failing_history_disk(recording):
    with healthy_server(recording, "--history-dir", recording.directory / "history") as (server, _):
        up = 'sflow_history_storage_up{storage="disk"'
        recording.record(6, once=lambda now: now[up])
        resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (10, 10))
        recording.record(6, "WeirHistoryStorageFailing", once=lambda now: not now[up])


@scenario("WeirDefinitionsDamaged", "WeirDestinationMissing")
def damaged_destinations(recording):
    data = recording.directory / "data"
    with hooks() as hook:
        with healthy_server(recording, "--data-dir", data) as (server, _):
            put(server, "/notification/pager/json", url=hook.url("pager"), problems=False)
            threshold(server, "pager")
        (data / "notifications.json").write_text("{")
        # The first start moves the file aside. The second must still report it.
        with serving(*SERVER, "--data-dir", data):
            pass
        with serving(*SERVER, "--data-dir", data, **QUIET) as server, Switch(server.sflow):
            recording.watch(server)
            recording.record(6, "WeirDefinitionsDamaged", "WeirDestinationMissing")
            put(server, "/notification/pager/json", url=hook.url("pager"), problems=False)
            (data / "notifications.json.damaged-1").unlink()
            recording.record_healthy()


@scenario("WeirCopyNotPromoted")
def unpromoted_copy(recording):
    data = recording.directory / "data"
    data.mkdir()
    (data / "promotion.json").write_text('{"promoted":false}')
    with serving(*SERVER, "--data-dir", data, **QUIET) as server, Switch(server.sflow):
        recording.watch(server)
        recording.record(6, "WeirCopyNotPromoted")
        server.ask("/promote", "POST")
        recording.record_healthy()


@scenario("WeirReceivesNothing")
def no_usable_sflow(recording):
    with serving(*SERVER, "--sflow-allow-agents", "10.0.0.0/8") as server:
        recording.watch(server)
        recording.record(11, "WeirReceivesNothing")
        with Switch(server.sflow):
            recording.record_healthy()
        # These agents are not allowed.
        Agents(server.sflow)
        rejected = "sflow_analyzer_sflow_datagrams_rejected"
        recording.wait(lambda now: now[rejected])
        recording.record(11, "WeirReceivesNothing", growing=[rejected])


@scenario("InterfaceBusy", "InterfaceErrors", "FabricTrafficHalved", "WeirAgentsGone")
def failing_fabric(recording):
    with serving(*SERVER, "--metrics-timeout-min", "3") as server:
        agents = Agents(server.sflow)
        recording.watch(server)

        def utilization(now):
            return now["sflow_ifinutilization"] / agents.count

        recording.record_healthy(once=lambda now: 45 < utilization(now) < 55)
        agents.utilization = 0.95
        recording.record(11, "InterfaceBusy", once=lambda now: utilization(now) > 92)
        agents.utilization = 0.1
        recording.record(6, "FabricTrafficHalved", once=lambda now: 0 < utilization(now) < 15)
        agents.errors_per_poll = 5
        recording.record(11, "InterfaceErrors", once=lambda now: now["sflow_ifinerrors"])
        agents.count = 2
        recording.record(6, "WeirAgentsGone", once=lambda now: now["sflow_analyzer_agents"] == 2)


@scenario("WeirEventsLost")
def too_many_events(recording):
    with healthy_server(recording) as (server, _):
        put(server, "/flow/source/json", keys="ipsource", value="bytes")
        put(server, "/threshold/any/json", metric="source", value=1, byFlow=True, timeout=600)
        # More flows than can exceed thresholds at one agent.
        samples = [packet_sample(n, n.to_bytes(4, "big"), bytes(4), at=1 + n // 5) for n in range(20_000)]
        send_udp(server.sflow, [datagram("192.0.2.1", n, *samples[10 * n : 10 * n + 10]) for n in range(2000)])
        recording.record(1, "WeirEventsLost", once=lambda now: now["sflow_analyzer_events_lost"])


@scenario("WeirAttack", "WeirSessionDown", "WeirMitigationNotActive", "WeirMitigationStale")
def router_fails_during_attack(recording):
    mitigations = "sflow_protection_mitigations{state="
    with healthy_server(recording, *BGP) as (server, _):
        put(server, "/protection/json", **policy(hold=60))
        put(server, "/bgp/neighbor/edge1/json", **{"address": "127.0.0.8", "as": 65000})
        recording.record(3, "WeirSessionDown", once=lambda now: now["sflow_ddos_protect_connections_configured"])
        peer = Peer(int(server.ready["bgp"]), 65000, "127.0.0.8", flowspec=True)
        recording.record_healthy(once=lambda now: now["sflow_bgp_neighbor_up"])
        with border(server.sflow, Flood("ntp", "192.0.2.7", 300_000)):
            recording.record(3, "WeirAttack", once=lambda now: now[mitigations + '"active"'])
            wait_until("the delivery is recorded", lambda: ongoing(server)["ntp_192.0.2.7"]["actions"][0]["routers"])
            peer.socket.shutdown(socket.SHUT_RDWR)
            peer.close()
            recording.wait(lambda now: now[mitigations + '"failed"'])
            recording.record(3, "WeirSessionDown", "WeirMitigationNotActive")
            server.ask("/protection/mitigations/json", "DELETE")
            recording.record(1, "WeirMitigationStale", once=lambda now: now["sflow_protection_stale_mitigations"])


@scenario("WeirUnreplicated", "WeirMemberSilent", "WeirIncomplete", "WeirDetectionPartial")
def workers_crash(recording):
    with healthy_cluster(recording, workers=2, replicas=2, options=["--protect", "192.0.2.0/24"]) as cluster:
        cluster.workers[0].kill()
        recording.record(11, "WeirUnreplicated", once=lambda now: now["sflow_cluster_shards_unreplicated"])
        cluster.workers[1].kill()
        recording.wait(lambda now: now["sflow_cluster_shards_missing"] and now["sflow_protection_partial"])
        recording.record(3, "WeirIncomplete", "WeirDetectionPartial")
        recording.record(2, once=lambda now: now['sflow_cluster_member_silence_seconds{name="worker-1"'] > 10)
        recording.expect("WeirMemberSilent", ["WeirMemberSilent"])


@scenario("WeirFrozen", "WeirMemberBehind")
def workers_hang(recording):
    with healthy_cluster(recording, workers=2) as cluster:
        # The other jobs would wait for the workers.
        recording.targets = {"weir-cluster": cluster.front}
        for worker in cluster.workers:
            worker.signal(signal.SIGSTOP)
        recording.record(0.5, "WeirFrozen", once=lambda now: now["sflow_cluster_frozen"])

        def lags_under_load(now):
            send_udp(int(cluster.ingests[0].ready["sflow"]), [datagram("192.0.2.1", 1) + bytes(8000)] * 100)
            return now['sflow_cluster_member_lag_seconds{name="ingest-1"'] > 1

        recording.record(2, "WeirMemberBehind", once=lags_under_load)


@scenario("WeirDropsDatagrams", "WeirMemberDrops", "WeirIngestNodeGone")
def ingest_nodes_fail(recording):
    with healthy_cluster(recording, workers=1) as cluster:
        port = add_ingest(cluster, "ingest-2", "--sflow-rcvbuf", "4K")

        def overflow():
            cluster.ingests[1].signal(signal.SIGSTOP)
            send_udp(port, [bytes(1400)] * 100)
            cluster.ingests[1].signal(signal.SIGCONT)
            # The kernel reports its drops with the next datagram.
            Agents(port)

        recording.record_healthy(once=lambda now: now["sflow_cluster_member_up"] == 3)
        drops = ["sflow_analyzer_discarded_datagrams", "sflow_cluster_member_dropped_total"]
        recording.record(6, "WeirDropsDatagrams", "WeirMemberDrops", action=overflow, growing=drops)
        cluster.ingests[1].kill()
        recording.record(3, "WeirIngestNodeGone", once=lambda now: "ingest-2" not in str(now.values))
        recording.record_healthy()
        cluster.ingests[0].terminate()
        recording.record(3, "WeirIngestNodeGone", once=lambda now: "ingest-1" not in str(now.values))


@scenario("WeirWrongClock")
def leader_restarts_with_wrong_clock(recording):
    if not WrongClock.is_possible():
        pytest.skip("no C compiler")
    clock = WrongClock(recording.directory, 70)
    with healthy_cluster(recording, workers=1) as cluster:
        options = ["--cluster-port", cluster.front.cluster, *cluster.options]
        cluster.front.terminate()
        cluster.coordinators.append(Coordinator(cluster.store, *options, env=clock.environment))
        recording.watch(cluster.front)
        recording.record(2, "WeirWrongClock", once=lambda now: now["sflow_cluster_member_clock_ahead_seconds"])


@scenario("WeirNoStandbyCoordinator")
def standby_crashes(recording):
    up, gone = (f'sflow_cluster_coordinators{{state="{state}"' for state in ("up", "gone"))
    with healthy_cluster(recording, workers=1) as cluster:
        scaled_in, crashing = (cluster.add_coordinator(name) for name in ("coordinator-2", "coordinator-3"))
        recording.wait(lambda now: now[up] == 3)
        crashing.kill()
        recording.record_healthy(5, once=lambda now: now[gone])
        scaled_in.terminate()
        recording.record(3, "WeirNoStandbyCoordinator", once=lambda now: now[up] == 1)


@scenario("WeirNodeRefused")
def worker_has_a_foreign_volume(recording):
    with healthy_cluster(recording, workers=1) as cluster:
        add_foreign_worker(cluster, recording.directory / "volume")
        recording.record(6, "WeirNodeRefused", once=lambda now: now["sflow_cluster_refused_nodes"])


@scenario("WeirStoreAlmostFull", "WeirNoLeader")
def etcd_fails(recording):
    if not shutil.which("etcd"):
        pytest.skip("etcd is not installed")
    with (
        Etcd(recording.directory, "--quota-backend-bytes", str(8 << 20)) as etcd,
        healthy_cluster(recording, workers=1, store=etcd.store),
    ):
        for number in range(85):
            etcd.call("/v3/kv/put", {"key": encoded(f"/other/{number}"), "value": encoded("x" * 64_000)})
        recording.record(3, "WeirStoreAlmostFull", once=lambda now: 0 < now["sflow_cluster_store_free_bytes"] < 3 << 20)
        etcd.kill()
        recording.record(2, "WeirNoLeader", once=lambda now: not now["sflow_cluster_leader_info"])


@scenario("WeirDefinitionsNearLimit", "WeirStoreMaintenanceFailing")
def cluttered_store(recording):
    with healthy_cluster(recording, workers=1) as cluster:
        # It has the name of an unused chunk, but cannot be deleted like a file.
        pathlib.Path(cluster.store.removeprefix("file:"), f"definitions-{'0' * 12}-{'0' * 32}.value").mkdir()
        put(cluster.front, "/flow/any/json", value="bytes")
        failing = "sflow_cluster_store_maintenance_failing"
        recording.record(16, "WeirStoreMaintenanceFailing", once=lambda now: now[failing])
        for number in range(4):
            put(cluster.front, f"/map/large{number}/json", label=[f"{n:01000}" for n in range(27_000)])
        size = "sflow_cluster_definitions_bytes"
        recording.record(11, "WeirDefinitionsNearLimit", once=lambda now: now[size] > 108e6)


@pytest.mark.skipif(not PROMTOOL, reason="Prometheus is not installed")
@pytest.mark.parametrize("failure", SCENARIOS)
def test_alerts_fire(directory, failure):
    recording = Recording(directory)
    failure(recording)
    recording.evaluate(PROMTOOL)
    assert recording.tested_alerts == SCENARIOS[failure]


def test_every_alert_has_a_scenario():
    groups = yaml.safe_load(RULES.read_text())["groups"]
    alerts = {rule["alert"] for group in groups for rule in group["rules"] if "alert" in rule}
    assert alerts == set().union(*SCENARIOS.values())
