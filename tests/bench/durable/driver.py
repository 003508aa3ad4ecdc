# SPDX-License-Identifier: MIT
"""The Python driver of make bench-durable: driver.py ADDRESS WORKLOAD SIZE. main.py describes the workloads."""
import os
import queue
import statistics
import sys
import threading
import time

import dtss

STEPS, MESSAGES, VALUES, PAUSE_S, THREADS = 200, 21, 200, 0.1, 64
address, workload, size = sys.argv[1], sys.argv[2], int(sys.argv[3])
q = dtss.open(address)
waiting: "queue.Queue[int]" = queue.Queue()
resumed: "queue.Queue[float]" = queue.Queue()
reached = {"wait": -1, "message": -1}  # Replay passes the earlier waits again.


@q.step
def increment(number: int) -> int:
    return number + 1


@q.task(name="count", durable=True)
def count(steps: int) -> int:
    number = 0
    for _ in range(steps):
        number = increment(number)
    return number


@q.task(name="listen", durable=True)
def listen(steps: int) -> None:
    for number in range(steps):
        increment(number)
    for number in range(MESSAGES):
        if number > reached["wait"]:
            reached["wait"] = number
            waiting.put(number)
        assert dtss.receive("go") == number
        if number > reached["message"]:
            reached["message"] = number
            resumed.put(time.perf_counter())


@q.task(name="talk")
def talk(pause_ms: int) -> None:
    for _ in range(VALUES):
        time.sleep(pause_ms / 1000)
        dtss.emit(time.perf_counter())


def emit_ms(pause_ms: int) -> float:
    times = [time.perf_counter() - event.value for event in talk.submit(pause_ms).stream()]
    assert len(times) == VALUES
    return 1000 * statistics.median(times)


def steps_per_second(workflows: int) -> float:
    start = time.perf_counter()
    assert count.submit_many([(STEPS,)] * workflows).results() == [STEPS] * workflows
    return workflows * STEPS / (time.perf_counter() - start)


def resume_ms(steps: int) -> float:
    job, times = listen.submit(steps), []
    for _ in range(MESSAGES):
        number = waiting.get()
        time.sleep(PAUSE_S)
        start = time.perf_counter()
        job.send("go", number)
        times.append(resumed.get() - start)
    job.result()
    return 1000 * statistics.median(times)


threading.Thread(target=q.work, args=(THREADS,), daemon=True).start()
steps_per_second(4)  # a warm-up
print({"steps": steps_per_second, "resume": resume_ms, "emit": emit_ms}[workload](size), flush=True)
os._exit(0)
