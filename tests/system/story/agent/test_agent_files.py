# SPDX-License-Identifier: MIT
"""The agent's side of uploads and artifacts."""

import hashlib
import os
import resource
import signal
import sys
import time
from contextlib import suppress
from pathlib import Path

import pytest

from harness import BUILD, Client, Proxy, Scheduler, cleanup, has, same, scenario, until

pytestmark = [pytest.mark.needs("files"), pytest.mark.time_limit(540)]

FETCH, SEND = b"&block=", b"POST /api/v2/files/"
ADVICE = "use --upload"


class Gate(Proxy):
    """Records requests, holds those that contain `held`, and rejects those that contain `denied`."""

    def __init__(self, server):
        self.held, self.denied, self.denial, self.seen = None, None, (401, b""), []
        super().__init__(server)

    def allows(self, data, client, is_request):
        self.seen.append(data[:200])
        until(lambda: not self.held or self.held not in data)
        if self.denied and self.denied in data:
            status, body = self.denial
            client.sendall(b"HTTP/1.1 %d No\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s"
                           % (status, len(body), body))
            return False
        return True

    def count(self, text):
        return sum(text in data for data in self.seen)


class Site(Scheduler):
    def __init__(self, *options, gates=1, config=""):
        super().__init__(config=config)
        os.chmod(".", 0o755)
        self.gates = [Gate(self) for _ in range(gates)]
        self.gate = self.gates[0]
        self.agent_options = ["--slots", 4, "--grace", 1, *options]
        self.start_worker()

    def start_worker(self):
        front = Client(",".join(gate.url for gate in self.gates))
        self.worker = front.agent("w", *self.agent_options, allow_root="--user" not in self.agent_options)
        self.worker.prints("registered")

    def upload(self, name, text):
        digest = hashlib.sha256(text.encode()).hexdigest()
        self.call(f"/files/blocks/{digest}", text)
        return self.call("/files/uploads", f"dtss-files 1\0x {len(text)} {name}\0b {len(text)} {digest}\0")["id"]

    def sh(self, script, **task):
        return self.submit(**{"argv": ["sh", "-c", script], "retry": {"attempts_max": 1}, **task})

    def hold(self, request, script="echo 1 >out", **task):
        """Submits a task, and waits until its transfer hangs."""
        self.gate.held, before = request, self.gate.count(request)
        task = self.sh(script, **{"artifacts": ["out"], **task})
        until(lambda: self.gate.count(request) > before)
        return task

    def ends(self, task, state="succeeded"):
        """Returns the last attempt."""
        until(lambda: self.call(f"/tasks/{task}")["state"] in ("succeeded", "failed", "cancelled", "skipped"))
        found = self.call(f"/tasks/{task}")
        assert found["state"] == state, found
        return (found.get("attempts") or [None])[-1]

    def first(self, task):
        """Returns the first attempt once it has ended."""
        return until(lambda: [attempt for attempt in self.call(f"/tasks/{task}").get("attempts", [])
                              if attempt["state"] == "ended"])[0]

    def output(self, task, stream="stderr"):
        return self.request(f"/tasks/{task}/log?stream={stream}").text

    def kept(self, task):
        return [file["path"] for file in self.call(f"/tasks/{task}/artifacts")["files"]]

    def children(self):
        return [pid for pid, parent in transfers().items() if parent == self.worker.pid]


def transfers():
    """Maps each live transfer process to its parent."""
    found = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with suppress(OSError):
            _, name, state, parent = Path(f"/proc/{pid}/stat").read_bytes().split()[:4]
            if name == b"(dtss-transfer)" and state != b"Z":
                found[pid] = int(parent)
    return found


@scenario
def files_pass_through_a_fresh_directory():
    s = Site()
    job = s.upload("job", '#!/bin/sh -e\n[ "$PWD" = "$DTSS_FILES" ]; mkdir -p a/b; echo 1 >a/b/c.csv\n')
    first = s.sh("./job", uploads=job, artifacts=["./**/*.csv"], here="/tmp", here_boot=1)
    array = s.sh("echo 2 >n", array="3-4", artifacts=["n"])
    items = s.sh("echo '[1]' >$DTSS_RESULT; touch list", artifacts=["list"])
    both = s.sh("cat a/b/c.csv 3/n 4/n", after=[first, array])
    elsewhere = s.sh("pwd; ls $DTSS_FILES", after=[first], cwd="/")
    for task, out in (first, ""), (both, "1\n2\n2\n"), (elsewhere, "/\na\n"):
        same((s.ends(task).get("detail", ""), s.output(task, "stdout"), s.output(task)), ("", out, ""))
    s.ends(s.sh("test -e list", after=[f"items:{items}"]))
    assert "libarchive" not in Path(f"/proc/{s.worker.pid}/maps").read_text()
    until(lambda: os.listdir("w/agent-w") == ["cache"])


@scenario
def failures_have_a_reason_and_keep_what_exists():
    s = Site()
    missing = s.sh("touch a; printf unfinished >&2", artifacts=["a", "b*"])
    has(s.ends(missing, "failed")["detail"], 'no file matches "b*"')
    same(s.output(missing), 'unfinished\ndtss-agent: cannot store the artifacts: no file matches "b*"\n')
    failed = s.sh("touch a; exit 3", artifacts=["a", "b"])
    same(s.ends(failed, "failed")["exit_code"], 3)
    late = s.sh("sleep 600", uploads=s.upload("a", "1"), artifacts=["a", "b"], timeout_ms=50)
    same(s.ends(late, "failed")["cause"], "timeout")
    cancelled = s.sh("touch a; echo up; sleep 600", artifacts=["a", "b"])
    until(lambda: s.output(cancelled, "stdout") == "up\n")
    s.dtss("cancel", cancelled)
    s.first(cancelled)
    same([s.kept(task) for task in (missing, failed, late, cancelled)], [["a"]] * 4)

    clash = s.sh("true", uploads=s.upload("a", "1"), after=[s.sh("echo 2 >a", artifacts=["a"])])
    same(s.ends(clash, "failed")["cause"], "start_failed")
    has(s.output(clash), 'a different file exists at "a"')
    swapped = s.sh(f"touch a; mv $PWD {Path.cwd()}/moved; ln -s {Path.cwd()}/moved $PWD", artifacts=["a"])
    has(s.ends(swapped, "failed")["detail"], "removed or replaced")
    same(s.kept(swapped), [])


@scenario
def small_artifacts_take_one_request_for_each_index():
    s = Site("--cache-size", 0)
    array = s.sh("echo $DTSS_ARRAY_INDEX >n; case $DTSS_ARRAY_INDEX in 3) seq 99999 >n;; 4) : >n;; 5) false;; esac",
                 array="0-9", artifacts=["n"])
    after = [f"any:{array}", s.sh("echo other >n", artifacts=["n"])]

    def read():
        s.gate.seen.clear()
        task = s.sh("cat n [0-24-9]/n; wc -l <3/n", after=after)
        s.ends(task)
        same(s.output(task, "stdout").split(), "other 0 1 2 6 7 8 9 99999".split())

    read()
    same((s.gate.count(b"&times=1"), s.gate.count(FETCH)), (11, 1))
    s.gate.denied, s.gate.denial = b"&with_block=", (400, b'{"code": "INVALID"}')  # After a failed batch, it asks again.
    read()
    assert "retrying" not in s.worker.log(), s.worker.log()


@scenario
def checks_receive_but_do_not_send():
    s = Site()
    files = {"uploads": s.upload("in", "1"), "artifacts": ["in"]}
    s.ends(s.sh("true", run_unless="test -e in", **files), "skipped")
    same(s.gate.count(SEND), 0)
    s.ends(s.sh("true", run_if="test -e in", **files))
    s.ends(s.sh(f"test -e in && ! mkdir {Path.cwd()}/once", check_every_ms=1000, **files))
    same(s.gate.count(SEND), 2)
    has(s.ends(s.sh("true", check_every_ms=1000, artifacts=["no"]), "failed")["detail"], "no file matches")


@scenario
def the_cache_fetches_once_and_evicts_the_oldest():
    s = Site("--cache-size", "250K")
    a, b, c = (s.upload("in", letter * 100000) for letter in "abc")
    array = s.hold(FETCH, "! grep -q x in && echo x >in", uploads=a, array="1-5", artifacts=[])
    until(lambda: len(s.children()) == 4)
    s.gate.held = None
    s.ends(array)
    for upload, fetched in (b, 2), (a, 2), (c, 3), (s.upload("in", "d" * 300000), 4), (a, 4), (b, 5):
        s.ends(s.sh("true", uploads=upload))
        same(s.gate.count(FETCH), fetched)
    same([block.write_text("x" * 100000) for block in Path("w/agent-w/cache").glob("[!.]*")], [100000] * 2)
    s.ends(s.sh("grep -q a in", uploads=a))


@scenario
def a_transfer_shows_progress_and_can_be_stopped():
    s = Site()
    for request, message in (FETCH, "receiving the uploads"), (SEND, "storing the artifacts"):
        task = s.hold(request, uploads=s.upload("in", "1"))
        s.ends(s.sh("true"))
        until(lambda task=task, message=message: message in str(s.call(f"/tasks/{task}").get("progress")))
        same(len(s.children()), 1)
        s.dtss("cancel", task)
        s.first(task)
        until(lambda: not s.children())


@scenario
def a_transfer_follows_the_leader_the_token_and_an_upgrade():
    token = cleanup.secret_file("token", "old" * 8)
    s = Site("--token-file", token, gates=2)
    s.gates[1].held = FETCH
    task = s.hold(FETCH, uploads=s.upload("in", "1"))
    s.gate.close()
    s.gate = s.gates[1]
    until(lambda: s.gate.count(FETCH))
    token.write_text("new" * 8)
    s.worker.send_signal(signal.SIGHUP)
    s.worker.prints("reloaded the token")
    s.gate.denied, s.gate.held = b"old" * 8, SEND
    until(lambda: s.gate.count(SEND))
    receiving = s.hold(b"/files", uploads=s.upload("in", "2"))
    s.worker.send_signal(signal.SIGUSR2)
    s.worker.prints("re-executed")
    s.gate.held = None
    same((s.ends(task), s.kept(task), s.output(task)), (s.first(task), ["out"], ""))
    s.ends(receiving)
    same(s.first(receiving)["cause"], "released")


@scenario
def success_needs_stored_artifacts_when_the_agent_ends():
    s = Site(*(["--user", "nobody"] if os.getuid() == 0 else []))
    task = s.hold(SEND)
    s.worker.stop()
    same(s.first(task)["cause"], "released")
    s.start_worker()
    until(lambda: s.gate.count(SEND) == 2)
    child, = s.children()
    s.worker.kill()
    until(lambda: child not in transfers())
    s.agent_options += ["--grace", 60]
    s.start_worker()
    until(lambda: s.gate.count(SEND) == 3)
    s.worker.terminate()
    s.worker.prints("shutting down")
    s.gate.held = None
    s.ends(task)
    same(s.kept(task), ["out"])


@scenario
def unsent_artifacts_outlast_the_agent_for_a_week():
    def unsent():
        return {path.name.rsplit("-", 1)[0]: path for path in Path("w").glob("unsent-*")}

    s = Site()
    s.ends(s.sh("touch a", artifacts=["a"]))
    s.ends(s.sh("touch a", artifacts=["b"]), "failed")
    task = s.hold(SEND, "echo $DTSS_ATTEMPT >out")
    s.worker.terminate()
    s.worker.prints("shutting down")
    s.worker.stop()
    first, second = (f"unsent-task-{task}-attempt-{attempt}" for attempt in (1, 2))
    has(s.worker.log(), f"keeping its files in {Path.cwd() / unsent()[first]} for 7 days")
    has(s.first(task)["detail"], "the worker keeps the files")
    before = s.gate.count(SEND)
    s.start_worker()
    until(lambda: s.gate.count(SEND) > before)
    s.worker.kill()
    for name in f"unsent-task-9-attempt-1-{int(time.time()) - 7 * 86400 - 1}", "unsent-task-8-attempt-1-1-mine":
        Path("w", name, "data").mkdir(parents=True)
    s.start_worker()
    s.gate.held = None
    until(lambda: set(unsent()) == {first, second, "unsent-task-8-attempt-1-1"})
    same([(unsent()[name] / "out").read_text() for name in (first, second)], ["1\n", "2\n"])


@scenario
def artifacts_are_stored_after_the_lease_has_expired_on_the_worker():
    """A scheduler that was suspended does not count that time against the leases."""
    s = Site(config="lease_ms = 3000\nheartbeat_ms = 200\n")
    wait = f"touch {Path.cwd()}/$DTSS_TASK; until [ -e {Path.cwd()}/$DTSS_TASK.go ]; do sleep 0.02; done"
    done = s.sh(f"{wait}; echo 1 >out", artifacts=["out"])
    stopped = s.sh(f"[ $DTSS_ATTEMPT = 1 ] || exec {BUILD}/dtss artifacts --previous --to .; "
                   f"trap 'echo 2 >out; exit 143' TERM; {wait}", artifacts=["out"])
    for task in done, stopped:
        s.wait_state(task, "running")
        until(Path(str(task)).exists)
    s.freeze()
    Path(f"{done}.go").touch()
    s.worker.prints("stopping 2 tasks")
    until(lambda: len(s.children()) == 2)
    s.thaw()
    same((s.ends(done), s.kept(done)), (s.first(done), ["out"]))
    s.ends(stopped)
    same((s.first(stopped)["cause"], s.request(f"/tasks/{stopped}/files?path=out").text), ("lost", "2\n"))


@scenario
def a_transfer_ends_when_the_scheduler_has_ended_its_attempt():
    s = Site(config="lease_ms = 3000\nheartbeat_ms = 200\n")
    task = s.hold(SEND)
    s.dtss("queue", "pause", "default")
    s.worker.send_signal(signal.SIGSTOP)
    same(s.first(task)["cause"], "lost")
    s.worker.send_signal(signal.SIGCONT)
    until(lambda: list(Path("w").glob("unsent-*")) and not s.children())


@scenario
@pytest.mark.needs("root")
def files_belong_to_the_tasks_user():
    s = Site("--user", "nobody")
    script = "stat -c %U . in; ls ../cache || mv $PWD $PWD.x || echo denied; echo 1 >out; chmod 0 out"
    task = s.sh(script, uploads=s.upload("in", "1"), artifacts=["out"])
    has(s.ends(task, "failed")["detail"], 'cannot send "out": Permission denied')
    same((s.output(task, "stdout"), s.kept(task)), ("nobody\nnobody\ndenied\n", []))


@scenario
def a_worker_that_cannot_receive_rejects_the_task():
    s = Site()
    source = s.sh("head -c 600000 /dev/zero >out", artifacts=["out"])
    s.ends(source)
    resource.prlimit(s.worker.pid, resource.RLIMIT_FSIZE, (500000, 500000))
    full = s.first(s.sh("true", after=[source]))
    has(full["detail"], 'cannot write "out": File too large')
    s.worker.stop()
    Path("libarchive.so.13").touch()
    os.environ["LD_LIBRARY_PATH"] = str(Path.cwd())
    s.start_worker()
    has(s.worker.log(), "not accepting tasks with files")
    unable = s.sh("true", after=[source])
    until(lambda: "no agent can transfer files" in str(s.call(f"/tasks/{unable}/explain")))
    same((full["cause"], s.call(f"/tasks/{unable}").get("attempts", [])), ("rejected", []))


@scenario
def a_hanging_storage_does_not_hold_up_undeclared_files():
    s = Site()
    task = s.hold(SEND, artifacts=[])
    has(s.ends(task)["detail"], "the worker keeps files")
    same([path.read_text() for path in Path("w/kept").glob("*/out")], ["1\n"])


@scenario
def missing_and_kept_files_are_explained():
    s = Site()
    for argv in ["./job"], ["sh", "-c", "./job"], ["sh", "job"], [sys.executable, "-S", "job"]:
        has(s.ends(s.sh("", argv=argv), "failed")["detail"], ADVICE)
    for task in s.sh("./job", cwd=str(Path.cwd())), s.sh("echo no >&2; exit 2"):
        assert ADVICE not in s.ends(task, "failed")["detail"]
    for files in {}, {"uploads": s.upload("in", "1"), "artifacts": ["*.csv"]}:
        task = s.sh("touch lost.txt; echo why >&2; false", **files)
        assert s.ends(task, "failed")["detail"].endswith("last words: why")
        same((s.output(task), s.output(task, "stdout"), s.kept(task)), ("why\n", "", [] if files else ["lost.txt"]))
    has(s.first(task)["detail"], str(next(Path.cwd().glob(f"w/kept/task-{task}-*/lost.txt")).parent))
