"""Queries that take seconds on the shards' threads delay neither datagrams nor other queries, and are not cut off."""

import http.client

from weirtest import *
from weirtest.clusters import clustered

AGENTS, PORTS = 512, 4
NAME = "x" * 60
# Each of these patterns fails only after backtracking through the entire name.
FILTER = "&".join([*(f"ifname=*{'x' * 12}-{number}" for number in range(899)), "ifname=*x1"])
PATHS = [
    "/metric/ALL/sum:ifspeed/json",
    "/table/ALL/sort:ifspeed/json",
    "/table/ALL/ifspeed/json",
    "/dump/ALL/ifspeed/json",
    "/prometheus/metrics/ALL/ifspeed/txt",
]


def polls(number):
    samples = [
        counters_sample(1, 0, port, generic_interface(port, speed=1), port_name(f"{NAME}{port}"))
        for port in range(1, PORTS + 1)
    ]
    return datagram(f"10.0.{number >> 8}.{number & 255}", 1, *samples)


def test_filters_with_900_patterns():
    with clustered(workers=0, options=["--shards", 16]) as cluster, contextlib.ExitStack() as stack:
        cluster.add_worker("worker-1", "--executors", 1)
        cluster.wait_map(1)
        ingest = cluster.add_ingest("ingest-1", "--sflow-port=0")
        wait_until("the ingest node has the map", lambda: ingest.probe("/readyz") == 200)
        port = int(ingest.ready["sflow"])
        shards = set()

        def count_ports():
            response = cluster.front.get("/metric/ALL/sum:ifspeed/json")
            shards.add(response.headers["Weir-Shards"])
            return response.json[0].get("metricValue")

        def add_agents(numbers):
            send_udp(port, map(polls, numbers))
            wait_equal("the new agents count", count_ports, numbers.stop * PORTS, 30)

        for first in range(0, AGENTS, 64):
            add_agents(range(first, first + 64))
        shards.clear()

        readers = [http.client.HTTPConnection("127.0.0.1", cluster.front.http, timeout=120) for _ in PATHS]
        for reader, path in zip(readers, PATHS, strict=True):
            stack.callback(reader.close)
            reader.request("GET", f"{path}?{FILTER}")
        started = time.monotonic()
        for number in range(AGENTS, AGENTS + 10):
            add_agents(range(number, number + 1))
        figure("seconds from a datagram to a response, beside expensive readers", (time.monotonic() - started) / 10)
        equal("the shards of the other reader", shards, {"16/16"})

        for reader in readers[1:]:
            reader.close()
        response = readers[0].getresponse()
        figure("seconds of the expensive query", time.monotonic() - started)
        equal("its shards", response.headers["Weir-Shards"], "16/16")
        total = json.load(response)[0]["metricValue"]
        check("it has one port of each agent", AGENTS <= total <= AGENTS + 10, total)
