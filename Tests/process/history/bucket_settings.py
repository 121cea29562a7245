"""The options and credentials for the `bucket` fixture. Importing `credentials` applies it to every test of a file."""

import urllib.parse

import pytest
from weirtest.buckets import ACCESS_KEY, SECRET_KEY

PREFIX = urllib.parse.quote("site 1/a+b&c=d:é'~")


@pytest.fixture(autouse=True)
def credentials(monkeypatch):
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", ACCESS_KEY)
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", SECRET_KEY)
    monkeypatch.delenv("AWS_SESSION_TOKEN", raising=False)


def options(port, directory, interval=1):
    url = f"http://127.0.0.1:{port}/history/{PREFIX}"
    return ["--history-bucket", url, "--history-bucket-interval", interval, "--history-dir", directory]
