# SPDX-License-Identifier: MIT
"""The cases of compare.py for srun and for the environment. They run on nodes with four GPUs."""
from shlex import quote

from compare_cases import Case, differs

GPUS = 4

# Each variable of a job or a step whose presence or value differs from Slurm's, with the reason.
DIFFERENT_VARIABLES = {
    "DTSS_.*": "These are the variables of a task, and those by which the parts of a job find each other.",
    "LANG LOGNAME SHELL": "An agent supplies these if the submitter has none.",
    "XDG_STATE_HOME": "An agent passes on its own to tasks of its own user.",
    "CUDA_DEVICE_ORDER": "An agent makes CUDA number the devices as nvidia-smi does.",
    "GPU_DEVICE_ORDINAL ROCR_VISIBLE_DEVICES ZE_AFFINITY_MASK": "An agent assigns only NVIDIA's devices.",
    "PATH LD_LIBRARY_PATH SLURM_CONF": "The comparison uses these to select the cluster.",
    "PMI_FD PMIX_NAMESPACE MPIR_CVAR_PMI_VERSION": "These make MPI_Init() fail in a step with several tasks.",
    "SHLVL _": "These describe the submitter's shell.",
    "ENVIRONMENT": "Slurm sets it to BATCH. Applications use the name too, so the submitter's value stays.",
    "SLURM_JOB_START_TIME SLURM_JOB_END_TIME": "Slurm has these only after 22.05.",
    "SLURM_JOB_ACCOUNT SLURM_JOB_QOS": "A job has an account or a QOS only if it names one.",
    "SLURM_NODE_ALIASES SLURM_TOPOLOGY_ADDR SLURM_TOPOLOGY_ADDR_PATTERN SLURM_DISTRIBUTION "
    "SLURM_JOB_CPUS_PER_NODE_PACK_GROUP_0": "These concern several nodes.",
    "SLURM_WORKING_CLUSTER SLURM_LAUNCH_NODE_IPADDR SLURM_SRUN_COMM_HOST SLURM_SRUN_COMM_PORT "
    "SLURM_STEP_LAUNCHER_PORT SRUN_DEBUG": "These belong to the protocol between Slurm's programs.",
    "SLURM_PRIO_PROCESS SLURM_UMASK SLURMD_TRES_BIND SLURM_NTASKS_PER_TRES": "These carry settings to Slurm's daemon.",
}
EQUAL_VARIABLES = ("grep -Ev '^(" + "|".join(" ".join(DIFFERENT_VARIABLES).split()) + ")=' | "
                   "sed -E 's/^(SLURM_TASK_PID)=[0-9]+$/\\1=PID/' | sort")

SHOW = ("sh -c 'echo $SLURM_PROCID/$SLURM_LOCALID/$SLURM_NTASKS $CUDA_VISIBLE_DEVICES $SLURM_STEP_GPUS "
        "$SLURM_GPUS_ON_NODE $SLURM_CPUS_PER_TASK'")
# It prints how many steps are running, and ends once $1 steps have started.
HOLD = ("sh -c 'mkdir -p running; touch running/$$; echo $(ls running | wc -l) $CUDA_VISIBLE_DEVICES >>seen; "
        "until [ $(wc -l <seen) -ge $0 ]; do sleep 0.1; done; rm running/$$'")
FIRST = "sh -c '[ $SLURM_PROCID = 0 ] && {}; {}'".format


def job(options, script):
    return f"rm -f out; sbatch -Q -W -N1 -o out -e err {options} --wrap {quote(script)}; cat out"


def environment(options):
    return Case(job(options, f"env | {EQUAL_VARIABLES}; srun sh -c 'env >task$SLURM_PROCID'; "
                             f"cat task1 | {EQUAL_VARIABLES}"))


def parallel(step, count):
    return f"rm -f seen; for i in $(seq {count}); do {step} & done; wait; "


CASES = [
    environment("-n2 -c2 --gres=gpu:4 --mem=1G -t 5"),
    environment("--ntasks-per-node=2 --gpus-per-task=2 --cpus-per-gpu=1 --mem-per-gpu=100"),
    environment("--gpus=2 --ntasks-per-gpu=2 --mem-per-cpu=50"),
    *(Case(f"export TMPDIR={path}; " + job("", "printenv TMPDIR"))
      for path in ("$PWD/new", "$PWD/no/parent", "/proc/x")),
    *(Case(job(options, f"srun {step} {SHOW} | sort")) for options, step in [
        ("-n2", "-l --cpu_bind=none"), ("-c4", "-n2 -c2"), ("-n2 --gpus-per-task=2", "-n1"),
        ("-n2 --gres=gpu:4", "-G2"), ("-n4 --gres=gpu:4", "--gpu-bind=single:2"),
        ("-n4 --gres=gpu:4", "--gpu-bind=map_gpu:3,1"), ("-n4 --gres=gpu:4", "--gpu-bind=per_task:1"),
        ("-n4 --ntasks-per-gpu=2", ""), ("-n2", "-n11 -O -l")]),
    Case(f"srun -Q -N1 -n2 --gpus-per-task=1 {SHOW} | sort"),
    Case("echo in | srun -Q -N1 -n2 -l cat | sort"),
    Case(job("-n2", "echo in | srun -l -i 1 cat; srun -l printf x | sort; srun -l -o t%t echo a; cat t0 t1")),
    *(Case(job("-n2", f"srun {step}; echo $?")) for step in [
        FIRST("exit 3", "exit 1"), FIRST("kill $$", "exit 2"), "-K " + FIRST("exit 3", "exec sleep 600"),
        "--wait=1 " + FIRST("exit 0", "exec sleep 600"), "-n5 true", "--gpus-per-task=1 true"]),
    Case(job("-n4 --gres=gpu:4", parallel(f"srun --exclusive -n1 --gres=gpu:1 {HOLD} 4", 4) +
             "cut -d' ' -f2 seen | sort")),
    Case("export DTSS_SLURM_STEPS=wait; " + job("-n2", parallel(f"srun -n1 -c1 {HOLD} 2", 6) + "sort seen | tail -1")),
    Case("sbatch -t1 -o late --wrap 'sleep 600'", "LATE"),
    Case("ended $LATE TIMEOUT; grep -o 'DUE TO TIME LIMIT' late"),
    differs(job("-n2", "srun -n1 -c3 echo ran"),
            "A single task runs with a warning if it asks for more than the job has.", "ran\n"),
    differs(job("--gpus=2 --ntasks-per-gpu=1", "srun -n1 printenv CUDA_VISIBLE_DEVICES | sort"),
            "The step's --ntasks overrides the job's --ntasks-per-gpu.", "0,1\n"),
    differs(job("--gpus=1", "srun --gres=none printenv CUDA_VISIBLE_DEVICES"),
            "The variable is empty, because nothing else hides the GPUs from the step.", "\n"),
    differs(job("", "srun sh -c 'trap \"exit 5\" TERM; : >up; sleep 600 & wait' & "
                    "until [ -e up ]; do sleep 0.1; done; kill $!; wait $!; echo $?"),
            "srun passes SIGTERM on. Slurm's srun kills the tasks.", "5\n"),
]
