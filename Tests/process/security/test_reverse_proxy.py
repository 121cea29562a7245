"""A server on loopback behind nginx."""

import re
import shutil
import socket
import subprocess

import pytest
from weirtest import ROOT, Rest, check, equal, serving, wait_until
from weirtest.clusters import free_port

from security.accounts import BGP, ROUTE

LOOPBACK = ["--sflow-port", "0", "--http-hostname", "127.0.0.1", "--http-external-url", "https://weir.example.com"]


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@pytest.mark.skipif(not shutil.which("nginx"), reason="nginx is not installed")
@pytest.mark.parametrize("setup", ["default", "manual"])
def test_nginx_lends_no_loopback_rights(directory, setup):
    documented = re.search(r"```nginx\n(.*?)```", (ROOT / "deploy/docs/security.md").read_text(), re.S)[1]
    location = documented if setup == "manual" else "location / { proxy_pass http://127.0.0.1:8008; }"
    proxy = Rest()
    proxy.http = free_port()
    with serving(*LOOPBACK, *BGP) as server:
        paths = "".join(
            f"{name}_temp_path {directory};" for name in ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        )
        (directory / "nginx.conf").write_text(f"""daemon off; master_process off; pid {directory}/pid; events {{}}
            http {{ access_log off; {paths} server {{ listen 127.0.0.1:{proxy.http}; {location.replace("8008", str(server.http))} }} }}""")
        with subprocess.Popen(["nginx", "-e", "stderr", "-c", directory / "nginx.conf"]) as nginx:
            try:
                wait_until("nginx listens", lambda: is_listening(proxy.http))
                for host in ["weir.example.com", "localhost"]:
                    refused = proxy.ask("/agents/json", headers={"Host": host})
                    check(
                        f"as {host}, the 401 gives cause and remedy",
                        refused.status == 401 and "because" in refused.text and "weir token add" in refused.text,
                        refused.text,
                    )
            finally:
                nginx.kill()
        equal("a direct client", server.ask("/bgp/route/a/json", "PUT", body=ROUTE).status, 204)


def test_sign_on_sidecar():
    with serving(*LOOPBACK, "--auth-proxy", "127.0.0.1") as server:
        statuses = [
            server.ask("/session/json", headers={"Host": host, "X-Forwarded-User": "alice"}).status
            for host in ["weir.example.com", "example.org"]
        ]
        equal("only the external host is accepted", statuses, [200, 421])
