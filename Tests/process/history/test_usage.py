"""The volume and the 95th percentile of ports, and the filters of port history."""

import csv

import pytest
from weirtest import *
from weirtest.history_samples import START
from weirtest.switches import replayed

from history.support import HOUR

INTERVAL = f"from={START + 1000 * HOUR}&to={START + 1000 * (HOUR + 40 * 300)}"


def polls():
    """In 40 slots, port 1 rises from 1 to 40 MB/s and port 2 falls from 41 to 2. Port 3 has 10 MB/s, and is slower."""
    octets = [0, 0, 0]
    for slot in range(41):
        samples = []
        for port, rate in enumerate([slot, 42 - slot, 10], 1):
            octets[port - 1] += 300 * 10**6 * rate
            record = generic_interface(port, speed=10**8 if port == 3 else 10**9, in_octets=octets[port - 1])
            samples.append(counters_sample(slot + 1, 0, port, record, port_name(f"swp{port}")))
        yield HOUR + 300 * slot, "10.0.0.1", datagram("10.0.0.1", slot + 1, *samples, uptime=300_000 * slot + 1)


def test_all_ports_by_default(directory):
    count = 150

    def poll(number):
        records = {port: generic_interface(port, in_octets=10**6 * number) for port in range(1, count + 1)}
        samples = [counters_sample(number, 0, port, record) for port, record in records.items()]
        return 60 * number, "10.0.0.1", datagram("10.0.0.1", number, *samples, uptime=60_000 * number)

    with replayed(capture(directory / "a.pcap", map(poll, range(1, 12)))) as server:
        for query, rows in {"": count, "step=5m": count, "n=5": 5}.items():
            response = server.get(f"/history/usage/ALL/json?{query}")
            is_cut = "list_truncated" in str(response.headers)
            equal(f"the rows with '{query}'", (len(response.json["rows"]), is_cut), (rows, False))
        response = server.get("/history/usage/ALL/json?from=-1000h&step=1h")
        check("the limit of points has a warning", "list_truncated" in str(response.headers), response.headers)
        for query, is_cut in {"": True, "n=5": False}.items():
            headers = server.get(f"/history/metric/ALL/ifinoctets/csv?{query}").headers
            equal(f"a ranking with '{query}' has a warning", "list_truncated" in str(headers), is_cut)


def test_all_bills_by_default(directory):
    count = 150

    def poll(number, switch):
        agent = f"10.0.0.{switch + 1}"
        port = counters_sample(number, 0, 1, generic_interface(1, in_octets=10**6 * number))
        name = counters_sample(number, 2, 1, host_description(f"edge{switch}"))
        return 60 * number, agent, datagram(agent, number, port, name, uptime=60_000 * number)

    datagrams = [poll(number, switch) for number in range(1, 12) for switch in range(count)]
    with replayed(capture(directory / "a.pcap", datagrams)) as server:
        server.ask("/label/customers/json", "PUT", body='{"name": "(.+)", "labels": {"customer": "$1"}}')
        path = "/history/usage/ALL/json?groupBy=label.customer"
        wait_equal("the bills", lambda: len(server.json(path)["rows"]), count)
        equal("as CSV", len(server.get(path.replace("json", "csv")).text.splitlines()), 1 + count)
        equal("the largest", len(server.json(f"{path}&n=5")["rows"]), 5)


def test_usage(directory):
    with replayed(capture(directory / "a.pcap", polls())) as server:

        def usage(query):
            return server.ask(f"/history/usage/ALL/json?{INTERVAL}&{query}")

        def ports(query):
            return "".join(row["dataSource"] for row in usage(query).json["rows"])

        [row] = usage("sort=growth&n=1").json["rows"]
        equal("the port", (row["agent"], row["ifname"], row["coverage"], row["out"]["p95"]), ("10.0.0.1", "swp1", 1, 0))
        figures = {"bytes": 246e9, "mean": 164e6, "p95": 304e6, "peak": 320e6, "utilization": 30.4, "growth": 160e6}
        equal("its figures", row["in"], pytest.approx(figures, rel=1e-3))
        equal("rankings", [ports(f"sort={name}") for name in ("p95", "utilization", "growth")], ["213", "321", "123"])

        [total] = usage("sum=true&ports=10.0.0.1/1,10.0.0.1/2").json["rows"]
        equal("the percentile of a sum", (total["ports"], total["in"]["p95"]), pytest.approx((2, 336e6), rel=1e-3))
        equal("in percent of both speeds", total["in"]["utilization"], pytest.approx(16.8, rel=1e-3))
        check("a missing port", "only 1 of the 2" in usage("sum=true&ports=10.0.0.1/1,10.0.0.1/9").headers["Warning"])

        table = csv.DictReader(server.get(f"/history/usage/ALL/csv?{INTERVAL}&step=1h&ifindex=1").text.splitlines())
        equal("steps", [float(line["in.peak"]) for line in table], [96e6, 192e6, 288e6, 320e6])

        for condition, expected in {
            "iftype=ethernetCsmacd": "213",
            "ifname=*3": "3",
            "ifspeed=1e9": "21",
            "ifspeed=1e9&ports=10.0.0.1/1,10.0.0.1/3": "1",
            "ifoperstatus=down": "",
            "agent=10.0.0.*&ifindex=2": "2",
            "agent=10.0.0.2": "",
        }.items():
            series = server.json(f"/history/metric/ALL/ifinoctets/json?{INTERVAL}&{condition}")["series"]
            equal(condition, (ports(condition), "".join(one["dataSource"] for one in series)), (expected, expected))
        check("a misspelled filter", "did you mean iftype" in usage("iftyp=x").text)
        for query in (
            "n=0",
            "sort=x",
            "step=1m",
            "from=0",
            "sum=",
            "ports=",
            "ports=1",
            "ports=nobody/1",
            "sum=2",
            "port=1",
        ):
            equal(query, usage(query).status, 400)
        equal("too long an interval", server.ask("/history/usage/ALL/json?from=0").status, 400)


def test_sum_across_a_restart(directory):
    """Neither recording covers half of the second slot."""

    def recording(start, end):
        for time in range(start, end, 20):
            sample = counters_sample(time // 20 + 1, 0, 1, generic_interface(1, speed=10**9, in_octets=time * 10**6))
            yield HOUR + time, "10.0.0.1", datagram("10.0.0.1", time // 20 + 1, sample, uptime=1000 * time + 1)

    options = ["--history-dir", directory / "history"]
    with replayed(capture(directory / "a.pcap", recording(0, 460)), *options) as server:
        server.terminate(30)
    with replayed(capture(directory / "b.pcap", recording(460, 1000)), *options) as server:
        for start, end in [(0, 900), (300, 600)]:
            interval = f"from={START + 1000 * (HOUR + start)}&to={START + 1000 * (HOUR + end)}"
            [row] = server.json(f"/history/usage/ALL/json?sum=true&{interval}")["rows"]
            equal(interval, (row["ports"], row["in"]["mean"]), pytest.approx((1, 8e6), rel=1e-3))


@pytest.mark.parametrize("reboots", [True, False])
def test_counters_that_start_over(directory, reboots):
    """After `clear counters`, the traffic since the previous poll is unknown. A reboot has a known time."""

    def recording():
        for time in range(0, 601, 30):
            counted = time + 9000 if time < 330 else time - 320
            uptime = counted if reboots else time + 9000
            record = generic_interface(1, speed=10**9, in_octets=counted * 10**6)
            sample = counters_sample(uptime // 30 + 1, 0, 1, record)
            yield HOUR + time, "10.0.0.1", datagram("10.0.0.1", uptime // 30 + 1, sample, uptime=1000 * uptime)

    with replayed(capture(directory / "a.pcap", recording())) as server:
        interval = f"from={START + 1000 * HOUR}&to={START + 1000 * (HOUR + 600)}"
        for query in [interval, f"sum=true&{interval}"]:
            [row] = server.json(f"/history/usage/ALL/json?{query}")["rows"]
            found = (row["coverage"], row["in"]["bytes"], row["in"]["mean"])
            equal(query, found, pytest.approx((0.95, 580e6 if reboots else 570e6, 8e6), rel=1e-3))


def test_statistics_of_a_rate(directory):
    subprocess.run([weir(), "simulate", f"--write={directory}/a.pcap", "--duration=21"], check=True)
    with replayed(directory / "a.pcap") as server:

        def flow(value):
            query = f"value={value}&aggMode=sum&step=1s&from={START + 1000}&to={START + 20_000}"
            return server.json(f"/history/flows/ALL/json?{query}")["flows"][0]

        rates = sorted(flow("bps")["points"])
        equal("of the steps", [flow(value)["total"] for value in ("p50:bps", "max:[Bps]")], [rates[9], rates[18] / 8])
        equal("of packets", flow("max:bytes")["total"] < 10_000, True)
        equal("the default step", server.json("/history/flows/ALL/json?value=p95:bps")["step"], 300_000)
        response = server.ask("/flow/x/json", "PUT", body='{"value":"p95:bps"}')
        check(
            "a live definition gets a warning",
            response.status < 300 and "single packets" in response.headers["Warning"],
        )
