# SPDX-License-Identifier: MIT
"""The warnings that an agent reports about attempts. Usage: attempt_warnings.py SCENARIO"""

import hashlib
import json
import signal
from pathlib import Path

from harness import BUILD, Scheduler, has, main, same, until

ELSEWHERE = {"here": "/no/such/directory", "here_boot": 1, "here_host": 1, "here_env": 1 << 40}


class Site(Scheduler):
    def __init__(self):
        super().__init__()
        Path("secrets").mkdir(0o700)
        Path("secrets/dtss.default.DB").write_text("postgres")
        Path("secrets/dtss.default.DB").chmod(0o600)
        self.worker = self.agent("w", "--slots", 8, "--tags", "gpu", "--secrets-dir", Path("secrets").resolve())

    def upload(self, name):
        digest = hashlib.sha256(b"1").hexdigest()
        self.call(f"/files/blocks/{digest}", "1")
        return self.call("/files/uploads", f"dtss-files 1\0f 1 {name}\0b 1 {digest}\0")["id"]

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


def files():
    s = Site()
    task = int(s.dtss("submit", "--wait", "--cwd", "", "--on", "w", "--", "touch", "model.pt"))
    same(json.loads(s.dtss("show", "--json", task))["warnings"][0]["message"],
         f"task {task} left model.pt in its temporary directory, which was deleted; keep it with --artifact model.pt")
    data = {"uploads": s.upload("data")}
    s.check(
        ("mkdir o; touch d c b; echo 1 >o/big; touch e", {}, "left_files", "left o/big, b, c, and 2 more in",
         "them all, such as --artifact '*'"),
        ("mkdir o; touch d c b e o/big", {"artifacts": ["*"]}),
        ("touch a.flac b.flac", {}, "left_files", "keep them with --artifact a.flac --artifact b.flac"),
        ('touch "a [1]" "it\'s"', {}, "left_files", "keep them with --artifact 'a [1]' --artifact 'it?s'"),
        ("touch postgres.sql", {"secrets": ["DB"]}, "left_files", "left *** in"),
        ("seq 1500 | xargs touch", {}, "left_files", "and 997 more"),
        ("mkdir -p .cache __pycache__ repo/.git empty; touch .cache/a __pycache__/a repo/a .x a.o; mkfifo p", {}),
        ("touch scratch; false", {"state": "failed"}),
        ("touch scratch", {"allow": ["left_files"]}),
        ("echo 2 >>data", data, "left_files", "left data in"),
        ("chmod +x data", data),
        ("touch -t 202001010000 unpacked", data),
        ("touch -t 202001010000 unpacked; touch new", data, "left_files", "left new in"),
        ("touch -t 202001010000 data.gz", data, "left_files", "left data.gz in"),
        ("mkdir .git; touch new", data, "left_files", "left new in"),
        ("touch other", {**data, "artifacts": ["d*"]}, "unchanged_artifact", "d*"),
        ("touch done", {**data, "artifacts": ["d*"]}),
        ("echo 2 >>data", {**data, "artifacts": ["data"]}),
        ("touch out scratch", {"artifacts": ["out"]}),
        ("touch a.csv b.csv .c.csv d.cs e.csv.gz", {"artifacts": ["a.csv"]}, "left_files", "left b.csv in"),
        ("mkdir m; touch a.csv m/x.csv z.csv log.txt", {"artifacts": ["m"]}, "left_files", "left a.csv, z.csv in"),
        ("touch 9.pt; ln -s 9.pt best.pt", {"artifacts": ["best.pt"]}),
        ("touch a.o b.o", {"artifacts": ["a.o"]}),
        ("mkdir o; touch o/a o/.htaccess scratch", {"artifacts": ["o/*"]}, "left_files", "left o/.htaccess in"),
        ("touch cafe café", {"artifacts": ["caf?"]}, "left_files", "left café in"),
    )
    source = s.sh("touch out", artifacts=["out"])
    s.check(("true", {"after": [source], "artifacts": ["out"]}))
    Path("café").touch()
    same(s.dtss("run", "--upload", "caf?", "--", "ls"), "café\n")
    has(s.warnings(s.sh("echo weights >model.pt", strict=True), "failed")["left_files"], "the worker keeps")
    same([path.read_text() for path in Path("w").glob("unsent-*/model.pt")], ["weights\n"])


def commands():
    s = Site()
    s.check(
        ("sleep 60 & tail -f /dev/null &", {}, "killed_processes", "before 2 of its", "--allow killed_processes"),
        ("(sleep 60; true) &", {}, "killed_processes"),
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
            for options in ([], ["--no-env"], ["--on", "w"])]
    gone.rmdir()
    s.dtss("release", *held)
    same([list(s.warnings(task)) for task in held], [["other_environment"], [], []])


def steps():
    s = Site()
    retry = {"retry": {"attempts_max": 2, "backoff_ms_min": 1}}
    once = "; [ $DTSS_ATTEMPT = 2 ]"
    step = f"{BUILD}/dtss step"
    s.check(
        (f"{step} move -- true a; {step} move -- true b{once}", retry),
        (f"{step} fetch -- touch in.csv{once}", retry, "step_files_lost", "step fetch,"),
        (f"{step} fetch -- touch in.csv{once}", {**retry, "cwd": str(Path.cwd())}),
        (f"{step} dump -- echo data >dump.sql{once}", {**retry, "cwd": str(Path.cwd()), "strict": True,
                                                       "state": "failed"}, "step_files_lost", "step dump,"),
        (f"{step} quiet -- true | tee /dev/null{once}", {**retry, "strict": True}),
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


def an_upgrade_keeps_them():
    s = Site()
    here = Path.cwd()
    task = s.sh(f"echo postgres; tail -f /dev/null & until [ -e {here}/go ]; do sleep 0.02; done; touch scratch",
                secrets=["DB"], allow=["left_files"], **ELSEWHERE)
    until(lambda: "***" in s.request(f"/tasks/{task}/log").text)
    s.worker.send_signal(signal.SIGUSR2)
    s.worker.prints("re-executed")
    Path("go").touch()
    same(sorted(s.warnings(task)), ["killed_processes", "masked_output", "other_environment"])


main(globals())
