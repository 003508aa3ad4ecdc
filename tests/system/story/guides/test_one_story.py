# SPDX-License-Identifier: MIT
"""Follow first steps, cron and the cluster chapter on the same state. The work of the first machine must stay there."""
from __future__ import annotations

import os
from pathlib import Path

import pytest

import mock_systemd
from chapters import FIRST_STEPS, JOIN, follow_cluster, isolate, other_hours
from harness import has, scenario
from reader import Reader, Step, Terminal
from test_everyday import ACTIVE, BOTH

pytestmark = pytest.mark.time_limit(1800)

LOCAL = {"retry 2": "retry $(dtss ls --state failed --label schedule=backup --columns id)", 'du -sh "$HOME"': "uname",
         "df -h": "hostname", "--start": "--start 2>init.log", **JOIN, **other_hours()}
CRON = [Step("mv notes Notes"), Step("dtss wait backup", status=1), Step("cat alerts.txt", when="test -s alerts.txt")]
# With --cwd, this work is not bound to its machine until the cluster is created.
MORE_WORK = """dtss schedule add clean --cron @yearly --cwd . -- find . -name '*.tmp' -delete &&
    echo 'tasks: {a: echo a >a.txt, b: {run: cp a.txt b.txt, after: a}}' >copy.yaml &&
    dtss schedule add copy --cron @yearly --cwd . -f copy.yaml &&
    queued=$(dtss submit --hold --cwd . -- touch queued.txt) &&
    sweep=$(dtss submit --after $queued --cwd . --array 1-3 -- sh -c 'touch index$DTSS_ARRAY_INDEX.txt')"""


class Machine(Terminal):
    program = ["unshare", "--net", "--mount", "--uts", "bash"]


def connect(sched: Terminal, node1: Machine) -> None:
    node1.expect("""hostname node1 && mount -t tmpfs tmpfs ../home && tr -d - </proc/sys/kernel/random/uuid >id &&
        if [ -e /etc/machine-id ]; then mount --bind id /etc/machine-id; fi""")
    sched.expect(f"hostname laptop && ip link add eth0 type veth peer name eth0 netns {node1.process.pid}")
    for number, machine in enumerate((sched, node1), 1):
        machine.expect(f"ip address add 10.0.0.{number}/24 dev eth0 && ip link set eth0 up")
    sched.expect("ln -s ../node1/invitation")


def check_schedules(sched: Terminal) -> None:
    """One slot of the first machine is taken, so a task that may run anywhere goes to node1."""
    sched.expect("mkfifo busy && blocker=$(dtss submit --on laptop -- cat busy) && exec 7>busy")
    sched.expect("dtss run --cwd / --no-env -- hostname", "node1\n")
    sched.expect("dtss release $queued >&2 && dtss wait $sweep >&2 && ls queued.txt index?.txt | wc -l", "4\n")
    sched.expect("""rm notes.tgz alerts.txt && touch old.tmp && dtss signal deployed v2 && dtss wait announce &&
        for name in $(dtss schedule ls | cut -f 1 | grep -v announce); do
        { dtss schedule fire $name && dtss wait $name; } >&2 || echo $name failed; done""", "")
    sched.expect("test ! -e old.tmp && tar xzOf notes.tgz && cat b.txt", "buy milk\na\n")
    sched.expect("rm -r notes && dtss schedule fire backup >&2 && until [ -s alerts.txt ]; do sleep 0.05; done")
    sched.expect("exec 7>&- && dtss wait $blocker && dtss ls --label schedule --columns worker | sort -u", "laptop\n")


def story(sched: Terminal, node1: Machine, ann: Terminal) -> None:
    terminals = {"": sched, "sched": sched, "node1": node1, "ann": ann}
    connect(sched, node1)
    sched.expect(mock_systemd.install())
    sched.expect("export TZ=UTC LC_ALL=C XDG_STATE_HOME=$HOME/.local/state XDG_CONFIG_HOME=$HOME/.config")
    ann.expect("export XDG_CONFIG_HOME=$HOME/ann")
    Reader(terminals, FIRST_STEPS, is_fresh=False).follow("first-steps")
    Reader(terminals, CRON, LOCAL, is_fresh=False).follow("cron")
    sched.expect(f"{MORE_WORK} && dtss down")
    follow_cluster(terminals, LOCAL, omit=("Run a sweep", "Submit over gRPC", "Container jobs"), is_fresh=False)
    has(Path("init.log").read_text(), "schedule clean stays", '"on: laptop"', "2 unfinished tasks stay",
        "2 slots stays")
    sched.expect(f"{ACTIVE} && systemctl --user stop {BOTH} && systemctl --user start default.target")
    sched.expect("dtss run --on node1 -- true")
    check_schedules(sched)
    sched.expect_no_stored_warning()
    has(sched.expect("dtss down && dtss up").out, "https://sched.example.org:8443, agent laptop with 2 slots")
    node1.expect("kill $! && wait")
    has(sched.expect("dtss down && dtss up --defaults").out, "http://127.0.0.1:8080")


@scenario
def the_first_chapters_work_as_one_story() -> None:
    if not isolate("127.0.0.1 localhost\n10.0.0.1 sched.example.org\n"):
        return
    for directory in "home", "node1":
        os.mkdir(directory)
        os.chmod(directory, 0o755)
    os.chdir("node1")
    with Machine() as second:
        os.chdir("../home")
        with Terminal() as first, Terminal() as user:
            story(first, second, user)
