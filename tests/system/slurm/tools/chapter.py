# SPDX-License-Identifier: MIT
"""Follow the guide's chapter on Slurm pipelines, on three machines. Its Snakemake section needs --all."""
import os
import sys

from harness import BUILD, SOURCE
from lab import connect_machines, on_machine, snakemake_environment

sys.path.append(str(SOURCE / "tests/system/story/guides"))
from reader import Reader, Step, Terminal  # noqa: E402

INVITE = "dtss cluster invite | cut -d \\' -f 2"
SETUP = """export XDG_STATE_HOME=$PWD/../local/state LC_ALL=C
    dtss-agent() { command dtss-agent --allow-root --slots 4 --resource cpu=4000 "$@" >../local/agent.log 2>&1 & }"""
LOCAL = {"'https://...'": '"$(cat $(hostname).invitation)"', "/usr/local/lib/dtss/slurm": f"{BUILD}/slurm",
         "/data/lab": os.getcwd(),
         "--jobs 3": "--jobs 3 --max-status-checks-per-second 1"}
STEPS = [
    Step("dtss cluster invite", then=f"for name in ws1 ws2 ws3; do {INVITE} >$name.invitation; done"),
    Step("export PATH", when="[ $(dtss workers | grep -c online) = 3 ]"),
]


def machine(name):
    terminal = Terminal()
    terminal.program = [*on_machine(name), "bash"]
    return terminal


connect_machines()
os.environ.update(snakemake_environment())
is_all = "--all" in sys.argv
with Terminal() as ws1, machine("ws2") as ws2, machine("ws3") as ws3:
    terminals = {"ws1": ws1, "ws2": ws2, "ws3": ws3}
    for each in terminals.values():
        each.expect(SETUP)
    Reader(terminals, STEPS, LOCAL, bool(os.environ.get("DTSS_UPDATE_GUIDE"))).follow(
        "slurm", omit=() if is_all else ("Run a Snakemake pipeline",))
    ws1.expect_no_stored_warning()
    ws1.expect("dtss down >/dev/null; squeue 2>&1 | grep -q 'repeat `dtss cluster init` there with --start'")
