"""How long it takes from an attack's first packet to the event and to the rule at a router, by its size and the
sampling rate, and what FastNetMon (Debian package, if it is on the path) takes with the same datagrams. ATTACKS=30
measures more of them."""

import queue
import shutil
import statistics

import pytest
from weirtest import *
from weirtest.floods import KINDS, Border, Flood
from weirtest.routers import GoBGP

ATTACKS = int(os.environ.get("ATTACKS", "2"))

pytestmark = pytest.mark.timeout(280 if ATTACKS < 5 else 36000)
SPEAKING = [
    "--sflow-allow",
    "127.0.0.0/8",
    "--http-hostname",
    "127.0.0.1",
    "--bgp-start",
    "--bgp-address",
    "127.0.0.1",
    "--bgp-port",
    "0",
    "--sflow-port",
    "0",
]
# One in so many packets is sampled, and Gbit/s.
SIZES = [(rate, gigabits) for rate in (1_000, 10_000) for gigabits in (1, 10, 100)] if ATTACKS >= 5 else [(1_000, 10)]
# A little of each, to all addresses of the network, as there always is.
ORDINARY = [
    Flood("tcp", "192.0.2.0/24", 50_000),
    Flood("dns", "192.0.2.0/24", 200),
    Flood("quic", "192.0.2.0/24", 10_000),
]
FASTNETMON = """
logging_level = info
disable_usage_report = on
enable_ban = on
process_incoming_traffic = on
process_outgoing_traffic = off
ban_time = 1900
unban_only_if_attack_finished = off
networks_list_path = {folder}/networks
white_list_path = {folder}/none
check_period = 1
enable_connection_tracking = off
ban_for_pps = on
ban_for_bandwidth = on
threshold_pps = 20000
threshold_mbps = 200
average_calculation_time = 5
speed_calculation_delay = 1
sflow = on
sflow_port = {port}
sflow_host = 127.0.0.1
notify_script_path = {folder}/notify
monitor_local_ip_addresses = off
enable_api = off
pid_path = {folder}/pid
cli_stats_file_path = {folder}/stats
cli_stats_ipv6_file_path = {folder}/stats6
"""


class Arrivals:
    """When something was first told of each address. Lines are read by a thread of their own, so that each has its
    time."""

    def __init__(self):
        self.times, self._news = {}, queue.Queue()

    def note(self, address):
        self.times.setdefault(address, time.monotonic())
        self._news.put(address)

    def wait(self, address, seconds):
        deadline = time.monotonic() + seconds
        while address not in self.times and time.monotonic() < deadline:
            with contextlib.suppress(queue.Empty):
                self._news.get(timeout=0.05)
        return self.times.get(address)


def follow_events(server, events, ends):
    last = -1
    while not ends.is_set():
        for event in reversed(server.json(f"/events/json?thresholdID=protection_begin&eventID={last}&timeout=1")):
            last = event["eventID"]
            events.note(event["flowKey"].split(",")[0])


def follow_rules(router, rules):
    """What GoBGP says as it happens."""
    monitor = subprocess.Popen(
        ["gobgp", "-u", router.commands, "-p", str(router.api), "monitor", "global", "rib", "-a", "ipv4-flowspec"],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
    )

    def read():
        for line in monitor.stdout:
            if "[ROUTE]" in line and "[DELROUTE]" not in line and "[destination: " in line:
                rules.note(line.split("[destination: ")[1].split("/")[0])

    threading.Thread(target=read, daemon=True).start()
    return monitor


def attack(port, rate, gigabits, arrivals, first):
    """Attacks one address after the other; returns seconds from the first packet, for each of the arrivals."""
    found = [[] for _ in arrivals]
    packets = gigabits * 1e9 / 8 / KINDS["dns"][3]
    border = Border(port, ORDINARY, rate=rate, seed=first)
    border.start()
    try:
        time.sleep(3)
        for number in range(first, first + ATTACKS):
            target = f"192.0.2.{number % 250 + 1}"
            border.flows.append(Flood("dns", target, packets))
            began = time.monotonic()
            for times, one in zip(found, arrivals):
                if seen := one.wait(target, 60):
                    times.append(seen - began)
            border.flows.pop()
            time.sleep(1)
    finally:
        border.stop()
    return found


def show(who, rate, gigabits, seconds):
    name = f"{who}_ms_at_{gigabits}_gbps_1_in_{rate}"
    if len(seconds) < ATTACKS:
        return figure(name, f"only {len(seconds)} of {ATTACKS} seen")
    ordered = sorted(seconds)
    figure(
        name,
        f"median {1000 * statistics.median(ordered):.0f}, p99 {1000 * ordered[int(0.99 * (len(ordered) - 1) + 0.999)]:.0f}",
    )


def weir():
    with temporary_directory() as directory, serving(*SPEAKING) as server:
        router = GoBGP(directory, int(server.ready["bgp"])) if GoBGP.is_there() else None
        events, rules, ends = Arrivals(), Arrivals(), threading.Event()
        monitor = None
        try:
            if router:
                equal(
                    "PUT",
                    server.ask("/bgp/neighbor/gobgp/json", "PUT", body=json.dumps(router.definition())).status,
                    204,
                )
                wait_until(
                    "a session",
                    lambda: server.json("/bgp/neighbor/gobgp/json")["state"]["session"] == "established",
                    60,
                )
                monitor = follow_rules(router, rules)
            body = {
                "groups": {"site": {"prefixes": ["192.0.2.0/24"]}},
                "mode": "automatic",
                "hold": 1,
                "maxRules": 1000,
            }
            equal("PUT", server.ask("/protection/json", "PUT", body=json.dumps(body)).status, 204)
            follower = threading.Thread(target=follow_events, args=(server, events, ends), daemon=True)
            follower.start()
            first = 0
            for rate, gigabits in SIZES:
                events.times.clear()
                rules.times.clear()
                seen, ruled = attack(
                    server.sflow, rate, gigabits, [events, rules] if router else [events, events], first
                )
                first += ATTACKS
                show("event", rate, gigabits, seen)
                if router:
                    show("rule", rate, gigabits, ruled)
                check(f"{gigabits} Gbit/s, 1 in {rate}: attacks are seen", len(seen) > 0)
            ends.set()
            follower.join()
        finally:
            if monitor:
                monitor.kill()
                monitor.wait()
            if router:
                router.stop()


def fastnetmon():
    if not shutil.which("fastnetmon"):
        return skip("FastNetMon", "fastnetmon is not there")
    with temporary_directory() as name:
        folder, seen = pathlib.Path(name), Arrivals()
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
            probe.bind(("127.0.0.1", 0))
            port = probe.getsockname()[1]
        (folder / "conf").write_text(FASTNETMON.format(folder=folder, port=port))
        (folder / "networks").write_text("192.0.2.0/24\n")
        (folder / "none").write_text("")
        (folder / "told").write_text("")
        notify = folder / "notify"
        notify.write_text(f'#!/bin/sh\n[ "$4" = ban ] && echo "$1" >> {folder}/told\ncat > /dev/null\n')
        notify.chmod(0o755)
        with open(folder / "log", "w") as log:
            process = subprocess.Popen(
                ["fastnetmon", f"--configuration_file={folder}/conf", f"--log_file={folder}/fastnetmon.log"],
                stdout=log,
                stderr=log,
            )
        ends = threading.Event()

        def read():
            with open(folder / "told") as told:
                while not ends.wait(0.005):
                    for line in told:
                        seen.note(line.strip())

        threading.Thread(target=read, daemon=True).start()
        try:
            time.sleep(3)
            if process.poll() is not None:
                return skip("FastNetMon", "it ends: " + (folder / "log").read_text()[-300:])
            first = 0
            for rate, gigabits in SIZES:
                show("fastnetmon", rate, gigabits, attack(port, rate, gigabits, [seen], first)[0])
                first += ATTACKS
        finally:
            ends.set()
            process.kill()
            process.wait()


def test_figures():
    weir()
    fastnetmon()
