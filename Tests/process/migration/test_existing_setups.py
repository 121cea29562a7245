"""What an sFlow-RT installation brings along: its directories, bookmarks and scrape jobs; and the archive that replaces
its own."""

import functools
import http.server
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import threading
import urllib.parse

import pytest
from security.accounts import command
from weirtest import ROOT, Rest, check, equal, send_udp, serving, skip, wait_equal, wait_until, weir

from migration.support import put, traffic

SCRIPT = """setHttpHandler(request => {
  if (request.path) storeDelete(request.path[0]);
  return {colour: getSystemProperty('notes.colour'), values: storeKeys().map(key => [key, storeGet(key)])};
});"""


def write(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)


def test_directories(directory):
    write(
        directory,
        {
            "conf.d/sflow-rt.conf": "sflow.port=0\nnotes.colour=red\nworkers.number=4\n",
            "conf.d/z.conf": "notes.colour=green\n",
            "conf.d/sflow-rt.jvm": "-Xmx1G\n",
            "app/notes/scripts/notes.js": SCRIPT,
            "store/notes~notes.js/settings": '{"limit":5}',
            "store/notes~notes.js/group.10.0.0.1": '["a"]',
        },
    )
    with serving("--config", "conf.d", "--apps-dir", "app", "--script-store", "store", cwd=directory) as server:
        expected = {"colour": "green", "values": [["group.10.0.0.1", ["a"]], ["settings", {"limit": 5}]]}
        wait_equal("properties and stored values", lambda: server.json("/app/notes/scripts/notes.js/json"), expected)
        equal(
            "one can be deleted",
            server.json("/app/notes/scripts/notes.js/group.10.0.0.1/json")["values"],
            expected["values"][1:],
        )
    write(directory, {"conf.d/bad.conf": "\nhttp.port=x\n"})
    failed = command("serve", "--check", "--config", f"{directory}/conf.d/")
    check(
        "an error names its file", failed.returncode == 2 and "conf.d/bad.conf line 2" in failed.stderr, failed.stderr
    )


def test_html_forms(server):
    for path, target in [
        ("/agents/html", "agents.html"),
        ("/metric/10.0.0.1/html", "agents.html?agent=10.0.0.1"),
        ("/flow/html", "flows.html"),
        (
            "/metric/ALL/sum:ifinoctets,x/html?ifname=swp*&a=b",
            "metrics.html?metric=ifinoctets&statistic=sum&agents=ALL&filter=ifname=swp*&a=b",
        ),
        ("/metric/a;b/4.ifinoctets/html", "metrics.html?metric=4.ifinoctets&statistic=max&agents=a;b"),
        ("/activeflows/ALL/tcp/html?aggMode=sum", "flows.html?name=tcp&agents=ALL&mode=sum"),
        ("/events/html", "incidents.html?events=true"),
        ("/threshold/html", "settings.html"),
        ("/flow/%0D%0Ax:y/html", "flows.html?name=\r\nx:y"),
    ]:
        answer = server.ask(path)
        location = urllib.parse.urljoin(f"http://proxy/weir{path}", answer.headers["location"])
        equal(
            f"{path}, also below a prefix",
            (answer.status, urllib.parse.unquote(location)),
            (302, f"http://proxy/weir/html/{target}"),
        )
    for path in (
        path for path in server.json("/api-docs")["paths"] if path.endswith("/html") and not path.startswith("/app/")
    ):
        path = re.sub(r"\{\w+\}", "x", path)
        equal(
            f"{path} leads to a page",
            server.ask(urllib.parse.urljoin(path, server.ask(path).headers["location"])).status,
            200,
        )


def test_ddos_protect_scrape(directory):
    path = "/app/ddos-protect/scripts/ddos.js/prometheus/txt"
    with serving("--sflow-port", "0", "--protect", "192.0.2.0/24", "--apps-dir", directory) as server:
        names = [f'controls{{status="{status}"}}' for status in ("active", "pending", "failed")] + [
            "connections_current",
            "connections_configured",
        ]
        values = {name: float(value) for name, value in map(str.split, server.get(path).text.splitlines())}
        equal("the application's metrics", values, {f"sflow_ddos_protect_{name}": 0 for name in names})
        write(directory, {"ddos-protect/scripts/ddos.js": "setHttpHandler(() => 'own 1');"})
        wait_equal("the application takes over", lambda: server.get(path).text.strip(), "own 1")


def clean_root(root):
    """Only glibc, a shell and the basic tools that any Linux has. GLIBC names a directory with the libraries of another
    glibc."""
    tools = [
        shutil.which(name)
        for name in ["sh", "tar", "gzip", "readlink", "dirname", "mktemp", "rm", "cp", "find", "chmod"]
    ]
    libraries = re.findall(
        r"(/\S+) \(0x", subprocess.run(["ldd", *tools], capture_output=True, text=True, check=True).stdout
    )
    glibc = subprocess.run(["dpkg", "-L", "libc6"], capture_output=True, text=True, check=True).stdout.split()
    for source, name in [(tool, f"/bin/{os.path.basename(tool)}") for tool in tools] + [
        (path, path) for path in {*libraries, *(path for path in glibc if re.search(r"/lib\w+\.so\.\d$", path))}
    ]:
        (root / name[1:]).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, root / name[1:])
    if "GLIBC" in os.environ:
        # The loaders of other distributions search /lib64.
        for library in list(root.rglob("*.so.*")):
            moved = library.rename(root / "lib64" / library.name)
            if (other := pathlib.Path(os.environ["GLIBC"], library.name)).exists():
                shutil.copy(other, moved)
    for name in "proc", "dev", "tmp", "opt":
        (root / name).mkdir()


@pytest.mark.timeout(240)
def test_tarball(directory):
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False).returncode != 0:
        return skip("the archive", "no permission to create a mount namespace")
    root = directory / "root"
    clean_root(root)
    built = subprocess.run(
        ["bash", ROOT / "deploy/tarball.sh", root / "opt"],
        env=os.environ | {"WEIR_BINARY": weir(), "COMPRESSION_LEVEL": "1"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert built.returncode == 0, built.stderr
    (directory / "mirror/sflow-rt/browse-flows/archive").mkdir(parents=True)
    with tarfile.open(directory / "mirror/sflow-rt/browse-flows/archive/HEAD.tar.gz", "w:gz") as archive:
        archive.add(ROOT / "Tests/process/applications/published/browse-flows", "browse-flows-" + "1a" * 20)
    mirror = http.server.HTTPServer(
        ("127.0.0.1", 0), functools.partial(http.server.SimpleHTTPRequestHandler, directory=directory / "mirror")
    )
    threading.Thread(target=mirror.serve_forever, daemon=True).start()

    tutorial = f"""cd /opt && tar -xzf {pathlib.Path(built.stdout.strip()).name} && ! ./weir/get-app.sh sflow-rt missing &&
        ./weir/get-app.sh sflow-rt browse-flows && echo http.json.indent=0 >weir/conf.d/site.conf && echo events.max=5 >weir/more.properties &&
        weir/bin/weir app install weir/deploy/apps/exchange && weir/bin/weir app list --server http://127.0.0.1:{mirror.server_port} >apps &&
        echo long-enough-password | weir/bin/weir user add alice --password-stdin --role read --users-file users &&
        exec ./weir/start.sh -Dhttp.hostname=127.0.0.1 -Dhttp.port=0 -Dsflow.port=0 -Dsystem.propertyFiles=more.properties \\
            -Dsnmp.ifname=yes -Dsnmp.allow=127.0.0.1"""
    enter = 'mount --bind /proc "$0/proc" && mount --bind /dev "$0/dev" && exec env -i PATH=/bin "$1" "$2" "$0" /bin/sh -c "$3"'
    arguments = [
        "unshare",
        "--mount",
        "sh",
        "-c",
        enter,
        root,
        f"APP_MIRROR=http://127.0.0.1:{mirror.server_port}",
        shutil.which("chroot"),
        tutorial,
    ]
    with subprocess.Popen(arguments, stdout=subprocess.PIPE, text=True) as process:
        try:
            ready = next(line for line in process.stdout if line.startswith("ready "))
            ports = dict(word.split("=") for word in ready.split()[1:])
            server = Rest()
            server.http = int(ports["http"])
            put(server, "/flow/pair", {"keys": "ipsource,ipdestination", "value": "bytes", "t": 60})
            send_udp(int(ports["sflow"]), traffic(5))
            flows = wait_until("flows", lambda: server.json("/activeflows/ALL/pair/json"))
            equal("the tutorial's query", flows[0]["key"], "198.51.100.1,203.0.113.1")
            check("conf.d is read", "\n " not in server.get("/agents/json").text)
            wait_until(
                "the application's script responds",
                lambda: server.get("/app/browse-flows/scripts/top.js/flowkeys/json"),
                30,
            )
            check("its pages have their libraries", "jQuery" in server.get("/inc/jquery.min.js").text)
            equal("Net-SNMP is included", server.json("/snmp/192.0.2.1/json")["192.0.2.1"]["state"], "not_allowed")
            wait_until("the bundled application runs", lambda: server.get("/app/exchange/status"), 30)
            check("`weir app` and get-app.sh use the same directory", "browse-flows" in (root / "opt/apps").read_text())
            check("definitions are persisted", (root / "opt/weir/data/flows.json").exists())
        finally:
            process.terminate()
    equal("SIGTERM reaches the server", process.returncode, 0)
    installed = root / "opt/weir"
    links = [
        page.parent / link
        for page in installed.rglob("*.md")
        for link in re.findall(r"\]\((?!\w+:)([^)#\s]+)", page.read_text())
    ]
    equal("dead links", [link for link in links if not link.exists()], [])
    headers = subprocess.check_output(["objdump", "-p", *installed.glob("lib*/*")], text=True)
    equal("the newest required glibc", max(map(int, re.findall(r"GLIBC_2\.(\d+)", headers))), 34)
