# SPDX-License-Identifier: MIT
"""HTTP workers hold leases while workers and the leader die and responses are lost.

No job is lost, none uses a retry, and no stale result is recorded.
"""
import json
import os
import signal
import threading

import pytest

from harness import BUILD, Postgres, Proxy, Scheduler, Site, until

CONFIG = "lease_ms = 5000\nheartbeat_ms = 500\nlead_ms = 2000\n"
JOBS = 40
# These parts identify the responses to a submission, a lease call with leases, one with completions, and an extension.
RESPONSES = b" 201 ", b'"leases":[{', b'"completed":[{', b'"stop":'
PREFETCHED = b'"prefetched":true'


class LossyProxy(Proxy):
    """Drops a response for each entry that the test puts into self.drops."""

    def __init__(self, target, site):
        self.drops, self.prefetched, self.lock = [], 0, threading.Lock()
        super().__init__(target, site)

    def allows(self, data, client, is_request):
        with self.lock:
            self.prefetched += data.count(PREFETCHED)
            part = None if is_request else next((part for part in self.drops if part in data), None)
            if part:
                self.drops.remove(part)
            return not part


def start_cluster(site, prefetch):
    """Return the leader, the standby, a proxy for each, and a function that starts jobs.ts behind the proxies."""
    store = Postgres(site).start()
    first = Scheduler(store, CONFIG, site=site)
    until(first.leads, "the first scheduler leads")
    second = Scheduler(store, CONFIG, site=site)
    proxies = [LossyProxy(scheduler, site) for scheduler in (first, second)]
    env = {"LEDGER": str(site.path), "LOCATION": ",".join(proxy.url for proxy in proxies), "PREFETCH": str(prefetch)}

    def spawn(*arguments):
        return site.spawn("node", BUILD / "typescript/tests/faults/disruptions/jobs.js", *arguments, env=env)

    return first, second, proxies, spawn


def test_prefetched_jobs_through_kills_and_lost_responses(tmp_path):
    with Site(tmp_path) as site:
        first, second, proxies, spawn = start_cluster(site, 64)
        ids = []

        def until_with_backlog(condition, what):
            def check():
                if not first.call("/tasks?state=ready&limit=1")["tasks"]:
                    jobs = [{"handler": "stamp", "args": {"number": len(ids) + i}} for i in range(500)]
                    ids.extend(task["id"] for task in first.call("/tasks", jobs)["tasks"])
                return condition()

            until(check, what)

        def until_prefetching(worker):
            before = proxies[0].prefetched
            until_with_backlog(lambda: proxies[0].prefetched > before, "a worker holds jobs")
            return worker

        until_prefetching(spawn("hold", 2)).kill()
        proxies[0].drops.append(PREFETCHED)
        spawn("hold", 2)
        until_with_backlog(lambda: not proxies[0].drops, "prefetched jobs are lost with their response")
        until_prefetching(spawn("hold", 2))
        first.kill()

        until(second.leads, "the standby takes over")
        for number, task_id in enumerate(ids):
            task = second.wait_state(task_id, "succeeded")
            result = json.loads(second.request(f"/tasks/{task_id}/result").data)
            assert (result["number"], result["attempt"]) == (number, task["attempts"][-1]["attempt"]), task
            assert not task.get("failed_count"), task


@pytest.mark.parametrize("prefetch", [0, 64])
def test_leases_through_kills_and_lost_responses(tmp_path, prefetch):
    with Site(tmp_path) as site:
        first, second, proxies, spawn = start_cluster(site, prefetch)

        def job_of(worker):
            marker = until(lambda: next(tmp_path.glob(f"started.{worker.pid}.*"), None), "a worker starts a job")
            return int(marker.suffix[1:])

        def open_gate(worker):
            (tmp_path / f"gate.{worker.pid}").touch()

        killed, frozen, survivor = workers = [spawn("hold", 1) for _ in range(3)]
        first.call("/tasks", [{"handler": "stamp", "args": {"number": JOBS + i, "gated": True},
                               "retry": {"lost_max": 20}} for i in range(3)])
        held = {worker: job_of(worker) for worker in workers}
        killed.kill()
        frozen.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, frozen.pid, os.WSTOPPED)
        spares = [spawn("hold", 1) for _ in range(2)]
        assert {job_of(spare) for spare in spares} == {held[killed], held[frozen]}

        # The stale result reaches a new leader, while the job's next attempt is running.
        proxies[1].drops += RESPONSES * 2
        first.kill()
        open_gate(frozen)
        frozen.send_signal(signal.SIGCONT)
        frozen.prints(f"job {held[frozen]}: the outcome was not recorded")
        assert second.call(f"/tasks/{held[frozen]}")["state"] in ("leased", "running")
        until(lambda: RESPONSES[-1] not in proxies[1].drops, "extensions lose their responses")

        producer = spawn("stamp", JOBS)
        for worker in [survivor, *spares, spawn("hold", 4)]:
            open_gate(worker)
        producer.finish()
        tasks = [second.wait_state(task["id"], "succeeded") for task in second.call("/tasks")["tasks"]]
        results = {task["id"]: json.loads(second.request(f"/tasks/{task['id']}/result").data) for task in tasks}
        assert proxies[1].drops == []
        assert sorted(result["number"] for result in results.values()) == list(range(JOBS + 3))
        for task in tasks:
            assert results[task["id"]]["attempt"] == task["attempts"][-1]["attempt"], task
            assert not task.get("failed_count"), task
        assert {results[held[worker]]["pid"] for worker in (killed, frozen)} == {spare.pid for spare in spares}
        assert (results[held[survivor]]["pid"], results[held[survivor]]["attempt"]) == (survivor.pid, 1)
