# SPDX-License-Identifier: MIT
"""Mistaken requests run nothing, and their corrections do the work."""

import json
import os
import time
from datetime import datetime
from pathlib import Path
from typing import Any, Dict

import pytest

from harness import BUILD, Scheduler, cleanup, has, require, same, scenario

pytestmark = pytest.mark.time_limit(360)


def connect(has_agent: bool = True) -> Scheduler:
    server = Scheduler()
    cleanup.env = dict(os.environ, DTSS_URL=server.url, PATH=f"{BUILD}:{os.environ['PATH']}", TZ="UTC")
    if has_agent:
        server.agent("w", "--slots", "4")
    return server


def refused(script: str, *parts: str) -> None:
    has(cleanup.shell(script, "", status=1).stderr, *parts)


def write(**workflow: Any) -> None:
    cleanup.write("w.json", json.dumps(workflow))


def script(name: str, text: str) -> None:
    cleanup.write(name, "#!/bin/sh\n" + text)
    os.chmod(name, 0o755)


@scenario
def mistaken_commands_run_nothing() -> None:
    server = connect()
    script("deploy", "echo $* >>ran\n")
    script("job.sh", "\n#SBATCH --time=90\necho job >>ran\n")
    script("writer.sh", "cat >/dev/null <<END\n#SBATCH --time=90\nEND\necho writer >>ran\n")
    refused("dtss submit --wait ./deploy --after 12", "meant: dtss submit ... --after 12 -- ./deploy")
    refused("dtss submit --wait ./job.sh", "#SBATCH", "dtss-slurm(1)", "--allow ignored_directive")
    refused("dtss submit --wait --at '2020-01-01 03:00' ./deploy", "omit --at", "--allow literal_value")
    refused("dtss submit --wait --mem 512 ./deploy", "write 512M", "--allow small_memory")
    refused("dtss schedule add s --every 1h --mem 512 -- ./deploy", "write 512M")
    refused("dtss schedule add s --every 1h -- './deploy a && ./deploy b'", "sh -c", "--allow shell_syntax")
    refused("dtss submit --allow misplaced_argument A=1 ./deploy", "--env A=1 -- ./deploy")
    same((server.dtss("ls"), server.dtss("schedule", "ls"), Path("ran").exists()), ("", "", False))
    for arguments in ("-- ./deploy --after 12", "--allow ignored_directive ./job.sh", "./writer.sh", "./deploy --all",
                      "env ./deploy docker --wait"):
        same(cleanup.shell(f"dtss submit --wait {arguments}").stderr, "")
    same(cleanup.read("ran"), "--after 12\njob\nwriter\n--all\ndocker --wait\n")
    for arguments in "ls --all", "--queue q 7z-remote a x.7z", "remote-tool -- x", "--mem 512M true":
        same(cleanup.shell(f"dtss submit --hold {arguments}").stderr, "")


@scenario
def file_tools_get_no_unexpanded_names() -> None:
    server = connect()
    cleanup.shell("mkdir bk; touch notes bk/a.tmp")
    for command in "tar czf 'bk/p-$(date +%F).tgz' notes", "rm -f 'bk/*.tmp'", "/bin/rm -rf x 'bk/*'":
        for verb in "schedule add p --every 1d", "submit --wait":
            refused(f"dtss {verb} -- {command}", "stays literal", "sh -c", "--allow literal_value")
    refused("dtss schedule add p --every 1d -- rm --force 'bk/*.later'", "sh -c")
    for argv in ["rm", "-f", "bk/*.tmp"], ["cp", "notes", "bk/$(date)"]:
        write(tasks={"a": argv})
        refused("dtss submit --wait -f w.json", "w.json:1: ", "sh -c")
    same((server.dtss("ls"), server.dtss("schedule", "ls"), os.listdir("bk")), ("", "", ["a.tmp"]))
    for command in ("rm -f bk/*.none", "find bk -name '*.tmp' -delete", "tar cf t --exclude '*.o' notes",
                    "tar -I 'gzip -$(echo 1)' -cf t notes", "sh -c 'touch bk/$(echo b)'", "env echo '$(date)'"):
        same(cleanup.shell(f"dtss submit --wait -- {command}").stderr, "")
    cleanup.shell("dtss submit --wait --allow literal_value -- touch 'bk/$(c)' 'bk/d*'")
    same(sorted(os.listdir("bk")), ["$(c)", "b", "d*"])
    cleanup.shell("dtss submit --wait -- rm -f bk/[\\$d]*")
    same(os.listdir("bk"), ["b"])


@scenario
def mistaken_workflows_run_nothing() -> None:
    server = connect()
    log = "echo $db >>ran"
    cases: Dict[str, Dict[str, Any]] = {
        "use join": {"a": {"run": log, "if": "true"}, "b": {"run": log, "unless": "true"},
                     "c": {"run": log, "after": ["a", "b"]}},
        "use on_failure": {"a": "false", "b": {"run": log, "after": "a"}, "c": {"run": log, "after": "notok:b"}},
        "$DTSS_SLOT_LOCAL": {"a": "echo {{ ds }} >>ran"},
        "write 1-3": {"a": {"run": log, "array": 3}},
        "remove it from env": {"a": {"run": log, "env": {"db": "test"}}},
    }
    for fix, tasks in cases.items():
        write(set={"db": "dev"}, schedule="0 0 29 2 *", tasks=tasks)
        for command in "submit --wait -f", "rehearse -f", "schedule add -f", "apply":
            refused(f"dtss {command} w.json --set db=prod", "w.json:1: ", fix, '"allow: [')
    same((server.dtss("ls"), server.dtss("schedule", "ls"), Path("ran").exists()), ("", "", False))

    templates = ["--format '{{.ID}} {{range .X}}{{println}}{{end}}'", "ansible -a '{{ inventory_hostname }}'",
                 "sed 's/{{name}}/x/'", "python3 -c 'f\"{{x}}\"'", "awk '{{print}}'"]
    write(tasks={"a": "\n".join(f"echo {text} >>ran &&" for text in templates) + " true",
                 "b": {"run": "echo '{{ ds }}' >>ran", "after": "a", "allow": ["literal_value"]}})
    same(cleanup.shell("dtss submit --wait -f w.json").stderr, "")
    same((cleanup.read("ran").count("{{"), cleanup.read("ran").splitlines()[-1]), (9, "{{ ds }}"))


@scenario
def a_sum_counts_each_result_once() -> None:
    server = connect()
    total = "cat \"$DTSS_RESULTS\"/%s | awk '{ n += $1 } END { print n }' >sum"

    def workflow(pattern: str) -> None:
        write(schedule="0 0 29 2 *", tasks={"a": 'echo 40 >"$DTSS_RESULT"', "b": 'echo 2 >"$DTSS_RESULT"',
                                            "sum": {"run": ["sh", "-c", total % pattern], "after": ["a", "b"]}})

    workflow("*")
    for command in "submit --wait -f", "rehearse -f", "apply":
        refused(f"dtss {command} w.json", '"$DTSS_RESULTS"/[0-9]*')
    same((server.dtss("ls"), server.dtss("schedule", "ls"), Path("sum").exists()), ("", "", False))
    workflow("[0-9]*")
    cleanup.shell("dtss submit --wait -f w.json")
    same(cleanup.read("sum"), "42\n")

    result = ["sh", "-c", 'echo 21 >"$DTSS_RESULT"']
    held, finished = server.submit(name="held", hold=True), server.submit(name="finished", argv=result)
    unnamed = [server.submit(argv=result) for _ in range(2)]
    server.dtss("wait", finished, *unnamed)
    task = {"argv": ["sh", "-c", total % "*"], "cwd": os.getcwd()}
    for _ in range(2):  # After the restart, only the store has the finished task.
        for dependency in held, finished:
            status, response = server.probe("/tasks", {**task, "after": [dependency]})
            same((status, response.get("reason")), (400, "duplicate_results"))
        server.stop()
        server.start()
    server.submit(**task, after=[held], allow=["duplicate_results"])
    os.remove("sum")
    server.wait_state(server.submit(**task, after=unnamed), "succeeded")
    same(cleanup.read("sum"), "42\n")


@scenario
def a_scheduled_workflow_runs_for_the_present() -> None:
    server = connect()
    write(schedule={"cron": "0 3 * * *", "tz": "Asia/Kolkata"},
          tasks={"a": 'echo "$DTSS_SLOT $DTSS_SLOT_LOCAL" >times; rm -rf "data/${DTSS_SLOT_LOCAL%T*}"'})
    Path("data/2020-01-01").mkdir(parents=True)
    before = int(time.time())
    cleanup.shell("dtss submit --wait -f w.json")
    require(Path("data/2020-01-01").exists(), "the data of another day is gone")
    utc, local = cleanup.read("times").split()
    same((utc[-1], local[-6:]), ("Z", "+05:30"))
    same(datetime.fromisoformat(local), datetime.fromisoformat(utc[:-1] + "+00:00"))
    require(before <= datetime.fromisoformat(local).timestamp() <= time.time(), local)
    cleanup.shell("rm times; dtss rehearse -f w.json --check 'grep -q Z.*+05:30 times'")

    times = "2020-01-01T21:30:00Z 2020-01-02T03:00:00+05:30\n"
    for option in "DTSS_SLOT=2020-01-01T21:30:00Z", "DTSS_SLOT_LOCAL=2020-01-02T03:00:00+05:30":
        cleanup.shell(f"dtss submit --wait -f w.json --env {option}")
        same(cleanup.read("times"), times)
    refused("dtss submit -f w.json --env DTSS_SLOT_LOCAL=2020-01-02", "add --env DTSS_SLOT=")

    # A scheduled task passes on its time, and a repetition keeps the time of the first submission.
    inherited = "DTSS_SLOT={} DTSS_SLOT_LOCAL={}".format(*times.split())
    cleanup.shell(f"rm times; {inherited} dtss submit --wait --key k -f w.json", "w-k\n")
    same(cleanup.read("times"), times)
    cleanup.shell("rm times; dtss submit --wait --key k -f w.json", "w-k\n")
    same((Path("times").exists(), len(server.call("/tasks?group=w-k")["tasks"])), (False, 1))


@scenario
def the_variable_of_a_trigger_needs_a_value() -> None:
    server = connect()
    Path("in").mkdir()
    cleanup.write("in/a", "")
    for schedule, name in (None, "SLOT"), ({"on_signal": "s"}, "PAYLOAD"), ({"on_file": "/in/*"}, "FILE"):
        write(schedule=schedule, tasks={"a": f'rm -r "in/$DTSS_{name}"'})
        refused("dtss submit --wait -f w.json", f"add --env DTSS_{name}=")
    write(schedule={"on_file": "/in/*"}, tasks={"a": ["rm", "{}"]})
    refused("dtss submit --wait -f w.json", "add --env DTSS_FILE=PATH")
    same((server.dtss("ls"), os.listdir("in")), ("", ["a"]))
    cleanup.shell("dtss submit --wait -f w.json --env DTSS_FILE=in/a")
    same(os.listdir("in"), [])
    write(tasks={"a": 'echo "${DTSS_PAYLOAD:-none}" $MY_DTSS_FILE >out', "b": '[ -z "$DTSS_FILE" ] || rm "$DTSS_FILE"',
                 "c": "DTSS_SLOT=x printenv DTSS_SLOT"})
    cleanup.shell("dtss submit --wait -f w.json")
    same(cleanup.read("out"), "none\n")


@scenario
def repetitions_are_not_refused() -> None:
    server = connect(has_agent=False)
    write(tasks={"a": "echo {{ ds }}"})
    for arguments, code, out in ("'a && b'", "shell_syntax", "1\n"), ("-f w.json", "literal_value", "w-k\n"):
        cleanup.shell(f"dtss submit --key k --allow {code} {arguments}", out)
        cleanup.shell(f"dtss submit --key k {arguments}", out)
        refused(f"dtss submit --key other {arguments}", code)
    task = {"argv": ["true"], "key": "http", "after": ["notok:1", "notok:2"]}
    first = server.submit(**task, allow=["missed_failure"])
    same((server.submit(**task), server.probe("/tasks", {**task, "key": "other"})[0]), (first, 400))
