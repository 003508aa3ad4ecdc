# SPDX-License-Identifier: MIT
"""Ctrl-C, which a terminal sends to the whole process group, and servers that do not answer."""
import os
import signal

import pytest

APP = """
    import asyncio, os, signal, time
    import dtss
    signal.signal(signal.SIGINT, signal.default_int_handler)  # A shell's background job ignores it.
    q = dtss.open("{store}")

    def meet():
        with open("begun", "a") as file: file.write("x")
        while not os.path.exists("go"): time.sleep(0.01)

    @q.task
    def gate():
        meet()
        return dtss.current().number
"""


def begin(place, text):
    return place.begin("-c", "from app import *\n" + text, start_new_session=True)


@pytest.mark.parametrize("fault", [signal.SIGSTOP, signal.SIGKILL])
def test_ctrl_c_ends_each_wait_for_the_server(place, server, fault):
    place.write("app.py", APP.format(store=server.address))
    calls = ["gate.submit()", "job.result()", "asyncio.run(gate.asubmit())"]
    calls += ["q.close(); gate.submit()"] * (fault == signal.SIGSTOP)
    programs = [begin(place, "import threading; job = gate.submit(); meet()\n"
                             f"threading.Timer(0.2, os.killpg, (0, signal.SIGINT)).start(); {call}") for call in calls]
    place.until(lambda: len(place.read("begun")) == len(calls))
    server.process.send_signal(fault)
    place.write("go", "")
    for program in programs:
        assert program.communicate(timeout=15)[1].endswith("KeyboardInterrupt\n")


def test_a_worker_without_its_server_neither_spins_nor_outlasts_ctrl_c(place, server):
    place.write("app.py", APP.format(store=server.address))
    worker = begin(place, "gate.submit(); t = time.process_time(); q.work(); print(time.process_time() - t)")
    place.until(lambda: place.read("begun"))
    server.freeze()
    place.write("go", "")
    os.killpg(worker.pid, signal.SIGINT)
    out, err = worker.communicate(timeout=15)
    assert "is not responding; jobs whose outcome was not recorded may run again" in err and float(out) < 0.3


@pytest.mark.parametrize("how", ["prefetch=5", "processes=1"])
def test_ctrl_c_lets_the_running_job_finish_and_begins_no_other(place, how):
    place.write("app.py", APP.format(store="jobs.db"))
    worker = begin(place, f"jobs = gate.submit_many([()] * 3); q.work({how}); "
                          "print(jobs[0].result(0), {job.state for job in jobs[1:]} <= {'ready', 'delayed'})")
    place.until(lambda: place.read("begun"))
    os.killpg(worker.pid, signal.SIGINT)
    assert "waiting for 1 running job" in worker.stderr.readline()
    place.write("go", "")
    assert worker.communicate(timeout=15) == ("1 True\n", "") and place.read("begun") == "x"


@pytest.mark.parametrize("how", ["--threads=2", "--processes=2"])
def test_the_second_ctrl_c_stops_at_once(place, how):
    place.write("app.py", APP.format(store="jobs.db"))
    worker = place.begin("-m", "dtss", "work", "app:q", how, start_new_session=True)
    place.run("gate.submit()")
    place.until(lambda: place.read("begun"))
    os.killpg(worker.pid, signal.SIGINT)
    assert "Ctrl-C again" in worker.stderr.readline()
    os.killpg(worker.pid, signal.SIGINT)
    assert worker.communicate(timeout=15) == ("", "") and worker.returncode == 130


def test_children_end_with_a_parent_that_was_killed(place):
    worker = place.begin("-m", "dtss", "work", "app:q", "--processes=2")
    place.run("add.submit(1).result()")
    worker.kill()
    assert worker.communicate(timeout=15) == ("", "")  # The children hold the pipes open while they live.


SUBPROCESSES = """
    import os, subprocess, time
    import dtss
    q = dtss.open("jobs.db")

    @q.task
    def convert(script, wrap=False):
        if dtss.current().number > 1:
            return "again"
        try:
            subprocess.run(["sh", "-c", script], check=True)
        except subprocess.CalledProcessError as error:
            if wrap:
                raise RuntimeError("cannot convert") from error
            raise
"""
AWAIT_GO = "echo >>begun; until [ -e go ]; do sleep 0.05; done; "


@pytest.mark.parametrize("worker_first", [True, False])
@pytest.mark.parametrize("how", ["--threads=3", "--processes=3"])
def test_a_shutdown_that_kills_subprocesses_hands_their_jobs_back(place, how, worker_first):
    place.write("app.py", SUBPROCESSES)
    calls = [(AWAIT_GO + "kill $$",), (AWAIT_GO + "exit 143", True), (AWAIT_GO + "exit 3",)]
    place.run(f"convert.submit_many({calls})")
    worker = place.begin("-m", "dtss", "work", "app:q", how, start_new_session=True)
    place.until(lambda: len(place.read("begun")) == 3)
    if worker_first:
        worker.terminate()
        assert "waiting for 3 running" in worker.stderr.readline()
    place.write("go", "")
    if not worker_first:
        next(line for line in worker.stderr if "SIGTERM" in line)
        worker.terminate()
    worker.communicate(timeout=30)
    assert place.run("q.work(until_idle=True); print(*(q.job(id).state for id in (1, 2, 3)))") == \
        "succeeded succeeded failed\n"


def test_a_killed_subprocess_fails_its_job_without_a_shutdown(place):
    place.write("app.py", SUBPROCESSES)
    assert place.run("job = convert.submit('kill $$'); q.work(until_idle=True); print(job.state)") == "failed\n"
