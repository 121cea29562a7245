"""The rates of a simulated fabric with steady traffic, decoded from the simulator's capture without Weir."""

import collections
import dataclasses
import ipaddress
import pathlib
import struct
from collections.abc import Callable, Iterator

LEAVES, SPINES, HOSTS_PER_LEAF, POLLING_SECONDS = 3, 2, 3, 2
# Without large and small flows and bursts, only permanent flows and those of the faults remain.
FAULTS = {"errors": "critical", "discards": "critical", "saturation": "warning"}
OPTIONS = [
    "--leaves",
    LEAVES,
    "--spines",
    SPINES,
    "--hosts",
    HOSTS_PER_LEAF,
    "--elephants",
    0,
    "--mice",
    0,
    "--drops=no",
    "--rate",
    100,
    "--polling",
    POLLING_SECONDS,
    "--fault",
    ",".join(f"{kind}:start=0" for kind in FAULTS),
]
TOPOLOGY = {
    "links": {
        f"L{leaf}{spine}": {
            "node1": f"leaf{leaf}",
            "port1": f"swp{48 + spine}",
            "node2": f"spine{spine}",
            "port2": f"swp{leaf}",
        }
        for leaf in range(1, LEAVES + 1)
        for spine in range(1, SPINES + 1)
    }
}
# The first two racks share a country, and the last two an AS.
COUNTRIES = {"10.1.1.0/24": "DE", "10.1.2.0/24": "DE", "10.1.3.0/24": "JP"}
SYSTEMS = {"10.1.1.0/24": 64501, "10.1.2.0/24": 64502, "10.1.3.0/24": 64502}
COUNTERS = {"inoctets": 5, "indiscards": 9, "inerrors": 10, "outoctets": 12, "outdiscards": 16, "outerrors": 17}


@dataclasses.dataclass(frozen=True)
class Port:
    agent: str
    index: int

    @property
    def host(self) -> str:
        _, tier, group, number = map(int, self.agent.split("."))
        return (
            f"host{(group - 1) * HOSTS_PER_LEAF + number}" if tier else f"leaf{number}" if group else f"spine{number}"
        )

    @property
    def name(self) -> str:
        return "eth0" if self.host.startswith("host") else f"swp{self.index}"

    @property
    def is_edge(self) -> bool:
        return self.host.startswith("leaf") and self.index <= HOSTS_PER_LEAF


@dataclasses.dataclass(frozen=True)
class Flow:
    source: str
    destination: str
    stack: str

    @classmethod
    def of(cls, frame: bytes) -> "Flow":
        is_tagged = frame[12:14] == b"\x81\x00"
        packet = frame[18 if is_tagged else 14 :]
        is_ipv6 = packet[0] >> 4 == 6
        source, destination = (packet[8:24], packet[24:40]) if is_ipv6 else (packet[12:16], packet[16:20])
        transport = {1: "icmp", 6: "tcp", 17: "udp", 58: "icmp6"}[packet[6 if is_ipv6 else 9]]
        stack = ["eth", *["vlan"] * is_tagged, "ip6" if is_ipv6 else "ip", transport]
        if transport == "udp":
            ports = struct.unpack_from(">HH", packet, 20)
            stack += ["vxlan", "eth", "ip", "tcp"] if 4789 in ports else ["dns"] * (53 in ports)
        return cls(
            str(ipaddress.ip_address(source)).upper(), str(ipaddress.ip_address(destination)).upper(), ".".join(stack)
        )


def network(address: str) -> str:
    return str(ipaddress.ip_network((address, 48 if ":" in address else 24), strict=False)).upper()


def structures(data: bytes, offset: int) -> Iterator[tuple[int, bytes]]:
    """The tag and body of each sample or record, from the count that precedes them (sFlow version 5, section 5)."""
    [count], offset = struct.unpack_from(">I", data, offset), offset + 4
    for _ in range(count):
        tag, length = struct.unpack_from(">II", data, offset)
        yield tag, data[offset + 8 : offset + 8 + length]
        offset += 8 + length


def datagrams(path: pathlib.Path) -> Iterator[bytes]:
    """The payloads in a big-endian pcap file of UDP over IPv4 over Ethernet."""
    data, offset = path.read_bytes(), 24
    while offset < len(data):
        [length] = struct.unpack_from(">I", data, offset + 8)
        yield data[offset + 16 + 42 : offset + 16 + length]
        offset += 16 + length


class Truth:
    """All rates are per second."""

    def __init__(self, path: pathlib.Path, seconds: int) -> None:
        self.datagrams = 0.0
        self.samples: dict[str, float] = collections.defaultdict(float)
        # By the port at which the packets were sampled, which is where they entered the switch.
        self.bits: dict[tuple[Port, Flow], float] = collections.defaultdict(float)
        self.packets: dict[tuple[Port, Flow], float] = collections.defaultdict(float)
        polls = collections.defaultdict(list)
        for data in datagrams(path):
            self.datagrams += 1 / seconds
            agent = str(ipaddress.ip_address(data[8:12]))
            for tag, sample in structures(data, 24):
                kind, words = (
                    {1: "flow", 2: "counter", 3: "flow", 4: "counter", 5: "notification"}[tag],
                    struct.unpack_from(">4I", sample),
                )
                self.samples[kind] += 1 / seconds
                is_expanded = tag > 2
                port = Port(agent, words[2] if is_expanded else words[1] & 0xFFFFFF)
                if kind == "flow":
                    header, rate = (
                        dict(structures(sample, 40 if is_expanded else 28))[1],
                        words[3 if is_expanded else 2],
                    )
                    key = port, Flow.of(header[16:])
                    self.packets[key] += rate / seconds
                    self.bits[key] += 8 * struct.unpack_from(">I", header, 4)[0] * rate / seconds
                elif kind == "counter" and (record := dict(structures(sample, 12 if is_expanded else 8)).get(1)):
                    polls[port].append(struct.unpack(">IIQIIQ6IQ6I", record))
        self.speeds: dict[Port, int] = {port: values[0][2] for port, values in polls.items()}
        self.counters: dict[str, dict[Port, float]] = {
            name: {
                port: (values[-1][field] - values[0][field]) / (POLLING_SECONDS * (len(values) - 1))
                for port, values in polls.items()
            }
            for name, field in COUNTERS.items()
        }

    def flows(self, key: Callable[[Flow], str | None], has_topology: bool) -> dict[str, float]:
        """Bits/s by key: all that the hosts send or, without a topology, the most at any one port."""
        ports: dict[str, dict[Port, float]] = collections.defaultdict(lambda: collections.defaultdict(float))
        for (port, flow), bits in self.bits.items():
            if (name := key(flow)) and (port.is_edge or not has_topology):
                ports[name][port] += bits
        return {name: (sum if has_topology else max)(rates.values()) for name, rates in ports.items()}


def write_database(path: pathlib.Path) -> pathlib.Path:
    """COUNTRIES and SYSTEMS as an IPv4 database with 24-bit records (MaxMind DB File Format Specification 2.0)."""

    def encoded(value: object) -> bytes:
        match value:
            case str():
                return bytes([2 << 5 | len(value)]) + value.encode()
            case dict():
                return bytes([7 << 5 | len(value)]) + b"".join(encoded(part) for pair in value.items() for part in pair)
            case int():
                return bytes([6 << 5 | 4]) + value.to_bytes(4, "big")
        assert isinstance(value, bytes)
        return value

    def short(value: int) -> bytes:
        return bytes([5 << 5 | 1, value])

    data, leaves = b"", {}
    for prefix, country in COUNTRIES.items():
        leaves[f"{int(ipaddress.ip_network(prefix)[0]):032b}"[:24]] = len(data)
        data += encoded({"country": {"iso_code": country}, "autonomous_system_number": SYSTEMS[prefix]})
    nodes = sorted({bits[:length] for bits in leaves for length in range(24)})
    records = {bits: number for number, bits in enumerate(nodes)} | {
        bits: len(nodes) + 16 + offset for bits, offset in leaves.items()
    }
    tree = b"".join(records.get(bits + bit, len(nodes)).to_bytes(3, "big") for bits in nodes for bit in "01")
    empty_array, one_as_uint64 = b"\x00\x04", b"\x01\x02\x01"
    path.write_bytes(
        tree
        + bytes(16)
        + data
        + b"\xab\xcd\xefMaxMind.com"
        + encoded(
            {
                "node_count": len(nodes),
                "record_size": short(24),
                "ip_version": short(4),
                "database_type": "Test",
                "languages": empty_array,
                "binary_format_major_version": short(2),
                "binary_format_minor_version": short(0),
                "build_epoch": one_as_uint64,
                "description": {},
            }
        )
    )
    return path
