# SPDX-License-Identifier: MIT
"""An agent loses no task, and reports a damaged file, except in the cases that dtss-agent(8) lists."""
import os
import random
import re
import select
import shutil
import signal

import pytest

from damage import SEED, Image, ask, cases, damage, start_agent
from harness import until

KINDS = {"journal": r"agent-worker\.journal", "outcomes": r"agent-worker\.last", "watched": r"agent-worker\.files",
         "lock": r"agent-worker\.journal\.lock", "boot": r"agent-worker\.boot-.*"}


@pytest.fixture(scope="module")
def one(site):
    one = site.member("lease_ms = 3000\nheartbeat_ms = 300\n")
    one.dir.mkdir(0o700, parents=True)
    one.store = f"sqlite:{one.dir}/jobs.db"
    return one.start()


@pytest.fixture(autouse=True)
def log(site):
    path = site.path / "agent.log"
    path.write_text("")
    yield path
    print(path.read_text())


def task_of(site, one, task):
    return ask(site, [one], f"tasks/{task}", method="GET")


def start_tasks(site, one, count):
    """The first attempt of each waits for a signal, and any later one succeeds. Return the IDs and pidfds."""
    script = 'test "$DTSS_ATTEMPT" = 1 || exit 0; trap "exit 0" USR1; sleep 600 & echo $$ $! >"$0/$DTSS_TASK"; wait'
    spec = {"argv": ["sh", "-c", script, str(site.path)],
            "retry": {"lost_max": 50, "backoff_ms_min": 1, "backoff_ms_max": 1}}
    ids = [task["id"] for task in ask(site, [one], "tasks", [spec] * count)["tasks"]]
    files = [site.path / str(task) for task in ids]
    until(lambda: all(file.exists() and file.read_text() for file in files), "the tasks run")
    pids = [int(pid) for file in files for pid in file.read_text().split()]
    for file in files:
        file.unlink()
    return ids, [os.pidfd_open(pid) for pid in pids]


def is_alive(pidfd):
    return not select.select([pidfd], [], [], 0)[0]


def finish(site, one, ids):
    agent = start_agent(site, [one], "--slots", "4")
    for task in ids:
        until(lambda: task_of(site, one, task)["state"] == "succeeded", "the task succeeds")
    agent.stop()


@pytest.mark.parametrize("kind, harm, number", cases(["journal", "lock", "boot"]))
def test_the_files_of_a_killed_agent(site, one, log, kind, harm, number):
    agent = start_agent(site, [one], "--slots", "4")
    ids, pidfds = start_tasks(site, one, 4)
    try:
        path = until(lambda: next((p for p in (site.path / "agent").iterdir() if re.fullmatch(KINDS[kind], p.name)), 0),
                     "the file exists")
        damage(path, harm, random.Random(f"{SEED} {kind} {harm} {number}"))
        is_cut_between_lines = path.exists() and path.read_bytes().rstrip(b"\0").endswith(b"\n") and harm != "flip"
        has_hole = path.exists() and b"\0" in path.read_bytes().rstrip(b"\0")
        is_undetectable = kind == "journal" and (not path.exists() or (is_cut_between_lines and not has_hole))
        agent.kill()
        finish(site, one, ids)
        assert not any(map(is_alive, pidfds)) or "damaged lines" in log.read_text() or is_undetectable
    finally:
        for pidfd in pidfds:
            if is_alive(pidfd):
                signal.pidfd_send_signal(pidfd, signal.SIGKILL)
            os.close(pidfd)


@pytest.fixture(scope="module")
def unreported(site, one):
    """Tasks whose outcomes only the stopped agent has."""
    agent = start_agent(site, [one], "--slots", "4")
    ids, pidfds = start_tasks(site, one, 4)
    one.stop()
    for pidfd in pidfds[::2]:
        signal.pidfd_send_signal(pidfd, signal.SIGUSR1)
    until(lambda: not any(map(is_alive, pidfds)), "the tasks end")
    agent.stop(None)
    images = Image(site.path / "agent", KINDS), Image(one.dir, {"any": ".*"})
    one.start()
    return ids, *images


@pytest.mark.parametrize("kind, harm, number", cases(["outcomes"]))
def test_unreported_outcomes(site, one, log, unreported, kind, harm, number):
    ids, agent_files, store_files = unreported
    one.kill()
    store_files.restore()
    agent_files.damage(kind, harm, number)
    finish(site, one.start(), ids)
    assert "is damaged" in log.read_text() or harm == "delete"


@pytest.mark.parametrize("kind, harm, number", cases(["watched"]))
def test_the_list_of_watched_files(site, one, kind, harm, number):
    """A file may be reported again, but none is missed."""
    inbox, name = site.path / f"in-{harm}{number}", f"{harm}{number}"
    inbox.mkdir()

    def arrives(*files):
        agent = start_agent(site, [one], "--file-quiet", "1")
        for file in files:
            (inbox / file).write_text(file)
        until(lambda: all((inbox / f"{file}.done").exists() for file in files), "each file starts a task")
        agent.stop()

    site.dtss([one], "schedule", "add", "--name", name, "--on", "worker", "--on-file", f"{inbox}/*.csv",
              "--", "sh", "-c", 'touch "$DTSS_FILE.done"')
    arrives("a.csv", "b.csv")
    damage(site.path / "agent/agent-worker.files", harm, random.Random(f"{SEED} {kind} {harm} {number}"))
    arrives("c.csv")
    site.dtss([one], "schedule", "rm", name)
    shutil.rmtree(inbox)
