# SPDX-License-Identifier: MIT
"""raft.py [RUNS [BYTES]]: a Raft store of 4 MiB gets several times as many workflow runs as it has room for.

The default is 8,000 runs. With BYTES, each has a parameter of that size, so that fewer runs fill the store. It needs
dtssd, dtss-agent and dtss in the build.
"""
import os
import re
import sys
import tempfile
from pathlib import Path

from harness import Scheduler, Site, has, same, until

LIMIT = 4 << 20
FILES_MAX = 96 << 20  # The log, the snapshots and the replica, whatever the number of runs.
AT_ONCE = 20


def start_run(server, number, parameter):
    """A store may refuse it for a moment while it makes room."""
    run = {"workflow": "etl", "parameters": [{"name": "DATA", "value": parameter}],
           "tasks": [{"name": "load", "argv": ["true"], "labels": {"group": f"etl-{number}"}}]}

    def submit():
        status, body = server.probe("/runs", run)
        assert status in (201, 429), f"run {number}: {status} {body}"
        return status == 201
    until(submit, f"the store accepts run {number}")


def is_idle(server):
    return not server.call("/runs?state=running&limit=1")["runs"]


def memory_kib(server):
    return int(re.search(r"VmRSS:\s+(\d+)", Path(f"/proc/{server.process.pid}/status").read_text())[1])


def store_bytes(server):
    return int(re.search(r"^dtss\w*_store_bytes (\d+)", server.request("metrics").text, re.M)[1])


def main(runs=8000, parameter_bytes=1):
    with tempfile.TemporaryDirectory() as home, Site(home, {"PATH": os.environ["PATH"], "HOME": home}) as site:
        server = Scheduler(f"raft:{home}/store", f"store_bytes_max = {LIMIT}\n", site=site, name="dtssd", port=0)
        until(server.leads, "dtssd leads")
        server.agent("agent")
        for number in range(1, runs + 1):
            start_run(server, number, "x" * parameter_bytes)
            if number % AT_ONCE == 0:
                until(lambda: is_idle(server), "the runs finish")
            if number == runs // 2:
                halfway = memory_kib(server)
        until(lambda: store_bytes(server) <= LIMIT * 0.9, "the store is below its pruning mark")
        same(server.dtss("run", "--no-env", "--", "echo", "still here"), "still here\n")
        same(server.probe("/runs/etl-1")[0], 404)
        same(server.call(f"/runs/etl-{runs}")["state"], "succeeded")
        has(server.log(), "records of runs whose tasks are gone")
        same(len(server.call("/workers")["workers"]), 1)
        files = sum(file.stat().st_blocks * 512 for file in Path(home, "store").rglob("*"))
        print(f"{runs} runs: the store has {store_bytes(server) >> 10} of {LIMIT >> 10} KiB; "
              f"{files >> 10} KiB of files; {memory_kib(server)} KiB of memory, after {halfway} at half of the runs")
        assert files <= FILES_MAX, "the files have grown"
        assert memory_kib(server) <= halfway * 1.25 + (16 << 10), "the memory has grown"


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
