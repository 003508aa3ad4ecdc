# SPDX-License-Identifier: MIT
"""A container task behaves like any other task."""
import hashlib
import json
import signal
import subprocess

from engine import IMAGE
from harness import BUILD, WAIT_S, MovingClock, until
from tasks import attempts_when, only_container, run_script, start_task, start_waiting_task, wait_output, wait_removed


def test_output_is_live_and_separate_and_the_status_is_passed_on(cluster, engine):
    script = "echo out; echo err >&2; read line; echo got $line; exit 3"
    with subprocess.Popen([BUILD / "dtss", "run", "--image", IMAGE, "--network", "none", "--", "sh", "-c", script],
                          env=cluster.env, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE) as run:
        assert run.stdout.readline() == "out\n"
        out, err = run.communicate("input\n", timeout=WAIT_S)
    assert (run.returncode, out) == (3, "got input\n")
    assert "err" in err.splitlines()
    wait_removed(engine)


def test_a_task_lasts_until_its_background_processes_have_ended(cluster):
    assert run_script(cluster, "(sleep 1; echo late) & sleep 600 &").stdout == "late\n"
    assert run_script(cluster, "setsid tail -f /dev/null &").returncode == 0
    task = start_task(cluster, "tail -f /dev/null &")
    until(lambda: "waiting for background processes: tail" in cluster.dtss("why", task), "why names the process")
    cluster.dtss("cancel", task)


def test_the_wait_for_background_processes_ends_after_an_hour(new_cluster, engine):
    cluster = new_cluster(settings="lease_ms = 36000000\nheartbeat_ms = 200\n")
    clock = MovingClock(cluster.dir / "clock")
    cluster.start_agent("a", "--container-engine", engine.url, env={**clock.env, "FAKETIME_DONT_FAKE_MONOTONIC": "0"})
    task = start_task(cluster, "tail -f /dev/null &", retry={"attempts_max": 3})
    until(lambda: "waiting for background processes: tail" in cluster.dtss("why", task), "the task waits")
    clock.set(61 / 1440)
    assert len(attempts_when(cluster, task, "failed")) == 1
    assert "killed tail after an hour" in cluster.dtss("why", task)


def test_the_background_processes_of_a_slurm_job_get_a_moment_and_are_then_counted(cluster):
    for script, expected in (("sleep 60 & tail -f /dev/null &", ["before 2 of its"]), ("sleep 60 &", []),
                             ("tail -f /dev/null & kill $!", [])):
        task = start_task(cluster, script, labels={"slurm:user": "ann"})
        cluster.dtss("wait", task)
        warnings = json.loads(cluster.dtss("show", "--json", task)).get("warnings", [])
        assert len(warnings) == len(expected) and all(part in warnings[0]["message"] for part in expected)


def test_large_input_arrives_unchanged(cluster):
    data = "".join(map(chr, range(1, 128))) * 8000 + "\x10\x11"  # These two are Docker's keys for detaching.
    assert run_script(cluster, "md5sum", input=data).stdout.split()[0] == hashlib.md5(data.encode()).hexdigest()


def test_the_image_provides_the_command_environment_and_directory(cluster, engine):
    engine.add_image("localhost/entry:1", ['ENTRYPOINT ["sh", "-c", "echo $0 $A $B $OWN $PWD $DTSS_ATTEMPT"]',
                                           'CMD ["default"]', "ENV A=image", "ENV B=image", "WORKDIR /tmp"])
    cluster.env["OWN"] = "the submitter's"
    image = ["--image", "localhost/entry:1", "--network", "none"]
    assert cluster.run(*image).stdout == "default image image /tmp 1\n"
    assert cluster.run(*image, "--env", "B=task", "--cwd", "/etc", "--", "given").stdout == "given image task /etc 1\n"


def test_user_logname_and_home_are_usable(new_cluster, engine):
    engine.add_image("localhost/login:1", ["ENV USER=app", "ENV HOME=/etc"])
    cluster = new_cluster()
    cluster.dir.chmod(0o755)
    cluster.start_agent("a", "--container-engine", engine.url, "--users", "daemon")
    show, write = "echo $USER $LOGNAME $HOME", "mkdir $HOME/.cache && "
    for task, expected in [
            (start_task(cluster, write + show, user="daemon"), "daemon daemon /.dtss/task/home"),
            (start_task(cluster, write + "echo $USER $LOGNAME"), "root root"),
            (start_task(cluster, show, user="daemon", image="localhost/login:1"), "app app /etc"),
            (start_task(cluster, show, user="daemon", env={"USER": "u", "LOGNAME": "l", "HOME": "/h"}), "u l /h")]:
        cluster.wait_state(task, "succeeded")
        assert cluster.dtss("logs", task) == expected


def test_start_failures_name_their_cause(cluster, engine):
    engine.add_image("localhost/bare:1")
    cases = [({"argv": ["absent"]}, 'cannot run "absent": No such file'),
             ({"cwd": "/absent"}, 'cwd: cannot enter "/absent"'),
             ({"image": "localhost/absent:1", "pull": "never"}, 'image "localhost/absent:1" is not on this worker'),
             ({"image": "localhost/bare:1", "argv": []}, 'image "localhost/bare:1" has no command')]
    for task, message in [(start_task(cluster, **fields), message) for fields, message in cases]:
        attempt, = attempts_when(cluster, task, "failed")
        assert attempt["cause"] == "start_failed" and message in attempt["detail"]


def test_out_of_memory_comes_from_the_engine_and_not_from_the_status(cluster):
    memory = {"resources": {"memory": 32 << 20}}
    hog = start_task(cluster, "exec dd if=/dev/zero of=/dev/null bs=200M count=1", **memory)
    exits = start_task(cluster, "exit 137", **memory)
    killed = start_task(cluster, "kill -KILL $$", **memory)
    assert [(a["cause"], a["exit_code"]) for a in attempts_when(cluster, exits, "failed")] == [("exit", 137)]
    assert [(a["cause"], a["signal"]) for a in attempts_when(cluster, killed, "failed")] == [("signal", signal.SIGKILL)]
    assert [a["cause"] for a in attempts_when(cluster, hog, "failed")] == ["out_of_memory"]


def test_an_out_of_memory_kill_of_a_child_keeps_the_status(cluster):
    hog = "dd if=/dev/zero of=/dev/null bs=200M count=1"
    for task, status in (1, 2), (2, 0):
        run = cluster.run("--image", IMAGE, "--network", "none", "--mem", "32M", "--", "sh", "-c",
                          f"{hog}; exit {status}")
        attempt, = attempts_when(cluster, task, "failed" if status else "succeeded")
        assert (run.returncode, attempt["exit_code"], attempt.get("signal", 0)) == (status, status, 0)
        assert attempt["cause"] == ("out_of_memory" if status else "exit")
        for text in run.stderr, cluster.dtss("show", task), cluster.dtss("why", task):
            assert "the limit is 32M (raise it with --mem)" in text


def test_shared_memory_is_as_large_as_the_memory_limit(cluster):
    task = start_task(cluster, "dd if=/dev/zero of=/dev/shm/x bs=1M count=70", resources={"memory": 256 << 20})
    assert len(attempts_when(cluster, task, "succeeded")) == 1


def test_a_missing_interpreter_is_named(new_cluster, engine):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", engine.url, "--allow-volume", cluster.dir)
    script = cluster.dir / "script"
    inside = ["--image", IMAGE, "--network", "none", "--volume", f"{script}:/opt/script", "--env", "PATH=/bin:/opt"]
    for text, message in (b"#!/bin/sh\r\n", "ends with CRLF"), (b"#! /absent -e\n", 'interpreter "/absent"'):
        script.write_bytes(text)
        script.chmod(0o755)
        assert message in cluster.run("--", script).stderr
        assert message in cluster.run(*inside, "--", "script").stderr
    assert "--image" in cluster.run("alpine:3", "echo").stderr


def test_a_failure_mentions_the_ignored_user_of_the_image(cluster, engine):
    engine.add_image("localhost/own:1", ["USER 1234"])
    attempt, = attempts_when(cluster, start_task(cluster, "exit 1", image="localhost/own:1"), "failed")
    assert "not as the image's USER 1234" in attempt["detail"]


def test_the_container_has_limits_and_labels_and_the_attempt_has_the_digest(cluster, engine):
    task = start_waiting_task(cluster, resources={"cpu": 500, "memory": 64 << 20})
    container = only_container(engine)
    host, labels = container["HostConfig"], container["Config"]["Labels"]
    assert (host["CpuQuota"] / host["CpuPeriod"], host["Memory"], host["Privileged"]) == (0.5, 64 << 20, False)
    attempt, = attempts_when(cluster, task, "running")
    assert (labels["dtss.agent"], labels["dtss.task"], labels["dtss.fence"]) == ("a", str(task), str(attempt["fence"]))
    assert len(labels["dtss.store"]) == 32 and int(labels["dtss.store"], 16) != 0
    image = engine.api("GET", f"/images/{IMAGE}/json")
    assert attempt["image_digest"] == (image["RepoDigests"] or [image["Id"]])[0].split("@")[-1]


def test_cancelling_signals_all_processes_and_kills_after_the_grace_period(new_cluster, engine):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", engine.url)
    cluster.start_agent("patient", "--container-engine", engine.url, "--grace", "600")
    child = "trap 'echo child cleans up; exit' TERM; echo ready; while :; do sleep 1; done"
    polite = start_task(cluster, f'trap : TERM; sh -c "{child}"; echo parent cleans up', tags=["dtss:on:patient"])
    stubborn = start_task(cluster, "trap '' TERM; echo ready; sleep 600", tags=["dtss:on:a"])
    for task in polite, stubborn:
        wait_output(cluster, task, "ready")
        cluster.dtss("cancel", task)
    wait_output(cluster, polite, "child cleans up\nparent cleans up")
    wait_removed(engine)


def test_a_timeout_stops_the_task(cluster):
    task = start_task(cluster, "sleep 600", timeout_ms=200)
    assert [a["cause"] for a in attempts_when(cluster, task, "failed")] == ["timeout"]


def test_a_retry_skips_completed_steps_and_leaves_a_result(cluster):
    script = """sleep 600 &
                stamp=$(dtss step --keep stamp -- sh -c 'echo $DTSS_ATTEMPT')
                [ $DTSS_ATTEMPT = 2 ] && echo $stamp $DTSS_ATTEMPT >$DTSS_RESULT"""
    first = start_task(cluster, script, name="first", retry={"attempts_max": 2, "backoff_ms_min": 1})
    second = start_task(cluster, "cat $DTSS_RESULTS/first; dtss ls 2>&1 | head -n 1", after=[first])
    cluster.wait_state(second, "succeeded")
    assert cluster.dtss("logs", second).splitlines() == [
        "1 2", "dtss: only dtss step and dtss progress are available in this container; "
        "for other commands, add dtss to the image"]


def test_the_networks(new_cluster, engine):
    cluster = new_cluster()
    cluster.start_agent("a", "--container-engine", engine.url)
    port = cluster.url.rsplit(":", 1)[1]
    on_host = start_task(cluster, f"wget -q -O- http://127.0.0.1:{port}/readyz", network="host")
    assert run_script(cluster, "ls /sys/class/net | grep -c eth").stdout == "0\n"
    assert cluster.run("--image", IMAGE, "--", "ls", "/sys/class/net/eth0").returncode == 0
    assert attempts_when(cluster, on_host, "ready") == []
    assert "--allow-host-network" in cluster.dtss("why", on_host, check=False)
    cluster.start_agent("b", "--container-engine", engine.url, "--allow-host-network")
    cluster.wait_state(on_host, "succeeded")


def test_artifacts_pass_through_a_fresh_directory(cluster):
    first = start_task(cluster, "! mv $PWD /.dtss/task/moved && echo $PWD $DTSS_FILES >out", artifacts=["out"])
    second = start_task(cluster, "pwd; cat $DTSS_FILES/out", after=[int(first)], cwd="/etc")
    attempts_when(cluster, second, "succeeded")
    assert cluster.dtss("logs", second).split() == ["/etc", "/.dtss/files", "/.dtss/files"]
