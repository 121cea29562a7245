"""A percentile is given only where the samples support it, and its error includes the true value."""

import csv
import json
import pathlib
import random

from weirtest import capture, check, datagram, equal
from weirtest.history_samples import START, packet
from weirtest.switches import replayed

STEPS, STEP_SECONDS, SAMPLE_BITS = 20, 10, 8e6
# The samples per second of each source.
STEADY, SPARSE, RARE = "10.0.0.1", "10.0.0.2", "10.0.0.3"
RATES = {STEADY: 40, SPARSE: 0.1, RARE: 0.01}


def poisson_samples(path: pathlib.Path) -> pathlib.Path:
    noise = random.Random(1)
    sources: dict[int, list[int]] = {second: [] for second in range(STEPS * STEP_SECONDS + 2)}
    for source, rate in enumerate(RATES.values(), 1):
        time = 0.0
        while (time := time + noise.expovariate(rate)) < len(sources):
            sources[int(time)].append(source)
    numbers = iter(range(1, 10**6))
    batches = [(second, [packet(next(numbers), source) for source in one]) for second, one in sources.items()]
    return capture(
        path,
        [(time, "10.9.0.1", datagram("10.9.0.1", time + 1, *samples, uptime=1000 * time)) for time, samples in batches],
    )


def test_percentiles_need_samples(directory: pathlib.Path) -> None:
    with replayed(poisson_samples(directory / "a.pcap")) as server:
        common = f"keys=ipsource&aggMode=sum&from={START}&to={START + 1000 * STEPS * STEP_SECONDS}"

        def flows(value: str, step: int = STEP_SECONDS) -> dict[str, dict]:
            found = server.json(f"/history/flows/ALL/json?{common}&value={value}&step={step}s")["flows"]
            return {flow["key"]: flow for flow in found}

        for value in "p95:bps", "p50:bps", "max:bps", "min:bps":
            found = flows(value)
            steady, truth = found.pop(STEADY), RATES[STEADY] * SAMPLE_BITS
            check(
                f"{value} is within its error",
                abs(steady["total"] - truth) <= steady["error"] * steady["total"],
                steady,
            )
            equal(f"{value} lists the sparse flows", sorted(found), [SPARSE, RARE])
            for key, flow in found.items():
                equal(f"{value} of {key} is unknown", (flow["total"], flow["error"]), (None, None))
                check("and bounded", flow["upperBound"] > RATES[key] * SAMPLE_BITS, flow)
        equal("shorter steps have too few samples", flows("p95:bps", 1)[STEADY]["total"], None)
        check("a mean has only its error", flows("avg:bps")[SPARSE]["error"] > 0.25)
        for value in "p95:frames", "max:fps":
            steady = flows(value)[STEADY]
            check(f"{value} is a rate", abs(steady["total"] - 40_000) <= steady["error"] * steady["total"], steady)

        for layout in "series", "rows":
            response = server.get(f"/history/flows/ALL/csv?{common}&value=p95:bps&step=10s&layout={layout}")
            known = [(bool(row["total"]), bool(row["error"])) for row in csv.DictReader(response.text.splitlines())]
            equal(f"the {layout} of CSV", known, [(True, True), (False, False), (False, False)])
            check("a warning", "missing_percentiles" in str(response.headers))

        for value, known_keys in {"p50:bytes": [STEADY, SPARSE], "p99:bytes": [STEADY], "p99.99:bytes": []}.items():
            known = {key: (flow["total"], flow["error"]) for key, flow in flows(value).items() if flow["total"]}
            equal(f"{value} of packets", known, dict.fromkeys(known_keys, (1000, 0)))


def test_flows_rank_by_their_statistic(directory: pathlib.Path) -> None:
    """The flow with the highest peak has the least volume."""
    numbers = iter(range(1, 10**6))
    datagrams = []
    for second in range(102):
        sources = [1] * 25 + [2] * 20 + [3] * (40 if 50 <= second < 60 else 0)
        samples = [packet(next(numbers), source) for source in sources]
        datagrams.append((second, "10.9.0.1", datagram("10.9.0.1", second + 1, *samples, uptime=1000 * second)))
    with replayed(capture(directory / "a.pcap", datagrams)) as server:
        path = f"/history/flows/ALL/json?keys=ipsource&aggMode=sum&from={START}&to={START + 100_000}&step=10s&n=1"
        for value, source, samples in ("max:bps", "10.0.0.3", 40), ("p50:bps", "10.0.0.1", 25):
            response = server.get(f"{path}&value={value}")
            found = [(flow["key"], flow["total"]) for flow in response.json["flows"]]
            equal(value, found, [(source, samples * SAMPLE_BITS)])
            check("needs no warning", "selected_by_volume" not in str(response.headers))


def test_live_and_unsampled_percentiles(directory: pathlib.Path) -> None:
    """The first source has 400 samples, the second 5, and the third has 5 packets, which are all sampled."""
    rates = [(1, 1000)] * 400 + [(2, 1000)] * 5 + [(3, 1)] * 5
    samples = [
        packet(number + 1, source, rate=rate, frame_bytes=100 + number % 100, at=source)
        for number, (source, rate) in enumerate(rates)
    ]
    datagrams = [datagram("10.9.0.1", 1 + first // 10, *samples[first : first + 10]) for first in range(0, 410, 10)]
    definitions = directory / "flows.json"
    definitions.write_text(json.dumps({"flows": {"tail": {"keys": "ipsource", "value": "p95:bytes", "t": 60}}}))
    recorded = capture(directory / "a.pcap", [(1, "10.9.0.1", one) for one in datagrams])
    with replayed(recorded, "--define", definitions) as server:
        live = {flow["key"]: flow["error"] for flow in server.json("/activeflows/ALL/tail/json?error=true")}
        check("many samples have a small error", 0 < live[STEADY] < 0.03, live)
        equal("few have an unknown one, and all packets have none", (live[SPARSE], live[RARE]), (None, 0))

        path = f"/history/flows/ALL/json?keys=ipsource&aggMode=sum&from={START}"
        past = {flow["key"]: flow for flow in server.json(f"{path}&value=p95:bytes")["flows"]}
        equal("the history has the same errors", {key: flow["error"] for key, flow in past.items()}, live)
        equal("and the exact percentile of all packets", (past[SPARSE]["total"], past[RARE]["total"]), (None, 109))
