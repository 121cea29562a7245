"""`--check` reads every file that a start reads, but opens no port and changes nothing."""

import pathlib
import re
import subprocess

import pytest
from security.accounts import add_token, certificate, install
from weirtest import capture, check, datagram, equal, serving, wait_until, weir

SERVE = [
    "serve",
    "--http-hostname",
    "127.0.0.1",
    "--http-port",
    "0",
    "--sflow-address",
    "127.0.0.1",
    "--sflow-port",
    "0",
]
NODE = ["--cluster-hostname", "127.0.0.1", "--cluster-port", "0"]
COORDINATOR = ["coordinator", *NODE, "--http-hostname", "127.0.0.1", "--http-port", "0"]
JOIN = [*NODE, "--coordinator", "127.0.0.1:1"]
CLUSTER_TLS = ["--cluster-tls-cert", "bad", "--cluster-tls-key", "bad", "--cluster-tls-ca", "bad"]
PODS = ["--workloads-kubernetes", "--workloads-kubernetes-url", "https://127.0.0.1:1"]
# The file `bad` is invalid for every purpose, and `missing` does not exist.
INVALID = {
    "malformed definitions": [*SERVE, "--define", "bad"],
    "missing definitions": [*COORDINATOR, "--define", "missing"],
    "definitions that cannot be exported": [*SERVE, "--define", "export.json"],
    "too many definitions": [*SERVE, "--define", "two.json", "--definitions-max", "1"],
    "admin token": [*SERVE, "--admin-token-file", "bad"],
    "users file": [*SERVE, "--users-file", "missing"],
    "HTTPS certificate": [*SERVE, "--http-tls-cert", "bad", "--http-tls-key", "bad"],
    "notification target": [*SERVE, "--notify", "smoke://here"],
    "notification template": [*SERVE, "--notify", "udp://127.0.0.1:1", "--notify-template", "missing"],
    "notification CA": [*SERVE, "--notify", "https://127.0.0.1:1", "--notify-ca", "bad"],
    "capture": [*SERVE, "--replay", "bad"],
    "capture of an ingest node": ["ingest", *JOIN, "--replay", "missing"],
    "simulated attack": [*SERVE, "--demo", "--attack", "smoke"],
    "data directory": [*SERVE, "--data-dir", "bad/data"],
    "history directory": [*SERVE, "--history-dir", "bad/history"],
    "Kubernetes CA": [*SERVE, *PODS, "--workloads-kubernetes-ca-file", "bad"],
    "coordinator TLS": [*COORDINATOR, *CLUSTER_TLS],
    "worker TLS": ["worker", *JOIN, *CLUSTER_TLS],
    "cluster secret": ["ingest", *JOIN, "--demo", "--cluster-secret-file", "missing"],
    "store address": [*COORDINATOR, "--store", "zookeeper:x"],
    "store directory": [*COORDINATOR, "--store", "file:bad/store"],
    "store CA": [*COORDINATOR, "--store", "etcd:https://127.0.0.1:1?ca=bad"],
    "client token": ["doctor", "--server", "127.0.0.1:1", "--token-file", "missing"],
}


def run(directory, *arguments):
    return subprocess.run(
        [weir(), *map(str, arguments)], check=False, capture_output=True, text=True, timeout=60, cwd=directory
    )


def contents(directory):
    return {path: (path.stat().st_mtime_ns, path.is_file() and path.read_bytes()) for path in directory.rglob("*")}


@pytest.mark.parametrize("case", INVALID)
def test_fails_where_a_start_fails(case, directory):
    (directory / "bad").write_text("{ not valid\n")
    (directory / "export.json").write_text(
        '{"flows": {"f": {"keys": "stack", "value": "bytes", "ipfixCollectors": "127.0.0.1"}}}'
    )
    (directory / "two.json").write_text('{"flows": {"a": {"value": "bytes"}, "b": {"value": "frames"}}}')
    before = contents(directory)
    checked = run(directory, *INVALID[case], "--check")
    equal("--check fails", (checked.returncode, checked.stdout), (1, ""))
    equal("it changes nothing", contents(directory), before)
    started = run(directory, *INVALID[case])
    equal("a start fails, too", started.returncode, 1)
    # A start names the first directory that it cannot create, a check the one that was asked for.
    cause = (lambda text: text.rpartition(": ")[2]) if case.endswith("directory") else str
    equal("with the same error", cause(checked.stderr.splitlines()[-1]), cause(started.stderr.splitlines()[-1]))


def test_fails_for_unusable_credentials(directory):
    """A server starts with them, and reports the error when it needs them."""
    (directory / "bad").write_text("{ not valid\n")
    (directory / "snmp").write_text("- {filter: {label.site: ams1}, community: s3cr3t}\n")
    (directory / "token").write_text("s3cr3t\n")
    for options, valid in [
        ([*SERVE, "--snmp-ifname", "--snmp-allow", "127.0.0.1", "--snmp-credentials"], "snmp"),
        ([*COORDINATOR, "--snmp-credentials"], "snmp"),
        ([*SERVE, *PODS, "--workloads-kubernetes-token-file"], "token"),
    ]:
        statuses = [run(directory, *options, name, "--check").returncode for name in ("missing", "bad", valid)]
        equal(f"{options[0]} {options[-1]}", statuses, [1, 1, 0])


def test_a_community_in_a_file_needs_an_allow_list(directory):
    (directory / "snmp").write_text("- {filter: {label.site: ams1}, community: s3cr3t}\n")
    options = ["--snmp-ifname", "--snmp-version", "3", "--snmp-user", "weir", "--snmp-credentials", "snmp"]
    done = run(directory, *SERVE, *options, "--check")
    check("it is refused", done.returncode == 1 and "set snmp.allow" in done.stderr, done.stderr)


def test_no_file_setting_is_ignored(directory):
    reference = (pathlib.Path(__file__).resolve().parents[3] / "deploy/docs/settings.md").read_text()
    names = re.findall(r"^\| `(\S+)` .*Accepts a file name.*\| serve", reference, re.MULTILINE)
    assert "snmp.credentials" in names
    for name in names:
        done = run(directory, *SERVE, f"-D{name}=missing", "--check")
        check(f"{name} is reported", done.returncode != 0 or "missing" in done.stderr, done.stderr)


def test_warns_where_a_start_warns(directory):
    (directory / "data").mkdir()
    for name in "data/flows.json", "country.mmdb":
        (directory / name).write_text("{ not valid\n")
    (directory / "define.json").write_text('{"flows": {"typo": {"keys": "ipsorce", "value": "bytes"}}}')
    before = contents(directory)
    done = run(
        directory,
        *SERVE,
        "--check",
        "--data-dir",
        "data",
        "--define",
        "define.json",
        "--geo-country",
        "country.mmdb",
        "--geo-asn",
        "asn.mmdb",
        "--oui-names",
        "oui.txt",
        "--script-file",
        "gone.js",
    )
    equal("--check succeeds", (done.returncode, done.stdout), (0, "ok\n"))
    for text in "flows.json: is corrupt", "did you mean ipsource?", "country.mmdb", "asn.mmdb", "oui.txt", "gone.js":
        check(
            f"it warns about {text}",
            any(line.startswith("weir: warning: ") and text in line for line in done.stderr.splitlines()),
            done.stderr,
        )
    equal("the corrupt file stays in place", contents(directory), before)


def test_warns_about_scripts_that_are_not_utf8(directory):
    applications = install(directory, good="// é", bad="")
    for name in "alone.js", "apps/bad/scripts/main.js":
        (directory / name).write_text("// é", encoding="latin-1")
    done = run(directory, *SERVE, *applications, "--script-file", "alone.js", "--check")
    equal("--check succeeds, like a start", done.returncode, 0)
    equal(
        "the warnings",
        re.findall(r"(alone\.js|\w+/scripts/main\.js): .*UTF-8", done.stderr),
        ["alone.js", "bad/scripts/main.js"],
    )


def test_beside_a_running_server(directory):
    """The usual check before a restart: ports and data directory are in use."""
    add_token(directory / "users", "prometheus", "read")
    (directory / "secret").write_text("0123456789abcdef")
    cert, key = certificate(directory, "weir")
    (directory / "define.json").write_text('{"flows": {"new": {"value": "bytes"}}}')
    capture(directory / "a.pcap", [(0, "192.0.2.1", datagram("192.0.2.1", 1))])
    with serving("--sflow-port", "0", "--data-dir", directory / "data") as server:
        equal("a definition is stored", server.ask("/flow/old/json", "PUT", body='{"value": "frames"}').status, 204)
        wait_until("and so is its audit entry", (directory / "data/audit-0.json").exists)
        before = contents(directory)
        common = [
            "--http-port",
            server.http,
            "--define",
            "define.json",
            "--users-file",
            "users",
            "--http-tls-cert",
            cert,
            "--http-tls-key",
            key,
        ]
        for arguments in (
            ["serve", *common, "--sflow-port", server.sflow, "--data-dir", "data"],
            ["serve", *common, "--replay", "a.pcap", "--data-dir", "not/yet/there"],
            ["coordinator", *common, "--cluster-secret-file", "secret", "--cluster-port", server.http],
        ):
            done = run(directory, *arguments, "--check")
            equal(
                f"{arguments[0]} {arguments[-2]} {arguments[-1]}",
                (done.returncode, done.stdout, done.stderr),
                (0, "ok\n", ""),
            )
        equal("nothing has changed", contents(directory), before)


def test_the_history_needs_its_own_directory(directory):
    (directory / "link").symlink_to(directory)
    for options in [], ["--check"]:
        command = [weir(), *SERVE, "--data-dir", "data", "--history-dir", f"{directory}/link/./data/", *options]
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=60, check=False)
        check("the error names both", done.returncode == 1 and "are the same directory" in done.stderr, done.stderr)
