"""A worker that is killed and started again at once, at the same port: what answers lack for it, they say."""

import concurrent.futures

import pytest
from weirtest.clusters import *
from weirtest.traffic import *

pytestmark = pytest.mark.timeout(100)

AGENTS = 200
# A fault that lasts a given time: questions are under way meanwhile.
PAUSE_SECONDS = 0.5


def known_epoch(front, name):
    return next((member["epoch"] for member in front.status()["members"] if member["name"] == name), 0)


def ask(front, headers):
    """What an answer holds, and what it says about that."""
    answer = front.ask(Asker.PATH, headers=headers, timeout=30)
    seen = answer.json[0].get("metricN", 0) if answer.status == 200 else None
    return answer.status, seen, answer.headers["weir-shards"], answer.headers["weir-warming"]


def test_restarts():
    with clustered(workers=2) as cluster, concurrent.futures.ThreadPoolExecutor(20) as clients:
        front, port = cluster.front, free_port()
        worker = cluster.add_worker("worker-3", "--cluster-port", port)
        cluster.wait_map(3)
        ingest = cluster.add_ingest("ingest-1", "--sflow-port", "0")
        traffic = Traffic(int(ingest.ready["sflow"]), AGENTS, 1_000)
        traffic.start()
        try:
            wait_equal("all ports are seen", lambda: ask(front, {})[1], AGENTS, 20)
            epoch = front.status()["epoch"]
            worker.kill()
            # Coordinators ask by the old map until all workers know the next one, which this one is kept from.
            cluster.workers[0].signal(signal.SIGSTOP)
            cluster.add_worker("worker-3", "--cluster-port", port)
            wait_until("the new process has its shards", lambda: known_epoch(front, "worker-3") > epoch)
            asked = [clients.submit(ask, front, headers) for headers in [{}, {"Weir-Require": "complete"}] * 10]
            time.sleep(PAUSE_SECONDS)
            cluster.workers[0].signal(signal.SIGCONT)
            answers = [answer.result() for answer in asked]
            silent = [
                answer
                for answer in answers
                if answer[0] == 200 and answer[1] < AGENTS and answer[2:] == ("1024/1024", None)
            ]
            equal("no answer lacks ports without a word", silent, [])
            wait_equal("all ports are seen again", lambda: ask(front, {})[1], AGENTS, 30)
        finally:
            traffic.stop()
