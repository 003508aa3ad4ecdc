# SPDX-License-Identifier: MIT
"""Starting, joining and removing members."""
import json
import shutil

from harness import until
from rig import STEADY


def test_a_cluster_of_one_keeps_its_tasks_and_can_move(site):
    one, = site.cluster(1)
    site.submit([one], "kept")
    assert (one.dir / "log/member").stat().st_mode & 0o777 == 0o600
    second = site.member()
    second.dir, second.store = one.dir, one.store
    assert f"{one.dir} is in use by a running scheduler" in second.fails()
    one.kill()
    second.start()
    assert site.names([second]) == ["kept"]
    assert list(second.members()) == [second.url]
    second.stop()
    assert "already holds a separate Raft cluster" in second.fails("--join", one.url)


def test_the_durability_class_follows_the_number_of_voters(site):
    def durability():
        return one.probe("healthz")[1]["durability"]

    one, = site.cluster(1, STEADY)
    assert durability() == "D2"
    two = site.member(STEADY).start("--join", one.url)
    until(lambda: durability() == "D3", "two voters make it D3")
    site.dtss([one], "cluster", "remove", two.url)
    until(lambda: durability() == "D2", "one voter makes it D2 again")


def test_members_join_vote_and_restart_without_the_option(site):
    members = site.cluster(3, STEADY)
    site.submit(members, "before")

    def status():
        rows = [line.split("\t") for line in site.dtss(members[:1], "cluster", "status")[0].splitlines()]
        return [(r[0], r[1], r[6], r[8]) for r in rows]

    expected = [(m.url, state, role, m.identity()[0]) for m, state, role in
                zip(members, ["leading", "standby", "standby"], ["leader", "voter", "voter"])]
    until(lambda: status() == expected, "the status shows the roles")
    members[2].stop()
    for name in "abc":
        site.submit(members[:2], name)
    assert members[0].members()[members[2].url]["behind"] >= 3
    until(lambda: members[0].members()[members[2].url]["problem"], "the failure to connect is known")
    assert f"cannot connect to {members[2].url}: Connection refused" in site.dtss(members[:1], "cluster", "status")[1]
    members[2].port = 0  # It also moves to another address.
    members[2].start()
    site.settle(members)
    members[0].stop()
    site.leader(members[1:])
    members[0].start("--join", members[1].url)
    assert site.settle(members) is not members[0]
    assert site.names(members) == ["a", "b", "before", "c"]


def test_a_member_that_cannot_be_reached_does_not_vote(site):
    one, = site.cluster(1)
    closed = f"http://{one.host}:1"
    other = site.member().start("--join", one.url, "--advertise", closed)
    assert one.members()[closed]["role"] == "joining"
    site.submit([one], "with a majority of one")
    until(lambda: f"it must be able to reach {closed}" in other.log(), "the new member explains its problem")
    other.stop()
    assert "never received all" in site.dtss([], "cluster", "recover", "--yes", other.dir, status=1)[1]


def test_removal(site):
    first, second, third, fourth = members = site.cluster(4, STEADY)
    assert "is the leader; stop it" in site.dtss(members, "cluster", "remove", first.url, status=1)[1]
    assert "there is no member nobody" in site.dtss(members, "cluster", "remove", "nobody", status=1)[1]
    assert first.probe("/cluster/members/0123456789abcdef/remove", method="POST")[0] == 404
    site.dtss(members, "cluster", "remove", second.identity()[0])
    assert second.wait() == 1 and "was removed from its Raft cluster" in second.log()
    first.stop()
    leader = site.leader([third, fourth])
    other = fourth if leader is third else third
    until(lambda: not leader.members()[first.url]["online"], "the stopped member counts as offline")
    assert "not a majority" in site.dtss([leader], "cluster", "remove", other.url, status=1)[1]
    site.dtss([other], "cluster", "remove", first.url + "/")
    assert set(leader.members()) == {third.url, fourth.url}
    assert "was removed from its Raft cluster" in first.fails()
    entries = json.loads(site.dtss([leader], "audit", "--json")[0])["entries"]
    assert [(e["action"], e["object"]) for e in entries] == [
        *[("cluster.join", m.url) for m in members[1:]], ("cluster.remove", second.url), ("cluster.remove", first.url)]


def test_a_member_that_has_lost_its_disk_rejoins_as_a_new_one(site):
    members = site.cluster(3, STEADY)
    lost, old_id = members[2], members[2].identity()[0]
    site.submit(members, "kept")
    lost.kill()
    shutil.rmtree(lost.dir / "log")
    assert "has a copy of the store but no Raft log" in lost.fails()
    shutil.rmtree(lost.dir)
    lost.start("--join", members[1].url)
    site.settle(members)
    assert len(members[0].members()) == 3 and members[0].members()[lost.url]["id"] == lost.identity()[0] != old_id
    members[1].kill()
    site.submit([members[0]], "needs the new member's vote")


def test_a_backup_of_a_stopped_member_warns(site):
    one, = site.cluster(1)
    site.submit([one], "task")
    assert site.dtss([], "store", "backup", "--store", f"raft:{one.dir}", "running.db")[1] == ""
    one.stop()
    assert "is not running" in site.dtss([], "store", "backup", "--store", f"raft:{one.dir}", "stopped.db")[1]


def test_a_damaged_log_is_reported_and_not_repaired(site):
    one, = site.cluster(1)
    site.submit([one], "task")
    one.stop()
    segment = max((one.dir / "log").glob("0*-0*"))
    intact = segment.read_bytes()
    segment.write_bytes(intact[:-20] + bytes([intact[-20] ^ 1]) + intact[-19:])
    assert "is damaged" in one.fails()
    segment.write_bytes(intact[:-10])
    assert "move the directory aside and use --join" in one.fails()
    segment.write_bytes(intact)
    assert site.names([one.start()]) == ["task"]
    one.stop()
    for file in (one.dir / "log").glob("metadata*"):
        file.unlink()
    assert "files are missing" in one.fails()


def test_mistakes(site):
    one, = site.cluster(1)
    other = site.member()
    assert "expected http://HOST:PORT" in other.fails("--join", "sched1:8080", status=2)
    assert "--join-token-file needs --join" in other.fails("--join-token-file", "token", status=2)
    assert "join applies only to a Raft store" in other.fails("--store", "memory", "--join", one.url, status=2)
    assert "this member's own URL" in other.fails("--join", one.url, "--advertise", one.url)
    plain = site.member().start("--store", "memory")
    assert "does not use a Raft store" in other.fails("--join", plain.url)
    assert "only a Raft cluster" in site.dtss([plain], "cluster", "remove", one.url, status=1)[1]
    for body in {"id": "1", "url": "http://a:1"}, {"id": "0" * 16, "url": "http://a:1"}, {"id": "1" * 16, "url": "a"}:
        assert one.probe("/cluster/members", body)[0] == 400
    assert one.probe("/cluster/members", {"id": "1" * 16, "url": one.url})[0] == 409
    results = [one.probe("/cluster/members", {"id": str(i) * 16, "url": f"http://{one.host}:{i}"})
               for i in range(1, 10)]
    assert [status for status, _ in results] == [200] * 8 + [429] and "9 members" in results[-1][1]["error"]
