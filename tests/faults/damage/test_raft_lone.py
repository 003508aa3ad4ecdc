# SPDX-License-Identifier: MIT
"""A Raft cluster of one recovers, or reports the damage."""
import pytest

from damage import RESULT, add_result, cases, damage_result, get_result, kill_all
from harness import until
from raft_files import KINDS, Cluster


@pytest.fixture(scope="module")
def cluster(site):
    return Cluster(site, 1)


@pytest.mark.parametrize("kind, harm, number", cases(KINDS))
def test_damage(cluster, kind, harm, number):
    cluster.check(kind, harm, number)


@pytest.mark.parametrize("is_running", [False, True])
def test_a_damaged_result_is_repaired(site, is_running):
    one, = site.cluster(1, "lead_ms = 5000\n")
    try:
        task = add_result(site, [one])
        if not is_running:
            one.stop()
        damage_result(one.dir / "replica/replica.db")
        if not is_running:
            one.start()
        _, body = until(lambda: (response := get_result(one, task))[0] == 200 and response, "it has the result")
        assert body.strip() == RESULT
        assert one.log().count("replica.db was damaged") == 1
    finally:
        kill_all([one])
