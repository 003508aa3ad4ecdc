# SPDX-License-Identifier: MIT
"""Run each script with $RUN empty and with RUN="dtss run --", and compare. dtss-run(1) lists the differences."""

import os
import signal
from pathlib import Path

import pytest

from harness import cleanup, same, scenario, until
from terminal import connect, interrupt, start

pytestmark = pytest.mark.time_limit(360)

# Each script, with its status and its output.
SCRIPTS = {
    "$RUN sh -c 'echo out; echo err >&2; echo data >file; exit 3'": (3, "out\n"),
    "$RUN sh -c 'echo 1; echo 2 >&2; echo 3' 2>&1": (0, "1\n2\n3\n"),
    r"""$RUN printf '%s|\0' 'a b' '' '*' '$x' >file; x=$(V=1 $RUN printenv V); echo $x""": (0, "1\n"),
    "set -e; $RUN touch a; $RUN false || echo handled; $RUN sh -c 'exit 7'; touch b": (7, "handled\n"),
    "{ $RUN sh -c 'kill -USR1 $$'; } 2>/dev/null; echo $?": (0, f"{128 + signal.SIGUSR1}\n"),
    "$RUN ./absent 2>/dev/null; echo $?; touch plain; $RUN ./plain 2>/dev/null": (126, "127\n"),
    "mkdir d; cd d; umask 077; $RUN touch file; stat -c %a file": (0, "600\n"),
    "set -o pipefail; $RUN sh -c 'while echo y; do sleep 0.01; done' | head -n 1": (141, "y\n"),
    "timeout 60 $RUN sh -c 'exit 4'": (4, ""),
    "seq 4 | xargs -n 1 -P 2 $RUN touch; seq 2 | xargs -n 1 $RUN sh -c 'echo $0; exit 1'": (123, "1\n2\n"),
    r"printf 'all: a b\n\t$(RUN) cat a b\na b:\n\t$(RUN) echo $@ >$@\n' >Makefile; make -s -j 2": (0, "a\nb\n"),
    r"printf 'all: a\n\ttouch all\na:\n\t$(RUN) false\n' >Makefile; make -s -j 2": (2, ""),
    "seq 3 >list; $RUN sort -r <list; $RUN cat </dev/null; $RUN cat <<<text": (0, "3\n2\n1\ntext\n"),
    "seq 50000 | $RUN cat | $RUN wc -l": (0, "50000\n"),
    "test -t 0 && $RUN echo terminal": (0, "terminal\n"),
    "$RUN touch a & $RUN sh -c 'exit 5' & wait $!; echo $?; wait": (0, "5\n"),
}

# Each script, with the output of the command itself and the output with dtss run.
DIFFERENCES = {
    "$RUN sh -c 'test -t 0'; echo $?": ("0\n", "1\n"),
    "seq 3 | { $RUN sh -c 'read n; echo $n'; cat; }": ("1\n2\n3\n", "1\n"),
    "$RUN sh -c 'echo x >&7' 7>&1 2>/dev/null || echo closed": ("x\n", "closed\n"),
    "python3 -c 'import subprocess, sys; print(subprocess.call(sys.argv[1:]))' $RUN sh -c 'kill -9 $$'":
        ("-9\n", "137\n"),
    "$RUN sh -c 'touch up; exec sleep 600' & until [ -e up ]; do sleep 0.01; done; kill $!; wait $!; echo $?":
        ("143\n", "125\n"),
    "$RUN sh -c 'touch up; exec sleep 600' & until [ -e up ]; do sleep 0.01; done; kill -INT $!; "
    "[ -n \"$RUN\" ] || kill $!; wait $!; echo $?": ("143\n", "125\n"),
    "echo 'echo hi' >script; chmod +x script; $RUN ./script; echo $?": ("hi\n0\n", "126\n"),
}


def both_ways():
    """Yield the options of a process, for the command itself and for dtss run, each in a new directory."""
    for run in ("", "dtss run --"):
        directory = Path(cleanup.new_name("case"))
        directory.mkdir()
        yield {"cwd": directory, "env": {"RUN": run}}


def files(directory):
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def outcome(script, how):
    shell = start(script, **how)[0]
    return shell.wait(), *shell.finish(None), files(how["cwd"])


@scenario
def scripts_have_the_same_results():
    server = connect()
    for script, expected in SCRIPTS.items():
        plain, wrapped = (outcome(script, how) for how in both_ways())
        same((script, plain[:2]), (script, expected))
        same((script, wrapped), (script, plain))
    until(lambda: not server.call("/tasks?state=ready,leased,running")["tasks"], "no command goes on")


@scenario
def ctrl_c_stops_a_loop():
    server = connect()
    # Only the first turn blocks, so that a loop that goes on ends, and leaves its files.
    command = "sh -c 'touch started$0; [ $0 != 1 ] || exec sleep 600' $i"
    for script in (f"for i in 1 2 3; do $RUN {command}; done; echo done",
                   f"for i in 1 2 3; do ${{RUN/--/--each x --}} {command}; done; echo done"):
        for how in both_ways():
            status, out, _ = interrupt(script, (how["cwd"] / "started1").exists, **how)
            same((script, status, out, os.listdir(how["cwd"])), (script, -signal.SIGINT, "", ["started1"]))
    for task in (1, 2):
        server.wait_state(task, "cancelled")


@scenario
def timeout_stops_the_command():
    """timeout sends its signal twice. SIGALRM makes it expire once the command runs."""
    server = connect()
    for options in ("", "--each x") * 4:
        shell = cleanup.spawn("timeout", "600", "dtss", "run", *options.split(), "--",
                              "sh", "-c", "touch up; exec sleep 600")
        until(Path("up").exists)
        shell.send_signal(signal.SIGALRM)
        shell.finish(124)
        until(lambda: not server.call("/tasks?state=running")["tasks"], "the command stops")
        os.remove("up")


@scenario
def the_documented_differences_remain():
    connect()
    for script, expected in DIFFERENCES.items():
        same((script, tuple(outcome(script, how)[1] for how in both_ways())), (script, expected))
