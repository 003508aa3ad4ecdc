# SPDX-License-Identifier: MIT
"""A submit inside transaction.atomic() commits or rolls back with it, or is rejected."""
import pytest

TASKS = """
    from dtss.django import q
    @q.task
    def note(word):
        with open("notes", "a") as file:
            print(word, file=file)
        return word
"""
SCENARIO = """
    from asgiref.sync import async_to_sync
    with pytest.raises(ZeroDivisionError), transaction.atomic():
        lost = note.submit("lost")
        note.submit_many([("lost",)])
        async_to_sync(note.asubmit)("lost")
        1 / 0
    with transaction.atomic():
        Order.objects.create()
        kept = note.submit("kept")
        chained = q.task(name="upper")(lambda word: word.upper()).submit(kept)
        many = note.submit_many([("many",), ("more",)])
        with pytest.raises(ZeroDivisionError), transaction.atomic():
            note.submit("savepoint")
            1 / 0
        with pytest.raises(dtss.Uncommitted):
            kept.id
    note.submit("outside")
    work()
    assert kept.result(30) == "kept" and many.results(30) == ["many", "more"] and many.progress() == (2, 0, 2)
    assert chained.result(30) == "KEPT"
    with pytest.raises(dtss.Uncommitted):
        lost.id
"""
REJECTED = """
    with pytest.raises(ImproperlyConfigured, match={reason!r} + ".*on_commit.*not atomic"):
        with transaction.atomic({alias!r}):
            note.submit("rejected")
    note.submit("outside")
"""


def run_scenario(project):
    project.write("shop/tasks.py", TASKS)
    project.run(SCENARIO)
    assert sorted(project.read("notes").split()) == ["kept", "many", "more", "outside"]


def test_jobs_commit_and_roll_back_with_the_transaction(atomic_project):
    run_scenario(atomic_project)


def test_a_crash_between_the_commit_and_its_callbacks_loses_no_job(atomic_project):
    atomic_project.write("shop/tasks.py", TASKS)
    atomic_project.run("""
        with transaction.atomic():
            transaction.on_commit(lambda: os._exit(0))
            note.submit("committed")
    """)
    atomic_project.run("with transaction.atomic(): note.submit('open'), os._exit(0)")
    atomic_project.worker()
    atomic_project.run("note.submit('last').result(60)")
    atomic_project.until(lambda: sorted(atomic_project.read("notes").split()) == ["committed", "last"])


def test_manual_transaction_management_counts_as_a_transaction(atomic_project):
    atomic_project.write("shop/tasks.py", TASKS)
    atomic_project.run("""
        transaction.set_autocommit(False)
        note.submit("lost"), transaction.rollback(), note.submit("kept"), transaction.commit()
        work()
    """)
    assert atomic_project.read("notes") == "kept\n"


@pytest.mark.parametrize("combination, reason", [
    ("memory", "the queue is in memory"), ("application", "is a SQLite store"), ("store", "needs a SQLite store"),
    ("schema", "has no store in schema other")])
def test_other_combinations_need_on_commit(project, postgres, combination, reason):
    project.write("shop/tasks.py", TASKS)
    if combination == "memory":
        project.configure("DTSS['path'] = ':memory:'")
    else:
        postgres.hold_application(project)
    if combination in ("store", "schema"):
        postgres.hold_store(project)
        project.configure("DTSS['schema'] = 'other'" if combination == "schema" else
                          "DATABASES['default'] = {'ENGINE': 'django.db.backends.sqlite3', 'NAME': 'app.db'}")
    project.run(REJECTED.format(reason=reason, alias="default") + "    work()")
    project.write("notes", "")
    project.configure("DTSS['on_commit'] = True")
    run_scenario(project)


def test_a_transaction_on_another_database_is_not_ignored(project):
    project.write("shop/tasks.py", TASKS)
    project.configure("DATABASES['other'] = {**DATABASES['default'], 'NAME': 'other.db'}")
    project.run(REJECTED.format(reason="on the database 'other'", alias="other"))
    project.configure("DTSS['database'] = 'other'")
    project.run("with transaction.atomic('other'): job = note.submit('other')\nwork(), job.result(30)")


@pytest.mark.parametrize("setting, message", [
    ("del DTSS", "expected a dict with a path"), ("DTSS['ON_COMMIT'] = True", "unknown key"),
    ("DTSS['on_commit'] = 'no'", "expected True or False"), ("DTSS['database'] = 'x'", "not in DATABASES"),
    ("DTSS['path'] = 'redis://x'", "expected a file path"), ("DTSS['path'] = None", "that setting is missing"),
    ("DTSS['path'] = 'jobs:8080'", "has no scheme")])
def test_a_wrong_setting_is_reported_at_startup(project, setting, message):
    project.configure(setting)
    assert message in project.python("manage.py", "check", status=1)


def test_dtss_inline_runs_a_job_when_its_transaction_commits(project):
    project.write("shop/tasks.py", TASKS)
    project.write("test_inline.py", """
        import os, django
        os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
        django.setup()
        from django.db import transaction
        from dtss.testing import dtss_inline
        from shop.tasks import note
        def test(dtss_inline):
            with transaction.atomic():
                job = note.submit("inline")
                assert not os.path.exists("notes")
            assert os.path.exists("notes") and job.result() == "inline"
    """)
    project.python("-m", "pytest", "test_inline.py")


def test_a_new_process_submits_to_postgres_while_no_scheduler_runs(project, postgres):
    project.write("shop/tasks.py", TASKS)
    postgres.hold_application(project)
    scheduler = postgres.hold_store(project)
    project.run("q.jobs()")
    scheduler.stop()
    project.run("with transaction.atomic(): note.submit('waited')")
    postgres.hold_store(project)
    project.worker()
    project.until(lambda: project.read("notes") == "waited\n")


def test_the_advice_on_tokens(atomic_project, monkeypatch):
    project = atomic_project
    project.write("shop/tasks.py", TASKS + """
    fan_out = q.task(lambda: note.submit("child").id, name="fan_out")
    """)
    path = project.run("q.jobs(), print(q.path)").strip()
    is_remote = path.startswith("dtss://")
    where = ["--url", path.replace("dtss", "http")] if is_remote else ["--path", path]

    def create(name, role):
        return project.python("-c", "from dtss.__main__ import command; command()",
                              "token", "create", name, "--role", role, *where).strip()

    web, worker = create("dtss:outbox", "submitter"), create("django-worker", "worker")
    monkeypatch.setenv("DTSS_TOKEN", worker)
    project.worker()
    monkeypatch.setenv("DTSS_TOKEN", web) if is_remote else monkeypatch.delenv("DTSS_TOKEN")
    project.run("""
        with transaction.atomic():
            job = fan_out.submit()
        assert q.job(job.result(60)).result(60) == "child"
    """)


def test_cancelling_follows_the_transaction(atomic_project):
    atomic_project.write("shop/tasks.py", TASKS)
    atomic_project.run("""
        from asgiref.sync import async_to_sync
        for cancel in dtss.Job.cancel, async_to_sync(dtss.Job.acancel):
            job = note.options(delay=600).submit("first")
            with transaction.atomic():
                cancel(job)
                transaction.set_rollback(True)
            assert job.state == "delayed"
            with transaction.atomic():
                cancel(job)
            assert job.state == "cancelled"
            with transaction.atomic(), pytest.raises(dtss.Refused, match="already finished"):
                cancel(job)
    """)


def test_a_key_conflict_after_the_commit_becomes_a_failed_job(atomic_project):
    atomic_project.write("shop/tasks.py", TASKS)
    atomic_project.run("""
        note.options(key="k").submit("first")
        with transaction.atomic():
            job = note.options(key="k").submit("second")
        with pytest.raises(dtss.Error, match="rejected the job: key"):
            job.id
        failed, = q.jobs(state="failed")
        assert b"second" in failed.payload and failed.error.startswith("key: ")
    """)


@pytest.mark.parametrize("on_commit", [False, True])
def test_a_deadline_counts_from_the_submission(atomic_project, on_commit):
    atomic_project.write("shop/tasks.py", TASKS)
    atomic_project.configure(f"DTSS['on_commit'] = {on_commit}")
    atomic_project.run("""
        import time
        with transaction.atomic():
            first = note.submit("first")
            jobs = [note.options(expires=0.5, **more).submit("late")
                    for more in ({}, {"key": "a"}, {"after": [first]}, {"key": "b", "after": [first]})]
            time.sleep(0.5)
        work()
        for job in jobs:
            with pytest.raises(dtss.Failed, match="expired"):
                job.result(30)
    """)
    assert atomic_project.read("notes").split() == ["first"]


@pytest.mark.parametrize("on_commit", [False, True])
def test_a_chain_is_validated_and_has_refs_before_the_commit(atomic_project, on_commit):
    atomic_project.write("shop/tasks.py", TASKS)
    atomic_project.configure(f"DTSS['on_commit'] = {on_commit}")
    refs = atomic_project.run("""
        with transaction.atomic():
            lost = note.submit("lost").ref
            transaction.set_rollback(True)
        with transaction.atomic():
            first = note.submit("a")
            with pytest.raises(dtss.Refused, match="debounce"), transaction.atomic():
                note.options(debounce=1).submit(first)
            print([lost, first.ref, note.submit(first).ref])
    """)
    atomic_project.run(f"""
        lost, first, last = map(q.job, {refs.strip()})
        assert first.id < last.id
        work()
        assert last.result(30) == "a"
        with pytest.raises(dtss.Uncommitted):
            lost.state
    """)


def test_an_inline_async_job_uses_the_transaction_of_the_test(project):
    project.run("")
    project.write("test_inline.py", """
        import asyncio, os, django
        os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
        django.setup()
        from django.db import transaction
        from django.test import TestCase
        from dtss.django import q
        from dtss.testing import dtss_inline
        from shop.models import Order
        loops = set()
        @q.task
        async def order(more):
            loops.add(asyncio.get_running_loop())
            await Order.objects.acreate()
            if more:
                await order.asubmit(False)
            return await Order.objects.acount()
        def test(dtss_inline):
            with transaction.atomic():
                Order.objects.create()
                with TestCase.captureOnCommitCallbacks(execute=True):
                    ref = order.submit(True).ref
                assert (q.job(ref).result(), Order.objects.count(), len(loops)) == (2, 3, 1)
                transaction.set_rollback(True)
            assert Order.objects.count() == 0
            assert order.submit(True).result() == 2
    """)
    project.python("-m", "pytest", "test_inline.py")


def test_an_event_loop_that_hides_the_transaction_is_refused(project):
    project.write("shop/tasks.py", TASKS)
    project.run("""
        import asyncio
        async def blocking(word):
            note.submit(word)
        for submit in note.asubmit, blocking:
            with transaction.atomic(), pytest.raises(dtss.Error, match="use async_to_sync"):
                asyncio.run(submit("early"))
        assert not q.jobs()
        job = note.options(delay=600).submit("later")
        with transaction.atomic(), pytest.raises(dtss.Error, match="use async_to_sync"):
            asyncio.run(job.acancel())
        assert job.state == "delayed"
    """)
