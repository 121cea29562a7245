"""A full disk prevents no backup, and a restore does not begin unless it fits."""

import shutil

import pytest
from weirtest import capture, check, equal, serving, wait_until
from weirtest.billing import HOUR
from weirtest.customers import MIDNIGHT
from weirtest.history_samples import send, totals
from weirtest.switches import replayed

from backup.billing_state import configure, expect, observe_original, traffic
from backup.file_format import framed
from backup.support import LOOPBACK, at, fail, files, succeed

pytestmark = pytest.mark.timeout(200)


def fill(volume):
    with open(volume / "filler", "wb", buffering=0) as filler, pytest.raises(OSError, match="No space"):
        while True:
            filler.write(bytes(4096))


def test_samples_that_are_only_in_memory(directory, disk):
    with serving(*LOOPBACK, "--data-dir", disk / "data") as server:
        send(server, 1, 100)
        wait_until("they are in a journal", lambda: server.json("/history/json")["diskBytes"])
        fill(disk)
        send(server, 101, 100)
        wait_until("writing fails", lambda: server.json("/history/json").get("diskError"), 40)
        succeed("backup", directory / "backup", "--samples", *at(server))
    succeed("restore", directory / "backup", "--data-dir", directory / "copy")
    with serving(*LOOPBACK, "--data-dir", directory / "copy") as copy:
        equal("each sample counts once", totals(copy, "value=frames"), {"": 200_000})
        equal("no file is damaged", copy.json("/history/json").get("diskError"), None)


def test_bills_that_are_only_in_memory(directory, disk):
    network, options = traffic(), ["--data-dir", disk / "data"]
    early = [one for one in network.sent if one[0] < MIDNIGHT + HOUR + 1800]
    with replayed(capture(directory / "early.pcap", early), *options) as server:
        configure(server, network)
        equal("it stops", server.terminate(60), 0)
    fill(disk)
    with replayed(capture(directory / "late.pcap", network.sent[len(early) :]), *options) as server:
        wait_until("writing fails", lambda: server.json("/history/json").get("diskError"), 40)
        original = observe_original(server)
        succeed("backup", directory / "backup", *at(server))
    succeed("restore", directory / "backup", "--data-dir", directory / "copy")
    with serving(*LOOPBACK, "--data-dir", directory / "copy") as copy:
        expect(copy, original)


def test_a_restore_that_does_not_fit(directory, disk):
    def backup(megabytes):
        return framed(*[("history/0/index", bytes(1 << 20))] * megabytes, histories=[""])

    (disk / "history").mkdir()
    (disk / "history/1.segment").write_bytes(bytes(4 << 20))
    before, free = files(disk), shutil.disk_usage(disk).free
    restore = ["restore", directory / "backup", "--data-dir", disk, "--replace"]
    (directory / "backup").write_bytes(backup(9))
    fail("free some space", *restore, "--discard-history")
    (directory / "backup").write_bytes(backup(5))
    fail("or add --discard-history", *restore)
    fail("No space", "restore", "-", *restore[2:], stdin=backup(5))
    check("nothing has changed", files(disk) == before and shutil.disk_usage(disk).free == free)
    succeed(*restore, "--discard-history")
    equal("it fits without the former history", (disk / "history/index").stat().st_size, 5 << 20)
