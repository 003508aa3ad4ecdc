# SPDX-License-Identifier: MIT
"""The commands of a new recording. {NAME} is the ID of the latest task that history.py has submitted with that name."""
import re
from typing import Any, Dict, List

# Commands that change something. Each must be recorded once. Every other command counts as reading, and must be
# recorded with each of its options, unless NOT_RECORDED lists it.
WRITING = """run, submit, step, progress, cancel, retry, mark, hold, release, promote, priority, rm, workers forget,
    drain, cordon, uncordon, queue pause, queue resume, queue set, limit set, token create, token rotate, token revoke,
    schedule add, schedule edit, schedule pause, schedule resume, schedule fire, schedule rm, schedule backfill,
    schedule import, timeout, apply, signal, rerun, group close, outbox, store backup, store copy, store gc"""
NOT_RECORDED = {
    "up, down, ui, rehearse, cluster init, cluster invite": "they start programs, or print this machine's names",
    "cluster renew": "it prints this machine's paths and dates",
    "cell add, cell rm, cluster remove, cluster recover, cluster resume, store restore": "they need another setup",
    "logs --new, events --follow": "they run until they are interrupted",
}

FINGERPRINT = "--fingerprint $(dtss errors --name parse | head -n 1 | cut -f6)"
TASK_FILTERS = [
    "--name encode", "--search ENC", "--key z9", "--queue mail", "--label team", "--label team=billing --label urgent",
    "--cause timeout,out_of_memory", "--worker east", "--owner alice --queue web",
    "--mine --queue web --token-file alice.token", "--array {shards}", "--group import", "--cell 0 --key q1",
    "--since 2h", "--until 2025-03-03T08:20:00Z", "--error keyerror", "--error 'no such customer'", FINGERPRINT,
    "--arg doc=memo", "--arg 5",
]
# The other commands that select tasks get several filters at once.
COMBINED_FILTERS = [
    "--name invoice --search INV --key z9 --queue mail --label team=billing --cause exit --cell 0",
    "--worker east --owner alice --since 3d --until 1h", "--mine --queue web --token-file alice.token",
    "--array {shards}", "--group videos", f"--error TITLE --arg doc=memo {FINGERPRINT}",
]
PER_CELL = """workers, stats, top --interval 100ms, queue ls, limit ls, schedule ls, group ls, usage,
    audit --action token"""
STATES = "blocked held delayed ready leased running succeeded failed cancelled skipped expired quarantined".split()
TASKS = """report invoice archive crash slow poison boxed unwanted late manual sensor shards encode merge parked
    tomorrow homeless cold listener summary flaky welcome untitled ping""".split()

# Each of these is recorded twice: as it is, and with --json.
READS_WITH_JSON = """
    ls
    ls --limit 3
    ls --sort -priority,name --limit 4
    show 4711
    show backup
    show {shards}[9]
    why etl
    why --warnings
    show --warnings
    errors
    errors --queue mail
    errors --name none
    logs {report}
    logs --attempt 2 {invoice}
    logs --array {shards}
    artifacts {report}
    artifacts {invoice}
    wait {report}
    wait {invoice}
    wait {report} {poison}
    wait --group videos
    eta {encode} {merge} {homeless} {report}
    what-if --since 3d
    what-if --since 3d --until 1h --add-workers 2 --like east --without west --weight mail=5 --policy pack --cell 0
    events
    events --after 0 --task {invoice}
    events --tail 3 --group import
    events --queue mail
    events --cell 0 --tail 2
    events --schedule backup
    events --worker spare
    workers
    queue ls
    limit ls
    limit ls db
    limit ls --owner bob
    stats
    cluster status
    cell ls
    token ls
    usage
    usage --by day,owner,queue
    usage --by queue --since 2025-03-04 --until 2025-03-05
    usage --owner alice --queue web
    audit
    audit --since 2h --actor bob
    audit --action queue
    audit --object etl
    schedule ls
    schedule ls --owner alice
    schedule ls --mine --token-file alice.token
    schedule show etl
    schedule show backup deploy digest
    schedule show tenant
    schedule show none
    runs
    runs etl
    runs $(dtss runs etl | head -n 1 | cut -f1)
    runs $(dtss runs etl | tail -n 1 | cut -f1)
    runs --state failed
    runs --limit 1 etl
    runs --from 2025-03-04 --to 2025-03-05 etl
    runs --stale
    runs --skipped
    graph import
    graph etl
    graph --set word=bye steps.yaml
    group ls
"""
READS = """
    dtss ls --indices
    dtss ls --array {shards}
    dtss ls --jsonl --indices
    dtss ls --warnings --columns id,warnings
    dtss ls --state failed --retried --columns id,retried_by
    dtss ls --sort queue,-finished --columns name,id,queue
    dtss ls --name none
    dtss ls --columns none
    dtss ls --sort none
    dtss ls --state none
    dtss ls --no-such-option
    dtss no-such-command
    dtss ls --token-file viewer.token --columns id,queue
    dtss ls --token-file carol.token --mine --columns id,owner
    dtss token ls --token-file viewer.token
    dtss ls --arg memo --token-file viewer.token
    dtss ls --fingerprint none
    dtss show
    dtss show --args {untitled}
    dtss show --args --name parse
    dtss logs --stderr {report}
    dtss logs --tail 2 {report}
    dtss logs --follow {report}
    dtss logs {encode}
    dtss logs {parked}
    dtss logs backup
    dtss logs 4711
    dtss result {report}
    dtss result --wait {report}
    dtss result {shards}[8]
    dtss result {invoice}
    dtss result {parked}
    dtss artifacts --attempt 1 {report}
    dtss artifacts {report} --to got && cat got/out.csv
    echo other >got/out.csv && dtss artifacts {report} --to got
    dtss artifacts {report} --to got --force && cat got/out.csv
    dtss wait {crash}
    dtss wait {late}
    dtss wait {unwanted}
    dtss wait 4711
    dtss top --interval 100ms
    dtss graph etl.yaml
    dtss graph --dot import
    dtss graph --dot etl.yaml
    dtss states
    dtss states --dot
    dtss workflow schema
    dtss cron next '*/20 9 * * Mon-Fri'
    dtss cron next --number 2 --tz Europe/Berlin --from 2024-03-30T12:00:00Z --dst-gap skip '30 2 * * *'
    dtss cron next --number 3 --tz Europe/Berlin --from 2024-10-26T12:00:00Z --dst-fold both '30 2 * * *'
    dtss cron next '?'
    dtss outbox --list
    dtss store check pinned.db
    dtss store check crontab
"""
# These run in order, after the reading commands. No simulated worker takes their tasks.
WRITES = """
    dtss submit --cwd / --tag nobody --name new --key k -- true
    dtss submit --cwd / --tag nobody --name new --key k --json -- true
    dtss submit --cwd / --key k -- false
    dtss submit --cwd / --tag nobody --queue bulk --array 1-3 -- true
    dtss submit --cwd / --tag nobody --queue bulk --each a b -- echo {{}}
    printf 'true\\nfalse\\n' | dtss submit --cwd / --tag nobody --queue lines --lines -
    dtss submit --cwd / --dry-run --retries 2 -- echo 'a b'
    dtss submit --cwd / --queue batch --priority 41 -- true
    dtss submit --cwd / --token-file viewer.token -- true
    dtss hold {homeless}
    dtss why --at $(dtss events --tail 1 | awk '{{ print $2 }}') {homeless}
    dtss hold --json --queue lines
    dtss priority {homeless} {parked} 9
    dtss priority --json {parked} -1
    dtss priority --dry-run --queue lines 4
    dtss priority --json --queue lines 4
    dtss promote --dry-run --state delayed
    dtss promote {flaky}
    dtss promote --json --queue mail
    dtss promote {report}
    dtss submit --tag nobody --shared --no-requeue --name shared -- true
    dtss release {homeless}
    dtss release --queue lines
    dtss release {report}
    dtss cancel {cold}
    dtss cancel --json {tomorrow}
    dtss cancel {report}
    dtss cancel --dry-run --queue lines
    dtss cancel --queue lines
    dtss retry {cold}
    dtss retry --json {tomorrow}
    dtss retry --queue lines --state cancelled
    dtss retry {parked}
    dtss retry {untitled} --set doc=note --set pages=[2] >retry && cat retry && dtss show --args $(cat retry)
    dtss retry {untitled} --set doc=again
    dtss retry {torn} --set none=1
    dtss retry {poison} --set doc=note
    dtss retry --json {torn} --set-args '{{"doc":"map"}}' --steps repeat --timeout 5m --retries 2 --cpus 2 --mem 1G
    dtss retry --dry-run --error keyerror --timeout 2h
    dtss retry --arg zine --steps keep
    dtss retry --fingerprint $(dtss errors --name parse | cut -f6)
    dtss ls --name parse --columns id,state,retry_of,args,error
    dtss timeout {parked} 2h
    dtss timeout --json {encode} 4d
    dtss timeout {shards} 30m
    dtss timeout {report} 1h
    dtss timeout {welcome} 1h
    dtss timeout {parked} 10
    dtss mark --reason fixed {poison} succeeded
    dtss mark --json {late} succeeded
    dtss mark {report} succeeded
    dtss rm {unwanted}
    dtss rm --json --name poller
    dtss rm {parked}
    dtss group close import
    dtss signal go
    dtss signal --json --key once nobody-waits payload
    dtss queue set lines --concurrency 2 --default-retries 1
    dtss queue set --json mail --rate none
    dtss queue pause lines
    dtss queue resume --json frozen
    dtss limit set licence --concurrency 3
    dtss limit set --json crm --rate none
    dtss cordon --json east
    dtss uncordon east
    dtss drain --reason upgrade north
    dtss workers forget west
    dtss token create ci --role submitter --queue mail >ci.old && dtss ls --token-file ci.old --columns id
    dtss token rotate ci >ci.new && dtss ls --token-file ci.new --columns id
    dtss token revoke ci
    dtss token create dan --role reader --owner alice >dan.token && dtss ls --token-file dan.token --columns id
    dtss schedule add weekly --cron @weekly --tz UTC --cwd / --tag nobody -- tidy
    dtss schedule add --json hourly --every 1h --cwd / --tag nobody -- ping
    dtss schedule edit weekly --retries 1
    dtss schedule pause hourly
    dtss schedule resume --json hourly
    dtss schedule fire weekly
    dtss schedule backfill --dry-run --from 2025-02-01 --to 2025-02-15 weekly
    dtss schedule backfill --from 2025-02-01 --to 2025-02-08 weekly
    dtss schedule rm hourly
    dtss schedule import --dry-run --source office --on west --tz UTC crontab >imported && cut -f1,2,4 imported
    dtss apply --project shop --dry-run etl.yaml
    dtss apply --project shop --set region=us etl.yaml
    dtss schedule edit --json tenant --missed skip
    dtss apply --project shop --prune --set region=us etl.yaml
    dtss rerun --failed --dry-run $(dtss runs --state failed etl | cut -f1)
    dtss rerun --failed $(dtss runs --state failed etl | cut -f1)
    dtss store gc --json
    dtss store backup --path store.db backup.db >&2 && dtss store check backup.db
    dtss store copy backup.db copy.db >&2 && dtss store check copy.db
    touch app.db && dtss outbox app.db
    dtss outbox --remove app.db
    dtss ls --indices --retried --columns id,state,name,queue,priority,retry_of,owner
    dtss queue ls
    dtss limit ls
    dtss workers
    dtss schedule ls
    dtss token ls
    sinfo
    sinfo -N -o '%N %P %T %c %m'
"""
# These need a real agent.
RUNS = """
    dtss run --cwd / --tag real -- sh -c 'echo out; echo err >&2; exit 7'
    echo in | dtss run --cwd / --tag real -- cat
    dtss run --cwd / --tag real -- no-such-program
    dtss run --cwd / --tag real -- sh -c 'kill -9 $$'
    dtss run --cwd / --tag real -- sh -c 'dtss step --keep one -- echo step && dtss progress 1 2 half'
    dtss run --tag real --artifact out -- sh -c 'dtss artifacts --previous && touch out'
    dtss submit --cwd / --tag real --wait -- false
    dtss submit --key s --set word=bye -f steps.yaml
    dtss wait --group steps-s && dtss logs --group steps-s --name second
    A=b dtss run --tag real --shared --no-requeue -- printenv A
    dtss submit --cwd / --tag real --name late --timeout 1h --hold -- sleep 600 >late && dtss timeout $(cat late) 50ms
    dtss release $(cat late) && dtss wait $(cat late)
    dtss submit --cwd / --tag real --wait --name paths --each in/a.txt -- echo {{/}} {{/.}} && dtss logs --name paths
"""
# Slurm's commands. The name of the user who runs the test is replaced, or its column is left out.
SLURM = """
    sbatch --wait -C real -J done -o done.out --wrap 'srun printenv SLURM_JOB_NAME' && cat done.out
    sbatch --wait --parsable -C real -J broken -o /dev/null --wrap 'exit 3'
    sbatch --parsable --hold -p batch -J sweep -a 1-5:2%2 -c 2 --mem 1G -t 1:30:00 --wrap true >sweep && cat sweep
    sbatch -J merge -d afterok:$(cat sweep) --wrap true
    sbatch --no-such-option --wrap true
    squeue | sed "s/ *$(id -un | cut -c1-8) / USER /"
    squeue -r -o '%i %F %K %j %P %T %r %l %C %m %E'
    squeue -h -n merge -O JobID,Name,State
    sacct
    sacct -P -o JobID,JobName,Partition,State,ExitCode,Submit,Timelimit,ReqMem
    scontrol show job $(cat sweep) | grep -oE '(JobName|JobState|Reason|TimeLimit|Partition|ArrayTaskId)=[^ ]*'
    scontrol update JobId=$(cat sweep) TimeLimit=+30 && squeue -h -n sweep -o '%F %l'
    scontrol update JobId=$(cat sweep) Priority=5
    scontrol update JobId=$(sbatch --parsable --hold -J alarm -t 10 --signal USR1@60 --wrap true) TimeLimit=20
    scontrol update NodeName=east State=DRAIN Reason=fan && sinfo -h -N -n east -o '%N %T %E'
    scontrol update NodeName=east State=RESUME && sinfo -h -N -n east -o '%N %T'
    seff $(sacct -nPX --name broken -o JobID) | head -n 3
    seff 4711
    sbatch --wait -C real -o ranks.out --wrap 'srun -O -n 2 -l printenv SLURM_PROCID' && sort ranks.out
    sbatch --wait -C real -o /dev/null --wrap 'srun -O -n 2 sh -c "exit \\$((SLURM_PROCID + 4))"'
    sbatch --wait -C real -o copies.out --wrap 'srun -O -n 2 --mpi=none printenv SLURM_NTASKS' && cat copies.out
    scancel --account ''
    scontrol show hostnames 'n[01-03]'
    scancel -n merge && sacct -nPX --name merge -o JobName,ExitCode
    srun -C real sh -c 'echo $SLURM_PROCID; exit 7'
"""


def names(text: str) -> List[str]:
    return re.split(r",\s+", text)


def lines(text: str) -> List[str]:
    return [line.strip() for line in text.strip().splitlines()]


def form_of(command: str) -> str:
    """Return the rule of compare.py for the output of a command."""
    for form, pattern in (("schema", "dtss workflow schema"), ("json", "--json"),
                          ("exact", r"--columns|dtss (logs|result|run|show --args) |--to got"),
                          ("exact", "^s(batch|queue|acct|info|control|run|eff)"),
                          ("listing", r"dtss (show|stats|schedule show|runs \$)")):
        if re.search(pattern, command):
            return form
    return "table"


def steps(ids: Dict[str, int], columns: List[str]) -> List[Dict[str, Any]]:
    both = lines(READS_WITH_JSON) + [f"{verb} " + " ".join(f"{{{name}}}" for name in TASKS) for verb in ("show", "why")]
    reads = [f"dtss {command}{option}" for command in both for option in ("", " --json")] + lines(READS)
    reads += [f"dtss ls --indices --columns id,{column}" for column in columns]
    reads += [f"dtss ls --indices --columns id --sort {sign}{column}" for column in columns for sign in ("", "-")]
    reads += [f"dtss {command} --cell 0" for command in names(PER_CELL)]
    reads += [f"dtss ls --columns id --state {state}" for state in STATES]
    reads += [f"dtss ls --indices --columns id {one}" for one in TASK_FILTERS]
    reads += [f"dtss {verb} {one} --state succeeded,failed"
              for verb in ("show", "why", "logs", "eta", "wait", "errors") for one in COMBINED_FILTERS]

    def of(commands: List[str], writes: bool) -> List[Dict[str, Any]]:
        return [{"command": one.format(**ids), "form": form_of(one), "writes": writes} for one in commands]

    # The file storage does not know the unpacked store as its owner, and warns about that.
    first = of(["dtss store gc --take-over >&2"], True)
    return [*first, *of(reads, False), *of(lines(WRITES), True), {"agent": "real"},
            *of(lines(RUNS) + lines(SLURM), True)]
