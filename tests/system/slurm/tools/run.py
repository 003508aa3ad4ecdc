# SPDX-License-Identifier: MIT
"""Run tools that were written for Slurm, unchanged, on a cluster of their own for each case.

run.py [--all] [TOOL[:CASE]]...

Each tool runs the same pipeline: gc.sh for two samples, and then a merge. In all cases but "whole", sample b stops
with a partial output, and then fails, is cancelled or loses its worker. By default, only the tools of make deps-slurm
run, and a killed worker boots again at once. With --all, every tool runs, and the worker stays down and
is forgotten.
"""
import random
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import require, same, set_wait_limit, until
from lab import HERE, TOOLS, WORKERS, Lab, isolated, snakemake_environment

WAIT_S = 400  # On a busy machine, Parsl takes three minutes to start its workers.
CASE_LIMIT_S = 900
CONCURRENT_CASES = 6  # They wait for most of their time.
COMMANDS = {
    "submitit": f"{TOOLS}/slurm-python/bin/python with_submitit.py",
    "dask": f"{TOOLS}/slurm-python/bin/python with_dask.py",
    "script": "sh script.sh",
    "snakemake": "snakemake --slurm --jobs 2 --max-status-checks-per-second 1 --rerun-incomplete",
    "parsl": "python with_parsl.py",
    "batchtools": "Rscript with_batchtools.R",
    "toil": "python with_toil.py file:store --batchSystem slurm --retryCount 0 --statePollingWait 1 --slurmTime 10:00 "
            "--realTimeLogging false",
    "cromwell": f"{TOOLS}/cromwell/bin/cromwell -Dconfig.file=cromwell.conf run with_cromwell.wdl",
}
# Cromwell waits for a file that the job writes at its end. As with Slurm, it does not notice a job that was stopped.
OMITTED = ("cromwell:cancel", "cromwell:kill")
# Each of these cases runs one script of workloads, with the Python of that tool, and expects this result.
SCRIPTS = {"submitit:checkpoint": ("slurm-python", "with_checkpoint.py", "start 1\nstart 2\n"),
           "submitit:tasks": ("slurm-python", "with_two_tasks.py", "0 of 2\n1 of 2\n"),
           "ipyparallel:engines": ("ipyparallel", "with_ipyparallel.py", "0 of 2\n1 of 2\n")}
QUICK_TOOLS = ("submitit", "dask", "script")
FINAL_STATES = {"kill": "NODE_FAIL", "cancel": "CANCELLED", "fail": "FAILED"}
# These tools catch the error of a function, or cancel a lost job before the scheduler has noticed the loss.
OWN_STATES = {"fail": ("dask", "parsl", "batchtools", "cromwell"), "kill": ("dask", "parsl")}
SHOW_LOGS = """dtss ls 2>&1 || :
    find . -type f -size +0 -regex '.*\\(log\\|err\\|out\\)' -exec tail -v -n 12 {} + | cut -c 1-300"""


def write_samples():
    """Return the correct result."""
    generator, result = random.Random(1), ""
    for sample in "ab":
        reads = {f"{sample}{number}": "".join(generator.choices("ACGT", k=60)) for number in range(12)}
        Path(f"{sample}.fa").write_text("".join(f">{name}\n{bases}\n" for name, bases in reads.items()))
        result += "".join(f"{name} {bases.count('G') + bases.count('C')}\n" for name, bases in reads.items())
    return result


def launch(lab, tool):
    env = {}
    if tool == "snakemake":
        env = snakemake_environment()
    elif tool in ("parsl", "toil"):
        env = {"PATH": f"{TOOLS}/slurm-tools/bin:{lab.env['PATH']}"}
    elif tool == "cromwell":
        env = {"PATH": f"{TOOLS}/cromwell/bin:{lab.env['PATH']}", "SHARED": str(Path.cwd())}
    return lab.spawn("env", *COMMANDS[tool].split(), env=env, merge=True)


def starts(lab, sample):
    """Return the job ID and the host of each run of this sample."""
    return [line.split() for line in lab.read(f"{sample}.starts").splitlines()]


def interrupt(lab, driver, case, reboots):
    until(lambda: Path("blocked").exists() or driver.poll() is not None, "sample b has a partial output")
    require(Path("blocked").exists(), "the tool exited before sample b had started")
    same(len(lab.read("b.gc").splitlines()), 4)
    (job, host), = starts(lab, "b")
    if case == "cancel":
        lab.shell(f"scancel {job}")
    else:
        lab.agents[host].kill()
    lab.shell("flock alive true")  # The step has ended.
    if case == "kill" and reboots:
        lab.boot(host)
    elif case == "kill":  # The job has an extended lease. The command fails while the worker still counts as online.
        as_admin = dict.fromkeys(("DTSS_URL", "DTSS_CA", "DTSS_TOKEN"))
        until(lambda: lab.spawn("dtss", "workers", "forget", host, env=as_admin).wait() == 0, "the worker is forgotten")


def pipeline(lab, tool, case, reboots):
    expected = write_samples()
    if case != "whole":
        lab.write("fault", case)
    driver = launch(lab, tool)
    if case in ("cancel", "kill"):
        interrupt(lab, driver, case, reboots)
    status = driver.wait()
    until(lambda: not lab.shell("squeue -h").stdout, "no job is left")

    # Dask itself repeats the functions of a lost worker. Nothing else may run twice. A cancelled worker may or may not
    # report the error of its function before it exits.
    recovers = tool == "dask" and (case == "kill" or case == "cancel" and status == 0)
    same(len(starts(lab, "b")), 2 if recovers else 1)
    same(sorted(starts(lab, sample)[0][1] for sample in "ab"), list(WORKERS))
    if case == "whole" or recovers:
        same((status, lab.read("result")), (0, expected))
    else:
        require(status != 0 and not Path("result").exists(), f"status {status}, with the result {lab.read('result')!r}")
    if case != "whole" and tool not in OWN_STATES.get(case, ()):
        same(lab.shell(f"sacct -nXP -o State -j {starts(lab, 'b')[0][0]}").stdout.split()[0], FINAL_STATES[case])
    if tool == "snakemake" and case != "whole":
        # Snakemake skips a rule whose output exists, so a second run could mistake the partial output for a whole one.
        same((launch(lab, tool).wait(), lab.read("result")), (0, expected))


def run_script(lab, tool, script, expected):
    status = lab.spawn(TOOLS / tool / "bin/python", script, merge=True).wait()
    same((status, lab.read("result")), (0, expected))


def run_case(name, is_all):
    tool, case = name.split(":")
    set_wait_limit(WAIT_S)
    shutil.copytree(HERE / "workloads", ".", dirs_exist_ok=True)
    with Lab(slots=1) as lab:
        try:
            lab.start()
            if name in SCRIPTS:
                run_script(lab, *SCRIPTS[name])
            else:
                pipeline(lab, tool, case, reboots=not is_all)
        except BaseException:
            print(lab.shell(SHOW_LOGS).stdout)
            raise


def run_cases(arguments):
    options = ["--all"] * ("--all" in arguments)
    wanted = set(arguments) - {"--all"} or {"guide", *([*COMMANDS, *SCRIPTS] if options else QUICK_TOOLS)}
    pipelines = [f"{tool}:{case}" for case in (*FINAL_STATES, "whole") for tool in COMMANDS
                 if f"{tool}:{case}" not in OMITTED]
    names = [*SCRIPTS, *pipelines, "guide"]
    unknown = wanted - {*names, *COMMANDS}
    require(not unknown, f"unknown tools or cases: {unknown}")

    def run(name):
        script = [HERE / "chapter.py"] if name == "guide" else [HERE / "run.py", "--case", name]
        status, output, seconds = isolated(*script, *options, seconds=CASE_LIMIT_S)
        print(f"{output if status else ''}slurm {name}: {'FAILED' if status else 'ok'} in {seconds:.0f} s", flush=True)
        return status != 0

    with ThreadPoolExecutor(CONCURRENT_CASES) as pool:
        failures = list(pool.map(run, [name for name in names if wanted & {name, name.split(":")[0]}]))
    print(f"slurm cases={len(failures)} failures={sum(failures)}")
    return any(failures)


if __name__ == "__main__":
    if sys.argv[1:2] == ["--case"]:
        run_case(sys.argv[2], "--all" in sys.argv)
    else:
        sys.exit(run_cases(sys.argv[1:]))
