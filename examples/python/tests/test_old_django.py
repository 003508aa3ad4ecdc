# SPDX-License-Identifier: MIT
"""A plain queue works in a program that has set up Django, even a release that dtss.django does not support."""

SETUP = """
    import django, django.conf, dtss
    from django.core.cache.backends.locmem import LocMemCache

    class Cache(LocMemCache):
        closed = False

        def close(self, **arguments):
            Cache.closed = True

    django.conf.settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "shop.db"}},
                                   CACHES={"default": {"BACKEND": "__main__.Cache"}})
    django.setup()
    from django.core.cache import cache
    from django.db import connection, transaction

    q = dtss.open("jobs.db")

    def query():
        with connection.cursor() as cursor:
            return cursor.execute("SELECT 1").fetchone()[0]
"""


def run(place, python_with, text):
    place.write("shop.py", SETUP + text)
    return place.spawn(python_with("django"), "shop.py").finish()[0]


def test_the_caches_are_closed_before_a_fork(place, python_with):
    assert run(place, python_with, """
    cache.set("key", query())
    job = q.task(name="ask")(lambda: [query(), Cache.closed]).submit()
    q.work(processes=2, until_idle=True)
    print(job.result())
    """) == "[1, True]\n"


def test_steps_watch_the_transactions(place, python_with):
    assert run(place, python_with, """
    def write():
        connection.cursor().execute("CREATE TABLE orders(id)")

    @q.task
    def steps():
        with transaction.atomic():
            first = q.step(query)()
        transaction.set_autocommit(False)
        second = q.step(query)()
        connection.cursor().execute("BEGIN")
        try:
            q.step(write)()
        except dtss.Error as error:
            return [first, second, "a manual transaction" in str(error)]
        finally:
            transaction.rollback()
            transaction.set_autocommit(True)

    @q.task
    async def coroutine():
        @q.step
        async def two():
            return 2
        return await two()

    jobs = steps.submit(), coroutine.submit()
    q.work(until_idle=True)
    print([job.result() for job in jobs])
    """) == "[[1, 1, True], 2]\n"
