# SPDX-License-Identifier: MIT
import pytest

from rig import Site


@pytest.fixture
def site(tmp_path):
    site = Site(tmp_path)
    yield site
    site.close()
