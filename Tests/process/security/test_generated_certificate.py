"""The HTTP port serves TLS with a generated certificate, and Weir warns before an operator's certificate expires."""

import shutil
import socket
import ssl
import subprocess

from weirtest import check, equal, serving, wait_equal, wait_until
from weirtest.cluster_tls import Authority, install, options
from weirtest.clusters import clustered
from weirtest.diagnostics import doctor

from security.support import curl

LOOPBACK = ["--sflow-address", "127.0.0.1", "--sflow-port", "0"]


def served(server):
    return ssl.get_server_certificate(("127.0.0.1", server.http))


def expired(certificate, key):
    """Signs the certificate again with its own key, so that it ends now."""
    command = ["openssl", "x509", "-in", certificate, "-signkey", key, "-days", "-1"]
    return subprocess.run(command, capture_output=True, text=True, timeout=30, check=True).stdout


def test_one_port_serves_both(directory):
    file = directory / "tls/certificate.pem"
    with serving(*LOOPBACK, "--data-dir", directory) as server:
        equal("plain HTTP", curl(f"http://127.0.0.1:{server.http}/version"), "200 1.1")
        for host in ["localhost", "127.0.0.1", socket.gethostname()]:
            route = ["--noproxy", "*", "--connect-to", f"::127.0.0.1:{server.http}"]
            equal(f"HTTPS to {host}", curl("--cacert", file, *route, f"https://{host}/version"), "200 2")
        equal("HTTP/1.1", curl("--cacert", file, "--http1.1", f"https://127.0.0.1:{server.http}/version"), "200 1.1")
        equal("the key is private", (directory / "tls/key.pem").stat().st_mode & 0o077, 0)
    with serving(*LOOPBACK) as server:
        equal("without a data directory", curl("--insecure", f"https://127.0.0.1:{server.http}/version"), "200 2")


def test_it_is_replaced_only_when_unsuitable(directory):
    file, key = directory / "tls/certificate.pem", directory / "tls/key.pem"

    def is_replaced(*arguments):
        before = file.read_text()
        with serving(*LOOPBACK, "--data-dir", directory, *arguments) as server:
            equal("the file has the certificate in use", file.read_text(), served(server))
        return file.read_text() != before

    with serving(*LOOPBACK, "--data-dir", directory):
        pass
    check("not by a restart", not is_replaced())
    check("for a new name", is_replaced("--http-external-url", "https://weir.example.net:8443/weir"))
    file.write_text(expired(file, key))
    check("when it has expired", is_replaced())
    key.write_text("damaged")
    check("when its key is damaged", is_replaced())


def test_expiring_certificates_are_reported(directory):
    authority = Authority(directory, "ours")
    leader, follower, worker = map(authority.sign, ["leader", "follower", "worker"])

    def expire(files):
        shutil.copyfile(files[0], files[0] + ".valid")
        with open(files[0] + ".expired", "w") as file:
            file.write(expired(files[0], files[1]))
        install([files[0] + ".expired"], files)

    with clustered(workers=0, coordinators=0, options=["--shards", 8]) as cluster:
        front = cluster.add_coordinator("leader", *options(leader))
        cluster.add_worker("worker", *options(worker))
        cluster.wait_map(1)
        standby = cluster.add_coordinator("follower", *options(follower))
        wait_until("the follower is connected", lambda: standby.ask("/warnings/json").status == 200)
        equal("none at first", front.json("/warnings/json"), [])
        for files, prefix in [(worker, "worker: "), (follower, "follower: "), (leader, "")]:
            expire(files)
            text = f"{prefix}The TLS certificate in {files[0]} has expired"
            wait_until("a warning", lambda text=text: text in " ".join(front.json("/warnings/json")))
            wait_until("a log line", lambda text=text: text in cluster.log())
            check("weir doctor", "has expired" in " ".join(doctor(front.http)[1].split()))
            install([files[0] + ".valid"], files)
            wait_equal("none after the renewal", lambda: front.json("/warnings/json"), [])
