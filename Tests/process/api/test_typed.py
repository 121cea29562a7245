"""Input in the form in which users type it and programs save it: definitions and settings with a byte order mark and any line ends,
misspelt words, unknown names. What an earlier start accepted remains active, even if it would be refused now."""

from __future__ import annotations

import json
import pathlib
import struct
import subprocess

from weirtest import *

# The files as an earlier version of the server has written them.
KEPT = {
    "flows.json": {
        "version": 3,
        "flows": {
            "typo": {"keys": "ipsorce", "value": "byte", "n": 5, "t": 2, "fs": ",", "activeTimeout": 60},
            "good": {"keys": "ipsource", "value": "bytes", "n": 5, "t": 2, "fs": ",", "activeTimeout": 60},
        },
    },
    "thresholds.json": {
        "version": 3,
        "thresholds": {"high": {"metric": "ifinutilisation", "value": 80, "byFlow": False, "timeout": 0}},
    },
    "topology.json": {"version": 3, "topology": {"version": 2, "links": None, "node": {}}},
}


def custom_flow(sequence: int) -> bytes:
    """Sample 4300:1003 with two fields that an application has named: user="ann", status=200."""
    fields = opaque("user") + struct.pack(">I", 0) + opaque("ann") + opaque("status") + struct.pack(">II", 4, 200)
    return datagram(
        "192.0.2.9", sequence, framed(4300 << 12 | 1003, opaque("app") + struct.pack(">III", 1, sequence, 2) + fields)
    )


def test_earlier_definitions(directory: pathlib.Path) -> None:
    data = directory / "data"
    data.mkdir()
    for name, content in KEPT.items():
        (data / name).write_text(json.dumps(content, indent=1) + "\n")
    before = {path.name: path.read_bytes() for path in data.iterdir()}
    config = directory / "weir.conf"
    config.write_bytes('# Größe\rplugins.mailFrom = a@example.com\rflows.max = "77"\r'.encode("utf-8-sig"))
    define = directory / "more.json"
    define.write_bytes("{ // aus dem Editor\r\n flows: {more: {keys: 'vlna', value: 'bytes'}}}\r\n".encode("utf-8-sig"))
    with serving("--sflow-port", "0", "--data-dir", data, "--config", config, "--define", define) as server:
        equal("all flows are in force as they were", sorted(server.json("/flow/json")), ["good", "more", "typo"])
        equal("with their words", server.json("/flow/typo/json")["keys"], "ipsorce")
        equal("the threshold is there", server.json("/threshold/high/json")["metric"], "ifinutilisation")
        equal("the topology is there", server.json("/topology/json"), {"version": 2, "node": {}})
        log = "\n".join(server.errors)
        for word in [
            "did you mean ipsource?",
            "did you mean bytes?",
            "did you mean vlan?",
            "did you mean nodes?",
            "plugins.mailFrom",
        ]:
            check(f"the log says: {word}", word in log, log)
        equal(
            "the same definition can be put no more",
            server.ask("/flow/again/json", "PUT", body=json.dumps(KEPT["flows.json"]["flows"]["typo"])).status,
            400,
        )
        equal("the server ends", server.terminate(), 0)
    after = {name: (data / name).read_bytes() for name in before}
    equal(
        "files with nothing new are as they were",
        [name for name in before if before[name] != after[name]],
        ["flows.json"],
    )


def answers(server: Server) -> None:
    body = "{keys:'ipsource',\r\n value:'bytes'}"
    equal("a body with a byte order mark", server.ask("/flow/f/json", "PUT", body=body.encode("utf-8-sig")).status, 204)
    for encoding in ["utf-16", "utf-16-le", "utf-16-be"]:
        answer = server.ask("/flow/f/json", "PUT", body=body.encode(encoding))
        check(f"{encoding} is refused", answer.status == 400 and "request body as UTF-8" in answer.text, answer.text)
    answer = server.ask("/activeflows/ALL/f/json?n=30")
    equal("an unknown parameter is ignored", (answer.status, answer.json), (200, []))
    warning = answer.headers["warning"]
    check("and told", warning.startswith("299 weir \"unknown parameter 'n' is ignored"), warning)
    command = ["curl", "-si", "--http2-prior-knowledge", f"http://127.0.0.1:{server.http}/activeflows/ALL/f/json?n=30"]
    second = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    check("by HTTP/2 in the same way", f"warning: {warning}" in second.replace("\r", ""), second)
    equal("in the log once", sum("unknown parameter 'n'" in line for line in server.errors), 1)


def custom_keys(server: Server) -> None:
    body = json.dumps({"keys": "user", "value": "requests", "filter": "status=200", "t": 60})
    equal("a key that nobody has sent is refused", server.ask("/flow/users/json", "PUT", body=body).status, 400)
    send_udp(server.sflow, [custom_flow(1)])
    wait_until("the fields are keys", lambda: {"user", "status"} <= server.json("/flowkeys/json").keys())
    equal("then it is one", server.ask("/flow/users/json", "PUT", body=body).status, 204)
    send_udp(server.sflow, [custom_flow(2)])
    wait_equal("and counts", lambda: [flow["key"] for flow in server.json("/activeflows/ALL/users/json")], ["ann"])


def test_typed_requests(server) -> None:
    answers(server)
    custom_keys(server)
