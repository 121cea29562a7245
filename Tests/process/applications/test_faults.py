"""Faults of scripts harm nobody else: one that loops, one that takes memory without end, exceptions while loading, in a
handler and in a callback, and processes that are killed. Datagrams are taken in and queries answered meanwhile."""

import shutil

import pytest
from weirtest import *
from weirtest.threads import children

pytestmark = pytest.mark.timeout(240)

LIMITS = ["--apps-seconds-max", "1", "--apps-memory-max", "100M", "--apps-bgp", "no"]
CALLS = "/app/faults/scripts/calls.js"


def test_faults():
    with temporary_directory() as folder:
        apps = pathlib.Path(folder, "apps")
        for name in ["faults", "shared"]:
            shutil.copytree(pathlib.Path(__file__).parent / "apps" / name, apps / name)
        with serving(*BRIEF_DEMO, "--apps-dir", apps, *LIMITS) as server:

            def state(script="faults~calls.js"):
                return server.json("/scripts/json").get(script, {})

            wait_until("the scripts run", lambda: server.ask(CALLS + "/json").status == 200, 30.0)

            wait_equal(
                "a script that fails while it is loaded has ended",
                lambda: state("faults~load.js").get("alive"),
                False,
                20.0,
            )
            error = state("faults~load.js")["error"]
            check("with file and line", error.startswith("scripts/load.js:3: ReferenceError"), error)
            wait_equal(
                "one without handlers is done",
                lambda: [state("faults~once.js").get(name) for name in ["alive", "gracefulExit", "error"]],
                [False, True, None],
                20.0,
            )
            equal(
                "and the server says so",
                [server.ask(path).status for path in ["/status", "/app/faults/status", "/app/shared/status"]],
                [503, 503, 200],
            )

            for where in ["tick", "callback"]:
                before = state()["faults"]
                server.ask(f"{CALLS}/plan/{where}/json")
                wait_until(f"an exception in a {where} is noted", lambda: state()["faults"] > before, 20.0)
                check(
                    "and the script goes on",
                    f"a {where} fails" in state()["fault"] and state()["alive"],
                    state()["fault"],
                )
            ticks = server.ask(CALLS + "/json").json
            wait_until("its ticks go on", lambda: server.ask(CALLS + "/json").json > ticks)

            equal("a script that may not change BGP fails there", server.ask(CALLS + "/neighbour/json").status, 500)
            check("and its fault names the setting", "--apps-bgp no" in state()["fault"], state()["fault"])

            datagrams = server.analyzer()["sFlowDatagramsReceived"]
            results = []
            looping = threading.Thread(target=lambda: results.append(server.ask(CALLS + "/loop/json")))
            looping.start()
            times = []
            while looping.is_alive():
                began = fairtime.now()
                server.json("/metric/ALL/max:ifinutilization/json")
                equal(
                    "another script answers", server.ask("/app/shared/scripts/first.js/json").text, '"first"'
                ) if not times else None
                times.append(fairtime.now() - began)
                time.sleep(0.05)
            equal("a loop without an end is ended", results[0].status, 500)
            check("the log says where", "scripts/calls.js:11" in state()["fault"], state()["fault"])
            check("queries were answered meanwhile", len(times) > 3 and max(times) < 1, times)
            wait_until("datagrams, too", lambda: server.analyzer()["sFlowDatagramsReceived"] > datagrams)
            equal("the script goes on", [server.ask(CALLS + "/json").status, state()["restarts"]], [200, 0])

            resident = server.resident_megabytes()
            equal("a heap without an end is ended", server.ask(CALLS + "/heap/json").status, 503)
            wait_until("and the script is started again", lambda: server.ask(CALLS + "/json").status == 200, 30.0)
            equal("once", state()["restarts"], 1)

            process = next(
                child
                for child in children(server.process.pid)
                if "calls.js" in pathlib.Path(f"/proc/{child}/cmdline").read_text()
            )
            os.kill(process, signal.SIGKILL)
            wait_until("a killed script is noticed", lambda: state()["restarts"] == 2, 20.0)
            wait_until("and started again", lambda: server.ask(CALLS + "/json").status == 200, 30.0)
            check(
                "the server has not grown by it",
                server.resident_megabytes() < resident + 30,
                server.resident_megabytes(),
            )
