# SPDX-License-Identifier: MIT
import pytest

from rig import Site


@pytest.fixture
def site(tmp_path):
    with Site(tmp_path) as site:
        yield site


@pytest.fixture
def secure(site):
    return site.secure()
