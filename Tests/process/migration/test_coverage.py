"""Every route, property and script function in the reference of sFlow-RT is either implemented or in the migration
page's table."""

import json
import os
import re
import subprocess

import pytest
from weirtest import ROOT, SHARED, check, equal, serving, wait_until, weir

PAGE = (ROOT / "deploy/docs/migration.md").read_text().partition("## What sFlow-RT has and Weir does not")[2]
LISTED = {
    name for row in PAGE.splitlines() if row.startswith("|") for name in re.findall(r"`([^`]+)`", row.split("|")[1])
}


def reference(name):
    if not (path := SHARED / "reference" / name).exists():
        pytest.skip(f"no {name} in WEIR_SHARED")
    return path.read_text()


def first_cells(text):
    return [re.split(r"(?<!\\)\|", row)[1] for row in text.splitlines() if row.startswith("| `")]


def compare(kind, known, minimum, listed, is_implemented):
    check(f"the reference has at least {minimum} {kind}", len(known) >= minimum, sorted(known))
    equal(
        f"{kind} that are neither implemented nor listed",
        sorted(one for one in known - listed if not is_implemented(one)),
        [],
    )
    equal(f"{kind} that are listed although implemented", sorted(one for one in listed if is_implemented(one)), [])


def test_routes(server):
    def normal(path):
        return re.sub(r"\{[^}]*\}", "{}", path)

    # The last sections have examples only.
    text = reference("rest-api.md").partition("## 14.")[0].replace("…/export.js", "/app/prometheus/scripts/export.js")
    text = re.sub(r"```.*?```", "", text, flags=re.DOTALL).replace("{dpid or ALL}", "{dpid}").replace("/…", "/{}")
    known = set()
    for line in text.splitlines():
        for methods, path in re.findall(r"((?:(?:GET|PUT|DELETE|ANY)[ |/]*)*)(?<![\w/.}])(/[a-z][\w{}./-]*)", line):
            if methods or re.search(r"/(json|txt|html)$", path) and path.count("/") > 1:
                known |= {(method, normal(path)) for method in re.findall("GET|PUT|DELETE", methods) or ["GET"]}
    served = [
        (method.upper(), path)
        for path, operations in server.json("/api-docs")["paths"].items()
        for method in operations
    ]

    def matches(pattern, path):
        # The routes of installed applications must not stand in for built-in ones.
        if pattern.startswith("/app/{") != path.startswith("/app/{"):
            return False
        rest = r"\{(?:path|file|rest)\*?\}$" if pattern.startswith(("/app/", "/script/")) else "(?!)"
        expression = normal(re.sub(rest, ".+", pattern.removesuffix("/"))).replace("{}", "[^/]+")
        # The reference abbreviates several segments by one ellipsis.
        return any(re.fullmatch(expression, one) for one in (path, path.replace("/{}/html", "/{}/{}/html")))

    listed = {route for route in known if route[1] in map(normal, LISTED)}
    equal(
        "listed routes are in the reference",
        {path for _, path in listed},
        {normal(name) for name in LISTED if name.startswith("/")},
    )
    compare(
        "routes",
        known,
        80,
        listed,
        lambda route: any(method == route[0] and matches(pattern, route[1]) for method, pattern in served),
    )


def test_properties():
    # Section 10 has the properties of applications, which are passed on to them.
    text = reference("system-properties.md").partition("## 10.")[0]
    known = {name for cell in first_cells(text) for name in re.findall(r"`([\w.]+)`", cell)} | set(
        re.findall(r"`(RT[A-Z]+)`", text)
    )

    def is_implemented(name):
        # Unlike -Dname, an option must be a setting.
        arguments, variables = (
            ([], {name: "-Dhttp.log=no"}) if name.startswith("RT") else ([f"--{name.replace('.', '-')}="], {})
        )
        done = subprocess.run(
            [weir(), "serve", "--dump", *arguments],
            env=os.environ | variables,
            capture_output=True,
            text=True,
            check=False,
        )
        return "no effect" not in done.stderr and "unknown" not in done.stderr

    compare("properties", known, 45, {name for name in LISTED if re.fullmatch(r"[\w.]+", name)}, is_implemented)


def test_script_functions(directory):
    cells = first_cells(reference("javascript-api.md"))
    known = {
        name
        for cell in cells
        for name in re.findall(r"`([a-z]\w+)\(", cell) + re.findall(r"`(of[A-Z]\w+|\w+OfRule)`", cell)
    }
    listed = {name[:-2] for name in LISTED if name.endswith("()")}
    script = directory / "functions.js"
    script.write_text(
        f"setHttpHandler(() => {json.dumps(sorted(known | listed))}.filter(name => typeof globalThis[name] === 'function'));"
    )
    with serving("--sflow-port", "0", "--script-file", script) as server:
        defined = wait_until("the script responds", lambda: server.json("/script/functions.js/json"))
    compare("functions", known, 70, listed, defined.__contains__)
