#!/usr/bin/env python3
"""Takes the screenshots of the manual with a built program. A scene that fails leaves its files unchanged."""

import argparse
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time
import traceback
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process"))
from alerts.support import hooks
from applications.exchange import MEMBERS, SCRIPT, TOPOLOGY, trading
from weirtest import ROOT, Server, running, serving, temporary_directory, wait_until
from weirtest.browser import CHROMIUM, MISSING, Browser, browsing
from weirtest.console import Console
from weirtest.faults import simulate_faults
from weirtest.switches import replayed
from weirtest.tables import Peer

SCREEN, PHONE = 1280, 390
LOOPBACK = ["--http-hostname", "127.0.0.1"]
# Charts are drawn in the frame after their data has arrived.
TWO_FRAMES = "new Promise(resolve => requestAnimationFrame(() => requestAnimationFrame(resolve)))"


class Camera:
    def __init__(self, browser: Browser, work: pathlib.Path) -> None:
        self.page, self.work = browser.page(), work

    def console(self, server: Server) -> Console:
        return Console(self.page, f"http://127.0.0.1:{server.http}/")

    def take(self, name: str, height: int = 900) -> None:
        """The name ends with the look: `light`, `dark` or `narrow`. A shorter page is not padded to the height."""
        width, is_dark = PHONE if name.endswith("narrow") else SCREEN, name.endswith("dark")
        self.page.look(width, height, is_dark)
        self.page.wait(f"{name} has loaded", "!document.querySelector('[aria-busy=true], .outdated')", 60)
        content = self.page.value("scrollTo(0, 0), Math.ceil(document.body.getBoundingClientRect().height)")
        self.page.look(width, min(height, content), is_dark)
        self.page.mouse("mouseMoved", 0, 0)
        self.page.pump(0.3)
        self.page.value(TWO_FRAMES)
        if self.page.console:
            raise RuntimeError(f"{name}: the browser reports {self.page.console}")
        self.page.screenshot(self.work / f"{name}.png")
        self.page.look(SCREEN)


def put(server: Server, path: str, document: object) -> None:
    response = server.ask(path, "PUT", body=json.dumps(document))
    if response.status >= 300:
        raise RuntimeError(f"PUT {path}: {response.status} {response.text}")


def demo(camera: Camera) -> None:
    with serving("--demo", *LOOPBACK, ready_seconds=120) as server, hooks() as receiver:
        wait_until("the demo has its past", lambda: server.analyzer()["jobs"].get("demo-history", {}).get("runs"), 300)
        console = camera.console(server)
        console.open()
        console.click("main button", "Dismiss")
        console.wait_text("#talkers", "bit/s")
        camera.take("overview-light", 1150)
        camera.take("overview-narrow", 700)
        console.open("flows.html?keys=source,service,destination&view=sankey")
        console.wait_text("#flows", "bit/s")
        camera.take("sankey-light", 950)
        console.open("capacity.html?period=30d")
        console.wait_text("#figures", "bit/s")
        camera.take("capacity-light", 1150)

        slack = {"url": receiver.url("noc"), "format": "slack", "problems": "warning", "attacks": True}
        put(server, "/notification/noc/json", slack)
        server.ask("/notification/noc/test/json", "POST")
        busy = {"metric": "ifoututilization", "value": 80, "duration": 300, "notify": ["noc"]}
        put(server, "/threshold/busy-links/json", busy)
        start = 1000 * (int(time.time()) // 3600 + 12) * 3600
        mute = {"switches": ["spine1"], "start": start, "end": start + 7_200_000, "comment": "Software upgrade"}
        put(server, "/mute/maintenance/json", mute)
        console.open("settings.html")
        camera.take("settings-light")


def faults(camera: Camera) -> None:
    planted = "saturation:start=660,link-down:start=300:duration=120,ecmp-imbalance:start=540"
    full, *_ = simulate_faults(camera.work / "faults.pcap", "--rate", 2000, "--duration", 900, "--fault", planted)
    with replayed(camera.work / "faults.pcap", *LOOPBACK) as server:
        console = camera.console(server)
        console.open("incidents.html")
        console.wait_text("#incidents", "down")
        camera.take("incidents-light")
        console.search(f"{full['node']} {full['port']}", leads_to="port.html")
        console.wait_text("#out-flows", "bit/s")
        camera.take("port-dark", 1250)
        console.open("ecmp.html?from=-5m")
        camera.take("ecmp-dark", 560)


def pods(camera: Camera) -> None:
    options = "--pods 4 --rate 800000 --polling 60 --duration 320 --fault link-down:start=200"
    simulate_faults(camera.work / "pods.pcap", *options.split())
    with replayed(camera.work / "pods.pcap", *LOOPBACK) as server:
        console = camera.console(server)
        console.open("topology.html")
        console.wait_text("#map-incidents", "down")
        camera.take("topology-light", 1080)


def job(camera: Camera) -> None:
    options = "--gpu --gpu-rails 2 --rate 400000 --polling 10 --duration 300 --fault pfc:start=180"
    [fault] = simulate_faults(camera.work / "gpu.pcap", *options.split())
    with replayed(camera.work / "gpu.pcap", *LOOPBACK) as server:
        console = camera.console(server)
        console.open("jobs.html")
        console.click("#jobs a", row="slowed", leads_to="job.html")
        console.wait_text("#verdict", "Slowed", fault["node"])
        camera.take("job-light", 1310)


def simulated_links() -> dict[str, dict[str, str]]:
    """The cabling of `weir simulate`, without which the page warns that it may miss attacks."""
    return {
        f"{leaf}-{spine}": {
            "node1": f"leaf{leaf}",
            "port1": f"swp{48 + spine}",
            "node2": f"spine{spine}",
            "port2": f"swp{leaf}",
        }
        for leaf in range(1, 5)
        for spine in (1, 2)
    }


def protection(camera: Camera) -> None:
    bgp = ["--bgp-start", "--bgp-address", "127.0.0.1", "--bgp-port", 0]
    with serving("--sflow-port", 0, *LOOPBACK, *bgp) as server:
        put(server, "/bgp/neighbor/edge1/json", {"address": "127.0.0.9", "as": 65000})
        put(server, "/topology/json", {"links": simulated_links()})
        put(server, "/protection/json", {"groups": {"web": {"prefixes": ["10.1.4.0/24"]}}, "mode": "ask"})
        with running("simulate", "--target", f"127.0.0.1:{server.sflow}", "--attack", "ntp"):
            console = camera.console(server)
            console.open("protection.html")
            console.wait_text("#attacks", "awaiting approval", seconds=120)
            router = Peer(int(server.ready["bgp"]), 65000, "127.0.0.9", flowspec=True)
            # The chart needs some seconds of the attack.
            camera.page.pump(10)
            camera.take("protection-narrow", 700)
            console.click("#attacks button", "Mitigate")
            console.confirm("Mitigate")
            console.wait_text("#attacks", "sent to edge1")
            console.wait_text("#attack-banner", "Mitigation: active")
            camera.take("protection-light")
            router.close()


def exchange(camera: Camera) -> None:
    with serving("--sflow-port", 0, *LOOPBACK, "--apps-dir", ROOT / "deploy/apps") as server:
        put(server, "/topology/json", TOPOLOGY)
        wait_until("the script runs", lambda: server.ask(f"{SCRIPT}summary/json").status == 200, 60)
        put(server, f"{SCRIPT}members/json", MEMBERS)
        with trading(server):
            # The application records its charts as time passes.
            camera.page.pump(40)
            camera.page.go(f"http://127.0.0.1:{server.http}/app/exchange/html/")
            console = camera.console(server)
            console.click("#members button", "Network 64503")
            console.wait_text("#partners", "64501")
            console.wait_text("#kinds", "IPv6")
            camera.take("exchange-light", 930)


SCENES: dict[str, Callable[[Camera], None]] = {
    scene.__name__: scene for scene in [demo, faults, pods, job, protection, exchange]
}


def record(scene: Callable[[Camera], None], folder: pathlib.Path) -> None:
    with temporary_directory() as name, browsing() as browser:
        work = pathlib.Path(name)
        scene(Camera(browser, work))
        for path in sorted(work.glob("*.png")):
            target = folder / path.name
            # A palette makes a file a third as large. Dithering would add noise to the plain areas.
            subprocess.run(["pngquant", "--force", "--nofs", "--strip", "--output", target, path], check=True)
            print(f"{target}: {target.stat().st_size // 1000} kB", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("executable")
    parser.add_argument("--only", action="append", choices=SCENES, help="a scene to take; by default all")
    parser.add_argument("--output", type=pathlib.Path, default=ROOT / "deploy/docs/screenshots", metavar="FOLDER")
    arguments = parser.parse_args()
    os.environ["WEIR"] = shutil.which(arguments.executable) or parser.error(f"{arguments.executable} is not executable")
    if not CHROMIUM:
        parser.error(MISSING)
    if not shutil.which("pngquant"):
        parser.error("pngquant is not installed (Debian package pngquant)")
    arguments.output.mkdir(parents=True, exist_ok=True)
    failed = []
    for name in arguments.only or SCENES:
        try:
            record(SCENES[name], arguments.output)
        except Exception:  # The other scenes are independent of this one.
            traceback.print_exc()
            failed.append(f"--only {name}")
    if failed:
        sys.exit(f"Some scenes failed. To repeat them, add: {' '.join(failed)}")


if __name__ == "__main__":
    main()
