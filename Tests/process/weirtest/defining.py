"""Gives a server definitions, at startup or through the API."""

import json

from weirtest import equal


def define(directory, **definitions):
    (file := directory / "define.json").write_text(json.dumps(definitions))
    return ["--define", file]


def put(server, path, body):
    response = server.ask(path, "PUT", body=json.dumps(body))
    equal(f"PUT {path}", (response.status, response.text), (204, ""))
    return " ".join(response.headers.get_all("warning") or [])
