# SPDX-License-Identifier: MIT
"""Where a message recommends a command, the test runs that command."""

import json
import os
import re
import shlex
import signal
from pathlib import Path

import pytest

from harness import cleanup, has, require, same, scenario, until
from terminal import connect, interrupt

pytestmark = pytest.mark.time_limit(360)


def err(script, status=0):
    return cleanup.shell(script, status=status).stderr


@scenario
def ctrl_c_stops_the_other_commands():
    server = connect()
    server.submit(argv=["sh", "-c", "echo on; exec sleep 600"])
    server.wait_state(server.submit(argv=["false"]), "failed")
    cleanup.write("flow/w.yaml", f"tasks: {{a: 'echo on >{Path.cwd()}/out; exec sleep 600'}}\n")
    for command in ("dtss wait 2 1 2>out", "dtss logs -f 1 >out", "dtss logs -f 1 2 >out",
                    "cd flow; dtss rehearse -f w.yaml"):
        Path("out").write_text("")
        same((command, interrupt(f"{command}; echo next", lambda: cleanup.read("out"))[:2]),
             (command, (-signal.SIGINT, "")))
    same(server.call("/tasks/1")["state"], "running")


@scenario
def a_schedule_with_an_unchecked_pipe_warns():
    connect()
    script = "'tar cf - missing | gzip >b.tgz'"
    for command in ("add a --every 1d", "add b --every 1d --strict", "edit b"):
        has(err(f"dtss schedule {command} -- sh -c {script}"), "warning: a pipe has", "bash -eo pipefail -c\n")
    for command in ("edit a --timeout 1h", f"add c --every 1d --allow unchecked_command -- sh -c {script}",
                    f"edit c -- sh -c {script}", "edit a -- sh -c 'echo a | gzip >a.gz && ls'",
                    "edit a -- sh -c 'ps | grep -q x || echo \"a|b\"'", f"edit a -- bash -eo pipefail -c {script}"):
        same((command, err(f"dtss schedule {command}")), (command, ""))
    err("dtss wait $(dtss schedule fire a)", 1)
    cleanup.write("tab", f"@yearly ls | gzip >a\n@yearly echo a | gzip >a\n@yearly bash -eo pipefail -c {script}\n")
    same(re.findall(r"warning: line (\d): a pipe has", err("dtss schedule import --tz UTC tab")), ["1"])
    same("a pipe has" in err("dtss schedule import --tz UTC --allow unchecked_command tab"), False)


@scenario
def a_loop_over_a_pipe_does_not_warn():
    connect()
    cleanup.write("list", "a\nb\nc\n")
    for number, body in enumerate(("dtss submit --strict -- echo $f", "id=$(dtss submit --wait -- echo $f); echo $id",
                                   "dtss run --each $f -- echo", "dtss schedule add $f --every 1d -- true")):
        for shell in ("sh", "bash")[:1 if number == 3 else 2]:
            result = cleanup.shell(f"{shell} -ec 'cat list | while read f; do {body}; done'")
            same((body, len(result.stdout.splitlines()), result.stderr), (body, 3, ""))
    has(err("{ cat list; touch sent; } | dtss submit --wait -- sh -c 'until [ -e sent ]; do sleep 0.01; done'", 1),
        "use dtss run to forward it")


@scenario
def an_empty_log_names_buffering():
    server = connect()
    code = "print('step'); open('up', 'w'); import time; time.sleep(600)"
    cleanup.shell(f'dtss submit -- python3 -c "{code}"', "1\n")
    until(Path("up").exists)
    server.wait_state(1, "running")
    has(cleanup.shell("dtss logs 1", "").stderr, "no output yet", "--env PYTHONUNBUFFERED=1")
    server.dtss("cancel", 1)
    until(lambda: "was killed without output" in err("dtss logs 1"), "the log of the cancelled task has a hint")
    cleanup.shell(f'dtss submit --env PYTHONUNBUFFERED=1 -- python3 -c "{code}"', "2\n")
    until(lambda: server.dtss("logs", 2) == "step\n", "the output is visible")
    same(err("dtss logs 2; dtss logs $(dtss submit --wait true)"), "")


@scenario
def a_killed_service_warns():
    connect()
    # The script waits until the daemon has its final name.
    cleanup.write("start", 'setsid "$@" & until grep -qx "${1#./}" /proc/$!/comm; do sleep 0.01; done\n')
    advice = "start a service with systemctl or systemd-run"
    has(err("dtss submit --wait -- sh start tail -f /dev/null"), "warning: ", "(daemon tail)", advice)
    has(cleanup.shell("dtss why 1").stdout, "warning killed_processes", advice)
    has(err("dtss run --strict -- sh start tail -f /dev/null"), advice)
    same(err("dtss run --allow killed_processes -- sh start tail -f /dev/null"), "")
    same(err("dtss run -- sh -c '. ./start; kill $!' sh tail -f /dev/null"), "")
    for helper in ("ssh", "ssh-agent", "gpg-agent"):
        cleanup.write(helper, "#!/bin/sh\nsleep 600; :\n")
        os.chmod(helper, 0o755)
        same((helper, err(f"dtss run -- sh start ./{helper}")), (helper, ""))


@scenario
def recommended_commands_work():
    Path("files").mkdir()
    server = connect("--files", Path("files").resolve())
    err(re.search("you probably meant: (.*')", err("dtss run 'tar cf - missing | gzip >b.tgz'", 125))[1], 2)
    for words in ("A=1 B='/x y'", "-- A=1 B='/x y'"):
        advice = err(f"dtss run {words} printenv A B", 125).split("you probably meant: ")[1].splitlines()[0]
        same(cleanup.shell(advice, "1\n/x y\n").stderr, "")
    cleanup.write("y", "echo hi\n")
    os.chmod("y", 0o755)
    cleanup.write("y", re.search("such as (#!.*)\\)", err("dtss run ./y", 126))[1] + "\necho hi\n")
    cleanup.shell("dtss run ./y", "hi\n")
    text = err("dtss schedule add x --cron '0 3 * * *' --strict --tz=UTC ./y --fast", 2)
    cleanup.shell(re.search("write: (.*); try", text)[1], "x\n")
    same(server.call("/schedules/x")["task"]["argv"], ["./y", "--fast"])
    has(err("dtss schedule add ./y --level 3", 2), "expected --cron")
    text = err("dtss submit --output x ./y", 2)
    has(text, "--output is short for --output-max")
    task = cleanup.shell("dtss submit --wait --output 1M ./y").stdout.strip()
    cleanup.shell(re.search("use (dtss logs.*FILE)", text)[1].replace("ID", task) + "; cat FILE", "hi\n")
    touch = "-- touch 'Smith, John.csv' 'a, and b.csv'"
    fetch = re.search(r"stored 2 files, see (dtss artifacts \d+)", err(f"dtss run --cwd '' {touch}"))[1]
    cleanup.shell(f"{fetch} --to . >&2; ls *.csv | LC_ALL=C sort", "Smith, John.csv\na, and b.csv\n")


@scenario
def a_refused_rename_names_its_key():
    server = connect(token="0123456789abcdef0123456789abcdef")
    ann, bob = (server.dtss("token", "create", name, "--role", "submitter").strip() for name in ("ann", "bob"))
    cleanup.write("old.yaml", "schedule: '@daily'\ntasks: {a: date}\n")
    cleanup.write("new.yaml", cleanup.read("old.yaml") + "renamed_from: old\n")
    server.dtss("apply", "old.yaml", token=ann)
    for command in (["apply"], ["schedule", "add", "-f"]):
        text = server.dtss(*command, "new.yaml", token=bob, status=1)
        has(text, "renamed_from: expected a schedule that you may change")
        require("choose another" not in text, text)


@scenario
def items_and_paths_do_not_become_code():
    connect()
    each = "dtss submit --dry-run --each"
    for command, harmless, harmful in [
            ("""uv run python -uc 'open("{}")'""", ["it's", "a;b", r"a\b", r'a\"b'], ['a"b', "a\\", r'a\\"b', 'a""b']),
            ("""uv run python -c 'open("{.}")'""", [r"a\b.txt"], [r"a\.txt"]),
            ("""sqlite3 db "select '{}'" """, ["a;b", '5" disk', "a\\", "it''s"], ["it's", "a'||'b", r"a\'b"]),
            ("""sqlite3 db "select '\\"', '{.}'" """, ['a"b'], ["it's"]),
            ("sqlite3 db '.import {} t'", ["it's.csv", "a;b", '5".csv'], ["|id", "'|id", "|a;b", "x '|id", r"\174a;b"]),
            ("sqlite3 db '.import {} {.}'", ["it's.csv"], ["t(a);b.csv", 't"']),
            ("""sqlite3 db ".import '{}' t" """, ["a;b"], ["it's", "|id"]),
            ("sqlite3 db '.import |cat<{} t'", [], ["a;b"]),
            ("sqlite3 db '.shell cat {}'", [], ["a;b", "it's"]),
            ("env -i sqlite3 db 'Select {}'", [], ["1;b"]),
            ("env -i sqlite3 db 'sel{} 1'", [], ["ect 1;b"]),
            ("env -i sqlite3 db '/**/ select {}'", [], ["1;b"]),
            ("echo --engine duckdb 'Report: {}'", ["it's.csv", "a;b"], []),
            ("duckdb -c 'from {}'", ["'a;b.csv'", "t;"], ["it's", "t; select 1"])]:
        for item in harmful:
            has(err(f"{each} a {shlex.quote(item)} -- {command}", 1), "item 2", "as code")
        same(err(f"{each} a.csv 'b c (1).csv' {shlex.join(harmless)} -- {command}"), "")
    for command in ("uv run python -c 'import sys' {}", "uv run python x.py -c {}", "sqlite3 {} 'select 1'"):
        same(err(f"""{each} "it's" -- {command}"""), "")
    cleanup.shell(r"printf 'a\rb\r' | dtss run --each - -- printf '[%s]'", "[a][b]")
    cleanup.shell(r"printf 'a\rb\r\nc\n' | dtss run --each - -- sh -c 'printf %s $1 | wc -c'", "3\n1\n")
    cleanup.write("bin/systemctl", "#!/bin/sh\n")
    os.chmod("bin/systemctl", 0o755)
    has(err(r"""export HOME=$PWD XDG_CONFIG_HOME=$PWD/config XDG_STATE_HOME="$PWD/$(printf '\377\nX=1')"
                PATH=$PWD/bin:$PATH dtss up --install --listen 127.0.0.1:0 --container-engine none""", 1),
        "unprintable character")
    same(list(Path().glob("config/**/*.service")), [])


@scenario
def a_graph_in_json_keeps_its_comments():
    connect()
    cleanup.write("w.yaml", "description: Nightly\nschedule: '@daily'\ntasks: {a: date}\n")
    description, schedule, task = cleanup.shell("dtss graph --json w.yaml").stdout.splitlines()
    same(description, "# Nightly")
    has(schedule, "# schedule: ")
    same(json.loads(task)["name"], "a")
