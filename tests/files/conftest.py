# SPDX-License-Identifier: MIT
import pytest

from installation import Installation
from storages import Bucket, Directory, SeaweedFS


@pytest.fixture(scope="session")
def weed(tmp_path_factory):
    with SeaweedFS(tmp_path_factory.mktemp("weed")) as server:
        yield server


@pytest.fixture
def site(tmp_path):
    site = Installation(tmp_path)
    yield site
    site.close()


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
