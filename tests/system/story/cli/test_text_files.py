# SPDX-License-Identifier: MIT
"""A text file gives the same result however it was saved, or one error that says to save it as UTF-8."""
import fcntl
import json
import os
import socket
import struct
import subprocess
import termios
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from harness import BUILD, Scheduler, cleanup, until

MARK = b"\xef\xbb\xbf"
NOT_UTF8 = "invalid UTF-8 or a NUL byte; save the file as UTF-8 text"
WORKFLOW = """tasks:
  a:
    run: |
      echo café
      echo b
"""
CRONTAB = "A=é\n@daily echo café\n"
LINES = "true\necho café \\\n b\n"
SETTINGS = "store = memory\nkeep = queue=café 9d\n"

FORMS: dict[str, Callable[[bytes], bytes]] = {
    "plain": lambda text: text,
    "mark": lambda text: MARK + text,
    "mark_and_crlf": lambda text: MARK + text.replace(b"\n", b"\r\n"),
    "cr": lambda text: text.replace(b"\n", b"\r"),
    "mixed": lambda text: text.replace(b"\n", b"\r\n", 1),
    "latin_1_comment": lambda text: b"# caf\xe9\n" + text,
}


def test_every_form_of_a_workflow_and_of_lines_gives_the_same_command() -> None:
    server = Scheduler()
    for option, text, script in ("--file", WORKFLOW, "echo café\necho b\n"), ("--lines", LINES, "echo café \\\n b"):
        for name, form in FORMS.items():
            Path("file").write_bytes(form(text.encode()))
            server.dtss("submit", option, "file")
            newest = max(task["id"] for task in server.call("/tasks")["tasks"])
            assert server.call(f"/tasks/{newest}")["argv"][-1] == script, name


def test_every_form_of_a_crontab_gives_the_same_schedule() -> None:
    server = Scheduler()
    for name, form in FORMS.items():
        Path("file").write_bytes(form(CRONTAB.encode()))
        server.dtss("schedule", "import", "--prune", "file")
        [schedule] = server.call("/schedules")["schedules"]
        assert (schedule["task"]["argv"][-1], schedule["task"]["env"]["A"]) == ("echo café", "é"), name


def test_every_form_of_the_settings_has_the_same_lines() -> None:
    for form in FORMS.values():
        saved = form((SETTINGS + "unknown = 1\n").encode())
        Path("file").write_bytes(saved)
        error = cleanup.spawn("dtssd", "--check", "--config", "file").finish(2)[1]
        assert f"file:{len(saved.splitlines())}: unknown key unknown" in error


def test_a_secret_loses_only_the_mark_and_one_final_newline() -> None:
    server = Scheduler()
    Path("secrets/default").mkdir(mode=0o700, parents=True)
    secret = cleanup.secret_file("secrets/default/KEY", "")
    secret.write_bytes(MARK + b" caf\xe9\r\nb \n\r\n")
    server.agent("a", "--secrets-dir", Path("secrets").resolve())
    shown = server.dtss("run", "--secret", "KEY", "--", "sh", "-c", 'printf %s "$KEY" | od -An -tx1')
    assert bytes.fromhex(shown) == b" caf\xe9\r\nb \n"


@pytest.mark.parametrize("encoding", ["latin-1", "utf-16", "utf-16-be", "utf-32"])
def test_another_encoding_gets_one_error(encoding: str) -> None:
    server = Scheduler()
    for command, text in ((["submit", "--file"], WORKFLOW), (["submit", "--lines"], LINES),
                          (["schedule", "import"], CRONTAB)):
        Path("file").write_bytes(text.encode(encoding))
        assert NOT_UTF8 in server.dtss(*command, "file", status=1)
    Path("file").write_bytes(SETTINGS.encode(encoding))
    assert NOT_UTF8 in cleanup.spawn("dtssd", "--check", "--config", "file").finish(2)[1]
    assert server.call("/tasks")["tasks"] == [] and server.call("/schedules")["schedules"] == []


def test_a_workflow_may_have_invalid_utf8_only_in_comments() -> None:
    server = Scheduler()
    for tasks in b"  a: 'echo # caf\xe9'\n", b"  caf\xe9: echo\n", b"  a: |\n    # caf\xe9\n", b"\xa0 a: echo\n":
        Path("file").write_bytes(b"tasks: # caf\xe9\n" + tasks)
        assert f"file:2: {NOT_UTF8}" in server.dtss("submit", "--file", "file", status=1)
    Path("file").write_text("tasks:\n  a: echo \ufffd\n", encoding="utf-8")
    assert "echo \ufffd" in server.dtss("submit", "--dry-run", "--file", "file")


def test_a_mark_does_not_hide_the_first_line() -> None:
    server = Scheduler()
    Path("job.sh").write_bytes(MARK + b"#!/bin/sh\n#SBATCH --time=90\n")
    assert "--allow ignored_directive" in server.dtss("submit", "sh", "job.sh", status=1)
    cleanup.write("project/a.yaml", "schedule: {every: 1h}\ntasks:\n  a: {run: ls, uploads: [b.*]}\n")
    Path("project/b.yaml").write_bytes(MARK + b"schedule: {every: 1h}\ntasks:\n  a: [\n")
    assert "b.yaml:" in server.dtss("apply", "project", status=1)


def submit_from(server: Scheduler, stdin: Any) -> "subprocess.Popen[bytes]":
    command = [str(BUILD / "dtss"), "--url", server.url, "submit", "--json", "--lines", "-"]
    return subprocess.Popen(command, stdin=stdin, stdout=subprocess.PIPE)


def unread_bytes(fd: int) -> int:
    return int(struct.unpack("i", fcntl.ioctl(fd, termios.FIONREAD, bytes(4)))[0])


def test_standard_input_may_be_a_socket() -> None:
    server = Scheduler()
    reader, writer = socket.socketpair()
    with reader, writer:
        writer.sendall(MARK + b"echo a\r\n")
        writer.shutdown(socket.SHUT_WR)
        task = json.loads(submit_from(server, reader).communicate()[0])["id"]
    assert server.call(f"/tasks/{task}")["argv"][-1] == "echo a"


def test_standard_input_may_be_non_blocking() -> None:
    server = Scheduler()
    reader, writer = os.pipe()
    os.set_blocking(reader, False)
    os.write(writer, b"echo a\r")
    process = submit_from(server, reader)
    until(lambda: unread_bytes(reader) == 0, "dtss has read the first part")
    os.write(writer, b"\necho b\r\n")
    os.close(writer)
    tasks = [json.loads(line)["id"] for line in process.communicate()[0].splitlines()]
    assert [server.call(f"/tasks/{task}")["argv"][-1] for task in tasks] == ["echo a", "echo b"]
