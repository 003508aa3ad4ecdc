# SPDX-License-Identifier: MIT
"""Check logs, drain, the warnings of submit and the escaping of output."""

import json
import os
import pty
import re
import subprocess
from contextlib import suppress
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness import require, scenario
from installation import AWAIT_GO, Installation, read, until

pytestmark = pytest.mark.prints

CHATTY = f"--output-max 1K -- sh -c 'seq 100000; {AWAIT_GO}; echo next; " \
         "until [ -e end ]; do sleep 0.02; done; echo last'"


@pytest.fixture
def site() -> Iterator[Installation]:
    with Installation() as installation:
        installation.scheduler()
        installation.agent()
        yield installation


def check_current_lines(site: Installation) -> None:
    site.until('[ "$(dtss logs --tail 1 1)" = 100000 ]')
    result = site.run("dtss logs --tail 2 1", "99999\n100000\n")
    require("bytes are missing from the middle" in result.stderr, result)
    tail = site.start("dtss logs -f --tail 1 1 >tail 2>/dev/null")
    whole = site.start("dtss logs -f 1 >whole 2>/dev/null")
    until(lambda: read("tail") == "100000\n" and read("whole").endswith("\n100000\n"), "the current line")
    Path("go").touch()
    until(lambda: read("tail") == "100000\nnext\n" and read("whole").endswith("\nnext\n"), "the next line")
    Path("end").touch()
    require(tail.wait() == 0 and read("tail") == "100000\nnext\nlast\n", read("tail"))
    require(whole.wait() == int("[dtss: " in read("whole")) and read("whole").startswith("1\n2\n"), read("whole")[:100])
    require(read("whole").endswith("\n100000\nnext\nlast\n"), read("whole")[-100:])
    site.run("dtss wait 1; dtss logs -f --tail 1 1", "last\n")


@scenario
def logs_shows_current_lines_past_the_output_limit(site: Installation) -> None:
    site.run("dtss submit " + CHATTY)
    check_current_lines(site)
    head, rest = read("whole").split("\n[dtss: ")
    missing, end = rest.split(" bytes are left out here]\n")
    require(len(head) + int(missing) + len(end) == len(site.run("seq 100000; echo next; echo last").stdout), missing)


@scenario
def a_late_follower_neither_stalls_nor_disturbs_run(site: Installation) -> None:
    run = site.start("dtss run " + CHATTY + " >all")
    check_current_lines(site)
    require(run.wait() == 0, "dtss run failed")
    site.run("{ seq 100000; echo next; echo last; } | cmp - all")


@scenario
def a_follower_accounts_for_every_byte_across_gaps(site: Installation) -> None:
    """Each burst is longer than the output that is kept, and the follower starts after the first, so it has a gap."""
    site.run("dtss submit --output-max 1K -- sh -c 'for i in 1 2 3; do seq ${i}00000; "
             "until [ -e go$i ]; do sleep 0.02; done; done'")
    site.until('[ "$(dtss logs --tail 1 1)" = 100000 ]')
    follower = site.start("dtss logs -f 1 >out 2>err")
    for burst in "123":
        until(lambda: read("out").endswith(f"\n{burst}00000\n"), f"the end of burst {burst}")
        Path("go" + burst).touch()
    require(follower.wait() == 1 and "standard output is incomplete" in read("err"), read("err"))
    written = site.run("seq 100000; seq 200000; seq 300000").stdout
    parts = re.split(r"\n\[dtss: (\d+) bytes are left out here\]\n", read("out"))
    for text, gap in zip(parts[::2], parts[1::2] + ["0"]):
        require(written.startswith(text), f"unexpected output: {text[:100]}")
        written = written[len(text) + int(gap):]
    require(not written, "the end is missing")


@scenario
def following_an_array_covers_every_index(site: Installation) -> None:
    command = "sh -c 'echo index $DTSS_ARRAY_INDEX'"
    for group, indices, count, selection in ("a", "1-4%1", 4, "--array $id"), ("b", "1-210%4", 210, "--group b"):
        out = site.run(f"id=$(dtss submit --group {group} --array {indices} -- {command}); "
                       f"dtss logs -f {selection}").stdout
        require(sorted(int(line.split(": index ")[1]) for line in out.splitlines()) == list(range(1, count + 1)), out)


@scenario
def drain_waits_until_a_timeout_or_an_uncordon(site: Installation) -> None:
    site.run("dtss drain --wait one; dtss uncordon one")
    site.run("dtss drain --wait nobody", "", 1)
    require("requires --wait" in site.run("dtss drain --timeout 1s one", "", 2).stderr, "--timeout was ignored")
    site.run(f"dtss submit -- sh -c 'touch started; {AWAIT_GO}'")
    until(Path("started").exists, "the task")
    error = site.run("dtss drain --wait --timeout 200ms one", "", 1).stderr
    require('"one" still runs 1 task and stays drained' in error, error)
    site.run("dtss uncordon one")
    waiting = site.start("dtss drain --wait one 2>err")
    site.until("dtss workers | grep -q draining")
    site.run("dtss uncordon one")
    require(waiting.wait() == 1 and "uncordoned" in read("err"), read("err"))


@scenario
def drain_does_not_wait_for_a_task_that_has_moved(site: Installation) -> None:
    site.run(f"dtss submit --retries 1 -- sh -c 'mkdir once || exec sleep 60; {AWAIT_GO}; exit 1'")
    until(Path("once").exists, "the task")
    site.agent("two")
    waiting = site.start("dtss drain --wait one")
    site.until("dtss workers | grep -q draining")
    require(waiting.poll() is None, "drain did not wait")
    Path("go").touch()
    require(waiting.wait() == 0, "drain failed")
    site.until("dtss why 1 | grep -q 'running on worker .two'")
    site.run("dtss cancel 1")


@scenario
def submit_warns_about_tiny_memory_and_tasks_that_fit_no_worker(site: Installation) -> None:
    site.agent("big", "--tags ssd --resource gpu=2")
    Path("flow.yml").write_text("tasks:\n  a: {run: 'true', gpus: 3}\n")
    Path("small.yml").write_text("tasks:\n  a: {run: 'true', mem: 512}\n")
    Path("lines").write_text("true\n" * 50)
    for command, fix in {
        "submit --mem 4000 -- true": "write 4000M",
        "run --resource memory=64000 -- true": "write 64000M",
        "submit --mem 16 --lines lines": "write 16M",
        "submit -f small.yml": "write 512M",
        "schedule add m --cron '0 0 29 2 *' --mem 100 -- true": "write 100M",
    }.items():
        error = site.run(f"! dtss {command}").stderr
        require(error.count(fix) == 1, f"{command}: {error}")
    for command, warning in {
        "submit --hold --gpus 4 -- true": "gpu in total, but the task needs 4",
        "submit --in 1h --cpus 4096 -- true": "CPUs in total, but the task needs 4096",
        "submit --array 1-3 --tag sdd -- true": 'lacks the tag "sdd"',
        "submit --on bgi -- true": 'does not have the required name "bgi"',
        "submit --on one --tag ssd -- true": "fits no known worker",
        "submit --user nobody -- true": 'as user "nobody"',
        "submit --tag nvme --lines lines": 'lacks the tag "nvme"',
        "submit -f flow.yml": "2 gpu in total, but the task needs 3",
        "schedule add g --cron '0 0 29 2 *' --gpus 9 -- true": "2 gpu in total, but the task needs 9",
    }.items():
        error = site.run("dtss " + command).stderr
        require(error.count("warning:") == 1 and warning in error, f"{command}: {error}")
    for options in "--mem 64M", "--on big --tag ssd --gpus 2", "--on $(uname -n)":
        error = site.run(f"dtss submit {options} -- true").stderr
        require(not error, f"{options}: {error}")


@scenario
def durations_can_be_written_as_hours_minutes_and_seconds(site: Installation) -> None:
    for text, seconds in ("01:00:00", 3600), ("0:00:05", 5), ("48:30:00", 174600), ("2-12:00:01", 216001):
        task = json.loads(site.run(f"dtss show --json $(dtss submit --hold --timeout {text} -- true)").stdout)
        require(task["timeout_ms"] == seconds * 1000, task)
    for text in "01:30", "1:60:00", "1:00:60", "1::00", "-1:00:00", "1:00:00:00", "1:00:00s", "999999999:00:00":
        site.run(f"dtss submit --timeout={text} -- true", "", 2)


def on_terminal(site: Installation, script: str) -> str:
    master, terminal = pty.openpty()
    with subprocess.Popen(["sh", "-c", script], env=site.env, stdin=subprocess.DEVNULL, stdout=terminal,
                          stderr=terminal):
        os.close(terminal)
        shown = b""
        with suppress(OSError):
            while chunk := os.read(master, 65536):
                shown += chunk
    os.close(master)
    return shown.decode()


@scenario
def no_command_sends_control_characters_to_the_terminal(site: Installation) -> None:
    name = site.env["N"] = "a\x1b]0;b\x07\x9b\u202eZ"
    Path("flow.json").write_text(json.dumps({"name": name, "tasks": {"t": {"run": ["echo", name]}}}))
    Path(name).write_text("nonsense\n")
    Path(name + ".tab").write_text(f"0 0 29 2 * ./{name}\n")
    for command in (
        'submit -f flow.json --key k', 'submit -f flow.json --dry-run', 'graph "$N-k"', "group ls", "show 1",
        "ls --columns command", "ls --json", "ls --jsonl", "show --json 1",
        'schedule add "$N" --cron "0 0 29 2 *" --queue "$N" -- "$N"',
        'schedule edit "$N" --priority 1', 'schedule show "$N"', "schedule ls", 'schedule import "$N"',
        'schedule import --tz UTC "$N.tab"', 'schedule import --allow misplaced_argument --tz UTC "$N.tab"',
        'schedule add "$N.w" --cron "0 0 29 2 *" -f flow.json',
        'schedule fire "$N.w"', 'cron next "$N"', 'ls "$N"', 'ls --limit "$N"', '"$N"', 'drain "$N"',
    ):
        shown = on_terminal(site, "dtss " + command)
        require(not any(raw in shown for raw in ("\x1b]", "\x07", "\x9b", "\u202e")), f"{command}: {shown!r}")
        require(any(escaped in shown for escaped in ("a\\x1b]", "a\\u001B]", "a\\033]")), f"{command}: {shown!r}")
    require(json.loads(on_terminal(site, "dtss show --json 1"))["argv"][1] == name, "the JSON value has changed")
