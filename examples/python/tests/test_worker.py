# SPDX-License-Identifier: MIT
"""The life of a worker's processes: limits, hooks and --reload."""
import signal
import urllib.request

import dtss
import pytest

HOOKED = """
    import asyncio, os, time
    import dtss
    q, ballast = dtss.open("jobs.db"), []

    def note(word):
        with open("notes", "a") as file:
            print(os.getpid(), word, file=file)

    q.on_start(lambda: note("start"))
    q.on_stop(lambda: note("stop"))
    q.on_stop(lambda: note("stopping"))

    @q.task
    def job(megabytes=0):
        ballast.append(b"x" * (megabytes << 20))
        note("job")
"""


def work(place, *options, status=0):
    worker = place.begin("-m", "dtss", "work", "app:q", "--until-idle", *options)
    errors = worker.communicate(timeout=60)[1]
    assert worker.returncode == status, errors
    return errors


def lives(place):
    """Return what each process has noted, in the order of their first notes."""
    notes = {}
    for line in place.read("notes").splitlines():
        notes.setdefault(line.split()[0], []).append(line.split()[1])
    return [" ".join(words) for words in notes.values()]


def test_max_jobs_replaces_a_child_between_jobs_and_each_child_runs_the_hooks(place):
    place.write("app.py", HOOKED)
    place.run("job.submit_many([()] * 5)")
    assert work(place, "--processes=1", "--max-jobs=2") == ""
    assert lives(place) == ["start job job stopping stop"] * 2 + ["start job stopping stop"]


def test_max_jobs_without_hooks_loses_no_job(place):
    place.write("app.py", "import os, dtss\nq = dtss.open('jobs.db')\npid = q.task(lambda: os.getpid(), name='pid')")
    assert place.run("""
        jobs = pid.submit_many([()] * 12)
        q.work(processes=3, max_jobs=1, until_idle=True)
        print(len(set(jobs.results(0))))
    """) == "12\n"


def test_max_memory_replaces_a_child_after_the_job_that_exceeded_it(place):
    place.write("app.py", HOOKED)
    place.run("job.submit_many([(0,), (100,), (0,)])")
    assert "after job 2 (app.job); the limit is 90 MiB" in work(place, "--processes=1", "--max-memory=90M")
    assert lives(place) == ["start job job stopping stop", "start job stopping stop"]


def test_a_job_is_not_assigned_while_the_hooks_run(place):
    """A slow start hook would otherwise use up the job's timeout."""
    place.write("app.py", HOOKED + """
    @q.on_start
    def wait_for_the_test():
        while not os.path.exists("go"):
            time.sleep(0.01)
        os.remove("go")
    """)
    queue = dtss.open("jobs.db")
    place.run("job.submit(), job.submit()")
    worker = place.begin("-m", "dtss", "work", "app:q", "--processes=1", "--max-jobs=1")
    for number in 1, 2:
        place.until(lambda: len(lives(place)) == number)
        assert queue.job(number).state == "ready"
        place.write("go", "")
        queue.job(number).result(30)
    place.write("go", "")
    worker.terminate()
    assert worker.wait(30) == 0
    queue.close()


@pytest.mark.parametrize("how", ["--threads=2", "--processes=1"])
def test_async_hooks_share_the_event_loop_of_the_jobs(place, how):
    place.write("app.py", HOOKED + """
    @q.on_start
    @q.on_stop
    async def loop():
        note(id(asyncio.get_running_loop()))
    task = q.task(loop)
    """)
    place.run("task.submit()")
    work(place, how)
    start, *loops, _, stop = lives(place)[0].split()
    assert (start, len(loops), len(set(loops)), stop) == ("start", 3, 1, "stop")


@pytest.mark.parametrize("how, hook, message", [
    ("--threads=1", "1 / 0", "start hook <lambda> failed: ZeroDivisionError"),
    ("--processes=2", "1 / 0", "start hook <lambda> failed: ZeroDivisionError"),
    ("--processes=1", "os._exit(3)", "a child process exited during its start hooks")])
def test_a_failed_start_hook_stops_the_worker_and_leaves_the_jobs(place, how, hook, message):
    place.write("app.py", HOOKED + f"\n    q.on_start(lambda: {hook})")
    place.run("job.submit()")
    assert f"dtss: {message}" in work(place, how, status=1)
    assert set(lives(place)) == {"start"} and place.run("print(q.job(1).state)") == "ready\n"


def test_a_failed_stop_hook_is_logged_and_the_others_run(memory, caplog):
    ran = []
    memory.on_stop(lambda: ran.append(1))
    memory.on_stop(lambda: 1 / 0)
    memory.work(until_idle=True)
    assert ran == [1] and "<lambda> failed" in caplog.text


@pytest.mark.parametrize("options, status, message", [
    (["--max-jobs=1"], 1, "this worker has none"), (["--max-jobs=0", "--processes=1"], 1, "a positive integer"),
    (["--max-memory=200000"], 2, "a size with a unit"), (["--reload"], 2, "not allowed with")])
def test_options_that_cannot_work_are_rejected(place, options, status, message):
    assert message in work(place, *options, status=status)


def test_reload_restarts_after_a_change_and_survives_a_syntax_error(place):
    (place.path / "words").mkdir()
    place.write("words/word.py", "WORD = 'old'")
    place.write("app.py", """
        import dtss
        from words.word import WORD
        q = dtss.open("jobs.db")
        q.task(lambda: WORD, name="word")
    """)
    queue = dtss.open("jobs.db")
    word = queue.task(lambda: None, name="word")
    worker = place.begin("-m", "dtss", "work", "app:q", "--reload")
    assert word.submit().result(30) == "old"
    place.write("words/word.py", "WORD = ")
    assert "word.py has changed; restarting" in worker.stderr.readline()
    assert any("waiting for a source file to change" in line for line in worker.stderr)
    place.write("words/word.py", "WORD = 'newer'")
    assert word.submit().result(30) == "newer"
    worker.terminate()
    assert worker.wait(30) == 0
    queue.close()


def test_ui_serves_the_only_store_of_the_directory(place):
    assert "this directory has no store" in place.begin("-m", "dtss", "ui").communicate(timeout=30)[1]
    assert "typo.db: no such file" in place.begin("-m", "dtss", "ui", "typo.db").communicate(timeout=30)[1]
    place.run("add.submit(1)")
    ui = place.begin("-m", "dtss", "ui", env=dict.fromkeys(["BROWSER", "DISPLAY", "WAYLAND_DISPLAY"]))
    address = ui.stdout.readline().strip().partition("#")[0]
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(address, timeout=30) as page:
        assert b"<html" in page.read()
    ui.send_signal(signal.SIGINT)
    ui.wait(30)


def test_a_worker_runs_jobs_that_require_its_tags(place):
    place.run("add.options(tags=['gpu']).submit(1), add.options(tags=['arm']).submit(1)")
    work(place, "--tags=gpu,ssd")
    assert place.run("print(q.job(1).state, q.job(2).state)") == "succeeded ready\n"


def test_results_of_any_size_arrive_whole(place):
    """A short result comes with the job's state, and any other needs a second request."""
    queue, values = dtss.open("jobs.db"), [None, "", "x" * 2046, "x" * 2047, "x" * 60000]
    jobs = queue.task(lambda value: value, name="echo").submit_many((value,) for value in values)
    queue.work(until_idle=True)
    assert jobs.results(30) == values
    queue.close()


@pytest.mark.parametrize("raw", [False, True])
def test_a_thread_worker_serves_other_queues_than_those_of_tasks_with_a_timeout(any_store, raw, caplog):
    q = any_store
    slow = q.task(lambda data: data, name="slow", queue="slow", timeout=5, raw=raw)
    q.task(lambda data: data, name="computed", queue=lambda data: data, timeout=5)
    quick = q.task(lambda data: data, name="quick", raw=raw)
    data = b"x" if raw else "x"
    for queues in None, ["default", "slow"]:
        with pytest.raises(dtss.Error, match="slow has a timeout.*exclude its queue"):
            q.work(queues=queues, until_idle=True)
    jobs = [slow.submit(data), slow.options(queue="default").submit(data), quick.submit(data)]
    q.work(queues=["default"], until_idle=True)
    assert jobs[2].result(0) == data and not any(job._view().ended for job in jobs[:2])
    assert "cannot run job 2" in caplog.text and "it has a timeout" in caplog.text


def test_a_worker_refuses_to_run_under_gevent(place):
    for patches, how in ("", "--threads=1"), ("thread=False", "--processes=1"):
        place.write("green.py", f"from gevent import monkey\nmonkey.patch_all({patches})\nfrom app import q")
        worker = place.begin("-m", "dtss", "work", "green:q", how)
        assert "dtss: a worker cannot run under gevent" in worker.communicate(timeout=30)[1]
        assert worker.returncode == 1
