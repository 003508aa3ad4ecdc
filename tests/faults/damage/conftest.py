# SPDX-License-Identifier: MIT
import pytest

from rig import Site

pytest.register_assert_rewrite("damage", "raft_files")


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with Site(tmp_path_factory.mktemp("site")) as site:
        yield site
