# SPDX-License-Identifier: MIT
"""What sbatch reserves, the fields of the listings, scontrol update and seff. Run it with pytest."""
import os
import re

import pytest
from commands import GATE, Lab
from harness import until


@pytest.fixture
def lab(tmp_path):
    with Lab(tmp_path) as lab:
        yield lab


def add_worker(lab, name, cpus, memory, *options):
    lab.scheduler.agent(name, "--resource", f"cpu={cpus}000", "--resource", f"memory={memory}", *options)
    until(lambda: name in [w["name"] for w in lab.scheduler.call("/workers")["workers"]], "the agent is there")


def warnings(lab, *options):
    """Return what sbatch prints on a terminal."""
    reader, terminal = os.openpty()
    lab.spawn("sbatch", "-H", "--wrap", "true", *options, stderr=terminal).finish()
    os.write(terminal, b"end\n")
    os.close(terminal)
    with open(reader) as lines:
        return "".join(iter(lines.readline, "end\n"))


def test_whole_nodes_are_sized_by_the_smallest_worker_that_fits(lab):
    add_worker(lab, "small", 2, "1G", "--queues", "default")
    add_worker(lab, "big", 8, "4G", "--queues", "default,long", "--tags", "fast", "--resource", "gpu=4")
    for options in "", "-C fast", "-w big", "-G 1", "-c 3", "-p long", "-p none,long":
        resources = lab.task(f"--mem=0 --exclusive {options}")["resources"]
        expected = (8000, 4 << 30) if options else (2000, 1 << 30)
        assert (options, resources["cpu"], resources["memory"]) == (options, *expected)
    assert lab.task("--mem-per-cpu=0")["resources"]["memory"] == 1 << 30
    assert [lab.task(f"-p {names}")["queue"] for names in ("none,long,default", "none,other")] == ["long", "none"]
    assert [lab.task(f"-C '{names}'")["tags"] for names in ("none|fast", "none|other")] == [["fast"], ["none"]]
    assert "--partition=long" in lab.task("-p none,long")["argv"]
    assert warnings(lab, "--mem=0", "--exclusive", "-p", "long") == ""


def test_an_option_without_slurms_effect_is_reported_on_a_terminal(lab):
    for option in ("--mem=0", "--exclusive", "--licenses=matlab:2", "--partition=a,b",
                   "--constraint=a|b", "--chdir=missing"):
        assert "sbatch: warning: " + option.split("=")[0] in warnings(lab, option)
        assert lab.shell(f"sbatch '{option}' --wrap true").stderr == ""


def test_a_deleted_directory_is_reported_with_its_cause(lab):
    error = lab.shell("mkdir gone; cd gone; rmdir ../gone; sbatch --wrap true", status=1).stderr
    assert "cannot determine the current directory: No such file or directory" in error


def test_gpu_types_add_up_within_one_option(lab):
    cases = {"--gres=gpu:a:2,gpu:b:1": (3, ["a", "b"]), "--gpus=a:2,b:1": (3, ["a", "b"]), "--gres=gpu": (1, []),
             "--gres=gpu:2080ti": (1, ["2080ti"]), "--gres=gpu:3090:2": (2, ["3090"]), "--gres=gpu:2,gpu:2": (2, []),
             "--gres=gpu:2 --gpus=2": (2, []), "-n 2 --gpus-per-task=2": (4, []), "--gres=gpu:0": (None, [])}
    for options, expected in cases.items():
        task = lab.task(options)
        assert (options, task["resources"].get("gpu"), task.get("tags", [])) == (options, *expected)
    for gres in "gpu:2x", "gpu:1.5", "disk:10GB":
        assert "expected a number" in lab.error(f"sbatch --gres={gres} --wrap true")


def test_brackets_and_comments(lab):
    task = lab.task("'--array=[0-32]%20'")
    assert (task["array"], task["max_active"]) == ("0-32", 20)
    assert "indices" in lab.error("sbatch '--array=[1-2' --wrap true")
    lab.write("job", "#!/bin/sh\n#SBATCH --mem=4G# it's a note\n#SBATCH -J C# --comment=a#b\n")
    lab.shell(f"squeue -h -o '%m %j %k' -j {lab.sbatch('job')}", "4G C# a#b\n")
    lab.shell("scontrol show hostnames 'r[1-2]n[08-09],x' | xargs", "r1n08 r1n09 r2n08 r2n09 x\n")
    assert "at most" in lab.error("scontrol show hostnames 'a[1-999]b[1-999]c[1-999]'")


def test_listings_have_slurms_other_fields(lab):
    lab.add_agent("w1", "--resource", "gpu=4")
    lab.sbatch(f"--gres=gpu:3 --mem=1500M --wrap '{GATE}'")
    lab.sbatch("-b 2100-01-02 --mem=2G --wrap true")
    lab.reaches(1, "RUNNING")
    lab.shell("sacct -XP -j 1,2 --units=g -o reqmem,maxvmsize,AveRSS,SubmitLine",
              "ReqMem|MaxVMSize|AveRSS|SubmitLine\n1.46G|||\n2G|||\n")
    assert lab.out("squeue -h --start").split()[::5] == ["2", "2100-01-02T00:00:00"]
    lab.shell("squeue -j 1 -o '%i|%g'; squeue -hj 1 -O gres:", "JOBID|GROUP\n1|\ngres:gpu:3\n")
    lab.shell("sinfo -o '%n|%e'; sinfo -hO gresused:", "HOSTNAMES|FREE_MEM\nw1|\ngpu:3\n")
    for command in "sacct --units=X", "sacct --units=", "sacct -o bogus", "squeue -O bogus", "sinfo -o %i":
        lab.error(command)


def test_update_changes_a_job(lab):
    lab.add_agent()
    lab.sbatch(f"-t 10 --wrap '{GATE}'")
    lab.reaches(1, "RUNNING")
    for words, limit in [("JobId=1 TimeLimit=1-0", "1-00:00:00"), ("job 1 timelimit=20", "20:00"),
                         ("job=1 TimeLimit=+5", "25:00"), ("TimeLimit-=0:10:00 jobid=1", "15:00")]:
        lab.shell(f"scontrol update {words}; squeue -hj 1 -o %l", limit + "\n")
    lab.sbatch("-b now+1hour --wrap true")
    for words in ["", "JobId=1", "TimeLimit=5", "JobId=1 TimeLimit=UNLIMITED", "JobId=1 TimeLimit=-15", "JobId",
                  "JobId=1 TimeLimit=5 Bogus=1", "JobId=1 TimeLimit=5 Priority=x", "JobId=1 TimeLimit=5 State=DRAIN",
                  "JobId=2 TimeLimit=+5", "JobId=2 Priority+=5"]:
        lab.error(f"scontrol update {words}")
    lab.shell("squeue -hj 1 -o %l; scontrol update JobId=2 Priority=7; squeue -hj 2 -o %Q", "15:00\n7\n")
    lab.shell("scontrol update JobId=2 Priority=0; squeue -hj 2 -o %r", "JobHeldUser\n")
    assert lab.shell("scontrol update JobId=99 Priority=1", status=1).stderr
    array = lab.sbatch("-H -a 1-3 -t 5 --wrap true")
    lab.shell(f"scontrol update JobId={array} TimeLimit=+1 Priority=3; squeue -hj {array} -o '%l %Q'", "6:00 3\n")


def test_update_drains_and_resumes_nodes(lab):
    for name in "w1", "w2":
        lab.add_agent(name)
    for words in "State=DRAIN", "State=DOWN Reason=x", "Reason=x", "State=RESUME Reason=x":
        assert "State=DRAIN" in lab.error(f"scontrol update NodeName=w1 {words}")
    assert lab.shell("scontrol update NodeName=w9 State=RESUME", status=1).stderr
    lab.shell("scontrol update 'NodeName=w[1-2]' State=drain Reason='a \"b\"=c'; sinfo -ho '%N %T %E'",
              'w1,w2 drained a "b"=c\n')
    lab.shell("scontrol update NodeName=w2 State=RESUME; sinfo -ho '%N %T'", "w1 drained\nw2 idle\n")


def test_seff_compares_use_and_reservation(lab):
    job = lab.sbatch("-c 2 --mem=1G --wrap 'sleep 1'")
    assert "No usage is recorded" in lab.out(f"seff {job}")
    lab.add_agent()
    lab.reaches(job, "COMPLETED")
    text, attempt = lab.out(f"seff {job}"), lab.scheduler.call(f"/tasks/{job}")["attempts"][0]
    assert "State: COMPLETED (exit code 0)\nCores: 2\n" in text
    assert f"Memory Efficiency: {100 * attempt['peak_memory'] / (1 << 30):.2f}% of 1024.00 MB\n" in text
    seconds = int(lab.account(job, "cputimeraw")[0])
    share = float(re.search(r"CPU Efficiency: ([\d.]+)% of 00:", text)[1])
    assert share == pytest.approx(attempt["cpu_ms"] / 10 / seconds, abs=0.01)
    assert "Invalid job id" in lab.error("seff 99") and "one job" in lab.error("seff")


def test_interactive_sessions_are_refused(lab):
    for command in "salloc -n 1", "srun --pty bash":
        assert "no interactive sessions" in lab.error(command)


def test_an_agent_reports_less_than_one_cpu(lab):
    lab.scheduler.agent("w1", "--resource", "cpu=64", log="w1").prints("cpu=64 is less than one CPU")
