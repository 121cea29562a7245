"""What reaches the disk, and for how long: --data-dir, --history-payload and --history-retention."""

import pytest
from weirtest import *
from weirtest.history_samples import START, packet, polls, totals
from weirtest.history_segments import ORIGINALS, batches
from weirtest.switches import replayed

from history.support import until

AGENT = "10.0.0.1"


def dns_query(sequence):
    """A flow sample of a query for secret.example."""
    query = struct.pack(">6H", sequence, 0x100, 1, 0, 0, 0) + b"\x06secret\x07example\x00" + struct.pack(">HH", 1, 1)
    header = bytes.fromhex("020000000001 020000000002 0800") + udp_packet("10.0.0.53", query, port=53)
    record = framed(1, struct.pack(">III", 1, len(header) + 4, 4) + opaque(header))
    return framed(1, struct.pack(">8I", sequence, 1, 1000, 1000 * sequence, 0, 1, 2, 1) + record)


@pytest.mark.parametrize(("has_payload", "is_named"), [(False, False), (False, True), (True, False)])
def test_payload_is_persisted_on_request(directory, has_payload, is_named):
    path = capture(
        directory / "a.pcap",
        [(n, AGENT, datagram(AGENT, n + 1, packet(2 * n + 1), dns_query(2 * n + 2))) for n in range(11)],
    )
    options = [
        "--data-dir",
        directory / "data",
        "--http-hostname",
        "127.0.0.1",
        *(["--history-payload"] if has_payload else []),
        *(["--history-dir", directory / "data" / "history"] if is_named else []),
    ]
    interval = f"from={START}&to={START + 10_000}"
    queries = {key: f"/history/flows/ALL/json?keys={key}&{interval}" for key in ["ipsource", "dnsqname", "tcpseqno"]}
    download = f"/history/capture/ALL/pcapng?{interval}"
    with replayed(path, *options) as server:
        expected = {key: server.json(query) for key, query in queries.items()}
        check(
            "memory has all keys", all(result["flows"] and not result["gaps"] for result in expected.values()), expected
        )
        equal("and the payload", server.get(download).body.count(b"secret"), 10)
        server.terminate()
    equal(
        "original datagrams on disk",
        any(batch.kind == ORIGINALS for batch in batches(directory / "data" / "history")),
        has_payload,
    )
    with serving("--sflow-port", "0", *options) as server:
        for key, query in queries.items():
            response = server.get(query)
            result = response.json
            if has_payload or key == "ipsource":
                equal(f"{key} survives a restart", (result, response.headers["warning"]), (expected[key], None))
            else:
                equal(
                    f"{key} is a gap", [(gap["from"], gap["to"]) for gap in result["gaps"]], [(START, START + 10_000)]
                )
                equal("not zero", (result["flows"], set(result["other"]["points"])), ([], {None}))
                check("with a warning", "payload" in response.headers.get("warning", ""), response.headers)
        response = server.get(download)
        found = (
            response.body.count(b"secret"),
            b"gap from" in response.body,
            "gaps" in response.headers.get("warning", ""),
        )
        equal(
            "a download has the payload or reports a gap", found, (10, False, False) if has_payload else (0, True, True)
        )


def test_trial_needs_no_payload(directory):
    path, options = directory / "attack.pcap", ["--data-dir", directory / "data", "--protect", "10.1.0.0/16"]
    subprocess.run(
        [weir(), "simulate", "--write", path, "--attack", "ntp", "--duration", "40"], check=True, capture_output=True
    )
    with replayed(path, *options) as server:
        status = server.json("/history/json")
        query = f"/history/protection/json?from={status['from'] + 1}&to={status['to'] - 1}"
        attacks = server.ask(query, "POST").json["attacks"]
        check("an attack with a mitigation", attacks and attacks[0]["mitigations"], attacks)
        server.terminate()
    check(
        "not even its pins have payload on disk",
        status["pins"] and all(batch.kind != ORIGINALS for batch in batches(directory / "data" / "history")),
        status,
    )
    with serving("--sflow-port", "0", *options) as server:
        result = server.ask(query, "POST").json
        equal("the same after a restart", (result["attacks"], result["gaps"]), (attacks, []))


def test_retention(directory):
    """Three periods of six minutes, each with its own source address, of which the last nine minutes are retained."""
    datagrams = [
        (10 * n + 5, AGENT, datagram(AGENT, n + 1, packet(n + 1, 1 + n // 36), uptime=10_000 * n)) for n in range(108)
    ]
    datagrams += polls(1080, 1, "10.0.0.2")
    options = ["--history-dir", directory / "history", "--history-payload", "--http-hostname", "127.0.0.1"]
    sources, expected = "keys=ipsource&value=frames&from=0", {"10.0.0.2": 18_000, "10.0.0.3": 36_000}
    expired = f"from={START}&to={START + 500_000}"
    with replayed(until(directory, datagrams, 1020), *options) as server:
        equal("by default nothing expires", totals(server, sources)["10.0.0.1"], 36_000)
        server.terminate()
    with replayed(until(directory, datagrams, 1080, since=1000), *options, "--history-retention", "9m") as server:
        wait_equal("only recent flows remain", lambda: totals(server, sources), expected)
        result = server.json(f"/history/flows/ALL/json?{expired}")
        equal(
            "the time before is a gap", [(gap["from"], gap["to"]) for gap in result["gaps"]], [(START, START + 500_000)]
        )
        equal("without port counters", server.json(f"/history/metric/ALL/ifinoctets/json?{expired}")["series"], [])
        equal(
            "whose recent polls remain",
            server.json("/history/metric/ALL/ifinoctets/json?from=-5m")["series"][0]["mean"],
            1e6,
        )
        download = server.get("/history/capture/ALL/pcapng?from=0").body
        equal(
            "a download", [download.count(bytes([10, 0, 0, source, 10, 99, 0, 1])) for source in (1, 2, 3)], [0, 18, 36]
        )
        server.terminate()
    with serving("--sflow-port", "0", *options) as server:
        equal("nothing returns without the setting", totals(server, sources), expected)
    # By the machine's clock, the capture is years old.
    segments = set((directory / "history").glob("*.segment"))
    with serving("--sflow-port", "0", *options, "--history-retention", "9m") as server:
        equal("data expires during a downtime too", totals(server, sources), {})
        server.terminate()
    # That start cannot be told from one with a clock that is years ahead. Here the clock has been corrected.
    corrected = capture(directory / "corrected.pcap", [(1081, AGENT, datagram(AGENT, 109, uptime=1_081_000))])
    with replayed(corrected, *options, "--history-retention", "9m") as server:
        recent = f"keys=ipsource&value=frames&from={START + 720_000}"
        equal("a wrong clock deletes nothing", totals(server, recent), {"10.0.0.3": 36_000})
        server.terminate()
    with serving("--sflow-port", "0", *options, "--history-retention", "10"):
        wait_until(
            "data leaves the disk once Weir has run for the period",
            lambda: segments and not any(path.exists() for path in segments),
            30,
        )
