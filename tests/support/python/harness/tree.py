# SPDX-License-Identifier: MIT
"""Trees of attached jobs, and the logs of function jobs, which the test makes by hand through the lease API."""
import itertools

from .durable import Run, start_run

_steps = itertools.count(1)


def submit_children(run, handler, count=1, **task):
    """Submit attached children as a step of the run, and return their IDs. Only take() gets them."""
    step = f"children-{next(_steps)}"
    response = run.client.call("/tasks", [{"handler": handler, "tags": [handler], **task}] * count,
                               headers={"Dtss-Lease": run.lease, "Dtss-Step": step})
    ids = [child["id"] for child in response["tasks"]]
    run.record({"name": step, "kind": "child", "jobs": ids})
    return ids


def take(client, handler):
    """Take the next child with this handler, and return its run once that is recorded as running."""
    run = Run(client, handler, worker=f"for-{handler}", tags=[handler])
    client.wait_state(run.id, "running")
    return run


class Pipeline:
    """A running root with three children: done has succeeded, waiting is ready, and middle runs and has two leaves."""

    def __init__(self, client):
        self.root = start_run(client, "publish")
        client.wait_state(self.root.id, "running")
        [self.done] = submit_children(self.root, "fetch")
        take(client, "fetch").post("complete")
        client.wait_state(self.done, "succeeded")
        [self.waiting] = submit_children(self.root, "review")
        submit_children(self.root, "summarize")
        self.middle = take(client, "summarize")
        self.leaves = submit_children(self.middle, "translate", 2)


def write_log(run, stream, text, offset=0):
    """Append to the run's stdout or stderr. Offsets start at 0 in each run."""
    attempt = run.client.call(f"/tasks/{run.id}")["attempts"][-1]
    run.client.call(f"/workers/{attempt['worker']}/log?task={run.id}&fence={attempt['fence']}&stream={stream}"
                    f"&offset={offset}", text.encode())
