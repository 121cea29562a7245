"""The Debian units, the archive and the Kubernetes overlays persist the history. The real program runs with their
arguments, variables and configuration files, with all paths moved below a temporary directory."""

import re
import shutil

import pytest
from weirtest import *
from weirtest.clusters import Node, clustered
from weirtest.history_cluster import COUNTS, Sender, sending, wait_settled
from weirtest.history_samples import totals
from weirtest.prerequisites import tool

from deployment.manifests import FOLDER, pods, read, run
from deployment.support import unit


def pod(root, overlay, owner, name):
    """The same for a container and its volume, without the settings that name ports or Secrets."""
    kubectl, validator = tool("kubectl"), tool("kubernetes-validate")
    if not kubectl or not validator:
        pytest.skip("k8s: no kubectl on the path" if not kubectl else "no kubernetes-validate on the path (PyPI)")
    objects = read(validator, run(kubectl, "kustomize", FOLDER / "overlays" / overlay).stdout)
    container = next(
        template["spec"]["containers"][0] for one, template in pods(objects) if one["metadata"]["name"] == owner
    )
    mount = next(one["mountPath"] for one in container["volumeMounts"] if one["name"] == "data")
    volume = root / name
    volume.mkdir(exist_ok=True)
    options = [
        word.replace(mount, str(volume)).replace("$(POD_NAME)", name)
        for word in container["args"][1:]
        if not re.match(r"--(coordinator|credentials-kubernetes|\w+-port)=", word)
    ]
    variables = {
        one["name"]: one["value"].replace(mount, str(volume)) for one in container.get("env", []) if "value" in one
    }
    variables.pop("WEIR_CLUSTER_SECRET_FILE", None)
    return options, os.environ | variables | {"KUBERNETES_SERVICE_HOST": "127.0.0.1"}, volume


def archive(root):
    shutil.copytree(ROOT / "deploy/tarball", root, dirs_exist_ok=True)
    (root / "app").mkdir()
    return ["--config", "defaults.conf,weir.conf"], None, root / "data"


SERVERS = {
    "debian": lambda root: unit(root, "weir.service"),
    "archive": archive,
    "single": lambda root: pod(root, "single", "weir", "weir"),
}
WORKERS = {
    "debian": lambda root, number: unit(root, "weir-worker@.service", str(number)),
    "hostnetwork": lambda root, number: pod(root, "hostnetwork", "weir-worker", f"weir-worker-{number}"),
}


@pytest.mark.parametrize("installation", SERVERS)
def test_restart_of_a_server(directory, installation):
    options, environment, state = SERVERS[installation](directory)
    with serving(*options, "--sflow-port", "0", env=environment, cwd=directory) as server:
        sender = Sender(server.sflow)
        sender.turn()
        wait_equal("the traffic is recorded", lambda: totals(server, COUNTS), sender.expected)
        equal("exit status", server.terminate(60), 0)
    check("the history directory exists", (state / "history").exists())
    with serving(*options, "--sflow-port", "0", env=environment, cwd=directory) as server:
        wait_equal("the history after the restart", lambda: totals(server, COUNTS), sender.expected)


@pytest.mark.parametrize("installation", WORKERS)
def test_rolling_restart_leaves_no_gap(directory, installation):
    workers = [WORKERS[installation](directory, number) for number in range(2)]
    with clustered(workers=0, replicas=2, options=["--shards", 16]) as cluster:
        for options, environment, _ in workers:
            cluster.workers.append(Node("worker", *options, *cluster.addresses, env=environment))
        wait_settled(cluster, 2)
        with sending(cluster) as sender:
            for number, (options, environment, state) in enumerate(workers):
                equal("exit status", cluster.workers[number].terminate(60), 0)
                check("the history is in the worker's own directory", list(state.glob("history/*")))
                sender.send_more()
                cluster.workers[number] = Node("worker", *options, *cluster.addresses, env=environment)
                wait_settled(cluster, 2)
                sender.send_more()
        wait_equal("every datagram is counted once", lambda: totals(cluster.front, COUNTS), sender.expected)
        equal("gaps", cluster.front.json("/history/json")["gaps"], [])


@pytest.mark.parametrize("setting", ["history.dir = elsewhere", "history.disk.max = 0", "history.memory = 0"])
def test_configuration_overrides_the_worker_unit(directory, setting):
    options, environment, state = unit(directory, "weir-worker@.service", "1", setting + "\n")
    with clustered(workers=0, options=["--shards", 16]) as cluster:
        cluster.workers.append(Node("worker", *options, *cluster.addresses, env=environment, cwd=directory))
        cluster.wait_map(1)
        equal("the state directory has no history", list(state.glob("history/*")), [])
        equal("history.dir is used", (directory / "elsewhere").exists(), "elsewhere" in setting)
