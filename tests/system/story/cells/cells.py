# SPDX-License-Identifier: MIT
"""Cells of real daemons on loopback ports."""

import json
import os
import subprocess
from pathlib import Path

from harness import BUILD, Process, Scheduler, until

CLIENTS = Path(os.environ.get("DTSS_CLIENTS", BUILD))  # tests/proof/release.sh selects the build of a release.
LANGUAGES = [language for language in ("cpp", "go", "python") if (CLIENTS / f"wrapper-{language}").exists()]


def cell_of(task):
    return int(task) >> 40


class Cell(Scheduler):
    """One scheduler. A replicated cell is several of these with the same number and store."""

    def __init__(self, number, *options, store=None, config="", token=None):
        super().__init__(store, config, "--cell", number, *options, token=token, start=False)
        self.number, self.store = number, store or f"sqlite:cell{self.port}.db"
        self.start()

    def add(self, cell, *options, **how):
        options += ("--cell-token-file", cell.token_file) if cell.token else ()
        return self.dtss("cell", "add", cell.url, *options, **how)

    def sees(self, *numbers):
        """True if this cell reaches all those cells, and they have its version of the map."""
        response = self.request("/cells", headers={"Dtss-Partial": "1"})
        report = json.loads(response.text) if response.status == 200 else {"cells": []}
        return set(numbers) <= {cell["number"] for cell in report["cells"] if cell.get("version") == report["version"]}


def deployment(count, queues=None, **options):
    """Cells 0 to count - 1, joined. queues maps a name to its cells, such as {"default": "0,1"}."""
    cells = [Cell(number, **options) for number in range(count)]
    for cell in cells[1:]:
        cells[0].add(cell)
    for queue, numbers in (queues or {}).items():
        cells[0].dtss("queue", "set", queue, "--cells", numbers)
    for cell in cells:
        until(lambda: cell.sees(*range(count)))
    return cells


def converse(*command):
    """Start a program that uses a wrapper, with pipes for its stdin and stdout."""
    return Process(*command, env={"PYTHONPATH": os.environ["DTSS_PYTHON"]}, stdin=subprocess.PIPE,
                   stdout=subprocess.PIPE, stderr=None)


def wrapper(language, cell, *arguments):
    return converse(CLIENTS / f"wrapper-{language}", cell.link, *arguments)
