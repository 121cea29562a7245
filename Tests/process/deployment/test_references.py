"""The reference pages in deploy/docs must match the program."""

import difflib
import re
import runpy

import pytest
from weirtest import ROOT, check, equal, wait_until

REFERENCES = runpy.run_path(str(ROOT / "Tests/Tools/references.py"))


@pytest.mark.parametrize("topic", REFERENCES["SEE_ALSO"])
def test_page_is_current(topic):
    stored, current = (REFERENCES["DOCS"] / f"{topic}.md").read_text(encoding="utf-8"), REFERENCES["page"](topic)
    check(
        f"deploy/docs/{topic}.md is current (to update: {REFERENCES['COMMAND']})",
        stored == current,
        lambda: "\n".join(difflib.unified_diff(stored.splitlines(), current.splitlines(), lineterm="", n=0)),
    )


def test_live_names_are_documented(demo_server):
    for topic, path, awaited in [
        ("flow-keys", "/flowkeys/json", "ipsource"),
        ("metrics", "/metrics/json", "ifinutilization"),
    ]:
        names = wait_until(
            f"{path} lists {awaited}", lambda: awaited in (found := demo_server.json(path)) and found, 60
        )
        text = (REFERENCES["DOCS"] / f"{topic}.md").read_text(encoding="utf-8")
        # The suffix of a key selects an inner header.
        documented = {name: re.sub(r"^opt_lane\d+_", "opt_lane<N>_", name.split(".")[0]) for name in names}
        equal(f"undocumented names in {path}", [name for name in names if f"`{documented[name]}`" not in text], [])
