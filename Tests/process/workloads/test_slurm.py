"""The Slurm prolog and epilog, with mocks of scontrol and logger."""

import http.server

from weirtest import *

from workloads.test_assignments import LOCAL, listed


def run(directory, context, config):
    for name, script in [
        ("scontrol", '[ "$*" = "show hostnames gpu[01-02]" ] && printf "gpu01\\ngpu02\\n"'),
        ("logger", f'echo "$*" >>{directory}/log'),
    ]:
        (directory / name).write_text(f"#!/bin/sh\n{script}\n")
        (directory / name).chmod(0o755)
    (directory / "weir.conf").write_text(config)
    environment = {
        "PATH": f"{directory}:{os.environ['PATH']}",
        "WEIR_SLURM_CONFIG": directory / "weir.conf",
        "SLURM_SCRIPT_CONTEXT": f"{context}_slurmctld",
        "SLURM_CLUSTER_NAME": "hpc",
        "SLURM_JOB_ID": "42",
        "SLURM_JOB_NODELIST": "gpu[01-02]",
        "SLURM_JOB_START_TIME": "1700000000",
        "SLURM_JOB_NAME": b'"a"\\\n$HOME \xc3\xa9\xff',
        "SLURM_JOB_PARTITION": "batch",
    }
    equal(
        "the script succeeds",
        subprocess.run([ROOT / "deploy/slurm/weir-workload.sh"], env=environment, timeout=30, check=False).returncode,
        0,
    )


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
        equal("the job has started", listed(server), [expected])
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
