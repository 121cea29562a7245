"""SNMPv2c agents on loopback addresses, with the quirks of real devices. They accept any community."""

import bisect
import contextlib
import selectors
import socket
import threading

GET_BULK, RESPONSE, END_OF_MIB, TOO_BIG, GENERAL_ERROR = 0xA5, 0xA2, 0x82, 1, 5


def element(tag, body):
    return bytes([tag, 0x82]) + len(body).to_bytes(2, "big") + body


def elements(data):
    """The tags and contents of a sequence."""
    while data:
        start = 2 + (data[1] & 127 if data[1] > 127 else 0)
        end = start + (int.from_bytes(data[2:start], "big") if start > 2 else data[1])
        yield data[0], data[start:end]
        data = data[end:]


def integer(value):
    return element(2, value.to_bytes(value.bit_length() // 8 + 1, "big"))


def encode_name(arcs):
    return element(
        6,
        bytes(
            arc >> shift & 127 | 128 * (shift > 0)
            for arc in (40 * arcs[0] + arcs[1], *arcs[2:])
            for shift in (28, 21, 14, 7, 0)
            if arc >> shift or not shift
        ),
    )


def decode_name(data):
    arcs = [0]
    for byte in data:
        arcs[-1] = arcs[-1] << 7 | byte & 127
        arcs += [0] * (byte < 128)
    return (*divmod(arcs[0], 40), *arcs[1:-1])


def parse_name(text):
    return tuple(map(int, text.split(".")))


def read_snmprec(path):
    rows = (line.split("|", 2) for line in path.read_text().splitlines())
    return {
        name: int(value) if kind == "2" else bytes.fromhex(value) if kind == "4x" else value
        for name, kind, value in rows
    }


class Device:
    """`bulk` is what GETBULK gets: `ok`, `silence`, `empty` or `tooBig`. Responses with an object of the column `hangs`
    are never sent, and those with one of `fails` are errors."""

    def __init__(self, objects, bulk="ok", hangs="9.9", fails="9.9"):
        self.load(objects)
        self.bulk = bulk
        self.hangs = hangs
        self.fails = fails

    def load(self, objects):
        self.rows = sorted(
            (parse_name(name), value.encode() if isinstance(value, str) else value) for name, value in objects.items()
        )

    def respond(self, request):
        version, community, (kind, pdu) = elements(next(elements(request))[1])
        identifier, _, repetitions, (_, bindings) = elements(pdu)
        name = decode_name(next(elements(next(elements(bindings))[1]))[1])
        behavior = self.bulk if kind == GET_BULK else "ok"
        count = int.from_bytes(repetitions[1], "big") if kind == GET_BULK else 1
        rows = self.rows[bisect.bisect(self.rows, name, key=lambda row: row[0]) :][:count]

        def includes(column):
            return any(arcs[: column.count(".") + 1] == parse_name(column) for arcs, _ in rows)

        if behavior == "silence" or includes(self.hangs):
            return None
        error = TOO_BIG if behavior == "tooBig" else GENERAL_ERROR if includes(self.fails) else 0
        found = [
            encode_name(arcs) + (integer(value) if isinstance(value, int) else element(4, value))
            for arcs, value in rows
        ]
        found += [encode_name(name) + element(END_OF_MIB, b"")] * (len(rows) < count)
        body = b"".join(element(0x30, one) for one in found) if behavior == "ok" else b""
        pdu = element(*identifier) + integer(error) + integer(0) + element(0x30, body)
        return element(0x30, element(*version) + element(*community) + element(RESPONSE, pdu))


@contextlib.contextmanager
def agents(port, devices):
    """Serves the devices, which are keyed by address."""
    done = threading.Event()
    with contextlib.ExitStack() as stack, selectors.DefaultSelector() as selector:
        for address, device in devices.items():
            listener = stack.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
            listener.bind((address, port))
            selector.register(listener, selectors.EVENT_READ, device)

        def serve():
            while not done.is_set():
                for key, _ in selector.select(0.1):
                    request, source = key.fileobj.recvfrom(2000)
                    if response := key.data.respond(request):
                        key.fileobj.sendto(response, source)

        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()
