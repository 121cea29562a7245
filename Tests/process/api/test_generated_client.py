"""Generates a client from /api-docs (PyPI: openapi-python-client), and uses it."""

import pathlib
import subprocess

import pytest
from alerts.support import QUIET, Switch, hooks, put, threshold
from weirtest import CACHE, serving
from weirtest.outbound import environment
from weirtest.scripts import LOOPBACK

# The generator's environment also has the client's dependencies.
PYTHON = pathlib.Path(CACHE, "openapi-python-client/bin/python")


def operations(document):
    return [operation for methods in document["paths"].values() for operation in methods.values()]


def test_operation_ids_and_media_types(server):
    document = server.json("/api-docs")
    names = [operation["operationId"].lower() for operation in operations(document)]
    assert [name for name in names if names.count(name) > 1] == []
    assert list(document["paths"]["/history/flows/{agents}/csv"]["get"]["responses"]["200"]["content"]) == ["text/csv"]


@pytest.mark.skipif(not PYTHON.exists(), reason="openapi-python-client is not installed")
def test_generated_client(directory):
    def run(*arguments):
        subprocess.run([PYTHON, *arguments], cwd=directory, env=environment(PYTHONPATH=directory), check=True)

    with hooks() as hook, serving(*LOOPBACK, **QUIET) as server, Switch(server.sflow) as switch:
        put(server, "/notification/noc/json", url=hook.url("noc"), problems=False)
        threshold(server, "noc")
        switch.fast = {1}
        url = f"http://127.0.0.1:{server.http}"
        # The hooks only format the code.
        (directory / "config.yml").write_text("post_hooks: []")
        options = [f"--url={url}/api-docs", "--config=config.yml", "--meta=none", "--fail-on-warning"]
        run("-m", "openapi_python_client", "generate", *options)
        modules = list(directory.glob("weir_client/api/*/[a-z]*.py"))
        assert len(modules) == len(operations(server.json("/api-docs")))
        hook.wait("noc", 1)
        run(pathlib.Path(__file__).with_name("use_generated_client.py"), url, hook.url("teams"))
        assert len(hook.received["teams"]) == 1
