# SPDX-License-Identifier: MIT
"""Only dtssd --create-store founds a cluster."""
import shutil

from rig import STEADY


def test_a_first_member_that_has_lost_its_disk_founds_no_second_cluster(site):
    first, *others = members = site.cluster(3)
    site.submit(members, "before")
    for member in members:
        member.kill()
    shutil.rmtree(first.dir)

    assert f"dtssd --create-store --store {first.store}" in first.fails()
    assert not first.dir.exists()
    for member in others:
        member.launch()
    site.submit(others, "after")
    first.start("--join", others[0].url)
    site.settle(members)
    assert site.names(members) == ["after", "before"]


def test_create_store_leaves_a_member_that_exists_or_joins_alone(site):
    one, = site.cluster(1, STEADY)
    site.submit([one], "kept")
    identity = one.identity()
    site.spawn("dtssd", "--create-store", "--store", one.store).finish()
    two = site.member(STEADY)
    site.spawn("dtssd", "--create-store", "--store", two.store, "--join", one.url).finish()
    assert not two.dir.exists()
    assert (one.identity(), site.names([one])) == (identity, ["kept"])
