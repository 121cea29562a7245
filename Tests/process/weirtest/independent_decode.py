"""Decodes captures with tshark and computes the flow rates that Weir must report for them."""

import math
from collections import defaultdict

from weirtest import equal


def smoothed_rates(samples, end, t):
    """The final rate of each address pair at each of its data sources: the octets that each sample stands for, decayed by its age. A flow
    ends after a silence of ten times t."""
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
