# SPDX-License-Identifier: MIT
"""A Raft cluster of one recovers, or reports the damage."""
import pytest

from damage import cases
from raft_files import KINDS, Cluster


@pytest.fixture(scope="module")
def cluster(site):
    return Cluster(site, 1)


@pytest.mark.parametrize("kind, harm, number", cases(KINDS))
def test_damage(cluster, kind, harm, number):
    cluster.check(kind, harm, number)
