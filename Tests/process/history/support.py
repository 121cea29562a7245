"""Shared by the tests of the history."""

import re

from weirtest import capture, check
from weirtest.history_samples import START

# Seconds from the start of a capture to a full hour.
HOUR = -START // 1000 % 3600


def storage_is_up(server):
    text = server.get("/prometheus/analyzer/txt").text
    return {name: value == "1" for name, value in re.findall(r'history_storage_up{storage="(disk|bucket)"} (.*)', text)}


def near(what, found, expected, tolerance=0.05):
    check(what, abs(found - expected) <= tolerance * expected, f"{found} instead of {expected}")


def until(directory, datagrams, seconds, since=0):
    return capture(
        directory / f"{seconds}.pcap",
        sorted((one for one in datagrams if since <= one[0] <= seconds), key=lambda one: one[0]),
    )
