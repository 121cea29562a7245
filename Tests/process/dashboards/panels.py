"""What the panels of deploy/grafana show, computed from their queries and options without Grafana, and how to compare
that."""

import dataclasses
import json
import re
from typing import Any

from weirtest import ROOT
from weirtest.monitoring import ask

# A panel's values by legend, or a table's by row. A value mapping replaces the number with its text.
Shown = dict[str, float | str]


@dataclasses.dataclass
class Panel:
    definition: dict[str, Any]

    @property
    def defaults(self) -> dict[str, Any]:
        return self.definition["fieldConfig"]["defaults"]

    @property
    def mappings(self) -> dict[float, dict[str, str]]:
        return {
            float(value): result
            for one in self.defaults.get("mappings", [])
            for value, result in one["options"].items()
        }

    def read(self, port: int, time: float, rate_interval: str, **variables: str) -> Shown:
        """Variables that are not given select everything."""
        shown: Shown = {}
        for target in self.definition["targets"]:
            query = target["expr"].replace("$__rate_interval", rate_interval)
            query = re.sub(r"\$\{(\w+)\}|\$(\w+)", lambda found: variables.get(found[1] or found[2], ".*"), query)
            response = ask(port, "query", query=query, time=time)
            assert response["status"] == "success", (query, response)
            for row in response["data"]["result"]:
                name, value = self.name(target, row["metric"]), float(row["value"][1])
                assert name not in shown, f"{self.definition['title']}: two series are named {name!r}"
                shown[name] = self.mappings[value]["text"] if value in self.mappings else value
        return shown

    def name(self, target: dict[str, Any], labels: dict[str, str]) -> str:
        if self.definition["type"] == "table":
            columns = self.definition["transformations"][0]["options"]["renameByName"]
            assert set(labels) <= set(columns), f"{self.definition['title']}: columns without a heading: {labels}"
            text = " ".join(labels.get(column, "") for column in columns)
        elif field := self.definition["options"].get("reduceOptions", {}).get("fields"):
            text = labels[field.strip("/^$")]
        else:
            text = re.sub(r"\{\{(\w+)\}\}", lambda found: labels.get(found[1], ""), target["legendFormat"])
        return " ".join(text.split())

    def colors(self, shown: Shown) -> set[str]:
        """The colors of a stat panel. Without data it has the color of the lowest threshold."""
        base, *steps = self.defaults["thresholds"]["steps"]
        mapped = {result["text"]: result["color"] for result in self.mappings.values()}
        return {
            mapped[value]
            if isinstance(value, str)
            else [base, *(step for step in steps if value >= step["value"])][-1]["color"]
            for value in shown.values()
        } or {base["color"]}


BOARDS = {path.stem: json.loads(path.read_text()) for path in sorted((ROOT / "deploy/grafana").glob("*.json"))}
PANELS = {f"{name}: {panel['title']}": Panel(panel) for name, board in BOARDS.items() for panel in board["panels"]}
STATS = {name: panel for name, panel in PANELS.items() if panel.definition["type"] == "stat"}


@dataclasses.dataclass
class Near:
    """Equal to a panel that shows these values, or the `top` largest of them. Any other series must be negligible."""

    values: dict[str, float]
    tolerance: float = 0.15
    negligible: float = 0.0
    top: int | None = None

    def __eq__(self, shown: object) -> bool:
        assert isinstance(shown, dict)

        def margin(value: float) -> float:
            return self.tolerance * value + self.negligible

        if not all(
            abs(value - self.values.get(name, 0)) <= margin(self.values.get(name, 0)) for name, value in shown.items()
        ):
            return False
        missing = [value for name, value in self.values.items() if name not in shown]
        if self.top is None or len(self.values) <= self.top:
            return not missing
        return len(shown) == self.top and all(value - margin(value) <= min(shown.values()) for value in missing)


@dataclasses.dataclass
class Between:
    """Equal to a panel that shows exactly these series within bounds: for values that depend on the machine."""

    names: list[str]
    low: float
    high: float

    def __eq__(self, shown: object) -> bool:
        assert isinstance(shown, dict)
        return set(shown) == set(self.names) and all(self.low <= value <= self.high for value in shown.values())
