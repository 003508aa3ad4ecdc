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


OUTCOMES = """
    from contextlib import suppress
    import dtss
    from django.db import DatabaseError, connection, transaction
    from dtss.django import q
    from shop.models import Order

    def first():
        return dtss.current().number == 1

    def fail():
        raise OSError("try again")

    def note(text):
        with open("notes", "a") as notes:
            print(text, file=notes)

    @q.step
    def order(email, after=bool):
        Order.objects.create(email=str(email))
        after()

    @q.step
    def call(function, *args):
        return function(*args)

    def earlier_hook_fails():
        with transaction.atomic():
            transaction.on_commit(fail)
            order("earlier_hook_fails")

    def own_hook():
        with transaction.atomic():
            if first():
                transaction.on_commit(fail)
            call(transaction.on_commit, lambda: note("own_hook"))

    def other_database():
        with transaction.atomic("other"):
            with transaction.atomic():
                order("other_database")
            fail()

    def no_database():
        with transaction.atomic():
            call(note, "no_database")
            fail()

    def uncommitted_read():
        with transaction.atomic():
            row = Order.objects.create(email=f"read {dtss.current().number}")
            assert call(lambda: Order.objects.get(pk=row.pk).email) == row.email
            if first():
                fail()

    def submits():
        with transaction.atomic():
            call(lambda text: bool(child.submit(text)), "submits")
            call(lambda text: bool(child.options(tx=connection.connection).submit(text)), "submits raw")
            if first():
                fail()

    def repeat(email, rollbacks):
        for left in range(rollbacks, -1, -1):
            with suppress(OSError), transaction.atomic():
                order(email)
                if left:
                    fail()

    def repeated_once():
        repeat("repeated_once", first())

    def repeated_always():
        repeat("repeated_always", 2)

    def step_fails():
        failures = [bool, fail] if first() else [bool]
        def after():
            failures.pop()()
        while True:
            with suppress(OSError), transaction.atomic():
                order("step_fails", after)
                break

    def other_arguments():
        with suppress(OSError), transaction.atomic():
            order(Order(pk=1))
            if first():
                fail()
        order(Order(pk=2))

    def swallowed_error():
        with transaction.atomic():
            order("swallowed_error")
            if first():
                with suppress(DatabaseError):
                    connection.cursor().execute("SELECT missing")

    CASES = ("earlier_hook_fails own_hook other_database no_database uncommitted_read submits repeated_once "
             "repeated_always step_fails other_arguments swallowed_error").split()

    @q.task
    def child(text):
        note(text)

    @q.task(retries=1, backoff=0.01)
    def twice(case):
        with suppress(OSError):
            globals()[case]()
        if first():
            fail()
"""


def test_a_step_takes_effect_once_whatever_happens_to_the_transaction(atomic_project):
    atomic_project.configure("DATABASES['other'] = {'ENGINE': 'django.db.backends.sqlite3', 'NAME': BASE_DIR / 'b.db'}")
    atomic_project.write("shop/tasks.py", OUTCOMES)
    atomic_project.run("""
        jobs = [twice.submit(case) for case in CASES]
        work()
        assert [(job.result(0), job.info().attempts) for job in jobs] == [(None, 2)] * len(CASES)
        emails = sorted(Order.objects.values_list("email", flat=True))
        assert emails == ["Order object (1)", "Order object (2)", "earlier_hook_fails", "other_database", "read 2",
                          "repeated_always", "repeated_once", "step_fails", "swallowed_error"], emails
    """)
    atomic_project.worker()
    atomic_project.until(lambda: atomic_project.read("notes").count("submits") == 2)
    assert sorted(atomic_project.read("notes").splitlines()) == ["no_database", "own_hook", "submits", "submits raw"]


def test_rows_are_told_apart_by_their_primary_keys(atomic_project):
    atomic_project.write("shop/tasks.py", """
        import dtss
        from dtss.django import q
        from shop.models import Order

        @q.step
        def ship(order):
            return [order.email, dtss.current().number]

        @q.task(retries=1, backoff=0.01)
        def ship_all():
            first = dtss.current().number == 1
            receipts = [ship(order) for order in Order.objects.order_by("email" if first else "-email")]
            assert not first
            return receipts
    """)
    atomic_project.run("""
        Order.objects.create(email="ann"), Order.objects.create(email="bob")
        job = ship_all.submit()
        work()
        assert job.result(0) == [["bob", 1], ["ann", 1]], job.result(0)
    """)
