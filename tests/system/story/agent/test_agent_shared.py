# SPDX-License-Identifier: MIT
"""Shared tasks, on agents that cannot read the submitter's saved environment."""

import json
import os
from pathlib import Path

import pytest

from harness import BUILD, Scheduler, cleanup, has, require, same, scenario, until

pytestmark = pytest.mark.time_limit(540)

ONE_AGENTS = "/proc/self/cwd/data"  # Each agent has its own current directory, so this path exists only for some.
WORKFLOW = """
    schedule: {cron: "0 0 1 1 *"}
    shared: true
    tasks:
      a: {run: echo $SEED >>a.out, array: 1-2}
      b: {run: echo $SEED >b.out, if: test $SEED = 42, cwd: sub}
      c: {run: test -z "$SEED", shared: false, allow: other_environment}
"""


class Lab(Scheduler):
    def __init__(self, *agents, config="", token=None):
        super().__init__(config=config, token=token)
        cleanup.env = dict(os.environ, DTSS_URL=self.url, PATH=f"{Path.cwd()}/bin:{BUILD}:{os.environ['PATH']}",
                           XDG_STATE_HOME=f"{Path.cwd()}/state", SEED="42", DTSS_TOKEN=token or "")
        for name in agents:
            self.machine(name)

    def machine(self, name, *options):
        Path(f"{name}.root").mkdir(exist_ok=True)
        options = ("--server", self.url, "--name", name, "--work-dir", f"{Path.cwd()}/{name}", "--slots", 4, *options)
        cleanup.spawn("dtss-agent", "--allow-root", *options, cwd=f"{name}.root",
                      env={"XDG_STATE_HOME": f"{Path.cwd()}/{name}.state", "SEED": None, "PATH": os.defpath})
        until(lambda: name in [worker["name"] for worker in self.call("/workers")["workers"]])


def sh(script, out=None, status=0):
    return cleanup.shell(script, out, status)


@scenario
def the_environment_travels():
    s = Lab("one", "two")
    cleanup.write("bin/mine", '#!/bin/sh\necho "$SEED $(umask) $PWD"\n')
    os.chmod("bin/mine", 0o755)
    os.symlink("bin", "link")
    sh("dtss run --cwd . -- sh -c 'echo \"[$SEED]\"'", "[]\n")
    for worker in "one", "two":
        same(sh(f"umask 007; cd link; dtss run --shared --on {worker} mine", f"42 0007 {Path.cwd()}/link\n").stderr, "")
    sh("dtss run --shared --env SEED=7 --env DTSS_UMASK=27 --cwd bin mine", f"7 0027 {Path.cwd()}/bin\n")
    sh("umask 007; dtss run --shared --no-env bin/mine", f" 0022 {Path.cwd()}\n")
    sh("bash -c 'module() { echo \"$1\"; }; export -f module; dtss run --shared bash -c \"module loaded\"'", "loaded\n")
    local = "DTSS_TOKEN DTSS_CLIENT_KEY DTSS_ARRAY_INDEX DTSS_CPUS CUDA_VISIBLE_DEVICES SSH_AUTH_SOCK HOSTNAME DB".split()
    result = sh(f"{' '.join(f'{name}=private' for name in local)} DTSS_SECRETS=DB BAD=$(printf '\\377') "
                "dtss submit --shared --dry-run --json env")
    require("private" not in result.stdout and "BAD" not in json.loads(result.stdout)["shared_env"], result.stdout)
    has(result.stderr, "BAD", "UTF-8")
    has(sh("A=$(seq 20000) B=$(seq 20000) dtss submit --shared true", status=1).stderr, "the limits are")
    task = s.submit(argv=["sh", "-c", "echo $DTSS_TASK; env | grep -c =/x$ || true"], cwd=os.getcwd(),
                    shared_env={"DTSS_TASK": "/x", "DTSS_RESULT": "/x"})
    sh(f"dtss wait {task} >/dev/null; dtss logs {task}", f"{task}\n0\n")
    has(s.wait_state(s.submit(shared_env={"DTSS_UMASK": "9"}), "failed")["attempts"][0]["detail"], "DTSS_UMASK")
    sh("dtss run --shared -- dtss run --shared mine", f"42 {sh('umask').stdout.strip()} {Path.cwd()}\n")


@scenario
def every_form_shares():
    s = Lab("one", "two")
    cleanup.write("Makefile", "all: x.out y.out\n%.out:\n\t@dtss run -- sh -c 'echo $$SEED >$@'\n")
    sh("MAKEFLAGS= DTSS_SHARED=1 make -s -j2; cat x.out y.out", "42\n42\n")
    sh("dtss run --shared --each a b -- sh -c 'echo $SEED'", "42\n42\n")
    sh("echo 'echo $SEED >line' | dtss submit --shared --wait --lines - >&2; cat line", "42\n")
    cleanup.write("tasks.json", '{"argv": ["sh", "-c", "echo $SEED >json"]}')
    sh("dtss submit --shared --wait -f tasks.json >&2; cat json", "42\n")
    cleanup.write("flow.yaml", WORKFLOW)
    sh("mkdir sub; run=$(dtss submit -f flow.yaml); dtss wait $run >&2; SEED=1 dtss rerun --wait $run >&2; "
       "cat a.out sub/b.out", "42\n" * 5)
    task = int(sh("dtss submit --shared --key k --notify-run 'echo $SEED >notice' sh -c 'echo $SEED >>tries; false'").stdout)
    sh("SEED=1 dtss submit --shared --key k --notify-run 'echo $SEED >notice' sh -c 'echo $SEED >>tries; false'",
       f"{task}\n")
    until(lambda: cleanup.read("notice") == "42\n")
    sh(f"SEED=1 dtss retry {task}")
    until(lambda: cleanup.read("tries") == "42\n42\n")
    same(s.call(f"/tasks/{task}")["shared_env"]["SEED"], "42")
    for command in "ls --json", "events --json --after 0", f"show {task}", "submit --dry-run --shared true":
        require(f"{Path.cwd()}/state" not in sh(f"dtss {command}").stdout, command)


@scenario
def the_default_yields():
    s = Lab()

    def tasks(options, variable=1):
        return [json.loads(line) for line in
                sh(f"DTSS_SHARED={variable} dtss submit --dry-run --json {options}").stdout.splitlines()]

    cleanup.write("flow.yaml", WORKFLOW)
    cleanup.write("mixed.yaml", "tasks: {a: {run: x}, b: {run: x, cwd: /}, c: {run: x, image: i}}")
    for options, expected in (("true", [True]), ("--no-env true", [False]), ("--cwd . true", [False]),
                              ("--image i true", [False]), ("--artifact x true", [False]),
                              ("-f mixed.yaml", [True, False, False]), ("--shared -f mixed.yaml", [True, True, False])):
        same((options, ["shared_env" in task for task in tasks(options)]), (options, expected))
    require("shared_env" not in tasks("true", 0)[0], "DTSS_SHARED=0")
    has(sh("DTSS_SHARED=yes dtss submit true", status=1).stderr, "DTSS_SHARED: expected 1 or 0")
    for options in "--image i", "--upload flow.yaml", "--cwd ''":
        has(sh(f"dtss submit --shared {options} true", status=1).stderr, "a shared task runs in your directory")
    has(sh("echo 'tasks: {a: {run: x, image: i, shared: true}}' | dtss submit -f -", status=1).stderr, "a: a shared")
    sh("dtss schedule add one --every 1h --shared -- true; DTSS_SHARED=1 dtss schedule add two --every 1h -- true; "
       "dtss schedule add three --every 1h -- true; dtss schedule edit three --shared; dtss apply flow.yaml; "
       "dtss schedule add four -f flow.yaml; cd /; dtss schedule edit four -f $OLDPWD/flow.yaml")
    for name in "one", "two", "three", "flow", "four":
        view = s.call(f"/schedules/{name}")
        task = view["task"] if name in ("one", "two", "three") else view["tasks"][0]
        same((name, task["cwd"], task["shared_env"]), (name, os.getcwd(), {"DTSS_UMASK": "022"}))
    sh("dtss schedule edit one --cwd ''")
    require("shared_env" not in s.call("/schedules/one")["task"], "an empty --cwd ends the sharing")


@scenario
def a_worker_lacks_the_directory():
    s = Lab("one", config="local_id_max = 1")
    task = int(sh(f"dtss submit --shared --no-requeue --cwd {ONE_AGENTS} touch ran").stdout)
    until(lambda: all(words in sh(f"dtss why {task}").stdout for words in ("worker one", ONE_AGENTS, "no retry")))
    same(s.wait_state(s.submit(cwd=ONE_AGENTS), "failed")["cause"], "start_failed")
    Path("two.root/data").mkdir(parents=True)
    s.machine("two")
    view = s.wait_state(task, "succeeded")
    same((view["worker"], view["failed_count"], list(Path().rglob("ran"))), ("two", 0, [Path("two.root/data/ran")]))
    sh("dtss submit --on two --array 1-4 sleep 600")
    until(lambda: s.call("/stats")["used"] == 4)
    run = cleanup.spawn("dtss", "run", "--shared", "--cwd", ONE_AGENTS, "true")
    run.prints(f'on worker one: cwd: cannot enter "{ONE_AGENTS}"')
    task = s.call("/tasks?order=newest&limit=1")["tasks"][0]["id"]
    until(lambda: all(words in sh(f"dtss why {task}").stdout for words in ('such as "two"', "worker one", ONE_AGENTS)))
    sh("dtss cancel --all")
    until(lambda: s.call("/stats")["used"] == 0)


@scenario
def tokens_stay_behind():
    s = Lab("one", token="the-token-of-the-administrator")
    ann = s.dtss("token", "create", "ann", "--role", "submitter").strip()
    reader = s.dtss("token", "create", "eve", "--role", "reader").strip()
    for token in s.token, ann:
        task = int(sh(f"DTSS_TOKEN={token} dtss run --shared dtss submit --shared sh -c 'echo $SEED'").stdout)
        sh(f"dtss wait {task} >&2; dtss logs {task}", "42\n")
        for shown in task - 1, task:
            require("DTSS_TOKEN" not in s.call(f"/tasks/{shown}")["shared_env"], "the token is stored")
    operator = s.dtss("token", "create", "olga", "--role", "operator").strip()
    viewers = ann, reader, operator, s.token
    same([s.call(f"/tasks/{task}", token=token)["shared_env"]["SEED"] for token in viewers], ["42", "", "", ""])
    shared = {"SEED": "42", "DTSS_UMASK": "027"}
    s.call("/schedules", {"name": "s", "cron": "@yearly", "task": {"argv": ["true"], "cwd": "/", "shared_env": shared}},
           token=ann)
    s.dtss("schedule", "edit", "s", "--timeout", "1h", token=operator)
    same([s.call("/schedules/s", token=token)["task"]["shared_env"] for token in (ann, operator)],
         [shared, {**shared, "SEED": ""}])
    require("SEED" not in s.dtss("audit", "--json"), "the audit log has the environment")


@scenario
@pytest.mark.needs("root")
def another_user():
    s = Lab()
    os.chmod(os.getcwd(), 0o755)
    s.machine("one", "--user", "nobody")
    sh("dtss run --shared sh -c 'echo $SEED $(id -un)'", "42 nobody\n")
    os.mkdir("mine", 0o700)
    has(sh("cd mine; dtss run true").stderr, "neither your environment nor your directory; use --shared")
    has(sh("cd mine; dtss run --strict true").stderr, "no permission to enter")
