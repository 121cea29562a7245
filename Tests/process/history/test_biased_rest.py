"""The sum of many small flows has no confidence interval where downsampling biases it."""

import random

import pytest
from weirtest import capture, datagram, equal
from weirtest.switches import replayed
from weirtest.traffic import packet_sample


@pytest.mark.parametrize(("memory", "is_downsampled"), [("1M", True), ("256M", False)])
def test_error_of_other(directory, memory, is_downsampled):
    noise = random.Random(1)

    def samples(first):
        for number in range(first, first + 10):
            source = bytes([10, 0, noise.randrange(8), noise.randrange(256)])
            yield packet_sample(number, source, noise.randbytes(4), at=1 + noise.randrange(4))

    sent = [(n / 200, "10.0.0.1", datagram("10.0.0.1", n, *samples(10 * n), uptime=5 * n)) for n in range(1, 20_000)]
    with replayed(capture(directory / "a.pcap", sent), "--history-memory", memory) as server:
        for mode, is_biased in {"max": is_downsampled, "avg": is_downsampled, "sum": False, "agent": False}.items():
            result = server.json(f"/history/flows/ALL/json?keys=ipsource&aggMode={mode}")
            equal(mode, (result["oneIn"] > 1, result["other"]["error"] is None), (is_downsampled, is_biased))
        headers = server.get("/history/flows/ALL/json?value=count:ipsource").headers
        equal("counts have a warning", "counts of distinct values" in str(headers), is_downsampled)
