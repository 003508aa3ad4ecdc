# SPDX-License-Identifier: MIT
"""Redirected input and output of dtss run, submit, logs and artifacts."""

import socket
import subprocess
from pathlib import Path
from typing import Optional

import pytest

from harness import Client, Process, Proxy, Scheduler, cleanup, has, same, scenario, until

pytestmark = pytest.mark.time_limit(540)

FLAKY = "sh -c 'echo try $DTSS_ATTEMPT; [ $DTSS_ATTEMPT = 2 ]'"
RETRY = "--retries 1"


class Site(Scheduler):
    def __init__(self) -> None:
        super().__init__()
        Path("secrets").mkdir(0o700)
        cleanup.secret_file("secrets/dtss.default.DB", "postgres")
        cleanup.env = {**cleanup.env, "DTSS_URL": self.url, "XDG_STATE_HOME": str(Path("state").resolve()),
                       "PATH": f"{cleanup.build}:{cleanup.env['PATH']}"}
        self.worker = self.start_worker()
        until(lambda: self.call("/workers")["workers"], "the agent has registered")

    def start_worker(self) -> Process:
        return self.agent("w", "--slots", 4, "--grace", 1, "--secrets-dir", Path("secrets").resolve())


def err(script: str, out: Optional[str] = None, status: int = 0) -> str:
    return cleanup.shell(script, out, status).stderr


@scenario
def run_leaves_unread_input() -> None:
    Site()
    cleanup.write("list", "a\nb\nc\n")
    loop = "while read x; do dtss run -- echo $x; done"
    same(err(f"{loop} <list", "a\nb\nc\n"), "")
    same(err(f"cat list | {loop}", "a\nb\nc\n"), "")
    # The writer is still there, and has more than a pipe holds.
    err("seq 200000 | { dtss run true; wc -l; }", "200000\n")
    err("seq 3000000 >big; { dtss run true; dtss run false || :; wc -l; } <big", "3000000\n")
    ours, theirs = socket.socketpair()
    ours.sendall(b"a\nb\n")
    ours.close()
    same(cleanup.spawn("sh", "-c", loop, stdin=theirs).finish()[0], "a\nb\n")


@scenario
def run_consumes_input_that_is_read() -> None:
    Site()
    cleanup.write("list", "a\nb\nc\n")
    for source in ("cat list | { %s; }", "{ %s; } <list"):
        err(source % "read x; dtss run cat; echo rest; cat", "b\nc\nrest\n")
        err(source % "dtss run -- head -n 1; echo rest; cat", "a\nrest\n")
    err("seq 200000 >big; dtss run cat <big | cmp - big; seq 200000 | dtss run cat | cmp - big")
    err(f"seq 200000 | dtss run {RETRY} -- sh -c 'wc -l; [ $DTSS_ATTEMPT = 2 ]'", "200000\n")
    # Each line is written only after the command has answered the one before it.
    dialog = cleanup.spawn("dtss", "run", "--", "sh", "-c", "while read x; do echo got $x; done", stdin=subprocess.PIPE)
    for word in "one", "two":
        print(word, file=dialog.stdin, flush=True)
        until(lambda: f"got {word}" in dialog.out.read_text())
    dialog.stdin.close()
    same(dialog.finish()[0], "got one\ngot two\n")


@scenario
def a_key_does_not_hide_other_input() -> None:
    Site()
    same(err("seq 3 | dtss run --key k -- wc -l; seq 3 | dtss run --key k -- wc -l", "3\n3\n"), "")
    for other in "seq 4", "seq 2", "seq 4 6":
        has(err(f"{other} >other; dtss run --key k -- wc -l <other", status=125), "other standard input", "--key")
    err("seq 4 | dtss run --key k --allow ignored_input -- wc -l", "3\n")
    for count in 2, 3:  # The rest of a loop's list is not meant for the task.
        err(f"seq {count} >list; while read x; do dtss run --key item-$x -- echo $x; done <list >out; cmp out list")


@scenario
def submit_refuses_unread_input() -> None:
    site = Site()
    cleanup.write("rows", "1\n2\n")
    for script, status in (("dtss submit -- wc -l <rows", 1), ("cat rows | dtss submit -- wc -l", 1),
                           ("dtss schedule add n --every 1h -- wc -l <rows", 1),
                           ("dtss run --each a b -- echo <rows", 125)):
        has(err(script, "", status), "standard input has data", "</dev/null", "--allow ignored_input")
    same((site.dtss("ls"), site.dtss("schedule", "ls")), ("", ""))
    loop = "while read x; do dtss submit -- true $x; done"
    same(err(f"{loop} <rows; cat rows | {loop}; : >empty; dtss submit true <empty; : | dtss submit true",
             "1\n2\n3\n4\n5\n6\n"), "")
    same(err("dtss submit --allow ignored_input true <rows", "7\n"), "")
    late = "{ until [ -e up ]; do sleep 0.01; done; echo 1; touch sent; }"
    task = "sh -c 'touch up; until [ -e sent ]; do sleep 0.01; done'"
    has(err(f"{late} | dtss submit --wait -- {task}", status=1), "ran without the data")


@scenario
def retries_do_not_mix_output() -> None:
    site = Site()
    err(f"echo before >f; dtss run {RETRY} -- {FLAKY} >>f; cat f", "before\ntry 2\n")
    err(f"dtss run {RETRY} -- sh -c 'echo try $DTSS_ATTEMPT; exit 3'", "try 2\n", 3)
    err(f"dtss run {RETRY} --output-max 1K -- sh -c 'seq 50000; [ $DTSS_ATTEMPT = 2 ]' >f; seq 50000 | cmp - f")
    has(cleanup.shell(f"dtss run {RETRY} -- {FLAKY} 2>&1").stdout, "try 1", "try 2")
    err("dtss run --if 'echo checked' -- echo data", "data\n")
    site.dtss("queue", "set", "default", "--default-retries", 1)
    err(f"dtss run -- {FLAKY}", "try 2\n")


@scenario
def skipped_steps_give_a_status() -> None:
    Site()
    script = "dtss step %s head -- echo head; echo try $DTSS_ATTEMPT; [ $DTSS_ATTEMPT = 2 ]"
    err(f"dtss run {RETRY} -- sh -c '{script % '--keep'}'", "head\ntry 2\n")
    has(err(f"dtss run {RETRY} -- sh -c '{script % ''}'", "try 2\n", 125), "may lack that of steps", "--keep")


@scenario
def a_restart_gives_a_status() -> None:
    site = Site()
    script = "echo try $DTSS_ATTEMPT; [ $DTSS_ATTEMPT = 2 ] || exec sleep 600"
    run = site.spawn("run", "--", "sh", "-c", script)
    until(run.out.read_text)
    follower = site.spawn("logs", "--follow", 1)
    until(follower.out.read_text)
    site.worker.stop()
    site.start_worker()
    for process, status in (run, 125), (follower, 1):
        out, message = process.finish(status)
        same(out, "try 1\ntry 2\n")
        has(message, "earlier attempt", "dtss logs 1")
    err("dtss logs 1", "try 2\n")


@scenario
def a_masked_secret_gives_a_status() -> None:
    Site()
    dump = "--secret DB -- echo OWNER TO postgres"
    has(err(f"dtss run {dump}", "OWNER TO ***\n", 125), "differs from what task 1 wrote", "value of DB")
    err(f"dtss run {dump} 2>&1; dtss run {dump} >/dev/null; dtss run --allow masked_output {dump}")
    for options in "1", "1 2", "--follow 1", "--attempt 1 1":
        has(err(f"dtss logs {options}", status=1), "differs from what task 1 wrote")
    err("dtss logs 1 2>&1; dtss logs 2; dtss logs --stderr 1; dtss logs --json 1")
    err(f"dtss run --each a {dump}", status=125)


class FullStore(Proxy):
    """Refuses standard output, as a scheduler does whose store is full."""

    def allows(self, data: bytes, client: socket.socket, is_request: bool) -> bool:
        if is_request and b"&stream=stdout&offset=" in data:
            client.sendall(b"HTTP/1.1 413 Full\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
            return False
        return True


@scenario
def unstored_output_gives_a_status() -> None:
    server = Scheduler()
    Client(FullStore(server).url).agent("w")
    has(server.dtss("run", "--", "echo", "data", status=125), "was not stored")
    has(server.dtss("logs", 1, status=1), "differs from what task 1 wrote")


@scenario
def partial_logs_give_a_status() -> None:
    Site()
    err("dtss submit --wait --key k --output-max 1K -- seq 50000", "1\n")
    for command, status in ("logs 1", 1), ("logs --follow 1", 1), ("run --key k --output-max 1K -- seq 50000", 125):
        has(err(f"dtss {command}", status=status), "bytes are missing")
    err("dtss logs 1 >log 2>&1; dtss logs --tail 1 1", "50000\n")
    err("dtss submit --wait --array 0-1 -- echo x >/dev/null; dtss logs --array 2", "x\nx\n")
    has(err("dtss rm '2[0]' >/dev/null; dtss logs --array 2", "x\n", 1), "were removed")


@scenario
@pytest.mark.needs("files")
def partial_artifacts_give_a_status() -> None:
    Site()
    submit = "dtss submit --wait --artifact out"
    err(f"{submit} -- sh -c 'echo half >out; false'", "1\n", 1)
    has(err("dtss artifacts 1 --to failed", status=1), "may be incomplete", "--attempt")
    err("dtss artifacts 1 >list; dtss artifacts 1 --attempt 1 --to chosen; cat failed/out chosen/out", "half\nhalf\n")
    err(f"{submit} --array 0-1 -- sh -c '[ $DTSS_ARRAY_INDEX = 0 ] && touch out'", "2\n", 1)
    err("dtss artifacts 2 --to some", status=1)
    array = int(cleanup.shell(f"{submit} --array 0-1 -- touch out").stdout)
    err(f"dtss artifacts {array} --to all; dtss rm '{array}[0]'")
    has(err(f"dtss artifacts {array} --to rest", status=1), "were removed")
    err(f"{submit} --group g --name a -- touch out; dtss artifacts g --to whole")
    err("dtss submit --hold --artifact out --group h --name late -- touch out")
    err(f"{submit} --group h --name early -- touch out")
    err("dtss artifacts h --to early", status=1)
    same([Path(path).exists() for path in ("some/0/out", "rest/1/out", "early/early/out")], [True] * 3)
