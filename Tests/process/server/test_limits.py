"""Many slow clients at once, and stopping under load. It also prints the time of the start and the memory of an idle server,
without checking them."""

from weirtest import *

CLIENTS = 100


def figures():
    starts, idle = [], 0.0
    for _ in range(5):
        with serving("--sflow-port", "0") as server:
            starts.append(server.ready_seconds)
            server.get("/status")
            idle = server.resident_megabytes()
    figure("start_ms", round(1000 * sorted(starts)[2], 1))
    figure("idle_rss_mb", round(idle, 1))


def slow_clients(server):
    """Some clients request everything and read nothing, others never finish their request: all others are still served at
    once."""
    clients, connections = [], server.analyzer()["httpConnectionsTotal"]
    for number in range(CLIENTS):
        client = socket.socket()
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.connect(("127.0.0.1", server.http))
        client.sendall(b"GET /dump/ALL/ALL/json HTTP/1.1\r\nHost: localhost\r\n" + (b"\r\n" if number % 2 else b"X-Slow: "))
        clients.append(client)
    # Those that never finish their request are sent away after ten seconds, so on a slow machine they are not all here at once.
    wait_until("all have connected", lambda: server.analyzer()["httpConnectionsTotal"] > connections + CLIENTS)
    before = time.monotonic()
    equal("others are answered meanwhile", server.get("/status").text, "OK\n")
    figure("answer_ms_beside_slow_clients", round(1000 * (time.monotonic() - before), 1))
    whole = server.get("/dump/ALL/ALL/json")
    check("with whole answers", len(whole.json) > 1000, len(whole.body))
    figure("rss_mb_with_slow_clients", round(server.resident_megabytes(), 1))
    # One of them reads its answer after all, slowly.
    client, taken = clients[1], b""
    client.settimeout(10)
    while not taken.endswith(b"\r\n0\r\n\r\n"):
        piece = client.recv(3000)
        if not piece:
            break
        taken += piece
    check("a slow client gets the whole answer in the end", taken.endswith(b"]\n\r\n0\r\n\r\n"), taken[-80:])
    return clients


def long_group(server):
    """Address lists of the documented length, which exceeds the limit for other requests."""
    prefixes = [f"{n >> 16 & 255}.{n >> 8 & 255}.{n & 255}.0/24" for n in range(300_000)]
    body = json.dumps({"listed": prefixes})
    check("a group of 300,000 prefixes has more than 4 MiB", len(body) > 4 << 20, len(body))
    before = server.processor_seconds()
    equal("it can be put", server.ask("/group/long/json", "PUT", body=body, timeout=60).status, 204)
    spent = server.processor_seconds() - before
    figure("long_group_cpu_seconds", round(spent, 2))
    equal("and is there as a whole", len(server.ask("/group/long/json", timeout=60).json["listed"]), len(prefixes))
    return spent


def too_long_group(server, long):
    """What is beyond the limit is refused before anybody reads it: that would take seconds.

    `long` is the processor time for a group of a seventh of the length."""
    body = '{"listed":[' + ",".join(f'"{n >> 16 & 255}.{n >> 8 & 255}.{n & 255}.0"' for n in range(2_100_000)) + "]}"
    before = server.processor_seconds()
    answer = server.ask("/group/longer/json", "PUT", body=body, timeout=60)
    spent = server.processor_seconds() - before
    check("2,100,000 prefixes are refused", answer.status == 400 and "at most 2000000 prefixes" in answer.text, answer.text[:200])
    figure("refusal_cpu_seconds", round(spent, 2))
    check("for less than it takes to accept a seventh as many", spent < long, (spent, long))


def test_limits():
    figures()
    with serving("--sflow-port", "0") as server:
        too_long_group(server, long_group(server))
    with serving(*FABRIC_DEMO) as server:
        wait_until("the fabric is there", lambda: server.json("/metric/ALL/max:ifinutilization/json")[0]["metricN"] > 20)
        figure("demo_rss_mb", round(server.resident_megabytes(), 1))
        clients = slow_clients(server)
        before = time.monotonic()
        equal("SIGTERM ends it with 0 although they hold on", server.terminate(10), 0)
        figure("stop_seconds", round(time.monotonic() - before, 2))
        for client in clients:
            client.close()
    with serving(*FABRIC_DEMO) as server:
        server.process.send_signal(signal.SIGTERM)
        equal("told to stop right after the start, it ends with 0", server.wait_exit(10), 0)
    with serving("--sflow-port", "0") as server:
        server.process.send_signal(signal.SIGINT)
        equal("Ctrl-C ends it with 0 too", server.wait_exit(10), 0)
