# SPDX-License-Identifier: MIT
"""Members that need a snapshot, because the leader has dropped the beginning of its log."""
import secrets
import shutil
import threading

from harness import until
from rig import STEADY

CONFIG = STEADY + "store_bytes_max = 16777216\n"  # A snapshot is due after 8 MiB of log.


def churn(leader):
    """Add about 1 MiB to the log, and next to nothing to the store."""
    tasks = [{"name": "filler", "argv": ["true", secrets.token_hex(16000)]} for _ in range(25)]
    assert leader.probe("/tasks", tasks)[0] in (200, 201)
    for verb in "cancel", "remove":
        assert leader.probe(f"/tasks/{verb}?name=filler", method="POST")[0] == 200


def compact(leader):
    """Write until the log has lost the entries that it has now. The leader keeps 8 MiB before a snapshot."""
    segment = max((leader.dir / "log").glob("0*-0*"))
    until(lambda: churn(leader) or max((leader.dir / "log").glob("0*-0*")) != segment, "the open segment is closed")
    segment = max((leader.dir / "log").glob("0*-0*"))
    until(lambda: churn(leader) or not segment.exists(), "the log is compacted")


def test_catching_up_from_a_snapshot_under_load(site):
    leader, steady, lagging = members = site.cluster(3, CONFIG)
    site.submit(members, "old")
    epoch = leader.view()["epoch"]
    lagging.kill()
    until(lambda: not leader.members()[lagging.url]["online"], "the leader keeps nothing for it any more")
    compact(leader)
    over, errors = threading.Event(), []

    def load():
        try:
            while not over.wait(0.05):
                churn(leader)
        except AssertionError as error:
            errors.append(error)

    thread = threading.Thread(target=load)
    thread.start()
    try:
        members.append(site.member(CONFIG).start("--join", steady.url))
        lagging.start()
        site.settle(members)
    finally:
        over.set()
        thread.join()
    assert not errors and leader.view()["epoch"] == epoch
    until(lambda: all(len(m.snapshots()) == 1 for m in members), "each member keeps one snapshot")
    for member in leader, steady:
        site.leader(members)
        member.stop()
        members.remove(member)
        site.leader(members)
        site.dtss(members, "cluster", "remove", member.url)
    assert site.names(members) == ["old"]

    site.leader(members)
    follower = next(m for m in members if m is not site.leader(members))
    follower.stop()
    shutil.rmtree(follower.dir / "replica")
    site.settle([follower.start(), *members])
    follower.stop()
    for snapshot in (follower.dir / "log").glob("data-*"):
        snapshot.unlink()
    (follower.dir / "replica/replica.db").unlink()
    assert "the data of its snapshot is missing" in follower.fails()
