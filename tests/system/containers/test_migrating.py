# SPDX-License-Identifier: MIT
"""Runs the section on the container job runner in man/guide/migrating.md, and the guide's job."""
import re

from engine import IMAGE
from guide import Shell
from harness import blocks, session, source, until
from migrating import FUNCTIONS, section, table_rows

SECTION = section("Container job runner")
FINISHED = "ID=$(dtss submit --wait --network none --image $IMAGE); "
WAITING = "ID=$(dtss submit --hold --image $IMAGE); "

# "request METHOD PATH [OPTION]..." calls the HTTP API.
REQUEST = """
request() { method=$1 path=$2; shift 2; curl -fsS -X "$method" "$@" "$DTSS_URL$path"; }
"""

# As in migrating.py, a check is a script and its output, and CELL stands for the right cell of the row.
CHECKS = {
    "Submit a job": ("COMMAND='echo hello'; ID=$(CELL); dtss wait $ID; dtss logs $ID", "hello\n"),
    "CPU, memory and GPU needs": ("""
        ID=$(dtss submit --hold --allow no_worker CELL --image $IMAGE)
        for name in cpu memory gpu; do dtss show --json $ID | member resources.$name; done""", "2000\n1073741824\n1\n"),
    "List jobs": (WAITING + 'CELL | cut -f 1 | grep -cx "$ID"', "1\n"),
    "Get a job": (WAITING + 'CELL | grep -q "$IMAGE"', ""),
    "Abort a job": (WAITING + "CELL >&2; state $ID", "cancelled\n"),
    "Read a job's log": (FINISHED + "CELL", "default command\n"),
    "Subscribe to status changes": ("CELL >events & " + FINISHED +
                                    'eventually grep -q "task $ID[ :].*succeeded" events; kill $!', ""),
    "List executors": ("CELL | cut -f 1", "a\n"),
    "REST: submit": ("""
        ID=$(request CELL -d "{\\"image\\": \\"$IMAGE\\", \\"network\\": \\"none\\"}" | member id)
        dtss wait $ID; dtss logs $ID""", "default command\n"),
    "REST: list": (WAITING + 'request CELL | grep -q "$IMAGE"', ""),
    "REST: get": (WAITING + "request CELL | member image", IMAGE + "\n"),
    "REST: abort": (WAITING + "request CELL >&2; state $ID", "cancelled\n"),
    "REST: log": (FINISHED + "request CELL", "default command\n"),
    "Pub/sub status": (WAITING + "request CELL | grep -q held", ""),
}


def test_every_row_works(cluster, monkeypatch):
    rows = table_rows(SECTION)
    assert set(rows) == set(CHECKS)
    monkeypatch.chdir(cluster.dir)
    until(lambda: '"run"' in cluster.dtss("workers", "--json"), "the agent has found its engine")
    with Shell() as shell:
        shell.expect(f"{FUNCTIONS}{REQUEST}export DTSS_URL={cluster.url} IMAGE={IMAGE} no_proxy=127.0.0.1")
        for left, (check, out) in CHECKS.items():
            cell = re.sub(r"\b(ID|IMAGE|COMMAND)\b", r"$\1", rows[left])
            shell.expect(f"(set -e\n{check.replace('CELL', cell)}\n)", out)
        (command, _), = session(blocks(SECTION)[0])
        command = command.replace("alpine:3", IMAGE).replace("http://127.0.0.1:8080", cluster.url)
        shell.expect(f"ID=$({{ {command}\n}} | member id); dtss wait $ID; dtss logs $ID", "hello\n")
        (job,) = [block for block in blocks(source("guide/cluster.md")) if "--image" in block]
        (command, shown), = session(job.replace("[ann]$", "$"))
        shell.expect(command.replace("alpine:3", IMAGE), shown)
