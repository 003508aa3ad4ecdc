# SPDX-License-Identifier: MIT
"""A Raft cluster of three loses no acknowledged task when a member can repair its own damage."""
import pytest

from damage import cases
from raft_files import REPAIRED, Cluster


@pytest.fixture(scope="module")
def cluster(site):
    return Cluster(site, 3)


@pytest.mark.parametrize("kind, harm, number", cases(REPAIRED))
def test_damage(cluster, kind, harm, number):
    cluster.check(kind, harm, number)
