"""Times that were not recorded, or only in part, are never shown as zero or as a fraction of the traffic."""

import collections
import re
import shutil

import pytest
from weirtest import *
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.history_samples import START, incompressible, packet, polls, send, steady, totals
from weirtest.history_segments import ORIGINALS, POLLS, SAMPLES, batches
from weirtest.switches import replayed
from weirtest.traffic import Agent
from weirtest.wrong_clock import WrongClock

from history.support import until

SECONDS = 360
INTERVAL = f"from={START}&to={START + 1000 * SECONDS}"
WEB = json.dumps({"groups": {"web": {"prefixes": ["192.0.2.0/24"]}}})


@contextlib.contextmanager
def damaged(directory, datagrams, damage):
    """Records the datagrams in three runs. `damage` gets the batches that the second one wrote."""
    options, written = ["--history-dir", directory / "history", "--history-payload", "--http-hostname", "127.0.0.1"], []
    for seconds in (SECONDS // 3, 2 * SECONDS // 3, SECONDS):
        # A short overlap continues the history without a gap. A long one would replace it.
        with replayed(until(directory, datagrams, seconds, since=seconds - SECONDS // 3 - 40), *options) as server:
            equal("a clean stop", server.terminate(), 0)
        written.append(list(batches(directory / "history")))
    damage([batch for batch in written[1] if batch not in written[0]])
    with serving("--sflow-port", "0", *options) as server:
        yield server


def truncate_largest(written):
    """Queries read the compact form and downloads the original one, so both are damaged."""
    for kind in (SAMPLES, ORIGINALS):
        sizes = collections.Counter()
        for batch in written:
            sizes[batch.path] += batch.size if batch.kind == kind else 0
        first = next(batch for batch in written if (batch.path, batch.kind) == (max(sizes, key=sizes.get), kind))
        os.truncate(first.path, first.end - 20)


def corrupt_polls(written):
    for batch in written:
        if batch.kind == POLLS:
            batch.corrupt()


def steps_in_gaps(result):
    starts = range(result["from"], result["to"], result["step"])
    return [
        any(gap["from"] <= start and start + result["step"] <= gap["to"] for gap in result["gaps"]) for start in starts
    ]


def test_times_in_seconds(directory):
    with replayed(capture(directory / "a.pcap", steady("10.0.0.1", 1, 1))) as server:
        for path in ["/history/flows/ALL/json", "/history/metric/ALL/ifinoctets/csv"]:
            for seconds, milliseconds in [
                ("from=1699999900", "from=1699999900000"),
                ("to=1700000100", "to=1700000100000"),
                ("from=1699999900&to=1700000100.2", "from=1699999900000&to=1700000100200"),
            ]:
                equal(seconds, server.get(f"{path}?{seconds}").text, server.get(f"{path}?{milliseconds}").text)
        for query in ["from=0", "from=1000&to=60000", f"from={START}", "from=1970-01-20T16:13:20Z", "from=-2810w"]:
            equal(
                f"{query} has no warning", server.get(f"/history/flows/ALL/json?{query}").headers.get("warning"), None
            )


def test_truncated_segment(directory):
    with damaged(directory, steady("10.0.0.1", SECONDS + 1, 4, incompressible(4)), truncate_largest) as server:
        for mode in ["max", "sum"]:
            result = server.json(f"/history/flows/ALL/json?{INTERVAL}&step=10s&aggMode={mode}")
            (flow,), gaps, inside = result["flows"], result["gaps"], steps_in_gaps(result)
            check("the damage is a gap", any(inside) and not inside[0], gaps)
            equal("whose points are null", {point for point, is_gap in zip(flow["points"], inside) if is_gap}, {None})
            check(
                "the others are right",
                all(abs(point / 32e6 - 1) < 0.11 for point in flow["points"] if point is not None),
                flow,
            )
            check("and so is the rate", abs(flow["rate"] / 32e6 - 1) < 0.01, flow)
            missing = sum(gap["to"] - gap["from"] for gap in gaps) / 1000
            check("it is not recorded time", abs(result["recordedSeconds"] + missing - SECONDS) < 0.01, result)
        host = server.json(f"/fabric/host/json?address=198.51.100.1&{INTERVAL}")["history"]
        equal(
            "a search for a host is incomplete",
            (host["complete"], host["recordedSeconds"]),
            (False, result["recordedSeconds"]),
        )
        edge = server.json(
            f"/history/flows/ALL/json?from={gaps[0]['from'] - 260}&to={gaps[0]['from'] + 9740}&step=10s"
        )["flows"][0]
        equal("one datagram next to the gap is no rate of a step", edge["points"], [None])
        equal(
            "the same without points",
            server.get(f"/history/flows/ALL/csv?{INTERVAL}").text.splitlines()[1].split(",")[1],
            str(int(flow["total"])),
        )
        equal(
            "a client can refuse the result",
            server.ask(f"/history/flows/ALL/json?{INTERVAL}", headers={"weir-require": "complete"}).status,
            503,
        )
        equal(
            "a trial has the same gaps",
            server.ask(f"/history/protection/json?{INTERVAL}", "POST", body=WEB).json["gaps"],
            gaps,
        )

        start = time.strftime("gap from %Y-%m-%dT%H:%M:%S", time.gmtime(gaps[0]["from"] // 1000))
        early = server.get(f"/history/capture/ALL/pcapng?from={gaps[0]['from'] + 1}&to={START + 1000 * SECONDS}")
        check(
            "a download that begins in the gap has a warning and a comment",
            "gaps" in early.headers["warning"] and start.encode() in early.body[:200],
        )
        intact = server.get(f"/history/capture/ALL/pcapng?from={START}&to={START + 10_000}")
        check("an intact one has neither", "warning" not in intact.headers and b"gap from" not in intact.body)
        download = directory / "download.pcapng"
        download.write_bytes(server.get(f"/history/capture/ALL/pcapng?{INTERVAL}").body)
    check("one that reaches the gap later has a comment", start.encode() in download.read_bytes())
    with replayed(download) as server:
        count = server.analyzer()["stages"]["shards"]["accepted"]
        check("and can be replayed beyond it", count > flow["samples"] / 8, count)
    if shutil.which("capinfos"):
        shown = subprocess.run(["capinfos", "-M", download], check=True, capture_output=True, text=True).stdout
        check(
            "Wireshark reads the comment and all packets",
            start in shown and re.search(rf"Number of packets: +{count}\n", shown),
            shown,
        )


def test_damaged_port_counters(directory):
    with damaged(directory, list(polls(SECONDS + 20, 20)), corrupt_polls) as server:
        result = server.json(f"/history/metric/ALL/sum:ifinoctets,max:ifinoctets,20.ifinoctets/json?{INTERVAL}&step=7s")
    inside = steps_in_gaps(result)
    check("the damage is a gap", any(inside), result["gaps"])
    for series in result["series"]:
        equal("whose points are null", {point for point, is_gap in zip(series["points"], inside) if is_gap}, {None})
    total, _, port = result["series"]
    equal("the sum is right up to its edges", (set(total["points"]), total["mean"]), ({210e6, None}, 210e6))
    equal("and so is a port", (set(port["points"]), port["mean"]), ({20e6, None}, 20e6))
    check("on both sides", total["points"][5] and total["points"][-1], total)


@pytest.mark.skipif(not WrongClock.is_possible(), reason="no C compiler")
def test_clock_a_day_ahead_and_back(directory):
    clock, options = WrongClock(directory, 0), ["--sflow-port", "0", "--data-dir", directory / "data"]
    with serving(*options, env=clock.environment) as server:
        send(server, 1, 100)
        clock.set(86_400)
        wait_until("the step is logged", lambda: any("datagrams stepped forward" in line for line in server.errors), 30)
        # The kernel's timestamps are not faked, so the first datagrams would seem to be from the gap. A step back hides
        # the three seconds before it.
        wait_until("the new time is recorded", lambda: server.json("/history/flows/ALL/json")["recordedSeconds"] > 3)
        send(server, 101, 20)
        equal("recording continues", totals(server, "value=frames"), {"": 20_000})
        result = server.json("/history/flows/ALL/json?from=-23h&to=-1h&step=11h")
        equal(
            "the skipped time is a gap",
            (steps_in_gaps(result), result["other"]["points"]),
            ([True, True], [None, None]),
        )
        clock.set(0)
        wait_until(
            "the step back is logged", lambda: any("datagrams stepped backward" in line for line in server.errors), 30
        )
        send(server, 121, 3)
        equal("recording continues, and the earlier data remains", totals(server, "value=frames"), {"": 103_000})
        server.terminate()
    with serving(*options) as server:
        send(server, 124, 4)
        equal("also after a restart", totals(server, "value=frames"), {"": 107_000})


def test_workers_that_stopped_at_different_times(directory):
    """After a crash, the directories of the workers end at different times."""
    agents = [f"10.0.0.{number}" for number in range(1, 13)]
    datagrams = [one for agent in agents for one in polls(200, 1, agent)]
    datagrams += [
        (
            second,
            f"10.0.1.{number}",
            datagram(f"10.0.1.{number}", second + 1, packet(second + 1), uptime=1000 * second + 1),
        )
        for second in range(201)
        for number in range(12)
    ]

    @contextlib.contextmanager
    def cluster_with(*names):
        with clustered(workers=0, options=["--shards", 16, "--min-workers", 2]) as cluster:
            for number, name in enumerate(names):
                cluster.add_worker(f"worker-{number}", "--history-dir", directory / name)
            cluster.wait_map(2)
            yield cluster

    for seconds in (100, 200):
        with cluster_with(f"a{seconds}", f"b{seconds}") as cluster:
            cluster.add_ingest("ingest-1", *replay(until(directory, datagrams, seconds))).wait_line("replayed ", 60)
            for worker in cluster.workers:
                worker.signal(signal.SIGTERM)
            for worker in cluster.workers:
                worker.wait_exit(60)
    # The two directories stand for those of one cluster.
    (directory / "b200/cluster-id").unlink()
    with cluster_with("a100", "b200") as cluster:

        def query(path):
            return cluster.front.json(f"/history/{path}&from={START + 20_000}&to={START + 180_000}&step=40s")

        result = query("flows/ALL/json?value=frames&aggMode=sum")
        (flow,) = result["flows"]
        # Before the first directory ends, each also lacks the datagrams of the ingest process that filled the other.
        gaps = [gap for gap in result["gaps"] if gap["to"] > START + 110_000]
        check("some shards are missing", [0 < gap["missingShards"] < 16 for gap in gaps] == [True], result["gaps"])
        equal("a sum over agents is unknown then", flow["points"][:2] + flow["points"][3:], [12_000, 12_000, None])
        check("its rate is that of the complete time", abs(flow["rate"] / 12_000 - 1) < 0.02, flow)
        check("its total has all samples", flow["total"] > 12_000 * 90, flow)
        interval = f"from={START + 20_000}&to={START + 180_000}"
        for path in (
            "flows/ALL/json?",
            "flows/ALL/json?aggMode=max",
            "flows/ALL/csv?aggMode=sum",
            "metric/ALL/ifinoctets/json?",
        ):
            headers = cluster.front.get(f"/history/{path}&{interval}").headers
            check(f"{path} has a warning", "missing_shards" in str(headers), headers)
        flows = query("flows/ALL/json?value=frames&keys=agent&aggMode=max&n=12")["flows"]
        equal("the flows of one port depend only on its shard", {flow["points"][3] for flow in flows}, {1000, None})
        check("and so do their rates", all(abs(flow["rate"] / 1000 - 1) < 0.02 for flow in flows), flows)
        equal(
            "a sum of port counters",
            query("metric/ALL/sum:ifinoctets/json?n=1")["series"][0]["points"][::3],
            [12e6, None],
        )


@pytest.mark.parametrize("replicas", [1, 2])
def test_outage_of_all_workers(replicas):
    """The first worker that is back gets all shards, and passes them on while they are still empty."""
    with clustered(workers=1, replicas=replicas, options=["--shards", 16, "--freeze-max", 1]) as cluster:
        port, agent = int(cluster.add_ingest("ingest-1", "--sflow-port", "0").ready["sflow"]), Agent(0)

        def is_recording():
            send_udp(port, [agent.flow_datagram()])
            return cluster.front.json("/history/flows/ALL/json")["flows"]

        wait_until("the worker records", is_recording)
        cluster.workers[0].kill()
        end = int(time.time() * 1000)
        cluster.add_worker("worker-1")
        wait_until("the new worker has the time", lambda: cluster.front.json("/history/json")["from"], 30)
        cluster.add_worker("worker-2")
        cluster.wait_map(2)
        wait_until(
            "no shard moves",
            lambda: not any(member.get("incomingShards") for member in cluster.front.status()["members"]),
            30,
        )
        result = cluster.front.json(f"/history/flows/ALL/json?from={end - 5000}&to={end}&step=1s")
        equal(
            "the time before is not recorded", (result["recordedSeconds"], result["other"]["points"]), (0, [None] * 5)
        )
