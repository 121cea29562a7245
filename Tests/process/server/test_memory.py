"""Memory and time that clients cost who ask for much and take nothing of it: bounded while they are there, and given
back when they have left."""

from weirtest import *

PREFIXES = 150_000
READERS = 40
# Requests of one HTTP/2 connection, and connections of the crowd.
STREAMS, CONNECTIONS = 200, 20


def ask_and_not_read(server, target):
    client = socket.socket()
    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    client.connect(("127.0.0.1", server.http))
    client.sendall(f"GET {target} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
    return client


def test_readers_who_do_not_read():
    with serving("--sflow-port", "0") as server:
        prefixes = [f"{n >> 16 & 255}.{n >> 8 & 255}.{n & 255}.0/24" for n in range(PREFIXES)]
        equal(
            "a long list can be put",
            server.ask("/group/long/json", "PUT", body=json.dumps({"listed": prefixes})).status,
            204,
        )
        answer = server.ask("/group/long/json")
        equal("and is there as a whole", answer.json["listed"], prefixes)
        equal("with its length", int(answer.headers["content-length"]), len(answer.body))
        packed = server.ask("/group/long/json", headers={"Accept-Encoding": "gzip"})
        check(
            "compressed, too",
            gunzip(packed.body) == answer.body and len(packed.body) < len(answer.body) / 3,
            len(packed.body),
        )
        before = server.resident_megabytes()
        figure("rss_mb_before", round(before))
        clients = [ask_and_not_read(server, "/group/long/json") for _ in range(READERS)]
        # The first bytes have come, so the rest waits: in the process, or in the kernel where that takes whole answers.
        equal("their answers have begun", {client.recv(12, socket.MSG_PEEK) for client in clients}, {b"HTTP/1.1 200"})
        figure("rss_mb_with_slow_readers", round(server.resident_megabytes()))
        for client in clients:
            client.close()
        wait_until("memory is given back when they have left", lambda: server.resident_megabytes() < before + 50, 20)
        figure("rss_mb_after", round(server.resident_megabytes()))


def http2_requests(target):
    """An HTTP/2 connection's first bytes (RFC 9113, RFC 7541): settings, then as many requests as one may have."""

    def frame(kind, flags, stream, payload=b""):
        return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload

    # GET, http, and the path and the authority as literals without indexing.
    fields = b"\x82\x86\x04" + bytes([len(target)]) + target.encode() + b"\x01\x01x"
    requests = [frame(1, 5, 2 * number + 1, fields) for number in range(STREAMS)]
    return b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0) + b"".join(requests)


def test_dumps_that_are_given_up():
    with serving(*FABRIC_DEMO) as server:
        wait_until("the fabric is there", lambda: len(server.get("/dump/ALL/ALL/json").body) > 100_000)

        # The first scans of the demo's history take memory too.
        def unfinished_jobs():
            return [name for name, job in server.json("/analyzer/json")["jobs"].items() if not job["runs"]]

        wait_equal("all jobs that end have run", unfinished_jobs, ["promotion"], 60)
        before, most = server.resident_megabytes(), 0.0
        for _ in range(3):
            clients = [socket.create_connection(("127.0.0.1", server.http), 10) for _ in range(CONNECTIONS)]
            for client in clients:
                client.sendall(http2_requests("/dump/ALL/ALL/json"))
            wait_until("they are under way", lambda: server.ask("/status").status in (200, 503))
            most = max(most, server.resident_megabytes())
            for client in clients:
                client.close()
        left = fairtime.now()
        wait_equal("others are answered at once", lambda: server.ask("/status").status, 200, 1)
        figure("answer_ms_after_cancelled_dumps", round(1000 * (fairtime.now() - left)))
        figure("rss_mb_with_dumps", round(most))
        check("what was asked for is bounded", most < before + 350, most)
        wait_until("memory is given back", lambda: server.resident_megabytes() < before + 35, 20)
        figure("rss_mb_after", round(server.resident_megabytes()))
        clients = [socket.create_connection(("127.0.0.1", server.http), 10) for _ in range(CONNECTIONS)]
        for client in clients:
            client.sendall(http2_requests("/dump/ALL/ALL/json"))
        told = fairtime.now()
        equal("SIGTERM ends the server with 0 although thousands of answers are under way", server.terminate(10), 0)
        figure("stop_seconds", round(fairtime.now() - told, 1))
        for client in clients:
            client.close()
