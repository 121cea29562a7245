"""A directory that cannot be written fails `--check` and the start alike; a full one does not."""

import ctypes
import shutil

import pytest
from weirtest import *
from weirtest.diagnostics import doctor
from weirtest.history_samples import send
from weirtest.prerequisites import require_namespaces

from deployment.support import NOBODY

SERVE = ["serve", "--http-port", "0", "--sflow-port", "0"]
WORKER = ["worker", "--coordinator", "127.0.0.1:1"]
COORDINATOR = ["coordinator", "--http-port", "0", "--cluster-port", "0"]
CLONE_NEWNS = 0x20000


def refusal(arguments, **popen):
    errors = []
    for options in ["--check"], []:
        with running(*arguments, *options, **popen) as program:
            equal(f"exit status of {arguments[0]} {options}", program.wait_exit(), 1)
        errors.append(program.errors[-1])
    equal("both have the same error", errors[0], errors[1])
    return errors[0]


def test_files_of_another_user(directory):
    if os.geteuid() != 0:
        return skip("ordinary user", "not run as root: then every other test is this one")
    directory.chmod(0o755)
    # Other users may not access the folder of the build.
    os.environ["WEIR"] = shutil.copy(weir(), directory)
    cases = [
        (SERVE, "weir/"),
        (SERVE, "weir/incidents-0.json"),
        (SERVE, "weir/store/a.js/value"),
        (SERVE, "weir/history/"),
        (SERVE, "weir/history/index"),
        (WORKER, "weir/workers/1/history/index"),
        (COORDINATOR, "weir/coordinator/cluster/leader.lock"),
    ]
    for number, (arguments, name) in enumerate(cases):
        base = directory / str(number)
        foreign = base / name
        foreign.parent.mkdir(parents=True)
        for path in base, *base.rglob("*"):
            os.chown(path, NOBODY, NOBODY)
        foreign.mkdir() if name.endswith("/") else foreign.touch(0o600)
        popen = {"user": NOBODY, "group": NOBODY, "extra_groups": [], "cwd": "/", "env": default_state(base)}
        error = refusal(arguments, **popen)
        check(f"{name} and its owner are named", f"{foreign} (owner root" in error and "chown -R" in error, error)
    (base / "weir/lost+found").mkdir(0o700)
    (base / "weir/backup.tar").touch(0o600)
    with serving("--sflow-port", "0", **popen) as server:
        equal("files that Weir does not use are no obstacle", server.get("/version").status, 200)


def test_owner_changes_while_running(directory):
    if os.geteuid() != 0:
        return skip("ordinary user", "not run as root, which alone can change an owner")
    directory.chmod(0o755)
    os.environ["WEIR"] = shutil.copy(weir(), directory)
    data = directory / "data"
    data.mkdir()
    os.chown(data, NOBODY, NOBODY)
    options = ["--sflow-port", "0", "--data-dir", data, "--anonymous-read"]
    with serving(*options, user=NOBODY, group=NOBODY, extra_groups=[], cwd="/") as server:
        os.chown(data / "history", 0, 0)
        send(server, 1, 10)
        owner = f"{data}/history (owner root"
        error = wait_until("writing fails", lambda: server.json("/history/json").get("diskError"), 40)
        check("the error names the owner", owner in error, error)
        findings = str(doctor(server.http))
        check("so does the doctor", owner in findings and "chown -R" in findings and "repair" not in findings, findings)


@pytest.fixture
def volume(directory):
    """A file system of 4 MiB, which only this test and its programs see."""
    require_namespaces()
    assert ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "volume", directory], check=True)
    yield directory
    subprocess.run(["umount", directory], check=True)


def test_read_only_volume(volume):
    subprocess.run(["mount", "-o", "remount,ro", volume], check=True)
    for arguments in SERVE, WORKER, COORDINATOR:
        error = refusal(arguments, env=default_state(volume), cwd="/")
        check("the error says what to do", "Read-only" in error and "mount a writable volume" in error, error)


def test_full_volume(volume):
    with serving("--sflow-port", "0", env=default_state(volume)) as server:
        equal("exit status", server.terminate(60), 0)
    with pytest.raises(OSError, match="No space"):
        (volume / "filler").write_bytes(bytes(4 << 20))
    with running(*SERVE, "--check", env=default_state(volume)) as checked:
        equal("--check passes", checked.wait_exit(), 0)
    with serving("--sflow-port", "0", env=default_state(volume)) as server:
        equal("the server runs", server.get("/flow/json").status, 200)


@pytest.mark.parametrize(("source", "persists"), [("pvc-1", True), ("kubernetes.io~empty-dir/data", False)])
def test_history_in_a_pod(volume, source, persists):
    """A pod that fills an emptyDir is evicted."""
    # Unlike tmpfs, ramfs looks like a disk.
    subprocess.run(["mount", "-t", "ramfs", "disk", volume], check=True)
    for folder in source, "mounted":
        (volume / folder).mkdir(parents=True)
    subprocess.run(["mount", "--bind", volume / source, volume / "mounted"], check=True)
    pod = os.environ | {"KUBERNETES_SERVICE_HOST": "127.0.0.1"}
    with serving("--sflow-port", "0", "--data-dir", volume / "mounted", env=pod):
        equal("the history is stored", (volume / "mounted/history").exists(), persists)
    subprocess.run(["umount", volume / "mounted", volume], check=True)
