"""A history directory without its fact journal has lost the labels of the past."""

from weirtest import capture, equal, serving
from weirtest.leaves import Leaves
from weirtest.switches import replayed


def test_a_deleted_fact_journal_is_logged(directory):
    options = "--data-dir", directory / "data"

    def is_logged():
        with serving("--sflow-port", 0, *options) as server:
            server.terminate(60)
            return any("no fact journal" in line for line in server.errors)

    with replayed(capture(directory / "leaves.pcap", Leaves().datagrams(120)), *options) as server:
        server.terminate(60)
    equal("with the journal", is_logged(), False)
    for name in ("fact-journal", "fact-journal.backup"):
        (directory / "data" / "history" / name).unlink()
    equal("without it", is_logged(), True)
