# SPDX-License-Identifier: MIT
"""Run every row of the guide's tables of equivalents for one tool.

A check is a shell script and its expected output, listed under the left cell of its row. "CELL" in the script stands
for the right cell. A row without a check, or a check without a row, fails the test. The checks under DIFFERENCES test
the prose after the tables. Each script runs with "set -e", in the order given here.
"""

import json
import os
import re

from guide import Shell, write
from harness import blocks, require, session, source

DIFFERENCES = "differences"
PAGE = source("guide/migrating.md")
UP = "dtss up --listen 127.0.0.1:0 --slots 4 --tags ssd,big --resource cpu=4000 --resource memory=16G --resource gpu=1"

# "member A.B" prints a member of the JSON on standard input. "eventually COMMAND" repeats a command until it succeeds.
FUNCTIONS = """
member() { python3 -S -c 'import json, sys
value = json.load(sys.stdin)
for name in sys.argv[1].split("."):
    value = value[name]
print(value)' "$1"; }
state() { dtss show --json "$1" | member state; }
status() { "$@" >/dev/null && echo 0 || echo $?; }
eventually() { until "$@"; do sleep 0.02; done; }
fire() { dtss wait "$(dtss schedule fire "$1")"; }
"""


def script(name, text):
    write(name, "#!/bin/sh\n" + text + "\n")
    os.chmod(name, 0o755)


def schedule(then, out):
    """Check options of "dtss schedule add" on a schedule named s."""
    return f"dtss schedule add s --cron '0 0 29 2 *' CELL -- ./backup >/dev/null; {then}; dtss schedule rm s >&2", out


def setting(name, value):
    return schedule(f"dtss schedule show --json s | member {name}", f"{value}\n")


CRON = {
    "crontab FILE": ("""
        FILE=tab; printf '%s\\n' "HOME=$PWD" '0 0 29 2 * ./backup' '0 1 29 2 * true' >tab
        CELL >&2; dtss schedule ls | wc -l
        sed -i 3d tab; CELL >&2; name=$(dtss schedule ls | cut -f 1); fire "$name"; dtss logs "$name"
        for m in overlap missed; do dtss schedule show --json "$name" | member $m; done
        dtss schedule rm "$name" >&2""", "2\nsaved\nallow\nskip\n"),
    "30 2 * * * ./backup": ("CELL; for m in overlap missed; do dtss schedule show --json backup | member $m; done",
                            "backup\nskip\nrun_once\n"),
    "crontab -l": ("CELL | cut -f 1,2", "backup\t30 2 * * *\n"),
    "Change a line": ("CELL >&2; dtss schedule ls | cut -f 2", "0 4 * * *\n"),
    "Run a line by hand": ('id=$(CELL); dtss wait "$id"; dtss logs "$id"', "saved\n"),
    "Read cron's mail": ("dtss wait backup; CELL", "saved\n"),
    "Comment out a line": ("CELL >&2; dtss schedule show --json backup | member paused", "True\n"),
    "Delete a line": ("CELL >&2; dtss schedule ls", ""),
    "at 16:30": ("export TZ=UTC; CELL >&2; dtss ls --limit 1 --columns waits | cut -c 12-16", "16:30\n"),
    "@reboot": ("dtss schedule add s CELL -- ./backup; dtss schedule show --json s | grep -c '\"boot:'; "
                "dtss schedule rm s >&2", "s\n1\n"),
    "MODE=full": schedule("fire s; dtss logs s", "saved full\n"),
    "CRON_TZ=Asia/Tokyo": schedule("dtss schedule ls | cut -f 3 | cut -c 6-16", "02-28T15:00\n"),
    "MAILTO=ops": schedule("fire s; eventually test -s mailed; cat mailed", "-s s ops\n"),
    "flock -n": ("""
        dtss schedule add s --every 1s --allow no_worker,skipping --tag absent CELL -- ./backup
        skipped() { [ "$(dtss schedule show --json s | member skips)" -gt 0 ]; }
        eventually skipped; dtss ls --name s --state ready | wc -l
        dtss schedule rm s >&2; dtss cancel --name s >&2""", "s\n1\n"),
    "anacron": setting("missed", "run_once"),
    "A random sleep": setting("splay_ms", 600000),
    DIFFERENCES: ("""
        dtss schedule add s --cron '5 0 0 29 2 *' -- echo '$HOME' 50% >&2; fire s; dtss logs s
        dtss schedule ls | cut -f 3 | cut -c 18-19
        dtss run grep NoNewPrivs /proc/self/status""", "$HOME 50%\n05\nNoNewPrivs:\t1\n"),
}


def python(code, out):
    """Check Python code that can use tasks.py. task(job) returns the task as the scheduler has stored it."""
    return f"""python3 -B - <<'EOF'
import json, subprocess, dtss
from tasks import add, q
def cli(*args):
    return json.loads(subprocess.check_output(["dtss", "--path", "jobs.db", *args, "--json"]))
def task(job):
    return cli("show", str(job.id))
{code}
EOF""", out


def decorator(expression, out):
    return python(f"CELL\ndef f(): pass\njob = f.submit()\nprint({expression})\njob.cancel()", out)


WORK = "q.work(until_idle=True)"
CELERY = {
    "app = Celery(broker=URL)": python("job = add.submit(0, 0)\nCELL\nprint(q.job(job.id).state)\njob.cancel()",
                                       "ready\n"),
    "@app.task": python(f"CELL\ndef f(): return 7\njob = f.submit()\n{WORK}\nprint(job.result())", "7\n"),
    "max_retries=3": decorator("task(job)['retry']['attempts_max']", "4\n"),
    "retry_backoff=5": decorator("task(job)['retry']['backoff_ms_min']", "5000\n"),
    "retry_backoff_max=600": decorator("task(job)['retry']['backoff_ms_max']", "600000\n"),
    "default_retry_delay=180": decorator("task(job)['retry']['backoff_ms_min']", "180000\n"),
    "autoretry_for=(OSError,)": python('q = dtss.open(inline=True)\nruns = []\nCELL\n'
                                       "def f(): runs.append(1); raise OSError()\nf.submit()\nprint(len(runs))", "4\n"),
    "task_always_eager": python("CELL\n@q.task\ndef f(): return 7\nprint(f.submit().state)", "succeeded\n"),
    "time_limit=60": decorator("task(job)['timeout_ms']", "60000\n"),
    "add.delay(1, 2)": python(f"CELL\n{WORK}\nprint(job.result())", "3\n"),
    "countdown=60": python("job = CELL\nprint(job.state)\njob.cancel()", "delayed\n"),
    "eta=TIME": python("from datetime import *\nTIME = datetime(2100, 1, 1, tzinfo=timezone.utc)\njob = CELL\n"
                       "print(job.info().not_before == TIME)\njob.cancel()", "True\n"),
    "expires=60": python("job = CELL\nprint(task(job)['start_deadline_ms'])\njob.cancel()", "60000\n"),
    "link_error": python("@q.task\ndef alert(failure): return failure.state\njob = add.submit(1, '')\n"
                         f"job = add.submit(job, 1)\nhandler = CELL\n{WORK}\nprint(handler.result())", "skipped\n"),
    "priority=9": python(f"low = add.submit(0, 0)\nhigh = CELL\n{WORK}\n"
                         "print(task(high)['attempts'][0]['fence'] < task(low)['attempts'][0]['fence'])", "True\n"),
    "On Redis, where 0 is first: `priority=9`": python("job = CELL\nprint(task(job)['priority'])\njob.cancel()",
                                                       "-9\n"),
    "result.get(timeout=10)": python(f"job = add.submit(1, 2)\n{WORK}\nprint(CELL)", "3\n"),
    "result.state": python(f"job = add.submit(1, 2)\nprint(CELL)\n{WORK}\nprint(CELL)", "ready\nsucceeded\n"),
    "result.revoke()": python("job = add.submit(1, 2)\nCELL\nprint(job.state)", "cancelled\n"),
    "AsyncResult(ID)": python(f"ID = add.submit(1, 2).id\n{WORK}\nprint(CELL.result())", "3\n"),
    "group": python(f"CELL\n{WORK}\nprint(jobs.results())", "[3, 7]\n"),
    "chain": python(f"job = add.submit(1, 2)\nlast = CELL\nprint(last.state)\n{WORK}\nprint(last.result())",
                    "blocked\n7\n"),
    "chord": python(f"jobs = add.submit_many([(1, 1), (2, 2)])\nlast = CELL\nprint(last.state)\n{WORK}\n"
                    "print(last.result())", "blocked\n7\n"),
    "self.request.id": python(f"@q.task\ndef f(): return CELL\njob = f.submit()\n{WORK}\n"
                              "print(job.result() == job.id)", "True\n"),
    "celery -A tasks worker -c 4": ("""
        CELL & worker=$!
        python3 -B -c 'from tasks import add; print(add.submit(1, 2).result(30))'
        kill $worker; wait $worker""", "3\n"),
    "celery inspect active": python("@q.task\ndef f(): return subprocess.getoutput('CELL')\n"
                                    f"job = f.submit()\n{WORK}\n"
                                    "print(job.result().split()[0] == str(job.id))", "True\n"),
    "celery purge": python("job = add.submit(1, 2)\nsubprocess.check_output('CELL', shell=True)\nprint(job.state)",
                           "cancelled\n"),
    DIFFERENCES: python(f"""
@q.task(retries=2, backoff=0.01)
def broken(): raise KeyError()
@q.task
def double(id): return 2 * q.job(id).result()
other = dtss.open("jobs.db", queue="other")
first = other.task(name=add.name)(add.function).submit(1, 2)
second, bad = double.options(after=[first]).submit(first.id), broken.submit()
{WORK}
print(task(first)["queue"], second.result(), len(task(bad)["attempts"]))
try: bad.result()
except dtss.Failed: print("failed")
try: add.submit((1,), (2,))
except (dtss.Error, TypeError): print("rejected")
print(add.options(key="k").submit(1, 2).id == add.options(key="k").submit(1, 2).id)""",
                        "other 6 3\nfailed\nrejected\nTrue\n"),
    "beat_schedule": python(f"CELL\ndef f(): pass\n{WORK}\nprint(cli('schedule', 'show', f.name)['cron'])",
                            "*/5 * * * *\n"),
}


def option(name, value):
    """Check that a task with these options runs, and that the scheduler has stored the given member."""
    return f'id=$(dtss submit --wait CELL ./job.sh); dtss show --json "$id" | member {name}', f"{value}\n"


def dependency(command, state):
    """Check that a dependent is blocked while its dependency is held, and check its final state."""
    return f"""
        ID=$(dtss submit --hold {command}); id=$(dtss submit CELL ./job.sh); state $id
        dtss release $ID >&2; dtss wait $id || true; state $id""", f"blocked\n{state}\n"


SINGLETON = ("""
    first=$(dtss submit --hold CELL true); id=$(dtss submit CELL true); state $id
    dtss release $first >&2; dtss wait $id""", "blocked\n")
WAITING = "ID=$(dtss submit --allow no_worker --tag absent ./job.sh); "
SLURM = {
    "sbatch job.sh": ("id=$(CELL); dtss wait $id; dtss logs $id", "done\n"),
    "sbatch --wait job.sh": ("id=$(CELL); state $id", "succeeded\n"),
    "srun ./job.sh": ("CELL", "done\n"),
    "squeue": (WAITING + "CELL | cut -f 2", "ready\n"),
    "sacct": ("CELL | cut -f 2 | uniq", "succeeded\n"),
    "sreport": ("CELL | awk '{ print ($2 >= 3) }'", "1\n"),
    "Pending reason": (WAITING + "CELL | grep -c absent", "1\n"),
    "scontrol show job ID": (WAITING + "CELL | grep -c '^state.*ready'", "1\n"),
    "cat slurm-ID.out": ("ID=$(dtss submit --wait ./job.sh); CELL", "done\n"),
    "scancel ID": (WAITING + "CELL >&2; state $ID", "cancelled\n"),
    "scontrol hold ID": (WAITING + "CELL >&2; state $ID", "held\n"),
    "scontrol release ID": ("ID=$(dtss submit --hold ./job.sh); CELL >&2; dtss wait $ID; dtss logs $ID", "done\n"),
    "scontrol requeue ID": ("""
        ID=$(dtss submit --wait ./job.sh); id=$(CELL); dtss wait $id; [ $id != $ID ]; dtss logs $id""", "done\n"),
    "sinfo -N": ("CELL | cut -f 2", "online\n"),
    "Drain a node": ("CELL >&2; state $(dtss submit --name drained ./job.sh)", "ready\n"),
    "Resume a node": ("CELL >&2; dtss wait --name drained; dtss logs --name drained", "done\n"),
    "--job-name=train": option("name", "train"),
    "--time=90": option("timeout_ms", 90 * 60 * 1000),
    "--cpus-per-task=2": option("resources.cpu", 2000),
    "--mem=8G": option("resources.memory", 8 << 30),
    "--gpus=1": option("resources.gpu", 1),
    "--constraint=ssd": option("tags", ["ssd"]),
    "--partition=big": option("tags", ["big"]),
    "--nodelist=NODE": ("dtss run CELL ./job.sh; NODE=absent; "
                        "state $(dtss submit --allow no_worker CELL ./job.sh)", "done\nready\n"),
    "--array=1-9%2": ("id=$(dtss submit --wait CELL ./job.sh); dtss logs --array $id | wc -l; dtss logs \"$id[7]\"",
                      "9\ndone\n"),
    "--dependency=afterok:ID": dependency("false", "skipped"),
    "--dependency=afterany:ID": dependency("false", "succeeded"),
    "--dependency=afternotok:ID": dependency("true", "skipped"),
    "--dependency=after:ID": ("""
        ID=$(dtss submit -- sh -c 'until [ -e seen ]; do sleep 0.02; done')
        dtss run CELL touch seen; dtss wait $ID""", ""),
    "--dependency=aftercorr:ID": ("""
        ID=$(dtss submit --hold --array 1-2 -- sh -c '[ $DTSS_ARRAY_INDEX = 2 ]')
        id=$(dtss submit --array 1-2 CELL ./job.sh); dtss release $ID >&2; status dtss wait $id
        state "$id[1]"; state "$id[2]" """, "1\nskipped\nsucceeded\n"),
    "--dependency=singleton": SINGLETON,
    "--begin=now+2hours": ("state $(dtss submit CELL ./job.sh)", "delayed\n"),
    "--nice=10": option("priority", -10),
    "--hold": ("state $(dtss submit CELL ./job.sh)", "held\n"),
    "--chdir=DIR": ("DIR=/; dtss run CELL pwd", "/\n"),
    "--export=NONE": ("export MINE=1; dtss run printenv MINE; status dtss run CELL printenv MINE", "1\n1\n"),
    "$SLURM_CPUS_PER_TASK": ("dtss run --cpus 2 -- sh -c 'echo CELL'", "2\n"),
    "$SLURM_MEM_PER_NODE": ("dtss run --mem 1G -- sh -c 'echo CELL'", "1073741824\n"),
    "$SLURM_JOB_ID": ("id=$(dtss submit --wait -- sh -c 'echo CELL'); [ $(dtss logs $id) = $id ]", ""),
    "$SLURM_ARRAY_TASK_ID": ("dtss logs --array $(dtss submit --wait --array 4,6 -- sh -c 'echo CELL')", "4\n6\n"),
    DIFFERENCES: ("""
        id=$(dtss submit --wait --timeout 90 --allow small_memory --mem 100 --queue any ./job.sh)
        for m in timeout_ms resources.memory; do dtss show --json $id | member $m; done
        dtss run --no-env --gpus 1 printenv CUDA_VISIBLE_DEVICES
        state $(dtss submit --allow no_worker --gpus 99 ./job.sh)
        first=$(dtss submit -- test -e fixed); id=$(dtss submit --after $first ./job.sh); status dtss wait $id
        touch fixed; dtss retry $first >&2; status dtss wait $id""", "90000\n100\n0\nready\n1\n0\n"),
}

PARALLEL = {
    "parallel <jobs.txt": ("printf 'echo one\\ntest -e fixed\\necho two\\n' >jobs.txt; status CELL", "1\n"),
    "--keep-order": ("CELL", "one\ntwo\n"),
    "--joblog": ("CELL | cut -f 1; CELL | cut -f 3 | grep -c fixed", "exit 0\nexit 1\nexit 0\n1\n"),
    "--retry-failed": ("touch fixed; CELL >&2; dtss wait --group g; dtss ls --group g | wc -l", "4\n"),
    "parallel gzip ::: *.log": ("touch a.log 'b c.log'; { CELL; } >&2; ls *.gz", "a.log.gz\nb c.log.gz\n"),
    "parallel ./job ::: {1..9}": ("dtss logs --array $(CELL)", "".join(f"{i}\n" for i in range(1, 10))),
    # Each index needs one of two locks, so a third index that ran at the same time would fail.
    "--jobs 2": ("""
        dtss submit --wait --array 1-8 CELL -- sh -c 'flock -n a sleep 0.05 || flock -n b sleep 0.05' >&2""", ""),
    "--halt soon,fail=3": ("""
        status dtss submit --wait --array 1-9%1 CELL -- sh -c 'echo >>began; false'; wc -l <began""", "1\n3\n"),
    "--retries 2": ("status dtss submit --wait CELL -- sh -c 'echo >>tried; false'; wc -l <tried", "1\n2\n"),
    "--timeout 60": ("dtss show --json $(dtss submit CELL true) | member timeout_ms", "60000\n"),
    "--resume": ("""
        for word in a b; do echo "echo $word >>resumed" >>more; dtss submit --wait CELL --lines more >&2; done
        cat resumed""", "a\nb\n"),
    "--nonall": ("TAG=ssd; dtss logs $(dtss submit --wait CELL ./job here)", "here\n"),
    "sem --id db": SINGLETON,
    DIFFERENCES: ("""
        printf 'false\\nfalse\\n' | status dtss submit --wait --group h --lines -
        dtss submit --group h true >&2; status dtss wait --group h
        id=$(dtss submit --group g --hold true); dtss cancel --group g >&2; state $id""", "1\n1\ncancelled\n"),
}

# The differences are tested through gRPC, in story/grpc_titan.
TITAN = {
    "SubmitJob": ("id=$(CELL); dtss wait $id; dtss logs $id", "hello\n"),
    "GetJobStatus": ("ID=1; CELL | grep -c '^state.*succeeded'", "1\n"),
    "Its output": ("ID=1; CELL", "hello\n"),
    "ListJobs": ("CELL | cut -f 1,2", "1\tsucceeded\n"),
    "env": ("dtss run CELL printenv MODE", "full\n"),
    "cpu_millicores: 500": option("resources.cpu", 500),
    "memory_mb: 256": option("resources.memory", 256 << 20),
}

PUEUE = {
    "pueue add ./job.sh": SLURM["sbatch job.sh"],
    "pueue status": ("CELL | cut -f 1,2", "1\tsucceeded\n"),
    "pueue follow ID": ("ID=$(dtss submit ./job.sh); CELL", "done\n"),
    "pueue kill ID": SLURM["scancel ID"],
    "pueue restart ID": SLURM["scontrol requeue ID"],
    "pueue stash ID": SLURM["scontrol hold ID"],
    "pueue enqueue ID": SLURM["scontrol release ID"],
    "pueue switch ID OTHER": (WAITING + "CELL >&2; dtss show --json $ID | member priority; "
                              "dtss cancel $ID >&2; dtss rm $ID >&2", "10\n"),
    "pueue parallel 2 -g video": ("CELL; dtss queue ls | grep ^video | cut -f 1,6", "video\t2\n"),
    "pueue add -g video ./job.sh": ("id=$(CELL); dtss wait $id; dtss show --json $id | member queue", "video\n"),
    "pueue pause --wait -g video": ("CELL >&2; dtss queue ls | grep ^video | cut -f 2", "paused\n"),
    "pueue clean -s": ("CELL >&2; dtss ls | cut -f 2", "cancelled\nheld\n"),
}

SECTIONS = {"cron": ("Your cron habits", CRON), "celery": ("Celery", CELERY), "slurm": ("Slurm", SLURM),
            "pueue": ("pueue", PUEUE), "parallel": ("GNU parallel", PARALLEL), "titan": ("Titan", TITAN)}


def section(heading: str) -> str:
    return (PAGE + source("guide/cron.md")).split(f"\n## {heading}\n")[1].split("\n## ")[0]


def cell_text(cell):
    literal = re.match(r"`(.*?)`", cell)
    return literal[1] if literal else cell


def table_rows(text):
    """Return the right cell for each left cell of the tables whose second column is headed "libdtss"."""
    rows = {}
    for table in re.findall(r"^\|.*\| libdtss \|\n.*\n((?:\|.*\n)*)", text, re.M):
        for line in table.splitlines():
            left, right = map(cell_text, line.strip("| ").split(" | "))
            require(left not in rows, f"two rows are named {left}")
            rows[left] = right
    return rows


def prepare(shell, name, text):
    shell.expect(FUNCTIONS)
    if name == "celery":
        write("tasks.py", blocks(text)[0])
        shell.expect('export PYTHONPATH="$DTSS_PYTHON" PYTHONDONTWRITEBYTECODE=1')
        return
    os.mkdir("bin")
    script("bin/mail", 'echo "$@" >mailed')
    script("backup", "echo saved $MODE")
    script("job.sh", "echo done")
    script("job", 'echo "$1"')
    shell.expect('PATH="$PWD/bin:$PATH"; unset MODE CUDA_VISIBLE_DEVICES; ' + UP)
    shell.expect("NODE=$(dtss workers | cut -f 1)")
    if name == "slurm":
        (command, _), = session(blocks(text)[0])
        task = shell.expect(f"id=$({command}) && dtss wait $id && dtss show --json $id").out
        require(json.loads(task)["timeout_ms"] == 90 * 60 * 1000, f"{command}: stored as {task}")


def check_section(name):
    heading, checks = SECTIONS[name]
    text = section(heading)
    rows = table_rows(text)
    unmatched = (set(rows) ^ set(checks)) - {DIFFERENCES}
    require(not unmatched, f"rows without a check, or checks without a row: {unmatched}")
    with Shell() as shell:
        prepare(shell, name, text)
        for left, (check, out) in checks.items():
            if left != DIFFERENCES:
                require("CELL" in check, f"the check for {left} does not use its row")
                cell = rows[left] if name == "celery" else re.sub(r"\b(ID|NODE|FILE|DIR|TAG)\b", r"$\1", rows[left])
                check = check.replace("CELL", cell)
            shell.expect(f"(set -e\n{check}\n)", out)
        shell.expect_no_stored_warning("--path jobs.db" if name == "celery" else "")
