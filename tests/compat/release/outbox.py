#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""outbox.py DUMP: the row that waits in a release's outbox.sql becomes one task, which runs."""
import contextlib
import pathlib
import sqlite3
import sys
import tempfile

from harness import WAIT_S, Scheduler, Site, same, until


def main(dump):
    with tempfile.TemporaryDirectory() as tmp, Site(tmp) as site:
        db = site.enter_context(contextlib.closing(sqlite3.connect(site.path / "app.db", timeout=WAIT_S)))
        db.executescript(dump.read_text())
        dtssd = Scheduler(site=site)
        dtssd.agent("w", "--tags", "x")
        dtssd.dtss("outbox", "app.db")
        ((task,),) = until(lambda: db.execute("SELECT task_id FROM dtss_outbox WHERE task_id IS NOT NULL").fetchall(),
                           "the row has its task")
        dtssd.wait_state(task, "succeeded")
        same(dtssd.dtss("logs", task), "mailed\n")
        same(dtssd.dtss("ls", "--columns", "name").split(), ["mail"])


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(pathlib.Path(sys.argv[1]))
