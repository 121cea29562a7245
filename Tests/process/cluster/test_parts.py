"""The parts of a list with a row for each port are disjoint, and together they have all rows."""

import itertools

from weirtest import check, equal, wait_equal
from weirtest.captures import replay
from weirtest.clusters import clustered
from weirtest.switches import Network

ROWS = {
    "/table/ALL/ifinoctets/json?": lambda body: [cells[0] for cells in body],
    "/dump/ALL/ifinoctets/json?": lambda body: body,
    "/dump/ALL/ifinoctets/json?label.kind=*&ifname=swp*&": lambda body: body,
    "/history/usage/ALL/json?": lambda body: body["rows"],
    "/history/usage/ALL/json?ifname=swp*&": lambda body: body["rows"],
}


def test_parts(directory):
    net = Network()
    for seconds, switch, port in itertools.product(range(0, 61, 20), range(20), (1, 2)):
        net.poll(seconds, switch, port, received=1000 * seconds)
    expected = sorted(itertools.product(net.agents.values(), "12"))
    with clustered(workers=2) as cluster:
        cluster.add_ingest("ingest-1", *replay(net.write(directory / "a.pcap"))).wait_line("replayed ", 100)
        for path, rows in ROWS.items():

            def ports(*parts, path=path, rows=rows):
                bodies = [cluster.front.json(f"{path}part={part}/3") for part in parts]
                return sorted((row["agent"], row["dataSource"]) for body in bodies for row in rows(body))

            wait_equal(path, lambda: ports(1, 2, 3), expected, 30)
            check("each part has some", all(map(ports, (1, 2, 3))))
        for query in ("part=4/3", "part=1/2&sum=true", "part=1/2&groupBy=label.kind"):
            equal(query, cluster.front.ask(f"/history/usage/ALL/json?{query}").status, 400)
        for part in ("0/3", "/3", "1/", "1/2/3"):
            equal(part, cluster.front.ask(f"/dump/ALL/ALL/json?part={part}").status, 400)
        for query, status in [("maxHosts=1", 200), ("maxHosts=2", 400), ("maxHosts=2&minMac=000000000001", 200)]:
            equal(query, cluster.front.ask(f"/topology/hosts/ALL/json?offset=99999&{query}").status, status)
