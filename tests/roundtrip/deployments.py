# SPDX-License-Identifier: MIT
"""The deployments that the test runs on. Their servers listen on loopback ports, and end with the run."""
import importlib.util
import os
import subprocess
import tempfile
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]


def load(story):
    spec = importlib.util.spec_from_file_location(f"{story}_rig", SOURCE / "tests" / "story" / story / "rig.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


rig = load("cells")
BUILD, WAIT_S, cleanup, eventually, cell_of = rig.BUILD, rig.WAIT_S, rig.cleanup, rig.eventually, rig.cell_of
KINDS = ["sqlite", "postgres", "cells"]


def start_postgres():
    def control(*arguments):
        return subprocess.run(["bash", SOURCE / "examples/demo/postgres.sh", *arguments], check=True, text=True,
                              stdout=subprocess.PIPE).stdout.strip()
    directory = cleanup.enter_context(tempfile.TemporaryDirectory())
    cleanup.callback(control, "kill", directory)
    conninfo = control("start", directory, "fsync=off")
    control("watch", directory, str(os.getpid()))
    return conninfo


class Deployment:
    """With two cells, cell 0 is on PostgreSQL and cell 1 on SQLite."""

    owner = "alice"
    QUEUES = {"default": "0", "q" * 255: "0", "west é&%": "1", "spread": "0,1"}

    def __init__(self, kind):
        self.conninfo = None if kind == "sqlite" else start_postgres()
        files = "--files", cleanup.enter_context(tempfile.TemporaryDirectory())
        first = rig.Cell(0, *files, store=self.conninfo and f"postgres:{self.conninfo}", token="0" * 32)
        self.cells = [first]
        eventually(first.leads)
        if kind == "cells":
            self.cells.append(rig.Cell(1, *files, token="1" * 32))
            first.add(self.cells[1])
            for queue, cells in self.QUEUES.items():
                first.dtss("queue", "set", queue, "--cells", cells)
        token = first.dtss("token", "create", self.owner, "--role", "admin").strip()
        for cell in self.cells:
            cell.token = token
        self.wait()

    def wait(self):
        for cell in self.cells:
            eventually(lambda: cell.request("/tasks?limit=1").status == 200)
            eventually(lambda: cell.request("/files?upload=1").status == 200)
            eventually(lambda: len(self.cells) == 1 or cell.sees(0, 1))

    def restart(self):
        """Afterwards, everything comes from the stores."""
        for cell in self.cells:
            cell.process.popen.terminate()
            cell.process.finish()
            cell.start()
        self.wait()
