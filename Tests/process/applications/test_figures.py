"""What ten applications that poll each second cost a server that takes sFlow in: processor time for each datagram, with
and without them. ROUNDS=5 SECONDS=20 RATE=10000 measures for long, alternating, and gives medians; a short run only
shows that it works."""

import statistics

import pytest
from weirtest import *

ROUNDS, SECONDS, RATE = (
    int(os.environ.get(name, short)) for name, short in [("ROUNDS", 1), ("SECONDS", 3), ("RATE", 2000)]
)

pytestmark = pytest.mark.timeout(240 if SECONDS * ROUNDS < 30 else 36000)
FABRIC = ["--leaves", "40", "--spines", "8", "--rate", "100"]
POLLING = """
setFlow('pairs', {keys: 'ipsource,ipdestination', value: 'bytes'});
var polls = 0;
setIntervalHandler(function () {
  activeFlows('ALL', 'pairs', 10);
  metric('ALL', 'sum:ifinoctets,max:ifinutilization');
  polls += 1;
}, 1);
setHttpHandler(() => polls);
"""
FLOWS = {"flows": {"pairs": {"keys": "ipsource,ipdestination", "value": "bytes"}}}


def payloads(path):
    """The datagrams of a capture that `weir simulate` has written: Ethernet or IP, and UDP."""
    data, found, place = path.read_bytes(), [], 24
    begin = {1: 14, 101: 0}[struct.unpack_from(">I", data, 20)[0]]
    while place < len(data):
        (size,) = struct.unpack_from(">I", data, place + 8)
        packet = data[place + 16 + begin : place + 16 + size]
        found.append(packet[(20 if packet[0] >> 4 == 4 else 40) + 8 :])
        place += 16 + size
    return found


def cost(datagrams, define, apps):
    """Microseconds of the server's processor time for each datagram that it took in, and the share that was lost."""
    with serving("--sflow-port", "0", "--define", define, "--apps-dir", apps) as server:
        names = [path.name for path in apps.iterdir()]
        wait_until(
            "all applications poll",
            lambda: all(server.ask(f"/app/{name}/scripts/poll.js/txt").text.strip("0").isdigit() for name in names),
            60,
        )
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            sender.connect(("127.0.0.1", server.sflow))
            began, used = time.monotonic(), server.processor_seconds()
            for number, data in enumerate(datagrams):
                if number % 100 == 0:
                    time.sleep(max(0, began + number / RATE - time.monotonic()))
                sender.send(data)
        wait_until("all is taken in", lambda: server.analyzer()["stages"]["shards"]["waiting"] == 0)
        used, taken = server.processor_seconds() - used, server.analyzer()["sFlowDatagramsReceived"]
        return 1e6 * used / taken, 1 - taken / len(datagrams)


def test_figures():
    with temporary_directory() as name:
        folder = pathlib.Path(name)
        (folder / "define.json").write_text(json.dumps(FLOWS))
        for number in range(10):
            scripts = folder / f"ten/poll{number}/scripts"
            scripts.mkdir(parents=True)
            (scripts / "poll.js").write_text(POLLING)
        (folder / "none").mkdir()
        # The fabric sends some 670 datagrams a second.
        subprocess.run(
            [
                weir(),
                "simulate",
                "--write",
                folder / "load.pcap",
                *FABRIC,
                "--duration",
                str(1.6 * SECONDS * RATE / 1000),
            ],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        datagrams = payloads(folder / "load.pcap")[: SECONDS * RATE]
        figures = {"none": [], "ten": []}
        for _ in range(ROUNDS):
            for apps, found in figures.items():
                found.append(cost(datagrams, folder / "define.json", folder / apps))
        for apps, found in figures.items():
            figure(f"us_a_datagram_{apps}", f"{statistics.median(microseconds for microseconds, _ in found):.1f}")
            figure(f"lost_{apps}", f"{100 * max(lost for _, lost in found):.2f} %")
        check("both were measured", all(microseconds > 0 for found in figures.values() for microseconds, _ in found))
