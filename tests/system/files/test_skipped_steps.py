# SPDX-License-Identifier: MIT
"""A task does not succeed without the output or the files of a step that a retry skips."""
from typing import Any

import pytest

from harness import BUILD
from installation import Client, Installation
from storages import Directory

STEP = f"{BUILD}/dtss step"


@pytest.fixture
def storage(directory: Directory) -> Directory:
    return directory


def run_twice(api: Client, script: str, state: str, **fields: Any) -> int:
    """The first attempt fails after the script, which ignores all errors."""
    task: int = api.run(f"set +e; {script}; [ $DTSS_ATTEMPT = 2 ]", state,
                        retry={"attempts_max": 2, "backoff_ms_min": 1}, **fields)
    return task


def test_a_step_whose_output_a_retry_would_lack_does_not_run(api: Client, site: Installation) -> None:
    step = f"{STEP} dump -- sh -c 'touch ran; echo data'"
    for script, fix in ((f"{step} >dump", "sh -c 'COMMAND >FILE'"), (f"{{ echo head; {step}; }} >dump", ">FILE"),
                        (f"{step} | gzip >dump", "move the pipe inside"), (f"value=$({step})", "use --keep")):
        first = api.get(f"/tasks/{run_twice(api, script, 'failed', cwd=str(site.path))}")["attempts"][0]
        assert first["exit_code"] == 73 and fix in first["detail"] and not (site.path / "ran").exists()


def test_logs_and_recorded_output_are_not_refused(api: Client, site: Installation) -> None:
    run_twice(api, f"""{STEP} a -- echo a >>appended; {STEP} --keep b -- echo b >recorded
        {STEP} c -- sh -c 'echo c >inside'; {STEP} d -- echo d >/dev/null; {STEP} e -- echo e >&2
        {STEP} f -- echo f 2>&1 | cat >>log""", "succeeded", cwd=str(site.path), strict=True)
    assert [(site.path / name).read_text() for name in ("appended", "recorded", "inside", "log")] == [
        "a\n", "b\n", "c\n", "f\ndtss: step f was completed by an earlier attempt, and is skipped\n"]
    allowed = run_twice(api, f"{STEP} a -- echo a | cat", "succeeded", allow=["step_files_lost"])
    assert api.get(f"/tasks/{allowed}/log?attempt=1") == b"a\n"


def test_a_step_is_not_skipped_without_its_temporary_files(api: Client) -> None:
    upload = api.upload(b"1")
    for command in "echo 1 >in.csv", "echo 1 >.hidden.o", "echo 2 >>data", "mkdir out", "echo 1 >$DTSS_RESULT":
        task = run_twice(api, f"{STEP} fetch -- sh -c '{command}'", "failed", uploads=upload)
        first, second = api.get(f"/tasks/{task}")["attempts"]
        assert (first["exit_code"], second["exit_code"]) == (1, 73)
        assert 'step "fetch" cannot be skipped' in second["detail"]
    api.run(f"{STEP} once -- touch scratch")
    run_twice(api, f"touch before; {STEP} tidy -- sh -c 'touch scratch; rm scratch'", "succeeded", uploads=upload)
    run_twice(api, f"{STEP} untidy -- touch scratch", "succeeded", allow=["step_files_lost"])


def test_a_step_of_release_0_9_with_redirected_output_is_not_skipped(api: Client, site: Installation) -> None:
    (site.path / "older.py").write_text("""import os, socket
s = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
directory, name = os.path.split(os.environ["DTSS_STEPS"])
os.chdir(directory)  # The whole path can be too long for a socket address.
s.connect(name)
for request in b"?dump", b"+dtss: this step was skipped, and its output had not been recorded\\n":
    s.send(request)
    s.recv(99)
""")
    script = f"if [ $DTSS_ATTEMPT = 1 ]; then python3 -S older.py; else {STEP} --keep dump -- echo data >dump; fi"
    task = run_twice(api, script, "failed", cwd=str(site.path))
    assert "rename it to run it again" in api.get(f"/tasks/{task}")["attempts"][1]["detail"]


def test_a_rehearsal_refuses_the_same_steps(api: Client, site: Installation) -> None:
    for redirection in ">dump", "| cat":
        (site.path / "w.yaml").write_text(f"tasks:\n  a: {STEP} dump -- echo data {redirection} || true\n")
        assert 'step "dump" writes to a' in api.dtss("rehearse", "-f", "w.yaml", status=1)
