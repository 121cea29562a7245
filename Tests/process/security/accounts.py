"""Users, tokens, certificates and scripts for the security tests, made with the commands that operators use."""

import base64
import json
import subprocess

from weirtest import wait_until, weir

ROLES = ["read", "write", "protect", "admin"]
PASSWORD = "correct horse: bättery"
# With this header, a request of the server's own Unix user is like one from another machine.
STRANGER = {"X-Forwarded-For": "192.0.2.9"}
BGP = ["--bgp-start", "--bgp-port", "0", "--bgp-address", "127.0.0.1"]
ROUTE = json.dumps({"prefix": "203.0.113.7", "nexthop": "198.51.100.66"})

# Sends the requests in its body, and returns their statuses and texts. GET takes them from the query.
RELAY = """
setHttpHandler(request => (request.body || JSON.parse(request.query.requests[0])).map(([operation, url, body, headers]) => {
  const answer = http2({url, operation, body, headers});
  return [answer.status, answer.body.slice(0, 300)];
}));
"""


def command(*arguments, stdin=""):
    return subprocess.run(
        [weir(), *map(str, arguments)], input=stdin, capture_output=True, text=True, timeout=60, check=False
    )


def add_token(file, name, role):
    done = command("token", "add", name, "--role", role, "--users-file", file)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def add_user(file, name, role, password=PASSWORD):
    done = command("user", "add", name, "--role", role, "--users-file", file, "--password-stdin", stdin=password + "\n")
    assert done.returncode == 0, done.stderr


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def basic(name, password=PASSWORD):
    return {"Authorization": "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()}


def log_in(server, name, password=PASSWORD):
    return server.ask("/login", "POST", body=json.dumps({"user": name, "password": password}))


def cookie_of(answer):
    return {"Cookie": answer.headers["set-cookie"].split(";")[0]}


def headers_by_role(file):
    return {None: {}} | {role: bearer(add_token(file, role, role)) for role in ROLES}


def install(directory, **scripts):
    """An application of each name with one script, `main.js`. Returns the options that run them."""
    for name, text in scripts.items():
        folder = directory / "apps" / name / "scripts"
        folder.mkdir(parents=True)
        (folder / "main.js").write_text(text)
    return ["--apps-dir", directory / "apps"]


def wait_for_script(server, name, headers=None):
    path = f"/app/{name}/scripts/main.js/json?requests=[]"
    wait_until(f"{name} runs", lambda: server.ask(path, headers=headers).status == 200, 40)


def leader_and_follower(cluster, headers):
    def found():
        answers = [node.ask("/cluster/json", headers=headers) for node in cluster.coordinators]
        if any(answer.status != 200 for answer in answers):
            return None
        return sorted(cluster.coordinators, key=lambda node: node.name != answers[0].json["leader"])

    return wait_until("a coordinator leads", found, 30)


def certificate(directory, name):
    """A self-signed certificate for localhost and its key."""
    files = directory / f"{name}.pem", directory / f"{name}.key"
    subprocess.run(
        [
            "openssl",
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
            f"/CN={name}",
            "-addext",
            "subjectAltName=DNS:localhost,IP:127.0.0.1",
            "-out",
            files[0],
            "-keyout",
            files[1],
        ],
        check=True,
        capture_output=True,
    )
    return files
