"""A cluster gives the same answers as a single process, byte for byte: a capture is replayed by its own clock into one process
and into clusters of one, two, three and seven workers, with definitions, and some fifty queries are compared."""

import pytest
from weirtest.captures import fabric
from weirtest.clusters import *
from weirtest.fabric_responses import DEFINITIONS, EVENT_QUERIES, QUERIES, compare, everything

pytestmark = pytest.mark.timeout(240)



ALIAS = "-Dmetrics.alias.busyness=ifinutilization"



def test_same():
    with temporary_directory() as directory:
        define = pathlib.Path(directory) / "definitions.json"
        define.write_text(json.dumps(DEFINITIONS))
        capture = fabric(directory)
        with serving(*capture.replay("--events-max", "100000", "--flows-max", "100000", "--define", define, ALIAS)) as server:
            server.wait_line("replayed ", 60)
            one = everything(server, capture.query)
        check("there are events and flow records to compare", all(one[1][path] for path in EVENT_QUERIES))
        for workers, replicas in [(1, 1), (2, 1), (3, 2), (7, 1)]:
            with clustered(
                    workers=workers, replicas=replicas, coordinators=2,
                    options=["--define", define, "--events-max", "100000", "--flows-max", "100000", ALIAS]) as cluster:
                ingest = cluster.add_ingest("ingest-1", *capture.replay())
                replayed = ingest.wait_line("replayed ", 60)
                equal("the books of the file", replayed["datagrams"], str(capture.datagrams))
                for coordinator in cluster.coordinators:
                    role = "leading" if coordinator.leads else "following"
                    compare(f"{workers} workers, {replicas} replicas, {role} coordinator", one, everything(coordinator, capture.query))
                check("no shard has lost anything", cluster.front.status()["lostShards"] == 0, lambda: cluster.log())
                header = cluster.front.get(QUERIES[8]).headers["weir-shards"]
                equal("all shards answer", header, "1024/1024")
