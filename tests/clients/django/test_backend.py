# SPDX-License-Identifier: MIT
"""The interface of django.tasks."""

import django
import pytest

pytestmark = pytest.mark.skipif(django.VERSION < (6,), reason="django.tasks is new in Django 6")

TASKS = """
    import asyncio, datetime, os
    import dtss
    from django.tasks import *
    from django.tasks import signals
    from django.tasks.exceptions import *
    from django.utils import timezone
    from shop.models import Order
    ran = []

    class Declined(Exception):
        pass

    @task
    def echo(first=0, second=0, *more, flag=False, **named):
        ran.append(first)
        return first, second

    @task(queue_name="mail")
    async def count(tx=None):
        return await Order.objects.acount()

    @task
    def fail(how):
        raise {"own": Declined("no\\nValueError: x"), "builtin": KeyError(), "exit": SystemExit(0)}[how]

    @task(takes_context=True)
    def describe(context, word):
        result = context.task_result
        return [context.attempt, result.id, result.status, result.args, result.task.priority, result.worker_ids]
"""


@pytest.fixture(autouse=True)
def tasks(project):
    project.write("shop/tasks.py", TASKS)


@pytest.mark.parametrize("store", ["':memory:'", "'jobs.db'"])
def test_results(project, store):
    project.configure(f"DTSS['path'] = {store}")
    project.run("""
        calls = [((), {}), (("x" * 10000, (1, 2), 3), {"flag": True, "other": 1}), ((), {"second": 2}), ((1,), {})]
        results = [echo.enqueue(*args, **kwargs) for args, kwargs in calls]
        assert [echo.get_result(result.id) for result in results] == results
        assert results[0].status == "READY" and results[0].attempts == 0 and len(results[0].id) < 64
        work()
        result = results[2]
        result.refresh()
        assert (result.status, result.return_value, result.attempts, result.errors) == ("SUCCESSFUL", [0, 2], 1, [])
        assert result.enqueued_at <= result.started_at == result.last_attempted_at <= result.finished_at
        with pytest.raises(TaskResultMismatch):
            fail.get_result(result.id)
        for unknown in "0" * 32, "1", "", 1:
            with pytest.raises(TaskResultDoesNotExist):
                default_task_backend.get_result(unknown)
    """)


def test_a_value_is_normalized_as_django_does_or_refused(project):
    project.write("shop/tasks.py", TASKS + """
    import decimal, typing

    @task
    def pay(order: typing.TypedDict("Order", {"cents": int}), fee: decimal.Decimal = None) -> decimal.Decimal:
        return order["cents"], fee
    """)
    project.run("""
        result = pay.enqueue({"cents": (5,)}, b"0.10")
        work()
        assert pay.get_result(result.id).return_value == [[5], "0.10"]
        with pytest.raises(dtss.Error, match="argument order: Order has no field dry_run"):
            pay.enqueue({"cents": 5, "dry_run": True})
        with pytest.raises(dtss.Error, match="argument first .* no type annotation"):
            echo.enqueue(float("nan"))
    """)


@pytest.mark.parametrize("store", ["':memory:'", "'jobs.db'"])
def test_dicts_keep_keys_that_are_not_strings(project, store):
    project.configure(f"DTSS['path'] = {store}")
    project.run("""
        values = [{1: "a", "1": [{2.5: None, None: {True: 0}}]}, {"dtss:items": [[1, 2]]}, {"plain": {}}]
        results = [echo.enqueue(value, second=value, other=value) for value in values]
        assert [echo.get_result(result.id) for result in results] == results
        assert ["dtss:typed" in job.tags for job in q.jobs()] == [False, True, True]
        work()
        assert repr(ran) == repr(values)
        assert repr([echo.get_result(result.id).return_value for result in results]) == repr([[v, v] for v in values])
    """)


def test_enqueue_gives_up_when_no_scheduler_runs(project):
    project.run("assert q.submit_timeout == 10")
    project.configure(f"DTSS = {{'path': 'dtss://127.0.0.1:{project.reserve_port()}', 'submit_timeout': 0.2}}")
    project.run("""
        with pytest.raises(dtss.Unavailable, match="cannot connect.*not submitted"):
            echo.enqueue()
        assert q.submit_timeout == 0.2
    """)


def test_the_setting_strict_covers_enqueue(project):
    project.configure("DTSS['strict'] = True")
    project.run("""
        echo.enqueue()
        assert q._hub.describe(1, lambda job: job.spec[0].strict)
    """)


def test_errors(project):
    project.run("""
        results = [fail.enqueue(how) for how in ("own", "builtin", "exit")] + [echo.enqueue()]
        q.job(4).cancel()
        work()
        for result, kind in zip(results, [Declined, KeyError, SystemExit, dtss.Failed]):
            result.refresh()
            assert (result.status, [error.exception_class for error in result.errors]) == ("FAILED", [kind])
        assert "in fail" in results[0].errors[0].traceback and "cancel" in results[3].errors[0].traceback
        with pytest.raises(TypeError):
            echo.enqueue(timezone.now())
        with pytest.raises(TypeError):
            fail.enqueue()
        with pytest.raises(InvalidTask):
            echo.using(queue_name="unknown")
    """)


@pytest.mark.parametrize("use_tz", [True, False])
def test_priority_and_run_after(project, use_tz):
    project.configure(f"USE_TZ = {use_tz}")
    project.run("""
        when = timezone.now() + datetime.timedelta(hours=1)
        late = echo.using(run_after=when).enqueue("late")
        echo.using(run_after=when - datetime.timedelta(hours=2)).enqueue("past")
        echo.using(priority=-100).enqueue("low"), echo.using(priority=100).enqueue("high")
        work()
        assert ran == ["high", "past", "low"]
        assert echo.get_result(late.id).task.run_after == when
        assert abs(q.job(1).info().not_before.timestamp() - when.timestamp()) < 30
    """)


@pytest.mark.parametrize("how", ["--threads=1", "--processes=1"])
def test_async_tasks_and_context_in_another_process(project, how):
    project.run("")
    project.worker(how)
    project.run("""
        async def finished(task, *args, **kwargs):
            result = await task.aenqueue(*args, **kwargs)
            while not result.is_finished:
                await result.arefresh()
            return await task.aget_result(result.id)
        counted = asyncio.run(finished(count, tx="a parameter of the task"))
        assert (counted.return_value, counted.task.queue_name) == (0, "mail")
        result = asyncio.run(finished(describe.using(priority=3), "word"))
        assert result.return_value == [1, result.id, "RUNNING", ["word"], 3, result.worker_ids]
    """)


def test_signals_retries_and_snoozes(project):
    project.configure("TASKS['retrying'] = {**TASKS['default'], 'OPTIONS': {'retries': 2, 'backoff': 0.01}}")
    project.write("shop/tasks.py", TASKS + """
    @task(backend="retrying", takes_context=True)
    def flaky(context):
        ran.append(len(context.task_result.errors))
        if len(ran) < 3:
            raise dtss.Snooze(0.01) if len(ran) == 1 else Declined()
        return context.attempt
    """)
    project.run("""
        from dtss.django import Backend
        heard = []
        def hear(signal, sender, task_result, **rest):
            name = next(name for name, value in vars(signals).items() if value is signal)
            heard.append((name, task_result.status, task_result.id, sender))
            assert name != "task_finished", "A receiver that fails does not fail the task."
        for signal in signals.task_enqueued, signals.task_started, signals.task_finished:
            signal.connect(hear)
        result = flaky.enqueue()
        work()
        started = "task_started", "RUNNING"
        assert heard == [(*each, result.id, Backend) for each in [("task_enqueued", "READY"), started, started,
                         ("task_finished", "FAILED"), started, ("task_finished", "SUCCESSFUL")]], heard
        result.refresh()
        assert (ran, result.return_value, result.attempts, len(result.errors)) == ([0, 0, 1], 2, 2, 1)
    """)


ATOMIC = """
    with pytest.raises(ZeroDivisionError), transaction.atomic():
        lost = echo.enqueue("lost")
        1 / 0
    with transaction.atomic():
        kept = echo.enqueue("kept", second=2)
        assert echo.get_result(kept.id) == kept
    assert echo.get_result(kept.id) == kept
    work()
    kept.refresh()
    assert (ran, kept.return_value) == (["kept"], ["kept", 2])
    with pytest.raises(TaskResultDoesNotExist):
        lost.refresh()
"""


def test_a_result_has_its_id_inside_a_transaction(atomic_project):
    atomic_project.run(ATOMIC)


def test_a_result_has_its_id_with_on_commit(project):
    project.configure("DTSS['on_commit'] = True")
    project.run(ATOMIC)


def test_the_worker_finds_a_task_that_was_declared_for_another_backend(project):
    project.configure("""
        TASKS['dtss'] = TASKS['default']
        TASKS['default'] = {'BACKEND': 'django.tasks.backends.dummy.DummyBackend', 'QUEUES': []}
    """)
    id = project.run("print(echo.using(backend='dtss').enqueue(1).id)").strip()
    project.python("manage.py", "dtss_work", "--until-idle")
    project.run(f"assert task_backends['dtss'].get_result({id!r}).return_value == [1, 0]")


def test_a_timeout_is_an_error_of_the_result(project):
    project.configure("TASKS['default']['OPTIONS'] = {'timeout': 1}")
    project.write("shop/tasks.py", TASKS + "\n    @task\n    def hang():\n        __import__('time').sleep(100)")
    project.run("""
        result = hang.enqueue()
        work("--processes=1")
        result.refresh()
        assert result.errors[0].exception_class is dtss.Failed and "timed out" in result.errors[0].traceback
    """)


@pytest.mark.parametrize("options, message", [("{'path': 'x'}", "unknown option"), ("{'retries': -1}", "retries=-1")])
def test_wrong_options_are_reported_by_the_system_check(project, options, message):
    project.configure(f"TASKS['default']['OPTIONS'] = {options}")
    assert message in project.python("manage.py", "check", status=1)


def test_a_missing_app_is_reported(project):
    project.configure("INSTALLED_APPS = ['shop']")
    project.write("shop/models.py", project.read("shop/models.py") + "from django.tasks import task\n"
                  "@task\ndef early(): pass")
    errors = project.python("manage.py", "check", "--fail-level=WARNING", status=1)
    assert "(dtss.W001)" in errors and 'dtss: "dtss.django" is not in INSTALLED_APPS' in errors


def test_a_task_outside_tasks_py_runs_and_has_a_result_in_other_processes(project):
    project.write("shop/mail.py", TASKS + """
    @task
    def noisy():
        __import__("sys").stderr.write("x" * 100_000)
        raise Declined("after much output")
    """)
    project.worker("--processes=1")
    id = project.run("""
        import shop.mail
        print(shop.mail.noisy.enqueue().id)
        with pytest.raises(dtss.Failed):
            q.job(1).result(60)
    """).strip()
    project.run(f"""
        error, = default_task_backend.get_result({id!r}).errors
        assert error.exception_class_path == "shop.mail.Declined"
        assert error.traceback.startswith("Traceback") and error.traceback.endswith("Declined: after much output\\n")
    """)


def test_a_timeout_does_not_stop_a_thread_worker_for_other_queues(project):
    project.configure("TASKS['slow'] = {**TASKS['default'], 'QUEUES': ['slow'], 'OPTIONS': {'timeout': 9}}")
    project.write("shop/tasks.py", TASKS + "\n    @task(backend='slow', queue_name='slow')\n    def report(): pass")
    project.run("""
        report.enqueue(), echo.enqueue("quick")
        work("--queues=default")
        assert ran == ["quick"]
    """)
