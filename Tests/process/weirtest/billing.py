"""Replays billing periods into a cluster, and compares usage reports."""

from weirtest import CAPTURE_START, capture, wait_equal, wait_until
from weirtest.captures import replay

HOUR = 3600
QUERIES = ["n=1000&step=5m", "n=3", "sum=true&step=5m", "groupBy=label.customer&step=5m"]


def wait_for_run(server, job):
    def status():
        return server.json("/analyzer/json")["jobs"][job]

    before = status()
    wait_until(f"{job} runs", lambda: status()["runs"] > before["runs"] + (before["state"] == "running"), 60)


def feed(cluster, directory, datagrams):
    """A leader sees only the end of each replay, and needs two looks to follow a renumbering."""
    name = f"ingest-{len(cluster.ingests)}"
    cluster.add_ingest(name, *replay(capture(directory / f"{name}.pcap", datagrams))).wait_line("replayed ", 100)
    for earlier in cluster.ingests[:-1]:
        earlier.terminate(60)
    end = 1000 * (CAPTURE_START + datagrams[-1][0])
    wait_equal("the leader has the time", lambda: cluster.front.json("/fabric/problems/json")["time"], end, 60)


def differences(found, expected, path=""):
    if isinstance(found, dict) and isinstance(expected, dict):
        pairs = {name: (found.get(name), expected.get(name)) for name in found | expected}
    elif isinstance(found, list) and isinstance(expected, list) and len(found) == len(expected):
        pairs = dict(enumerate(zip(found, expected)))
    else:
        return [] if found == expected else [f"{path}: {found} instead of {expected}"]
    return [one for name, pair in pairs.items() for one in differences(*pair, f"{path}/{name}")]
