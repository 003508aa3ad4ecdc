# SPDX-License-Identifier: MIT
"""The CLI and the agent refuse a URL with a password, and do not print the password."""

import os
import subprocess

import pytest

from harness import BUILD

URLS = ["http://u:secret@127.0.0.1:1", "dtss://u:secret@127.0.0.1:1", "u:secret@127.0.0.1:1",
        "http://127.0.0.1:1,http://u:secret,secret/@127.0.0.1:2"]
COMMANDS = ["dtss ls", "dtss ls --url {}", "dtss ls --path {}", "dtss store check --url {}", "dtss-agent",
            "dtss-agent --server {}", "dtss-agent --join {}#" + "a" * 32]


@pytest.mark.parametrize("command", COMMANDS)
def test_a_password_is_refused_and_not_shown(command: str) -> None:
    for url in URLS:
        program, *arguments = command.format(url).split()
        env = dict(os.environ, DTSS_URL=url, XDG_STATE_HOME=os.getcwd())
        done = subprocess.run([f"{BUILD}/{program}", *arguments], env=env, capture_output=True, text=True)
        assert done.returncode != 0 and "password" in done.stderr, done
        assert "secret" not in done.stdout + done.stderr, done
