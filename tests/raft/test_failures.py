# SPDX-License-Identifier: MIT
"""Crashes, a lost response and a lost majority. tests/chaos/ha has the partitions."""
import re
import shutil
import signal

from rig import until


def test_no_task_is_lost_when_the_leader_or_every_member_is_killed(site):
    members = site.cluster(3)
    site.submit(members, "a")
    old = site.leader(members)
    old.kill()
    site.submit([m for m in members if m is not old], "b")
    old.start()
    site.submit(members, "c")
    for member in members:
        member.process.kill()
    for member in members:
        member.wait()
        member.spawn()
    assert site.names(members) == ["a", "b", "c"]


def test_a_write_without_a_majority_is_not_acknowledged_and_happens_once(site):
    members = site.cluster(3, "lead_ms = 1000\n")
    task, key = {"name": "once", "argv": ["true"]}, {"Idempotency-Key": "once"}
    leader = site.leader(members)
    others = [m for m in members if m is not leader]
    for member in others:
        member.process.send_signal(signal.SIGSTOP)
    assert leader.call("POST", "/api/v2/tasks", task, headers=key)[0] in (307, 503)
    until(lambda: "no Raft majority: 1 of 3" in leader.view().get("problem", ""), "the outage is explained")
    for member in others:
        member.process.send_signal(signal.SIGCONT)
    until(lambda: site.leader(members).call("POST", "/api/v2/tasks", task, headers=key)[0] in (200, 201), "a write")
    assert site.names(members) == ["once"]


def store_identity(site, members):
    def ask():
        leader = site.leader(members)
        status, _ = leader.call("GET", "/api/v2/tasks", headers={"Dtss-Store": "*"})
        return status == 200 and leader.headers["Dtss-Store"]
    return until(ask, "the leader names its store")


def test_recovery_from_a_lost_majority(site):
    survivor, *lost = members = site.cluster(3, "lead_ms = 1000\n")
    site.submit(members, "kept")
    stored = site.leader(members).view()["seq"]
    until(lambda: any(m["self"] and m["seq"] >= stored for m in survivor.view()["members"]), "it has the task")
    assert "is in use by a running scheduler; stop it first" in site.dtss(
        [], "cluster", "recover", survivor.dir, status=1)[1]
    survivor.stop()
    last_id = site.submit(lost, "lost")
    identity = store_identity(site, lost)
    for member in lost:
        member.kill()

    def position(member):
        out, err = site.dtss([], "cluster", "recover", member.dir, status=1)
        assert "nothing was changed" in err
        return tuple(map(int, re.fullmatch(r"term (\d+), index (\d+), 3 members\n", out).groups()))

    assert position(survivor) == position(survivor) < max(map(position, lost))
    assert "is not the directory of a Raft member" in site.dtss([], "cluster", "recover", site.path, status=1)[1]
    site.dtss([], "cluster", "recover", "--yes", f"raft:{survivor.dir}")
    survivor.start()
    assert site.submit([survivor], "new") > last_id
    assert site.names([survivor]) == ["kept", "new"]
    assert store_identity(site, [survivor]) != identity

    former = lost[0].start()
    until(lambda: "different Raft clusters" in former.members()[survivor.url]["problem"], "it is rejected")
    former.stop()
    shutil.rmtree(former.dir)
    site.settle([survivor, former.start("--join", survivor.url)])
    assert site.names([survivor, former]) == ["kept", "new"]
