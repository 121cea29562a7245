"""Lists the API's operations, and sends requests with curl."""

import re
import subprocess
import urllib.parse


def operations(server, headers):
    """Method, path pattern, a path with example values, and the description of each route."""
    for pattern, methods in server.ask("/api-docs", headers=headers).json["paths"].items():
        for method, description in methods.items():
            examples = {
                one["name"]: one.get("example", "x")
                for one in description.get("parameters", [])
                if one.get("in") == "path"
            }
            yield (
                method.upper(),
                pattern,
                re.sub(r"\{(\w+)\}", lambda name: urllib.parse.quote(examples[name[1]]), pattern),
                description,
            )


def curl(*arguments):
    return subprocess.run(
        ["curl", "-s", "-o", "/dev/null", "-w", "%{http_code} %{http_version}", *map(str, arguments)],
        capture_output=True,
        text=True,
        timeout=30,
        check=False,
    ).stdout
