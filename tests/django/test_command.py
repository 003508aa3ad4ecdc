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


def test_tasks_outside_tasks_py_need_the_setting_imports(project):
    project.write("shop/jobs.py", COUNT)
    project.write("shop/tasks.py", "import dtss\nown = dtss.open()\nown.task(lambda: 1, name='stray')")
    errors = project.python("manage.py", "dtss_work", status=1)
    assert "does not run stray" in errors and "found no tasks" in errors
    project.configure("DTSS['imports'] = ['shop.jobs']")
    project.run("from shop.jobs import *\ncount.submit(), count.options(queue='other').submit()")
    project.python("manage.py", "dtss_work", "--until-idle", "--queues=default", "--processes=1", "--max-jobs=1")
    assert project.run("print(q.job(1).state, q.job(2).state)") == "succeeded ready\n"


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


def test_a_worker_for_a_queue_in_memory_is_rejected(project):
    project.configure("DTSS['path'] = None")
    assert "no other process can submit" in project.python("manage.py", "dtss_work", status=1)
