"""Real clients against a server with TLS and users: curl, h2load, Prometheus, weir doctor and Chromium."""

import contextlib
import os
import re
import shutil
import ssl
import subprocess

import pytest
from weirtest import BRIEF_DEMO, ROOT, check, equal, figure, serving, wait_equal
from weirtest.clusters import free_port, request

from security.accounts import PASSWORD, add_token, add_user, certificate, command
from security.support import curl


@pytest.fixture
def secured(directory):
    cert, key = certificate(directory, "first")
    token = add_token(directory / "users", "tool", "read")
    (directory / "token").write_text(token + "\n")
    with serving(
        *BRIEF_DEMO, "--users-file", directory / "users", "--http-tls-cert", cert, "--http-tls-key", key
    ) as server:
        server.cert, server.key, server.token, server.url = cert, key, token, f"https://localhost:{server.http}"
        yield server


def test_curl(secured, directory):
    add_user(directory / "users", "alice", "read")
    trusting = ["--cacert", secured.cert, f"{secured.url}/agents/json"]
    equal("HTTP/2 by ALPN", curl(*trusting, "--oauth2-bearer", secured.token), "200 2")
    equal("HTTP/1.1", curl(*trusting, "--http1.1", "-u", f"alice:{PASSWORD}"), "200 1.1")
    equal(
        "TLS 1.2, after a challenge",
        curl(*trusting, "--tls-max", "1.2", "--anyauth", "--http1.1", "-u", f"alice:{PASSWORD}"),
        "200 1.1",
    )
    equal("no credentials", curl(*trusting), "401 2")
    equal("no plain HTTP", curl(f"http://localhost:{secured.http}/version"), "000 0")


def test_unusable_files(directory):
    (cert, _), (_, key) = certificate(directory, "a"), certificate(directory, "b")
    done = command("serve", "--demo", "--http-port", "0", "--http-tls-cert", cert, "--http-tls-key", key)
    check("a key of another certificate", done.returncode == 1 and str(key) in done.stderr, done)
    equal("a certificate without a key", command("serve", "--http-tls-cert", cert).returncode, 2)


def test_certificates_are_replaced_under_load(secured, directory):
    def load(*options):
        return subprocess.Popen(
            [
                "h2load",
                *options,
                "-H",
                f"authorization: Bearer {secured.token}",
                f"https://127.0.0.1:{secured.http}/session/json",
            ],
            stdout=subprocess.PIPE,
            text=True,
        )

    def served():
        return ssl.get_server_certificate(("127.0.0.1", secured.http))

    pairs = [[file.read_text() for file in certificate(directory, name)] for name in ("second", "third")]
    # Long-lived HTTP/2 connections, and 50 new HTTP/1.1 connections per second.
    clients, count = (
        [
            load("-c", "4", "-m", "8", "-D", "3"),
            load("--h1", "-c", "150", "-n", "1500", "-r", "5", "--rate-period", "100ms"),
        ],
        0,
    )
    while count < 2 or any(client.poll() is None for client in clients):
        (cert, key), before = pairs[count % 2], served()
        secured.cert.write_text(cert)
        assert served() == before, "a certificate without its key must not be used"
        secured.key.write_text(key)
        assert served() == cert
        count += 1
    figure("certificate replacements", count)
    for client in clients:
        report = client.communicate()[0]
        check(
            "no request fails",
            re.search(r" [1-9]\d* succeeded, 0 failed, 0 errored", report) and " 0 4xx, 0 5xx" in report,
            report,
        )


def test_doctor(secured, directory):
    def doctor(*options):
        return " ".join(command("doctor", "--server", secured.url, *options).stdout.split())

    check("an unknown CA", "--server-ca" in doctor())
    check("no token", "--token-file" in doctor("--server-ca", secured.cert))
    check("with both", "datagrams received" in doctor("--server-ca", secured.cert, "--token-file", directory / "token"))


@pytest.mark.skipif(not shutil.which("prometheus"), reason="prometheus is not installed")
def test_prometheus(secured, directory):
    """The shipped configuration, edited as its comments say."""
    text = (ROOT / "deploy/prometheus/prometheus.yml").read_text()
    for old, new in {
        "# tls_config:": "tls_config:",
        "scheme: http": "scheme: https",
        "url: http:": "url: https:",
        "/etc/prometheus/weir.token": str(directory / "token"),
        "/etc/prometheus/weir-ca.pem": str(secured.cert),
        "localhost:8008": f"localhost:{secured.http}",
        "scrape_interval: 15s": "scrape_interval: 2s",
        "scrape_interval: 30s": "scrape_interval: 2s",
        "  - rules.yml": "",
    }.items():
        text = text.replace(old, new)
    (directory / "prometheus.yml").write_text(text)
    # A single server has no cluster job.
    jobs = set(re.findall(r"job_name: (\S+)", text)) - {"weir-cluster"}
    port = free_port()
    prometheus = subprocess.Popen(
        [
            "prometheus",
            f"--config.file={directory}/prometheus.yml",
            f"--storage.tsdb.path={directory}/tsdb",
            f"--web.listen-address=127.0.0.1:{port}",
        ],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    try:

        def scraped():
            answer = request(port, "/api/v1/targets")
            targets = answer.json["data"]["activeTargets"] if answer.status == 200 else []
            return {one["labels"]["job"] for one in targets if one["health"] == "up"}

        wait_equal("every job scrapes with the token", scraped, jobs, 60)
        check("the configuration has its jobs", len(jobs) > 10, jobs)
    finally:
        prometheus.kill()
        prometheus.wait()


def log_in(page, name, password=PASSWORD):
    page.wait(
        "the login page", "document.readyState === 'complete' && document.querySelector('[name=password]') !== null"
    )
    page.type("[name=username]", name)
    page.type("[name=password]", password)
    page.press("Enter", 13)


def screenshot(page, name):
    with contextlib.suppress(KeyError):
        page.screenshot(f"{os.environ['SCREENSHOTS']}/{name}.png")


def test_chromium_logs_in_and_a_reader_uses_the_console(secured, directory, browser):
    add_user(directory / "users", "alice", "read")
    page = browser.page(records_requests=True)
    page.command("Security.setIgnoreCertificateErrors", {"ignore": True})
    page.go(f"{secured.url}/html/flows.html?keys=ipsource")
    log_in(page, "alice", "wrong")
    page.wait(
        "a wrong password is reported",
        "document.getElementById('refusal').textContent.includes('wrong user name or password')",
    )
    screenshot(page, "login")
    log_in(page, "alice")
    page.wait(
        "the requested page shows a new flow query",
        "location.search.includes('ipsource') && document.querySelector('#flows tbody .bar') !== null",
        30,
    )
    page.wait("and the user", "document.querySelector('.account').textContent.includes('alice (read)')")
    screenshot(page, "logged-in")
    equal(
        "the cookie is for HTTPS only",
        [(one["secure"], one["httpOnly"]) for one in page.command("Network.getCookies")["cookies"]],
        [(True, True)],
    )

    for link in page.value("[...document.querySelectorAll('nav a')].map(link => link.href)"):
        page.go(link)
        page.wait(f"{link} has loaded its data", "document.querySelector('.health.good') !== null", 30)
        equal(
            f"{link}: refused requests", {url for url, status in page.statuses.items() if status in (401, 403)}, set()
        )

    page.wait("the button", "document.querySelector('.account button') !== null")
    page.click(".account button")
    page.wait("logging out leads to the login page", "location.pathname.endsWith('login.html')")
    equal("without a cookie", page.command("Network.getCookies")["cookies"], [])
    page.go(f"{secured.url}/html/login.html?next=//localhost:1/html/")
    log_in(page, "alice")
    page.wait("a link cannot lead to another site", f"location.href === '{secured.url}/html/index.html'")
    page.wait("the first page has loaded", "document.querySelector('.health.good') !== null", 30)
    command("user", "remove", "alice", "--users-file", directory / "users")
    page.wait("a removed user is logged out", "location.pathname.endsWith('login.html')", 30)


def test_login_returns_to_the_manual(secured, directory, browser):
    add_user(directory / "users", "alice", "read")
    page = browser.page()
    page.command("Security.setIgnoreCertificateErrors", {"ignore": True})
    page.go(f"{secured.url}/manual/deploy/docs/labels.md")
    log_in(page, "alice")
    page.wait("the requested page is shown", "document.querySelector('article h1')?.textContent === 'Labels'", 30)
    page.command("Page.navigate", {"url": f"{secured.url}/html/login.html?next=html/flows.html"})
    page.wait("with a session, the login page leads on", "location.pathname.endsWith('flows.html')", 30)


def test_console_shows_that_mitigation_is_suspended(browser, directory):
    options = ["--sflow-port", "0", "--http-hostname", "127.0.0.1", "--data-dir", directory]
    with serving(*options, "--sflow-allow", "127.0.0.1") as server:
        body = '{"groups":{"site":{"prefixes":["203.0.113.0/24"]}},"mode":"automatic"}'
        equal("automatic mode", server.ask("/protection/json", "PUT", body=body).status, 204)
    with serving(*options) as server:
        page = browser.page()
        page.go(f"http://127.0.0.1:{server.http}/html/protection.html")
        check("the banner", "sflow.allow" in page.wait("a banner", "document.getElementById('warnings').innerText"))
        screenshot(page, "open-sflow")
