# SPDX-License-Identifier: MIT
"""An option of 0 overrides the queue's default, and an omitted option does not."""
import json
import sqlite3
from contextlib import closing

import dtss
import pytest


@pytest.fixture
def db(place, on_file):
    on_file.resume()  # The store exists after its first use.
    place.dtss("queue", "set", "default", "--default-retries", "2", "--default-priority", "5")
    with closing(sqlite3.connect("shop.db")) as connection:
        yield connection


def attempts_and_priority(q, db, in_transaction, **options):
    @q.task(name="fail", backoff=0, **options)
    def fail():
        raise ValueError

    job = fail.submit(tx=db) if in_transaction else fail.submit()
    db.commit()
    q.work(until_idle=True)
    with pytest.raises(dtss.Failed):
        job.result(30)
    return job.info().attempts, job.info().priority


@pytest.mark.parametrize("in_transaction", [False, True])
@pytest.mark.parametrize("options, expected", [({}, (3, 5)), ({"retries": 0, "priority": 0}, (1, 0))])
def test_only_an_omitted_option_gets_the_default(on_file, db, in_transaction, options, expected):
    assert attempts_and_priority(on_file, db, in_transaction, **options) == expected


def test_a_row_of_release_0_9_gets_the_defaults(on_file, db, monkeypatch):
    from dtss._spec import as_json

    def released_row(spec, refs, parent):
        retry = {"attempts_max": 1, "backoff_ms_min": 1, "backoff_ms_max": 300000}
        return json.dumps({**json.loads(as_json(spec, refs)), "priority": 0, "timeout_ms": 0, "retry": retry})

    monkeypatch.setattr("dtss._queue.as_json", released_row)
    assert attempts_and_priority(on_file, db, True) == (3, 5)
