"""A count of distinct values cannot be scaled up, so it reads more samples than a rate does."""

from weirtest import capture, check, datagram, equal
from weirtest.switches import replayed
from weirtest.traffic import packet_sample


def test_counts_are_not_downsampled_within_the_budget(directory):
    samples = [packet_sample(number, bytes([10, 0, 0, number]), bytes(4)) for number in range(50)]
    sent = [(n / 200, "10.0.0.1", datagram("10.0.0.1", n, *samples, uptime=5 * n)) for n in range(1, 20_000)]
    with replayed(capture(directory / "a.pcap", sent), "--history-memory", "1G") as server:
        query = "/history/flows/ALL/json?aggMode=sum&value="
        check("a rate is downsampled", server.json(query + "frames")["oneIn"] > 1)
        equal("a count is not", server.json(query + "count:ipsource")["oneIn"], 1)
