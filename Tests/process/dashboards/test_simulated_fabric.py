"""Prometheus scrapes Weir with deploy/prometheus while the simulator sends steady traffic, and every panel of
deploy/grafana is compared with the simulator's truth."""

import re

import pytest
from protection.support import ALLOW_LIST, put
from weirtest.bgp_options import BGP
from weirtest.clusters import *
from weirtest.faults import simulate_faults
from weirtest.monitoring import PROMETHEUS, ask, configuration, prometheus, value

from . import expected
from .panels import BOARDS, PANELS, STATS
from .truth import OPTIONS, TOPOLOGY, Truth, write_database

pytestmark = [pytest.mark.timeout(240), pytest.mark.skipif(not PROMETHEUS, reason="Prometheus is not installed")]

CAPTURE_SECONDS, SMOOTHING_SECONDS, RATE_INTERVAL = 10, 2, "4s"
PROTECTION = {
    "groups": {"rack": {"prefixes": ["10.1.3.3/32"]}},
    "mode": "automatic",
    "actions": ["discard"],
    "thresholds": {"udp": {"packets": 2000}},
}


class Monitored:
    """A server or coordinator that Prometheus scrapes every second."""

    def __init__(self, ends, directory, front, cluster=None):
        self.ends, self.front, self.cluster = ends, front, cluster
        self.instance, self.version = f"127.0.0.1:{front.http}", expected.version()
        self.started = self.adopted = None
        put(front, "/bgp/neighbor/edge1/json", {"address": "127.0.0.1", "as": 65000, "id": "10.0.0.1"})
        put(front, "/bgp/neighbor/edge2/json", {"address": "127.0.0.2", "as": 65000})
        jobs = configuration(directory, front.http, seconds=1, smoothing=SMOOTHING_SECONDS)
        self.port = ends.enter_context(prometheus(directory))
        self.faults = simulate_faults(directory / "truth.pcap", *OPTIONS, "--duration", CAPTURE_SECONDS)
        self.truth = Truth(directory / "truth.pcap", CAPTURE_SECONDS)

        def scraped():
            targets = (ask(self.port, "targets") or {"data": {"activeTargets": []}})["data"]["activeTargets"]
            return (
                {one["labels"]["job"] for one in targets} == jobs
                and all(one["health"] != "unknown" for one in targets)
                and targets
            )

        labels = [target["labels"] for target in wait_until("every target is scraped", scraped, 30)]
        self.scrapes = [
            f"{one['job']} {one.get('aggregation', '')}".strip()
            for one in labels
            if cluster or one["job"] != "weir-cluster"
        ]
        self.first_scrape = wait_until(
            "a scrape is stored", lambda: value(self.port, 'up{job="weir-flows-source-networks"}[1h]')
        )[0]["values"][0][0]

    def adopt_topology(self):
        put(self.front, "/topology/json", TOPOLOGY)
        self.adopted = time.time()

    def start_traffic(self, sflow):
        put(self.front, "/protection/json", PROTECTION)
        put(self.front, "/bgp/flow/ntp/json", {"match": {"destination": "203.0.113.7"}, "then": {"traffic-rate": "0"}})
        put(
            self.front,
            "/bgp/route/json",
            {f"r{host}": {"prefix": f"203.0.113.{host}", "nexthop": "198.51.100.66"} for host in (1, 2, 3)},
        )
        for speaker in self.cluster.coordinators if self.cluster else [self.front]:
            router = self.ends.enter_context(serving(*BGP, "--sflow-port", "0"))
            put(
                router,
                "/bgp/neighbor/weir/json",
                {"address": "127.0.0.1", "as": 65000, "port": int(speaker.ready["bgp"])},
            )
        self.ends.enter_context(running("simulate", *OPTIONS, "--target", f"127.0.0.1:{sflow}"))
        self.started = time.time()

    def shares(self, now):
        """The parts of the scraped time with traffic, without and with a topology. Smoothing delays the traffic."""
        begin = self.started + SMOOTHING_SECONDS
        change = max(begin, self.adopted or now)
        return (change - begin) / (now - self.first_scrape), (now - change) / (now - self.first_scrape)

    def truths(self, now):
        truth, has_topology = self.truth, self.adopted is not None
        leader = self.cluster.coordinators[0] if self.cluster else self.front
        known = self.front.json("/topology/json" if has_topology else "/topology/discovered/json").get("links", {})
        links = {(link[f"node{end}"], link[f"port{end}"]): name for name, link in known.items() for end in "12"}
        boards = {
            "interfaces": expected.interfaces(truth, has_topology),
            "flows": expected.flows(truth, has_topology),
            "countries": expected.countries(truth, has_topology, not self.cluster, self.shares(now)),
            "fabric": expected.fabric(self.faults, self.started, now, links),
            # This fabric has no RDMA: see test_gpu_jobs.py.
            "jobs": {panel["title"]: {"": 0} if panel["type"] == "stat" else {} for panel in BOARDS["jobs"]["panels"]}
            | {"Analysis": {"": "Active"}},
            "protection": expected.protection(truth),
            "routing": expected.routing(self.instance),
            "health": expected.health(
                truth, self.instance, self.scrapes, leader.resident_megabytes() * 2**20, self.version
            ),
            "cluster": expected.cluster(truth, leader.status())
            if self.cluster
            else {panel["title"]: {} for panel in BOARDS["cluster"]["panels"]},
        }
        return {f"{board}: {title}": shown for board, panels in boards.items() for title, shown in panels.items()}

    def read(self, panels, now):
        return {name: panel.read(self.port, now, RATE_INTERVAL) for name, panel in panels.items()}

    def check_panels(self, state):
        """All panels must be right at the same moment: one that overcounts passes the true value while the rates are
        rising."""
        assert set(self.truths(time.time())) == set(PANELS), "every panel needs an expectation in expected.py"
        wrong = list(PANELS)

        def differences(names):
            # A scrape that is in progress will add samples with its start time.
            now = time.time() - 1
            truths, shown = self.truths(now), self.read({name: PANELS[name] for name in names}, now)
            return {
                name: f"{values} instead of {truths[name]}" for name, values in shown.items() if truths[name] != values
            }

        def are_right():
            nonlocal wrong
            # Queries are saved while a panel that was wrong still is.
            wrong = list(differences(wrong[:1]) or differences(PANELS))
            return not wrong

        began = time.monotonic()
        try:
            wait_until(f"{state}: every panel shows the truth", are_right, 40)
        except Late as late:
            raise Late(
                "\n".join([str(late), *(f"{name}: {text}" for name, text in differences(PANELS).items())])
            ) from None
        figure(f"seconds until {len(PANELS)} panels are right, {state}", round(time.monotonic() - began))

    def check_green(self, state, green, **texts):
        """Waits until only the stat panels in `green` look healthy, and the panels in `texts` show these texts."""

        def seen():
            shown = self.read(STATS, time.time())
            return (
                {name for name, values in shown.items() if "green" in STATS[name].colors(values)},
                {name: shown[name].get("") for name in texts},
            )

        wait_equal(f"{state}: green panels and states", seen, (green, texts), 30)

    def check_variables(self):
        for name, board in BOARDS.items():
            for variable in board["templating"]["list"][1:]:
                metric, label = re.fullmatch(r"label_values\((\w+), (\w+)\)", variable["query"]["query"]).groups()
                others = {"instance": {self.instance}, "gpu_job": set()}
                truth = others[label] if label in others else {getattr(port, label) for port in self.truth.speeds}
                equal(
                    f"{name}: ${variable['name']}",
                    set(ask(self.port, f"label/{label}/values", **{"match[]": metric})["data"]),
                    truth,
                )
        for variable, choice in {"host": "leaf1", "agent": "10.0.1.1"}.items():
            shown = PANELS["interfaces: Inbound traffic by agent"].read(
                self.port, time.time(), RATE_INTERVAL, **{variable: choice}
            )
            equal(f"${variable} selects", list(shown), ["leaf1 (10.0.1.1)"])


def test_single_server(directory):
    database = write_database(directory / "racks.mmdb")
    with (
        serving(*BGP, *ALLOW_LIST, "--sflow-port", "0", "--geo-country", database, "--geo-asn", database) as server,
        contextlib.ExitStack() as ends,
    ):
        monitored = Monitored(ends, directory, server)
        monitored.check_green(
            "without sFlow",
            {"health: Scrapes", "health: Results", "health: Kernel drops, last hour"},
            **{"fabric: Checks": "No sFlow", "protection: Detection": "Disabled"},
        )
        monitored.start_traffic(server.sflow)
        monitored.check_panels("without a topology")
        monitored.adopt_topology()
        monitored.check_panels("with a topology")
        monitored.check_variables()
        server.kill()
        monitored.check_green("without Weir", set(), **{"health: Scrapes": "Failing", "health: Results": "Partial"})


@pytest.mark.load_sensitive
def test_cluster(directory):
    """Prometheus scrapes the coordinator that is not the leader. There are no address databases."""
    with (
        clustered(workers=2, replicas=2, options=["--prometheus-type", *BGP]) as cluster,
        contextlib.ExitStack() as ends,
    ):
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0", *ALLOW_LIST)
        follower = cluster.add_coordinator("coordinator-2")
        wait_until("the follower knows the leader", lambda: follower.status().get("leader"), 20)
        monitored = Monitored(ends, directory, follower, cluster)
        monitored.adopt_topology()
        monitored.start_traffic(ingest.ready["sflow"])
        monitored.check_panels("healthy")
        for worker in cluster.workers:
            worker.kill()
        monitored.check_green(
            "without workers",
            {"health: Scrapes", "health: Kernel drops, last hour"},
            **{
                "health: Results": "Partial",
                "protection: Detection": "Partial",
                "interfaces: Traffic into the fabric": None,
            },
        )
