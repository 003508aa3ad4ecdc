# SPDX-License-Identifier: MIT
"""The fixture that all tests of the two releases share."""
import pytest
from harness import Site


@pytest.fixture
def site(tmp_path_factory):
    """The directory has a short name, because the path of a socket is limited."""
    with Site(tmp_path_factory.mktemp("s")) as site:
        yield site
