# SPDX-License-Identifier: MIT
"""The environment of a job, and the tasks, CPUs and GPUs of its steps. Run it with pytest."""
import pytest
from commands import GATE, Lab
from harness import until


@pytest.fixture
def lab(tmp_path):
    with Lab(tmp_path) as lab:
        lab.env.pop("TMPDIR", None)
        lab.add_agent("w1", "--resource", "gpu=4")
        yield lab


def job(lab, options, script, variables=""):
    """Return the output of a job that succeeds."""
    lab.write("job.sh", f"#!/bin/sh\n{script}\n")
    lab.shell(f"{variables} sbatch -W -o out {options} job.sh")
    return lab.read("out")


def test_a_cleanup_in_tmpdir_spares_the_home_directory(lab):
    name = f"{lab.path.name}-{lab.scheduler.url.split(':')[-1]}"
    lab.write(name, "precious")
    assert job(lab, "", f"cd $TMPDIR; touch {name}; rm {name}; pwd") == "/tmp\n"
    assert lab.read(name) == "precious"


def test_tmpdir_is_the_submitters_if_it_is_usable(lab):
    lab.shell("mkdir old; touch file; chmod +x file")
    script = "printenv TMPDIR; srun --export=NONE /usr/bin/printenv TMPDIR; TMPDIR=own srun printenv TMPDIR"
    for name, is_usable in {"old": True, "new": True, "file": False, "no/parent": False}.items():
        expected = str(lab.path / name) if is_usable else "/tmp"
        assert job(lab, "", script, f"TMPDIR=$PWD/{name}").split() == [expected, expected, "own"]
    lab.shell("TMPDIR=$PWD/old srun printenv TMPDIR", f"{lab.path}/old\n")


GPUS = "sh -c 'echo $SLURM_PROCID:$CUDA_VISIBLE_DEVICES'"
# "sh hold FILE N" notes its GPUs and the number of running steps, and ends once N steps have done so.
HOLD = """\
    mkdir -p running; touch running/$$; echo $(ls running | wc -l) $CUDA_VISIBLE_DEVICES >>$1
    until [ $(wc -l <$1) -ge $2 ]; do sleep 0.05; done; rm running/$$
    """


def held(lab, options, step, count, at_once, variables="", launcher=""):
    """Run steps in the background. Return the most that ran together, and the GPUs of each."""
    lab.write("hold", HOLD)
    lab.write("steps", f"rm -f seen; for i in $(seq {count}); do {step} sh hold seen {at_once} & done; wait")
    assert job(lab, options, f"{launcher} sh steps", variables) == ""
    lines = [line.split() for line in lab.read("seen").splitlines()]
    assert len(lines) == count
    return max(int(line[0]) for line in lines), ["".join(line[1:]) for line in lines]


def test_each_task_has_its_rank_its_label_and_the_input(lab):
    show = "sh -c 'read word; printf \"$word $SLURM_PROCID $SLURM_LOCALID $SLURM_NTASKS\"'"
    expected = ["0: in 0 0 2", "1: in 1 1 2"]
    assert sorted(job(lab, "-n2", f"echo in | srun -l --cpu_bind=none {show}").splitlines()) == expected
    assert sorted(lab.out(f"echo in | srun -n2 -l {show}").splitlines()) == expected
    script = "echo in | srun -l -i 1 cat; seq 100000 | srun sh -c '[ $SLURM_PROCID = 1 ] || wc -l'"
    assert job(lab, "-n2", script) == "1: in\n100000\n"


def test_tasks_share_a_file_by_whole_lines_or_have_their_own(lab):
    lab.write("shared", "old\n")
    job(lab, "-n4", "srun -o shared seq 20000; srun -o own-%2t printenv SLURM_PROCID; srun sh -c 'sleep 600 &'")
    assert sorted(map(int, lab.read("shared").split())) == sorted([*range(1, 20001)] * 4)
    assert [lab.read(f"own-0{rank}") for rank in range(4)] == ["0\n", "1\n", "2\n", "3\n"]


def test_a_step_ends_as_its_worst_task(lab):
    first = "sh -c '[ $SLURM_PROCID = 0 ] && {}; {}'".format
    steps = {f"{first('exit 3', 'exit 1')}": 3, f"{first('kill $$', 'exit 200')}": 143,
             f"-K {first('exit 3', 'sleep 600')}": 143, f"--wait=1 {first('exit 0', 'sleep 600')}": 137,
             f"-K0 {first('touch a && exit 3', 'until [ -e a ]; do sleep 0.05; done; exit 4')}": 4,
             "-n3 true": 1, "-n3 -O true": 0, "-n1 -c3 true": 0, "--gpus-per-task=1 true": 1, "--wait=x true": 1}
    out = job(lab, "-n2", "\n".join(f"srun {step} 2>>err; echo $?" for step in steps))
    assert [int(status) for status in out.split()] == list(steps.values())
    assert "task 0 exited with status 3" in lab.read("err") and "asks for 3 CPUs, but only 2" in lab.read("err")
    lab.shell(f"srun -n2 -K {first('exit 3', 'sleep 600')}", status=143)
    assert "limit is 512" in lab.error("srun -n513 true")


def test_a_signal_to_srun_reaches_every_task(lab):
    # The signal goes to the process group. If it killed a foreground command such as touch, sh would report that.
    lab.write("catch", "trap 'echo caught; exit 0' USR1; : >ready$SLURM_PROCID; sleep 600 & wait")
    script = "srun sh catch & until [ -e ready0 -a -e ready1 ]; do sleep 0.05; done; kill -USR1 $!; wait $!"
    assert job(lab, "-n2", script) == "caught\ncaught\n"


def test_tasks_are_bound_to_gpus(lab):
    for options, step, expected in [
            ("--gpus=2 --ntasks-per-gpu=2", "", "0:0 1:0 2:1 3:1"), ("--gpus=2 --ntasks-per-gpu=2", "-n1", "0:0,1"),
            ("-n3 --ntasks-per-gpu=1", "", "0:0 1:1 2:2"), ("--gpus=2", "--ntasks-per-gpu=1 -O", "0:0 1:1"),
            ("-n2 --gpus-per-task=2", "", "0:0,1 1:2,3"), ("--gpus=2 --gpus-per-task=1", "", "0:0 1:1"),
            ("-n2 --gres=gpu:2", "", "0:0,1 1:0,1"), ("-n2 --gpus=4 --gpu-bind=single:1", "", "0:0 1:1"),
            ("-n2 --gpus=4", "--gpu-bind=verbose,map_gpu:3,1", "0:3 1:1"), ("--gpus=2", "--gres=none", "0:")]:
        assert (options, sorted(job(lab, options, f"srun {step} {GPUS}").split())) == (options, expected.split())
    assert sorted(lab.out(f"srun -n2 --gpus-per-task=1 {GPUS}").split()) == ["0:0", "1:1"]


def test_parallel_steps_get_their_own_gpus(lab):
    most, gpus = held(lab, "-n8 --gpus=4", "srun --exclusive -n1 --gres=gpu:1", 8, 4)
    assert (most, sorted(gpus[:4])) == (4, list("0123"))
    for step, launcher in ("srun -n1 -G1", ""), ("srun --exact -n1 -G1", "srun -n1"):
        most, gpus = held(lab, "--gpus=4", step, 6, 6, launcher=launcher)
        assert (most, set(gpus)) == (6, set("0123"))
    assert held(lab, "-n2 --gpus=2", "srun --exclusive -n1", 2, 2) == (2, ["0,1", "0,1"])
    assert held(lab, "-n2 --gpus=2", "CUDA_VISIBLE_DEVICES=1 srun --exact -n1 -G1", 2, 2) == (2, ["1", "1"])


def test_with_slurms_rule_only_nested_and_overlapping_steps_start_at_once(lab):
    rule = "DTSS_SLURM_STEPS=wait"
    for step, launcher, at_once in ("-c1", "", 2), ("", "", 1), ("--overlap", "", 6), ("-c1", "srun -n1", 6):
        assert held(lab, "-n2", f"srun -n1 {step}", 6, at_once, rule, launcher)[0] == at_once
    assert "expected \"wait\"" in lab.error("DTSS_SLURM_STEPS=yes sbatch --wrap true")


def test_a_step_that_waits_ignores_one_that_does_not(lab):
    server = "srun -G1 sh -c 'touch up; until [ -e go ]; do sleep 0.05; done' &"
    script = f"{server} until [ -e up ]; do sleep 0.05; done; srun --exact -G1 {GPUS}; srun --exact -G2 touch go; wait"
    assert job(lab, "--gpus=2", script) == "0:1\n"


def test_a_step_that_is_larger_than_its_job_does_not_wait(lab):
    server = "srun --exact -c3 sh -c 'touch up; until [ -e go ]; do sleep 0.05; done' &"
    job(lab, "-c2", f"{server} until [ -e up ]; do sleep 0.05; done; srun --exact -c3 touch go; wait")


def test_a_value_that_release_0_6_ignored_does_not_stop_a_step(lab):
    steps = ["srun -K=1", "srun --kill-on-bad-exit=true", "SLURM_KILL_BAD_EXIT=yes srun", "SRUN_CPUS_PER_TASK=0 srun",
             "srun -n1 --ntasks-per-gpu=", "srun --cpus-per-gpu=0"]
    out = job(lab, "--gpus=2", "".join(f"{step} echo ran\n" for step in steps))
    assert out.count("ran\n") == out.count("ignoring the invalid value") == len(steps)
    assert job(lab, "--gpus=2", f"srun --gres=tmp:10G {GPUS}; srun --gres=gpu:1,tmp:10G {GPUS}") == "0:0,1\n0:0\n"
    assert job(lab, "--gpus=", f"srun --gpus= {GPUS}") == "0:0\n"
    lab.shell("srun --kill-on-bad-exit=true echo ran 2>/dev/null", "ran\n")


def test_a_step_says_why_it_waits(lab):
    server = "srun -n1 sh -c 'touch up; until grep -q overlap out; do sleep 0.05; done' &"
    script = f"{server} until [ -e up ]; do sleep 0.05; done; srun -n1 echo client; wait"
    notice, client = job(lab, "-n2", script, "DTSS_SLURM_STEPS=wait").splitlines()
    assert notice.startswith("srun: step 1 waits for CPUs or GPUs") and client == "client"


def test_a_step_describes_its_share(lab):
    names = "GPUS_ON_NODE CPUS_PER_GPU MEM_PER_GPU STEP_GPUS CPUS_PER_TASK CPUS_ON_NODE".split()
    show = "sh -c 'echo " + "/".join(f"$SLURM_{name}" for name in names) + "'"
    script = f"{show}; srun -c2 -G1 {show}; srun -G1 {show}; srun sh -c 'test $SLURM_STEP_NODELIST = $SLURMD_NODENAME'"
    out = job(lab, "--gpus=2 --cpus-per-gpu=3 --mem-per-gpu=1G", script)
    assert out.split() == ["2/3/1024///6", "1/3/1024/0/2/2", "1/3/1024/0//3"]


def test_the_output_reports_a_stop_before_the_script_ends(lab):
    lab.sbatch(f"--wrap \"trap '' TERM; echo run; {GATE}\"")
    until(lambda: lab.read("slurm-1.out"), "the job runs")
    lab.shell("scancel 1")
    until(lambda: "job 1 was stopped" in lab.read("slurm-1.out"), "the output has the notice")
    lab.shell("touch go")


def link_program(lab, library):
    """Build bin/direct and bin/indirect, which link this library. It creates the file "ran" when it is loaded."""
    lab.write("library.c", '#include <stdio.h>\n__attribute__((constructor)) void note(void) { fopen("ran", "w"); }\n')
    lab.write("main.c", '#include <stdio.h>\nint main(void) { return puts("copy") < 0; }\n')
    lab.write("solver.c", "int solver;\n")
    cc = "cc -Wl,--no-as-needed,-rpath,$PWD"
    lab.shell(f"mkdir -p bin && cc -shared -fPIC -Wl,-soname,{library} -o {library} library.c && "
              f"{cc} -shared -fPIC -Wl,-soname,libsolver.so -o libsolver.so solver.c {library} && "
              f"{cc} -o bin/direct main.c {library} && {cc} -o bin/indirect main.c libsolver.so")


@pytest.mark.parametrize("library", ["libmpi.so.40", "libmpich.so.12", "libmpi_abi.so.1"])
def test_several_tasks_of_an_mpi_program_are_refused_without_running_it(lab, library):
    link_program(lab, library)
    lab.shell("mkdir -p decoy/direct")
    steps = ["srun bin/direct", "srun bin/indirect", "PATH=decoy:bin:$PATH srun direct", "srun -D bin ./direct",
             "srun --export=PATH=$PWD/bin direct", "srun --ntasks-per-node=2 bin/direct",
             "srun --ntasks-per-gpu=1 bin/direct", "SLURM_MPI_TYPE=pmix srun bin/direct",
             "srun env A=1 timeout -s INT 20 bin/direct", "srun /usr/bin/nice -n 1 bin/indirect"]
    out = job(lab, "-n2 --gpus=2", "".join(f"{step}; echo status $?\n" for step in steps))
    assert out.count(f"links {library}") == out.count("mpiexec -n 2") == out.count("status 1\n") == len(steps), out
    for options in "-n2", "--gpus=2 --gpus-per-task=1":
        assert "mpiexec -n 2 bin/direct" in lab.error(f"srun {options} bin/direct")
    assert not list(lab.path.glob("**/ran"))


def test_an_mpi_program_runs_as_one_task_or_as_copies_on_request(lab):
    link_program(lab, "libmpi.so.12")
    script = "srun -n1 bin/direct; srun --mpi=none bin/direct; SLURM_MPI_TYPE=none srun bin/direct"
    assert job(lab, "-n2", script) == "copy\n" * 5
    assert lab.out(script.replace("srun ", "srun -n2 ")) == "copy\n" * 5
    assert (lab.path / "ran").exists()


def test_other_programs_are_not_taken_for_mpi_programs(lab):
    link_program(lab, "libmpir.so.23")
    assert job(lab, "-n2", "srun bin/direct; SLURM_MPI_TYPE=pmix srun bin/indirect") == "copy\n" * 4
    link_program(lab, "libmpi.so.12")
    assert job(lab, "-n2", "srun nice basename bin/direct") == "direct\n" * 2
    assert job(lab, "-n2", "srun missing 2>/dev/null; echo $?") == "127\n"


# How MPI_Init() of each library decides that it is not a singleton, and then fails without a process manager.
MPI_INITS = {"MPICH": 'test -z "$PMI_FD" || { echo cmd=init >&$PMI_FD; read -r response <&$PMI_FD; }',
             "Open MPI": 'test -z "$PMIX_NAMESPACE" || test -n "$PMIX_RANK"'}


@pytest.mark.parametrize("library", MPI_INITS)
def test_an_mpi_program_behind_a_wrapper_fails_instead_of_running_as_rank_0(lab, library):
    lab.write("wrapper", f"set -e\n{MPI_INITS[library]}\necho rank 0 of 1\n")
    out = job(lab, "-n2", "srun bash wrapper; echo status $?")
    assert "rank 0" not in out and out.endswith("status 1\n"), out
    assert ("mpiexec -n 2" in out) == (library == "MPICH")
    assert job(lab, "-n2", "srun -n1 bash wrapper; srun --mpi=none bash wrapper") == "rank 0 of 1\n" * 3
