# SPDX-License-Identifier: MIT
"""Slurm's commands on a real scheduler and agent. Run it with pytest."""
import calendar
import contextlib
import os
import pwd
import re
import shutil
import socket
import tempfile
import time
from pathlib import Path

import pytest
from harness import BUILD, SOURCE, Proxy, Scheduler, Site, until

USER = pwd.getpwuid(os.getuid()).pw_name
GATE = "until [ -e go ]; do sleep 0.05; done"


class Lab(Site):
    """A scheduler, whose agents have 8 CPUs. The commands are found on the PATH."""

    def __init__(self, path, token=None):
        env = {name: value for name, value in os.environ.items() if not name.startswith(("DTSS_", "SLURM", "SBATCH"))}
        super().__init__(path, {**env, "PATH": f"{BUILD}/slurm:{env['PATH']}", "HOME": str(path), "TZ": "UTC"})
        self.scheduler = Scheduler("memory", "", *["--open-loopback"] * (not token), site=self, token=token)
        self.env["DTSS_URL"] = self.scheduler.url

    def add_agent(self, name="w1", *options, grace=30, **how):
        agent = self.scheduler.agent(name, "--slots", 8, "--grace", grace, "--tags", "fast", "--resource", "cpu=8000",
                                     "--resource", "memory=8G", *options, **how)
        until(lambda: name in [w["name"] for w in self.scheduler.call("/workers")["workers"]], "the agent is there")
        return agent

    def out(self, script, status=0):
        return self.shell(script, status=status).stdout

    def error(self, script):
        result = self.shell(script, "", status=1)
        assert ": error: " in result.stderr
        return result.stderr

    def sbatch(self, arguments):
        return int(self.out(f"sbatch --parsable {arguments}"))

    def task(self, arguments):
        return self.scheduler.call(f"/tasks/{self.sbatch('--hold --wrap true ' + arguments)}")

    def account(self, job, fields="state"):
        return self.out(f"sacct -nXP -j {job} -o {fields}").split()

    def reaches(self, job, *lines, fields="state"):
        until(lambda: self.account(job, fields) == list(lines), lambda: f"{self.account(job, fields)} is {lines}")


@pytest.fixture
def idle(tmp_path):
    with Lab(tmp_path) as lab:
        yield lab


@pytest.fixture
def lab(idle):
    idle.add_agent()
    return idle


def test_the_manual_lists_each_option_as_the_table_decides(idle):
    manual = (SOURCE / "man/dtss-slurm.1").read_text()
    for title in "Supported", "Without effect", "Refused":
        helps = [re.search(rf"\n{title}:\n((  .*\n)+)", idle.out(f"{name} --help"))[1] for name in ("sbatch", "srun")]
        listed = re.search(rf"\n\.It {title}\n([^.]+)\.\n", manual)[1]
        assert set(re.findall(r"[\w-]+", listed)) == set(re.findall(r"--([\w-]+)", " ".join(helps)))
    for name in "sbatch srun squeue sacct scancel sinfo scontrol".split():
        assert idle.out(f"{name} --version").startswith("libdtss ")


def test_times_and_sizes_have_slurms_spellings(idle):
    minutes = {"5": 5, "1:01": 2, "0:90": 2, "1:30:00": 90, "0-04:00": 240, "2-3": 3060, "1-0:0:1": 1441, "0": 0,
               "UNLIMITED": 0}
    for text, expected in minutes.items():
        assert (text, idle.task(f"-t {text}").get("timeout_ms", 0)) == (text, expected * 60000)
    for text, mib in {"100": 100, "1GB": 1024, "2g": 2048, "1025K": 2, "1T": 1 << 20, "0": 0}.items():
        assert (text, idle.task(f"--mem={text}")["resources"].get("memory", 0)) == (text, mib << 20)
    assert idle.task("-b 2100-01-02T03:04")["not_before"].startswith("2100-01-02T03:04:00")
    assert idle.task("-b '12/31/60'")["not_before"].startswith("2060-12-31T00:00:00")
    start = time.time()
    for text, hours in {"now+2hours": 2, "now+3day": 72}.items():
        instant = calendar.timegm(time.strptime(idle.task(f"-b {text}")["not_before"][:19], "%Y-%m-%dT%H:%M:%S"))
        assert start - 1 <= instant - hours * 3600 <= time.time()
    for text, time_of_day in {"tomorrow": "00:00", "'tomorrow 4:30 PM'": "16:30", "2100-01-02-05:06": "05:06"}.items():
        assert idle.task(f"-b {text}")["not_before"][11:16] == time_of_day


def test_options_become_task_fields(idle):
    task = idle.task("-n 2 -c 3 --mem-per-cpu 100 --gres=gpu:a100:2,disk -C 'a&b' -p long -w ws1 -x 'n[08-09]' --nice")
    assert task["resources"] == {"cpu": 6000, "memory": 600 << 20, "gpu": 2, "disk": 1}
    assert (task["queue"], task["priority"], task["no_requeue"]) == ("long", -100, True)
    assert task["tags"] == ["a", "a100", "b", "dtss:on:ws1"] and task["avoid_tags"] == ["dtss:on:n08", "dtss:on:n09"]
    task = idle.task("-a 9,1-5:2,3%2 --requeue --mail-type=END -d singleton,afterok:1,afternotok:1")
    assert (task["array"], task["max_active"], task["singleton"]) == ("1,3,5,9", 2, True)
    assert sorted(task["after_when"]) == ["notok", "ok"] and not task.get("no_requeue")
    assert idle.task("--gpus 2 --ntasks-per-gpu 1 -c 3")["resources"] == {"cpu": 6000, "gpu": 2}
    idle.add_agent()
    assert idle.task("--exclusive")["resources"] == {"cpu": 8000}


@pytest.mark.parametrize("group", [
    {"-N 2": "one machine", "-w a,b": "one machine", "--switches=1": "one machine", "--reservation=x": "not supported",
     "--bogus": "--help", "-M other": "only cluster", "-C 'a|b&c'": "joined by &"},
    {"-t 1h": "MINUTES", "-t 1-": "MINUTES", "--mem=1.5G": "whole number", "-c 0": "a number", "-a 5-1": "indices",
     "-a 1-3%x": "limit", "-b soon": "a time", "--signal=FOO": "SIGNAL", "-d afterok:": "Invalid job id",
     "-d afterok:1?afterok:2": "without ?", "-d afterok:77": "submission failed", "script": "quote the whole"}])
def test_bad_options_submit_nothing(idle, group):
    for options, words in group.items():
        assert words in idle.error(f"sbatch --wrap true {options}")
    scripts = {"": "is empty", "echo": "#!", r"#!/bin/sh\n#SBATCH hetjob": "hetjob", r"#!\0": "text"}
    for script, words in scripts.items():
        assert words in idle.error(f"printf '{script}' | sbatch")
    assert "one machine" in idle.error("srun -N 2 true") and "MPI" in idle.error("srun --mpi=pmix true")
    assert idle.scheduler.call("/tasks")["tasks"] == []


def test_a_script_is_copied_and_its_directives_yield_to_variables_and_options(lab):
    script = b"""\xef\xbb\xbf#!/bin/bash
#SBATCH -J 'a b;$(touch x)' --mem=1G # a comment
\n# caf\xe9 100%41
#SBATCH --output=logs/%x-%3j.out -e %j.err -c 1 -A script -p script
echo "$SLURM_JOB_NAME|$1|$SLURM_CPUS_PER_TASK|$SLURM_JOB_ACCOUNT|$SLURM_MEM_PER_CPU|$SLURM_MEM_PER_NODE|$SEED|$PWD"
#SBATCH --bogus
grep -ac '100%41' "$0" >&2; command -v squeue >&2; umask >&2; echo "${DTSS_SLURM_SCRIPT-hidden}" >&2
"""
    (lab.path / "job.sh").write_bytes(script.replace(b"\n", b"\r\n"))
    lab.shell("umask 027; SEED=4 SBATCH_ACCOUNT=env SBATCH_PARTITION=env sbatch -H -c2 -pq --mem-per-cpu=5 job.sh -x",
              "Submitted batch job 1\n")
    lab.shell("rm job.sh; scontrol release 1")
    lab.reaches(1, "COMPLETED|q", fields="state,partition")
    assert lab.read("logs/a b;$(touch x)-001.out") == f"a b;$(touch x)|-x|2|env|5||4|{lab.path}\n"
    assert lab.read("1.err") == f"2\n{BUILD}/slurm/squeue\n0027\nhidden\n"
    assert "StdOut=" + str(lab.path / "logs/a b;$(touch x)-001.out") in lab.out("scontrol show job 1")
    assert "a b;" in lab.scheduler.dtss("ls")


def test_a_script_with_lf_line_endings_keeps_a_cr_and_any_other_byte(lab):
    (lab.path / "job.sh").write_bytes(b"#!/bin/sh\ncat >data <<END\na\r\nEND\nexit\n\xff\xfe\r\x8b")
    lab.shell("sbatch -W <job.sh")
    assert (lab.path / "data").read_bytes() == b"a\r\n"


def test_a_login_shell_finds_the_commands(lab):
    lab.write(".bash_profile", "PATH=/usr/bin:/bin")
    lab.write("job.sh", "#!/bin/bash -l\nsrun echo 'a  b'")
    lab.shell("sbatch -W job.sh")
    assert lab.read("slurm-1.out").endswith("a  b\n")


def test_warnings_go_only_to_a_terminal(idle):
    assert idle.shell("sbatch --mail-type=END --wrap true").stderr == ""
    reader, terminal = os.openpty()
    idle.spawn("sbatch", "--mail-type=END", "--wrap", "true", stderr=terminal).finish()
    os.close(terminal)
    with open(reader, "rb") as lines:
        assert b"no mail" in lines.readline() and b"worker" in lines.readline()


def test_export_selects_the_variables(lab):
    for export, expected in {"NONE": "||", "ALL,C=3": "1|2|3", """A,C='"x,y"'""": "1||x,y"}.items():
        lab.shell(f"A=1 B=2 sbatch -W -o out --export={export} --wrap 'echo \"$A|$B|$C\"; srun true'")
        assert lab.read("out") == expected + "\n"


def test_ends_have_slurms_states_and_statuses(lab):
    lab.shell("sbatch -W --wrap 'exit 3'", "Submitted batch job 1\n", status=3)
    lab.shell("sbatch -WQ --wrap 'kill -9 $$'", "", status=1)
    lab.shell("sbatch -W --wrap 'exit 213'", status=1)
    lab.shell("sbatch -W -o /dev/null/x --wrap 'touch ran'", status=1)
    assert "cannot open /dev/null/x" in lab.scheduler.dtss("logs", "--stderr", 4) and not lab.read("ran")
    lab.sbatch("-d afterok:1 --wrap true")
    lab.scheduler.submit(argv=["sleep", "600"], timeout_ms=1)
    lab.reaches("1,2,3,4,5,6", "FAILED|3:0", "FAILED|0:9", "FAILED|1:0", "FAILED|1:0", "CANCELLED|0:0", "TIMEOUT|0:0",
                fields="state,exitcode")
    lab.shell("sacct -j 1", "JobID           JobName  Partition    Account  AllocCPUS      State ExitCode \n"
              "------------ ---------- ---------- ---------- ---------- ---------- -------- \n"
              "1                  wrap    default                     1     FAILED      3:0 \n"
              "1.batch           batch                                1     FAILED      3:0 \n")
    lab.shell("squeue -h; squeue -hj 1; squeue -h -t all -o %i:%t", "5:CA\n1:F\n2:F\n3:F\n4:F\n")
    assert "Invalid job id" in lab.error("squeue -j 99")
    lab.shell("sbatch -W -a 1-3 --wrap 'exit $((SLURM_ARRAY_TASK_ID % 3))'", status=2)
    lab.shell("squeue -hj 7", "")


def test_an_array_is_listed_and_cancelled_by_index(lab):
    lab.sbatch(f"-a 0-5%2 -J 'long\nname' --wrap 'echo $SLURM_ARRAY_JOB_ID $SLURM_ARRAY_TASK_ID $SLURM_JOB_ID; {GATE}'")
    until(lambda: lab.read("slurm-1_0.out") and lab.read("slurm-1_1.out") == "1 1 3\n", "two indices run")
    assert re.sub(r"\d+:\d\d ", "0:00 ", lab.out("squeue --me")).replace(r"\x0a", " ") == (
        "             JOBID PARTITION     NAME     USER ST       TIME  NODES NODELIST(REASON)\n"
        f"         1_[2-5%2]   default long nam {USER[:8]:>8} PD       0:00      1 (JobArrayTaskLimit)\n"
        f"               1_0   default long nam {USER[:8]:>8}  R       0:00      1 w1\n"
        f"               1_1   default long nam {USER[:8]:>8}  R       0:00      1 w1\n")
    lab.shell("squeue -hr -t pd -o %i | xargs; squeue -h -j 1_4,3 -o %i:%A | xargs", "1_2 1_3 1_4 1_5\n1_4:6 1_1:3\n")
    lab.shell("scancel 1_0")
    lab.reaches(1, "1_0|CANCELLED", "1_1|RUNNING", "1_2|RUNNING", "1_[3-5%2]|PENDING", fields="jobid,state")
    until(lambda: "job 2 was stopped" in lab.read("slurm-1_0.out"), "the output says why it ends")
    lab.shell("scancel '1_[1-5]'")
    lab.reaches(1, "1_0|CANCELLED", "1_1|CANCELLED", "1_2|CANCELLED", "1_[3-5]|CANCELLED", fields="jobid,state")


def test_waiting_indices_are_cancelled_beside_running_ones(lab):
    lab.sbatch(f"-a 1-1200%2 --wrap '{GATE}; touch ran-$SLURM_ARRAY_TASK_ID'")
    follower = lab.sbatch("-a 1-1200%1 -d aftercorr:1 --wrap 'touch followed-$SLURM_ARRAY_TASK_ID'")
    until(lambda: lab.out("squeue -h -t R -o %i").split() == ["1_1", "1_2"], "two indices run")
    lab.shell(f"scancel 1_15 {follower}_20")
    lab.reaches("1_14,1_15,1_16", "1_15|CANCELLED", "1_[14,16%2]|PENDING", fields="jobid,state")
    lab.reaches(f"{follower}_20", "CANCELLED")
    lab.shell(f"scancel {follower}; scontrol hold 1; scancel -t PENDING 1; scontrol release 1")
    lab.shell("squeue -h -j 1 -o %i:%t | xargs; touch go", "1_1:R 1_2:R\n")
    lab.reaches("1_1,1_2,1_1200", "COMPLETED", "COMPLETED", "CANCELLED")
    lab.scheduler.wait_state(1, "failed")
    lab.shell("ls | grep -e ^ran- -e ^followed- | xargs", "ran-1 ran-2\n")


def test_a_job_depends_on_an_index_that_has_no_task_yet(lab):
    lab.sbatch(f"-a 1-6%1 --wrap '{GATE}; mkdir alone && echo $SLURM_ARRAY_TASK_ID >>order && rmdir alone'")
    last = lab.sbatch("-d afterok:1_5 -o seen --wrap 'head -n 5 order'")
    held = lab.sbatch("-H -a 1-6 --wrap true")
    assert "try again" in lab.error(f"sbatch -d afterok:{held}_5 --wrap true")
    assert f"scancel -t PENDING {held}" in lab.error(f"scancel {held}_5")
    lab.shell("touch go")
    lab.reaches(last, "COMPLETED")
    assert lab.read("seen").split() == list("12345")


def test_scancel_takes_only_what_it_names(idle):
    for name in "abb":
        idle.sbatch(f"-J {name} --wrap true")
    other = idle.scheduler.submit(name="b")
    for option in "-A", "-q", "-w":
        assert "must not be empty" in idle.error(f"scancel {option} ''")
    idle.shell("scancel 1_0 99; scancel -u ''; scancel -n ''; scancel -u nobody; squeue -h -o %i | xargs", "1 2 3\n")
    idle.shell("scancel --me -n b; squeue -h -o %i; scontrol hold 1; squeue -h -o %r", "1\nJobHeldUser\n")
    assert idle.scheduler.call(f"/tasks/{other}")["state"] == "ready"
    assert "No job" in idle.error("scancel -v -M all") and "not supported" in idle.error("scancel -s USR1 1")
    assert "Invalid job id" in idle.error("sbatch -d afterok:1_0 --wrap true")


def test_waiting_jobs_are_printed_as_slurm_prints_them(idle):
    idle.shell("sbatch --parsable -M dtss -H -t 2-3 --wrap true; sbatch --parsable -t 5 --wrap true", "1;dtss\n2\n")
    idle.shell("squeue -h -o '%i %.9l'", "2      5:00\n1 2-03:00:00\n")
    idle.shell("scancel 1; sacct -nP -j 1,2 -o start", "None\nUnknown\n")


class WithoutFields(Proxy):
    """Removes the parameter fields from each request, so that the scheduler sends whole tasks."""

    removals = 0

    def copy(self, source, sink, client):
        with contextlib.suppress(OSError):
            while data := source.recv(self.chunk):
                self.removals += b"&fields=" in data
                sink.sendall(re.sub(rb"&fields=[^& ]*", b"", data))
            sink.shutdown(socket.SHUT_WR)


def test_squeue_prints_the_same_from_selected_fields_as_from_whole_tasks(lab):
    lab.shell("sbatch -W --wrap true; ! sbatch -W --wrap 'exit 3'; ! sbatch -W --wrap 'kill -9 $$'")
    lab.sbatch(f"-a 1-9%2 -t 9 -c 2 --mem 1G -A b -q high --comment c -C fast --wrap '{GATE}'")
    stopping = lab.sbatch(f"-J 'a\tb' --requeue --wrap \"trap '' TERM; touch began; {GATE}\"")
    until(lambda: (lab.path / "began").exists() and lab.out("squeue -h -t R").count("\n") == 3, "three jobs run")
    lab.shell(f"scancel {stopping} $(sbatch --parsable -H --wrap true)")
    for options in "-H -t 2-3 -A a", "-b now+1day --nice=5", "-d afterok:4", "-d afterok:2", "-p gpu -G 1 -o o -e e":
        lab.sbatch(f"{options} --wrap true")
    lab.scheduler.submit(labels={"slurm:user": ""}, start_deadline_ms=1, tags=["absent"])
    source = (SOURCE / "examples/dtss-slurm/squeue.c").read_text()
    columns = re.findall(r"""{ "([\w-]+)", JOB_\w+, (?:0|'(.)')""", source)
    letters = [letter for _, letter in columns if letter]
    assert len(letters) > 30
    queries = ["", "-l -h", "-r", "--start", "-A a", "-q high", "-w w1", "-p gpu,other", "-t CG", "-S '{Command}'"]
    queries += [f"-t all -O {name}:99" for name, letter in columns if not letter]
    queries += [f"-t all {option}" for letter in letters for option in (f"-o '%i %{letter}'", f"-o %i -S -{letter}")]
    whole = WithoutFields(lab.scheduler, lab)
    for query in queries:  # The elapsed time may advance between the two commands.
        until(lambda: lab.out(f"squeue {query}") == lab.out(f"DTSS_URL={whole.url} squeue {query}"), query)
    assert whole.removals > 0
    lab.shell("squeue -h -n none -S '?'; touch go", "")


def test_dependencies_order_jobs(lab):
    first = lab.sbatch(f"-a 1-2 --wrap '{GATE}; echo $SLURM_ARRAY_TASK_ID >a$SLURM_ARRAY_TASK_ID'")
    second = lab.sbatch(f"-a 1-2 -d aftercorr:{first} --wrap 'cp a$SLURM_ARRAY_TASK_ID b$SLURM_ARRAY_TASK_ID'")
    last = lab.sbatch(f"-d afterok:{second} -o all --wrap 'cat b1 b2'")
    lab.shell(f"squeue -h -j {last} -o '%T %r'; touch go", "PENDING Dependency\n")
    lab.reaches(last, "COMPLETED")
    assert lab.read("all") == "1\n2\n"


def test_the_signal_goes_to_the_script_or_to_its_steps(lab):
    lab.write("catch", """\
        #!/bin/sh
        trap 'echo $0 caught; exit' USR1; sleep 600 & wait
        """)
    lab.shell("chmod +x catch; sbatch -t 1 --signal=B:USR1@52 catch")
    lab.sbatch("-t 1 --signal=SIGUSR1@52 --wrap 'srun ./catch; echo survived'")
    until(lambda: "caught" in lab.read("slurm-1.out"), "the script gets the signal")
    until(lambda: lab.read("slurm-2.out") == "./catch caught\nsurvived\n", "only the step gets the signal")


def test_a_time_limit_can_be_changed_unless_a_signal_depends_on_it(lab):
    job = lab.sbatch("-t 1 --wrap 'sleep 600'")
    lab.reaches(job, "RUNNING")
    lab.shell(f"{BUILD}/dtss timeout {job} 2h")
    assert lab.out(f"squeue -h -j {job} -o %l") == "2:00:00\n"
    lab.reaches(job, "RUNNING|02:00:00", fields="state,timelimit")
    job = lab.sbatch("-H -t 1 --signal=USR1 --wrap true")
    assert "--signal" in lab.shell(f"{BUILD}/dtss timeout {job} 2h", "", status=1).stderr
    lab.reaches(job, "PENDING|00:01:00", fields="state,timelimit")


def test_a_job_requeues_itself_under_its_id(lab):
    again = 'echo run ${SLURM_RESTART_COUNT-0}; [ -n "$SLURM_RESTART_COUNT" ] || scontrol requeue $SLURM_JOB_ID'
    lab.shell(f"sbatch -W --open-mode=append --wrap '{again}'")
    assert re.findall(r"run \d", lab.read("slurm-1.out")) == ["run 0", "run 1"]
    lab.shell(f"sbatch -W --no-requeue --wrap '{again}'", status=1)
    assert "cannot be requeued" in lab.read("slurm-2.out")
    assert "runs again as job 3" in lab.shell("scontrol requeue 1").stderr
    lab.reaches(3, "COMPLETED")


def test_a_step_appends_if_its_job_does(lab):
    lab.shell("for file in kept replaced; do echo old >$file; done")
    steps = "srun -o kept echo new; srun --open-mode=truncate -o replaced echo new"
    lab.shell(f"sbatch -W --open-mode=append --wrap '{steps}'")
    assert (lab.read("kept"), lab.read("replaced")) == ("old\nnew\n", "new\n")


def test_only_a_job_with_requeue_outlasts_its_worker(idle):
    agent = idle.add_agent(grace=1)
    for options in "", "--requeue":
        idle.sbatch(f"{options} --open-mode=append --wrap 'echo run; {GATE}'")
    until(lambda: idle.read("slurm-1.out") and idle.read("slurm-2.out"), "both run")
    agent.stop()
    idle.shell("touch go")
    idle.add_agent("w2")
    idle.reaches("1,2", "NODE_FAIL|1:0", "COMPLETED|0:0", fields="state,exitcode")
    assert [idle.read(f"slurm-{job}.out").count("run\n") for job in (1, 2)] == [1, 2]


@pytest.mark.skipif(os.getuid() != 0, reason="only root can create a PID namespace")
def test_an_agent_whose_session_began_outside_its_namespace_is_recognized(idle):
    idle.add_agent(prefix=["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"])
    idle.sbatch(f"--wrap 'echo run; {GATE}'")
    until(lambda: idle.read("slurm-1.out"), "the job runs")
    idle.shell("scancel 1")
    until(lambda: "job 1 was stopped" in idle.read("slurm-1.out"), "the output says why it ends")


def test_srun_runs_one_task_inside_and_outside_a_job(lab):
    result = lab.shell("echo in | SEED=1 srun -c2 -l sh -c 'cat; echo $SEED $SLURM_CPUS_ON_NODE >&2; exit 4'", status=4)
    assert (result.stdout, result.stderr) == ("0: in\n", "0: 1 2\n")
    steps = "for i in 0 1; do srun -n1 -o step-%J-%t printenv SLURM_STEP_ID; done; sbatch -Q -o inner --wrap env"
    lab.shell(f"sbatch -W -n 2 --wrap '{steps}; srun -l id -u'")
    assert (lab.read("step-2.0-0"), lab.read("step-2.1-0")) == ("0\n", "1\n")
    assert sorted(lab.read("slurm-2.out").splitlines()) == [f"{rank}: {os.getuid()}" for rank in (0, 1)]
    lab.reaches(3, "COMPLETED")
    assert "SLURM_JOB_ID=3\n" in lab.read("inner") and "SLURM_NTASKS" not in lab.read("inner")


def test_exclusive_steps_wait_for_the_cpus_of_their_job(lab):
    lab.write("step", """\
        #!/bin/sh
        mkdir -p running; touch running/$$; ls running | wc -l >>counts
        until [ $(wc -l <counts) -ge $1 ]; do sleep 0.05; done; rm running/$$
        """)
    steps = "for i in 1 2 3 4 5 6; do srun -n1 {} sh step {} & done; wait"
    for options, at_once in ("--exclusive", 2), ("--exact -c1", 4), ("--exact --overlap", 6), ("", 6):
        lab.shell(f"rm -f counts; sbatch -W -n 2 -c 2 --wrap '{steps.format(options, at_once)}'")
        counts = [int(count) for count in lab.read("counts").split()]
        assert len(counts) == 6 and max(counts) == at_once


def test_sinfo_and_scontrol_describe_the_agents(lab):
    lab.add_agent("w2", "--queues", "default,gpu")
    lab.sbatch(f"-c 2 -w w1 --wrap '{GATE}'")
    lab.reaches(1, "RUNNING")
    lab.shell("sinfo", "PARTITION AVAIL  TIMELIMIT  NODES  STATE NODELIST\n" + "".join(
        f"{name:9}    up   infinite      1 {state:>6} {node}\n"
        for name in ("default*", "gpu") for state, node in (("mix", "w1"), ("idle", "w2"))))
    lab.shell("sinfo -h -o '%C %c %m %f %G'", "2/14/0/16 8 8192 fast (null)\n")
    lab.shell("scontrol show hostnames 'a[9-10]'", "a9\na10\n")
    assert "NodeName=w1 CPUAlloc=2 CPUTot=8 " in lab.out("scontrol -o show node w1")
    lab.scheduler.call("/workers/w2/drain", {"reason": "new disk"})
    lab.shell("sinfo -hR", "new disk             w2\n")
    assert "TotalCPUs=16 TotalNodes=2" in lab.out("scontrol show partition gpu")


@pytest.mark.skipif(os.getuid() != 0, reason="only root can run tasks as another user")
def test_a_token_decides_the_owner_and_the_user_who_opens_the_output():
    with tempfile.TemporaryDirectory(dir="/tmp") as path, Lab(Path(path), token="a" * 32) as lab:
        lab.path.chmod(0o777)
        shutil.copy(BUILD / "dtss-slurm", lab.path)  # The user may not be able to enter the build directory.
        shutil.copytree(BUILD / "slurm", lab.path / "slurm", symlinks=True)
        lab.env["PATH"] = f"{lab.path}/slurm:/usr/bin:/bin"
        lab.add_agent("w1", "--user", "nobody", allow_root=False)
        assert "token" in lab.error("sbatch --wrap true")
        tokens = [lab.scheduler.dtss("token", "create", "--role", "submitter", "--user", "nobody", name).strip()
                  for name in ("first", "second")]
        lab.env["DTSS_TOKEN"] = tokens[0]
        lab.shell("sbatch -W --wrap 'env; sbatch -H --wrap true'; echo private >root; ! sbatch -W -o root --wrap true")
        assert (lab.path / "slurm-1.out").owner() == "nobody" and tokens[0] not in lab.read("slurm-1.out")
        assert lab.read("root") == "private\n" and lab.scheduler.call("/tasks/2")["owner"] == "first"
        lab.env["DTSS_TOKEN"] = tokens[1]
        lab.shell("scancel 2 || :")
        assert lab.scheduler.call("/tasks/2")["state"] == "held"


def test_a_job_never_runs_on_an_excluded_node(lab):
    assert "--constraint" in lab.error("sbatch --exclude=w1 --wrap 'touch ran'")
    lab.add_agent("w2")
    busy = lab.sbatch(f"-w w2 -c 8 --wrap '{GATE}'")
    lab.reaches(busy, "RUNNING")
    job = lab.sbatch("--exclude=w1 --wrap true")
    lab.shell("sbatch -W --wrap true; touch go")  # w1 is free for this later job.
    lab.reaches(job, "COMPLETED|w2", fields="state,nodelist")
    lab.add_agent("w3")
    assert "w1 can run the job" in lab.error("srun -x w1 touch ran")
    lab.shell("scontrol update NodeName=w1 State=DRAIN Reason=broken; sbatch -W -x w1,unknown --wrap true")
    assert not (lab.path / "ran").exists()


def test_a_job_fails_on_an_excluded_node_that_has_joined_later(idle):
    job = idle.sbatch(f"--exclude={socket.gethostname().split('.')[0]} --wrap 'touch ran'")
    idle.add_agent()
    idle.reaches(job, "FAILED")
    assert "--exclude" in idle.read(f"slurm-{job}.out") and not (idle.path / "ran").exists()


@pytest.mark.parametrize("array, condition", [("", "afterany"), ("", "afternotok"), ("--array=1", "afterany")])
def test_a_requeue_from_outside_does_not_start_a_dependent_early(lab, array, condition):
    job = lab.sbatch(f"{array} --wrap '{GATE}'")
    dependent = lab.sbatch(f"-d {condition}:{job} --wrap 'touch ran'")
    lab.reaches(job, "RUNNING")
    assert f"job {dependent} would start" in lab.error(f"scontrol requeue {job}")
    assert (lab.account(job), lab.account(dependent)) == (["RUNNING"], ["PENDING"])
    lab.shell(f"scancel {dependent}; sbatch -d afterok:{job} --wrap true")
    assert "runs again as job" in lab.shell(f"scontrol requeue {job}").stderr
    lab.shell("touch go")
