# SPDX-License-Identifier: MIT
"""A systemctl that runs the user units below $HOME itself, and a loginctl. Their state is in $HOME/mock.

"systemctl --user start default.target" stands for a boot. While mock/absent exists, there is no service manager.
Commands that match the regular expression in mock/broken fail.
"""
from __future__ import annotations

import os
import re
import select
import shlex
import signal
import subprocess
import sys
from pathlib import Path


def install() -> str:
    """Create the programs below the current directory, and return the shell command that selects them."""
    Path("mock").mkdir()
    for name, script in (("systemctl", f'exec {shlex.join([sys.executable, "-BS", __file__])} "$@"'),
                         ("loginctl", '[ "$1" = enable-linger ] && exec touch ~/mock/linger\n'
                                      '[ -e ~/mock/linger ] && echo Linger=yes || echo Linger=no')):
        Path("mock", name).write_text(f"#!/bin/sh\n{script}\n")
        Path("mock", name).chmod(0o755)
    return 'PATH="$HOME/mock:$PATH"; unset XDG_CONFIG_HOME'


class Unit:
    def __init__(self, name: str) -> None:
        self.path = Path.home() / ".config/systemd/user" / name
        self.link = self.path.parent / f"{self.values('WantedBy')[0]}.wants" / name
        self.pid_file = Path(self.values("PIDFile")[0])

    def values(self, key: str) -> list[str]:
        specifiers = {"%": "%", "t": str(Path.home() / "mock"), "N": self.path.stem}
        return [re.sub("%(.)", lambda match: specifiers[match[1]], word)
                for line in re.findall(f"(?m)^{key}=(.*)", self.path.read_text()) for word in shlex.split(line)]

    def is_active(self) -> bool:
        return self.pid_file.exists() and Path(f"/proc/{int(self.pid_file.read_text())}/exe").exists()

    def start(self) -> None:
        for name in self.values("Wants"):
            Unit(name).start()
        if not self.is_active():
            env = {"HOME": str(Path.home()), "PATH": "/usr/bin:/bin:/only/in/systemd", "PIDFILE": str(self.pid_file)}
            env.update(word.split("=", 1) for word in self.values("Environment"))
            if subprocess.run(self.values("ExecStart"), env=env, stdin=subprocess.DEVNULL).returncode:
                sys.exit(f"Job for {self.path.name} failed.")
            assert self.is_active()

    def stop(self) -> None:
        if self.is_active():
            process = os.pidfd_open(int(self.pid_file.read_text()))
            signal.pidfd_send_signal(process, signal.SIGTERM)
            assert select.select([process], [], [], int(self.values("TimeoutStopSec")[0]))[0]
        self.pid_file.unlink(missing_ok=True)


def systemctl(scope: str, operation: str, *words: str) -> None:
    assert scope == "--user"
    assert operation in ("show", "daemon-reload", "is-active", "start", "stop", "restart", "enable", "disable")
    if (Path.home() / "mock/absent").exists():
        sys.exit("Failed to connect to bus")
    broken = Path.home() / "mock/broken"
    if broken.exists() and re.match(broken.read_text(), " ".join([operation, *words])):
        sys.exit(f"Failed to {operation} unit")
    if words == ("default.target",):
        words = tuple(os.listdir(Path.home() / ".config/systemd/user/default.target.wants"))
    for unit in (Unit(word) for word in words if word[0] != "-"):
        if operation == "is-active" and not unit.is_active():
            sys.exit(3)
        if operation in ("enable", "disable"):
            unit.link.unlink(missing_ok=True)
        if operation == "enable":
            unit.link.parent.mkdir(exist_ok=True)
            unit.link.symlink_to(unit.path)
        if operation in ("stop", "restart") or (operation == "disable" and "--now" in words):
            unit.stop()
        if operation in ("start", "restart"):
            unit.start()


if __name__ == "__main__":
    systemctl(*sys.argv[1:])
