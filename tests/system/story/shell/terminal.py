# SPDX-License-Identifier: MIT
"""A scheduler with an agent, and bash scripts that run on a terminal."""

import fcntl
import os
import signal
import termios
from pathlib import Path

from harness import BUILD, Scheduler, cleanup, until


def connect(*arguments, **options):
    cleanup.env = dict(os.environ, PATH=f"{BUILD}:{os.environ['PATH']}", TZ="UTC", XDG_STATE_HOME=f"{Path.cwd()}/state")
    for name in ("MAKEFLAGS", "MAKELEVEL", "PYTHONUNBUFFERED"):
        cleanup.env.pop(name, None)
    server = Scheduler("memory", "", *arguments, **options)
    cleanup.env["DTSS_URL"] = server.url
    server.agent("w", "--slots", "4")
    until(lambda: server.call("/workers")["workers"], "the worker is known")
    return server


def take_terminal():
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)
    for number in (signal.SIGINT, signal.SIGHUP):  # The test may itself run as a background job.
        signal.signal(number, signal.SIG_DFL)


def start(script, **how):
    """Start bash with a terminal as its standard input. Return the process and the terminal's keyboard."""
    keyboard, terminal = os.openpty()
    cleanup.callback(os.close, keyboard)
    shell = cleanup.spawn("bash", "-c", script, stdin=terminal, start_new_session=True, preexec_fn=take_terminal, **how)
    os.close(terminal)
    return shell, keyboard


def interrupt(script, is_ready, **how):
    """Press Ctrl-C once is_ready() holds. Return the script's status, stdout and stderr."""
    shell, keyboard = start(script, **how)
    until(is_ready, script)
    os.write(keyboard, b"\x03")
    return shell.wait(), *shell.finish(None)
