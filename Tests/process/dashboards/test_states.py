"""The options of the panels, and their values in states that the simulated fabric does not reach within a minute."""

import subprocess

import pytest
from weirtest import CAPTURE_START, ROOT, check, equal, wait_until
from weirtest.monitoring import PROMETHEUS, PROMTOOL, dashboards, prometheus, value

from .panels import BOARDS, PANELS, STATS, Near

STEP, STEPS = 15, 240
NETWORKS = 'job="weir-flows-source-networks"'
RECEIVING = {"sflow_analyzer_received_datagrams": range(STEPS)}
PORT_1, PORT_2 = 'agent="10.0.0.1",datasource="1"', 'agent="10.0.0.2",datasource="7"'
LEADER = {'sflow_cluster_leader_info{name="a"}': 1}


def per_second(rate):
    return range(0, rate * STEP * STEPS, rate * STEP)


# Each state has the series of an hour, as a constant or a value per scrape, and what panels must show at its end.
STATES = {
    "a network is among the top ones for a quarter of the hour": (
        {
            f"up{{{NETWORKS}}}": 1,
            'up{job="weir-flows-source-countries"}': 1,
            'weir_flow_source_network_bits{src="steady"}': 100,
            'weir_flow_source_network_bits{src="burst"}': [None] * 60 + [800] * 60,
            'weir_flow_source_country_bits{src="DE"}': [None] * 180 + [800] * 60,
        },
        {
            "countries: Source networks, one-hour mean": Near({"steady": 100, "burst": 200}, 0.02),
            "countries: Source countries, one-hour mean": Near({"DE": 200}, 0.02),
        },
    ),
    "Weir was unreachable for half of the hour": (
        {
            f"up{{{NETWORKS}}}": [0] * 120 + [1] * 120,
            'weir_flow_source_network_bits{src="steady"}': [None] * 120 + [100] * 120,
        },
        {"countries: Source networks, one-hour mean": Near({"steady": 100}, 0.02)},
    ),
    "agents report no names, and only some counters": (
        {
            f"sflow_ifinoctets{{{PORT_1}}}": 1,
            f"sflow_ifinoctets{{{PORT_2}}}": 2,
            f"sflow_ifinutilization{{{PORT_1}}}": 3,
            f"sflow_ifoututilization{{{PORT_2}}}": 4,
            f"sflow_ifouterrors{{{PORT_1}}}": 5,
            f"sflow_ifoutdiscards{{{PORT_2}}}": 0,
        },
        {
            "interfaces: Inbound traffic by agent": {"(10.0.0.1)": 8, "(10.0.0.2)": 16},
            "interfaces: All interfaces: utilization (busier direction)": {"10.0.0.1 1": 3, "10.0.0.2 7": 4},
            "interfaces: Interfaces with errors or discards": {"": 1},
            "interfaces: Errors and discards/s": {"all errors": 5, "all discards": 0, "(10.0.0.1 #1) errors": 5},
        },
    ),
    "nothing is wrong in complete results": (
        {
            **RECEIVING,
            "weir:complete": 1,
            f"sflow_ifinerrors{{{PORT_1}}}": 0,
            "sflow_fabric_partial": 0,
            "sflow_protection_partial": 0,
            'sflow_fabric_problems{severity="critical"}': 0,
            "sflow_protection_enabled": 1,
            "sflow_protection_attacks": 0,
        },
        {
            "interfaces: Interfaces with errors or discards": {"": 0},
            "fabric: Critical problems": {"": 0},
            "protection: Ongoing attacks": {"": 0},
        },
    ),
    "partial results confirm no zero, but show what is wrong": (
        {
            **RECEIVING,
            "weir:complete": 0,
            f"sflow_ifinerrors{{{PORT_1}}}": 0,
            "sflow_fabric_partial": 1,
            "sflow_protection_partial": 1,
            'sflow_fabric_problems{severity="critical"}': 0,
            'sflow_fabric_problems{severity="warning"}': 2,
            "sflow_protection_enabled": 1,
            "sflow_protection_attacks": 0,
            'sflow_sum_ifinoctets{group="edge"}': 1,
        },
        {
            "interfaces: Interfaces with errors or discards": {},
            "interfaces: Traffic into the fabric": {},
            "fabric: Checks": {"": "Partial"},
            "fabric: Critical problems": {},
            "fabric: Warnings": {"": 2},
            "protection: Ongoing attacks": {},
        },
    ),
    "jobs are unknown without the history": (
        {**RECEIVING, "sflow_fabric_partial": 0, "sflow_jobs_known": 0},
        {"jobs: Analysis": {"": "No history"}, "jobs: Stalled": {}},
    ),
    "a job is stalled while shards are missing": (
        {
            **RECEIVING,
            "sflow_fabric_partial": 1,
            "sflow_jobs_known": 1,
            'sflow_jobs{status="stalled"}': 1,
            'sflow_jobs{status="slowed"}': 0,
        },
        {"jobs: Analysis": {"": "Partial"}, "jobs: Stalled": {"": 1}, "jobs: Slowed": {}},
    ),
    "nothing is protected": (
        {
            **RECEIVING,
            "sflow_protection_enabled": 0,
            "sflow_protection_partial": 0,
            "sflow_protection_attacks": 0,
            "sflow_protection_attack_bits": 0,
        },
        {"protection: Detection": {"": "Disabled"}, "protection: Ongoing attacks": {}, "protection: Attack bits/s": {}},
    ),
    "mitigations are in every state": (
        {"sflow_protection_stale_mitigations": 32}
        | {
            f'sflow_protection_mitigations{{state="{state}"}}': 2**bit
            for bit, state in enumerate(["watching", "failed", "impossible", "waiting", "active"])
        },
        {
            "protection: Not mitigated": {"": 7},
            "protection: Pending": {"": 8},
            "protection: Mitigated": {"": 16},
            "protection: Stale mitigations": {"": 32},
        },
    ),
    "one partition of the interfaces cannot be scraped": (
        {'up{job="weir-analyzer"}': 1, 'up{job="weir-interfaces",instance="weir 2/2"}': 0},
        {"health: Scrapes": {"": "Failing"}},
    ),
    "an overloaded cluster has no replicas": (
        {
            **LEADER,
            "sflow_cluster_replicas": 1,
            "sflow_cluster_shards_unreplicated": 0,
            "sflow_cluster_frozen": 1,
            "sflow_cluster_shards_missing": 0,
            "sflow_cluster_shards_warming": 9,
            'sflow_cluster_member_up{name="w",role="worker"}': 0,
            'sflow_cluster_member_dropped_total{name="i",role="ingest"}': per_second(2),
            'sflow_cluster_member_thinned_total{name="i",role="ingest"}': per_second(3),
            "sflow_analyzer_discarded_datagrams": per_second(1),
        },
        {
            "cluster: Under-replicated shards": {"": "No replication"},
            "cluster: Shard map": {"": "Frozen"},
            "cluster: Members down": {"": 1},
            "cluster: Missing or warming shards": {"": 9},
            "cluster: Dropped and shed datagrams/s": Near({"i dropped": 2, "i shed": 3}, 0.01),
            "health: Kernel drops, last hour": Near({"": 3600}, 0.01),
        },
    ),
    "a coordinator without a leader has an old shard map": (
        {"sflow_cluster_replicas": 2, "sflow_cluster_shards_unreplicated": 0, "sflow_cluster_shards_missing": 0},
        {"cluster: Under-replicated shards": {}, "cluster: Missing or warming shards": {}},
    ),
    "a neighbor sends updates": (
        {
            'sflow_bgp_neighbor_received_total{neighbor="a"}': per_second(5),
            'sflow_bgp_neighbor_withdrawn_total{neighbor="a"}': per_second(2),
            'sflow_bgp_neighbor_refused{neighbor="a"}': 3,
        },
        {
            "routing: Prefixes received/s": Near({"a announced (weir)": 5, "a withdrawn (weir)": 2}, 0.01),
            "routing: Not advertised": {"a (weir)": 3},
        },
    ),
    "the cluster's scrape has stopped working": (
        {'up{job="weir-analyzer"}': 1, 'up{job="weir-cluster"}': [1] * 10 + [0] * 230},
        {"health: Scrapes": {"": "Failing"}},
    ),
}


def start(number):
    """States are two hours apart, and begin at a multiple of the step, like subqueries."""
    return CAPTURE_START // 7200 * 7200 + 7200 * number


def samples():
    for number, (series, _) in enumerate(STATES.values()):
        for selector, values in series.items():
            name, _, labels = selector.rstrip("}").partition("{")
            labels = ",".join(filter(None, [labels, "" if "instance=" in labels else 'instance="weir"']))
            for step, one in enumerate([values] * STEPS if isinstance(values, int) else values, 1):
                if one is not None:
                    yield f"{name}{{{labels}}} {one} {start(number) + STEP * step}\n"


@pytest.mark.skipif(not (PROMETHEUS and PROMTOOL), reason="Prometheus is not installed")
def test_states(directory):
    (directory / "samples.txt").write_text("".join(samples()) + "# EOF\n")
    subprocess.run(
        [PROMTOOL, "tsdb", "create-blocks-from", "openmetrics", directory / "samples.txt", directory / "data"],
        check=True,
        capture_output=True,
    )
    (directory / "prometheus.yml").write_text(f"global: {{evaluation_interval: {STEP}s}}")
    # Imported samples have no staleness markers, so a short lookback ends their series.
    with prometheus(directory, f"--query.lookback-delta={STEP - 1}s") as port:
        wait_until("Prometheus responds", lambda: value(port, "vector(1)"), 30)
        for number, (state, (_, panels)) in enumerate(STATES.items()):
            for name, truth in panels.items():
                equal(
                    f"{state}: {name}",
                    PANELS[name].read(port, start(number) + STEP * STEPS, "1m", instance="weir"),
                    truth,
                )
        for name in BOARDS.keys() - {"routing"}:
            [annotation] = BOARDS[name]["annotations"]["list"]
            marked = [
                state
                for number, state in enumerate(STATES)
                if value(port, f"last_over_time(({annotation['expr']})[1m:] @ {start(number) + STEP * STEPS}) > 0")
            ]
            equal(
                f"{name}: partial results are marked",
                marked,
                ["partial results confirm no zero, but show what is wrong"],
            )


def test_options():
    dashboards((ROOT / "deploy/grafana").glob("*.json"))
    equal(
        "the uids are stable",
        {board["uid"] for board in BOARDS.values()},
        {
            f"weir-{name}"
            for name in (
                "cluster",
                "countries",
                "fabric",
                "flows",
                "health",
                "interfaces",
                "jobs",
                "protection",
                "routing",
            )
        },
    )
    equal("titles are unique", len(PANELS), sum(len(board["panels"]) for board in BOARDS.values()))
    for name, panel in PANELS.items():
        check(f"{name}: says why it is empty", panel.defaults.get("noValue"))
        # A mean or last value of the legend would ignore the times at which a series was absent.
        check(
            f"{name}: the legend has no calculations",
            not panel.definition.get("options", {}).get("legend", {}).get("calcs"),
        )
    for name, panel in STATS.items():
        # After a range query, a stat panel shows the last value of a series that ended long ago.
        check(
            f"{name}: shows the present",
            all(target.get("instant") and not target.get("range") for target in panel.definition["targets"]),
        )
        equal(f"{name}: is neutral without data", panel.colors({}), {"text"})
