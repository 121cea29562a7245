"""Damage to stored definitions is not their deletion."""

import pytest
from weirtest import equal, serving, wait_equal, wait_until
from weirtest.scripts import LOOPBACK

from .support import QUIET, Switch, hooks, open_states, pages, put, threshold, wait_idle


@pytest.mark.parametrize("damage", ['{"thresholds":{"fa', '{"thresholds":{"fast":{}}}'], ids=["file", "entry"])
def test_a_damaged_threshold_resolves_nothing(directory, damage):
    options = [*LOOPBACK, "--data-dir", directory]
    with hooks() as hook:
        with serving(*options, **QUIET) as server, Switch(server.sflow) as switch:
            put(server, "/notification/noc/json", url=hook.url("noc"), problems=False)
            threshold(server, "noc")
            switch.fast = {1}
            wait_idle(server, 1)
            equal("the server stops", server.terminate(), 0)
        (directory / "thresholds.json").write_text(damage)

        for restart in 1, 2:
            with serving(*options, **QUIET) as server:
                wait_until("two evaluations", lambda: server.json("/analyzer/json")["jobs"]["alerts"]["runs"] >= 2)
                equal(f"the incident after restart {restart}", open_states(server).get("fast"), "unknown")

        with serving(*options, **QUIET) as server, Switch(server.sflow) as switch:
            switch.fast = {1}
            threshold(server, "noc")
            wait_equal("the incident continues", lambda: open_states(server).get("fast"), "failing", 30)
            equal("without another message", pages(hook), [("firing", "fast")])
            server.ask("/threshold/fast/json", "DELETE")
            equal("a deletion resolves it", hook.wait("noc", 2)[1]["status"], "resolved")
