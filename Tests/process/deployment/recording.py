"""Records scrapes of a real Weir, and has promtool evaluate the shipped rules on them, unchanged.

Rules wait for minutes, so each observed state is extended: gauges retain their values, and counters repeat the increase
that was observed between two scrapes. The test writes no series itself, except for Prometheus's own `up`.
"""

import collections
import http.client
import json
import pathlib
import re
import subprocess
import urllib.parse
from collections.abc import Callable, Sequence

import yaml
from weirtest import ROOT, Refused, Rest, check, wait_until

RULES = ROOT / "deploy/prometheus/rules.yml"
CONFIGURATION = yaml.safe_load(RULES.with_name("prometheus.yml").read_text())
INTERVAL_SECONDS = int(CONFIGURATION["global"]["scrape_interval"].removesuffix("s"))
# No rule uses flows, and scraping them would define them.
JOBS = {
    job["job_name"]: job["metrics_path"] + "?" + urllib.parse.urlencode(job.get("params", {}), doseq=True)
    for job in CONFIGURATION["scrape_configs"]
    if not job["job_name"].startswith("weir-flows-")
}
ACCEPTED = 'sflow_analyzer_stage_counts_total{stage="shards",what="accepted"'


class Scrape:
    """The series of all jobs at one time."""

    def __init__(self, targets: dict[str, Rest]) -> None:
        self.values: dict[str, float] = {}
        self.counters: set[str] = set()
        for job, target in targets.items():
            try:
                text = target.get(JOBS[job]).text + "\nup 1"
            except (OSError, http.client.HTTPException, Refused):
                text = "up 0"
            for name, labels, value in re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", text, re.MULTILINE):
                series = name + "{" + ",".join(filter(None, [labels, f'job="{job}"', 'instance="weir"'])) + "}"
                self.values[series] = float(value)
                if f"# TYPE {name} counter" in text:
                    self.counters.add(series)

    def __getitem__(self, prefix: str) -> float:
        """The sum of the series that start with this text."""
        return sum(value for series, value in self.values.items() if series.startswith(prefix))


class Recording:
    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory
        self.targets: dict[str, Rest] = {}
        self.tested_alerts: set[str] = set()
        self._steps: list[dict[str, float]] = []
        self._added: dict[str, float] = collections.defaultdict(float)
        self._expectations: list[dict[str, object]] = []

    def watch(self, server: Rest) -> None:
        self.targets = dict.fromkeys(JOBS, server)

    def wait(self, condition: Callable[[Scrape], object]) -> Scrape:
        def probe() -> Scrape | None:
            scrape = Scrape(self.targets)
            return scrape if condition(scrape) else None

        return wait_until("the metrics show the state", probe, 40)

    def record(
        self,
        minutes: float,
        *alerts: str,
        once: Callable[[Scrape], object] = lambda _: True,
        growing: Sequence[str] = (),
        action: Callable[[], object] = lambda: None,
    ) -> None:
        """Extends a state to `minutes`. The `alerts` must fire at its end, and not before its start.

        The state begins `once` a condition holds. It is observed until the counters in `growing` have increased, if
        necessary because of an `action`."""
        first = self.wait(once)
        action()
        last = first
        if growing:
            last = self.wait(lambda now: once(now) and all(now[name] > first[name] for name in growing))
        for alert in alerts:
            self.expect(alert, [])
        for _ in range(int(minutes * 60 / INTERVAL_SECONDS)):
            for series in first.counters & last.counters:
                self._added[series] += max(0, last.values[series] - first.values[series])
            self._steps.append({series: value + self._added[series] for series, value in last.values.items()})
        for alert in alerts:
            self.expect(alert, [alert])

    def record_healthy(self, minutes: float = 30, once: Callable[[Scrape], object] = lambda _: True) -> None:
        def is_settled(now: Scrape) -> object:
            # A passing delay on a busy machine must not be extended to minutes.
            is_behind = now["sflow_cluster_member_lag_seconds"] > 1
            is_starting = now["sflow_cluster_shards_unreplicated"] or now["sflow_protection_partial"]
            return once(now) and not is_behind and not is_starting

        self.record(minutes, once=is_settled, growing=[ACCEPTED, "sflow_analyzer_received_datagrams"])
        self.expect(".+", [])

    def expect(self, pattern: str, firing: Sequence[str]) -> None:
        """Of the alerts that match the pattern, exactly these fire at the end of what has been recorded."""
        self.tested_alerts.update(firing)
        self._expectations.append(
            {
                "expr": f'group by (alertname) (ALERTS{{alertstate="firing", alertname=~"{pattern}"}})',
                "eval_time": f"{max(0, len(self._steps) - 1) * INTERVAL_SECONDS}s",
                "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in firing],
            }
        )

    def evaluate(self, promtool: str) -> None:
        rules = RULES.read_text()
        inputs = [
            {"series": series, "values": " ".join(str(step.get(series, "stale")) for step in self._steps)}
            for series in set().union(*self._steps)
            if series.partition("{")[0] in rules
        ]
        test = {"interval": f"{INTERVAL_SECONDS}s", "input_series": inputs, "promql_expr_test": self._expectations}
        path = self.directory / "recording.json"
        path.write_text(
            json.dumps(
                {
                    "rule_files": [str(RULES)],
                    "evaluation_interval": CONFIGURATION["global"]["evaluation_interval"],
                    "group_eval_order": [group["name"] for group in yaml.safe_load(rules)["groups"]],
                    "tests": [test],
                }
            )
        )
        done = subprocess.run([promtool, "test", "rules", path], capture_output=True, text=True, check=False)
        check("the rules fire as expected", done.returncode == 0, done.stdout + done.stderr)
