"""Attack notifications reach web hooks, and rsyslog with mutual TLS; failures are logged."""

import shutil

import pytest
from weirtest import *
from weirtest.clusters import free_port
from weirtest.floods import Flood, border
from weirtest.outbound import environment, issue, web_server
from weirtest.scripts import LOOPBACK


@contextlib.contextmanager
def attacked(*arguments, **variables):
    with (
        serving(*LOOPBACK, "--protect", "192.0.2.0/24", *arguments, env=environment(**variables)) as server,
        border(server.sflow, Flood("ssdp", "192.0.2.7", 1_000_000)),
    ):
        yield server


def failure(server, address):
    return wait_until(
        f"the failure of {address} is logged",
        lambda: next(
            (
                line
                for line in server.errors
                if "Failed to send attack notification" in line and f"address={address} " in line
            ),
            None,
        ),
        60,
    )


def test_web_hooks():
    with (
        web_server() as moved,
        web_server() as large,
        web_server() as broken,
        attacked(
            "--notify",
            moved.url.replace("//", "//a:b@") + "/307?/new",
            "--notify",
            f"{large.url}/large",
            "--notify",
            broken.url.replace("//", "//a:secret@") + "/500?secret",
        ) as server,
    ):
        failure(server, broken.url)
        equal("no secret is logged", [line for line in server.errors if "secret" in line], [])
        check("a redirect is a failure", "redirects are not followed" in failure(server, moved.url), server.errors)
        equal(
            "and is not followed",
            {(request.path, request.headers["authorization"]) for request in moved.requests},
            {("/307?/new", "Basic YTpi")},
        )
        bodies = [request.body for request in large.requests]
        check("a large response causes no retry", bodies and len(set(bodies)) == len(bodies), bodies)


def test_handshake_timeout():
    with socket.create_server(("127.0.0.1", 0)) as silent:
        address = f"tls://127.0.0.1:{silent.getsockname()[1]}"
        with attacked("--notify", address) as server:
            line = failure(server, address)
            check("the cause", "timed out in the TLS handshake" in line, line)


@contextlib.contextmanager
def rsyslog(directory):
    """Accepts only the client `weir`, and writes its messages to `received`."""
    if not (program := shutil.which("rsyslogd")):
        pytest.skip("no rsyslogd on the path (Debian packages rsyslog and rsyslog-gnutls)")
    modules, port = next(pathlib.Path(program).parents[1].glob("lib/*/rsyslog")), free_port()
    certificate, key = issue(directory, "collector", "intermediate")
    (directory / "chain.pem").write_text(
        (directory / "root.pem").read_text() + (directory / "intermediate.pem").read_text()
    )
    (directory / "rsyslog.conf").write_text(f"""
        global(DefaultNetstreamDriverCAFile="{directory}/chain.pem" DefaultNetstreamDriverCertFile="{certificate}" DefaultNetstreamDriverKeyFile="{key}")
        module(load="imtcp" StreamDriver.Name="gtls" StreamDriver.Mode="1" StreamDriver.AuthMode="x509/name" PermittedPeer=["weir"])
        input(type="imtcp" address="127.0.0.1" port="{port}" ruleset="remote")
        ruleset(name="remote") {{ action(type="omfile" file="{directory}/received") }}
        """)
    with subprocess.Popen([program, "-n", "-iNONE", "-M", modules, "-f", directory / "rsyslog.conf"]) as process:
        try:
            wait_until("rsyslog listens", lambda: socket.create_connection(("127.0.0.1", port)).close() is None, 30)
            yield f"tls://127.0.0.1:{port}"
        finally:
            process.kill()


@pytest.mark.parametrize(
    ("client", "cause"),
    [("weir", None), ("stranger", "may not accept the client certificate"), (None, "may require a client certificate")],
)
def test_rsyslog(directory, client, cause):
    issue(directory, "root")
    intermediate, _ = issue(directory, "intermediate", "root")
    options = (
        [
            f"--notify-{name}={file}"
            for name, file in zip(["cert", "key"], issue(directory, client, "intermediate"), strict=True)
        ]
        if client
        else []
    )
    with rsyslog(directory) as address, attacked("--notify", address, *options, SSL_CERT_FILE=intermediate) as server:
        if cause:
            line = failure(server, address)
            check("the rejection is logged", cause in line and not (directory / "received").exists(), line)
        else:
            text = wait_until("rsyslog has the message", lambda: (directory / "received").read_text(), 60)
            check("it is the attack", "event=begin name=ssdp_192.0.2.7" in text, text)
