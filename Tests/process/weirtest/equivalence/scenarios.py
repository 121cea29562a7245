"""The scenarios: each prepares both programs with simulated traffic, and sends them sections of scenarios.txt."""

import contextlib
import pathlib
import shutil
import time
from collections.abc import Callable

from .. import Exited, Refused
from .clusters import lose_worker, replayed_cluster, strand_shards, wait_warm
from .pair import Pair
from .servers import paired, replayed, replayed_pair
from .simulation import CHANGE_SECOND, DURATION_SECONDS, FABRIC, GPU_FABRIC, epoch_ms, part, simulated
from .subjects import scenario_subjects
from .templates import expanded, sections

TEMPLATES = sections("scenarios.txt")
SERVER_TEMPLATES = TEMPLATES["dated"] + TEMPLATES["past"] + TEMPLATES["findings"]
# Reports under a name what a pair has found within the context.
Comparing = Callable[[str, Pair], contextlib.AbstractContextManager[None]]
STOP_SECONDS = 60
# No program runs during these seconds of the stored history.
OUTAGE = range(170, 200)
# A replay gives the programs the clock of the stored history.
REOPENED = range(DURATION_SECONDS - 5, DURATION_SECONDS)
# In this order: the name of a state, what leads to it, and its requests.
CLUSTER_STATES = [
    ("cluster/warming", lose_worker, TEMPLATES["warming"]),
    ("cluster/lost", wait_warm, TEMPLATES["completeness"] + TEMPLATES["past"]),
    ("cluster/missing", strand_shards, TEMPLATES["completeness"] + TEMPLATES["past"]),
]


def changed_labels(old: str, new: str, directory: pathlib.Path, comparing: Comparing) -> None:
    with replayed_pair(old, new, simulated(old, directory, FABRIC), {}) as pair, comparing("labels", pair):
        _relabel(pair)
        pair.send_all(SERVER_TEMPLATES, scenario_subjects(pair))
    with replayed_pair(old, new, simulated(old, directory, GPU_FABRIC), {}) as pair, comparing("labels/gpu", pair):
        _relabel(pair)
        pair.send_all(TEMPLATES["jobs"], scenario_subjects(pair))


def stored_history(old: str, new: str, directory: pathlib.Path, comparing: Comparing) -> None:
    capture = simulated(old, directory, FABRIC)
    recorded = directory / "recorded"
    _record(old, part(capture, range(CHANGE_SECOND)), recorded, TEMPLATES["red"] + TEMPLATES["blue"])
    _record(old, part(capture, range(CHANGE_SECOND, OUTAGE.start)), recorded, [])
    _record(old, part(capture, range(OUTAGE.stop, REOPENED.start)), recorded, [])
    last_part = part(capture, REOPENED)
    started = time.time()
    with (
        replayed(old, last_part, "--data-dir", shutil.copytree(recorded, directory / "old")) as old_server,
        replayed(new, last_part, "--data-dir", shutil.copytree(recorded, directory / "new")) as new_server,
        paired(old_server, new_server, started) as pair,
        comparing("stored", pair),
    ):
        pair.send_all(SERVER_TEMPLATES, scenario_subjects(pair))


def missing_worker(old: str, new: str, directory: pathlib.Path, comparing: Comparing) -> None:
    capture = simulated(old, directory, FABRIC)
    started = time.time()
    with replayed_cluster(old, capture) as old_cluster, replayed_cluster(new, capture) as new_cluster:
        with paired(old_cluster.front, new_cluster.front, started) as pair, comparing("cluster/complete", pair):
            _relabel(pair)
            subjects = scenario_subjects(pair)
            pair.send_all(TEMPLATES["completeness"], subjects)
        for name, enter_state, templates in CLUSTER_STATES:
            enter_state([old_cluster, new_cluster])
            with paired(old_cluster.front, new_cluster.front, started) as pair, comparing(name, pair):
                pair.send_all(templates, subjects)


SCENARIOS = {"labels": changed_labels, "stored": stored_history, "cluster": missing_worker}


def _relabel(pair: Pair) -> None:
    """The replay has ended, so the change is backdated."""
    pair.send_all(TEMPLATES["red"], {})
    for template in TEMPLATES["blue"]:
        for request in expanded(template, {}):
            pair.send(request.with_parameter("from", epoch_ms(CHANGE_SECOND)))


def _record(program: str, capture: pathlib.Path, data_directory: pathlib.Path, changes: list[str]) -> None:
    """The `changes` are made at the end of the capture."""
    with replayed(program, capture, "--data-dir", data_directory) as server:
        for template in changes:
            for request in expanded(template, {}):
                response = server.ask(request.target, request.method, body=request.body)
                if response.status >= 400:
                    raise Refused(f"{request}: {response.status} {response.text}")
        if server.terminate(STOP_SECONDS) != 0:
            raise Exited(f"the recording server has failed: {server.errors}")
