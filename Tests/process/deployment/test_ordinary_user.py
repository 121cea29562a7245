"""Everything works without special permissions; as root, this test runs the programs as nobody. A single process answers, and the
nodes of a cluster find each other. (A socket option that only root may set is not noticed if all tests run as root.)"""

import shutil

from weirtest.clusters import *

from deployment.support import NOBODY


def unreadable_definitions(directory, unprivileged):
    """A file with the wrong permissions is not damaged: the server does not start without its definitions, and leaves the file
    unchanged."""
    directory.mkdir()
    os.chown(directory, NOBODY, NOBODY)
    file = directory / "flows.json"
    file.write_text('{"flows":{"tcp":{"keys":"ipsource","value":"bytes"}}}')
    file.chmod(0o600)
    with running("serve", "--http-port", "0", "--sflow-port", "0", "--data-dir", str(directory), **unprivileged) as server:
        equal("definitions that must not be read end the start", server.wait_exit(10), 1)
        check("with their path and the reason", any(str(file) in line and "ermission" in line for line in server.errors), server.errors)
    names = sorted(path.name for path in directory.iterdir())
    equal("the file stays where it is", names, ["flows.json"])
    os.chown(file, NOBODY, NOBODY)
    with serving("--sflow-port", "0", "--anonymous-read", "--data-dir", str(directory), **unprivileged) as server:
        equal("and is used when it may be read", list(server.json("/flow/json")), ["tcp"])


def test_ordinary_user():
    if os.geteuid() != 0:
        return skip("ordinary user", "not run as root: then every other test is this one")
    with temporary_directory() as name:
        # Other users may not access the folder of the build.
        os.chmod(name, 0o755)
        shutil.copy(weir(), f"{name}/weir")
        os.environ["WEIR"] = f"{name}/weir"
        store = pathlib.Path(name) / "store"
        store.mkdir()
        os.chown(store, NOBODY, NOBODY)
        unprivileged = {"user": NOBODY, "group": NOBODY, "extra_groups": [], "cwd": "/"}
        with serving(*FABRIC_DEMO, **unprivileged) as server:
            equal("it answers", server.get("/version").status, 200)
        unreadable_definitions(pathlib.Path(name) / "data", unprivileged)
        nodes = []
        try:
            nodes.append(coordinator := Coordinator(f"file:{store}", "--name", "coordinator-1", "--anonymous-read", **unprivileged))
            address = f"127.0.0.1:{coordinator.cluster}"
            for number in (1, 2):
                nodes.append(Node("worker", "--coordinator", address, "--name", f"worker-{number}", **unprivileged))
            nodes.append(Node("ingest", "--coordinator", address, "--demo", **unprivileged))
            ask = lambda: coordinator.ask("/metric/ALL/max:ifinoctets/json")
            wait_until("agents are heard in the cluster", lambda: (answer := ask()).status == 200 and answer.json[0]["metricN"], 30)
        finally:
            for node in reversed(nodes):
                node.kill()
