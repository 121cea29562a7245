"""Starts on hosts that differ from the test machine, imitated with network and mount namespaces."""

import pytest
from weirtest import *
from weirtest.prerequisites import require_namespaces


def command(setup, *arguments):
    """`weir serve` after a shell command."""
    return [
        "unshare",
        "-nm",
        "sh",
        "-ec",
        f'ip link set lo up; {setup}; exec "$@"',
        "-",
        weir(),
        "serve",
        *map(str, arguments),
    ]


def isolated(setup, *arguments):
    """The server's listening sockets, or its errors if it does not start."""
    require_namespaces()
    with subprocess.Popen(
        command(setup, *arguments), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as process:
        try:
            if not process.stdout.readline().startswith("ready "):
                return process.stderr.read()
            sockets = subprocess.run(
                ["nsenter", "-n", "-t", str(process.pid), "ss", "-Hltun"], capture_output=True, text=True, check=True
            ).stdout
            return sorted(line.split()[4] for line in sockets.splitlines())
        finally:
            process.kill()


def test_ipv4_only():
    setup = "ip link add eth0 type veth peer name eth1; ip address add 192.0.2.1/24 dev eth0"
    equal(
        "all addresses",
        [socket.rpartition(":")[2] for socket in isolated(setup, "--bgp-start")],
        ["1179", "6343", "8008"],
    )
    if has_ipv6():
        equal(
            "the IPv6 loopback address",
            isolated(setup, "--bgp-start", "--bgp-address", "::1", "--http-hostname", "::1", "--sflow-address", "::1"),
            ["[::1]:1179", "[::1]:6343", "[::1]:8008"],
        )


def test_sflow_host_name(directory):
    (directory / "hosts").write_text("2001:db8::7 collector\n127.0.0.7 collector\n")
    setup = f"mount --bind {directory}/hosts /etc/hosts"
    equal(
        "a name",
        isolated(setup, "--http-hostname", "127.0.0.1", "--sflow-address", "collector"),
        ["127.0.0.1:8008", "127.0.0.7:6343"],
    )
    errors = isolated(setup, "--sflow-address", "nowhere.invalid")
    check("an unknown name", "cannot resolve host nowhere.invalid" in errors, errors)


@pytest.mark.parametrize(
    ("membership", "limit"), [("0::/a/b/c", "a/memory.max"), ("4:cpu,memory:/a/b/c", "memory/a/memory.limit_in_bytes")]
)
def test_parent_cgroup(directory, membership, limit):
    require_namespaces()
    (directory / "cgroup").write_text(membership + "\n")
    (directory / "groups" / limit).parent.mkdir(parents=True)
    (directory / "groups" / limit).write_text(f"{4 << 20}\n")
    setup = f"mount --bind {directory}/groups /sys/fs/cgroup; mount --bind {directory}/cgroup /proc/$$/cgroup"
    log = directory / "log"
    with (
        log.open("w") as errors,
        subprocess.Popen(command(setup, *FABRIC_DEMO), stdout=subprocess.DEVNULL, stderr=errors) as process,
    ):
        try:
            wait_until("the limit is reached", lambda: "Memory limit reached" in log.read_text(), 30)
            check("it is three quarters of the parent's", f"limitBytes={3 << 20} " in log.read_text(), log.read_text)
        finally:
            process.kill()


def executor_count(pid):
    names = set()
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # A thread may have ended.
            names.add((task / "comm").read_text())
    return sum(name.startswith("weir-shard-") for name in names)


def check_executors(setup, expected):
    require_namespaces()
    with subprocess.Popen(command(setup, "--data-dir", "/dev/null"), stdout=subprocess.PIPE, text=True) as process:
        try:
            check("it starts", process.stdout.readline().startswith("ready "))
            wait_equal("the executors", lambda: executor_count(process.pid), expected)
        finally:
            process.kill()


@pytest.mark.parametrize(
    ("membership", "files", "cores"),
    [
        ("0::/a/b", {"a/cpu.max": "50000 100000", "a/b/cpu.max": "max 100000"}, 1),
        ("0::/a", {"a/cpu.max": "150000 100000"}, 2),
        ("4:cpu,cpuacct:/a/b", {"cpu/a/cpu.cfs_quota_us": "100000", "cpu/a/cpu.cfs_period_us": "100000"}, 1),
        ("4:cpu,cpuacct:/", {"cpu/cpu.cfs_quota_us": "-1", "cpu/cpu.cfs_period_us": "100000"}, os.cpu_count()),
    ],
)
def test_cpu_quota(directory, membership, files, cores):
    (directory / "cgroup").write_text(membership + "\n")
    for name, text in files.items():
        (directory / "groups" / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / "groups" / name).write_text(text + "\n")
    setup = f"mount --bind {directory}/groups /sys/fs/cgroup; mount --bind {directory}/cgroup /proc/$$/cgroup"
    check_executors(setup, min(cores, len(os.sched_getaffinity(0))))


def test_cpu_affinity():
    check_executors(f"taskset -pc {min(os.sched_getaffinity(0))} $$ > /dev/null", 1)
