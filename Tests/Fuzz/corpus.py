#!/usr/bin/env python3
"""Writes the initial inputs of the fuzzer to `corpus/` beside this file: a few for every parser, built field by field.

Each parser has a folder, named as in Fuzz.swift. Run this again after changing it. An input that has crashed a parser
is added to the parser's folder by hand, with the name `crash-…`, and runs first from then on.
"""
import gzip
import hashlib
import json
import pathlib
import struct
import zlib
from collections.abc import Iterator

FOLDER = pathlib.Path(__file__).parent / "corpus"
AGENT = bytes([10, 0, 0, 7])


def words(*values):
    return struct.pack(f">{len(values)}I", *values)


def framed(tag, body):
    return words(tag, len(body)) + body


def text(value):
    return words(len(value)) + value.encode() + b"\0" * (-len(value) % 4)


AGENT_ADDRESS = words(1) + AGENT


def datagram(*samples, sequence=1, address=AGENT_ADDRESS):
    return words(5) + address + words(0, sequence, 1000, len(samples)) + b"".join(samples)


def flow_sample(*records, sequence=1, source=3):
    return framed(1, words(sequence, source, 400, 4000, 0, source, 4, len(records)) + b"".join(records))


def expanded_flow_sample(*records):
    return framed(3, words(1, 0, 3, 400, 4000, 0, 0, 3, 0, 4, len(records)) + b"".join(records))


def counter_sample(*records, sequence=1, source=3):
    return framed(2, words(sequence, source, len(records)) + b"".join(records))


def expanded_counter_sample(*records):
    return framed(4, words(1, 0, 3, len(records)) + b"".join(records))


def sampled_header(frame):
    return framed(1, words(1, 1500, 4, len(frame)) + frame + b"\0" * (-len(frame) % 4))


def interface_counters(octets):
    rate, other = struct.pack(">Q", 10_000_000_000), words(*[octets // 1000] * 5)
    received, sent = struct.pack(">Q", octets) + other, struct.pack(">Q", octets * 2) + other
    return framed(1, words(3, 6) + rate + words(1, 3) + received + words(0) + sent + words(0))


def tcp_frame():
    ethernet = bytes.fromhex("020000000001" "020000000002" "8100" "2064" "0800")
    ip = bytes.fromhex("45000040000140004006") + b"\0\0" + AGENT + bytes([10, 0, 0, 9])
    return ethernet + ip + struct.pack(">HHIIHHHH", 443, 50000, 1, 2, 0x5010, 512, 0, 0)


def vxlan_frame():
    ethernet = bytes.fromhex("020000000001" "020000000002" "86dd")
    ip = bytes.fromhex("6000000000641140") + b"\x20" * 32
    return ethernet + ip + struct.pack(">HHHH", 50000, 4789, 100, 0) + words(0x08000000, 77 << 8) + tcp_frame()


# The formats with a layout. The fuzzer finds their contents itself, including lengths and counts.
FLOW_TAGS = [*range(2, 5), *range(1001, 1044), *range(2100, 2104), *range(2200, 2211), 4413 << 12 | 1]
COUNTER_TAGS = [*range(2, 8), 10, 1001, *range(1003, 1006), *range(2000, 2011), *range(2100, 2107), *range(2201, 2207)]


def datagrams():
    zeros = [framed(tag, bytes(40)) for tag in FLOW_TAGS]
    yield "flow", datagram(flow_sample(sampled_header(tcp_frame())))
    yield "expanded-flow", datagram(expanded_flow_sample(sampled_header(vxlan_frame())))
    yield "flow-records-1", datagram(flow_sample(*zeros[:32]))
    yield "flow-records-2", datagram(flow_sample(*zeros[32:]))
    yield "counters", datagram(counter_sample(interface_counters(1 << 33)))
    yield "counter-records", datagram(expanded_counter_sample(*[framed(tag, bytes(60)) for tag in COUNTER_TAGS]))
    host = text("leaf1") + bytes(16) + words(2, 3) + text("6.1")
    yield "host", datagram(counter_sample(framed(2000, host), framed(1005, text("eth0"))))
    gateway = words(1) + AGENT + words(65001, 65002, 65003, 1, 2, 2, 65004, 65005, 2, 1, 2, 100)
    user = words(106) + text("ada") + words(106) + text("grace")
    yield "gateway", datagram(flow_sample(framed(1003, gateway), framed(1004, user)))
    yield "acl", datagram(framed(4413 << 12 | 2, words(0, 1) + flow_sample(sampled_header(tcp_frame()))))
    yield "discarded", datagram(framed(5, words(1, 0, 3, 9, 3, 4, 291, 1) + sampled_header(tcp_frame())))
    yield "ipv6-agent", datagram(flow_sample(), address=words(2) + b"\x20" * 16)
    yield "unnamed-agent", datagram(flow_sample(), address=words(0) + bytes(4))
    metrics = text("app") + words(2) + text("busy") + words(6, 42) + text("version") + text("1.0")
    yield "named-metrics", datagram(framed(4300 << 12 | 1002, metrics))
    flow = text("app") + words(10, 100, 1) + text("user") + words(1) + text("ada")
    yield "named-flow", datagram(framed(4300 << 12 | 1003, flow))


def shards():
    steps = b""
    for step in range(1, 4):
        whole = datagram(
            counter_sample(interface_counters(step * 10**6), sequence=step),
            flow_sample(sampled_header(tcp_frame()), sequence=step), sequence=step)
        steps += struct.pack(">BH", 20, len(whole)) + whole
    yield "three-polls", steps
    fields = [(1, b"\4" + bytes(6)), (2, b"\5swp1"), (3, b"\0\x78"), (5, b"spine1"), (8, b"\5\1" + AGENT + bytes(6)), (0, b"")]
    lldp = bytes.fromhex("0180c200000e" "020000000002" "88cc") + b"".join(struct.pack(">H", t << 9 | len(v)) + v for t, v in fields)
    lacp = bytes.fromhex("0180c2000002" "020000000002" "8809" "0101") + b"".join(bytes([kind, 20]) + bytes([kind]) * 18 for kind in (1, 2))
    for name, frame in [("lldp", lldp), ("lacp", lacp)]:
        whole = datagram(flow_sample(sampled_header(frame)))
        yield name, struct.pack(">BH", 1, len(whole)) + whole
    for name, whole in datagrams():
        if name in ("counter-records", "named-metrics", "host"):
            yield name, 2 * (struct.pack(">BH", 10, len(whole)) + whole)


def packets():
    yield "tcp", b"\x01" + tcp_frame()
    yield "vxlan", b"\x01" + vxlan_frame()
    yield "ip", b"\x0b" + tcp_frame()[18:]
    mpls = words(16 << 12 | 64, 17 << 12 | 1 << 8 | 64)
    yield "mpls", b"\x0d" + mpls + tcp_frame()[18:]
    question = struct.pack(">HHHHHH", 1, 0x100, 1, 0, 0, 0) + b"\x03www\x07example\0" + struct.pack(">HH", 1, 1)
    udp = struct.pack(">HHHH", 50000, 53, 8 + len(question), 0) + question
    ip = bytes.fromhex("4500003d0001000040110000") + AGENT + bytes([10, 0, 0, 53])
    yield "dns", b"\x0b" + ip + udp


def sent(payload):
    """An Ethernet frame with a datagram to a collector."""
    udp = struct.pack(">HHHH", 40000, 6343, 8 + len(payload), 0) + payload
    ip = struct.pack(">BBHHHBBH", 0x45, 0, 20 + len(udp), 1, 0, 64, 17, 0) + AGENT + bytes([10, 0, 0, 1])
    return bytes.fromhex("020000000001" "020000000002" "0800") + ip + udp


def captures():
    frames = [sent(datagram(flow_sample(), sequence=sequence)) for sequence in (1, 2)]
    for name, order, magic in (("pcap", "<", 0xA1B2C3D4), ("pcap-nanoseconds", ">", 0xA1B23C4D)):
        content = struct.pack(f"{order}IHHiIII", magic, 2, 4, 0, 0, 262144, 1)
        for seconds, frame in enumerate(frames):
            content += struct.pack(f"{order}IIII", seconds, 500, len(frame), len(frame)) + frame
        yield name, content
    content = block(0x0A0D0D0A, struct.pack("<IHHq", 0x1A2B3C4D, 1, 0, -1))
    content += block(1, struct.pack("<HHI", 1, 0, 0) + struct.pack("<HHB3x", 9, 1, 9) + bytes(4))
    for frame in frames:
        content += block(6, struct.pack("<IIIII", 0, 0, 1000, len(frame), len(frame)) + frame)
    yield "pcapng", content + block(3, struct.pack("<I", len(frames[0])) + frames[0])


def block(kind, body):
    body += b"\0" * (-len(body) % 4)
    return struct.pack("<II", kind, len(body) + 12) + body + struct.pack("<I", len(body) + 12)


def partials():
    yield "zero", bytes(10)
    # The values 1 and 3: sum 4 and sum of squares 10, with one byte each. The ones position is in the upper half of byte 268 of
    # the encoding.
    yield "two", struct.pack("<QBHHBBHHB", 2, 1, 268, 1, 0x40, 1, 268, 1, 0xA0)
    yield "infinite", struct.pack("<QBB", 1, 3, 3)


def message(kind, *parts):
    """Encodes texts with their length before them, and numbers unchanged."""
    body = b"".join(bytes([len(part)]) + part.encode() if isinstance(part, str) else bytes([part]) for part in parts)
    return bytes([kind]) + body


def messages():
    yield "books", message(0, 8)
    # All agents, one metric at any data source, no filter; then a listed agent and a pattern.
    yield "metric", message(0, 0, 0, 1, "max:ifspeed", "max", "ifspeed", 0, 0)
    yield "filter", message(0, 0, 1, 1, 0, 10, 1, "leaf1", 1, "q1:4.load", "q1", "load", 1, 0, 0, 4, 1, "ifname", 1, "swp*")
    # A table with the column ifname, sorted by ifspeed, with at most five rows.
    columns = (2, "ifname", 0, "ifname", 0, "ifspeed", 0, "ifspeed", 0)
    yield "table", message(0, 1, 0, 2, *columns, 0, 1, 2, 1, 1, 10, 0)
    yield "flows", message(0, 5, 0, "src", 20, *bytes(8), "max", 1, 2, 1, "10.0.0.1", 0)
    yield "hosts", message(0, 10, 0, 0, 0, 20, 1, 2)
    yield "locations", message(0, 6, 0, "src", "10.0.0.1")
    # An answer with extremes: the value 1.0 with time 5, at port 1 of 10.0.0.7.
    placed = (1, 0, 7, 0, 0, 1, 0, *struct.pack("<d", 1), 10, 0)
    yield "extremes", message(1, 1, 1, 1, 10, 10, 1, 10, 10, *placed, *placed, *placed)
    yield "rows", message(2, 1, 1, 0, 7, 0, 0, 1, 1, 1, "ifspeed", 0, 0, 1, 0, *struct.pack("<d", 1), 10, 0, 0, 0)
    yield "agents", message(3, 1, 0, 7, 0, *bytes(10), 0, 0, *bytes(18), 2, 4, 9)
    yield "outbox", message(4, 0, 0, 0, 0)
    yield "locations-found", message(5, 1, 1, 0, 7, 0, 0, 1, 2, 0x11, 1, *struct.pack("<dd", 1, 1), 10, 0)
    yield "counts", message(6, *bytes(13), 4)
    yield "flows-asked", message(8, 0, 0, 20, *bytes(8))
    tally = (1, 0, 7, 0, 0, 1, *struct.pack("<d", 1), 10, 0)
    yield "flows-largest", message(9, 0, 1, 2, 0x11, 1, *tally, 0, 0)
    yield "flows-summed", message(9, 0, 1, 2, 0x11, 1, *tally, 1, *struct.pack("<dd", 1, 1), 5)
    yield "flows-found", message(9, 1, 2, 0, 1, *tally, 0)
    yield "bounds-asked", message(8, 3, 0, 20, *bytes(16))
    yield "bounds", message(9, 3, 12, 1, 2, 3, 4, 0, 0x40, 5, 6, 7, 8, 0, 0x3F, 0)
    yield "selection", message(7, 1, 0, 2, 2, *struct.pack("<QQ", 1 << 63, 0xBFF << 52))


def snapshots():
    """The piece of an agent with one datagram, data source 3, its series of flow samples and one sampled frame."""
    arrival = signed(10)
    agent = b"\1" + WIRE_AGENT + 2 * arrival + b"\5"
    statistics, key_sampling = bytes([1, 99]) + bytes(12), bytes(26)
    sources = listed(bytes([0, 0, 3]))
    sub_agent = bytes([0, 0, 1, 5, 1]) + bytes(128) + b"\0" + 2 * arrival + 2 * (b"\1" + arrival) + bytes(2)
    sub_agents = listed(sub_agent) + b"\0"
    series = listed(bytes([0, 0, 0, 3, 0, *bytes(16), 100, 100, 0, 0, 1, 1, 1, 0]) + bytes(4 + 8))
    no_metrics_flows_or_thresholds, no_hosts_or_place, schedule = bytes(5), bytes(9), bytes(7)
    frames = bytes([1, 1, 2, 1, 4, 1, 0, 1, 0]) + arrival + bytes([0, 0, 1, 3])
    fabric = listed() + listed(frames) + bytes(5) + bytes([3, 0, 0])
    no_tagged_fields, names_since = b"\0", signed(0)
    piece = no_tagged_fields + agent + statistics + key_sampling + sources + sub_agents + series
    piece += no_metrics_flows_or_thresholds + no_hosts_or_place + schedule + fabric + names_since
    yield "agent", len(piece).to_bytes(3, "big") + piece
    yield "none", b""


CONFIGURATION = """# collector
http.port = 8009
sflow.port=0
http.cors = *
metrics.timeout.min = 60
sflow.rcvpktsbuffer = 1000
sflow.cidr.allow = 10.0.0.0/8,2001:db8::/32
http.prot = 1
"""
FLOWS = [
    ("pair", "ipsource,ipdestination\nbytes\nframes,avg:ipttl\nvlan=100&(tcpdestinationport=443|!ipprotocol=17)"),
    ("functions", "if:[first:stack:.:ip:ip6]:ip:[mask:ipsource:24]:ip6source,null:udpsourceport:-\ncount:ipsource\n\n"
                  "prefix:stack:.:2=eth.vlan"),
    ("patterns", "concat:\\::ipprotocol:vlan,[range:bytes:0:64]\nmax:[bits:tcpflags:255]\nbps\nmacsource~'02.*'&ipsource!~10\\..*"),
]
BODIES = [
    ("flow", "{keys:'ipsource,vlan', \"value\":\"bytes\", n:'10', t:.5, log:\"true\", ipfixCollectors:['h:1','::1']}"),
    ("threshold", '{"metric":"pair","value":"1e6","filter":{"ifspeed":["1000000000"]},"byFlow":true,"timeout":"1"}'),
    ("notification", '{"url":"https://user:key@example.com:8443/hook","format":"pagerduty","key":"k","problems":"warning","attacks":true}'),
    ("mute", '{"switches":"leaf1","ports":["[2001:db8::1]:swp1:2","a b"],"kinds":["errors"],"end":"2030-01-01T00:00:00Z"}'),
    ("forwarding", '{"address":"10.0.0.9","port":6343,"agents":["10.0.0.0/8"]}'),
    ("group", '{"site":["10.0.0.0/8","2001:db8::/32"]}'),
    ("topology", '{"nodes":{"a":{"agent":"10.0.0.1","ports":{"p":{"ifindex":"3"}}}},'
                 '"links":{"l":{"node1":"a","port1":"p","node2":"b","port2":"q"}}}'),
]
QUERY = "ALL\nmax:ifinutilization,sum:4.ifinoctets;q1:2.1.load_one\nifname,null:iferrors,sort:ifinutilization:-5\n"


def neighbors():
    """OPEN with the capabilities for IPv4 and IPv6 unicast and a 4-octet AS, KEEPALIVE, an announcement of 10.0.0.0/8."""
    def sent(kind, body):
        return b"\xff" * 16 + struct.pack(">HB", 19 + len(body), kind) + body

    capabilities = bytes.fromhex("010400010001" "010400020001" "41040000fde9")
    opening = struct.pack(">BHH4sB", 4, 65001, 90, AGENT, len(capabilities) + 2) + bytes([2, len(capabilities)]) + capabilities
    attributes = bytes.fromhex("40010100" "400206" "02010000fde9" "400304") + AGENT
    update = struct.pack(">HH", 0, len(attributes)) + attributes + bytes([8, 10])
    yield "open", sent(1, opening)
    yield "update", sent(1, opening) + sent(4, b"") + sent(2, update) + sent(4, b"")
    established = sent(1, opening) + sent(4, b"")
    yield "withdraw", established + sent(2, update) + sent(2, struct.pack(">HBBH", 2, 8, 10, 0))
    # MP_REACH_NLRI with 2001:db8::/32 (RFC 4760, section 3).
    reach = struct.pack(">HBB", 2, 1, 16) + b"\x20" * 16 + bytes.fromhex("00" "2020010db8")
    attributes = bytes.fromhex("40010100" "400206" "02010000fde9" "800e") + bytes([len(reach)]) + reach
    yield "ipv6", established + sent(2, struct.pack(">HH", 0, len(attributes)) + attributes)


def frames():
    """After the chunk size and the square root of the size limit (FramingInput.swift)."""
    def frame(flag, payload):
        return struct.pack(">BI", flag, len(payload)) + payload

    yield "uncompressed", bytes([2, 16]) + frame(0, b"first") + frame(0, b"") + frame(0, b"incomplete")[:-3]
    yield "gzip", bytes([15, 16]) + frame(1, gzip.compress(b"weir" * 64, mtime=0))
    yield "gzip-over-limit", bytes([15, 16]) + frame(1, gzip.compress(bytes(257), mtime=0))
    yield "over-limit", bytes([0, 2]) + frame(0, b"12345")


def envelopes():
    start = 1_700_000_000 * 10**9

    def batch(*entries, kind=1):
        return struct.pack(">BQQqI4q", kind, 3, 1, start, len(entries), start, 0, 0, start + 1) + b"".join(entries)

    def entry(step, source=b"\x04" + AGENT):
        payload = datagram(counter_sample(interface_counters(step * 10**6), sequence=step), sequence=step)
        return struct.pack(">HBq", 7, step, start + step * 10**10) + source + words(len(payload)) + payload

    yield "time", batch(kind=2)
    yield "two-polls", batch(entry(1), entry(2))
    yield "ipv6-source", batch(entry(1, b"\x06" + b"\x20" * 16))


def unsigned(value: int) -> bytes:
    """A number in messages between nodes and in the history's index."""
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + unsigned(value >> 7)


def signed(*values: int) -> bytes:
    return b"".join(unsigned(2 * value) for value in values)


def listed(*items: bytes) -> bytes:
    return unsigned(len(items)) + b"".join(items)


def string(value: str) -> bytes:
    return unsigned(len(value)) + value.encode()


# The times and the layers of HistoryInputs.swift.
SECOND = 10**9
BEGIN = 1_700_000_000 * SECOND
END = BEGIN + 3600 * SECOND
WIRE_AGENT = b"\0" + unsigned(0x0A00_0001)


def shaped_frame(shape: int, port: int = 1000, udp_protocol: int = 17) -> bytes:
    """The headers of a `FastPathShape`."""
    protocol, rest = (udp_protocol, words(8 << 16)) if shape & 1 else (6, words(0, 0, 0x5010 << 16, 0))
    transport = struct.pack(">HH", port, 2) + rest
    if shape & 2:
        network = struct.pack(">HIHBB32x", 0x86DD, 6 << 28, len(transport), protocol, 64)
    else:
        network = struct.pack(">HBxH4xBB10x", 0x0800, 0x45, 20 + len(transport), 64, protocol)
    return bytes(range(2, 14)) + (words(0x8100_0003) if shape & 4 else b"") + network + transport


def history_entries() -> Iterator[tuple[str, bytes]]:
    def entry(payload: bytes, rank: int = 0) -> bytes:
        return struct.pack(">q12xIxxBBI", BEGIN + 400 * SECOND, 0x0A00_0001, rank << 4, 1, len(payload)) + payload

    sampled = datagram(flow_sample(sampled_header(tcp_frame())), address=words(1, 0x0A00_0001))
    yield "datagram", bytes([0]) + 2 * entry(bytes(24) + sampled)
    yield "inferred", bytes([2]) + entry(bytes(20) + words(1, 0, 3, 1, 400, 1) + sampled, rank=2)
    yield "compact", bytes([14]) + 2 * entry(bytes(24) + sampled)
    shapes = [shaped_frame(shape, port) for shape in range(8) for port in (1000, 1001)] + [shaped_frame(1, udp_protocol=136)]
    samples = [flow_sample(sampled_header(frame)) for frame in shapes + shapes[:2]]
    yield "shapes", bytes([14]) + entry(bytes(24) + datagram(*samples, address=words(1, 0x0A00_0001)))
    yield "pinned", bytes([10]) + entry(bytes(24) + sampled)
    values = words(0xFFFFFF) + struct.pack(">12f", *range(2, 14))
    yield "poll", bytes([11]) + entry(words(3, 20_000) + values + words(4, 20_000, 0x555555))
    for layer in (12, 13):
        yield f"rollup-{layer}", bytes([layer]) + entry(words(3, 300_000) + values + words(1000) + values)


def history_summaries() -> Iterator[tuple[str, bytes]]:
    """Two rows that differ in the lowest byte of their agent."""
    sample = flow_sample(sampled_header(tcp_frame()))
    for tier, (name, flags) in enumerate([("hourly", 0), ("daily-verbatim", 2)]):
        row = struct.pack("<QQ4fIHBBII", 0, 0x0A00_0001, 1e6, 1000, 0.1, 1e5, 400, 40_000, flags, 0, 10, 200) + sample
        row += bytes(-len(row) % 8)
        head = struct.pack("<QQdQQQI", BEGIN, END, 1e5, 1, 1, len(sample), 2)
        yield name, bytes([tier]) + head + row + (bytes(8) + b"\3").ljust(len(row), b"\0") + bytes([1, 2])


def history_segments() -> Iterator[tuple[str, bytes]]:
    for name, body in history_entries():
        if name in ("datagram", "poll"):
            frame = zlib.compress(body[1:])
            table = struct.pack(">QQII", 0, 2**64 - 1, len(frame), len(body) - 1)
            header = b"WHS1" + struct.pack(">IIIqq", 1, len(frame), zlib.crc32(table), BEGIN, END)
            yield name, body[:1] + 2 * (header + words(zlib.crc32(header)) + table + frame)


def history_indexes() -> Iterator[tuple[str, bytes]]:
    times = signed(BEGIN, END)
    for layer, layers in [(0, 14), (11, 14), (14, 25)]:
        segment = times + b"".join(map(unsigned, [200, 0, 1, 200, 1]))
        segments = listed(*(listed(segment) if one == layer else listed() for one in range(layers)))
        missing = listed(listed(signed(0, BEGIN)), *[listed()] * (layers - 1))
        holdings, pins = listed(signed(0) + times + b"\1\0"), listed(WIRE_AGENT + listed(times))
        rolled = listed(*map(signed, [1 << 62, BEGIN, 0]))
        if layers == 14:
            kind, metadata = b"\0", signed(1) + holdings + pins + rolled
        else:
            timeline = signed(2) + signed(0, END, 0, 0) + times + signed(END, BEGIN)
            kind, metadata = b"\2", signed(1) + holdings + listed(signed(2) + holdings) + pins + rolled + pins + timeline + signed(0) + b"\2\1"
        yield f"index-{layer}", kind + segments + missing + signed(END) + metadata
    layers = listed(*(listed(segment) if one == 14 else listed() for one in range(28))) + listed(*[listed()] * 28)
    ownership = signed(2) + listed(signed(2) + b"\1" + signed(END) + listed(signed(0, BEGIN), signed(1, SECOND)))
    provenance = listed(signed(0) + b"\0\1\7") + listed(times) + listed(signed(BEGIN, BEGIN + SECOND))
    metadata = ownership + pins + rolled + pins + timeline + signed(0) + listed() * 6 + signed(0) + provenance
    yield "index-provenance", b"\x08" + layers + signed(END) + metadata + b"\2\1"
    attributes = listed(string("os_name") + string("linux"))
    profile = b"\1" + string("leaf1") + listed(unsigned(3) + string("swp3")) + listed(listed(b"\x09", b"\3")) + attributes + listed(b"\7" + attributes)
    yield "names", b"\1" + listed(WIRE_AGENT + profile)


def history_requests() -> Iterator[tuple[str, bytes]]:
    times = signed(BEGIN, END)
    selection = b"\0" + listed(listed(times)) + signed(0) + bytes(7)
    scan = listed(string("ipsource")) + string("bytes") + b"\0\0" + string(",") + bytes([0, 0, 3]) + bytes(9)
    no_filter = listed() + b"\0"
    steps = times + signed(600 * SECOND)
    yield "survey", bytes([0, 1]) + listed(WIRE_AGENT) + listed(string("leaf1")) + times + b"\1" + bytes(4)
    yield "cells", bytes([110]) + scan + selection + bytes(8) + listed() + b"\1" + signed(10) + b"\0"
    yield "flow-series", b"\2" + selection + scan + steps + listed() + listed() + signed(0) + b"\1"
    yield "ports", b"\3" + selection + steps + listed(signed(0) + b"\0") + b"\1" + listed(listed(WIRE_AGENT + b"\3")) + no_filter
    yield "datagrams", b"\4" + selection + b"\1"
    yield "pins", b"\5" + listed(WIRE_AGENT + listed(times))
    yield "lag-changes", bytes([81, 0, 0])
    yield "missing-databases", bytes([82])
    yield "matching-evidence", bytes([120]) + selection + scan + signed(SECOND)
    usage = bytes([68]) + selection + steps + no_filter + listed(listed()) + bytes(4)
    first_hour = signed(BEGIN, (BEGIN // (3600 * SECOND) + 1) * 3600 * SECOND)
    all_agents = b"\0" + unsigned(0) + unsigned(2**64 - 1)
    yield "split-hour", usage + 2 * first_hour + all_agents + signed(100)
    assignments = listed(WIRE_AGENT + bytes([1, 1, 20, 0]))
    first_hops = listed(WIRE_AGENT + listed(WIRE_AGENT + bytes([3, 0, 1])))
    passes = {
        "load": b"",
        "addresses": b"",
        "entries": listed(WIRE_AGENT + bytes([0, 16, 1])),
        "peers": listed(WIRE_AGENT + signed(0)) + first_hops,
        "activity": listed(WIRE_AGENT + signed(0)) + assignments,
        "members": assignments + signed(1, 0),
        "series": assignments,
        "traffic": assignments + listed(bytes([0, 100, 0, 100, 5])) + first_hops + listed() + listed(times),
        "collisions": assignments + listed(signed(0)) + listed(WIRE_AGENT + listed(WIRE_AGENT)),
    }
    for number, (name, contents) in enumerate(passes.items(), 29):
        yield f"rdma-{name}", bytes([number]) + contents + bytes([0, 0, 1, 2]) + times + selection


def history_responses() -> Iterator[tuple[str, bytes]]:
    """The fuzzer finds the numbers of the other requests itself."""
    change = WIRE_AGENT + bytes([3, 0]) + signed(BEGIN, BEGIN) + bytes([1, 100]) + signed(END)
    yield "lag-changes", bytes([81]) + listed(change) + bytes([7, 1])
    for name, number in ("split-hour", 68), ("matching-evidence", 120):
        yield name, bytes([number]) + bytes(8)


def membership_messages() -> Iterator[tuple[str, bytes]]:
    yield "node", bytes([0, 1, 7, 0, 0, 0]) + string("worker-1")
    yield "identity", bytes([1, 22, 0, 1]) + string("production") + listed(b"\5", b"\6")
    yield "report", bytes([2, 1]) + bytes(8)
    yield "join", bytes([3, 1]) + string("worker-1") + b"\7" + signed(7100) + b"\0" + string("0.7-1") + b"\0"
    yield "cluster-id", b"\4" + b"0123456789abcdef"


def topologies() -> Iterator[tuple[str, bytes]]:
    """The first byte 0 has the format recognized."""
    def end(device: str) -> list[object]:
        return [{"object_type": "dcim.interface", "object": {"name": "swp1", "device": {"name": device}}}]

    neighbor = {"via": "LLDP", "chassis": {"spine1.example": {"id": {}}}, "port": {"id": {"type": "ifname", "value": "e1"}, "descr": "up"}}
    files = {
        "dot": '/* a */ strict graph "g" { a [label=<<b>>]; "a":"p" + "1" -- b:q:2 -- c:r // x\n a -> server1 [tailport=s, headport=t] }',
        "containerlab": "topology:\n  nodes: {a: &k {kind: linux}, b: {<<: *k}}\n  links:\n  - endpoints: ['a:e1', 'b:e1']\n"
                        "  - endpoints: [{node: a, interface: 2}, {node: b, interface: e2}]\n  - endpoint: {node: a}\n",
        "csv": 'sep=;\nLocal Device;Local Port;Remote Device;Remote Port\na;"p""1";b;q\n;;;\na;p2;c;q\n',
        "netbox-csv": "Termination A,Termination B,Status,Device A,Device B\np (up),q,Connected,a,b\nr,s,Planned,a,b\n",
        "netbox": json.dumps({"next": None, "results": [{"id": 1, "a_terminations": end("a"), "b_terminations": end("b"), "status": {"value": "x"}}]}),
        "lldp": json.dumps({"lldp": {"interface": [{"swp1": neighbor}]}}),
        "lldp-json0": json.dumps({"a": {"lldp": [{"interface": [{"name": "swp1", **neighbor}]}]}}),
    }
    for name, content in files.items():
        yield name, b"\0" + content.encode()
    yield "windows", b"\0" + files["csv"].encode("utf-8-sig")


TENANT = ('{"collectorAddress":"10.0.0.9","collectorPort":7343,"filters":'
          '{"ifindex":["10.0.0.7_4"],"ifname":["10.0.0.7_swp5"],"cidr":["10.0.0.9","2020::/16"],"mac":["020000000001"]}}')
USERS = f"# users\nada:$2y$12${'a' * 53}:admin\r\n  grace:$2b$04${'b' * 53}\nada:$2a$17${'c' * 53}:read\nci:$sha256${'0' * 64}:write\nmalformed\n"
ALERT = {
    "status": "firing", "id": "weir-1", "source": "threshold", "name": "busy", "severity": "warning", "start": 1700000000000, "count": 2,
    "labels": {"agent": "10.0.0.1"}, "conditions": [{"summary": "swp1 is busy", "labels": {"port": "swp1"}, "value": 91.5}],
    "topFlows": [{"key": "10.0.0.1", "bitsPerSecond": 1e9}], "url": "http://weir/", "open": "2e5rjj6e5rucb 1",
    "recipients": {"noc": "warning"}, "unsent": ["firing noc"]}
TIMES = ["now", "-15m", "now-1.5h", "1700000000000", "2026-01-31T12:00:00Z", "2024-02-29 23:59:60.123456+05:30"]


def tenants() -> Iterator[tuple[str, bytes]]:
    for name, whole in datagrams():
        if name in ("flow", "expanded-flow", "flow-records-1", "counters", "discarded"):
            yield name, TENANT.encode() + b"\n" + whole


def alerts() -> Iterator[tuple[str, bytes]]:
    resolved = ALERT | {"status": "resolved", "source": "attack", "end": 1700000060000, "reason": "ended", "open": ""}
    for name, alert in [("firing", ALERT), ("resolved", resolved)]:
        yield name, json.dumps({"version": 1, "alerts": [alert]}).encode()
    symptom = {"name": "busy", "hash": "1", "severity": "info", "summary": "swp1 is busy", "location": {"agent": "10.0.0.1"}, "subjects": ["a"]}
    record = {"groupSize": 2, "severities": [{"time": 1700000000000, "severity": "info"}], "symptoms": [symptom], "unlisted": [" 2 10.0.0.1 4"]}
    yield "incident", json.dumps(ALERT | record).encode()


def documents() -> Iterator[tuple[str, bytes]]:
    chunk = b'"flows":{}'
    parts = [{"text": "{"}, {"chunk": f"doc-{'0' * 12}-{hashlib.sha256(chunk).hexdigest()[:32]}"}, {"text": "}"}]
    yield "manifest", b"\1" + json.dumps({"newerStoreFormat": 2, "parts": parts}).encode() + b"\0" + chunk
    yield "single-value", b"\0" + gzip.compress(b'{"version":1}', mtime=0)


def write(parser, inputs):
    folder = FOLDER / parser
    folder.mkdir(parents=True, exist_ok=True)
    for name, body in inputs:
        (folder / name).write_bytes(body)


def main():
    write("alerts", alerts())
    write("document", documents())
    write("history-entries", history_entries())
    write("history-frame", [(name, bytes(24) + body) for name, body in history_entries() if body[0] > 10])
    write("history-index", history_indexes())
    # The last byte says that no background job waits for the response.
    write("history-request", [(name, body + b"\0") for name, body in history_requests()])
    write("history-response", history_responses())
    write("membership", membership_messages())
    write("history-segment", history_segments())
    write("history-summary", history_summaries())
    write("tenant", tenants())
    write("time", [(f"time-{number}", text.encode()) for number, text in enumerate(TIMES, 1)])
    write("topology", topologies())
    write("users", [("file", USERS.encode()), ("windows", b"\xef\xbb\xbf" + USERS[8:].encode())])
    write("bgp", neighbors())
    write("envelope", envelopes())
    write("framing", frames())
    write("datagram", datagrams())
    write("shard", shards())
    write("packet", packets())
    write("path", [
        ("encoded", b"%62gp/route/a%2Fb/json?x=%31"), ("encoded-twice", b"%%36%32gp/route/a/json"), ("group", b"group/%2573ite/json#f"),
        ("rest", b"app/a/html/b/%2e%2e/c")])
    write("capture", captures())
    write("moments", partials())
    write("message", messages())
    write("snapshot", snapshots())
    write("configuration", [("file", CONFIGURATION.encode()), ("windows", b"\xef\xbb\xbfhttp.port=9\r\n"),
                            ("units", b"history.memory = 1.5Gi\nsnmp.timeout = 1m30s\n")])
    write("flow-language", [(name, text.encode()) for name, text in FLOWS])
    write("definition", [(name, text.encode()) for name, text in BODIES])
    write("packed-key", [("all", bytes.fromhex("12 01bb 50 0a000001 29 48 020000000001 60 0002 6162 33 0005 20 c000000000000000"))])
    write("query", [("all", (QUERY + "ifname=eth*\nifname=lo\nifspeed=1e9").encode()), ("list", b"10.0.0.1;leaf1\nload_one\nx\n")])


main()
