# SPDX-License-Identifier: MIT
"""What every wrapper of the library does, whatever its language."""
import signal

import dtss
import pytest


def test_in_memory():
    q = dtss.open()

    @q.task
    def twice(text):
        return text * 2

    @q.task
    def nothing():
        pass

    job, none = twice.submit("ab"), nothing.submit()
    assert twice("c") == "cc"
    assert job.state == "ready"
    q.work(threads=2, until_idle=True)
    assert job.result(timeout=10) == job.result() == "abab"
    assert none.result() is None
    q.close()


def test_a_job_is_stored_when_submit_returns(place):
    program = place.begin("-c", "from app import *; print(add.submit(2, b=3).id, flush=True); os.kill(os.getpid(), 9)")
    number = program.communicate()[0]
    assert place.run(f"q.work(until_idle=True); print(q.job({number}).result())") == "5\n"


def test_a_failure_is_tried_again_and_then_told(place):
    said = place.run("""
        job = fail.submit("no luck")
        q.work(until_idle=True)
        try: job.result()
        except dtss.Failed as error: print(error, error.state, sep=", ")
    """)
    assert said == "job 1 failed: ValueError: no luck, failed\n"
    assert place.read("tries") == "xxx"


def test_what_is_not_json_is_refused_by_name():
    q = dtss.open()

    @q.task(name="t")
    def task(size, *rest):
        pass

    for call, message in [((b"",), "t: argument size is not a JSON value: .*bytes"), (((1, 2),), "size.*tuple"),
                          (({1: 2},), "size.*dict"), ((float("nan"),), "size.*float"), ((1, {2}), "rest.*set")]:
        with pytest.raises(dtss.Error, match=message):
            task.submit(*call)
    with pytest.raises(TypeError, match="size"):
        task.submit()
    with pytest.raises(dtss.Refused, match="attempts_max: expected"):
        task.options(retries=5000).submit(1)
    with pytest.raises(TypeError, match="retrys"):
        task.options(retrys=1)
    q.close()


def test_a_result_that_is_not_json_or_too_large_is_an_error():
    q = dtss.open()

    @q.task(name="t")
    def task(kind):
        return {object()} if kind == "set" else "x" * 2100000

    jobs = task.submit("set"), task.submit("long")
    q.work(until_idle=True)
    with pytest.raises(dtss.Error, match="the result of t is not a JSON value.*object is not a supported type"):
        jobs[0].result()
    with pytest.raises(dtss.Failed, match="2100002 bytes; the limit is 2097152"):
        jobs[1].result()
    q.close()


def test_a_task_is_named_as_workers_import_it(place):
    (place.path / "pack").mkdir()
    (place.path / "pack/__init__.py").touch()
    place.write("pack/jobs.py", """
        import dtss
        q = dtss.open("jobs.db")
        @q.task
        def one(): return 1
        if __name__ == "__main__": print(one.name)
    """)
    for arguments in (["-m", "pack.jobs"], ["pack/jobs.py"]):
        assert place.begin(*arguments).communicate()[0] == "pack.jobs.one\n"
    out, err = place.begin("-c", "import dtss\n@dtss.open().task\ndef f(): pass").communicate()
    assert "f: the function is not in an importable module; name the task with @q.task(name=...)" in err


def test_a_worker_gets_only_what_fits_its_functions(place):
    """The old worker knows scale(a), the new one scale(a, by=2), the newest scale(a, by)."""
    for name, head in [("old", "a"), ("new", "a, by=2"), ("newest", "a, by")]:
        place.write(name + ".py", f"""
            import dtss
            q = dtss.open("jobs.db")
            @q.task(name="scale", retries=0)
            def scale({head}): return "{name}"
        """)
    says = place.run("""
        import old, new, newest
        long, short = new.scale.submit(1, 3), newest.q.job(old.scale.submit(1).id)
        old.q.work(until_idle=True)
        print(short.result(), long.state, long.why())
        short = old.scale.submit(1)
        newest.q.work(until_idle=True)
        print(long.result(), short.state)
        new.q.work(until_idle=True)
        print(short.result())
        print(add.submit(1).why())
    """).splitlines()
    assert says[0].startswith("old ready ") and "scale(a, by)" in says[0]
    assert says[1:3] == ["newest ready", "new"]
    assert "app.add(a)" in says[3]


def test_a_command_is_left_to_agents(place):
    said = place.run("""
        from dtss._native import strings
        command = add._specs([add._pack((1,), {})._replace(payload=b"")])
        command[0].name, command[0].argv, command[0].argc, command[0].tag_count = b"echo", strings(["echo"]), 1, 0
        print(q._hub.submit(command, 1)[0])
    """)
    worker = place.begin("-m", "dtss", "work", "app:q")
    q = dtss.open(place.path / "jobs.db")
    assert place.run("print(add.submit(1).result(timeout=10))") == "2\n"
    worker.terminate()
    assert worker.communicate(timeout=30) == ("", "")
    view = q._hub.task(int(said))
    assert not view.ended and view.attempts == 0
    q.close()


def test_a_task_that_waits_does_not_wait_for_itself():
    q = dtss.open()

    @q.task(name="f")
    def factorial(n):
        return 1 if n == 0 else n * factorial.submit(n - 1).result(timeout=20)

    job = factorial.submit(6)
    q.work(threads=1, until_idle=True)
    assert job.result() == 720
    q.close()


def test_a_long_call_keeps_its_lease(place, server):
    """usleep() holds the interpreter lock for two leases."""
    place.write("app.py", f"""
        import ctypes, dtss
        q = dtss.open("{server.address}")
        @q.task
        def hold():
            with open("runs", "a") as file: file.write("x")
            ctypes.PyDLL(None).usleep(2000000)
            return "held"
    """)
    assert place.run("job = hold.submit(); q.work(threads=2, until_idle=True); print(job.result())") == "held\n"
    assert place.read("runs") == "x"


def test_sigterm_lets_work_finish(place):
    place.write("slow.py", """
        import os, time
        from app import q
        @q.task
        def slow():
            open("begun", "w").close()
            while not os.path.exists("sent"): time.sleep(0.01)
            return "done"
    """)
    worker = place.begin("-m", "dtss", "work", "slow:q")
    number = place.run("import slow; print(slow.slow.submit().id)")
    place.until(lambda: (place.path / "begun").exists())
    worker.send_signal(signal.SIGTERM)
    assert worker.stderr.readline() == "dtss: waiting for 1 running job(s); send SIGTERM again to stop immediately\n"
    place.write("sent", "")
    assert worker.communicate(timeout=30) == ("", "") and worker.returncode == 0
    assert place.run(f"print(q.job({number}).result(timeout=1))") == "done\n"


def test_a_timeout_ends_the_process_and_needs_one(place):
    place.write("endless.py", """
        import time
        from app import q, add
        @q.task(timeout=0.3)
        def endless():
            while True: pass
    """)
    said = place.run("""
        import endless
        try: q.work()
        except dtss.Error as error: print(error)
        jobs = endless.endless.submit(), add.submit(1)
        q.work(processes=1, until_idle=True)
        print(jobs[1].result())
        try: jobs[0].result()
        except dtss.Failed as error: print(error)
    """).splitlines()
    assert said == ["endless.endless has a timeout, and a thread cannot be stopped; "
                    "use work(processes=N) or --processes N, or exclude its queue with queues= or --queues",
                    "2", "job 1 failed: timed out"]


def test_a_worker_that_dies_is_followed_by_another(place):
    place.write("fatal.py", """
        import os
        from app import q
        @q.task
        def fatal():
            if not os.path.exists("died"):
                open("died", "w").close()
                os.kill(os.getpid(), 9)
            return "survived"
    """)
    program = place.begin("-c", "from fatal import fatal, q; job = fatal.submit(); "
                                "q.work(processes=2, until_idle=True); print(job.result())")
    out, err = program.communicate(timeout=60)
    assert out == "survived\n" and "job 1 (fatal.fatal) will run again: its process was killed by SIGKILL" in err


def test_a_step_that_is_done_is_not_repeated(place):
    place.write("steps.py", """
        from app import q
        @q.step
        def part(i):
            with open("parts", "a") as file: file.write(str(i))
            return i * 10
        @q.task(retries=3, backoff=0.01)
        def parts():
            total = part(1) + part(2)
            with open("parts", "a") as file: file.write("!")
            if len(open("parts").read()) < 5: raise OSError("again")
            return total + part(3)
    """)
    assert place.run("""
        import steps
        job = steps.parts.submit()
        q.work(until_idle=True)
        print(job.result(), steps.part(4))
    """) == "60 40\n"
    assert place.read("parts") == "12!!!34"


def test_a_schedule_is_one_however_many_say_it(place):
    place.write("clock.py", """
        from app import q
        @q.every("* * * * * *")
        def tick():
            with open("ticks", "a") as file: file.write("x")
    """)
    workers = [place.begin("-m", "dtss", "work", "clock:q") for _ in range(2)]
    place.until(lambda: len(place.read("ticks")) >= 3)
    for worker in workers:
        worker.terminate()
    assert [worker.communicate(timeout=30)[1] for worker in workers] == ["", ""]


def test_many_with_progress():
    q = dtss.open()

    @q.task(name="half")
    def half(n):
        return n // 2 if n % 2 == 0 else 1 / 0

    jobs = half.submit_many((i,) for i in range(0, 40, 2))
    assert jobs.progress() == (0, 0, 20)
    half.submit_many([(1,)])
    q.work(threads=4, until_idle=True)
    assert list(jobs.follow()) == [(20, 0, 20)]
    assert jobs.results(timeout=10) == list(range(20))
    assert half.submit_many([]).results() == []
    q.close()


def test_async(place):
    assert place.run("""
        import asyncio, threading
        async def main():
            jobs = await asyncio.gather(*(add.asubmit(i) for i in range(50)))
            print(sum(await asyncio.gather(*jobs)))
        threading.Thread(target=lambda: q.work(threads=4), daemon=True).start()
        asyncio.run(main())
    """) == f"{sum(range(1, 51))}\n"


def test_after_fork_a_child_joins_anew(place):
    assert place.run("""
        import multiprocessing
        def child(i): return add.submit(i).id
        ids = [add.submit(0).id]
        with multiprocessing.get_context("fork").Pool(4) as pool: ids += pool.map(child, range(1, 20))
        q.work(until_idle=True)
        print(len(set(ids)), sum(q.job(i).result() for i in ids))
    """) == "20 210\n"


def test_a_task_may_fork(place):
    """The pool ends its processes by SIGTERM, which means something else to the worker."""
    place.write("pools.py", """
        import multiprocessing
        from app import q, add
        def child(i): return add.submit(i).result(timeout=20)
        @q.task
        def pool():
            with multiprocessing.get_context("fork").Pool(3) as made: return made.map(child, range(4))
    """)
    assert place.run("""
        import pools
        job = pools.pool.submit()
        q.work(threads=2, until_idle=True)
        print(job.result())
    """) == "[1, 2, 3, 4]\n"


@pytest.mark.parametrize("workers", ["threads=1", "processes=1"])
def test_a_forked_child_ends_when_it_leaves_the_task(place, workers):
    place.write("forks.py", """
        import os, sys
        from app import q
        @q.task
        def fork(how):
            child = os.fork()
            if child == 0:
                return sys.exit(3) if how == "exit" else 1 / 0 if how == "raise" else "child"
            return os.WEXITSTATUS(os.waitpid(child, 0)[1])
    """)
    assert place.run(f"""
        import forks
        jobs = [forks.fork.submit(how) for how in ("exit", "raise", "return")]
        q.work({workers}, until_idle=True)
        print([job.result() for job in jobs])
    """) == "[3, 1, 0]\n"


def test_memory_is_not_shared_with_a_child(place):
    assert "cannot be used after a fork; pass a file path" in place.run("""
        m = dtss.open()
        task = m.task(name="t")(lambda: 1)
        task.submit()
        if os.fork() == 0:
            try: task.submit()
            except dtss.Error as error: print(error, flush=True)
            os._exit(0)
        os.wait()
    """)


def test_result_waits_so_long():
    q = dtss.open()
    job = q.task(name="t")(lambda: 1).submit()
    with pytest.raises(TimeoutError, match="job 1 did not finish within 0.05 s"):
        job.result(timeout=0.05)
    job.cancel()
    with pytest.raises(dtss.Failed, match="^job 1 cancelled$"):
        job.result()
    with pytest.raises(dtss.Refused, match="^job 99 was not found: it does not exist"):
        q.job(99).result()
    q.close()


def test_bad_options_are_refused_by_name():
    q = dtss.open()
    for name, value in ("retries", -1), ("priority", 2 ** 32), ("timeout", "1"), ("delay", float("nan")), ("key", 7):
        with pytest.raises(ValueError, match=f"{name}=.*expected"):
            q.task(lambda: 1, **{name: value})
    with pytest.raises(dtss.Error, match="threads=0"):
        q.work(0)
    with pytest.raises(TypeError, match="a tuple of arguments"):
        q.task(lambda a, b: 1).submit_many(["ab"])
    with pytest.raises(dtss.Error, match="requires a timeout= in @q.task"):
        q.task(name="t")(lambda: 1).options(timeout=1)
    q.every("61 * * * *")(q.tasks["t"])
    with pytest.raises(dtss.Error, match="t: every..61 .*0 to 59"):
        q.work()
    q.close()


def test_a_prefetched_job_that_is_cancelled_does_not_begin():
    q, seen = dtss.open(), []

    @q.task(raw=True)
    def note(payload):
        seen.append(payload)
        if len(seen) == 1:
            jobs[1].cancel()

    jobs = note.submit_many([(b"a\0a",), (b"b",), (b"",)])
    q.work(prefetch=5, until_idle=True)
    assert seen == [b"a\0a", b""]
    q.close()


def test_memory_has_one_worker():
    q = dtss.open()
    job = q.task(lambda: q.work()).submit()
    q.work(until_idle=True)
    with pytest.raises(dtss.Failed, match="one work.. call at a time"):
        job.result()
    q.close()


def test_why_names_the_call_that_no_worker_accepts(place):
    name = "a_long_parameter_name_" * 4
    place.write("app.py", "import dtss\nq = dtss.open('jobs.db')")
    place.write("new.py", "from app import q\nq.task(lambda renamed: 1, name='f')")
    place.begin("-m", "dtss", "work", "new:q")
    place.run(f"""
        job = q.task(lambda {name}: 1, name="f").submit(1)
        while not job.why().startswith("no worker accepts the call f({name});"):
            pass
    """)


def test_a_client_hears_of_a_result_after_a_long_time_without_waiting(place):
    """The client stops receiving events meanwhile. Without them, an await would take 10 s."""
    assert place.run("""
        import asyncio, threading
        from app import q
        task = q.task(name="same")(lambda value: value)
        threading.Thread(target=q.work, daemon=True).start()
        async def main():
            for value in range(2):
                print(await asyncio.wait_for(task.options(delay=0.05).submit(value), 9))
                for _ in range(100):
                    q.job(1).state
        asyncio.run(main())
    """) == "0\n1\n"
