"""Each way of installing, without any option: another machine is refused, and a restart loses nothing.

The real program runs with the shipped commands, variables and configuration files, on its default ports in a network
namespace. Only the paths are moved below a temporary directory. The rpm has the Debian package's units and files.
"""

import base64
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import re
import secrets
import shutil
import signal
import ssl
import subprocess
from collections.abc import Callable, Iterator

import pytest
from security.accounts import STRANGER
from security.support import operations
from weirtest import (
    BRIEF_DEMO,
    ROOT,
    Answer,
    Program,
    Rest,
    check,
    equal,
    running,
    streams,
    temporary_directory,
    wait_equal,
    wait_until,
    weir,
)
from weirtest.history_cluster import COUNTS, Sender
from weirtest.history_samples import totals
from weirtest.hosts import Host, bridged_hosts

from deployment.dpkg_root import Machine
from deployment.support import unit

HTTP_PORT, SFLOW_PORT, CLUSTER_PORT = 8008, 6343, 7343
PROBES = {"/version", "/status"}
LOGIN_PAGE = {"/login", "/logout", "/html/login.html", "/html/login.js", "/html/style.css", "/html/icon.svg"}
PASSWORD = "a password of alice"


@dataclasses.dataclass
class Command:
    arguments: list[str]
    environment: dict[str, str]
    # A shell, if the first argument is a script.
    executable: str | None = None


@dataclasses.dataclass
class Installation:
    commands: list[Command]
    # Where the manual says that the credentials are.
    data: pathlib.Path


def login_environment(home: pathlib.Path) -> dict[str, str]:
    return {"PATH": os.environ["PATH"], "HOME": str(home), "STATE_DIRECTORY": ""}


def readme(root: pathlib.Path) -> Installation:
    """In a clone whose build has been replaced with the program under test."""
    (options,) = re.findall(r"(?m)^bash deploy/run\.sh (--.*)", (ROOT / "README.md").read_text())
    (root / "deploy").mkdir()
    script = shutil.copy(ROOT / "deploy/run.sh", root / "deploy")
    (root / "deploy/packages.sh").write_text("install_missing() { :; }\n")
    (root / "deploy/build.sh").write_text(f"echo '{os.path.abspath(weir())}'\n")
    command = Command([str(script), *options.split()], login_environment(root), "bash")
    return Installation([command], root / ".local/state/weir")


def archive(root: pathlib.Path) -> Installation:
    """Without the bundled libraries, which migration/test_existing_setups.py tests."""
    for folder in "app", "bin", "conf.d", "share", "store":
        (root / folder).mkdir()
    folders = {"start.sh": ".", "weir.conf": "conf.d", "defaults.conf": "share", "transient.conf": "share"}
    for name, folder in folders.items():
        shutil.copy(ROOT / "deploy/tarball" / name, root / folder)
    (root / "bin/weir").symlink_to(os.path.abspath(weir()))
    return Installation([Command([str(root / "start.sh")], login_environment(root), "sh")], root / "data")


def image(root: pathlib.Path) -> Installation:
    lines = (ROOT / "deploy/Containerfile").read_text().splitlines()
    instructions = [line.split(" ", 1) for line in lines if not line.startswith("#")]

    def values(name: str) -> list[str]:
        return [value for instruction, value in instructions if instruction == name]

    (volume,) = values("VOLUME")
    _, *arguments = [word for value in values("ENTRYPOINT") + values("CMD") for word in json.loads(value)]
    variables = dict(value.replace(volume, str(root)).split("=", 1) for value in values("ENV"))
    return Installation([Command(arguments, login_environment(root / "outside-the-volume") | variables)], root)


def debian(folder: pathlib.Path, roles: dict[str, str], data: str) -> Installation:
    """`roles` has the unit of each command."""
    machine = Machine(folder)
    commands = []
    for role, name in roles.items():
        options, environment, _ = unit(machine.root, name, "1", omitted="")
        commands.append(Command([role, *options], environment))
    postinst = ["sh", str(ROOT / "deploy/debian/postinst"), "configure"]
    subprocess.run(postinst, env=machine.environment | {"DPKG_ROOT": str(machine.root)}, timeout=60, check=True)
    return Installation(commands, machine.root / data)


def debian_server(folder: pathlib.Path) -> Installation:
    return debian(folder, {"serve": "weir.service"}, "var/lib/weir")


def debian_cluster(folder: pathlib.Path) -> Installation:
    roles = {
        "coordinator": "weir-coordinator.service",
        "worker": "weir-worker@.service",
        "ingest": "weir-ingest@.service",
    }
    return debian(folder, roles, "var/lib/weir/coordinator")


class Owner(Rest):
    """A client of the Unix user who runs Weir, on the same machine."""

    http = HTTP_PORT


@dataclasses.dataclass
class Stranger:
    """A client on another machine."""

    host: Host
    target: str

    def ask(self, method: str, path: str) -> Answer:
        """Without credentials, and with the header that the owner's requests have."""
        return self._send(
            http.client.HTTPConnection(self.target, HTTP_PORT, timeout=30), method, path, {"Host": "localhost"}
        )

    def status_as(self, user: str, password: str, certificate: pathlib.Path) -> int:
        context = ssl.create_default_context(cafile=certificate)
        connection = http.client.HTTPSConnection(self.target, HTTP_PORT, timeout=30, context=context)
        credentials = base64.b64encode(f"{user}:{password}".encode()).decode()
        return self._send(connection, "GET", "/flow/json", {"Authorization": f"Basic {credentials}"}).status

    def _send(self, connection: http.client.HTTPConnection, method: str, path: str, headers: dict[str, str]) -> Answer:
        with self.host.entered(), contextlib.closing(connection):
            connection.request(method, path, headers=headers)
            response = connection.getresponse()
            return Answer(response.status, response.headers, response.read())


@contextlib.contextmanager
def started(installation: Installation) -> Iterator[list[Program]]:
    """Each start has another working directory, so that nothing survives in it."""
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(temporary_directory())
        programs = []
        for command in installation.commands:
            program = running(*command.arguments, executable=command.executable, env=command.environment, cwd=folder)
            programs.append(stack.enter_context(program))
            programs[-1].wait_line("ready ", 30)
        wait_until(
            "all shards respond",
            lambda: Owner().ask("/agents/json", headers={"Weir-Require": "complete"}).status == 200,
            30,
        )
        wait_until("the credentials are generated", (installation.data / "read-token").exists)
        yield programs
        for program in programs:
            program.process.send_signal(signal.SIGTERM)
        equal("exit statuses", {program.wait_exit(60) for program in programs}, {0})


def listening_ports(protocol: str) -> set[int]:
    lines = subprocess.check_output(["ss", "--no-header", "--listening", "--numeric", protocol], text=True).splitlines()
    return {int(line.split()[3].rpartition(":")[2]) for line in lines}


def check_routes_are_refused(stranger: Stranger) -> None:
    statuses = {
        (method, pattern): stranger.ask(method, path).status
        for method, pattern, path, _ in operations(Owner(), {})
        if pattern not in PROBES | LOGIN_PAGE
    }
    check("the description has the routes", len(statuses) > 120, len(statuses))
    equal("routes that are not refused", {route: status for route, status in statuses.items() if status != 401}, {})
    equal("the probes", {stranger.ask("GET", path).status for path in PROBES}, {200})


def check_worker_is_refused(stranger: Stranger, cause: str, directory: pathlib.Path) -> None:
    """It has the secret of another installation, because a worker without one does not leave loopback."""
    (directory / "foreign-secret").write_text(secrets.token_hex(32))
    options = [
        "--coordinator",
        f"{stranger.target}:{CLUSTER_PORT}",
        "--cluster-secret-file",
        directory / "foreign-secret",
    ]
    with stranger.host.entered(), running("worker", "--name", "foreign", *options) as worker:
        wait_until(f"the foreign worker logs '{cause}'", lambda: cause in "\n".join(worker.errors).lower(), 30)
    check("it is no member", "foreign" not in Owner().ask("/cluster/json").text)


def check_nodes_are_closed(stranger: Stranger, programs: list[Program], directory: pathlib.Path) -> None:
    ports = {
        int(ready["cluster"]) for ready in (program.wait_line("ready ") for program in programs) if "cluster" in ready
    }
    equal("listening TCP ports", listening_ports("--tcp"), ports | {HTTP_PORT})
    for port in ports:
        with stranger.host.entered():
            response = streams.post(port, "/weir/time", [streams.PROTOCOL, streams.NEWCOMER], host=stranger.target)
        equal("a stream without a secret", response.status, 401)
    check_worker_is_refused(stranger, "the cluster secret is wrong" if ports else "connection refused", directory)


def add_data() -> dict[str, int]:
    """Returns the totals of the history."""
    owner = Owner()
    user = json.dumps({"password": PASSWORD, "role": "read"})
    for path, body in {"/flow/mine/json": '{"value": "frames"}', "/users/alice/json": user}.items():
        equal(f"PUT {path}", owner.ask(path, "PUT", body=body).status, 204)
    wait_until("the sFlow port is open", lambda: SFLOW_PORT in listening_ports("--udp"))
    sender = Sender(SFLOW_PORT)
    sender.turn()
    wait_equal("the traffic is recorded", lambda: totals(owner, COUNTS), sender.expected, 30)
    return dict(sender.expected)


def generated_credentials(data: pathlib.Path) -> dict[str, str]:
    files = {"admin": data / "admin-password", "prometheus": data / "read-token"}
    equal("the credentials are private", {path.stat().st_mode & 0o777 for path in files.values()}, {0o600})
    return {user: path.read_text().strip() for user, path in files.items()}


@pytest.mark.parametrize(("options", "is_demo"), [(BRIEF_DEMO, True), (["--demo=no", "--sflow-port", "0"], False)])
def test_the_demo_of_the_archive(directory: pathlib.Path, options: list[str], is_demo: bool) -> None:
    installation = archive(directory)
    (command,) = installation.commands
    arguments = [*command.arguments, "--http-port", "0", *options]
    with running(*arguments, executable=command.executable, env=command.environment) as program:
        server = Rest()
        server.http = int(program.wait_line("ready ", 30)["http"])
        equal("only a demo lets anyone read", server.ask("/agents/json", headers=STRANGER).status == 200, is_demo)
    equal("only a demo stores nothing", not installation.data.exists(), is_demo)


@pytest.mark.timeout(180)
@pytest.mark.parametrize("install", [readme, archive, image, debian_server, debian_cluster])
def test_safe_and_durable(directory: pathlib.Path, install: Callable[[pathlib.Path], Installation]) -> None:
    server, other = bridged_hosts(2)
    stranger = Stranger(other, server.address)
    installation = install(directory)
    with started(installation) as programs:
        history = add_data()
        credentials = generated_credentials(installation.data) | {"alice": PASSWORD}
        check_routes_are_refused(stranger)
        check_nodes_are_closed(stranger, programs, directory)
    with started(installation):
        equal("the definitions", list(Owner().json("/flow/json")), ["mine"])
        wait_equal("the history", lambda: totals(Owner(), COUNTS), history, 30)
        certificate = installation.data / "tls/certificate.pem"
        for user, password in credentials.items():
            equal(f"{user} is admitted", stranger.status_as(user, password, certificate), 200)
        equal("a wrong password", stranger.status_as("admin", PASSWORD, certificate), 401)
