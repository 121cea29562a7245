"""--history-dir: restarts, crashes, the size limit, damage, and a disk that refuses writes."""

import resource

from weirtest import *
from weirtest.diagnostics import doctor
from weirtest.history_samples import START, incompressible, polls, send, steady, totals
from weirtest.history_segments import CHECKPOINT, SAMPLES, batches
from weirtest.switches import replayed

from history.support import storage_is_up


def test_restart_and_crash(directory):
    options = ["--sflow-port", "0", "--history-dir", directory, "--history-payload"]
    with serving(*options) as server:
        send(server, 1, 100)
        equal("a clean stop", server.terminate(), 0)
    readable = {path.name: path.stat().st_size for path in directory.iterdir() if path.stat().st_mode & 0o77}
    equal("only the owner may read payload", readable, {".weir.lock": 0, "format-version": 2})
    with serving(*options) as server:
        equal("loses nothing", totals(server, "value=frames"), {"": 100_000})
        size = server.json("/history/json")["diskBytes"]
        send(server, 101, 1)
        wait_until("the datagram is written", lambda: server.json("/history/json")["diskBytes"] > size)
        with running("serve", "--http-port", "0", *options) as second:
            check(
                "a second process is refused", second.wait_exit() == 1 and "in use" in second.errors[-1], second.errors
            )
    with serving(*options) as server:
        send(server, 102, 1)
        equal("kill -9 loses nothing that was written", totals(server, "value=frames"), {"": 102_000})
        equal("both downtimes are gaps", len(server.json("/history/json")["gaps"]), 2)


def test_disk_extends_memory(directory, memory_directory):
    path = capture(
        directory / "a.pcap",
        sorted([*steady("10.0.0.1", 20, 300, incompressible(12)), *polls(60, 2, "10.0.0.2")], key=lambda one: one[0]),
    )
    history = memory_directory / "history"
    options = ["--history-memory", "1M", "--history-dir", history, "--history-payload"]
    queries = [
        f"/history/{kind}/json?from={START}&to={START + 60_000}"
        for kind in ["flows/ALL", "flows/10.0.0.1", "metric/ALL/ifinoctets"]
    ]
    with replayed(path) as server:
        expected = [server.json(query) for query in queries]
    with replayed(path, *options[:2]) as server:
        check("memory alone is too small", server.json(queries[0])["oneIn"] > 1)
    with replayed(path, *options) as server:
        equal("memory and disk together are complete", [server.json(query) for query in queries], expected)
        check("compressed", server.json("/history/json")["diskBytes"] < path.stat().st_size / 4)
        server.terminate()
    with replayed(path, *options) as server:
        equal("the same times are not recorded twice", [server.json(query) for query in queries], expected)
    (history / "index").unlink()
    with serving("--sflow-port", "0", *options) as server:
        equal("a missing index loses nothing", [server.json(query) for query in queries], expected)
    for name in ["index", "index.backup"]:
        (history / name).write_bytes(b"nonsense")
    with serving("--sflow-port", "0", *options) as server:
        equal("without its backup, it is rebuilt", [server.json(query) for query in queries], expected)
        send(server, 1, 10)
        equal("and the history continues", totals(server, "value=frames&from=0"), {"": 48_010_000})
        server.terminate()
        check("which is logged", any("rebuilt the index" in line for line in server.errors), server.errors)
    for batch in batches(history):
        if batch.kind == CHECKPOINT:
            batch.corrupt()
    coverage = (history / "coverage").read_bytes()
    index, segments = (
        (history / "index.backup").read_bytes(),
        {path.name: path.read_bytes() for path in history.glob("*.segment")},
    )
    for name in ["index", "index.backup"]:
        (history / name).write_bytes(b"nonsense")
    with serving("--sflow-port", "0", *options) as server:
        send(server, 1, 10)
        equal(
            "without an intact index or checkpoint the history starts again",
            totals(server, "value=frames&from=0"),
            {"": 10_000},
        )
        server.terminate()
        check("which is logged", any("no intact index" in line for line in server.errors), server.errors)
    aside = {path.stem: path for path in history.glob("*.segment.damaged-1")}
    check(
        "the old segments are set aside",
        {name: path.read_bytes() for name, path in aside.items()} == segments,
        sorted(aside),
    )
    for name, path in aside.items():
        path.rename(history / name)
    (history / "index").write_bytes(index)
    # The coverage has started over, so the loss of those times is unknown.
    uncovered = [one | {"lostShare": None} if "lostShare" in one else one for one in expected]
    with serving("--sflow-port", "0", *options) as server:
        equal("and are readable with an index from a backup", [server.json(query) for query in queries], uncovered)
    (history / "coverage").write_bytes(coverage)
    with serving("--sflow-port", "0", *options) as server:
        equal("Weir's stop is no gap of an agent", [server.json(query) for query in queries], expected)


def test_damage_is_logged_once_with_its_name(directory):
    options = ["--sflow-port", "0", "--history-dir", directory]
    with serving(*options) as server:
        send(server, 1, 100)
        server.terminate()
    batch = next(batch for batch in batches(directory) if batch.kind == SAMPLES)
    batch.corrupt()
    with serving(*options) as server:
        for _ in range(2):
            totals(server, "value=frames")
        status, text = doctor(server.http)
        check("weir doctor reports it", status == 1 and f"{batch.path} is damaged" in text, text)
        wait_equal("and the disk counts as failing", lambda: storage_is_up(server), {"disk": False}, 20)
        server.terminate()
    equal("lines with the name", sum(str(batch.path) in line for line in server.errors), 1)


def test_size_limit(directory):
    sample = incompressible(1000)
    datagrams = [(n / 300, "10.0.0.1", datagram("10.0.0.1", n, sample(n))) for n in range(1, 6001)]
    with replayed(
        capture(directory / "a.pcap", datagrams),
        "--history-memory",
        "512K",
        "--history-dir",
        directory / "history",
        "--history-disk-max",
        "2M",
    ) as server:
        result = server.json("/history/flows/ALL/json?value=frames")
        flow = result["flows"][0]
        check(
            "old segments are downsampled",
            result["oneIn"] > 1 and abs(flow["total"] / 6e6 - 1) < 2 * flow["error"] < 0.3,
            result,
        )
        server.terminate()
    size = sum(path.stat().st_size for path in (directory / "history").glob("*.segment"))
    check("within the limit", 1.5 * 2**20 < size <= 2 * 2**20, size)


def test_failing_writes(directory):
    with serving("--sflow-port", "0", "--history-dir", directory) as server:
        limits = resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE)
        resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (10, limits[1]))
        send(server, 1, 100)
        wait_until("the error is reported", lambda: server.json("/history/json").get("diskError"))
        send(server, 101, 100)
        equal("ingest and history go on", totals(server, "value=frames"), {"": 200_000})
        resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, limits)
        wait_until("writing resumes", lambda: "diskError" not in server.json("/history/json"))
        server.terminate()
    with serving("--sflow-port", "0", "--history-dir", directory) as server:
        equal("and catches up", totals(server, "value=frames"), {"": 200_000})
