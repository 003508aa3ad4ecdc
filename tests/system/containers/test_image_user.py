# SPDX-License-Identifier: MIT
"""With --image-user, a task runs as its image's USER."""
import io
import tarfile

import pytest

from tasks import attempts_when, start_task, wait_output, wait_removed
from test_reexec import reexecute

FILES = {"./etc/passwd": b"bad line\ntoor:x:0:0::/:\napp:x:4242:4243::/:/bin/sh",
         "./etc/group": b"app:x:4243:\nother:x:50:apple\nextra:x:51:toor,app\n"}
IDS = "echo $(id -u) $(id -G) $USER >/dev/stdout"


def image_of(engine, user, files=FILES):
    archive, name = io.BytesIO(), "localhost/image-user:" + user.replace(":", "-")
    with tarfile.open(fileobj=io.BytesIO(engine.rootfs)) as original, tarfile.open(fileobj=archive, mode="w") as tar:
        for member in original:
            if member.name in files:
                member.size = len(files[member.name])
                tar.addfile(member, io.BytesIO(files[member.name]))
            elif member.name not in FILES:
                tar.addfile(member, original.extractfile(member) if member.isfile() else None)
    engine.add_image(name, [f"USER {user}", 'CMD ["id", "-u"]'], archive.getvalue())
    return name


@pytest.fixture
def cluster(new_cluster, engine):
    started = new_cluster(tokens=True)
    started.dir.chmod(0o755)
    started.start_agent("a", "--container-engine", engine.url, "--image-user", "--user", "nobody", "--users", "7:8",
                        allow_root=False)
    return started


def test_names_and_numbers_are_resolved_as_in_docker(cluster, engine):
    tasks = {start_task(cluster, IDS, image=image_of(engine, user, files)): ids for user, files, ids in [
        ("app", FILES, "4242 4243 51 app"), ("4242:other", FILES, "4242 50 app"), ("77", {}, "77 0 77")]}
    tasks[start_task(cluster, IDS)] = "65534 65534 nobody"
    for task, ids in tasks.items():
        cluster.dtss("wait", task)
        assert cluster.dtss("logs", task) == ids
    wait_removed(engine)


def test_root_and_unknown_names_are_refused(cluster, engine):
    for user, message in [("toor", "--allow-root"), ("absent", "/etc/passwd"), ("app:absent", "/etc/group")]:
        attempt, = attempts_when(cluster, start_task(cluster, image=image_of(engine, user)), "failed")
        assert attempt["cause"] == "start_failed" and message in attempt["detail"]
    wait_removed(engine)


def test_the_default_user_of_a_token_wins(cluster, engine):
    cluster.env["DTSS_TOKEN"] = cluster.dtss("token", "create", "ann", "--role", "submitter", "--user", "7:8")
    assert cluster.dtss("run", "--network", "none", "--image", image_of(engine, "app")) == "7"


def test_files_results_and_pipes_work_across_a_reexecution(new_cluster, engine):
    cluster = new_cluster()
    (shared := cluster.dir / "shared").mkdir(0o755)
    cluster.dir.chmod(0o755)
    (cluster.dir / "in").write_text("upload\n")
    cluster.start_agent("a", "--container-engine", engine.url, "--image-user", "--allow-volume", shared)
    options = ["--network", "none", "--image", image_of(engine, "app")]
    assert cluster.dtss("run", *options, "--", "cat", "/dev/stdin", input="piped") == "piped"
    assert cluster.dtss("run", *options, "--", "dtss", "step", "s", "--", "echo", "stepped") == "stepped"
    first = start_task(cluster, "id -u >$DTSS_RESULT", image=image_of(engine, "toor"))
    task = cluster.dtss("submit", *options, "--after", first, "--upload", "in", "--artifact", "out", "--volume",
                        f"{shared}:/shared", "--", "sh", "-ec", "umask 77; cat $DTSS_RESULTS/* >>in; cp in out; "
                        "echo ready; until [ -e /shared/go ]; do sleep 0.1; done; id -u >$DTSS_RESULT")
    wait_output(cluster, task, "ready")
    reexecute(cluster, 1)
    (shared / "go").touch()
    assert len(attempts_when(cluster, task, "succeeded")) == 1
    assert cluster.dtss("result", task) == "4242"
    assert cluster.dtss("run", *options, "--after", task, "--", "cat", "out") == "upload\n0"
