# SPDX-License-Identifier: MIT
"""A child process flushes what its jobs and hooks have set up, and leaves its parent's exit handlers alone."""
import pytest

APP = """
    import atexit, logging, logging.handlers, os, threading, time, weakref
    from concurrent.futures import ThreadPoolExecutor
    import dtss
    from dtss import _process
    q = dtss.open("jobs.db")
    _process.GRACE_S = 30

    def note(text):
        with open("notes", "a") as out: out.write(f"{text}\\n")

    def note_late(text):
        time.sleep(0.1)
        note(text)

    class Batch(logging.Handler):
        records = []
        def emit(self, record): self.records.append(record)
        def flush(self):
            while self.records: note(f"batch {self.records.pop().getMessage()}")

    log = logging.getLogger("app")
    log.addHandler(logging.handlers.MemoryHandler(100, target=logging.FileHandler("notes")))
    log.addHandler(Batch())
    log.warning("parent's record")
    atexit.register(note, "parent's handler")
    weakref.finalize(q, note, "parent's finalizer")
    q.on_start(lambda: atexit.register(note, "hook's handler"))
    pool = ThreadPoolExecutor(1)

    @q.task
    def sets_up():
        log.warning("job's record")
        atexit.register(note, "job's handler")
        weakref.finalize(q, note, "job's finalizer")
        threading.Thread(target=note_late, args=["job's thread"]).start()
        pool.submit(note_late, "job's executor")

    @q.task
    def leaves_a_thread():
        threading.Thread(target=threading.Event().wait).start()
        atexit.register(note, "job's handler")

    @q.task
    def hangs_at_exit():
        atexit.register(time.sleep, 600)
"""
OF_PARENT = ["parent's record", "batch parent's record", "parent's handler", "parent's finalizer"]
OF_JOB = ["job's record", "batch job's record", "job's handler", "job's finalizer", "job's thread", "job's executor"]


@pytest.mark.parametrize("max_jobs", [None, 1])
def test_a_child_flushes_its_own_state_once(place, max_jobs):
    place.write("app.py", APP)
    place.run(f"sets_up.submit(); sets_up.submit(); q.work(processes=1, until_idle=True, max_jobs={max_jobs})")
    notes = place.read("notes").splitlines()
    assert sorted(note for note in notes if note != "hook's handler") == sorted(OF_PARENT + 2 * OF_JOB)
    assert notes.count("hook's handler") in ((2, 3) if max_jobs else (1,))  # The last child may have got no job.


def test_an_endless_thread_does_not_prevent_the_exit_handlers(place):
    place.write("app.py", APP)
    place.run("import dtss._exit; dtss._exit.THREADS_S = 0.1\n"
              "leaves_a_thread.submit(); q.work(processes=1, until_idle=True)")
    assert "job's handler" in place.read("notes")


def test_an_exit_handler_cannot_block_the_stop(place):
    place.write("app.py", APP)
    worker = place.begin("-c", "from app import *; dtss._process.GRACE_S = 0.3; job = hangs_at_exit.submit(); "
                               "q.work(processes=1, until_idle=True); job.result(0)")
    assert "did not exit within 0.3 s" in worker.communicate(timeout=30)[1] and worker.returncode == 0
