"""Fixtures of the history tests."""

import pytest
from weirtest.buckets import seaweedfs
from weirtest.prerequisites import tool


@pytest.fixture
def bucket(directory):
    with seaweedfs(tool("weed") or pytest.skip("SeaweedFS is not installed"), directory / "seaweedfs") as bucket:
        yield bucket
