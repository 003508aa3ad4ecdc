# SPDX-License-Identifier: MIT
import os

import pytest

from installation import Installation
from storages import Bucket, Directory, SeaweedFS


def pytest_configure(config):
    config.addinivalue_line("markers", "on_both: always run in a directory and on S3")


def pytest_collection_modifyitems(items):
    """Unless BOTH is set, only the tests of code that differs between the storages are repeated on S3."""
    items[:] = [item for item in items
                if os.environ.get("BOTH") or "[s3" not in item.name or item.get_closest_marker("on_both")]


@pytest.fixture(scope="session")
def weed(tmp_path_factory):
    with SeaweedFS(tmp_path_factory.mktemp("weed")) as server:
        yield server


@pytest.fixture
def site(tmp_path):
    with Installation(tmp_path) as site:
        yield site


@pytest.fixture
def directory(tmp_path):
    return Directory(tmp_path / "files")


@pytest.fixture
def s3(weed):
    return Bucket(weed)


@pytest.fixture(params=["directory", "s3"])
def storage(request):
    return request.getfixturevalue(request.param)


@pytest.fixture
def api(site, storage):
    return site.serve(storage)
