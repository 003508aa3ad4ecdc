# SPDX-License-Identifier: MIT
"""An empty directory without --join starts a new cluster, unless a running cluster has a member at that URL."""
import shutil

import pytest

from harness import until
from rig import STEADY


@pytest.mark.parametrize("tls", [False, True])
def test_a_first_member_that_has_lost_its_disk_starts_no_second_cluster(site, request, tls):
    options = (*request.getfixturevalue("secure"), "--tls-ca", site.ca) if tls else ()
    first, *others = members = site.cluster(3, "", *options)
    site.submit(members, "before")
    first.kill()
    shutil.rmtree(first.dir)

    def has_exited():
        assert first.probe("/tasks", {"name": "lost", "argv": ["true"]})[0] in (0, 503)
        return first.process.poll() is not None

    for attempt in 1, 2:  # A service manager starts it again.
        first.launch()
        until(has_exited, "it exits")
        assert first.wait() == 1 and not first.dir.exists()
        assert first.log().count(f"has a member at {first.url}; to replace that member, add --join") == attempt
    site.submit(members, "after")
    first.start("--join", others[0].url)
    site.settle(members)
    assert site.names(members) == ["after", "before"]


def test_a_new_cluster_starts_at_a_fixed_port_and_then_ignores_other_clusters(site):
    one, = site.cluster(1, STEADY)
    foreign = one.credential()
    one.stop()
    shutil.rmtree(one.dir)
    one.launch()
    until(lambda: one.probe("healthz")[0], "it responds")
    two = site.member(STEADY).start("--join", one.url)
    assert "no existing Raft cluster has a member" in one.log()
    site.settle([one, two])
    site.dtss([one], "cluster", "remove", two.url)
    for name in "ab":
        for token in "", foreign:
            assert one.probe("/cluster/peer", token=token, headers={"Upgrade": "dtss-raft"})[0] == 401
        site.submit([one], name)
        one.stop()
        one.start()
    assert one.log().count("no existing Raft cluster has a member") == 1
    assert site.names([one]) == ["a", "b"]
