"""The generators in Tests/Tools/Load write what the figures and inputs were made with, and Weir accepts their output."""

import hashlib
import json
import sys

import pytest
from weirtest import check, equal, wait_equal, weir
from weirtest.inputs import input_file
from weirtest.load_generators import LOAD, compiled, run
from weirtest.switches import replayed

LOAD_SHA256 = "066573da66358eeb6109f640e1197121074a28da48bda21687a8ecaf1935bb0f"
TRAITS_SHA256 = {
    "": "cb5a8000916ef723d2de413d1080e2087f179e98577b790d86b8d368758d14a8",
    "churn,pods": "66443b199a1cd6394906b09e3d410933b1eb9bd57fbeb7520952ac089bfbe67f",
    "churn,pods,vxlan,dual": "0fa144e3e84c8bd795a123b7b7c2fd4257d7c8d325957ad555b4f1e8bae868fb",
}


def test_benchmark_load(server, directory):
    capture = directory / "load.pcap"
    run(sys.executable, LOAD / "make_load.py", "--out", capture, "--datagrams", 1000, "--pairs", 1000)
    equal("the capture is unchanged", hashlib.sha256(capture.read_bytes()).hexdigest(), LOAD_SHA256)
    run(compiled("udpblast", directory), capture, server.sflow, 1000, 50)
    wait_equal("every datagram is accepted", lambda: server.analyzer()["stages"]["shards"]["accepted"], 50)


def test_fabric(directory):
    run(sys.executable, LOAD / "make_fabric.py", directory)
    for name in ("fabric.pcap", "fabric.truth.json"):
        check(f"{name} is up to date", (directory / name).read_bytes() == input_file(f"captures/{name}").read_bytes())


def test_clos(directory):
    capture = directory / "clos.pcap"
    truth = json.loads(run(compiled("clos", directory), 4, 1_000_000, capture, 41))
    with replayed(capture) as server:
        [total] = server.json("/metric/ALL/sum:ifinoctets/json")
    equal("ports", total["metricN"], 272 * 64)
    equal("their counters add up to the truth", total["metricValue"], pytest.approx(truth["atPorts"], rel=0.001))


@pytest.mark.parametrize("traits", TRAITS_SHA256)
def test_clos_traits(directory, traits):
    capture = directory / "clos.pcap"
    run("env", f"TRAITS={traits}", compiled("clos", directory), 4, 262_144, capture, 2)
    equal("the capture is unchanged", hashlib.sha256(capture.read_bytes()).hexdigest(), TRAITS_SHA256[traits])


def test_scale():
    assert run(sys.executable, LOAD / "scale.py", weir(), 2).startswith("ports=200 ")
