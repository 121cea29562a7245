"""Flow records over IPFIX: what collectors on IPv4 and IPv6 receive is decoded here field by field, and also by tshark, nfcapd
and nfacctd; it must match /flows/json. A missing collector and an unknown host name do not affect the others."""

import csv
import json
import pathlib
import shutil
import socket
import struct
import subprocess
import threading

from weirtest import *
from weirtest.flow_collectors import daemon

# Numbers in the IANA registry "IPFIX Information Elements", with their names and formats in this test.
NUMBER = lambda data: int.from_bytes(data, "big")
IPV4 = lambda data: socket.inet_ntop(socket.AF_INET, data)
ELEMENTS = {
    1: ("octets", 8, NUMBER), 2: ("packets", 8, NUMBER), 8: ("source", 4, IPV4), 12: ("destination", 4, IPV4),
    56: ("macsource", 6, lambda data: data.hex().upper()), 130: ("agent", 4, IPV4),
    131: ("agent6", 16, lambda data: socket.inet_ntop(socket.AF_INET6, data)),
    152: ("start", 8, NUMBER), 153: ("end", 8, NUMBER), 182: ("port", 2, NUMBER), 14: ("output", 4, NUMBER),
    # Port and protocol appear a second time, for collectors that do not know the element of the TCP port.
    7: ("anyport", 2, NUMBER), 4: ("protocol", 1, NUMBER),
}
KEYS = "ipsource,ipdestination,tcpsourceport,macsource,outputifindex"


class Collector:
    """A UDP socket that stores the messages it receives."""

    def __init__(self, family):
        self.socket = socket.socket(family, socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
        self.socket.bind(("::1" if family == socket.AF_INET6 else "127.0.0.1", 0))
        self.port = self.socket.getsockname()[1]
        self.name = f"[::1]:{self.port}" if family == socket.AF_INET6 else f"127.0.0.1:{self.port}"
        self.messages = []
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        while True:
            self.messages.append(self.socket.recv(65536))


def decode(messages):
    """Decodes the records of an exporter's messages in order (RFC 7011, sections 3.1 to 3.4), and checks lengths and sequence
    numbers."""
    templates, records, gaps = {}, [], 0
    sequence = {}
    for message in messages:
        version, length, _, number, domain = struct.unpack_from(">HHIII", message)
        if (version, length) != (10, len(message)):
            raise AssertionError(f"version {version}, length {length} of {len(message)}")
        gaps += number != sequence.get(domain, 0)
        count, at = 0, 16
        while at < length:
            number_of_set, size = struct.unpack_from(">HH", message, at)
            body = message[at + 4:at + size]
            at += size
            if number_of_set == 2:
                while body:
                    template, fields = struct.unpack_from(">HH", body)
                    templates[domain, template] = [struct.unpack_from(">HH", body, 4 + 4 * i) for i in range(fields)]
                    body = body[4 + 4 * fields:]
                continue
            while body:
                record = {}
                for element, size_of_field in templates[domain, number_of_set]:
                    name, expected, read = ELEMENTS[element]
                    if size_of_field != expected:
                        raise AssertionError(f"element {element} has {size_of_field} bytes")
                    record[name] = read(body[:expected])
                    body = body[expected:]
                records.append(record)
                count += 1
        sequence[domain] = number + count
    return records, gaps


def packet(sequence, source, port, frame_bytes, rate):
    """A flow sample (0:1) of a TCP packet from port 3 to port 4 (sFlow version 5, section 5)."""
    header = bytes.fromhex("020000000001 020000000002 0800")
    header += struct.pack(">BBHHHBBH4s4s", 0x45, 0, frame_bytes - 18, 0, 0, 64, 6, 0, source, b"\x0a\x00\x00\x02")
    header += struct.pack(">HHIIBBHHH", port, 443, 0, 0, 0x50, 0x10, 0, 0, 0)
    record = framed(1, struct.pack(">IIII", 1, frame_bytes, 4, len(header)) + header + bytes(-len(header) % 4))
    return framed(1, struct.pack(">IIIIIIII", sequence, 3, rate, sequence * rate, 0, 3, 4, 1) + record)


def shown(flows):
    """The flows of `/flows/json`, with the exported fields."""
    records = []
    for flow in flows:
        source, destination, port, mac, output = flow["flowKeys"].split(",")
        agent = {"agent6" if ":" in flow["agent"] else "agent": flow["agent"].lower()}
        records.append({
            "source": source, "destination": destination, "port": int(port), "macsource": mac, "output": int(output),
            "anyport": int(port), "protocol": 6, "octets": int(flow["value"]), "packets": int(flow["values"][0]), "start": flow["start"], "end": flow["end"], **agent})
    return records


def order(records):
    return sorted(json.dumps(record, sort_keys=True) for record in records)


def live(collectors, gone):
    everyone = [collector.name for collector in collectors] + [gone, "no-such-name.invalid"]
    body = {"keys": KEYS, "value": "bytes", "values": "frames", "activeTimeout": 1, "t": 0.1, "log": True,
            "ipfixCollectors": everyone}
    # Flows that are only exported are calculated too, but are not visible to clients.
    silent = {"keys": "ipsource", "value": "frames", "activeTimeout": 1, "t": 0.1, "ipfixCollectors": [collectors[0].name]}
    with serving("--sflow-port", "0") as server:
        for name, definition in [("logged", body), ("silent", silent)]:
            answer = server.ask(f"/flow/{name}/json", "PUT", body=json.dumps(definition))
            equal(f"definition '{name}' is accepted", answer.status, 204)
        equal("and shown", server.json("/flow/logged/json")["ipfixCollectors"], everyone)
        agents = ["192.0.2.9", "2001:db8::9"]
        send_udp(server.sflow, [
            datagram(agent, number, *(packet(8 * number + i, bytes([10, 1, number, i]), 1000 + i, 100 + i, 500) for i in range(8)))
            for number in range(1, 21) for agent in agents])
        flows = lambda: server.json("/flows/json?maxFlows=1000")
        wait_until("all flows have ended", lambda: len(flows()) == 320, 20)
        wait_until("nothing waits to be exported", lambda: server.analyzer()["stages"]["export"]["waiting"] == 0)
        wait_until("the collectors have all", lambda: all(len(decode(c.messages)[0]) >= 320 for c in collectors), 5)
        truth = shown(flows())
        check("clients are shown what is logged only", all(flow["name"] == "logged" for flow in flows()))
        for collector, extra in zip(collectors, [320, 0]):
            records, gaps = decode(collector.messages)
            wide = [record for record in records if "port" in record]
            equal(f"{collector.name}: the records are those of /flows/json", order(wide), order(truth))
            equal(f"{collector.name}: without a gap in the numbers", gaps, 0)
            equal(f"{collector.name}: and of the flows that are not logged", len(records) - len(wide), extra)
        books = server.check_books("with collectors")
        export, sent = books["stages"]["export"], books["stages"]["collectors"]
        equal("records received = encoded + waiting + refused", export["received"],
              sum(count for name, count in export.items() if name != "received"))
        equal("all were encoded", export["encoded"], 640)
        equal("records for each collector = sent + failed", sent["records_sent"] + sent["records_failed"], 4 * 320 + 320)
        equal("the name that does not exist has no address", (sent["collectors"], sent["without_address"]), (len(everyone), 1))
        equal("what was for it has failed", sent["records_failed"], 320)
        check("nobody took what was for the one that is gone", sent["messages_refused"] > 0, sent)
        text = server.get("/prometheus/analyzer/txt").text
        check("the counters are Prometheus's as well", f"sflow_analyzer_ipfix_records_sent {sent['records_sent']}" in text)
        check("and the books", 'sflow_analyzer_stage_total{stage="export",what="encoded"} 640' in text)
        wait_until("the name service has answered", lambda: any("no-such-name" in line for line in server.errors), 30)
        equal("each trouble is told once", [sum(name in line and "Audit" not in line for line in server.errors) for name in (gone, "no-such-name")], [1, 1])
        equal("a definition is deleted", server.ask("/flow/logged/json", "DELETE").status, 204)
        equal("SIGTERM ends with 0", server.terminate(), 0)


# --- Collectors that others have written -----------------------------------------------------------------------------

# Together, the two definitions have the ports and protocols of TCP over IPv4 and UDP over IPv6.
PAIRS = {
    "four": "ipsource,ipdestination,tcpsourceport,tcpdestinationport",
    "six": "ip6source,ip6destination,ip6nexthdr,udpsourceport,udpdestinationport",
}
FLOWS = 50
# Collectors do not show what they have received before they end.
TAKING_IN_SECONDS = 1.5


def packet6(sequence, source, port, frame_bytes, rate):
    """A flow sample (0:1) of a UDP packet over IPv6 from port 3 to port 4."""
    header = bytes.fromhex("020000000001 020000000002 86dd") + struct.pack(">IHBB", 6 << 28, frame_bytes - 58, 17, 64)
    header += source + socket.inet_pton(socket.AF_INET6, "2001:db8::2") + struct.pack(">HHHH", port, 53, frame_bytes - 58, 0)
    record = framed(1, struct.pack(">IIII", 1, frame_bytes, 4, len(header)) + header + bytes(-len(header) % 4))
    return framed(1, struct.pack(">IIIIIIII", sequence, 3, rate, sequence * rate, 0, 3, 4, 1) + record)


def exported():
    """The messages of those definitions, and their expected content according to /flows/json: addresses, protocol, ports, bytes,
    packets."""
    collector = Collector(socket.AF_INET)
    with serving("--sflow-port", "0") as server:
        for name, keys in PAIRS.items():
            definition = {"keys": keys, "value": "bytes", "values": "frames", "activeTimeout": 1, "t": 0.1, "log": True,
                          "ipfixCollectors": [collector.name]}
            equal(f"definition '{name}' is accepted", server.ask(f"/flow/{name}/json", "PUT", body=json.dumps(definition)).status, 204)
        send_udp(server.sflow, [
            datagram("192.0.2.9", number, packet(2 * number, bytes([10, 1, 1, number]), 1000 + number, 100 + number, 500),
                     packet6(2 * number + 1, socket.inet_pton(socket.AF_INET6, f"2001:db8::1:{number}"), 2000 + number, 200 + number, 500))
            for number in range(1, FLOWS + 1)])
        flows = lambda: server.json("/flows/json?maxFlows=1000")
        wait_until("all flows have ended", lambda: len(flows()) == 2 * FLOWS, 20)
        wait_until("and are exported", lambda: server.analyzer()["stages"]["collectors"]["records_sent"] == 2 * FLOWS)
        wait_until("and received", lambda: sum(map(len, collector.messages)) > 0)
        truth = []
        for flow in flows():
            source, destination, *rest = flow["flowKeys"].lower().split(",")
            protocol, (source_port, destination_port) = (6, rest) if flow["name"] == "four" else (17, rest[1:])
            truth.append((source, destination, protocol, int(source_port), int(destination_port), int(flow["value"]), int(flow["values"][0])))
    return collector, sorted(truth)


def deliver(messages, port):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        for message in messages:
            sender.sendto(message, ("127.0.0.1", port))


def free_udp_port():
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def by_tshark(messages, folder):
    """Decodes a capture of the messages with tshark alone."""
    path = pcap(f"{folder}/ipfix.pcap", [(1, udp_packet("127.0.0.1", message, port=4739)) for message in messages])
    names = ["srcaddr", "srcaddrv6", "dstaddr", "dstaddrv6", "protocol", "srcport", "dstport", "octets", "packets"]
    run = subprocess.run(
        ["tshark", "-n", "-r", path, "-d", "udp.port==4739,cflow", "-T", "json"], capture_output=True, text=True, timeout=60, check=True)
    equal("tshark finds nothing malformed", "_ws.malformed" in run.stdout, False)
    records = []

    def walk(value):
        if isinstance(value, dict):
            fields = [value.get(f"cflow.{name}") for name in names]
            if fields[-1]:
                source, source6, destination, destination6, *numbers = fields
                records.append((source or source6, destination or destination6, *map(int, numbers)))
            for inner in value.values():
                walk(inner)
        elif isinstance(value, list):
            for inner in value:
                walk(inner)

    walk(json.loads(run.stdout))
    return records


def by_nfcapd(messages, folder):
    port, flows = free_udp_port(), pathlib.Path(folder, "nfcapd")
    flows.mkdir()
    with daemon(["nfcapd", "-b", "127.0.0.1", "-p", str(port), "-w", str(flows)], f"{folder}/nfcapd.log", "Startup nfcapd"):
        deliver(messages, port)
        time.sleep(TAKING_IN_SECONDS)
    run = subprocess.run(["nfdump", "-R", str(flows), "-q", "-N", "-6", "-o", "fmt:%sa|%da|%pr|%sp|%dp|%byt|%pkt"],
                         capture_output=True, text=True, timeout=30, check=True)
    rows = [[column.strip() for column in line.split("|")] for line in run.stdout.splitlines() if "|" in line]
    return [(source, destination, *map(int, numbers)) for source, destination, *numbers in rows]


def by_nfacctd(messages, folder):
    port, configuration, flows = free_udp_port(), pathlib.Path(folder, "nfacctd.conf"), pathlib.Path(folder, "nfacctd.csv")
    configuration.write_text(f"""
nfacctd_ip: 127.0.0.1
nfacctd_port: {port}
plugins: print[all]
aggregate[all]: src_host,dst_host,proto,src_port,dst_port
nfacctd_time_new: true
print_output[all]: csv
print_output_file[all]: {flows}
""")
    with daemon(["nfacctd", "-f", str(configuration)], f"{folder}/nfacctd.log", "waiting for NetFlow/IPFIX data"):
        deliver(messages, port)
        time.sleep(TAKING_IN_SECONDS)
    lines = lambda: flows.read_text().splitlines()[1:] if flows.exists() else []
    wait_until("nfacctd has written what it got", lambda: len(lines()) >= 2 * FLOWS)
    records = []
    for source, destination, source_port, destination_port, protocol, packets, octets in csv.reader(lines()):
        number = {"tcp": 6, "udp": 17}.get(protocol, protocol)
        records.append((source, destination, number, int(source_port), int(destination_port), int(octets), int(packets)))
    return records


def others():
    collector, truth = exported()
    for programs, read in [(["tshark"], by_tshark), (["nfcapd", "nfdump"], by_nfcapd), (["nfacctd"], by_nfacctd)]:
        if not all(map(shutil.which, programs)):
            skip(f"the records as {programs[0]} reads them", f"no {programs[0]}")
            continue
        with temporary_directory() as folder:
            equal(f"{programs[0]} reads addresses, protocol, ports, octets and packets", sorted(read(collector.messages, folder)), truth)


def test_ipfix():
    collectors = [Collector(socket.AF_INET)] + ([Collector(socket.AF_INET6)] if has_ipv6() else [])
    if len(collectors) < 2:
        skip("a collector on IPv6", "no IPv6")
        collectors.append(Collector(socket.AF_INET))
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.bind(("127.0.0.1", 0))
        gone = f"127.0.0.1:{probe.getsockname()[1]}"
    live(collectors, gone)
    others()
