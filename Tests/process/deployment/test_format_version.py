"""Directories and cluster stores have a format version. Data without one opens, and a newer one is refused."""

import base64
import shutil

import pytest
from weirtest.clusters import *
from weirtest.kubernetes import decompressed, fake_kubernetes

NAME = "format-version"
CURRENT, NEWER = "1\n", "2\n"
NEWER_FINDING, UNREADABLE_FINDING = "has format version 2", "has an unreadable format version"
REFUSED = [
    pytest.param(NEWER, NEWER_FINDING, id="newer"),
    pytest.param("next", UNREADABLE_FINDING, id="unreadable"),
]
SERVE = ["serve", "--http-port", "0", "--sflow-port", "0"]
FLOW = '{"keys":"ipsource","value":"bytes"}'


def contents(directory: pathlib.Path) -> dict[pathlib.Path, bytes | None]:
    return {path: path.read_bytes() if path.is_file() else None for path in directory.rglob("*")}


def check_refusal(what: str, program: Program, subject: str, finding: str = NEWER_FINDING) -> None:
    equal(f"{what} fails", program.wait_exit(30), 1)
    parts = [f"{subject} {finding}", "versions up to 1", "run the newer release", "backup"]
    check("and says why", any(all(part in line for part in parts) for line in program.errors), program.errors)


def refuses(arguments: list[object], directory: pathlib.Path, subject: str, finding: str) -> None:
    """The command ends without any output, and without changing the directory."""
    before = contents(directory)
    with running(*arguments) as program:
        check_refusal(" ".join(map(str, arguments)), program, subject, finding)
        equal("it has no output", program.output, [])
    equal("and changes nothing", contents(directory), before)


def coordinator_command(store: str) -> list[object]:
    return ["coordinator", "--store", store, "--http-port", "0", "--cluster-port", free_port()]


def write_version(store: pathlib.Path, text: str) -> None:
    """Replaces the value atomically, as a coordinator does."""
    staged = store / "staged"
    staged.write_text(f"weir-store 1 9 {len(text)}\n{text}")
    staged.rename(store / f"{NAME}.value")


def read_version(store: pathlib.Path) -> str:
    return (store / f"{NAME}.value").read_text().partition("\n")[2]


def test_directories_get_their_version(directory: pathlib.Path) -> None:
    (directory / "flows.json").write_text(f'{{"flows":{{"tcp":{FLOW}}}}}')
    with running(*SERVE, "--data-dir", directory, "--check") as program:
        equal("a directory without a version passes --check", program.wait_exit(), 0)
    check("which does not write one", not (directory / NAME).exists())
    for start in "first", "second":
        with serving("--sflow-port", "0", "--data-dir", directory) as server:
            equal(f"the {start} start loads the definitions", list(server.json("/flow/json")), ["tcp"])
            versions = [(directory / NAME).read_text(), (directory / "history" / NAME).read_text()]
            equal("and both directories have the version", versions, [CURRENT, CURRENT])


@pytest.mark.parametrize(("text", "finding"), REFUSED)
@pytest.mark.parametrize(("option", "folder"), [("--data-dir", ""), ("--data-dir", "history"), ("--history-dir", "")])
def test_a_directory_is_refused(directory: pathlib.Path, option: str, folder: str, text: str, finding: str) -> None:
    refused = directory / folder
    refused.mkdir(exist_ok=True)
    (refused / NAME).write_text(text)
    worker = ["worker", "--coordinator", f"127.0.0.1:{free_port()}", "--cluster-port", free_port()]
    for command in SERVE, worker:
        for mode in [], ["--check"]:
            refuses([*command, option, directory, *mode], directory, f"the directory {refused}", finding)


def test_a_version_that_cannot_be_written(directory: pathlib.Path) -> None:
    """As on a full disk, the temporary file cannot be created."""
    for folder in directory, directory / "history":
        (folder / f"{NAME}.new").mkdir(parents=True)
    with serving("--sflow-port", "0", "--data-dir", directory, "--history-dir", directory / "history") as server:
        equal("the server starts nevertheless", server.json("/flow/json"), {})
    equal("without a version", list(directory.rglob(NAME)), [])


def test_a_cluster_records_its_versions(directory: pathlib.Path) -> None:
    store = directory / "store"
    with clustered(workers=0, store=f"file:{store}") as cluster:
        cluster.add_worker("worker-1", "--data-dir", directory / "volume")
        equal("a worker's history has the version", (directory / "volume/history" / NAME).read_text(), CURRENT)
        wait_equal("and so has the store", lambda: read_version(store), CURRENT)
        # A polling watch would miss a value that is deleted as soon as it is written.
        wait_until("the cluster is established", lambda: cluster.front.ask("/cluster/json").json.get("clusterId"), 20)
        (store / f"{NAME}.value").unlink()
        wait_equal("also after it was restored without one", lambda: read_version(store), CURRENT)


@pytest.mark.parametrize(("text", "finding"), REFUSED)
def test_a_store_is_refused(directory: pathlib.Path, text: str, finding: str) -> None:
    write_version(directory, text)
    for mode in [], ["--check"], ["--export-definitions"]:
        command = [*coordinator_command(f"file:{directory}"), *mode]
        refuses(command, directory, f"the cluster store {directory}", finding)


def test_the_version_is_raised_under_running_coordinators(directory: pathlib.Path) -> None:
    with clustered(workers=0, coordinators=2, store=f"file:{directory}") as cluster:
        wait_until("one leads", lambda: any(node.leads for node in cluster.coordinators), 20)
        wait_equal("the store has its version", lambda: read_version(directory), CURRENT)
        write_version(directory, NEWER)
        for node in cluster.coordinators:
            check_refusal(node.name, node, f"the cluster store {directory}")
    equal("the newer version remains", read_version(directory), NEWER)


def test_etcd_returns_with_a_newer_version(directory: pathlib.Path) -> None:
    if not shutil.which("etcd"):
        pytest.skip("etcd is not installed")

    def encoded(text: str) -> str:
        return base64.b64encode(text.encode()).decode()

    with Etcd(str(directory)) as etcd:
        etcd.call("/v3/kv/put", {"key": encoded(f"/weir/weir/{NAME}"), "value": encoded(NEWER)})
        etcd.kill()
        with clustered(workers=0, store=etcd.store) as cluster:
            coordinator = cluster.coordinators[0]
            check("a coordinator starts without its store", coordinator.is_running)
            etcd.start()
            check_refusal("when the store returns, it", coordinator, f"the cluster store {etcd.url}/weir/weir/")
        entries = etcd.call("/v3/kv/range", {"key": encoded("/weir/"), "range_end": encoded("/weir0")})["kvs"]
        keys = [base64.b64decode(entry["key"]).decode() for entry in entries]
        equal("it has stored nothing", [key for key in keys if "leader" not in key], [f"/weir/weir/{NAME}"])


def test_kubernetes(directory: pathlib.Path) -> None:
    with fake_kubernetes(directory) as api:

        def versions() -> list[str]:
            values = {item["metadata"]["name"]: item["binaryData"]["value.gz"] for item in api.objects("ConfigMap")}
            stored = values.get(f"weir-weir-{NAME}")
            return [decompressed(base64.b64decode(stored)).decode()] if stored else []

        with clustered(workers=0, store="kubernetes"):
            wait_equal("a ConfigMap has the version", versions, [CURRENT], 20)
        value = base64.b64encode(gzip.compress(NEWER.encode())).decode()
        metadata = {"name": f"weir-next-{NAME}"}
        api.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "binaryData": {"value.gz": value}})
        with running(*coordinator_command("kubernetes"), "--cluster-name", "next") as program:
            check_refusal(
                "the coordinator of a newer cluster", program, "the cluster store in the ConfigMaps weir-next-*"
            )
