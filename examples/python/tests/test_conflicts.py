# SPDX-License-Identifier: MIT
"""A conflict between two jobs with one idempotency key."""
import pytest

import dtss


def test_a_conflict_names_the_job_and_what_differs(memory):
    task = memory.task(lambda n: n, name="one", timeout=60).options(key="k", delay=3600)
    first = task.submit(1)
    changes = {"priority": 4, "retries": 2, "backoff": 9, "timeout": 5, "delay": 3601, "after": [first],
               "tags": ["gpu"], "labels": {"a": "b"}, "fair_key": "x", "concurrency": 2, "rate": "1/s"}
    for name, value in changes.items():
        with pytest.raises(dtss.Refused, match=rf"\({name} differs\); job 1 has this key"):
            task.options(**{name: value}).submit(1)
    with pytest.raises(dtss.Refused, match=r"\(the arguments differ\); job 1 has this key"):
        task.submit(2)
    with pytest.raises(dtss.Refused, match=r"\(the function differs\); job 1 has this key"):
        memory.task(lambda n: n, name="two").options(key="k", delay=3600).submit(1)
