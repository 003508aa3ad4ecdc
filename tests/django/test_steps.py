# SPDX-License-Identifier: MIT
"""A step inside a transaction is recorded when that transaction commits."""

TASKS = """
    from contextlib import suppress
    import dtss
    from asgiref.sync import async_to_sync
    from django.db import transaction
    from dtss.django import q
    from shop.models import Order

    @q.step(key="email")
    def order(email):
        return Order.objects.create(email=email).email

    @q.step
    async def order_async(email):
        return (await Order.objects.acreate(email=email)).email

    def fail_in(attempt):
        if dtss.current().number == attempt:
            raise OSError("try again")

    @q.task(retries=2, backoff=0.01)
    def rolled_back_then_committed():
        with transaction.atomic():
            assert order("sync") == order("sync") == "sync"
            async_to_sync(order_async)("async")
            fail_in(1)
        fail_in(2)

    @q.task(retries=1, backoff=0.01)
    def savepoints():
        with transaction.atomic():
            with suppress(OSError), transaction.atomic():
                order("next attempt"), order("same attempt")
                fail_in(1)
            order("same attempt")
        fail_in(1)

    @q.task(retries=1, backoff=0.01)
    def two_databases():
        with transaction.atomic():
            with transaction.atomic("other"):
                order("outer")
            fail_in(1)

    @q.task(retries=1, backoff=0.01)
    def manual():
        transaction.set_autocommit(False)
        order("manual")
"""


def test_a_step_commits_and_rolls_back_with_the_transaction(atomic_project):
    atomic_project.configure("DATABASES['other'] = {'ENGINE': 'django.db.backends.sqlite3', 'NAME': BASE_DIR / 'b.db'}")
    atomic_project.write("shop/tasks.py", TASKS)
    atomic_project.run("""
        jobs = [task.submit() for task in (rolled_back_then_committed, savepoints, two_databases)]
        refused = manual.submit()
        work()
        assert [(job.result(0), job.info().attempts) for job in jobs] == [(None, 3), (None, 2), (None, 2)]
        emails = sorted(Order.objects.values_list("email", flat=True))
        assert emails == ["async", "next attempt", "outer", "same attempt", "sync"], emails
        assert "a manual transaction on the database 'default' is open" in refused.info().error
    """)
