"""GPU analysis with many samples, jobs and workers, and in fabrics that the simulator does not have."""

import collections
import itertools
import random
import struct

import pytest
from weirtest import check, equal, running, wait_equal, wait_until
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.gpu_jobs import fabric, jobs_of, near, simulate
from weirtest.rdma import Hop, Traffic, routed
from weirtest.switches import problems, replayed

RING = [0, 32, 64, 96]
STORAGE = 2000
COLLISION = ["--gpu-rails", 8, "--hosts", 12, "--gpu-jobs", "ring", "--fault", "hash-collision:start=100"]


def sizes(report):
    return collections.Counter(job["addressCount"] for job in report["jobs"])


def both_directions(source, destination):
    return [hop._replace(is_egress=flag) for hop in routed(source, destination) for flag in (False, True)]


ROUTES = {
    "routed": routed,
    "bridged": lambda source, destination: routed(source, destination, ttl_step=0),
    "both directions": both_directions,
    "silent leaf": lambda source, destination: [hop for hop in routed(source, destination) if hop.switch != 1],
    "dual-homed": lambda source, destination: [Hop(1 + (source < destination), 1 + source, 1 + destination)],
}


@pytest.mark.parametrize("route", ROUTES)
def test_each_packet_counts_once(route, directory):
    traffic = Traffic(ROUTES[route])
    traffic.ring(RING, range(40))
    traffic.ring(RING[::-1], range(40))
    with replayed(traffic.write(directory)) as server:
        [job] = server.json("/jobs/json")["jobs"]
        equal("NICs and samples", (job["addressCount"], job["samples"]), (4, 320))


def training(start, end, step=2, samples=5):
    traffic = Traffic()
    traffic.ring(RING, bursts(start, end, step, samples))
    return traffic


def bursts(start, end, step, samples):
    return [second + 0.2 * number / samples for second in range(start, end, step) for number in range(samples)]


def test_failover_to_another_plane(directory):
    traffic = training(0, 100, step=5)
    traffic.route = lambda *ends: [hop._replace(switch=hop.switch + 50) for hop in routed(*ends)]
    traffic.ring(RING, bursts(100, 200, 5, 5))
    with replayed(traffic.write(directory)) as server:
        found = [(job["status"], job["samples"]) for job in server.json("/jobs/json")["jobs"]]
        equal("one job", found, [("running", 800)])


def test_reads_before_a_job(directory):
    traffic = training(200, 230)
    for second, client in itertools.product(range(100), RING):
        traffic.send(second, STORAGE, client)
    with replayed(traffic.write(directory)) as server:
        equal("are not its own", [job["storageBitsPerSecond"] for job in server.json("/jobs/json")["jobs"]], [0])


def test_downsampling_invents_no_checkpoint(directory):
    traffic = training(0, 400, samples=20)
    for tenth, client in itertools.product(range(4600), RING):
        traffic.send(tenth / 10, STORAGE, client)
    with replayed(traffic.write(directory), "--rdma-memory", "512K") as server:
        report = server.json("/jobs/json")
        equal("it has ended", (report["oneIn"] > 1, [job["status"] for job in report["jobs"]]), (True, ["ended"]))


@pytest.mark.parametrize("forged", ["ports", "sources"])
def test_full_tables_spare_running_jobs(forged, directory):
    traffic, ports = training(0, 60), itertools.count(2)
    traffic.route = lambda *_: [Hop(200, 1, next(ports) if forged == "ports" else 2)]
    for number in range(70_000 if forged == "ports" else 140_000):
        traffic.send(10 + number / 10_000, 9000 if forged == "ports" else 100_000 + number, 9001)
    traffic.send(90, 8000, 8001)
    with replayed(traffic.write(directory), "--rdma-memory", "12M") as server:
        response = server.get("/jobs/json")
        [job] = [job for job in response.json["jobs"] if job["addressCount"] == len(RING)]
        equal("it has all its samples", job["samples"], 600)
        check("the result is partial", response.json["truncated"] and "partial" in response.headers["Warning"])
        check("also for Prometheus", "sflow_jobs_truncated 1\n" in server.get("/prometheus/jobs/txt").text)


def test_thousands_of_jobs(directory):
    traffic = Traffic()
    for job in range(2100):
        traffic.ring([2 * job, 2 * job + 1], range(5 + job % 3))
    traffic.send(60, 9000, 9001)
    with replayed(traffic.write(directory)) as server:
        report = server.json("/jobs/json")
        equal("all are listed", (sizes(report), report["truncated"]), ({2: 2100}, False))
        samples = collections.Counter(job["samples"] for job in report["jobs"])
        equal("each has its own samples", samples, {10: 700, 12: 700, 14: 700})


def test_small_jobs_and_storage_beside_a_large_all_to_all_job(directory):
    """15,000 samples/s, with too many pairs to list."""
    traffic, draw = Traffic(), random.Random(1)
    small = [1000, 1001]
    for number in range(100_000):
        traffic.send(number / 5000, *draw.sample(range(800), 2))
    for client in [*range(800), *small]:
        traffic.send(draw.uniform(0, 20), STORAGE, client)
    traffic.ring(small, range(0, 20, 3))
    # All but its first NIC are dual-homed, so that one has twice as many peers at one switch.
    traffic.route = lambda a, b: [Hop(200 + (min(a, b) > 3000 and (a + b) % 2), a, b)]
    for second, ends in itertools.product(range(0, 20, 2), itertools.permutations(range(3000, 3016), 2)):
        traffic.send(second, *ends)
    traffic.send(60, 9000, 9001)
    with replayed(traffic.write(directory)) as server:
        report = server.json("/jobs/json")
        found = [(job["addressCount"], job["samples"]) for job in report["jobs"]]
        equal("all jobs with all their samples", sorted(found), [(2, 14), (16, 2400), (800, 100_000)])


@pytest.mark.parametrize("size", [20, 240])
def test_storage_that_differs_only_in_direction(size, directory):
    """It has as many peers as a rank. The larger jobs have too many pairs to list."""
    traffic = Traffic(lambda a, b: [Hop(1, 1 + a, 1 + b)])
    for first in (0, size):
        for number, ends in enumerate(itertools.permutations(range(first, first + size), 2)):
            traffic.send(number % 20, *ends)
    for client, second in itertools.product(range(0, 2 * size, 2), (5, 15)):
        traffic.send(second, STORAGE, client)
    traffic.send(60, 9000, 9001)
    with replayed(traffic.write(directory)) as server:
        equal("the jobs are separate", sizes(server.json("/jobs/json")), {size: 2})


@pytest.mark.parametrize("rate", [800_000, 2_000_000])
def test_collision_among_many_nics(rate, directory):
    with fabric(directory, *COLLISION, "--rate", rate) as (server, _, [planted]):
        found = [problem["location"] for problem in problems(server) if problem["kind"] == "hash_collision"]
        equal("only that", [(one["node"], one["port"]) for one in found], [(planted["node"], planted["port"])])


def test_sparse_samples_do_not_clear_the_network(directory):
    with fabric(directory, *COLLISION, "--rate", 16_000_000) as (server, _, _):
        [problem] = [problem for problem in problems(server) if "job" in problem]
        equal("the check is partial", (problem["kind"], problem["checked"]["complete"]), ("job_slowed", False))


def test_beyond_the_memory(directory):
    with fabric(directory, *COLLISION, settings=["--rdma-memory", "256K"]) as (server, [truth], _):
        [job] = jobs_of(server, truth)
        near("the rate", job["bitsPerSecond"], truth["bitsPerSecond"], 0.1)
        [problem] = [problem for problem in problems(server) if "job" in problem]
        equal("the check is partial", (problem["kind"], problem["checked"]["complete"]), ("job_slowed", False))
        warning = server.get("/jobs/json").headers["Warning"]
        check("the warning says what may be missing", "hash collisions of 1 of 1 jobs" in warning, warning)


def details(server):
    jobs = [server.json(f"/job/{job['id']}/json") for job in server.json("/jobs/json")["jobs"]]
    members = ["oneIn", "addresses", "samples", "bitsPerSecond", "ecnPercent", "stepSeconds"]
    return [[job["series"]["bursts"], *(job[member] for member in members)] for job in jobs]


def test_workers_add_memory(directory):
    path, _, _ = simulate(directory, "--gpu-rails", 4, "--duration", 100)
    with replayed(path) as server:
        expected = details(server)
    with replayed(path, "--rdma-memory", "768K") as server:
        check("too little for one process", server.json("/jobs/json")["oneIn"] > 1)
    with clustered(workers=0, options=["--min-workers", 4]) as cluster:
        for number in range(4):
            cluster.add_worker(f"worker-{number}", "--rdma-memory", "768K")
        cluster.wait_map(4)
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        wait_equal("the same as one process with enough", lambda: details(cluster.front), expected, 30)


def states(server):
    return sorted((job["id"], job["addressCount"], job["status"]) for job in server.json("/jobs/json")["jobs"])


def test_jobs_stay_whole_without_some_shards(directory):
    path, _, _ = simulate(directory, "--duration", 60)
    with replayed(path) as server:
        expected = states(server)
    with clustered(workers=3) as cluster:
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        wait_equal("the jobs", lambda: states(cluster.front), expected, 30)
        for worker in cluster.workers[:2]:
            worker.kill()

        def lacks_all_times():
            report = cluster.front.json("/jobs/json")
            return report["gaps"] == [{"from": report["from"], "to": report["to"]}]

        wait_until("the samples are lost", lacks_all_times, 30)
        equal("the same jobs", [job[:2] for job in states(cluster.front)], [job[:2] for job in expected])


def split(path, seconds):
    data, offset = path.read_bytes(), 24
    [first] = struct.unpack_from(">I", data, offset)
    while (header := struct.unpack_from(">4I", data, offset))[0] < first + seconds:
        offset += 16 + header[2]
    later = path.with_name("later.pcap")
    later.write_bytes(data[:24] + data[offset:])
    path.write_bytes(data[:offset])
    return later


def test_baseline_outlasts_a_worker(directory):
    path, _, _ = simulate(directory, "--gpu-jobs", "ring:checkpoint=0", "--fault", "straggler:start=100")
    later = split(path, 105)
    with replayed(path) as server:
        expected, [(name, nics, _)] = details(server), states(server)
    with clustered(workers=1) as cluster:
        cluster.add_ingest("ingest-1", *replay(path)).wait_line("replayed ", 100)
        wait_equal("the healthy job", lambda: details(cluster.front), expected, 30)
        for node in cluster.ingests + cluster.workers:
            node.kill()
        cluster.add_worker("worker-1")
        cluster.wait_map(1)
        cluster.add_ingest("ingest-1", *replay(later)).wait_line("replayed ", 100)
        wait_equal("the job", lambda: states(cluster.front), [(name, nics, "slowed")], 60)


def test_hang_just_before_a_worker_fails():
    """Live, because the leader confirms a silence only if it has watched the switches report."""

    def is_silent():
        report = cluster.front.json("/jobs/json")
        return any(job["stepSeconds"] and report["to"] - job["lastSeen"] > 5000 for job in report["jobs"])

    options = ["--gpu-rails", 2, "--polling", 5, "--gpu-jobs", "ring:step=1.5", "--fault", "hang:start=30"]
    with clustered(workers=1) as cluster:
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", 0, "--sflow-address", "127.0.0.1")
        with running("simulate", "--gpu", *options, "--target", f"127.0.0.1:{ingest.ready['sflow']}"):
            wait_until("the job hangs", is_silent, 90)
            cluster.workers[0].kill()
            cluster.add_worker("worker-1")
            cluster.wait_map(1)
            wait_equal("the job", lambda: states(cluster.front), [("rdma-10.101.1.1", 24, "stalled")], 90)
