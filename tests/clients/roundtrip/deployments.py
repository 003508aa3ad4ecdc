# SPDX-License-Identifier: MIT
"""The deployments that the test runs on. Their servers listen on loopback ports, and end with the run."""
import sys
import tempfile

from harness import SOURCE, Postgres, cleanup, until

sys.path += [str(SOURCE / "tests/system/story" / name) for name in ("cells", "grpc")]
import stubs  # noqa: E402,F401
from cells import Cell, cell_of  # noqa: E402,F401

KINDS = ["sqlite", "postgres", "cells"]


class Deployment:
    """With two cells, cell 0 is on PostgreSQL and cell 1 on SQLite."""

    owner = "alice"
    QUEUES = {"default": "0", "q" * 255: "0", "west é&%": "1", "spread": "0,1"}

    def __init__(self, kind):
        store = None if kind == "sqlite" else Postgres().start("fsync=off")
        self.conninfo = store and store.removeprefix("postgres:")
        files = "--files", cleanup.enter_context(tempfile.TemporaryDirectory())
        first = Cell(0, *files, store=store, token="0" * 32)
        self.cells = [first]
        until(first.leads)
        if kind == "cells":
            self.cells.append(Cell(1, *files, token="1" * 32))
            first.add(self.cells[1])
            for queue, cells in self.QUEUES.items():
                first.dtss("queue", "set", queue, "--cells", cells)
        token = first.dtss("token", "create", self.owner, "--role", "admin").strip()
        for cell in self.cells:
            cell.token = token
        self.wait()

    def wait(self):
        for cell in self.cells:
            until(lambda: cell.request("/tasks?limit=1").status == 200)
            until(lambda: cell.request("/files?upload=1").status == 200)
            until(lambda: len(self.cells) == 1 or cell.sees(0, 1))

    def restart(self):
        """Afterwards, everything comes from the stores."""
        for cell in self.cells:
            cell.stop()
            cell.start()
        self.wait()
