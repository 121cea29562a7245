"""Helpers for tests that call etcd's API themselves."""

import base64
import shutil

import pytest

needs_etcd = pytest.mark.skipif(not shutil.which("etcd"), reason="etcd is not installed")


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def enable_users(etcd, password):
    prefix = {
        "permType": "READWRITE",
        "key": base64.b64encode(b"/weir/").decode(),
        "range_end": base64.b64encode(b"/weir0").decode(),
    }
    for name in "root", "weir":
        etcd.call("/v3/auth/user/add", {"name": name, "password": password})
        etcd.call("/v3/auth/role/add", {"name": name})
        etcd.call("/v3/auth/user/grant", {"user": name, "role": name})
    etcd.call("/v3/auth/role/grant", {"name": "weir", "perm": prefix})
    assert "header" in etcd.call("/v3/auth/enable", {})
