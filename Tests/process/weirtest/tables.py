"""A router that is nothing but a table: it connects to a BGP speaker and announces as many prefixes as the internet
has, or some chosen ones. The table is made here, always the same for a seed, with lengths, paths and shared attributes
as in real ones."""

import ipaddress
import random
import socket
import struct
import threading
from collections.abc import Iterable, Iterator
from typing import NamedTuple

# Share of each length among the prefixes, in percent, and how many prefixes have the same attributes (mean of real
# tables).
LENGTHS = {
    4: {24: 62, 23: 10, 22: 12, 21: 5, 20: 5, 19: 3, 18: 1.5, 17: 0.7, 16: 0.8},
    6: {48: 50, 44: 8, 40: 8, 36: 7, 32: 20, 29: 7},
}
PREFIXES_PER_ROUTE = 6


class Route(NamedTuple):
    path: tuple[int, ...]
    communities: tuple[int, ...] = ()
    next_hop: str = "192.0.2.1"
    local_preference: int | None = None
    as_set: tuple[int, ...] = ()

    def attributes(self, version: int, prefixes: bytes) -> bytes:
        """With four-octet AS numbers, and IPv6 prefixes among them."""
        path = struct.pack(f">BB{len(self.path)}I", 2, len(self.path), *self.path) if self.path else b""
        if self.as_set:
            path += struct.pack(f">BB{len(self.as_set)}I", 1, len(self.as_set), *self.as_set)
        found = b"\x40\x01\x01\x00" + attribute(0x40, 2, path)
        if version == 4:
            found += attribute(0x40, 3, socket.inet_aton(self.next_hop))
        if self.local_preference is not None:
            found += attribute(0x40, 5, struct.pack(">I", self.local_preference))
        if self.communities:
            found += attribute(0xC0, 8, struct.pack(f">{len(self.communities)}I", *self.communities))
        if version == 6:
            found += attribute(
                0x80, 14, b"\0\x02\x01\x10" + socket.inet_pton(socket.AF_INET6, "100::1") + b"\0" + prefixes
            )
        return found


def attribute(flags: int, code: int, value: bytes) -> bytes:
    return struct.pack(">BBH", flags | 0x10, code, len(value)) + value


def message(kind: int, body: bytes) -> bytes:
    return b"\xff" * 16 + struct.pack(">HB", 19 + len(body), kind) + body


def update(route: Route, prefixes: bytes, version: int = 4, withdrawn: bytes = b"") -> bytes:
    found = route.attributes(version, prefixes) if prefixes else b""
    return message(
        2,
        struct.pack(">H", len(withdrawn))
        + withdrawn
        + struct.pack(">H", len(found))
        + found
        + (prefixes if version == 4 else b""),
    )


def packed(network: ipaddress.IPv4Network | ipaddress.IPv6Network) -> bytes:
    """As updates name it: the length, and as many bytes as that needs."""
    return bytes([network.prefixlen]) + network.network_address.packed[: (network.prefixlen + 7) // 8]


def internet(version: int, count: int, seed: int = 1) -> Iterator[bytes]:
    """The updates that announce `count` different prefixes."""
    chance = random.Random(seed)
    bits = 32 if version == 4 else 128
    # IPv6 prefixes lie close together, in a small part of what there is.
    place, end = (1 << 24, 224 << 24) if version == 4 else (0x2001 << 112, 0x2C10 << 112)
    lengths = chance.choices(list(LENGTHS[version]), list(LENGTHS[version].values()), k=count)
    sizes = [1 << (bits - length) for length in lengths]
    # What is left over lies between the prefixes.
    gap = max(0, (end - place - 2 * sum(sizes)) // count)
    prefixes = []
    for length, size, following in zip(lengths, sizes, [*lengths[1:], 0]):
        place = (place + chance.randrange(gap + 1) + size - 1) // size * size
        prefixes.append(bytes([length]) + place.to_bytes(bits // 8)[: (length + 7) // 8])
        # Many a prefix has more specific ones inside.
        if following <= length or chance.random() < 0.5:
            place += size
    chance.shuffle(prefixes)
    while prefixes:
        size = min(len(prefixes), max(1, round(chance.expovariate(1 / PREFIXES_PER_ROUTE))))
        # No private numbers: a router refuses a path with its own.
        path = tuple(chance.randrange(66_000, 400_000) for _ in range(chance.choice((2, 3, 4, 4, 5, 6))))
        communities = tuple(chance.randrange(1 << 32) for _ in range(chance.choice((0, 2, 4, 8))))
        yield update(Route(path, communities), b"".join(prefixes[-size:]), version)
        del prefixes[-size:]


class Peer:
    """A session with the speaker at an address, from another one; it holds until `close`."""

    def __init__(
        self,
        port: int,
        system: int,
        source: str,
        target: str = "127.0.0.1",
        flowspec: bool = False,
        paths: bool = False,
    ) -> None:
        self.socket = socket.create_connection((target, port), timeout=60, source_address=(source, 0))
        families = [(1, 133)] if flowspec else [(1, 1), (2, 1)]
        capabilities = b"".join(struct.pack(">BBHBB", 1, 4, family, 0, kind) for family, kind in families)
        if paths:
            # Several routes to a prefix, each with an identifier before it (RFC 7911).
            capabilities += b"\x45\x08\0\x01\x01\x02\0\x02\x01\x02"
        capabilities += b"\x02\0\x41\x04" + struct.pack(">I", system)
        self.socket.sendall(
            message(
                1,
                struct.pack(
                    ">BHH4sBBB",
                    4,
                    min(system, 23456),
                    0,
                    socket.inet_aton(source),
                    len(capabilities) + 2,
                    2,
                    len(capabilities),
                )
                + capabilities,
            )
            + message(4, b"")
        )
        # The speaker's OPEN and first keepalive are the session. A hold time of 0 needs no others.
        self.said = b""
        while self.said.count(b"\xff" * 16) < 2:
            self.said += self._receive()
        # From here on it may be silent, and slow.
        self.socket.settimeout(None)
        # Bytes since then.
        self.received = 0
        threading.Thread(target=self._listen, daemon=True).start()

    def _receive(self) -> bytes:
        data = self.socket.recv(65536)
        if not data:
            raise ConnectionError(f"the speaker has closed the connection after {self.said!r}")
        return data

    def _listen(self) -> None:
        try:
            while data := self.socket.recv(65536):
                self.received += len(data)
        except OSError:
            pass

    def announce(self, updates: Iterable[bytes]) -> None:
        self.socket.sendall(b"".join(updates))

    def end(self) -> None:
        """Says that all has been told, of both families."""
        self.socket.sendall(message(2, bytes(4)) + message(2, b"\0\0\0\x06\x80\x0f\x03\0\x02\x01"))

    def close(self) -> None:
        self.socket.close()
