# SPDX-License-Identifier: MIT
"""A Raft cluster as a cell of a map."""
import pytest

from harness import until


@pytest.mark.parametrize("number", [0, 1])
def test_a_raft_cell_joins_and_survives_the_loss_of_its_leader(site, number):
    members = site.cluster(3, "", "--cell", str(number))
    other, = site.cluster(1, "", "--cell", str(1 - number))
    zero, one = (members, [other]) if number == 0 else ([other], members)
    site.dtss(zero, "cell", "add", one[-1].url)
    site.dtss(zero, "queue", "set", "far", "--cells", "1")

    def submit(entry, cell, key):
        task = int(site.dtss(entry, "submit", "--no-env", "--queue", ["near", "far"][cell], "--key", key, "true")[0])
        assert task >> 40 == cell
        return task

    before = submit([other], number, "before")
    leader = site.leader(members)
    leader.kill()
    members.remove(leader)
    until(lambda: other.probe(f"/tasks/{before}")[0] == 200, "the other cell finds the new leader")
    assert submit([other], number, "before") == before
    assert submit([other], number, "after") > before
    submit(members, 1 - number, "back")
    site.dtss([other], "queue", "set", "later", "--cells", "0,1")
