"""Jobs and their faults in the simulated GPU fabric, compared with the truth that the simulator prints."""

import json
import re
import struct

import pytest
from weirtest import check, counters_sample, equal, opaque, serving, wait_equal
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.defining import put
from weirtest.gpu_jobs import fabric, jobs_of, near, simulate
from weirtest.switches import interface, problems, replayed


def warnings(server):
    """Uplinks that carry different jobs really have a mild imbalance."""
    return [
        incident for incident in server.json("/incidents/json?from=0")["incidents"] if incident["severity"] != "info"
    ]


@pytest.mark.parametrize("timestamps", ["--gpu-timestamps", "--no-gpu-timestamps"])
def test_healthy_jobs(timestamps, directory):
    with fabric(directory, timestamps, "--gpu-jobs", "ring:checkpoint=90:pause=35,all-to-all,inference") as (
        server,
        truths,
        _,
    ):
        equal("storage joins no jobs", len(server.json("/jobs/json")["jobs"]), 3)
        for truth in truths:
            [job] = jobs_of(server, truth)
            equal(
                "all rails",
                (len(job["addresses"]), job["source"], job["status"]),
                (int(truth["nics"]), "inferred", "running"),
            )
            near("step", job["stepSeconds"], truth["stepSeconds"], 0.05)
            near("each packet once", job["bitsPerSecond"], truth["bitsPerSecond"], 0.07)
            near("marks of later hops", job["ecnPercent"], truth["ecnPercent"], 0.4)
            bursts = server.json(f"/job/{job['id']}/json")["series"]["bursts"]
            equal("a minute in bins of 50 ms", (bursts["step"], len(bursts["points"])), (50, 1200))
        equal("no warning at any time", warnings(server), [])
        check("metrics", 'sflow_jobs{status="running"} 3' in server.get("/prometheus/jobs/txt").text)

        def count(site, more=""):
            return server.json(f"/jobs/json?label.site={site}&from=-1m&to=-3s{more}")["count"]

        for site in "ams", "fra":
            put(server, "/label/all/json", {"switches": ["*"], "labels": {"site": site}})
        wait_equal("today's labels on request", lambda: count("fra", "&labels=current"), 3, 30)
        equal("jobs have the labels of their time", (count("ams"), count("fra")), (3, 0))


def test_storage_without_host_agents(directory):
    with fabric(directory, "--no-gpu-host-agents", "--gpu-jobs", "ring:checkpoint=60,ring:step=4,all-to-all") as (
        server,
        _,
        _,
    ):
        equal(
            "a job for each rail of a ring",
            sorted(len(job["addresses"]) for job in server.json("/jobs/json")["jobs"]),
            [4, 4, 4, 4, 8],
        )


def test_end_and_successor(directory):
    with fabric(directory, "--gpu-jobs", "ring:end=100,ring:end=80:next=5") as (server, truths, _):
        equal("ended", [job["status"] for job in jobs_of(server, truths[0])], ["ended"])
        equal(
            "the successor is not slowed", [job["status"] for job in jobs_of(server, truths[-1])], ["running", "ended"]
        )
        equal("the past", [job["status"] for job in jobs_of(server, truths[0], "?to=-120s")], ["running"])
        equal("no warning at any time", warnings(server), [])


@pytest.mark.parametrize(
    ("fault", "status", "suspect"),
    [
        ("straggler", "slowed", None),
        ("errors", "slowed", "errors"),
        ("hash-collision", "slowed", "hash_collision"),
        ("pfc", "slowed", "pfc_pause"),
        ("hang", "stalled", None),
        ("link-down", "stalled", "link_down"),
    ],
)
def test_fault(fault, status, suspect, directory):
    with fabric(directory, "--fault", f"{fault}:start=100") as (server, truths, [planted]):
        [job] = jobs_of(server, next(truth for truth in truths if truth["name"] == planted["job"]))
        found = {problem["id"]: problem for problem in problems(server)}
        [problem] = [problem for problem in found.values() if "job" in problem]
        equal("the job", (problem["job"], problem["kind"], job["status"]), (job["id"], f"job_{status}", status))
        suspects = [
            (found[key]["kind"], found[key]["location"]["node"], found[key]["location"]["port"])
            for key in problem["suspects"]
        ]
        equal("the suspects", suspects, [(suspect, planted["node"], planted["port"])] if suspect else [])
        check("what was checked", problem["checked"]["complete"] and problem["checked"]["ports"] > 8, problem)
        equal("the job lists them", job["problems"], [problem["id"], *problem["suspects"]])


def mute(path, start, stray_interval, delay=60):
    """Gives the RoCEv2 samples from a second on another UDP port, except for one data packet in each interval."""
    data, offset, due = bytearray(path.read_bytes()), 24, start + delay
    [first] = struct.unpack_from(">I", data, offset)
    while offset < len(data):
        second, _, length, _ = struct.unpack_from(">4I", data, offset)
        for port in re.finditer(rb"\x12\xb7.{4}(.).\xff\xff", bytes(data[offset : offset + 16 + length]), re.DOTALL):
            if second - first >= due and port[1] == b"\x07":
                due += stray_interval
            elif second - first >= start:
                data[offset + port.start()] = 0
        offset += 16 + length
    assert due > second - first - stray_interval > start
    path.write_bytes(data)


@pytest.mark.parametrize("stray_interval", [2, 30, 100])
def test_stall_outlasts_its_cause_and_retransmissions(stray_interval, directory):
    options = [
        "--duration",
        800,
        "--hosts",
        2,
        "--gpu-jobs",
        "ring:checkpoint=0",
        "--fault",
        "link-down:start=100:duration=40",
    ]
    path, _, _ = simulate(directory, *options)
    mute(path, 100, stray_interval)
    with replayed(path) as server:
        [job] = server.json("/jobs/json")["jobs"]
        equal(
            "the job",
            (job["status"], [key.split(":")[0] for key in job["problems"]]),
            ("stalled", ["job_stalled", "link_down"]),
        )
        equal(
            "the link is up",
            [problem["kind"] for problem in problems(server) if problem["severity"] != "info"],
            ["job_stalled"],
        )


@pytest.mark.parametrize(("kind", "status"), [("ring:checkpoint=0", "unknown"), ("inference", "running")])
def test_scattered_samples_while_the_gpus_compute(kind, status, directory):
    """They are no data of a training job. Its GPUs draw as much power as before, as in an evaluation."""
    path, _, _ = simulate(directory, "--duration", 400, "--hosts", 2, "--gpu-jobs", kind)
    mute(path, 200, 10, delay=10)
    with replayed(path) as server:
        equal("the job", [job["status"] for job in server.json("/jobs/json")["jobs"]], [status])
        equal("no page", warnings(server), [])


@pytest.mark.parametrize(("packets_per_second", "status"), [(100, "stalled"), (1_000_000, "unknown")])
def test_checkpoint_over_tcp(packets_per_second, status, directory):
    """The GPUs wait as in a hang, while one host sends through another interface."""
    options = ["--hosts", 2, "--gpu-jobs", "ring:checkpoint=0", "--fault", "hang:start=100"]
    path, [truth], _ = simulate(directory, *options)
    data, offset, polls = path.read_bytes(), 24, 0
    merged, host = bytearray(data[:24]), truth["hosts"].split(",")[0]
    while offset < len(data):
        end = offset + 16 + struct.unpack_from(">I", data, offset + 8)[0]
        record, offset = bytearray(data[offset:end]), end
        if opaque(host.encode()) in record:
            polls += 1
            sample = counters_sample(polls, 0, 99, interface(99, sent=10 * polls * packets_per_second))
            record += sample
            # The lengths in the pcap, IP and UDP headers, and the number of samples.
            for position, form in [(8, ">I"), (12, ">I"), (32, ">H"), (54, ">H"), (82, ">I")]:
                [value] = struct.unpack_from(form, record, position)
                struct.pack_into(form, record, position, value + (1 if position == 82 else len(sample)))
        merged += record
    path.write_bytes(merged)
    with replayed(path) as server:
        equal("the job", [job["status"] for job in server.json("/jobs/json")["jobs"]], [status])


def test_ended_fault_does_not_prolong_a_stall(directory):
    options = ["--duration", 4000, "--hosts", 2, "--no-gpu-host-agents", "--gpu-jobs", "ring:end=200"]
    with fabric(directory, *options, "--fault", "link-down:start=220:duration=20") as (server, _, _):
        check(
            "it looked like a stall",
            "job_stalled" in [incident["kind"] for incident in warnings(server)],
            warnings(server),
        )
        equal("an hour later", server.json("/jobs/json")["jobs"], [])


def test_fault_that_ends_before_the_silence_is_unusual(directory):
    options = [
        "--duration",
        700,
        "--hosts",
        2,
        "--gpu-jobs",
        "ring:step=30:checkpoint=0",
        "--fault",
        "link-down:start=400:duration=40",
    ]
    path, _, _ = simulate(directory, *options)
    mute(path, 400, 200, delay=200)
    with replayed(path) as server:
        [job] = server.json("/jobs/json")["jobs"]
        equal("its problems", [key.split(":")[0] for key in job["problems"]], ["job_stalled", "link_down"])


def test_workloads_name_jobs(directory):
    with fabric(directory, "--gpu-jobs", "ring,ring:step=4", "--fault", "hang:start=100") as (
        server,
        truths,
        [planted],
    ):
        stalled, other = sorted(truths, key=lambda truth: truth["name"] != planted["job"])

        def assign(name, **members):
            equal("assigned", server.ask(f"/workload/{name}/json", "PUT", body=json.dumps(members)).status, 204)

        def state():
            return sorted(
                (job["source"], job["name"].split("-")[0], job["status"]) for job in server.json("/jobs/json")["jobs"]
            )

        assign("llm", hosts=stalled["hosts"].split(","), start=int(stalled["begin"]), shared=True)
        for host in other["hosts"].split(","):
            assign(host, hosts=[host], start=int(other["begin"]))
        equal(
            "a workload per host does not hide its job",
            state(),
            [("inferred", "rdma", "running"), ("workload", "llm", "stalled")],
        )
        assign("short", hosts=stalled["hosts"].split(","), start=int(planted["begin"]) - 10_000, shared=True)
        equal("a later job on its hosts does not end it", state()[1], ("workload", "llm", "unknown"))
        assign("short", end=int(planted["begin"]) - 9_000)
        equal("it resumes", state()[1], ("workload", "llm", "stalled"))
        assign("llm", end=int(planted["begin"]) + 20_000)
        equal("the scheduler ends it", state()[1], ("workload", "llm", "ended"))


def test_transfer_is_no_stall(directory):
    with fabric(directory, "--gpu-jobs", "ring:step=30", "--fault", "hang:start=40") as (server, _, _):
        equal("one burst, then busy GPUs", warnings(server), [])


def test_swapped_rails(directory):
    with fabric(directory, "--fault", "swapped-rails:start=100") as (server, _, [planted]):
        found = [
            f"{p['location']['node']}:{p['location']['port']}" for p in problems(server) if p["kind"] == "rail_mismatch"
        ]
        equal("both cables", sorted(found), sorted(planted["ports"].split(",")))


@pytest.mark.parametrize("is_reversed", [False, True])
def test_pfc_origin(is_reversed, directory):
    options, settings = (["--gpu-pfc-reversed"], ["--pfc-reversed", "10.0.0.0/16"]) if is_reversed else ([], [])
    with fabric(directory, "--fault", "pfc:start=100", *options, settings=settings) as (server, _, [planted]):
        origins = [
            (p["origin"]["node"], p["origin"]["port"], p["origin"]["sender"])
            for p in problems(server)
            if p["kind"] == "pfc_pause"
        ]
        check("the storm has spread", len(origins) >= 3, origins)
        equal("one origin", set(origins), {(planted["node"], planted["port"], "neighbor")})
        [job] = [problem for problem in problems(server) if "job" in problem]
        equal("one suspect", len(job["suspects"]), 1)
        check("with its host's name", job["summary"].endswith(f", at {planted['host']}"), (job["summary"], planted))


def test_cluster(directory):
    path, _, _ = simulate(directory, "--fault", "errors:start=100")

    def state(server):
        # A baseline is fixed when a coordinator first sees the slowdown, and a fast replay passes it by.
        return [
            job | {"baselineSeconds": round(job["baselineSeconds"] or 0)} for job in server.json("/jobs/json")["jobs"]
        ]

    with replayed(path) as server:
        expected = state(server)
    equal("there are jobs to compare", [job["status"] for job in expected], ["slowed", "running", "running"])
    with clustered(workers=2, coordinators=2) as cluster:
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        for coordinator in cluster.coordinators:
            wait_equal("the same as one process", lambda node=coordinator: state(node), expected)


def test_without_rdma():
    with serving("--sflow-port", 0) as server:
        equal(
            "no jobs",
            [server.json("/jobs/json" + query)["jobs"] for query in ("", "?from=0", "?from=0&to=1", "?from=-1s")],
            [[]] * 4,
        )
        equal(
            "errors",
            [server.ask(path).status for path in ("/job/x/json", "/jobs/json?from=x", "/jobs/json?to=4000000000000")],
            [404, 400, 400],
        )
