# SPDX-License-Identifier: MIT
"""
Pipelines are cancelled at random moments, while their schedulers are killed. pipeline.py has the jobs.

A cancellation has been carried out when none of the pipeline's attached jobs is unfinished or stopping. The jobs are
found by a label, so that one which the scheduler has failed to attach counts too.
PIPELINES sets their number, and SEED the moments.
"""
import collections
import os
import random
import sqlite3
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import datetime

import pytest
from deployment import PrivateDeployment
from harness import until
from harness.needs import need
from test_kills import CONFIG, HERE, SEED, WORKERS, Schedulers

PIPELINES = int(os.environ.get("PIPELINES") or 10)
WAVE = 10  # These run at once, and every other wave loses its leader.
STARTS = 9  # A pipeline that is left alone has at least this many. It is cancelled after a random number of them.
UNFINISHED = {"held", "blocked", "delayed", "ready", "leased", "running"}


class Trial:
    def __init__(self, site):
        self.site, self.random = site, random.Random(SEED)
        self.schedulers = Schedulers(site)
        self.call = self.schedulers.call
        self.cancelled_ns, self.carried_out_ns, self.kills = {}, {}, 0
        status, response = self.call("/tokens", {"name": "dtss:outbox", "role": "submitter"})
        assert status < 300, response
        address = "dtss://" + ",".join(client.url.removeprefix("http://") for client in self.schedulers.clients)
        database = site.store if site.kind == "postgres" else self.create_database()
        for index in range(WORKERS):
            site.spawn(sys.executable, "-B", HERE / "pipeline.py", address, f"effects{index}", database,
                       env={"PYTHONPATH": os.environ["DTSS_PYTHON"]}, merge=True).prints("ready")

    def create_database(self):
        with closing(sqlite3.connect(self.site.dir / "app.db")) as db:
            db.execute("PRAGMA journal_mode = WAL")
        return self.site.dir / "app.db"

    def effects(self, kind):
        """Return the pipeline, the value and the time of each complete line of that kind."""
        lines = [line.split() for index in range(WORKERS) for line in self.site.read(f"effects{index}").split("\n")[:-1]
                 if line.startswith(kind)]
        return [(int(n), value, int(ns)) for _, n, value, ns in lines]

    def jobs(self, n):
        return self.call(f"/tasks?label=pipeline={n}&limit=1000")[1]["tasks"]

    def active(self, n):
        return [job for job in self.jobs(n)
                if job["name"] != "audit" and (job["state"] in UNFINISHED or job.get("stopping"))]

    def submit(self, n):
        status, response = self.call("/tasks", {"handler": "root", "key": f"root{n}", "args": {"n": n}, "python": True,
                                                "labels": {"pipeline": str(n)}})
        assert status < 300, response
        return response["id"]

    def cancel(self, n, root):
        """The status is 409 if the response to an earlier request was lost."""
        status, response = self.call(f"/tasks/{root}/cancel", {})
        assert status in (200, 409), response
        self.cancelled_ns[n] = time.time_ns()
        until(lambda: not self.active(n), lambda: self.active(n))
        self.carried_out_ns[n] = time.time_ns()

    def kill(self):
        leader = until(self.schedulers.leader, "a scheduler leads")
        leader.kill()
        leader.start()
        self.kills += 1

    def run_wave(self, numbers, has_kill, pool):
        roots = {n: self.submit(n) for n in numbers}
        moments = {n: self.random.randint(0, STARTS) for n in numbers}
        victim, pending = self.random.choice(numbers) if has_kill else None, []

        def cancel_due():
            starts = collections.Counter(n for n, _, _ in self.effects("start"))
            for n in [n for n in moments if starts[n] >= moments[n]]:
                del moments[n]
                pending.append(pool.submit(self.cancel, n, roots[n]))
                if n == victim:
                    pending.append(pool.submit(self.kill))
            return not moments
        until(cancel_due, lambda: f"the pipelines {list(moments)} make progress")
        for future in pending:
            future.result()

    def run(self):
        with ThreadPoolExecutor(WAVE + 1) as pool:
            for wave, first in enumerate(range(0, PIPELINES, WAVE)):
                self.run_wave(range(first, min(first + WAVE, PIPELINES)), wave % 2 == 0, pool)

    def await_rows(self):
        for _, ref, _ in self.effects("row"):
            path = "/outboxes/rows/" + ref.removeprefix("row-")
            until(lambda: self.call(path)[1]["task_id"], lambda: self.call(path))

    def all_jobs(self):
        jobs = []
        while page := self.call("/tasks?limit=1000" + (f"&after={jobs[-1]['id']}" if jobs else ""))[1]["tasks"]:
            jobs += page
        return jobs

    def check(self):
        """Return the jobs of all pipelines."""
        until(lambda: all(job["state"] == "succeeded" for job in self.all_jobs() if job["name"] == "audit"),
              "the detached jobs succeed")
        jobs = [self.call(f"/tasks/{job['id']}")[1] for job in self.all_jobs()]
        for job in jobs:
            assert job["state"] not in UNFINISHED and not job.get("stopping"), job
            n = int(job["labels"]["pipeline"])
            for attempt in job.get("attempts", []) if job["name"] != "audit" else []:
                # A first attempt may have been prefetched, and then counts as granted when its start is reported.
                limit_ns = (self.carried_out_ns if attempt["attempt"] == 1 else self.cancelled_ns)[n]
                granted = datetime.fromisoformat(attempt["granted_at"].replace("Z", "+00:00"))
                assert granted.timestamp() * 1e9 <= limit_ns, job
        return jobs


@pytest.mark.parametrize("kind", ["postgres", "sqlite"])
def test_no_attached_job_starts_after_a_cancellation(kind, tmp_path):
    need(*["postgres", "psycopg"] * (kind == "postgres"))
    (tmp_path / "dtssd.conf").write_text(CONFIG + "lead_ms = 2000\n" * (kind != "sqlite"))
    with PrivateDeployment(kind, tmp_path / "dtssd.conf") as site, site.server():
        trial = Trial(site)
        trial.run()
        trial.await_rows()
        jobs = trial.check()
        assert [(n, job) for n, job, ns in trial.effects("start") if ns > trial.carried_out_ns[n]] == []
        audits = {job["id"] for job in jobs if job["name"] == "audit"}
        assert {int(job) for _, job, _ in trial.effects("audit")} == audits != set()
        swept = sum(job.get("reason") == "parent_cancelled" for job in jobs)
        late = sum(ns > trial.cancelled_ns[n] for n, _, ns in trial.effects("row"))
        assert swept >= PIPELINES // 2 and late >= PIPELINES // 100, "the cancellations must hit running pipelines"
        print(f"durable: {kind}: {PIPELINES} pipelines were cancelled during {trial.kills} kills of schedulers; "
              f"none of {swept} cancelled descendants started afterwards, {late} outbox rows came late, "
              f"and all {len(audits)} detached jobs ran")
        site.close()
