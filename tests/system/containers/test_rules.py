# SPDX-License-Identifier: MIT
"""The rules for users, volumes and secrets."""
import io
import json
import os
import pwd
import subprocess
import tarfile

import pytest

from engine import IMAGE
from harness import BUILD, WAIT_S, until
from tasks import attempts_when, only_container, run_script, start_task, wait_output, wait_removed


def open_directory(path):
    path.mkdir()
    path.chmod(0o777)
    return path


def test_a_task_has_the_agents_user_whatever_the_image_says(new_cluster, engine):
    engine.add_image("localhost/user:1", ["USER 7"])
    cluster = new_cluster()
    cluster.dir.chmod(0o755)
    cluster.start_agent("a", "--container-engine", engine.url, "--user", "nobody", "--users", "daemon")
    script = "id -u; id -G; grep -E 'NoNewPrivs|CapEff' /proc/self/status | cut -f2; "
    script += "echo r | tee $DTSS_RESULT >/dev/stdout"
    tasks = {"nobody": start_task(cluster, script),
             "daemon": start_task(cluster, script, image="localhost/user:1", user="daemon")}
    for name, task in tasks.items():
        user = pwd.getpwnam(name)
        cluster.wait_state(task, "succeeded")
        assert cluster.dtss("logs", task).split() == [str(user.pw_uid), str(user.pw_gid), "0" * 16, "1", "r"]


def test_an_image_cannot_turn_a_group_into_another(new_cluster, engine):
    archive = io.BytesIO()
    with tarfile.open(fileobj=io.BytesIO(engine.rootfs)) as original, tarfile.open(fileobj=archive, mode="w") as tar:
        for member in original:
            if member.name != "./etc/group":
                tar.addfile(member, original.extractfile(member) if member.isfile() else None)
        member = tarfile.TarInfo("./etc/group")
        member.size = len(group := b"4242:x:6:\n")
        tar.addfile(member, io.BytesIO(group))
    engine.request("POST", "/images/create?fromSrc=-&repo=localhost/groups:1", archive.getvalue())
    assert engine.has_image("localhost/groups:1")
    cluster, groups = new_cluster(), os.getgroups()
    os.setgroups([4242])
    try:
        cluster.start_agent("a", "--container-engine", engine.url)
    finally:
        os.setgroups(groups)
    assert run_script(cluster, "id -G").stdout == "0 4242\n"
    done = cluster.run("--image", "localhost/groups:1", "--network", "none", "--", "id", "-G")
    assert done.stdout == "0 4242\n" or (done.stdout == "" and "not start with the user and group IDs" in done.stderr)


def test_volumes_must_be_below_an_allowed_path(new_cluster, engine):
    cluster = new_cluster()
    data, beside = open_directory(cluster.dir / "data"), open_directory(cluster.dir / "data2")
    odd = open_directory(data / "a,source=b c")
    (data / "in").write_text("input\n")
    (data / "inside").symlink_to(odd)
    (data / "outside").symlink_to(beside)
    (cluster.dir / "alias").symlink_to(data)
    cluster.start_agent("a", "--container-engine", engine.url, "--allow-volume", cluster.dir / "alias")

    task = start_task(cluster, "cp /in /out/copy && ! touch /in", volumes=[f"{data}/in:/in:ro", f"{data}/inside:/out"])
    cluster.wait_state(task, "succeeded")
    assert (odd / "copy").read_text() == "input\n"

    for volume, message in [(f"{beside}:/v", "--allow-volume"), (f"{data}/outside:/v", "--allow-volume"),
                            (f"{data}/../data2:/v", "--allow-volume"), (f"{data}/absent:/v", "No such file"),
                            (f"{data}/in:/bin", "ot a directory")]:
        attempt, = attempts_when(cluster, start_task(cluster, volumes=[volume]), "failed")
        assert attempt["cause"] == "start_failed" and message in attempt["detail"], volume
    assert not (data / "absent").exists()
    assert cluster.run("--image", IMAGE, "--volume", f"{data}/absent:/v").returncode == 126
    assert "/.dtss is reserved" in cluster.run("--image", IMAGE, "--volume", f"{data}:/.dtss/bin").stderr


def test_a_task_can_have_the_ids_of_the_images_user_without_an_account(new_cluster, engine):
    engine.add_image("localhost/user:2", ["USER 4242:4243"])
    cluster = new_cluster()
    cluster.dir.chmod(0o755)
    cluster.start_agent("a", "--container-engine", engine.url, "--users", "4242:4243")
    task = start_task(cluster, "echo $(id -u) $(id -G) >$DTSS_RESULT", image="localhost/user:2", user="4242:4243")
    cluster.wait_state(task, "succeeded")
    assert cluster.dtss("result", task).strip() == "4242 4243"


def test_a_volume_is_resolved_with_the_tasks_user_and_groups(new_cluster, engine):
    cluster = new_cluster()
    cluster.dir.chmod(0o755)
    homes, nobody = open_directory(cluster.dir / "homes"), pwd.getpwnam("nobody")
    for name, owner, mode in [("own", (nobody.pw_uid, 0), 0o700), ("team", (4242, nobody.pw_gid), 0o710),
                              ("other", (4242, 4242), 0o700), ("agents", (4242, 4243), 0o750)]:
        (open_directory(open_directory(homes / name) / "sub") / "file").write_text(name)
        os.chown(homes / name, *owner)
        (homes / name).chmod(mode)
    (homes / "link").symlink_to(homes / "other/sub")
    groups = os.getgroups()
    os.setgroups([4243])
    try:
        cluster.start_agent("a", "--container-engine", engine.url, "--allow-volume", homes, "--users", "nobody")
    finally:
        os.setgroups(groups)

    task = start_task(cluster, "cat /a/file /b/file", user="nobody",
                      volumes=[f"{homes}/own/sub:/a", f"{homes}/team/sub:/b"])
    cluster.wait_state(task, "succeeded")
    assert cluster.dtss("logs", task) == "ownteam"
    for source in "other/sub", "other/absent", "link", "agents/sub":
        task = start_task(cluster, "exit 1", user="nobody", volumes=[f"{homes}/{source}:/v"])
        attempt, = attempts_when(cluster, task, "failed")
        assert attempt["cause"] == "start_failed" and "user may not enter" in attempt["detail"], source
    assert cluster.run("id", "-G").stdout == "0 4243\n"  # The agent has its own groups again.


def test_the_warning_about_the_agents_own_user_names_the_option(new_cluster):
    cluster = new_cluster()
    (cluster.dir / "secrets").mkdir(0o700)
    cluster.start_agent("a", "--user", "nobody", "--users", "root", "--allow-root", "--secrets-dir",
                        cluster.dir / "secrets")
    until(lambda: "remove root from --users" in cluster.log("a"), "the warning")


def test_secrets_reach_the_task_but_neither_the_engine_nor_a_file(new_cluster, engine):
    cluster = new_cluster(tokens=True)
    secret = "s3cr3t-" + os.urandom(8).hex()
    (cluster.dir / "secrets/default").mkdir(parents=True)
    (cluster.dir / "secrets/default/KEY").write_text(secret + "\n")
    certificate = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
    (cluster.dir / "ca.pem").write_text(certificate + "a private key\n")
    cluster.env["DTSS_CA"] = str(cluster.dir / "ca.pem")
    cluster.start_agent("a", "--container-engine", engine.url, "--secrets-dir", cluster.dir / "secrets")
    cluster.scheduler.token = cluster.token("alice", "admin")  # Only a task with an owner gets a token.
    task = start_task(cluster, "echo $KEY ${#KEY} $DTSS_TOKEN; cat $DTSS_CA; echo end; sleep 600", secrets=["KEY"])
    first, rest = wait_output(cluster, task, "\nend").split("\n", 1)
    words = first.split()
    assert rest == certificate + "end"
    assert words[:2] == ["***", str(len(secret))] and words[2].endswith("***")
    stored = json.dumps(only_container(engine))
    assert secret not in stored and "DTSS_TOKEN" not in stored
    found = subprocess.run(["grep", "-rlF", "--devices=skip", "--exclude=busybox", "--exclude-dir=proc", secret,
                            engine.dir, "/run", cluster.dir / "work"], capture_output=True, text=True)
    assert found.stdout == ""


def test_dtss_up_uses_the_engine_in_docker_host_and_remembers_what_it_allows(new_cluster, engine):
    home = new_cluster()
    del home.env["DTSS_URL"]
    home.env.update(XDG_STATE_HOME=str(home.dir / "state"), DOCKER_HOST=engine.url)
    (open_directory(home.dir / "data") / "file").write_text("content")
    try:
        home.dtss("up", "--listen", "127.0.0.1:0", "--allow-host-network", "--allow-volume", "data")
        home.dtss("down")
        home.dtss("up")
        assert home.dtss("run", "--image", IMAGE, "--network", "host", "--volume", f"{home.dir}/data:/d", "--",
                         "cat", "/d/file") == "content"
    finally:
        home.dtss("down")
    wait_removed(engine)


@pytest.mark.parametrize("options, status, message", [
    (["--container-engine", "tcp://engine.invalid:2375"], 2, "expected a socket on this machine"),
    (["--allow-volume", "/tmp"], 2, "--allow-volume applies only to containers; add --container-engine"),
    (["--image-user"], 2, "--image-user applies only to containers"),
    (["--allow-host-network"], 2, "--allow-host-network applies only to containers"),
    (["--allow-volume", "/absent"], 2, "--allow-volume: /absent: No such file"),
    (["--pull-timeout", "0"], 2, "expected a number from 1 to 86400"),
    (["--container-engine", "unix:///nonexistent", "--name", "a:b"], 1, "contain no colon")])
def test_options_that_cannot_work_are_rejected(new_cluster, options, status, message):
    cluster = new_cluster()
    done = subprocess.run([BUILD / "dtss-agent", "--allow-root", "--work-dir", cluster.dir / "work", *options],
                          env=cluster.env, capture_output=True, text=True, timeout=WAIT_S)
    assert done.returncode == status and message in done.stderr


def test_auto_with_a_remote_docker_host_leaves_containers_off(new_cluster):
    cluster = new_cluster()
    cluster.env["DOCKER_HOST"] = "ssh://engine.invalid"
    cluster.start_agent("a", "--container-engine", "auto")
    until(lambda: "DOCKER_HOST=ssh://engine.invalid: expected a socket" in cluster.log("a"), "the warning")
    assert "containers" not in cluster.api("GET", "workers")["workers"][0]
