# SPDX-License-Identifier: MIT
"""A connection breaks, and the thread that makes the next one is not the thread that waits for answers."""
import os

import pytest

RELAY = """
    import select, socket, threading

    def relay():
        while True:
            near, far = listener.accept()[0], socket.socket(socket.AF_UNIX)
            connections.append(near)
            time.sleep(0.05)  # A slow scheduler: nothing has come yet when the waiting thread looks.
            far.connect("jobs.db.sock")
            while data := (ready := select.select([near, far], [], [])[0][0]).recv(65536):
                (far if ready is near else near).sendall(data)
            far.close()

    add.submit(0)
    connections, listener = [], socket.socket(socket.AF_UNIX)
    listener.bind("relay.db.sock")
    listener.listen()
    os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
    threading.Thread(target=relay, daemon=True).start()
"""


@pytest.mark.skipif(not hasattr(os, "sched_setscheduler"), reason="needs the scheduling policies of Linux")
def test_a_call_that_makes_the_new_connection_gets_its_answer(place):
    assert place.run(RELAY + """
    def submit():
        relayed = dtss.open("relay.db").task(name="nothing")(lambda: None)
        relayed.submit()
        for native in set(map(int, os.listdir("/proc/self/task"))) - {t.native_id for t in threading.enumerate()}:
            os.sched_setscheduler(native, os.SCHED_BATCH, os.sched_param(0))  # The caller sees the break first.
        for _ in range(5):
            connections[-1].shutdown(socket.SHUT_RDWR)
            print(relayed.submit().id)

    caller = threading.Thread(target=submit, daemon=True)
    caller.start()
    caller.join(20)
    """).split() == ["3", "4", "5", "6", "7"]


def test_a_job_that_finishes_while_the_scheduler_is_frozen_does_not_run_again(place, server):
    assert place.run(f"""
        import signal, threading
        remote, started, runs = dtss.open("{server.address}"), threading.Event(), []

        @remote.task(name="brief")
        def brief():
            runs.append(dtss.current().number)
            if len(runs) == 1:
                started.wait()
                os.kill({server.process.pid}, signal.SIGSTOP)
            return 7

        @remote.task(name="thaw")
        def thaw():
            if not started.is_set():
                started.set()
                while not dtss.current().stopping:  # The worker has now given up both leases.
                    time.sleep(0.01)
                time.sleep(1.2)  # The scheduler recognizes a stall only if it lasts over a second.
                os.kill({server.process.pid}, signal.SIGCONT)

        job = brief.submit()
        thaw.submit()
        remote.work(threads=2, until_idle=True)
        print(job.result(), runs)
    """) == "7 [1]\n"


def test_waiting_for_the_scheduler_does_not_count_against_the_timeout(place, server):
    assert place.run(f"""
        import signal, subprocess
        remote = dtss.open("{server.address}")

        @remote.task(name="brief", timeout=4)
        def brief():
            os.kill({server.process.pid}, signal.SIGSTOP)
            subprocess.run("setsid -f sh -c 'sleep 5; kill -CONT {server.process.pid}' >/dev/null 2>&1", shell=True)
            return 7

        job = brief.submit()
        remote.work(processes=1, until_idle=True)
        print(job.result())
    """) == "7\n"
