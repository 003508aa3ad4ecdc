# SPDX-License-Identifier: MIT
"""What jobs in child processes print. test_logs.py has the tests that apply to every kind of worker."""
import os
import subprocess

TASKS = """
    import logging, os, sys, time
    import dtss
    q = dtss.open(os.environ.get("STORE", "jobs.db"))
    logging.basicConfig(format="logged %(message)s")

    @q.task(timeout=60)
    def speak(text, then="None"):
        print(text, end="")
        return eval(then)

    def wait_for(name):
        while not os.path.exists(name):
            time.sleep(0.01)

    def throw(error):
        raise error
"""


def test_each_attempt_has_its_own_output_whatever_its_outcome(place):
    place.write("app.py", TASKS)
    printed = place.run("""
        speak.submit("a long line, é\\0\\n", "logging.warning('this')")
        speak.submit("two", "sys.stderr.write('no newline') / 0")
        speak.submit("")
        speak.submit("crash", "os._exit(3)")
        speak.options(timeout=1).submit("hang", "time.sleep(100)")
        speak.submit("parent", "os.wait() and None if os.fork() else (print('child'), os._exit(0))")
        q.work(processes=1, until_idle=True)
    """)
    assert printed.startswith("a long line, é\0\ntwo")
    assert [place.dtss("logs", str(job)) for job in range(1, 7)] == [
        "a long line, é\\x00\n", "two", "", "crash", "hang", "parent"]
    assert place.dtss("logs", "--stderr", "1") == "logged this\n"
    errors = place.dtss("logs", "--stderr", "2")
    assert errors.startswith("no newline\nTraceback") and errors.count("ZeroDivisionError") == 1
    assert "exited with status 3" in place.dtss("logs", "--stderr", "4")


def test_long_output_is_cut_with_a_notice(place):
    place.write("app.py", TASKS)
    place.run("""
        jobs = [speak.submit("", "[print('é' * 1000) for _ in range(1000)] and 1"), speak.submit("next")]
        q.work(processes=1, until_idle=True)
        assert jobs[0].result() == 1
    """)
    text = place.dtss("logs", "1")
    kept, _, notice = text.rpartition("\n[")
    assert 2 ** 20 - 2 < len(kept.encode()) <= 2 ** 20 and notice.endswith("the rest is not stored]\n")
    assert place.dtss("logs", "2") == "next"


def test_printing_snoozes_share_one_more_attempt_and_one_log(place):
    place.write("app.py", TASKS + """
    runs = iter(range(4))
    """)
    place.run("""
        job = speak.submit("polling", "next(runs) < 3 and throw(dtss.Snooze(0.001))")
        q.work(processes=1, until_idle=True)
        assert (job.info().attempts, job.info().snoozes) == (2, 3)
    """)
    assert place.dtss("logs", "1") == "polling" * 4


def test_output_appears_while_the_job_runs(place):
    place.write("app.py", TASKS)
    place.run("""speak.submit("first ", "wait_for('go') or print('second')")""")
    worker = place.begin("-m", "dtss", "work", "app:q", "--processes=1", "--until-idle")
    place.until(lambda: place.dtss("logs", "1") == "first ")
    place.write("go", "")
    assert worker.communicate(timeout=30) == ("first second\n", "")
    assert place.dtss("logs", "1") == "first second\n"


def test_an_unresponsive_scheduler_does_not_keep_a_printing_job_running(place, server, monkeypatch):
    monkeypatch.setenv("STORE", server.address)
    place.write("app.py", TASKS + """
    @q.task
    def chatter():
        if dtss.current().number > 1:
            return print("again")
        try:
            open("started", "w").close()
            while True:
                print("x"), time.sleep(0.02)
        finally:
            open("stopped", "w").close()
    """)
    place.run("chatter.submit()")
    worker = place.begin("-m", "dtss", "work", "app:q", "--processes=1", "--until-idle")
    place.until((place.path / "started").exists)
    server.freeze()
    place.until((place.path / "stopped").exists)
    server.thaw()
    worker.communicate(timeout=30)
    command = [os.path.join(os.environ["DTSS_BUILD"], "dtss"), "logs", "1", "--url", "http" + server.address[4:]]
    assert subprocess.check_output(command, text=True, timeout=30) == "again\n"
