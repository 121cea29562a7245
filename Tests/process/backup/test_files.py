"""Damaged and hostile backups change nothing, and a restore deletes nothing."""

import http.server
import os
import struct
import threading

import pytest
from alerts.support import put
from weirtest import check, equal, running, serving

from backup.file_format import FLOWS, VALID, framed
from backup.support import LOOPBACK, at, fail, files, succeed

NAMES = ["data/../x.json", "/x.json", "data/apps/../../x", "data/apps//x", "data/apps/a\0b", "data/history/index"]
NAMES += ["data/promotion.json", "data/.weir.lock", "history/0/index", "store/key", "manifest", "unknown"]
INVALID = [
    ("not a file from weir backup", b""),
    ("not a file from weir backup", b"\x1f\x8b" + bytes(100)),
    ("newer format", VALID.replace(b"backup 1", b"backup 2")),
    ("format version 999", framed(FLOWS, formatVersion=999)),
    ("no valid shards", framed(shards=2**40, replicas=1)),
    ("cut off", VALID[:-1]),
    ("cut off", VALID[:-15]),
    ("checksum", VALID.replace(b"restored", b"restorex")),
    ("after its end", VALID + b"\0"),
    ("too large", VALID[:-15] + struct.pack(">II", 3, 2**32 - 1)),
    ("lacks the index", framed(FLOWS, histories=[""])),
    ("invalid entry", framed(("history/0/cluster-id", b"1"), histories=[""])),
    ("invalid entry", framed(FLOWS, ("data/other.json", b"{}"), FLOWS)),
    ("the disk has failed", framed(FLOWS, ("failure", b"the disk has failed"))),
    *[("invalid entry", framed(FLOWS, (name, b"{}"))) for name in NAMES],
]


def test_invalid_backups(directory):
    target, existing = directory / "target", {"data/flows.json": b"{}"}
    (target / "data").mkdir(parents=True)
    (target / "data/flows.json").write_bytes(b"{}")
    for cause, contents in INVALID:
        (directory / "backup").write_bytes(contents)
        fail(cause, "restore", directory / "backup", "--data-dir", target / "new")
        check("a file is checked first", not (target / "new").exists(), contents)
        fail(cause, "restore", "-", "--data-dir", target / "data", "--replace", stdin=contents)
        equal("a pipe changes nothing", files(target), existing)
        fail(cause, "restore", "-", "--check", stdin=contents)
    succeed("restore", "-", "--check", stdin=VALID)
    fail("No such file", "restore", directory / "absent", "--check")


def test_existing_data(directory):
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        put(server, "/flow/former/json", value="bytes")
        fail("stop Weir first", "restore", "-", "--data-dir", directory, "--replace", stdin=VALID)
        server.terminate()
    before = files(directory)
    fail("--replace", "restore", "-", "--data-dir", directory, stdin=VALID)
    check("nothing has changed", files(directory) == before)
    output = succeed("restore", "-", "--data-dir", directory, "--replace", stdin=VALID)
    check("it names the former data", f"{directory}/replaced-1".encode() in output, output)
    check("which is complete", set(before.values()) <= set(files(directory).values()))
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        equal("only the backup applies", list(server.json("/flow/json")), ["restored"])


def test_discarding_the_history(directory):
    (directory / "history/replaced-1").mkdir(parents=True)
    for name in "1.segment", "index.backup", "replaced-1/1.segment", "weir.backup", "2027.notes":
        (directory / "history" / name).write_text("former")
    fail("--replace", "restore", "-", "--data-dir", directory, "--discard-history", stdin=VALID)
    succeed("restore", "-", "--data-dir", directory, "--replace", "--discard-history", stdin=VALID)
    equal(
        "only the history is gone",
        sorted(files(directory / "history")),
        ["2027.notes", "format-version", "weir.backup"],
    )


def test_a_store_in_the_working_directory_is_not_replaced_by_a_drill(directory, monkeypatch):
    monkeypatch.chdir(directory)
    (directory / "weir-cluster").mkdir()
    fail("--store", "restore", "-", "--data-dir", directory / "drill", "--replace", stdin=framed(shards=4, replicas=1))
    equal("nothing has changed", files(directory), {})


def test_an_interrupted_restore_prevents_the_start(directory):
    (directory / "format-version").write_text("restoring\n")
    with running("serve", "--http-port", 0, *LOOPBACK, "--data-dir", directory) as server:
        equal("it exits", server.wait_exit(), 1)
        check("and says why", "has not finished" in "".join(server.errors), server.errors)
    succeed("restore", "-", "--data-dir", directory, "--replace", stdin=VALID)
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        equal("after another restore", list(server.json("/flow/json")), ["restored"])


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_restores_as_the_owner(directory):
    os.chown(directory, 4711, 4711)
    succeed("restore", "-", "--data-dir", directory / "data", stdin=VALID)
    equal("owners", {path.stat().st_uid for path in directory.rglob("*")}, {4711})


def test_a_response_that_is_cut_off(directory):
    class Truncating(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + VALID[:-15])

    with http.server.HTTPServer(("127.0.0.1", 0), Truncating) as proxy:
        threading.Thread(target=proxy.handle_request, daemon=True).start()
        fail("cut off", "backup", directory / "backup", "--server", f"http://127.0.0.1:{proxy.server_port}")
    equal("there is no file", files(directory), {})


def test_a_server_that_stores_nothing(directory, server):
    fail("no data directory", "backup", directory / "backup", *at(server))
