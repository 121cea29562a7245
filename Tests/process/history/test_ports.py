"""Port counters of the past: single polls, rollups, aggregates, and older ones from Prometheus."""

import csv
import itertools
import shutil

import pytest
from weirtest import *
from weirtest.clusters import free_port
from weirtest.history_samples import START, polls
from weirtest.switches import replayed


def test_series(directory):
    with replayed(capture(directory / "a.pcap", polls(1200, 10))) as server:

        def series(metrics, query):
            return server.json(f"/history/metric/ALL/{metrics}/json?{query}")["series"]

        (one,) = series("1.ifinoctets", f"from={START + 500_000}&to={START + 800_000}&step=100s")
        equal("mean and maximum per step", (one["points"], one["maxPoints"]), ([1e6, 20.8e6, 1e6], [1e6, 100e6, 1e6]))
        equal(
            "and of the interval",
            (one["mean"], one["max"], one["ifname"], one["dataSource"]),
            (7.6e6, 100e6, "=swp1", "1"),
        )
        equal("the top ports", [one["dataSource"] for one in series("ifinutilization", "n=3")], ["10", "9", "8"])
        equal("by their peak", [one["dataSource"] for one in series("ifinutilization", "n=2&sort=max")], ["1", "10"])
        equal("the port that went down", [one["dataSource"] for one in series("ifoperstatus", "n=1&sort=min")], ["2"])
        equal("an unknown order", server.ask("/history/metric/ALL/ifinoctets/json?sort=median").status, 400)
        equal(
            "status",
            series("2.ifoperstatus", f"from={START + 801_000}&to={START + 1_001_000}&step=100s")[0]["points"],
            [1, 0],
        )
        aggregates = series(
            "sum:ifinoctets,max:ifinoctets,min:ifinoctets,avg:ifinoctets",
            f"from={START + 1_100_000}&to={START + 1_209_000}&step=5s",
        )
        equal(
            "aggregates hold up to the last poll",
            [set(one["points"][:20]) for one in aggregates],
            [{55e6}, {10e6}, {1e6}, {5.5e6}],
        )
        equal("the sum also while only some ports have been polled", aggregates[0]["points"][20:], [55e6, 55e6])
        equal(
            "before the start nothing is known",
            series("sum:ifinoctets", f"from={START - 20_000}&to={START}&step=10s")[0]["points"],
            [None, None],
        )
        equal("an unknown counter is absent", series("ifinerrors", ""), [])
        rows = list(
            csv.reader(
                server.get(
                    f"/history/metric/ALL/3.ifinoctets/csv?from={START + 100_000}&to={START + 110_000}&step=10s"
                ).text.splitlines()
            )
        )
        equal(
            "CSV",
            rows[1:],
            [["2023-11-14T22:15:00.000Z", "3.ifinoctets", "10.0.0.1", "3", "'=swp3", "3000000", "3000000"]],
        )
        equal(
            "invalid metrics",
            {
                server.ask(f"/history/metric/ALL/{name}/json").status
                for name in ["load_one", "med:ifinoctets", "x.ifinoctets"]
            },
            {400},
        )


def test_rollups(directory):
    with replayed(
        capture(directory / "a.pcap", polls(7200, 100, noise=random.Random(1))), "--history-memory", "512K"
    ) as server:
        equal(
            "older counters are coarser",
            [tier["step"] for tier in server.json("/history/json")["portTiers"]][:2],
            [0, 300_000],
        )
        result = server.json(
            f"/history/metric/ALL/1.ifinoctets,5.ifinoctets/json?from={START + 100_000}&to={START + 7_100_000}&step=1000s"
        )
        spike, steady = result["series"]
        fine = server.get(f"/history/metric/ALL/1.ifinoctets/json?from={START}&step=1m")
        check("a step that cannot be honored", "step=1m is finer than the data" in fine.headers["Warning"])
        equal("rollups were read", result["resolution"], 300_000)
        equal("they retain the peak", spike["maxPoints"], [100e6] + [1e6] * 6)
        check("and the mean", abs(spike["points"][0] / 2.98e6 - 1) < 1e-3, spike)
        check("without holes between tiers", all(abs(point / 5e6 - 1) < 1e-6 for point in steady["points"]), steady)


def test_rollups_in_partitions(directory, memory_directory):
    """More ports than one pass of a rollup holds, read from memory and from disk. There are too many polls for a query
    to read."""
    agents, ports, noise = 60, 880, random.Random(1)

    def sample(poll, port):
        return counters_sample(
            poll + 1,
            0,
            port,
            generic_interface(port, in_octets=20 * 10**6 * poll, out_octets=poll << 30 | noise.getrandbits(30)),
        )

    def datagrams():
        for poll in range(18):
            for agent, first in itertools.product(range(agents), range(0, ports, 10)):
                address, second = f"10.0.1.{agent}", 100 + 20 * poll + agent // 3
                samples = [sample(poll, port) for port in range(first + 1, first + 11)]
                yield (
                    second,
                    address,
                    datagram(address, poll * 40 + first // 10 + 1, *samples, uptime=1000 * second + 1),
                )
        # Rollups wait for late polls.
        yield 600, "10.0.2.1", datagram("10.0.2.1", 1)

    options = ["--history-memory", "4M", "--data-dir", memory_directory]
    with replayed(capture(directory / "a.pcap", datagrams()), *options) as server:
        query = f"/history/metric/ALL/sum:ifinoctets/json?from={START + 100_000}&to={START + 400_000}&step=100s"
        wait_equal("rollups are read", lambda: server.json(query)["resolution"], 300_000, 30)
        equal("they have every port once", server.json(query)["series"][0]["points"][1], agents * ports * 1e6)


needs_prometheus = pytest.mark.skipif(not shutil.which("promtool"), reason="Prometheus is not installed")


def prometheus_command(directory, url, scrapes):
    """A server that has these (ifIndex, name, value, second)."""
    lines = [
        f'sflow_ifinoctets{{agent="10.0.0.1",datasource="{port}",ifname="{name}"}} {value} {CAPTURE_START + second}'
        for port, name, value, second in scrapes
    ]
    (directory / "old.txt").write_text("\n".join([*lines, "# EOF\n"]))
    subprocess.run(
        ["promtool", "tsdb", "create-blocks-from", "openmetrics", directory / "old.txt", directory / "tsdb"],
        check=True,
        capture_output=True,
    )
    (directory / "prometheus.yml").write_text("{}")
    return [
        "prometheus",
        f"--config.file={directory}/prometheus.yml",
        f"--storage.tsdb.path={directory}/tsdb",
        f"--web.listen-address={url}",
    ]


@needs_prometheus
def test_prometheus(directory):
    url = f"127.0.0.1:{free_port()}"
    hashed = subprocess.run(
        ["htpasswd", "-nbB", "weir", "hunter2/@"], check=True, capture_output=True, text=True
    ).stdout.strip()
    (directory / "web.yml").write_text(f"basic_auth_users:\n  {hashed.replace(':', ': ')}\n")
    option = ["--history-prometheus", f"weir:hunter2%2F%40@{url}"]
    scrapes = [(port, f"swp{port}", port * 500, second) for port in (1, 2, 7) for second in range(-1200, 0, 30)]
    command = [*prometheus_command(directory, url, scrapes), f"--web.config.file={directory}/web.yml"]
    query = (
        f"/history/metric/10.0.0.1/ifinoctets,sum:ifinoctets/json?from={START - 400_000}&to={START + 400_000}&step=200s"
    )
    with replayed(capture(directory / "a.pcap", polls(500, 2)), *option) as server:
        response = server.get(query)
        check(
            "without Prometheus the gap remains",
            "Prometheus" in response.headers["warning"] and response.json["gaps"],
            response.headers,
        )
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as prometheus:
            try:
                result = wait_until(
                    "Prometheus responds", lambda: (found := server.json(query)).get("prometheusUntil") and found, 30
                )
            finally:
                prometheus.kill()
        dump = subprocess.run([weir(), "serve", *option, "--dump"], check=True, capture_output=True, text=True).stdout
        shown = [dump, str(response.headers), server.get("/analyzer/json").text, *server.errors, *server.output]
        check("the password is not shown", not any("hunter2" in text for text in shown))
    equal(
        "older steps come from Prometheus",
        {one.get("dataSource"): one["points"] for one in result["series"]},
        {
            "1": [500, 500, 1e6, 1e6],
            "2": [1000, 1000, 2e6, 2e6],
            "7": [3500, 3500, None, None],
            None: [5000, 5000, 3e6, 3e6],
        },
    )
    equal("and close the gap", (result["prometheusUntil"], result["gaps"]), (START, []))


@needs_prometheus
def test_prometheus_renames_ranking_and_gaps(directory):
    """Prometheus has the first and the last of three older steps. In the last, port 1 has a peak, port 2 a dip, and
    port 7 gets a new name."""
    url, seconds = f"127.0.0.1:{free_port()}", [*range(-590, -400, 20), *range(-190, 0, 20)]
    levels, exceptions = {1: 100, 2: 200, 3: 300, 4: 50, 7: 1000}, {(1, -110): 5e6 + 100, (2, -110): 0}
    scrapes = [
        (port, "zebra" if port == 7 and second < -100 else f"swp{port}", exceptions.get((port, second), level), second)
        for port, level in levels.items()
        for second in seconds
    ]
    with (
        replayed(capture(directory / "a.pcap", polls(300, 3)), "--history-prometheus", url) as server,
        subprocess.Popen(prometheus_command(directory, url, scrapes), stderr=subprocess.DEVNULL) as prometheus,
    ):

        def query(metrics, parameters=""):
            return server.get(
                f"/history/metric/ALL/{metrics}/json?from={START - 600_000}&to={START + 200_000}&step=200s&{parameters}"
            )

        try:
            result = wait_until(
                "Prometheus responds",
                lambda: (found := query("sum:ifinoctets,7.ifinoctets").json).get("prometheusUntil") and found,
                30,
            )
            total, renamed = result["series"]
            equal("a renamed port counts once", total["points"], [1650, None, 1650 + 500_000 - 20, 6e6])
            equal("under its latest name", (renamed["ifname"], renamed["points"]), ("swp7", [1000, None, 1000, None]))
            equal(
                "a step without data remains a gap",
                [(gap["from"], gap["to"]) for gap in result["gaps"]],
                [(START - 400_000, START - 200_000)],
            )
            for sort, port, points in [
                ("mean", "3", [300, None, 300, 3e6]),
                ("max", "1", [100, None, 500_100, 1e6]),
                ("min", "2", [200, None, 180, 2e6]),
            ]:
                equal(
                    f"sort={sort}",
                    [
                        (one["dataSource"], one["points"])
                        for one in query("ifinoctets", f"n=1&sort={sort}").json["series"]
                    ],
                    [(port, points)],
                )
            empty = query("ifinpkts")
            equal(
                "an empty result leaves the gap",
                [(gap["from"], gap["to"]) for gap in empty.json["gaps"]],
                [(START - 600_000, START)],
            )
            check(
                "with a warning",
                "no port counters" in empty.headers["warning"] and "prometheusUntil" not in empty.json,
                empty.headers,
            )
        finally:
            prometheus.kill()
