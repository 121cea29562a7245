"""Replays a capture with a release's definitions into any version."""

import json
import lzma
import pathlib
import tempfile

from weirtest.captures import replay
from weirtest.inputs import input_file
from weirtest.release_catalog import Release

from .comparison import Response, parsed
from .harness import receiving, server_of

REPLAY_ANSWERS = "replay-answers.json.xz"
QUERIES = [
    "/agents/json",
    "/metrics/json",
    "/flowkeys/json",
    "/analyzer/json",
    "/datasources/ALL/json",
    "/metric/host1/json",
    "/metric/ALL/max:ifinutilization,med:ifinutilization,sum:ifinoctets,avg:ifoutoctets,"
    "sdev:ifinoctets,iqr:ifinoctets,any:ifname/json",
    "/metric/ALL/max:pairs,sum:pairs/json",
    "/table/ALL/ifname,sort:ifinutilization:-5,null:host_name/json",
    "/dump/ALL/ALL/json",
    "/activeflows/ALL/pairs/json?maxFlows=20",
    "/activeflows/ALL/pairs/json?aggMode=sum&minValue=1000",
    "/activeflows/ALL/tuple/json",
    "/activeflows/ALL/stack/json?aggMode=avg",
    "/activeflows/10.0.0.11/racks/json",
    "/activeflows/ALL/perAgent/json",
    "/flow/json",
    "/flow/pairs/json",
    "/threshold/json",
    "/threshold/busy/json",
    "/group/json",
    "/group/racks/json",
    "/map/json",
    "/topology/json",
    "/topology/links/json",
    "/topology/status/json",
    "/events/json?maxEvents=5",
    "/prometheus/metrics/ALL/ifinoctets,ifoutoctets/txt",
    "/prometheus/analyzer/txt",
]


def observe_replay(program: str, release: Release) -> dict[str, Response]:
    with tempfile.TemporaryDirectory() as work, receiving() as receiver:
        definitions = pathlib.Path(work, "definitions.json")
        definitions.write_text(receiver.redirected((release.folder / "definitions.json").read_text()))
        # Events of different shards have no defined order.
        options = replay(input_file("captures/fabric.pcap"), "--define", definitions, "--shards", 1)
        with server_of(program, *options) as server:
            server.wait_line("replayed ", 100)
            responses = {path: server.ask(path) for path in QUERIES}
    return {path: parsed(response.status, response.text) for path, response in responses.items()}


def recorded_replay(release: Release) -> dict[str, Response]:
    """What `observe_replay` returned to Tests/Releases/record.py."""
    responses: dict[str, Response] = json.loads(lzma.decompress((release.folder / REPLAY_ANSWERS).read_bytes()))
    return responses
