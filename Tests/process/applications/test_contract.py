"""Applications: a copy of the folder `apps` runs over the simulated fabric. Its scripts check the language and the
functions themselves and say what is not as published applications need it; requests, pages, properties, restarts and
faults are checked here."""

import shutil

import pytest
from weirtest import *
from weirtest.threads import children, is_running

pytestmark = pytest.mark.timeout(240)

SCRIPT = "/app/contract/scripts/http.js"


def check_findings(server, script, condition=lambda state: True, seconds=60.0):
    state = wait_until(
        f"{script} has checked",
        lambda: (
            (answer := server.ask(f"/app/contract/scripts/{script}/json")).status == 200
            and condition(answer.json)
            and answer.json
        ),
        seconds,
    )
    equal(f"{script}: nothing is wrong in {state['checked']} checks", state["found"], [])
    return state


def check_requests(server):
    def answer(method, path, body=None, **headers):
        found = server.ask(SCRIPT + path, method, headers, body)
        return found.status, found.headers.get("content-type", ""), found.text

    def request(path, method="GET", body=None):
        return json.loads(answer(method, path, body)[2])

    seen = request("/a%2Fb/x,y:z;1/json?n=1&n=2&text=a+b%2Bc&list=a,b&empty=")
    equal(
        "a request",
        seen,
        {
            "method": "GET",
            "path": ["a/b", "x,y:z;1"],
            "format": "json",
            "query": {"n": ["1", "2"], "text": ["a b+c"], "list": ["a,b"], "empty": [""]},
        },
    )
    equal(
        "a request without path and query",
        request("/json"),
        {"method": "GET", "path": [], "format": "json", "query": {}},
    )
    for body, value in [('{"a":[1]}', {"a": [1]}), ('"automatic"', "automatic"), ("5", 5)]:
        equal(
            f"the body {body}", [request("/json", method, body)["body"] for method in ["PUT", "POST"]], [value, value]
        )
    equal("a body that is no JSON", "error" in request("/json", "PUT", "{a"), True)
    equal("a number", answer("GET", "/number/json"), (200, "application/json", "2.5"))
    equal("a text as JSON", answer("GET", "/text/json"), (200, "application/json", '"2.3-1360"'))
    equal("a text as text", answer("GET", "/text/txt"), (200, "text/plain; charset=utf-8", "2.3-1360"))
    equal("an empty text", answer("GET", "/empty/txt"), (200, "text/plain; charset=utf-8", ""))
    equal("nothing", answer("PUT", "/none/json", "1")[0], 204)
    equal("numbers that JSON lacks", request("/gaps/json"), {"a": None, "b": None, "c": 1700000000000})
    for reason, status in {
        "not_found": 404,
        "bad_request": 400,
        "internal_server_error": 500,
        "service_unavailable": 503,
        "misspelt": 500,
    }.items():
        equal(f"throw '{reason}'", answer("GET", f"/throw/{reason}/json")[0], status)
    equal("an exception", answer("GET", "/error/json")[0], 500)
    equal("the other name of a script", server.ask("/script/contract~http.js/number/json").text, "2.5")
    equal("a script that asks another one", server.ask(f"{SCRIPT}/twice/json").text, "true")
    equal(
        "no script",
        [server.ask(path).status for path in ["/app/contract/scripts/none.js/json", "/app/none/scripts/a.js/json"]],
        [404, 404],
    )
    ticks = wait_until("fifteen ticks", lambda: (found := request("/ticks/json")) and len(found) == 15 and found, 30)
    # The last nine would come at once.
    check("slow ticks do not pile up", ticks[-1] - ticks[5] > 250, ticks)
    check("answers are not cached", "no-store" in server.ask(SCRIPT + "/json").headers.get("cache-control", ""))


def check_pages(server):
    page = server.ask("/app/contract/html/")
    equal("a page", (page.status, page.headers["content-type"]), (200, "text/html; charset=utf-8"))
    check(
        "its scripts may run, those of other hosts not",
        "script-src 'self' 'unsafe-inline'" in page.headers["content-security-policy"],
    )
    equal("the page of a folder", server.ask("/app/contract/html/parts/").text, "part\n")
    equal(
        "a folder without /",
        [(answer.status, answer.headers["location"]) for answer in [server.ask("/app/contract/html/parts")]],
        [(302, "./parts/")],
    )
    equal("a picture", server.ask("/app/contract/html/mark.svg").headers["content-type"], "image/svg+xml")
    types = {
        "css": "text/css; charset=utf-8",
        "js": "text/javascript; charset=utf-8",
        "map": "application/json",
        "png": "image/png",
        "gif": "image/gif",
        "json": "application/json",
        "txt": "text/plain; charset=utf-8",
    }
    equal(
        "types of files",
        {end: server.ask(f"/app/contract/html/file.{end}").headers["content-type"] for end in types},
        types,
    )
    outside = [
        "/app/contract/html/../scripts/http.js",
        "/app/contract/html/%2e%2e/scripts/http.js",
        "/app/contract/html/..%2fscripts%2fhttp.js",
        "/app/contract/html/link",
        "/app/contract/scripts/http.js",
    ]
    equal("nothing else of the folder", [server.ask(path).status for path in outside], [404] * 5)
    equal("a description of requests", server.ask("/app/contract/api/api.yml").text, "openapi: 3.0.1\n")
    equal("the explorer shows it", server.ask("/app/contract/api/").headers["location"], "../../../api/?app=contract")
    equal("status", [server.ask(f"/app/{name}/status").status for name in ["contract", "none"]], [200, 404])


def check_lists(server):
    apps = server.json("/apps/json")
    equal(
        "applications",
        apps["contract"],
        {
            "entry": "/html/",
            "api": "/api/",
            "scripts": ["functions.js", "http.js", "language.js"],
            "version": "2.5",
            "author": "Weir",
            "description": "What the language of scripts has",
        },
    )
    state = server.json("/scripts/json")["contract~http.js"]
    equal("a script", [state[name] for name in ["alive", "gracefulExit", "requestsLost"]], [True, False, 0])
    check("its last exception has file and line", "scripts/http.js:5" in state["fault"], state["fault"])
    check(
        "a script has less than 10 MB of its own",
        own_megabytes(server, "contract~http.js") < 10,
        lambda: own_megabytes(server, "contract~http.js"),
    )


def own_megabytes(server, script):
    """Memory that the script's process shares with nobody."""
    for process in children(server.process.pid):
        if script.partition("~")[2] in pathlib.Path(f"/proc/{process}/cmdline").read_text():
            text = pathlib.Path(f"/proc/{process}/smaps_rollup").read_text()
            return sum(int(line.split()[1]) for line in text.splitlines() if line.startswith("Private_Dirty")) / 1000
    return None


def test_contract():
    with temporary_directory() as folder:
        apps, data = pathlib.Path(folder, "apps"), pathlib.Path(folder, "data")
        shutil.copytree(pathlib.Path(__file__).with_name("apps"), apps, ignore=shutil.ignore_patterns("faults"))
        (apps / "contract/html/link").symlink_to("/etc/passwd")
        for end in ["css", "js", "map", "png", "gif", "json", "txt"]:
            (apps / f"contract/html/file.{end}").write_text("{}")
        heard = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        heard.bind(("127.0.0.1", 0))
        own = pathlib.Path(folder, "own.js")
        own.write_text("setHttpHandler(request => [scriptdir(), request.path]);\n")
        options = [
            *BRIEF_DEMO,
            f"-Dscript.file={own}",
            "--apps-dir",
            apps,
            "--data-dir",
            data,
            "-Dcontract.number=5",
            "-Dcontract.empty=",
            f"-Dcontract.syslog={heard.getsockname()[1]}",
            "--bgp-start",
            "--bgp-port",
            "0",
            "--bgp-address",
            "127.0.0.1",
        ]
        with serving(*options) as server:
            check_findings(server, "language.js")
            heard.settimeout(60)
            message = heard.recv(1000).decode()
            check("syslog", message.startswith("<189>1 ") and message.endswith(' {"name":"contract"}'), message)
            wait_until(
                "all scripts run",
                lambda: all(
                    server.ask(path).status == 200
                    for path in [
                        SCRIPT + "/json",
                        "/app/shared/scripts/first.js/json",
                        "/app/shared/scripts/second.js/json",
                    ]
                ),
                30.0,
            )
            check_requests(server)
            check_pages(server)
            check_lists(server)
            wait_equal(
                "scripts of one application share values",
                lambda: server.ask("/app/shared/scripts/second.js/json").json,
                ["first", None],
                30.0,
            )
            state = check_findings(server, "functions.js", lambda state: state["isDone"])
            figure("ticks until all was there", state["ticks"])
            equal("all is well", server.ask("/status").status, 200)
            equal(
                "a script without an application",
                server.ask("/script/own.js/a/json").json,
                [str(own.parent.resolve()), ["a"]],
            )
            # A changed file is loaded without a restart of anything else.
            before = server.json("/scripts/json")["contract~http.js"]["requestsReceived"]
            (apps / "shared/scripts/second.js").write_text("setHttpHandler(() => 'changed');\n")
            wait_equal(
                "a changed script is loaded",
                lambda: server.ask("/app/shared/scripts/second.js/json").text,
                '"changed"',
                20.0,
            )
            check("others went on", server.json("/scripts/json")["contract~http.js"]["requestsReceived"] >= before)
            processes = children(server.process.pid)
        wait_equal("scripts end with the server", lambda: [process for process in processes if is_running(process)], [])
        with serving(*options) as server:
            equal("what scripts store is there after a restart", check_findings(server, "functions.js")["runs"], 2)
