# SPDX-License-Identifier: MIT
"""The files that hold no tasks: the credentials of an agent that has joined, and the outboxes of an SQLite store."""
import contextlib
import re
import sqlite3

import pytest

from damage import Image, add_tasks, ask, cases, kill_all, start_agent
from harness import until
from rig import Site

JOIN_KINDS = {"credentials": r"join.*\.json", "authority": r"join.*\.ca\.pem"}
OUTBOX_KINDS = {"list": r"jobs\.db\.outboxes", "ledger": r"jobs\.db\.outboxes\.db(-wal)?"}


@pytest.fixture(scope="module")
def joined(tmp_path_factory):
    with Site(tmp_path_factory.mktemp("joined")) as site:
        one = site.member("", *site.secure())
        one.store = f"sqlite:{site.path}/jobs.db"
        one.start()
        line = re.search(r"--join (\S+)", site.dtss([one], "cluster", "invite", "worker")[0])[1].strip("'")
        agent = start_agent(site, [one], "--join", line)
        assert runs(site, one, add_tasks(site, [one], 1, "default")[0], agent)
        agent.stop()
        yield site, one, Image(site.path / "agent", {**JOIN_KINDS, "others": "agent-.*"})


def runs(site, one, task, agent):
    """Return True once the task has succeeded, and False once the agent has reported a problem."""
    def outcome():
        if ask(site, [one], f"tasks/{task}", method="GET")["state"] == "succeeded":
            return "ran"
        log = (site.path / "agent.log").read_text()
        return agent.poll() is not None or re.search("(error|warning): (?!tasks run as)", log)

    return until(outcome, "the task runs, or the agent reports a problem") == "ran"


@pytest.mark.parametrize("kind, harm, number", cases(JOIN_KINDS))
def test_an_agent_works_or_reports_a_problem(joined, kind, harm, number):
    site, one, image = joined
    image.damage(kind, harm, number)
    (site.path / "agent.log").write_text("")
    agent = start_agent(site, [one])  # It gets --server, so it never dials a damaged address.
    try:
        if not runs(site, one, add_tasks(site, [one], 1, "default")[0], agent):
            assert kind == "credentials", "the certificate is written again from the credentials"
            assert agent.poll() in (None, 1, 2) and (site.path / "agent.log").read_text()
    finally:
        agent.stop(None)
        print((site.path / "agent.log").read_text())


def execute(path, sql):
    with contextlib.closing(sqlite3.connect(path, timeout=30)) as application:
        application.executescript(sql)


def insert(path, name):
    execute(path, f"""INSERT INTO dtss_outbox(task) VALUES('{{"name": "{name}", "argv": ["true"]}}')""")


def names(one):
    return {task["name"] for task in one.probe("/tasks")[1].get("tasks", [])}


def register(site, one, path):
    return site.spawn("dtss", "outbox", "--read-only", path, env={"DTSS_URL": one.url}).finish(None)[0]


@pytest.fixture(scope="module")
def outbox(site):
    one = site.member()
    one.dir.mkdir(0o700, parents=True)
    one.store, path = f"sqlite:{one.dir}/jobs.db", one.dir / "app.db"
    execute(path, "CREATE TABLE orders(id)")
    execute(path, register(site, one.start(), path))
    insert(path, "old")
    until(lambda: "old" in names(one), "the row becomes a task")
    one.stop()
    return one, path, Image(one.dir, {**OUTBOX_KINDS, "others": ".*"})


@pytest.mark.parametrize("kind, harm, number", cases(OUTBOX_KINDS))
def test_an_outbox_works_or_is_reported(site, outbox, kind, harm, number):
    """A damaged list can forget an outbox, whose rows then wait until it is registered again."""
    one, path, image = outbox
    image.damage(kind, harm, number)
    insert(path, "new")
    try:
        one.start()
        if kind == "list":
            register(site, one, path)
        until(lambda: "new" in names(one) or re.search("(error|warning): .*outbox", one.log()), "a task or a report")
        assert "old" in names(one)
    finally:
        kill_all([one])
