"""A DNS server for reverse lookups."""

import struct

# The second name has a separator of flow keys, so it is not used.
NAMES = {"1.0.0.10.in-addr.arpa": "Web-1.example", "4.0.0.10.in-addr.arpa": "a,b.example"}
UNNAMED = "2.0.0.10.in-addr.arpa"


def labels(name):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def name_of(question):
    """The name in a question, and its end (RFC 1035, section 4.1.2)."""
    place, found = 12, []
    while question[place]:
        found.append(question[place + 1 : place + 1 + question[place]].decode())
        place += 1 + question[place]
    return ".".join(found), place + 1


def serve_names(server, asked):
    while True:
        question, client = server.recvfrom(512)
        if not question:
            return
        name, end = name_of(question)
        asked.append(name)
        if name in NAMES:
            answer = b"\xc0\x0c" + struct.pack(">HHIH", 12, 1, 300, len(labels(NAMES[name]))) + labels(NAMES[name])
            reply = question[:2] + struct.pack(">HHHHH", 0x8180, 1, 1, 0, 0) + question[12 : end + 4] + answer
        elif name == UNNAMED:
            reply = question[:2] + struct.pack(">HHHHH", 0x8183, 1, 0, 0, 0) + question[12 : end + 4]
        else:
            continue
        server.sendto(reply, client)
