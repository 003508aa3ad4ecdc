# SPDX-License-Identifier: MIT
"""Warnings and refusals for mistakes in commands, and their absence."""

import os
import re

import pytest

import manual_examples
from harness import BUILD, SOURCE, Process, Scheduler, cleanup, has, require, same, scenario, until

pytestmark = pytest.mark.time_limit(360)

SCRIPT = """#!/bin/sh
#SBATCH --time=90
#SBATCH -c 2
#SBATCH --gres=gpu:a100:1
##SBATCH --mem=1
#SBATCH --output=log
"""

# The arguments of dtss submit --dry-run, and the correction in the refusal.
MISTAKES = {
    "'a && b'": "dtss submit ... -- sh -c 'a && b'",
    "--queue q 'sleep 5'": "dtss submit ... -- sh -c 'sleep 5'",
    "'./job.sh 5'": "dtss submit ... -- sh -c './job.sh 5'",
    "flow.yaml": "dtss submit -f flow.yaml",
    "echo hi --queue video": "dtss submit ... --queue video -- echo hi",
    "echo --retries=2 hi": "dtss submit ... --retries=2 ... -- echo",
    "sleep 5 --wait": "dtss submit ... --wait -- sleep 5",
    "--upload *.dat -- wc -l": "dtss submit ... --upload '*.dat' -- wc -l",
}
CORRECT = ["sh -c 'a && b'", "'/opt/My App/run'", "'./a b'", "cat flow.yaml", "-- echo hi --queue video",
           "--queue a ./worker --queue b", "./train --gpus 2 --timeout 5 --name x", "pip install --retries 3 x",
           "git log -- --queue", "--upload '*.dat' -- wc", "--upload job.sh grep -- x", "--image db 'SELECT 1; END'",
           "--allow ignored_directive ./job.sh", "cat job.sh", "--allow shell_syntax 'a && b'"]


def connect(server):
    cleanup.env = dict(os.environ, DTSS_URL=server.url, PATH=f"{BUILD}:{os.environ['PATH']}", TZ="UTC")
    return server


def err(script, status=0):
    return cleanup.shell(script, status=status).stderr


def write_files():
    for name in ("a.dat", "b.dat", "c.dat", "a b", "flow.yaml", "job.sh"):
        cleanup.write(name, SCRIPT if name == "job.sh" else "")
    os.chmod("job.sh", 0o755)
    cleanup.write("hosts", "a\nb\n")


@scenario
def a_mistaken_command_is_corrected():
    server = connect(Scheduler())
    write_files()
    for arguments, meant in MISTAKES.items():
        has(err(f"dtss submit --dry-run {arguments}", 1), f"; you probably meant: {meant} (if")
    cleanup.write("output.sh", "#SBATCH --output=log\n")
    for arguments in "./job.sh", "--timeout 1h --cpus 1 --gpus 1 bash job.sh", "--strict sh output.sh":
        has(err(f"dtss submit --dry-run {arguments}", 1), "#SBATCH lines", "lib/dtss/slurm", "dtss-slurm(1)")
    for arguments in CORRECT:
        same((arguments, err(f"dtss submit --dry-run {arguments}")), (arguments, ""))
    has(err("dtss submit --hold 'a && b'", 1), "meant: dtss submit ... -- sh -c 'a && b' (if")
    has(err("dtss submit flow.yaml", 1), "meant: dtss submit -f flow.yaml (if")
    has(err("dtss schedule add --every 1h flow.yaml", 1), "meant: dtss schedule add ... -f flow.yaml (if")
    err("dtss schedule add s --every 1h -- true")
    has(err("dtss schedule edit s -- 'a | b'", 1), "meant: dtss schedule edit ... -- bash -eo pipefail -c 'a | b' (if")
    server.agent("w")
    has(err("dtss run echo hi --queue video", 125), "meant: dtss run --queue video -- echo hi (if")
    for script, out in (("while read h; do dtss run -n echo $h; done <hosts", "a\nb\n"),
                        ("dtss run cat <hosts", "a\nb\n"),
                        ("(read h; dtss run --allow shared_input cat) <hosts", "b\n")):
        require("warning" not in cleanup.shell(script, out).stderr, script)


@scenario
def strict_refuses_and_allow_silences():
    server = connect(Scheduler())
    server.call("/workers/old/poll?wait_ms=0",
                {"name": "old", "incarnation": 1, "number": 1, "max_tasks": 1, "tags": ["dtss:4"]})
    until(lambda: server.call("/workers")["workers"], "the old worker is known")
    has(err("dtss submit --strict true", 1), '"old", lacks the tag "dtss:5"', "allow no_worker)")
    server.agent("w")
    until(lambda: len(server.call("/workers")["workers"]) == 2, "the worker is known")
    write_files()
    cases = [("no_worker", "submit OPTION --tag absent true"),
             ("no_worker", "submit OPTION --tag absent --lines hosts"),
             ("no_worker", "schedule add a OPTION --every 1h --tag absent -- true"),
             ("no_worker", "schedule add b OPTION --cron @reboot --on absent -- true")]
    for code, command in cases:
        has(err("dtss " + command.replace("OPTION", "--strict"), 1), f"to proceed, allow {code})")
    cleanup.write("w.yaml", "strict: true\nschedule: '0 3 * * *'\ntasks: {a: {run: date, tags: [absent]}}\n")
    for command in ("submit -f", "apply", "schedule add -f"):
        has(err(f"dtss {command} w.yaml", 1), "allow no_worker)")
    same((server.dtss("ls"), server.dtss("schedule", "ls")), ("", ""))
    for code, command in cases:
        text = err("dtss " + command.replace("OPTION", f"--strict --allow {code}"))
        require("warning" not in text, f"{command}: {text}")


@scenario
def the_key_of_a_removed_task_needs_another_key():
    connect(Scheduler())
    err("dtss submit --hold --key k true; dtss cancel 1; dtss rm 1")
    has(err("dtss submit --hold --key k true"), "use another key if that task has been removed")


@scenario
def the_key_of_a_failed_task_warns_also_after_a_restart():
    server = connect(Scheduler())
    server.agent("w")
    cleanup.write("lines", "true\ntest -e fixed\n")
    same(err("dtss submit --wait --key good true"), "")
    err("dtss submit --wait --key k --lines lines", 1)
    err("dtss submit --hold --key c true; dtss cancel 4")
    for _ in range(2):
        same(err("dtss submit --key good true"), "")
        has(err("dtss submit --key k --lines lines"), "task 3, which ended as failed", "meant: dtss retry 3\n")
        has(err("dtss submit --strict --hold --key c true", 1), "task 4, which ended as cancelled")
        same(err("dtss submit --allow key_failed --key k --lines lines"), "")
        server.stop()
        server.start()
    cleanup.write("lines", "true\ntest -e fixed\necho new\n")
    has(cleanup.shell("dtss submit --key k --lines lines", "2\n3\n5\n").stderr, "dtss retry 3")
    err("touch fixed; dtss wait $(dtss retry 3)")
    same(err("dtss submit --key k --lines lines"), "")
    server.submit(key="http", hold=True)
    server.dtss("cancel", "7")
    same(server.call("/tasks", {"argv": ["true"], "key": "http", "hold": True})["warnings"][0]["code"], "key_failed")


@scenario
def expired_keys_warn():
    server = connect(Scheduler(config="key_ttl_ms = 1\n"))
    cleanup.write("lines", "true\ntrue\n")
    for _ in range(2):
        same(cleanup.shell("dtss submit --key k --lines lines", "1\n2\n").stderr, "")
    server.dtss("cancel", "--all")
    until(lambda: "allow key_expired" in err("dtss submit --strict --key k --lines lines", 1), "the keys expire")
    has(err("dtss submit --key k --lines lines"), "warning: the keys from the last use of --key k have expired")
    same(err("dtss submit --key new --lines lines"), "")


@scenario
def a_limit_of_another_owner_warns_those_who_may_see_it():
    server = Scheduler(token="0123456789abcdef0123456789abcdef")
    tokens = {name: server.dtss("token", "create", name, "--role", role).strip()
              for name, role in (("ops", "operator"), ("ci", "submitter"), ("web", "submitter"))}

    def submit(name, key="db"):
        return server.spawn("submit", "--concurrency", f"{key}=1", "true", token=tokens[name]).finish()[1]

    same([submit("ops"), submit("ops"), submit("ci"), submit("web"), submit("ops", "other")], [""] * 5)
    has(submit("ops"), "warning: the limit db does not count the tasks of another token", "dtss limit set db --shared")
    server.dtss("limit", "set", "db", "--shared")
    same(submit("ops"), "")


@scenario
def omitted_tasks_and_workers_are_named():
    server = connect(Scheduler(config="heartbeat_ms = 100\nsuspicious_ms = 500\n"))
    same(err("dtss ls --state failed"), "")
    server.wait_state(server.submit(start_deadline_ms=1), "expired")
    has(cleanup.shell("dtss ls --state failed", "").stderr, "use --state failed,expired,quarantined")
    same(err("dtss ls --state failed,expired; dtss ls --state failed --queue other"), "")
    agents = [server.agent(name, "--tags", "web") for name in ("a", "b")]
    until(lambda: len(server.call("/workers")["workers"]) == 2, "both workers are known")
    # On a busy machine, a running agent may be suspicious for a moment too.
    until(lambda: not server.spawn("submit", "--on-each", "web", "true").finish(None)[1], "both workers get a task")
    agents[1].kill()
    until(lambda: "warning: worker b is " in server.spawn("submit", "--on-each", "web", "true").finish(None)[1])
    has(err("dtss submit --strict --on-each web true", 1), "dtss submit --on b", "allow no_worker")


@scenario
def a_stray_word_does_not_silently_become_the_command() -> None:
    server = connect(Scheduler())
    err("dtss schedule add db --every 1d -- touch backup && dtss schedule add sync --every 1d -- true")
    before = server.dtss("schedule", "ls")
    for command in ("schedule edit db --timeout 2 h", "schedule edit db --timeout 2 h -- true",
                    "schedule add j --every 1 day -- true", "submit --mem 8000000 K true", "submit --in 5 min true"):
        has(err(f"dtss {command}", 1), "write the unit without a space")
    same((server.dtss("schedule", "ls"), server.dtss("ls")), (before, ""))
    has(err("dtss schedule edit sync db --timeout 1h", 1), "the old command: true")
    for options in ("--tag a b --", "--timeout 1h 30m", "--env A=1 B=2"):
        has(err(f"dtss submit --dry-run {options} true", 1), "is run as the program")
    has(err("dtss schedule edit db date", 1), "the old command: touch backup")
    same(err("dtss schedule edit db -- sync; dtss submit --dry-run --timeout 2 -- h"), "")


@scenario
def each_refuses_foreign_placeholders() -> None:
    connect(Scheduler())
    each = "dtss submit --dry-run --each a b --"
    for word in ("{1}.bak", "out_{1}", "{2}", "{%}", "{1/.}", "{..}", "{#}", "{//}"):
        has(err(f"{each} cp {{}} '{word}'", 1), "only the placeholders")
    same(err(each + r" echo {} {.} '${1}' 'HEAD@{1}' '[0-9]{1}' 'a{2}' '\d{1}' '{0} {1}' '{'"), "")
    same(err(each + " " + err(each + " 'echo {} | cat'", 1).split("as in: ")[1].split(" (if")[0]), "")


@scenario
def a_failed_notification_is_reported() -> None:
    connect(Scheduler()).agent("w")
    err("dtss schedule add s --every 1d --notify-run 'test -e net' -- false; dtss schedule fire s")
    err("dtss wait 1 || dtss wait 2", 1)
    for command in ("schedule ls", "why s"):
        has(err(f"dtss {command}"), "the notification of task 1 failed", "dtss retry 2")
    same(err("touch net; dtss wait $(dtss retry 2) && dtss schedule ls"), "")


@scenario
def the_indices_and_retries_of_an_array_are_found() -> None:
    connect(Scheduler()).agent("w")
    err("echo 1 >n; dtss submit --wait --array 0 -- sh -c 'cat n; false'", 1)
    cleanup.shell("dtss ls --worker w | wc -l", "1\n")
    err("for n in 2 3; do echo $n >n; dtss retry '1[0]'; ! dtss wait 1; done")
    for follow in ("", "-f"):
        out = cleanup.shell(f"dtss logs {follow} --array 1 | grep -o '.$' | sort", "1\n2\n3\n")
        require("was retried" not in out.stderr, out.stderr)
    for _ in range(2):
        retry = cleanup.shell("dtss retry $(dtss ls --state failed --columns id)").stdout.strip()
        has(err(f"dtss wait {retry} || dtss logs --array 1"), f"that output with dtss logs --array {retry}\n")


@scenario
def schedules_keep_their_meaning():
    server = connect(Scheduler())
    err("dtss schedule add s --begin '2100-01-05 09:00' --tz Asia/Tokyo --every 1h --tag a --on w -- true")
    err("dtss schedule edit s --end '2100-01-06 09:00'")
    err("TZ=Asia/Tokyo dtss schedule add local --begin '2100-01-05 09:00' --end 2100-01-06T00:00:00Z "
        "--every 1h -- true")
    for name in ("s", "local"):
        same([server.call(f"/schedules/{name}")[bound][:16] for bound in ("begin", "end")],
             ["2100-01-05T00:00", "2100-01-06T00:00"])
    same(err("dtss schedule edit s --tag a --tag b --on v"), "")
    has(err("dtss schedule edit s --tag b", 1), "--tag replaces the whole list, so a would be removed")
    same(err("dtss schedule edit s --tag '' --tag c"), "")
    cleanup.write("tab", "@reboot dtss up\n@reboot sleep 9; /opt/bin/dtss up --slots 2 &\n@reboot dtssd\n"
                         "@reboot dtss submit echo up\n")
    out = cleanup.shell("dtss schedule import tab").stdout
    same([line.split("\t")[1] for line in out.splitlines()], ["left out"] * 3 + ["added"])
    has(out, "keep it in the crontab")
    corpus = SOURCE / "tests/faults/fuzz/corpus/crontab/user"
    cleanup.write("tab", "".join(corpus.read_text().splitlines(True)[:3]) + """
17 * * * * cd / && run-parts --report /etc/cron.hourly
25 6 * * * test -x /usr/sbin/anacron || { cd / && run-parts --report /etc/cron.daily; }
0 */12 * * * test -x /usr/bin/certbot && perl -e 'sleep int(rand(43200))' && certbot -q renew
57 0 * * 0 if [ -x /usr/share/mdadm/checkarray ] && [ $(date +\\%d) -le 7 ]; then /usr/share/mdadm/checkarray; fi
5-55/10 * * * * command -v debian-sa1 > /dev/null && debian-sa1 1 1
""")
    err("dtss schedule import --strict --dry-run --source other tab")


def check_example(arguments, example):
    """Return the complaints about an example, after supplying the uploads and parameters that it needs."""
    for _ in range(10):
        process = Process("dtss", "submit", "--dry-run", *arguments)
        text = process.finish(None)[1]
        if missing := re.search(r'no file matches "(.*?)"', text):
            cleanup.write(missing[1].replace("*", "x") + "x" * missing[1].endswith("/"), "")
        elif missing := re.search(r"specify --set (\w+)=", text):
            arguments += ["--set", f"{missing[1]}=/srv"]
        else:
            break
    return [f"{example}\n{text}"] if process.returncode != 0 or "warning" in text else []


@scenario
def no_example_of_the_manual_warns():
    commands, workflows = manual_examples.commands(), manual_examples.workflows()
    require(len(commands) >= 50 and len(workflows) >= 15, f"{len(commands)} commands, {len(workflows)} workflows")
    failures = [failure for words in commands for failure in check_example(["--strict", *words], words)]
    for text in workflows:
        cleanup.write("example.yaml", text)
        failures += check_example(["-f", "example.yaml"], text)
    assert not failures, "\n".join(failures)
