"""A switch whose ports exceed a threshold on request, receivers that check what Slack and PagerDuty document, a
real Alertmanager, and the notifications of a replayed capture."""

import contextlib
import http.server
import json
import shutil

import pytest
from weirtest import *
from weirtest.captures import replay
from weirtest.outbound import environment

QUIET = {"env": environment()}
SECRET = "s3cr3t-T0KEN"
# Packets per second of a full port.
LINE_RATE = 12_500_000


class Switch(threading.Thread):
    """Polls its ports five times per second. Those in `fast` report a speed above the level of `threshold`."""

    def __init__(self, port, ports=2):
        super().__init__(daemon=True)
        self.port, self.ports, self.fast, self.end = port, ports, set(), threading.Event()
        # Values of `fast` for the next rounds, where their timing must not depend on the test's thread.
        self.script = []

    def run(self):
        sequence = 0
        while not self.end.wait(0.2):
            if self.script:
                self.fast = self.script.pop(0)
            fast, datagrams = set(self.fast), []
            for first in range(1, self.ports + 1, 10):
                sequence += 1
                samples = [counters_sample(sequence, 2, 1, host_description("leaf7"))] if first == 1 else []
                samples += [
                    counters_sample(
                        sequence,
                        0,
                        index,
                        generic_interface(index, 9 * 10**9 if index in fast else 10**9),
                        port_name(f"swp{index}"),
                    )
                    for index in range(first, min(first + 10, self.ports + 1))
                ]
                datagrams.append(datagram("10.9.0.7", sequence, *samples, uptime=int(1000 * time.monotonic())))
            send_udp(self.port, datagrams)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.end.set()
        self.join()


def put(server, path, **body):
    wait_equal(f"PUT {path}", lambda: server.ask(path, "PUT", body=json.dumps(body)).status, 204, 30)


def threshold(server, *notify, name="fast", **members):
    put(server, f"/threshold/{name}/json", metric="ifspeed", value=5e9, notify=notify, **members)


def is_pagerduty_event(event):
    payload = event.get("payload", {})
    return (
        event.get("routing_key") == SECRET
        and 0 < len(event.get("dedup_key", "")) <= 255
        and (
            event.get("event_action") in ["acknowledge", "resolve"]
            or event.get("event_action") == "trigger"
            and 0 < len(payload.get("summary", "")) <= 1024
            and payload.get("source")
            and payload.get("severity") in ["critical", "error", "warning", "info"]
        )
    )


class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        name, body = self.path.split("/")[1], json.loads(self.rfile.read(int(self.headers["content-length"])))
        is_valid = {"slack": lambda: body.get("text"), "pagerduty": lambda: is_pagerduty_event(body)}.get(
            name, lambda: True
        )()
        status = self.server.statuses.get(name, 202) if is_valid else 400
        if status == 202:
            self.server.received.setdefault(name, []).append(body)
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def hooks():
    """`url(NAME)` stores the bodies that it accepts in `received[NAME]`; `statuses[NAME]` makes it fail."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Hook) as server:
        server.received, server.statuses = {}, {}
        server.url = lambda name: f"http://127.0.0.1:{server.server_port}/{name}/{SECRET}"
        server.wait = lambda name, count: wait_until(
            f"{name} has {count} messages", lambda: len(bodies := server.received.get(name, [])) >= count and bodies, 40
        )
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


@contextlib.contextmanager
def daemon(port, *command):
    with subprocess.Popen(command, stderr=subprocess.DEVNULL, **QUIET) as process:
        try:
            wait_until(
                f"{command[0]} listens", lambda: socket.create_connection(("127.0.0.1", port)).close() is None, 30
            )
            yield
        finally:
            process.kill()


@contextlib.contextmanager
def alertmanager(directory, hook, port):
    """Routes each alert at once to `hook`, under the name `alertmanager`."""
    if not (program := shutil.which("prometheus-alertmanager")):
        pytest.skip("no prometheus-alertmanager on the path (Debian package of that name)")
    # Debian's build reads its templates from /usr/share, so the unpacked package needs a mount namespace.
    share = pathlib.Path(program).parents[1] / "share"
    wrapper = (
        []
        if share == pathlib.Path("/usr/share")
        else ["unshare", "-rm", "sh", "-c", 'mount --bind "$0" /usr/share && exec "$@"', share]
    )
    if subprocess.run([*wrapper, "true"], capture_output=True, check=False).returncode:
        pytest.skip("the unpacked Alertmanager needs a mount namespace, which is not permitted here")
    (directory / "config.yml").write_text(
        json.dumps(
            {
                "route": {"receiver": "hook", "group_by": ["..."], "group_wait": "0s", "group_interval": "1s"},
                "receivers": [
                    {"name": "hook", "webhook_configs": [{"url": hook.url("alertmanager"), "send_resolved": True}]}
                ],
            }
        )
    )
    with daemon(
        port,
        *wrapper,
        program,
        f"--config.file={directory}/config.yml",
        f"--storage.path={directory}",
        f"--web.listen-address=127.0.0.1:{port}",
        "--cluster.listen-address=",
    ):
        yield f"http://127.0.0.1:{port}"


def routed(hook):
    """What Alertmanager has passed on."""
    return [
        (alert["status"], alert["labels"]["alertname"], alert["labels"].get("severity"))
        for body in hook.received.get("alertmanager", [])
        for alert in body["alerts"]
    ]


def pages(hook, name="noc"):
    """What a destination with the format `json` has received."""
    return [(body["status"], body["name"]) for body in hook.received.get(name, [])]


def wait_page(hook, status, name, seconds=40):
    return wait_until(
        f"{name} is {status}",
        lambda: next(
            (body for body in hook.received.get("noc", []) if (body["status"], body["name"]) == (status, name)), None
        ),
        seconds,
    )


def incidents(server, **members):
    return [one for one in server.json("/incidents/json")["incidents"] if members.items() <= one.items()]


def open_states(server):
    return {one["name"]: one["state"] for one in incidents(server) if one["state"] != "resolved"}


def wait_idle(server, firing):
    """Until this many alerts fire and everything is delivered."""

    def state():
        answer = server.json("/alerts/json")
        return len(answer["alerts"]), sum(one["queued"] for one in answer["destinations"].values())

    wait_equal("alerts and queued notifications", state, (firing, 0), 40)


@contextlib.contextmanager
def notifying(capture, directory, definitions, **destination):
    """Yields the server and the messages, when all are delivered."""
    name = destination.get("format", "noc")
    with hooks() as hook:
        file = directory / "definitions.json"
        file.write_text(
            json.dumps(
                definitions | {"notifications": {name: {"url": hook.url(name), "problems": "warning", **destination}}}
            )
        )
        with serving(*replay(capture, "--define", file), **QUIET) as server:
            server.wait_line("replayed ", 100)
            wait_equal(
                "everything is delivered",
                lambda: sum(one["queued"] for one in server.json("/alerts/json")["destinations"].values()),
                0,
            )
            yield server, hook.received.get(name, [])


def cause(message):
    return " ".join(
        [message["name"], *(message["labels"][name] for name in ["node", "port"] if name in message["labels"])]
    )


def last_updates(messages):
    return list({message["id"]: message for message in messages if message["status"] == "firing"}.values())
