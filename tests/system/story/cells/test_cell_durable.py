# SPDX-License-Identifier: MIT
"""A durable Python job whose children and messages cross cells."""
import os
from pathlib import Path

from cells import cell_of, deployment
from harness import Process, cleanup, same, until

CONFIG = "lease_ms = 4000\nsuspicious_ms = 2000\noffline_ms = 3000\nheartbeat_ms = 500\n"
JOBS = """
    import os, time, dtss
    q = dtss.open(os.environ["LINK"])

    @q.task(name="part", queue="far")
    def part(number):
        with open("parts", "a") as parts:
            print(number, dtss.current().job, file=parts)
        while not os.path.exists("gate"):
            time.sleep(0.02)
        return number * 10

    @q.task(name="order", durable=True)
    def order():
        results = part.submit_many([(1,), (2,), (3,)]).results()
        return [sum(results), dtss.receive("add"), dtss.receive("add")]
"""


def start_worker(cell, queue):
    return Process("python3", "-B", "-m", "dtss", "work", "jobs:q", "--threads", 3, "--queue", queue,
                   env={"PYTHONPATH": os.environ["DTSS_PYTHON"], "LINK": cell.link})


def send(cell, value):
    """Repeat the message until the cell has reached the recipient's cell."""
    message = {"task_key": "order", "name": "add", "value": value, "key": f"add{value}"}
    until(lambda: cell.probe("/messages", message)[0] == 200, "the message is accepted")


def test_a_job_with_children_in_another_cell_survives_kills():
    home, far = deployment(2, {"default": "0", "far": "1"}, config=CONFIG)
    cleanup.write("jobs.py", JOBS)
    worker = start_worker(home, "default")
    start_worker(far, "far")
    order = far.call("/tasks", {"handler": "order", "key": "order", "args": {}, "python": True})["id"]
    until(lambda: len(cleanup.read("parts").splitlines()) == 3, "the children run")
    home.wait_state(order, "delayed")
    send(far, 1)

    # The children end while their parent's cell is down, and their own cell is killed before it can report that.
    home.kill()
    worker.kill()
    Path("gate").touch()
    children = {int(line.split()[1]) for line in cleanup.read("parts").splitlines()}
    for child in children:
        far.wait_state(child, "succeeded")
    far.kill()
    home.start()
    start_worker(home, "default")
    far.start()
    send(far, 1)
    send(far, 2)

    home.wait_state(order, "succeeded")
    same(home.call(f"/tasks/{order}/result"), [60, 1, 2])
    same((cell_of(order), set(map(cell_of, children))), (0, {1}))
    same({task["id"] for task in far.call("/tasks")["tasks"]}, {order, *children})
    same(len(cleanup.read("parts").splitlines()), 3)


def test_a_cancellation_reaches_a_cell_that_was_down():
    home, far = deployment(2, {"default": "0", "far": "1"}, config=CONFIG)
    cleanup.write("jobs.py", JOBS)
    start_worker(home, "default")
    order = home.call("/tasks", {"handler": "order", "args": {}, "python": True})["id"]
    home.wait_state(order, "delayed")
    children = [task["id"] for task in far.call("/tasks?name=part")["tasks"]]
    same(list(map(cell_of, children)), [1, 1, 1])
    far.kill()
    home.dtss("cancel", order)
    home.kill()
    far.start()
    home.start()
    for child in children:
        far.wait_state(child, "cancelled")
        same(far.call(f"/tasks/{child}")["reason"], "parent_cancelled")
