"""Faults of the simulated fabric alert with their port and its largest flows."""

from weirtest import *
from weirtest.faults import simulate_faults

from .support import QUIET, hooks, wait_idle


def test_faults_alert(directory):
    saturation, link = simulate_faults(
        directory / "fabric.pcap",
        "--duration",
        140,
        "--polling",
        5,
        "--rate",
        4000,
        "--elephants",
        0,
        "--mice",
        100,
        "--fault",
        "saturation:start=20:duration=35,link-down:start=40:duration=20",
    )
    with hooks() as hook:
        (directory / "definitions.json").write_text(
            json.dumps(
                {
                    "notifications": {
                        "noc": {"url": hook.url("noc"), "problems": "warning"},
                        "quiet": {"url": hook.url("quiet"), "problems": False},
                    },
                    "thresholds": {
                        "busy": {"metric": "ifoututilization", "value": 90, "notify": ["noc"], "duration": 5}
                    },
                }
            )
        )
        with serving(
            "--replay",
            directory / "fabric.pcap",
            "--replay-pace",
            "fast",
            "--replay-end",
            "hold",
            "--define",
            directory / "definitions.json",
            "--http-external-url",
            "https://weir.example.com/",
            **QUIET,
        ) as server:
            server.wait_line("replayed ", 100)
            wait_idle(server, 0)
    equal("only the subscribed destination is notified", list(hook.received), ["noc"])
    flows = {
        "{}:{} -> {}:{} tcp".format(*(flow.split(",")[index] for index in [0, 3, 1, 4]))
        for flow in saturation["flows"].split(";")
    }
    for name, fault in [("busy", saturation), ("saturation", saturation), ("link_down", link)]:
        ends = [(fault["node"], fault["port"]), (fault["peer"], fault["peerPort"])]
        messages = [
            body
            for body in hook.received["noc"]
            if body["name"] == name and (body["labels"].get("node"), body["labels"].get("port")) in ends
        ]
        first = messages[0] if messages else {}
        equal(
            f"{name} fires and is resolved",
            [body["status"] for body in messages if body["id"] == first["id"]],
            ["firing", "resolved"],
        )
        check(
            "during the fault",
            int(fault["begin"]) <= first["start"] <= int(fault["end"])
            and first["url"].startswith("https://weir.example.com/html/"),
            first,
        )
        if fault is saturation:
            equal("with the flows that fill the port", {flow["key"] for flow in first["topFlows"]}, flows)
