# SPDX-License-Identifier: MIT
"""The warnings that an agent reports about attempts."""

import signal
from pathlib import Path

import pytest

from harness import BUILD, Scheduler, has, same, scenario, until

pytestmark = pytest.mark.time_limit(540)

ELSEWHERE = {"here": "/no/such/directory", "here_boot": 1, "here_host": 1, "here_env": 1 << 40}
SLURM = {"labels": {"slurm:user": "ann"}}  # Such a job does not wait for its background processes.


class Site(Scheduler):
    def __init__(self):
        super().__init__()
        Path("secrets").mkdir(0o700)
        Path("secrets/dtss.default.DB").write_text("postgres")
        Path("secrets/dtss.default.DB").chmod(0o600)
        self.worker = self.agent("w", "--slots", 8, "--tags", "gpu", "--secrets-dir", Path("secrets").resolve())

    def sh(self, script, **task):
        return self.submit(**{"argv": ["sh", "-c", script], "retry": {"attempts_max": 1}, **task})

    def warnings(self, task, state="succeeded"):
        until(lambda: self.call(f"/tasks/{task}")["state"] in ("succeeded", "failed", "skipped"))
        view = self.call(f"/tasks/{task}")
        assert view["state"] == state, view
        return {warning["code"]: warning["message"] for warning in view.get("warnings", [])}

    def check(self, *cases):
        """Each case has a script, task fields, and the expected code and a part of its message, or nothing."""
        tasks = [self.sh(script, **{k: v for k, v in fields.items() if k != "state"}) for script, fields, *_ in cases]
        for task, (script, fields, *expected) in zip(tasks, cases):
            found = self.warnings(task, fields.get("state", "succeeded"))
            same((script, list(found)), (script, expected[:1]))
            has("".join(found.values()), *expected[1:])


@scenario
def commands():
    s = Site()
    s.check(
        ("sleep 60 & tail -f /dev/null &", SLURM, "killed_processes", "before 2 of its", "--allow killed_processes"),
        ("(sleep 60; true) &", SLURM, "killed_processes"),
        ("(while :; do sleep 60 & until grep -q sleep /proc/$!/comm; do :; done; touch .up; wait; done) & "
         "until [ -e .up ]; do sleep 0.01; done; kill $!; wait", {}),
        ("mkfifo p; gzip <p >.gz & seq 9 | tee p; wait; gzip -t <.gz", {}),
        ("tail -f /dev/null & kill $!", {}),
        ("tail -f /dev/null & false", {"state": "failed"}),
        ("setsid sh -c 'touch .up; exec tail -f /dev/null' & until [ -e .up ]; do sleep 0.01; done", {},
         "killed_processes", "systemd-run"),
        ("true", ELSEWHERE, "other_environment", "--no-env"),
        ("true", {**ELSEWHERE, "queue": "convert"}, "other_environment"),
        ("true", {**ELSEWHERE, "tags": ["gpu"]}),
        ("true", {**ELSEWHERE, "env": {"EPOCHS": "50"}}),
        ("echo OWNER TO postgres", {"secrets": ["DB"]}, "masked_output", "value of DB"),
        ("echo postgres >&2", {"secrets": ["DB"]}),
        ("echo postgres", {"secrets": ["DB"], "one_output": True}),
    )
    daemon = "setsid sh -c 'touch .up; exec tail -f /dev/null' & until [ -e .up ]; do sleep 0.01; done"
    for allow in [], ["killed_processes"]:
        task = s.sh(daemon, allow=allow, strict=True)
        same(s.warnings(task), {})
        same("killing the daemons" in s.dtss("logs", "--stderr", task), not allow)
    gone = Path("w/agent-w/999").resolve()  # The agent falls back to a temporary directory only if this was one too.
    gone.mkdir()
    held = [int(s.site.spawn("dtss", "--url", s.url, "submit", "--hold", *options, "--", "true", cwd=gone,
                             env={"XDG_STATE_HOME": str(Path.cwd())}).finish()[0])
            for options in ([], ["--no-env"], ["--on", "w"], ["--anywhere"])]
    gone.rmdir()
    s.dtss("release", *held)
    same([list(s.warnings(task)) for task in held], [["other_environment"], [], [], []])


@scenario
def steps():
    s = Site()
    retry = {"retry": {"attempts_max": 2, "backoff_ms_min": 1}}
    once = "; [ $DTSS_ATTEMPT = 2 ]"
    step = f"{BUILD}/dtss step"
    s.check(
        (f"{step} move -- true a; {step} move -- true b{once}", retry),
        (f"{step} fetch -- touch in.csv{once}", {**retry, "cwd": str(Path.cwd())}),
        (f"{step} a -- true {'x' * 5000}; {step} b -- true $DB$DTSS_ATTEMPT{once}", {**retry, "secrets": ["DB"]}),
    )
    same([step["name"] for step in s.call("/tasks/1/steps")["steps"]], ["move", "move#2"])
    older = """if True:
        import os, socket
        s = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        s.connect(os.environ["DTSS_STEPS"])
        for request in b"?move", b"+kept":
            s.send(request)
            s.recv(99)"""
    task = s.sh(f"if [ $DTSS_ATTEMPT = 1 ]; then python3 -Sc '{older}'; false; else {step} move -- false; fi", **retry)
    same((s.warnings(task), s.request(f"/tasks/{task}/log").text), ({}, "kept"))


@scenario
def an_upgrade_keeps_them():
    s = Site()
    here = Path.cwd()
    task = s.sh(f"echo postgres; setsid tail -f /dev/null & until [ -e {here}/go ]; do sleep 0.02; done",
                secrets=["DB"], **ELSEWHERE)
    until(lambda: "***" in s.request(f"/tasks/{task}/log").text)
    s.worker.send_signal(signal.SIGUSR2)
    s.worker.prints("re-executed")
    Path("go").touch()
    same(sorted(s.warnings(task)), ["killed_processes", "masked_output", "other_environment"])
