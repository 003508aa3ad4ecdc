# SPDX-License-Identifier: MIT
"""Commands and schedules stay on the machine that has their directory."""

import os
import socket
from pathlib import Path
from typing import Any

import pytest

from harness import BUILD, Process, Scheduler, cleanup, has, require, same, scenario, until

pytestmark = pytest.mark.time_limit(540)

HOST = socket.gethostname()
NEVER = "--cron '0 0 29 2 *'"
WAYS_OUT = ("--shared", "--upload", "--anywhere")
# The second machine has another host name, and an unrelated, empty directory in place of the project, $0.
OTHER_MACHINE = ("unshare", "--uts", "--mount", "sh", "-ec",
                 'hostname far; mount -t tmpfs tmpfs "$0"; exec "$@"')


class Lab(Scheduler):
    def __init__(self) -> None:
        super().__init__()
        self.top = os.getcwd()
        cleanup.env = dict(os.environ, DTSS_URL=self.url, PATH=f"{BUILD}:{os.environ['PATH']}",
                           XDG_STATE_HOME=f"{self.top}/state")
        cleanup.write("project/data", "precious\n")

    def join(self, name: str, *options: Any) -> Process:
        agent = cleanup.spawn("dtss-agent", "--allow-root", "--server", self.url, "--name", name, "--work-dir",
                              f"{self.top}/{name}", "--path", cleanup.env["PATH"], *options,
                              prefix=(*OTHER_MACHINE, f"{self.top}/project") if name == "far" else (),
                              env={"XDG_STATE_HOME": f"{self.top}/{name}.state"})
        until(lambda: name in [worker["name"] for worker in self.call("/workers")["workers"]])
        return agent

    def occupy(self) -> int:
        """Take the only slot of the agent near, so that whatever may run anywhere goes to far."""
        task = self.submit(argv=["sleep", "600"], tags=["dtss:on:near"])
        self.wait_state(task, "running")
        return int(task)

    def await_far(self) -> None:
        """Any earlier task that far may take has started when this returns."""
        sh("dtss run --cwd / --no-env -- hostname", "far\n")


def sh(script: str, out: Any = None, status: int = 0) -> Any:
    return cleanup.shell(f"cd project; {script}", out, status)


@scenario
@pytest.mark.needs("root")
def work_stays_on_its_machine() -> None:
    s = Lab()
    s.join("near", "--slots", 1)
    blocker = s.occupy()
    cleanup.write("project/flow.yaml", "tasks: {a: cat data >flow.out}")
    sh(f"dtss schedule add plain {NEVER} -- touch plain.out; dtss schedule add flow {NEVER} -f flow.yaml; "
       "dtss schedule edit flow -f flow.yaml")
    s.join("far", "--slots", 8)
    sh(f"dtss submit -- tar cf {s.top}/x.tar .; dtss submit -- touch implicit.out; dtss submit -f flow.yaml; "
       "echo 'touch line.out' | dtss submit --lines -; dtss schedule fire plain; dtss schedule fire flow")
    s.await_far()
    sh(f"dtss cancel {blocker}; dtss wait $(seq {blocker + 1} {blocker + 6})")
    has(sh(f"tar tf {s.top}/x.tar").stdout, "./data")
    sh("cat flow.out implicit.out line.out plain.out", "precious\n")
    same({s.call(f"/tasks/{blocker + i}")["attempts"][0]["worker"] for i in range(1, 7)}, {"near"})


@scenario
@pytest.mark.needs("root")
def other_work_spreads() -> None:
    s = Lab()
    s.join("near", "--slots", 1)
    s.join("far", "--slots", 4)
    s.occupy()
    for options in ("--anywhere", "--cpus 0.1", "--shared", "--cwd ''", "--upload data"):
        sh(f"dtss run {options} -- hostname", "far\n")
    same(sh("DTSS_ANYWHERE=1 dtss run --strict -- sh -c 'hostname; ls -d .'").stdout, "far\n.\n")
    sh(f"dtss run --anywhere -- dtss --url {s.url} run --each a b -- echo", "a\nb\n")
    sh(f"dtss schedule add free {NEVER} --anywhere -- hostname; dtss schedule add freed {NEVER} -- hostname; "
       "dtss schedule edit freed --anywhere")
    for name in "free", "freed":
        sh(f"task=$(dtss schedule fire {name}); dtss wait $task >&2; dtss logs $task", "far\n")
    has(sh("DTSS_ANYWHERE=yes dtss submit true", status=1).stderr, "expected 1 or 0")


@scenario
@pytest.mark.needs("root")
def an_array_is_refused() -> None:
    s = Lab()
    s.join("near")
    first = sh("dtss submit --key sweep --array 1-2 -- true").stdout
    s.join("far")
    cleanup.write("project/fan.yaml", "tasks: {a: 'true', b: {run: 'true', for_each: a}}")
    for command in ("submit --array 1-2 -- true", "submit --each a b -- echo", "submit -f fan.yaml",
                    "submit --lines -", f"schedule add {NEVER} --array 1-2 -- true"):
        lines = "printf 'true\\ntrue\\n' | " if "--lines" in command else ""
        has(sh(f"{lines}dtss {command}", status=1).stderr, "only on this machine", *WAYS_OUT)
    sh("dtss ls --columns id", first)
    sh("dtss submit --key sweep --array 1-2 -- true", first)
    sh(f"dtss submit --wait --on {HOST} --array 1-2 -- sh -c 'cp data copy$DTSS_ARRAY_INDEX' >&2; cat copy1 copy2",
       "precious\n" * 2)


@scenario
@pytest.mark.needs("root")
def a_relative_path_needs_an_agent_here() -> None:
    s = Lab()
    s.join("far")
    s.join("near", "--queues", "other")
    cleanup.write("project/flow.yaml", "tasks: {a: 'wc -l <data'}")
    for command, path in (("dtss submit -- tar cf /dev/null .", "."), ("dtss submit -- dd if=data", "data"),
                          ("dtss submit -- sh -c 'for f in d*a; do :; done'", "d*a"),
                          ("dtss submit --each data -- rm -f", "data"), ("dtss submit -f flow.yaml", "data"),
                          ("echo 'rm -f data' | dtss submit --lines -", "data"),
                          (f"dtss schedule add {NEVER} -- rm -rf data", "data")):
        has(sh(command, status=1).stderr, f'"{path}" is a path', *WAYS_OUT)
    has(sh("dtss run -- ls .", status=125).stderr, *WAYS_OUT)
    sh("dtss ls; dtss schedule ls", "")
    sh("dtss run -- hostname", "far\n")
    sh("""dtss run -- sh -c 'echo "no data" >data; cd /usr && ls -d .'""", ".\n")
    sh("dtss run --upload data -- cat data", "precious\n")


@scenario
@pytest.mark.needs("root")
def a_directory_without_access_fails() -> None:
    s = Lab()
    os.chmod(s.top, 0o755)
    os.chmod("project", 0o700)
    s.join("near", "--user", "nobody")
    result = sh("dtss run -- sh -c 'tar cf - . | wc -c'", "", status=126)
    has(result.stderr, "Permission denied", *WAYS_OUT)
    sh("dtss run -- id -un", "nobody\n")


@scenario
def a_key_ignores_the_machine() -> None:
    s = Lab()
    s.join("near")
    task = sh("dtss submit --key once -- cat data").stdout
    require(f"dtss:on:{HOST}" in s.call(f"/tasks/{int(task)}")["tags"], "the task is not bound")
    sh("dtss submit --key once --anywhere -- cat data; cd ..; dtss submit --key once -- cat data", task * 2)
    same(s.submit(key="once", argv=["cat", "data"]), int(task))
    has(sh("dtss submit --key once --priority 1 -- cat data", status=1).stderr, "priority differs")
    same(s.request("/tasks", {"argv": ["true"]}, {"Dtss-Affinity": "nearby"}).status, 400)


@scenario
@pytest.mark.needs("root")
def a_notification_follows_the_directory() -> None:
    s = Lab()
    near = s.join("near", "--slots", 1)
    s.join("far", "--slots", 4)
    tasks = [sh(f"dtss submit --hold {options} --notify-on cancelled --notify-run 'hostname >>alerts' -- true").stdout
             for options in ("", "--upload data")]
    blocker = s.occupy()
    sh(f"dtss cancel {' '.join(task.strip() for task in tasks)}")
    s.await_far()
    sh(f"dtss cancel {blocker}")
    until(lambda: cleanup.read("project/alerts") == f"{HOST}\n" * 2)
    task = int(sh(f"dtss submit --hold --notify-on cancelled --notify-run 'hostname >{s.top}/down' -- cat data").stdout)
    near.stop()
    sh(f"dtss cancel {task}")
    until(lambda: cleanup.read("down") == "far\n")


@scenario
def a_missing_program_is_refused() -> None:
    s = Lab()
    for command in (f"schedule add {NEVER} -- ./backup", "submit --notify-run ./alert -- true"):
        has(sh(f"dtss {command}", status=1).stderr, "does not exist", "--allow misplaced_argument")
    sh("dtss ls; dtss schedule ls", "")
    sh(f"dtss schedule add later {NEVER} --allow misplaced_argument -- ./backup", "later\n")
    same(len(s.call("/schedules")["schedules"]), 1)


@scenario
def an_edit_keeps_the_directory() -> None:
    s = Lab()
    s.join("near")
    Path("other").mkdir()
    run = "task=$(dtss schedule fire s); dtss wait $task >&2; dtss logs $task"
    sh(f"dtss schedule add s {NEVER} -- true")
    for edit in ("-- pwd", "--shared"):
        sh(f"cd ../other; dtss schedule edit s {edit} >&2; {run}", f"{s.top}/project\n")
    sh(f"cd ../other; dtss schedule edit s --cwd . -- pwd >&2; {run}", f"{s.top}/other\n")
