"""Coordinators with a real etcd that requires client certificates or users."""

import shutil
import ssl

import pytest
from weirtest.clusters import *
from weirtest.etcd_access import enable_users

pytestmark = pytest.mark.skipif(not shutil.which("etcd"), reason="etcd is not installed")

FLOW = {"keys": "ipsource", "value": "bytes"}


def openssl(directory, *arguments):
    subprocess.run(["openssl", *arguments], check=True, capture_output=True, timeout=20, cwd=directory)


def certificate(directory, name, subject, signer=None):
    """Writes NAME.pem and NAME.key."""
    signing = (
        ["-CA", f"{signer}.pem", "-CAkey", f"{signer}.key", "-addext", "basicConstraints=CA:FALSE"] if signer else []
    )
    openssl(
        directory,
        "req",
        "-x509",
        "-newkey",
        "ec",
        "-pkeyopt",
        "ec_paramgen_curve:prime256v1",
        "-nodes",
        "-days",
        "2",
        "-subj",
        subject,
        "-addext",
        "subjectAltName=IP:127.0.0.1",
        "-keyout",
        f"{name}.key",
        "-out",
        f"{name}.pem",
        *signing,
    )
    return f"{directory}/{name}.pem", f"{directory}/{name}.key"


def mutual_tls_etcd(directory):
    ca, _ = certificate(directory, "ca", "/CN=ca")
    cert, key = certificate(directory, "etcd", "/O=etcd", "ca")
    context = ssl.create_default_context(cafile=ca)
    context.load_cert_chain(cert, key)
    return Etcd(
        directory, "--cert-file", cert, "--key-file", key, "--trusted-ca-file", ca, "--client-cert-auth", tls=context
    ), ca


def as_root(etcd, password, path, body):
    def done():
        token = etcd.call("/v3/auth/authenticate", {"name": "root", "password": password})["token"]
        return "header" in etcd.call(path, body, token)

    wait_until(f"etcd executes {path}", done)


def stores(node, name):
    wait_until(
        f"the flow {name} is stored",
        lambda: node.ask(f"/flow/{name}/json", "PUT", body=json.dumps(FLOW)).status == 204,
        30,
    )
    equal(f"the flow {name} is active", node.json(f"/flow/{name}/json")["keys"], "ipsource")


def reports(node, text):
    check(f"the log says {text!r}", wait_until(f"the log says {text!r}", lambda: text in "".join(node.errors)))


@contextlib.contextmanager
def coordinator(store, *options):
    with clustered(workers=0, store=store, options=options) as cluster:
        yield cluster.front


def test_client_certificates(directory):
    etcd, ca = mutual_tls_etcd(directory)
    with etcd:
        store = f"{etcd.store}?ca={ca}"
        certificate(directory, "other-ca", "/CN=other")
        cert, key = certificate(directory, "client", "/CN=weir", "other-ca")
        with coordinator(f"{store}&cert={cert}&key={key}") as node:
            reports(node, "Cluster store unavailable")
            certificate(directory, "client", "/CN=weir", "ca")
            stores(node, "renewed")
        with coordinator(store, "--cluster-tls-cert", cert, "--cluster-tls-key", key, "--cluster-tls-ca", ca) as node:
            stores(node, "node")

        enable_users(etcd, "secret")
        store = store.replace("://", "://weir:secret@")
        with coordinator(f"{store}&cert={cert}&key={key}") as node:
            reports(node, "without a common name")
            certificate(directory, "client", "/O=weir", "ca")
            stores(node, "both")


@pytest.mark.parametrize("tokens", ["simple", "jwt"])
def test_users(directory, tokens):
    options = []
    if tokens == "jwt":
        openssl(directory, "genrsa", "-out", "jwt.key", "2048")
        options = ["--auth-token", f"jwt,priv-key={directory}/jwt.key,sign-method=RS256,ttl=3s"]
    password = pathlib.Path(directory, "password")
    password.write_text("first, 100%\n")
    with Etcd(directory, "--bcrypt-cost", "4", *options) as etcd:
        with clustered(workers=0, coordinators=2, store=f"{etcd.store}?user=weir&password-file={password}") as cluster:
            stores(cluster.front, "open")
            enable_users(etcd, "first, 100%")
            stores(cluster.front, "enabled")
            if tokens == "jwt":
                later = etcd.call("/v3/auth/authenticate", {"name": "root", "password": "first, 100%"})["token"]
                wait_until(
                    "a token newer than Weir's expires",
                    lambda: "error" in etcd.call("/v3/kv/range", {"key": "YQ=="}, later),
                )
                stores(cluster.front, "expired")
            password.write_text("second, 100%\n")
            as_root(etcd, "first, 100%", "/v3/auth/user/changepw", {"name": "weir", "password": "second, 100%"})
            stores(cluster.front, "rotated")
            for node in cluster.coordinators:
                wait_until(
                    f"{node.name} has the last change", lambda node=node: node.ask("/flow/rotated/json").status == 200
                )
        with coordinator(etcd.store) as node:
            reports(node, "requires authentication")
        with coordinator(etcd.store.replace("://", "://weir:hunter2@")) as node:
            reports(node, "invalid user ID or password")
            check("the password is not logged", "hunter2" not in "".join(node.errors))
        with coordinator(etcd.store.replace("://", "://weir:second%2C%20100%25@")) as node:
            stores(node, "inline")


def test_disabled_gateway(directory):
    with Etcd(directory, "--enable-grpc-gateway=false") as etcd, coordinator(etcd.store) as node:
        reports(node, "enable-grpc-gateway")


def test_password_is_not_dumped():
    dump = subprocess.run(
        [weir(), "coordinator", "--store", "etcd:http://weir:hunter2@127.0.0.1:1", "--dump"],
        capture_output=True,
        text=True,
        check=True,
    )
    check(
        "the setting is listed without its value",
        "#store =" in dump.stdout and "hunter2" not in dump.stdout,
        dump.stdout,
    )
