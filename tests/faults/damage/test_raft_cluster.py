# SPDX-License-Identifier: MIT
"""A Raft cluster of three loses no acknowledged task when the log of a member is damaged."""
import pytest

from damage import cases
from raft_files import KINDS, REPAIRED, Cluster


@pytest.fixture(scope="module")
def cluster(site):
    return Cluster(site, 3)


@pytest.mark.parametrize("kind, harm, number", cases(kind for kind in KINDS if kind not in REPAIRED))
def test_damage(cluster, kind, harm, number):
    cluster.check(kind, harm, number)
