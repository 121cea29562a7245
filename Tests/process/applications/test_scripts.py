"""Single scripts: requests during loading, functions with real-world arguments, and limits that the engine alone cannot
enforce."""

from weirtest import *
from weirtest.scripts import SCRIPT, scripted
from weirtest.threads import children, is_running


def state(server):
    return server.json("/scripts/json").get("test.js", {})


def test_requests_wait_for_loading(directory):
    source = """
        const own = http2({url: '/script/test.js/json'}).status;
        while (!getFlow('go'));
        setHttpHandler(() => own);"""
    with scripted(directory, source, "--apps-seconds-max", "60") as server:
        connection = http.client.HTTPConnection("127.0.0.1", server.http, timeout=60)
        connection.request("GET", SCRIPT + "json")
        wait_until("the script has called itself", lambda: state(server).get("requestsReceived"), 30)
        server.ask("/flow/go/json", "PUT", body='{"value": "bytes"}')
        response = connection.getresponse()
        equal(
            "the client waits, but the script does not wait for itself",
            (response.status, response.read().strip()),
            (200, b"503"),
        )
        equal("an unknown script", server.ask("/script/other.js/json").status, 404)


def test_functions(directory):
    source = r"""
        baselineCreate('b', 100, 1, 1);
        const states = [10, 20, 30].map(value => baselineCheck('b', value));
        const accepted = setGroups('list', {bad: '192.0.2.0/24\r\n\r\n198.51.100.0/24\r\n'.split('\n')});
        setHttpHandler(({path, body}) => {
          if (path[0] === 'reject') throw 'bad_request: not today';
          return [states, baselineStatistics('b').mean, accepted, getGroups('list'), body];
        });"""
    with scripted(directory, source.encode("utf-8-sig")) as server:
        equal(
            "a script and a body with a byte order mark",
            server.ask(SCRIPT + "json", "PUT", body='"é"'.encode("utf-8-sig")).json,
            [["learning"] * 3, 20, True, {"bad": ["192.0.2.0/24", "198.51.100.0/24"]}, "é"],
        )
        response = server.ask(SCRIPT + "json", "PUT", body='"é"'.encode("latin-1"))
        check(
            "Latin-1 is refused", response.status == 400 and "request body is not UTF-8" in response.text, response.text
        )
        response = server.ask(SCRIPT + "reject/json")
        check("a status with a reason", response.status == 400 and "not today" in response.text, response.text)


def test_text_stays_on_one_line(directory):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as collector:
        collector.bind(("127.0.0.1", 0))
        collector.settimeout(60)
        source = rf"const text = 'a\nforged\r\x1b[2J\u2028é'; logWarning(text); syslog('127.0.0.1', {collector.getsockname()[1]}, 16, 5, text);"
        with scripted(directory, source) as server:
            equal("syslog", collector.recv(1000).decode().partition(" - - - ")[2], r"a\nforged\u000d\u001b[2J\u2028é")
            line = wait_until(
                "the message is logged", lambda: next((line for line in server.errors if "forged" in line), None)
            )
            check("the log", line.endswith(r"] a\nforged\r\u{1B}[2J\u{2028}é"), line)


def test_growth_in_short_calls(directory):
    source = "const all = []; setIntervalHandler(() => { if (all.length < 300) all.push(new Uint8Array(1 << 20).fill(1)); }, 0.01);"
    with scripted(directory, source, "--apps-memory-max", "128M") as server:
        error = wait_until("the script is stopped", lambda: state(server).get("error"), 60)
        check("by the memory limit", "memory limit of 128 MB" in error, error)


def test_endless_promises(directory):
    source = """setHttpHandler(({path}) => {
          if (path[0] === 'spin') (async () => { for (;;) await 0; })();
          if (path[0] === 'reject') (async () => { throw new Error('lost'); })();
          return 'ok';
        });"""
    with scripted(directory, source, "--apps-seconds-max", "1") as server:
        server.get(SCRIPT + "reject/json")
        fault = wait_until("a rejected promise is reported", lambda: state(server).get("fault"))
        check("with its location", "unhandled promise rejection" in fault and "test.js:3: Error: lost" in fault, fault)
        # JavaScriptCore 2.52 aborts the call; with older versions the process is restarted.
        check("an endless chain is stopped", server.ask(SCRIPT + "spin/json").status in (500, 503))
        wait_until("by the run time limit", lambda: any("run time limit" in line for line in server.errors))
        wait_until("and the script responds again", lambda: server.ask(SCRIPT + "json").status == 200, 30)
    with scripted(directory, "(async () => { for (;;) await 0; })();", "--apps-seconds-max", "1") as server:
        wait_equal("during loading it is a failure", lambda: server.ask("/status").status, 503, 30)
        equal("without a restart", [state(server)["alive"], state(server)["restarts"]], [False, 0])


def test_busy_script_ends_with_killed_server(directory):
    with scripted(
        directory, "logInfo('spinning'); (async () => { for (;;) await 0; })();", "--apps-seconds-max", "600"
    ) as server:
        wait_until("the script runs", lambda: any("spinning" in line for line in server.errors), 30)
        (script,) = children(server.process.pid)
    wait_equal("the script has ended", lambda: is_running(script), False)
    check("no process is left", not is_running(script))
