# SPDX-License-Identifier: MIT
"""An outage of the scheduler, a deploy or the crash of another job must not fail a job."""
import json
import os
import signal
import socket
import struct
import subprocess

import pytest

FAN_IN = """
    import os, time
    import dtss
    q = dtss.open("{address}")

    @q.task
    def part(n):
        return n

    @q.task({options})
    def total(parts):
        return sum(parts)

    def pause_once(*arguments, unpack=dtss._inputs.unpack):
        if not os.path.exists("assigned"):
            open("assigned", "w").close()
            while not os.path.exists("gone"):
                time.sleep(0.01)
        return unpack(*arguments)

    dtss._inputs.unpack = pause_once
"""


@pytest.mark.parametrize("server", [60000], indirect=True)
@pytest.mark.parametrize("outage, options, worker", [
    ("freeze", "", "--threads=1"), ("freeze", "timeout=4", "--processes=1"), ("restart", "", "--processes=1")])
def test_a_fan_in_waits_for_its_inputs(place, server, outage, options, worker):
    place.write("app.py", FAN_IN.format(address=server.address, options=options))
    job = int(place.run("print(total.submit([part.submit(1), part.submit(2)]).id)"))
    program = place.begin("-m", "dtss", "work", "app:q", worker)
    place.until(lambda: os.path.exists("assigned"))
    (server.freeze if outage == "freeze" else server.kill)()
    place.write("gone", "")
    if worker == "--threads=1":  # This worker waits silently, so the outage must simply last longer than a second.
        with pytest.raises(subprocess.TimeoutExpired):
            program.wait(2)
    else:
        assert "will run again after an outage: cannot read the result of job" in program.stderr.readline()
    (server.thaw if outage == "freeze" else server.start)()
    assert place.run(f"print(q.job({job}).result(50))") == "3\n"


STEP = """
    import os, signal, subprocess, time
    import dtss
    q = dtss.open("{address}")

    def freeze(where):
        if where == "{where}" and dtss.current().number == 1:
            os.kill({pid}, signal.SIGSTOP)
            while not subprocess.check_output(["ps", "-o", "stat=", "-p", "{pid}"]).strip().startswith(b"T"):
                time.sleep(0.01)

    @q.step
    def charge():
        freeze("write")
        return 7

    @q.task(timeout=2)
    def order():
        freeze("read")
        return charge()
"""


@pytest.mark.parametrize("server", [60000], indirect=True)
@pytest.mark.parametrize("where", ["read", "write"])
def test_a_timeout_after_a_stalled_step_uses_no_retry(place, server, where):
    place.write("app.py", STEP.format(address=server.address, pid=server.process.pid, where=where))
    job = int(place.run("print(order.submit().id)"))
    program = place.begin("-m", "dtss", "work", "app:q", "--processes=1")
    assert "timed out after 2 s" in program.stderr.readline()
    server.thaw()
    assert place.run(f"print(q.job({job}).result(50))") == "7\n"


LATE_STEP = """
    import dtss
    q = dtss.open("jobs.db")

    @q.task
    def order():
        def time_out():  # as after a minute without a scheduler
            del q._join
            error = dtss.Refused(dtss._declared.DTSS_E_CLOSED)
            error._is_down = True
            raise error

        q._join = time_out
        q.step(name="charge")(lambda: None)()
        return dtss.current().number
"""


def test_the_first_step_of_a_child_process_waits_for_its_connection(place):
    place.write("app.py", LATE_STEP)
    assert place.run("job = order.submit(); q.work(processes=1, until_idle=True); print(job.result())") == "1\n"


SLEEPER = """
    import subprocess
    import dtss, dtss._worker
    q = dtss.open("jobs.db")
    dtss._worker.GRACE_S = 0.1

    @q.task
    def convert():
        subprocess.run(["sh", "-c", "test -e pid || (sh -c 'echo $$ >pid; exec sleep 60'; :)"], check=True)
"""


def test_a_subprocess_ends_with_the_worker_that_gives_up_on_its_job(place):
    place.write("app.py", SLEEPER)
    place.run("convert.submit()")
    program = place.begin("-m", "dtss", "work", "app:q", "--stop-timeout=0")
    place.until(lambda: place.read("pid"))
    program.terminate()
    assert "did not stop" in program.communicate(timeout=30)[1]  # The subprocess would keep the pipes open.


def test_a_job_runs_again_within_a_lease_after_a_reboot(place):
    place.write("app.py", SLEEPER)
    place.write("short.conf", "lease_ms = 1000\nheartbeat_ms = 100\nkill_grace_ms = 100\n")
    place.write("dtssd", f"""#!/bin/sh
        test ! -e {place.path}/down && exec {os.environ["DTSS_BUILD"]}/dtssd --config {place.path}/short.conf "$@"
    """)
    os.chmod("dtssd", 0o700)
    env = {**os.environ, "DTSSD": str(place.path / "dtssd")}
    worker = place.begin("-c", "from app import *; convert.submit(); q.work()", env=env, start_new_session=True)
    place.until(lambda: place.read("pid"))
    with socket.socket(socket.AF_UNIX) as link:
        link.connect("jobs.db.sock")
        scheduler = struct.unpack("3i", link.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
    place.write("down", "")
    os.kill(scheduler, signal.SIGTERM)
    place.until(lambda: "stopped" in place.read("jobs.db.log"))
    os.killpg(worker.pid, signal.SIGKILL)
    worker.wait()
    os.remove("down")
    again = place.begin("-c", "from app import *; q.work(until_idle=True); print(q.job(1).state)", env=env)
    assert again.communicate(timeout=30)[0] == "succeeded\n"


@pytest.fixture
def refusing():
    with socket.socket() as bound:
        bound.bind(("127.0.0.1", 0))
        yield "dtss://%s:%d" % bound.getsockname()


def test_only_an_outage_of_the_own_store_is_free(memory, refusing):
    import dtss
    runs, other = [], dtss.open(refusing)

    @memory.task
    def job(where):
        runs.append(where)
        if where == "other":
            other.job(1).why()
        if runs.count(where) == 1:
            raise dtss.Unavailable(None)

    own, foreign = job.submit("own"), job.submit("other")
    memory.work(until_idle=True)
    assert (own.state, foreign.state, sorted(runs)) == ("succeeded", "failed", ["other", "own", "own"])


LONG = """
    import asyncio, os, signal, time
    import dtss
    q = dtss.open("{address}")

    def begin():
        with open("begun", "a") as file:
            file.write("x")
        return not os.path.exists("finish")

    @q.task
    def deaf():
        while begin() and not time.sleep(600):
            pass
        return "done"

    @q.task
    def polls():
        if begin():
            while not dtss.current().stopping:
                time.sleep(0.01)
            return "half done"
        return "done"

    @q.task
    async def sleeps():
        await asyncio.sleep(600 if begin() else 0)
        return "done"

    @q.task
    def healthy():
        while not os.path.exists("finish"):
            time.sleep(0.01)

    @q.task
    def crash():
        begin()
        os.kill(os.getpid(), signal.SIGKILL)
"""


def finish(place):
    place.write("finish", "")
    return place.run("q.work(until_idle=True); print(q.job(1).result(0))")


def test_deploys_that_end_with_sigkill_do_not_quarantine_a_job(place, on_file):
    place.write("app.py", LONG.format(address="jobs.db"))
    place.run("deaf.submit()")
    for deploy in range(1, 4):
        worker = place.begin("-m", "dtss", "work", "app:q")
        place.until(lambda: len(place.read("begun")) == deploy)
        worker.terminate()
        place.until(lambda: not any(found["max_tasks"] for found in workers(place)))
        worker.kill()
    assert finish(place) == "done\n"
    assert "its worker was shutting down" in place.dtss("show", "1")


def workers(place):
    listed = json.loads(place.dtss("workers", "--json"))
    return listed["workers"] if isinstance(listed, dict) else listed


@pytest.mark.parametrize("task, how", [("deaf", "--processes=1"), ("polls", "--threads=1"), ("sleeps", "--threads=1"),
                                       ("deaf", "--threads=1")])
def test_the_stop_timeout_hands_jobs_back(place, on_file, task, how):
    place.write("app.py", LONG.format(address="jobs.db"))
    place.run(f"{task}.submit()")
    worker = place.begin("-m", "dtss", "work", "app:q", how, "--stop-timeout=0.1")
    place.until(lambda: place.read("begun"))
    worker.terminate()
    assert worker.wait(30) == 0
    assert finish(place) == "done\n"
    shown = json.loads(place.dtss("show", "1", "--json"))
    assert (shown["failed_count"], shown["lost_count"]) == (0, 0)


def test_only_the_job_that_crashes_its_threads_is_quarantined(place, on_file):
    place.write("app.py", LONG.format(address="jobs.db"))
    place.run("[healthy.submit() for _ in range(3)], crash.submit()")
    for crashes in range(3):
        worker = place.begin("-m", "dtss", "work", "app:q", "--threads=4")
        if crashes == 2:
            place.until(lambda: "can run alone" in on_file.job(4).why())
            assert len(place.read("begun")) == 2
            place.write("finish", "")
        assert worker.wait(30) == -signal.SIGKILL
    place.until(lambda: on_file.job(4).state == "quarantined")
    assert [on_file.job(id).state for id in (1, 2, 3)] == ["succeeded"] * 3
    with pytest.raises(Exception, match="in 3 attempts .*it was running alone"):
        on_file.job(4).result()
