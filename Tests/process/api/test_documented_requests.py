"""Runs every `curl` command of the Markdown pages unchanged with the simulated fabric: it must be answered, not with
nothing, and where the page shows the answer, with the same members.

No data leaves the machine: commands for other hosts are only counted, and flow records and forwarded datagrams are sent
to a socket of this test, whichever collectors a page names.
"""

from __future__ import annotations

import contextlib
import json
import pathlib
import re
import shlex
import socket
import subprocess
from collections.abc import Iterator
from typing import Any, NamedTuple

import pytest
from weirtest import FABRIC_DEMO, ROOT, Late, check, figure, serving, wait_until

pytestmark = pytest.mark.timeout(280)

# curl writes the status to standard error, so that the answer can go through a pipe as on the page.
SHELL = r"""curl() { command curl -sS -w '%{stderr}status=%{http_code}\n' "$@"; }
"""
OWN_HOST = re.compile(r"(?:http://)?localhost:8008\b")


class Request(NamedTuple):
    page: str
    line: int
    command: str
    shown: str | None  # the answer on the page, where there is one

    @property
    def is_for_this_machine(self) -> bool:
        """Only if this is certain: commands without an address, or with any other one, are not run."""
        addresses = [word for word in shlex.split(self.command) if OWN_HOST.match(word) or "://" in word]
        return bool(addresses) and all(OWN_HOST.match(address) for address in addresses)

    @property
    def changes(self) -> bool:
        return re.search(r"-X (PUT|POST|DELETE)\b", self.command) is not None


def pages() -> list[pathlib.Path]:
    """The pages that are in git or could be added, without those of packages in build folders."""
    listing = subprocess.run(
        ["git", "-C", ROOT, "ls-files", "--cached", "--others", "--exclude-standard", "*.md"],
        capture_output=True,
        text=True,
        check=False,
    )
    return [ROOT / name for name in sorted(listing.stdout.split()) if (ROOT / name).exists()]


def requests(page: pathlib.Path) -> Iterator[Request]:
    """The commands in a page's code blocks, with or without a prompt. An answer is in a JSON block right after that of
    its command."""
    text = page.read_text()
    blocks = list(re.finditer(r"^```(\w*)\n(.*?)^```\n", text, re.MULTILINE | re.DOTALL))
    for block, following in zip(blocks, [*blocks[1:], None]):
        is_answer = following is not None and following[1] == "json" and following.start() == block.end()
        commands = list(re.finditer(r"^ *(?:\$ )?(curl (?:.*\\\n)*.*)$", block[2], re.MULTILINE))
        for command in commands:
            line = text.count("\n", 0, block.start(2) + command.start()) + 1
            shown = following[2] if following and is_answer and command is commands[-1] else None
            yield Request(str(page.relative_to(ROOT)), line, command[1], shown)


def outline(answer: Any) -> Any:
    """Names and nesting of the members; of several rows only the first one counts."""
    if isinstance(answer, list):
        return [outline(answer[0])] if answer else []
    if isinstance(answer, dict):
        return {name: outline(value) for name, value in answer.items()}
    return None


def run(request: Request, port: int, collector: int) -> tuple[str, str]:
    """Returns the status and the output."""
    command = OWN_HOST.sub(f"http://localhost:{port}", request.command)
    command = re.sub(r'("ipfixCollectors": *)("[^"]*"|\[[^]]*\])', rf'\1"127.0.0.1:{collector}"', command)
    if request.changes and re.search("/(forwarding|tenant)/", command):
        command, hosts = re.subn(r'("(?:address|collectorAddress)": *)"[^"]*"', r'\1"127.0.0.1"', command)
        command, ports = re.subn(r'("(?:port|collectorPort)": *)\d+', rf"\g<1>{collector}", command)
        assert "DELETE" in command or hosts == ports > 0, "name the collector's address and port"
    done = subprocess.run(["bash", "-c", SHELL + command], capture_output=True, text=True, check=False)
    status = re.findall(r"^status=(\d+)$", done.stderr, re.MULTILINE)
    return (status[-1] if status else f"{done.returncode}: {done.stderr.strip()}"), done.stdout


def is_as_documented(request: Request, status: str, output: str) -> bool:
    if request.changes and request.shown is None:
        return status in ("200", "204")
    if request.shown is None:
        return status == "200" and output.strip() not in ("", "[]", "{}")
    shown = json.loads(request.shown)
    expected = str(shown["error"]["status"]) if "error" in shown else "200"
    return status == expected and output != "" and outline(json.loads(output)) == outline(shown)


def patiently(request: Request, port: int, collector: int) -> tuple[str, str]:
    """Repeats a request until the answer is as documented, because flows only appear after some seconds."""
    last = "", ""

    def answers() -> bool:
        nonlocal last
        last = run(request, port, collector)
        return request.changes or is_as_documented(request, *last)

    with contextlib.suppress(Late):
        wait_until("the answer is as documented", answers, 20)
    return last


def try_all(port: int, collector: int) -> None:
    elsewhere = 0
    for page in pages():
        for request in requests(page):
            if not request.is_for_this_machine:
                elsewhere += 1
                continue
            status, output = patiently(request, port, collector)
            check(
                f"{request.page}:{request.line}: {request.command.splitlines()[0][:100]}",
                is_as_documented(request, status, output),
                f"status {status}, {output[:500]!r}",
            )
    figure("requests_for_other_hosts", elsewhere)


def test_documented_requests() -> None:
    with (
        serving(*FABRIC_DEMO, "--http-hostname", "127.0.0.1") as server,
        socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as collector,
    ):
        collector.bind(("127.0.0.1", 0))
        wait_until(
            "the fabric is there", lambda: server.json("/metric/ALL/max:ifinutilization/json")[0]["metricN"] > 20, 60
        )
        try_all(server.http, collector.getsockname()[1])
