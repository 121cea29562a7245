"""The Slurm prolog and epilog, with Debian's Slurm in namespaces of its own."""

import http.server
import pathlib
import shutil

import pytest
from weirtest import *
from weirtest.assignments import LOCAL, host_capture, intervals, listed, owner, put
from weirtest.history_samples import START
from weirtest.hosts import Host, ip
from weirtest.switches import replayed

CONFIGURATION = """
ClusterName=hpc
SlurmctldHost=localhost(127.0.0.1)
AuthType=auth/none
CredType=cred/none
CommunicationParameters=NoInAddrAny,NoCtldInAddrAny
PluginDir={plugins}
StateSaveLocation={directory}/slurmctld
SlurmctldPidFile={directory}/slurmctld.pid
SlurmdSpoolDir={directory}/slurmd
SlurmdPidFile={directory}/slurmd.pid
SlurmdParameters=config_overrides
ProctrackType=proctrack/pgid
MailProg=/bin/true
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SchedulerParameters=batch_sched_delay=0,sched_interval=1
PrologSlurmctld={directory}/weir-workload.sh
EpilogSlurmctld={directory}/weir-workload.sh
NodeName=node[1-2] NodeHostname=gpu[01-02] NodeAddr=127.0.0.[1-2] CPUs=8
PartitionName=batch Nodes=node[1-2] Default=YES
"""
# slurmd expects slurmstepd in /usr/sbin.
DAEMONS = """
hostname localhost
mount --bind sbin /usr/sbin
/usr/sbin/slurmctld -D &
/usr/sbin/slurmd -D -N node1 &
wait
"""


def slurm(directory, *command):
    return subprocess.run(command, cwd=directory, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


@pytest.fixture(autouse=True)
def cluster(directory):
    """The configuration is not at its default path, and the nodes' names differ from their host names."""
    program = shutil.which("slurmctld-wlm")
    if not program:
        pytest.skip("Slurm is not installed")
    Host(1)
    # With only 127.0.0.1, AI_ADDRCONFIG makes every IPv4 lookup fail.
    ip("address add 127.0.0.2/8 dev lo")
    prefix = pathlib.Path(program).parent.parent
    [plugins] = prefix.glob("lib/*/slurm-wlm")
    os.environ["LD_LIBRARY_PATH"] = f"{plugins}:{plugins.parent}"
    os.environ["SLURM_CONF"] = str(directory / "slurm.conf")
    (directory / "slurm.conf").write_text(CONFIGURATION.format(directory=directory, plugins=plugins))
    shutil.copy(ROOT / "deploy/slurm/weir-workload.sh", directory)
    (directory / "sbin").mkdir()
    for name in ("slurmctld", "slurmd", "slurmstepd"):
        shutil.copy(prefix / f"sbin/{name}-wlm", directory / "sbin" / name)
    (directory / "sbin/logger").write_text(f'#!/bin/sh\necho "$*" >>{directory}/log\n')
    (directory / "sbin/logger").chmod(0o755)
    command = ["unshare", "--uts", "--pid", "--kill-child", "--mount-proc", "sh", "-ec", DAEMONS]
    with subprocess.Popen(command, cwd=directory) as daemons:
        try:
            wait_equal("the node is up", lambda: slurm(directory, "sinfo", "-h", "-n", "node1", "-o", "%t"), "idle", 30)
            yield
        finally:
            daemons.kill()


def configure(directory, config):
    (directory / "weir.conf").write_text(
        f"export PATH='{os.environ['PATH']}' LD_LIBRARY_PATH={os.environ['LD_LIBRARY_PATH']}\n"
        f"WEIR_STATE_DIR={directory}/state\n{config}"
    )


def run(directory, context, config, job="42", start=1_700_000_000):
    """Calls the script with the environment of a Slurm release that provides the start time."""
    configure(directory, config)
    environment = {
        "PATH": f"{directory}/sbin:{os.environ['PATH']}",
        "SLURM_SCRIPT_CONTEXT": f"{context}_slurmctld",
        "SLURM_CLUSTER_NAME": "hpc",
        "SLURM_JOB_ID": job,
        "SLURM_JOB_NODELIST": "node[1-2]",
        "SLURM_JOB_START_TIME": str(start),
        "SLURM_JOB_NAME": b'"a"\\\n$HOME \xc3\xa9\xff',
        "SLURM_JOB_PARTITION": "batch",
    }
    equal(
        "the script succeeds",
        subprocess.run([directory / "weir-workload.sh"], env=environment, timeout=30, check=False).returncode,
        0,
    )


def test_jobs_share_a_node(directory):
    def submit(*options):
        return slurm(directory, "sbatch", "--parsable", "--nodelist=node1", *options)

    def ended():
        return [job for job in listed(server, "search=batch") if "end" in job]

    path, address = host_capture(directory, "gpu01", (0, 20))
    with replayed(path) as server:
        put(server, "earlier", hosts=["gpu01"], start=START)
        wait_equal("the host's address is learned", lambda: owner(server, address), "earlier", 40)
        configure(directory, f"WEIR_STATE_DIR= WEIR_URL=http://127.0.0.1:{server.http}")
        long = submit("--wrap=sleep infinity")
        wait_until("the long job has started", lambda: intervals(server, f"hpc-{long}"), 30)
        check("its state is with Slurm's", (directory / f"slurmctld/weir-workload/{long}.running").exists())
        array = submit("--array=6-7%1", "--wrap=true")
        wait_equal("both tasks have ended", lambda: len(ended()), 2, 60)
        [task] = listed(server, f"search={array}_7")
        times = (task["start"], task["end"])
        expected = [task["name"], f"hpc-{long}"]
        equal("the long job resumes", [owner(server, address, at) for at in times], expected)
        slurm(directory, "scancel", long)
        wait_equal("it ends", lambda: len(ended()), 3, 30)
        [(_, end)] = intervals(server, f"hpc-{long}")
        equal("and retains its past", [owner(server, address, at) for at in (*times, end)], [*expected, None])


def test_reports_are_queued_during_an_outage(directory):
    with serving(*LOCAL) as server:
        url = f"WEIR_URL=http://127.0.0.1:{server.http}"
        run(directory, "prolog", url, job="1")
        for context, job in [("epilog", "1"), ("prolog", "2"), ("prolog", "3"), ("epilog", "3")]:
            run(directory, context, url + "/absent", job)
        (directory / "state/0.json").write_text("invalid")
        run(directory, "prolog", url, job="4")
        equal(
            "the next job delivers them",
            {job["name"]: "end" in job for job in listed(server)},
            {"hpc-1": True, "hpc-2": False, "hpc-3": True, "hpc-4": False},
        )
        equal("the queue is empty", list(directory.glob("state/*.json")), [])


def test_reports_are_queued_until_there_is_a_token(directory):
    with serving(*LOCAL) as server:
        # Like a request from SlurmUser, a forwarded one is not the owner's.
        (directory / ".curlrc").write_text('header = "X-Forwarded-For: 192.0.2.1"\n')
        config = f"WEIR_URL=http://127.0.0.1:{server.http}; export CURL_HOME={directory}"
        run(directory, "prolog", config, job="1")
        check("the log says what to do", "set WEIR_TOKEN_FILE" in (directory / "log").read_text())
        (directory / "token").write_text(
            server.ask("/tokens/slurm/json", "POST", body='{"role":"write"}').json["token"]
        )
        run(directory, "prolog", f"{config}; WEIR_TOKEN_FILE={directory}/token", job="2")
        equal("both jobs are reported", {job["name"] for job in listed(server)}, {"hpc-1", "hpc-2"})


@pytest.mark.parametrize("status", [413, 507])
def test_rejected_reports_do_not_block_the_queue(directory, status):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.send_response(204 if b'"end"' in self.rfile.read(int(self.headers["content-length"])) else status)
            self.end_headers()

    (directory / "state").mkdir()
    for number in range(21):
        path = directory / f"state/{number:02}.json"
        path.write_text('[{"end":1}]' if number == 20 else "[{}]")
        os.utime(path, (number, number))
    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()

        def is_delivered():
            run(directory, "prolog", f"WEIR_URL=http://127.0.0.1:{server.server_port}")
            return not path.exists()

        wait_until("jobs that are rejected themselves deliver the last report", is_delivered, 30)
        server.shutdown()
    equal("only a temporary rejection is retried", (directory / "state/00.json").exists(), status == 507)
    check("it is logged", "00.json" in (directory / "log").read_text())


def test_state_directory_of_another_user(directory):
    (directory / "state").mkdir()
    shutil.chown(directory / "state", "nobody")
    with serving(*LOCAL) as server:
        run(directory, "prolog", f"WEIR_URL=http://127.0.0.1:{server.http}")
        equal("the job is reported", intervals(server, "hpc-42"), [(1_700_000_000_000, None)])
        run(directory, "epilog", f"WEIR_URL=http://127.0.0.1:{server.http}")
        check("and so is its end", intervals(server, "hpc-42")[0][1])
    equal("without that directory", list(directory.glob("state/*")), [])


def test_job_is_requeued_after_an_outage(directory):
    with serving(*LOCAL) as server:
        url = f"WEIR_URL=http://127.0.0.1:{server.http}"
        for context in "prolog", "epilog":
            run(directory, context, url + "/absent")
        restart = int(time.time()) + 1
        run(directory, "prolog", url, start=restart)
        runs = {start // 1000: end is None for start, end in intervals(server, "hpc-42")}
        equal("the queued run does not replace the current one", runs, {1_700_000_000: False, restart: True})


def test_full_disk(directory):
    (directory / "state").mkdir()
    (directory / "state/42.running").symlink_to("/dev/full")
    (directory / "state/hostnames.new").symlink_to("/dev/full")
    (directory / "state/hostnames").write_text("node1 gpu01\nnode2 gpu02\n")
    os.utime(directory / "state/hostnames", (0, 0))
    with serving(*LOCAL) as server:
        run(directory, "prolog", f"WEIR_URL=http://127.0.0.1:{server.http}")
        equal("the job is reported", intervals(server, "hpc-42"), [(1_700_000_000_000, None)])
        equal("with the cached host names", listed(server)[0]["hosts"], ["gpu01", "gpu02"])


def test_prolog_and_epilog(directory):
    expected = {
        "name": "hpc-42",
        "source": "api",
        "start": 1_700_000_000_000,
        "addresses": [],
        "hosts": ["gpu01", "gpu02"],
        "labels": {"job": '"a"\\ $HOME é', "partition": "batch"},
    }
    with serving(*LOCAL) as server:
        run(directory, "prolog", f"WEIR_URL=http://127.0.0.1:{server.http}")
        equal("the job has started", listed(server), [expected | {"shared": True}])
        run(directory, "epilog", f"WEIR_URL=http://127.0.0.1:{server.http}")
        [job] = listed(server)
        check("and ended", job.pop("end") > job["start"] and job == expected, job)


def test_failures_are_only_logged(directory):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        for config in ["", "exit 1", f"WEIR_URL=http://127.0.0.1:{silent.getsockname()[1]}"]:
            run(directory, "prolog", config)
    equal("each is logged", (directory / "log").read_text().count("Failed to report job 42"), 3)


def test_epilog_is_retried(directory):
    bodies = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            bodies.append(json.loads(self.rfile.read(int(self.headers["content-length"]))))
            self.send_response(503 if len(bodies) == 1 else 204)
            self.end_headers()

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        run(directory, "epilog", f"WEIR_URL=http://127.0.0.1:{server.server_port}")
        server.shutdown()
    check("with the same body", len(bodies) == 2 and bodies[0] == bodies[1], bodies)
