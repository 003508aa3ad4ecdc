# SPDX-License-Identifier: MIT
"""The command lines that compare.py runs, in order. $P is the partition, and capitals are the IDs of earlier jobs."""
from typing import NamedTuple, Optional

FUNCTIONS = r"""
await() { until eval "$1"; do sleep 0.25; done; }
# Slurm's accounting follows its queue by a few seconds, and calls a job "allocation" until it has the details.
# recorded ID STATE [COUNT] waits until COUNT lines have the state.
recorded() { await "sacct -XnP -o state,jobname -j $1 | grep -v allocation | grep -c ^$2 | grep -qx ${3:-1}"; }
ended() { await "! squeue -h -j $1 | grep -q ."; recorded $1 ${2:-COMPLETED} $3; }
reason() { await "squeue -h -j $1 -o %r | grep -qx $2"; }
script() { printf '%s\n' '#!/bin/bash' "$@"; }
fields() { local IFS='|'; tr ' ' '\n' | grep -E "^($*)=" | sort; }
variables() { local IFS='|'; grep -E "^SLURM_($*)=" | sort; }
"""


class Difference(NamedTuple):
    """An intended difference, with our own output and exit status."""
    reason: str
    out: str = ""
    status: int = 0


class Case(NamedTuple):
    command: str
    name: str = ""  # the variable for the job ID that it prints
    difference: Optional[Difference] = None
    timed: bool = False  # It prints how long a job has run.
    names_nodes: bool = False  # The names of nodes do not depend on a placement.
    fails: bool = False


RANGES = "A list of nodes is not compressed into ranges. Slurm accepts both forms."
COLUMNS = "Fields that have no counterpart are left out."
ACCOUNTS = "There is no database of accounts. A job has an account only if it names one."
CANCELLER = "A task does not record the UID that cancelled it."
GPU_TYPES = "The type of a GPU is a tag, which need not exist yet and is not shown."
STATUS = "Every error exits with 1. Slurm exits with 255 for some."


def node_case(command, **options):
    return Case(command, names_nodes=True, **options)


def error(command, **options):
    return Case(command, fails=True, **options)


def differs(command, reason, out="", status=0):
    return Case(command, difference=Difference(reason, out, status), names_nodes=reason in (RANGES, COLUMNS))


IDLE_CLUSTER = [
    Case("squeue"),
    Case("sacct"),
    *map(node_case, [
        "sinfo -n n1", "sinfo -N", "sinfo -s -n n2", "sinfo -p nosuch",
        "sinfo -h -p $P -o '%R|%a|%l|%D|%t|%T|%C|%F'",
        "sinfo -N -o '%8N|%.9n|%c|%m|%f|%E'",
        "sinfo -h -n n2 -o %N",
        "sinfo -h -t idle -o %D",
        "scontrol show hostnames 'n[1-2],gpu[08-10],x'",
    ]),
    differs("sinfo -h", RANGES, "default*     up   infinite      2   idle n1,n2\n"),
    differs("sinfo -h -l -n n1", COLUMNS, "default*     up   infinite      1        idle n1\n"),
    differs("sinfo -R", COLUMNS, "REASON               NODELIST\n"),
]

# Slurm's shortest limit is a minute, so this job runs beside the other cases.
TIME_LIMIT_BEGINS = [
    Case("sbatch -w n2 -t 1 -J slow --signal B:USR2@30 --wrap 'trap \"echo warned\" USR2; "
         "while :; do sleep 1; done'", "SLOW"),
]

TIME_LIMIT_ENDS = [
    Case("ended $SLOW TIMEOUT; sacct -X -P -o JobID,State,ExitCode,Timelimit -j $SLOW"),
    Case("squeue -h -t all -j $SLOW -o '%i %t %T %r %R'"),
    Case("scontrol show job $SLOW | fields JobState Reason ExitCode"),
    Case("grep -c warned slurm-$SLOW.out"),
]

NEXTFLOW_STATUS = "squeue --noheader -o '%i %t' -t all {} -u root | grep -E \"^($NF|$NF_BAD|$NF_LONG) \""
NEXTFLOW = [
    Case("script '#SBATCH -J nf-ALIGN_(1)' \"#SBATCH -o $PWD/.command.log\" '#SBATCH --no-requeue' "
         "'#SBATCH --signal B:USR2@30' '#SBATCH -c 2' '#SBATCH -t 01:00:00' '#SBATCH --mem 1024M' \"#SBATCH -p $P\" "
         "\"#SBATCH -D $PWD\" '#SBATCH -A root' 'echo $SLURM_JOB_NAME $SLURM_CPUS_PER_TASK; echo err >&2' "
         ">.command.run; sbatch .command.run", "NF"),
    Case("script '#SBATCH --mem-per-cpu 512M' 'exit 3' | sbatch", "NF_BAD"),
    Case("script 'sleep 600' | sbatch", "NF_LONG"),
    Case("ended $NF; cat .command.log"),
    Case("ended $NF_BAD FAILED; recorded $NF_LONG RUNNING; " + NEXTFLOW_STATUS.format("")),
    Case("scancel $NF_LONG $NF"),
    Case("ended $NF_LONG CANCELLED; " + NEXTFLOW_STATUS.format("-p $P")),
]

SNAKEMAKE_SUBMIT = ("sbatch --parsable --job-name 5a1e-77 --output \"$PWD/logs/%j.log\" --export=ALL "
                    "--comment rule_map_wildcards_A -p $P -D $PWD ")
SNAKEMAKE_STATUS = ("sacct -X --parsable2 --clusters all --noheader --format=JobIdRaw,State "
                    "--starttime $(date -d -2days +%Y-%m-%dT%H:00) --endtime now --name 5a1e-77")
SNAKEMAKE = [
    Case("mkdir logs; sinfo -o %P"),
    Case("scontrol show config | grep -E '^(MinJobAge|ClusterName)'"),
    differs("scontrol show config | grep ^MaxArraySize", "Arrays can be larger.",
            "MaxArraySize            = 10000000\n"),
    Case("scontrol show partition | fields PartitionName MaxTime TotalCPUs TotalNodes Default State"),
    Case("scontrol show partition -M dtss | fields PartitionName"),
    differs("scontrol show partition | fields MaxNodes", "A job runs on one machine.", "MaxNodes=1\n"),
    differs("scontrol show partition | fields TRES", COLUMNS, "TRES=cpu=8,node=2\n"),
    differs("sacct -nu root -o Account%256 | tail -1 | tr -d ' '", ACCOUNTS, "\n"),
    error("sacct -nu root -o Account%256 '|' tail -1"),
    differs("sacctmgr -n -s list user root format=account%256", ACCOUNTS, status=127),
    differs("sshare -U --format Account%256 --noheader", ACCOUNTS, status=127),
    Case(SNAKEMAKE_SUBMIT + "-A root -t 20 -C fast --qos=normal --mem 1000 --nodes=1 --requeue --exclude=n2 --ntasks=1 "
         "--cpus-per-task=2 --wrap=\"srun -n1 --cpu-bind=q --cpus-per-task=2 printenv SLURMD_NODENAME 2>err\"", "SM"),
    node_case("ended $SM; cat logs/$SM.log"),
    Case("script 'echo \"echo piped; exit 1\" | srun -n1 --cpu-bind=q --cpus-per-task=1 sh -s 2>/dev/null' | "
         + SNAKEMAKE_SUBMIT + "--mem-per-cpu 200 --clusters dtss --ntasks-per-node=1 /dev/stdin", "SM_BAD"),
    Case("ended $SM_BAD FAILED; cat logs/$SM_BAD.log"),
    Case(SNAKEMAKE_SUBMIT + "--gpus=a100:1 --ntasks-per-gpu=1 --cpus-per-gpu=2 --wrap 'srun -n1 --cpu-bind=q "
         "--cpus-per-gpu=2 printenv SLURM_GPUS CUDA_VISIBLE_DEVICES 2>err'", "SM_GPU"),
    Case("ended $SM_GPU; cat logs/$SM_GPU.log"),
    Case(SNAKEMAKE_SUBMIT + "--gres=gpu:1 --wrap 'sleep 600'", "SM_LONG"),
    Case("recorded $SM_LONG RUNNING; " + SNAKEMAKE_STATUS),
    Case("squeue '--format=%i|%T' --states=all --noheader --name 5a1e-77"),
    Case("sacct -j $SM_BAD -n -X -o nodelist%-256"),
    Case("sacct -j $SM_BAD.0 --format=Reason --noheader | tr -d ' \\n'; exit $PIPESTATUS"),
    Case("sacct -j $SM_BAD.9 --format=Reason --noheader"),
    Case("scancel $SM_LONG $SM --clusters=all"),
    differs("ended $SM_LONG CANCELLED; " + SNAKEMAKE_STATUS + " | tail -1", CANCELLER, "$SM_LONG|CANCELLED\n"),
    Case("sacct --name=5a1e-77 --parsable2 --noheader "
         "--format=JobID,JobName,Comment,Elapsed,TotalCPU,NNodes,NCPUS,MaxRSS,ReqMem | "
         r"grep -E ^$SM'(.batch)?\|' | sed -E 's/[0-9:.]+:[0-9.]+/TIME/g; s/\|([0-9]+K|0)\|/||/'"),
    Case("sbatch --parsable --array=1-2 -o 'logs/%A_%a.log' --wrap 'printenv SLURM_ARRAY_TASK_ID SLURM_ARRAY_TASK_MIN'",
         "SM_ARRAY"),
    Case("ended $SM_ARRAY COMPLETED 2; cat logs/${SM_ARRAY}_[12].log"),
    differs("sacct -X -P -n -o JobIdRaw -j $SM_ARRAY", "No index has the array's own ID. In Slurm, the last one has.",
            "$ID\n$ID\n"),
    error(SNAKEMAKE_SUBMIT + "--reservation=course --wrap true"),
]

CROMWELL = [
    Case("mkdir call; echo 'pwd; echo $SLURM_NTASKS >&2; sleep 600' >call/script; sbatch -J cromwell_1f_hello "
         "-D $PWD/call -o $PWD/call/stdout -e $PWD/call/stderr -t 600 -p $P -n 2 --mem-per-cpu=800 "
         "--wrap \"/usr/bin/env bash $PWD/call/script\"", "CW"),
    Case("await 'test -s call/stderr'; cat call/stdout call/stderr"),
    Case("squeue -j $CW", timed=True),
    Case("scancel $CW"),
    Case("ended $CW CANCELLED; squeue -j $CW"),
    error("squeue -j 999999"),
]

QUEUE = [
    Case("sbatch -J a-long-job-name -w n1 -c 2 --mem 1G -t 90 --comment hi --wrap 'sleep 600'", "RUN"),
    Case("sbatch -H -J held -t 2-3 --mem 300 --wrap true", "HELD"),
    Case("sbatch -d afterok:$RUN -J next --wrap true", "NEXT"),
    Case("sbatch --begin now+1hour -J later --wrap true", "LATER"),
    Case("sbatch -a 0-4%1 -J one -w n1 --wrap 'sleep 600'", "ONE"),
    Case("sbatch -H -a 1,3,5-9 -J some --wrap true", "SOME"),
    Case("reason $ONE JobArrayTaskLimit; reason $NEXT Dependency; reason $LATER BeginTime; recorded $RUN RUNNING; "
         "squeue -j $RUN,$NEXT,$LATER,$ONE,$HELD", timed=True),
    Case("squeue -l -j $RUN,$HELD", timed=True),
    Case("squeue -u root -t PD -S i"),
    Case("squeue --me -h -n held,next -o %j"),
    Case("squeue -r -j $SOME,$ONE", timed=True),
    Case("squeue -h -j ${ONE}_0,${ONE}_3 -o '%i %F %K %T'"),
    Case("squeue -j $RUN,$HELD -o '%i|%A|%t|%T|%r|%R|%l|%C|%c|%m|%D|%N|%P|%k|%u|%j|%V|%S|%e|%Z'"),
    Case("squeue -j $RUN -o '%10i|%.10i|%3j|%.3j'"),
    Case("squeue -j $RUN -O jobid,name:10,state,username:.8,numcpus"),
    differs("squeue -h -j $NEXT -o %E", "A dependency is shown as it was submitted.", "afterok:$RUN\n"),
    Case("squeue -h -w n1 -o %j"),
    Case("squeue -h --format '%i %t %M' -j $RUN,999999", timed=True),
    Case("squeue --noheader --format='%i %t' --job $RUN,$HELD"),
    Case("squeue --user=root --states=R,S,CG,RS,SI,SO,ST --noheader --format=%i -n one"),
    Case("squeue --user=root --states=PD,CF,RF,RH,RQ,SE --noheader --format=%i -r -n one"),
    Case("squeue -p nosuch"),
    node_case("sinfo -h -N -n n1 -o '%N %t %T %C'"),
    node_case("scontrol show node n1 | fields NodeName CPUAlloc CPUTot RealMemory State AvailableFeatures"),
    differs("sinfo -a -o '%P %G %l %p %c %m'", "The type of a GPU is a feature of its node.",
            "PARTITION GRES TIMELIMIT PRIO_TIER CPUS MEMORY\ndefault* gpu:1 infinite 1 4 4000\n"),
    Case("scontrol show job $RUN | fields JobId JobName JobState Reason Requeue Restarts RunTime "
         "TimeLimit SubmitTime StartTime EndTime Partition NodeList BatchHost NumNodes NumCPUs WorkDir Comment StdOut "
         "StdErr", timed=True),
    differs("scontrol show job $RUN | fields UserId GroupId", "A task records only its submitter's name.",
            "UserId=root\n"),
    Case("scontrol -o show job $HELD | fields JobId JobState Reason ExitCode TimeLimit StartTime EndTime"),
    Case("scontrol show job $ONE | fields ArrayJobId ArrayTaskId JobState"),
    Case("scontrol show job $RUN | head -1"),
    Case("recorded $HELD PENDING; recorded $SOME PENDING; recorded $ONE RUNNING; recorded $ONE PENDING; "
         "sacct -X -j $RUN,$HELD,$SOME -o jobid%24,jobname,state,exitcode,nodelist,start,end,alloccpus"),
    Case("sacct -X -o JobID,State,NodeList --parsable2 -j $ONE -j $RUN"),
    Case("sacct -X --noheader --format=jobid,state%20 --job $RUN,$HELD"),
    differs("scancel ${SOME}_6", "An array that has not started can be cancelled only as a whole.", status=1),
    Case("scancel ${ONE}_3; squeue -h -r -t PD -j $ONE -o %i | sort"),
    Case("sbatch -d afterok:${ONE}_4 -J later --wrap true", "AFTER_INDEX"),
    Case("reason $AFTER_INDEX Dependency; scancel $AFTER_INDEX"),
    Case("scancel -t PENDING $ONE; squeue -h -j $ONE -o '%i %t'"),
    Case("scontrol uhold $LATER; squeue -h -j $LATER -o '%T %r'"),
    Case("scontrol hold $LATER; squeue -h -j $LATER -o %T"),
    Case("scontrol release $HELD; ended $HELD"),
    error("scontrol hold $HELD"),
    Case("scancel -n later; ended $LATER CANCELLED; sacct -X -P -j $LATER -o ExitCode,NodeList,Start,Elapsed"),
    Case("scancel -t PENDING $SOME $RUN; squeue -h -j $SOME,$RUN -o %i"),
    Case("scancel $ONE $RUN; ended $RUN CANCELLED; sacct -X -j $RUN -o jobid,exitcode"),
    differs("await \"squeue -h -t all -j $NEXT -o %r | grep -q Never\"; squeue -h -t all -j $NEXT -o '%T %r'",
            "A failed dependency ends the job, as with kill_invalid_depend.", "CANCELLED DependencyNeverSatisfied\n"),
    Case("scancel $NEXT"),
]

JOB_VARIABLES = ("JOB_ID JOBID JOB_NAME JOB_NODELIST NODELIST JOB_NUM_NODES NNODES JOB_PARTITION CPUS_ON_NODE "
                 "CPUS_PER_TASK JOB_CPUS_PER_NODE MEM_PER_NODE NTASKS NPROCS PROCID LOCALID NODEID SUBMIT_DIR "
                 "SUBMIT_HOST TASKS_PER_NODE CLUSTER_NAME JOB_USER 'ARRAY_.*'")
RESULTS = [
    Case("sbatch -c 2 -n 1 --mem 1G -J env -A root --no-requeue --wrap 'env; srun -o step-%j-%t.out env'", "ENV"),
    Case(f"ended $ENV; variables {JOB_VARIABLES} <slurm-$ENV.out"),
    Case("variables JOB_ID NTASKS PROCID LOCALID STEP_ID STEPID <step-$ENV-0.out"),
    Case("sacct -X -j $ENV -o JobID,JobIDRaw,JobName,Partition,User,State,ExitCode,NodeList,ReqMem,Timelimit,Submit,"
         "Start,End,NCPUS,NNodes,ReqCPUS,Cluster"),
    Case("sacct -X -j $ENV -o Elapsed,CPUTime,WorkDir%60 -P", timed=True),
    Case("sacct -X -j $ENV"),
    differs("sacct -j $ENV -p -b", "The steps that srun starts are not recorded.",
            "JobID|State|ExitCode|\n$ENV|COMPLETED|0:0|\n$ENV.batch|COMPLETED|0:0|\n"),
    error("scontrol requeue $ENV"),
    Case("sbatch -a 2-6:2 -o '%x-%u-%A-%3a.out' -J sweep --wrap env", "SWEEP"),
    Case("ended $SWEEP COMPLETED 3; ls sweep-*; variables 'ARRAY_.*' <sweep-root-$SWEEP-004.out"),
    Case("squeue -j $SWEEP"),
    Case("sacct -X -j $SWEEP -o jobid,jobname,state"),
    Case("sacct -X -P -j ${SWEEP}_4 -o jobid,state"),
    Case("sbatch -W --wrap 'exit 3'", "EXIT", fails=True),
    Case("sbatch -W --parsable --wrap 'kill -9 $$'", "KILLED", fails=True),
    Case("ended $EXIT FAILED; ended $KILLED FAILED; "
         "sacct -X -n -j $EXIT,$KILLED --format JobIDRaw,State,ExitCode -P -S 1970-01-01"),
    Case("squeue -t all -j $EXIT", timed=True),
    Case("scontrol show job $EXIT | fields JobState Reason ExitCode"),
    Case("sacct -X -n -s F -S now-1hour -E now -o jobid"),
    error("sbatch -W -a 1-3 --wrap 'exit $SLURM_ARRAY_TASK_ID'"),
    Case("sbatch -Q -W -d afternotok:$EXIT -o notok --wrap 'echo ran'; cat notok"),
    Case("script '#SBATCH -J file -o args.out' '#SBATCH --comment=\"two words\" # why' 'echo \"$SLURM_JOB_NAME $2\"' "
         "'#SBATCH -J late' >job; SBATCH_JOB_NAME=variable sbatch -W job a 'b c'; cat args.out"),
    Case("A=1 B=2 sbatch -Q -W --export=A,C=3 -o vars --wrap 'echo $A-$B-$C'; cat vars"),
    Case("echo old >log; sbatch -Q -W --open-mode=append -o log --wrap 'echo new'; cat log"),
    Case("for t in 30 30:30 2:30:00 1-2 1-2:30 1-2:30:01 0 UNLIMITED; do "
         "squeue -h -o %l -j $(sbatch --parsable -H -J units -t $t --wrap true); done"),
    Case("for m in 100 2048K 2g 1500M 1GB; do "
         "squeue -h -o %m -j $(sbatch --parsable -H -J units --mem $m --wrap true); done; scancel -n units"),
    Case("srun -Q echo hi"),
    Case("echo in | srun -Q -l cat"),
    error("srun -Q sh -c 'echo out; echo err >&2; exit 3'"),
    error("srun -Q sh -c 'echo dying >&2; kill -9 $$'"),
]

BLANK = "A field for which there is no data is blank."
OPTIONS = [
    differs("squeue -h -o %m -j $(sbatch --parsable -H -J options --mem=0 --wrap true)",
            "--mem=0 reserves the memory of the smallest worker, and Slurm shows it as 0.", "4000M\n"),
    differs("squeue -h -o %b -j $(sbatch --parsable -H -J options --gres=gpu:a:2,gpu:b:1 --wrap true || echo 1)",
            GPU_TYPES, "gres:gpu:3\n"),
    differs("sbatch -Q -H -J options --gres=gpu:2080ti --wrap true", GPU_TYPES),
    differs("sbatch -Q -H -J options --licenses=matlab --wrap true", "Licenses are not counted."),
    Case("squeue -h -o %P -j $(sbatch --parsable -H -J options -p $P,$P --wrap true) | cut -d , -f 1"),
    Case("squeue -h -o %K -j $(sbatch --parsable -H -J options '--array=[0-32]%20' --wrap true)"),
    Case("squeue -h -o %m -j $(script '#SBATCH --mem=2G# note' | sbatch --parsable -H -J options)"),
    differs("squeue -h -o %j -j $(script '#SBATCH -J a#b' | sbatch --parsable -H)",
            "A # within a word starts a comment only before a space.", "a#b\n"),
    node_case("sbatch -Q -W -x n2 --exclusive -o whole --wrap 'echo $SLURMD_NODENAME $SLURM_CPUS_ON_NODE'; cat whole"),
    Case("scontrol show hostnames 'r[1-2]n[1-2]'"),
    Case("sbatch -J options -b now+1hour -t 10 --mem=1500M --gres=gpu:1 --wrap true", "UPDATED"),
    Case("reason $UPDATED BeginTime; squeue --start -j $UPDATED | sed 's/(null)/      /'"),
    Case("squeue -j $UPDATED -O gres"),
    Case("recorded $UPDATED PENDING; for u in K M G T; do sacct -nP -j $UPDATED --units=$u -o reqmem; done"),
    Case("sacct -j $UPDATED -o MaxVMSize,AveRSS"),
    differs("sacct -P -j $UPDATED -o SubmitLine", BLANK, "SubmitLine\n\n"),
    differs("squeue -j $UPDATED -o %g", BLANK, "GROUP\n\n"),
    differs("sinfo -n n1 -o %e", BLANK, "FREE_MEM\n\n"),
    differs("sinfo -n n1 -O GresUsed:", GPU_TYPES, "GRES_USED\ngpu:0\n"),
    Case("for t in =20 =+5 +=5 =-3 -=3; do scontrol update JobId=$UPDATED TimeLimit$t; squeue -h -j $UPDATED -o %l; "
         "done"),
    Case("scontrol update job $UPDATED Priority=77; squeue -h -j $UPDATED -o %Q"),
    error("scontrol update JobId=$UPDATED TimeLimit=-500"),
    error("scontrol update JobId=$UPDATED Bogus=1"),
    differs("scontrol update JobId=$UPDATED TimeLimit=UNLIMITED", "A time limit cannot be removed.", status=1),
    error("scontrol update NodeName=n1 State=DRAIN"),
    Case("scontrol update NodeName=n1 State=DRAIN Reason='new disk'; sinfo -h -t drain -o %E"),
    Case("scontrol update NodeName=n1 State=RESUME; sinfo -h -n n1 -o %E; sinfo -h -t drain -o %N | grep -c n1 || :"),
    differs("salloc -Q true", "There are no interactive sessions.", status=1),
    Case("scancel -n options"),
]

ERRORS = [
    *map(error, [
        "sbatch </dev/null", "echo 'echo hi' | sbatch", "sbatch nosuch.sh", "sbatch --wrap true extra",
        "sbatch -c 0 --wrap true", "sbatch -a 5-1 --wrap true", "sbatch -d bogus --wrap true", "srun",
        "squeue -j abc", "squeue -t bogus", "squeue --bogus", "sacct -j abc", "sacct -o bogus", "scancel",
        "scancel abc", "scontrol show job 999999", "scontrol hold 999999", "scontrol release 999999",
        "scontrol requeue 999999", "scontrol bogus",
    ]),
    *(differs(command, STATUS, status=1) for command in [
        "script '#SBATCH --bogus' | sbatch", "script '#SBATCH word' | sbatch", "sbatch -t abc --wrap true",
        "sbatch --mem 1X --wrap true"]),
    *(differs(f"scontrol show {kind} nosuch", "Errors go to standard error.", status=1)
      for kind in ("node", "partition")),
    differs(r"printf '#!/bin/sh\r\necho ran\r\n' | sbatch -Q -W -o crlf && cat crlf", "CRLF line ends are converted.",
            "ran\n"),
    differs("sbatch -Q -H -J both --mem 1G --mem-per-cpu 2G --wrap true && squeue -h -n both -o %m",
            "The later of two memory options applies.", "2G\n"),
    differs("sbatch -Q -p nosuch --wrap true", "A partition is a queue, which exists once it is used."),
    differs("sbatch -Q --mem 1T --wrap true", "A job that is too large waits, because a larger worker may join."),
    differs("sbatch -Q -N 2 -H --wrap true", "A job runs on one machine.", status=1),
    Case("squeue -j 999999 2>&1 | grep -o 'Invalid job id specified'"),
    Case("squeue -j 999998,999999"),
    Case("sacct -j 999999"),
    Case("scancel 999999"),
    Case("scancel -n nosuch"),
]

CASES = [*IDLE_CLUSTER, *TIME_LIMIT_BEGINS, *NEXTFLOW, *SNAKEMAKE, *CROMWELL, *QUEUE, *RESULTS, *OPTIONS,
         *ERRORS, *TIME_LIMIT_ENDS]
