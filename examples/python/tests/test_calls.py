# SPDX-License-Identifier: MIT
"""Which calls a worker runs, and what a job's handle reports."""
import json
import pickle
import signal
from datetime import datetime, timezone

import dtss
import pytest

CHANGES = [  # the submitter's parameters, the call, the worker's parameters, and the arguments that arrive
    ("a, *, x=1", "1, x=2", "a, *, new=0, x=1", dict(a=1, new=0, x=2)),
    ("a, **kw", "1, x=2, y=3", "a, *, x=0, **kw", dict(a=1, x=2, kw=dict(y=3))),
    ("a, **kw", "1, x=2", "a, x=0", dict(a=1, x=2)),
    ("a, *rest", "1, 2, 3", "a, b, *more, new=0", dict(a=1, b=2, more=[3], new=0)),
    ("a, b=1, c=2", "1, c=5", "a, c=2, b=1", dict(a=1, b=1, c=5)),
    ("a, /, **kw", "1, a=2", "a, new=0, /, **kw", dict(a=1, new=0, kw=dict(a=2))),
    ("a, size=(1, 2), flag=False", "1, flag=True", "a, size=(1, 2), flag=False", dict(a=1, size=[1, 2], flag=True)),
]


@pytest.fixture
def queues(place):
    """Two versions of a program that share a store."""
    old, new = dtss.open("jobs.db"), dtss.open("jobs.db")
    yield old, new
    old.close(), new.close()


@pytest.mark.parametrize("prefix", ["f", "a_long_name" * 5 + "_"])
def test_every_call_that_python_would_accept_runs(queues, prefix):
    old, new = queues
    changes, jobs = CHANGES if prefix == "f" else CHANGES[:2], []
    for number, (before, call, after, _) in enumerate(changes):
        task = old.task(eval(f"lambda {before}: 0"), name=f"{prefix}{number}")
        jobs.append(eval(f"task.submit({call})", {"task": task}))
        new.task(eval(f"lambda {after}: json.dumps(locals())"), name=f"{prefix}{number}")
    new.work(until_idle=True)
    assert [json.loads(job.result(0)) for job in jobs] == [change[3] for change in changes]


def test_until_idle_reports_the_jobs_that_it_leaves(queues, caplog):
    old, new = queues
    jobs = old.task(lambda a, b: 0, name="changed").submit(1, 2), old.task(lambda: 0, name="gone").submit()
    new.task(lambda a: 0, name="changed")
    new.work(until_idle=True)
    assert [job.state for job in jobs] == ["ready", "ready"]
    assert "job 1, 'changed(a,b)'" in caplog.text and "unexpected keyword argument 'b'" in caplog.text
    assert "job 2, 'gone()'" in caplog.text and "no task of that name" in caplog.text


def test_a_worker_may_have_a_thousand_tasks(place):
    place.write("many.py", """
        from app import q
        tasks = [q.task(lambda a, b=1, c=2, i=i: a + i, name=f"task{i}") for i in range(1000)]
    """)
    place.begin("-m", "dtss", "work", "many:q", "--threads=8")
    assert place.run("""
        from many import tasks
        jobs = [task.submit(0, *[1] * (i % 3)) for i, task in enumerate(tasks) if i >= 700]
        print([job.result(timeout=30) for job in jobs] == list(range(700, 1000)))
    """) == "True\n"


def test_a_value_that_cannot_be_stored_fails_the_job_once(memory):
    calls = []
    step = memory.step(lambda: {1})

    @memory.task(retries=5, backoff=0.001)
    def task(kind):
        calls.append(kind)
        return step() if kind == "step" else {iter(())} if kind == "set" else "x" * 2100000

    jobs = task.submit_many([("set",), ("long",), ("step",)])
    memory.work(until_idle=True)
    assert calls == ["set", "long", "step"] and {job.state for job in jobs} == {"failed"}


def test_exceptions_can_be_pickled(memory):
    job = memory.task(lambda: 1 / 0).submit()
    memory.work(until_idle=True)
    for call in job.result, memory.job(99).result:
        with pytest.raises(dtss.Error) as caught:
            call()
        copy = pickle.loads(pickle.dumps(caught.value))
        assert (type(copy), str(copy), vars(copy)) == (caught.type, str(caught.value), vars(caught.value))


def test_a_handle_follows_manual_retries(place, queues):
    q, calls = queues[0], []
    job = q.task(lambda: calls.append(1) or 6 // (len(calls) // 3)).submit()
    for _ in range(2):
        q.work(until_idle=True)
        with pytest.raises(dtss.Failed, match="ZeroDivisionError"):
            job.result()
        place.dtss("retry", str(len(calls)))
        assert job.state == "ready"
    q.work(until_idle=True)
    assert (job.id, job.state, job.result(), q.job(2).result()) == (1, "succeeded", 6, 6)


def test_a_key_with_a_delay_returns_the_same_job(memory):
    task = memory.task(lambda n: n).options(key="k", delay=3600)
    assert task.submit(1).id == task.submit(1).id == 1
    for other in task.options(delay=10), task.options(delay=7200), task.options(delay=0), task.options(priority=1):
        with pytest.raises(dtss.Refused, match="job 1 has this key"):
            other.submit(1)
    with pytest.raises(dtss.Refused, match="job 1 has this key"):
        task.submit(2)


def test_a_function_may_have_several_schedules_with_options(place, queues):
    q = queues[0]
    options = dict(tz="Asia/Tokyo", overlap="queue_one", missed="run_all", missed_max=5,
                   dst_gap="skip", dst_fold="both")
    task = q.every("0 9 1 1 *", **options)(q.task(lambda: None, name="report"))
    q.every("0 18 1 1 *", splay=2, except_days="2099-01-01", end=datetime(2100, 1, 1, tzinfo=timezone.utc))(task)
    q.work(until_idle=True)
    first, second = (json.loads(place.dtss("schedule", "show", name, "--json")) for name in ("report", "report-2"))
    assert {name: first[name] for name in ("cron", *options)} == dict(options, cron="0 9 1 1 *")
    assert (second["cron"], second["splay_ms"], second["except"]) == ("0 18 1 1 *", 2000, "2099-01-01")


def test_bad_schedule_options_are_rejected(memory):
    for name, value in ("overlap", "no"), ("splay", -1), ("tz", 9), ("begin", datetime(2030, 1, 1)), ("missed_max", 0):
        with pytest.raises(ValueError, match=f"{name}=.*expected"):
            memory.every("@daily", **{name: value})
    with pytest.raises(TypeError, match="zone: unknown option"):
        memory.every("@daily", zone="UTC")
    memory.every("@daily", tz="Asia/Tokyo")(lambda: None)
    memory.work(until_idle=True)
    memory.every("@daily", tz="Mars/Olympus")(memory.task(lambda: None, name="mars"))
    with pytest.raises(dtss.Refused, match="mars: .*zone"):
        memory.work(until_idle=True)


def test_a_signal_reaches_the_thread_that_waits_for_it(place):
    assert place.run("""
        import signal, threading
        threading.Thread(target=lambda: (signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM]), q.work(2)),
                         daemon=True).start()
        add.submit(1).result()
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        os.kill(os.getpid(), signal.SIGTERM)
        print(int(signal.sigwait([signal.SIGTERM])), flush=True)
        os._exit(0)  # CPython before 3.11.6 can crash if a daemon thread starts another thread while it exits.
    """) == f"{int(signal.SIGTERM)}\n"


def test_dtss_show_prints_the_arguments(place, queues):
    task, raw = queues[0].task(lambda path, width: 0, name="resize"), queues[0].task(lambda data: b"", raw=True)
    task.submit("a.png", 200), task.submit("x" * 9000, 1), raw.submit(b"\xff\0")
    assert '{"path":"a.png","width":200}\n' in place.dtss("show", "1")
    assert 4000 < len(json.loads(place.dtss("show", "2", "--json"))["payload"].encode()) <= 4096
    assert "payload" not in place.dtss("show", "3")
    assert "a.png" not in place.dtss("ls", "--json")


def test_raw_jobs_reach_the_worker_that_has_their_function(place):
    for name in "ab":
        place.write(name + ".py", f"""
            from app import q
            task = q.task(lambda data: b"{name}", name="{name}", raw=True)
        """)
    place.begin("-m", "dtss", "work", "a:q", "--threads=20")
    assert place.run("import a; print(a.task.submit(b'').result(30))") == "b'a'\n"
    assert place.run("""
        import b
        jobs = b.task.submit_many([(b"",)] * 10)
        q.work(until_idle=True)
        print(set(jobs.results(0)))
    """) == "{b'b'}\n"


def test_a_remote_task_waits_for_the_program_that_defines_it(place):
    place.write("other.py", """
        from app import q
        q.task(lambda data: b"shipped", name="ship", raw=True)
    """)
    assert place.run("""
        job = q.task(lambda data: b"stub", name="ship", raw=True, remote=True).submit(b"")
        q.work(until_idle=True)
        print(job.id)
    """) == "1\n"
    place.begin("-m", "dtss", "work", "other:q")
    assert place.run("print(q.job(1, raw=True).result(30))") == "b'shipped'\n"


def test_an_empty_group_is_rejected(place):
    assert "expected a name" in place.run("""
        try:
            add.options(group="").submit(1)
        except ValueError as error:
            print(error)
    """)


def test_a_nul_does_not_truncate_the_error(place):
    assert place.run("""
        job = fail.submit("a" + chr(0) + "b")
        q.work(until_idle=True)
        try:
            job.result()
        except dtss.Failed as error:
            print(error.detail)
    """) == "ValueError: a\\x00b\n"
