"""Replays random networks and compares Weir's deduplicated totals with the truth."""

import argparse
import json
import math
import re
import subprocess
import sys
import tempfile
import threading
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from generate import Truth, generate
from sflow_encoding import START
from traffic import SECONDS

TIMEOUT_SECONDS = 120
TOLERANCE = 0.05
MISSED_SHARE_MAX = 0.05
TIDY_WIDTH_MAX = 0.10
ROUNDING = 1e-4


@dataclass
class Estimate:
    total: float
    error: float
    low: float
    high: float


@dataclass
class Result:
    seed: int
    truth: Truth
    estimate: Estimate
    sum_of_halves: float
    sum_of_samples: float

    @property
    def outside(self) -> float:
        """The truth's distance from the range widened by the sampling error, relative to the truth."""
        packets = self.truth["packets"]
        low = self.estimate.low * (1 - self.estimate.error)
        high = self.estimate.high * (1 + self.estimate.error)
        return max(0, low - packets, packets - high) / packets

    def is_accurate(self) -> bool:
        """Sampling noise alone can exceed the tolerance, so being close to a perfect deduplication also passes."""
        references = self.truth["packets"], self.truth["firstSampled"]
        return any(abs(self.estimate.total / reference - 1) <= TOLERANCE for reference in references)

    def is_narrow(self) -> bool:
        return self.estimate.high - self.estimate.low <= TIDY_WIDTH_MAX * self.truth["packets"]

    def adds_up(self) -> bool:
        return math.isclose(self.sum_of_halves, self.estimate.total, rel_tol=ROUNDING)

    def has_all_samples(self) -> bool:
        return self.sum_of_samples == self.truth["allSampled"]

    def __str__(self) -> str:
        estimate, packets = self.estimate, self.truth["packets"]
        return (
            f"{self.seed} {'tidy' if self.truth['tidy'] else 'untidy'}: {estimate.total / packets:.3f} "
            f"[{estimate.low / packets:.3f}, {estimate.high / packets:.3f}] ±{estimate.error:.3f}, "
            f"halves {self.sum_of_halves / packets:.3f}, perfect {self.truth['firstSampled'] / packets:.3f}; "
            + " ".join(self.truth["parts"])
        )


@dataclass
class Criterion:
    name: str
    count: int
    failing_seeds: list[int]
    is_met: bool

    def __str__(self) -> str:
        line = (
            f"{'ok  ' if self.is_met else 'FAIL'} {self.name}: {self.count - len(self.failing_seeds)} of {self.count}"
        )
        return f"{line}; failing seeds {self.failing_seeds}" if self.failing_seeds else line


@contextmanager
def replaying(weir: str, capture: Path) -> Iterator[str]:
    """Yields the URL of a server that has replayed the capture."""
    command = [weir, "serve", "--replay", str(capture), "--replay-pace", "fast", "--replay-end", "hold"]
    command += ["--http-hostname", "127.0.0.1", "--http-port", "0", "--sflow-port", "0"]
    with (
        tempfile.TemporaryFile("w+") as log,
        subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log, text=True) as server,
    ):
        watchdog = threading.Timer(TIMEOUT_SECONDS, server.kill)
        watchdog.start()
        try:
            assert server.stdout
            port = None
            for line in server.stdout:
                if ready := re.match(r"ready .*http=(\d+)", line):
                    port = ready[1]
                if line.startswith("replayed"):
                    yield f"http://127.0.0.1:{port}"
                    return
            log.seek(0)
            raise RuntimeError(f"Failed to replay {capture.name}: {log.read()}")
        finally:
            watchdog.cancel()
            server.kill()


def request_total(url: str, mode: str, start: int = 0, end: int = SECONDS) -> Estimate:
    query = f"value=frames&aggMode={mode}&from={(START + start) * 1000}&to={(START + end) * 1000}"
    with urllib.request.urlopen(f"{url}/history/flows/ALL/json?{query}", timeout=TIMEOUT_SECONDS) as response:
        body = json.load(response)
    if not body["flows"]:
        return Estimate(0, 0, 0, 0)
    (flow,) = body["flows"]
    total = flow["total"]
    # Version 0.3 states its upper bound through unknownShare.
    known_share = 1 - body.get("unknownShare", 0)
    low, high = flow.get("range") or (total, total / known_share if known_share else math.inf)
    return Estimate(total, flow["error"] or 0, low, high)


def measure(weir: str, seed: int) -> Result:
    pcap, truth = generate(seed)
    with tempfile.TemporaryDirectory() as directory:
        capture = Path(directory, f"{seed}.pcap")
        capture.write_bytes(pcap)
        with replaying(weir, capture) as url:
            estimate = request_total(url, "dedup")
            first = request_total(url, "dedup", end=SECONDS // 2)
            second = request_total(url, "dedup", start=SECONDS // 2)
            return Result(seed, truth, estimate, first.total + second.total, request_total(url, "sum").total)


def evaluate(name: str, results: list[Result], passes: Callable[[Result], bool], allowed_share: float = 0) -> Criterion:
    failing = [result.seed for result in results if not passes(result)]
    return Criterion(name, len(results), failing, len(failing) <= allowed_share * len(results))


def judge(results: list[Result]) -> list[Criterion]:
    tidy = [result for result in results if result.truth["tidy"]]
    return [
        evaluate("truth within range and error (95 %)", results, lambda result: not result.outside, MISSED_SHARE_MAX),
        evaluate("truth at most 5 % outside them", results, lambda result: result.outside <= TOLERANCE),
        evaluate("tidy: total within 5 %", tidy, Result.is_accurate),
        evaluate("tidy: range no wider than 10 %", tidy, Result.is_narrow),
        evaluate("halves add up", results, Result.adds_up),
        evaluate("aggMode=sum equals the generated samples", results, Result.has_all_samples),
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("weir", help="program under test")
    parser.add_argument("first", type=int, help="first seed")
    parser.add_argument("count", type=int, help="number of seeds")
    arguments = parser.parse_args()
    results = []
    for seed in range(arguments.first, arguments.first + arguments.count):
        results.append(measure(arguments.weir, seed))
        print(results[-1], flush=True)
    criteria = judge(results)
    print(*criteria, sep="\n")
    return 0 if all(criterion.is_met for criterion in criteria) else 1


if __name__ == "__main__":
    sys.exit(main())
