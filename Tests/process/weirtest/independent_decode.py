"""Decodes captures with tshark and computes the flow rates that Weir must report for them."""

import math
import pathlib
import re
import subprocess
from collections import defaultdict
from collections.abc import Iterable, Iterator

from weirtest import equal


def smoothed_rates(samples, end, t):
    """The final rate of each address pair at each of its data sources: the octets that each sample stands for,
    decayed by its age. A flow ends after a silence of ten times t."""
    flows = defaultdict(dict)
    for time, place, pair, octets in samples:
        rate, last = flows[pair].get(place, (0, time))
        rate = rate * math.exp(-(time - last) / t) if time - last <= 10 * t else 0
        flows[pair][place] = rate + octets / t, time
    living = {
        key: [rate * math.exp(-(end - last) / t) for rate, last in places.values() if end - last <= 10 * t]
        for key, places in flows.items()
    }
    return {key: rates for key, rates in living.items() if rates}


def check_rates(server, name, expected):
    """Compares all flows of a definition with the rates of an independent decode."""
    for mode, combined in [("max", max), ("min", min), ("sum", sum)]:
        values = {key: combined(rates) for key, rates in expected.items()}
        flows = {one["key"]: one for one in server.json(f"/activeflows/ALL/{name}/json?aggMode={mode}&maxFlows=100000")}
        equal(
            f"{name} by {mode}: all pairs at all places",
            {key: one["flowN"] for key, one in flows.items()},
            {key: len(rates) for key, rates in expected.items()},
        )
        off = {
            key: (one["value"], values.get(key))
            for key, one in flows.items()
            if not math.isclose(one["value"], values.get(key, 0), rel_tol=1e-6)
        }
        equal(f"{name} by {mode}: the rates of the independent decode", off, {})


class Sample:
    """A sample as tshark prints it: the first value of each field, and the addresses of the sampled packet."""

    def __init__(self, time: float, agent: str, uptime: int) -> None:
        self.time, self.agent, self.uptime, self.fields, self.pair = time, agent, uptime, dict[str, str](), ""

    @property
    def source(self) -> str:
        return self.fields.get("Index") or self.fields["Source ID index"]

    @property
    def octets(self) -> int:
        """What a flow sample stands for."""
        return int(self.fields["Frame Length"]) * int(self.fields["Sampling rate"].split()[3])

    def key(self, fields: Iterable[str]) -> str:
        """The values of fields as a flow's key. tshark's MAC addresses end in `(02:01:00:00:01:0a)`."""
        values = (self.fields[field] for field in fields)
        return ",".join(value[-18:-1].replace(":", "") if value.endswith(")") else value for value in values).upper()


def samples(capture: pathlib.Path) -> Iterator[Sample]:
    """All samples of a capture, in their order."""
    with subprocess.Popen(
        ["tshark", "-r", capture, "-O", "frame,sflow"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
    ) as tshark:
        time, agent, uptime, sample = 0.0, "", 0, None
        for line in tshark.stdout or []:
            # Below a row of bits, the field stands behind it: `0000 0001 = Index: 1`.
            name, _, value = line.strip().rpartition(" = ")[2].partition(": ")
            if name == "Epoch Time":
                if sample:
                    yield sample
                sample, time = None, float(value.split()[0])
            elif name == "Agent address":
                agent = value
            elif name == "SysUptime":
                uptime = int(value.partition("(")[2].removesuffix("ms)"))
            elif re.fullmatch(r"(Expanded )?(flow|counters) sample, seq \d+", name, re.IGNORECASE):
                if sample:
                    yield sample
                sample = Sample(time, agent, uptime)
            elif sample and "Frame Length" in sample.fields and re.match(r"Internet Protocol Version \d, Src", name):
                # The outermost packet; tunnels have more.
                sample.pair = sample.pair or value.replace(" Dst: ", "")
            elif sample:
                sample.fields.setdefault(name, value)
        if sample:
            yield sample
