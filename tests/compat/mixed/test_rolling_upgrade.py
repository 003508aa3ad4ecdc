# SPDX-License-Identifier: MIT
"""A rolling upgrade from the last release under load, on each shared store. The steps are in rolling.py."""
import sys
from pathlib import Path

import pytest
from harness import Site

LIMIT_S = 600


@pytest.fixture(scope="module")
def upgrades(request, tmp_path_factory):
    """An upgrade mostly waits, so those of all selected stores run at once."""
    kinds = [item.callspec.params["kind"] for item in request.session.items if item.module is request.module]
    with Site(tmp_path_factory.mktemp("rolling")) as site:
        yield {kind: site.spawn(sys.executable, "-B", Path(__file__).with_name("rolling.py"), kind, merge=True)
               for kind in kinds}


@pytest.mark.parametrize("kind", ["postgres", "redis", "raft"])
def test_a_rolling_upgrade_loses_and_repeats_nothing(upgrades, kind):
    assert upgrades[kind].wait(LIMIT_S) == 0, upgrades[kind].log()
