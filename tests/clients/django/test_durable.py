# SPDX-License-Identifier: MIT
"""Durable jobs and messages in Django's transactions."""
import pytest

TASKS = """
    import dtss
    from django.db import transaction
    from dtss.django import q
    from shop.models import Order

    @q.step
    def order(email):
        return Order.objects.create(email=email).email

    @q.task(durable=True)
    def approve():
        with transaction.atomic():
            order("first")
        return order(dtss.receive("email"))

    @q.task(durable=True)
    async def approve_async():
        job = await approve.asubmit()
        await job.asend("email", "async")
        return await job

    @q.task(durable=True)
    def mistaken(what):
        with transaction.atomic():
            dtss.sleep(1) if what == "wait" else approve.submit()
"""
SCENARIO = """
    with transaction.atomic():
        job = approve.submit()
        if not q._is_inline:
            with pytest.raises(OSError), transaction.atomic():
                job.send("email", "rolled back")
                raise OSError
        job.send("email", "committed")
    others = [approve_async.submit(), mistaken.submit("wait"), mistaken.submit("submit")]
    if not q._is_inline:
        job.id
        work()
    assert (job.result(), others[0].result()) == ("committed", "async")
    assert sorted(Order.objects.values_list("email", flat=True)) == ["async", "committed", "first", "first"]
    assert "cannot wait inside a Django transaction" in others[1].info().error
    assert "move the whole transaction into a step" in others[2].info().error
"""


def test_a_message_commits_and_rolls_back_with_the_transaction(atomic_project):
    atomic_project.write("shop/tasks.py", TASKS)
    atomic_project.run(SCENARIO)


def test_psycopg_sends_in_a_transaction_and_cannot_wait_in_one(project, postgres):
    postgres.hold_application(project)
    postgres.hold_store(project)
    project.write("shop/tasks.py", TASKS)
    project.run(f"""
        import asyncio, psycopg

        @q.task(name="careless", durable=True)
        def careless(statement):
            with psycopg.connect({postgres.conninfo!r}) as db:
                db.execute(statement)
                dtss.sleep(0.001)

        async def submit_and_send():
            async with await psycopg.AsyncConnection.connect({postgres.conninfo!r}) as db:
                job = await approve.asubmit(tx=db)
                await job.asend("email", "async", tx=db)
            return job

        job = asyncio.run(submit_and_send())
        read, write = careless.submit("SELECT 1"), careless.submit("CREATE TABLE lost(x int)")
        work()
        assert (job.result(30), read.state) == ("async", "succeeded")
        assert "cannot wait inside a database transaction" in write.info().error
    """)


@pytest.mark.parametrize("setting", ["on_commit", "inline"])
def test_the_same_code_works_without_an_outbox(project, setting):
    project.configure(f"DTSS[{setting!r}] = True")
    project.write("shop/tasks.py", TASKS)
    project.run(SCENARIO)


CANCELLED_TASKS = """
    import dtss
    from django.db import transaction
    from dtss.django import q

    jobs = []

    @q.task
    def later():
        pass

    def submit_both():
        with transaction.atomic():
            jobs.extend(later.options(delay=3600, detach=detach).submit() for detach in (False, True))

    @q.step
    def write():
        submit_both()
        q.job(dtss.current().job).cancel()
        submit_both()

    @q.task(durable=True)
    def pipeline():
        write()
"""


@pytest.mark.parametrize("on_commit", [False, True])
def test_the_jobs_of_a_transaction_are_cancelled_with_their_parent(project, on_commit):
    project.configure(f"DTSS['on_commit'] = {on_commit}")
    project.write("shop/tasks.py", CANCELLED_TASKS)
    project.run(f"""
        pipeline.submit()
        work("--threads", "1")
        early, early_detached, late, late_detached = jobs
        if {on_commit}:
            with pytest.raises(dtss.Refused, match="cancelled"):
                late.id
        else:
            assert late.info().state == "cancelled"
        assert early.info().state == "cancelled"
        assert early_detached.info().state == late_detached.info().state == "delayed"
    """)
