"""Workbooks retain names as text, and CSV has a byte order mark only on request."""

import codecs
import json
import pathlib

from weirtest import capture, counters_sample, datagram, equal, generic_interface, port_name, wait_equal
from weirtest.history_samples import packet
from weirtest.switches import replayed
from weirtest.workbooks import workbook_rows

NAMES = ["1/1/1", "0012", "=1+1", '<a b="&amp;">']
CUSTOMER = "Bäckerei Süd"


def test_downloads(directory: pathlib.Path) -> None:
    def poll(number: int) -> tuple[int, str, bytes]:
        ports = [
            counters_sample(number, 0, port, generic_interface(port, in_octets=10**6 * number), port_name(name))
            for port, name in enumerate(NAMES, 1)
        ]
        return 60 * number, "10.0.0.1", datagram("10.0.0.1", number, *ports, packet(number), uptime=60_000 * number)

    with replayed(capture(directory / "a.pcap", [poll(number) for number in range(1, 12)])) as server:

        def column(path: str, title: str) -> set:
            return {row.get(title) for row in workbook_rows(server.get(f"/history/{path}").body)}

        equal("the ports of usage", column("usage/ALL/xlsx", "ifname"), set(NAMES))
        equal("the ports of counters", column("metric/ALL/ifinoctets/xlsx?step=5m", "ifname"), set(NAMES))
        rows = "flows/ALL/xlsx?layout=rows&keys=macsource,tcpdestinationport&step=1d"
        equal("a MAC address is text", column(rows, "macsource"), {"020000000002", None})
        equal("a port is a number", column(rows, "tcpdestinationport"), {443, None})
        equal("flags", column(rows, "other"), {False, True})
        equal("more than 26 columns", column("flows/ALL/xlsx?keys=macsource&step=10s", "total"), {11e6})
        server.ask("/label/one/json", "PUT", body=json.dumps({"ports": ["1"], "labels": {"customer": CUSTOMER}}))
        wait_equal("a label", lambda: column("usage/ALL/xlsx?groupBy=label.customer", "customer"), {CUSTOMER})

        for path in "usage/ALL/csv?n=9", "metric/ALL/ifinoctets/csv?n=9", "flows/ALL/csv?n=9":
            plain = server.get(f"/history/{path}").body
            equal(f"{path} has no mark", plain[:1], b'"')
            equal("except on request", server.get(f"/history/{path}&bom=true").body, codecs.BOM_UTF8 + plain)
