# SPDX-License-Identifier: MIT
"""dtss errors, the filters by error and argument, and a retry with changes."""

import contextlib
import fcntl
import json
import os
import struct
import termios

import pytest

from harness import cleanup, has, require, same, scenario, until
from terminal import connect

pytestmark = pytest.mark.time_limit(360)

WORKER = """
import sys
import dtss

q = dtss.open(sys.argv[1])

@q.step
def note(doc):
    open("notes", "a").write(doc + "\\n")

@q.task(name="parse")
def parse(doc, n=0):
    if doc.startswith("step"):
        note(doc)
    if doc == "untitled":
        raise KeyError("title")
    if n < 0:
        raise ValueError(f"could not convert {doc!r} to a floating-point number of any precision")
    return n

q.work(threads=2)
"""
HOUR = 3600000
CONVERSION = "ValueError: could not convert '%s' to a floating-point number of any precision"


def start():
    server = connect()
    cleanup.write("worker.py", WORKER)
    cleanup.spawn("python3", "-B", "worker.py", server.link, env={"PYTHONPATH": os.environ["DTSS_PYTHON"]})
    return server


def job(server, doc, n=-1, state="failed", **members):
    task = server.call("/tasks", {"handler": "parse", "tags": ["parse(doc,n)"], "args": {"doc": doc, "n": n},
                                  **members})["id"]
    until(lambda: (view := server.call(f"/tasks/{task}"))["state"] == state and view["attempts"], doc)
    return task


def in_backoff(server, doc):
    return job(server, doc, state="delayed", retry={"attempts_max": 2, "backoff_ms_min": HOUR, "backoff_ms_max": HOUR})


def out(command):
    return cleanup.shell(f"dtss {command}").stdout


def err(command, status=0):
    return cleanup.shell(f"dtss {command}", status=status).stderr


def rows(command):
    return [line.split("\t") for line in out(command).splitlines()]


def screen(command, width=200):
    """Return what the command prints on a terminal of this width."""
    display, terminal = os.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 50, width, 0, 0))
    process = cleanup.spawn("sh", "-c", f"dtss {command} >{os.ttyname(terminal)} 2>&1",
                            stdin=terminal, env={"NO_COLOR": "1"})
    os.close(terminal)
    data = b""
    with contextlib.suppress(OSError):  # Reading fails once the command has closed the terminal.
        while chunk := os.read(display, 65536):
            data += chunk
    os.close(display)
    process.finish()
    return data.decode().replace("\r", "")


@scenario
def errors_are_grouped_and_selected():
    server = start()
    same(out("errors"), "")
    has(screen("errors"), "no errors found")
    first, second, untitled = job(server, "a"), job(server, "b"), job(server, "untitled")
    require("BACKOFF" not in screen("errors"), "no task is in backoff")
    waiting = in_backoff(server, "c")
    large, small = rows("errors --since 1d")
    same([large[i] for i in (0, 1, 2, 4, 6)], ["3", "parse", CONVERSION % "…", str(waiting), "1"])
    same(small[:3], ["1", "parse", "KeyError: 'title'"])
    same(json.loads(out("errors --json --error keyerror"))["count"], 1)
    has(screen("errors"), "FINGERPRINT", "BACKOFF", CONVERSION % "…", " ago ", f"dtss retry --fingerprint {large[5]}")
    has(screen("errors", 60).splitlines()[1], large[5])
    has(screen("errors --state delayed"), "dtss promote --fingerprint")
    same(rows(f"ls --fingerprint {large[5]} --columns id"), [[str(first)], [str(second)], [str(waiting)]])
    [[arguments, error]] = rows("ls --arg doc=b --columns args,error")
    same((json.loads(arguments), error), ({"doc": "b", "n": -1}, CONVERSION % "b"))
    same({len(row) for row in rows("ls --error Error")}, {14})
    for command in ("ls --error ValueError", "ls --state failed"):
        has(screen(command), CONVERSION % "a", "ARGS", '"doc"')
    require("ARGS" in screen("ls") and "ARGS" not in screen("ls", 70), "the arguments are shown if they fit")
    server.wait_state(int(out(f"retry {untitled} --set doc=x --set n=1")), "succeeded")
    same((out("ls --error KeyError"), len(rows("errors"))), ("", 1))
    same(rows("ls --error KeyError --retried --columns id"), [[str(untitled)]])
    server.submit()
    require("ARGS" not in screen("ls --search true"), "commands have no arguments")


@scenario
def indices_count_and_are_retried_once():
    server = connect()
    array = server.submit(argv=["sh", "-c", "test $DTSS_ARRAY_INDEX = 1 -o -e fixed"], array="1-3", cwd=os.getcwd())
    server.wait_state(array, "failed")
    [group] = rows("errors")
    same(group[:3], ["2", "sh", "exit status 1"])
    same(rows(f"ls --fingerprint {group[5]} --columns index"), [["2"], ["3"]])
    cleanup.write("fixed", "")
    same(out("retry --all --timeout 7m"), "2 tasks submitted again\n")
    out(f"wait {array}")
    tasks = json.loads(out(f"ls --array {array} --state succeeded --json"))["tasks"]
    same(sorted((task["array"], task.get("timeout_ms", 0)) for task in tasks), [("1", 0), ("2", 420000), ("3", 420000)])


@scenario
def a_retry_changes_a_job():
    server = start()
    task, large = job(server, "a"), 2 ** 70 + 1
    has(err(f"retry {task} --set-args '1, \"timeout_ms\": 5'", 2), "expected JSON")
    has(err(f"retry {task} --set n=1 --set-args 1", 2), "cannot be combined")
    has(err(f"retry {task} --steps skip", 2), "keep or repeat")
    has(err(f"retry {task} --set size=1", 1), f"task {task} was not retried", "size")
    same(out(f"retry {task} --set n=1 --dry-run"), "")
    new = int(out(f"""retry {task} --set-args '{{"doc": "ü", "n": {large}}}' --timeout 5m --retries 2"""))
    view = server.wait_state(new, "succeeded")
    same((view["timeout_ms"], view["retry"]["attempts_max"]), (300000, 3))
    same(json.loads(out(f"show --args {new}")), {"doc": "ü", "n": large})
    has(err(f"retry {task} --set n=2", 1), f"task {new}")
    same(json.loads(out(f"retry {new} --cpus 0.5 --mem 1M --json"))["resources"], {"cpu": 500, "memory": 1 << 20})
    for choice, count in (("keep", 1), ("repeat", 2)):
        task = job(server, f"step-{choice}")
        has(err(f"retry {task} --set n=1", 1), "--steps keep or --steps repeat")
        server.wait_state(int(out(f"retry {task} --set n=1 --steps {choice}")), "succeeded")
        same(cleanup.read("notes").count(choice), count)


@scenario
def a_retry_by_filter_reports_each_refusal():
    server = start()
    job(server, "a")
    command = server.wait_state(server.submit(argv=["false"]), "failed")["id"]
    job(server, "b")
    job(server, "good", 1, "succeeded")
    same(out("retry --name parse --set n=1 --dry-run"), "2 tasks would be submitted again\n")
    result = cleanup.shell("dtss retry --all --set n=1", "2 tasks submitted again\n", 1)
    has(result.stderr, f"task {command} was not retried")
    same(out("retry --name parse --set n=1"), "0 tasks submitted again\n")
    until(lambda: len(rows("ls --state succeeded")) == 3, "the retries succeed")
    server.submit_many(25, argv=["false"])
    until(lambda: len(rows("ls --state failed")) == 26, "the commands fail")
    refusals = err("retry --all --set n=1", 1)
    same(refusals.count("was not retried"), 20)
    has(refusals, "stopped; 0 of 26")


@scenario
def the_error_and_the_arguments_come_first():
    server = start()
    task, long = job(server, "ü"), job(server, "x" * 9000, 1, "succeeded")
    text = screen(f"show {task}")
    same([line.split()[0] for line in text.splitlines()[:2]], ["error", "args"])
    same((text.count("ValueError"), text.count('"ü"'), "exit" in text), (1, 1, False))
    has(out(f"show {task}"), "\npayload ", "\nexit_code ", "\texit 1\t")
    has(screen(f"why {task}"), "failed: " + CONVERSION % "ü", '"ü"')
    has(out(f"why {in_backoff(server, 'c')}"), "; last error: " + CONVERSION % "c")
    has(screen(f"show {long}"), f"dtss show --args {long}")
    has(screen(f"show --args {long}"), "x" * 9000)
    first = server.submit_many(500, tags=["absent"])
    total = server.submit(after=[f"any:{first + i}" for i in range(500)])
    text = screen(f"show {total}")
    require(len(text) < 1500 and "500 in all" in text, text)
    has(out(f"show {total}"), f" {first + 499}")


@scenario
def a_retry_names_finished_dependents():
    server = start()
    for selection in ("{}", "--error ValueError", "--error ValueError --timeout 1m"):
        part = job(server, "a")
        summary, handler = (server.submit(after=[f"{when}:{part}"]) for when in ("any", "notok"))
        out(f"wait {summary} {handler}")
        has(err("retry " + selection.format(part) + " --set n=1" * (selection != "--error ValueError")),
            f"run dtss retry {summary}\n")
        until(lambda: not out("ls --state ready,leased,running"), "the retry ends")
        same(err("retry --error ValueError --set n=1"), "")
    same(err(f"retry {job(server, 'alone')}"), "")
