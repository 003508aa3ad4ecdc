# SPDX-License-Identifier: MIT
"""The options that `python -m dtss work` and `manage.py dtss_work` share."""
from __future__ import annotations

import argparse
import functools
import logging
import re
from contextlib import suppress
from typing import Any, Callable, List, Mapping, Optional

from . import Error, Queue, _attempt, _reload
from ._terminal import kill_subprocesses, leave_foreground


def _size(text: str) -> int:
    """A unit is required, because Celery's option counts KiB and most other tools count bytes."""
    found = re.fullmatch(r"([1-9][0-9]*)([KMGT])(I?B)?", text.upper())
    if not found:
        raise argparse.ArgumentTypeError(f"{text!r}: expected a size with a unit, such as 512M or 2G")
    return int(found[1]) << 10 * ("KMGT".index(found[2]) + 1)


def _names(lists: Optional[List[str]]) -> Optional[List[str]]:
    return lists and [name.strip() for names in lists for name in names.split(",")]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--threads", type=int, default=1, metavar="N", help="run jobs in N threads (default: 1)")
    add("--processes", type=int, default=0, metavar="N",
        help="run jobs in N child processes instead of threads; required for synchronous tasks with a timeout")
    add("--prefetch", type=int, metavar="N",
        help="hold up to N short jobs in advance; 0 disables this (default: 128)")
    add("--queues", action="append", metavar="NAME,NAME", help="run only jobs of these queues (default: all queues)")
    add("--tags", action="append", metavar="TAG,TAG", help="also run jobs that require these tags")
    add("--max-jobs", type=int, metavar="N", help="replace a child process after N jobs; requires --processes")
    add("--max-memory", type=_size, metavar="SIZE",
        help="replace a child process that uses more than SIZE after a job, such as 512M; requires --processes")
    add("--stop-timeout", type=float, metavar="SECONDS",
        help="after SIGTERM, stop the running jobs after this time and hand them back (default: no limit)")
    end = parser.add_mutually_exclusive_group()
    end.add_argument("--until-idle", action="store_true", help="exit when no jobs are left")
    end.add_argument("--reload", action="store_true", help="restart when a source file changes (for development)")


def add_late_arguments(parser: argparse.ArgumentParser) -> None:
    """Call this last, because a subclass of Django's command may have its own options with these names."""
    if all(action.dest != "name" for action in parser._actions):  # call_command(name=...) must still reach that one.
        with suppress(argparse.ArgumentError):
            parser.add_argument(
                "--name", dest="dtss_name", metavar="NAME",
                help="name of the worker; a name in use gets a suffix, and a worker token's name overrides it "
                     "(default: the first task's name up to its last dot, or python)")
    with suppress(argparse.ArgumentError):
        parser.add_argument("--no-logs", dest="dtss_no_logs", action="store_true",
                            help="do not copy what a job prints and logs into the job's log")
    with suppress(argparse.ArgumentError):
        parser.add_argument(
            "--log-level", dest="dtss_log_level", type=str.lower, choices=("debug", "info", "warning", "error"),
            help="log messages of this level and above; info adds a line for each job "
                 "(default: as configured, or warning)")


def _set_log_level(level: str) -> None:
    """The application's own handlers and formats stay."""
    if not _attempt.log.hasHandlers():
        logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s")
    for logger in logging.getLogger(), _attempt.log:
        logger.setLevel(level.upper())


def work(load: Callable[[], Queue], given: Mapping[str, Any], owns_process: bool = True) -> None:
    """`load` imports the tasks. It is called in the process that runs the worker, which may be a new one."""
    if given["reload"]:
        if not owns_process:
            raise Error("--reload works only on the command line")
        _reload.supervise()
    if owns_process and not given["processes"]:
        leave_foreground()
    try:
        run = load().work  # The application configures its logging while it is imported.
        if level := given.get("dtss_log_level"):
            _set_log_level(level)
        if (name := given.get("dtss_name")) is not None:  # A subclass of Queue may have a work() without it.
            run = functools.partial(run, name=name)
        if given.get("dtss_no_logs"):
            run = functools.partial(run, logs=False)
        run(given["threads"], processes=given["processes"], prefetch=given["prefetch"],
            until_idle=given["until_idle"], queues=_names(given["queues"]), tags=_names(given["tags"]) or (),
            max_jobs=given["max_jobs"], max_memory=given["max_memory"], stop_timeout=given["stop_timeout"])
    finally:
        if owns_process and _attempt.running:  # These jobs did not stop, and will run again elsewhere.
            kill_subprocesses()
