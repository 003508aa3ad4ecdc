# SPDX-License-Identifier: MIT
"""A run of a durable job that the test performs by hand, through the lease API."""


class Run:
    """Takes the next job of a handler. A record is a dict of POST /leases/{lease}/steps."""

    def __init__(self, client, handler="flow", **request):
        self.client = client
        request = {"worker": "by-hand", "handlers": [handler], "wait_ms": 20000, "release": 10, "steps": True,
                   **request}
        [self.job] = client.call("/leases", request)["leases"]
        self.id, self.lease = self.job["id"], self.job["lease"]

    def post(self, verb, **body):
        return self.client.call(f"/leases/{self.lease}/{verb}", body)

    def record(self, *records):
        self.post("steps", steps=records)

    def wait(self, step, **wait):
        """Return the verdict, which is recorded unless it is "suspend" or "jobs_ended"."""
        return self.post("wait", step=step, **wait)["verdict"]

    def suspend(self, step, **wait):
        """Start a wait that must be pending, and end the run."""
        assert self.wait(step, **wait) == "suspend"
        self.post("suspend")
        self.client.wait_state(self.id, "delayed")


def start_run(client, handler="flow", **task):
    """Submit a job, and take it."""
    client.call("/tasks", {"handler": handler, **task})
    return Run(client, handler, tags=task.get("tags", []))


def value_record(name, value):
    return {"name": name, "kind": "value", "value": value}


def record_history(run):
    """Record one step of each kind. HISTORY has their texts."""
    digest = "0123456789abcdef"
    run.record(value_record("fetch", {"pages": 2}))
    assert run.wait("#sleep#1", timeout_ms=0) == "timed_out"
    run.record({"name": f"#submit/summarize/{digest}#1", "kind": "child", "jobs": [12, 13]},
               {"name": f"#jobs/{digest}#1", "kind": "wait", "verdict": "jobs_ended"},
               value_record("#result/12", "short"), value_record("#result/13", "long"),
               {"name": "#try/charge#2", "kind": "failed_try", "error_type": "OSError", "error": "no route"})
    assert run.wait("#backoff/charge#2", timeout_ms=0) == "timed_out"
    run.record({"name": "charge", "kind": "error", "error_type": "Declined", "error": "card <b>\x1b[31m"},
               {"name": f"#send/done/{digest}#1", "kind": "send", "message_name": "done", "jobs": [7]})
    run.client.call(f"/tasks/{run.id}/messages", {"name": "review", "value": {"approved": True}})
    assert run.wait("#receive/review#1", message_name="review") == "message"
    assert run.wait("#receive/extra#1", message_name="extra", timeout_ms=0) == "timed_out"


HISTORY = ["completed fetch", "slept", "submitted summarize", "waited for jobs", "charge failed, try 2",
           "slept before retrying charge", "charge failed", "sent done to job", "received review",
           "timed out waiting for message extra"]
