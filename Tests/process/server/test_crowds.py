"""More clients than there is room for: whoever merely holds a connection keeps nobody out, and no number of them ends
the server."""

import resource

from weirtest import *

# The limit of the servers here, which have an eighth more connections for requests that are answered at once.
CONNECTIONS = 16


def connect(server, text=b""):
    """A connection on which this has been sent."""
    client = socket.create_connection(("127.0.0.1", server.http), 10)
    client.sendall(text)
    return client


def request(target, method="GET", headers=""):
    return f"{method} {target} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n".encode()


def current(server):
    return server.analyzer()["httpConnectionsCurrent"]


def everything(client):
    """What comes until the server closes."""
    taken = b""
    while piece := client.recv(65536):
        taken += piece
    return taken.decode()


def close(clients):
    for client in clients:
        client.close()


def test_idle_ones_make_room():
    with serving("--sflow-port", "0", "--http-connections-max", CONNECTIONS) as server:
        idle = [connect(server) for _ in range(CONNECTIONS)]
        wait_equal("idle connections make room for new ones", lambda: server.ask("/status").status, 200)
        idle += [connect(server) for _ in range(4 * CONNECTIONS)]
        wait_equal("however many there are", lambda: server.ask("/status").status, 200)
        counted = wait_until(
            "the figures can be asked for", lambda: server.ask("/analyzer/json").json.get("httpConnectionsCurrent")
        )
        check("the limit is kept", counted <= CONNECTIONS + CONNECTIONS // 8, counted)
        close(idle)


def test_those_who_wait_leave_places():
    with serving("--sflow-port", "0", "--http-connections-max", CONNECTIONS) as server:
        polls = [connect(server, request("/events/json?eventID=-1&timeout=600")) for _ in range(CONNECTIONS)]
        wait_equal("all of them wait", lambda: current(server), CONNECTIONS + 1)
        equal("a probe is answered beside as many long polls as there may be", server.ask("/status").status, 200)
        body = '{"keys":"ipsource","value":"bytes"}'
        equal("so is a change", server.ask("/flow/f/json", "PUT", body=body).status, 204)
        refused = server.ask("/events/json?eventID=-1&timeout=600")
        equal("one more long poll is refused", refused.status, 503)
        check("with the reason", "--http-connections-max" in refused.json["error"]["message"], refused.text)
        # What has been promised and does not come holds a place as well.
        uploads = [connect(server, request("/flow/f/json", "PUT", "Content-Length: 9\r\n")) for _ in range(CONNECTIONS)]
        wait_equal(
            "without any place left, a connection is refused by an answer", lambda: server.ask("/status").status, 503
        )
        last = connect(server)
        said = everything(last)
        check(
            "which comes by itself and says why",
            said.startswith("HTTP/1.1 503 ") and "--http-connections-max" in said,
            said,
        )
        wait_until("the log tells the operator", lambda: any("Rejecting requests" in line for line in server.errors))
        close(uploads)
        wait_equal("a place that is left is free at once", lambda: server.ask("/status").status, 200)
        books = server.analyzer()["stages"]["http"]
        check(
            "refusals are counted", books["refused.tooManyConnections"] >= 2 and books["refused.overloaded"] == 1, books
        )
        close(polls + [last])


def test_dead_links_are_noticed():
    """The kernel's timer for that runs on a connection on which nothing happens."""
    with serving("--sflow-port", "0") as server:
        poll = connect(server, request("/events/json?eventID=-1&timeout=600"))
        wait_equal("it waits", lambda: current(server), 2)
        ends = f":{server.http:04X} ", f":{poll.getsockname()[1]:04X} "
        lines = [
            line.split()
            for name in ["tcp", "tcp6"]
            for line in pathlib.Path("/proc/net", name).read_text().splitlines()
        ]
        timers = [line[5] for line in lines if line[1].endswith(ends[0].strip()) and line[2].endswith(ends[1].strip())]
        # Timer 2 is that of keep-alive (proc_net_tcp.txt of the kernel); its time is in hundredths of a second.
        check("a waiting client is asked whether it is there", len(timers) == 1 and timers[0].startswith("02:"), timers)
        check("within half a minute", int(timers[0].split(":")[1], 16) <= 3000, timers)
        poll.close()


def test_few_descriptors():
    """A limit that cannot be raised, and more clients than that; one processor, so that work is queued and the system
    looks for threads."""
    files = 256

    def restrict():
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])

    with serving(*BRIEF_DEMO, preexec_fn=restrict) as server:
        clients = [
            connect(server, b"" if number % 64 else request("/dump/ALL/ALL/json")) for number in range(2 * files)
        ]
        end = fairtime.now() + 3
        while fairtime.now() < end:
            server.ask("/dump/ALL/ifname/json")
            wait_equal("it answers others", lambda: server.ask("/status").status, 200)
        descriptors = len(os.listdir(f"/proc/{server.process.pid}/fd"))
        check("more clients than descriptors leave some free", descriptors < files * 3 // 4, descriptors)
        close(clients)
        equal("and SIGTERM ends the server with 0", server.terminate(), 0)
    with running(
        "serve", "--http-port", "0", preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (32, 32))
    ) as program:
        equal("with hardly any it does not start", program.wait_exit(), 1)
        check("and says why", "ulimit" in " ".join(program.errors), program.errors)


def test_raised_limit():
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    with serving(
        "--sflow-port", "0", preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (min(soft, 1024), hard))
    ) as server:
        limits = pathlib.Path(f"/proc/{server.process.pid}/limits").read_text()
        equal(
            "the soft limit of open files is raised",
            next(line.split()[3] for line in limits.splitlines() if "open files" in line),
            str(hard),
        )
