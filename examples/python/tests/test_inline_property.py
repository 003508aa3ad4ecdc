# SPDX-License-Identifier: MIT
"""Random sequences of calls have the same results inline and on a real queue. INLINE_SEEDS=N tries more of them."""
import os
import random
from contextlib import closing

import behaviour_app
import dtss
import pytest

CALLS = 25
BASIC = ["submit"] * 4 + ["retry", "retry", "cancel", "repair"]
ALL = BASIC + ["remove", "find"]
SEEDS = range(int(os.environ.get("INLINE_SEEDS", 10)))
RARE_SEEDS = [16, 34, 46, 107, 204]  # They reach the unusual rules for retrying skipped jobs.


def describe(job):
    """Return what a program can read, without the IDs and the values of the times."""
    try:
        info = job.info()
    except dtss.Refused as error:  # The job has been removed.
        return int(error.code)
    try:
        outcome = job.result(30)
    except dtss.Failed as error:
        outcome = error.state, error.reason, error.dependency is None
    except dtss.Refused as error:  # Its retry has been removed.
        outcome = int(error.code)
    return {**info._asdict(), "outcome": outcome, "id": info.id == job.id, "payload": None,
            **{name: bool(getattr(info, name)) for name in ("created", "started", "finished", "retried_by")}}


def submit(app, rng, jobs, directory):
    options = {"retries": rng.randrange(3), "priority": rng.randrange(2)}
    if rng.random() < 0.3:
        options = {"key": rng.choice("ab"), "unique": rng.random() < 0.3}
    elif jobs and rng.random() < 0.7:
        when = rng.choice(["succeeded", "succeeded", "failed", "finished"])
        options.update(when=when, after=rng.sample(jobs, 1 if when == "failed" else min(len(jobs), rng.randint(1, 2))))
    if rng.random() < 0.5:
        return app.flaky.options(**options).submit(rng.randrange(3))
    return app.needs.options(**options).submit(str(directory / "file"))


def call(app, rng, jobs, directory, names):
    """Make one random call, and return its name and its result."""
    name = rng.choice(names) if jobs else "submit"
    try:
        if name == "repair":
            return name, (directory / "file").touch()
        if name == "cancel":
            return name, rng.choice(jobs).cancel()
        if name == "remove":
            return name, rng.choice(jobs).remove()
        if name == "find":
            found = app.q.find_job(rng.choice("ab"))
            return name, found and describe(found)
        job = rng.choice(jobs).retry() if name == "retry" else submit(app, rng, jobs, directory)
    except dtss.Refused as error:
        if name == "cancel" and error.reason == "task_finished":
            return name, None  # Inline, this is only a warning, as documented.
        return name, (int(error.code), error.reason)
    ids = [each.id for each in jobs]
    if job.id in ids:
        return name, ids.index(job.id)
    jobs.append(job)
    return name, "new"


def history(seed, inline, directory, names):
    directory.mkdir()
    rng, jobs, events = random.Random(seed), [], []
    with closing(dtss.open(inline=inline)) as q:
        app = behaviour_app.define(q)
        for _ in range(CALLS):
            events.append(call(app, rng, jobs, directory, names))
            q.work(until_idle=True)
            events.extend(map(describe, jobs))
            events.append(sorted((job.name, job.state) for job in q.jobs(limit=1000)))
    return events


@pytest.mark.filterwarnings("ignore::dtss.DtssWarning")
@pytest.mark.parametrize("seed, names", [*((seed, ALL) for seed in SEEDS), *((seed, BASIC) for seed in RARE_SEEDS)])
def test_inline_agrees_with_a_real_queue(seed, names, tmp_path, monkeypatch):
    monkeypatch.setattr(dtss._job, "REVIVAL_POLLS", 0)  # The queue is idle, so no skipped job is about to be retried.
    histories = history(seed, True, tmp_path / "inline", names), history(seed, False, tmp_path / "real", names)
    for inline, real in zip(*histories):
        assert inline == real, f"seed {seed}"
