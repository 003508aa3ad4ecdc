# SPDX-License-Identifier: MIT
"""Restore drills: a copy beside production does no harm, and a real restore breaks no concurrency limit."""
import concurrent.futures
import json
import shutil

import pytest

from backups import METHODS, PostgresDump, RedisBackup, RedisRdb, SqliteBackup, SqliteFile
from harness import until
from installation import Client, Installation
from storages import Directory

CONFIG = "heartbeat_ms = 200\n"
ADVICE = "dtss store gc --take-over"
BRIEF = CONFIG + "lease_ms = 3000\n"  # A restored store waits this long for a missing agent.
LIMIT = {"db": 1}


def start(site, member, options, *more):
    member.store, *member.options = options
    site.leader([member.start(*more)])
    api = Client(member)
    until(lambda: api.call("GET", "/files?upload=1")[0] == 200, "the storage is verified")
    return api


def drill(site, storage, method, api, before):
    after = api.produce(b"after")
    held = api.submit("cat data", uploads=api.upload(b"upload"), hold=True)
    garbage = api.produce(b"garbage")
    files = storage.find()

    copy = start(site, site.scheduler(storage, BRIEF), method.restore("drill"))
    assert copy.artifact(before) == b"before"
    copy.get(f"/tasks/{after}", 404)
    assert copy.call("POST", "/files/gc?age_ms=0")[0] in (200, 409)

    assert files <= storage.find(), "the copy has deleted files of production"
    assert (api.artifact(before), api.artifact(after)) == (b"before", b"after")
    api.post(f"/tasks/{held}/release")
    api.wait(held)
    assert api.output(held) == "upload"
    api.post(f"/tasks/{garbage}/remove")
    api.gc()
    assert not storage.copies(b"garbage"), "the cleanup of production has stopped"
    copy.member.stop()


def restore(site, method, api, before, second):
    """The backup does not know that the first task holds the limit. That task needs a second to clean up."""
    lock, clean = site.path / "lock", site.path / "clean"
    api.submit(f"trap 'sleep 1; touch {clean}; rmdir {lock}; exit' TERM; mkdir {lock}; while :; do sleep 1 || :; done",
               concurrency=LIMIT)
    until(lock.exists, "the first task runs")
    api.member.stop()
    site.agent([api.member], "spare", "--tag", "spare")
    start(site, api.member, method.restore(None))
    if isinstance(method, RedisRdb):  # The replica is ahead of the snapshot.
        assert api.get("/cluster")["paused"]
        api.dtss("cluster", "resume")
    api.wait(second)
    assert clean.exists(), "the first task was killed without its grace period"
    api.post("/files/gc?age_ms=0&take_over=1")
    assert api.artifact(before) == b"before"


def rehearse(path, method_type):
    site, storage = Installation(path), Directory(path / "files")
    with method_type(site) as method, site:
        api = start(site, site.scheduler(storage, CONFIG), method.create())
        site.agent([api.member], "worker", "--grace", 25)
        before = api.produce(b"before")
        second = api.submit(f"mkdir {site.path}/lock", concurrency=LIMIT, tags=["spare"])
        method.back_up(api.member)
        drill(site, storage, method, api, before)
        restore(site, method, api, before, second)


@pytest.fixture(scope="module")
def rehearsals(request, tmp_path_factory):
    """Much of a rehearsal is spent waiting for leases, so the selected ones run three at a time."""
    methods = [item.callspec.params["method"] for item in request.session.items
               if item.originalname == "test_drill_and_restore"]
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        yield {method: pool.submit(rehearse, tmp_path_factory.mktemp(method.__name__), method) for method in methods}


@pytest.mark.parametrize("method", METHODS, ids=lambda method: method.__name__)
def test_drill_and_restore(rehearsals, method):
    rehearsals[method].result()


def states(api):
    """The state of each cell, as this scheduler sees it."""
    status, body = api.call("GET", "/cells")
    return [cell["state"] for cell in body["cells"]] if status == 200 else []


def rehearse_cell(path, method_type, number):
    site, storage = Installation(path), Directory(path / "files")
    config = CONFIG + f"cell = {number}\n" + "lead_ms = 2000\n" * (not issubclass(method_type, SqliteBackup))
    with method_type(site) as method, site:
        api = start(site, site.scheduler(storage, config), method.create())
        other = Client(site.scheduler(storage, "", "--cell", 1 - number, store="other.db").start())
        near, far = (other, api) if number else (api, other)
        near.dtss("cell", "add", far.member.url)
        near.dtss("queue", "set", "far", "--cells", "1")
        near.dtss("token", "create", "t", "--role", "reader")
        task = other.submit("true", queue="default" if number else "far", hold=True)
        if method_type is RedisRdb:  # A reboot forks the store too, but needs no confirmation.
            api.member.stop()
            method.back_up(api.member)
            start(site, api.member, method.restore(None))
        method.back_up(api.member)
        until(lambda: states(api) == states(other) == ["up", "up"], "the cells are linked")
        near.dtss("token", "create", "u", "--role", "reader")  # This waits for the end of a recovery.
        version = other.get("/cells")["version"]

        copy = Client(site.scheduler(storage, config))
        copy.member.store, *copy.member.options = method.restore("drill")
        site.leader([copy.member.start()])
        until(lambda: "has a restored or replaced store" in copy.member.log(), "the copy warns")
        assert "restored" in copy.post(f"/tasks/{task}/cancel", {}, 409)
        assert copy.call("POST", "/tokens/t/revoke")[0] == 409
        assert other.get("/cells")["version"] == version and other.get(f"/tasks/{task}")["state"] == "held"
        if number:
            assert "still running" in near.post("/cells", {"url": copy.member.url, "force": True}, 409)

        # The copy gets the address of production, so the other cell dials it.
        api.member.stop()
        copy.member.stop()
        api.member.store, api.member.options = copy.member.store, copy.member.options
        site.leader([api.member.start()])
        until(lambda: "another store responds" in json.dumps(other.get("/cells")), "the other cell rejects the copy")
        assert "--force" in near.post("/cells", {"url": api.member.url}, 409)
        near.dtss("cell", "add", "--force", api.member.url)
        api.member.stop()
        site.leader([api.member.start()])
        until(lambda: states(api) == states(other) == ["up", "up"], "the copy has replaced the original")
        api.post(f"/tasks/{task}/cancel")
        api.member.stop()


def test_a_copy_of_a_cell_joins_the_others_only_on_request(tmp_path_factory):
    cases = [(SqliteFile, 0), (SqliteBackup, 0), (PostgresDump, 1), (RedisRdb, 1), (RedisRdb, 0)]
    with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
        for future in [pool.submit(rehearse_cell, tmp_path_factory.mktemp("cell"), *case) for case in cases]:
            future.result()


def test_a_paused_scheduler_changes_nothing_until_it_is_resumed(site, directory):
    method, member = SqliteBackup(site), site.scheduler(directory, CONFIG)
    api = start(site, member, method.create())
    site.agent([member])
    old = api.produce(b"old")
    api.run("true")
    api.post(f"/tasks/{api.produce(b'garbage')}/remove")
    member.stop()
    member.config.write_text(member.config.read_text() + "keep = succeeded 1\n")
    member.start("--paused")
    task = api.submit("false")
    api.post("/schedules", {"name": "tick", "cron": "@every 1s", "task": {"argv": ["false"]}})
    timer = int(site.dtss([member], "submit", "--no-env", "--in", "3s", "--", "false")[0])
    api.wait(timer, "ready")

    member.kill()
    member.start()  # The pause is in the store.
    assert "dtss cluster resume" in api.dtss("cluster", "status") and api.get("/cluster")["paused"]
    assert "dtss cluster resume" in api.dtss("why", task)
    assert "paused" in api.gc(409)
    assert api.get(f"/tasks/{task}")["state"] == "ready" and api.get("/schedules/tick")["runs"] == 0
    assert api.artifact(old) == b"old" and directory.copies(b"garbage")

    assert api.dtss("cluster", "resume") == "resumed\n"
    assert api.dtss("cluster", "resume") == "resumed\n"
    api.wait(task, "failed")
    until(lambda: api.get("/schedules/tick")["runs"], "the schedule runs")
    until(lambda: api.call("GET", f"/tasks/{old}")[0] == 404, "retention removes the task")
    until(lambda: not directory.copies(b"garbage"), "the cleanup runs")
    assert json.dumps(api.get("/audit")).count("cluster.resume") == 1


def test_a_failover_keeps_a_pause_and_does_not_repeat_it(site, directory):
    members = site.raft([directory] * 3)
    for member in members:
        member.stop()
    for member in members:
        member.launch("--paused")
    leader = site.settle(members)
    until(lambda: all(member.view().get("paused") for member in members), "every member has seen the pause")
    for is_paused in True, False:
        leader.stop()
        successor = site.leader([member for member in members if member is not leader])
        assert successor.view()["paused"] == is_paused
        site.dtss([successor], "cluster", "resume")
        leader.start()
        leader = site.settle(members)


def test_postgres_restores_remove_nothing_and_a_failover_keeps_the_owner(site, directory):
    """The storage has no later artifact, so only the restore itself shows that the upload may be in use."""
    with PostgresDump(site) as method:
        api = start(site, site.scheduler(directory, CONFIG + "lead_ms = 2000\n"), method.create())
        method.back_up(api.member)
        api.submit("cat data", uploads=api.upload(b"upload"), hold=True)
        api.member.stop()
        options = method.restore(None)
        for _ in range(2):
            start(site, api.member, options)
            assert ADVICE in api.gc(409) and directory.copies(b"upload")
            api.member.stop()
        start(site, api.member, options).post("/files/gc?age_ms=0&take_over=1")
        assert not directory.copies(b"upload")

        epoch = api.get("/cluster")["epoch"]
        method.server.control("psql", "-c", "UPDATE dtss.head SET lineage = 'the former primary'")
        until(lambda: api.member.view().get("epoch", 0) > epoch + 1000, "the database has failed over")
        site.leader([api.member])
        api.gc()
        api.member.stop()
        start(site, api.member, options).gc()
        api.member.stop()


def test_members_report_the_stopped_cleanup_after_a_power_failure(site: Installation, directory: Directory) -> None:
    leader, standby = (site.scheduler(directory, BRIEF + "lead_ms = 2000\n") for _ in range(2))
    with PostgresDump(site) as method:
        options = method.create()
        start(site, leader, options).gc()
        leader.kill()
        method.server.control("psql", "-c", "TRUNCATE dtss.intact")  # Crash recovery does this.
        api = start(site, leader, options)
        standby.store, *standby.options = options
        for member in leader, standby.start():
            until(lambda: ADVICE in Client(member).dtss("cluster", "status", status=None), "the status warns")
        api.dtss("store", "gc", "--take-over")
        assert ADVICE not in Client(standby).dtss("cluster", "status")
        standby.stop()
        leader.stop()


def test_a_redis_restart_keeps_the_owner_and_an_older_snapshot_does_not(site, directory):
    state, old_state = site.path / "production.state", site.path / "old.state"
    with RedisRdb(site) as method:
        api = start(site, site.scheduler(directory, CONFIG), method.create())
        api.member.stop()
        method.back_up(api.member)
        shutil.copytree(state, old_state)
        start(site, api.member, method.restore(None)).gc()
        agent = site.agent([api.member])
        api.produce(b"after")
        agent.stop(None)
        api.member.stop()
        shutil.rmtree(state)  # The replica would prove the loss.
        old_state.rename(state)
        start(site, api.member, method.restore(None))
        assert ADVICE in api.gc(409) and directory.copies(b"after")
        api.member.stop()


def test_a_redis_snapshot_at_the_address_of_production_removes_nothing(site, directory):
    """The storage has no later artifact and no later epoch. A killed scheduler leaves it as a running one does."""
    state = site.path / "production.state"
    with RedisRdb(site) as method:
        api = start(site, site.scheduler(directory, CONFIG + "lead_ms = 2000\n"), method.create())
        for end in api.member.kill, api.member.stop:
            method.back_up(api.member)
            api.submit("cat data", uploads=api.upload(b"upload"), hold=True)
            end()
            shutil.rmtree(state)  # The replica would prove the loss.
            start(site, api.member, method.restore(None))
            assert ADVICE in api.gc(409) and directory.copies(b"upload")
            api.post("/files/gc?age_ms=0&take_over=1")
        api.member.stop()


@pytest.mark.parametrize("method_type", [PostgresDump, RedisBackup])
def test_the_agents_of_a_drill_do_not_learn_the_addresses_of_production(site, directory, method_type):
    config = CONFIG + "lead_ms = 2000\n"
    production, copy = site.scheduler(directory, config), site.scheduler(directory, config)
    with method_type(site) as method:
        start(site, production, method.create())
        method.back_up(production)
        copy.store, *copy.options = method.restore("drill")
        site.agent([copy.start()])
        log = site.path / "agents.log"
        until(lambda: f"cluster member {copy.url} is reachable" in log.read_text(), "the agent has the member list")
        Client(copy).run("true")
        assert production.url not in log.read_text()
        copy.stop()
        production.stop()


def test_a_drill_at_the_address_of_production_leaves_it_alone(site, directory):
    """One service file leads to each database in turn, as a host name or a proxy can."""
    def connect(options):
        service.write_text("[dtss]\n" + options[0].split(":", 1)[1].replace(" ", "\n") + "\n")
        return ["postgres:service=dtss"]

    service = site.path / "service"
    production, copy = site.scheduler(directory, CONFIG), site.scheduler(directory, CONFIG)
    production.env["PGSERVICEFILE"] = copy.env["PGSERVICEFILE"] = str(service)
    with PostgresDump(site) as method:
        original = method.create()
        api = start(site, production, connect(original))
        method.back_up(production)
        api.submit("cat data", uploads=api.upload(b"upload"), hold=True)
        drill_store = method.restore("drill")
        # However long the load has taken, the dump's leader lease has not expired.
        method.server.control("psql", "-d", "drill", "-c", "UPDATE dtss.lease SET expires = now() + '1 h'")
        copy.store, = connect(drill_store)
        copy.start()
        until(lambda: copy.view().get("members"), "the drill has read the members")
        assert copy.probe("/tasks")[0] == 503, "the drill redirects to production"
        method.server.control("psql", "-d", "drill", "-c", "UPDATE dtss.lease SET expires = now()")
        site.leader([copy])
        assert ADVICE in Client(copy).gc(409) and directory.copies(b"upload")
        copy.stop()

        connect(original)
        assert api.gc()["removed"] == 0
        copy.start()
        until(lambda: copy.probe("/tasks")[0] == 307, "a real standby redirects")
        copy.stop()
        production.stop()


def test_no_cleanup_begins_while_a_restored_store_waits_for_its_agents(site, directory):
    method = SqliteBackup(site)
    api = start(site, site.scheduler(directory, CONFIG), method.create())
    method.back_up(api.member)
    api.member.stop()
    start(site, api.member, method.restore(None)).gc()
    assert "finished waiting for the workers" in api.member.log()
