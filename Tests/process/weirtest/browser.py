"""A real browser for the tests: headless Chromium, controlled with the DevTools protocol through a pipe (no port, no library).

    with browsing() as browser:
        page = browser.page(width=1280)
        page.go(url)
        page.wait("the table has rows", "document.querySelectorAll('tbody tr').length > 3")

All console messages, exceptions and failed requests of a page are recorded in `console`, so that a test can require that there are none.
With `records_requests`, a page also has the `urls`, `statuses` and `sizes` of all its requests, which costs a third more CPU time.
"""

import base64
import contextlib
import fcntl
import itertools
import json
import os
import pathlib
import select
import shutil
import subprocess
import tempfile
import time

from . import Late, Unmet, fairtime, polling_interval, wait_until

# The headless shell is Chromium without the browser's own interface, which takes several CPU seconds to start. Debian's wrapper
# script for it would not pass on a signal.
PROGRAMS = ["/usr/lib/chromium/chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"]
CHROMIUM = next(filter(None, map(shutil.which, PROGRAMS)), None)
MISSING = "chromium is not installed (Debian package chromium-headless-shell)"

# Returns the middle of an element, and intercepts the mouse events that miss it until `aimed.finish`, which says if any did.
AIM = """target => {
    scrollBy(0, target.getBoundingClientRect().y - innerHeight / 2);
    const box = target.getClientRects()[0], point = [box.x + box.width / 2, box.y + box.height / 2];
    if (!target.contains(document.elementFromPoint(...point))) return null;
    const guard = new AbortController();
    let hasMissed = false;
    for (const type of ['pointerdown', 'mousedown', 'pointerup', 'mouseup', 'click']) addEventListener(type, event => {
        hasMissed ||= event.isTrusted && !target.contains(event.target);
        if (hasMissed) { event.preventDefault(); event.stopImmediatePropagation(); }
        else if (type === 'click') guard.abort();
    }, {capture: true, signal: guard.signal});
    window.aimed = {finish() { guard.abort(); return hasMissed; }};
    return point;
}"""

OPTIONS = [
    "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run", "--remote-debugging-pipe",
    "--disable-background-networking", "--disable-component-update", "--disable-sync", "--hide-scrollbars",
    "--enable-precise-memory-info", "--js-flags=--expose-gc",
    # Fewer processes exchange fewer messages.
    "--enable-features=NetworkServiceInProcess2", "--in-process-gpu",
]


class BrowserError(Exception):
    """The browser's error for a command."""


class Browser:
    def __init__(self, directory):
        # The browser reads commands from descriptor 3 and writes answers to 4, each terminated by a zero byte.
        read_commands, self._commands = os.pipe()
        self._answers, write_answers = os.pipe()
        # The copies are above both targets, so that placing one cannot overwrite the other.
        copies = [fcntl.fcntl(end, fcntl.F_DUPFD_CLOEXEC, 5) for end in (read_commands, write_answers)]

        def place_pipes():
            os.dup2(copies[0], 3)
            os.dup2(copies[1], 4)

        self._log = pathlib.Path(directory, "browser.log")
        with self._log.open("wb") as log:
            self.process = subprocess.Popen(
                [CHROMIUM, *OPTIONS, f"--user-data-dir={directory}/profile", "about:blank"], stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, close_fds=False,
                preexec_fn=place_pipes)  # noqa: PLW1509 (between fork and exec it only moves descriptors)
        for descriptor in (read_commands, write_answers, *copies):
            os.close(descriptor)
        self._numbers = itertools.count(1)
        self._buffer = b""
        self._results = {}
        self._pages = {}

    def page(self, width=1280, height=900, dark=False, records_requests=False):
        target = self.command("Target.createTarget", {"url": "about:blank"})["targetId"]
        session = self.command("Target.attachToTarget", {"targetId": target, "flatten": True})["sessionId"]
        page = self._pages[session] = Page(self, session, target, records_requests)
        page.prepare(width, height, dark)
        return page

    def command(self, method, parameters=None, session=None, seconds=30.0):
        number = next(self._numbers)
        message = {"id": number, "method": method, "params": parameters or {}}
        if session:
            message["sessionId"] = session
        data = json.dumps(message).encode() + b"\0"
        try:
            while data:
                data = data[os.write(self._commands, data):]
        except BrokenPipeError:
            raise self._ended() from None
        deadline = fairtime.now() + seconds
        while number not in self._results:
            self._receive(deadline, method)
        answer = self._results.pop(number)
        if "error" in answer:
            raise BrowserError(f"{method}: {answer['error'].get('message')}")
        return answer.get("result", {})

    def pump(self, seconds):
        """Processes the browser's messages for some seconds."""
        deadline = time.monotonic() + seconds
        while (left := deadline - time.monotonic()) > 0:
            if select.select([self._answers], [], [], left)[0]:
                self._receive(fairtime.now() + 1, "pump")

    def _receive(self, deadline, what):
        while not select.select([self._answers], [], [], 0.2)[0]:
            if fairtime.now() > deadline:
                raise Late(f"the browser did not answer in time: {what}")
        data = os.read(self._answers, 1 << 20)
        if not data:
            raise self._ended()
        *messages, self._buffer = (self._buffer + data).split(b"\0")
        for message in map(json.loads, messages):
            if "id" in message:
                self._results[message["id"]] = message
            elif page := self._pages.get(message.get("sessionId")):
                page.take(message["method"], message["params"])

    def _ended(self):
        return BrowserError(f"the browser has ended with status {self.process.poll()}: {self._log.read_text(errors='replace')[-2000:]}")

    def close(self):
        with contextlib.suppress(BrowserError, Late, OSError):
            self.command("Browser.close", seconds=5)
        try:
            self.process.wait(5)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait(5)
        os.close(self._commands)
        os.close(self._answers)


class Page:
    def __init__(self, browser, session, target, records_requests):
        self._browser, self._session, self._target = browser, session, target
        self._records_requests = records_requests
        self._request_urls = {}
        self._clear_records()

    def _clear_records(self):
        self.console = []
        # Otherwise these do not exist, so that a check of them cannot pass for lack of records.
        if self._records_requests:
            self.urls, self.sizes, self.statuses = [], {}, {}

    def command(self, method, parameters=None, seconds=30.0):
        return self._browser.command(method, parameters, self._session, seconds)

    def prepare(self, width, height, dark):
        for domain in ["Page", "Runtime", "Log", "HeapProfiler"]:
            self.command(f"{domain}.enable")
        if self._records_requests:
            self.command("Network.enable")
            # Every page loads as if it were the first one.
            self.command("Network.setCacheDisabled", {"cacheDisabled": True})
        self.look(width, height, dark)

    def look(self, width, height=900, dark=False, scale=1):
        """Sets the size in CSS pixels and the colour scheme."""
        self.command("Emulation.setDeviceMetricsOverride", {
            "width": width, "height": height, "deviceScaleFactor": scale, "mobile": False})
        self.command("Emulation.setEmulatedMedia", {
            "features": [{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}]})

    def take(self, method, event):
        if method == "Runtime.consoleAPICalled" and event["type"] in ("error", "warning", "assert"):
            self.console.append(event["type"] + ": " + " ".join(str(a.get("value", a.get("description"))) for a in event["args"]))
        elif method == "Runtime.exceptionThrown":
            details = event["exceptionDetails"]
            self.console.append("exception: " + details.get("exception", {}).get("description", details["text"]))
        elif method == "Log.entryAdded" and event["entry"]["level"] in ("error", "warning"):
            self.console.append(f"{event['entry']['source']}: {event['entry']['text']} {event['entry'].get('url', '')}")
        elif method == "Network.requestWillBeSent":
            self.urls.append(event["request"]["url"])
            self._request_urls[event["requestId"]] = event["request"]["url"]
        elif method == "Network.responseReceived":
            self.statuses[self._request_urls.get(event["requestId"])] = event["response"]["status"]
        elif method == "Network.loadingFinished":
            url = self._request_urls.get(event["requestId"])
            self.sizes[url] = event["encodedDataLength"]

    def go(self, url, seconds=10.0):
        """Loads an address, and deletes the records of the previous page."""
        self._clear_records()
        answer = self.command("Page.navigate", {"url": url})
        if answer.get("errorText"):
            raise BrowserError(f"{url}: {answer['errorText']}")
        self.wait("the page is loaded", "document.readyState === 'complete' && location.href !== 'about:blank'", seconds)

    def value(self, expression, seconds=30.0):
        """The JSON value of an expression in the page; a promise is awaited."""
        answer = self.command(
            "Runtime.evaluate", {"expression": expression, "returnByValue": True, "awaitPromise": True}, seconds)
        if "exceptionDetails" in answer:
            raise BrowserError(f"{expression}: {answer['exceptionDetails']}")
        return answer["result"].get("value")

    def wait(self, what, expression, seconds=10.0):
        """The first true value of an expression, which is evaluated repeatedly."""
        began, deadline = time.monotonic(), fairtime.now() + seconds
        while True:
            try:
                if value := self.value(f"(() => {{ try {{ return {expression} }} catch {{ return null }} }})()"):
                    return value
            except BrowserError:
                pass  # between two pages there is nothing to evaluate in
            if fairtime.now() > deadline:
                raise Unmet(f"not within {seconds} s: {what}; console {self.console}; the page says {self.text()[:1500]!r}")
            self._browser.pump(polling_interval(began))

    def text(self):
        return self.value("document.body ? document.body.innerText : ''")

    def type(self, selector, text):
        """Types into a field; the page sees single keys."""
        self.value(f"(() => {{ const e = document.querySelector({json.dumps(selector)}); e.focus(); e.select?.(); }})()")
        self.command("Input.insertText", {"text": text})

    def press(self, key, code=0):
        for kind in ("keyDown", "keyUp"):
            self.command("Input.dispatchKeyEvent", {
                "type": kind, "key": key, "code": key, "windowsVirtualKeyCode": code, **({"text": "\r"} if key == "Enter" and kind == "keyDown" else {})})

    def mouse(self, kind, x, y):
        self.command("Input.dispatchMouseEvent", {"type": kind, "x": x, "y": y, "button": "left", "clickCount": 1})

    def click(self, selector):
        """A real click in the middle of the first element that matches."""
        self.click_element(selector, f"document.querySelector({json.dumps(selector)})")

    def click_element(self, what, expression):
        """Waits until the element that an expression returns is visible and not covered, and clicks it. A live page can move
        it between aiming and clicking: the page then sees nothing of that click, and the mouse aims again."""
        def hits():
            x, y = self.wait(f"{what} can be clicked", f"({AIM})({expression})", 30)
            self.mouse("mousePressed", x, y)
            self.mouse("mouseReleased", x, y)
            try:
                return not self.value("window.aimed?.finish()")
            except BrowserError:
                return True  # the click has led to another page
        wait_until(f"{what} stays in place for a click", hits, 30)

    def heap_bytes(self):
        """Size of the heap after a garbage collection."""
        self.command("HeapProfiler.collectGarbage")
        return self.command("Runtime.getHeapUsage")["usedSize"]

    def screenshot(self, path, whole=False):
        parameters = {"format": "png"}
        if whole:
            size = self.command("Page.getLayoutMetrics")["cssContentSize"]
            parameters |= {"captureBeyondViewport": True, "clip": {
                "x": 0, "y": 0, "width": size["width"], "height": size["height"], "scale": 1}}
        data = self.command("Page.captureScreenshot", parameters)["data"]
        with open(path, "wb") as file:
            file.write(base64.b64decode(data))

    def pump(self, seconds):
        self._browser.pump(seconds)

    def close(self):
        self._browser.command("Target.closeTarget", {"targetId": self._target})


def started(directory):
    """A browser that responds. One that exits before it has seen a page says nothing about Weir, and gets a second try."""
    browser = Browser(tempfile.mkdtemp(dir=directory))
    try:
        browser.command("Browser.getVersion")
    except (BrowserError, Late) as error:
        print(f"Restarting the browser: {error}")
        browser.close()
        return Browser(tempfile.mkdtemp(dir=directory))
    return browser


@contextlib.contextmanager
def browsing():
    """A browser that is always ended at the end."""
    with tempfile.TemporaryDirectory(prefix="weir-browser-", ignore_cleanup_errors=True) as directory:
        browser = started(directory)
        try:
            yield browser
        finally:
            browser.close()
