# SPDX-License-Identifier: MIT
"""The CLI and the agent of an earlier release with today's cells. tests/proof/release.sh builds them in DTSS_CLIENTS."""

import signal
from pathlib import Path

from cells import CLIENTS, cell_of, deployment
from harness import Process, has, main, same, until


def spawn(cell, *arguments):
    return Process(CLIENTS / "dtss", "--url", cell.url, *arguments)


def agent(cell, name):
    Path(name).mkdir()
    return cell.agent(name, program=CLIENTS / "dtss-agent")


def old_programs_work_or_report_an_error():
    a, b = deployment(2, {"far": "1", "both": "0,1"})
    agent(a, "old")
    has(agent(b, "rejected").finish(1)[1], "cell 1 needs agents of release 0.3")
    has(a.dtss("why", a.submit(queue="far")), "only the workers of that cell")
    b.agent("new")
    for entry in a, b:
        for queue, number in ("default", 0), ("far", 1), ("both", entry.number):
            same(spawn(entry, "run", "--queue", queue, "--", "sh", "-c", "echo out; exit 7").finish(7)[0], "out\n")
            task = int(spawn(entry, "submit", "--queue", queue, "--", "echo", "stored").finish()[0])
            same(cell_of(task), number)
            entry.dtss("wait", task)
            has(spawn(entry, "ls").finish()[0], f"{task}\tsucceeded")
            if number == 0:
                spawn(entry, "wait", task).finish()
                same(spawn(entry, "logs", task).finish()[0], "stored\n")
            else:
                has(spawn(entry, "wait", task).finish(2)[1], "expected the id of a task")

    run = spawn(a, "run", "--queue", "far", "--", "sh", "-c", "echo started; exec sleep 600")
    until(run.out.read_text)
    run.send_signal(signal.SIGINT)
    run.finish(125)
    same(len(a.call("/tasks?state=cancelled")["tasks"]), 1)

    b.kill()
    same(spawn(a, "run", "--", "echo", "near").finish()[0], "near\n")
    listing = spawn(a, "ls")
    until(listing.err.read_text)
    same(listing.out.read_text(), "")


main(globals())
