"""Random networks obey the laws of weirtest/laws, and the laws notice faults that are planted in the responses."""

import json
import math
import re

import pytest
from weirtest import Rest, check, equal
from weirtest.inputs import input_file
from weirtest.laws import check_laws, counters, intervals, paths, peaks, rows, scopes
from weirtest.laws.servers import cluster_trial, generated, server_trial
from weirtest.laws.trial import Trial

# The others need a fault in the network, a browser, or a path that is known completely.
CHECKED_LAWS = {"parts", "repeat", "sum", "row=filter", "subset", "service", "peak", "counters", "ceiling", "scope"}
# Matches where the parameters of a flow query begin.
WITHOUT_MODE = r"(?<=/history/flows/ALL/json\?)(?!.*aggMode=)"


class Faulty(Rest):
    """A server with a regular expression replaced in its requests and responses."""

    def __init__(self, server, pattern, replacement):
        self.http = server.http
        self.rewritten = lambda text: re.sub(pattern, replacement, text)

    def ask(self, path, *arguments, **options):
        response = super().ask(self.rewritten(path), *arguments, **options)
        response.body = self.rewritten(response.text).encode()
        return response


def obeys(what, trial, laws):
    equal(f"{what}: violations", trial.violations, [])
    equal(f"{what}: laws that were not checked", laws - trial.checked.keys(), set())


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.exhaustive) for seed in (1, 2))])
def test_server_and_cluster(directory, seed):
    capture = generated(seed, directory)
    with server_trial(capture) as single, cluster_trial(capture, single) as cluster:
        check_laws(single)
        obeys("one server", single, CHECKED_LAWS)
        # The single server has chosen the mode itself.
        cluster.mode = "dedup"
        intervals.check_cluster(cluster, single, is_exact=True)
        check_laws(cluster)
        obeys("a cluster", cluster, CHECKED_LAWS | {"cluster"})


def test_nested_tunnels_count_once(directory):
    """Each packet has a VNI at every port, but some of the ports have no sample."""
    with server_trial(generated(2_000_010, directory)) as trial:
        packets, tunneled = (trial.flows(keys=key, value="frames").whole for key in ("", "vxlanvni"))
        check("all packets have a VNI, and no more", not tunneled.differs(packets), (tunneled, packets))


def test_outer_addresses_where_some_packets_enter_in_a_tunnel(directory):
    """Most packets of the subnet are first sampled inside a tunnel, and show its addresses only after it."""
    with server_trial(generated(2_000_027, directory)) as trial:
        row = trial.flows(keys="mask:ipsource:24").rows["10.1.0.0/24"]
        filtered = trial.flows(filter="ipsource=10.1.0.0/24").whole
        check("the row has what its filter has", not row.differs(filtered), (row, filtered))


def test_an_exit_without_samples_is_not_idle(directory):
    """The border router samples only what its provider sends."""
    with server_trial(generated(2_000_043, directory)) as trial:
        trial.request("/label/north/json", {"ports": ["10.255.0.29:2"], "labels": {"provider": "north"}})
        sent, received = (trial.flows(endpoint=end, **{"label.provider": "north"}) for end in ("destination", "source"))
        equal("the upper bound", sent.whole.high, math.inf)
        check("the warning names the port", "border29 swp2 sends" in sent.warning, sent)
        check("the other direction is known", received.whole.total and "sends" not in received.warning, received)


@pytest.mark.parametrize("seed", [100_047, 2_000_047])
def test_bonded_servers(directory, seed):
    """One switch of an MLAG has no agent. In the second network, some servers have one."""
    with server_trial(generated(seed, directory)) as trial:
        packets = json.loads((directory / f"{seed}.json").read_text())["packets"]
        total = trial.flows(value="frames").whole
        check("the total is near the truth", abs(total.total - packets) < 0.1 * packets, (total, packets))
        scopes.check_scopes(trial, counters.Ports(trial))
        obeys("labelled ports", trial, {"scope"})


@pytest.mark.parametrize("seed", [100_105, pytest.param(2_000_042, marks=pytest.mark.exhaustive)])
def test_servers_are_hops_of_their_own(directory, seed):
    with server_trial(generated(seed, directory)) as trial:
        paths.check_paths(trial)
        obeys("paths", trial, {"path"})


def test_planted_faults():
    with server_trial(input_file("sites/evpn.pcap")) as correct:
        ports = counters.Ports(correct)
        every_hop = WITHOUT_MODE, "aggMode=sum&"
        every_hop_with_keys = f"{WITHOUT_MODE}(?=.*keys=)", "aggMode=sum&"
        faults = [
            ("ceiling", every_hop, lambda trial: counters.check_ceiling(trial, ports)),
            ("subset", every_hop_with_keys, rows.check_subsets),
            ("sum", every_hop_with_keys, rows.check_rows),
            ("cluster", (WITHOUT_MODE, "aggMode=max&"), lambda trial: intervals.check_cluster(trial, correct)),
            ("peak", (r'"max": ?[\d.e+]+', '"max":1'), peaks.check_peaks),
            ("scope", every_hop, lambda trial: scopes.check_scopes(trial, ports)),
        ]
        for law, fault, check_law in faults:
            check_law(correct)
            equal(f"{law} holds without the fault", correct.violations, [])
            trial = Trial(Faulty(correct.server, *fault))
            check_law(trial)
            check(f"{law} notices {fault}", law in dict(trial.violations), trial.checked)
