# SPDX-License-Identifier: MIT
"""Each alert fires for its real fault, ends after the repair, and is not accompanied by a false one."""
import ast
import hashlib
import os
import pathlib
import resource
import shlex
import signal
import sys
import time
import types

import pytest

from harness import Postgres, Proxy, Scheduler, Site, fake_clock, redis, until
from monitor import ALERTS, Monitor, metric, wait_for

ONCE = {"attempts_max": 1}


@pytest.fixture
def site(tmp_path):
    with Site(tmp_path, {**os.environ, "HOME": str(tmp_path), "XDG_STATE_HOME": str(tmp_path)}) as site:
        yield site


@pytest.fixture
def monitor(site):
    return Monitor(site)


def start(monitor, store="sqlite:s.db", config="", *options, **how):
    site = monitor.site
    monitor.targets.append(Scheduler(store, config, *options, site=site, name=site.new_name("dtssd"), **how))
    return monitor.targets[-1]


def status(scheduler):
    """Return the problems that dtss cluster status reports."""
    return scheduler.spawn("cluster", "status").finish(None)[1]


def leader_of(members):
    return until(lambda: next(filter(Scheduler.leads, members), None), "there is a leader")


def settle(members):
    """Return the leader, once all members are healthy."""
    healthy = {"cluster_members": len(members), "cluster_members_missing": 0, "cluster_has_leader": 1,
               "store_available": 1}
    for member in members:
        for series, value in healthy.items():
            wait_for(member, series, value)
    return leader_of(members)


def work(scheduler, count=1, script="true", **task):
    """Run tasks, and wait for them."""
    first = scheduler.submit_many(count, argv=["sh", "-c", script], **task)
    for number in range(first, first + count):
        until(lambda: scheduler.call(f"/tasks/{number}").get("finished_at"), f"task {number} has finished")


def shift_clock(scheduler, offset):
    """This takes effect at its next start."""
    scheduler.env = fake_clock(offset)


def store_block(scheduler, size):
    data = os.urandom(size)
    return scheduler.request(f"/files/blocks/{hashlib.sha256(data).hexdigest()}", data,
                             {"Content-Type": "application/octet-stream"}).status


def test_a_backlog_near_its_limit(monitor):
    s = start(monitor, config="tasks_bytes_max = 100000\n")
    task = s.submit(hold=True, env={"A": "a" * 80000})
    monitor.expect()
    monitor.expect("BacklogNearlyFull")
    s.dtss("cancel", task)
    wait_for(s, "tasks_bytes", 0)
    monitor.expect()
    monitor.evaluate()


def test_tasks_and_workers(monitor):
    s = start(monitor)
    monitor.expect()
    task = s.submit()
    monitor.expect("NoWorkers")
    monitor.expect("NoWorkers", "QueueStands", minutes=26)
    agent = s.agent("one")
    s.wait_state(task, "succeeded")
    monitor.expect()
    work(s, 6, "false", retry=ONCE, queue="new")
    monitor.expect("TasksFail")
    monitor.expect(minutes=10)
    task = s.submit(argv=["sh", "-c", "[ $DTSS_ATTEMPT != 1 ] || sleep 600"])
    s.wait_state(task, "running")
    agent.kill()
    s.agent("one")
    s.wait_state(task, "succeeded")
    monitor.expect("WorkersVanish")
    monitor.expect(minutes=10)
    s.kill()
    monitor.expect("Gone")
    s.start()
    monitor.expect()
    monitor.evaluate()


def test_a_failing_queue(site, monitor):
    s = start(monitor)
    s.agent("one", "--slots", "1")

    def retrying(count):
        """Each of these tasks fails once, and waits for its retry."""
        failed = metric(s, 'queue_attempts_total{queue="mail",outcome="failed"}')
        s.submit_many(count, queue="mail", argv=["false"], retry={"attempts_max": 2, "backoff_ms_min": 3600000,
                                                                  "backoff_ms_max": 3600000})
        wait_for(s, 'queue_attempts_total{queue="mail",outcome="failed"}', failed + count)

    work(s, queue="mail")
    s.submit_many(500, queue="backlog", tags=["later"])
    until(lambda: metric(s, 'queue_oldest_ready_seconds{queue="backlog"}') > 0, "the backlog has an age")
    retrying(19)
    sensor = s.submit(queue="polls", argv=["false"], check_every_ms=1)
    until(lambda: s.call(f"/tasks/{sensor}").get("snoozes", 0) > 25, "the sensor has snoozed")
    monitor.expect(minutes=12)
    retrying(1)
    assert metric(s, 'queue_oldest_ready_seconds{queue="mail"}') == 0
    monitor.expect("QueueFails")
    work(s, 5, queue="mail")
    monitor.expect()
    monitor.evaluate()


def test_a_long_downtime(site, monitor):
    """Excluded days are counted but not run, which keeps the backfill short."""
    s = start(monitor, start=False)
    shift_clock(s, "@2020-01-01 23:58:00")
    s.env["TZ"] = "UTC"
    s.start()
    s.dtss("schedule", "add", "often", "--every", "20s", "--tz", "UTC", "--begin", "2020-01-01T23:59:00Z",
           "--except", "2020-01-02..2020-01-04", "--", "true")
    s.stop()
    s.env["FAKETIME"] = "@2020-01-05 00:02:05"
    s.start()
    until(lambda: len(s.call("/schedules/often").get("skipped_times", [])) > 1, "the schedule has resumed")
    assert "has skipped at least 1000" in s.call("/schedules/often")["warnings"][0]["message"]
    s.dtss("schedule", "pause", "often")
    assert "often skipped at least 10000 times" in s.dtss("schedule", "show", "often")
    for first_run in "2020-01-01T23:59:00Z", "2020-01-05T00:00:00Z":
        command = s.dtss("runs", "--skipped").splitlines()[0].split("\t")[-1]
        s.dtss(*shlex.split(command)[1:])
        assert first_run in [task["labels"]["slot"] for task in s.call("/tasks")["tasks"]]
    assert "fillable" not in s.call("/schedules/often")["skipped_times"][0]  # Only the excluded days are left.


def test_schedules(monitor):
    s = start(monitor)
    s.agent("one")

    def skips(reason):
        until(lambda: metric(s, f'schedule_skips_total{{reason="{reason}"}}') > 0, f"a time is skipped as {reason}")

    s.dtss("schedule", "add", "paused", "--every", "1s", "--overlap", "allow", "--", "true")
    s.dtss("schedule", "pause", "paused")
    monitor.expect()
    s.dtss("schedule", "add", "hung", "--every", "1s", "--", "sleep", "600")
    skips("running")
    s.dtss("schedule", "rm", "hung")
    monitor.expect("ScheduleSkips")
    monitor.expect(minutes=54)
    s.dtss("schedule", "add", "late", "--on-signal", "go", "--expect", "2s", "--", "true")
    wait_for(s, "schedules_overdue", 1)
    s.dtss("schedule", "resume", "paused")
    skips("paused")
    monitor.expect("ScheduleOverdue")
    s.dtss("schedule", "rm", "late")
    wait_for(s, "schedules_overdue", 0)
    monitor.expect()
    monitor.evaluate()


def test_a_restart_before_the_scrape_and_a_pause(monitor):
    s = start(monitor)
    s.agent("one")
    monitor.expect()
    s.dtss("schedule", "add", "hung", "--every", "1s", "--expect", "2s", "--", "sleep", "600")
    wait_for(s, "schedules_overdue", 1)
    until(lambda: metric(s, 'schedule_skips_total{reason="running"}') > 0, "a time is skipped")
    s.process.prints("schedule hung is overdue")
    s.dtss("schedule", "edit", "hung", "--every", "1h", "--on-signal", "go")
    s.stop()
    s.start()
    assert metric(s, 'schedule_skips_total{reason="running"}') == 0
    monitor.expect("ScheduleSkips", "ScheduleOverdue")
    s.stop()
    monitor.expect("ScheduleSkips", "ScheduleOverdue", minutes=2)
    monitor.targets.clear()
    s = start(monitor, "sqlite:s.db", "", "--paused")
    s.dtss("schedule", "rm", "hung")
    monitor.expect("Paused", minutes=56)
    s.dtss("cluster", "resume")
    monitor.expect()
    monitor.evaluate()


def test_a_broken_worker(site, monitor):
    s = start(monitor)
    monitor.expect()
    for name in "good", "broken":
        s.agent(name)
    wait_for(s, 'workers{status="online"}', 2)
    retry = {"attempts_max": 3, "backoff_ms_min": 1, "backoff_ms_max": 1}
    until(lambda: work(s, 8, 'pwd | grep /good/', retry=retry) or metric(s, "workers_paused"), "a pause")
    monitor.expect("WorkerPaused")
    s.dtss("uncordon", "broken")
    monitor.expect()
    monitor.evaluate()


def test_a_full_disk(site, monitor):
    s = start(monitor, "sqlite:s.db", "heartbeat_ms = 200")
    program = "import dtss, sys; q = dtss.open(sys.argv[1], queue='python'); q.task(name='f')(lambda: 0); q.work()"
    workers = [s.agent("one"),
               site.spawn(sys.executable, "-c", program, s.link, env={"PYTHONPATH": os.environ["DTSS_PYTHON"]})]
    wait_for(s, 'workers{status="online"}', 2)
    monitor.expect()
    limit = resource.prlimit(s.process.pid, resource.RLIMIT_FSIZE)
    resource.prlimit(s.process.pid, resource.RLIMIT_FSIZE, (1, limit[1]))
    assert s.request("/tasks", {"argv": ["true"]}).status == 503
    for worker in workers:
        worker.prints("the scheduler's disk is full")
    assert "no space" in (problems := status(s)) and "standby" not in problems
    monitor.expect("DiskFull", "NotLeading", minutes=4)
    resource.prlimit(s.process.pid, resource.RLIMIT_FSIZE, limit)
    workers[0].prints("the scheduler's disk has space again")
    work(s)
    assert [worker.log().count("disk is full") for worker in workers] == [1, 1]
    monitor.expect()
    monitor.evaluate()


def test_file_storage(site, monitor):
    s = start(monitor, "sqlite:s.db", "files_bytes_max = 1048576", "--files", site.path / "files")
    s.dtss("store", "gc")
    assert store_block(s, 500000) == 200 and status(s) == ""
    monitor.expect(minutes=12)
    assert store_block(s, 500000) == 200 and "uses 1000000 of 1048576 bytes" in status(s)
    monitor.expect("FileStorageNearlyFull", minutes=12)
    assert store_block(s, 500000) == 507 and "the file storage is full" in status(s)
    monitor.expect("FileStorageNearlyFull", "FileStorageFull", minutes=4)
    until(lambda: s.call("/files/gc?age_ms=0", method="POST")["bytes"] == 0, "the cleanup removes the blocks")
    assert status(s) == ""
    monitor.expect()

    def fail():
        assert store_block(s, 10) == 500

    (site.path / "files").rename(site.path / "unmounted")
    site.write("files", "")
    monitor.expect("FileStorageFails", minutes=14, during=fail)
    (site.path / "files").unlink()
    (site.path / "unmounted").rename(site.path / "files")
    assert store_block(s, 10) == 200
    monitor.expect()
    monitor.evaluate()


def test_expiring_credentials(site, monitor):
    site.shell("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=test "
               "-addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem && chmod 600 key.pem")
    site.ca = site.path / "cert.pem"
    site.env["DTSS_CA"] = str(site.ca)
    s = start(monitor, "sqlite:s.db", "", "--tls-cert", "cert.pem", "--tls-key", "key.pem", token="x" * 32)

    def travel(days):
        s.stop()
        shift_clock(s, f"+{days}d")
        s.start()

    s.dtss("token", "create", "node", "--role", "worker", "--expires", "90d")
    s.dtss("token", "create", "brief", "--role", "reader", "--expires", "1h")
    s.dtss("token", "create", "revoked", "--role", "submitter", "--expires", "90d")
    s.dtss("token", "revoke", "revoked")
    monitor.expect()
    travel(82)
    assert status(s) == ""
    monitor.expect()
    travel(84)
    assert "expires within 7 days" in status(s) and metric(s, 'tokens_expiring{role="worker"}') == 1
    monitor.expect("TokenExpires")
    travel(91)
    assert "1 token has expired" in status(s)
    monitor.expect("TokenExpires")
    s.dtss("token", "rotate", "node")
    monitor.expect()
    s.dtss("token", "revoke", "node")
    s.dtss("token", "create", "owner", "--role", "submitter", "--expires", "100d")
    travel(200)
    assert "1 token has expired" in status(s)
    monitor.expect("TokenExpires")
    s.dtss("token", "revoke", "owner")
    travel(340)
    assert "TLS certificate" in status(s)
    monitor.expect("CertificateExpires")
    monitor.evaluate()


def test_an_unreachable_cell(monitor):
    first, second = (start(monitor, f"sqlite:{cell}.db", "", "--cell", cell) for cell in (0, 1))
    first.dtss("cell", "add", second.url)

    def expect_health():
        wait_for(first, 'cell_reachable{cell="1"}', 1)
        wait_for(second, 'cell_reachable{cell="0"}', 1)
        monitor.expect()

    expect_health()
    second.kill()
    wait_for(first, 'cell_reachable{cell="1"}', 0)
    monitor.expect("CellUnreachable")
    second.start()
    expect_health()
    monitor.evaluate()


def test_data_loss_and_the_size_limit(site, monitor):
    port = site.reserve_port()
    server = redis(site, site.path / "redis", "127.0.0.1", port)
    config = "lead_ms = 1000\nstore_bytes_max = 4194304\n"
    s = start(monitor, f"redis://127.0.0.1:{port}?allow_data_loss=yes", config, "--state-dir", "state")
    settle([s])
    monitor.expect()
    for losses, restarts in (1, False), (2, False), (1, True):
        site.shell(f"redis-cli -h 127.0.0.1 -p {port} save", "OK\n")
        s.submit(hold=True)
        if restarts:
            s.kill()
        server.kill()
        server = redis(site, site.path / "redis", "127.0.0.1", port)
        if restarts:
            s.start()
        wait_for(s, "store_losses_total", losses)
        until(lambda: s.probe("/cluster")[1].get("paused"), "the loss pauses the scheduler")
        s.spawn("cluster", "resume").finish()
        settle([s])
        monitor.expect("DataLost", may=["StoreFails"])
        monitor.expect(minutes=54)

    # After a restart, the old loss is no news. A setting that has left the file is.
    s.stop()
    s.config.write_text("lead_ms = 1000\n")
    settle([s.start()])
    assert "does not set store_bytes_max, but the cluster keeps the value 4194304" in s.process.log()
    assert s.log().count("does not set") == 1 and "above 75% of its size limit" not in status(s)
    monitor.expect()
    while metric(s, "store_bytes") < 0.77 * 4194304:
        s.submit(hold=True, env={"A": os.urandom(50000).hex()})
    assert "above 75% of its size limit" in status(s)
    monitor.expect("StoreNearlyFull", may=["StoreFails"], minutes=12)
    monitor.evaluate()


class SlowProxy(Proxy):
    delay_s, is_cut = 0, False

    def allows(self, data, client, is_request):
        time.sleep(self.delay_s * is_request)
        return not self.is_cut


def start_on_postgres(monitor, count, config=""):
    """Each member reaches the database through its own proxy."""
    database = Postgres(monitor.site)
    store = database.start("fsync=off")
    port = (database.dir / "port").read_text().strip()
    for _ in range(count):
        proxy = SlowProxy(types.SimpleNamespace(host="127.0.0.1", port=int(port)), monitor.site)
        start(monitor, store.replace(f"port={port}", f"port={proxy.port}"), config).proxy = proxy
    return database, list(monitor.targets)


def test_a_cluster_under_load_and_its_members(site, monitor):
    _, members = start_on_postgres(monitor, 3)
    leader = settle(members)
    second, third = (member for member in members if member is not leader)
    for name in "one", "two":
        leader.agent(name)
    wait_for(leader, 'workers{status="online"}', 2)

    def load():
        leader.submit(argv=["false"], retry=ONCE)
        work(leader, 10)
        leader.submit_many(10)  # These are waiting or running during the scrape.

    monitor.expect(minutes=36, during=load)
    until(lambda: not leader.call("/tasks?state=ready,running")["tasks"], "all tasks have finished")
    assert [status(member) for member in members] == [""] * 3
    third.stop()  # A member that is stopped in good order has left the cluster.
    settle([leader, second])
    monitor.expect()
    monitor.expect("SchedulerDown", minutes=10)
    settle([leader, second, third.start()])

    # The lag of a standby that is cut off has to exceed 10 real seconds, so the other standby dies meanwhile.
    second.proxy.is_cut = True
    third.kill()
    wait_for(leader, "cluster_members_missing", 2)
    until(lambda: metric(second, "replication_lag_seconds") > 10, "the standby lags")
    monitor.expect("MembersMissing", "StoreUnavailable", "LeaderMissing", "StandbyLags")
    second.kill()
    assert "2 members are missing" in status(leader)
    monitor.expect("MembersMissing")

    second.proxy.is_cut = False
    shift_clock(third, "+600")
    for member in second, third:
        member.start()
    settle(members)
    until(lambda: metric(third, "clock_skew_seconds") > 590, "the skew is noticed")
    monitor.expect("ClockSkew")
    third.stop()
    third.env = {}
    settle([leader, second, third.start()])
    monitor.expect()
    monitor.evaluate()


def test_database_faults(monitor):
    database, members = start_on_postgres(monitor, 1, "lead_ms = 4000")
    s = settle(members)
    monitor.expect()
    s.proxy.delay_s = 0.27
    monitor.expect("StoreSlow", minutes=14, during=lambda: s.submit(hold=True))
    s.proxy.delay_s = 0
    monitor.expect()

    def sql(statement):
        database.control("psql", "-d", "dtss", "-c", statement)

    def refuse_a_commit(error):
        """The database stays reachable."""
        sql(f"CREATE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE {error}; END'; "
            "CREATE TRIGGER fault BEFORE INSERT ON dtss.batch FOR EACH ROW EXECUTE FUNCTION fault()")
        assert s.request("/tasks", {"argv": ["true"], "hold": True}).status >= 500
        sql("DROP FUNCTION fault CASCADE")
        settle(members)

    refuse_a_commit("out_of_memory")
    monitor.expect(minutes=16)
    monitor.expect("StoreFails", may=["LeaderChanges"], minutes=6, during=lambda: refuse_a_commit("out_of_memory"))
    monitor.expect(minutes=16)  # Each failed commit has also ended a leadership.
    refuse_a_commit("disk_full")
    monitor.expect("DiskFull", minutes=4)
    monitor.expect()

    # The commit is in progress when the database dies.
    failures = metric(s, "store_commit_failures_total")
    s.proxy.delay_s = 2
    request = s.send("/tasks", {"argv": ["true"], "hold": True})
    metric(s, "store_available")  # Once this later request is served, the scheduler has read the submission.
    database.control("kill")
    wait_for(s, "store_available", 0)
    until(lambda: metric(s, "store_commit_failures_total") > failures, "the commit fails")
    request.close()
    monitor.expect("StoreUnavailable", "NotLeading")
    s.proxy.delay_s = 0
    database.start("fsync=off")
    settle(members)
    monitor.expect()
    monitor.evaluate()


def test_stalling_leaders_and_a_member_that_never_returns(monitor):
    database, members = start_on_postgres(monitor, 2, "lead_ms = 500")
    short_lease = ["StoreFails", "LeaderMissing", "NotLeading", "StoreUnavailable"]  # It can expire on a busy machine.
    settle(members)
    monitor.expect(may=short_lease)
    before = metric(members[0], "leader_changes_total")
    while metric(members[0], "leader_changes_total") < before + 6:
        stalled = leader_of(members)
        stalled.freeze()
        leader_of([member for member in members if member is not stalled])
        stalled.thaw()
        settle(members)
    monitor.expect("LeaderChanges", may=short_lease)
    monitor.evaluate()

    first, second = members
    second.kill()
    database.control("psql", "-d", "dtss", "-c",
                     f"UPDATE dtss.member SET seen = seen - interval '1 min' WHERE url = '{second.url}'")
    wait_for(first, "cluster_members_missing", 1)
    database.control("psql", "-d", "dtss", "-c",
                     f"UPDATE dtss.member SET seen = seen - interval '10 min' WHERE url = '{second.url}'")
    until(lambda: len(first.call("/cluster")["members"]) == 1, "the store drops the member")
    assert "1 member is missing" in status(first)
    first.process.send_signal(signal.SIGHUP)
    wait_for(first, "cluster_members_missing", 0)


def test_a_standby_with_a_leftover_pause(monitor: Monitor) -> None:
    first = leader_of([start(monitor, "raft:first")])
    second = start(monitor, "raft:second", "", "--join", first.url, "--paused")
    until(lambda: "will pause the cluster" in status(second), "the standby warns")


def test_a_raft_cluster_without_a_majority(monitor):
    first = start(monitor, "raft:first")
    leader_of([first])
    members = [first, *(start(monitor, f"raft:{name}", "", "--join", first.url) for name in ("second", "third"))]
    until(lambda: "joining" not in str(first.call("/cluster")["raft_members"]), "all members vote")
    settle(members)
    monitor.expect()
    for member in members[1:]:
        member.kill()
    for series, value in ("cluster_members_missing", 2), ("leader", 0), ("store_available", 0):
        wait_for(first, series, value)
    assert "2 members are missing" in status(first)
    monitor.expect("MembersMissing", "NotLeading", "StoreUnavailable")
    monitor.evaluate()


def test_every_alert_has_a_case():
    calls = [node for node in ast.walk(ast.parse(pathlib.Path(__file__).read_text()))
             if isinstance(node, ast.Call) and getattr(node.func, "attr", "") == "expect"]
    assert {name.value for call in calls for name in call.args} == ALERTS
