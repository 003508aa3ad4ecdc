# SPDX-License-Identifier: MIT
"""manage.py dtss_work"""
import pytest

COUNT = """
    from dtss.django import q
    from shop.models import Order
    @q.task
    def count():
        return Order.objects.count()
    @q.task
    async def acount():
        return await Order.objects.acount()
"""


@pytest.mark.parametrize("how", ["--threads=2", "--processes=2"])
def test_jobs_survive_a_restart_of_the_database_with_persistent_connections(project, postgres, how):
    postgres.hold_application(project)
    project.configure("DATABASES['default']['CONN_MAX_AGE'] = None")
    project.write("shop/tasks.py", COUNT + """
    from django.db import connection
    connection.ensure_connection()  # A child must not inherit this connection.
    """)
    jobs = "assert [job.result(60) for job in [task.submit() for task in [count, acount] * 4]] == [0] * 8"
    project.run("")
    project.worker(how)
    project.run(jobs)
    postgres.restart()
    project.run(jobs)


def test_connections_are_closed_after_each_job(project, postgres):
    postgres.hold_application(project)
    project.write("shop/tasks.py", COUNT)
    project.run("")
    project.worker()
    project.run("""
        count.submit().result(60), acount.submit().result(60)
        cursor, deadline = connection.cursor(), time.monotonic() + 30
        while cursor.execute("SELECT count(*) FROM pg_stat_activity WHERE usename = current_user").fetchone() != (1,):
            assert time.monotonic() < deadline
    """)


def test_tasks_outside_the_installed_apps_need_the_setting_imports(project):
    project.write("jobs.py", COUNT)
    project.write("shop/tasks.py", "import dtss\nown = dtss.open()\nown.task(lambda: 1, name='stray')")
    project.run("from jobs import *\ncount.submit(), count.options(queue='other').submit()")
    project.worker()
    project.until(lambda: "add its module to DTSS['imports']" in project.read("worker.log"))
    assert "does not run stray" in project.read("worker.log") and "found no tasks" in project.read("worker.log")
    project.configure("DTSS['imports'] = ['jobs']")
    project.python("manage.py", "dtss_work", "--until-idle", "--queues=default", "--processes=1", "--max-jobs=1")
    assert project.run("print(q.job(1).state, q.job(2).state)") == "succeeded ready\n"


@pytest.mark.parametrize("how", ["--threads=1", "--processes=2"])
def test_the_worker_imports_declared_tasks_from_the_installed_apps(project, how):
    mark = "\n    open('imported', 'a').write(__name__ + ' ')"
    project.write("shop/mail/send.py", COUNT + "\n    q.on_start(lambda: None)")
    project.write("shop/broken.py", COUNT + "\n    raise SystemExit('broken')")
    project.write("shop/script.py", "\n    def count(): pass" + mark)
    project.write("shop/cached.py", "\n    @staticmethod\n    def count(): open('called', 'w')")
    project.write("outside.py", COUNT + mark)
    project.run("""
        for module in "shop.mail.send", "shop.broken", "shop.script", "shop.cached", "outside", "shop./../outside":
            q.task(lambda: 0, name=module + ".count", remote=True).submit()
    """)
    assert project.worker(how, "--until-idle").wait(60) == 0
    project.run("assert q.job(1).result(0) == 0 and [job.state for job in q.jobs()][:5] == ['ready'] * 5")
    log = project.read("worker.log")
    assert log.count("no installed app declares this task") == 4 and log.count("cannot import the task") == 1
    assert "failed with SystemExit('broken')" in log and "shop.mail.send has a schedule or a start hook" in log
    assert not (project.path / "imported").exists() and not (project.path / "called").exists()


def test_reload(project):
    source = "from dtss.django import q\nword = q.task(lambda: {!r}, name='word')"
    project.write("shop/tasks.py", source.format("old"))
    worker = project.worker("--reload")
    assert project.run("print(word.submit().result(60))") == "old\n"
    project.write("shop/tasks.py", source.format("newer"))
    project.until(lambda: "tasks.py has changed" in project.read("worker.log"))
    project.run("while word.submit().result(60) != 'newer': pass")
    worker.terminate()
    assert worker.wait(60) == 0


def test_the_setting_strict_makes_jobs_strict(project):
    project.configure("DTSS['strict'] = True")
    project.write("shop/tasks.py", COUNT)
    project.run("""
        job = q.task(name="warns")(lambda: dtss.current().warn("value_changed")).submit()
        q.work(until_idle=True)
        assert job.info().reason == "strict"
    """)


def test_a_worker_for_a_queue_in_memory_is_rejected(project):
    project.configure("DTSS['path'] = ':memory:'")
    assert "no other process can submit" in project.python("manage.py", "dtss_work", status=1)


@pytest.mark.parametrize("how", ["--threads=1", "--processes=1"])
def test_a_job_that_leaves_a_transaction_open_fails_alone(atomic_project, how):
    atomic_project.write("shop/tasks.py", COUNT + """
    from asgiref.sync import sync_to_async
    from django.db import transaction
    def write(manual):
        transaction.set_autocommit(False) if manual else transaction.atomic().__enter__()
        Order.objects.create()
    leak = q.task(write)
    @q.task
    async def aleak(manual):
        await sync_to_async(write)(manual)
    @q.task
    def commit():
        write(True), transaction.commit()
        return Order.objects.count()
    """)
    atomic_project.run(f"""
        pairs = [(task.submit(manual), count.submit()) for task in (leak, aleak) for manual in (False, True)]
        committed = commit.submit()
        work({how!r})
        for leaked, later in pairs:
            with pytest.raises(dtss.Failed, match="left a transaction open on the database 'default'"):
                leaked.result(60)
            assert later.result(60) == 0
        assert committed.result(60) == 1
    """)


def test_each_job_starts_with_the_default_time_zone_and_language(project):
    project.write("shop/tasks.py", """
        from django.utils import timezone, translation
        from dtss.django import q
        @q.task
        def switch():
            before = [timezone.get_current_timezone_name(), translation.get_language()]
            timezone.activate("Asia/Tokyo"), translation.activate("de")
            return before
    """)
    project.run("""
        jobs = switch.submit_many([(), ()])
        work("--threads=1")
        assert jobs.results(60) == [["America/Chicago", "en-us"]] * 2
    """)


def test_the_query_of_a_stopped_job_is_cancelled(project, postgres):
    postgres.hold_application(project)
    project.write("shop/tasks.py", """
        import signal
        from asgiref.sync import sync_to_async
        from django.db import connection, transaction
        from dtss.django import q
        def insert():
            connection.cursor().execute("INSERT INTO shop_order(email) SELECT 'late' FROM pg_sleep(600)")
        plain = q.task(insert)
        atomic = q.task(transaction.atomic(insert), name="atomic")
        @q.task
        async def awaited():
            await sync_to_async(insert)()
        @q.task
        def deaf():  # as in a C call, where Python runs no signal handler
            signal.signal(signal.SIGTERM, signal.SIG_IGN), insert()
    """)
    project.run("")
    project.worker("--processes=1")
    project.run("""
        def until_sleeping(count):
            sql, deadline = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'", time.monotonic() + 40
            while connection.cursor().execute(sql).fetchone() != (count,):
                assert time.monotonic() < deadline, task.name
                time.sleep(0.02)
        for task in plain, atomic, awaited, deaf:
            job = task.submit()
            until_sleeping(1), job.cancel(), until_sleeping(0)
        assert Order.objects.count() == 0
    """)


def test_schedules_are_declared_without_a_worker(project, monkeypatch):
    assert "found no schedules" in project.python("manage.py", "dtss_declare", status=1)
    project.write("shop/tasks.py", COUNT + "    q.every('0 3 * * *')(count)")
    assert project.python("manage.py", "dtss_declare") == "shop.tasks.count\t0 3 * * *\n"
    assert "shop.tasks.count" in project.python("-c", "from dtss.__main__ import command; command()",
                                                "schedule", "ls", "--path", "jobs.db")
    monkeypatch.setenv("DJANGO_SETTINGS_MODULE", "settings")
    for where in "shop.tasks:q", "dtss.django:q":
        assert "manage.py dtss_declare" in project.python("-m", "dtss", "declare", where, status=1)


@pytest.mark.parametrize("own", ['"--name"', '"--name", dest="label"', '"--label", dest="name"'])
def test_a_subclass_keeps_its_own_name_option(project, own):
    project.run(f"""
        from dtss.django import q
        from dtss.django.management.commands.dtss_work import Command
        class Own(Command):
            def add_arguments(self, parser):
                super().add_arguments(parser)
                self.own = parser.add_argument({own}).dest
            def handle(self, *arguments, **options):
                assert options[self.own] == "own"
                super().handle(*arguments, **options)
        q.task(name="nothing")(lambda: None).submit()
        call_command("dtss_work", until_idle=True, name="mail")
        q.tasks["nothing"].submit()
        call_command(Own(), until_idle=True, name="own")
        names = [worker.name for worker in q.workers()]
        assert len(names) == 2 and "mail" in names and "own" not in names, names
    """)


def test_a_subclass_keeps_its_own_log_level_option(project):
    project.run("""
        import logging
        from dtss.django.management.commands.dtss_work import Command
        class Own(Command):
            def add_arguments(self, parser):
                super().add_arguments(parser)
                parser.add_argument("--log-level", type=int)
            def handle(self, *arguments, **options):
                assert options["log_level"] == 5
                super().handle(*arguments, **options)
        call_command(Own(), "--until-idle", "--log-level=5")
        assert logging.getLogger().level == logging.WARNING
        call_command("dtss_work", until_idle=True, log_level="info")
        assert logging.getLogger().level == logging.INFO
    """)


def test_each_job_has_a_log_unless_the_worker_turns_that_off(project):
    project.write("shop/tasks.py", """
        import logging
        from dtss.django import q

        @q.task
        def speak():
            print("printed")
            logging.getLogger("shop").warning("logged")
    """)
    project.run(r"""
        for options, text in ((), "printed\nlogged\n"), (["--no-logs"], ""):
            job = speak.submit()
            work(*options)
            assert (job.state, job.logs()) == ("succeeded", text)
    """)
